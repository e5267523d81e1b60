"""Build hook objects, and read their creations and deletions from the audit log."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.jobs import Ending, HookWatch
from tests.support.audit import Requests
from tests.support.objects import Object, job

BEFORE, SUCCEEDED, FAILED = "before-hook-creation", "hook-succeeded", "hook-failed"
EVERY_EVENT = "pre-install,post-install,pre-upgrade,post-upgrade,pre-delete,post-delete"


def hook(made: Object, events: str, *policies: str, weight: int | str | None = None) -> Object:
    """Return the object as a hook. Without delete policies, it has the default policy."""
    annotations = {"helm.sh/hook": events, **made["metadata"].get("annotations", {})}
    if policies:
        annotations["helm.sh/hook-delete-policy"] = ",".join(policies)
    if weight is not None:
        annotations["helm.sh/hook-weight"] = str(weight)
    return {**made, "metadata": {**made["metadata"], "annotations": annotations}}


def work(name: str, outcome: str = "", *, pod: dict[str, Any] | None = None, **spec: Any) -> Object:
    """Return a Job without retries.

    Args:
        name: The name of the Job.
        outcome: The outcome of its pods: `fail`, `hang`, or empty for success.
        pod: Additional fields of the pod spec.
        spec: Additional fields of the Job spec.
    """
    made = job(name)
    made["spec"] |= {"backoffLimit": 0, **spec}
    made["spec"]["template"]["spec"] |= pod or {}
    if outcome:
        made["spec"]["template"]["metadata"] = {"labels": {"test.io/outcome": outcome}}
    return made


def failing_hook(name: str, event: str) -> Object:
    return hook(work(name, "fail"), event)


def bare_pod(name: str, outcome: str = "", **spec: Any) -> Object:
    """Return the pod of `work` without its Job. It finishes a second earlier."""
    template = work(name, outcome, pod=spec)["spec"]["template"]
    return {"apiVersion": "v1", "kind": "Pod", **template, "metadata": {"name": name, **template.get("metadata", {})}}


def account(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}


def at_work(monkeypatch: pytest.MonkeyPatch, deed: Callable[[], object]) -> None:
    """Call a function while the next hook Job or Pod runs, because simulated pods cannot change anything."""

    def wait(watch: HookWatch) -> Ending:
        monkeypatch.setattr(HookWatch, "wait", usual)
        deed()
        return usual(watch)

    usual = HookWatch.wait
    monkeypatch.setattr(HookWatch, "wait", wait)


def deeds(requests: Requests, place: str) -> list[str]:
    """Return the creations and deletions in a namespace, as `+jobs/name` and `-jobs/name`.

    Cluster-scoped objects are included if their name contains `.<place>.`. That part is returned as `*`.
    """
    changes = []
    for one in requests.writes.on_objects:
        here = one.namespace == place or (not one.namespace and f".{place}." in one.name)
        if not here or one.resource == "namespaces" or one.name.startswith("sh.helm.release"):
            continue
        if one.code == 201 or (one.verb == "delete" and one.code < 300):
            changes.append(f"{'+' if one.code == 201 else '-'}{one.resource}/{one.name.replace(place, '*')}")
    return changes
