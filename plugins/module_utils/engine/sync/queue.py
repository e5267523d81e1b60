"""The queue step: check all plans against each other, and choose the add-ons to reconcile."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime

from ...addon.bundle import Bundle
from ...addon.operation import OUTCOME_STARTED
from ...addon.plan import Plan
from ...addon.resource import AddonResource
from ...addon.result import AddonResult
from ...addon.status import MAX_MESSAGE_LENGTH
from ...common.errors import PlanError
from ...common.reasons import Code, Reason
from ..gates.approval import check_orphan_review, compute_orphan_digest
from ..gates.gates import GATE_PHASES
from ..plan.conflicts import resolve_ownership_conflicts
from ..plan.inventory import build_next_inventory
from ..run.applied_revision import should_save_applied_revision
from ..run.context import AddonContext, Run
from ..run.dependencies import find_failed_dependency
from ..run.workspace import Intent
from .prepare import apply_gates, load_ownership_index


@dataclass(slots=True)
class SyncQueue:
    """The add-ons to reconcile, in order, and the add-ons that are skipped because a dependency failed."""

    to_reconcile: list[str] = field(default_factory=list)
    skipped: dict[str, Reason] = field(default_factory=dict)


def build_sync_queue(run: Run) -> SyncQueue:
    """Give every add-on a result, and queue the add-ons that have objects or a status to write."""
    info, queue = run.info, SyncQueue()
    for addon in map(run.get_addon, info.select(Intent.REJECT)):
        with addon.edit_result() as result:
            result.set_reason("Error", info.get_rejection(addon.name))
        if _is_status_outdated(addon):
            queue.to_reconcile.append(addon.name)

    index = load_ownership_index(run.directory, info, run.store)
    bundles = {bundle.name: bundle for bundle in index.bundles}
    for addon in map(run.get_addon, info.planned):
        addon.bundle = bundle = bundles.get(addon.name)
        plan = run.directory.load_plan(addon.name)
        if plan and bundle:
            plan = apply_gates(addon, resolve_ownership_conflicts(plan, index), bundle)
            run.directory.save_plan(plan)
        with addon.edit_result() as result:
            result.skip_reason = find_failed_dependency(addon) if addon.intent is Intent.SYNC else None
            _record_plan(addon, plan, result)
        has_work = _has_work(addon, plan, bundle) if plan and bundle else _is_status_outdated(addon)
        if result.skip_reason:
            queue.skipped[addon.name] = result.skip_reason
        elif has_work or (addon.intent is Intent.SYNC and addon.resource.status.uninstall):
            queue.to_reconcile.append(addon.name)

    for addon in map(run.get_addon, info.select(Intent.ORPHAN)):
        with addon.edit_result() as result:
            _record_removal(addon, result)
        if result.pending or _is_status_outdated(addon):
            queue.to_reconcile.append(addon.name)

    # Uninstalls come last, after the add-ons that depend on an uninstalled add-on or take over its objects.
    queue.to_reconcile.sort(key=lambda name: info.intents[name] is Intent.UNINSTALL)
    return queue


def get_suspend_reason(addon: AddonContext) -> Reason:
    """Return the reason of a suspended add-on: the pause annotation, a storm, or else the definition."""
    if pause := addon.resource.pause:
        return pause.describe(datetime.now(UTC))
    return Reason(Code.WAITING_FOR_STORM if addon.is_waiting_for_storm else Code.SUSPENDED)


def _record_plan(addon: AddonContext, plan: Plan | None, result: AddonResult) -> None:
    """Set the phase if the plan already determines it. For all other plans, the reconcile steps set the phase."""
    if plan:
        result.update_from_plan(plan)
    if addon.is_suspended:
        result.preview_error, result.pending = result.error, False
        result.set_reason("Suspended", get_suspend_reason(addon))
    elif plan is None:
        if not result.error:
            result.set_reason("Error", PlanError("no plan exists"))
    elif plan.gate.reason:
        result.set_reason("" if _is_inconclusive(plan) else GATE_PHASES[plan.gate.name], plan.gate.reason)
    elif plan.skipped_reason:
        result.set_reason("Error", plan.skipped_reason)


def _record_removal(addon: AddonContext, result: AddonResult) -> None:
    """Set the result of an add-on whose definition was removed without an uninstall request."""
    hash_key, resource = addon.connection.hash_key, addon.resource
    if resource.paused:
        # Deleting the Addon resource would end the pause.
        result.set_reason("Suspended", get_suspend_reason(addon))
        return
    unreviewed = check_orphan_review(hash_key, resource, addon.directory.expected_plan)
    result.set_reason("Error" if unreviewed else "Pending", unreviewed or Reason(Code.DEFINITION_REMOVED))
    result.pending, result.digest = True, compute_orphan_digest(hash_key, resource)


def _is_inconclusive(plan: Plan) -> bool:
    """Return True if the preflight gate stops the plan only because some objects could not be checked."""
    if plan.gate.name != "preflight" or plan.missing_permissions.is_error:
        return False
    return all(item.verdict == "unknown" for item in plan.blocking_items)


def _has_work(addon: AddonContext, plan: Plan, bundle: Bundle) -> bool:
    is_preview_outdated = addon.resource.status.preview.get("digest") != plan.digest
    if addon.is_suspended:
        return addon.resource.exists and (is_preview_outdated or _is_status_outdated(addon))
    if plan.gate.name == "preflight":
        # A sync checks again under the lock, so that a brief webhook outage does not skip the dependents.
        return not (_is_inconclusive(plan) and addon.info.check_mode)
    if plan.gate.name:
        return is_preview_outdated or _is_status_outdated(addon)
    return (
        plan.pending or not _is_recorded_as_synced(addon.resource, plan, bundle) or should_save_applied_revision(addon)
    )


def _is_recorded_as_synced(resource: AddonResource, plan: Plan, bundle: Bundle) -> bool:
    status = resource.status
    return (
        status.phase == "Synced"
        and status.operation is None
        and status.get_condition_status("Healthy") == "True"
        and status.observed_generation == resource.generation
        and not (status.history and status.history[0].get("outcome") == OUTCOME_STARTED)
        and (status.applied_hash, status.render_key) == (bundle.digest, bundle.render_key)
        and build_next_inventory(resource.inventory, plan) == resource.inventory
    )


def _is_status_outdated(addon: AddonContext) -> bool:
    resource, result = addon.resource, addon.load_result()
    current = (resource.phase, resource.status.message)
    return resource.exists and current != (result.phase, result.message[:MAX_MESSAGE_LENGTH])
