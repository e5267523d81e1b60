"""The state of a storm, which is saved in a Secret before the first change, and the lock that protects it."""

from __future__ import annotations

import math
import os
import platform
import secrets
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import Any

from ...common.codec import decode, encode
from ...common.errors import AddonError, DocumentError, LockError
from ...common.process_liveness import build_process_identity, has_process_exited
from ...engine.run.state_secrets import StateSecret
from ...k8s.api.lease import LeaseLock, LeaseRenewer
from ...k8s.manifest.objects import ObjectKey
from ..session import Session
from .switch import FieldManager, Switch

# The name of an add-on cannot contain a dot, so this is never the lock of an add-on.
_LOCK_NAME = "addon-storm.lock"

Rank = tuple[int, ...]
"""The position of a workload in the startup order. Workloads with the same rank form a stage."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Workload:
    """A workload that a storm stops, as it was before the storm.

    Attributes:
        addon: The add-on that manages the workload, or an empty string.
        previous: The value of the switch, or None if the field was not set.
        managers: The field managers that owned the switch.
        claims: The PVCs of the pods, as `namespace/name`. They are saved because a later run finds no pods.
        is_infrastructure: True if all other workloads need this one, as they need a storage driver or a webhook.
        stops_after: The workloads that must be down first, even if that takes until the deadline.
    """

    key: ObjectKey
    version: str
    api_path: str
    uid: str
    addon: str
    switch: Switch
    previous: Any
    managers: list[FieldManager] = field(default_factory=list)
    claims: frozenset[str] = frozenset()
    was_ready: bool = False
    ready_pods: int = 0
    is_infrastructure: bool = False
    rank: Rank = ()
    stops_after: tuple[ObjectKey, ...] = ()

    @property
    def was_off(self) -> bool:
        """True if the workload was already stopped, so that the startup must leave it alone."""
        return bool(self.previous == self.switch.off)


@dataclass(frozen=True, slots=True)
class StormState:
    """A storm in progress.

    Attributes:
        started: An RFC 3339 time.
        nodes: The nodes that were ready at the start.
        addons: The add-ons that any shutdown of this storm selected to stop.
    """

    started: str
    nodes: tuple[str, ...] = ()
    addons: tuple[str, ...] = ()
    workloads: tuple[Workload, ...] = ()


def load_state(session: Session) -> StormState | None:
    """Return the storm in progress, or None. Raise `DocumentError` if its Secret is corrupt."""
    secret = get_state_secret(session)
    try:
        state: StormState | None = decode(StormState, secret.read())
    except (ValueError, TypeError, KeyError) as error:
        hint = "restore the Secret. Or delete it, run storm_startup, and scale the workloads up manually"
        raise DocumentError("cannot parse the state of the storm", subject=str(secret), hint=hint) from error
    return state


def save_state(session: Session, state: StormState) -> None:
    """Create or replace the Secret."""
    get_state_secret(session).write(encode(state))


def get_state_secret(session: Session) -> StateSecret:
    """Return the Secret `addon-storm-state`."""
    return StateSecret(session.caller, session.options.state_namespace, "storm", "state", "state")


def build_lock(session: Session, name: str) -> LeaseLock:
    """Build a lock in the state namespace, with this process as the holder."""
    return LeaseLock(
        session.caller,
        session.options.state_namespace,
        name,
        f"storm on {platform.node()} run {secrets.token_hex(6)}",
        math.ceil(session.options.timeouts.lock_duration),
        process_identity=build_process_identity(os.getpid(), session.directory),
        is_process_dead=has_process_exited,
    )


@contextmanager
def hold_storm_lock(session: Session, on_progress: Callable[[str], None]) -> Iterator[None]:
    """Keep other shutdowns and startups out. If the lock is lost, every write raises `LockError`."""
    lock, timeouts = build_lock(session, _LOCK_NAME), session.options.timeouts
    try:
        lock.acquire()
    except LockError:
        on_progress(f"waiting up to {timeouts.lock_wait:.0f}s for another storm playbook to release the lock")
        lock.acquire(timeouts.lock_wait, timeouts.lock_poll)
    try:
        with LeaseRenewer(lock) as renewer, session.write_guard.bind_to_lock(renewer.lost, renewer.raise_if_lost):
            yield
    finally:
        # A lock that cannot be released expires.
        with suppress(AddonError):
            lock.release()
