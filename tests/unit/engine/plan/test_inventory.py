"""Tests for updating the inventory from a plan and its result."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import Inventory, InventoryEntry
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    LiveState,
    ObjectReason,
    Origin,
    Plan,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import (
    AddonResult,
    AppliedObject,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.inventory import build_next_inventory
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.fake_run import FACTS, make_inventory, make_item, make_key

NEWER = replace(FACTS, resource_version="8")
RECREATED = replace(FACTS, uid="another", resource_version="9")
NO_CHANGES = AddonResult("app")


def make_result(*names: str, **fields: Any) -> AddonResult:
    return AddonResult(
        "app", applied=[AppliedObject(make_key(name), "v1", "update", NEWER) for name in names], **fields
    )


def make_plan(*items: PlanItem, missing: tuple[ObjectKey, ...] = ()) -> Plan:
    return Plan("app", "", "", list(items), list(missing))


@pytest.mark.parametrize(
    ("before", "plan", "result", "after"),
    [
        # Applied or not applied.
        ({"a": "pending"}, make_plan(make_item("a", "create")), make_result("a"), {"a": ("applied", "8")}),
        ({"a": "pending"}, make_plan(make_item("a", "create")), NO_CHANGES, {"a": ("pending", "7")}),
        ({"a": "applied"}, make_plan(make_item("a", "update")), NO_CHANGES, {"a": ("applied", "7")}),
        ({"a": "applied"}, make_plan(make_item("a", "update")), make_result("a"), {"a": ("applied", "8")}),
        ({}, make_plan(make_item("a", "create")), NO_CHANGES, {}),
        ({"a": "applied"}, make_plan(make_item("a", "blocked", "unknown")), NO_CHANGES, {"a": ("applied", "7")}),
        # Unchanged objects are refreshed only when the status is written anyway.
        ({"a": "applied"}, make_plan(make_item("a", applied_state=NEWER)), None, {"a": ("applied", "7")}),
        ({"a": "applied"}, make_plan(make_item("a", applied_state=NEWER)), NO_CHANGES, {"a": ("applied", "8")}),
        ({"a": "pending"}, make_plan(make_item("a", applied_state=NEWER)), None, {"a": ("applied", "7")}),
        ({"a": "stale"}, make_plan(make_item("a", applied_state=NEWER)), NO_CHANGES, {"a": ("applied", "8")}),
        ({}, make_plan(make_item("a", applied_state=NEWER)), None, {"a": ("applied", "8")}),
        ({"a": "applied"}, make_plan(make_item("a", applied_state=RECREATED)), None, {"a": ("applied", "9")}),
        # Removed from the source.
        ({"a": "applied"}, make_plan(make_item("a", "keep", kept_state="stale")), None, {"a": ("stale", "7")}),
        (
            {"a": "applied"},
            make_plan(make_item("a", "keep", kept_state="retained")),
            NO_CHANGES,
            {"a": ("retained", "7")},
        ),
        ({"a": "applied"}, make_plan(make_item("a", "prune")), NO_CHANGES, {"a": ("applied", "7")}),
        (
            {"a": "applied"},
            make_plan(make_item("a", "prune")),
            make_result(pruned=[make_key("a")]),
            {"a": ("pruning", "7")},
        ),
        (
            {"a": "applied"},
            make_plan(make_item("a", "prune")),
            make_result(pruned=[make_key("a")], missing_objects=[make_key("a")]),
            {},
        ),
        ({"a": "applied"}, make_plan(make_item("a", "prune")), make_result(missing_objects=[make_key("a")]), {}),
        ({"a": "applied", "b": "applied"}, make_plan(missing=(make_key("a"),)), None, {"b": ("applied", "7")}),
        ({}, make_plan(missing=(make_key("a"),)), NO_CHANGES, {}),
        # Found by its label after the Addon resource was lost.
        (
            {},
            make_plan(make_item("a", "keep", kept_state="stale", live=LiveState("uid"))),
            NO_CHANGES,
            {"a": ("stale", "")},
        ),
        # Not in the plan.
        ({"a": "stale"}, make_plan(), make_result(), {"a": ("stale", "7")}),
    ],
)
def test_inventory_follows_plan_and_result(
    before: Any, plan: Plan, result: AddonResult | None, after: dict[str, tuple[str, str]]
) -> None:
    inventory = Inventory.from_status(make_inventory(**before))
    updated = build_next_inventory(inventory, plan, result)
    states = {
        entry.key.name: (entry.state, entry.applied_state.resource_version if entry.applied_state else "")
        for entry in updated.entries.values()
    }
    assert states == after
    assert inventory == Inventory.from_status(make_inventory(**before))


NAMESPACE = ObjectKey("", "Namespace", "", "web")


@pytest.mark.parametrize(
    ("fields", "result", "state"),
    [
        # The namespace already existed or was created concurrently.
        ({"action": "unchanged", "live": LiveState(owner="")}, NO_CHANGES, None),
        ({"action": "create"}, NO_CHANGES, None),
        # The add-on created the namespace.
        ({"action": "unchanged", "live": LiveState(owner="app"), "applied_state": FACTS}, NO_CHANGES, "applied"),
        (
            {"action": "create"},
            AddonResult("app", applied=[AppliedObject(NAMESPACE, "v1", "create", FACTS)]),
            "applied",
        ),
    ],
)
def test_auto_created_namespace_enters_inventory_only_if_addon_created_it(
    fields: dict[str, Any], result: AddonResult, state: str | None
) -> None:
    before = Inventory({NAMESPACE: InventoryEntry(NAMESPACE, "v1", "pending")})
    item = make_item("web", key=NAMESPACE, origin=Origin(auto_created=True), **fields)
    entry = build_next_inventory(before, make_plan(item), result).entries.get(NAMESPACE)
    assert (entry and entry.state) == state


def test_inventory_records_changed_api_version() -> None:
    inventory = Inventory({make_key("a"): InventoryEntry(make_key("a"), "v1beta1", "applied", FACTS)})
    assert (
        build_next_inventory(inventory, make_plan(make_item("a", applied_state=NEWER))).entries[make_key("a")].version
        == "v1"
    )


def test_result_lists_kept_objects_with_reasons() -> None:
    plan = make_plan(
        make_item("a", "keep", reason=Reason(Code.PROTECTED_KIND)), make_item("b"), make_item("c", "prune")
    )
    result = AddonResult("web")
    result.update_from_plan(plan)
    assert result.kept == [ObjectReason(make_key("a"), Reason(Code.PROTECTED_KIND))]
