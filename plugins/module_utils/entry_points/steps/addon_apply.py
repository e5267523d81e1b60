"""The entry point of `addon_apply`."""

from __future__ import annotations

from ...addon.plan import count_actions
from ...engine.apply.applier import apply, list_pending_items
from ...engine.report.ansible_diff import build_ansible_diff
from ...engine.run.context import AddonContext
from ..base import Invocation, Parameters, Result, run_step
from ..options import STEP_SPEC

ARGUMENT_SPEC = {**STEP_SPEC, "stage": {"type": "str", "choices": ["prerequisites", "all"], "default": "all"}}

RETURNS = ("counts", "objects", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Apply one stage of an add-on's plan."""

    def step(addon: AddonContext) -> Result:
        if invocation.check_mode:
            items = list_pending_items(addon.require_plan(), addon.load_result(), parameters["stage"])
        else:
            items = apply(addon, parameters["stage"])
        return Result(
            changed=bool(items),
            values={"counts": count_actions(items), "objects": [str(item.key) for item in items]},
            diff=build_ansible_diff(items) if invocation.diff_mode else [],
        )

    return run_step(parameters, invocation, step)
