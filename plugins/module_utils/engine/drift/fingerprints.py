"""Compute the inventory data that proves an object unchanged without a dry run."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ...addon.inventory import AppliedState, Inventory
from ...addon.result import AddonResult
from ...common.codec import keyed_hash
from ...common.names import FIELD_MANAGER
from ...k8s.api.cluster import Cluster
from ...k8s.api.snapshot import ObjectMetadata
from ...k8s.manifest.objects import Manifest
from ...k8s.manifest.status import is_job_complete
from ...k8s.ssa.ownership import find_own_apply_entry


def build_applied_state(key: bytes, live: Manifest, desired: Manifest, crd_revision: str = "") -> AppliedState:
    """Build an object's inventory data. `live` is the response to an apply or a dry run of `desired`."""
    metadata = live["metadata"]
    return AppliedState(
        uid=metadata.get("uid", ""),
        resource_version=metadata.get("resourceVersion", ""),
        generation=metadata.get("generation"),
        ownership_hash=hash_ownership(key, metadata),
        desired_hash=hash_desired_object(key, desired),
        crd_revision=crd_revision,
        completed=is_job_complete(live),
    )


def hash_desired_object(key: bytes, manifest: Manifest) -> str:
    """Return a keyed hash of the desired object and the options of the apply request."""
    return keyed_hash(key, [FIELD_MANAGER, "force", "Strict", manifest])


def hash_ownership(key: bytes, metadata: dict[str, Any]) -> str:
    """Return a keyed hash of our `managedFields` entry and related metadata, or an empty string if there is no entry.

    The entry's field set alone misses some changes. The hash therefore also covers the entry's time, the values of the
    labels and annotations that the entry owns, the finalizers and the owner references.
    """
    entry = find_own_apply_entry(metadata)
    if entry is None:
        return ""
    owned = (entry.get("fieldsV1") or {}).get("f:metadata") or {}
    values = {
        section: {name: (metadata.get(section) or {}).get(name) for name in _list_names(owned.get(f"f:{section}"))}
        for section in ("labels", "annotations")
    }
    references = [metadata.get("finalizers") or [], metadata.get("ownerReferences") or []]
    return keyed_hash(key, [entry.get("apiVersion"), entry.get("fieldsV1"), entry.get("time"), values, *references])


def refresh_resource_versions(
    cluster: Cluster, hash_key: bytes, inventory: Inventory, result: AddonResult
) -> Inventory:
    """Return the inventory with the current resourceVersion of each object whose content has not changed.

    Controllers write statuses while an add-on becomes ready. The next run would otherwise recheck those objects.
    """
    if not result.applied:
        return inventory
    objects = cluster.take_snapshot({item.key.group_kind for item in result.applied}).objects
    entries = dict(inventory.entries)
    for key, entry in inventory.entries.items():
        live, state = objects.get(key), entry.applied_state
        if live and state and _has_same_content(hash_key, live, state):
            entries[key] = replace(entry, applied_state=replace(state, resource_version=live.resource_version))
    return Inventory(entries)


def _has_same_content(key: bytes, live: ObjectMetadata, state: AppliedState) -> bool:
    metadata = {
        "managedFields": live.managed_fields,
        "labels": live.labels,
        "annotations": live.annotations,
        "finalizers": live.finalizers,
        "ownerReferences": live.owner_references,
    }
    is_same_generation = (live.uid, live.generation) == (state.uid, state.generation)
    return is_same_generation and hash_ownership(key, metadata) == state.ownership_hash


def _list_names(fields: dict[str, Any] | None) -> list[str]:
    return sorted(name.removeprefix("f:") for name in fields or {} if name.startswith("f:"))
