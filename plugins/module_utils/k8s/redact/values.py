"""Redact chart values from Helm output, because a template can print any value in an error message."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from .index import MIN_SUBSTRING_LENGTH
from .matcher import MIN_SECRET_LENGTH, SecretMatcher, SecretValue

REDACTED = "…"
"""The placeholder for a redacted value."""

# Indexing this many values takes about one second.
_MAX_VALUES = 10_000
# Longer messages skip the search for quoted values, which takes quadratic time on unterminated quotes.
_MAX_MESSAGE_LENGTH = 16_384

_INTEGER = re.compile(r"(?<![\w.:])\d+(?![\w.])")


class ValuesRedactor:
    """Redactor for chart values. It matches like `SecretMatcher`, and also finds re-indented values and integers."""

    def __init__(self, values: Collection[str]) -> None:
        self._has_too_many = len(values) > _MAX_VALUES
        self._integers = frozenset(value for value in values if value.isdecimal() and len(value) >= MIN_SECRET_LENGTH)
        variants = set() if self._has_too_many else {variant for value in values for variant in _list_variants(value)}
        secrets = [SecretValue(variant.encode("utf-8", "replace")) for variant in variants]
        self._matcher = SecretMatcher(secrets, (), lambda _content: REDACTED)

    def redact(self, text: str) -> str:
        """Replace each value with `REDACTED`. If there are too many values, return a notice instead of the text."""
        if self._has_too_many:
            return "the message is hidden because there are too many values to redact"
        text = self._matcher.redact_message(text) if len(text) <= _MAX_MESSAGE_LENGTH else self._matcher.redact(text)
        return _INTEGER.sub(lambda match: REDACTED if match[0] in self._integers else match[0], text)


def _list_variants(value: str) -> Iterator[str]:
    yield value
    lines = value.split("\n")
    if len(lines) > 1:
        yield from (line.strip() for line in lines if len(line.strip()) >= MIN_SUBSTRING_LENGTH)
    # A message that was collapsed to one line contains the value with normalized whitespace.
    yield " ".join(value.split())
