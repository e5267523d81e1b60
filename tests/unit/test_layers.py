"""Check the import rules between the collection's layers, and that every Python file has a docstring."""

from __future__ import annotations

import ast
import tokenize
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
CORE = ROOT / "plugins/module_utils"
BELOW = {
    "model": set[str](),
    "cache": {"model"},
    "programs": {"model", "cache"},
    "cluster": {"model"},
    "repository": {"model", "cache", "programs"},
    "steps": {"model", "cache", "programs", "cluster", "repository"},
    "entry_points": {"model", "cache", "programs", "cluster", "repository", "steps"},
}
"""The layers that each layer may import."""

IO_LIBRARIES = {"http", "kubernetes", "requests", "socket", "ssl", "subprocess", "urllib3"}
"""Libraries that use the network or start processes. The model may access the files of the run directory."""

VAGUE_NAMES = {"common", "helper", "helpers", "manager", "misc", "util", "utils"}


@dataclass(frozen=True)
class Import:
    """An import statement in ``plugins/module_utils``.

    Attributes:
        target: The top-level package of an absolute import, or the layer of a relative one.
    """

    location: str
    layer: str
    target: str
    relative: bool
    in_function: bool


def import_statements(node: ast.AST, in_function: bool = False) -> Iterator[tuple[ast.Import | ast.ImportFrom, bool]]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.Import | ast.ImportFrom):
            yield child, in_function
        elif not isinstance(child, ast.expr):
            yield from import_statements(child, in_function or isinstance(child, ast.FunctionDef))


def imports_of(path: Path) -> Iterator[Import]:
    parts = path.relative_to(CORE).parts
    for node, in_function in import_statements(ast.parse(path.read_text())):
        location = f"{'/'.join(parts)}:{node.lineno}"
        level = node.level if isinstance(node, ast.ImportFrom) else 0
        package = parts[:-level] if level else ()
        module = node.module if isinstance(node, ast.ImportFrom) else None
        for name in [module] if module else [alias.name for alias in node.names]:
            yield Import(location, parts[0], (*package, *name.split("."))[0], level > 0, in_function)


@pytest.fixture(scope="module")
def imports() -> list[Import]:
    found = [item for path in sorted(CORE.rglob("*.py")) for item in imports_of(path)]
    assert {item.layer for item in found} == BELOW.keys()
    return found


def test_layers_import_only_lower_layers(imports: list[Import]) -> None:
    assert [item for item in imports if item.relative and item.target not in {item.layer, *BELOW[item.layer]}] == []


def test_module_utils_use_relative_imports(imports: list[Import]) -> None:
    assert [item for item in imports if item.target == "ansible_collections"] == []


def test_only_entry_points_import_ansible(imports: list[Import]) -> None:
    assert [item for item in imports if item.target == "ansible" and item.layer != "entry_points"] == []


def test_model_imports_no_network_or_process_library(imports: list[Import]) -> None:
    assert [item for item in imports if item.layer == "model" and item.target in IO_LIBRARIES] == []


def test_no_imports_inside_functions(imports: list[Import]) -> None:
    """Each task is a new fork of the controller, so every task would pay for such an import again."""
    assert [item for item in imports if item.in_function] == []


def is_documented(path: Path) -> bool:
    """Return whether the file starts with a docstring or is an empty ``__init__.py``."""
    with tokenize.open(path) as file:
        tokens = tokenize.generate_tokens(file.readline)
        first = next(token for token in tokens if token.type not in (tokenize.COMMENT, tokenize.NL))
    return first.type == tokenize.STRING or (path.name == "__init__.py" and first.type == tokenize.ENDMARKER)


def test_python_files_have_docstring_and_specific_name() -> None:
    directories = ("plugins", "local_cluster", "examples", "tests", "benchmarks")
    files = [path for directory in directories for path in (ROOT / directory).rglob("*.py")]
    assert [path for path in files if not is_documented(path)] == []
    assert [path for path in files if path.stem.strip("_") in VAGUE_NAMES] == []
