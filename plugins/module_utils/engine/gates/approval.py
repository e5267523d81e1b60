"""Check a plan against the reviewed plan of the run and against the sync request of a `manualSync` add-on.

A review and a sync request each contain a plan digest. The digest approves the plan that it was computed from, and
any later plan that makes no additional changes.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ...addon.operation import Approval
from ...addon.plan import Plan
from ...addon.resource import AddonResource
from ...addon.result import AddonResult
from ...addon.reviewed_plan import ExpectedPlan, list_changes_since_review
from ...common.codec import keyed_hash
from ...common.reasons import Code, Reason
from ...common.text import format_list
from .effects import build_approval, list_unapproved_changes

_MAX_LISTED = 5


@dataclass(frozen=True, slots=True)
class ApprovalResult:
    """The approval that covers a plan, and the reason if the plan may not be applied."""

    approval: Approval | None = None
    reason: Reason | None = None


@dataclass(frozen=True, slots=True)
class ApprovalCheck:
    """The approval checks for one plan. `result` is the progress of the add-on in this run."""

    plan: Plan
    resource: AddonResource
    result: AddonResult
    hash_key: bytes

    @property
    def sync_request(self) -> int:
        """The sync request that this run completes. A request made after the first write waits for the next run."""
        return self._active_request or self.resource.sync_request

    def check_review(self, reviewed: ExpectedPlan | None) -> ApprovalResult:
        """Check the plan against `addon_expect_plan` or `addon_expect_digest`, if one was given."""
        plan = self.plan
        expected = reviewed.find_addon(plan.name) if reviewed else None
        if reviewed is None or not (plan.has_actions or (expected and expected.pending)):
            return ApprovalResult()
        if expected is None:
            return ApprovalResult(reason=Reason(Code.NOT_REVIEWED, changes=self._describe_unapproved(Approval())))
        if approval := self._find_approval(expected.digest):
            changes = self._describe_unapproved(approval)
            return ApprovalResult(approval, Reason(Code.REVIEW_EXCEEDED, changes=changes) if changes else None)
        changes = format_list(list_changes_since_review(expected, plan), _MAX_LISTED)
        if not changes:
            changes = f"its digest is {plan.digest}, not {expected.digest}"
            changes += f", and it would {self._describe_unapproved(Approval())}" if plan.has_actions else ""
        return ApprovalResult(reason=Reason(Code.PLAN_CHANGED, changes=changes))

    def check_sync_request(self, reviewed: Approval | None) -> ApprovalResult:
        """Check that a sync request approves the plan. `reviewed` is the approval from `check_review`."""
        plan, resource = self.plan, self.resource
        command = {"addon": plan.name, "digest": plan.digest}
        if not resource.sync_requested:
            return ApprovalResult(reviewed, Reason(Code.APPROVAL_REQUIRED, **command))
        # A request without a digest approves only the next plan, not every plan after a failed sync.
        started = resource.status.approval
        digest = "" if self._active_request else resource.approved_digest
        digest = digest or (started.digest if started.request == self.sync_request else "")
        approval = self._find_approval(digest) if digest else reviewed or build_approval(self.hash_key, plan)
        if approval is None:
            return ApprovalResult(reviewed, Reason(Code.APPROVAL_OUTDATED, approved=digest, **command))
        if changes := self._describe_unapproved(approval):
            return ApprovalResult(reviewed, Reason(Code.APPROVAL_EXCEEDED, changes=changes, **command))
        return ApprovalResult(replace(approval, request=self.sync_request))

    @property
    def _active_request(self) -> int:
        return self.resource.status.approval.request if self.result.write_ahead_done else 0

    def _find_approval(self, digest: str) -> Approval | None:
        """Return the approval for a digest that identifies this plan, or an earlier plan that this plan continues."""
        plan, status = self.plan, self.resource.status
        if digest == plan.digest:
            return build_approval(self.hash_key, plan)
        is_finished = status.uninstall == "done" if plan.uninstall else not plan.has_actions
        if digest == status.approval.digest and (status.approval.source == plan.bundle_digest or is_finished):
            return status.approval
        return plan.initial_approval if plan.initial_approval and plan.initial_approval.digest == digest else None

    def _describe_unapproved(self, approval: Approval) -> str:
        plan = self.plan
        if self.result.hooks and plan.bundle_digest == approval.source:
            # An approved hook may scale down a workload that the apply restores. Stopping now would cause an outage.
            plan = replace(plan, items=plan.filter_by_action("prune", "replace"))
        return format_list(list_unapproved_changes(self.hash_key, plan, approval), _MAX_LISTED)


def compute_orphan_digest(hash_key: bytes, resource: AddonResource) -> str:
    """Return the digest that approves deleting the Addon resource of a removed add-on, which has no plan."""
    return keyed_hash(hash_key, ["orphan", resource.uid, sorted(key.to_json() for key in resource.inventory.entries)])


def check_orphan_review(hash_key: bytes, resource: AddonResource, reviewed: ExpectedPlan | None) -> Reason | None:
    """Return a reason if the run has a reviewed plan that does not cover deleting this Addon resource."""
    expected = reviewed.find_addon(resource.name) if reviewed else None
    if reviewed is None or (expected and expected.digest == compute_orphan_digest(hash_key, resource)):
        return None
    return Reason(Code.REVIEW_EXCEEDED, changes="delete the Addon resource of the removed definition")
