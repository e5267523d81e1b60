"""Find the running pods of workloads through ownerReferences, and the volumes that are still attached."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass

from ...k8s.api.cluster import Cluster
from ...k8s.api.errors import ApiError
from ...k8s.manifest.fieldpath import get_field
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict, as_dict_list, split_api_version

_MAX_OWNER_DEPTH = 8


@dataclass(frozen=True, slots=True)
class Pod:
    """A pod that has not finished.

    Attributes:
        lineage: The pod itself and its direct and indirect owners, nearest first.
        claims: The PVCs of the pod, as `namespace/name`.
    """

    key: ObjectKey
    lineage: tuple[ObjectKey, ...]
    labels: Mapping[str, str]
    claims: frozenset[str]
    is_ready: bool
    is_terminating: bool


class PodFinder:
    """A reader of pods that caches their owners. Its methods raise `ClusterError`."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._owners: dict[ObjectKey, Manifest | None] = {}

    def list_pods(self, namespaces: Iterable[str] = ("",)) -> list[Pod]:
        """List the pods that have not finished, including terminating pods. An empty namespace means all."""
        selected = set(namespaces)
        paths = ["/api/v1/pods"] if "" in selected else [f"/api/v1/namespaces/{name}/pods" for name in sorted(selected)]
        unfinished = "status.phase!=Succeeded,status.phase!=Failed"
        pages = self._cluster.map_parallel(
            lambda path: self._cluster.client.list_all(path, field_selector=unfinished)[0], paths
        )
        return self._cluster.map_parallel(self._build_pod, [pod for page in pages for pod in page])

    def list_owners(self, manifest: Manifest, depth: int = _MAX_OWNER_DEPTH) -> list[ObjectKey]:
        """List the direct and indirect owners of a live object, nearest first."""
        owners = []
        for reference in as_dict_list(manifest["metadata"].get("ownerReferences")) if depth else []:
            group, _version = split_api_version(reference["apiVersion"])
            resource = self._cluster.discovery.find_preferred(group, reference["kind"])
            namespace = "" if resource and not resource.namespaced else manifest["metadata"].get("namespace", "")
            owners.append(key := ObjectKey(group, reference["kind"], namespace, reference["name"]))
            if owner := self.get_owner(key):
                owners += self.list_owners(owner, depth - 1)
        return owners

    def get_owner(self, key: ObjectKey) -> Manifest | None:
        """Return an owner as it was first read, or None if it does not exist or cannot be read."""
        if key not in self._owners:
            try:
                self._owners[key] = self._cluster.get(key)
            except ApiError:
                # A ReplicaSet or a Job links pods to their workload. A broken custom API must not stop the whole storm.
                if key.group in ("apps", "batch"):
                    raise
                self._owners[key] = None
        return self._owners[key]

    def _build_pod(self, manifest: Manifest) -> Pod:
        metadata = manifest["metadata"]
        key = ObjectKey("", "Pod", metadata["namespace"], metadata["name"])
        claims = (as_dict(volume.get("persistentVolumeClaim")) for volume in manifest["spec"].get("volumes") or [])
        return Pod(
            key,
            (key, *self.list_owners(manifest)),
            metadata.get("labels") or {},
            frozenset(f"{key.namespace}/{claim['claimName']}" for claim in claims if claim),
            is_ready=has_ready_condition(manifest),
            is_terminating="deletionTimestamp" in metadata,
        )


def filter_by_owner(pods: Iterable[Pod], owner: ObjectKey) -> list[Pod]:
    """Return the pods that an object owns, directly or indirectly."""
    return [pod for pod in pods if owner in pod.lineage]


def collect_claims(pods: Iterable[Pod]) -> frozenset[str]:
    """Return the PVCs that any of the pods uses."""
    return frozenset(claim for pod in pods for claim in pod.claims)


def has_ready_condition(manifest: Manifest) -> bool:
    """Return True if the Ready condition of a pod or a node is true."""
    conditions = as_dict_list(as_dict(manifest.get("status")).get("conditions"))
    return any((entry.get("type"), entry.get("status")) == ("Ready", "True") for entry in conditions)


def delete_stuck_pods(cluster: Cluster, pods: Sequence[Pod]) -> None:
    """Gracefully delete the unready pods that keep a StatefulSet from scaling to zero.

    The controller deletes no pod while two or more are unready, which is normal after a database loses its quorum.
    """
    unready = [pod for pod in pods if not (pod.is_ready or pod.is_terminating)]
    for owner, count in Counter(key for pod in unready for key in pod.lineage[1:2]).items():
        if count < 2 or owner.group_kind != ("apps", "StatefulSet"):
            continue
        # If a request fails, the shutdown reports that the pods are still running.
        with suppress(ApiError):
            if get_field(cluster.get(owner), ("spec", "replicas")) == 0:
                for pod in filter_by_owner(unready, owner):
                    cluster.client.delete(f"/api/v1/namespaces/{pod.key.namespace}/pods/{pod.key.name}")


def list_attached_claims(cluster: Cluster) -> set[str]:
    """List the PVCs, as `namespace/name`, whose volume has a VolumeAttachment."""
    attachments, _version = cluster.client.list_all("/apis/storage.k8s.io/v1/volumeattachments")
    attached = {attachment["spec"]["source"].get("persistentVolumeName") for attachment in attachments}
    volumes = cluster.client.list_all("/api/v1/persistentvolumes")[0] if attached else []
    claims = (volume["spec"].get("claimRef") for volume in volumes if volume["metadata"]["name"] in attached)
    return {f"{claim.get('namespace')}/{claim.get('name')}" for claim in claims if claim}
