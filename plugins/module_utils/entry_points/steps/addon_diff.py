"""The entry point of `addon_diff`."""

from __future__ import annotations

from typing import Any

from ...addon.plan import Plan, group_by_layer
from ...engine.report.ansible_diff import build_ansible_diff, format_diff_lines
from ...engine.report.model import format_warnings, get_reportable_items
from ...engine.run.context import AddonContext
from ...engine.sync.prepare import plan_addon
from ..base import Invocation, Parameters, Result, run_step
from ..options import STEP_SPEC

ARGUMENT_SPEC = STEP_SPEC

RETURNS = (
    *("path", "counts", "pending", "comparable", "digest", "gate", "gate_reason", "gate_message", "replanned"),
    *("layers", "hooks", "pre_event", "post_event", "diff"),
)

_MAX_WARNINGS = 20
_MAX_LAYERS = 50
_MAX_NAMES_PER_LAYER = 10


def call(parameters: Parameters, invocation: Invocation) -> Result:
    """Plan an add-on against the live cluster."""

    def step(addon: AddonContext) -> Result:
        plan = plan_addon(addon)
        items = get_reportable_items(plan) if invocation.diff_mode else []
        # Ansible prints the diff only for a changed task, so changes that a gate or a pause stops go into the report.
        is_gated = not invocation.check_mode and addon.load_result().locked and plan.gate.name not in ("", "preflight")
        report = format_diff_lines(items) if is_gated or addon.is_suspended else []
        if report and addon.is_suspended:
            report.insert(0, f"{addon.name}: these changes are not applied while the add-on is suspended or paused")
        return Result(
            changed=invocation.check_mode and plan.pending and not addon.is_suspended,
            values={
                "path": str(addon.directory.path / "plan" / f"{addon.name}.json"),
                "counts": plan.count_by_action(),
                "pending": plan.pending,
                "comparable": addon.info.comparable,
                "digest": plan.digest,
                "gate": plan.gate.name,
                "gate_reason": plan.gate.reason.code.value if plan.gate.reason else "",
                "gate_message": str(plan.gate.reason or ""),
                "replanned": plan.replan_cause,
                "layers": _list_layers(plan),
                "hooks": [{"name": str(hook.key), "event": hook.origin.event} for hook in plan.hooks.pending],
                "pre_event": plan.hooks.find_event("pre"),
                "post_event": plan.hooks.find_event("post"),
            },
            diff=build_ansible_diff(items) if invocation.check_mode else [],
            report=report,
            warnings=[*format_warnings(plan.items, _MAX_WARNINGS), *plan.hooks.warnings],
        )

    return run_step(parameters, invocation, step)


def _list_layers(plan: Plan) -> list[dict[str, Any]]:
    return [
        {"layer": number, "count": len(keys), "objects": [str(key) for key in keys[:_MAX_NAMES_PER_LAYER]]}
        for number, keys in list(group_by_layer(plan.items).items())[:_MAX_LAYERS]
    ]
