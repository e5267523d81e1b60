"""The render and plan steps. Each runs once per add-on, and again under the lock if its inputs have changed."""

from __future__ import annotations

from dataclasses import replace
from functools import partial

from ...addon.bundle import Bundle, UninstallReport
from ...addon.plan import Plan, ReplanCause
from ...common.errors import PlanError
from ...k8s.api.snapshot import Snapshot
from ...k8s.manifest.objects import GroupKind
from ..gates.effects import build_approval
from ..gates.gates import GateInput, evaluate_gates
from ..plan.builder import build_plan, rebuild_plan_after_hooks
from ..plan.conflicts import OwnershipIndex, resolve_ownership_conflicts
from ..plan.inputs import PlanRequest
from ..rbac.preflight import check_permissions
from ..render.pipeline import get_provisional_render_reason, render_bundle
from ..run.context import AddonContext
from ..run.dependencies import has_changed_dependency, list_dependencies, list_dependents, load_dependency_bundles
from ..run.lock import hold_lock_if_acquired
from ..run.store import AddonStore
from ..run.workspace import Intent, RunDirectory, RunInfo
from ..uninstall.lifecycle import build_uninstall_bundle
from ..uninstall.report import build_uninstall_report


def render_addon(addon: AddonContext) -> Bundle:
    """Return the add-on's bundle, and render it unless the stored one is still valid.

    Raises:
        AddonError: The source cannot be rendered. The error is also saved as the add-on's result.
    """
    if addon.bundle and not _is_outdated(addon, addon.bundle):
        return addon.bundle
    with addon.capture_failure(), hold_lock_if_acquired(addon):
        bundle = build_uninstall_bundle(addon) if addon.intent is Intent.UNINSTALL else render_bundle(addon)
    addon.save_bundle(bundle)
    return bundle


def plan_addon(addon: AddonContext) -> Plan:
    """Return the add-on's plan, and build it unless the stored one is still valid.

    Raises:
        AddonError: The add-on was not rendered, or the API server is unusable.
    """
    bundle, result = addon.bundle, addon.load_result()
    if bundle is None:
        raise PlanError(result.error or "the add-on has not been rendered", addon=addon.name, code=result.code)
    previous = addon.directory.load_plan(addon.name)
    cause = _find_replan_cause(addon, previous) if previous else ""
    if previous and not cause:
        return replace(previous, replan_cause="")
    with addon.capture_failure(), hold_lock_if_acquired(addon):
        request = build_plan_request(addon, bundle, is_replan=previous is not None)
        if previous and result.hooks:
            plan = rebuild_plan_after_hooks(request, previous, {applied.key for applied in result.applied})
        else:
            plan = build_plan(request)
        if request.is_uninstall:
            plan = replace(plan, uninstall=_report_uninstall(addon, plan, request))
        permissions = check_permissions(addon, plan, [bundle, *request.dependency_bundles], refresh=request.is_replan)
        plan = replace(plan, missing_permissions=permissions)
    if previous:
        initial = previous.initial_approval or build_approval(request.hash_key, previous)
        plan = replace(plan, replan_cause=cause, initial_approval=initial)
        plan = resolve_ownership_conflicts(plan, load_ownership_index(addon.directory, addon.info, addon.store))
    plan = apply_gates(addon, plan, bundle)
    if previous:
        with addon.edit_result() as result:
            result.update_from_plan(plan)
    addon.directory.save_plan(plan)
    return plan


def build_plan_request(addon: AddonContext, bundle: Bundle, *, is_replan: bool = False) -> PlanRequest:
    """Collect the inputs of planning from the run."""
    dependency_bundles = load_dependency_bundles(addon)
    dependency_plans = filter(None, map(addon.directory.load_plan, list_dependencies(addon)))
    return PlanRequest(
        definition=addon.definition,
        bundle=bundle,
        resources=addon.store.resources,
        cluster=addon.cluster,
        hash_key=addon.connection.hash_key,
        redactor=addon.redactor,
        get_shared_snapshot=partial(_get_shared_snapshot, addon),
        dependency_bundles=dependency_bundles,
        dependency_changes={item.key for plan in dependency_plans for item in plan.changes},
        provisional_reason=get_provisional_render_reason(addon.cluster.discovery, bundle, dependency_bundles),
        is_uninstall=addon.intent is Intent.UNINSTALL,
        is_replan=is_replan,
        on_progress=addon.report_progress,
    )


def load_ownership_index(directory: RunDirectory, info: RunInfo, store: AddonStore) -> OwnershipIndex:
    """Load all bundles and inventories of the run."""
    return OwnershipIndex(
        bundles=list(directory.load_bundles()),
        definitions={name: directory.load_definition(name).definition for name in info.planned},
        resources=store.resources,
        intents=info.intents,
        is_partial_run=bool(info.options.only),
        load_plan=directory.load_plan,
    )


def apply_gates(addon: AddonContext, plan: Plan, bundle: Bundle) -> Plan:
    """Return the plan with the decision of the gates."""
    actions = {item.key: item.action for item in plan.items}
    plan, result = replace(plan, missing_permissions=plan.missing_permissions.only_needed(actions)), addon.load_result()
    dependents = list_dependents(addon) if plan.uninstall else []
    data = GateInput(
        plan=plan,
        definition=addon.definition,
        resource=addon.resource,
        result=result,
        hash_key=addon.connection.hash_key,
        reviewed=addon.directory.expected_plan,
        unknown_delete_hooks=bundle.incomplete_reason,
        dependents=[name for name in dependents if result.locked or not _is_removed_first(addon, name)],
    )
    return replace(plan, gate=evaluate_gates(data))


def _is_outdated(addon: AddonContext, bundle: Bundle) -> bool:
    """Return True if another run may have installed the add-on, or if `lookup` results may have changed."""
    if bundle.addon_resource_version not in (None, addon.resource.resource_version):
        return True
    return bundle.used_cluster and has_changed_dependency(addon)


def _find_replan_cause(addon: AddonContext, plan: Plan) -> ReplanCause:
    result = addon.load_result()
    if addon.resource.resource_version != plan.addon_resource_version:
        return "HooksRan" if result.hooks else "AddonResourceChanged"
    if plan.uninstall and result.locked:
        return "UninstallStarted"
    if any(item.verdict in ("simulated", "unknown") for item in plan.items):
        return "ObjectsUnverified"
    return "DependencyChanged" if has_changed_dependency(addon) else ""


def _is_removed_first(addon: AddonContext, dependent: str) -> bool:
    """Return True if this run removes a dependent before it uninstalls the add-on."""
    intent = addon.info.intents.get(dependent)
    if intent is Intent.ORPHAN:
        return not addon.store.get(dependent).paused
    return intent is Intent.UNINSTALL and bool(_load_runnable_plan(addon, dependent))


def _load_runnable_plan(addon: AddonContext, other: str) -> Plan | None:
    """Return another add-on's plan, unless a gate stops the plan or that add-on is suspended."""
    plan = addon.directory.load_plan(other)
    is_suspended = addon.directory.load_definition(other).definition.suspend or addon.store.get(other).paused
    return None if plan is None or plan.gate.name or is_suspended else plan


def _report_uninstall(addon: AddonContext, plan: Plan, request: PlanRequest) -> UninstallReport:
    plans = [_load_runnable_plan(addon, name) for name in addon.info.planned if name != addon.name]
    report = build_uninstall_report(addon.cluster, plan, request.bundle, request.diffs, list(filter(None, plans)))
    dependents = [name for name in list_dependents(addon) if addon.info.intents.get(name) is not Intent.UNINSTALL]
    return replace(report, dependents=dependents)


def _get_shared_snapshot(addon: AddonContext, kinds: set[GroupKind]) -> Snapshot:
    """Return the run's snapshot of labeled objects. Each kind is listed once per run."""
    stored = addon.directory.read_json("snapshot.json")
    if not stored:
        snapshot = addon.cluster.take_snapshot(kinds)
    else:
        snapshot = Snapshot.from_json(stored)
        if not (missing := kinds - snapshot.listed_kinds - snapshot.get_unlisted_kinds().keys()):
            return snapshot
        more = addon.cluster.take_snapshot(missing)
        snapshot.objects.update(more.objects)
        snapshot.listed_kinds |= more.listed_kinds
        snapshot.list_errors.update(more.list_errors)
    addon.directory.write_json("snapshot.json", snapshot.to_json())
    return snapshot
