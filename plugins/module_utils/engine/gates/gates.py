"""Gates: the checks that stop a plan before its first write. Gates read only their `GateInput`."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from ...addon.definition import AddonDefinition
from ...addon.plan import Gate, GateResult, Plan, PlanItem
from ...addon.resource import AddonResource
from ...addon.result import AddonResult
from ...addon.reviewed_plan import ExpectedPlan
from ...addon.status import Phase
from ...common.reasons import Code, Reason
from ...common.text import format_list
from .approval import ApprovalCheck

GATE_PHASES: dict[Gate, Phase] = {
    "preflight": "Error",
    "adoption": "Blocked",
    "uninstall": "Blocked",
    "review": "Error",
    "manual-sync": "OutOfSync",
}

_MAX_LISTED = 3


@dataclass(frozen=True, kw_only=True)
class GateInput:
    """The data for the gates of one add-on.

    Attributes:
        result: The progress of the add-on in this run.
        reviewed: The reviewed plan of the run, if there is one.
        unknown_delete_hooks: For an uninstall, the reason why the delete hooks are unknown.
        dependents: For an uninstall, the add-ons that still depend on this add-on when the uninstall starts.
    """

    plan: Plan
    definition: AddonDefinition
    resource: AddonResource
    result: AddonResult
    hash_key: bytes
    reviewed: ExpectedPlan | None = None
    unknown_delete_hooks: str = ""
    dependents: Sequence[str] = ()

    @property
    def unowned(self) -> list[PlanItem]:
        """The objects to adopt. An object with the adopt annotation does not need `adopt: true`."""
        items = [item for item in self.plan.items if item.is_unowned and not item.origin.adoption_requested]
        return [item for item in items if item.action != "unchanged" and (item.is_managed or item.is_skipped)]

    @property
    def untracked(self) -> list[PlanItem]:
        """The objects that have the add-on's label although the Addon resource has no inventory."""
        items = self.plan.items if self.resource.is_new else []
        return [item for item in items if item.live.owner == self.plan.name and not item.origin.adoption_requested]


def evaluate_gates(data: GateInput) -> GateResult:
    """Return the first gate that stops the plan, and the approval under which the plan would be applied."""
    plan = data.plan
    check = ApprovalCheck(plan, data.resource, data.result, data.hash_key)
    review = request = check.check_review(data.reviewed)
    # An uninstall request counts as the approval that manualSync requires.
    if data.definition.manual_sync and plan.has_actions and not plan.uninstall:
        request = check.check_sync_request(review.approval)
    reasons: list[tuple[Gate, Reason | None]] = [
        *((gate, find(data)) for gate, find in (_UNINSTALL_CHECKS if plan.uninstall else _SYNC_CHECKS)),
        ("review", review.reason),
        ("manual-sync", request.reason),
    ]
    stopped: tuple[Gate, Reason | None] = next((pair for pair in reasons if pair[1]), ("", None))
    return GateResult(*stopped, request.approval, check.sync_request)


# Preflight


def _check_permissions(data: GateInput) -> Reason | None:
    if not data.plan.missing_permissions.missing:
        return None
    others = [item for item in data.plan.blocking_items if not item.blockers.forbidden_action]
    also = f". Also, {others[0].key}: {others[0].message}" if others else ""
    return Reason(Code.MISSING_PERMISSIONS, detail=f"{data.plan.missing_permissions.format_message()}{also}")


def _check_objects(data: GateInput) -> Reason | None:
    if not (items := data.plan.blocking_items):
        return None
    more = f" (and {len(items) - 1} more)" if len(items) > 1 else ""
    return Reason(Code.PREFLIGHT_FAILED, object=items[0].key, detail=f"{items[0].message}{more}")


# Adoption


def _check_adopt_enabled(data: GateInput) -> Reason | None:
    if data.definition.adopt or not (items := data.unowned):
        return None
    return Reason(Code.ADOPTION_REQUIRED, objects=_format_keys(items))


def _check_contested_fields(data: GateInput) -> Reason | None:
    conflicts = [
        f"{item.key} ({format_list([f'{taken.field} from {taken.manager}' for taken in fields], _MAX_LISTED)})"
        for item in data.unowned
        if (fields := item.ownership.contested_fields)
    ]
    return Reason(Code.ADOPTION_CONFLICT, fields=format_list(conflicts, _MAX_LISTED)) if conflicts else None


def _check_lost_resource(data: GateInput) -> Reason | None:
    if data.definition.adopt or not (items := data.untracked):
        return None
    stale = [item for item in items if item.action == "keep"]
    details = f". No longer in the source: {_format_keys(stale)}" if stale else ""
    if data.plan.unlisted_kinds:
        details += f". Cannot search these kinds: {format_list(list(data.plan.unlisted_kinds), _MAX_LISTED)}"
    return Reason(Code.ADDON_RESOURCE_LOST, objects=_format_keys(items), details=details)


def _check_recovered_inventory(data: GateInput) -> Reason | None:
    if data.definition.allow_adopt_changes or not (data.plan.unlisted_kinds and data.untracked):
        return None
    return Reason(Code.INVENTORY_INCOMPLETE, kinds=format_list(list(data.plan.unlisted_kinds), _MAX_LISTED))


def _check_adoption_changes_nothing(data: GateInput) -> Reason | None:
    if data.definition.allow_adopt_changes:
        return None
    unowned = data.unowned
    changed = [item for item in data.untracked if item.action in ("update", "replace")]
    changed = changed or [item for item in unowned if item.action != "adopt"]
    if unowned and not changed and not data.resource.was_applied:
        # In the first sync of an adopted add-on, creating an object is a change too.
        changed = data.plan.filter_by_action("create")
    return Reason(Code.ADOPTION_WOULD_CHANGE, objects=_format_keys(changed)) if changed else None


# Uninstall. A partial uninstall is not allowed, because a later run could not finish it without the Addon resource.


def _check_still_requested(data: GateInput) -> Reason | None:
    withdrawn = data.definition.suspend or data.resource.paused or not data.resource.uninstall_request
    return Reason(Code.UNINSTALL_CANCELED) if data.result.locked and withdrawn else None


def _check_dependents(data: GateInput) -> Reason | None:
    return Reason(Code.HAS_DEPENDENTS, addons=format_list(list(data.dependents), 5)) if data.dependents else None


def _check_delete_hooks(data: GateInput) -> Reason | None:
    detail = data.unknown_delete_hooks
    return Reason(Code.DELETE_HOOKS_UNKNOWN, addon=data.plan.name, detail=detail) if detail else None


def _check_kept_objects(data: GateInput) -> Reason | None:
    for item in data.plan.filter_by_action("keep"):
        # A kept object has a propagation policy only if it is kept because of another add-on. An add-on that takes
        # over the object is synced before the uninstall acquires the lock.
        is_claimed = item.propagation_policy and (data.result.locked or item.code is not Code.MOVED_TO_ADDON)
        if is_claimed or item.verdict == "unknown":
            return Reason(Code.UNINSTALL_BLOCKED, object=item.key, detail=item.message)
    return None


def _format_keys(items: Sequence[PlanItem]) -> str:
    return format_list([str(item.key) for item in items], _MAX_LISTED)


_Checks = tuple[tuple[Gate, Callable[[GateInput], Reason | None]], ...]
_PREFLIGHT_CHECKS: _Checks = (("preflight", _check_permissions), ("preflight", _check_objects))
_SYNC_CHECKS: _Checks = (
    *_PREFLIGHT_CHECKS,
    ("adoption", _check_adopt_enabled),
    ("adoption", _check_contested_fields),
    ("adoption", _check_lost_resource),
    ("adoption", _check_recovered_inventory),
    ("adoption", _check_adoption_changes_nothing),
)
_UNINSTALL_CHECKS: _Checks = (
    *_PREFLIGHT_CHECKS,
    ("uninstall", _check_still_requested),
    ("uninstall", _check_dependents),
    ("uninstall", _check_delete_hooks),
    ("uninstall", _check_kept_objects),
)
