"""Block deletions that would cascade through ownerReferences to a protected object such as a PVC."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import Any

from ...common.names import PROTECTED_KINDS, RBAC_GROUP
from ...common.reasons import Code, Reason
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import build_api_path
from ...k8s.api.errors import ApiError
from ...k8s.manifest.objects import GroupKind, Manifest, ObjectKey, split_api_version

STATEFUL_SET = ("apps", "StatefulSet")

_PVC = ("", "PersistentVolumeClaim")
# Objects of these groups own no protected objects, except for StatefulSets and manually set ownerReferences on PVCs.
_LOW_RISK_GROUPS = frozenset({
    "", "admissionregistration.k8s.io", "apiregistration.k8s.io", "apps", "autoscaling", "batch", "coordination.k8s.io",
    "discovery.k8s.io", "events.k8s.io", "networking.k8s.io", "policy", RBAC_GROUP, "scheduling.k8s.io",
})  # fmt: skip
_MAX_OWNER_DEPTH = 5


def may_own_protected_objects(key: ObjectKey) -> bool:
    """Return True for kinds that commonly own protected objects, such as a database operator's custom resources."""
    return key.group not in _LOW_RISK_GROUPS or key.group_kind == STATEFUL_SET


class CascadeChecker:
    """A search from the protected objects up through their owners.

    Attributes:
        warnings: The namespaces in which PVCs could not be listed, if all candidates there are of low-risk kinds.
    """

    def __init__(self, cluster: Cluster) -> None:
        self.warnings: list[str] = []
        self._cluster = cluster
        self._owner_references: dict[str, list[dict[str, Any]]] = {}

    def find_blockers(self, candidates: Collection[tuple[ObjectKey, str]]) -> dict[str, Reason]:
        """Return the reason to keep each blocked candidate, by UID. Each candidate is a pair of object key and UID.

        Raises:
            ClusterError: The protected objects or their owners cannot be read.
        """
        uids = {uid for _key, uid in candidates if uid}
        high_risk = {key.namespace for key, _uid in candidates if may_own_protected_objects(key)}
        # The empty namespace stands for cluster-scoped candidates, which can own objects in every namespace.
        low_risk = set() if "" in high_risk else {key.namespace for key, _uid in candidates} - high_risk - {""}
        blockers: dict[str, Reason] = {}

        def search(kind: GroupKind, namespace: str) -> None:
            for protected in self._cluster.list_metadata(kind, namespace):
                metadata = protected["metadata"]
                key = ObjectKey(*kind, metadata.get("namespace") or "", metadata["name"])
                for uid in uids.intersection(self._walk_owners(metadata.get("ownerReferences"), key.namespace)):
                    blockers.setdefault(uid, Reason(Code.CASCADES_TO_PROTECTED, object=key))

        for kind in sorted(PROTECTED_KINDS):
            resource = self._cluster.discovery.find_preferred(*kind)
            if "" in high_risk:
                search(kind, "")
            elif resource and resource.namespaced:
                for namespace in sorted(high_risk):
                    search(kind, namespace)
        for namespace in sorted(low_risk):
            try:
                search(_PVC, namespace)
            except ApiError as error:
                if not error.is_forbidden:
                    raise
                self.warnings.append(
                    f"cannot check whether the object owns a PVC in namespace {namespace}: {error.message}"
                )
        return blockers

    def _walk_owners(self, references: list[dict[str, Any]] | None, namespace: str, depth: int = 0) -> Iterator[str]:
        """Yield the UIDs of the direct and indirect owners."""
        for reference in references or []:
            # A PVC that a Pod owns is an ephemeral volume, which is meant to be deleted with the Pod.
            if depth <= _MAX_OWNER_DEPTH and reference.get("kind") != "Pod":
                yield reference["uid"]
                yield from self._walk_owners(self._get_owner_references(reference, namespace), namespace, depth + 1)

    def _get_owner_references(self, reference: dict[str, Any], namespace: str) -> list[dict[str, Any]]:
        group, version = split_api_version(str(reference.get("apiVersion")))
        resource = self._cluster.discovery.find(group, version, str(reference.get("kind")))
        if resource is None:
            return []
        path = build_api_path(resource, namespace, str(reference.get("name")))
        if path not in self._owner_references:
            owner: Manifest = self._cluster.client.get_or_none(path) or {"metadata": {}}
            self._owner_references[path] = owner["metadata"].get("ownerReferences") or []
        return self._owner_references[path]
