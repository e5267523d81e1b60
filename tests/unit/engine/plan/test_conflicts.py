"""Tests for ownership conflicts and handovers between add-ons."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import EntryState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    Action,
    Blockers,
    LiveState,
    Origin,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.conflicts import (
    resolve_ownership_conflicts,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import Intent
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import load_ownership_index
from tests.support.fake_run import FakeRun, make_config_map, make_inventory, make_item, make_key, make_synced_status

TRACKED = make_synced_status(objects=make_inventory(a="applied"))
MOVED = Reason(Code.MOVED_TO_ADDON, addon="other")
HANDED_OVER = Reason(Code.HANDED_OVER, addon="other")


def resolve(
    run: FakeRun, action: Action, owner: str | None = None, *, uid: str = "", addon: str = "app", **fields: Any
) -> PlanItem:
    """Resolve the conflicts of ConfigMap `a` twice, because a replan repeats the work of the queue."""
    run.add(addon, items=[make_item("a", action, live=LiveState(uid, owner), **fields)])
    index = load_ownership_index(run.directory, run.info, run.run.store)
    plan = resolve_ownership_conflicts(run.get_plan(addon), index)
    run.directory.save_plan(plan)
    assert resolve_ownership_conflicts(run.get_plan(addon), index) == plan
    (item,) = plan.items
    return item


def owned_by(addon: str, state: str) -> Reason:
    return Reason(Code.OWNED_BY_ADDON, addon=addon, state=state)


@pytest.mark.parametrize("owner", [None, "", "app", "other"])
def test_blocks_object_defined_by_two_addons(run: FakeRun, owner: str | None) -> None:
    run.add("other", objects=[make_config_map("a")])
    item = resolve(run, "update", owner, origin=Origin("app/a.yaml"))
    assert (item.action, item.verdict) == ("blocked", "verified")
    assert item.reason == Reason(Code.DUPLICATE_OBJECT, source="app/a.yaml", other="other (other.yaml)")


def test_duplicate_immutable_object_stops_whole_addon(run: FakeRun) -> None:
    run.add("other", objects=[make_config_map("a")])
    item = resolve(run, "blocked", "app", blockers=Blockers(immutable_fields=["data"]))
    assert (item.code, item.is_skipped) == (Code.DUPLICATE_OBJECT, False)


def test_does_not_prune_object_moving_to_another_addon(run: FakeRun) -> None:
    run.add("other", objects=[make_config_map("a")])
    item = resolve(run, "prune", "app")
    assert (item.action, item.reason) == ("keep", MOVED)


def test_does_not_prune_object_moving_under_another_api_group(run: FakeRun) -> None:
    """One object can be served by two API groups. Only the UID identifies it."""
    moved = make_item("a", "adopt", key=make_key("a", "Event", "events.k8s.io"), live=LiveState("same", "app"))
    run.add("other", objects=[make_config_map("b")], items=[moved])
    item = resolve(run, "prune", "app", uid="same", kind="Event")
    assert (item.action, item.reason) == ("keep", MOVED)


@pytest.mark.parametrize(("state", "action"), [("pending", "keep"), ("applied", "keep"), ("stale", "prune")])
def test_does_not_prune_object_in_inventory_of_invalid_addon(run: FakeRun, state: EntryState, action: str) -> None:
    run.add_addon_resource("broken", make_synced_status(objects=make_inventory(a=state))).add_invalid("broken")
    item = resolve(run, "prune", "app")
    reason = Reason(Code.SHARED_WITH_ADDON, addon="broken", state="has an invalid definition")
    assert (item.action, item.reason) == (action, reason if action == "keep" else None)


@pytest.mark.parametrize(("namespace", "action"), [("web", "keep"), ("elsewhere", "prune")])
def test_does_not_prune_object_that_may_belong_to_unrendered_addon(run: FakeRun, namespace: str, action: str) -> None:
    run.add("unrendered", objects=None, namespace=namespace)
    run.add_addon_resource("invalid", make_synced_status(), {"namespace": "nowhere"}).add_invalid("invalid")
    item = resolve(run, "prune", "app")
    reason = Reason(Code.MAY_HAVE_MOVED, addon="unrendered", state="could not be rendered")
    assert (item.action, item.reason) == (action, reason if action == "keep" else None)


def test_does_not_prune_object_in_namespace_of_invalid_addon(run: FakeRun) -> None:
    run.add_addon_resource("invalid", make_synced_status(), {"namespace": "web"}).add_invalid("invalid")
    item = resolve(run, "prune", "app")
    assert (item.action, item.code) == ("keep", Code.MAY_HAVE_MOVED)


def test_retained_object_keeps_its_reason_when_another_addon_defines_it(run: FakeRun) -> None:
    run.add("other", objects=[make_config_map("a")])
    item = resolve(run, "keep", "app", reason=Reason(Code.PROTECTED_KIND), kept_state="retained")
    assert item.code is Code.PROTECTED_KIND


@pytest.mark.parametrize("action", ["prune", "keep"])
def test_unrelated_addon_does_not_affect_stale_object(run: FakeRun, action: Action) -> None:
    run.add("other", objects=[make_config_map("b")])
    item = resolve(run, action, "app", reason=Reason(Code.PRUNE_DISABLED))
    assert (item.action, item.code) == (action, Code.PRUNE_DISABLED)


def test_takes_over_object_removed_from_source_of_previous_owner(run: FakeRun) -> None:
    run.add("other", objects=[make_config_map("b")], status=TRACKED)
    item = resolve(run, "adopt", "other")
    assert (item.action, item.live.owner, item.notes) == ("adopt", "other", [HANDED_OVER])


def test_takes_over_object_of_removed_addon(run: FakeRun) -> None:
    run.add_addon_resource("other", TRACKED).info.set_intent("other", Intent.ORPHAN)
    assert resolve(run, "update", "other").action == "update"


@pytest.mark.parametrize("action", ["blocked", "replace"])
def test_handover_of_immutable_object_reports_both_reasons(run: FakeRun, action: Action) -> None:
    run.add("other", objects=[make_config_map("b")], status=TRACKED)
    reason = Reason(Code.IMMUTABLE_FIELD, fields="data", error="field is immutable")
    item = resolve(run, action, "other", reason=reason, blockers=Blockers(immutable_fields=["data"]))
    assert (item.action, item.reason, item.notes) == (action, reason, [HANDED_OVER])


@pytest.mark.parametrize(
    ("owner", "state"),
    [
        ("broken", "has an invalid definition"),
        ("excluded", "is not part of this run"),
        ("unrendered", "could not be rendered"),
    ],
)
def test_blocks_adoption_from_invalid_excluded_or_unrendered_addon(run: FakeRun, owner: str, state: str) -> None:
    run.add_addon_resource("broken", TRACKED).add_invalid("broken")
    run.add("excluded", status=TRACKED, selected=False)
    run.add("unrendered", status=TRACKED, objects=None)
    item = resolve(run, "adopt", owner)
    assert (item.action, item.reason) == ("blocked", owned_by(owner, state))


@pytest.mark.parametrize("owner", ["broken", "nonexistent"])
def test_labeled_object_missing_from_owner_inventory_is_unowned(run: FakeRun, owner: str) -> None:
    run.add_addon_resource("broken", make_synced_status()).add_invalid("broken")
    item = resolve(run, "update", owner)
    assert (item.action, item.is_unowned, item.notes) == ("update", True, [Reason(Code.STALE_OWNER_LABEL, addon=owner)])


def test_blocks_adoption_of_unlabeled_object_in_another_inventory(run: FakeRun) -> None:
    run.add("other", status=TRACKED, selected=False)
    item = resolve(run, "adopt", "", uid="uid")
    assert (item.action, item.reason) == ("blocked", owned_by("other", "is not part of this run"))
    # A different UID means that the object was recreated.
    assert resolve(run, "adopt", "", uid="another", addon="app2").action == "adopt"


def test_adopt_annotation_takes_object_from_another_inventory(run: FakeRun) -> None:
    run.add("other", status=TRACKED, selected=False)
    item = resolve(run, "adopt", "", uid="uid", origin=Origin(adoption_requested=True))
    assert (item.action, item.notes) == ("adopt", [Reason(Code.TAKEN_OVER, addon="other")])


@pytest.mark.parametrize(("state", "action"), [("applied", "blocked"), ("pending", "blocked"), ("stale", "create")])
def test_blocks_creation_of_object_in_inventory_of_excluded_addon(run: FakeRun, state: EntryState, action: str) -> None:
    run.add("other", status=make_synced_status(objects=make_inventory(a=state)), selected=False)
    assert resolve(run, "create").action == action


def test_creates_object_removed_from_source_of_another_addon(run: FakeRun) -> None:
    run.add("other", objects=[make_config_map("b")], status=TRACKED)
    item = resolve(run, "create")
    assert (item.action, item.code) == ("create", None)


def test_other_inventory_takes_precedence_over_own_label(run: FakeRun) -> None:
    run.add("other", status=TRACKED, selected=False)
    assert resolve(run, "unchanged", "app", uid="uid").action == "blocked"


def test_blocks_adoption_from_suspended_addon(run: FakeRun) -> None:
    run.add("other", objects=[make_config_map("b")], status=TRACKED, suspend=True)
    item = resolve(run, "adopt", "other", uid="uid")
    assert (item.action, item.reason) == ("blocked", owned_by("other", "is suspended or paused"))


def test_blocked_object_keeps_its_original_reason(run: FakeRun) -> None:
    reason = Reason(Code.OWNED_BY_HELM_RELEASE, release="x", namespace="web")
    item = resolve(run, "blocked", "nonexistent", reason=reason)
    assert (item.action, item.reason, item.notes) == ("blocked", reason, [])


@pytest.mark.parametrize("owner", ["app", "", None])
def test_object_without_conflict_keeps_its_action(run: FakeRun, owner: str | None) -> None:
    item = resolve(run, "update", owner)
    assert (item.action, item.live.owner, item.code) == ("update", owner, None)


def test_several_addons_may_create_same_namespace(run: FakeRun) -> None:
    manifest = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "web"}}
    namespace = BundleObject(manifest, "createNamespace", auto_created=True)
    run.add("other").directory.save_bundle(Bundle("other", "plain", "", "", "", "", [namespace]))
    assert resolve(run, "create", key=namespace.key, origin=Origin(auto_created=True)).action == "create"
    assert resolve(run, "create", key=namespace.key, addon="app2").action == "create"
