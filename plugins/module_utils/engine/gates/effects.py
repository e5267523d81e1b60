"""Whether a plan does nothing that an approved one did not.

That is asked of a plan that is made anew under the lock, and of what a failed or killed sync left to do. Their digests
are others than the approved one: part of the work is done, or a dependency has changed the cluster.
"""

from __future__ import annotations

from ...addon.operation import Approval
from ...addon.plan import Plan, PlanItem
from ..plan.digest import intent_of, short_hash


def approval_of(key: bytes, plan: Plan) -> Approval:
    """What somebody allows who agrees to this plan."""
    effects = {effect for _words, alike in _doings(key, plan) for effect in alike}
    # A replacement that is interrupted after the deletion is finished by a creation.
    effects |= {_creation(key, item) for item in plan.with_action("replace")}
    return Approval(plan.digest, plan.bundle_digest, sorted(effects))


def beyond(key: bytes, plan: Plan, approval: Approval) -> list[str]:
    """What the plan does and the approval does not allow, such as ``prune ConfigMap web/old``."""
    allowed = set(approval.effects)
    return [words for words, alike in _doings(key, plan) if allowed.isdisjoint(alike)]


def _doings(key: bytes, plan: Plan) -> list[tuple[str, list[str]]]:
    """All that a plan does: in words, and as hashes of which one is enough to know it again."""
    changes = [(f"{item.action} {item.key}", _effects(key, item)) for item in plan.changes]
    if plan.uninstall:
        changes.insert(0, ("be uninstalled", [short_hash(key, "uninstall")]))
    return changes + [(f"run {hook.event} hook {hook.key}", [hook.digest]) for hook in plan.hooks.due]


def _effects(key: bytes, item: PlanItem) -> list[str]:
    if item.action == "create":
        return [_creation(key, item)]
    if item.action == "prune":
        return [short_hash(key, ["prune", item.key.to_json(), item.uid])]
    sent = [*intent_of(item), item.inputs.get("source"), item.uid]
    taken = sorted([one.field, one.manager] for one in item.takes_over)
    # The same is sent to the same live object; or to one that moved elsewhere, so that the same comes of it.
    return [short_hash(key, [*sent, item.fingerprint]), short_hash(key, [*sent, item.patch, taken])]


def _creation(key: bytes, item: PlanItem) -> str:
    return short_hash(key, ["create", item.key.to_json(), item.inputs.get("source")])
