"""List the metadata of all objects that have the add-on label, with one LIST per kind.

Only metadata is requested, so the `data` of Secrets is never transferred.
"""

from __future__ import annotations

from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from ...common.names import OWNER_LABEL
from ..manifest.objects import GroupKind, Manifest, ObjectKey
from .client import Client
from .discovery import ApiResource, Discovery, build_api_path
from .errors import ApiError


@dataclass(frozen=True, slots=True)
class ObjectMetadata:
    """The metadata of a live object. `generation` is `None` for kinds that do not track it."""

    key: ObjectKey
    uid: str
    resource_version: str
    generation: int | None = None
    labels: dict[str, str] = field(default_factory=dict)
    annotations: dict[str, str] = field(default_factory=dict)
    owner_references: list[dict[str, Any]] = field(default_factory=list)
    finalizers: list[str] = field(default_factory=list)
    deletion_timestamp: str = ""
    managed_fields: list[dict[str, Any]] = field(default_factory=list)

    @classmethod
    def from_manifest(cls, group: str, kind: str, manifest: Manifest) -> ObjectMetadata:
        """Extract the metadata from a full object or a `PartialObjectMetadata`."""
        metadata = manifest["metadata"]
        return cls(
            ObjectKey(group, kind, metadata.get("namespace") or "", metadata["name"]),
            metadata.get("uid") or "",
            metadata.get("resourceVersion") or "",
            metadata.get("generation"),
            metadata.get("labels") or {},
            metadata.get("annotations") or {},
            metadata.get("ownerReferences") or [],
            metadata.get("finalizers") or [],
            metadata.get("deletionTimestamp") or "",
            metadata.get("managedFields") or [],
        )

    def to_json(self) -> list[Any]:
        """Serialize the metadata as a compact row in field order."""
        return [self.key.to_json(), *(getattr(self, name) for name in self.__slots__[1:])]

    @classmethod
    def from_json(cls, value: list[Any]) -> ObjectMetadata:
        """Restore metadata from the output of `to_json`."""
        return cls(ObjectKey.from_json(value[0]), *value[1:])


@dataclass
class Snapshot:
    """The labeled objects of a set of kinds.

    Attributes:
        listed_kinds: The kinds for which `objects` is complete. This includes kinds that are not served.
        list_errors: The error for each `group/kind` that could not be listed. Objects of these kinds may exist.
    """

    objects: dict[ObjectKey, ObjectMetadata] = field(default_factory=dict)
    listed_kinds: set[GroupKind] = field(default_factory=set)
    list_errors: dict[str, str] = field(default_factory=dict)

    def get_unlisted_kinds(self) -> dict[GroupKind, str]:
        """Return `list_errors` keyed by group and kind."""
        parts = ((name.rpartition("/"), reason) for name, reason in self.list_errors.items())
        return {(group, kind): reason for (group, _slash, kind), reason in parts}

    def to_json(self) -> dict[str, Any]:
        """Serialize the snapshot."""
        return {
            "objects": [metadata.to_json() for metadata in self.objects.values()],
            "complete": sorted(map(list, self.listed_kinds)),
            "incomplete": self.list_errors,
        }

    @classmethod
    def from_json(cls, value: dict[str, Any]) -> Snapshot:
        """Restore a snapshot from the output of `to_json`."""
        objects = map(ObjectMetadata.from_json, value["objects"])
        listed_kinds = {(group, kind) for group, kind in value["complete"]}
        return cls({metadata.key: metadata for metadata in objects}, listed_kinds, value["incomplete"])


def take_snapshot(client: Client, discovery: Discovery, group_kinds: Iterable[GroupKind], workers: int = 8) -> Snapshot:
    """List the objects of these kinds that belong to any add-on, in all namespaces.

    An error for one kind is stored in the snapshot. Connection and authentication errors are raised.
    """
    snapshot = Snapshot()
    resources: list[tuple[GroupKind, ApiResource]] = []
    for group, kind in sorted(set(group_kinds)):
        resource = discovery.find_preferred(group, kind)
        if resource is None and discovery.is_group_stale(group):
            snapshot.list_errors[f"{group}/{kind}"] = f"API group {group} is unavailable"
        elif resource is None:
            snapshot.listed_kinds.add((group, kind))
        elif "list" not in resource.verbs:
            snapshot.list_errors[f"{group}/{kind}"] = "the resource does not support the list verb"
        else:
            resources.append(((group, kind), resource))

    def list_objects(resource: ApiResource) -> list[Manifest] | str:
        """Return the items, or an error message."""
        try:
            items, _version = client.list_all(build_api_path(resource), label_selector=OWNER_LABEL, metadata_only=True)
        except ApiError as error:
            # If the kind was removed after discovery, its objects no longer exist either.
            return [] if error.is_kind_not_served else error.message
        return items

    with ThreadPoolExecutor(max_workers=max(1, min(workers, len(resources)))) as pool:
        results = list(pool.map(list_objects, [resource for _group_kind, resource in resources]))
    for (group_kind, _resource), result in zip(resources, results, strict=True):
        if isinstance(result, str):
            snapshot.list_errors["/".join(group_kind)] = result
            continue
        snapshot.listed_kinds.add(group_kind)
        for item in result:
            metadata = ObjectMetadata.from_manifest(*group_kind, item)
            # Some aggregated APIs ignore label selectors.
            if OWNER_LABEL in metadata.labels:
                snapshot.objects[metadata.key] = metadata
    return snapshot
