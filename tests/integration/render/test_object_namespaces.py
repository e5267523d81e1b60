"""Rendered objects are applied and pruned in the correct namespace, or in none if their kind is cluster-scoped."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml

from local_cluster import Cluster
from tests.support.chart_repository import write_chart
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource, custom_resource_definition, namespace, service

GROUP = "namespaces.render.example.com"


def cluster_role(name: str) -> Object:
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
    type_meta = {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole"}
    return {**type_meta, "metadata": {"name": name}, "rules": rules}


def unbound_policy(name: str) -> Object:
    rule = {"apiGroups": [GROUP], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["none"]}
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicy",
        "metadata": {"name": name},
        "spec": {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "true"}]},
    }


@pytest.mark.case("B07")
def test_default_namespace_comes_from_the_definition_and_not_from_the_kubeconfig(
    engine: Engine, kube: Kube, cluster: Cluster, tmp_path: Path
) -> None:
    addon = "render-placed"
    kube.create(namespace("render-elsewhere"), namespace("render-context"))
    kubeconfig = yaml.safe_load(cluster.kubeconfig.read_text())
    kubeconfig["contexts"][0]["context"]["namespace"] = "render-context"
    (tmp_path / "kubeconfig").write_text(yaml.safe_dump(kubeconfig))
    engine = engine.using(kubeconfig=tmp_path / "kubeconfig")
    engine.repository.define(addon)
    write_chart(engine.repository.path, addon, "1.0.0", {"templates/stays.yaml": json.dumps(config_map("stays"))})
    objects = [service("unplaced"), cluster_role(addon), config_map("placed", "render-elsewhere")]
    engine.repository.write(f"{addon}/templates/goes.yaml", objects)
    remaining = [f"Namespace {addon}", f"ConfigMap {addon}/stays"]
    removed = [f"ClusterRole {addon}", "ConfigMap render-elsewhere/placed", f"Service {addon}/unplaced"]

    def check_existence() -> list[bool]:
        keys = [("service", "unplaced", addon), ("clusterrole", addon, ""), ("cm", "placed", "render-elsewhere")]
        return [kube.find(*key) is not None for key in keys]

    first = engine.sync().assert_synced()

    assert first[addon].actions == dict.fromkeys(remaining + removed, "create")
    assert kube.inventory(addon).keys() == {*remaining, *removed}
    assert all(check_existence())
    assert engine.preview().counts(addon) == {"unchanged": 5}

    engine.repository.remove(f"{addon}/templates/goes.yaml")
    second = engine.sync().assert_synced()

    assert second[addon].pruned == removed
    assert not any(check_existence())
    assert kube.find("configmap", "stays", addon)
    assert not [request for request in first.requests + second.requests if request.namespace == "render-context"]


@pytest.mark.case("B08")
@pytest.mark.long
def test_namespace_that_kustomize_adds_to_a_cluster_scoped_object_is_dropped(engine: Engine, kube: Kube) -> None:
    addon = "render-scoped"
    crd = custom_resource_definition(GROUP, "ClusterThing")
    crd["spec"]["scope"] = "Cluster"
    kinds = ["ClusterRole", "ClusterThing", "ValidatingAdmissionPolicy"]
    scoped = [cluster_role(addon), custom_resource(GROUP, "ClusterThing", addon, size=1), unbound_policy(addon)]
    engine.repository.addon(addon, crd, config_map("stays"), *scoped)
    engine.repository.write(f"{addon}/kustomization.yaml", [{"namespace": addon, "resources": ["objects.yaml"]}])
    remaining = [f"Namespace {addon}", f"ConfigMap {addon}/stays", f"CustomResourceDefinition clusterthings.{GROUP}"]
    removed = [f"{kind} {addon}" for kind in kinds]

    first = engine.sync().assert_synced()

    assert f"ignoring the namespace of cluster-scoped ClusterThing {addon}" in first.output
    assert kube.inventory(addon).keys() == {*remaining, *removed}
    assert all(kube.find(kind, addon) for kind in kinds)
    assert engine.preview().counts(addon) == {"unchanged": 6}

    engine.repository.addon(addon, crd, config_map("stays"))
    second = engine.sync().assert_synced()

    assert second[addon].pruned == removed
    assert not any(kube.find(kind, addon) for kind in kinds)
