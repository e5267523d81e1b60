"""The entry point of `addon_hooks`."""

from __future__ import annotations

from typing import get_args

from ...addon.helm_hooks import HookEvent
from ...common.errors import HookError
from ...engine.hooks.runner import run_hooks
from ...engine.report.ansible_diff import build_ansible_diff
from ...engine.run.context import AddonContext
from ...engine.sync.helm_test import plan_tests, run_tests
from ..base import Invocation, Parameters, Result, run_step
from ..options import STEP_SPEC

ARGUMENT_SPEC = {**STEP_SPEC, "event": {"type": "str", "required": True, "choices": list(get_args(HookEvent))}}

RETURNS = ("hooks", "runs", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Run an add-on's hooks for one event."""
    return run_step(parameters, invocation, lambda addon: _run_event(addon, parameters["event"], invocation))


def _run_event(addon: AddonContext, event: HookEvent, invocation: Invocation) -> Result:
    plan = plan_tests(addon) if event == "test" else addon.require_plan()
    earlier_runs = addon.load_result().hooks
    done = {run.key for run in earlier_runs if (run.event, run.outcome) == (event, "Succeeded") and event != "test"}
    pending = [hook for hook in plan.hooks.pending if hook.origin.event == event and hook.key not in done]
    error = None
    try:
        if not invocation.check_mode and event != "test":
            run_hooks(addon, event)
        elif not invocation.check_mode and pending:
            run_tests(addon)
    except HookError as exception:
        # The failed task must still return the runs and their logs.
        error = addon.redact_error(exception)
    runs = addon.load_result().hooks[len(earlier_runs) :]
    return Result(
        changed=bool(pending if invocation.check_mode else runs),
        values={
            "hooks": [str(hook.key) for hook in pending],
            "runs": [{**run.to_status(), "log": run.log} for run in runs],
        },
        diff=build_ansible_diff(pending) if invocation.diff_mode and not error else [],
        report=[f"{addon.name}: log of {line}" for run in runs for line in run.log],
        warnings=[f"{run.key}: {run.message}" for run in runs if run.message and run.outcome == "Succeeded"],
        error=str(error or ""),
        code=(error or HookError).code,
    )
