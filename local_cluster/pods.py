"""The lifecycle of a simulated pod. README.md lists the labels and annotations that control it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any

from .nodes import ADDRESS

Pod = dict[str, Any]

OUTCOME_LABEL = "test.io/outcome"
SECONDS_PER_UNIT = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}
FAILED = {"exitCode": 3, "reason": "Error", "message": f"simulated failure (label {OUTCOME_LABEL})"}
COMPLETED = {"exitCode": 0, "reason": "Completed"}
CRASHING = {"reason": "CrashLoopBackOff", "message": f"simulated crash (label {OUTCOME_LABEL})"}


class Event(Enum):
    """A step in the pod lifecycle."""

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
    outcome = metadata.get("labels", {}).get(OUTCOME_LABEL)
    if "deletionTimestamp" in metadata:
        # With a grace period of zero, only finalizers keep the pod.
        return Transition(Event.TERMINATE) if metadata.get("deletionGracePeriodSeconds") else None
    if status["phase"] not in ("Pending", "Running"):
        return None
    if outcome == "unready":
        return Transition(Event.CRASH) if status["phase"] == "Pending" else None
    conditions = status.get("conditions", [])
    if not any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions):
        return Transition(Event.START, _parse_delay(pod, "test.io/ready-after"))
    if outcome == "fail":
        return Transition(Event.FAIL, _parse_delay(pod, "test.io/after") or 0.1)
    if outcome != "hang" and pod["spec"]["restartPolicy"] != "Always":
        return Transition(Event.SUCCEED, _parse_delay(pod, "test.io/after"))
    return None


def build_status_patch(event: Event, pod: Pod, now: str) -> dict[str, Any]:
    """Return the strategic merge patch of the pod status for any event except TERMINATE. `now` is an RFC 3339 time."""
    spec, started = pod["spec"], pod["status"].get("startTime", now)
    times = {"startedAt": started, "finishedAt": now}
    readiness = ["ContainersReady", "Ready"]
    if event in (Event.SUCCEED, Event.FAIL):
        phase, reason, result = (
            ("Failed", "PodFailed", FAILED) if event is Event.FAIL else ("Succeeded", "PodCompleted", COMPLETED)
        )
        return {
            "phase": phase,
            "conditions": _conditions(readiness, now, reason=reason),
            "containerStatuses": [
                _container_status(container, {"terminated": result | times}) for container in spec["containers"]
            ],
        }
    running: dict[str, Any] = {"running": {"startedAt": now}}
    if event is Event.CRASH:
        conditions = _conditions(readiness, now, reason="ContainersNotReady")
        containers = [
            _container_status(container, {"waiting": CRASHING}) | {"restartCount": 1}
            for container in spec["containers"]
        ]
    else:
        conditions = _conditions([*readiness, *(gate["conditionType"] for gate in spec.get("readinessGates", []))], now)
        containers = [_container_status(container, running) for container in spec["containers"]]
    address = ADDRESS if spec.get("hostNetwork") else _pod_address(pod)
    return {
        "phase": "Running",
        "startTime": started,
        "conditions": [*_conditions(["Initialized"], now), *conditions],
        "containerStatuses": containers,
        "initContainerStatuses": [
            _container_status(
                container, running if container.get("restartPolicy") == "Always" else {"terminated": COMPLETED | times}
            )
            | {"ready": True}
            for container in spec.get("initContainers", [])
        ],
        "hostIP": ADDRESS,
        "hostIPs": [{"ip": ADDRESS}],
        "podIP": address,
        "podIPs": [{"ip": address}],
    }


def _parse_delay(pod: Pod, annotation: str) -> float:
    duration = pod["metadata"].get("annotations", {}).get(annotation, "")
    parts = re.findall(r"(\d+(?:\.\d+)?)(ms|s|m|h)", duration)
    return sum(float(number) * SECONDS_PER_UNIT[unit] for number, unit in parts)


def _conditions(types: Sequence[str], now: str, reason: str | None = None) -> list[dict[str, Any]]:
    """Build true conditions, or false conditions if a reason is given. A null reason clears the previous reason."""
    return [{"type": name, "status": str(not reason), "reason": reason, "lastTransitionTime": now} for name in types]


def _container_status(container: dict[str, Any], state: dict[str, Any]) -> dict[str, Any]:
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
