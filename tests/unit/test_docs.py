"""Check that the documentation is up to date and that its links work."""

from __future__ import annotations

import re
from collections.abc import Iterator
from fnmatch import fnmatch
from pathlib import Path

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from scripts.generate_reference import generate_pages

ROOT = Path(__file__).resolve().parents[2]
SHIPPED_PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
# ansible-galaxy always excludes galaxy.yml.
BUILD_IGNORE = ["galaxy.yml", *yaml.safe_load((ROOT / "galaxy.yml").read_text())["build_ignore"]]


def name_page(page: Path) -> str:
    return str(page.relative_to(ROOT))


def read_prose(page: Path) -> str:
    """Return the page without its fenced code blocks."""
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.MULTILINE | re.DOTALL)


def list_anchors(page: Path) -> set[str]:
    """Return the anchors that GitHub generates for the headings."""
    headings = re.findall(r"^#+ (.+)", read_prose(page), re.MULTILINE)
    slugs = [re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings]
    return {*slugs, *(f"{slug}-{number}" for slug in slugs for number in range(1, slugs.count(slug)))}


def list_relative_links(page: Path) -> Iterator[tuple[str, Path, str]]:
    """Yield the text, target file and anchor of each inline or reference-style link."""
    text = re.sub(r"`[^`\n]*`", "", read_prose(page))
    for link in re.findall(r"(?:\]\(|^\[[^\]]+\]: +)([^\s)]+)", text, re.MULTILINE):
        if not re.match(r"[a-z]+:", link):
            path, _, anchor = link.partition("#")
            yield link, (page.parent / path).resolve() if path else page, anchor


def is_shipped(path: Path) -> bool:
    relative = path.relative_to(ROOT)
    return not any(fnmatch(str(part), pattern) for part in (relative, *relative.parents) for pattern in BUILD_IGNORE)


def test_generated_pages_are_up_to_date() -> None:
    outdated = [name_page(page) for page, content in generate_pages().items() if content != page.read_text()]
    assert outdated == [], "run `make docs`"


def test_troubleshooting_page_has_one_entry_per_reason_code() -> None:
    entries = re.findall(r"^(?:### |\| `)(\w+)", read_prose(ROOT / "docs/troubleshooting.md"), re.MULTILINE)
    assert sorted(entries) == sorted(code.value for code in Code)


@pytest.mark.parametrize("page", [*SHIPPED_PAGES, ROOT / "CONTRIBUTING.md"], ids=name_page)
def test_relative_links_resolve(page: Path) -> None:
    broken = [
        link
        for link, target, anchor in list_relative_links(page)
        if not target.exists() or (anchor and target.suffix == ".md" and anchor not in list_anchors(target))
    ]
    assert broken == []


@pytest.mark.parametrize("page", SHIPPED_PAGES, ids=name_page)
def test_relative_links_point_to_files_in_tarball(page: Path) -> None:
    assert [link for link, target, _ in list_relative_links(page) if not is_shipped(target)] == []
