"""Build hook objects, and read their creations and deletions from the audit log."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.jobs import JobResult, JobWatcher
from tests.support.audit import Requests
from tests.support.objects import Object, job

BEFORE_HOOK_CREATION, HOOK_SUCCEEDED, HOOK_FAILED = "before-hook-creation", "hook-succeeded", "hook-failed"
ALL_EVENTS = "pre-install,post-install,pre-upgrade,post-upgrade,pre-delete,post-delete"


def hook(manifest: Object, events: str, *policies: str, weight: int | str | None = None) -> Object:
    """Return the object as a hook. Without delete policies, it has the default policy."""
    annotations = {"helm.sh/hook": events, **manifest["metadata"].get("annotations", {})}
    if policies:
        annotations["helm.sh/hook-delete-policy"] = ",".join(policies)
    if weight is not None:
        annotations["helm.sh/hook-weight"] = str(weight)
    return {**manifest, "metadata": {**manifest["metadata"], "annotations": annotations}}


def hook_job(name: str, outcome: str = "", *, pod: dict[str, Any] | None = None, **spec: Any) -> Object:
    """Return a Job without retries.

    Args:
        name: The name of the Job.
        outcome: The outcome of its pods: `fail`, `hang`, or empty for success.
        pod: Additional fields of the pod spec.
        spec: Additional fields of the Job spec.
    """
    manifest = job(name)
    manifest["spec"] |= {"backoffLimit": 0, **spec}
    manifest["spec"]["template"]["spec"] |= pod or {}
    if outcome:
        manifest["spec"]["template"]["metadata"] = {"labels": {"test.io/outcome": outcome}}
    return manifest


def failing_hook(name: str, event: str) -> Object:
    return hook(hook_job(name, "fail"), event)


def bare_pod(name: str, outcome: str = "", **spec: Any) -> Object:
    """Return the pod of `hook_job` without its Job. It finishes a second earlier."""
    template = hook_job(name, outcome, pod=spec)["spec"]["template"]
    return {"apiVersion": "v1", "kind": "Pod", **template, "metadata": {"name": name, **template.get("metadata", {})}}


def make_service_account(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}


def call_during_next_hook(monkeypatch: pytest.MonkeyPatch, callback: Callable[[], object]) -> None:
    """Call a function while the next hook Job or Pod runs, because simulated pods cannot change anything."""

    def wait(watch: JobWatcher) -> JobResult:
        monkeypatch.setattr(JobWatcher, "wait", original_wait)
        callback()
        return original_wait(watch)

    original_wait = JobWatcher.wait
    monkeypatch.setattr(JobWatcher, "wait", wait)


def list_creates_and_deletes(requests: Requests, namespace: str) -> list[str]:
    """Return the creations and deletions in a namespace, as `+jobs/name` and `-jobs/name`.

    Cluster-scoped objects are included if their name contains `.<namespace>.`. That part is returned as `*`.
    """
    changes = []
    for request in requests.writes.on_objects:
        matches = request.namespace == namespace or (not request.namespace and f".{namespace}." in request.name)
        if not matches or request.resource == "namespaces" or request.name.startswith("sh.helm.release"):
            continue
        if request.code == 201 or (request.verb == "delete" and request.code < 300):
            changes.append(
                f"{'+' if request.code == 201 else '-'}{request.resource}/{request.name.replace(namespace, '*')}"
            )
    return changes
