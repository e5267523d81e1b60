"""Tests for skipping the dependents of an object with an immutable change."""

from __future__ import annotations

from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.recreate import leave_out_dependents
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.graph import ObjectOrder
from tests.support.fake_run import config, item


def after(name: str, *blockers: str) -> dict[str, Any]:
    made = config(name)
    wanted = ", ".join(f"/ConfigMap/web/{blocker}" for blocker in blockers)
    made["metadata"]["annotations"] = {"rendimiento.ai/depends-on": wanted}
    return made


def left_out(*items: PlanItem) -> dict[str, str]:
    objects = [config("fixed"), after("next", "fixed"), after("last", "next"), config("apart"), after("both", "apart")]
    leave_out_dependents(items, ObjectOrder.of(objects))
    return {one.key.name: one.held_by for one in items if one.held_by}


FIXED: dict[str, Any] = {"immutable": ["data"], "reason": "can't be changed in place"}
ROOT = "ConfigMap web/fixed"


def test_blocks_transitive_dependents_of_immutable_object() -> None:
    items = [item("fixed", "blocked", **FIXED), item("next"), item("last", "update"), item("apart", "update")]
    assert left_out(*items) == {"last": ROOT}
    assert [one.action for one in items] == ["blocked", "unchanged", "blocked", "update"]
    assert items[2].reason == "needs ConfigMap web/fixed (through ConfigMap web/next), which can't be changed in place"
    assert items[2].left_out


def test_direct_dependent_reason_names_only_immutable_object() -> None:
    items = [item("fixed", "blocked", **FIXED), item("next", "update")]
    assert left_out(*items) == {"next": ROOT}
    assert items[1].reason == "needs ConfigMap web/fixed, which can't be changed in place"


def test_unverified_and_rejected_dependents_are_blocked_by_immutable_object() -> None:
    items = [
        item("fixed", "blocked", **FIXED),
        item("next", "blocked", reason="unknown field"),
        item("last", "update", "unknown"),
    ]
    assert left_out(*items) == {"next": ROOT, "last": ROOT}


def test_replaced_or_rejected_object_does_not_block_dependents() -> None:
    assert left_out(item("fixed", "replace", **FIXED), item("next", "update")) == {}
    assert left_out(item("fixed", "blocked", reason="is wrong"), item("next", "update")) == {}


def test_immutable_object_does_not_block_unrelated_objects() -> None:
    assert left_out(item("fixed", "blocked", **FIXED), item("apart", "create"), item("both", "create")) == {}
