"""Read and redact the last log lines of pods.

Never put log lines in an error or a status. Errors and statuses are visible to users who cannot read pod logs.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from typing import Any
from urllib.parse import quote

from ...common.errors import ClusterError
from ...common.text import truncate
from ..api.client import Client
from ..manifest.graph import list_pod_references
from ..manifest.objects import Manifest, as_dict
from ..redact.output import OutputRedactor
from .pods import PodProblem, list_container_statuses

_MAX_PODS = 2
_MAX_LINE_LENGTH = 200
_MAX_LOG_BYTES = 64 * 1024
_TERMINATION_MESSAGE_BYTES = 2048
"""The kubelet drops the beginning of a log tail that is longer than this."""

_ANSI_ESCAPE = re.compile("\x1b\\[[0-9;?]*[A-Za-z]")


class PodLogReader:
    """A log reader for the pods of one workload or hook. It returns lines of the form `pod/container: text`.

    A pod can log the values of Secrets that are not in the source. The reader therefore adds every Secret that the pod
    references to the redactor. If a referenced Secret cannot be read, the logs are withheld.

    Args:
        client: The client that reads the logs and Secrets.
        redactor: The redactor of the add-on.
        max_lines: The limit for each container.
        withheld_reason: Set this if the redactor is already known to lack secret values.
    """

    def __init__(self, client: Client, redactor: OutputRedactor, max_lines: int, withheld_reason: str = "") -> None:
        self._client = client
        self._redactor = redactor
        self._max_lines = max_lines
        self._withheld_reason = withheld_reason
        self._learned_secrets: set[str] = set()
        self._pods: list[Manifest] = []
        self._crashes: set[tuple[str, str, int]] = set()
        self._lines: dict[str, list[str]] = {}

    def read_problem(self, problem: PodProblem) -> list[str]:
        """Read the log of the container that has a problem."""
        statuses = [item for item in list_container_statuses(problem.manifest) if item.get("name") == problem.container]
        return self._read(problem.manifest, statuses, prefer_previous=problem.restarted) if statuses else []

    def observe_pods(self, pods: list[Manifest]) -> None:
        """Track the newest pods. Read the log after each crash, because a Job may delete its failed pods."""
        self._pods = sorted(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])[-_MAX_PODS:]
        for pod in self._pods:
            self._learn_secrets(pod)
            if crashes := set(_list_crashes(pod)) - self._crashes:
                self._crashes |= crashes
                self._save_log(pod)

    def read_observed(self) -> list[str]:
        """Return the logs of all containers of the newest observed pods, even if the pods were deleted."""
        for pod in self._pods:
            self._save_log(pod)
        return [line for lines in list(self._lines.values())[-_MAX_PODS:] for line in lines]

    def redact(self, message: str) -> str:
        """Redact or withhold a kubelet message, which can contain the command or environment of a container."""
        return "message withheld" if self._withheld_reason else self._redactor.redact_text(message)

    def _save_log(self, pod: Manifest) -> None:
        if lines := self._read(pod, list_container_statuses(pod), prefer_previous=True):
            self._lines[pod["metadata"]["name"]] = lines

    def _read(self, pod: Manifest, containers: list[dict[str, Any]], *, prefer_previous: bool) -> list[str]:
        self._learn_secrets(pod)
        name = pod["metadata"]["name"]
        if self._withheld_reason:
            return [f"{name}: log withheld: {self._withheld_reason}"]
        lines = []
        for container in containers:
            previous = prefer_previous and bool(container.get("restartCount"))
            log = self._fetch_log(pod, container["name"], previous=True) if previous else []
            log = log or self._fetch_log(pod, container["name"], previous=False)
            message = self._split_redacted(_get_termination_message(container, previous=previous))
            # With terminationMessagePolicy: FallbackToLogsOnError, the message repeats the log.
            if message and message[-1] not in log:
                log += message
            lines += [f"{name}/{container['name']}: {line}" for line in log[-self._max_lines :]]
        return lines

    def _fetch_log(self, pod: Manifest, container: str, *, previous: bool) -> list[str]:
        query: dict[str, Any] = {"container": container, "tailLines": self._max_lines, "limitBytes": _MAX_LOG_BYTES}
        query |= {"previous": "true"} if previous else {}
        path = f"{_build_path(pod, 'pods', pod['metadata']['name'])}/log"
        with suppress(ClusterError):
            return self._split_redacted(str(self._client.get(path, query=query, accept="*/*", retry=False).body))
        return []

    def _split_redacted(self, text: str) -> list[str]:
        lines = self._redactor.redact_text(_ANSI_ESCAPE.sub("", text)).splitlines()
        printable = ("".join(char if char.isprintable() else " " for char in line).strip() for line in lines)
        return [truncate(line, _MAX_LINE_LENGTH) for line in printable if line]

    def _learn_secrets(self, pod: Manifest) -> None:
        for kind, name in list_pod_references(pod["spec"]):
            if kind != ("", "Secret") or name in self._learned_secrets or self._withheld_reason:
                continue
            try:
                secret = self._client.get_or_none(_build_path(pod, "secrets", name))
            except ClusterError:
                self._withheld_reason = f"cannot read Secret {name} to redact its values"
                return
            if secret:
                self._learned_secrets.add(name)
                self._redactor.learn([secret])


def _build_path(pod: Manifest, plural: str, name: str) -> str:
    return f"/api/v1/namespaces/{quote(pod['metadata']['namespace'])}/{plural}/{quote(name, safe='')}"


def _list_crashes(pod: Manifest) -> Iterator[tuple[str, str, int]]:
    for container in list_container_statuses(pod):
        if container.get("restartCount") or _get_termination(container, "state").get("exitCode"):
            yield pod["metadata"]["name"], container["name"], container.get("restartCount", 0)


def _get_termination(container: dict[str, Any], state: str) -> dict[str, Any]:
    return as_dict(as_dict(container.get(state)).get("terminated"))


def _get_termination_message(container: dict[str, Any], *, previous: bool) -> str:
    states = ("state", "lastState") if previous else ("state",)
    message = str(next(filter(None, (_get_termination(container, state).get("message") for state in states)), ""))
    # The first line of a truncated message may start in the middle of a secret.
    return message if len(message.encode(errors="replace")) < _TERMINATION_MESSAGE_BYTES else message.partition("\n")[2]
