"""Record the intended changes in the status before making them, so that a killed run can be resumed."""

from __future__ import annotations

import json
from dataclasses import replace

from ...addon.bundle import Bundle
from ...addon.operation import Approval
from ...addon.plan import Plan
from ...common.codec import encode
from .context import AddonContext
from .history import build_history_at_start
from .store import check_status_size

APPLIED_STATE_BYTES = 220
"""The growth of an inventory entry when its object is applied: a UID, two versions and two hashes."""


def write_status_ahead(addon: AddonContext, plan: Plan, bundle: Bundle) -> None:
    """Write the combined old and new inventory, the operation, the history entry and the approval, once per run."""
    if addon.load_result().write_ahead_done:
        return
    resource = addon.resource
    inventory = resource.inventory.with_pending(
        [(item.key, item.version) for item in plan.items if item.is_managed],
        {item.key for item in plan.filter_by_action("create", "replace")},
    )
    for item in plan.filter_by_action("keep"):
        if item.key not in inventory:
            inventory.track(item.key, item.version, item.kept_state, item.live.uid)
    objects = inventory.to_status()
    unapplied = sum(entry.applied_state is None for entry in inventory.entries.values())
    check_status_size(addon.name, len(json.dumps(objects)) + unapplied * APPLIED_STATE_BYTES)
    status = replace(
        resource.status,
        objects=objects,
        history=build_history_at_start(addon, plan),
        approval=plan.gate.approval or Approval(),
    )
    if plan.hooks.operation and (bundle.hooks or bundle.install_key or resource.operation):
        # Without the saved operation, an interrupted adoption would look like an interrupted install.
        status = replace(status, operation=encode(resource.resume_or_start_operation(plan.hooks.operation, bundle)))
    addon.update_status(status)
    with addon.edit_result() as result:
        result.write_ahead_done = True
