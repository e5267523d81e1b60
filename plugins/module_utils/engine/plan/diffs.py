"""Collect the live and predicted objects during planning, and compute their diffs afterward.

Diffs must wait until all Secrets have been read, because any object can contain the value of any Secret.
"""

from __future__ import annotations

from dataclasses import replace

from ...addon.plan import Plan, PlanItem
from ...k8s.manifest.objects import Manifest, ObjectKey
from ...k8s.redact.output import OutputRedactor
from ...k8s.ssa.diff import compute_diff


class DiffCollector:
    """The states of each object before and after the sync. Threads may add different objects concurrently."""

    def __init__(self) -> None:
        self._states: dict[ObjectKey, tuple[Manifest | None, Manifest | None]] = {}

    def add(self, key: ObjectKey, before: Manifest | None, after: Manifest | None) -> None:
        """Record a change. None means that the object does not exist."""
        self._states[key] = (before, after)

    def get_states(self, key: ObjectKey) -> tuple[Manifest | None, Manifest | None]:
        """Return the recorded states, or two Nones."""
        return self._states.get(key, (None, None))

    def attach_diffs(self, plan: Plan, redactor: OutputRedactor) -> Plan:
        """Return the plan with a redacted diff on each item that changes."""
        redactor.learn(state for states in self._states.values() for state in states)

        def attach(item: PlanItem) -> PlanItem:
            if item.key not in self._states:
                return item
            diff = compute_diff(*self._states[item.key], redactor.current)
            return replace(item, diff=diff) if diff.changed else item

        return plan.map_items(attach)
