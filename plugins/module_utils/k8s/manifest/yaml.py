"""Parse YAML and JSON as kubectl and Helm do, and write readable YAML.

Both tools use sigs.k8s.io/yaml, which is neither YAML 1.1 nor 1.2: `y` is a boolean, `0o17` and `1e3` are numbers, and
`22:22`, `2024-01-01` and `=` are strings. PyYAML resolves all of these scalars differently. This module uses only the
PyYAML parser events, and resolves scalars according to `resolve.go` in go.yaml.in/yaml/v2.

The parser rejects input that Go accepts with silent data loss: duplicate keys (as `YAMLToJSONStrict` does), unknown
tags, numeric keys that overflow, and content after a `...` line. A key that a later merge key (`<<`) overrides is also
a duplicate, because Go uses the merged value and kustomize uses the original one.
"""

from __future__ import annotations

import base64
import itertools
import json
import math
import re
import struct
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from ...common.errors import DocumentError

try:
    import yaml
    from yaml.events import (
        DocumentStartEvent,
        MappingEndEvent,
        MappingStartEvent,
        ScalarEvent,
        SequenceEndEvent,
        SequenceStartEvent,
        StreamEndEvent,
    )
except ImportError:  # pragma: no cover  (the entry point reports the missing library)
    yaml = None  # type: ignore[assignment]

MAX_ALIAS_EXPANSION = 400_000
"""Maximum number of values that aliases may add to a stream. Go has a similar limit ("excessive aliasing")."""

_CHARACTERS_PER_VALUE = 20
"""String length that counts as one extra value, because a shared string is repeated when it is serialized."""

_MAX_KEY_LENGTH = 60

_KEYWORDS: dict[str, bool | None] = {
    **{word: True for name in ("y", "yes", "true", "on") for word in (name, name.capitalize(), name.upper())},
    **{word: False for name in ("n", "no", "false", "off") for word in (name, name.capitalize(), name.upper())},
    **dict.fromkeys(("", "~", "null", "Null", "NULL"), None),
}
_NOT_FINITE = frozenset(f"{sign}{word}" for sign in ("", "+", "-") for word in (".inf", ".Inf", ".INF")) | {
    ".nan",
    ".NaN",
    ".NAN",
}
_NUMBER_START = frozenset("0123456789+-.")
_INTEGER = re.compile(r"([-+]?)(?:0[bB]([01]+)|0[xX]([0-9a-fA-F]+)|0[oO]?([0-7]+)|(0|[1-9][0-9]*))")
_SIGN_AFTER_BASE = re.compile(r"0b([-+][01]+)")
_DIGIT_SEPARATOR = re.compile(r"(?<=[0-9])_(?=[0-9])")
_MAX_INTEGER_LENGTH = len("-0b") + 64
_FLOAT = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_TIMESTAMP = re.compile(
    r"[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}"
    r"(?:[Tt][0-9]{1,2}:[0-9]{1,2}:[0-9]{1,2}(?:\.[0-9]+)?(?:Z|[-+][0-9]{2}:[0-9]{2})"
    r"| [0-9]{1,2}:[0-9]{1,2}:[0-9]{1,2}(?:\.[0-9]+)?)?"
)
_TYPES = {"int": int, "float": float, "bool": bool, "null": type(None)}
_TAG_PREFIX = "tag:yaml.org,2002:"
EXACT_INTEGER_LIMIT = 2**53
_INT64_RANGE = range(-(2**63), 2**63)


@dataclass(frozen=True, slots=True)
class Document:
    """One document of a YAML stream.

    Attributes:
        source: The file path, for messages.
        index: The position in the stream, starting at 1 and including empty documents.
        line: The first line of content, starting at 1.
        value: The content as JSON types. It is never `None`.
        duplicate_keys: The paths of duplicate keys, such as `spec.containers[0].image`.
    """

    source: str
    index: int
    line: int
    value: Any
    duplicate_keys: tuple[str, ...] = ()

    @property
    def location(self) -> str:
        """The location for messages, as `path:line`."""
        return f"{self.source}:{self.line}"


def parse_documents(
    text: str | bytes, source: str, *, max_alias_expansion: int = MAX_ALIAS_EXPANSION, last_key_wins: bool = False
) -> list[Document]:
    """Parse a YAML stream or JSON value, skipping empty documents. A document can be of any type.

    With `last_key_wins`, a duplicate key is recorded in `Document.duplicate_keys` instead of being an error.

    Raises:
        DocumentError: The input is not valid UTF-8 or YAML, or cannot be represented as JSON.
    """
    return list(_iter_documents(text, source, max_alias_expansion, last_key_wins))


def parse_single_document(text: str | bytes, source: str) -> Any:
    """Parse input that contains exactly one document, and return its value.

    Raises:
        DocumentError: The input is invalid, is empty or contains multiple documents.
    """
    # Stop at the second document, because the stream may be very large.
    documents = list(itertools.islice(_iter_documents(text, source), 2))
    match documents:
        case [document]:
            return document.value
        case []:
            raise DocumentError("expected one document, got none", subject=source)
        case _:
            raise DocumentError(
                "expected one document, but a second one starts here",
                subject=documents[1].location,
                hint="remove the --- separator",
            )


def dump_yaml(value: Any, *, sort_keys: bool = False) -> str:
    """Return block-style YAML with literal blocks for multiline strings, and without anchors or line folding.

    Strings that this parser or a YAML 1.1 parser would read as another type are quoted.
    """
    text: str = yaml.dump(
        value, Dumper=_ReadableDumper, sort_keys=sort_keys, allow_unicode=True, default_flow_style=False, width=2**30
    )
    return text


def is_plain_string(text: str) -> bool:
    """Return whether an unquoted scalar is parsed as a string rather than a number, boolean or null."""
    return isinstance(_resolve(text), str)


def _iter_documents(
    text: str | bytes, source: str, max_alias_expansion: int = MAX_ALIAS_EXPANSION, last_key_wins: bool = False
) -> Iterator[Document]:
    text = _decode(text, source)
    if text.lstrip()[:1] in ("{", "["):
        is_json, value = _read_json(text, source)
        if is_json:
            first_line = 1 + text[: len(text) - len(text.lstrip())].count("\n")
            yield Document(source, 1, first_line, value)
            return
    try:
        yield from _Reader(text, source, max_alias_expansion, last_key_wins).documents()
    except yaml.YAMLError as error:
        raise _syntax_error(error, text, source) from error
    except UnicodeEncodeError:
        raise DocumentError("invalid UTF-8", subject=source) from None
    except RecursionError:
        raise DocumentError("the document is nested too deeply", subject=source) from None


class _Reader:
    """A converter from the parser events of one stream to values."""

    def __init__(self, text: str, source: str, max_alias_expansion: int, last_key_wins: bool) -> None:
        self._source = source
        self._max_alias_expansion = max_alias_expansion
        self._last_key_wins = last_key_wins
        # Concatenated files can have a byte order mark at the start of each document.
        stream = text.replace("\n\ufeff", "\n") if "\ufeff" in text else text
        loader: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)(stream)
        # A large render has half a million events, and `yaml.parse` makes two calls for each.
        self._next = iter(loader.get_event, None).__next__
        self._anchors: dict[str, tuple[Any, Any]] = {}
        self._alias_expansion = 0
        self._duplicates: dict[tuple[int, str], dict[str, Any]] = {}

    def documents(self) -> Iterator[Document]:
        index = 0
        while type(event := self._next()) is not StreamEndEvent:
            if type(event) is DocumentStartEvent:
                index += 1
                self._anchors = {}
                self._duplicates = {}
                root = self._next()
                value = self._value(root)
                if value is not None:
                    duplicates = _find_duplicate_paths(value, self._duplicates) if self._duplicates else ()
                    yield Document(self._source, index, root.start_mark.line + 1, value, duplicates)

    def _value(self, event: Any) -> Any:
        kind = type(event)
        value: Any
        if kind is ScalarEvent:
            value = event.value
            if event.tag is not None:
                value = self._json_value(self._tagged(event), event)
            elif event.implicit[0] and (value in _KEYWORDS or value[0] in _NUMBER_START):
                value = self._json_value(_resolve(value), event)
        elif kind is MappingStartEvent:
            value = self._mapping(event)
        elif kind is SequenceStartEvent:
            self._require_tag(event, "seq")
            value = []
            next_event = self._next
            while type(item := next_event()) is not SequenceEndEvent:
                value.append(self._value(item))
        else:
            return self._alias(event)
        if event.anchor is not None:
            self._anchors[event.anchor] = (event, value)
        return value

    def _mapping(self, start: Any) -> dict[str, Any]:
        self._require_tag(start, "map")
        mapping: dict[str, Any] = {}
        merged: set[str] | None = None
        next_event = self._next
        while type(event := next_event()) is not MappingEndEvent:
            key = event.value if type(event) is ScalarEvent else ""
            if key == "<<" and (event.implicit[0] or event.tag == _TAG_PREFIX + "merge"):
                if merged is None:
                    merged = set()
                else:
                    self._handle_duplicate(event, mapping, "<<")
                self._merge(mapping, merged, event)
                continue
            if not key or event.anchor or event.tag or key in _KEYWORDS or key[0] in _NUMBER_START:
                key = self._key(event)
            if key in mapping:
                if merged is not None and key in merged:
                    merged.remove(key)
                else:
                    self._handle_duplicate(event, mapping, key)
            mapping[key] = self._value(next_event())
        return mapping

    def _merge(self, mapping: dict[str, Any], merged: set[str], event: Any) -> None:
        incoming: dict[str, Any] = {}
        for source in reversed(self._merge_sources(self._next())):
            incoming |= source
        for key in incoming:
            if key in mapping and key not in merged:
                self._handle_duplicate(event, mapping, key, "move the merge key (<<) above this key")
        mapping.update(incoming)
        merged.update(incoming)

    def _merge_sources(self, event: Any) -> list[dict[str, Any]]:
        value = self._value(event)
        sources = value if type(event) is SequenceStartEvent else [value]
        if not all(isinstance(source, dict) for source in sources):
            raise self._error(event, "the value of a merge key (<<) must be a map or a list of maps")
        return sources

    def _handle_duplicate(self, event: Any, mapping: dict[str, Any], key: str, hint: str = "") -> None:
        if not self._last_key_wins:
            raise self._error(event, f'duplicate key "{_truncate_key(key)}"', hint=hint)
        self._duplicates[id(mapping), key] = mapping

    def _key(self, event: Any) -> str:
        scalar = event
        if event.anchor is not None:
            self._value(event)
            scalar = self._anchors[event.anchor][0]
        if type(scalar) is not ScalarEvent:
            raise self._error(event, "a key must not be a map or a list", hint="quote strings that start with { or [")
        value = scalar.value
        if scalar.tag is not None:
            value = self._tagged(scalar)
        elif scalar.implicit[0]:
            value = _resolve(value)
        if value is None:
            raise self._error(event, "a key must not be null", hint="quote the key")
        key = _format_key(value)
        if key is None:
            raise self._error(event, "numeric key is out of range", hint="quote the key")
        return key

    def _alias(self, event: Any) -> Any:
        if event.anchor not in self._anchors:
            # Omit the alias name, which may be an unquoted secret.
            raise self._error(event, "alias refers to an unknown anchor", hint="quote strings that start with *")
        return self._copy(self._anchors[event.anchor][1], event)

    def _copy(self, value: Any, event: Any) -> Any:
        """Deep-copy an aliased value so that later changes affect only one occurrence."""
        strings = value if isinstance(value, dict) else [value] if isinstance(value, str) else []
        self._alias_expansion += 1 + sum(map(len, strings)) // _CHARACTERS_PER_VALUE
        if self._alias_expansion > self._max_alias_expansion:
            raise self._error(event, "aliases expand to too many values")
        if isinstance(value, dict):
            return {key: self._copy(item, event) for key, item in value.items()}
        if isinstance(value, list):
            return [self._copy(item, event) for item in value]
        return value

    def _json_value(self, value: Any, event: Any) -> Any:
        if not isinstance(value, float):
            return value
        if not math.isfinite(value):
            raise self._error(event, f"{event.value} is not a valid JSON number", hint="quote the value")
        return _json_number(value)

    def _tagged(self, event: Any) -> Any:
        """Resolve a scalar that has an explicit tag."""
        text = event.value
        tag = event.tag.removeprefix(_TAG_PREFIX)
        match tag:
            case "!" | "str":
                return text
            case "binary":
                try:
                    return base64.b64decode(text.replace("\n", ""), validate=True).decode()
                except ValueError:
                    raise self._error(event, "the !!binary value is not base64-encoded UTF-8") from None
            case "timestamp" if _TIMESTAMP.fullmatch(text):
                return text
            case "timestamp" | "int" | "float" | "bool" | "null":
                value = _resolve(text)
            case _:
                raise self._unknown_tag(event)
        if tag == "float" and type(value) is int and value in _INT64_RANGE:
            return float(value)
        if type(value) is not _TYPES.get(tag):
            raise self._error(event, f"the value is not a valid !!{tag}")
        return value

    def _require_tag(self, event: Any, tag: str) -> None:
        if event.tag is not None and event.tag not in ("!", _TAG_PREFIX + tag):
            raise self._unknown_tag(event)

    def _unknown_tag(self, event: Any) -> DocumentError:
        # Omit the tag, which may be an unquoted secret.
        return self._error(event, "unsupported YAML tag", hint="quote the value, or remove the tag")

    def _error(self, event: Any, message: str, hint: str = "") -> DocumentError:
        return DocumentError(message, subject=f"{self._source}:{event.start_mark.line + 1}", hint=hint)


def _resolve(text: str) -> Any:
    """Resolve a plain scalar as `resolve.go` does. A number that overflows remains a string."""
    if text in _KEYWORDS:
        return _KEYWORDS[text]
    if text[0] not in _NUMBER_START:
        return text
    if text in _NOT_FINITE:
        return float(text.replace(".", "", 1))
    digits = _DIGIT_SEPARATOR.sub("", text) if text[0] == "." else text.replace("_", "")
    if len(digits) <= _MAX_INTEGER_LENGTH and (integer := _INTEGER.fullmatch(digits)):
        value = _integer(integer)
        if -(2**63) <= value < 2**64:
            return value
    if _FLOAT.fullmatch(digits):
        number = float(digits)
        return number if math.isfinite(number) else text
    if len(digits) <= _MAX_INTEGER_LENGTH and (signed := _SIGN_AFTER_BASE.fullmatch(digits)):
        value = int(signed[1], 2)
        return value if value in _INT64_RANGE else text
    return text


def _integer(match: re.Match[str]) -> int:
    sign, binary, hexadecimal, octal, decimal = match.groups()
    if decimal is not None:
        value = int(decimal)
    elif octal is not None:
        value = int(octal, 8)
    else:
        value = int(binary, 2) if binary is not None else int(hexadecimal, 16)
    return -value if sign == "-" else value


def _json_number(value: float) -> int | float:
    """Convert an integral float to an integer if it fits in 64 bits, as a JSON round trip in Go does."""
    if not value.is_integer():
        return value
    if abs(value) < EXACT_INTEGER_LIMIT:
        return int(value)
    # Use the shortest decimal form, which Go prints, instead of the exact value.
    printed = int(Decimal(repr(value)))
    return printed if printed in _INT64_RANGE else value


def _format_key(value: str | bool | int | float) -> str | None:
    """Convert a key to a string as sigs.k8s.io/yaml does, or return `None` if a number overflows.

    All floats, including integral ones, are formatted like `strconv.FormatFloat(value, 'g', -1, 32)`.
    """
    if isinstance(value, str):
        return value
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, int):
        return str(value) if value in _INT64_RANGE else None
    if not math.isfinite(value):
        return ".nan" if value != value else ".inf" if value > 0 else "-.inf"
    packed = _pack_float32(value)
    if packed is None:
        return None
    (float32,) = struct.unpack("<f", packed)
    shortest = next(digits for digits in range(9) if _pack_float32(float(f"{float32:.{digits}e}")) == packed)
    text = f"{float32:.{shortest}e}"
    exponent = int(text.partition("e")[2])
    return text if not -4 <= exponent < 6 else f"{float(text):.{max(shortest - exponent, 0)}f}"


def _pack_float32(value: float) -> bytes | None:
    try:
        return struct.pack("<f", value)
    except OverflowError:
        return None


def _find_duplicate_paths(value: Any, duplicates: Mapping[tuple[int, str], dict[str, Any]]) -> tuple[str, ...]:
    """Return the paths of duplicate keys, except in maps that were themselves overridden."""
    paths: dict[int, str] = {}
    stack = [(value, "")]
    while stack:
        node, path = stack.pop()
        paths[id(node)] = path
        if isinstance(node, dict):
            stack += ((item, f"{path}.{_truncate_key(key)}") for key, item in node.items())
        elif isinstance(node, list):
            stack += ((item, f"{path}[{number}]") for number, item in enumerate(node))
    key_paths = (f"{paths[mapping]}.{_truncate_key(key)}" for mapping, key in duplicates if mapping in paths)
    return tuple(path.removeprefix(".") for path in key_paths)


def _truncate_key(key: str) -> str:
    return key if len(key) <= _MAX_KEY_LENGTH else f"{key[:_MAX_KEY_LENGTH]}…"


def _decode(text: str | bytes, source: str) -> str:
    if isinstance(text, str):
        return text.removeprefix("\ufeff")
    try:
        return text.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = text.count(b"\n", 0, error.start) + 1
        raise DocumentError("invalid UTF-8", subject=f"{source}:{line}") from None


def _read_json(text: str, source: str) -> tuple[bool, Any]:
    """Try to parse the text as JSON.

    Returns:
        `(True, value)` for valid JSON, or `(False, None)` for other input, which may still be flow-style YAML.
    """

    def build_map(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
        values = dict(pairs)
        if len(values) < len(pairs):
            raise ValueError("duplicate key")  # Fall back to the YAML parser, which reports the line.
        return values

    def parse_number(digits: str) -> int | float:
        value = _resolve(digits)
        if isinstance(value, str):
            raise DocumentError(f"the number {digits:.60} is too large", subject=source)
        return _json_number(float(value)) if isinstance(value, float) else value

    def reject_constant(constant: str) -> None:
        raise DocumentError(f"{constant} is not a valid JSON number", subject=source)

    try:
        value = json.loads(
            text,
            object_pairs_hook=build_map,
            parse_int=parse_number,
            parse_float=parse_number,
            parse_constant=reject_constant,
        )
        if "\\u" in text:
            json.dumps(value, ensure_ascii=False).encode()
    except UnicodeEncodeError:
        raise DocumentError("invalid \\u escape: unpaired surrogate", subject=source) from None
    except (ValueError, RecursionError):
        return False, None
    return True, value


def _syntax_error(error: Exception, text: str, source: str) -> DocumentError:
    """Convert a PyYAML error, adding the line number and a hint for common mistakes."""
    match error:
        case yaml.MarkedYAMLError(problem_mark=mark) if mark is not None:
            lines = text.split("\n")
            rest = lines[mark.line][mark.column :] if mark.line < len(lines) else ""
            hint = ""
            if rest.startswith("\t"):
                hint = "indent with spaces instead of tabs"
            elif rest[:1] in ("@", "`", "%"):
                hint = f"quote strings that start with {rest[0]}"
            elif "mapping values are not allowed" in str(error.problem):
                hint = "quote strings that contain a colon, or check the indentation"
            context = error.context_mark
            detail = f" {error.context} at line {context.line + 1}" if context and error.context else ""
            return DocumentError(
                f"invalid YAML: {error.problem}{detail}", subject=f"{source}:{mark.line + 1}", hint=hint
            )
        case yaml.reader.ReaderError():
            before = text.encode("utf-8", "replace")[: error.position]
            line = before.count(b"\n") + 1
            return DocumentError("invalid YAML: control characters are not allowed", subject=f"{source}:{line}")
    return DocumentError(f"invalid YAML: {error}", subject=source)  # pragma: no cover


if yaml is not None:

    class _ReadableDumper(getattr(yaml, "CSafeDumper", yaml.SafeDumper)):  # type: ignore[misc]
        """A dumper that uses literal blocks, avoids anchors and quotes strings that Go would misread."""

        def ignore_aliases(self, data: Any) -> bool:
            return True

        def represent_string(self, text: str) -> Any:
            quote_style = None if is_plain_string(text) else "'"
            return self.represent_scalar(_TAG_PREFIX + "str", text, style="|" if "\n" in text else quote_style)

    _ReadableDumper.add_representer(str, _ReadableDumper.represent_string)
