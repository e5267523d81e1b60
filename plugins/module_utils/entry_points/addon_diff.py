"""``addon_diff``: what applying the bundle would do to the live cluster."""

from __future__ import annotations

from typing import Any

from ..addon.plan import Plan, layers_of
from ..engine.report.model import told_items, warning_lines
from ..engine.run.context import open_session
from ..engine.sync.prepare import plan
from .base import Invocation, Parameters, Result, diff_lines, diff_of
from .options import STEP_SPEC

ARGUMENT_SPEC = STEP_SPEC

_WARNINGS = 20
_LAYERS = 50
_NAMES = 10

RETURNS = (
    "path",
    "counts",
    "pending",
    "comparable",
    "digest",
    "gate",
    "gate_reason",
    "replanned",
    "layers",
    "hooks",
    "pre_event",
    "post_event",
    "diff",
)


def call(parameters: Parameters, invocation: Invocation) -> Result:
    session, name = open_session(parameters["run"]), parameters["name"]
    made = plan(session, name, invocation.progress)
    told = told_items(made)
    held = session.directory.outcome(name).locked and made.gate not in ("", "refused")
    return Result(
        changed=invocation.check and made.pending and not session.rests(name),
        values={
            "path": str(session.directory.path / "plan" / f"{name}.json"),
            "counts": made.counts(),
            "pending": made.pending,
            "comparable": made.comparable,
            "digest": made.digest,
            "gate": made.gate,
            "gate_reason": made.gate_reason,
            "replanned": made.replan_reason,
            "layers": _layers(made),
            "hooks": [{"name": str(hook.key), "event": hook.event} for hook in made.hooks.due],
            "pre_event": made.hooks.event("pre"),
            "post_event": made.hooks.event("post"),
        },
        diff=diff_of(told) if invocation.check and invocation.diff else [],
        # Ansible prints a task's diff only when it changed something; what a gate holds must be seen all the same.
        report=diff_lines(told) if held and invocation.diff and not invocation.check else [],
        warnings=[*warning_lines(made.items, _WARNINGS), *made.hooks.warnings],
    )


def _layers(made: Plan) -> list[dict[str, Any]]:
    layers = list(layers_of(made.items).items())[:_LAYERS]
    return [
        {"layer": number, "count": len(keys), "objects": [str(key) for key in keys[:_NAMES]]} for number, keys in layers
    ]
