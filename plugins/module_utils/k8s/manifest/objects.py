"""Identify Kubernetes objects and read untrusted manifests safely.

An object is identified by group, kind, namespace and name. The API version is not part of its identity.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, TypeGuard

from ...common.errors import ObjectError

Manifest = dict[str, Any]
GroupKind = tuple[str, str]

MAX_NESTING = 120
"""Maximum nesting depth of an object. Real objects stay below 60, and far deeper ones cause a `RecursionError`."""


@dataclass(frozen=True, order=True)
class ObjectKey:
    """The identity of an object. `namespace` is empty for cluster-scoped kinds, and `group` for the core group."""

    group: str
    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    @property
    def group_kind(self) -> GroupKind:
        """The API group and kind."""
        return self.group, self.kind

    def to_json(self) -> list[str]:
        """Return `[group, kind, namespace, name]`."""
        return [self.group, self.kind, self.namespace, self.name]

    @classmethod
    def from_json(cls, value: list[str]) -> ObjectKey:
        """Build a key from the result of `to_json`."""
        group, kind, namespace, name = value
        return cls(group, kind, namespace, name)


def split_api_version(api_version: str) -> tuple[str, str]:
    """Split an `apiVersion` into group and version: `v1` becomes `("", "v1")`."""
    group, _, version = api_version.rpartition("/")
    return group, version


def join_api_version(group: str, version: str) -> str:
    """Build an `apiVersion` from a group and a version."""
    return f"{group}/{version}" if group else version


def get_resource_version(manifest: Manifest) -> str:
    """Return the `resourceVersion`, which is empty for an object created by a dry run."""
    return str(manifest["metadata"].get("resourceVersion", ""))


def get_object_key(manifest: Manifest) -> ObjectKey:
    """Return the key of an object that has `apiVersion`, `kind` and `metadata.name`."""
    metadata = manifest["metadata"]
    group, _version = split_api_version(manifest["apiVersion"])
    return ObjectKey(group, manifest["kind"], metadata.get("namespace") or "", metadata["name"])


def as_dict(value: Any) -> dict[str, Any]:
    """Return the value if it is a map, or else an empty map."""
    return value if isinstance(value, dict) else {}


def as_list(value: Any) -> list[Any]:
    """Return the value if it is a list, or else an empty list."""
    return value if isinstance(value, list) else []


def as_dict_list(value: Any) -> list[dict[str, Any]]:
    """Return the items of a list that are maps."""
    return [item for item in as_list(value) if isinstance(item, dict)]


@dataclass(frozen=True, slots=True)
class SourceObject:
    """A manifest and the location it was read from."""

    manifest: Manifest
    source: str


def flatten_lists(documents: Iterable[SourceObject]) -> Iterator[SourceObject]:
    """Replace each `List` and typed list with its items, as kubectl does.

    A named object whose kind ends in `List` is not a typed list.

    Raises:
        ObjectError: A document is not a Kubernetes object.
    """
    for document in documents:
        yield from _flatten(document, 0)


def is_word(value: Any) -> TypeGuard[str]:
    """Return whether a value is a printable string without spaces, which is safe in commands and terminals."""
    return isinstance(value, str) and value.isprintable() and " " not in value


def _flatten(document: SourceObject, depth: int) -> Iterator[SourceObject]:
    manifest: Any = document.manifest
    source = document.source
    if not isinstance(manifest, dict):
        actual = "a list" if isinstance(manifest, list) else "a scalar"
        raise ObjectError(
            f"expected a Kubernetes object, got {actual}", subject=source, hint="remove the document, or move the file"
        )
    for name in ("apiVersion", "kind"):
        value = manifest.get(name)
        if not value:
            raise ObjectError(f"{name} is not set", subject=source, hint=f"set {name}, or remove the document")
        if not is_word(value):
            raise ObjectError(f"{name} must be a printable string without spaces", subject=source)
    if not _is_list(manifest):
        yield document
        return
    if depth == MAX_NESTING:
        raise ObjectError("lists are nested too deeply", subject=source)
    kind = manifest["kind"]
    for number, item in enumerate(manifest.get("items") or [], 1):
        if isinstance(item, dict) and kind != "List":
            # The items of a typed list may omit apiVersion and kind.
            item = {"apiVersion": manifest["apiVersion"], "kind": kind.removesuffix("List"), **item}
        yield from _flatten(SourceObject(item, f"{source}, item {number}"), depth + 1)


def _is_list(manifest: Manifest) -> bool:
    items, metadata = manifest.get("items"), manifest.get("metadata")
    if (manifest["apiVersion"], manifest["kind"]) == ("v1", "List"):
        return items is None or isinstance(items, list)
    has_name = isinstance(metadata, dict) and metadata.get("name")
    return isinstance(items, list) and manifest["kind"].endswith("List") and not has_name
