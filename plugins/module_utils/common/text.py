"""How messages are worded: what a terminal may get, and several things in one line."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Sequence
from typing import Any

# Characters that nobody sees, and that make two texts look alike or a text look like another one.
#
# ``str.isprintable`` finds those that control a terminal or the direction of text. It calls printable what a font shows
# as nothing at all: variation selectors, fillers, joiners.


# Default_Ignorable_Code_Point of Unicode, and two that are blank although they have a width (a pattern of Braille
# without dots, a note without head).
_INVISIBLE = re.compile(
    "[\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u2800\u3164"
    "\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufff8\U0001bca0-\U0001bca3\U0001d159\U0001d173-\U0001d17a\U000e0000-\U000e0fff]"
)


def is_visible(text: str) -> bool:
    """Whether each character shows, and none does anything else; blanks count as visible."""
    return text.isprintable() and (text.isascii() or not _INVISIBLE.search(text))


def code_of(character: str) -> str:
    """Such as ``\\u200b``."""
    number = ord(character)
    return f"\\u{number:04x}" if number <= 0xFFFF else f"\\U{number:08x}"


def with_codes(text: str) -> str:
    """The text with the code of each character that is not visible."""
    return with_stand_ins(text, code_of)


def with_stand_ins(text: str, stand_in: Callable[[str], str]) -> str:
    """The text with what stands in for each character that is not visible."""
    return text if is_visible(text) else "".join(one if is_visible(one) else stand_in(one) for one in text)


_LONGEST = 2000


def listed(texts: Sequence[str], most: int) -> str:
    """``a, b and 3 more``."""
    more = f" and {len(texts) - most} more" if len(texts) > most else ""
    return ", ".join(texts[:most]) + more


def dotted(parts: Iterable[str | int]) -> str:
    """The way to a field: ``spec.ports[0].name``."""
    return "".join(f"[{part}]" if isinstance(part, int) else f".{part}" for part in parts).removeprefix(".")


def kind_of(value: Any) -> str:
    """What somebody gave in the place of something else; of numbers and texts, which may be secret, only that."""
    match value:
        case None:
            return "nothing"
        case bool():
            return "true" if value else "false"
        case str():
            return "text"
        case int():
            return "an integer"
        case float():
            return "a number"
        case list():
            return "a list"
    return "a mapping"


def printable(text: str) -> str:
    """One line that does nothing to a terminal and has an end, whatever people or programs wrote into it."""
    line = " ".join(part.strip() for part in text.replace("\t", " ").splitlines())
    return with_stand_ins(shortened(line, _LONGEST), lambda _one: "\ufffd")


def shortened(text: str, most: int) -> str:
    """At most so many characters; one that was longer ends with an ellipsis."""
    return text if len(text) <= most else f"{text[: most - 1]}…"


def cut(line: str, most: int) -> str:
    """The line with at most so many of its characters, and how many more there were."""
    more = len(line) - most
    return f"{line[:most]}… {more} more characters" if more > 0 else line


def counted(count: int, noun: str) -> str:
    """``1 object``, ``2 objects``."""
    return f"{count} {noun}{'' if count == 1 else 's'}"


def lines_of(text: str) -> list[str]:
    """Its lines; ``splitlines`` would also split at the line separators of Unicode, which may stand within a value."""
    return text.removesuffix("\n").split("\n") if text else []
