"""Build and read the objects of the apply tests. Functions that take a manifest return a changed copy."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from tests.support.engine import AddonRun
from tests.support.kube import Kube, Object, conditions, title
from tests.support.objects import deployment


def stateful_set(name: str, *, replicas: int = 0, service: str = "db", **spec: Any) -> Object:
    manifest = deployment(name, replicas=replicas)
    return {**manifest, "kind": "StatefulSet", "spec": {**manifest["spec"], "serviceName": service, **spec}}


def daemon_set(name: str) -> Object:
    """Return a DaemonSet that matches no node, so that it is ready without pods."""
    manifest = deployment(name)
    del manifest["spec"]["replicas"]
    manifest["spec"]["template"]["spec"]["nodeSelector"] = {"matches": "nothing"}
    return {**manifest, "kind": "DaemonSet"}


def pvc_spec(storage: str, **spec: Any) -> Object:
    return {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": storage}}, **spec}


def pvc_templates(storage: str, storage_class_name: str) -> list[Object]:
    return [{"metadata": {"name": "data"}, "spec": pvc_spec(storage, storageClassName=storage_class_name)}]


def storage_class(name: str, **fields: Any) -> Object:
    head = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": name}}
    return {**head, "provisioner": "example.com/none", **fields}


def service_account(name: str) -> Object:
    return {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}


def annotated(manifest: Object, annotations: dict[str, str]) -> Object:
    manifest = deepcopy(manifest)
    manifest["metadata"].setdefault("annotations", {}).update(annotations)
    return manifest


def replaceable(manifest: Object) -> Object:
    return annotated(manifest, {"rendimiento.ai/replace": "true"})


def depending_on(manifest: Object, *references: str) -> Object:
    return annotated(manifest, {"rendimiento.ai/depends-on": ", ".join(references)}) if references else manifest


def with_spec(manifest: Object, **spec: Any) -> Object:
    return {**manifest, "spec": {**manifest["spec"], **spec}}


def with_selector(workload: Object, app: str) -> Object:
    workload = deepcopy(workload)
    workload["spec"]["selector"]["matchLabels"]["app"] = app
    workload["spec"]["template"]["metadata"]["labels"]["app"] = app
    return workload


def with_container(workload: Object, **fields: Any) -> Object:
    workload = deepcopy(workload)
    container_of(workload).update(fields)
    return workload


def slow_to_start(workload: Object) -> Object:
    """Delay the readiness of the pods, so that a test notices if the sync does not wait for them."""
    workload = deepcopy(workload)
    workload["spec"]["template"]["metadata"]["annotations"] = {"test.io/ready-after": "300ms"}
    return workload


def with_versions(crd: Object, *names: str, unserved: str = "") -> Object:
    """Give a CRD these versions. The last one is the storage version."""
    [version] = crd["spec"]["versions"]
    versions = [{**version, "name": name, "storage": name == names[-1], "served": name != unserved} for name in names]
    return with_spec(crd, versions=versions)


def in_version(manifest: Object, version: str) -> Object:
    return {**manifest, "apiVersion": f"{manifest['apiVersion'].partition('/')[0]}/{version}"}


def spec_schema(crd: Object) -> Object:
    """Return the schema of `spec` in a CRD's first version, to be changed in place."""
    schema: Object = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]
    return schema


def container_of(workload: Object) -> Object:
    container: Object = workload["spec"]["template"]["spec"]["containers"][0]
    return container


def reported_field(kube: Kube, title: str, field: str) -> str:
    """Return the name under which the API server reports a change to an immutable field.

    Kubernetes 1.37 names the field of a StatefulSet. Older versions report only `spec`.
    """
    is_old = int(kube.request("GET", "/version")["minor"]) < 37
    return "spec" if is_old and title.startswith("StatefulSet ") else field


def uid(live: Object) -> str:
    return str(live["metadata"]["uid"])


def live_objects(kube: Kube, namespace: str, *kinds: str) -> dict[str, Object]:
    """Return the objects of these kinds by title. Cluster-scoped kinds ignore the namespace."""
    objects = (live for kind in kinds for live in kube.list(kind, namespace=namespace))
    return {title(live): live for live in objects if live["metadata"]["name"] != "kube-root-ca.crt"}


def applied_at(addon: AddonRun) -> dict[str, int]:
    """Return the etcd revision of each write, by title. Unlike timestamps, revisions order events within a second."""
    return {str(item.key): int(item.applied_state.resource_version) for item in addon.result.applied}


def ready_at(kube: Kube, namespace: str, app: str) -> int:
    """Return the etcd revision at which the only ready pod of a workload became ready, which is its last change."""
    [revision] = (
        int(pod["metadata"]["resourceVersion"])
        for pod in kube.list("pods", f"app={app}", namespace)
        if conditions(pod).get("Ready") == "True"
    )
    return revision
