"""The last step of a run: build the summary table, write the reports, and decide whether the run failed."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any

from ...addon.helm_hooks import is_job_or_pod
from ...addon.plan import ObjectReason, Plan, count_simulated
from ...addon.result import AddonResult
from ...addon.reviewed_plan import build_plan_outline
from ...common.reasons import Code, Reason
from ...common.text import format_count, format_list, format_table, sanitize_line, truncate
from ..run.context import AddonContext, Run
from ..run.workspace import REMOVED, Intent
from .files import ReportFiles, try_write_file, write_reports
from .model import AddonReport, RunReport, get_pending_items, truncate_lines
from .plan_json import build_plan_json, encode_reason

COUNT_COLUMNS = ("created", "updated", "adopted", "unchanged", "pruned", "kept")
FAIL_ON_CHOICES = ("Error", "Blocked", "OutOfSync", "unknown", "changes", "PauseExpired")

_FAILURE_MESSAGES = {
    "Error": "{addons} failed",
    "Blocked": "{addons} blocked",
    "OutOfSync": "{addons} out of sync",
    "unknown": "{addons} with objects that could not be checked",
    "changes": "{addons} with pending changes",
    "PauseExpired": "{addons} with an expired pause",
    "finalize": "cannot write the status or release the lock of {addons}",
}
_MAX_MESSAGE_WIDTH = 80
_MAX_UNINSTALL_LINES = 50


@dataclass(frozen=True, slots=True)
class Summary:
    """The result of a run.

    Attributes:
        addons: The row of each add-on, as in the summary JSON.
        table: The lines to display: the table and the details below it.
        error: The failure message, or empty if the run succeeded.
        plan_outline: The outline of the plan JSON, if a preview requested that file.
    """

    addons: dict[str, dict[str, Any]]
    table: list[str]
    error: str
    plan_outline: dict[str, Any] | None = None


def summarize_run(run: Run, fail_on: list[str], summary_file: str, keep_run: bool, files: ReportFiles) -> Summary:
    """Summarize all results, write the requested files, and remove the run directory unless `keep_run` is set."""
    info = run.info
    rows, addons = {}, []
    for name in info.select(Intent.SYNC, Intent.REJECT, *REMOVED):
        rows[name], addon = _summarize_addon(run.get_addon(name), detailed=files.is_requested)
        addons.append(addon)
    report = RunReport(
        commit=info.commit,
        server=info.server,
        server_version=info.server_version,
        check_mode=info.check_mode,
        digests_comparable=info.comparable,
        addons=addons,
        definition_errors=info.unnamed_definition_errors,
        warnings=info.warnings,
        context=info.context,
    )
    errors = _list_failures(report, fail_on)
    if summary_file:
        content = {"run": info.run_id, "commit": info.commit, "check": info.check_mode, "addons": rows}
        errors += try_write_file(summary_file, json.dumps(content, indent=2))
    errors += write_reports(report, files)
    if not keep_run:
        run.directory.remove()
    return Summary(
        addons=rows,
        table=_format_summary(report, rows),
        error="; ".join(map(sanitize_line, errors)),
        plan_outline=build_plan_outline(build_plan_json(report)) if files.plan_path and info.check_mode else None,
    )


def _summarize_addon(addon: AddonContext, *, detailed: bool) -> tuple[dict[str, Any], AddonReport]:
    """Return the redacted row and report. Plans and bundles are large, so they are loaded only if needed."""
    result, check_mode = addon.load_result(), addon.info.check_mode
    if addon.intent is Intent.REJECT and not result.phase:
        # A test run has no queue step to set the phase.
        result.set_reason("Error", addon.info.get_rejection(addon.name))
    needs_plan = detailed or addon.intent is Intent.UNINSTALL or (check_mode and result.pending)
    plan = addon.directory.load_plan(addon.name) if needs_plan or result.phase == "Suspended" else None
    pause, now = addon.resource.pause, datetime.now(UTC)
    expiry = pause.describe(now) if pause and pause.is_expired(now) else None
    notes = [_describe_deferred_work(result, plan, addon.intent)] if result.phase == "Suspended" else []
    if expiry and (result.error or result.skip_reason):
        # In all other cases, the message already describes the pause.
        notes.append(str(expiry))
    phase = addon.resource.phase
    if phase == "Suspended" and addon.intent is Intent.SYNC and not addon.is_suspended:
        # The add-on was resumed since the last sync.
        phase = "Pending" if result.pending or result.skip_reason else "Synced"
    row = addon.redact(_build_row(result, plan, phase, check_mode, notes))
    # Sanitize after redacting, because a truncated or joined secret is no longer recognized.
    row["message"] = sanitize_line(row["message"])
    report = AddonReport(
        addon.name, row["phase"], row["reason"], row["message"], result, plan, pause_expired=bool(expiry)
    )
    if detailed and addon.bundle:
        report = replace(report, revision=addon.bundle.revision, warnings=addon.redact(addon.bundle.warnings))
    return row, report


def _describe_deferred_work(result: AddonResult, plan: Plan | None, intent: Intent | None) -> str:
    """Describe the work that a sync would do if the add-on were not suspended or paused."""
    if intent in REMOVED:
        return "the removal waits until the add-on is resumed"
    if result.preview_error:
        return f"cannot preview the changes: {result.preview_error}"
    names = [str(item.key) for item in get_pending_items(plan)] if plan else []
    return f"{format_count(len(names), 'change')} pending: {format_list(names, 2)}" if names else ""


def _build_row(
    result: AddonResult, plan: Plan | None, previous_phase: str, check_mode: bool, notes: Sequence[str]
) -> dict[str, Any]:
    phase = result.phase or ("-" if result.resource_deleted else previous_phase)
    planned = Counter(result.planned_counts)
    counts = planned if check_mode else Counter(applied.action for applied in result.applied)
    code, message = _explain_result(result, plan, phase, check_mode)
    details = [*(_list_highlights(result, plan) if check_mode and result.pending else []), *_list_effects(result, plan)]
    return {
        "phase": phase,
        "created": counts["create"],
        "updated": counts["update"] + counts["replace"],
        "adopted": counts["adopt"],
        "unchanged": planned["unchanged"],
        "pruned": planned["prune"] if check_mode else len(result.pruned),
        "kept": len(result.kept),
        "unknown": result.unknown_count,
        "pending": result.pending,
        "kept_objects": _encode_objects(result.kept),
        "blocked_objects": _encode_objects(result.blocked),
        "hook_runs": [{**hook.to_status(), "log": hook.log} for hook in result.hooks],
        "pod_logs": result.pod_logs,
        "reason": str(code or ""),
        "message": "; ".join(filter(None, [result.finalize_error, message, *notes, *details])),
    }


def _explain_result(result: AddonResult, plan: Plan | None, phase: str, check_mode: bool) -> tuple[Code | None, str]:
    if result.skip_reason:
        return result.skip_reason.code, f"skipped: {result.skip_reason}"
    if result.code:
        return result.code, result.message
    if check_mode and result.pending:
        code = Code.UNINSTALL_PENDING if plan and plan.uninstall else Code.CHANGES_PENDING
        return code, result.message or str(Reason(code))
    return Code.SYNCED if phase == "Synced" else None, result.message


def _encode_objects(entries: Iterable[ObjectReason]) -> list[dict[str, str]]:
    return [{"object": str(entry.key), **encode_reason(entry.reason)} for entry in entries]


def _list_highlights(result: AddonResult, plan: Plan | None) -> list[str]:
    """List the parts of a preview that a reviewer must not miss: deletions, hooks and unverified objects."""
    highlights = []
    if plan:
        for action, verb in (("prune", "deletes"), ("replace", "deletes and recreates")):
            if names := [str(item.key) for item in plan.items if item.action == action]:
                highlights.append(f"{verb} {format_list(names, 2)}")
        events = Counter(hook.origin.event for hook in plan.hooks.pending)
        highlights += [f"runs {format_count(count, f'{event} hook')}" for event, count in events.items()]
        if simulated := count_simulated(plan.items):
            highlights.append(f"{simulated} simulated")
    return [*highlights, f"{result.unknown_count} unknown"] if result.unknown_count else highlights


def _list_effects(result: AddonResult, plan: Plan | None) -> list[str]:
    effects = []
    if result.hooks and not result.error:
        effects.append(f"ran {format_count(len(result.hooks), 'hook')}")
    if result.kept and not result.error and not (plan and plan.uninstall):
        effects.append(f"kept: {format_list(_describe_objects(result.kept), 2)}")
    if result.released:
        effects.append(f"no longer managed: {format_list(_describe_objects(result.released), 2)}")
    return effects


def _describe_objects(entries: Iterable[ObjectReason]) -> list[str]:
    return [f"{entry.key} ({entry.reason})" for entry in entries]


def _format_summary(report: RunReport, rows: dict[str, dict[str, Any]]) -> list[str]:
    lines = _format_rows(rows) if rows else ["no add-ons"]
    for addon in report.addons:
        permissions = addon.result.missing_permissions
        lines += _format_section(f"{addon.name}: pod logs", rows[addon.name]["pod_logs"])
        if permissions.is_error:
            title = f"{addon.name}: missing permissions of {permissions.user}"
            lines += _format_section(title, permissions.format_table())
        if addon.plan:
            lines += _format_uninstall(addon.plan, report.check_mode)
    lines += [*report.definition_errors, *(f"warning: {warning}" for warning in report.warnings)]
    lines = [sanitize_line(line) for line in lines]
    results = [addon.result for addon in report.addons]
    digests = [f"{result.name}:{result.digest}" for result in results if result.pending and result.digest]
    if digests and report.check_mode and report.digests_comparable:
        # Users copy this line, so it is never truncated.
        lines.append(f"To apply exactly this plan: -e addon_expect_digest={','.join(digests)}")
    return lines


def _format_rows(rows: dict[str, dict[str, Any]]) -> list[str]:
    """Format the table, followed by the full text of each truncated message."""
    cells, long_messages = [["add-on", "phase", *COUNT_COLUMNS, "message"]], []
    for name, row in rows.items():
        counts, message = (str(row[column]) for column in COUNT_COLUMNS), row["message"]
        cells.append([name, row["phase"], *counts, truncate(message, _MAX_MESSAGE_WIDTH)])
        if len(message) > _MAX_MESSAGE_WIDTH:
            long_messages.append(f"{name}: {message}")
    return [*format_table(cells, right_aligned=range(2, 2 + len(COUNT_COLUMNS))), *long_messages]


def _format_uninstall(plan: Plan, check_mode: bool) -> list[str]:
    """List the objects that an uninstall leaves behind, because no Addon resource remains to show them."""
    if plan.uninstall is None:
        return []
    groups = (
        [f"delete: {item.key}" for item in plan.filter_by_action("prune") if check_mode],
        [f"keep: {description}" for description in _describe_objects(plan.kept)],
        plan.uninstall.format_lines(),
    )
    lines = [line for group in groups for line in truncate_lines(group, _MAX_UNINSTALL_LINES)]
    if check_mode:
        hooks = [hook for hook in plan.hooks.pending if is_job_or_pod(hook.key)]
        lines += [f"run: {hook.origin.event} hook {hook.key}, which can also delete kept objects" for hook in hooks]
    return _format_section(f"{plan.name}: uninstall{' preview' if check_mode else ''}", lines)


def _format_section(title: str, lines: Sequence[str]) -> list[str]:
    # `sanitize_line` strips indentation, so a bar marks the lines instead.
    return [title, *(f"| {line}" for line in lines)] if lines else []


def _list_failures(report: RunReport, fail_on: list[str]) -> list[str]:
    """Return one message per type of failure, such as `2 add-ons failed: c, d`."""
    failures = {addon.name: _classify_failure(addon, fail_on) for addon in report.addons}
    messages = [
        f"{template.format(addons=format_count(len(names), 'add-on'))}: {', '.join(names)}"
        for failure, template in _FAILURE_MESSAGES.items()
        if (names := [name for name in failures if failures[name] == failure])
    ]
    return [*messages, *report.definition_errors] if "Error" in fail_on else messages


def _classify_failure(addon: AddonReport, fail_on: list[str]) -> str | None:
    result = addon.result
    if result.finalize_error:
        return "finalize"
    outcomes = {result.phase: bool(result.phase), "unknown": result.unknown_count > 0, "changes": result.pending}
    # For a skipped add-on, the failed dependency is reported instead of the outcome.
    conditions = ({} if result.skip_reason else outcomes) | {"PauseExpired": addon.pause_expired}
    return next((name for name, applies in conditions.items() if applies and name in fail_on), None)
