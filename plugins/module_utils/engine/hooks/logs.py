"""The last lines that the pods of a hook logged, collected while the pods are there, and masked."""

from __future__ import annotations

from dataclasses import dataclass, field
from urllib.parse import quote

from ...common.errors import ClusterError
from ...k8s.api.client import Client
from ...k8s.health.pods import Trouble, last_lines
from ...k8s.manifest.graph import references_of_pod
from ...k8s.manifest.objects import Manifest, mapping_of, mappings_of
from ...k8s.redact.redactor import Mask

_LINES = 20
_PODS = 2


@dataclass
class HookLogs:
    """:param mask: learns the live Secrets that the pods are given: the source has other values for them, or none.

    :param unmaskable: why the mask lacks values; then nothing is told of what containers say.
    """

    client: Client
    mask: Mask
    unmaskable: str = ""
    _pods: list[Manifest] = field(default_factory=list)
    _learnt: set[str] = field(default_factory=set)
    _crashes: set[tuple[str, str, int]] = field(default_factory=set)
    _lines: dict[str, list[str]] = field(default_factory=dict)

    def see(self, pods: list[Manifest]) -> None:
        """Note the newest pods, and read the log of each crash at once."""
        self._pods = sorted(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])[-_PODS:]
        for pod in self._pods:
            self._learn_secrets(pod)
            name = pod["metadata"]["name"]
            crashes = {(name, one["name"], one.get("restartCount", 0)) for one in _containers(pod) if _crashed(one)}
            if crashes - self._crashes:
                self._crashes |= crashes
                self._read(pod)

    def hide(self, text: str) -> str:
        """For what a container says: its message at the end may be the end of its log."""
        return "its message is not shown" if self.unmaskable else self.mask.text(text)

    def tail(self) -> list[str]:
        """``pod/container: line`` of all containers of the last pods, init containers first."""
        for pod in self._pods:
            self._read(pod)
        return [line for lines in list(self._lines.values())[-_PODS:] for line in lines]

    def _read(self, pod: Manifest) -> None:
        name, namespace = pod["metadata"]["name"], pod["metadata"]["namespace"]
        if self.unmaskable:
            self._lines[name] = [f"{name}: its log is not shown: {self.unmaskable}"]
            return
        lines = []
        for container in _containers(pod):
            source = Trouble(name, "", container["name"], restarted=bool(container.get("restartCount")))
            logged = last_lines(self.client, namespace, source, self.hide, _LINES)
            lines += [f"{name}/{source.container}: {line}" for line in logged]
        if lines:
            self._lines[name] = lines

    def _learn_secrets(self, pod: Manifest) -> None:
        for kind, name in references_of_pod(pod["spec"]):
            if kind != ("", "Secret") or name in self._learnt or self.unmaskable:
                continue
            path = f"/api/v1/namespaces/{pod['metadata']['namespace']}/secrets/{quote(name, safe='')}"
            try:
                secret = self.client.find(path)
            except ClusterError:
                self.unmaskable = f"Secret {name} can't be read to mask it"
                continue
            if secret:
                self._learnt.add(name)
                self.mask = self.mask.with_secrets_of([secret])


def _containers(pod: Manifest) -> list[Manifest]:
    status = mapping_of(pod.get("status"))
    return [*mappings_of(status.get("initContainerStatuses")), *mappings_of(status.get("containerStatuses"))]


def _crashed(container: Manifest) -> bool:
    ended = mapping_of(mapping_of(container.get("state")).get("terminated"))
    return bool(container.get("restartCount") or ended.get("exitCode"))
