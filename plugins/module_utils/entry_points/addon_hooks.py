"""``addon_hooks``: runs the hooks of one event as Helm does."""

from __future__ import annotations

from typing import get_args

from ..addon.helm_hooks import Event
from ..common.errors import HookError
from ..engine.hooks.runner import run_hooks
from ..engine.run.context import open_session
from ..engine.run.dependencies import stored_plan
from ..engine.sync.helm_test import plan_tests, run_tests
from .base import Invocation, Parameters, Result, diff_of
from .options import STEP_SPEC

ARGUMENT_SPEC = {
    **STEP_SPEC,
    "event": {"type": "str", "required": True, "choices": list(get_args(Event))},
}

RETURNS = ("hooks", "runs", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    session, name, event = open_session(parameters["run"]), parameters["name"], parameters["event"]
    plan = plan_tests(session, name, invocation.progress) if event == "test" else stored_plan(session, name)
    before = session.directory.outcome(name).hooks
    done = {run.key for run in before if (run.event, run.outcome) == (event, "Succeeded") and event != "test"}
    due = [hook for hook in plan.hooks.due if hook.event == event and hook.key not in done]
    failure = ""
    try:
        if not invocation.check and event != "test":
            run_hooks(session, name, event, invocation.progress)
        elif not invocation.check and due:
            run_tests(session, name, invocation.progress)
    except HookError as error:
        # Not left to the caller, whose failure would come without the runs and their logs.
        failure = str(error)
    runs = session.directory.outcome(name).hooks[len(before) :]
    return Result(
        changed=bool(due if invocation.check else runs),
        values={"hooks": [str(hook.key) for hook in due], "runs": [{**run.facts(), "log": run.log} for run in runs]},
        diff=diff_of(due) if invocation.diff and not failure else [],
        report=[f"{name}: log of {line}" for run in runs for line in run.log],
        warnings=[f"{run.key}: {run.message}" for run in runs if run.message and run.outcome == "Succeeded"],
        failure=failure,
    )
