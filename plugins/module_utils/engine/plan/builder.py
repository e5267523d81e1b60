"""Build a plan by running a fixed list of passes. Each pass returns a new plan and writes nothing to the cluster."""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace

from ...addon.plan import Plan, PlanItem
from ...common.codec import short_hash
from ...k8s.manifest.objects import ObjectKey
from ..render.generated import replace_generated_values
from .hooks import plan_hooks
from .inputs import PlanRequest
from .objects import plan_objects
from .prune import plan_stale_objects
from .recreate import skip_dependents

# The applier needs these fields of an item exactly as they are. They are not displayed, or contain no secret values.
_UNREDACTED_FIELDS = frozenset({
    "action", "applied_state", "blockers", "diff", "input_digests", "kept_state", "live", "manager",
    "migrated_managers", "origin", "propagation_policy", "repairs", "request", "verdict", "version",
})  # fmt: skip


def _assign_layers(plan: Plan, request: PlanRequest) -> Plan:
    layers = request.graph.assign_layers(item.key for item in plan.items if item.is_managed)
    warnings = request.graph.warnings
    return plan.map_items(lambda item: replace(item, layer=layers.get(item.key, 0)).warn(*warnings.get(item.key, [])))


def _attach_diffs(plan: Plan, request: PlanRequest) -> Plan:
    return request.diffs.attach_diffs(plan, request.redactor)


def redact_messages(plan: Plan, request: PlanRequest) -> Plan:
    """Redact the reasons, warnings and field paths of all items and hooks."""
    items, hooks = request.redactor.redact([plan.items, plan.hooks.pending], keep=_UNREDACTED_FIELDS)
    return replace(plan, items=items, hooks=replace(plan.hooks, pending=hooks))


def _add_input_digests(plan: Plan, request: PlanRequest) -> Plan:
    """Hash each input separately, so that a rejected approval can name the input that changed."""
    sources = {
        source.key: replace_generated_values(source.manifest, source.second_render) for source in request.bundle.objects
    }
    entries = request.resource.inventory.entries

    def add_digests(item: PlanItem) -> PlanItem:
        entry = entries.get(item.key)
        inputs = {
            "source": sources.get(item.key),
            "inventory": entry and entry.uid,
            "live": [item.live.uid, item.live.fingerprint],
        }
        return replace(
            item, input_digests={name: short_hash(request.hash_key, value) for name, value in inputs.items()}
        )

    return plan.map_items(add_digests)


_OBJECT_PASSES: tuple[Callable[[Plan, PlanRequest], Plan], ...] = (
    plan_objects,
    skip_dependents,
    _assign_layers,
    plan_stale_objects,
    _attach_diffs,
)


def build_plan(request: PlanRequest) -> Plan:
    """Compare the bundle with the cluster. The failure of one object becomes that object's verdict.

    Raises:
        ClusterError: The API server is unusable.
    """
    return _run_passes(request, plan_hooks)


def rebuild_plan_after_hooks(request: PlanRequest, previous: Plan, applied: Collection[ObjectKey]) -> Plan:
    """Build the plan again, but keep the previous plan's hooks and the items that this run has already applied."""

    def keep_applied_items(plan: Plan, _request: PlanRequest) -> Plan:
        done = {item.key: item for item in previous.items if item.key in applied}
        return replace(plan.map_items(lambda item: done.get(item.key, item)), hooks=previous.hooks)

    return _run_passes(request, keep_applied_items)


def _run_passes(request: PlanRequest, hook_pass: Callable[[Plan, PlanRequest], Plan]) -> Plan:
    plan = Plan(request.name, request.bundle.digest, request.resource.resource_version)
    for run_pass in (*_OBJECT_PASSES, hook_pass, redact_messages, _add_input_digests):
        plan = run_pass(plan, request)
    return plan
