"""The entry point of `addon_status`."""

from __future__ import annotations

from ...addon.result import AddonResult
from ...common.errors import AddonError
from ...common.reasons import Code, Reason
from ...engine.report.files import ReportFiles
from ...engine.report.markdown import DEFAULT_PREVIEW_BYTES
from ...engine.report.summary import FAIL_ON_CHOICES, summarize_run
from ...engine.run.context import AddonContext, Run, open_run
from ...engine.run.lock import release_lock
from ...engine.run.workspace import Intent
from ...engine.sync.queue import build_sync_queue
from ...engine.sync.reconcile import ReconcileDecision, begin_reconcile, finish_reconcile, remove_addon_resource
from ..base import Invocation, Parameters, Result, run_step
from ..options import RUN_SPEC

ARGUMENT_SPEC = {
    **RUN_SPEC,
    "state": {"type": "str", "required": True, "choices": ["queue", "begin", "end", "remove", "release", "summary"]},
    "name": {"type": "str"},
    "phase": {"type": "str", "choices": ["Synced", "OutOfSync", "Blocked", "Error", "Suspended"]},
    "reason": {"type": "str", "default": ""},
    "message": {"type": "str", "default": ""},
    "fail_on": {"type": "list", "elements": "str", "choices": list(FAIL_ON_CHOICES), "default": ["Error"]},
    "summary_file": {"type": "path"},
    "preview_file": {"type": "path"},
    "preview_size": {"type": "int", "default": DEFAULT_PREVIEW_BYTES},
    "plan_file": {"type": "path"},
    "keep_run": {"type": "bool", "default": False},
}

REQUIRED_IF = [
    ("state", "begin", ["name"]),
    ("state", "end", ["name", "phase"]),
    ("state", "remove", ["name"]),
    ("state", "release", ["name"]),
]

RETURNS = {
    "queue": ("reconcile", "skip"),
    "begin": ("active", "removed", "uninstall", "suspended", "skip", "reason", "message"),
    **dict.fromkeys(("end", "remove", "release"), ("phase", "reason", "message")),
    "summary": ("addons",),
}

_DEFAULT_CODES = {"Synced": Code.SYNCED, "Suspended": Code.SUSPENDED}


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Run the step that `state` selects."""
    match parameters["state"]:
        case "queue":
            return _queue(open_run(parameters["run"]), invocation.check_mode)
        case "begin":
            return run_step(parameters, invocation, lambda addon: _begin(addon, invocation.check_mode))
        case "remove":
            return run_step(parameters, invocation, lambda addon: _remove(addon, invocation.check_mode))
        case "end" | "release":
            return _finalize(parameters, invocation)
        case _:
            return _summarize(open_run(parameters["run"]), parameters)


def _queue(run: Run, check_mode: bool) -> Result:
    queue = build_sync_queue(run)
    deletes_resource = any(run.directory.load_result(name).pending for name in run.info.select(Intent.ORPHAN))
    return Result(
        # In check mode, no later task reports that an Addon resource would be deleted.
        changed=check_mode and deletes_resource,
        values={
            "reconcile": queue.to_reconcile,
            "skip": {name: _describe_reason(reason) for name, reason in queue.skipped.items()},
        },
    )


def _begin(addon: AddonContext, check_mode: bool) -> Result:
    decision = ReconcileDecision() if check_mode else begin_reconcile(addon)
    paths = {path: decision.path == path for path in ("active", "removed", "uninstall", "suspended", "skip")}
    return Result(values={**paths, **_describe_reason(decision.reason)})


def _remove(addon: AddonContext, check_mode: bool) -> Result:
    if not check_mode:
        remove_addon_resource(addon)
    return Result(changed=True, values=_describe_result(addon.load_result()))


def _finalize(parameters: Parameters, invocation: Invocation) -> Result:
    """Run the `end` or `release` step.

    An error is saved instead of raised, because a failed task in a `rescue` or `always` block stops all later add-ons.
    """

    def step(addon: AddonContext) -> Result:
        if not invocation.check_mode and parameters["state"] == "end":
            finish_reconcile(addon, parameters["phase"], _parse_code(parameters), parameters["message"])
        elif not invocation.check_mode:
            release_lock(addon)
        return Result(values=_describe_result(addon.load_result()))

    try:
        return run_step(parameters, invocation, step)
    except AddonError as error:
        # The error is already redacted, and `edit_result` may be the call that failed.
        directory = open_run(parameters["run"]).directory
        result = directory.load_result(parameters["name"])
        result.set_finalize_error(error)
        directory.save_result(result)
        return Result(values=_describe_result(result))


def _summarize(run: Run, parameters: Parameters) -> Result:
    files = ReportFiles(
        preview_path=parameters["preview_file"] or "",
        preview_max_bytes=parameters["preview_size"],
        plan_path=parameters["plan_file"] or "",
    )
    summary = summarize_run(run, parameters["fail_on"], parameters["summary_file"] or "", parameters["keep_run"], files)
    if summary.error:
        # Ansible prints the whole result of a failed task and ignores its stats.
        return Result(values={"addons": None}, report=summary.table, error=summary.error, code=Code.RUN_FAILED)
    stats = {"addon_summary": summary.addons} | ({"addon_plan": summary.plan_outline} if summary.plan_outline else {})
    return Result(values={"addons": summary.addons}, report=summary.table, stats=stats)


def _parse_code(parameters: Parameters) -> Code:
    # If Ansible itself failed the task, `reason` is empty or contains a message instead of a code.
    try:
        return Code(parameters["reason"])
    except ValueError:
        return _DEFAULT_CODES.get(parameters["phase"], Code.UNEXPECTED_ERROR)


def _describe_reason(reason: Reason | None) -> dict[str, str]:
    return {"reason": reason.code.value if reason else "", "message": str(reason or "")}


def _describe_result(result: AddonResult) -> dict[str, str]:
    return {"phase": result.phase, "reason": result.code.value if result.code else "", "message": result.message}
