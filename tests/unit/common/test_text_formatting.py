"""Shorten and sanitize message text."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.text import (
    format_list,
    format_table,
    sanitize_line,
)


@pytest.mark.parametrize(
    ("items", "text"),
    [
        ([], ""),
        (["a"], "a"),
        (["a", "b"], "a, b"),
        (["a", "b", "c"], "a, b and 1 more"),
        (list("abcde"), "a, b and 3 more"),
    ],
)
def test_long_list_shows_first_items_and_count(items: list[str], text: str) -> None:
    assert format_list(items, 2) == text


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("plain…  é", "plain…  é"),
        ("a\n  b\r\nc\u2028d\te", "a b c d e"),
        ("\x1b[2J\x07\x00\x9b31m", "\ufffd[2J\ufffd\ufffd\ufffd31m"),
        ("right \u202eto\u2066 left\ud800", "right \ufffdto\ufffd left\ufffd"),
        ("x" * 2000, "x" * 2000),
        ("x" * 2001, "x" * 1999 + "…"),
    ],
)
def test_message_is_sanitized_and_truncated_for_terminal(text: str, line: str) -> None:
    assert sanitize_line(text) == line


def test_table_columns_are_aligned() -> None:
    rows = [("name", "count", "message"), ("database", "7", "")]
    assert format_table(rows, right_aligned=[1]) == ["name      count  message", "database      7"]
    assert format_table([]) == []
