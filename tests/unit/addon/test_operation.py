"""Maintain the sync history and identify CI jobs."""

from __future__ import annotations

from functools import reduce
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.operation import (
    HistoryEntry,
    add_history_entry,
    detect_ci_job,
)


def entry(run: int, outcome: str, **fields: Any) -> HistoryEntry:
    return {"run": run, "outcome": outcome, **fields}


@pytest.mark.parametrize(
    ("last", "new", "history"),
    [
        (entry(1, "Started"), entry(1, "Synced"), [entry(1, "Synced")]),
        (entry(1, "Started"), entry(2, "Started"), [entry(2, "Started"), entry(1, "Interrupted")]),
        (entry(1, "Error"), entry(2, "Error", message="m"), [entry(1, "Error", attempts=2, message="m")]),
        (entry(1, "Error"), entry(2, "Error", commit="c"), None),
        (entry(1, "Error"), entry(2, "Error", changes={"prune": 1}), None),
        (entry(1, "Synced"), entry(2, "Synced"), None),
    ],
)
def test_new_history_entry_replaces_merges_or_prepends(
    last: HistoryEntry, new: HistoryEntry, history: list[HistoryEntry] | None
) -> None:
    assert add_history_entry([last], new) == (history or [new, last])


@pytest.mark.parametrize(("outcome", "oldest"), [("Synced", 11), ("Error", 0)])
def test_history_keeps_ten_entries_including_last_success(outcome: str, oldest: int) -> None:
    history = reduce(add_history_entry, [entry(run, outcome, commit=run) for run in range(1, 21)], [entry(0, "Synced")])
    assert [item["run"] for item in history] == [*range(20, 11, -1), oldest]


@pytest.mark.parametrize(
    ("environment", "job"),
    [
        ({"JOB_ID": "7"}, ""),
        ({"AWX_PRIVATE_DATA_DIR": "/runner", "JOB_ID": "7"}, "AWX job 7"),
        ({"GITLAB_CI": "true", "GITLAB_USER_LOGIN": "ana", "CI_JOB_URL": "https://ci/7"}, "ana, https://ci/7"),
        ({"GITHUB_ACTIONS": "true"}, ""),
    ],
)
def test_identifies_ci_job_from_environment(environment: dict[str, str], job: str) -> None:
    assert detect_ci_job(environment) == job
