"""Tests for ownership conflicts and handovers between add-ons."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import EntryState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Action, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.conflicts import Claims, settle_claims
from tests.support.fake_run import FakeRun, config, inventory, item, key, synced

ASK = '. To take it from there, annotate it in the source with rendimiento.ai/adopt: "true"'


def settled(run: FakeRun, name: str, made: PlanItem) -> PlanItem:
    """Resolve conflicts and return the item. Resolve twice, because a replan repeats the work of the queue."""
    run.add(name, items=[made])
    session = run.session
    for _ in range(2):
        plan = run.plan(name)
        settle_claims(session, plan, Claims.of(session, session.directory.bundles()))
        session.directory.save_plan(plan)
    (found,) = run.plan(name).items
    return found


@pytest.mark.parametrize("owner", [None, "", "app", "other"])
def test_blocks_object_defined_by_two_addons(run: FakeRun, owner: str | None) -> None:
    run.add("other", objects=[config("a")])
    made = settled(run, "app", item("a", "update", owner=owner, source="app/a.yaml"))
    assert (made.action, made.verdict) == ("blocked", "verified")
    assert made.reason == "is in two add-ons: here (app/a.yaml) and in other (other.yaml)"


def test_does_not_prune_object_moving_to_another_addon(run: FakeRun) -> None:
    run.add("other", objects=[config("a")])
    made = settled(run, "app", item("a", "prune", owner="app"))
    assert (made.action, made.reason) == ("keep", "moves to add-on other")


def test_does_not_prune_object_moving_under_another_api_group(run: FakeRun) -> None:
    """One object can be served by two API groups. Only the UID identifies it."""
    moved = item("a", "adopt", key=key("a", "Event", "events.k8s.io"), owner="app", uid="one")
    run.add("other", objects=[config("b")], items=[moved])
    made = settled(run, "app", item("a", "prune", key=key("a", "Event"), owner="app", uid="one"))
    assert (made.action, made.reason) == ("keep", "moves to add-on other")


@pytest.mark.parametrize(("state", "action"), [("pending", "keep"), ("applied", "keep"), ("stale", "prune")])
def test_does_not_prune_object_in_inventory_of_invalid_addon(run: FakeRun, state: EntryState, action: str) -> None:
    run.add_record("broken", synced(objects=inventory(a=state))).add_invalid("broken")
    made = settled(run, "app", item("a", "prune", owner="app"))
    assert made.action == action
    assert made.reason == ("add-on broken has it, too, whose definition is invalid" if action == "keep" else "")


@pytest.mark.parametrize(("namespace", "action"), [("web", "keep"), ("elsewhere", "prune")])
def test_does_not_prune_object_that_may_belong_to_unrendered_addon(run: FakeRun, namespace: str, action: str) -> None:
    run.add("unrendered", objects=None, namespace=namespace)
    run.add_record("invalid", synced(), {"namespace": "nowhere"}).add_invalid("invalid")
    made = settled(run, "app", item("a", "prune", owner="app"))
    assert made.action == action
    assert made.reason == (
        "may have moved to add-on unrendered, which could not be rendered" if action == "keep" else ""
    )


def test_retained_object_keeps_its_reason_when_another_addon_defines_it(run: FakeRun) -> None:
    run.add("other", objects=[config("a")])
    made = settled(run, "app", item("a", "keep", owner="app", reason="protected", kept_as="retained"))
    assert made.reason == "protected"


@pytest.mark.parametrize("action", ["prune", "keep"])
def test_unrelated_addon_does_not_affect_stale_object(run: FakeRun, action: str) -> None:
    run.add("other", objects=[config("b")])
    made = settled(run, "app", item("a", action, owner="app", reason="r"))  # type: ignore[arg-type]
    assert (made.action, made.reason) == (action, "r")


def test_takes_over_object_removed_from_source_of_previous_owner(run: FakeRun) -> None:
    run.add("other", objects=[config("b")], status=synced(objects=inventory(a="applied")))
    made = settled(run, "app", item("a", "adopt", owner="other"))
    assert (made.action, made.owner, made.reason) == ("adopt", "other", "handed over by add-on other")


def test_takes_over_object_of_removed_addon(run: FakeRun) -> None:
    run.add_record("other", synced(objects=inventory(a="applied")))
    run.info.removed.append("other")
    assert settled(run, "app", item("a", "update", owner="other")).action == "update"


@pytest.mark.parametrize("action", ["blocked", "replace"])
def test_handover_of_immutable_object_reports_both_reasons(run: FakeRun, action: Action) -> None:
    run.add("other", objects=[config("b")], status=synced(objects=inventory(a="applied")))
    fixed = item("a", action, owner="other", reason="data can't be changed in place", immutable=["data"])
    assert settled(run, "app", fixed).reason == "handed over by add-on other; data can't be changed in place"


def test_blocks_adoption_from_invalid_excluded_or_unrendered_addon(run: FakeRun) -> None:
    held = synced(objects=inventory(a="applied"))
    run.add_record("broken", held).add_invalid("broken")
    run.add("left-out", status=held, here=False)
    run.add("unrendered", status=held, objects=None)
    reasons = {
        "broken": "belongs to add-on broken, whose definition is invalid",
        "left-out": "belongs to add-on left-out, which is not part of this run",
        "unrendered": "belongs to add-on unrendered, which could not be rendered",
    }
    for owner, reason in reasons.items():
        made = settled(run, f"app-{owner}", item("a", "adopt", owner=owner))
        assert (made.action, made.reason) == ("blocked", reason + ASK)


def test_labeled_object_missing_from_owner_inventory_is_foreign(run: FakeRun) -> None:
    run.add_record("broken", synced()).add_invalid("broken")
    for owner in ("broken", "never-heard-of"):
        made = settled(run, f"app-{owner}", item("a", "update", owner=owner))
        assert (made.action, made.foreign) == ("update", True)
        assert made.reason == f"its label names add-on {owner}, which does not have it"


def unlabelled(run: FakeRun, name: str, action: Action = "adopt", **fields: Any) -> PlanItem:
    """Resolve conflicts for an object that has no owner label."""
    return settled(run, name, item("a", action, owner="", **fields))


def test_blocks_adoption_of_unlabeled_object_in_another_inventory(run: FakeRun) -> None:
    run.add("other", status=synced(objects=inventory(a="applied")), here=False)
    made = unlabelled(run, "app", uid="uid")
    assert (made.action, made.reason) == ("blocked", f"belongs to add-on other, which is not part of this run{ASK}")
    # A different UID means that the object was recreated.
    assert unlabelled(run, "app2", uid="another").action == "adopt"


def test_adopt_annotation_takes_object_from_another_inventory(run: FakeRun) -> None:
    run.add("other", status=synced(objects=inventory(a="applied")), here=False)
    made = unlabelled(run, "app", uid="uid", adoption_asked=True)
    assert (made.action, made.reason) == ("adopt", "taken from add-on other, as its source asks")


@pytest.mark.parametrize(("state", "action"), [("applied", "blocked"), ("pending", "blocked"), ("stale", "create")])
def test_blocks_creation_of_object_in_inventory_of_excluded_addon(run: FakeRun, state: EntryState, action: str) -> None:
    run.add("other", status=synced(objects=inventory(a=state)), here=False)
    assert settled(run, "app", item("a", "create")).action == action


def test_creates_object_removed_from_source_of_another_addon(run: FakeRun) -> None:
    run.add("other", objects=[config("b")], status=synced(objects=inventory(a="applied")))
    made = settled(run, "app", item("a", "create"))
    assert (made.action, made.reason) == ("create", "")


def test_other_inventory_takes_precedence_over_own_label(run: FakeRun) -> None:
    run.add("other", status=synced(objects=inventory(a="applied")), here=False)
    assert settled(run, "app", item("a", owner="app", uid="uid")).action == "blocked"


def test_blocks_adoption_from_suspended_addon(run: FakeRun) -> None:
    run.add("other", objects=[config("b")], status=synced(objects=inventory(a="applied")), suspend=True)
    made = settled(run, "app", item("a", "adopt", owner="other", uid="uid"))
    assert (made.action, made.reason) == ("blocked", f"belongs to add-on other, which is suspended or paused{ASK}")


def test_blocked_object_keeps_its_original_reason(run: FakeRun) -> None:
    made = settled(run, "app", item("a", "blocked", owner="gone", reason="belongs to Helm release x"))
    assert (made.action, made.reason) == ("blocked", "belongs to Helm release x")


@pytest.mark.parametrize("owner", ["app", "", None])
def test_unclaimed_objects_keep_their_planned_action(run: FakeRun, owner: str | None) -> None:
    made = settled(run, "app", item("a", "update", owner=owner))
    assert (made.action, made.owner, made.reason) == ("update", owner, "")


def test_several_addons_may_create_same_namespace(run: FakeRun) -> None:
    manifest = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "web"}}
    run.add("other")
    made = BundleObject(manifest, "createNamespace", True)
    run.directory.save_bundle(Bundle("other", "plain", "", "", "", "", [made]))
    namespace = BundleObject(manifest, "").key
    assert settled(run, "app", item("web", "create", key=namespace, generated=True)).action == "create"
    assert settled(run, "app2", item("web", "create", key=namespace)).action == "create"
