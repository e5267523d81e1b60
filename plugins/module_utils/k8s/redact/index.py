"""Search a string for many substrings (needles) at once.

Secrets often share a prefix such as `aws-key-`. Each candidate position is looked up once in an index, so the search
time is nearly independent of the number of needles.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator
from functools import cached_property

MIN_SUBSTRING_LENGTH = 12
"""The minimum length of a needle that also matches inside a word."""

# Every occurrence of such a needle covers at least one aligned block of the searched string.
_BLOCK_SIZE = MIN_SUBSTRING_LENGTH // 2
_WORD = re.compile(r"[^\W_]+")
_PUNCTUATION = re.compile(r"[\W_]+")
_ESCAPE = re.compile(r"\\u[0-9a-fA-F]{4}|\\[a-z]|%[0-9a-fA-F]{2}")

Span = tuple[int, int, str]
"""The start offset, end offset and placeholder of a match."""


class SubstringIndex:
    """Index of needles that have at least `MIN_SUBSTRING_LENGTH` characters and match anywhere."""

    def __init__(self) -> None:
        self._placeholders: dict[str, str] = {}
        self._blocks: dict[str, dict[int, int]] = {}

    def add(self, needle: str, placeholder: str) -> None:
        """Add a needle. All needles must be added before the first search."""
        self._placeholders[needle] = placeholder
        for offset in range(_BLOCK_SIZE):
            max_lengths = self._blocks.setdefault(needle[offset : offset + _BLOCK_SIZE], {})
            max_lengths[offset] = max(max_lengths.get(offset, 0), len(needle))

    def find_spans(self, text: str) -> Iterator[Span]:
        """Yield the longest match at each position."""
        blocks = self._blocks
        if not blocks or len(text) < MIN_SUBSTRING_LENGTH:
            return
        hits = [index for index in range(0, len(text), _BLOCK_SIZE) if text[index : index + _BLOCK_SIZE] in blocks]
        for hit in hits:
            for offset, max_length in blocks[text[hit : hit + _BLOCK_SIZE]].items():
                start = hit - offset
                if start >= 0 and (needle := self._find_longest_prefix(text[start : start + max_length])):
                    yield start, start + len(needle), self._placeholders[needle]

    @cached_property
    def _needles(self) -> list[str]:
        return sorted(self._placeholders)

    @cached_property
    def _prefix_links(self) -> list[int]:
        """For each needle, the index of the longest other needle that is its prefix, or -1."""
        links: list[int] = []
        for index, needle in enumerate(self._needles):
            candidate = index - 1
            while candidate >= 0 and not needle.startswith(self._needles[candidate]):
                candidate = links[candidate]
            links.append(candidate)
        return links

    def _find_longest_prefix(self, text: str) -> str | None:
        # The match is the last needle that sorts before the text, or a prefix of that needle.
        index = bisect_right(self._needles, text) - 1
        while index >= 0 and not text.startswith(self._needles[index]):
            index = self._prefix_links[index]
        return self._needles[index] if index >= 0 else None


class WholeWordIndex:
    """Index of short needles that match only as whole words, with no adjacent letter or digit."""

    def __init__(self) -> None:
        self._placeholders: dict[str, str] = {}
        self._anchors: dict[str, set[tuple[int, int]]] = {}
        self._punctuation_lengths: set[int] = set()

    def add(self, needle: str, placeholder: str) -> None:
        """Add a needle that is shorter than `MIN_SUBSTRING_LENGTH`."""
        self._placeholders[needle] = placeholder
        for variant in {needle, _blank_escapes(needle)}:
            if anchor := max(_WORD.finditer(variant), key=lambda word: len(word[0]), default=None):
                self._anchors.setdefault(anchor[0], set()).add((anchor.start(), len(needle)))
            else:
                self._punctuation_lengths.add(len(needle))

    def find_spans(self, text: str) -> Iterator[Span]:
        """Yield all matches, including overlapping ones."""
        anchors, placeholders = self._anchors, self._placeholders
        for variant in {text, _blank_escapes(text)} if anchors else ():
            if anchors.keys().isdisjoint(_WORD.findall(variant)):
                continue
            for match in _WORD.finditer(variant):
                for offset, length in anchors.get(match[0], ()):
                    start = match.start() - offset
                    needle = text[max(start, 0) : start + length]
                    if start >= 0 and needle in placeholders and _is_whole_word(needle, variant, start):
                        yield start, start + len(needle), placeholders[needle]
        for run in _PUNCTUATION.finditer(_blank_escapes(text)) if self._punctuation_lengths else ():
            for length in self._punctuation_lengths:
                for start in range(run.start(), run.end() - length + 1):
                    needle = text[start : start + length]
                    if needle in placeholders:
                        yield start, start + len(needle), placeholders[needle]


def _blank_escapes(text: str) -> str:
    r"""Replace escape sequences with spaces, so that the `n` of `\n` and the `3D` of `%3D` are not part of a word."""
    if "\\" not in text and "%" not in text:
        return text
    return _ESCAPE.sub(lambda match: " " * len(match[0]), text)


def _is_whole_word(needle: str, text: str, start: int) -> bool:
    end = start + len(needle)
    joined_before = start > 0 and needle[0].isalnum() and text[start - 1].isalnum()
    joined_after = end < len(text) and needle[-1].isalnum() and text[end].isalnum()
    return not (joined_before or joined_after)
