"""Create additional cluster users: service accounts with a token and the permissions that a test grants."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml

from local_cluster import Cluster
from tests.support.kube import Kube

RBAC_GROUP = "rbac.authorization.k8s.io"
IMPERSONATED_USER = "system:serviceaccount:rendimiento-system:rendimiento-addons"
"""The service account that bootstrap creates for `addon_impersonate`."""


def service_account_user(namespace: str, name: str) -> str:
    """Return the user name of a service account."""
    return f"system:serviceaccount:{namespace}:{name}"


def create_service_account_kubeconfig(cluster: Cluster, kube: Kube, namespace: str, name: str, directory: Path) -> Path:
    """Create a service account in an existing namespace, and write a kubeconfig for it into `directory`."""
    kube.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}}, namespace=namespace)
    url = f"/api/v1/namespaces/{namespace}/serviceaccounts/{name}/token"
    token = kube.request("POST", url, {"spec": {}})["status"]["token"]
    config: dict[str, Any] = yaml.safe_load(cluster.kubeconfig.read_text())
    config["users"] = [{"name": user["name"], "user": {"token": token}} for user in config["users"]]
    path = directory / f"{name}.kubeconfig"
    path.write_text(yaml.safe_dump(config))
    path.chmod(0o600)
    return path


def grant(kube: Kube, name: str, subject: str, rules: list[dict[str, Any]], namespace: str = "") -> None:
    """Create or replace a role, in a namespace or cluster-wide, and bind it to the user `subject`."""
    scope = {"namespace": namespace} if namespace else {}
    prefix = "" if namespace else "Cluster"
    metadata = {"name": name, **scope}
    role = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": f"{prefix}Role", "metadata": metadata, "rules": rules}
    binding = {
        "apiVersion": f"{RBAC_GROUP}/v1",
        "kind": f"{prefix}RoleBinding",
        "metadata": metadata,
        "roleRef": {"apiGroup": RBAC_GROUP, "kind": f"{prefix}Role", "name": name},
        "subjects": [{"apiGroup": RBAC_GROUP, "kind": "User", "name": subject}],
    }
    kube.apply(role, binding)


def rule(group: str, resources: str, verbs: str) -> dict[str, Any]:
    """Build an RBAC rule from space-separated words: `rule("", "configmaps secrets", "get patch")`."""
    return {"apiGroups": [group], "resources": resources.split(), "verbs": verbs.split()}
