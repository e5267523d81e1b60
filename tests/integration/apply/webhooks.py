"""Admission webhooks that are limited to one namespace, and probes for them."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from tests.support.kube import Kube, KubeError, Object
from tests.support.objects import config_map, service

DOMAIN = "webhooks.apply.test"
VALIDATING = "ValidatingWebhookConfiguration"


def webhook(name: str, namespace: str, *resources: str, group: str = "", **fields: Any) -> Object:
    """Return a configuration that sends writes in a namespace to the Service `hook` of that namespace."""
    rule = {"apiGroups": [group], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"], "resources": [*resources]}
    entry = {
        "name": f"{name}.{DOMAIN}",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Fail",
        "clientConfig": {"service": {"name": "hook", "namespace": namespace}},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "rules": [rule],
        **fields,
    }
    api_version = "admissionregistration.k8s.io/v1"
    return {"apiVersion": api_version, "kind": VALIDATING, "metadata": {"name": name}, "webhooks": [entry]}


def dead_service() -> Object:
    """Return the Service `hook` without a cluster IP, so that calls fail immediately instead of timing out."""
    manifest = service("hook")
    manifest["spec"]["clusterIP"] = "None"
    return manifest


def call_failure(name: str) -> str:
    """Return the API server's message for a webhook that is unavailable."""
    return f'failed calling webhook "{name}.{DOMAIN}"'


def hits_dead_webhook(kube: Kube, method: str, path: str, body: Object) -> bool:
    """Send a request and return True if it fails because a webhook is unavailable."""
    content_type = {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else None
    try:
        kube.request(method, path, body, content_type)
    except KubeError as error:
        assert "failed calling webhook" in str(error)
        return True
    return False


def blocks_config_maps(kube: Kube, namespace: str) -> bool:
    return hits_dead_webhook(kube, "POST", f"/api/v1/namespaces/{namespace}/configmaps?dryRun=All", config_map("probe"))


@contextmanager
def removed_afterwards(kube: Kube, kind: str, *names: str) -> Iterator[None]:
    """Delete cluster-scoped objects after the block, because they would affect other tests."""
    try:
        yield
    finally:
        for name in names:
            if kube.find(kind, name):
                kube.delete(kind, name)
