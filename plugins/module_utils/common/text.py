"""Format, truncate and sanitize strings for messages."""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any

_MAX_LINE_LENGTH = 2000

# `str.isprintable` accepts characters that render as blank, so two different strings can look the same. These are
# Unicode's Default_Ignorable_Code_Point characters, the blank Braille pattern and the null notehead.
_INVISIBLE = re.compile(
    "[\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u2800\u3164"
    "\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufff8\U0001bca0-\U0001bca3\U0001d159\U0001d173-\U0001d17a\U000e0000-\U000e0fff]"
)


def is_visible(text: str) -> bool:
    """Return whether a string is free of control and invisible characters. Spaces count as visible."""
    return text.isprintable() and (text.isascii() or not _INVISIBLE.search(text))


def escape_character(character: str) -> str:
    r"""Return the escape sequence for a character, such as `\u200b`."""
    code_point = ord(character)
    return f"\\u{code_point:04x}" if code_point <= 0xFFFF else f"\\U{code_point:08x}"


def escape_invisible(text: str) -> str:
    """Replace each invisible character with its escape sequence."""
    return replace_invisible(text, escape_character)


def replace_invisible(text: str, replacement: Callable[[str], str]) -> str:
    """Replace each invisible character with the result of `replacement`."""
    return text if is_visible(text) else "".join(char if is_visible(char) else replacement(char) for char in text)


def format_list(items: Sequence[str], limit: int) -> str:
    """Join up to `limit` items and count the rest: `a, b and 3 more`."""
    suffix = f" and {len(items) - limit} more" if len(items) > limit else ""
    return ", ".join(items[:limit]) + suffix


def suggest_name(word: str, known: Iterable[str]) -> str:
    """Return the hint `did you mean X?` for the most similar known name, or an empty string if none is similar."""
    matches = difflib.get_close_matches(word, sorted(known), n=1)
    return f"did you mean {matches[0]}?" if matches else ""


def format_table(rows: Sequence[Sequence[str]], right_aligned: Collection[int] = ()) -> list[str]:
    """Format rows as aligned columns. `right_aligned` contains column indexes."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    aligners = [str.rjust if index in right_aligned else str.ljust for index in range(len(widths))]
    return [
        "  ".join(align(cell, width) for align, cell, width in zip(aligners, row, widths, strict=True)).rstrip()
        for row in rows
    ]


def format_field_path(parts: Iterable[str | int]) -> str:
    """Format keys and indexes as a field path: `spec.ports[0].name`."""
    return "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in parts).removeprefix(".")


def describe_type(value: Any) -> str:
    """Describe the type of a value for an error message, without revealing strings or numbers, which may be secret."""
    match value:
        case None:
            return "null"
        case bool():
            return "true" if value else "false"
        case str():
            return "a string"
        case int():
            return "an integer"
        case float():
            return "a number"
        case list():
            return "a list"
    return "a map"


def sanitize_line(text: str) -> str:
    """Convert untrusted input to a single line of limited length that is safe to print in a terminal."""
    line = " ".join(part.strip() for part in text.replace("\t", " ").splitlines())
    return replace_invisible(truncate(line, _MAX_LINE_LENGTH), lambda _char: "\ufffd")


def truncate(text: str, max_length: int) -> str:
    """Shorten a string to at most `max_length` characters, ending with an ellipsis if it was longer."""
    return text if len(text) <= max_length else f"{text[: max_length - 1]}…"


def truncate_with_count(line: str, max_length: int) -> str:
    """Keep the first `max_length` characters and append the number of omitted characters."""
    omitted = len(line) - max_length
    return f"{line[:max_length]}… {omitted} more characters" if omitted > 0 else line


def format_count(count: int, noun: str) -> str:
    """Format a count with a regular noun: `1 object`, `2 objects`."""
    return f"{count} {noun}{'' if count == 1 else 's'}"


def split_lines(text: str) -> list[str]:
    """Split at newlines only. `str.splitlines` also splits at Unicode line separators, which a value may contain."""
    return text.removesuffix("\n").split("\n") if text else []
