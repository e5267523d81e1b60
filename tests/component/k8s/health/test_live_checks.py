"""Evaluate readiness that depends on other objects: storage classes, discovery and pods."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.custom_checks import ReadyRule
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.kstatus import Readiness
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.live_checks import ReadinessChecker
from tests.support.small_server import StubApiServer

CLASSES = "/apis/storage.k8s.io/v1/storageclasses"
EVENTS = "/api/v1/namespaces/space/events"
PODS = "/api/v1/namespaces/space/pods"
READY = Readiness("ready")
UNBOUND = Readiness("waiting", "the PVC is not bound")
UNUSED = Readiness("ready", "the PVC is waiting for its first consumer")


def make_checker(server: StubApiServer, *entries: dict[str, Any]) -> ReadinessChecker:
    return ReadinessChecker(Client(Credential(server.url)), [ReadyRule.from_dict(entry) for entry in entries])


def object_list(*items: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {}, "items": list(items)}


def pvc(storage_class: str, **metadata: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": "a", "namespace": "space", **metadata},
        "spec": {"storageClassName": storage_class},
        "status": {"phase": "Pending"},
    }


def test_unused_pvc_is_ready_if_it_waits_for_first_consumer(server: StubApiServer) -> None:
    server.responses[CLASSES] = object_list(
        {"metadata": {"name": "late"}, "volumeBindingMode": "WaitForFirstConsumer"},
        {"metadata": {"name": "now"}, "volumeBindingMode": "Immediate"},
    )
    check = make_checker(server)
    assert check(pvc("late")) == UNUSED
    assert check(pvc("now")) == UNBOUND
    assert check(pvc("late", annotations={"volume.kubernetes.io/selected-node": "n"})) == UNBOUND
    assert check(pvc("late", deletionTimestamp="…")).state == "waiting"
    assert server.requested_paths == [CLASSES]


def test_forbidden_storage_class_list_is_retried(server: StubApiServer) -> None:
    server.responses[CLASSES] = 403
    check = make_checker(server)
    assert check(pvc("late")) == UNBOUND
    server.responses[CLASSES] = object_list({"metadata": {"name": "late"}, "volumeBindingMode": "WaitForFirstConsumer"})
    assert check(pvc("late")) == UNUSED


def test_pvc_event_is_used_when_storage_classes_are_forbidden(server: StubApiServer) -> None:
    server.responses |= {CLASSES: 403, EVENTS: object_list()}
    check = make_checker(server)
    readiness = check(pvc("late"))
    assert (readiness, readiness.recheck_after < 10) == (UNBOUND, True)
    server.responses[EVENTS] = object_list({"reason": "WaitForFirstConsumer"})
    assert check(pvc("late")) == UNUSED


def test_ready_rule_overrides_builtin_check(server: StubApiServer) -> None:
    check = make_checker(server, {"kind": "PersistentVolumeClaim", "jsonPath": "{.status.phase}", "value": "Bound"})
    assert check(pvc("late")) == Readiness("waiting", "{.status.phase} is Pending, not Bound")
    assert server.requested_paths == []


def test_ready_rules_decide_which_kinds_are_not_read(server: StubApiServer) -> None:
    check = make_checker(
        server,
        {"kind": "ConfigMap", "jsonPath": "{.data.done}"},
        {"group": "apps", "kind": "Deployment", "wait": False},
        {"kind": "X", "wait": False},
        {"kind": "X", "condition": "Up"},
    )
    always_ready = {kind: check.is_always_ready(kind) for kind in [("", "ConfigMap"), ("", "Secret"), ("", "Service")]}
    assert always_ready == {("", "ConfigMap"): False, ("", "Secret"): True, ("", "Service"): False}
    assert check.is_always_ready(("apps", "Deployment"))
    assert not check.is_always_ready(("x.io", "X"))


def test_crd_is_ready_when_every_version_is_served(server: StubApiServer) -> None:
    crd = {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.x.io"},
        "spec": {
            "group": "x.io",
            "names": {"kind": "Thing", "plural": "things"},
            "scope": "Namespaced",
            "versions": [
                {"name": "v2", "served": True},
                {"name": "v1", "served": True},
                {"name": "v0", "served": False},
            ],
        },
        "status": {
            "conditions": [{"type": "Established", "status": "True"}, {"type": "NamesAccepted", "status": "True"}]
        },
    }
    check = make_checker(server)
    served, other = {"resources": [{"kind": "Thing"}]}, {"resources": [{"kind": "Other"}]}
    assert check(crd) == Readiness("waiting", "v2 is not served yet")
    assert check(crd).recheck_after < 1

    server.responses |= {"/apis/x.io/v2": served, "/apis/x.io/v1": other}
    assert check(crd) == Readiness("waiting", "v1 is not served yet")
    server.responses["/apis/x.io/v1"] = served
    assert check(crd) == READY


def replica_set(uid: str = "top", available: int = 0) -> dict[str, Any]:
    return {
        "apiVersion": "apps/v1",
        "kind": "ReplicaSet",
        "metadata": {"name": "a", "namespace": "space", "uid": uid, "generation": 1},
        "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "a"}}},
        "status": {"observedGeneration": 1, "replicas": 1, "availableReplicas": available},
    }


def pod(reason: str) -> dict[str, Any]:
    return {
        "metadata": {"name": "a-1", "ownerReferences": [{"uid": "top"}]},
        "status": {"phase": "Pending", "containerStatuses": [{"name": "c", "state": {"waiting": {"reason": reason}}}]},
    }


def test_workload_pods_are_inspected_at_intervals(server: StubApiServer, monkeypatch: pytest.MonkeyPatch) -> None:
    check = make_checker(server)
    server.responses[PODS] = object_list(pod("ErrImagePull"))
    assert check(replica_set()) == Readiness("waiting", "0 of 1 replicas available")
    assert server.requested_paths == []
    assert check(replica_set()).recheck_after <= 10

    check = ReadinessChecker(Client(Credential(server.url)), timeouts=Timeouts(pod_check=0.0))
    reported = "0 of 1 replicas available; pod a-1: container c: ErrImagePull"
    assert check(replica_set()) == Readiness("waiting", reported)
    assert check(replica_set(available=1)) == READY

    monkeypatch.setattr(check, "_timeouts", Timeouts())
    check(replica_set())
    request_count = len(server.requested_paths)
    assert check(replica_set()) == Readiness("waiting", reported)
    assert len(server.requested_paths) == request_count


def test_workload_fails_if_its_pods_cannot_start(server: StubApiServer) -> None:
    check = ReadinessChecker(Client(Credential(server.url)), timeouts=Timeouts(pod_check=0.0))
    server.responses[PODS] = object_list(pod("InvalidImageName"))
    assert check(replica_set()).state == "failed"
    server.responses[PODS] = 403
    assert check(replica_set()) == Readiness("waiting", "0 of 1 replicas available")
