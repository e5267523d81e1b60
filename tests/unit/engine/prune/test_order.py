"""Tests for the order in which objects are deleted."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Footprint, InstalledObject
from ansible_collections.rendimiento.addons.plugins.module_utils.common.dag import Edge, Graph, Node
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.prune.order import deletion_edges
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import Manifest, ObjectKey, key_of
from tests.support.ending import that_ends

RBAC = "rbac.authorization.k8s.io/v1"


def made(api_version: str, kind: str, name: str, namespace: str = "web", **fields: Any) -> Manifest:
    place = {"namespace": namespace} if namespace else {}
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **place}, **fields}


def deployment(name: str, **spec: Any) -> Manifest:
    labels = {"metadata": {"labels": {"app": name}}}
    return made("apps/v1", "Deployment", name, spec={"template": {**labels, "spec": spec}})


def after(depends_on: str, manifest: Manifest) -> Manifest:
    metadata = {**manifest["metadata"], "annotations": {"rendimiento.ai/depends-on": depends_on}}
    return {**manifest, "metadata": metadata}


THING = made("x.io/v1", "Thing", "one")
CONFIG = made("v1", "ConfigMap", "config")
ACCOUNT = made("v1", "ServiceAccount", "operator")
ROLE = made(RBAC, "Role", "operator")
BINDING = made(
    RBAC, "RoleBinding", "operator", roleRef={"kind": "Role", "name": "operator"},
    subjects=[{"kind": "ServiceAccount", "name": "operator"}],
)  # fmt: skip
OPERATOR = deployment(
    "operator", serviceAccountName="operator", containers=[{"envFrom": [{"configMapRef": {"name": "config"}}]}]
)
SERVICE = made("v1", "Service", "operator", spec={"selector": {"app": "operator"}})
CLIENT = {"clientConfig": {"service": {"namespace": "web", "name": "operator"}}}
WEBHOOK = made("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", "hook", "", webhooks=[CLIENT])
API = made(
    "apiregistration.k8s.io/v1", "APIService", "v1.served.io", "",
    spec={"group": "served.io", "version": "v1", "service": {"namespace": "web", "name": "operator"}},
)  # fmt: skip
SERVED = made("served.io/v1", "Answer", "one")
OTHER = made("v1", "ConfigMap", "unrelated")


def edges(*manifests: Manifest, uninstalled: Footprint | None = None) -> dict[ObjectKey, list[Edge[ObjectKey]]]:
    found = deletion_edges({key_of(manifest): manifest for manifest in manifests}, {("x.io", "Thing")}, uninstalled)
    graph: Graph[ObjectKey, None] = Graph()
    for key, wanted in found.items():
        graph.add(Node(key, lambda: None, wanted))
    graph.order()
    return found


@pytest.mark.parametrize(
    ("later", "earlier"),
    [
        (CONFIG, OPERATOR),
        (ACCOUNT, OPERATOR),
        (BINDING, OPERATOR),
        (ROLE, BINDING),
        (OPERATOR, THING),
        (SERVICE, THING),
        (BINDING, THING),
        (ACCOUNT, THING),
        (THING, WEBHOOK),
        (OPERATOR, WEBHOOK),
        (SERVICE, WEBHOOK),
        (API, SERVED),
        (OPERATOR, API),
        (SERVICE, API),
    ],
)
def test_deletes_dependents_before_their_prerequisites(later: Manifest, earlier: Manifest) -> None:
    everything = (THING, CONFIG, ACCOUNT, ROLE, BINDING, OPERATOR, SERVICE, WEBHOOK, API, SERVED, OTHER)
    found = edges(*everything)
    assert key_of(earlier) in {edge.key for edge in found[key_of(later)]}
    assert all(edge.need == "ready" and edge.reason for wanted in found.values() for edge in wanted)


def test_unrelated_object_is_deleted_without_waiting() -> None:
    assert edges(THING, OPERATOR, OTHER)[key_of(OTHER)] == []


@pytest.mark.parametrize("text", ["x.io/Thing/web/one", "nonsense", "apps/Deployment/web/operator, x.io/Thing/web/one"])
def test_deletion_follows_valid_depends_on_and_ignores_invalid(text: str) -> None:
    """An invalid annotation on a live object must not block its deletion forever."""
    found = edges(THING, after(text, OPERATOR), SERVICE)
    first = {edge.key for edge in found[key_of(THING)]}
    assert first == (set() if text == "nonsense" else {key_of(OPERATOR)})
    assert key_of(THING) in {edge.key for edge in found[key_of(SERVICE)]}


def test_uninstall_deletes_apiservice_after_its_objects_and_before_others() -> None:
    found = edges(API, SERVED, OTHER, uninstalled=Footprint())
    assert [[edge.key for edge in found[key_of(one)]] for one in (SERVED, API, OTHER)] == [
        [],
        [key_of(SERVED)],
        [key_of(API)],
    ]


def test_uninstall_follows_recorded_dependencies() -> None:
    applied = Footprint([InstalledObject(key_of(CONFIG), "v1", [key_of(OTHER), key_of(ROLE)])])
    assert [edge.key for edge in edges(CONFIG, OTHER, uninstalled=applied)[key_of(OTHER)]] == [key_of(CONFIG)]


def test_deletion_ignores_depends_on_cycle() -> None:
    found = edges(after("/ConfigMap/web/unrelated", CONFIG), after("/ConfigMap/web/config", OTHER), OPERATOR)
    assert [edge.key for edge in found[key_of(CONFIG)]] == [key_of(OPERATOR)]
    assert found[key_of(OTHER)] == []


@pytest.mark.long
def test_orders_deletion_of_large_operator_without_hanging() -> None:
    """The chain of annotations forces reachability checks, which once took minutes."""
    things = [made("x.io/v1", "Thing", f"thing-{number}") for number in range(1000)]
    parts = [deployment("part-0"), *(
        after(f"apps/Deployment/web/part-{number - 1}", deployment(f"part-{number}")) for number in range(1, 250)
    )]  # fmt: skip
    with that_ends():
        found = deletion_edges({key_of(manifest): manifest for manifest in [*things, *parts]}, {("x.io", "Thing")})
    assert all(len(found[key_of(part)]) >= len(things) for part in parts)
    assert {edge.key for edge in found[key_of(parts[0])]} == {key_of(one) for one in [*things, parts[1]]}
