"""``addon_prune``: deletes what left the source, with proof; what is protected or has a keep policy is reported."""

from __future__ import annotations

from ..engine.prune.pruner import due_deletions, kept_objects, prune
from ..engine.run.context import open_session
from ..engine.run.dependencies import stored_plan
from .base import Invocation, Parameters, Result, diff_of
from .options import STEP_SPEC

ARGUMENT_SPEC = STEP_SPEC

RETURNS = ("deleted", "kept", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    session, name = open_session(parameters["run"]), parameters["name"]
    plan, outcome = stored_plan(session, name), session.directory.outcome(name)
    items = due_deletions(plan, outcome) if invocation.check else prune(session, name, invocation.progress)
    return Result(
        changed=bool(items),
        values={
            "deleted": [str(item.key) for item in items],
            "kept": [{"object": str(item.key), "reason": item.reason} for item in kept_objects(plan, outcome)],
        },
        diff=diff_of(items) if invocation.diff else [],
    )
