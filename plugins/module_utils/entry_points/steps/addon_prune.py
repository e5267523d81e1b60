"""The entry point of `addon_prune`."""

from __future__ import annotations

from ...engine.prune.pruner import list_kept_objects, list_pending_deletions, prune
from ...engine.report.ansible_diff import build_ansible_diff
from ...engine.run.context import AddonContext
from ..base import Invocation, Parameters, Result, run_step
from ..options import STEP_SPEC

ARGUMENT_SPEC = STEP_SPEC

RETURNS = ("deleted", "kept", "diff")


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Delete the objects that were removed from an add-on's source."""

    def step(addon: AddonContext) -> Result:
        plan, result = addon.require_plan(), addon.load_result()
        items = list_pending_deletions(plan, result) if invocation.check_mode else prune(addon)
        return Result(
            changed=bool(items),
            values={
                "deleted": [str(item.key) for item in items],
                "kept": [
                    {"object": str(kept.key), "reason": kept.reason.code.value, "message": str(kept.reason)}
                    for kept in list_kept_objects(plan, result)
                ],
            },
            diff=build_ansible_diff(items) if invocation.diff_mode else [],
        )

    return run_step(parameters, invocation, step)
