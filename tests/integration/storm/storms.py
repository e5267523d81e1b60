"""A driver and manifests for storm tests."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_storm
from tests.support.engine import Engine, Result
from tests.support.kube import Kube, Object, title
from tests.support.objects import custom_resource_definition, deployment

STATE_NAMESPACE = "rendimiento-system"


@dataclass(frozen=True)
class StormRun:
    """The result of a shutdown or a startup."""

    result: Result

    @property
    def reasons(self) -> dict[str, str]:
        """The reason code of each skipped or failed entry, by workload or else by add-on."""
        entries = [*self.result["skipped"], *self.result["failures"]]
        return {entry["workload"] or entry["addon"]: entry["reason"] for entry in entries}

    @property
    def written(self) -> list[str]:
        """The changed workloads, in the order of the writes."""
        return [diff["before_header"] for diff in self.result["diff"] if not diff["before_header"].startswith("Addon")]

    def assert_succeeded(self) -> StormRun:
        assert not self.result.get("failed"), self.result
        return self


def shut_down(engine: Engine, **options: Any) -> StormRun:
    return StormRun(engine.call(addon_storm, diff=True, state="stopped", **options))


def start_up(engine: Engine, **options: Any) -> StormRun:
    return StormRun(engine.call(addon_storm, diff=True, state="started", **options))


def has_saved_state(kube: Kube) -> bool:
    return kube.find("secret", "addon-storm-state", STATE_NAMESPACE) is not None


def replicas(kube: Kube, name: str, namespace: str, kind: str = "deployment") -> int:
    return int(kube.get(kind, name, namespace)["spec"]["replicas"])


def snapshot(objects: Iterable[Object]) -> dict[str, Object]:
    """Return everything that a storm must restore: content, labels, annotations and field ownership."""

    def extract(manifest: Object) -> Object:
        metadata = manifest["metadata"]
        owners = {
            (entry["manager"], entry["operation"], entry.get("subresource")): entry["fieldsV1"]
            for entry in metadata.get("managedFields", [])
            if entry.get("subresource") != "status" and manifest["kind"] != "Addon"
        }
        content = {name: value for name, value in manifest.items() if name not in ("metadata", "status")}
        return content | {name: metadata.get(name) for name in ("uid", "labels", "annotations")} | {"owners": owners}

    return {title(manifest): extract(manifest) for manifest in objects}


def workload(name: str, *, kind: str = "Deployment", claim: str = "", account: str = "", **spec: Any) -> Object:
    """Return a Deployment, StatefulSet or DaemonSet, with a PVC and a service account if they are named."""
    manifest = deployment(name) | {"kind": kind}
    pod = manifest["spec"]["template"]["spec"]
    pod |= {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]} if claim else {}
    pod |= {"serviceAccountName": account} if account else {}
    manifest["spec"] |= {"serviceName": name, **spec} if kind == "StatefulSet" else spec
    if kind == "DaemonSet":
        del manifest["spec"]["replicas"]
    return manifest


def cron_job(name: str, **spec: Any) -> Object:
    template = {"spec": {"restartPolicy": "Never", "containers": [{"name": "main", "image": "none"}]}}
    spec |= {"schedule": "0 0 29 2 *", "jobTemplate": {"spec": {"template": template}}}
    return {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": name}, "spec": spec}


def autoscaler(target: str) -> Object:
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}, "maxReplicas": 9}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": target},
        "spec": spec,
    }


def scalable_crd(group: str, kind: str, minimum: int = 0) -> Object:
    """Return a CRD whose scale subresource writes `spec.size`."""
    crd = custom_resource_definition(group, kind)
    [version] = crd["spec"]["versions"]
    version["subresources"] = {"scale": {"specReplicasPath": ".spec.size", "statusReplicasPath": ".status.size"}}
    version["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["size"]["minimum"] = minimum
    return crd


def owned_by(manifest: Object, owner: Object) -> Object:
    """Return the manifest with a live object as its controller."""
    identity = {name: owner["metadata"][name] for name in ("name", "uid")}
    reference = {"apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": True, **identity}
    return manifest | {"metadata": manifest["metadata"] | {"ownerReferences": [reference]}}
