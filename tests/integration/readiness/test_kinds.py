"""Readiness by the built-in rule for each kind, and by the `ready` rules of a definition."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.readiness.manifests import HEALTHY, UNHEALTHY, manifest, pod, with_spec
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, conditions
from tests.support.objects import (
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    job,
    persistent_volume,
    persistent_volume_claim,
    secret,
    service,
)
from tests.support.timeouts import FAST_TIMEOUTS

GROUP = "kinds.readiness.test"


def workload(kind: str, name: str, *, outcome: str = "", **fields: Any) -> Object:
    spec = deployment(name, outcome=outcome)["spec"] | fields
    if kind == "DaemonSet":
        del spec["replicas"]
    if kind == "ReplicationController":
        return manifest("v1", kind, name, spec | {"selector": {"app": name}})
    return manifest("apps/v1", kind, name, spec)


def load_balancer() -> Object:
    return with_spec(service("balanced"), type="LoadBalancer")


def every_kind() -> list[Object]:
    late_class = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "ready-late"}}
    unused_pvc = with_spec(persistent_volume_claim("unused", volume=""), storageClassName="ready-late")
    del unused_pvc["spec"]["volumeName"]
    cron = {"schedule": "0 0 1 1 *", "jobTemplate": {"spec": job("cron")["spec"]}}
    backend = {"service": {"name": "balanced", "port": {"number": 80}}}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "deployment"}
    return [
        workload("Deployment", "deployment", replicas=2),
        workload("Deployment", "paused", paused=True),
        workload("StatefulSet", "stateful-set", replicas=2, serviceName="balanced"),
        workload("DaemonSet", "daemon-set"),
        workload("ReplicaSet", "replica-set"),
        workload("ReplicationController", "controller"),
        pod("running", "Always"),
        pod("done", "Never"),
        job("job"),
        with_spec(job("suspended"), suspend=True),
        with_spec(job("deleted-when-done"), ttlSecondsAfterFinished=0),
        manifest("batch/v1", "CronJob", "cron", cron),
        persistent_volume("ready-volume"),
        persistent_volume_claim("bound", volume="ready-volume"),
        late_class | {"provisioner": "example.com/none", "volumeBindingMode": "WaitForFirstConsumer"},
        unused_pvc,
        load_balancer(),
        manifest("networking.k8s.io/v1", "Ingress", "ingress", {"defaultBackend": backend}),
        manifest(
            "policy/v1", "PodDisruptionBudget", "pdb", {"minAvailable": 9, "selector": {"matchLabels": {"a": "b"}}}
        ),
        manifest("autoscaling/v2", "HorizontalPodAutoscaler", "scaler", {"scaleTargetRef": target, "maxReplicas": 2}),
        custom_resource_definition(GROUP, "Plain"),
        custom_resource(GROUP, "Plain", "custom", size=1),
        config_map("settings"),
        secret("token", data={"token": "swordfish-of-every-kind"}),
    ]


def test_every_built_in_kind_becomes_ready_and_is_not_checked_again(engine: Engine, kube: Kube) -> None:
    """This includes objects that never converge here: a load balancer, an unused PVC, an HPA and a paused rollout."""
    name = "ready-every-kind"
    engine.repository.addon(name, *every_kind())

    first = engine.sync().assert_synced()
    assert conditions(kube.addon(name)) == HEALTHY
    second = engine.sync().assert_synced()

    [note, *_] = (line for line in first.output.splitlines() if line.startswith(f"{name}: ready, but "))
    assert f"Deployment {name}/paused: the rollout is paused" in note
    assert second[name].result.healthy is None
    assert conditions(kube.addon(name)) == HEALTHY


def test_available_api_service_is_ready_even_if_it_serves_no_kinds(engine: Engine, kube: Kube) -> None:
    name, group = "ready-api-service", f"local.{GROUP}"
    spec = {"group": group, "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    engine.repository.addon(name, manifest("apiregistration.k8s.io/v1", "APIService", f"v1.{group}", spec))

    # The sync waits for `crd_served` until the API appears in discovery, which this one never does.
    run = replace(engine, timeouts=replace(FAST_TIMEOUTS, crd_served=0.1)).sync()

    kube.delete("apiservice", f"v1.{group}")
    run.assert_synced()
    assert conditions(kube.addon(name)) == HEALTHY


def test_ready_rules_replace_the_built_in_rules(engine: Engine, kube: Kube) -> None:
    name = "ready-rules-met"
    rules = [
        {"group": "apps", "kind": "Deployment", "jsonPath": "{.status.readyReplicas}", "value": "1"},
        {"group": "apps", "kind": "ReplicaSet", "wait": False},
    ]
    engine.repository.addon(name, deployment("app"), workload("ReplicaSet", "ignored", outcome="unready"), ready=rules)

    engine.sync().assert_synced()

    assert kube.get("deployment", "app", name)["status"]["readyReplicas"] == 1
    assert conditions(kube.addon(name)) == HEALTHY


def test_ready_rules_wait_for_custom_resource_status_and_load_balancer_address(engine: Engine, kube: Kube) -> None:
    name, address = "ready-rules-pending", "{.status.loadBalancer.ingress[0].ip}"
    crd = custom_resource_definition(GROUP, "Reporting")
    [version] = crd["spec"]["versions"]
    version["subresources"] = {"status": {}}
    status_schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    version["schema"]["openAPIV3Schema"]["properties"]["status"] = status_schema
    rules = [
        {"group": GROUP, "kind": "Reporting", "condition": "Up"},
        {"group": GROUP, "kind": "Reporting", "jsonPath": "{.status.phase}", "value": "Running"},
        {"kind": "Service", "jsonPath": address},
    ]
    engine.repository.addon(
        name, crd, custom_resource(GROUP, "Reporting", "one", size=1), load_balancer(), wait=1, ready=rules
    )

    run = engine.sync()

    assert run.reason(name) == Code.NOT_READY
    assert f"Reporting {name}/one (condition Up is not set)" in run[name].error
    assert f"Service {name}/balanced ({address} is not set)" in run[name].error
    assert conditions(kube.addon(name)) == UNHEALTHY

    up = {"phase": "Running", "conditions": [{"type": "Up", "status": "True"}]}
    kube.patch(f"reportings.{GROUP}", "one", {"status": up}, name, subresource="status")
    assigned = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    kube.patch("service", "balanced", {"status": assigned}, name, subresource="status")
    engine.sync().assert_synced()

    assert conditions(kube.addon(name)) == HEALTHY


def test_wait_zero_records_health_without_failing(engine: Engine, kube: Kube) -> None:
    name = "ready-no-wait"
    engine.repository.addon(name, deployment("app", outcome="unready"), wait=0)

    engine.sync().assert_succeeded().assert_synced()

    assert conditions(kube.addon(name)) == UNHEALTHY
