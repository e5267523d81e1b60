"""Evaluate the single-field subset of JSONPath that `kubectl wait --for=jsonpath=...` accepts.

Field names, `['...']`, indexes and list filters are supported. Wildcards, `..`, slices, unions and `range` are
rejected during parsing, whereas kubectl rejects them only when it evaluates an object.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

_NAME = r"(?:[^.\s\\\[\](){}'\"*?@$,:|=!<>]|\\.)+"
_STEP = re.compile(
    rf"""\.(?P<name>{_NAME})
       | \[(?P<index>-?[0-9]+)\]
       | \[(?:'(?P<single>[^']*)'|"(?P<double>[^"]*)")\]
       | \[\?\(\s*@(?P<field>(?:\.{_NAME})+)\s*(?P<operator>==|!=)\s*
         (?:'(?P<single_value>[^']*)'|"(?P<double_value>[^"]*)"|(?P<bare>true|false|-?[0-9]+(?:\.[0-9]+)?))\s*\)\]""",
    re.VERBOSE,
)

SUPPORTED_SYNTAX_HINT = "select a single field using names, [0], ['a.b/c'] or [?(@.type==\"Ready\")]"


@dataclass(frozen=True, slots=True)
class _Filter:
    """A filter that selects list items by comparing a field with a string."""

    field: tuple[str, ...]
    equal: bool
    value: str


_Step = str | int | _Filter


@dataclass(frozen=True, slots=True)
class JsonPath:
    """A parsed JSONPath, with the original `expression` for messages."""

    expression: str
    _steps: tuple[_Step, ...]

    @classmethod
    def parse(cls, text: str) -> JsonPath:
        """Parse an expression. As in kubectl, the braces and the leading dot are optional.

        Raises:
            ValueError: The expression is invalid or unsupported.
        """
        path = text.strip()
        if path.startswith("{") != path.endswith("}"):
            raise ValueError("unbalanced braces")
        path = path.removeprefix("{").removesuffix("}").strip().removeprefix("$")
        if path and path[0] not in ".[":
            path = f".{path}"
        steps: list[_Step] = []
        position = 0
        while position < len(path):
            match = _STEP.match(path, position)
            if match is None:
                raise ValueError(f'unsupported syntax at "{path[position:]}"')
            steps.append(_parse_step(match))
            position = match.end()
        if not steps:
            raise ValueError("empty expression")
        return cls(text.strip(), tuple(steps))

    def find_values(self, manifest: Any) -> list[Any]:
        """Return the non-null values at this path. A filter can match more than one."""
        values = [manifest]
        for step in self._steps:
            values = [child for value in values for child in _follow(value, step) if child is not None]
        return values


def format_scalar(value: Any) -> str | None:
    """Format a scalar as kubectl does for comparison. Return `None` for maps and lists."""
    match value:
        case dict() | list():
            return None
        case bool():
            return "true" if value else "false"
    return str(value)


def _parse_step(match: re.Match[str]) -> _Step:
    if match["name"]:
        return _unescape(match["name"])
    if match["index"]:
        return int(match["index"])
    if match["field"]:
        value = next(text for text in match.group("single_value", "double_value", "bare") if text is not None)
        names = re.findall(rf"\.({_NAME})", match["field"])
        return _Filter(tuple(map(_unescape, names)), match["operator"] == "==", value)
    return match["single"] if match["single"] is not None else str(match["double"])


def _unescape(name: str) -> str:
    return re.sub(r"\\(.)", r"\1", name)


def _follow(value: Any, step: _Step) -> Iterator[Any]:
    match step, value:
        case str(), dict():
            yield value.get(step)
        case int(), list():
            if -len(value) <= step < len(value):
                yield value[step]
        case _Filter(), list():
            for item in value:
                field = item
                for name in step.field:
                    field = field.get(name) if isinstance(field, dict) else None
                if field is not None and (format_scalar(field) == step.value) == step.equal:
                    yield item
