"""Derive the state of a plan from its items."""

from __future__ import annotations

from typing import Any, get_args

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    Action,
    Plan,
    PlanItem,
    Verdict,
    count_actions,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

KEY = ObjectKey("", "ConfigMap", "web", "a")
FACTS = AppliedFacts("u", "1", None, "", "")


def item(action: Action = "unchanged", verdict: Verdict = "verified", **fields: Any) -> PlanItem:
    return PlanItem(KEY, "v1", action, verdict, **fields)


@pytest.mark.parametrize("action", get_args(Action))
@pytest.mark.parametrize("verdict", get_args(Verdict))
def test_unknown_and_blocked_items_are_never_settled(action: Action, verdict: Verdict) -> None:
    made = item(action, verdict)
    settled = action == "keep" or (action != "blocked" and verdict != "unknown")
    assert made.settled is settled
    plan = Plan("web", "", "", True, [made])
    doubtful = not settled or (verdict == "simulated" and action != "keep")
    assert made.doubtful is doubtful
    assert plan.pending is (action in ("create", "update", "adopt", "replace", "prune") or doubtful)
    assert plan.unsettled == ([] if settled else [made])


@pytest.mark.parametrize(
    ("made", "managed", "foreign"),
    [
        (item("create"), True, False),
        (item("update", owner="web"), True, False),
        (item("update", owner=""), True, True),
        (item("unchanged", owner="web", facts=FACTS), True, False),
        (item("prune", owner="web"), False, False),
        (item("keep", owner="web"), False, False),
        (item("blocked", owner=""), False, True),
        # The createNamespace namespace: created by another tool, created by this add-on, not yet created.
        (item("unchanged", generated=True, owner=""), False, True),
        (item("unchanged", generated=True, owner="web", facts=FACTS), True, False),
        (item("create", generated=True), True, False),
    ],
)
def test_classifies_plan_items_as_managed_or_foreign(made: PlanItem, managed: bool, foreign: bool) -> None:
    assert (made.managed, made.foreign) == (managed, foreign)


def test_plan_counts_omit_unused_actions() -> None:
    items = [item("create"), item("create"), item("unchanged", "proven"), item("blocked", "unknown")]
    assert count_actions(items) == {"create": 2, "unchanged": 1, "blocked": 1, "unknown": 1}
    assert Plan("web", "", "", True).counts() == {}


def test_plan_item_diff_has_header_with_action_and_verdict() -> None:
    made = item("update", "simulated", before="a: 1\n", after="a: 2\n")
    assert made.header == "ConfigMap web/a (update, simulated)"
    assert made.unified() == (
        "--- ConfigMap web/a (update, simulated)\n"
        "+++ ConfigMap web/a (update, simulated)\n"
        "@@ -1,1 +1,1 @@\n-a: 1\n+a: 2\n"
    )
    assert item("adopt").unified() == ""


def test_filters_plan_items_by_action() -> None:
    plan = Plan("web", "", "", True, [item("create"), item("prune"), item("unchanged")])
    assert [made.action for made in plan.with_action("prune", "create")] == ["create", "prune"]
    assert [made.action for made in plan.changes] == ["create", "prune"]


def test_skipped_items_are_reported_and_do_not_block_plan() -> None:
    fixed = item("blocked", reason="can't be changed in place", immutable=["data"])
    needy = item("blocked", reason="needs a", held_by="ConfigMap web/a")
    wrong = item("blocked", reason="is wrong")
    plan = Plan("web", "", "", True, [needy, fixed, wrong])
    assert plan.refusing == [wrong]
    assert plan.left_out_reason == "ConfigMap web/a: can't be changed in place (and 1 more left out)"
    assert Plan("web", "", "", True, [wrong]).left_out_reason == ""
    # An item whose action has changed since is no longer skipped.
    assert not item("replace", immutable=["data"]).left_out
