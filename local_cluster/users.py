"""The users of the cluster and their RBAC permissions."""

from __future__ import annotations

from typing import Any

from .api_client import ApiClient

# The users that get a kubeconfig, with the groups in their certificates. `system:masters` has all permissions.
USERS: dict[str, tuple[str, ...]] = {
    "admin": ("system:masters",),
    "platform": (),
    "viewer": (),
}

STATE_NAMESPACE = "rendimiento-system"
IMPERSONATED_SERVICE_ACCOUNT = "rendimiento-addons"
INVALID_FILES_CONFIG_MAP = "rendimiento-addons-invalid-files"
ADDONS_GROUP = "rendimiento.ai"

RBAC_GROUP = "rbac.authorization.k8s.io"
READ_VERBS = ["get", "list", "watch"]
MANAGE_VERBS = [*READ_VERBS, "create", "update", "patch", "delete", "deletecollection"]


def grant_permissions(api: ApiClient) -> None:
    """Apply the state namespace and the roles and bindings of the users."""
    namespace = f"/api/v1/namespaces/{STATE_NAMESPACE}"
    api.apply(namespace, {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": STATE_NAMESPACE}})
    _grant(api, "platform", _platform_rules())
    _grant(api, "platform", _platform_namespace_rules(), STATE_NAMESPACE)
    # Add-ons can extend the built-in `view` role through ClusterRole aggregation.
    _bind(api, "viewer", "local-cluster-viewer-view", "view")
    _grant_viewer_access(api)


def _grant_viewer_access(api: ApiClient) -> None:
    """Allow the viewer to read all current resources except Secrets.

    RBAC has no deny rules, so the role lists the existing API groups. Groups added later require another call.
    """
    groups = {group["name"] for group in api.get("/apis")["groups"]} | {ADDONS_GROUP}
    resources = [resource["name"] for resource in api.get("/api/v1")["resources"]]
    # Allow only read-only subresources. A GET request to `proxy` or `exec` can have side effects.
    core = [name for name in resources if "/" not in name and name != "secrets"]
    _grant(
        api,
        "viewer",
        [
            _rule([""], [*core, "*/status", "*/scale", "pods/log"], READ_VERBS),
            _rule(sorted(groups), ["*"], READ_VERBS),
        ],
    )


def namespaces_are_ready(api: ApiClient) -> bool:
    """Return True if the initial namespaces have their default service accounts, which pods require."""
    return all(
        api.find(f"/api/v1/namespaces/{namespace}/serviceaccounts/default") is not None
        for namespace in ("default", STATE_NAMESPACE)
    )


def _platform_rules() -> list[dict[str, Any]]:
    return [
        _rule([ADDONS_GROUP], ["addons", "addons/status"], MANAGE_VERBS),
        _rule(["apiextensions.k8s.io"], ["customresourcedefinitions"], ["get"], [f"addons.{ADDONS_GROUP}"]),
    ]


def _platform_namespace_rules() -> list[dict[str, Any]]:
    return [
        _rule(["coordination.k8s.io"], ["leases"], MANAGE_VERBS),
        _rule([""], ["secrets"], MANAGE_VERBS),
        _rule([""], ["configmaps"], ["get", "create", "patch"], [INVALID_FILES_CONFIG_MAP]),
        _rule([""], ["serviceaccounts"], ["get", "impersonate"], [IMPERSONATED_SERVICE_ACCOUNT]),
    ]


def _rule(groups: list[str], resources: list[str], verbs: list[str], names: list[str] | None = None) -> dict[str, Any]:
    rule: dict[str, Any] = {"apiGroups": groups, "resources": resources, "verbs": verbs}
    return rule if names is None else {**rule, "resourceNames": names}


def _grant(api: ApiClient, user: str, rules: list[dict[str, Any]], namespace: str | None = None) -> None:
    """Apply and bind a Role for the user, or a ClusterRole if there is no namespace."""
    name = f"local-cluster-{user}"
    _apply(api, "Role", name, namespace, {"rules": rules})
    _bind(api, user, name, name, namespace)


def _bind(api: ApiClient, user: str, name: str, role: str, namespace: str | None = None) -> None:
    subject = {"apiGroup": RBAC_GROUP, "kind": "User", "name": user}
    reference = {"apiGroup": RBAC_GROUP, "kind": _scoped_kind("Role", namespace), "name": role}
    _apply(api, "RoleBinding", name, namespace, {"subjects": [subject], "roleRef": reference})


def _apply(api: ApiClient, kind: str, name: str, namespace: str | None, content: dict[str, Any]) -> None:
    kind = _scoped_kind(kind, namespace)
    scope = "" if namespace is None else f"/namespaces/{namespace}"
    manifest = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": kind, "metadata": {"name": name}}
    api.apply(f"/apis/{RBAC_GROUP}/v1{scope}/{kind.lower()}s/{name}", {**manifest, **content})


def _scoped_kind(kind: str, namespace: str | None) -> str:
    return f"Cluster{kind}" if namespace is None else kind
