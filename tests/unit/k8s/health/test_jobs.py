"""Report hook states that simulated nodes never reach."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.jobs import (
    compute_job_progress,
    format_job_failure,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.status import get_terminal_phase

JOB = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "h"}}


def pod(phase: str, *states: dict[str, Any], **status: Any) -> dict[str, Any]:
    containers = [{"name": f"c{number}", "state": state} for number, state in enumerate(states)]
    status |= {"phase": phase, "containerStatuses": containers}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "status": status}


def waiting(reason: str) -> dict[str, Any]:
    return pod("Pending", {"waiting": {"reason": reason}})


@pytest.mark.parametrize(
    ("pods", "creation_error", "message", "grace_period"),
    [
        ([], "", "the Job has no pods", None),
        ([], "exceeded quota", "cannot create a pod: exceeded quota", 30),
        ([waiting("ContainerCreating")], "", "ContainerCreating", None),
        ([waiting("PodInitializing")], "", "PodInitializing", None),
        ([waiting("ImagePullBackOff")], "", "pod p cannot start: container c0: ImagePullBackOff", 150),
        ([waiting("CreateContainerConfigError")], "", "cannot start", 150),
        ([waiting("InvalidImageName")], "", "cannot start", 0),
        ([pod("Failed", {"terminated": {"exitCode": 1}})], "", "exit code 1", None),
        ([pod("Running", {"terminated": {"exitCode": 0}}, {"running": {}})], "", "c1 is still running", None),
    ],
)
def test_unfinished_hook_has_reason_and_grace_period(
    pods: list[Any], creation_error: str, message: str, grace_period: int | None
) -> None:
    progress = compute_job_progress(JOB, pods, lambda: creation_error, 600, str)
    assert message in progress.message
    assert (progress.grace_period if progress.blocker else None) == grace_period


@pytest.mark.parametrize(
    ("condition", "phase"),
    [("SuccessCriteriaMet", ""), ("FailureTarget", ""), ("Complete", "Succeeded"), ("Failed", "Failed")],
)
def test_only_terminal_conditions_end_a_job(condition: str, phase: str) -> None:
    assert (
        get_terminal_phase(JOB | {"status": {"succeeded": 1, "conditions": [{"type": condition, "status": "True"}]}})
        == phase
    )


def test_evicted_pod_failure_includes_reason() -> None:
    evicted = pod("Failed", reason="Evicted", message="the node was low on memory")
    assert format_job_failure(evicted, [evicted], str).startswith("Evicted: the node was low on memory")


def test_container_message_is_redacted_before_truncation() -> None:
    password = "sword fish " * 5
    failed = pod("Failed", {"waiting": {"reason": "RunContainerError", "message": f"{'.' * 130} {password}"}})
    assert format_job_failure(JOB, [failed], lambda message: message.replace(password, "<secret>")).endswith("<secret>")
