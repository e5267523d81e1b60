"""Evaluate the readiness of each kind from its status."""

from __future__ import annotations

import math
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.custom_checks import (
    OUTDATED_STATUS_MESSAGE,
    ReadyRule,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.kstatus import (
    Readiness,
    compute_custom_readiness,
    compute_readiness,
    is_always_ready,
)


def condition(kind: str, status: str, message: str = "", reason: str = "", **extra: Any) -> dict[str, Any]:
    return {"type": kind, "status": status, "message": message, "reason": reason, **extra}


def evaluate(
    api_version: str, kind: str, status: Any = None, spec: Any = None, metadata: dict[str, Any] | None = None
) -> Readiness:
    """Evaluate an object of generation 2 with the given parts."""
    manifest: dict[str, Any] = {
        "apiVersion": api_version,
        "kind": kind,
        "metadata": {"name": "a", "generation": 2, **(metadata or {})},
    }
    if spec is not None:
        manifest["spec"] = spec
    if status is not None:
        manifest["status"] = status
    return compute_readiness(manifest)


def observed(**status: Any) -> dict[str, Any]:
    return {"observedGeneration": 2, **status}


READY = Readiness("ready")

WORKLOADS = {
    "Deployment, complete": (
        evaluate(
            "apps/v1", "Deployment", observed(replicas=2, updatedReplicas=2, availableReplicas=2), {"replicas": 2}
        ),
        READY,
    ),
    "Deployment, zero replicas": (evaluate("apps/v1", "Deployment", observed(), {"replicas": 0}), READY),
    "Deployment without a status": (
        evaluate("apps/v1", "Deployment", None, {"replicas": 1}),
        Readiness("waiting", "the controller has not observed the object yet"),
    ),
    "Deployment, outdated status": (
        evaluate("apps/v1", "Deployment", {"observedGeneration": 1, "updatedReplicas": 1, "availableReplicas": 1}),
        Readiness("waiting", OUTDATED_STATUS_MESSAGE),
    ),
    "Deployment, replicas default to 1": (
        evaluate("apps/v1", "Deployment", observed()),
        Readiness("waiting", "0 of 1 replicas updated"),
    ),
    "Deployment, old replicas": (
        evaluate(
            "apps/v1", "Deployment", observed(replicas=3, updatedReplicas=2, availableReplicas=3), {"replicas": 2}
        ),
        Readiness("waiting", "1 old replicas pending termination"),
    ),
    "Deployment, not available": (
        evaluate(
            "apps/v1", "Deployment", observed(replicas=2, updatedReplicas=2, availableReplicas=1), {"replicas": 2}
        ),
        Readiness("waiting", "1 of 2 replicas available"),
    ),
    "Deployment, pods are rejected": (
        evaluate("apps/v1", "Deployment", observed(conditions=[condition("ReplicaFailure", "True", "exceeded quota")])),
        Readiness("waiting", "0 of 1 replicas updated: exceeded quota"),
    ),
    "Deployment, deadline passed": (
        evaluate(
            "apps/v1",
            "Deployment",
            observed(
                replicas=1,
                updatedReplicas=1,
                conditions=[condition("Progressing", "False", "timed out", "ProgressDeadlineExceeded")],
            ),
        ),
        Readiness("failed", "timed out"),
    ),
    "Deployment, paused": (
        evaluate("apps/v1", "Deployment", observed(), {"paused": True}),
        Readiness("ready", "the rollout is paused"),
    ),
    "Deployment, terminating": (
        evaluate("apps/v1", "Deployment", observed(), None, {"deletionTimestamp": "…", "finalizers": ["x/y", "z"]}),
        Readiness("waiting", "the object is being deleted (finalizers: x/y, z)"),
    ),
    "Deployment of another group": (evaluate("x.io/v1", "Deployment"), READY),
    "StatefulSet, complete": (
        evaluate(
            "apps/v1",
            "StatefulSet",
            observed(replicas=2, availableReplicas=2, updatedReplicas=2, currentRevision="b", updateRevision="b"),
            {"replicas": 2},
        ),
        READY,
    ),
    "StatefulSet, not available": (
        evaluate("apps/v1", "StatefulSet", observed(replicas=2, readyReplicas=2, availableReplicas=1), {"replicas": 2}),
        Readiness("waiting", "1 of 2 replicas available"),
    ),
    "StatefulSet, server without availableReplicas": (
        evaluate("apps/v1", "StatefulSet", observed(replicas=1, readyReplicas=1), {"replicas": 2}),
        Readiness("waiting", "1 of 2 replicas ready"),
    ),
    "StatefulSet, rolling": (
        evaluate(
            "apps/v1",
            "StatefulSet",
            observed(replicas=2, availableReplicas=2, updatedReplicas=1, currentRevision="a", updateRevision="b"),
            {"replicas": 2},
        ),
        Readiness("waiting", "1 of 2 replicas updated"),
    ),
    "StatefulSet, partition reached": (
        evaluate(
            "apps/v1",
            "StatefulSet",
            observed(replicas=3, availableReplicas=3, updatedReplicas=1, currentRevision="a", updateRevision="b"),
            {"replicas": 3, "updateStrategy": {"rollingUpdate": {"partition": 2}}},
        ),
        READY,
    ),
    "StatefulSet, OnDelete strategy": (
        evaluate(
            "apps/v1",
            "StatefulSet",
            observed(replicas=1, availableReplicas=1, currentRevision="a", updateRevision="b"),
            {"updateStrategy": {"type": "OnDelete"}},
        ),
        READY,
    ),
    "StatefulSet, scaled down": (
        evaluate("apps/v1", "StatefulSet", observed(replicas=3, availableReplicas=3), {"replicas": 1}),
        Readiness("waiting", "2 extra replicas pending termination"),
    ),
    "DaemonSet, complete": (
        evaluate(
            "apps/v1", "DaemonSet", observed(desiredNumberScheduled=3, updatedNumberScheduled=3, numberAvailable=3)
        ),
        READY,
    ),
    "DaemonSet, no matching nodes": (evaluate("apps/v1", "DaemonSet", observed(desiredNumberScheduled=0)), READY),
    "DaemonSet, rolling": (
        evaluate(
            "apps/v1", "DaemonSet", observed(desiredNumberScheduled=3, updatedNumberScheduled=1, numberAvailable=3)
        ),
        Readiness("waiting", "1 of 3 replicas updated"),
    ),
    "DaemonSet, OnDelete strategy": (
        evaluate(
            "apps/v1",
            "DaemonSet",
            observed(desiredNumberScheduled=3, updatedNumberScheduled=1, numberAvailable=3),
            {"updateStrategy": {"type": "OnDelete"}},
        ),
        READY,
    ),
    "ReplicaSet": (
        evaluate("apps/v1", "ReplicaSet", observed(replicas=1, availableReplicas=1), {"replicas": 2}),
        Readiness("waiting", "1 of 2 replicas available"),
    ),
    "ReplicationController": (
        evaluate("v1", "ReplicationController", observed(replicas=1, availableReplicas=1), {"replicas": 1}),
        READY,
    ),
}

JOBS = {
    "running": (
        evaluate("batch/v1", "Job", {"succeeded": 1, "active": 1}, {"completions": 3}),
        Readiness("waiting", "1 of 3 completed"),
    ),
    "about to complete": (
        evaluate("batch/v1", "Job", {"succeeded": 1, "conditions": [condition("SuccessCriteriaMet", "True")]}),
        Readiness("waiting", "1 of 1 completed"),
    ),
    "complete": (evaluate("batch/v1", "Job", {"conditions": [condition("Complete", "True")]}), READY),
    "about to fail": (
        evaluate("batch/v1", "Job", {"conditions": [condition("FailureTarget", "True", "backoff limit")]}),
        Readiness("waiting", "0 of 1 completed"),
    ),
    "failed": (
        evaluate("batch/v1", "Job", {"conditions": [condition("Failed", "True", "backoff limit")]}),
        Readiness("failed", "backoff limit"),
    ),
    "suspended": (evaluate("batch/v1", "Job", {}, {"suspend": True}), Readiness("ready", "the Job is suspended")),
    "CronJob": (evaluate("batch/v1", "CronJob", {}, {}), READY),
    "CronJob, suspended": (
        evaluate("batch/v1", "CronJob", {}, {"suspend": True}),
        Readiness("ready", "the CronJob is suspended"),
    ),
}


def container(state: str, **details: Any) -> list[dict[str, Any]]:
    return [{"name": "c", "state": {state: details}}]


RUNNING = {"phase": "Running", "conditions": [condition("Ready", "True")]}
ONE_OFF = {"restartPolicy": "Never", "containers": [{"name": "c"}]}
PODS = {
    "ready": (evaluate("v1", "Pod", RUNNING), READY),
    "not ready": (
        evaluate("v1", "Pod", {"phase": "Running", "conditions": [condition("Ready", "False")]}),
        Readiness("waiting", "running but not ready"),
    ),
    "one-off pod, running": (
        evaluate("v1", "Pod", RUNNING, ONE_OFF),
        Readiness("waiting", "the pod has not completed"),
    ),
    "one-off pod with a readiness probe": (
        evaluate("v1", "Pod", RUNNING, {**ONE_OFF, "containers": [{"readinessProbe": {"exec": {}}}]}),
        READY,
    ),
    "completed": (evaluate("v1", "Pod", {"phase": "Succeeded"}), Readiness("ready", "the pod has completed")),
    "failed": (
        evaluate("v1", "Pod", {"phase": "Failed", "containerStatuses": container("terminated", exitCode=3)}),
        Readiness("failed", "container c: Error, exit code 3"),
    ),
    "evicted": (
        evaluate("v1", "Pod", {"phase": "Failed", "reason": "Evicted", "message": "node was low on memory"}),
        Readiness("failed", "node was low on memory"),
    ),
    "not scheduled": (
        evaluate(
            "v1", "Pod", {"phase": "Pending", "conditions": [condition("PodScheduled", "False", "0/3 nodes fit")]}
        ),
        Readiness("waiting", "0/3 nodes fit"),
    ),
    "starting": (
        evaluate(
            "v1", "Pod", {"phase": "Pending", "containerStatuses": container("waiting", reason="ContainerCreating")}
        ),
        Readiness("waiting", "container c: ContainerCreating"),
    ),
    "crashing": (
        evaluate(
            "v1", "Pod", {"phase": "Running", "containerStatuses": container("waiting", reason="CrashLoopBackOff")}
        ),
        Readiness("waiting", "container c: CrashLoopBackOff"),
    ),
    "crashing init container": (
        evaluate(
            "v1", "Pod", {"phase": "Pending", "initContainerStatuses": container("waiting", reason="CrashLoopBackOff")}
        ),
        Readiness("waiting", "container c: CrashLoopBackOff"),
    ),
    "crashing for minutes": (
        evaluate(
            "v1",
            "Pod",
            {
                "phase": "Running",
                "containerStatuses": [
                    {
                        "name": "c",
                        "restartCount": 50,
                        "state": {"waiting": {"reason": "CrashLoopBackOff"}},
                        "lastState": {"terminated": {"exitCode": 1, "reason": "Error", "message": "no database"}},
                    }
                ],
            },
        ),
        Readiness("waiting", "container c: CrashLoopBackOff, exit code 1, 50 restarts"),
    ),
    "image pull error": (
        evaluate(
            "v1",
            "Pod",
            {
                "phase": "Pending",
                "containerStatuses": container("waiting", reason="ImagePullBackOff", message='back-off "x"'),
            },
        ),
        Readiness("waiting", 'container c: ImagePullBackOff, back-off "x"'),
    ),
    "invalid image name": (
        evaluate(
            "v1", "Pod", {"phase": "Pending", "containerStatuses": container("waiting", reason="InvalidImageName")}
        ),
        Readiness("failed", "container c: InvalidImageName"),
    ),
    "ready after restarts": (
        evaluate(
            "v1",
            "Pod",
            {
                "phase": "Running",
                "conditions": [condition("Ready", "True")],
                "containerStatuses": [{"name": "c", "restartCount": 9, "state": {"running": {}}}],
            },
        ),
        READY,
    ),
    "terminated, pending restart": (
        evaluate("v1", "Pod", {"phase": "Running", "containerStatuses": container("terminated", exitCode=137)}),
        Readiness("waiting", "container c: Error, exit code 137"),
    ),
    "init container done": (
        evaluate(
            "v1",
            "Pod",
            {
                "phase": "Pending",
                "initContainerStatuses": container("terminated", exitCode=0),
                "containerStatuses": container("waiting", reason="PodInitializing"),
            },
        ),
        Readiness("waiting", "container c: PodInitializing"),
    ),
    "just created": (evaluate("v1", "Pod", {"phase": "Pending"}), Readiness("waiting", "pending")),
}

OTHERS = {
    "PVC, bound": (evaluate("v1", "PersistentVolumeClaim", {"phase": "Bound"}), READY),
    "PVC, pending": (
        evaluate("v1", "PersistentVolumeClaim", {"phase": "Pending"}),
        Readiness("waiting", "the PVC is not bound"),
    ),
    "PVC, lost": (
        evaluate("v1", "PersistentVolumeClaim", {"phase": "Lost"}),
        Readiness("failed", "the PVC lost its volume"),
    ),
    "volume": (evaluate("v1", "PersistentVolume", {"phase": "Available"}), READY),
    "volume, failed": (
        evaluate("v1", "PersistentVolume", {"phase": "Failed", "message": "recycling failed"}),
        Readiness("failed", "recycling failed"),
    ),
    "CRD": (
        evaluate(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            {"conditions": [condition("NamesAccepted", "True"), condition("Established", "True")]},
        ),
        READY,
    ),
    "CRD, new": (
        evaluate("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
        Readiness("waiting", "the CRD is not established"),
    ),
    "CRD, names taken": (
        evaluate(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            {"conditions": [condition("NamesAccepted", "False", '"foos" is already in use')]},
        ),
        Readiness("failed", '"foos" is already in use'),
    ),
    "APIService": (
        evaluate("apiregistration.k8s.io/v1", "APIService", {"conditions": [condition("Available", "True")]}),
        READY,
    ),
    "APIService, down": (
        evaluate(
            "apiregistration.k8s.io/v1", "APIService", {"conditions": [condition("Available", "False", "no endpoint")]}
        ),
        Readiness("waiting", "no endpoint"),
    ),
    "APIService without a status": (
        evaluate("apiregistration.k8s.io/v1", "APIService"),
        Readiness("waiting", "the APIService is not available"),
    ),
    "CRD, names not accepted yet": (
        evaluate(
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            {"conditions": [condition("Established", "True")]},
        ),
        Readiness("waiting", "the CRD is not established"),
    ),
    "Namespace": (evaluate("v1", "Namespace", {"phase": "Active"}), READY),
    "Namespace, terminating": (
        evaluate("v1", "Namespace", {"phase": "Terminating"}, metadata={"deletionTimestamp": "…"}),
        Readiness("waiting", "the object is being deleted"),
    ),
    "Namespace, not active": (evaluate("v1", "Namespace"), Readiness("waiting", "the namespace is not active")),
    "Ingress without an address": (evaluate("networking.k8s.io/v1", "Ingress", {"loadBalancer": {}}), READY),
    "Service, terminating": (
        evaluate(
            "v1",
            "Service",
            metadata={"deletionTimestamp": "…", "finalizers": ["service.kubernetes.io/load-balancer-cleanup"]},
        ),
        Readiness("waiting", "the object is being deleted (finalizers: service.kubernetes.io/load-balancer-cleanup)"),
    ),
    "PDB that allows no disruptions": (
        evaluate("policy/v1", "PodDisruptionBudget", observed(conditions=[condition("DisruptionAllowed", "False")])),
        READY,
    ),
    "autoscaler": (
        evaluate("autoscaling/v2", "HorizontalPodAutoscaler", {"conditions": [condition("ScalingActive", "True")]}),
        READY,
    ),
    "autoscaler, new": (evaluate("autoscaling/v2", "HorizontalPodAutoscaler"), READY),
    "autoscaler without metrics": (
        evaluate(
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            {
                "conditions": [
                    condition("AbleToScale", "True", reason="SucceededGetScale"),
                    condition("ScalingActive", "False", "no metrics", "FailedGetResourceMetric"),
                ]
            },
        ),
        Readiness("ready", "the autoscaler cannot scale: no metrics"),
    ),
    "autoscaler without its workload": (
        evaluate(
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            {"conditions": [condition("AbleToScale", "False", "no Deployment a", "FailedGetScale")]},
        ),
        Readiness("ready", "the autoscaler cannot scale: no Deployment a"),
    ),
    "autoscaler, disabled": (
        evaluate(
            "autoscaling/v2",
            "HorizontalPodAutoscaler",
            {"conditions": [condition("ScalingActive", "False", "0 replicas", "ScalingDisabled")]},
        ),
        READY,
    ),
    "ConfigMap": (evaluate("v1", "ConfigMap"), READY),
    "Service": (evaluate("v1", "Service", {"loadBalancer": {}}, {"type": "LoadBalancer"}), READY),
}

CUSTOM = {
    "no status": (evaluate("x.io/v1", "X"), READY),
    "no conditions": (evaluate("x.io/v1", "X", {"phase": "odd"}), READY),
    "ready": (evaluate("x.io/v1", "X", {"conditions": [condition("Ready", "True")]}), READY),
    "not ready": (
        evaluate("x.io/v1", "X", {"conditions": [condition("Ready", "False", "no disk\nleft")]}),
        Readiness("waiting", "no disk left"),
    ),
    "unknown": (
        evaluate("x.io/v1", "X", {"conditions": [condition("Ready", "Unknown", reason="Probing")]}),
        Readiness("waiting", "Probing"),
    ),
    "outdated Ready condition": (
        evaluate("x.io/v1", "X", {"conditions": [condition("Ready", "True", observedGeneration=1)]}),
        Readiness("waiting", OUTDATED_STATUS_MESSAGE),
    ),
    "outdated status": (
        evaluate("x.io/v1", "X", {"observedGeneration": 1, "conditions": [condition("Ready", "True")]}),
        Readiness("waiting", OUTDATED_STATUS_MESSAGE),
    ),
    "reconciling": (
        evaluate(
            "x.io/v1", "X", {"conditions": [condition("Ready", "True"), condition("Reconciling", "True", "rolling")]}
        ),
        Readiness("waiting", "rolling"),
    ),
    "stalled": (
        evaluate("x.io/v1", "X", {"conditions": [condition("Stalled", "True", "bad spec")]}),
        Readiness("failed", "bad spec"),
    ),
    "conditions are not a list": (evaluate("x.io/v1", "X", {"conditions": {"Ready": "False"}}), READY),
    "status is not a map": (evaluate("x.io/v1", "X", "fine"), READY),
    "conditions are not maps": (evaluate("x.io/v1", "X", {"conditions": ["Ready"]}), READY),
}

CASES = {
    f"{group}: {name}": case
    for group, cases in {
        "workload": WORKLOADS,
        "job": JOBS,
        "pod": PODS,
        "other": OTHERS,
        "custom": CUSTOM,
    }.items()
    for name, case in cases.items()
}


@pytest.mark.parametrize(("actual", "expected"), CASES.values(), ids=CASES)
def test_evaluates_readiness_from_status(actual: Readiness, expected: Readiness) -> None:
    assert actual == expected


def test_long_readiness_reason_is_truncated() -> None:
    assert len(evaluate("x.io/v1", "X", {"conditions": [condition("Ready", "False", "x" * 900)]}).message) == 200


def test_replica_failure_has_limited_grace_period() -> None:
    rejected = evaluate(
        "apps/v1", "ReplicaSet", observed(conditions=[condition("ReplicaFailure", "True", "exceeded quota")])
    )
    assert rejected == Readiness("waiting", "0 of 1 replicas available: exceeded quota")
    assert rejected.grace_period == 30.0
    assert evaluate("apps/v1", "ReplicaSet", observed()).grace_period == math.inf


@pytest.mark.parametrize(
    ("group_kind", "expected"),
    [
        (("", "Secret"), True),
        (("", "ConfigMap"), True),
        (("rbac.authorization.k8s.io", "Role"), True),
        (("x.io", "Secret"), False),
        (("", "Service"), False),
        (("", "Pod"), False),
    ],
)
def test_stateless_kinds_are_ready_once_stored(group_kind: tuple[str, str], expected: bool) -> None:
    assert is_always_ready(group_kind) == expected


def evaluate_rules(manifest: dict[str, Any], *rules: dict[str, Any]) -> Readiness:
    return compute_custom_readiness([ReadyRule.from_dict({"kind": "X", **rule}) for rule in rules], manifest)


def test_evaluates_readiness_by_definition_rules() -> None:
    live: dict[str, Any] = {
        "apiVersion": "x.io/v1",
        "kind": "X",
        "metadata": {"name": "a", "generation": 2},
        "status": {"phase": "Up", "conditions": [condition("Stalled", "True"), condition("Synced", "True")]},
    }
    up, down = {"jsonPath": "{.status.phase}", "value": "Up"}, {"jsonPath": "{.status.phase}", "value": "Down"}

    assert evaluate_rules(live, {"condition": "Synced"}) == READY
    assert evaluate_rules(live, up) == READY
    assert evaluate_rules(live, {"condition": "Synced"}, up) == READY
    assert evaluate_rules(live, {"condition": "Synced"}, down) == Readiness(
        "waiting", "{.status.phase} is Up, not Down"
    )
    assert evaluate_rules(live, {"condition": "Ready"}) == Readiness("waiting", "condition Ready is not set")

    terminating = {**live, "metadata": {"name": "a", "deletionTimestamp": "…"}}
    assert evaluate_rules(terminating, up) == Readiness("waiting", "the object is being deleted")
    assert evaluate_rules(terminating, {"wait": False}) == READY
    outdated = {**live, "status": {**live["status"], "observedGeneration": 1}}
    assert evaluate_rules(outdated, up) == Readiness("waiting", OUTDATED_STATUS_MESSAGE)
