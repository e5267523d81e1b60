"""Helpers for tests that delete objects."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object

LABEL = "rendimiento.ai/addon"
FINALIZER = "example.com/cleanup"


def with_timeouts(engine: Engine, **seconds: float) -> Engine:
    return replace(engine, timeouts=replace(engine.timeouts, **seconds))


def add_finalizer(kube: Kube, kind: str, name: str, namespace: str | None = None) -> None:
    kube.patch(kind, name, {"metadata": {"finalizers": [FINALIZER]}}, namespace)


def remove_finalizers(kube: Kube, kind: str, name: str, namespace: str | None = None) -> None:
    kube.patch(kind, name, {"metadata": {"finalizers": None}}, namespace)


def uid(kube: Kube, kind: str, name: str, namespace: str | None = None) -> str:
    return str(kube.get(kind, name, namespace)["metadata"]["uid"])


def is_intact(kube: Kube, kind: str, name: str, namespace: str | None = None) -> bool:
    """Return True if the object exists and is not being deleted."""
    live = kube.find(kind, name, namespace)
    return live is not None and "deletionTimestamp" not in live["metadata"]


def deletions(run: Run) -> list[str]:
    """Return the run's delete requests as `resource/name`, in the order of the responses."""
    writes = run.requests.writes.on_objects
    return [f"{request.resource}/{request.name}" for request in writes if request.verb == "delete"]


def owner_reference(owner: Object, **fields: Any) -> Object:
    identity = {name: owner["metadata"][name] for name in ("name", "uid")}
    return {"apiVersion": owner["apiVersion"], "kind": owner["kind"], **identity, **fields}


def api_service(group: str, **metadata: Any) -> Object:
    """Return an APIService without a backend. It does not break discovery."""
    return {
        "apiVersion": "apiregistration.k8s.io/v1",
        "kind": "APIService",
        "metadata": {"name": f"v1.{group}", **metadata},
        "spec": {"group": group, "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100},
    }


def event(name: str, namespace: str, *, core: bool) -> Object:
    """Return an Event. The core group and events.k8s.io serve the same objects."""
    subject = {"apiVersion": "v1", "kind": "ConfigMap", "name": "stays", "namespace": namespace}
    common = {
        "kind": "Event",
        "metadata": {"name": name},
        "eventTime": "2026-01-01T00:00:00.000000Z",
        "reportingInstance": "one",
        "action": "Testing",
        "reason": "Tested",
        "type": "Normal",
    }
    if core:
        return {"apiVersion": "v1", **common, "involvedObject": subject, "reportingComponent": "tests"}
    return {"apiVersion": "events.k8s.io/v1", **common, "regarding": subject, "reportingController": "tests"}
