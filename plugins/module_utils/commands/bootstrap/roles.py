"""The RBAC roles and bindings that the bootstrap installs.

The platform role runs syncs, the previewer role runs full previews, and the viewer role reads the status. No role
grants access to the objects of add-ons, but the platform and previewer roles can impersonate a service account that has
this access. A previewer must be as trusted as that account, because a dry run requires the same permissions as a write.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ...common.names import (
    ADDON_CRD_NAME,
    ADDON_GROUP,
    ADDON_PLURAL,
    IMPERSONATED_SERVICE_ACCOUNT,
    INVALID_FILES_CONFIG_MAP,
    PLATFORM_ROLE,
    PREVIEWER_ROLE,
    RBAC_GROUP,
    VIEWER_ROLE,
)
from ...k8s.manifest.objects import Manifest

_READ = ["get", "list", "watch"]
_WRITE = ["create", "update", "patch", "delete"]


@dataclass(frozen=True, slots=True)
class Subject:
    """A user, group or service account in a role binding. Only a service account has a namespace."""

    kind: str
    name: str
    namespace: str = ""

    def to_manifest(self) -> dict[str, str]:
        """Return the entry for the `subjects` field of a binding."""
        if self.kind == "ServiceAccount":
            return {"kind": self.kind, "name": self.name, "namespace": self.namespace}
        return {"apiGroup": RBAC_GROUP, "kind": self.kind, "name": self.name}


def build_roles(namespace: str) -> list[Manifest]:
    """Build the ClusterRoles, and the Roles in the state namespace."""
    addons = [ADDON_PLURAL, f"{ADDON_PLURAL}/status"]
    read_addons = _rule(ADDON_GROUP, addons, _READ)
    read_cluster = [
        _rule("apiextensions.k8s.io", ["customresourcedefinitions"], ["get"], [ADDON_CRD_NAME]),
        # The UID of kube-system identifies the cluster.
        _rule("", ["namespaces"], ["get"], sorted({"kube-system", namespace})),
    ]
    impersonate = _rule("", ["serviceaccounts"], ["get", "impersonate"], [IMPERSONATED_SERVICE_ACCOUNT])
    write_state = [_rule("coordination.k8s.io", ["leases"], _READ + _WRITE), _rule("", ["secrets"], _READ + _WRITE)]
    read_invalid_files = _rule("", ["configmaps"], ["get"], [INVALID_FILES_CONFIG_MAP])
    write_invalid_files = _rule("", ["configmaps"], ["get", "create", "patch"], [INVALID_FILES_CONFIG_MAP])
    return [
        _role(PLATFORM_ROLE, "", [read_addons, _rule(ADDON_GROUP, addons, _WRITE), *read_cluster]),
        _role(PREVIEWER_ROLE, "", [read_addons, *read_cluster]),
        _role(VIEWER_ROLE, "", [read_addons, read_invalid_files], {f"{RBAC_GROUP}/aggregate-to-view": "true"}),
        _role(PLATFORM_ROLE, namespace, [*write_state, write_invalid_files, impersonate]),
        # The rule cannot name the Secrets, because the names of tombstones are not known in advance.
        _role(PREVIEWER_ROLE, namespace, [_rule("", ["secrets"], ["get"]), read_invalid_files, impersonate]),
    ]


def build_service_account_binding(namespace: str) -> Manifest:
    """Build the binding that grants `cluster-admin` to the impersonated service account."""
    account = Subject("ServiceAccount", IMPERSONATED_SERVICE_ACCOUNT, namespace)
    return _binding(IMPERSONATED_SERVICE_ACCOUNT, "", "cluster-admin", [account])


def build_role_bindings(role: str, namespace: str, subjects: list[Subject]) -> list[Manifest]:
    """Build a role's ClusterRoleBinding, and its RoleBinding if the role also exists in the state namespace."""
    return [_binding(role, scope, role, subjects) for scope in ([""] if role == VIEWER_ROLE else ["", namespace])]


def _rule(group: str, resources: list[str], verbs: list[str], names: list[str] | None = None) -> dict[str, Any]:
    rule: dict[str, Any] = {"apiGroups": [group], "resources": resources, "verbs": verbs}
    return rule | {"resourceNames": names} if names else rule


def _role(name: str, namespace: str, rules: list[dict[str, Any]], labels: dict[str, str] | None = None) -> Manifest:
    manifest = _rbac_object("Role", name, namespace)
    if labels:
        manifest["metadata"]["labels"] = labels
    return manifest | {"rules": rules}


def _binding(name: str, namespace: str, role: str, subjects: list[Subject]) -> Manifest:
    return _rbac_object("RoleBinding", name, namespace) | {
        "roleRef": {"apiGroup": RBAC_GROUP, "kind": "Role" if namespace else "ClusterRole", "name": role},
        "subjects": [subject.to_manifest() for subject in subjects],
    }


def _rbac_object(kind: str, name: str, namespace: str) -> Manifest:
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": f"{RBAC_GROUP}/v1", "kind": kind if namespace else f"Cluster{kind}", "metadata": metadata}
