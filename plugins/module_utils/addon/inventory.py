"""The inventory: every object that an add-on has, or may have, in the cluster.

A sync adds the entries of new objects before it changes the cluster, and removes old entries afterward. The inventory
therefore stays complete even if the run is killed.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from ..k8s.manifest.objects import ObjectKey, join_api_version

EntryState = Literal["pending", "applied", "pruning", "stale", "retained"]
"""The state of an inventory entry.

- `pending`: The object is about to be applied, or the apply failed.
- `applied`: The object was applied.
- `pruning`: The deletion was requested but has not finished.
- `stale`: The object was removed from the source but has not been pruned.
- `retained`: The object was removed from the source, but has a protected kind or a keep policy.
"""


@dataclass(frozen=True, slots=True)
class AppliedState:
    """The state of an object right after an apply or a dry run. Later runs use the state to detect changes.

    Attributes:
        ownership_hash: A keyed hash of our `managedFields` entry and of the metadata values that it owns.
        desired_hash: A keyed hash of the apply request.
        crd_revision: For a custom resource, `uid/generation` of its CRD. A schema change can alter an object without
            any write to it.
        completed: True for a Job that has completed.
    """

    uid: str
    resource_version: str
    generation: int | None
    ownership_hash: str
    desired_hash: str
    crd_revision: str = ""
    completed: bool = False


@dataclass(frozen=True, slots=True)
class InventoryEntry:
    """One object of an add-on. `version` is the API version in which it was last applied."""

    key: ObjectKey
    version: str
    state: EntryState
    applied_state: AppliedState | None = None

    @property
    def uid(self) -> str:
        """The object's UID, or an empty string if it is unknown."""
        return self.applied_state.uid if self.applied_state else ""

    @property
    def api_version(self) -> str:
        """The group and version, such as `apps/v1`."""
        return join_api_version(self.key.group, self.version)


@dataclass(slots=True)
class Inventory:
    """The entries of one add-on by object key."""

    entries: dict[ObjectKey, InventoryEntry] = field(default_factory=dict)

    def __contains__(self, key: ObjectKey) -> bool:
        return key in self.entries

    def find_stale_entries(self, rendered: Iterable[ObjectKey]) -> list[InventoryEntry]:
        """Return the entries that were removed from the source, sorted by key."""
        present = set(rendered)
        return [entry for key, entry in sorted(self.entries.items()) if key not in present]

    def with_pending(
        self, rendered: Iterable[tuple[ObjectKey, str]], recreated: Collection[ObjectKey] = ()
    ) -> Inventory:
        """Return the inventory to write before the first change.

        Args:
            rendered: The key and API version of each object to apply.
            recreated: The objects that get a new UID. The old UID is dropped, because after a killed run it would
                prevent the new object from being pruned.
        """
        entries = dict(self.entries)
        for key, version in rendered:
            entry = entries.get(key)
            if entry is None or key in recreated:
                entries[key] = InventoryEntry(key, version, "pending")
            elif entry.state != "applied":
                entries[key] = replace(entry, state="pending")
        return Inventory(entries)

    def track(self, key: ObjectKey, version: str, state: EntryState, uid: str) -> None:
        """Set the state of an entry, or add an entry for an object that was found by its label."""
        entry = self.entries.get(key)
        applied = AppliedState(uid, "", None, "", "")
        self.entries[key] = replace(entry, state=state) if entry else InventoryEntry(key, version, state, applied)

    def to_status(self) -> list[dict[str, Any]]:
        """Serialize the inventory for `status.objects`, sorted by key."""
        return [_entry_to_status(entry) for _key, entry in sorted(self.entries.items())]

    @classmethod
    def from_status(cls, objects: list[dict[str, Any]] | None) -> Inventory:
        """Parse `status.objects`."""
        entries = (_entry_from_status(item) for item in objects or [])
        return cls({entry.key: entry for entry in entries})


def _entry_to_status(entry: InventoryEntry) -> dict[str, Any]:
    value: dict[str, Any] = {
        "group": entry.key.group,
        "version": entry.version,
        "kind": entry.key.kind,
        "namespace": entry.key.namespace,
        "name": entry.key.name,
        "state": entry.state,
    }
    if state := entry.applied_state:
        value |= {
            "uid": state.uid,
            "resourceVersion": state.resource_version,
            "generation": state.generation,
            "ownershipHash": state.ownership_hash,
            "desiredHash": state.desired_hash,
            "crdRevision": state.crd_revision,
            "completed": state.completed or None,
        }
    return {name: item for name, item in value.items() if item not in ("", None)}


def _entry_from_status(value: dict[str, Any]) -> InventoryEntry:
    key = ObjectKey(value.get("group", ""), value["kind"], value.get("namespace", ""), value["name"])
    applied = None
    if value.get("uid"):
        applied = AppliedState(
            uid=value["uid"],
            resource_version=value.get("resourceVersion", ""),
            generation=value.get("generation"),
            ownership_hash=value.get("ownershipHash", ""),
            desired_hash=value.get("desiredHash", ""),
            crd_revision=value.get("crdRevision", ""),
            completed=value.get("completed", False),
        )
    return InventoryEntry(key, value.get("version", ""), value.get("state", "pending"), applied)
