"""Report hook states that simulated nodes never reach."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.jobs import failure_of, standing_of
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.status import end_of

JOB = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "h"}}


def pod(phase: str, *states: dict[str, Any], **status: Any) -> dict[str, Any]:
    containers = [{"name": f"c{number}", "state": state} for number, state in enumerate(states)]
    status |= {"phase": phase, "containerStatuses": containers}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "status": status}


def waiting(reason: str) -> dict[str, Any]:
    return pod("Pending", {"waiting": {"reason": reason}})


@pytest.mark.parametrize(
    ("pods", "rejection", "text", "patience"),
    [
        ([], "", "it has no pod", None),
        ([], "exceeded quota", "it does not start: exceeded quota", 30),
        ([waiting("ContainerCreating")], "", "ContainerCreating", None),
        ([waiting("PodInitializing")], "", "PodInitializing", None),
        ([waiting("ImagePullBackOff")], "", "it does not start: pod p: container c0: ImagePullBackOff", 150),
        ([waiting("CreateContainerConfigError")], "", "it does not start", 150),
        ([waiting("InvalidImageName")], "", "it does not start", 0),
        ([pod("Failed", {"terminated": {"exitCode": 1}})], "", "exit code 1", None),
        ([pod("Running", {"terminated": {"exitCode": 0}}, {"running": {}})], "", "c1 runs on; a sidecar", None),
    ],
)
def test_unfinished_hook_has_reason_and_grace_period(
    pods: list[Any], rejection: str, text: str, patience: int | None
) -> None:
    standing = standing_of(JOB, pods, lambda: rejection, 600, str)
    assert text in standing.text
    assert (standing.patience if standing.obstacle else None) == patience


@pytest.mark.parametrize(
    ("condition", "end"),
    [("SuccessCriteriaMet", ""), ("FailureTarget", ""), ("Complete", "Succeeded"), ("Failed", "Failed")],
)
def test_only_terminal_conditions_end_a_job(condition: str, end: str) -> None:
    assert end_of(JOB | {"status": {"succeeded": 1, "conditions": [{"type": condition, "status": "True"}]}}) == end


def test_evicted_pod_failure_includes_reason() -> None:
    evicted = pod("Failed", reason="Evicted", message="the node was low on memory")
    assert failure_of(evicted, [evicted], str).startswith("Evicted: the node was low on memory")


def test_termination_message_is_masked_before_truncation() -> None:
    failed = pod("Failed", {"terminated": {"exitCode": 1, "message": "." * 150 + "swordfish" * 5}})
    assert "sword" not in failure_of(JOB, [failed], lambda text: text.replace("swordfish" * 5, "<secret>"))
