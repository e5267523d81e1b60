"""Tests for the lifecycle of simulated pods."""

from __future__ import annotations

from typing import Any

import pytest

from local_cluster.pods import Event, Pod, Transition, build_status_patch, next_transition

NOW = "2026-01-01T00:00:00Z"


def pod(*events: Event, outcome: str = "", restart: str = "Never", **metadata: Any) -> Pod:
    """Build a scheduled pod after these events."""
    manifest: Pod = {
        "metadata": {"uid": "0a1b2c3d", "labels": {"test.io/outcome": outcome} if outcome else {}, **metadata},
        "spec": {"restartPolicy": restart, "containers": [{"name": "main", "image": "none"}]},
        "status": {"phase": "Pending"},
    }
    for event in events:
        manifest["status"] |= build_status_patch(event, manifest, NOW)
    return manifest


@pytest.mark.parametrize(
    ("live", "expected"),
    [
        (pod(), Transition(Event.START)),
        (pod(annotations={"test.io/ready-after": "1m30s"}), Transition(Event.START, 90)),
        (pod(Event.START), Transition(Event.SUCCEED)),
        (pod(Event.START, annotations={"test.io/after": "500ms"}), Transition(Event.SUCCEED, 0.5)),
        (pod(Event.START, restart="Always"), None),
        (pod(Event.START, outcome="hang"), None),
        (pod(Event.START, outcome="fail"), Transition(Event.FAIL, 0.1)),
        (pod(outcome="unready"), Transition(Event.CRASH)),
        (pod(Event.CRASH, outcome="unready"), None),
        (pod(Event.CRASH), Transition(Event.START)),
        (pod(Event.START, Event.SUCCEED), None),
        (pod(Event.START, Event.FAIL), None),
        (pod(deletionTimestamp=NOW, deletionGracePeriodSeconds=30), Transition(Event.TERMINATE)),
        (pod(deletionTimestamp=NOW, deletionGracePeriodSeconds=0), None),
    ],
)
def test_next_transition_follows_labels_and_annotations(live: Pod, expected: Transition | None) -> None:
    assert next_transition(live) == expected


def test_started_pod_completes_init_containers_and_keeps_sidecars_running() -> None:
    live = pod()
    live["spec"]["initContainers"] = [
        {"name": "setup", "image": "none"},
        {"name": "sidecar", "image": "none", "restartPolicy": "Always"},
    ]
    statuses = build_status_patch(Event.START, live, NOW)["initContainerStatuses"]
    assert [(status["ready"], *status["state"]) for status in statuses] == [(True, "terminated"), (True, "running")]
