"""Discover the resources and OpenAPI schemas that the API server serves, and the identity of the current user.

Aggregated discovery lists an unavailable API as stale and omits its resources. Those resources may still exist.
"""

from __future__ import annotations

import threading
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import quote

from ...common.errors import ClusterError
from ..manifest.objects import GroupKind, as_dict, join_api_version
from .client import Client
from .errors import ApiError

CRD_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

_DISCOVERY_V2 = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_DISCOVERY_V2BETA1 = "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList"
_SELF_SUBJECT_REVIEWS_PATH = "/apis/authentication.k8s.io/v1/selfsubjectreviews"

_BUILTIN_GROUPS = frozenset(
    {
        "admissionregistration",
        "apiextensions",
        "apiregistration",
        "authentication",
        "authorization",
        "certificates",
        "coordination",
        "discovery",
        "events",
        "flowcontrol.apiserver",
        "internal.apiserver",
        "networking",
        "node",
        "rbac.authorization",
        "resource",
        "scheduling",
        "settings",
        "storage",
        "storagemigration",
    }
)
"""The built-in API groups that end in `.k8s.io`, without that suffix."""


@dataclass(frozen=True, slots=True)
class ApiResource:
    """A kind in one API version. `plural` is the resource name that is used in API paths."""

    group: str
    version: str
    kind: str
    plural: str
    namespaced: bool
    verbs: tuple[str, ...]
    subresources: tuple[str, ...]

    @property
    def api_version(self) -> str:
        """The `apiVersion` value, such as `apps/v1`."""
        return join_api_version(self.group, self.version)


@dataclass
class Discovery:
    """The resources that an API server serves, with versions in order of preference.

    Attributes:
        server_version: The `gitVersion` of the API server, such as `v1.37.2`.
        stale_group_versions: Each `group/version` whose resources are unknown.
        group_versions: Every other `group/version`, including those that currently have no resources.
    """

    server_version: str
    resources: list[ApiResource]
    stale_group_versions: list[str] = field(default_factory=list)
    group_versions: list[str] = field(default_factory=list)
    _by_kind: dict[GroupKind, dict[str, ApiResource]] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )

    def __post_init__(self) -> None:
        served = (resource.api_version for resource in self.resources)
        self.group_versions = list(dict.fromkeys([*self.group_versions, *served]))
        for resource in self.resources:
            versions = self._by_kind.setdefault((resource.group, resource.kind), {})
            # Several resources can return the same kind. Prefer the stored resource, which supports `get`.
            if resource.version not in versions or "get" not in versions[resource.version].verbs:
                versions[resource.version] = resource

    def find(self, group: str, version: str, kind: str) -> ApiResource | None:
        """Return the resource for a kind in exactly this version."""
        return self._by_kind.get((group, kind), {}).get(version)

    def find_preferred(self, group: str, kind: str) -> ApiResource | None:
        """Return the resource for a kind in the most preferred version that serves it."""
        return next(iter(self._by_kind.get((group, kind), {}).values()), None)

    def find_or_preferred(self, group: str, version: str, kind: str) -> ApiResource | None:
        """Return the resource for a kind in this version, falling back to the preferred version."""
        return self.find(group, version, kind) or self.find_preferred(group, kind)

    def list_versions(self, group: str, kind: str) -> list[str]:
        """Return the served versions of a kind, in order of preference."""
        return list(self._by_kind.get((group, kind), {}))

    def is_group_stale(self, group: str) -> bool:
        """Return True if the group may have kinds that are missing from discovery."""
        return any(group_version.rpartition("/")[0] == group for group_version in self.stale_group_versions)

    def list_api_versions(self) -> list[str]:
        """Return the values for Helm's `--api-versions`, which needs both `apps/v1` and `apps/v1/Deployment`."""
        kinds = (f"{resource.api_version}/{resource.kind}" for resource in self.resources)
        return [*self.group_versions, *dict.fromkeys(kinds)]

    def to_json(self) -> dict[str, Any]:
        """Serialize the discovery data. Resources are compact rows, because every step of a run loads them."""
        rows = [
            [api.group, api.version, api.kind, api.plural, api.namespaced, list(api.verbs), list(api.subresources)]
            for api in self.resources
        ]
        return {
            "server_version": self.server_version,
            "resources": rows,
            "stale": self.stale_group_versions,
            "group_versions": self.group_versions,
        }

    @classmethod
    def from_json(cls, value: dict[str, Any]) -> Discovery:
        """Restore discovery data from the output of `to_json`."""
        resources = [
            ApiResource(group, version, kind, plural, namespaced, tuple(verbs), tuple(subresources))
            for group, version, kind, plural, namespaced, verbs, subresources in value["resources"]
        ]
        return cls(value["server_version"], resources, value["stale"], value["group_versions"])


def fetch_discovery(client: Client) -> Discovery:
    """Fetch the server version and the aggregated discovery documents, in three requests."""
    version = client.get("/version").body
    if not isinstance(version, dict) or "gitVersion" not in version:
        raise ClusterError(f"{client.host} is not a Kubernetes API server", hint="check the URL in the kubeconfig")
    server_version = version["gitVersion"]
    groups: list[dict[str, Any]] = []
    for path in ("/api", "/apis"):
        try:
            document = client.get(path, accept=f"{_DISCOVERY_V2},{_DISCOVERY_V2BETA1}").body
        except ApiError as error:
            if error.status != 406:
                raise
            document = {}
        if document.get("kind") != "APIGroupDiscoveryList":
            raise ClusterError(
                f"the API server {client.host} ({server_version}) does not support aggregated discovery",
                hint="use Kubernetes 1.29 or newer",
            )
        groups += document.get("items") or []
    return parse_discovery(server_version, groups)


def parse_discovery(server_version: str, groups: Iterable[dict[str, Any]]) -> Discovery:
    """Parse the items of an `APIGroupDiscoveryList`. The v2 and v2beta1 formats are identical."""
    resources: list[ApiResource] = []
    current: list[str] = []
    stale: list[str] = []
    for item in groups:
        group = item["metadata"].get("name") or ""
        for entry in item.get("versions") or []:
            version = entry["version"]
            group_versions = stale if entry.get("freshness") == "Stale" else current
            group_versions.append(join_api_version(group, version))
            resources += (_parse_resource(group, version, resource) for resource in entry.get("resources") or [])
    return Discovery(server_version, resources, stale, current)


def _parse_resource(group: str, version: str, entry: dict[str, Any]) -> ApiResource:
    return ApiResource(
        group,
        version,
        (entry.get("responseKind") or {}).get("kind") or "",
        entry["resource"],
        entry.get("scope") == "Namespaced",
        tuple(entry.get("verbs") or ()),
        tuple(subresource["subresource"] for subresource in entry.get("subresources") or ()),
    )


def build_api_path(resource: ApiResource, namespace: str = "", name: str = "", subresource: str = "") -> str:
    """Return the API path of an object, or of a collection if `name` is empty.

    An empty `namespace` selects all namespaces. For a cluster-scoped resource, `namespace` is ignored.
    """
    prefix = f"/apis/{resource.group}" if resource.group else "/api"
    parts = [prefix, resource.version]
    if resource.namespaced and namespace:
        parts += ["namespaces", quote(namespace, safe="")]
    elif resource.namespaced and name:
        raise ClusterError("a namespace is required for this kind", subject=f"{resource.kind} {name}")
    parts.append(resource.plural)
    if name:
        # RBAC object names can contain colons and other special characters, as in system:node-reader.
        parts.append(quote(name, safe=":"))
        if subresource:
            parts.append(subresource)
    return "/".join(parts)


def is_builtin_group(group: str) -> bool:
    """Return True if an API group is part of Kubernetes. Some add-ons also use the `.k8s.io` suffix."""
    return "." not in group or group.removesuffix(".k8s.io") in _BUILTIN_GROUPS


class OpenApiClient:
    """A thread-safe cache of the API server's OpenAPI v3 documents, which every authenticated user can read.

    Documents are fetched on demand because they are large (1.6 MB for the core group).
    """

    def __init__(self, client: Client) -> None:
        self._client = client
        self._documents: dict[str, dict[str, Any] | None] = {}
        self._lock = threading.Lock()

    def get_document(self, api_version: str) -> dict[str, Any] | None:
        """Return the document for an API version such as `apps/v1`, reduced to `components.schemas`.

        The result is `None` if the API server rejects the request or has no such document.
        """
        with self._lock:
            if api_version not in self._documents:
                self._documents[api_version] = self._fetch(api_version)
            return self._documents[api_version]

    def _fetch(self, api_version: str) -> dict[str, Any] | None:
        root = "apis" if "/" in api_version else "api"
        try:
            document = self._client.get(f"/openapi/v3/{root}/{quote(api_version)}").body
        except ApiError:
            return None
        schemas = as_dict(as_dict(document).get("components")).get("schemas")
        return {"components": {"schemas": schemas}} if isinstance(schemas, dict) else None


def get_current_user(client: Client) -> str:
    """Return the authenticated user name, or an empty string if SelfSubjectReview is unavailable (before 1.28)."""
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    try:
        return str(client.post(_SELF_SUBJECT_REVIEWS_PATH, review).body["status"]["userInfo"]["username"])
    except ApiError:
        return ""
