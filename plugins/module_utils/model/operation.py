"""An install, upgrade, adoption or uninstall that has begun and not ended: ``status.operation`` of a record.

It is written before a hook starts and again when it ends, so that a run goes on where the last one stopped.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, Literal

from .bundle import Bundle
from .hooks import Event
from .objects import ObjectKey

OperationKind = Literal["", "install", "upgrade", "adopt", "delete", "test"]
"""Empty for a resync and the repair of drift."""

EVENTS: dict[OperationKind, tuple[Event, ...]] = {
    "": (),
    "adopt": (),
    "install": ("pre-install", "post-install"),
    "upgrade": ("pre-upgrade", "post-upgrade"),
    "delete": ("pre-delete", "post-delete"),
    "test": ("test",),
}

HookOutcome = Literal["Running", "Succeeded", "Failed"]


@dataclass(slots=True)
class Attempt:
    """One start of a hook.

    ``token`` is also an annotation of the object, by which it is found again when nobody got to record its ``uid``.
    ``since`` is a resourceVersion from which the object can be watched, ``ttl`` the seconds for which the cluster keeps
    it when it has ended, negative for ever.
    """

    event: Event
    identity: str
    key: ObjectKey
    token: str
    started: str
    outcome: HookOutcome = "Running"
    uid: str = ""
    since: str = ""
    ttl: int = -1


@dataclass(slots=True)
class Operation:
    """``digest`` and ``source`` are those of its bundle; ``done`` are the events that are over, clean-up included."""

    kind: OperationKind
    digest: str
    source: str = ""
    done: list[Event] = field(default_factory=list)
    attempts: list[Attempt] = field(default_factory=list)

    def is_about(self, bundle: Bundle) -> bool:
        return bundle.is_render_of(self.digest, self.source)

    def attempt(self, event: Event, identity: str) -> Attempt | None:
        """The latest one of a hook."""
        return next((one for one in self.attempts if (one.event, one.identity) == (event, identity)), None)

    def succeeded(self, event: Event, identity: str) -> bool:
        attempt = self.attempt(event, identity)
        return attempt is not None and attempt.outcome == "Succeeded"

    def forget(self, event: Event, identity: str) -> None:
        self.attempts = [one for one in self.attempts if (one.event, one.identity) != (event, identity)]


@dataclass(frozen=True, slots=True)
class HookRun:
    """How a hook ended. ``message`` and ``log``, the last lines of its containers, are masked."""

    event: Event
    key: ObjectKey
    outcome: HookOutcome
    started: str
    seconds: int
    message: str = ""
    log: list[str] = field(default_factory=list)

    def facts(self) -> dict[str, Any]:
        """As results and ``status.hookRuns`` tell it. Without the log: more people may read records than logs."""
        return {
            "name": str(self.key),
            "event": self.event,
            "outcome": self.outcome,
            "started": self.started,
            "seconds": self.seconds,
            "message": self.message,
        }
