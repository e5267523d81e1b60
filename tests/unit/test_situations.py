"""Check that every row of docs/situations.md links to existing tests."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

PAGE = Path(__file__).parents[2] / "docs/situations.md"
_LINK = re.compile(r"\[(\w+)\]\(([^)]+)\)")
_HEAD = 2
"""Number of header rows in each table."""


def tables() -> list[list[str]]:
    """Return the rows of each table on the page."""
    found = re.findall(r"(?:^\|.*\|\n)+", PAGE.read_text(), re.MULTILINE)
    return [table.splitlines()[_HEAD:] for table in found]


def rows() -> list[str]:
    return [row for table in tables() for row in table]


def cells(row: str) -> list[str]:
    return [cell.strip() for cell in row.strip("|").split(" | ")]


def test_situations_page_has_non_empty_tables() -> None:
    assert len(tables()) > 1
    assert all(tables())


@cache
def names_of_tests(file: str) -> set[str]:
    path = PAGE.parent / file
    return set(re.findall(r"^def (\w+)\(", path.read_text(), re.MULTILINE)) if path.is_file() else set()


def test_every_situation_links_to_existing_tests() -> None:
    broken: list[str] = []
    for row in rows():
        situation, behavior, tests = cells(row)
        links = _LINK.findall(tests)
        assert behavior, situation
        assert links, situation
        assert ", ".join(f"[{name}]({file})" for name, file in links) == tests, "the cell may contain only links"
        broken += [f"{file}::{name}" for name, file in links if name not in names_of_tests(file)]
    assert not broken, "links to missing tests:\n" + "\n".join(broken)


def test_situations_are_unique() -> None:
    situations = [cells(row)[0] for row in rows()]
    assert len(set(situations)) == len(situations)
