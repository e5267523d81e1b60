"""Wait for a hook Job or Pod to finish, and fail early if it cannot start."""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import Literal

from ...common.errors import ClusterError
from ...common.names import HOOK_LABEL
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..api.client import Client
from ..api.discovery import ApiResource, build_api_path
from ..manifest.objects import Manifest, ObjectKey, as_dict, as_dict_list, get_resource_version
from ..manifest.status import get_terminal_phase
from .kstatus import Readiness
from .pods import RedactFunc, diagnose_pod, list_workload_pods
from .watcher import WaitProgressReporter

_STARTUP_FRACTION = 0.25
"""The fraction of its timeout that a hook may stay blocked from starting, for example while a node is added."""


@dataclass(frozen=True, slots=True)
class JobResult:
    """The result of waiting for a hook.

    Attributes:
        outcome: `Vanished` means that the object was deleted and its final state is unknown.
        message: The cause of a failure. The caller must redact it.
        still_running: True if the wait ended before the Job or Pod finished.
    """

    outcome: Literal["Succeeded", "Failed", "Vanished"]
    message: str = ""
    still_running: bool = False


@dataclass(frozen=True, slots=True)
class JobProgress:
    """The state of an unfinished hook. The hook fails if the same `blocker` lasts for `grace_period` seconds."""

    message: str
    blocker: str = ""
    grace_period: float = 0.0


@dataclass
class JobWatcher:
    """A watcher for one hook Job or Pod, identified by its UID.

    Attributes:
        resource_version: Any known resourceVersion of the object.
        on_pods: Receives the pods on every check, because a failed Job may delete its pods and their logs.
        redact: Redacts pod messages before they are truncated.
    """

    client: Client
    resource: ApiResource
    key: ObjectKey
    uid: str
    resource_version: str
    addon: str
    timeout: float
    stop: threading.Event
    on_progress: Callable[[str], None]
    on_pods: Callable[[list[Manifest]], None]
    redact: RedactFunc
    timeouts: Timeouts = DEFAULT_TIMEOUTS

    def wait(self) -> JobResult:
        """Wait until the hook finishes, is blocked or times out. Raise `ClusterError` if it cannot be read."""
        reporter = WaitProgressReporter(self.on_progress, self.timeouts)
        blocker, blocked_since = "", 0.0
        while True:
            live = self._read()
            if live is None:
                final = self._watch()
                return self._build_result(final) if final else JobResult("Vanished")
            if get_terminal_phase(live):
                return self._build_result(live)
            progress = compute_job_progress(
                live, self._list_pods(live), self._get_pod_creation_error, self.timeout, self.redact, self.timeouts
            )
            if progress.blocker != blocker:
                blocker, blocked_since = progress.blocker, reporter.elapsed
            if blocker and reporter.elapsed - blocked_since >= progress.grace_period:
                return JobResult("Failed", progress.message, still_running=True)
            if reporter.elapsed >= self.timeout or self.stop.is_set():
                message = f"timed out after {self.timeout:.0f}s (hookTimeout): {progress.message}"
                return JobResult("Failed", message, still_running=True)
            reporter.report({self.key: Readiness("waiting", progress.message)})
            if final := self._watch():
                return self._build_result(final)

    @property
    def _collection_path(self) -> str:
        return build_api_path(self.resource, self.key.namespace)

    def _read(self) -> Manifest | None:
        """Read the object with a LIST, because only a list resourceVersion is always recent enough for a watch."""
        items, version = self.client.list_all(self._collection_path, field_selector=f"metadata.name={self.key.name}")
        for item in items:
            if item["metadata"]["uid"] == self.uid:
                self.resource_version = version
                return {**item, "apiVersion": self.resource.api_version, "kind": self.resource.kind}
        return None

    def _watch(self) -> Manifest | None:
        """Watch briefly, and return the final state if the object finished or was deleted since the last read."""
        seconds = math.ceil(self.timeouts.hook_watch)
        deadline = time.monotonic() + seconds
        # If the watch fails, the next read returns the current state.
        with suppress(ClusterError):
            for event in self.client.watch(
                self._collection_path, self.resource_version, f"{HOOK_LABEL}={self.addon}", seconds
            ):
                state: Manifest = event["object"]
                if as_dict(state.get("metadata")).get("uid") != self.uid:
                    continue
                self.resource_version = get_resource_version(state)
                # A watch with a label selector also reports DELETED when the label is removed.
                if get_terminal_phase(state) or (event.get("type") == "DELETED" and self._read() is None):
                    return state
        self.stop.wait(max(deadline - time.monotonic(), 0.0))
        return None

    def _build_result(self, final: Manifest) -> JobResult:
        pods = self._list_pods(final)
        match get_terminal_phase(final):
            case "Succeeded":
                return JobResult("Succeeded")
            case "Failed":
                return JobResult("Failed", format_job_failure(final, pods, self.redact))
        return JobResult("Failed", f"the {self.key.kind} was deleted before it finished")

    def _list_pods(self, live: Manifest) -> list[Manifest]:
        try:
            pods = list_workload_pods(self.client, live)
        except ClusterError:
            return []
        self.on_pods(pods)
        return pods

    def _get_pod_creation_error(self) -> str:
        """Return the reason why the Job controller cannot create a pod. The reason is reported only in events."""
        path = f"/api/v1/namespaces/{self.key.namespace}/events"
        with suppress(ClusterError):
            selector = f"involvedObject.uid={self.uid},reason=FailedCreate"
            events, _version = self.client.list_all(path, retry=False, field_selector=selector)
            if events:
                return str(events[-1].get("message"))
        return ""


def compute_job_progress(
    live: Manifest,
    pods: list[Manifest],
    get_pod_creation_error: Callable[[], str],
    timeout: float,
    redact: RedactFunc,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> JobProgress:
    """Describe why a Job or Pod has not finished.

    `timeout` is the total time allowed for the hook. `get_pod_creation_error` is called only if a Job has no pods.
    """
    grace_period = timeout * _STARTUP_FRACTION
    if as_dict(live.get("spec")).get("suspend"):
        return JobProgress("the Job is suspended", "suspended", timeouts.suspended_grace)
    if not pods:
        if not as_dict(live.get("status")).get("active") and (error := get_pod_creation_error()):
            grace_period = min(grace_period, timeouts.rejected_pods_grace)
            return JobProgress(f"cannot create a pod: {error}", "rejected", grace_period)
        return JobProgress("the Job has no pods")
    active = [pod for pod in pods if not get_terminal_phase(pod)]
    for pod in active:
        status = as_dict(pod.get("status"))
        problem = diagnose_pod(pod, redact)
        if problem and problem.permanent:
            return JobProgress(f"pod {problem.pod} cannot start: {problem.message}", "permanent")
        if problem and _is_start_blocked(status):
            return JobProgress(f"pod {problem.pod} cannot start: {problem.message}", "pending", grace_period)
        if sidecar := _describe_running_sidecar(status):
            return JobProgress(sidecar)
    return JobProgress(_describe_pod_problem([*active, *pods], redact) or "still running")


def format_job_failure(manifest: Manifest, pods: list[Manifest], redact: RedactFunc) -> str:
    """Describe a failed Job or Pod by its status reason, such as `BackoffLimitExceeded`, and the first pod problem."""
    status = as_dict(manifest.get("status"))
    failure = next((item for item in as_dict_list(status.get("conditions")) if item.get("type") == "Failed"), status)
    reason = ": ".join(str(failure[name]) for name in ("reason", "message") if failure.get(name))
    return "; ".join(filter(None, [reason, _describe_pod_problem(pods, redact)])) or "no reason was reported"


def _describe_pod_problem(pods: list[Manifest], redact: RedactFunc) -> str:
    problems = (diagnose_pod(pod, redact) for pod in pods)
    return next((f"pod {problem.pod}: {problem.message}" for problem in problems if problem), "")


def _is_start_blocked(status: Manifest) -> bool:
    """Return True for scheduling, image pull and configuration errors, but not for slow pulls or init containers."""
    containers = [*as_dict_list(status.get("initContainerStatuses")), *as_dict_list(status.get("containerStatuses"))]
    reasons = {as_dict(as_dict(container.get("state")).get("waiting")).get("reason") for container in containers}
    reasons |= {condition.get("reason") for condition in as_dict_list(status.get("conditions"))}
    return bool(reasons & {"Unschedulable", "ErrImagePull", "ImagePullBackOff", "CreateContainerConfigError"})


def _describe_running_sidecar(status: Manifest) -> str:
    states = {item.get("name"): as_dict(item.get("state")) for item in as_dict_list(status.get("containerStatuses"))}
    finished = [name for name, state in states.items() if as_dict(state.get("terminated")).get("exitCode") == 0]
    running = [name for name, state in states.items() if "running" in state]
    if not (finished and running):
        return ""
    return (
        f"container {finished[0]} has finished but {running[0]} is still running; a sidecar must be an init container "
        "with restartPolicy: Always"
    )
