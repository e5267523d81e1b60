"""Tests for choosing the add-ons to reconcile or skip after planning."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Blockers, LiveState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import Intent
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.queue import SyncQueue, build_sync_queue
from tests.support.fake_run import FACTS, FakeRun, make_config_map, make_inventory, make_item, make_synced_status

OWNED = LiveState(owner="app")
REASON = Reason(Code.CHECK_FAILED, error="details")
UNCHANGED = make_item("a", live=OWNED, applied_state=replace(FACTS, resource_version="8"))
CHANGED = make_item("a", "update", live=OWNED)
KEPT = make_item("a", "keep", reason=Reason(Code.PROTECTED_KIND))
IMMUTABLE = make_item("a", "blocked", reason=REASON, blockers=Blockers(["data"]), live=OWNED)
BLOCKED = make_item("a", "blocked", reason=REASON)
UNKNOWN = make_item("a", "blocked", "unknown", reason=REASON)
UNOWNED = make_item("a", "adopt", live=LiveState(owner=""))
PAUSED = {"rendimiento.ai/paused": "true", "rendimiento.ai/paused-reason": "storm"}


def synced(**fields: Any) -> dict[str, Any]:
    """Return a synced status whose inventory contains ConfigMap `a`."""
    return make_synced_status(**{"objects": make_inventory(a="applied"), **fields})


# The arguments of `FakeRun.add`, True if the add-on is queued, and the phase and code of its result.
CASES: dict[str, tuple[dict[str, Any], bool, str, Code | None]] = {
    "nothing to do": ({"items": [UNCHANGED], "status": synced()}, False, "", None),
    "changed": ({"items": [CHANGED], "status": synced()}, True, "", None),
    "no resource": ({"items": [UNCHANGED], "adopt": True}, True, "", None),
    "other phase": ({"items": [UNCHANGED], "status": synced(phase="Error")}, True, "", None),
    "not healthy": ({"items": [UNCHANGED], "status": synced(conditions=[])}, True, "", None),
    "other generation": ({"items": [UNCHANGED], "status": synced(observedGeneration=0)}, True, "", None),
    "revision not saved": ({"items": [UNCHANGED], "status": synced(deleteHooks=None)}, True, "", None),
    "other digest": ({"items": [UNCHANGED], "status": synced(appliedHash="old")}, True, "", None),
    "other render key": ({"items": [UNCHANGED], "status": synced(renderKey="old")}, True, "", None),
    "interrupted run": ({"items": [UNCHANGED], "status": synced(history=[{"outcome": "Started"}])}, True, "", None),
    "uninstall to cancel": ({"items": [UNCHANGED], "status": synced(uninstall="started")}, True, "", None),
    "not in inventory": ({"items": [UNCHANGED], "status": synced(objects=[])}, True, "", None),
    "missing object": ({"items": [], "plan": {"missing_objects": [UNCHANGED.key]}, "status": synced()}, True, "", None),
    "newly kept": ({"items": [KEPT], "status": synced()}, True, "", None),
    "already kept": ({"items": [KEPT], "status": synced(objects=make_inventory(a="stale"))}, False, "", None),
    "paused": ({"items": [CHANGED], "status": synced(), "annotations": PAUSED}, True, "Suspended", Code.PAUSED),
    "suspended": ({"items": [CHANGED], "status": synced(), "suspend": True}, True, "Suspended", Code.SUSPENDED),
    "suspended, no resource": ({"items": [CHANGED], "suspend": True}, False, "Suspended", Code.SUSPENDED),
    "rejected object": ({"items": [BLOCKED], "status": synced()}, True, "Error", Code.PREFLIGHT_FAILED),
    "skipped object": ({"items": [IMMUTABLE], "status": synced()}, True, "Error", Code.OBJECTS_SKIPPED),
    "unknown object": ({"items": [UNKNOWN], "status": synced()}, True, "", Code.PREFLIGHT_FAILED),
    "adoption": ({"items": [UNOWNED], "status": synced(objects=[])}, True, "Blocked", Code.ADOPTION_REQUIRED),
    "manual": ({"items": [CHANGED], "status": synced(), "manualSync": True}, True, "OutOfSync", Code.APPROVAL_REQUIRED),
    "no plan": ({"status": synced()}, True, "Error", Code.PLAN_FAILED),
    "no plan, no resource": ({}, False, "Error", Code.PLAN_FAILED),
}


@pytest.mark.parametrize(("addon", "is_queued", "phase", "code"), CASES.values(), ids=list(CASES))
def test_decides_queue_phase_and_code(
    run: FakeRun, addon: dict[str, Any], is_queued: bool, phase: str, code: Code | None
) -> None:
    assert build_sync_queue(run.add("app", **addon).run) == SyncQueue(["app"] if is_queued else [], {})
    result = run.directory.load_result("app")
    assert (result.phase, result.code, bool(result.message)) == (phase, code, code is not None)


@pytest.mark.parametrize(
    ("case", "is_same_plan", "is_queued"),
    [
        ("paused", True, False),
        ("adoption", True, False),
        ("adoption", False, True),
        ("manual", True, False),
        ("no plan", True, False),
        ("rejected object", True, True),
        ("skipped object", True, True),
    ],
)
def test_recorded_result_is_queued_again_only_to_retry_or_update_preview(
    run: FakeRun, case: str, is_same_plan: bool, is_queued: bool
) -> None:
    addon = CASES[case][0]
    build_sync_queue(run.add("app", **addon).run)
    result = run.directory.load_result("app")
    preview = {"digest": result.digest if is_same_plan else "old"}
    status = {**addon["status"], "phase": result.phase, "message": result.message, "preview": preview}
    run.set_outcome(AddonResult("app")).add("app", **{**addon, "status": status})
    assert build_sync_queue(run.run).to_reconcile == (["app"] if is_queued else [])


def test_copies_plan_counts_to_result(run: FakeRun) -> None:
    items = [CHANGED, make_item("b", "keep", reason=REASON), make_item("c"), make_item("d", "update", "unknown")]
    build_sync_queue(run.add("app", items=items, status=synced()).run)
    result = run.directory.load_result("app")
    assert result.planned_counts == {"update": 2, "keep": 1, "unchanged": 1, "unknown": 1}
    assert (result.unknown_count, result.pending, [kept.reason for kept in result.kept]) == (1, True, [REASON])


def test_paused_addon_has_explanation_and_no_pending_changes(run: FakeRun) -> None:
    build_sync_queue(run.add("app", **CASES["paused"][0]).run)
    result = run.directory.load_result("app")
    assert (result.pending, result.message) == (False, "paused by annotation: storm")


def test_keeps_render_or_plan_error(run: FakeRun) -> None:
    failure = AddonResult("app", "Error", Code.INVALID_YAML, "bad YAML")
    run.add("app", objects=None, status=synced()).set_outcome(failure)
    assert build_sync_queue(run.run).to_reconcile == ["app"]
    assert run.directory.load_result("app") == failure


def test_truncated_status_message_does_not_requeue_addon(run: FakeRun) -> None:
    message = "x" * 5000
    run.add("app", status=synced(phase="Error", message=message[:2000]))
    run.set_outcome(AddonResult("app", "Error", Code.RENDER_FAILED, message))
    assert build_sync_queue(run.run) == SyncQueue()


def test_unverifiable_object_is_not_error_in_check_mode(run: FakeRun) -> None:
    run.info.check_mode = True
    run.add("app", items=[UNKNOWN], status=synced(objects=[]))
    run.add("bad", items=[UNKNOWN, make_item("b", "blocked", reason=REASON)])
    assert build_sync_queue(run.run).to_reconcile == ["bad"]
    results = map(run.directory.load_result, ("app", "bad"))
    states = [(result.phase, result.unknown_count, result.pending) for result in results]
    assert states == [("", 1, True), ("Error", 1, True)]


def test_orders_addons_and_skips_dependents_of_failures(run: FakeRun) -> None:
    items = [make_item("x", "create")]
    run.add("operator", items=[BLOCKED]).add("db", items=items, dependsOn=["operator"])
    run.add("app", items=items, dependsOn=["db"]).add("independent", items=items)
    run.add("other", items=items, dependsOn=["broken"])
    run.add_invalid("broken").add_addon_resource("broken", make_synced_status())
    run.add("uninstalled", status=make_synced_status()).info.set_intent("uninstalled", Intent.UNINSTALL)
    run.add_addon_resource("orphaned", make_synced_status()).info.set_intent("orphaned", Intent.ORPHAN)
    queue = build_sync_queue(run.run)
    assert queue.to_reconcile == ["broken", "operator", "independent", "orphaned", "uninstalled"]
    failed = Reason(Code.DEPENDENCY_FAILED, addon="operator")
    assert queue.skipped == {
        "db": failed,
        "app": Reason(Code.DEPENDENCY_SKIPPED, addon="db", detail=failed),
        "other": Reason(Code.DEPENDENCY_INVALID, addon="broken"),
    }


@pytest.mark.parametrize("phase", ["Error", "Blocked", "OutOfSync", "Suspended", "Pending"])
def test_phase_of_previous_run_skips_no_addon(run: FakeRun, phase: str) -> None:
    run.add("operator", items=[make_item("a", "create")], status=make_synced_status(phase=phase, message="old"))
    run.add("db", items=[make_item("b", "create")], dependsOn=["operator"])
    assert build_sync_queue(run.run) == SyncQueue(["operator", "db"], {})
    assert {run.directory.load_result(name).phase for name in ("operator", "db")} == {""}


def test_two_invalid_files_of_one_addon_are_one_error(run: FakeRun) -> None:
    run.add_invalid("app", "a.yaml: first", "a.yaml").add_invalid("app", "b.yaml: second", "b.yaml")
    run.add_invalid("", "c.yaml: no name", "c.yaml").add_addon_resource("app", synced())
    assert build_sync_queue(run.run).to_reconcile == ["app"]
    assert run.directory.load_result("app").error == "a.yaml: first; b.yaml: second"


def test_invalid_definition_is_not_queued_if_recorded_or_without_addon_resource(run: FakeRun) -> None:
    run.add_invalid("app", "broken").add_addon_resource("app", synced(phase="Error", message="broken"))
    assert build_sync_queue(run.add_invalid("new").run) == SyncQueue()


def test_ownership_conflicts_are_resolved_before_gates(run: FakeRun) -> None:
    for name in ("app", "other"):
        run.add(name, items=[make_item("a", "create")], objects=[make_config_map("a")], status=make_synced_status())
    assert build_sync_queue(run.run).to_reconcile == ["app", "other"]
    for plan in map(run.get_plan, ("app", "other")):
        assert (plan.gate.name, plan.items[0].code) == ("preflight", Code.DUPLICATE_OBJECT)
