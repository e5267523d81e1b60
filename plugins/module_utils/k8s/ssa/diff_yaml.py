r"""Format values like `kubectl get -o yaml`, but with invisible characters made visible. The output is display-only.

- Multi-line strings are always block scalars. They show tabs as `␉`, carriage returns as `␍`, trailing spaces as `·`,
  other control characters as symbols such as `␛`, and zero-width or bidirectional characters as escapes (`\u200b`).
- Single-line strings with such characters are quoted and escaped, so no control character reaches the terminal.
- Base64 longer than 100 characters is reduced to its prefix, its length and a digest.
"""

from __future__ import annotations

import hashlib
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from ...common.text import escape_character, is_visible, replace_invisible
from ..manifest.yaml import dump_yaml

_MAX_BASE64_LENGTH = 100
_BASE64_PREFIX_LENGTH = 20
_BASE64 = re.compile(r"(?<![A-Za-z0-9+/])[A-Za-z0-9+/]{100}[A-Za-z0-9+/]+={0,2}")
_MIXED_ALPHANUMERIC = re.compile(r"(?=.*[a-z])(?=.*[A-Z])(?=.*[0-9])", re.DOTALL)

_MAX_NUMBER_LENGTH = 64
_NUMBER_STARTS = frozenset("0123456789+-.")
_INDICATORS = frozenset("#,[]{}&*!|>'\"%@` ")
_RESERVED_WORDS = frozenset({"y", "yes", "n", "no", "true", "false", "on", "off", "null", "~", "", "=", "<<"})
_CONSTANTS = {True: "true", False: "false", None: "null"}
_ESCAPES = {"\\": "\\\\", '"': '\\"', "\n": "\\n", "\r": "\\r", "\t": "\\t", "\0": "\\0", "\x1b": "\\e"}
_CONTROL_PICTURE = re.compile("[\u2400-\u2421]")
_TRAILING_SPACE = re.compile(r"[ ·]+$")


def format_display_yaml(value: Any) -> str:
    """Return block-style YAML with sorted keys, unindented lists and a final newline."""
    lines: list[str] = []
    if isinstance(value, dict) and value:
        _write_map(value, "", "", lines)
    elif isinstance(value, list) and value:
        _write_list(value, "", "", lines)
    else:
        lines += _format_scalar("", value, "")
    return "\n".join(lines) + "\n"


def compute_short_digest(text: str) -> str:
    """Return a digest that distinguishes similar strings. It is not keyed, so do not use it on secrets."""
    return hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()[:8]


def _write_map(fields: dict[str, Any], first_indent: str, indent: str, lines: list[str]) -> None:
    """Append the lines of a map. In a list item, `first_indent` includes the dash."""
    for key in sorted(fields):
        value, name = fields[key], str(key)
        prefix = first_indent + (_double_quote(name) if "\n" in name else _format_string(name)) + ":"
        if isinstance(value, dict) and value:
            lines.append(prefix)
            _write_map(value, f"{indent}  ", f"{indent}  ", lines)
        elif isinstance(value, list) and value:
            lines.append(prefix)
            _write_list(value, indent, indent, lines)
        else:
            lines += _format_scalar(f"{prefix} ", value, indent)
        first_indent = indent


def _write_list(items: list[Any], first_indent: str, indent: str, lines: list[str]) -> None:
    for item in items:
        prefix, item_indent = f"{first_indent}- ", f"{indent}  "
        if isinstance(item, dict) and item:
            _write_map(item, prefix, item_indent, lines)
        elif isinstance(item, list) and item:
            _write_list(item, prefix, item_indent, lines)
        else:
            lines += _format_scalar(prefix, item, indent)
        first_indent = indent


def _format_scalar(prefix: str, value: Any, parent_indent: str) -> Iterator[str]:
    if not isinstance(value, str):
        yield prefix + _format_constant(value)
    elif "\n" in value:
        yield prefix + _format_block_header(value)
        for line in value.removesuffix("\n").split("\n"):
            yield f"{parent_indent}  {_format_block_line(line)}" if line else ""
    else:
        yield prefix + _format_string(value)


def _format_constant(value: Any) -> str:
    if value is None or isinstance(value, bool):
        return _CONSTANTS[value]
    return "{}" if isinstance(value, dict) else "[]" if isinstance(value, list) else repr(value)


def _format_block_header(text: str) -> str:
    """Return the block scalar header. `-` means no trailing newline, and `+` means more than one."""
    indentation = "2" if text[0] in " \n" else ""
    if not text.endswith("\n"):
        return f"|{indentation}-"
    return f"|{indentation}+" if text.endswith("\n\n") or text == "\n" else f"|{indentation}"


def _format_block_line(line: str) -> str:
    line = _shorten_base64(line)
    if is_visible(line) and line[-1] not in " ·" and not _CONTROL_PICTURE.search(line):
        return line
    # Escape literal symbols, so that they differ from the symbols that represent invisible characters.
    line = _CONTROL_PICTURE.sub(lambda match: escape_character(match[0]), line)
    line = _TRAILING_SPACE.sub(lambda match: match[0].replace("·", escape_character("·")).replace(" ", "·"), line)
    return replace_invisible(line, _get_symbol)


def _get_symbol(character: str) -> str:
    if character < " ":
        return chr(0x2400 + ord(character))
    return "␡" if character == "\x7f" else escape_character(character)


def _format_string(text: str) -> str:
    if not is_visible(text):
        return _double_quote(_shorten_base64(text))
    text = _shorten_base64(text)
    first = text[:1]
    if first in _NUMBER_STARTS and len(text) <= _MAX_NUMBER_LENGTH:
        return _format_number_like(text)
    if (
        first in _INDICATORS
        or text[-1:] in (" ", ":")
        or (first in "-?:" and text[1:2] in ("", " "))
        or ": " in text
        or " #" in text
        or (len(text) <= len("false") and text.lower() in _RESERVED_WORDS)
    ):
        return "'" + text.replace("'", "''") + "'"
    return text


@lru_cache(maxsize=10_000)
def _format_number_like(text: str) -> str:
    """Quote the string if a YAML parser could read it as a number, date or time."""
    return dump_yaml([text]).removeprefix("- ").removesuffix("\n")


def _double_quote(text: str) -> str:
    escaped = "".join(
        _ESCAPES.get(character) or (character if is_visible(character) else escape_character(character))
        for character in text
    )
    return f'"{escaped}"'


def _shorten_base64(text: str) -> str:
    return _BASE64.sub(_summarize_base64, text) if len(text) > _MAX_BASE64_LENGTH else text


def _summarize_base64(match: re.Match[str]) -> str:
    text = match[0]
    if not _MIXED_ALPHANUMERIC.match(text):
        # This is more likely a path, a number or a repeated word.
        return text
    return f"{text[:_BASE64_PREFIX_LENGTH]}… ({len(text)} characters of base64, {compute_short_digest(text)})"
