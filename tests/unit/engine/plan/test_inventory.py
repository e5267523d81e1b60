"""Tests for updating the inventory from a plan and its outcome."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import Inventory, InventoryEntry
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import (
    AppliedObject,
    ObjectResult,
    Outcome,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.inventory import inventory_after
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.fake_run import FACTS, inventory, item, key

NEWER = replace(FACTS, resource_version="8")
ANOTHER = replace(FACTS, uid="another", resource_version="9")
NOTHING = Outcome("app")


def done(*names: str, **fields: Any) -> Outcome:
    return Outcome("app", applied=[AppliedObject(key(name), "v1", "update", NEWER) for name in names], **fields)


def plan(*items: PlanItem, gone: tuple[ObjectKey, ...] = ()) -> Plan:
    return Plan("app", "", "", True, list(items), list(gone))


@pytest.mark.parametrize(
    ("before", "made", "outcome", "after"),
    [
        # Applied or not applied.
        ({"a": "pending"}, plan(item("a", "create")), done("a"), {"a": ("applied", "8")}),
        ({"a": "pending"}, plan(item("a", "create")), NOTHING, {"a": ("pending", "7")}),
        ({"a": "applied"}, plan(item("a", "update")), NOTHING, {"a": ("applied", "7")}),
        ({"a": "applied"}, plan(item("a", "update")), done("a"), {"a": ("applied", "8")}),
        ({}, plan(item("a", "create")), NOTHING, {}),
        ({"a": "applied"}, plan(item("a", "blocked", "unknown")), NOTHING, {"a": ("applied", "7")}),
        # Unchanged objects are refreshed only when the status is written anyway.
        ({"a": "applied"}, plan(item("a", facts=NEWER)), None, {"a": ("applied", "7")}),
        ({"a": "applied"}, plan(item("a", facts=NEWER)), NOTHING, {"a": ("applied", "8")}),
        ({"a": "pending"}, plan(item("a", facts=NEWER)), None, {"a": ("applied", "7")}),
        ({"a": "stale"}, plan(item("a", facts=NEWER)), NOTHING, {"a": ("applied", "8")}),
        ({}, plan(item("a", facts=NEWER)), None, {"a": ("applied", "8")}),
        ({"a": "applied"}, plan(item("a", facts=ANOTHER)), None, {"a": ("applied", "9")}),
        # Removed from the source.
        ({"a": "applied"}, plan(item("a", "keep", kept_as="stale")), None, {"a": ("stale", "7")}),
        ({"a": "applied"}, plan(item("a", "keep", kept_as="retained")), NOTHING, {"a": ("retained", "7")}),
        ({"a": "applied"}, plan(item("a", "prune")), NOTHING, {"a": ("applied", "7")}),
        ({"a": "applied"}, plan(item("a", "prune")), done(pruned=[ObjectResult(key("a"))]), {"a": ("pruning", "7")}),
        ({"a": "applied"}, plan(item("a", "prune")), done(pruned=[ObjectResult(key("a"))], gone=[key("a")]), {}),
        ({"a": "applied"}, plan(item("a", "prune")), done(gone=[key("a")]), {}),
        ({"a": "applied", "b": "applied"}, plan(gone=(key("a"),)), None, {"b": ("applied", "7")}),
        ({}, plan(gone=(key("a"),)), NOTHING, {}),
        # Found by its label after the Addon resource was lost.
        ({}, plan(item("a", "keep", kept_as="stale", uid="uid")), NOTHING, {"a": ("stale", "")}),
        # Not in the plan.
        ({"a": "stale"}, plan(), done(), {"a": ("stale", "7")}),
    ],
)
def test_inventory_follows_plan_and_outcome(
    before: Any, made: Plan, outcome: Outcome | None, after: dict[str, tuple[str, str]]
) -> None:
    known = Inventory.from_status(inventory(**before))
    found = inventory_after(known, made, outcome)
    states = {
        entry.key.name: (entry.state, entry.facts.resource_version if entry.facts else "")
        for entry in found.entries.values()
    }
    assert states == after
    assert known == Inventory.from_status(inventory(**before))


NAMESPACE = ObjectKey("", "Namespace", "", "web")


@pytest.mark.parametrize(
    ("fields", "outcome", "state"),
    [
        # The namespace already existed or was created concurrently.
        ({"action": "unchanged", "owner": ""}, NOTHING, None),
        ({"action": "create"}, NOTHING, None),
        # The add-on created the namespace.
        ({"action": "unchanged", "owner": "app", "facts": FACTS}, NOTHING, "applied"),
        ({"action": "create"}, Outcome("app", applied=[AppliedObject(NAMESPACE, "v1", "create", FACTS)]), "applied"),
    ],
)
def test_generated_namespace_enters_inventory_only_if_addon_created_it(
    fields: dict[str, Any], outcome: Outcome, state: str | None
) -> None:
    before = Inventory({NAMESPACE: InventoryEntry(NAMESPACE, "v1", "pending")})
    made = item("web", key=NAMESPACE, generated=True, **fields)
    entry = inventory_after(before, plan(made), outcome).entries.get(NAMESPACE)
    assert (entry and entry.state) == state


def test_inventory_records_changed_api_version() -> None:
    known = Inventory({key("a"): InventoryEntry(key("a"), "v1beta1", "applied", FACTS)})
    assert inventory_after(known, plan(item("a", facts=NEWER))).entries[key("a")].version == "v1"


def test_outcome_lists_kept_objects_with_reasons() -> None:
    made = plan(item("a", "keep", reason="protected"), item("b"), item("c", "prune"))
    outcome = Outcome("web")
    outcome.note_plan(made)
    assert outcome.kept == [ObjectResult(key("a"), "protected")]
