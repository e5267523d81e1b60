"""``status.history`` of a record: its last syncs, the newest first.

An entry is written before the first change and completed at the end, so that a run that is killed leaves a trace.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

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
