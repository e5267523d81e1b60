"""Helpers for tests of field ownership."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import ADOPT_ANNOTATION
from tests.support.engine import Engine
from tests.support.kube import Kube, Object

OWN_ENTRY = ("rendimiento-addons", "Apply")


def managers(live: Object) -> dict[tuple[str, str], str]:
    """Return the API version of each managedFields entry, by manager and operation."""
    return {(entry["manager"], entry["operation"]): entry["apiVersion"] for entry in live["metadata"]["managedFields"]}


def set_managed_fields(kube: Kube, kind: str, name: str, namespace: str, entries: list[Object]) -> Object:
    patch = [{"op": "replace", "path": "/metadata/managedFields", "value": entries}]
    return kube.patch(kind, name, patch, namespace, type="json")


def scale(kube: Kube, name: str, namespace: str, replicas: int) -> None:
    """Scale a Deployment in the same way as `kubectl scale`."""
    kube.patch("deployment", name, {"spec": {"replicas": replicas}}, namespace, subresource="scale", manager="kubectl")


def main_container(workload: Object) -> Object:
    container: Object = workload["spec"]["template"]["spec"]["containers"][0]
    return container


def with_adopt_annotation(manifest: Object) -> Object:
    return {**manifest, "metadata": {**manifest["metadata"], "annotations": {ADOPT_ANNOTATION: "true"}}}


def assert_nothing_pending(engine: Engine) -> None:
    preview = engine.preview().assert_succeeded()
    assert not [name for name, addon in preview.details.items() if addon.plan.pending], preview.output
