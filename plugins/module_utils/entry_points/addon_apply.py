"""``addon_apply``: server-side applies what the plan says differs, then waits until it is ready."""

from __future__ import annotations

from ..addon.plan import count_actions
from ..engine.apply.applier import apply, due_items
from ..engine.run.context import open_session
from ..engine.run.dependencies import stored_plan
from .base import Invocation, Parameters, Result, diff_of
from .options import STEP_SPEC

ARGUMENT_SPEC = {
    **STEP_SPEC,
    "stage": {"type": "str", "choices": ["prerequisites", "all"], "default": "all"},
}

RETURNS = ("counts", "objects", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    session, name, stage = open_session(parameters["run"]), parameters["name"], parameters["stage"]
    if invocation.check:
        items = due_items(stored_plan(session, name), session.directory.outcome(name), stage)
    else:
        items = apply(session, name, stage, invocation.progress)
    return Result(
        changed=bool(items),
        values={"counts": count_actions(items), "objects": [str(item.key) for item in items]},
        diff=diff_of(items) if invocation.diff else [],
    )
