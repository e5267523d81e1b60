"""Compute the inventory that results from a plan."""

from __future__ import annotations

from dataclasses import replace

from ...addon.inventory import Inventory, InventoryEntry
from ...addon.plan import Plan
from ...addon.result import AddonResult


def build_next_inventory(before: Inventory, plan: Plan, result: AddonResult | None = None) -> Inventory:
    """Return the inventory after a run with this result.

    Without a result, unchanged objects keep their recorded state, so that a run with nothing to do writes nothing.
    """
    inventory = Inventory(dict(before.entries))
    entries, done = inventory.entries, result or AddonResult(plan.name)
    applied = {applied.key: applied.applied_state for applied in done.applied}
    pruned = set(done.pruned)
    for item in plan.items:
        key, entry = item.key, entries.get(item.key)
        not_created = result is not None and item.action == "create" and key not in applied
        if item.origin.auto_created and (not item.is_managed or not_created):
            # Another client created the namespace, before or during this run.
            entries.pop(key, None)
        elif item.action == "keep":
            inventory.track(key, item.version, item.kept_state, item.live.uid)
        elif item.action == "prune":
            if entry and key in pruned:
                entries[key] = replace(entry, state="pruning")
        elif key in applied:
            entries[key] = InventoryEntry(key, item.version, "applied", applied[key])
        elif item.action == "unchanged" and item.is_managed:
            recorded = entry.applied_state if entry and not result else None
            # An object restored from a backup has a new UID. With the old UID recorded, it could never be pruned.
            same_uid = recorded and (item.applied_state is None or item.applied_state.uid == recorded.uid)
            entries[key] = InventoryEntry(key, item.version, "applied", recorded if same_uid else item.applied_state)
    for key in done.completed_jobs:
        if (entry := entries.get(key)) and entry.applied_state:
            entries[key] = replace(entry, applied_state=replace(entry.applied_state, completed=True))
    for key in (*plan.missing_objects, *done.missing_objects):
        entries.pop(key, None)
    return inventory
