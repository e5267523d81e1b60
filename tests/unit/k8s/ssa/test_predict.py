"""Predict the result of an apply without values that the server generates."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.predict import (
    merge_into_live,
    strip_server_generated_values,
)


@pytest.mark.parametrize(
    ("live", "desired", "predicted"),
    [
        ({"a": 1}, {}, {"a": 1}),
        ({"a": 1}, {"a": 2, "b": 3}, {"a": 2, "b": 3}),
        ({"spec": {"kept": 1, "set": 1}}, {"spec": {"set": 2}}, {"spec": {"kept": 1, "set": 2}}),
        ({"spec": {"list": [1, 2]}}, {"spec": {"list": [3]}}, {"spec": {"list": [3]}}),
        ({"spec": None}, {"spec": {"set": 1}}, {"spec": {"set": 1}}),
        ({"spec": {"map": {"a": 1}}}, {"spec": {"map": "text"}}, {"spec": {"map": "text"}}),
    ],
)
def test_prediction_overlays_desired_object_on_live_object(
    live: dict[str, Any], desired: dict[str, Any], predicted: dict[str, Any]
) -> None:
    before = repr((live, desired))
    assert merge_into_live(live, desired) == predicted
    assert repr((live, desired)) == before


def service(**spec: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Service", "spec": spec}


@pytest.mark.parametrize(
    ("predicted", "desired", "live", "expected"),
    [
        pytest.param(
            {"clusterIP": "10.0.0.0", "clusterIPs": ["10.0.0.0"], "ports": [{"port": 80}]},
            {"ports": [{"port": 80}]},
            None,
            {"ports": [{"port": 80}]},
            id="allocated IP",
        ),
        pytest.param({"clusterIP": "None"}, {"clusterIP": "None"}, None, {"clusterIP": "None"}, id="specified IP"),
        pytest.param(
            {"clusterIP": "10.0.0.7"}, {}, {"clusterIP": "10.0.0.7"}, {"clusterIP": "10.0.0.7"}, id="existing IP"
        ),
        pytest.param(
            {
                "ports": [
                    {"port": 80, "protocol": "TCP", "nodePort": 32769},
                    {"port": 53, "protocol": "UDP", "nodePort": 30053},
                ]
            },
            {"ports": [{"port": 80, "protocol": "TCP"}, {"port": 53, "protocol": "UDP", "nodePort": 30053}]},
            None,
            {"ports": [{"port": 80, "protocol": "TCP"}, {"port": 53, "protocol": "UDP", "nodePort": 30053}]},
            id="one allocated and one specified node port",
        ),
        pytest.param(
            {"ports": [{"port": 80, "nodePort": 31000}, {"port": 81, "nodePort": 32769}]},
            {"ports": [{"port": 80}, {"port": 81}]},
            {"ports": [{"port": 80, "nodePort": 31000}]},
            {"ports": [{"port": 80, "nodePort": 31000}, {"port": 81}]},
            id="existing node port",
        ),
        pytest.param(
            {"clusterIP": "10.96.0.0", "clusterIPs": ["10.96.0.0"], "ports": [{"port": 80}]},
            {"clusterIP": "", "clusterIPs": [], "ports": [{"port": 80}]},
            None,
            {"ports": [{"port": 80}]},
            id="empty IP requests allocation",
        ),
        pytest.param(
            {"clusterIP": "10.96.0.0", "clusterIPs": ["10.96.0.0"]},
            {"clusterIP": None, "clusterIPs": None},
            None,
            {},
            id="null IP requests allocation",
        ),
        pytest.param(
            {"clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7", "fd00::1"]},
            {"clusterIP": "10.96.0.7"},
            None,
            {"clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7"]},
            id="first of two IPs is specified",
        ),
        pytest.param(
            {"clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7", "fd00::1"]},
            {},
            {"clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7"]},
            {"clusterIP": "10.96.0.7", "clusterIPs": ["10.96.0.7"]},
            id="second IP for existing Service",
        ),
        pytest.param(
            {"ports": [{"port": 80, "protocol": "TCP", "nodePort": 32769}, {"port": 81, "nodePort": 32770}]},
            {"ports": [{"port": 80, "nodePort": 0}, {"port": 81, "nodePort": None}]},
            {"ports": [{"port": 80, "nodePort": 0}]},
            {"ports": [{"port": 80, "protocol": "TCP"}, {"port": 81}]},
            id="zero and null node ports request allocation",
        ),
        pytest.param(
            {"healthCheckNodePort": 32770},
            {"healthCheckNodePort": 0},
            {"healthCheckNodePort": 0},
            {},
            id="allocated health check port",
        ),
        pytest.param(
            {"healthCheckNodePort": 32770},
            {"healthCheckNodePort": 32770},
            None,
            {"healthCheckNodePort": 32770},
            id="specified health check port",
        ),
    ],
)
def test_omits_server_allocated_service_addresses_and_ports(
    predicted: dict[str, Any], desired: dict[str, Any], live: dict[str, Any] | None, expected: dict[str, Any]
) -> None:
    live_service = None if live is None else service(**live)
    assert strip_server_generated_values(service(**predicted), service(**desired), live_service) == service(**expected)


def build_object(kind: str, spec: Any, **metadata: Any) -> dict[str, Any]:
    api_version = "batch/v1" if kind == "Job" else "v1"
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "a", **metadata}, "spec": spec}


def job(uid: str) -> dict[str, Any]:
    uids = {"batch.kubernetes.io/controller-uid": uid}
    labels = {**uids, "controller-uid": uid, "job-name": "a"}
    template = {"metadata": {"labels": labels}, "spec": {}}
    return build_object("Job", {"selector": {"matchLabels": uids}, "template": template}, labels=labels)


def pod(volume: str, **fields: Any) -> dict[str, Any]:
    mount = {"name": volume, "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount", "readOnly": True}
    container = {"name": "c", "volumeMounts": [mount]}
    init_container = {"name": "i", "volumeMounts": [{"name": "own", "mountPath": "/own"}, mount]}
    volumes = [{"name": "own", "emptyDir": {}}, {"name": volume, "projected": {"sources": []}}]
    return build_object(
        "Pod", {"containers": [container], "initContainers": [init_container], "volumes": volumes, **fields}
    )


OWN_POD = build_object(
    "Pod",
    {
        "containers": [{"name": "c"}],
        "initContainers": [{"name": "i", "volumeMounts": [{"name": "own", "mountPath": "/own"}]}],
        "volumes": [{"name": "own", "emptyDir": {}}],
    },
)
PLAIN_POD = build_object("Pod", {"containers": [{"name": "c"}]})


@pytest.mark.parametrize(
    ("first", "second", "desired", "expected"),
    [
        pytest.param(
            job("1"),
            job("2"),
            build_object("Job", {"template": {"spec": {}}}),
            build_object(
                "Job", {"template": {"metadata": {"labels": {"job-name": "a"}}, "spec": {}}}, labels={"job-name": "a"}
            ),
            id="Job UID",
        ),
        pytest.param(pod("kube-api-access-m5j29"), pod("kube-api-access-cmz2q"), OWN_POD, OWN_POD, id="token volume"),
        pytest.param(
            build_object("Pod", {"containers": [{"name": "c"}], "volumes": [{"name": "kube-api-access-m5j29"}]}),
            build_object("Pod", {"containers": [{"name": "c"}], "volumes": [{"name": "kube-api-access-cmz2q"}]}),
            PLAIN_POD,
            PLAIN_POD,
            id="token is the only volume",
        ),
        pytest.param(
            service(
                clusterIP="10.96.0.0", clusterIPs=["10.96.0.0"], healthCheckNodePort=32770, ports=[{"nodePort": 1}]
            ),
            service(
                clusterIP="10.96.0.1", clusterIPs=["10.96.0.1"], healthCheckNodePort=32771, ports=[{"nodePort": 2}]
            ),
            service(),
            service(ports=[{}]),
            id="a load balancer with externalTrafficPolicy Local",
        ),
    ],
)
def test_two_dry_runs_of_new_object_give_same_prediction(
    first: dict[str, Any], second: dict[str, Any], desired: dict[str, Any], expected: dict[str, Any]
) -> None:
    """Covers every field that differed between dry-run creates on Kubernetes 1.37.

    Only UIDs and timestamps differed for CronJob, PVC, CSR, service account token Secret, ReplicationController,
    the apps/v1 kinds and 25 other kinds.
    """
    assert (
        strip_server_generated_values(first, desired, None)
        == strip_server_generated_values(second, desired, None)
        == expected
    )


@pytest.mark.parametrize(
    ("predicted", "desired", "live"),
    [
        pytest.param(job("1"), build_object("Job", {"manualSelector": True}), None, id="manual selector"),
        pytest.param(job("1"), build_object("Job", {}), job("1"), id="existing Job"),
        pytest.param(pod("kube-api-access-m5j29"), OWN_POD, pod("kube-api-access-m5j29"), id="existing Pod"),
        pytest.param(pod("kube-api-access-m5j29"), pod("kube-api-access-m5j29"), None, id="specified volume"),
        pytest.param(pod("kube-api-access"), OWN_POD, None, id="injected volume with another name"),
        pytest.param(service(clusterIP="None", clusterIPs=["None"]), service(clusterIP="None"), None, id="headless"),
        pytest.param(
            service(clusterIP="10.96.0.5", clusterIPs=["10.96.0.5"]),
            service(clusterIPs=["10.96.0.5"]),
            None,
            id="specified clusterIPs",
        ),
    ],
)
def test_prediction_keeps_specified_and_existing_values(
    predicted: dict[str, Any], desired: dict[str, Any], live: dict[str, Any] | None
) -> None:
    assert strip_server_generated_values(predicted, desired, live) == predicted
