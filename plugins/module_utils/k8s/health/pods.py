"""Diagnose why the pods of a workload are not ready. Nothing is reported about pods that cannot be listed."""

from __future__ import annotations

import textwrap
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from ...common.errors import ClusterError
from ...common.text import format_count
from ..api.client import Client
from ..manifest.kinds import IMMEDIATE_WORKLOAD_KINDS
from ..manifest.objects import GroupKind, Manifest, as_dict, as_dict_list, split_api_version

# CrashLoopBackOff is not permanent, because a container may crash until one of its dependencies has started.
_PERMANENT_REASONS = ("InvalidImageName", "ErrImageNeverPull")
_STARTING_REASONS = ("ContainerCreating", "PodInitializing")
_MAX_MESSAGE_LENGTH = 200
_SELECTOR_FORMATS = {
    "In": "{key} in ({values})",
    "NotIn": "{key} notin ({values})",
    "Exists": "{key}",
    "DoesNotExist": "!{key}",
}

RedactFunc = Callable[[str], str]
"""A function that redacts a message. Call it before truncating, because a partial secret may not be recognized."""


@dataclass(frozen=True, slots=True)
class PodProblem:
    """The reason why a pod is not ready.

    Attributes:
        message: Text from Kubernetes only. It omits termination messages, which can be the tail of a log.
        container: The container whose log may show the cause, or empty if there is none.
        restarted: True if the cause is in the log from before the last restart.
        permanent: True if the pod cannot recover.
        manifest: The live pod.
    """

    pod: str
    message: str
    container: str = ""
    restarted: bool = False
    permanent: bool = False
    manifest: Manifest = field(default_factory=dict, compare=False, repr=False)


def is_workload(group_kind: GroupKind) -> bool:
    """Return True for Pods and for the kinds that create pods as soon as they are applied."""
    return group_kind in IMMEDIATE_WORKLOAD_KINDS


def list_container_statuses(pod: Manifest) -> list[dict[str, Any]]:
    """Return the statuses of a pod's containers, init containers first."""
    status = as_dict(pod.get("status"))
    return [*as_dict_list(status.get("initContainerStatuses")), *as_dict_list(status.get("containerStatuses"))]


def diagnose_pod(pod: Manifest, redact: RedactFunc = str) -> PodProblem | None:
    """Return the reason why a pod is not ready, or None if it is ready or its status shows no reason."""
    name, status = pod["metadata"]["name"], as_dict(pod.get("status"))
    phase = status.get("phase")
    if phase == "Succeeded" or pod["metadata"].get("deletionTimestamp"):
        return None
    conditions = {str(condition.get("type")): condition for condition in as_dict_list(status.get("conditions"))}
    if phase != "Failed" and conditions.get("Ready", {}).get("status") == "True":
        return None
    for container in list_container_statuses(pod):
        if problem := _diagnose_container(pod, container, redact):
            return problem
    if phase == "Failed":
        return PodProblem(name, _shorten(status.get("message") or status.get("reason") or "the pod failed"))
    scheduled = conditions.get("PodScheduled", {})
    if scheduled.get("status") == "False":
        return PodProblem(name, _shorten(scheduled.get("message") or "not scheduled"))
    if phase == "Running":
        unready = (
            item.get("name", "") for item in as_dict_list(status.get("containerStatuses")) if not item.get("ready")
        )
        return PodProblem(name, "running but not ready", str(next(unready, "")), manifest=pod)
    return None


def diagnose_workload(client: Client, workload: Manifest, redact: RedactFunc = str) -> PodProblem | None:
    """Return the most severe problem among the current pods of a workload."""
    try:
        pods = list_workload_pods(client, workload)
    except ClusterError:
        return None
    problems = [problem for pod in pods if (problem := diagnose_pod(pod, redact))]
    return max(
        problems, key=lambda item: (item.permanent, item.restarted, bool(item.container), item.pod), default=None
    )


def list_workload_pods(client: Client, workload: Manifest) -> list[Manifest]:
    """List the pods of a live workload's latest revision. For a Pod, return the Pod itself.

    Raises:
        ClusterError: The pods cannot be listed.
    """
    group, _version = split_api_version(workload["apiVersion"])
    metadata = workload["metadata"]
    if (group, workload["kind"]) == ("", "Pod"):
        return [workload]
    selector = _format_selector(as_dict(as_dict(workload.get("spec")).get("selector")))
    if not selector:
        return []
    namespace = f"namespaces/{quote(metadata['namespace'])}"
    pods, _version = client.list_all(f"/api/v1/{namespace}/pods", selector, retry=False)
    for pod in pods:
        pod["apiVersion"], pod["kind"] = "v1", "Pod"
    match workload["kind"]:
        case "Deployment":
            replica_sets, _version = client.list_all(f"/apis/apps/v1/{namespace}/replicasets", selector, retry=False)
            newest = max(_filter_by_owner(replica_sets, workload), key=_get_revision, default=None)
            return _filter_by_owner(pods, newest) if newest else []
        case "StatefulSet":
            label, revision = "controller-revision-hash", as_dict(workload.get("status")).get("updateRevision")
        case "DaemonSet":
            label = "pod-template-generation"
            revision = (metadata.get("annotations") or {}).get("deprecated.daemonset.template.generation")
        case _:
            label, revision = "", None
    pods = _filter_by_owner(pods, workload)
    # Fall back to the old pods, because an old pod that is not ready blocks a StatefulSet rollout.
    return [pod for pod in pods if revision and (pod["metadata"].get("labels") or {}).get(label) == revision] or pods


def _diagnose_container(pod: Manifest, container: dict[str, Any], redact: RedactFunc) -> PodProblem | None:
    name, state = str(container.get("name")), as_dict(container.get("state"))
    waiting, terminated = as_dict(state.get("waiting")), as_dict(state.get("terminated"))
    reason = waiting.get("reason")
    if not reason and not terminated.get("exitCode"):
        return None
    previous = as_dict(as_dict(container.get("lastState")).get("terminated"))
    restarts = container["restartCount"] if isinstance(container.get("restartCount"), int) else 0
    details = [f"container {name}: {reason or terminated.get('reason') or 'Error'}"]
    details += [f"exit code {end['exitCode']}" for end in (terminated, previous) if end.get("exitCode") is not None][:1]
    if restarts:
        details.append(format_count(restarts, "restart"))
    if waiting.get("message"):
        details.append(redact(str(waiting["message"])))
    return PodProblem(
        pod["metadata"]["name"],
        _shorten(", ".join(details)),
        container=name if reason not in _STARTING_REASONS else "",
        restarted=bool(waiting) and restarts > 0,
        permanent=reason in _PERMANENT_REASONS,
        manifest=pod,
    )


def _filter_by_owner(manifests: list[Manifest], owner: Manifest) -> list[Manifest]:
    uid = owner["metadata"]["uid"]
    return [
        manifest
        for manifest in manifests
        if any(reference.get("uid") == uid for reference in as_dict_list(manifest["metadata"].get("ownerReferences")))
    ]


def _get_revision(replica_set: Manifest) -> int:
    revision = (replica_set["metadata"].get("annotations") or {}).get("deployment.kubernetes.io/revision", "")
    return int(revision) if revision.isdecimal() else 0


def _format_selector(selector: dict[str, Any]) -> str:
    if "matchLabels" not in selector and "matchExpressions" not in selector:
        # The selector of a ReplicationController is a plain map of labels.
        selector = {"matchLabels": selector}
    terms = [f"{label}={value}" for label, value in as_dict(selector.get("matchLabels")).items()]
    for expression in as_dict_list(selector.get("matchExpressions")):
        if template := _SELECTOR_FORMATS.get(str(expression.get("operator"))):
            values = ",".join(map(str, expression.get("values") or []))
            terms.append(template.format(key=expression.get("key"), values=values))
    return ",".join(terms)


def _shorten(text: object) -> str:
    """Truncate between words, so that a secret that is redacted later is not cut in half."""
    return textwrap.shorten(
        str(text), _MAX_MESSAGE_LENGTH, placeholder="…", break_long_words=False, break_on_hyphens=False
    )
