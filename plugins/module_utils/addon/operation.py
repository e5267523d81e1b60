"""An install, upgrade, adoption or uninstall that has begun and not ended: ``status.operation`` of a record.

It is written before a hook starts and again when it ends, so that a run goes on where the last one stopped.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Literal

from ..k8s.manifest.objects import ObjectKey
from .bundle import Bundle
from .helm_hooks import Event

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


# An approval at work: what a plan that somebody agreed to may do. ``status.approval`` of a record keeps it.


@dataclass(frozen=True, slots=True)
class Approval:
    """``digest`` is that of the approved plan, ``source`` that of its bundle.

    ``effects`` are keyed hashes of all that the plan does (``effects.py``), none once it was carried out to the end.
    ``request`` is the sync request that it answers, 0 for none.
    """

    digest: str = ""
    source: str = ""
    effects: list[str] = field(default_factory=list)
    request: int = 0


# ``status.history`` of a record: its last syncs, the newest first.
#
# An entry is written before the first change and completed at the end, so that a run that is killed leaves a trace.


Entry = dict[str, Any]

STARTED = "Started"
_ENTRIES = 10
_JOBS = (
    ("AWX_PRIVATE_DATA_DIR", "AWX job {JOB_ID}"),
    ("GITHUB_ACTIONS", "{GITHUB_ACTOR}, {GITHUB_SERVER_URL}/{GITHUB_REPOSITORY}/actions/runs/{GITHUB_RUN_ID}"),
    ("GITLAB_CI", "{GITLAB_USER_LOGIN}, {CI_JOB_URL}"),
    ("JENKINS_URL", "{BUILD_URL}"),
)
"""The environment variable that tells a system, and how a job of it is named."""


def with_entry(history: list[Entry], entry: Entry) -> list[Entry]:
    """The history with this entry in front, in the place of one that its run wrote before.

    A schedule tries a failed sync again every few minutes. That is counted in the entry of the first failure, and the
    last success is never pushed out: it is what one goes back to.
    """
    earlier = concluded([one for one in history if one.get("run") != entry["run"]])
    if earlier and _repeats(entry, earlier[0]):
        again = {"attempts": earlier[0].get("attempts", 1) + 1, "message": entry.get("message", "")}
        return [earlier[0] | again, *earlier[1:]]
    entries = [entry, *earlier]
    success = next((index for index, one in enumerate(entries) if one.get("outcome") == "Synced"), 0)
    return entries[:_ENTRIES] if success < _ENTRIES else [*entries[: _ENTRIES - 1], entries[success]]


def concluded(history: list[Entry]) -> list[Entry]:
    """The entries of other runs as one sees them that has the lock: those that have not ended never will."""
    return [one | {"outcome": "Interrupted"} if one.get("outcome") == STARTED else one for one in history]


def _repeats(entry: Entry, last: Entry) -> bool:
    same = all(entry.get(name) == last.get(name) for name in ("outcome", "commit", "digest", "user"))
    return same and entry["outcome"] == "Error" and not entry.get("changes")


def job_of(environment: Mapping[str, str]) -> str:
    """The job of AWX or of a CI system that has this environment, empty for none."""
    for mark, form in _JOBS:
        if mark in environment:
            with suppress(KeyError):
                return form.format_map(environment)
    return ""
