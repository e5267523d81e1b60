"""Build this run's entry in the history of an Addon resource."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from ...addon.operation import OUTCOME_STARTED, HistoryEntry, add_history_entry, mark_interrupted
from ...addon.plan import Plan
from ...addon.result import AddonResult
from ...common.codec import now_timestamp
from ...common.text import sanitize_line, truncate
from ...k8s.api.discovery import get_current_user
from .context import AddonContext

_CALLER_FILE = "caller.json"
_MAX_TEXT_LENGTH = 300


def cache_caller_identity(addon: AddonContext) -> None:
    """Ask the API server for the caller's user name, once per run."""
    if addon.directory.read_json(_CALLER_FILE) is None:
        addon.directory.write_json(_CALLER_FILE, get_current_user(addon.connection.caller_client))


def build_history_at_start(addon: AddonContext, plan: Plan) -> list[HistoryEntry]:
    """Return the history to write before the first change."""
    return add_history_entry(list(addon.resource.status.history), _build_entry(addon, plan, OUTCOME_STARTED))


def build_history_at_end(
    addon: AddonContext, plan: Plan | None, result: AddonResult, *, status_changed: bool
) -> list[HistoryEntry]:
    """Return the history for the final status. A run that changed nothing and has nothing new to report adds no entry.

    `status_changed` is True if the phase, the message or the applied digest changes.
    """
    history = list(addon.resource.status.history)
    last = history[0] if history else {}
    entry = _build_entry(addon, plan, result.phase)
    if result.phase == "Synced":
        # Objects that an earlier run applied are ready now, or the source changed without changing an object.
        is_new = (last.get("outcome"), last.get("digest")) != ("Synced", entry["digest"])
        is_notable = is_new and (status_changed or bool(last))
    else:
        is_notable = result.phase == "Error" and status_changed
    if not (is_notable or result.changed or last.get("run") == entry["run"]):
        return mark_interrupted(history)
    message = {"message": truncate(result.message, _MAX_TEXT_LENGTH)} if result.message else {}
    return add_history_entry(history, entry | _count_changes(result) | message)


def build_history_after_uninstall(addon: AddonContext, plan: Plan, result: AddonResult) -> Sequence[HistoryEntry]:
    """Return the history for the tombstone, from which a later install continues."""
    history = addon.resource.status.history
    if history and history[0].get("outcome") == "Uninstalled":
        return history
    return add_history_entry(list(history), _build_entry(addon, plan, "Uninstalled") | _count_changes(result))


def _count_changes(result: AddonResult) -> HistoryEntry:
    changes = Counter([*(applied.action for applied in result.applied), *("prune" for _ in result.pruned)])
    changes.update("hook" for run in result.hooks if run.outcome == "Succeeded")
    return {"changes": dict(changes)} if changes else {}


def _build_entry(addon: AddonContext, plan: Plan | None, outcome: str) -> HistoryEntry:
    info, bundle = addon.info, addon.bundle
    entry = {
        "time": now_timestamp(),
        "outcome": outcome,
        "revision": bundle.revision if bundle else "",
        "commit": info.commit,
        "digest": bundle.digest if bundle else "",
        "run": info.run_id,
        "user": addon.directory.read_json(_CALLER_FILE) or "",
        "startedBy": truncate(sanitize_line(info.options.started_by or f"{info.user}@{info.host}"), _MAX_TEXT_LENGTH),
    }
    if plan and plan.gate.approval and not plan.gate.name:
        entry["approved"] = plan.gate.approval.digest
    return entry
