"""Search a string for many substrings at once."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.index import SubstringIndex, WholeWordIndex


def substring_index(*needles: str) -> SubstringIndex:
    index = SubstringIndex()
    for needle in needles:
        index.add(needle, f"<{needle}>")
    return index


def word_index(*needles: str) -> WholeWordIndex:
    index = WholeWordIndex()
    for needle in needles:
        index.add(needle, f"<{needle}>")
    return index


@pytest.mark.parametrize(
    ("needles", "text", "ranges"),
    [
        (["abcdefghijkl"], "xxabcdefghijklx", [(2, 14)]),
        # The longest match at a position wins.
        (["abcdefghijkl", "abcdefghijklmn", "abcdefghijklz"], "abcdefghijklmn", [(0, 14)]),
        (["abcdefghijkl", "abcdefghijklmn", "abcdefghijklma"], "abcdefghijklmz", [(0, 12)]),
        (["abcdefghijkl", "abcdefghijklmn"], "abcdefghijk", []),
        (["abcdefghijkl", "ghijklmnopqr"], "abcdefghijklmnopqr", [(0, 12), (6, 18)]),
        ([], "abcdefghijklmnopqr", []),
    ],
)
def test_long_strings_match_anywhere(needles: list[str], text: str, ranges: list[tuple[int, int]]) -> None:
    spans = [(start, end, f"<{text[start:end]}>") for start, end in ranges]
    assert sorted(set(substring_index(*needles).find_spans(text))) == spans


@pytest.mark.parametrize(
    ("needles", "text", "ranges"),
    [
        (["admin"], "admin, administrator; DB_admin", [(0, 5), (25, 30)]),
        (["a-b-c", "a-b"], "a-b-c", [(0, 3), (0, 5)]),
        (["abcd-x"], "abcd-", []),
        (["abcd-x", "abcd"], "x abcd", [(2, 6)]),
        (["!?$%&/()"], "!!?$%&/()=", [(1, 9)]),
        ([r"!?$%&/\t"], r"!?$%&/\tx", [(0, 8)]),
    ],
)
def test_short_strings_match_only_as_whole_words(needles: list[str], text: str, ranges: list[tuple[int, int]]) -> None:
    spans = [(start, end, f"<{text[start:end]}>") for start, end in ranges]
    assert sorted(set(word_index(*needles).find_spans(text))) == spans
