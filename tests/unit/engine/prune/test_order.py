"""Tests for the order in which objects are deleted."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Footprint, InstalledObject
from ansible_collections.rendimiento.addons.plugins.module_utils.common.dag import Edge, Graph, Node
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.prune.order import build_deletion_edges
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    Manifest,
    ObjectKey,
    get_object_key,
)
from tests.support.ending import assert_terminates

RBAC = "rbac.authorization.k8s.io/v1"


def build_object(api_version: str, kind: str, name: str, namespace: str = "web", **fields: Any) -> Manifest:
    scope = {"namespace": namespace} if namespace else {}
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **scope}, **fields}


def deployment(name: str, **spec: Any) -> Manifest:
    labels = {"metadata": {"labels": {"app": name}}}
    return build_object("apps/v1", "Deployment", name, spec={"template": {**labels, "spec": spec}})


def with_depends_on(depends_on: str, manifest: Manifest) -> Manifest:
    metadata = {**manifest["metadata"], "annotations": {"rendimiento.ai/depends-on": depends_on}}
    return {**manifest, "metadata": metadata}


CUSTOM_RESOURCE = build_object("x.io/v1", "Thing", "one")
CONFIG = build_object("v1", "ConfigMap", "config")
ACCOUNT = build_object("v1", "ServiceAccount", "operator")
ROLE = build_object(RBAC, "Role", "operator")
BINDING = build_object(
    RBAC, "RoleBinding", "operator", roleRef={"kind": "Role", "name": "operator"},
    subjects=[{"kind": "ServiceAccount", "name": "operator"}],
)  # fmt: skip
OPERATOR = deployment(
    "operator", serviceAccountName="operator", containers=[{"envFrom": [{"configMapRef": {"name": "config"}}]}]
)
SERVICE = build_object("v1", "Service", "operator", spec={"selector": {"app": "operator"}})
CLIENT_CONFIG = {"clientConfig": {"service": {"namespace": "web", "name": "operator"}}}
WEBHOOK = build_object(
    "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "hook", "", webhooks=[CLIENT_CONFIG]
)
API_SERVICE = build_object(
    "apiregistration.k8s.io/v1", "APIService", "v1.served.io", "",
    spec={"group": "served.io", "version": "v1", "service": {"namespace": "web", "name": "operator"}},
)  # fmt: skip
AGGREGATED = build_object("served.io/v1", "Answer", "one")
OTHER = build_object("v1", "ConfigMap", "unrelated")


def build_edges(*manifests: Manifest, footprint: Footprint | None = None) -> dict[ObjectKey, list[Edge[ObjectKey]]]:
    edges = build_deletion_edges(
        {get_object_key(manifest): manifest for manifest in manifests}, {("x.io", "Thing")}, footprint
    )
    graph: Graph[ObjectKey, None] = Graph()
    for key, dependencies in edges.items():
        graph.add(Node(key, lambda: None, dependencies))
    graph.sort_into_layers()
    return edges


@pytest.mark.parametrize(
    ("later", "earlier"),
    [
        (CONFIG, OPERATOR),
        (ACCOUNT, OPERATOR),
        (BINDING, OPERATOR),
        (ROLE, BINDING),
        (OPERATOR, CUSTOM_RESOURCE),
        (SERVICE, CUSTOM_RESOURCE),
        (BINDING, CUSTOM_RESOURCE),
        (ACCOUNT, CUSTOM_RESOURCE),
        (CUSTOM_RESOURCE, WEBHOOK),
        (OPERATOR, WEBHOOK),
        (SERVICE, WEBHOOK),
        (API_SERVICE, AGGREGATED),
        (OPERATOR, API_SERVICE),
        (SERVICE, API_SERVICE),
    ],
)
def test_deletes_dependents_before_their_prerequisites(later: Manifest, earlier: Manifest) -> None:
    manifests = (
        CUSTOM_RESOURCE,
        CONFIG,
        ACCOUNT,
        ROLE,
        BINDING,
        OPERATOR,
        SERVICE,
        WEBHOOK,
        API_SERVICE,
        AGGREGATED,
        OTHER,
    )
    edges = build_edges(*manifests)
    assert get_object_key(earlier) in {edge.key for edge in edges[get_object_key(later)]}
    assert all(edge.requirement == "ready" and edge.reason for dependencies in edges.values() for edge in dependencies)


def test_unrelated_object_is_deleted_without_waiting() -> None:
    assert build_edges(CUSTOM_RESOURCE, OPERATOR, OTHER)[get_object_key(OTHER)] == []


@pytest.mark.parametrize(
    "annotation", ["x.io/Thing/web/one", "nonsense", "apps/Deployment/web/operator, x.io/Thing/web/one"]
)
def test_deletion_follows_valid_depends_on_and_ignores_invalid(annotation: str) -> None:
    """An invalid annotation on a live object must not block its deletion forever."""
    edges = build_edges(CUSTOM_RESOURCE, with_depends_on(annotation, OPERATOR), SERVICE)
    predecessors = {edge.key for edge in edges[get_object_key(CUSTOM_RESOURCE)]}
    assert predecessors == (set() if annotation == "nonsense" else {get_object_key(OPERATOR)})
    assert get_object_key(CUSTOM_RESOURCE) in {edge.key for edge in edges[get_object_key(SERVICE)]}


def test_uninstall_deletes_apiservice_after_its_objects_and_before_others() -> None:
    edges = build_edges(API_SERVICE, AGGREGATED, OTHER, footprint=Footprint())
    assert [
        [edge.key for edge in edges[get_object_key(manifest)]] for manifest in (AGGREGATED, API_SERVICE, OTHER)
    ] == [
        [],
        [get_object_key(AGGREGATED)],
        [get_object_key(API_SERVICE)],
    ]


def test_uninstall_follows_recorded_dependencies() -> None:
    footprint = Footprint(
        [InstalledObject(get_object_key(CONFIG), "v1", [get_object_key(OTHER), get_object_key(ROLE)])]
    )
    assert [edge.key for edge in build_edges(CONFIG, OTHER, footprint=footprint)[get_object_key(OTHER)]] == [
        get_object_key(CONFIG)
    ]


def test_deletion_ignores_depends_on_cycle() -> None:
    edges = build_edges(
        with_depends_on("/ConfigMap/web/unrelated", CONFIG), with_depends_on("/ConfigMap/web/config", OTHER), OPERATOR
    )
    assert [edge.key for edge in edges[get_object_key(CONFIG)]] == [get_object_key(OPERATOR)]
    assert edges[get_object_key(OTHER)] == []


@pytest.mark.long
def test_orders_deletion_of_large_operator_without_hanging() -> None:
    """The chain of annotations requires many reachability checks."""
    custom_resources = [build_object("x.io/v1", "Thing", f"thing-{number}") for number in range(1000)]
    chain = [deployment("part-0")] + [
        with_depends_on(f"apps/Deployment/web/part-{number - 1}", deployment(f"part-{number}"))
        for number in range(1, 250)
    ]
    with assert_terminates():
        edges = build_deletion_edges(
            {get_object_key(manifest): manifest for manifest in [*custom_resources, *chain]}, {("x.io", "Thing")}
        )
    assert all(len(edges[get_object_key(workload)]) >= len(custom_resources) for workload in chain)
    assert {edge.key for edge in edges[get_object_key(chain[0])]} == {
        get_object_key(manifest) for manifest in [*custom_resources, chain[1]]
    }
