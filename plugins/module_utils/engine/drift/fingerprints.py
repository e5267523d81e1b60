"""Brings the resourceVersions in an inventory up to date after the wait, as far as they prove the same content.

Controllers write status while an add-on becomes ready. Without this the next run would find every version moved.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ...addon.inventory import AppliedFacts, Inventory, InventoryEntry
from ...addon.result import Outcome
from ...common.codec import keyed_hash
from ...common.names import FIELD_MANAGER
from ...k8s.api.snapshot import ObjectMetadata
from ...k8s.manifest.objects import Manifest, ObjectKey
from ...k8s.manifest.status import has_completed
from ...k8s.ssa.ownership import own_entry
from ..run.context import Session


def latest_versions(session: Session, inventory: Inventory, outcome: Outcome) -> Inventory:
    """Read the applied kinds again and record new versions of objects whose uid, generation and ownership are equal."""
    if not outcome.applied:
        return inventory
    live = session.fresh_snapshot({item.key.group_kind for item in outcome.applied}).objects
    entries: dict[ObjectKey, InventoryEntry] = {}
    for key, entry in inventory.entries.items():
        found = live.get(key)
        if found and entry.facts and _same_content(session.key, found, entry.facts):
            entry = replace(entry, facts=replace(entry.facts, resource_version=found.resource_version))
        entries[key] = entry
    return Inventory(entries)


def _same_content(key: bytes, found: ObjectMetadata, facts: AppliedFacts) -> bool:
    metadata = {
        "managedFields": found.managed_fields,
        "labels": found.labels,
        "annotations": found.annotations,
        "finalizers": found.finalizers,
        "ownerReferences": found.owner_references,
    }
    return (found.uid, found.generation, ownership_hash(key, metadata)) == (facts.uid, facts.generation, facts.own)


# The CustomResourceDefinition behind a custom resource, as the inventory records it.
#
# A changed schema changes what is read from its objects without any write to them (observed); so its uid and generation
# are part of what proves a custom resource unchanged.


def definition_name(session: Session, group: str, kind: str) -> str:
    """Of the live definition of a kind; empty for kinds that have none, and when definitions may not be listed."""
    if "." not in group:
        return ""
    resource = session.discovery.preferred(group, kind)
    name = f"{resource.plural}.{group}" if resource else ""
    return name if name in session.definitions else ""


def definition_facts(session: Session, key: ObjectKey) -> str:
    """``uid/generation`` of the definition of an object's kind, empty for kinds that have none."""
    return session.definitions.get(definition_name(session, key.group, key.kind), "")


def ownership_hash(key: bytes, metadata: dict[str, Any]) -> str:
    """Keyed hash of our entry, the metadata values that it owns, finalizers and owner references; empty without one."""
    entry = own_entry(metadata)
    if entry is None:
        return ""
    fields = (entry.get("fieldsV1") or {}).get("f:metadata") or {}
    values = {
        part: {name: (metadata.get(part) or {}).get(name) for name in _names(fields.get(f"f:{part}"))}
        for part in ("labels", "annotations")
    }
    return keyed_hash(
        key,
        [
            entry.get("apiVersion"),
            entry.get("fieldsV1"),
            entry.get("time"),
            values,
            metadata.get("finalizers") or [],
            metadata.get("ownerReferences") or [],
        ],
    )


def _names(fields: dict[str, Any] | None) -> list[str]:
    return sorted(name.removeprefix("f:") for name in fields or {} if name.startswith("f:"))


def body_hash(key: bytes, manifest: Manifest) -> str:
    """Keyed hash of the request that applies an object: the body, and the options it is always sent with."""
    return keyed_hash(key, [FIELD_MANAGER, "force", "Strict", manifest])


def facts_of(key: bytes, live: Manifest, body: Manifest, custom_definition: str = "") -> AppliedFacts:
    """What the inventory keeps of an object, from the server's reply to the apply (or the dry run) of ``body``."""
    metadata = live["metadata"]
    return AppliedFacts(
        uid=metadata.get("uid", ""),
        resource_version=metadata.get("resourceVersion", ""),
        generation=metadata.get("generation"),
        own=ownership_hash(key, metadata),
        body=body_hash(key, body),
        crd=custom_definition,
        completed=has_completed(live),
    )
