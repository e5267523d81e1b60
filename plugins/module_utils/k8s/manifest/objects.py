"""What a Kubernetes object is to the engine: its identity and the shape in which it is sent.

The identity is group, kind, namespace and name, never the version: one object served in two versions is one object.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, TypeGuard

from ...common.errors import ObjectError

Manifest = dict[str, Any]
GroupKind = tuple[str, str]


@dataclass(frozen=True, order=True)
class ObjectKey:
    """Identity of an object; ``namespace`` is empty for cluster-scoped kinds, ``group`` for the core group."""

    group: str
    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    @property
    def group_kind(self) -> GroupKind:
        return self.group, self.kind

    def to_json(self) -> list[str]:
        return [self.group, self.kind, self.namespace, self.name]

    @classmethod
    def from_json(cls, value: list[str]) -> ObjectKey:
        group, kind, namespace, name = value
        return cls(group, kind, namespace, name)


def split_api_version(api_version: str) -> tuple[str, str]:
    """``apps/v1`` to ``("apps", "v1")``, ``v1`` to ``("", "v1")``."""
    group, _, version = api_version.rpartition("/")
    return group, version


def join_api_version(group: str, version: str) -> str:
    return f"{group}/{version}" if group else version


def resource_version_of(manifest: Manifest) -> str:
    """Of an object from the server; empty for what a dry run would create."""
    return str(manifest["metadata"].get("resourceVersion", ""))


def key_of(manifest: Manifest) -> ObjectKey:
    """Identity of an object that has apiVersion, kind and metadata.name."""
    metadata = manifest["metadata"]
    group, _version = split_api_version(manifest["apiVersion"])
    return ObjectKey(group, manifest["kind"], metadata.get("namespace") or "", metadata["name"])


# What a value of any type is as a mapping or a list: empty when it is none, for fields that may hold anything.


def mapping_of(value: Any) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def list_of(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []


def mappings_of(value: Any) -> list[dict[str, Any]]:
    """The mappings among the items of a list."""
    return [item for item in list_of(value) if isinstance(item, dict)]


MAX_NESTING = 120
"""How deep an object may be nested. Real ones stay below 60; Python's own limits would end the run somewhere else."""


@dataclass(frozen=True, slots=True)
class SourceObject:
    """An object as the source has it, with the place it was read from."""

    manifest: Manifest
    source: str


def flatten(documents: Iterable[SourceObject]) -> Iterator[SourceObject]:
    """Objects only: ``List`` and typed lists become their items, as for kubectl; a kind that only ends in List stays.

    :raises ObjectError: for what is no object, or has no apiVersion or kind.
    """
    for document in documents:
        yield from _flatten(document, 0)


def _flatten(document: SourceObject, level: int) -> Iterator[SourceObject]:
    manifest: Any = document.manifest
    source = document.source
    if not isinstance(manifest, dict):
        kind = "a list" if isinstance(manifest, list) else "a single value"
        raise ObjectError(f"is {kind}, not a Kubernetes object", subject=source, hint="remove it, or move the file")
    for name in ("apiVersion", "kind"):
        value = manifest.get(name)
        if not value:
            raise ObjectError(f"has no {name}", subject=source, hint="every document must be a Kubernetes object")
        if not is_word(value):
            raise ObjectError(f"{name} is not a word", subject=source)
    if not _is_list(manifest):
        yield document
        return
    if level == MAX_NESTING:
        raise ObjectError("is a list of lists, nested too deeply", subject=source)
    kind = manifest["kind"]
    for number, item in enumerate(manifest.get("items") or [], 1):
        if isinstance(item, dict) and kind != "List":
            # A typed list may leave these out of its items.
            item = {"apiVersion": manifest["apiVersion"], "kind": kind.removesuffix("List"), **item}
        yield from _flatten(SourceObject(item, f"{source}, item {number}"), level + 1)


def is_word(value: Any) -> TypeGuard[str]:
    """Text that programs can be started with, and that does nothing to a terminal."""
    return isinstance(value, str) and value.isprintable() and " " not in value


def _is_list(manifest: Manifest) -> bool:
    items, metadata = manifest.get("items"), manifest.get("metadata")
    if (manifest["apiVersion"], manifest["kind"]) == ("v1", "List"):
        return items is None or isinstance(items, list)
    named = isinstance(metadata, dict) and metadata.get("name")
    return isinstance(items, list) and manifest["kind"].endswith("List") and not named
