"""Infer the apply order of an add-on's objects from their references and `depends-on` annotations.

Webhook configurations are applied last, because a webhook without a running backend would reject the other objects.
"""

from __future__ import annotations

import graphlib
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import StrEnum
from itertools import pairwise
from typing import Any

from ...common.dag import Edge, Graph, Node, Requirement, find_reachable
from ...common.errors import GraphError
from ...common.names import DEPENDS_ON_ANNOTATION, RBAC_GROUP
from ...common.text import format_list
from .crds import is_crd, list_crd_kinds
from .kinds import API_SERVICE, SERVICE_BACKEND_KINDS, WEBHOOK_CONFIGURATION_KINDS
from .objects import GroupKind, Manifest, ObjectKey, as_dict, as_dict_list, get_object_key, split_api_version
from .workloads import get_pod_labels, get_pod_spec

PREREQUISITE_KINDS: frozenset[GroupKind] = frozenset(
    {("", "Namespace"), ("apiextensions.k8s.io", "CustomResourceDefinition")}
)
"""Kinds that are applied and awaited before all other objects of an add-on."""

_SERVICE_ACCOUNT: GroupKind = ("", "ServiceAccount")
_CONFIG_MAP: GroupKind = ("", "ConfigMap")
_SECRET: GroupKind = ("", "Secret")
_TOKEN_ACCOUNT_ANNOTATION = "kubernetes.io/service-account.name"
_PRIORITY_CLASS: GroupKind = ("scheduling.k8s.io", "PriorityClass")
_RUNTIME_CLASS: GroupKind = ("node.k8s.io", "RuntimeClass")
_STORAGE_CLASS: GroupKind = ("storage.k8s.io", "StorageClass")
_CLUSTER_SCOPED = (_PRIORITY_CLASS, _RUNTIME_CLASS)

# Commonly referenced kinds come first, and admission webhooks last.
_RANKS: dict[GroupKind, int] = {
    **dict.fromkeys(PREREQUISITE_KINDS, 0),
    _PRIORITY_CLASS: 1,
    _STORAGE_CLASS: 1,
    _SERVICE_ACCOUNT: 2,
    (RBAC_GROUP, "ClusterRole"): 2,
    (RBAC_GROUP, "Role"): 2,
    (RBAC_GROUP, "ClusterRoleBinding"): 3,
    (RBAC_GROUP, "RoleBinding"): 3,
    _SECRET: 3,
    _CONFIG_MAP: 3,
    ("", "PersistentVolume"): 2,
    ("", "PersistentVolumeClaim"): 3,
    ("", "Service"): 4,
    **dict.fromkeys(WEBHOOK_CONFIGURATION_KINDS, 9),
}
_DEFAULT_RANK = 5

_MAX_LISTED = 10

Edges = dict[ObjectKey, dict[ObjectKey, Edge[ObjectKey]]]
"""The edges of each object by dependency, strongest first. Cycles are broken at the weakest edge."""


class EdgeReason(StrEnum):
    """The edge reasons that affect decisions. Compare members, because the values are only for messages."""

    DEPENDS_ON = "depends-on"
    SERVICE_BACKEND = "service backend"
    CONVERSION_WEBHOOK = "conversion webhook"


def get_apply_rank(key: ObjectKey) -> int:
    """Return the rank that orders objects with no dependency between them, lowest first."""
    return _RANKS.get(key.group_kind, _DEFAULT_RANK)


@dataclass(frozen=True, slots=True)
class ObjectGraph:
    """An acyclic graph of the dependencies between objects.

    `warnings` describes, for each object, the inferred edges that were dropped to break a cycle.
    """

    edges: dict[ObjectKey, list[Edge[ObjectKey]]]
    warnings: dict[ObjectKey, list[str]]

    @classmethod
    def from_manifests(cls, manifests: Iterable[Manifest]) -> ObjectGraph:
        """Build the graph, ignoring references to objects outside `manifests`.

        Raises:
            GraphError: The `depends-on` annotations are malformed, form a cycle or cannot be satisfied.
        """
        objects = {get_object_key(manifest): manifest for manifest in manifests}
        finder = _EdgeFinder(objects)
        edges = {key: finder.find_edges(key) for key in objects}
        warnings = _break_cycles(edges)
        last = _find_webhooks_and_dependents(edges)
        others = [key for key in edges if key not in last]
        for key in [key for key in last if key.group_kind in WEBHOOK_CONFIGURATION_KINDS]:
            requirement: Requirement = "ended" if finder.has_known_backends(key) else "applied"
            edges[key] = {other: Edge(other, "webhooks are applied last", requirement) for other in others} | edges[key]
        return cls({key: list(dependencies.values()) for key, dependencies in edges.items()}, warnings)

    def get_edges_within(self, key: ObjectKey, keys: Collection[ObjectKey]) -> list[Edge[ObjectKey]]:
        """Return the edges from an object to its dependencies in `keys`."""
        return [edge for edge in self.edges[key] if edge.key in keys]

    def has_dependency(self, key: ObjectKey, dependency: ObjectKey) -> bool:
        """Return whether an object depends on another, directly or transitively."""
        return dependency in find_reachable([key], lambda node: [edge.key for edge in self.edges[node]])

    def assign_layers(self, keys: Iterable[ObjectKey]) -> dict[ObjectKey, int]:
        """Return the apply layer of each object in `keys`, starting at 1. Other objects are ignored."""
        selected = set(keys)
        prerequisites = {key for key in selected if key.group_kind in PREREQUISITE_KINDS}
        layers: list[list[ObjectKey]] = []
        for phase in (prerequisites, selected - prerequisites):
            graph: Graph[ObjectKey, None] = Graph()
            for key in phase:
                graph.add(Node(key, lambda: None, self.get_edges_within(key, phase), get_apply_rank(key)))
            layers += graph.sort_into_layers()
        return {key: number for number, layer in enumerate(layers, 1) for key in layer}


def validate_object_graph(manifests: Collection[Manifest]) -> None:
    """Check that the objects of an add-on can be ordered.

    Raises:
        GraphError: The graph cannot be built, or a `depends-on` target is not another object of the add-on.
    """
    keys = {get_object_key(manifest) for manifest in manifests}
    unknown: list[str] = []
    for manifest in manifests:
        key = get_object_key(manifest)
        invalid = [
            dependency for dependency in _parse_depends_on(manifest, key) if dependency not in keys or dependency == key
        ]
        unknown += [f"{key} -> {dependency}" for dependency in invalid]
    if unknown:
        raise GraphError(
            f"annotation {DEPENDS_ON_ANNOTATION} must refer to other objects of this add-on: "
            f"{format_list(unknown, _MAX_LISTED)}",
            hint="fix the annotation, or use dependsOn in the add-on definition to depend on another add-on",
        )
    ObjectGraph.from_manifests(manifests)


def list_pod_references(pod: dict[str, Any]) -> Iterator[tuple[GroupKind, str]]:
    """Return the kind and name of each object that a pod needs in order to start."""
    references: list[tuple[GroupKind, Any]] = [(_SERVICE_ACCOUNT, pod.get("serviceAccountName"))]
    references += [(_PRIORITY_CLASS, pod.get("priorityClassName")), (_RUNTIME_CLASS, pod.get("runtimeClassName"))]
    references += [(_SECRET, secret.get("name")) for secret in as_dict_list(pod.get("imagePullSecrets"))]
    for volume in as_dict_list(pod.get("volumes")):
        references.append((_CONFIG_MAP, _get(volume, "configMap", "name")))
        references.append((_SECRET, _get(volume, "secret", "secretName")))
        references.append((("", "PersistentVolumeClaim"), _get(volume, "persistentVolumeClaim", "claimName")))
        for source in as_dict_list(_get(volume, "projected", "sources")):
            references.append((_CONFIG_MAP, _get(source, "configMap", "name")))
            references.append((_SECRET, _get(source, "secret", "name")))
    for container in [*as_dict_list(pod.get("initContainers")), *as_dict_list(pod.get("containers"))]:
        for source in as_dict_list(container.get("envFrom")):
            references.append((_CONFIG_MAP, _get(source, "configMapRef", "name")))
            references.append((_SECRET, _get(source, "secretRef", "name")))
        for variable in as_dict_list(container.get("env")):
            references.append((_CONFIG_MAP, _get(variable, "valueFrom", "configMapKeyRef", "name")))
            references.append((_SECRET, _get(variable, "valueFrom", "secretKeyRef", "name")))
    return ((kind, name) for kind, name in references if isinstance(name, str) and name)


class _EdgeFinder:
    """An index of an add-on's objects that resolves the references between them."""

    def __init__(self, objects: Mapping[ObjectKey, Manifest]) -> None:
        self._objects = objects
        self._crds: dict[GroupKind, ObjectKey] = {}
        self._api_services: dict[tuple[str, str], ObjectKey] = {}
        self._bindings: dict[tuple[str, str], list[ObjectKey]] = {}
        self._backends: dict[str, list[tuple[ObjectKey, dict[str, Any]]]] = {}
        for key, manifest in objects.items():
            if is_crd(manifest):
                self._crds |= {(group, kind): key for group, _, kind, _ in list_crd_kinds(manifest)}
            elif key.group_kind == API_SERVICE:
                spec = as_dict(manifest.get("spec"))
                # The API server itself serves an APIService that has no Service.
                if spec.get("service"):
                    self._api_services[str(spec.get("group")), str(spec.get("version"))] = key
            elif key.group == RBAC_GROUP:
                for account in _list_bound_accounts(manifest, key):
                    self._bindings.setdefault(account, []).append(key)
            elif key.group_kind in SERVICE_BACKEND_KINDS and (labels := get_pod_labels(manifest)):
                self._backends.setdefault(key.namespace, []).append((key, labels))

    def find_edges(self, key: ObjectKey) -> dict[ObjectKey, Edge[ObjectKey]]:
        """Return the strongest edge to each dependency of an object."""
        edges: dict[ObjectKey, Edge[ObjectKey]] = {}
        for edge in (*self._explicit_edges(key), *self._inferred_edges(key)):
            if edge.key in self._objects and edge.key != key:
                edges.setdefault(edge.key, edge)
        return edges

    def has_known_backends(self, key: ObjectKey) -> bool:
        """Return whether every webhook of a configuration is served by a workload of this add-on."""
        services = _list_webhook_services(self._objects[key])
        return all(service and any(self._select_workloads(service)) for service in services)

    def _explicit_edges(self, key: ObjectKey) -> Iterator[Edge[ObjectKey]]:
        for dependency in _parse_depends_on(self._objects[key], key):
            if key.group_kind in PREREQUISITE_KINDS and dependency.group_kind not in PREREQUISITE_KINDS:
                raise GraphError(
                    f"annotation {DEPENDS_ON_ANNOTATION} refers to {dependency}, "
                    "but namespaces and CRDs are applied before all other objects",
                    subject=str(key),
                    hint="remove the reference",
                )
            yield Edge(dependency, EdgeReason.DEPENDS_ON, "ready")

    def _inferred_edges(self, key: ObjectKey) -> Iterator[Edge[ObjectKey]]:
        manifest = self._objects[key]
        group, version = split_api_version(manifest["apiVersion"])
        spec = as_dict(manifest.get("spec"))
        if key.namespace:
            yield Edge(ObjectKey("", "Namespace", "", key.namespace), "namespace")
        if crd := self._crds.get(key.group_kind):
            yield Edge(crd, "CRD")
        pod_spec = get_pod_spec(manifest)
        if pod_spec is not None:
            for group_kind, name in list_pod_references(pod_spec):
                namespace = "" if group_kind in _CLUSTER_SCOPED else key.namespace
                yield Edge(ObjectKey(*group_kind, namespace, name), "pod spec reference")
        if key.group == RBAC_GROUP:
            role = as_dict(manifest.get("roleRef"))
            kind, namespace = str(role.get("kind")), key.namespace if role.get("kind") == "Role" else ""
            yield Edge(ObjectKey(key.group, kind, namespace, str(role.get("name"))), "roleRef")
        if pod_spec is not None:
            account = str(pod_spec.get("serviceAccountName") or "default")
            for binding in self._bindings.get((key.namespace, account), []):
                yield Edge(binding, "service account permissions")
        if key.group_kind == ("autoscaling", "HorizontalPodAutoscaler"):
            target = as_dict(spec.get("scaleTargetRef"))
            target_group, _version = split_api_version(str(target.get("apiVersion") or ""))
            yield Edge(
                ObjectKey(target_group, str(target.get("kind")), key.namespace, str(target.get("name"))), "scale target"
            )
        if key.group_kind == _SECRET and manifest.get("type") == "kubernetes.io/service-account-token":
            # The token controller deletes a token Secret whose ServiceAccount does not exist.
            account = str(_get(manifest, "metadata", "annotations", _TOKEN_ACCOUNT_ANNOTATION))
            yield Edge(ObjectKey(*_SERVICE_ACCOUNT, key.namespace, account), "service account")
        if key.group_kind == ("", "PersistentVolumeClaim"):
            yield Edge(ObjectKey(*_STORAGE_CLASS, "", str(spec.get("storageClassName"))), "storage class")
        if api_service := self._api_services.get((group, version)):
            yield Edge(api_service, "aggregated API", "ready")
        if crd and (service := _get_webhook_service(_get_conversion_webhook(self._objects[crd]))):
            yield from self._backend_edges(service, EdgeReason.CONVERSION_WEBHOOK)
        if key.group_kind in WEBHOOK_CONFIGURATION_KINDS:
            for service in filter(None, _list_webhook_services(manifest)):
                yield from self._backend_edges(service, EdgeReason.SERVICE_BACKEND)
        if key.group_kind == API_SERVICE and (service := _service_key(spec.get("service"))):
            yield from self._backend_edges(service, EdgeReason.SERVICE_BACKEND)

    def _backend_edges(self, service: ObjectKey, reason: EdgeReason) -> Iterator[Edge[ObjectKey]]:
        yield Edge(service, reason)
        for workload in self._select_workloads(service):
            yield Edge(workload, reason, "ready")

    def _select_workloads(self, service: ObjectKey) -> Iterator[ObjectKey]:
        """Yield the workloads whose pods match the selector of a Service."""
        selector = as_dict(as_dict(self._objects.get(service, {}).get("spec")).get("selector"))
        for key, labels in self._backends.get(service.namespace, []):
            if selector and selector.items() <= labels.items():
                yield key


def _break_cycles(edges: Edges) -> dict[ObjectKey, list[str]]:
    """Drop inferred edges until no cycle remains, and return the warnings for each object.

    Raises:
        GraphError: A cycle consists only of `depends-on` annotations.
    """
    warnings: dict[ObjectKey, list[str]] = {}
    while True:
        try:
            graphlib.TopologicalSorter({key: sorted(edges[key]) for key in sorted(edges)}).prepare()
        except graphlib.CycleError as error:
            path: list[ObjectKey] = error.args[1]
        else:
            return warnings
        # graphlib lists each dependency before its dependent.
        steps = [(key, edges[key][dependency]) for dependency, key in pairwise(path)]
        inferred = [(key, edge) for key, edge in steps if edge.reason is not EdgeReason.DEPENDS_ON]
        if not inferred:
            graph: Graph[ObjectKey, None] = Graph()
            for key in set(path):
                graph.add(Node(key, lambda: None, [edge for dependent, edge in steps if dependent == key]))
            graph.sort_into_layers()  # Raises the cycle error.
        key, dropped = max(inferred, key=lambda step: (list(edges[step[0]]).index(step[1].key), step[0]))
        annotated = sorted(str(dependent) for dependent, edge in steps if edge.reason is EdgeReason.DEPENDS_ON)
        cause = f"{DEPENDS_ON_ANNOTATION} on {annotated[0]} reverses the order" if annotated else "dependency cycle"
        warnings.setdefault(key, []).append(f"not waiting for {dropped.key} ({dropped.reason}): {cause}")
        del edges[key][dropped.key]


def _find_webhooks_and_dependents(edges: Edges) -> Collection[ObjectKey]:
    """Return all webhook configurations and their transitive dependents.

    No webhook configuration waits for any of these objects, so applying webhooks last cannot create a cycle.
    """
    dependents: dict[ObjectKey, list[ObjectKey]] = {}
    for key, dependencies in edges.items():
        for dependency in dependencies:
            dependents.setdefault(dependency, []).append(key)
    configurations = [key for key in edges if key.group_kind in WEBHOOK_CONFIGURATION_KINDS]
    return find_reachable(configurations, lambda key: dependents.get(key, []))


def _parse_depends_on(manifest: Manifest, key: ObjectKey) -> list[ObjectKey]:
    text = (manifest["metadata"].get("annotations") or {}).get(DEPENDS_ON_ANNOTATION, "")
    dependencies = []
    for part in filter(None, map(str.strip, text.split(","))):
        segments = part.split("/")
        if len(segments) != 4 or not segments[1] or not segments[3]:
            raise GraphError(
                f"invalid {DEPENDS_ON_ANNOTATION} entry {part!r}: expected <group>/<kind>/<namespace>/<name>",
                subject=str(key),
                hint="leave the core group and the namespace of a cluster-scoped object empty, as in /Service/web/api",
            )
        dependencies.append(ObjectKey(*segments))
    return dependencies


def _list_bound_accounts(binding: Manifest, key: ObjectKey) -> Iterator[tuple[str, str]]:
    """Yield the namespace and name of each ServiceAccount subject of a binding."""
    for subject in as_dict_list(binding.get("subjects")):
        if subject.get("kind") == "ServiceAccount":
            yield str(subject.get("namespace") or key.namespace), str(subject.get("name"))


def _list_webhook_services(configuration: Manifest) -> list[ObjectKey | None]:
    """Return the Service of each webhook, or `None` for a webhook that uses a URL."""
    return [_get_webhook_service(webhook) for webhook in as_dict_list(configuration.get("webhooks"))]


def _get_conversion_webhook(crd: Manifest) -> dict[str, Any]:
    conversion = as_dict(as_dict(crd.get("spec")).get("conversion"))
    return as_dict(conversion.get("webhook")) if conversion.get("strategy") == "Webhook" else {}


def _get_webhook_service(webhook: Mapping[str, Any]) -> ObjectKey | None:
    return _service_key(as_dict(webhook.get("clientConfig")).get("service"))


def _service_key(reference: Any) -> ObjectKey | None:
    service = as_dict(reference)
    namespace, name = service.get("namespace"), service.get("name")
    return ObjectKey("", "Service", str(namespace), str(name)) if namespace and name else None


def _get(value: Any, *path: str) -> Any:
    for step in path:
        value = value.get(step) if isinstance(value, dict) else None
    return value
