"""The lock of one add-on in one run: ``begin`` takes it, every later step checks and renews it, ``release`` ends it."""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext

from ...common.errors import AddonError, LockError
from ...common.liveness import is_gone
from ...k8s.api.lease import LeaseLock, Renewal
from .context import Progress, Session


def lock_of(session: Session, name: str) -> LeaseLock:
    return LeaseLock(
        session.caller,
        session.info.options.state_namespace,
        f"addon-{name}",
        f"{session.info.user}@{session.info.host} run {session.info.run_id}",
        math.ceil(session.timeouts.lock_duration),
        process=session.info.process,
        is_gone=is_gone,
    )


def take_lock(session: Session, name: str, progress: Progress) -> None:
    """:raises LockError: when another run holds it for longer than ``Timeouts.lock_wait``."""
    lock, wait = lock_of(session, name), session.timeouts.lock_wait
    try:
        try:
            lock.acquire()
        except LockError:
            progress(f"{name}: waiting for the lock that another run holds, at most {wait:.0f} s")
            lock.acquire(wait=wait, poll=session.timeouts.lock_poll)
    except AddonError as error:
        raise error.about(addon=name) from error
    outcome = session.directory.outcome(name)
    outcome.locked = True
    session.directory.save_outcome(outcome)


@contextmanager
def held(session: Session, name: str) -> Iterator[Renewal]:
    """Work under the add-on's lock: checked first, renewed by a thread while the work lasts.

    :raises LockError: when this run does not hold it (any more).
    """
    if not session.directory.outcome(name).locked:
        raise LockError("its lock was not taken", addon=name, hint="call addon_status with state=begin first")
    lock = lock_of(session, name)
    try:
        with session.directory.in_use():
            lock.renew()
            with Renewal(lock) as renewal, session.permit.bound_to(renewal.lost, renewal.check):
                yield renewal
    except AddonError as error:
        raise error.about(addon=name) from error


def held_if_taken(session: Session, name: str) -> AbstractContextManager[Renewal | None]:
    """As ``held``, for a step that changes nothing and that also works before the run has the lock."""
    return held(session, name) if session.directory.outcome(name).locked else nullcontext()
