"""Fields that the API server normalizes or that controllers fill in cause no diff and no write after the first sync."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.support.chart_repository import write_chart
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import custom_resource_definition, deployment

GROUP = "normalized.example.com"
PLAIN, CHART = "normalized-plain", "normalized-chart"
EMPTY_SECRETS = ("empty", "null-data", "no-data")
FILLED = {"filled": base64.b64encode(b"swordfish-from-a-controller").decode()}

for_each_source = pytest.mark.parametrize("addon", [PLAIN, CHART])


def dropped_fields(name: str) -> Object:
    """Return a Deployment with null, zero, false and empty values, which the API server drops or defaults."""
    manifest = deployment(name)
    manifest["metadata"]["annotations"] = {}
    manifest["spec"] |= {"replicas": None, "paused": False, "minReadySeconds": 0, "strategy": {}}
    manifest["spec"]["template"]["metadata"]["annotations"] = None
    manifest["spec"]["template"]["spec"] |= {
        "hostNetwork": False,
        "hostPID": False,
        "nodeSelector": {},
        "tolerations": [],
        "affinity": {},
        "volumes": None,
        "initContainers": [],
        "imagePullSecrets": None,
        "securityContext": {},
        "serviceAccountName": "",
        "priorityClassName": "",
    }
    manifest["spec"]["template"]["spec"]["containers"][0] |= {
        "resources": None,
        "env": [{"name": "EMPTY", "value": ""}, {"name": "SET", "value": "1"}],
        "envFrom": [],
        "args": None,
        "volumeMounts": [],
        "securityContext": {},
        "livenessProbe": {"tcpSocket": {"port": 80}, "initialDelaySeconds": 0},
        "readinessProbe": None,
    }
    return manifest


def quantities(name: str) -> Object:
    """Return a Deployment with quantities that are not in canonical form."""
    manifest = deployment(name)
    manifest["spec"]["template"]["spec"]["containers"][0]["resources"] = {
        "requests": {"cpu": "1000m", "memory": "1024Mi"},
        "limits": {"cpu": 1, "memory": "2048Mi", "ephemeral-storage": 1000000000},
    }
    return manifest


def quota(name: str) -> Object:
    hard = {"pods": 1000, "count/configmaps": "1000", "requests.storage": "1024Gi"}
    return {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": name}, "spec": {"hard": hard}}


def autoscaler(name: str) -> Object:
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}
    spec = {"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 9}
    api_version = "autoscaling/v2"
    return {"apiVersion": api_version, "kind": "HorizontalPodAutoscaler", "metadata": {"name": name}, "spec": spec}


def without_replicas(name: str) -> Object:
    manifest = deployment(name)
    del manifest["spec"]["replicas"]
    return manifest


def service_with_two_protocols(name: str) -> Object:
    ports = [
        {"name": "dns-tcp", "port": 53, "targetPort": 53, "protocol": "TCP"},
        {"name": "dns-udp", "port": 53, "targetPort": 53, "protocol": "UDP"},
        {"name": "web", "port": 80},
    ]
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {"ports": ports}}


def deployment_with_two_protocols(name: str) -> Object:
    manifest = deployment(name)
    manifest["spec"]["template"]["spec"]["containers"][0]["ports"] = [
        {"name": "dns-tcp", "containerPort": 53},
        {"name": "dns-udp", "containerPort": 53, "protocol": "UDP"},
    ]
    return manifest


def namespaced(**labels: str) -> list[Object]:
    """Return the namespaced objects. `labels` are set on the Secret named `empty`."""
    empty: Object = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "empty", "labels": labels}}
    return [
        dropped_fields("dropped"),
        quantities("quantities"),
        quota("quota"),
        {**empty, "metadata": {"name": "string-data"}, "stringData": {"user": "swordfish"}},
        empty,
        {**empty, "metadata": {"name": "null-data"}, "type": "Opaque", "data": None},
        {**empty, "metadata": {"name": "no-data"}, "type": "Opaque", "data": {}, "stringData": {}},
        without_replicas("scaled"),
        autoscaler("scaled"),
        service_with_two_protocols("protocols"),
        deployment_with_two_protocols("protocols"),
    ]


def cluster_scoped() -> list[Object]:
    """Return a CRD as controller-gen writes it, and aggregated ClusterRoles."""
    crd = custom_resource_definition(GROUP, "Generated")
    crd["metadata"]["creationTimestamp"] = None
    names = {"kind": "", "plural": ""}
    crd["status"] = {"acceptedNames": names, "conditions": [], "storedVersions": []}
    aggregated = {"clusterRoleSelectors": [{"matchLabels": {"normalized.example.com/aggregate": "true"}}]}
    api_version, kind = "rbac.authorization.k8s.io/v1", "ClusterRole"
    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]
    part = {"name": "normalized-part", "labels": {"normalized.example.com/aggregate": "true"}}
    common = {"apiVersion": api_version, "kind": kind}
    return [
        crd,
        {**common, "metadata": part, "rules": rules},
        {**common, "metadata": {"name": "normalized-without-rules"}, "aggregationRule": aggregated},
        {**common, "metadata": {"name": "normalized-empty-rules"}, "aggregationRule": aggregated, "rules": []},
    ]


@dataclass(frozen=True)
class Runs:
    """A preview and a sync after the controllers acted, and then a sync that adds a label to an empty Secret."""

    preview: Run
    sync: Run
    relabeled: Run

    def assert_unchanged(self, addon: str, *titles: str) -> None:
        for run in (self.preview, self.sync):
            assert {title: run[addon].actions[title] for title in titles} == dict.fromkeys(titles, "unchanged")


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine], kube: Kube) -> Runs:
    engine = new_engine()
    repository = engine.repository
    templates = {f"templates/{number}.yaml": json.dumps(manifest) for number, manifest in enumerate(namespaced())}
    write_chart(repository.path, CHART, "1.0.0", templates)
    repository.define(CHART, wait=120)
    repository.addon(PLAIN, *namespaced(), *cluster_scoped(), wait=120)
    engine.sync().assert_synced()

    for addon in (PLAIN, CHART):
        for name in EMPTY_SECRETS:
            kube.patch("secret", name, {"data": FILLED}, addon, manager="certificates")
        kube.patch("deployment", "scaled", {"spec": {"replicas": 4}}, addon, subresource="scale", manager="kubectl")
    for name in ("normalized-without-rules", "normalized-empty-rules"):
        wait_for_rules(kube, name)
    preview, sync = engine.preview().assert_succeeded(), engine.sync().assert_synced()

    repository.addon(PLAIN, *namespaced(new="label"), *cluster_scoped(), wait=0)
    return Runs(preview, sync, engine.sync(only=[PLAIN]).assert_synced())


def wait_for_rules(kube: Kube, role: str) -> None:
    wait_until(lambda: kube.get("clusterrole", role).get("rules"), f"the rules of {role} are aggregated")


def test_second_sync_writes_no_object(runs: Runs) -> None:
    assert not runs.sync.requests.writes.on_objects


@pytest.mark.case("trap-33")
@for_each_source
def test_dropped_and_defaulted_values_cause_no_diff(runs: Runs, addon: str) -> None:
    runs.assert_unchanged(addon, f"Deployment {addon}/dropped")


@pytest.mark.case("trap-34")
@for_each_source
def test_quantities_and_string_data_cause_no_diff(runs: Runs, kube: Kube, addon: str) -> None:
    titles = f"Deployment {addon}/quantities", f"ResourceQuota {addon}/quota", f"Secret {addon}/string-data"
    runs.assert_unchanged(addon, *titles)
    assert kube.get("resourcequota", "quota", addon)["spec"]["hard"]["pods"] == "1k"


@pytest.mark.case("trap-34")
def test_generated_crd_status_causes_no_diff(runs: Runs) -> None:
    runs.assert_unchanged(PLAIN, f"CustomResourceDefinition generateds.{GROUP}")


@pytest.mark.case("trap-35")
@for_each_source
def test_keeps_secret_data_filled_in_by_controller(runs: Runs, kube: Kube, addon: str) -> None:
    runs.assert_unchanged(addon, *(f"Secret {addon}/{name}" for name in EMPTY_SECRETS))
    for name in EMPTY_SECRETS:
        assert kube.get("secret", name, addon)["data"] == FILLED


@pytest.mark.case("trap-35")
def test_keeps_filled_in_data_when_secret_is_updated(runs: Runs, kube: Kube) -> None:
    live = kube.get("secret", "empty", PLAIN)

    assert runs.relabeled.counts(PLAIN)["updated"] == 1
    assert (live["metadata"]["labels"]["new"], live["data"]) == ("label", FILLED)


@pytest.mark.case("trap-36")
@for_each_source
def test_keeps_replicas_that_source_omits(runs: Runs, kube: Kube, addon: str) -> None:
    runs.assert_unchanged(addon, f"HorizontalPodAutoscaler {addon}/scaled", f"Deployment {addon}/scaled")
    assert kube.get("deployment", "scaled", addon)["spec"]["replicas"] == 4


@pytest.mark.case("trap-36")
@pytest.mark.parametrize("name", ["normalized-without-rules", "normalized-empty-rules"])
def test_keeps_aggregated_cluster_role_rules(runs: Runs, kube: Kube, name: str) -> None:
    runs.assert_unchanged(PLAIN, f"ClusterRole {name}")
    assert kube.get("clusterrole", name)["rules"] == kube.get("clusterrole", "normalized-part")["rules"]


@pytest.mark.case("trap-37")
@for_each_source
def test_keeps_both_protocols_of_one_port(runs: Runs, kube: Kube, addon: str) -> None:
    runs.assert_unchanged(addon, f"Deployment {addon}/protocols", f"Service {addon}/protocols")
    [container] = kube.get("deployment", "protocols", addon)["spec"]["template"]["spec"]["containers"]
    assert [(port["containerPort"], port["protocol"]) for port in container["ports"]] == [(53, "TCP"), (53, "UDP")]
