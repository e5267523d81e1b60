"""The frame around converging one add-on: take its lock, write down how it ended, give the lock back.

``end`` and ``release`` never fail: a failure in a ``rescue`` or ``always`` would take every later add-on with it. What
they could not write is kept in the outcome, where the summary finds it and fails the run.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from ...addon.resource import Record
from ...addon.result import Outcome, Phase
from ...common.errors import AddonError, ClusterError, DefinitionError, PlanError
from ...k8s.api.client import delete_options
from ...k8s.api.errors import ApiError
from ..gates.approval import unreviewed_drop
from ..gates.sync_request import forget_approved_digest
from ..run.context import Progress, Session
from ..run.dependencies import failed_dependency
from ..run.history import learn_caller
from ..run.lock import held, lock_of, take_lock
from ..run.state_secrets import bury, clear_tombstone, read_tombstone
from ..run.store import COLLECTION, read_record, write_status
from ..uninstall.lifecycle import begin_uninstall, call_off_uninstall, finish_uninstall
from .queue import suspension
from .status import status_after


@dataclass(frozen=True, slots=True)
class Beginning:
    """Facts that decide how an add-on goes on; exactly one of these is true, or ``active`` is."""

    removed: bool = False
    uninstall: bool = False
    suspended: bool = False
    skipped: bool = False
    reason: str = ""

    @property
    def active(self) -> bool:
        return not (self.removed or self.uninstall or self.suspended or self.skipped)


def begin(session: Session, name: str, progress: Progress) -> Beginning:
    """Take the lock and read the record again.

    :raises LockError: when another run works on the add-on. :raises DefinitionError: when its file is invalid.
    """
    info, directory = session.info, session.directory
    outcome = directory.outcome(name)
    if name in info.order:
        outcome.skipped = failed_dependency(session, name)
        if outcome.skipped:
            directory.save_outcome(outcome)
            return Beginning(skipped=True, reason=outcome.skipped)
    take_lock(session, name, progress)
    try:
        return _way_on(session, _record_under_lock(session, name))
    except ClusterError as error:
        raise error.about(addon=name) from error


def _record_under_lock(session: Session, name: str) -> Record:
    """The record as it is now, if the run can still go by what it found when it was opened."""
    info, known = session.info, session.record(name)
    record = read_record(session, name)
    if record and record.resource_version != known.resource_version:
        # Another run may have worked on it meanwhile, and brought kinds along.
        session.rediscover()
    if record is None:
        raise ClusterError("its record was deleted during the run", hint="run again")
    learn_caller(session)
    if name in info.protected:
        raise DefinitionError(info.protected[name])
    if name in info.removed and record.uninstall_mark != known.uninstall_mark:
        raise ClusterError("its mark for uninstall was changed during the run", hint="run again")
    if name in info.removed and record.source_commit != known.source_commit:
        raise ClusterError("another run found its definition in git meanwhile", hint="run again")
    return record


def _way_on(session: Session, record: Record) -> Beginning:
    name = record.name
    uninstalls = name in session.info.uninstalls
    if name in session.info.removed and not uninstalls:
        if reason := unreviewed_drop(session, name):
            raise PlanError(reason, addon=name)
        return Beginning(removed=True, reason="its definition left git")
    _resume(session, record)
    if uninstalls:
        begin_uninstall(session, name)
    else:
        call_off_uninstall(session, name)
    if session.rests(name):
        return Beginning(suspended=True, reason=suspension(record))
    if uninstalls:
        return Beginning(uninstall=True, reason="its definition left git, and it is marked for uninstall")
    return Beginning()


def _resume(session: Session, record: Record) -> None:
    """Give a definition that returned what its tombstone kept."""
    if not record.fresh:
        return
    namespace = session.info.options.state_namespace
    kept = read_tombstone(session.caller, namespace, record.name)
    if kept:
        write_status(session, record.name, kept)
        clear_tombstone(session.caller, namespace, record.name)


def end(session: Session, name: str, phase: Phase, message: str) -> Outcome:
    """Write how the add-on ended into its record. Never raises an ``AddonError``: see ``Outcome.unrecorded``."""
    outcome = session.directory.outcome(name)
    if phase == "Synced" and outcome.unready:
        phase, message = "Error", outcome.unready
    outcome.phase, outcome.message = phase, message
    outcome.error = message if phase == "Error" else ""
    if phase == "Synced":
        outcome.pending = False
    session.directory.save_outcome(outcome)
    if not outcome.locked:
        return outcome
    try:
        with held(session, name):
            changes = status_after(session, name, outcome)
            if changes:
                write_status(session, name, changes)
            if changes.get("appliedSyncRequest"):
                forget_approved_digest(session, name)
    except AddonError as error:
        _unrecorded(session, outcome, error)
    return outcome


def drop(session: Session, name: str) -> Outcome:
    """Keep the inventory of what stays as a tombstone, and delete the record; also the last step of an uninstall.

    :raises AddonError: when the lock was lost, or the cluster refuses.
    """
    with held(session, name):
        message = finish_uninstall(session, name) if name in session.info.uninstalls else _leave_running(session, name)
        record = session.record(name)
        try:
            session.caller.delete(f"{COLLECTION}/{name}", delete_options(record.uid, record.resource_version))
        except ApiError as error:
            if not error.not_found:
                raise
    outcome = session.directory.outcome(name)
    outcome.dropped, outcome.pending, outcome.phase = True, False, ""
    outcome.message = message
    session.directory.save_outcome(outcome)
    return outcome


def _leave_running(session: Session, name: str) -> str:
    record = session.record(name)
    # A record that never got what its tombstone keeps has nothing to write over it.
    if not record.fresh:
        bury(session.caller, session.info.options.state_namespace, record)
    return f"its definition left git: {len(record.inventory.entries)} objects keep running, the record is gone"


def release(session: Session, name: str) -> Outcome:
    """Give the lock back, if this run has it. Never raises an ``AddonError``."""
    outcome = session.directory.outcome(name)
    if outcome.locked:
        try:
            lock_of(session, name).release()
        except AddonError as error:
            _unrecorded(session, outcome, error)
        outcome.locked = False
        session.directory.save_outcome(outcome)
    return outcome


def _unrecorded(session: Session, outcome: Outcome, error: AddonError) -> None:
    outcome.unrecorded = str(error.about(addon=outcome.name))
    session.directory.save_outcome(outcome)


# The end of a run that is interrupted: its records say so, its locks are given back, its folder goes.
#
# Nobody else does it: Ansible runs neither ``rescue`` nor ``always`` after a signal.


def end_interrupted(path: str, reason: str) -> None:
    """Give back what the run in this folder has, if the API server can be reached. Never raises an ``AddonError``.

    :param reason: becomes the error of the add-on that was being converged.
    """
    try:
        session = Session(path)
        seconds = session.timeouts.interrupted_request
        session.timeouts = replace(session.timeouts, read=seconds, retry_window=seconds)
        for outcome in session.directory.outcomes():
            if outcome.locked:
                end(session, outcome.name, "Error", f"{reason}. Run again")
                release(session, outcome.name)
        session.directory.remove()
    except AddonError:
        # The next run takes over.
        return
