"""Build the status that an Addon resource gets at the end of a reconcile."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

from ...addon.operation import Approval
from ...addon.plan import APPLY_ACTIONS, Plan, PlanItem
from ...addon.result import AddonResult
from ...addon.status import MAX_MESSAGE_LENGTH, AddonStatus, Condition
from ...common.codec import now_timestamp
from ...common.errors import ClusterError
from ..drift.fingerprints import refresh_resource_versions
from ..drift.mutators import compute_mutators_hash
from ..plan.inventory import build_next_inventory
from ..prune.pruner import list_prune_candidates
from ..report.model import get_pending_items, select_top_items, truncate_lines
from ..run.context import AddonContext
from ..run.history import build_history_at_end

_MAX_CONDITION_MESSAGE_LENGTH = 200
_MAX_PREVIEW_ITEMS = 100
_MAX_PREVIEW_DIFF_LENGTH = 3000
_MAX_PREVIEW_FIELDS = 10
_MAX_PREVIEW_BYTES = 250_000


def build_final_status(addon: AddonContext, result: AddonResult) -> AddonStatus:
    """Return the new status. Timestamps change only with another field, so that an idle run writes nothing."""
    old, plan, now = addon.resource.status, addon.directory.load_plan(addon.name), now_timestamp()
    status = replace(
        old,
        phase=result.phase or None,
        message=result.message[:MAX_MESSAGE_LENGTH],
        observed_generation=addon.resource.generation,
        conditions=_build_conditions(old, plan, result, now),
    )
    if plan:
        status = _record_plan(addon, status, plan, result)
    changed = (status.phase, status.message, status.applied_hash) != (old.phase, old.message, old.applied_hash)
    status = replace(status, history=build_history_at_end(addon, plan, result, status_changed=changed))
    # The stored status is redacted, so compare it with the redacted form.
    return old if addon.redact(status.to_json()) == old.to_json() else replace(status, last_synced=now)


def _record_plan(addon: AddonContext, status: AddonStatus, plan: Plan, result: AddonResult) -> AddonStatus:
    bundle, is_synced = addon.bundle, result.phase == "Synced"
    status = replace(status, preview={"counts": {}, "digest": ""} if is_synced else _build_preview(plan))
    if result.write_ahead_done or is_synced:
        inventory = build_next_inventory(addon.resource.inventory, plan, result)
        if result.applied:
            inventory = refresh_resource_versions(addon.cluster, addon.connection.hash_key, inventory, result)
        status = replace(status, objects=inventory.to_status())
    if is_synced and bundle:
        # A chart can render differently after its objects exist. Only the first such change is not an upgrade.
        awaits_second_render = bool(status.source_key) and status.applied_hash == plan.bundle_digest
        status = replace(
            status,
            revision=bundle.revision,
            render_key=bundle.render_key,
            applied_hash=bundle.digest,
            source_key=bundle.source_key if plan.hooks.operation or awaits_second_render else "",
            install_key=bundle.install_key if bundle.render_as_install else "",
            operation=None,
            applied_sync_request=plan.gate.sync_request,
            # The approval cannot be used again. Its digest stays, so that repeating the same job succeeds.
            approval=Approval(status.approval.digest),
            adopted=status.adopted or result.count_applied("adopt") > 0,
        )
    return replace(status, mutators_hash=_hash_mutators(addon)) if result.changed else status


def _hash_mutators(addon: AddonContext) -> str:
    try:
        return compute_mutators_hash(addon.cluster.client, addon.cluster.discovery, addon.connection.hash_key) or ""
    except ClusterError:
        return ""


def _build_conditions(old: AddonStatus, plan: Plan | None, result: AddonResult, now: str) -> list[Condition]:
    """Return the Synced, Healthy and Ready conditions, followed by the conditions that other clients set."""
    synced = {"Synced": "True", "Suspended": old.get_condition_status("Synced")}.get(result.phase, "False")
    if result.phase == "Error" and result.healthy is False and _is_fully_applied(plan, result):
        synced = "True"
    healthy = old.get_condition_status("Healthy") if result.healthy is None else str(result.healthy)
    states = {"Synced": synced, "Healthy": healthy, "Ready": str(synced == healthy == "True")}
    previous = {condition["type"]: condition for condition in old.conditions}
    conditions = []
    for kind, state in states.items():
        before = previous.pop(kind, None)
        conditions.append(
            Condition(
                type=kind,
                status=state,
                reason=str(result.code or result.phase),
                message="" if state == "True" else result.message[:_MAX_CONDITION_MESSAGE_LENGTH],
                lastTransitionTime=before.get("lastTransitionTime", now)
                if before and before["status"] == state
                else now,
            )
        )
    return [*conditions, *previous.values()]


def _is_fully_applied(plan: Plan | None, result: AddonResult) -> bool:
    if result.planned_counts.get("blocked"):
        return False
    planned = sum(result.planned_counts.get(action, 0) for action in APPLY_ACTIONS)
    stale = {*result.pruned, *(item.key for item in (list_prune_candidates(plan, result) if plan else []))}
    return len(result.applied) >= planned and stale <= set(result.missing_objects)


def _build_preview(plan: Plan) -> dict[str, Any]:
    """Describe the most important pending changes within the size limits of a status."""
    pending = get_pending_items(plan)
    entries: list[dict[str, Any]] = []
    size = 0
    for entry in map(_build_preview_entry, select_top_items(pending, _MAX_PREVIEW_ITEMS)):
        size += len(json.dumps(entry))
        if size > _MAX_PREVIEW_BYTES:
            break
        entries.append(entry)
    preview = {"counts": plan.count_by_action(), "digest": plan.digest, "items": entries}
    omitted = len(pending) - len(entries)
    return preview | {"truncated": f"{omitted} more objects"} if omitted else preview


def _build_preview_entry(item: PlanItem) -> dict[str, Any]:
    ownership = item.ownership
    fields = {
        "takesOver": [f"{taken.field} from {taken.manager}" for taken in ownership.takeovers],
        "ignoredFields": [f"{ignored.field}: {ignored.reason}" for ignored in ownership.ignored_fields],
        "migratedManagers": ownership.migrated_managers,
        "removedFields": ownership.removed_fields,
        "repairs": [repair.description for repair in ownership.repairs],
    }
    entry = {
        "object": str(item.key),
        "action": item.action_label,
        "verdict": item.verdict,
        "reason": str(item.code or ""),
        "message": item.message[:MAX_MESSAGE_LENGTH],
        **{name: truncate_lines(lines, _MAX_PREVIEW_FIELDS) for name, lines in fields.items()},
        "diff": item.format_diff(max_characters=_MAX_PREVIEW_DIFF_LENGTH),
    }
    return {name: value for name, value in entry.items() if value}
