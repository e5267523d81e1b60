"""Derive the state of a plan from its items."""

from __future__ import annotations

from typing import Any, get_args

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    Action,
    Blockers,
    LiveState,
    Origin,
    Plan,
    PlanItem,
    Verdict,
    count_actions,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import ObjectDiff

KEY = ObjectKey("", "ConfigMap", "web", "a")
APPLIED = AppliedState("u", "1", None, "", "")


def make_item(action: Action = "unchanged", verdict: Verdict = "verified", **fields: Any) -> PlanItem:
    return PlanItem(KEY, "v1", action, verdict, **fields)


@pytest.mark.parametrize("action", get_args(Action))
@pytest.mark.parametrize("verdict", get_args(Verdict))
def test_unknown_and_blocked_items_are_never_resolved(action: Action, verdict: Verdict) -> None:
    item = make_item(action, verdict)
    resolved = action == "keep" or (action != "blocked" and verdict != "unknown")
    assert item.is_resolved is resolved
    plan = Plan("web", "", "", [item])
    uncertain = not resolved or (verdict == "simulated" and action != "keep")
    assert item.is_uncertain is uncertain
    assert plan.pending is (action in ("create", "update", "adopt", "replace", "prune") or uncertain)
    assert plan.unresolved_items == ([] if resolved else [item])


@pytest.mark.parametrize(
    ("item", "managed", "unowned"),
    [
        (make_item("create"), True, False),
        (make_item("update", live=LiveState(owner="web")), True, False),
        (make_item("update", live=LiveState(owner="")), True, True),
        (make_item("unchanged", live=LiveState(owner="web"), applied_state=APPLIED), True, False),
        (make_item("prune", live=LiveState(owner="web")), False, False),
        (make_item("keep", live=LiveState(owner="web")), False, False),
        (make_item("blocked", live=LiveState(owner="")), False, True),
        # The createNamespace namespace: created by another tool, created by this add-on, not yet created.
        (make_item("unchanged", origin=Origin(auto_created=True), live=LiveState(owner="")), False, True),
        (
            make_item(
                "unchanged", origin=Origin(auto_created=True), live=LiveState(owner="web"), applied_state=APPLIED
            ),
            True,
            False,
        ),
        (make_item("create", origin=Origin(auto_created=True)), True, False),
    ],
)
def test_classifies_plan_items_as_managed_or_unowned(item: PlanItem, managed: bool, unowned: bool) -> None:
    assert (item.is_managed, item.is_unowned) == (managed, unowned)


def test_plan_counts_omit_unused_actions() -> None:
    items = [
        make_item("create"),
        make_item("create"),
        make_item("unchanged", "proven"),
        make_item("blocked", "unknown"),
    ]
    assert count_actions(items) == {"create": 2, "unchanged": 1, "blocked": 1, "unknown": 1}
    assert Plan("web", "", "").count_by_action() == {}


def test_plan_item_diff_has_header_with_action_and_verdict() -> None:
    item = make_item("update", "simulated", diff=ObjectDiff("a: 1\n", "a: 2\n", []))
    assert item.header == "ConfigMap web/a (update, simulated)"
    assert item.format_diff() == (
        "--- ConfigMap web/a (update, simulated)\n"
        "+++ ConfigMap web/a (update, simulated)\n"
        "@@ -1,1 +1,1 @@\n-a: 1\n+a: 2\n"
    )
    assert make_item("adopt").format_diff() == ""


def test_filters_plan_items_by_action() -> None:
    plan = Plan("web", "", "", [make_item("create"), make_item("prune"), make_item("unchanged")])
    assert [item.action for item in plan.filter_by_action("prune", "create")] == ["create", "prune"]
    assert [item.action for item in plan.changes] == ["create", "prune"]


def test_skipped_items_are_reported_and_do_not_block_plan() -> None:
    immutable = Blockers(immutable_fields=["data"])
    changed = make_item("blocked", reason=Reason(Code.IMMUTABLE_FIELD, fields="data", error="e"), blockers=immutable)
    dependent = make_item(
        "blocked", reason=Reason(Code.BLOCKED_BY_OBJECT, object=KEY), blockers=Blockers(blocked_by=KEY)
    )
    rejected = make_item("blocked", reason=Reason(Code.REJECTED, error="e"))
    plan = Plan("web", "", "", [dependent, changed, rejected])
    assert plan.blocking_items == [rejected]
    detail = f"{changed.reason} (and 1 more skipped)"
    assert plan.skipped_reason == Reason(Code.OBJECTS_SKIPPED, object=KEY, detail=detail)
    assert Plan("web", "", "", [rejected]).skipped_reason is None
    assert not make_item("replace", blockers=immutable).is_skipped
