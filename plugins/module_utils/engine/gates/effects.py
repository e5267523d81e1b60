"""Check that a plan does nothing beyond an approved plan.

A plan that is recomputed under the lock, or that continues an interrupted sync, has a different digest from the
approved plan. An approval therefore also stores a keyed hash of each approved change.
"""

from __future__ import annotations

from ...addon.operation import Approval
from ...addon.plan import Plan, PlanItem
from ...common.codec import short_hash


def build_approval(hash_key: bytes, plan: Plan) -> Approval:
    """Return the approval that allows exactly the changes of this plan."""
    effects = {effect for _description, hashes in _list_changes(hash_key, plan) for effect in hashes}
    # A replacement that is interrupted after the deletion continues as a creation.
    effects |= {_hash_creation(hash_key, item) for item in plan.filter_by_action("replace")}
    return Approval(plan.digest, plan.bundle_digest, sorted(effects))


def list_unapproved_changes(hash_key: bytes, plan: Plan, approval: Approval) -> list[str]:
    """Describe the changes that the approval does not allow, such as `prune ConfigMap web/old`."""
    allowed = set(approval.effects)
    return [description for description, hashes in _list_changes(hash_key, plan) if allowed.isdisjoint(hashes)]


def _list_changes(hash_key: bytes, plan: Plan) -> list[tuple[str, list[str]]]:
    """List each change with its hashes. One matching hash is enough to recognize the change."""
    return [
        *([("uninstall", [short_hash(hash_key, "uninstall")])] if plan.uninstall else []),
        *((f"{item.action} {item.key}", _hash_change(hash_key, item)) for item in plan.changes),
        *((f"run {hook.origin.event} hook {hook.key}", [hook.digest]) for hook in plan.hooks.pending),
    ]


def _hash_change(hash_key: bytes, item: PlanItem) -> list[str]:
    if item.action == "create":
        return [_hash_creation(hash_key, item)]
    if item.action == "prune":
        return [short_hash(hash_key, ["prune", item.key.to_json(), item.live.uid])]
    request = [*item.intent, item.input_digests.get("source"), item.live.uid]
    takeovers = sorted([takeover.field, takeover.manager] for takeover in item.ownership.takeovers)
    # An approved change stays approved if either the live object or the resulting diff is unchanged.
    return [
        short_hash(hash_key, [*request, item.live.fingerprint]),
        short_hash(hash_key, [*request, item.diff.patch, takeovers]),
    ]


def _hash_creation(hash_key: bytes, item: PlanItem) -> str:
    return short_hash(hash_key, ["create", item.key.to_json(), item.input_digests.get("source")])
