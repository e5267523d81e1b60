"""The operation in progress, the approval and the sync history, as stored in the status of an Addon resource."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Literal

from ..k8s.manifest.objects import ObjectKey
from .bundle import Bundle
from .helm_hooks import HookEvent

OperationKind = Literal["", "install", "upgrade", "adopt", "delete", "test"]
"""Empty for a sync that only corrects drift."""

HOOK_EVENTS_BY_OPERATION: dict[OperationKind, tuple[HookEvent, ...]] = {
    "": (),
    "adopt": (),
    "install": ("pre-install", "post-install"),
    "upgrade": ("pre-upgrade", "post-upgrade"),
    "delete": ("pre-delete", "post-delete"),
    "test": ("test",),
}

HookOutcome = Literal["Running", "Succeeded", "Failed"]
HistoryEntry = dict[str, Any]
"""An entry of `status.history`. It is written before the first change, so a killed run is listed too."""

OUTCOME_STARTED = "Started"
_MAX_HISTORY = 10
_CI_SYSTEMS = (
    ("AWX_PRIVATE_DATA_DIR", "AWX job {JOB_ID}"),
    ("GITHUB_ACTIONS", "{GITHUB_ACTOR}, {GITHUB_SERVER_URL}/{GITHUB_REPOSITORY}/actions/runs/{GITHUB_RUN_ID}"),
    ("GITLAB_CI", "{GITLAB_USER_LOGIN}, {CI_JOB_URL}"),
    ("JENKINS_URL", "{BUILD_URL}"),
)
"""The environment variable that identifies each CI system, and the template that describes its job."""


@dataclass(slots=True)
class HookAttempt:
    """One attempt to run a hook.

    Attributes:
        token: A value that is also set as an annotation on the hook object. The annotation identifies the object if
            the run was killed before it saved `uid`.
        since: The resourceVersion from which to watch the object.
        ttl: The number of seconds for which the cluster keeps the finished object. Negative if there is no limit.
    """

    event: HookEvent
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
    """An operation in progress. It is saved before and after each hook, so that the next run can resume it.

    Attributes:
        digest: The digest of the bundle.
        source: The source key of the bundle.
        done: The events whose hooks and cleanup have finished.
    """

    kind: OperationKind
    digest: str
    source: str = ""
    done: list[HookEvent] = field(default_factory=list)
    attempts: list[HookAttempt] = field(default_factory=list)

    def matches_bundle(self, bundle: Bundle) -> bool:
        """Return True if the operation was started for this version of the add-on."""
        return bundle.is_same_version(self.digest, self.source)

    def find_attempt(self, event: HookEvent, identity: str) -> HookAttempt | None:
        """Return the latest attempt to run a hook, or None."""
        return next((item for item in self.attempts if (item.event, item.identity) == (event, identity)), None)

    def has_succeeded(self, event: HookEvent, identity: str) -> bool:
        """Return True if the latest attempt to run a hook succeeded."""
        attempt = self.find_attempt(event, identity)
        return attempt is not None and attempt.outcome == "Succeeded"

    def remove_attempt(self, event: HookEvent, identity: str) -> None:
        """Remove the attempt to run a hook, if there is one."""
        self.attempts = [item for item in self.attempts if (item.event, item.identity) != (event, identity)]


@dataclass(frozen=True, slots=True)
class HookRun:
    """The result of a hook. `log` contains the last log lines of its containers."""

    event: HookEvent
    key: ObjectKey
    outcome: HookOutcome
    started: str
    seconds: int
    message: str = ""
    log: list[str] = field(default_factory=list)

    def to_status(self) -> dict[str, Any]:
        """Serialize the result for `status.hookRuns`. The log is omitted, because the status is widely readable."""
        return {
            "name": str(self.key),
            "event": self.event,
            "outcome": self.outcome,
            "started": self.started,
            "seconds": self.seconds,
            "message": self.message,
        }


@dataclass(frozen=True, slots=True)
class Approval:
    """The changes that a user approved.

    Attributes:
        digest: The digest of the approved plan.
        source: The digest of that plan's bundle.
        effects: Keyed hashes of the plan's effects (see `gates/effects.py`). Empty after the sync has completed.
        request: The sync request that approved the plan, or 0.
    """

    digest: str = ""
    source: str = ""
    effects: list[str] = field(default_factory=list)
    request: int = 0


def add_history_entry(history: list[HistoryEntry], entry: HistoryEntry) -> list[HistoryEntry]:
    """Return the history, newest first, with a new entry that replaces an earlier entry of the same run.

    Scheduled runs retry a failed sync every few minutes, so a repeated failure only increments `attempts`. The last
    successful entry is always kept, because it is the rollback target.
    """
    earlier = mark_interrupted([old for old in history if old.get("run") != entry["run"]])
    if earlier and _is_repeated_failure(entry, earlier[0]):
        retry = {"attempts": earlier[0].get("attempts", 1) + 1, "message": entry.get("message", "")}
        return [earlier[0] | retry, *earlier[1:]]
    entries = [entry, *earlier]
    success = next((index for index, item in enumerate(entries) if item.get("outcome") == "Synced"), 0)
    return entries[:_MAX_HISTORY] if success < _MAX_HISTORY else [*entries[: _MAX_HISTORY - 1], entries[success]]


def mark_interrupted(history: list[HistoryEntry]) -> list[HistoryEntry]:
    """Mark unfinished entries as interrupted. The caller holds the lock, so no earlier run is still active."""
    return [old | {"outcome": "Interrupted"} if old.get("outcome") == OUTCOME_STARTED else old for old in history]


def detect_ci_job(environment: Mapping[str, str]) -> str:
    """Describe the AWX or CI job that has this environment, or return an empty string."""
    for variable, template in _CI_SYSTEMS:
        if variable in environment:
            with suppress(KeyError):
                return template.format_map(environment)
    return ""


def _is_repeated_failure(entry: HistoryEntry, last: HistoryEntry) -> bool:
    same = all(entry.get(name) == last.get(name) for name in ("outcome", "commit", "digest", "user"))
    return same and entry["outcome"] == "Error" and not entry.get("changes")
