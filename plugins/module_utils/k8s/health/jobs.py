"""Waits for the Job or Pod of a hook to end, by watch and uid, and tells early when it never will."""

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
from ..api.discovery import Resource, path_of
from ..manifest.objects import Manifest, ObjectKey, mapping_of, mappings_of, resource_version_of
from ..manifest.status import end_of
from .kstatus import Readiness
from .pods import Hide, pods_of, trouble_of_pod
from .watcher import Lines

_START_SHARE = 0.25
"""Of its time, a hook may spend so much on one obstacle to its start: a node may have to be added for it."""


@dataclass(frozen=True, slots=True)
class Ending:
    """``Vanished``: it is gone, and the server does not know any more in which state. ``reason`` is not masked.

    ``runs_on``: the wait was given up, and the Job or Pod may still end.
    """

    outcome: Literal["Succeeded", "Failed", "Vanished"]
    reason: str = ""
    runs_on: bool = False


@dataclass(frozen=True, slots=True)
class Standing:
    """Why a hook has not ended yet. It has failed when one ``obstacle`` lasts for ``patience`` seconds."""

    text: str
    obstacle: str = ""
    patience: float = 0.0


@dataclass
class HookWatch:
    """:param since: a resourceVersion of the object. :param seconds: that it has to end.

    :param on_pods: gets its pods whenever they are looked at; a Job that gives up may delete them, with their logs.
    :param hide: masks what pods say, before that is shortened.
    """

    client: Client
    resource: Resource
    key: ObjectKey
    uid: str
    since: str
    addon: str
    seconds: float
    stop: threading.Event
    progress: Callable[[str], None]
    on_pods: Callable[[list[Manifest]], None]
    hide: Hide
    timeouts: Timeouts = DEFAULT_TIMEOUTS

    def wait(self) -> Ending:
        """:raises ClusterError: the object can't be read."""
        lines = Lines(self.progress, self.timeouts)
        obstacle, met = "", 0.0
        while True:
            live = self._look()
            if live is None:
                last = self._listen()
                return self._ending(last) if last else Ending("Vanished")
            if end_of(live):
                return self._ending(live)
            standing = standing_of(live, self._pods(live), self._refusal, self.seconds, self.hide, self.timeouts)
            if standing.obstacle != obstacle:
                obstacle, met = standing.obstacle, lines.elapsed
            if obstacle and lines.elapsed - met >= standing.patience:
                return Ending("Failed", standing.text, runs_on=True)
            if lines.elapsed >= self.seconds or self.stop.is_set():
                late = f"not done after {self.seconds:.0f} s (hookTimeout): {standing.text}"
                return Ending("Failed", late, runs_on=True)
            lines.tell({self.key: Readiness("waiting", standing.text)})
            if last := self._listen():
                return self._ending(last)

    @property
    def _collection(self) -> str:
        return path_of(self.resource, self.key.namespace)

    def _look(self) -> Manifest | None:
        """A LIST, since only that tells a resourceVersion that is sure to be recent enough for a watch."""
        items, version = self.client.list_all(self._collection, field_selector=f"metadata.name={self.key.name}")
        for item in items:
            if item["metadata"]["uid"] == self.uid:
                self.since = version
                return {**item, "apiVersion": self.resource.api_version, "kind": self.resource.kind}
        return None

    def _listen(self) -> Manifest | None:
        """The state in which it ended or was deleted, when that has happened since the last look, or happens soon."""
        seconds = math.ceil(self.timeouts.hook_watch)
        until = time.monotonic() + seconds
        # What a broken watch misses, the next look finds.
        with suppress(ClusterError):
            for event in self.client.watch(self._collection, self.since, f"{HOOK_LABEL}={self.addon}", seconds):
                state: Manifest = event["object"]
                if mapping_of(state.get("metadata")).get("uid") != self.uid:
                    continue
                self.since = resource_version_of(state)
                # To a watch by label, an object that has lost the label is deleted, too.
                if end_of(state) or (event.get("type") == "DELETED" and self._look() is None):
                    return state
        self.stop.wait(max(until - time.monotonic(), 0.0))
        return None

    def _ending(self, last: Manifest) -> Ending:
        pods = self._pods(last)
        match end_of(last):
            case "Succeeded":
                return Ending("Succeeded")
            case "Failed":
                return Ending("Failed", failure_of(last, pods, self.hide))
        return Ending("Failed", "it was deleted before it ended")

    def _pods(self, live: Manifest) -> list[Manifest]:
        try:
            pods = pods_of(self.client, live)
        except ClusterError:
            return []
        self.on_pods(pods)
        return pods

    def _refusal(self) -> str:
        """Why the Job controller could not create a pod; it says so in events alone."""
        path = f"/api/v1/namespaces/{self.key.namespace}/events"
        with suppress(ClusterError):
            selector = f"involvedObject.uid={self.uid},reason=FailedCreate"
            events, _version = self.client.list_all(path, retry=False, field_selector=selector)
            if events:
                return str(events[-1].get("message"))
        return ""


def standing_of(
    live: Manifest,
    pods: list[Manifest],
    refusal: Callable[[], str],
    seconds: float,
    hide: Hide,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> Standing:
    """Of a Job or Pod that has not ended, and that has so many seconds in all.

    :param refusal: asked of a Job without pods, why it has none.
    """
    patience = seconds * _START_SHARE
    if mapping_of(live.get("spec")).get("suspend"):
        return Standing("it is suspended, so it does not start", "suspended", timeouts.suspended_grace)
    if not pods:
        if not mapping_of(live.get("status")).get("active") and (refused := refusal()):
            return Standing(f"it does not start: {refused}", "refused", min(patience, timeouts.rejected_pods_grace))
        return Standing("it has no pod")
    active = [pod for pod in pods if not end_of(pod)]
    for pod in active:
        status = mapping_of(pod.get("status"))
        trouble = trouble_of_pod(pod, hide)
        if trouble and trouble.final:
            return Standing(f"it does not start: pod {trouble.pod}: {trouble.text}", "hopeless")
        if trouble and _can_not_start(status):
            return Standing(f"it does not start: pod {trouble.pod}: {trouble.text}", "pending", patience)
        if sidecar := _sidecar(status):
            return Standing(sidecar)
    return Standing(_trouble([*active, *pods], hide) or "it runs")


def failure_of(last: Manifest, pods: list[Manifest], hide: Hide) -> str:
    """Why a Job or Pod failed: what it says itself (BackoffLimitExceeded, Evicted), then what a pod says."""
    status = mapping_of(last.get("status"))
    said = next((one for one in mappings_of(status.get("conditions")) if one.get("type") == "Failed"), status)
    own = ": ".join(str(said[name]) for name in ("reason", "message") if said.get(name))
    return "; ".join(filter(None, [own, _trouble(pods, hide)])) or "it failed"


def _trouble(pods: list[Manifest], hide: Hide) -> str:
    troubles = (trouble_of_pod(pod, hide) for pod in pods)
    return next((f"pod {one.pod}: {one.text}" for one in troubles if one), "")


def _can_not_start(status: Manifest) -> bool:
    """No node takes the pod, or a container lacks its image or its configuration; slow pulls and inits are no fault."""
    containers = [*mappings_of(status.get("initContainerStatuses")), *mappings_of(status.get("containerStatuses"))]
    reasons = {mapping_of(mapping_of(one.get("state")).get("waiting")).get("reason") for one in containers}
    reasons |= {one.get("reason") for one in mappings_of(status.get("conditions"))}
    return bool(reasons & {"Unschedulable", "ErrImagePull", "ImagePullBackOff", "CreateContainerConfigError"})


def _sidecar(status: Manifest) -> str:
    states = {one.get("name"): mapping_of(one.get("state")) for one in mappings_of(status.get("containerStatuses"))}
    done = [name for name, state in states.items() if mapping_of(state.get("terminated")).get("exitCode") == 0]
    running = [name for name, state in states.items() if "running" in state]
    if not (done and running):
        return ""
    return (
        f"container {done[0]} has ended and {running[0]} runs on; a sidecar lets a pod end only as an init container "
        "with restartPolicy: Always"
    )
