"""Runs the test hooks of an add-on, as ``helm test`` does. No sync ever does, and their outcome changes no phase."""

from __future__ import annotations

from ...addon.plan import Plan
from ...common.errors import PlanError
from ...common.text import counted
from ..hooks.runner import run_hooks
from ..plan.hooks import plan_hooks
from ..run.context import Progress, Session, failure_kept
from ..run.lock import take_lock
from .prepare import render
from .queue import suspension
from .reconcile import release


def plan_tests(session: Session, name: str, progress: Progress) -> Plan:
    """A plan of nothing but the tests, kept in the run directory; an add-on that rests has none due.

    :raises PlanError: when it has tests, and the cluster does not run what they were written for.
    """
    bundle = render(session, name, progress)
    record, outcome = session.record(name), session.directory.outcome(name)
    made = Plan(name, bundle.digest, record.resource_version, session.info.comparable)
    with failure_kept(session, name):
        if session.rests(name):
            outcome.message = f"not tested: {suspension(record)}"
        else:
            made.hooks = plan_hooks(session, bundle, "test")
            outcome.message = f"has {counted(len(made.hooks.due), 'test hook')}"
        if made.hooks.due and not record.has_applied(bundle):
            raise PlanError(
                "is not tested, since the cluster does not run what this commit renders",
                hint="sync it first, or name the commit that runs in addon_revision",
            )
        if made.refusing:
            raise PlanError(made.refusing[0].reason, subject=str(made.refusing[0].key))
    session.directory.save_outcome(outcome)
    session.directory.save_plan(made)
    return made


def run_tests(session: Session, name: str, progress: Progress) -> None:
    """Carry out the plan of ``plan_tests``, under the add-on's lock. :raises HookError: at the first that fails."""
    try:
        with failure_kept(session, name):
            take_lock(session, name, progress)
        run_hooks(session, name, "test", progress)
    finally:
        release(session, name)
    outcome = session.directory.outcome(name)
    outcome.message = "its tests passed"
    session.directory.save_outcome(outcome)
