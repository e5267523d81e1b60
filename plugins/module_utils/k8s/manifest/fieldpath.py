"""Single fields of an object by path: what stands there, the same field in another state, a copy that differs in it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ...common.names import OWN_PREFIX
from .objects import Manifest, ObjectKey

# Fields that a definition names, for some of its objects or for all: those to leave alone, those to hide.


Path = tuple[str, ...]
"""The steps of a JSON pointer (RFC 6901), unescaped; a step into a list is its index."""


@dataclass(frozen=True, slots=True)
class FieldRule:
    """``paths`` in the objects that match; what is ``None`` matches everything."""

    paths: tuple[Path, ...]
    group: str | None = None
    kind: str | None = None
    namespace: str | None = None
    name: str | None = None

    @classmethod
    def of(cls, entry: Mapping[str, Any]) -> FieldRule:
        """Of an entry of ``ignore`` or ``mask`` in a definition."""
        paths = tuple(path_of_pointer(pointer) for pointer in entry["pointers"])
        return cls(paths, entry.get("group"), entry.get("kind"), entry.get("namespace"), entry.get("name"))

    def matches(self, key: ObjectKey) -> bool:
        wanted = (self.group, self.kind, self.namespace, self.name)
        return all(rule in (None, value) for rule, value in zip(wanted, key.to_json(), strict=True))


def paths_for(rules: Iterable[FieldRule], key: ObjectKey) -> list[Path]:
    """All paths that the rules name for one object, in their order."""
    return [path for rule in rules if rule.matches(key) for path in rule.paths]


_IDENTITY = frozenset({("apiVersion",), ("kind",), ("metadata", "name"), ("metadata", "namespace")})
_MARKS = (("metadata", "labels"), ("metadata", "annotations"))


def why_never_ignored(path: Path) -> str:
    """Why a field can't be left to others, in a clause; empty if it can."""
    if path == ("metadata",):
        return "holds the name of the object, give fields in it such as /metadata/annotations"
    if path[:1] in _IDENTITY or path[:2] in _IDENTITY:
        return "tells which object it is, which can't be left to others"
    if path[0] == "status":
        return "is never sent, so it needs no entry"
    if path[:2] in _MARKS and len(path) > 2 and path[2].startswith(OWN_PREFIX):
        return f"is of this collection itself, as all of {OWN_PREFIX}"
    return ""


def path_of_pointer(pointer: str) -> Path:
    """``/metadata/annotations/a.io~1b`` to ``("metadata", "annotations", "a.io/b")``."""
    return tuple(step.replace("~1", "/").replace("~0", "~") for step in pointer.split("/")[1:])


# Which items of two lists are the same one: by fields that tell items apart, as server-side apply goes by keys.


LIST_KEYS: tuple[tuple[str, ...], ...] = (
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
"""Fields by which items may be told apart, the first that does. Source: ``x-kubernetes-list-map-keys`` of the built-in
kinds. What only some lists have comes before ``name``, which mounts and ports have as well, and not always their own.
"""

_DEFAULTS = {"protocol": "TCP"}

Key = tuple[str, ...]


def key_fields(*lists: list[Any]) -> tuple[str, ...] | None:
    """The first fields that tell the items of each of these lists apart; ``None`` when none do."""
    if not all(isinstance(item, dict) for items in lists for item in items):
        return None
    return next((fields for fields in LIST_KEYS if all(_tell_apart(fields, items) for items in lists)), None)


def key_of(fields: tuple[str, ...], item: dict[str, Any]) -> Key:
    return tuple(str(item.get(name) or _DEFAULTS.get(name, "")) for name in fields)


def title_of(fields: tuple[str, ...], item: dict[str, Any]) -> str:
    """An item as a step of a path that people read: ``[name="web"]``."""
    given = (f"{name}={json.dumps(item[name])}" for name in fields if name in item)
    return f"[{','.join(given)}]"


def counterparts(items: list[Any], others: list[Any]) -> list[int | None]:
    """For each item its index in the other list, ``None`` when it isn't there, or when that can't be told.

    Items that no fields tell apart go by their index, while both lists are equally long.
    """
    fields = key_fields(items, others)
    if fields is None:
        return list(range(len(items))) if len(items) == len(others) else [None] * len(items)
    places = {key_of(fields, other): index for index, other in enumerate(others)}
    return [places.get(key_of(fields, item)) for item in items]


def _tell_apart(fields: tuple[str, ...], items: list[dict[str, Any]]) -> bool:
    if not all(isinstance(item.get(fields[0]), str | int) for item in items):
        return False
    return len({key_of(fields, item) for item in items}) == len(items)


NOTHING: Any = object()
"""Stands for a field that is not there, where ``None`` is a value."""


def value_at(value: Any, path: Path) -> Any:
    """What stands at a path, ``NOTHING`` when nothing does."""
    for step in path:
        if isinstance(value, dict) and step in value:
            value = value[step]
        elif isinstance(value, list) and _is_index(step) and int(step) < len(value):
            value = value[int(step)]
        else:
            return NOTHING
    return value


def value_in(live: Any, body: Any, path: Path) -> Any:
    """What stands in the live object at the place of a path of the body, ``NOTHING`` also without such a place."""
    place = place_in(live, body, path)
    return NOTHING if place is None else value_at(live, place)


def place_in(live: Any, body: Any, path: Path) -> Path | None:
    """The path in the live object of what stands at a path of the body; lists may have another order.

    ``None`` when there is no such place; a field that is missing in a mapping that is there has one.
    """
    found: list[str] = []
    for step in path:
        if isinstance(body, list) and isinstance(live, list):
            index = counterparts(body, live)[int(step)] if _is_index(step) and int(step) < len(body) else None
            if index is None:
                return None
            found.append(str(index))
            body, live = body[int(step)], live[index]
        elif isinstance(body, dict) and isinstance(live, dict) and step in body:
            found.append(step)
            body, live = body[step], live.get(step)
        else:
            return None
    return tuple(found)


def _is_index(step: str) -> bool:
    # RFC 6901 knows no other way to write one, so that one item has one path.
    return step == "0" or (step.isascii() and step.isdecimal() and step[0] != "0")


def with_value(value: Any, path: Path, new: Any) -> Any:
    """A copy in which the field at a path is ``new``, or is gone for ``NOTHING``; all above it must be there."""
    step, rest = path[0], path[1:]
    if isinstance(value, list):
        at = int(step)
        if not rest and new is NOTHING:
            return [*value[:at], *value[at + 1 :]]
        return [*value[:at], with_value(value[at], rest, new) if rest else new, *value[at + 1 :]]
    if not rest and new is NOTHING:
        return {key: one for key, one in value.items() if key != step}
    return {**value, step: with_value(value[step], rest, new) if rest else new}


def without_fields(manifest: Manifest, paths: Iterable[Path]) -> Manifest:
    """:param paths: of fields that are there; of items of one list the last first."""
    for path in paths:
        manifest = with_value(manifest, path, NOTHING)
    return manifest


def emptied_in(body: Any, live: Any, above: Path = ()) -> Iterator[Path]:
    """Paths of the body with an empty mapping or list, where the live object has one that is not."""
    if isinstance(body, dict) and isinstance(live, dict):
        for name, value in body.items():
            other, path = live.get(name), (*above, name)
            if isinstance(value, dict | list) and not value and other and type(other) is type(value):
                yield path
            else:
                yield from emptied_in(value, other, path)
    elif isinstance(body, list) and isinstance(live, list):
        for index, there in enumerate(counterparts(body, live)):
            if there is not None:
                yield from emptied_in(body[index], live[there], (*above, str(index)))
