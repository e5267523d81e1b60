"""Maintain the inventory: write-written entries, serialization and stale objects."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import (
    AppliedState,
    EntryState,
    Inventory,
    InventoryEntry,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

A, B = ObjectKey("", "ConfigMap", "web", "a"), ObjectKey("apps", "Deployment", "web", "b")
ROLE = ObjectKey("rbac.authorization.k8s.io", "ClusterRole", "", "system:r")
APPLIED = AppliedState("u", "7", 3, "o", "d", "crd/1")


def inventory(**states: EntryState) -> Inventory:
    keys = {"a": A, "b": B}
    return Inventory({keys[name]: InventoryEntry(keys[name], "v1", state, APPLIED) for name, state in states.items()})


@pytest.mark.parametrize(
    ("before", "rendered", "after"),
    [
        ({}, [A], {"a": "pending"}),
        ({"a": "applied"}, [A, B], {"a": "applied", "b": "pending"}),
        ({"a": "applied", "b": "applied"}, [A], {"a": "applied", "b": "applied"}),
        ({"a": "stale"}, [A], {"a": "pending"}),
        ({"a": "retained"}, [A], {"a": "pending"}),
        ({"a": "pruning"}, [], {"a": "pruning"}),
        ({"a": "pending"}, [], {"a": "pending"}),
    ],
)
def test_write_ahead_inventory_contains_old_and_new_objects(
    before: dict[str, EntryState], rendered: list[ObjectKey], after: dict[str, EntryState]
) -> None:
    original = inventory(**before)
    written = original.with_pending((key, "v1") for key in rendered)
    assert {key.name: entry.state for key, entry in written.entries.items()} == after
    assert original == inventory(**before)
    # The applied state is kept when an object must be applied again.
    assert all(written.entries[key].applied_state == entry.applied_state for key, entry in original.entries.items())


def test_write_ahead_inventory_drops_applied_state_of_recreated_object() -> None:
    written = inventory(a="applied", b="applied").with_pending([(A, "v1"), (B, "v1")], {A})
    assert written.entries == {A: InventoryEntry(A, "v1", "pending"), B: InventoryEntry(B, "v1", "applied", APPLIED)}


def test_lists_objects_removed_from_source_in_order() -> None:
    original = inventory(b="applied", a="retained")
    assert [entry.key for entry in original.find_stale_entries([])] == [A, B]
    assert [entry.key for entry in original.find_stale_entries([A])] == [B]
    assert original.find_stale_entries([B, A]) == []


@pytest.mark.parametrize(
    ("entry", "status"),
    [
        (InventoryEntry(A, "v1", "pending"), {"version": "v1", "kind": "ConfigMap", "namespace": "web", "name": "a",
                                              "state": "pending"}),
        (InventoryEntry(B, "v1", "applied", APPLIED),
         {"group": "apps", "version": "v1", "kind": "Deployment", "namespace": "web", "name": "b", "state": "applied",
          "uid": "u", "resourceVersion": "7", "generation": 3, "ownershipHash": "o", "desiredHash": "d",
          "crdRevision": "crd/1"}),
        (InventoryEntry(ROLE, "v1", "retained", AppliedState("u", "7", None, "o", "d")),
         {"group": "rbac.authorization.k8s.io", "version": "v1", "kind": "ClusterRole", "name": "system:r",
          "state": "retained", "uid": "u", "resourceVersion": "7", "ownershipHash": "o", "desiredHash": "d"}),
        (InventoryEntry(A, "v1", "applied", AppliedState("u", "7", 0, "o", "d")),
         {"version": "v1", "kind": "ConfigMap", "namespace": "web", "name": "a", "state": "applied", "uid": "u",
          "resourceVersion": "7", "generation": 0, "ownershipHash": "o", "desiredHash": "d"}),
        (InventoryEntry(A, "v1", "applied", AppliedState("u", "", None, "", "", completed=True)),
         {"version": "v1", "kind": "ConfigMap", "namespace": "web", "name": "a", "state": "applied", "uid": "u",
          "completed": True}),
    ],
)  # fmt: skip
def test_inventory_round_trips_through_status(entry: InventoryEntry, status: dict[str, Any]) -> None:
    original = Inventory({entry.key: entry})
    assert original.to_status() == [status]
    assert Inventory.from_status([status]) == original


def test_inventory_status_is_sorted_and_optional() -> None:
    assert inventory(b="applied", a="applied").to_status() == inventory(a="applied", b="applied").to_status()
    assert Inventory.from_status(None) == Inventory.from_status([]) == Inventory()


def test_inventory_tolerates_fields_from_other_versions() -> None:
    parsed = Inventory.from_status([{"kind": "ConfigMap", "name": "a", "hash": "x", "adoptedFrom": {"y": 1}}])
    (entry,) = parsed.entries.values()
    assert (entry.state, entry.applied_state, entry.uid, entry.version) == ("pending", None, "", "")


def test_inventory_entry_exposes_api_version_and_uid() -> None:
    assert InventoryEntry(B, "v1", "applied", APPLIED).api_version == "apps/v1"
    assert InventoryEntry(A, "v1", "applied").api_version == "v1"
    assert InventoryEntry(B, "v1", "applied", APPLIED).uid == "u"
    assert A in inventory(a="applied")
    assert B not in inventory(a="applied")
