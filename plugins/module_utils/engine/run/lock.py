"""The per-add-on lock. The first step acquires it, every later step renews it, and the last step releases it."""

from __future__ import annotations

import math
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext

from ...common.errors import AddonError, LockError
from ...common.process_liveness import has_process_exited
from ...k8s.api.lease import LeaseLock, LeaseRenewer
from .context import AddonContext


def acquire_lock(addon: AddonContext) -> None:
    """Acquire the lock, or raise `LockError` if another run holds it for longer than `Timeouts.lock_wait`."""
    lock, timeouts = _build_lock(addon), addon.connection.timeouts
    try:
        try:
            lock.acquire()
        except LockError:
            addon.report_progress(f"waiting up to {timeouts.lock_wait:.0f}s for another run to release the lock")
            lock.acquire(timeout=timeouts.lock_wait, poll_interval=timeouts.lock_poll)
    except AddonError as error:
        raise error.with_context(addon=addon.name) from None
    with addon.edit_result() as result:
        result.locked = True


@contextmanager
def hold_lock(addon: AddonContext) -> Iterator[LeaseRenewer]:
    """Verify the lock and renew it in the background. Raise `LockError` if this run does not hold it."""
    if not addon.load_result().locked:
        raise LockError("the lock is not held", addon=addon.name, hint="call addon_status with state=begin first")
    lock, guard = _build_lock(addon), addon.connection.write_guard
    try:
        with addon.directory.mark_in_use():
            lock.renew()
            with LeaseRenewer(lock) as renewer, guard.bind_to_lock(renewer.lost, renewer.raise_if_lost):
                yield renewer
    except AddonError as error:
        raise error.with_context(addon=addon.name) from None


def hold_lock_if_acquired(addon: AddonContext) -> AbstractContextManager[LeaseRenewer | None]:
    """Call `hold_lock` if the run has the lock. Use this for read-only steps, which also run unlocked."""
    return hold_lock(addon) if addon.load_result().locked else nullcontext()


def release_lock(addon: AddonContext) -> None:
    """Release the lock if this run holds it. A failure is saved in `AddonResult.finalize_error` and not raised."""
    if not addon.load_result().locked:
        return
    with addon.edit_result() as result:
        result.locked = False
        try:
            _build_lock(addon).release()
        except AddonError as error:
            result.set_finalize_error(error)


def get_lock_name(addon: str) -> str:
    """Return the name of an add-on's Lease in the state namespace."""
    return f"addon-{addon}"


def _build_lock(addon: AddonContext) -> LeaseLock:
    info = addon.info
    return LeaseLock(
        addon.connection.caller_client,
        info.options.state_namespace,
        get_lock_name(addon.name),
        f"{info.user}@{info.host} run {info.run_id}",
        math.ceil(addon.connection.timeouts.lock_duration),
        process_identity=info.process_identity,
        is_process_dead=has_process_exited,
    )
