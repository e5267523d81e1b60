"""The entry point of `addon_storm`."""

from __future__ import annotations

import json
from datetime import UTC, datetime
from typing import Any

from ...addon.pause import Pause, format_time, parse_end_time
from ...commands.session import open_session
from ...commands.storm.report import Change, Item, StormReport
from ...commands.storm.selection import Selection
from ...commands.storm.shutdown import ShutdownRequest, shut_down
from ...commands.storm.stages import Deadline
from ...commands.storm.startup import start_up
from ...common.errors import OptionError
from ...common.reasons import Code
from ...common.text import format_count, format_list, sanitize_line
from ...k8s.api.errors import ApiError
from ..base import Invocation, Parameters, Result
from ..options import SESSION_SPEC, parse_session_options

ARGUMENT_SPEC = {
    **SESSION_SPEC,
    "state": {"type": "str", "choices": ["stopped", "started"], "required": True},
    "name": {"type": "list", "elements": "str", "default": []},
    "all": {"type": "bool", "default": False},
    "keep": {"type": "list", "elements": "str", "default": []},
    "workloads": {"type": "list", "elements": "str", "default": []},
    "reason": {"type": "str", "default": "storm"},
    "end_time": {"type": "str", "default": ""},
    "started_by": {"type": "str", "default": ""},
    "timeout": {"type": "int", "default": 600},
    "sync_timeout": {"type": "int", "default": 120},
}

RETURNS = ("safe", "addons", "workloads", "skipped", "failures", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Run a storm shutdown or startup."""
    is_shutdown, check_mode = parameters["state"] == "stopped", invocation.check_mode
    for option in ("timeout", "sync_timeout"):
        if parameters[option] < 0:
            raise OptionError("the timeout is negative", subject=option, hint="set a number of seconds")
    with open_session(parse_session_options(parameters, invocation)) as session:
        # Check mode changes nothing, so it has nothing to wait for.
        deadline = Deadline(session, 0 if check_mode else parameters["timeout"], invocation.on_progress)
        try:
            if is_shutdown:
                report = shut_down(session, _parse_request(parameters, check_mode), deadline)
            else:
                report = start_up(session, deadline, check_mode)
        except ApiError as denial:
            if denial.is_forbidden and not parameters["impersonate"]:
                denial.hint = "grant the permission. If you have the platform role, set addon_impersonate instead"
            raise
    lines, error = (_summarize_shutdown if is_shutdown else _summarize_startup)(report, check_mode)
    return Result(
        changed=bool(report.changes) or (bool(report.started) and not (is_shutdown or error)),
        values={
            "safe": is_shutdown and not (check_mode or error),
            "addons": report.addons,
            "workloads": report.workloads,
            "skipped": [_encode_item(item) for item in report.skipped],
            "failures": [_encode_item(item) for item in report.failures],
        },
        diff=[_build_diff(change) for change in report.changes if invocation.diff_mode],
        report=[sanitize_line(str(line)) for line in (*report.skipped, *report.failures, *lines)],
        warnings=report.warnings,
        error=error,
        code=Code.UNSAFE_TO_POWER_OFF if is_shutdown else Code.STARTUP_INCOMPLETE,
    )


def _parse_request(parameters: Parameters, check_mode: bool) -> ShutdownRequest:
    names, keep, workloads = (
        tuple(dict.fromkeys(filter(None, map(str.strip, parameters[option]))))
        for option in ("name", "keep", "workloads")
    )
    now = datetime.now(UTC)
    until = parse_end_time(parameters["end_time"], now)
    pause = Pause(parameters["reason"], parameters["started_by"], format_time(now), until)
    selection = Selection(names, parameters["all"], keep, workloads)
    return ShutdownRequest(selection, pause, parameters["sync_timeout"], check_mode)


def _summarize_shutdown(report: StormReport, check_mode: bool) -> tuple[list[str], str]:
    """Return the last lines of the output, and the error if it is not safe to power off."""
    lines = [f"Continuing the storm that started at {report.started}. Its saved state is kept."] * bool(report.started)
    workloads, addons = _count(report)
    if check_mode:
        lines.append(f"Would pause {addons} and stop {workloads}.")
    if report.failures:
        verdict = "It would not be safe to power off" if check_mode else "NOT safe to power off"
        return lines, f"{verdict} because of {_list_failures(report)}. Fix the errors, then run the shutdown again."
    if not check_mode:
        lines.append(f"Safe to power off: stopped {workloads}. Their pods are gone and their volumes are detached.")
    return lines, ""


def _summarize_startup(report: StormReport, check_mode: bool) -> tuple[list[str], str]:
    """Return the last lines of the output, and the error if the startup is incomplete."""
    if not (report.started or report.changes or report.items):
        return ["No storm is in progress, so there is nothing to restore."], ""
    workloads, addons = _count(report)
    lines = [
        f"Would start {workloads} and resume {addons}." if check_mode else f"Started {workloads}, resumed {addons}."
    ]
    if not report.failures:
        return lines, ""
    is_restored = all(item.outcome.reason and item.outcome.reason.code is Code.NOT_READY for item in report.failures)
    hint = "The storm is over, so check their pods" if is_restored else "Fix the errors, then run the startup again"
    return lines, f"{_list_failures(report)} did not start. {hint}."


def _count(report: StormReport) -> tuple[str, str]:
    return format_count(len(report.workloads), "workload"), format_count(len(report.addons), "add-on")


def _list_failures(report: StormReport) -> str:
    return sanitize_line(format_list([item.workload or f"add-on {item.addon}" for item in report.failures], 3))


def _encode_item(item: Item) -> dict[str, str]:
    reason = item.outcome.reason
    return {
        "addon": item.addon,
        "workload": item.workload,
        "reason": reason.code.value if reason else "",
        "message": str(reason or ""),
    }


def _build_diff(change: Change) -> dict[str, str]:
    def format_value(value: Any) -> str:
        return "" if value is None else f"{change.field}: {json.dumps(value)}\n"

    before, after = format_value(change.before), format_value(change.after)
    return {"before_header": change.subject, "after_header": change.subject, "before": before, "after": after}
