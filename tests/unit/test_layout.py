"""Check that the source tree stays easy to navigate. `make lint` checks the import rules."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

FILES = list((Path(__file__).parents[2] / "plugins").rglob("*.py"))
MAX_FILES_PER_PACKAGE = 15
VAGUE_NAMES = {"common", "helper", "helpers", "manager", "misc", "util", "utils"}


def test_packages_are_small() -> None:
    # Ansible expects each other plugin type in one flat directory.
    sizes = Counter(path.parent for path in FILES if "module_utils" in path.parts)
    assert {package: size for package, size in sizes.items() if size > MAX_FILES_PER_PACKAGE} == {}


def test_file_names_are_specific() -> None:
    assert [path for path in FILES if path.stem.strip("_") in VAGUE_NAMES] == []
