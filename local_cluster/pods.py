"""Decide what happens next to a simulated pod. README.md lists the labels and annotations that control it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

from .nodes import ADDRESS

Pod = dict[str, Any]

OUTCOME = "test.io/outcome"
SECONDS_PER_UNIT = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}
FAILED = {"exitCode": 3, "reason": "Error", "message": f"failed as its label {OUTCOME} asks"}
COMPLETED = {"exitCode": 0, "reason": "Completed"}
CRASHING = {"reason": "CrashLoopBackOff", "message": f"crashes as its label {OUTCOME} asks"}


class Event(Enum):
    """A step in the life of a pod."""

    START = auto()
    CRASH = auto()
    SUCCEED = auto()
    FAIL = auto()
    TERMINATE = auto()


@dataclass(frozen=True)
class Transition:
    """An event that happens after a delay in seconds."""

    event: Event
    delay: float = 0.0


def next_transition(pod: Pod) -> Transition | None:
    """Return the next transition of a scheduled pod, or None if the pod stays as it is."""
    metadata, status = pod["metadata"], pod["status"]
    outcome = metadata.get("labels", {}).get(OUTCOME)
    if "deletionTimestamp" in metadata:
        # With a grace period of zero, only finalizers keep the pod.
        return Transition(Event.TERMINATE) if metadata.get("deletionGracePeriodSeconds") else None
    if status["phase"] not in ("Pending", "Running"):
        return None
    if outcome == "unready":
        return Transition(Event.CRASH) if status["phase"] == "Pending" else None
    if not any(each["type"] == "Ready" and each["status"] == "True" for each in status.get("conditions", [])):
        return Transition(Event.START, _seconds(pod, "test.io/ready-after"))
    if outcome == "fail":
        return Transition(Event.FAIL, _seconds(pod, "test.io/after") or 0.1)
    if outcome != "hang" and pod["spec"]["restartPolicy"] != "Always":
        return Transition(Event.SUCCEED, _seconds(pod, "test.io/after"))
    return None


def status_after(event: Event, pod: Pod, now: str) -> dict[str, Any]:
    """Return the strategic merge patch of the pod's status for an event other than TERMINATE.

    Args:
        event: The event that happens.
        pod: The live pod.
        now: The current time in RFC 3339 format.
    """
    spec, started = pod["spec"], pod["status"].get("startTime", now)
    times = {"startedAt": started, "finishedAt": now}
    readiness = ["ContainersReady", "Ready"]
    if event in (Event.SUCCEED, Event.FAIL):
        phase, reason, result = (
            ("Failed", "PodFailed", FAILED) if event is Event.FAIL else ("Succeeded", "PodCompleted", COMPLETED)
        )
        return {
            "phase": phase,
            "conditions": _conditions(readiness, now, unmet=reason),
            "containerStatuses": [_container(each, {"terminated": result | times}) for each in spec["containers"]],
        }
    running: dict[str, Any] = {"running": {"startedAt": now}}
    if event is Event.CRASH:
        conditions = _conditions(readiness, now, unmet="ContainersNotReady")
        containers = [_container(each, {"waiting": CRASHING}) | {"restartCount": 1} for each in spec["containers"]]
    else:
        conditions = _conditions([*readiness, *(gate["conditionType"] for gate in spec.get("readinessGates", []))], now)
        containers = [_container(each, running) for each in spec["containers"]]
    address = ADDRESS if spec.get("hostNetwork") else _pod_address(pod)
    return {
        "phase": "Running",
        "startTime": started,
        "conditions": [*_conditions(["Initialized"], now), *conditions],
        "containerStatuses": containers,
        "initContainerStatuses": [
            _container(each, running if each.get("restartPolicy") == "Always" else {"terminated": COMPLETED | times})
            | {"ready": True}
            for each in spec.get("initContainers", [])
        ],
        "hostIP": ADDRESS,
        "hostIPs": [{"ip": ADDRESS}],
        "podIP": address,
        "podIPs": [{"ip": address}],
    }


def _seconds(pod: Pod, annotation: str) -> float:
    duration = pod["metadata"].get("annotations", {}).get(annotation, "")
    parts = re.findall(r"(\d+(?:\.\d+)?)(ms|s|m|h)", duration)
    return sum(float(number) * SECONDS_PER_UNIT[unit] for number, unit in parts)


def _conditions(types: Sequence[str], now: str, unmet: str | None = None) -> list[dict[str, Any]]:
    """Build conditions that are true, or false for the reason `unmet`. A null reason removes an earlier one."""
    return [{"type": name, "status": str(not unmet), "reason": unmet, "lastTransitionTime": now} for name in types]


def _container(container: dict[str, Any], state: dict[str, Any]) -> dict[str, Any]:
    return {
        "name": container["name"],
        "image": container["image"],
        "imageID": "",
        "ready": "running" in state,
        "started": "running" in state,
        "restartCount": 0,
        "state": state,
    }


def _pod_address(pod: Pod) -> str:
    """Derive the address from the UID, so that it survives a restart of the simulator."""
    first, second, third = bytes.fromhex(pod["metadata"]["uid"][:6])
    return f"10.{128 + first % 128}.{second}.{1 + third % 254}"
