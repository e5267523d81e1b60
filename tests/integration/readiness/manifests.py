"""Objects and expected conditions for the readiness tests."""

from __future__ import annotations

from typing import Any

from tests.support.kube import Object

HEALTHY = {"Synced": "True", "Healthy": "True", "Ready": "True"}
UNHEALTHY = {"Synced": "True", "Healthy": "False", "Ready": "False"}


def manifest(api_version: str, kind: str, name: str, spec: Object, **metadata: Any) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **metadata}, "spec": spec}


def with_spec(original: Object, **spec: Any) -> Object:
    return {**original, "spec": {**original["spec"], **spec}}


def pod(name: str, restart_policy: str, outcome: str = "") -> Object:
    spec = {"restartPolicy": restart_policy, "containers": [{"name": "main", "image": "none"}]}
    return manifest("v1", "Pod", name, spec, labels={"test.io/outcome": outcome})
