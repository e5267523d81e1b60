"""Whether somebody agreed to a plan: by the review that the run expects, and by a sync request on the record.

Both name a digest. It fits the plan that has it, and a later one that does nothing more: one made anew under the lock,
and the rest of a sync that began with that digest and did not end.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ...addon.operation import Approval
from ...addon.plan import Plan
from ...addon.reviewed_plan import Expectation, moved
from ...common.errors import PlanError
from ...common.text import listed
from ..plan.digest import digest_of_drop
from ..run.context import Session
from ..run.workspace import RunDirectory, RunInfo
from .effects import approval_of, beyond

_NAMED = 5
_REVIEW_AGAIN = "Nothing was done: review it again"


@dataclass(frozen=True, slots=True)
class Consent:
    """Why a plan is not the reviewed one, and why it waits for a sync request; each is empty where that is not so."""

    unreviewed: str
    unrequested: str


def expect(directory: RunDirectory, info: RunInfo, expectation: Expectation) -> None:
    """Bind a run to a review. :raises PlanError: in a preview whose digests mean nothing."""
    if not info.comparable:
        raise PlanError(
            "this preview does not have the cluster's key, so it can't be compared with the review",
            hint="run it after the bootstrap, with the rights of a previewer",
        )
    absent = expectation.addons.keys() - {"", *info.order, *info.removed, *info.protected}
    if absent and not info.options.only:
        info.warnings.append(f"reviewed, but no add-on of this run: {listed(sorted(absent), _NAMED)}")
    directory.save_expectation(expectation)


def seek_consent(session: Session, plan: Plan, *, manual: bool) -> Consent:
    """Judge a plan, and note in it the approval and the request that it is carried out under."""
    plan.sync_request = _request_at_work(session, plan.name) or session.record(plan.name).sync_request
    plan.approval = None
    unreviewed = _unreviewed(session, plan)
    return Consent(unreviewed, _unrequested(session, plan) if manual and plan.acts else "")


def unreviewed_drop(session: Session, name: str) -> str:
    """Why the record of an add-on that left git may not be dropped by this run; empty when it may."""
    if session.expectation is None:
        return ""
    expected = session.expectation.of(name)
    if expected and expected.digest == digest_of_drop(session.key, session.record(name)):
        return ""
    return f"its definition left git, and the review does not cover that its record is dropped. {_REVIEW_AGAIN}"


def _unreviewed(session: Session, plan: Plan) -> str:
    if session.expectation is None:
        return ""
    expected = session.expectation.of(plan.name)
    if not plan.acts and not (expected and expected.pending):
        return ""
    if expected is None:
        doing = _excess(session, plan, Approval())
        return f"was not reviewed, and would {doing}. Review it, or leave it out with addon_only"
    if approval := _approval(session, plan, expected.digest):
        plan.approval = approval
        more = _excess(session, plan, approval)
        return f"would now {more}, which the review does not cover. Review it again" if more else ""
    if objects := moved(expected, plan):
        return f"moved since the review: {listed(objects, _NAMED)}. {_REVIEW_AGAIN}"
    doing = f", and it would {_excess(session, plan, Approval())}" if plan.acts else ""
    return f"moved since the review: its digest is {plan.digest}, not {expected.digest}{doing}. {_REVIEW_AGAIN}"


def _unrequested(session: Session, plan: Plan) -> str:
    record = session.record(plan.name)
    ask = f"ansible-playbook rendimiento.addons.request_sync -e addon_expect_digest={plan.name}:{plan.digest}"
    if not record.sync_requested:
        return f"changes wait until spec.syncRequest is raised: {ask}"
    # A request without a digest is for what its first sync finds, and not for whatever comes after that one failed.
    resumed = record.approval.request == plan.sync_request
    asked = "" if _request_at_work(session, plan.name) else record.approved_digest
    digest = asked or (record.approval.digest if resumed else "")
    approval = _approval(session, plan, digest) if digest else plan.approval or approval_of(session.key, plan)
    if approval is None:
        return f"moved since a sync was requested for digest {digest}. Review it again, then: {ask}"
    if more := _excess(session, plan, approval):
        return f"would now {more}, which the sync request does not cover. Review it again, then: {ask}"
    plan.approval = replace(approval, request=plan.sync_request)
    return ""


def _request_at_work(session: Session, name: str) -> int:
    """The request under which this run has begun to write, 0 for none: one that comes later is for the next sync."""
    return session.record(name).approval.request if session.directory.outcome(name).inventory_ahead else 0


def _approval(session: Session, plan: Plan, digest: str) -> Approval | None:
    """What the plan with this digest allowed, if it is this plan or one that this one goes on from."""
    if digest == plan.digest:
        return approval_of(session.key, plan)
    record = session.record(plan.name)
    begun, at_its_end = record.approval, record.uninstall_stage == "done" if plan.uninstall else not plan.acts
    if digest == begun.digest and (begun.source == plan.bundle_digest or at_its_end):
        return begun
    return plan.first if plan.first and plan.first.digest == digest else None


def _excess(session: Session, plan: Plan, approval: Approval) -> str:
    if session.directory.outcome(plan.name).hooks and plan.bundle_digest == approval.source:
        # Approved hooks may delete a workload, or scale it down, for the apply to restore. To stop here is an outage.
        plan = replace(plan, items=plan.with_action("prune", "replace"))
    return listed(beyond(session.key, plan, approval), _NAMED)
