"""Tests for the gates that stop a plan."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import UninstallReport
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import AddonDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    Action,
    Blockers,
    GateResult,
    LiveState,
    Origin,
    OwnershipChanges,
    Plan,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import (
    PAUSED_ANNOTATION,
    UNINSTALL_ANNOTATION,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.gates.gates import GateInput, evaluate_gates
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import FieldTakeover
from tests.support.fake_run import make_item

ADOPT = {"adopt": True}
FORCE = {"adopt": True, "allowAdoptChanges": True}
MANUAL = {"manualSync": True}

NO_STATUS = AddonResource("app")
SYNCED = AddonResource("app", status=AddonStatus(phase="Synced", applied_hash="digest"))
REQUESTED = replace(SYNCED, spec={"syncRequest": 3}, status=replace(SYNCED.status, applied_sync_request=2))
COMPLETED = replace(REQUESTED, status=replace(SYNCED.status, applied_sync_request=3))


def owned(name: str, action: Action, **fields: Any) -> PlanItem:
    return make_item(name, action, live=LiveState("uid", "app"), **fields)


def unowned(name: str, action: Action, **fields: Any) -> PlanItem:
    return make_item(name, action, live=LiveState("uid", ""), **fields)


IMMUTABLE = Blockers(immutable_fields=["data"])
ANNOTATED = Origin(adoption_requested=True)
CONTESTED = OwnershipChanges(contested_fields=[FieldTakeover("operator", ".data.a")])
EDITED = OwnershipChanges(takeovers=[FieldTakeover("kubectl-edit", ".data.b")])

NEW = make_item("new", "create")
UPDATED = owned("updated", "update")
UNCHANGED = owned("unchanged", "unchanged")
STALE = owned("stale", "keep", reason=Reason(Code.INVENTORY_LOST))
REJECTED = make_item("rejected", "blocked", reason=Reason(Code.REJECTED, error="unknown field"))
UNKNOWN = owned("unknown", "update", verdict="unknown", reason=Reason(Code.CHECK_FAILED, error="timeout"))
SKIPPED = owned("skipped", "blocked", blockers=IMMUTABLE)
DEPENDENT = owned("dependent", "blocked", blockers=Blockers(blocked_by=SKIPPED.key))
REPLACED = owned("replaced", "replace", blockers=IMMUTABLE)
EQUAL = unowned("equal", "adopt")
DIFFERENT = unowned("different", "update")
EXISTING_NAMESPACE = unowned("web", "unchanged", kind="Namespace", origin=Origin(auto_created=True))

GATES = {
    None: "",
    Code.PREFLIGHT_FAILED: "preflight",
    Code.ADDON_RESOURCE_LOST: "adoption",
    Code.ADOPTION_CONFLICT: "adoption",
    Code.ADOPTION_REQUIRED: "adoption",
    Code.ADOPTION_WOULD_CHANGE: "adoption",
    Code.APPROVAL_REQUIRED: "manual-sync",
}


def evaluate(plan: Plan, definition: dict[str, Any], resource: AddonResource, **fields: Any) -> GateResult:
    parsed = AddonDefinition.from_json({"name": "app", "namespace": "web", "git": {"path": "app"}, **definition})
    fields.setdefault("result", AddonResult("app"))
    return evaluate_gates(GateInput(plan=plan, definition=parsed, resource=resource, hash_key=b"key", **fields))


def make_plan(*items: PlanItem, **fields: Any) -> Plan:
    return Plan("app", "digest", "1", items, **fields)


CASES: list[tuple[list[PlanItem], dict[str, Any], AddonResource, Code | None, str]] = [
    ([], {}, NO_STATUS, None, ""),
    ([NEW, UPDATED], {}, SYNCED, None, ""),
    # Without the Addon resource, the label does not prove that the add-on created the object.
    ([UPDATED, STALE], {}, NO_STATUS, Code.ADDON_RESOURCE_LOST, "updated stale stale"),
    ([UNCHANGED], {}, NO_STATUS, Code.ADDON_RESOURCE_LOST, "unchanged"),
    ([UNCHANGED, STALE, NEW], ADOPT, NO_STATUS, None, ""),
    ([UPDATED], ADOPT, NO_STATUS, Code.ADOPTION_WOULD_CHANGE, "updated"),
    ([UPDATED], FORCE, NO_STATUS, None, ""),
    ([UNCHANGED], {}, SYNCED, None, ""),
    ([UNCHANGED], MANUAL, SYNCED, None, ""),
    ([REJECTED], {}, NO_STATUS, Code.PREFLIGHT_FAILED, "rejected"),
    ([REJECTED, UNKNOWN, DIFFERENT], MANUAL, NO_STATUS, Code.PREFLIGHT_FAILED, "rejected"),
    ([UNKNOWN], FORCE, NO_STATUS, Code.PREFLIGHT_FAILED, "unknown"),
    # An immutable object and its dependents do not block other objects.
    ([SKIPPED, DEPENDENT, NEW], {}, SYNCED, None, ""),
    ([SKIPPED, REJECTED], {}, SYNCED, Code.PREFLIGHT_FAILED, "rejected"),
    ([unowned("a", "blocked", blockers=IMMUTABLE)], {}, SYNCED, Code.ADOPTION_REQUIRED, "a"),
    ([REPLACED], {}, SYNCED, None, ""),
    ([REPLACED], ADOPT, NO_STATUS, Code.ADOPTION_WOULD_CHANGE, "replaced"),
    ([unowned("a", "replace", blockers=IMMUTABLE)], ADOPT, SYNCED, Code.ADOPTION_WOULD_CHANGE, "a"),
    ([make_item("kept", "keep", "unknown")], {}, NO_STATUS, None, ""),
    # Adoption must be requested, and must change nothing.
    ([EQUAL], {}, SYNCED, Code.ADOPTION_REQUIRED, "equal"),
    ([DIFFERENT], {}, SYNCED, Code.ADOPTION_REQUIRED, "different"),
    ([EQUAL], ADOPT, NO_STATUS, None, ""),
    ([EQUAL, UPDATED], ADOPT, SYNCED, None, ""),
    ([DIFFERENT], ADOPT, SYNCED, Code.ADOPTION_WOULD_CHANGE, "different"),
    ([EQUAL, NEW], ADOPT, NO_STATUS, Code.ADOPTION_WOULD_CHANGE, "new"),
    ([EQUAL, NEW], ADOPT, SYNCED, None, ""),
    ([DIFFERENT, NEW], FORCE, NO_STATUS, None, ""),
    ([EXISTING_NAMESPACE, NEW], {}, NO_STATUS, None, ""),
    ([unowned(name, "adopt") for name in "abcde"], {}, NO_STATUS, Code.ADOPTION_REQUIRED, "a b c"),
    # The adopt annotation replaces `adopt: true`, and is required for fields that other managers own.
    ([unowned("a", "update", origin=ANNOTATED)], {}, SYNCED, None, ""),
    ([unowned("a", "update", origin=ANNOTATED), EQUAL], {}, SYNCED, Code.ADOPTION_REQUIRED, "equal"),
    ([unowned("a", "update", ownership=CONTESTED)], FORCE, SYNCED, Code.ADOPTION_CONFLICT, "a"),
    ([unowned("a", "update", ownership=CONTESTED, origin=ANNOTATED)], {}, SYNCED, None, ""),
    ([unowned("a", "update", ownership=EDITED)], FORCE, SYNCED, None, ""),
    ([owned("a", "update", ownership=CONTESTED)], {}, SYNCED, None, ""),
    # Manual sync blocks only changes, until a request is newer than the last applied one.
    ([UPDATED], MANUAL, SYNCED, Code.APPROVAL_REQUIRED, ""),
    ([owned("a", "prune")], MANUAL, SYNCED, Code.APPROVAL_REQUIRED, ""),
    ([UPDATED], MANUAL, COMPLETED, Code.APPROVAL_REQUIRED, ""),
    ([UPDATED], MANUAL, REQUESTED, None, ""),
    ([EQUAL], MANUAL | ADOPT, COMPLETED, Code.APPROVAL_REQUIRED, ""),
]


@pytest.mark.parametrize(("items", "definition", "resource", "code", "names"), CASES)
def test_plan_gets_strictest_applicable_gate(
    items: list[PlanItem], definition: dict[str, Any], resource: AddonResource, code: Code | None, names: str
) -> None:
    # The result of an earlier evaluation has no effect.
    earlier = GateResult("adoption", Reason(Code.ADOPTION_REQUIRED, objects="ConfigMap web/earlier"))
    gate = evaluate(make_plan(*items, gate=earlier), definition, resource)
    assert (gate.name, gate.reason and gate.reason.code) == (GATES[code], code)
    assert re.findall(r"ConfigMap web/(\w+)", str(gate.reason)) == names.split()


def test_preflight_message_describes_first_object_and_counts_others() -> None:
    gate = evaluate(make_plan(REJECTED, UNKNOWN), {}, SYNCED)
    assert str(gate.reason) == "ConfigMap web/rejected: rejected by the API server: unknown field (and 1 more)"


def test_adoption_conflict_names_field_and_manager() -> None:
    gate = evaluate(make_plan(unowned("a", "update", ownership=CONTESTED)), FORCE, SYNCED)
    assert gate.reason == Reason(Code.ADOPTION_CONFLICT, fields="ConfigMap web/a (.data.a from operator)")


def test_manual_sync_message_contains_digest_to_approve() -> None:
    plan = make_plan(UPDATED)
    assert str(evaluate(plan, MANUAL, SYNCED).reason).endswith(f"-e addon_expect_digest=app:{plan.digest}")


@pytest.mark.parametrize(
    ("item", "definition", "code"),
    [
        (UNCHANGED, {}, Code.ADDON_RESOURCE_LOST),
        (UNCHANGED, ADOPT, Code.INVENTORY_INCOMPLETE),
        (UNCHANGED, FORCE, None),
        # A new add-on has no lost objects.
        (NEW, {}, None),
    ],
)
def test_unlistable_kinds_block_plan_after_addon_resource_is_lost(
    item: PlanItem, definition: dict[str, Any], code: Code | None
) -> None:
    kinds = ["Thing.x.io (forbidden)", "API group y.io (unavailable)"]
    gate = evaluate(make_plan(item, unlisted_kinds=kinds), definition, NO_STATUS)
    assert (gate.name, gate.reason and gate.reason.code) == ("adoption" if code else "", code)
    assert all(kind in str(gate.reason) for kind in kinds) == bool(code)


LOCKED = {"result": AddonResult("app", locked=True)}
UNINSTALL = {UNINSTALL_ANNOTATION: "blob"}
PRUNED = owned("a", "prune", propagation_policy="Background")
MOVED = PRUNED.decide("keep", "verified", Reason(Code.MOVED_TO_ADDON, addon="other"))
SHARED = PRUNED.decide("keep", "verified", Reason(Code.SHARED_WITH_ADDON, addon="other", state="is invalid"))


@pytest.mark.parametrize(
    ("item", "annotations", "fields", "code"),
    [
        (PRUNED, UNINSTALL, LOCKED, None),
        (owned("a", "keep", reason=Reason(Code.PROTECTED_KIND)), UNINSTALL, LOCKED, None),
        # A preview does not need the request.
        (PRUNED, {}, {}, None),
        (PRUNED, {}, LOCKED, Code.UNINSTALL_CANCELED),
        (PRUNED, UNINSTALL | {PAUSED_ANNOTATION: "true"}, LOCKED, Code.UNINSTALL_CANCELED),
        (PRUNED, UNINSTALL, {"dependents": ["other"]}, Code.HAS_DEPENDENTS),
        (PRUNED, UNINSTALL, {"unknown_delete_hooks": "the Secret is missing"}, Code.DELETE_HOOKS_UNKNOWN),
        (owned("a", "keep", verdict="unknown"), UNINSTALL, {}, Code.UNINSTALL_BLOCKED),
        (SHARED, UNINSTALL, {}, Code.UNINSTALL_BLOCKED),
        # The other add-on must have taken the object over by the time the uninstall gets the lock.
        (MOVED, UNINSTALL, {}, None),
        (MOVED, UNINSTALL, LOCKED, Code.UNINSTALL_BLOCKED),
    ],
)
def test_uninstall_gate_replaces_manual_sync(
    item: PlanItem, annotations: dict[str, str], fields: dict[str, Any], code: Code | None
) -> None:
    plan = make_plan(item, uninstall=UninstallReport())
    gate = evaluate(plan, MANUAL, replace(SYNCED, annotations=annotations), **fields)
    assert (gate.name, gate.reason and gate.reason.code) == ("uninstall" if code else "", code)
