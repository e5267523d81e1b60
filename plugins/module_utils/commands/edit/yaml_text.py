"""Change the data of a YAML file, and keep the text of everything else.

Loading and dumping a whole file with ruamel.yaml would normalize its indentation and move some comments. This module
uses ruamel.yaml to locate one difference at a time and to format the new text for that place. ruamel.yaml implements
YAML 1.2, so the parser that a sync uses decides whether the result is correct.
"""

from __future__ import annotations

import io
import json
import re
import textwrap
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from types import ModuleType
from typing import Any

from ...common.errors import AddonError, DocumentError
from ...common.reasons import Code
from ...k8s.manifest.yaml import is_plain_string, parse_single_document
from .fields import Fields, is_same, list_changed_fields

_MAX_STEPS = 1000
_BOM = "\ufeff"
_SKIPPED_LINES = r"(?: +#.*)?\n(?: *(?:#.*)?\n)*"
_NESTED_MAP = re.compile(rf"^\w+:{_SKIPPED_LINES}( +)[^\s#-]", re.MULTILINE)
_NESTED_LIST = re.compile(rf"^( *)\w+:{_SKIPPED_LINES}\1( *)- ", re.MULTILINE)


def format_yaml(fields: Fields) -> str:
    """Return the text of a new file."""
    return f"---\n{_Style().format(fields)}"


def update_yaml(text: str, fields: Fields, source: str) -> str:
    """Return the text of a YAML map, changed to contain exactly `fields`. `source` is its path, for messages.

    Raises:
        DocumentError: The file uses YAML features that prevent the change.
    """
    newline = "\r\n" if text.count("\r\n") == text.count("\n") > 0 else "\n"
    edited = text.removeprefix(_BOM).replace(newline, "\n").removesuffix("\n") + "\n"
    style = _Style.detect(edited)
    with suppress(DocumentError, _import_ruamel().YAMLError):
        intended = set(list_changed_fields(parse_single_document(edited, source), fields))
        for _ in range(_MAX_STEPS):
            current = parse_single_document(edited, source)
            # The last step changed an anchor, and with it an alias that has to keep its value.
            if not intended.issuperset(list_changed_fields(current, fields)):
                break
            if is_same(current, fields):
                if not text.endswith("\n") and is_same(parse_single_document(edited[:-1], source), fields):
                    edited = edited[:-1]
                return (_BOM if text.startswith(_BOM) else "") + edited.replace("\n", newline)
            previous, edited = edited, _Editor(edited, style).fix_first_difference(current, fields)
            if edited == previous:
                break
    raise DocumentError(
        "cannot make this change and preserve the rest of the file",
        subject=source,
        hint="edit the file manually. Typical causes are anchors, tabs, and comments inside brackets",
        code=Code.EDIT_BLOCKED,
    )


@dataclass(frozen=True, slots=True)
class _Style:
    """The indentation of a nested map and of the dash of a list item, relative to the parent key."""

    map_indent: int = 2
    dash_indent: int = 2

    @classmethod
    def detect(cls, text: str) -> _Style:
        nested_map, nested_list = _NESTED_MAP.search(text), _NESTED_LIST.search(text)
        map_indent = len(nested_map[1]) if nested_map else 2
        return cls(map_indent, len(nested_list[2]) if nested_list else map_indent)

    def format(self, value: Any, *, column: int = 0, flow: bool = False) -> str:
        """Format a map or a list as lines that start at `column`."""
        yaml, stream = _import_ruamel().YAML(), io.StringIO()
        yaml.indent(mapping=self.map_indent, sequence=self.dash_indent + 2, offset=self.dash_indent)
        yaml.width, yaml.default_flow_style = 2**30, flow
        yaml.dump(_add_styles(value, flow), stream)
        return textwrap.indent(textwrap.dedent(stream.getvalue()), " " * column)

    def format_inline(self, value: Any, quote: str | None = None) -> str:
        """Format a value on one line. A string keeps the quotes of the value that it replaces."""
        if quote == "'" and isinstance(value, str) and value.isprintable():
            return "'" + value.replace("'", "''") + "'"
        if quote == '"' and (text := json.dumps(value, ensure_ascii=False)).isprintable():
            return text
        return self.format({"key": value}, flow=True).removeprefix("{key: ").removesuffix("}\n")


@dataclass(slots=True)
class _Node:
    """The position of a value in the text.

    Attributes:
        value: The text of a scalar.
        style: The quote or block indicator of a scalar, `[` for a flow collection, or `-` for a block collection.
        children: The items of a list, or the alternating keys and values of a map.
    """

    start: int
    end: int
    value: str = ""
    style: str | None = None
    children: list[_Node] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class _Editor:
    """Makes one change to a text that ends with a newline. Each method returns the new text."""

    text: str
    style: _Style

    def fix_first_difference(self, old: Fields, new: Fields) -> str:
        events = iter(_import_ruamel().YAML(typ="safe", pure=True).parse(self.text))
        root = next(event for event in events if hasattr(event, "anchor"))
        return self._fix_map(self._read_node(root, events), old, new)

    def _read_node(self, event: Any, events: Iterator[Any]) -> _Node:
        kinds = _import_ruamel().events
        node = _Node(event.start_mark.index, event.end_mark.index)
        if isinstance(event, kinds.ScalarEvent):
            node.value, node.style = event.value, event.style
            # A block scalar includes the blank lines after it.
            node.end = node.start + len(self.text[node.start : node.end].rstrip())
        elif isinstance(event, kinds.CollectionStartEvent):
            while not isinstance(child := next(events), kinds.CollectionEndEvent):
                node.children.append(self._read_node(child, events))
            if isinstance(event, kinds.MappingStartEvent):
                for key, value in zip(node.children[::2], node.children[1::2], strict=True):
                    if value.start == value.end:
                        # The parser reports an empty value at the next token.
                        value.start = value.end = self._after_colon(key)
            node.style, node.end = ("[", child.end_mark.index) if event.flow_style else ("-", node.children[-1].end)
        return node

    def _fix_map(self, node: _Node, old: Fields, new: Fields) -> str:
        keys, values = node.children[::2], node.children[1::2]
        written = {key.value for key in keys}
        # A key that is inherited through a merge key (<<) is overridden by a new one.
        if added := {name: value for name, value in new.items() if name not in written and not _has(old, name, value)}:
            return self._add_entries(node, added)
        for index, (key, value) in enumerate(zip(keys, values, strict=True)):
            if key.value in old and key.value not in new:
                if node.style == "-":
                    return self._splice(self._line_start(key.start), self._next_line(value.end), "")
                # Remove one comma too.
                start, end = (values[index - 1].end, value.end) if index else (key.start, keys[1].start)
                return self._splice(start, end, "")
            if key.value in old and not is_same(old[key.value], new[key.value]):
                return self._fix_value(key, value, old[key.value], new[key.value], is_flow=node.style == "[")
        return self.text

    def _add_entries(self, node: _Node, entries: Fields) -> str:
        first_key, end = node.children[0], node.children[-1].end
        column = self._column(first_key.start)
        if node.style == "[":
            separator = f"\n{' ' * column}" if "\n" in self.text[node.start : first_key.start] else " "
            return self._splice(end, end, f",{separator}{self.style.format_inline(entries, first_key.style)[1:-1]}")
        # Comments that are indented further belong to the last value.
        position = self._next_line(end)
        while re.match(rf" {{{column + 1},}}#", self.text[position:]):
            position = self._next_line(position)
        return self._splice(position, position, self.style.format(entries, column=column))

    def _fix_value(self, key: _Node, node: _Node, old: Any, new: Any, *, is_flow: bool) -> str:
        if node.children and new and type(old) is type(new):
            if isinstance(new, dict):
                return self._fix_map(node, old, new)
            if node.style == "-":
                return self._fix_list(node, old, new)
        if node.style == "[" and re.search(r"\s#.*\n", self.text[node.start : node.end]):
            return self.text  # A replacement would lose the comments inside the brackets.
        is_quoted = node.style in ("'", '"') and isinstance(new, str) and "\n" not in new
        if is_flow or is_quoted or (node.style == "[" and node.children):
            quote = '"' if is_flow and key.style == '"' else node.style
            return self._splice(node.start, node.end, self.style.format_inline(new, quote))
        start, line_end = self._after_colon(key), self._next_line(key.end) - 1
        entry = self.style.format({"key": new}, column=self._column(key.start))
        head, _, body = entry.lstrip().removeprefix("key:").partition("\n")
        # Keep the spaces before the value, and the comment on the line of the key.
        if head and start < node.start <= line_end:
            start, head = node.start, head.lstrip()
        rest = self.text[node.end if node.end <= line_end else start : line_end]
        comment = re.search(r"\s+#.*", rest)
        return self._splice(start, self._next_line(node.end), f"{head}{comment[0] if comment else ''}\n{body}")

    def _fix_list(self, node: _Node, old: list[Any], new: list[Any]) -> str:
        """Change, remove or insert the first item that differs."""
        dashes = [self.text.rindex("-", 0, item.start) for item in node.children]
        pairs = enumerate(zip(old, new, strict=False))
        index = next((index for index, pair in pairs if not is_same(*pair)), min(len(old), len(new)))
        end = self._next_line(node.children[min(index, len(old) - 1)].end)
        is_stale = index < len(old) and not any(is_same(old[index], item) for item in new[index:])
        if is_stale and index < len(new) and not any(is_same(new[index], item) for item in old[index:]):
            changed = self._fix_item(node.children[index], old[index], new[index], same_length=len(old) == len(new))
            if changed != self.text:
                return changed
        # Without its last item, the list would become null.
        if is_stale and len(old) > 1:
            return self._splice(self._line_start(dashes[index]), end, "")
        position = self._next_line(node.children[index - 1].end) if index else self._line_start(dashes[0])
        return self._splice(position, position, self.style.format([new[index]], column=self._column(dashes[0])))

    def _fix_item(self, node: _Node, old: Any, new: Any, *, same_length: bool) -> str:
        """Change a list item in place, which keeps its comments, if `new` appears to be a version of that item."""
        if node.children and isinstance(old, dict) and isinstance(new, dict):
            # The first key usually identifies the item. It shares its line with the dash, so it cannot be removed.
            key = node.children[0].value
            if key in new and (same_length or _has(old, key, new[key])):
                return self._fix_map(node, old, new)
        elif same_length and node.value and node.style not in ("|", ">") and _is_one_line_scalar(new):
            return self._splice(node.start, node.end, self.style.format_inline(new, node.style))
        return self.text

    def _splice(self, start: int, end: int, replacement: str) -> str:
        return self.text[:start] + replacement + self.text[end:]

    def _after_colon(self, key: _Node) -> int:
        return self.text.find(":", key.end) + 1

    def _line_start(self, position: int) -> int:
        return self.text.rfind("\n", 0, position) + 1

    def _next_line(self, position: int) -> int:
        return self.text.index("\n", position) + 1

    def _column(self, position: int) -> int:
        return position - self._line_start(position)


def _has(fields: Fields, name: str, value: Any) -> bool:
    return name in fields and is_same(fields[name], value)


def _is_one_line_scalar(value: Any) -> bool:
    return not isinstance(value, dict | list) and "\n" not in str(value)


def _add_styles(value: Any, flow: bool) -> Any:
    """Mark the strings that need quotes or a literal block."""
    strings = _import_ruamel().scalarstring
    match value:
        case dict():
            return {_add_styles(key, True): _add_styles(item, flow) for key, item in value.items()}
        case list():
            return [_add_styles(item, flow) for item in value]
        case None:
            # By default, ruamel.yaml writes nothing for null.
            return _import_ruamel().comments.TaggedScalar("null", tag="tag:yaml.org,2002:null")
        case str() if not flow and _fits_literal_block(value):
            return strings.LiteralScalarString(value)
        case str() if not (is_plain_string(value) and value.isprintable()) or value == "<<":
            return strings.DoubleQuotedScalarString(value)
        case str():
            return str(value)  # ruamel.yaml rejects subclasses.
    return value


def _fits_literal_block(text: str) -> bool:
    has_fragile_whitespace = re.search(r"\A\s| $|\n\n\Z", text, re.MULTILINE)
    return "\n" in text and text.replace("\n", "").isprintable() and not has_fragile_whitespace


def _import_ruamel() -> ModuleType:
    """Import ruamel.yaml on first use, because a sync does not need it."""
    try:
        import ruamel.yaml  # noqa: PLC0415
    except ImportError:
        raise AddonError(
            "the Python library ruamel.yaml is not installed",
            hint="install it for the Python interpreter that runs this task",
            code=Code.MISSING_LIBRARY,
        ) from None
    return ruamel.yaml
