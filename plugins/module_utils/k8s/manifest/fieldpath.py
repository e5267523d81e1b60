"""Read and modify object fields by path, and match list items by key as server-side apply does."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ...common.names import RESERVED_PREFIX
from .objects import Manifest, ObjectKey

FieldPath = tuple[str, ...]
"""The unescaped segments of a JSON pointer (RFC 6901). A list item is addressed by its index."""

ListItemKey = tuple[str, ...]

MISSING: Any = object()
"""Sentinel for a missing field, because `None` is a valid value."""

LIST_MAP_KEYS: tuple[tuple[str, ...], ...] = (
    ("mountPath",),
    ("devicePath",),
    ("containerPort", "protocol"),
    ("name",),
    ("port", "protocol"),
    ("type",),
    ("key",),
    ("key", "effect"),
    ("uid",),
    ("ip",),
    ("topologyKey", "whenUnsatisfiable"),
)
"""Candidate keys for list items in order of preference, from `x-kubernetes-list-map-keys` of the built-in kinds.

Mount and port keys come before `name`, because mounts and ports also have names, which are not always unique.
"""

_KEY_DEFAULTS = {"protocol": "TCP"}
_IDENTITY_PATHS = frozenset({("apiVersion",), ("kind",), ("metadata", "name"), ("metadata", "namespace")})
_LABEL_AND_ANNOTATION_PATHS = (("metadata", "labels"), ("metadata", "annotations"))


@dataclass(frozen=True, slots=True)
class FieldRule:
    """Field paths that apply to matching objects. A selector that is `None` matches every object."""

    paths: tuple[FieldPath, ...]
    group: str | None = None
    kind: str | None = None
    namespace: str | None = None
    name: str | None = None

    @classmethod
    def from_entry(cls, entry: Mapping[str, Any]) -> FieldRule:
        """Build a rule from an `ignore` or `mask` entry of an add-on definition."""
        paths = tuple(parse_json_pointer(pointer) for pointer in entry["pointers"])
        return cls(paths, entry.get("group"), entry.get("kind"), entry.get("namespace"), entry.get("name"))

    def matches(self, key: ObjectKey) -> bool:
        """Return whether the rule applies to an object."""
        selectors = (self.group, self.kind, self.namespace, self.name)
        return all(selector in (None, value) for selector, value in zip(selectors, key.to_json(), strict=True))


def get_rule_paths(rules: Iterable[FieldRule], key: ObjectKey) -> list[FieldPath]:
    """Return the paths of all rules that match an object, in order."""
    return [path for rule in rules if rule.matches(key) for path in rule.paths]


def get_ignore_path_error(path: FieldPath) -> str:
    """Return the reason why a field cannot be ignored, or an empty string if it can."""
    if path == ("metadata",):
        return "cannot be ignored because it contains the object name (use a subfield such as /metadata/annotations)"
    if path[:1] in _IDENTITY_PATHS or path[:2] in _IDENTITY_PATHS:
        return "cannot be ignored because it identifies the object"
    if path[0] == "status":
        return "does not need to be ignored because status is never applied"
    if path[:2] in _LABEL_AND_ANNOTATION_PATHS and len(path) > 2 and path[2].startswith(RESERVED_PREFIX):
        return f"cannot be ignored because the prefix {RESERVED_PREFIX} is reserved"
    return ""


def parse_json_pointer(pointer: str) -> FieldPath:
    """Parse a JSON pointer: `/metadata/labels/a.io~1b` becomes `("metadata", "labels", "a.io/b")`."""
    return tuple(step.replace("~1", "/").replace("~0", "~") for step in pointer.split("/")[1:])


def find_key_fields(*lists: list[Any]) -> tuple[str, ...] | None:
    """Return the first `LIST_MAP_KEYS` entry that uniquely identifies the items of every list, or `None`."""
    if not all(isinstance(item, dict) for items in lists for item in items):
        return None
    return next((fields for fields in LIST_MAP_KEYS if all(_is_unique_key(fields, items) for items in lists)), None)


def get_list_item_key(fields: tuple[str, ...], item: dict[str, Any]) -> ListItemKey:
    """Return the values of an item's key fields, with defaults applied."""
    return tuple(str(item.get(name) or _KEY_DEFAULTS.get(name, "")) for name in fields)


def format_list_item_key(fields: tuple[str, ...], item: dict[str, Any]) -> str:
    """Format an item's key fields as a readable path segment: `[name="web"]`."""
    pairs = (f"{name}={json.dumps(item[name])}" for name in fields if name in item)
    return f"[{','.join(pairs)}]"


def match_list_items(items: list[Any], others: list[Any]) -> list[int | None]:
    """For each entry in `items`, return the index of its match in `others`, or `None` if there is no match.

    Items without a unique key are matched by position, but only if both lists have the same length.
    """
    fields = find_key_fields(items, others)
    if fields is None:
        return list(range(len(items))) if len(items) == len(others) else [None] * len(items)
    indexes = {get_list_item_key(fields, other): index for index, other in enumerate(others)}
    return [indexes.get(get_list_item_key(fields, item)) for item in items]


def get_field(value: Any, path: FieldPath) -> Any:
    """Return the value at a path, or `MISSING`."""
    for step in path:
        if isinstance(value, dict) and step in value:
            value = value[step]
        elif isinstance(value, list) and _is_index(step) and int(step) < len(value):
            value = value[int(step)]
        else:
            return MISSING
    return value


def get_live_field(live: Any, desired: Any, path: FieldPath) -> Any:
    """Return the live value that corresponds to a path in the desired object, or `MISSING`."""
    live_path = find_live_path(live, desired, path)
    return MISSING if live_path is None else get_field(live, live_path)


def find_live_path(live: Any, desired: Any, path: FieldPath) -> FieldPath | None:
    """Translate a path in the desired object to the live object, whose lists may be in a different order.

    Return `None` if there is no corresponding path. The last field may be missing if its parent map exists.
    """
    live_path: list[str] = []
    for step in path:
        if isinstance(desired, list) and isinstance(live, list):
            index = match_list_items(desired, live)[int(step)] if _is_index(step) and int(step) < len(desired) else None
            if index is None:
                return None
            live_path.append(str(index))
            desired, live = desired[int(step)], live[index]
        elif isinstance(desired, dict) and isinstance(live, dict) and step in desired:
            live_path.append(step)
            desired, live = desired[step], live.get(step)
        else:
            return None
    return tuple(live_path)


def with_field(value: Any, path: FieldPath, new_value: Any) -> Any:
    """Return a copy with a field set to `new_value`, or removed for `MISSING`. The parent field must exist."""
    step, rest = path[0], path[1:]
    if isinstance(value, list):
        index = int(step)
        if not rest and new_value is MISSING:
            return [*value[:index], *value[index + 1 :]]
        return [*value[:index], with_field(value[index], rest, new_value) if rest else new_value, *value[index + 1 :]]
    if not rest and new_value is MISSING:
        return {key: item for key, item in value.items() if key != step}
    return {**value, step: with_field(value[step], rest, new_value) if rest else new_value}


def without_fields(manifest: Manifest, paths: Iterable[FieldPath]) -> Manifest:
    """Return a copy without the given existing fields. Items of one list must be in descending index order."""
    for path in paths:
        manifest = with_field(manifest, path, MISSING)
    return manifest


def find_emptied_fields(desired: Any, live: Any, prefix: FieldPath = ()) -> Iterator[FieldPath]:
    """Yield the paths of maps and lists that are empty in the desired object but not in the live object."""
    if isinstance(desired, dict) and isinstance(live, dict):
        for name, value in desired.items():
            live_value, path = live.get(name), (*prefix, name)
            if isinstance(value, dict | list) and not value and live_value and type(live_value) is type(value):
                yield path
            else:
                yield from find_emptied_fields(value, live_value, path)
    elif isinstance(desired, list) and isinstance(live, list):
        for index, live_index in enumerate(match_list_items(desired, live)):
            if live_index is not None:
                yield from find_emptied_fields(desired[index], live[live_index], (*prefix, str(index)))


def _is_unique_key(fields: tuple[str, ...], items: list[dict[str, Any]]) -> bool:
    if not all(isinstance(item.get(fields[0]), str | int) for item in items):
        return False
    return len({get_list_item_key(fields, item) for item in items}) == len(items)


def _is_index(step: str) -> bool:
    # RFC 6901 forbids leading zeros, so each item has exactly one path.
    return step == "0" or (step.isascii() and step.isdecimal() and step[0] != "0")
