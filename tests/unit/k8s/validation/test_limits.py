"""Validate object sizes, duplicate list entries and Service conflicts before anything is sent."""

from __future__ import annotations

import base64
import json
import time
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.normalize import normalize_objects
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import SourceObject
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.validation.limits import (
    MAX_ANNOTATIONS_BYTES,
    MAX_DATA_BYTES,
    MAX_OBJECT_BYTES,
    MAX_REQUEST_BYTES,
    find_object_errors,
    find_service_conflicts,
)

KIB = 1024


def build_object(kind: str = "ConfigMap", api_version: str = "v1", name: str = "a", **fields: Any) -> dict[str, Any]:
    metadata = {"name": name, "namespace": "web", **fields.pop("metadata", {})}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **fields}


def custom_resource(size: int) -> dict[str, Any]:
    """Return a custom resource whose JSON has the given size in bytes."""
    manifest = build_object("Thing", "x.io/v1", spec={"text": ""})
    manifest["spec"]["text"] = "x" * (size - len(json.dumps(manifest, separators=(",", ":"))))
    return manifest


def crd(size: int) -> dict[str, Any]:
    schema = {"type": "object", "description": "x" * size}
    return build_object("CustomResourceDefinition", "apiextensions.k8s.io/v1", spec={"versions": [{"schema": schema}]})


def base64_of_size(size: int) -> str:
    return base64.b64encode(b"x" * size).decode()


# Sizes


@pytest.mark.parametrize(
    ("manifest", "errors"),
    [
        (custom_resource(MAX_OBJECT_BYTES), []),
        (custom_resource(MAX_OBJECT_BYTES + 1), ["object is too large: 1537 KiB (limit 1536 KiB)"]),
        (custom_resource(MAX_REQUEST_BYTES), ["object is too large: 3072 KiB (limit 1536 KiB)"]),
        (custom_resource(MAX_REQUEST_BYTES + 1), ["request is too large: 3073 KiB (limit 3072 KiB)"]),
        (build_object(data={"a": "x" * MAX_DATA_BYTES}), []),
        (build_object(data={"a": "x" * MAX_DATA_BYTES, "b": "x"}),
         ["ConfigMap data is too large: 1025 KiB (limit 1024 KiB)"]),
        # The limit counts UTF-8 bytes, and é has two.
        (build_object(data={"a": "é" * (MAX_DATA_BYTES // 2)}), []),
        (build_object(data={"a": "é" * (MAX_DATA_BYTES // 2), "b": "x"}),
         ["ConfigMap data is too large: 1025 KiB (limit 1024 KiB)"]),
        (build_object(data={"a": "x" * (MAX_DATA_BYTES - 10)}, binaryData={"b": base64_of_size(10)}), []),
        (build_object(data={"a": "x" * (MAX_DATA_BYTES - 10)}, binaryData={"b": base64_of_size(11)}),
         ["ConfigMap data is too large: 1025 KiB (limit 1024 KiB)"]),
        # The limit applies to decoded data.
        (build_object("Secret", data={"a": base64_of_size(MAX_DATA_BYTES)}), []),
        (build_object("Secret", data={"a": base64_of_size(MAX_DATA_BYTES + 1)}),
         ["Secret data is too large: 1025 KiB (limit 1024 KiB)"]),
        (build_object("Secret", "x.io/v1", data={"a": base64_of_size(MAX_DATA_BYTES + 1)}), []),
        (build_object(metadata={"annotations": {"a": "x" * (MAX_ANNOTATIONS_BYTES - 1)}}), []),
        (build_object(metadata={"annotations": {"a": "x" * MAX_ANNOTATIONS_BYTES}}),
         ["metadata.annotations is too large: 257 KiB (limit 256 KiB)"]),
        (build_object(data=None, binaryData=["x"], metadata={"annotations": None}), []),
    ],
)  # fmt: skip
@pytest.mark.case("trap-17")
def test_reports_objects_over_api_server_size_limits(manifest: dict[str, Any], errors: list[str]) -> None:
    assert find_object_errors(manifest) == errors


@pytest.mark.parametrize("size", [300 * KIB, 600 * KIB, 1400 * KIB])
@pytest.mark.case("trap-17")
def test_large_crd_is_valid_and_gets_no_annotation(size: int) -> None:
    manifest = crd(size)
    assert find_object_errors(manifest) == []
    (sent,) = normalize_objects(
        [SourceObject(manifest, "f")],
        addon="web",
        namespace="web",
        create_namespace=False,
        is_namespaced=lambda group, version, kind: False,
        state_namespace="state",
    ).objects
    assert "annotations" not in sent.manifest["metadata"]
    assert len(json.dumps(sent.manifest)) < len(json.dumps(manifest)) + 100


@pytest.mark.parametrize(
    ("manifest", "fits"),
    [
        (build_object(name="big", data={"a": "x" * 300 * KIB}), True),
        (crd(600 * KIB), True),
        (build_object(name="toobig", data={"a": "x" * int(1.2 * 1024 * KIB)}), False),
    ],
)
@pytest.mark.case("B32")
def test_size_error_includes_actual_size(manifest: dict[str, Any], fits: bool) -> None:
    assert ["1229 KiB" in error for error in find_object_errors(manifest)] == ([] if fits else [True])


# Duplicate list entries


def deployment(**pod: Any) -> dict[str, Any]:
    return build_object("Deployment", "apps/v1", spec={"template": {"spec": pod}})


def container(**fields: Any) -> dict[str, Any]:
    return deployment(containers=[{"name": "main", **fields}])


POD = "spec.template.spec"
MAIN = f"{POD}.containers[main]"


@pytest.mark.parametrize(
    ("manifest", "error"),
    [
        (container(env=[{"name": "A", "value": "s3cret"}, {"name": "A", "value": "other"}]), f"{MAIN}.env: A"),
        (container(ports=[{"containerPort": 80}, {"containerPort": 80, "protocol": "TCP"}]), f"{MAIN}.ports: 80/TCP"),
        (container(volumeMounts=[{"mountPath": "/a", "name": "x"}, {"mountPath": "/a", "name": "y"}]),
         f"{MAIN}.volumeMounts: /a"),
        (container(volumeDevices=[{"devicePath": "/a"}, {"devicePath": "/a"}]), f"{MAIN}.volumeDevices: /a"),
        (container(resources={"claims": [{"name": "g"}, {"name": "g"}]}), f"{MAIN}.resources.claims: g"),
        (deployment(containers=[{"name": "a"}, {"name": "a"}]), f"{POD}.containers: a"),
        (deployment(initContainers=[{"name": "a"}, {"name": "a"}]), f"{POD}.initContainers: a"),
        (deployment(initContainers=[{"env": [{"name": "A"}, {"name": "A"}]}]), f"{POD}.initContainers[0].env: A"),
        (deployment(volumes=[{"name": "v"}, {"name": "v", "emptyDir": {}}]), f"{POD}.volumes: v"),
        (deployment(imagePullSecrets=[{"name": "r"}, {"name": "r"}]), f"{POD}.imagePullSecrets: r"),
        (deployment(hostAliases=[{"ip": "10.0.0.1"}, {"ip": "10.0.0.1"}]), f"{POD}.hostAliases: 10.0.0.1"),
        (deployment(topologySpreadConstraints=[{"topologyKey": "z", "whenUnsatisfiable": "ScheduleAnyway"}] * 2),
         f"{POD}.topologySpreadConstraints: z/ScheduleAnyway"),
        (build_object("Pod", spec={"volumes": [{"name": "v"}, {"name": "v"}]}), "spec.volumes: v"),
        (build_object("CronJob", "batch/v1", spec={"jobTemplate": {"spec": {"template": {"spec": {
            "volumes": [{"name": "v"}, {"name": "v"}]}}}}}), "spec.jobTemplate.spec.template.spec.volumes: v"),
        (build_object("Service",
                      spec={"ports": [{"port": 80, "name": "a"}, {"port": 80, "name": "b", "protocol": "TCP"}]}),
         "spec.ports: 80/TCP"),
        (build_object("ServiceAccount", secrets=[{"name": "s"}, {"name": "s"}]), "secrets: s"),
        (build_object("ValidatingWebhookConfiguration", "admissionregistration.k8s.io/v1",
              webhooks=[{"name": "w.x.io"}, {"name": "w.x.io"}]), "webhooks: w.x.io"),
        (build_object("MutatingWebhookConfiguration", "admissionregistration.k8s.io/v1",
              webhooks=[{"name": "w.x.io", "matchConditions": [{"name": "c"}, {"name": "c"}]}]),
         "webhooks[w.x.io].matchConditions: c"),
        (build_object("ValidatingAdmissionPolicy", "admissionregistration.k8s.io/v1",
              spec={"variables": [{"name": "v"}, {"name": "v"}]}), "spec.variables: v"),
        (build_object("Thing", "x.io/v1", metadata={"finalizers": ["x.io/a", "x.io/a"]}),
         "metadata.finalizers: x.io/a"),
    ],
)  # fmt: skip
def test_reports_duplicate_list_entries_with_path(manifest: dict[str, Any], error: str) -> None:
    path, key = error.split(": ")
    assert find_object_errors(manifest) == [f'{path}: duplicate entry "{key}"']


def test_reports_count_of_entry_repeated_more_than_twice() -> None:
    manifest = container(env=[{"name": "A"}, {"name": "A"}, {"name": "B"}, {"name": "A"}])
    assert find_object_errors(manifest) == [f'{MAIN}.env: duplicate entry "A" (3 times)']


@pytest.mark.parametrize(
    "manifest",
    [
        container(ports=[{"containerPort": 53, "protocol": "TCP"}, {"containerPort": 53, "protocol": "UDP"}]),
        container(ports=[{"containerPort": 53}, {"containerPort": 53, "protocol": "UDP"}]),
        build_object(
            "Service", spec={"ports": [{"port": 53, "name": "a"}, {"port": 53, "name": "b", "protocol": "UDP"}]}
        ),
    ],
)
@pytest.mark.case("trap-37")
def test_same_port_with_two_protocols_is_not_a_duplicate(manifest: dict[str, Any]) -> None:
    assert find_object_errors(manifest) == []


@pytest.mark.parametrize(
    "manifest",
    [
        deployment(containers=[{"name": "a", "env": [{"name": "A"}]}, {"name": "b", "env": [{"name": "A"}]}]),
        container(args=["x", "x"], command=["x", "x"], envFrom=[{"secretRef": {"name": "a"}}] * 2),
        deployment(tolerations=[{"key": "a"}, {"key": "a"}]),
        build_object("Role", "rbac.authorization.k8s.io/v1", rules=[{"verbs": ["get"]}, {"verbs": ["get"]}]),
        build_object("ServiceAccount", imagePullSecrets=[{"name": "a"}, {"name": "a"}]),
        build_object("Service", "serving.knative.dev/v1", spec={"ports": [{"port": 80}, {"port": 80}]}),
    ],
)
def test_atomic_lists_may_contain_duplicates(manifest: dict[str, Any]) -> None:
    assert find_object_errors(manifest) == []


@pytest.mark.parametrize(
    "malformed", [None, "text", 5, {}, {"a": "b"}, [None, "text", 5, [], {}], [[{"name": "a"}] * 2]]
)
def test_validation_ignores_malformed_lists(malformed: Any) -> None:
    for manifest in (
        build_object("Service", spec=malformed),
        build_object("Service", spec={"ports": malformed}),
        build_object("ServiceAccount", secrets=malformed),
        build_object("MutatingWebhookConfiguration", "admissionregistration.k8s.io/v1", webhooks=malformed),
        deployment(containers=malformed, volumes=malformed),
        container(env=malformed, ports=malformed, resources=malformed),
        build_object(metadata={"finalizers": malformed}),
    ):
        assert find_object_errors(manifest) == []
        assert find_service_conflicts([manifest]) == {}


# Conflicts between objects


def service(name: str, kind: str = "NodePort", **spec: Any) -> dict[str, Any]:
    return build_object("Service", name=name, spec={"type": kind, **spec})


def find_conflicts(*manifests: dict[str, Any]) -> dict[str, list[str]]:
    return {str(key): errors for key, errors in find_service_conflicts(manifests).items()}


def test_node_port_conflict_is_reported_for_both_services() -> None:
    errors = find_conflicts(
        service("a", ports=[{"name": "http", "port": 80, "nodePort": 30080}]),
        service("b", "LoadBalancer", ports=[{"port": 53, "protocol": "UDP", "nodePort": 30080}]),
        service("c", ports=[{"port": 80, "nodePort": 30081}]),
    )
    assert errors == {
        "Service web/a": ["spec.ports[http].nodePort: node port 30080 is also used by Service web/b"],
        "Service web/b": ["spec.ports[0].nodePort: node port 30080 is also used by Service web/a"],
    }


@pytest.mark.parametrize(
    ("first", "second", "has_conflict"),
    [
        ({"clusterIP": "10.0.0.5"}, {"clusterIP": "10.0.0.5"}, True),
        ({"clusterIP": "10.0.0.5"}, {"clusterIPs": ["10.0.0.5"]}, True),
        ({"clusterIP": "None"}, {"clusterIP": "None"}, False),
        ({"clusterIP": ""}, {"clusterIP": ""}, False),
        ({"ports": [{"port": 80, "nodePort": 30080}]}, {"healthCheckNodePort": 30080}, True),
        ({"ports": [{"port": 80}]}, {"ports": [{"port": 80}]}, False),
        ({"ports": [{"nodePort": 0}]}, {"ports": [{"nodePort": 0}]}, False),
        ({"ports": [{"nodePort": [1]}]}, {"ports": 5, "clusterIPs": 5, "clusterIP": [5]}, False),
    ],
)
def test_detects_cluster_ip_and_node_port_conflicts(
    first: dict[str, Any], second: dict[str, Any], has_conflict: bool
) -> None:
    assert bool(find_conflicts(service("a", **first), service("b", **second))) is has_conflict


def test_service_may_use_node_port_for_two_protocols() -> None:
    ports = [{"port": 53, "nodePort": 30053}, {"port": 53, "protocol": "UDP", "nodePort": 30053}]
    assert find_conflicts(service("a", ports=ports, clusterIP="10.0.0.5", clusterIPs=["10.0.0.5"])) == {}


def test_node_port_of_cluster_ip_service_does_not_conflict() -> None:
    ports = [{"port": 80, "nodePort": 30080}]
    assert find_conflicts(service("a", ports=ports), service("b", "ClusterIP", ports=ports)) == {}


# Large inputs


def test_node_port_shared_by_many_services_is_one_error_each() -> None:
    services = [service(f"s{number}", ports=[{"port": 80, "nodePort": 30080}]) for number in range(3000)]
    errors = find_conflicts(*services)
    assert errors["Service web/s0"] == [
        "spec.ports[0].nodePort: node port 30080 is also used by Service web/s1 and 2998 more"
    ]
    assert errors["Service web/s7"] == [
        "spec.ports[0].nodePort: node port 30080 is also used by Service web/s0 and 2998 more"
    ]
    assert {len(messages) for messages in errors.values()} == {1}


LONG = "a" * 5000


@pytest.mark.parametrize(
    "manifest",
    [
        container(volumeMounts=[{"mountPath": LONG}] * 2),
        container(name=LONG, env=[{"name": LONG}] * 9),
        build_object("Thing", "x.io/v1", metadata={"finalizers": [LONG, LONG]}),
        build_object("MutatingWebhookConfiguration", "admissionregistration.k8s.io/v1",
             webhooks=[{"name": {"a": LONG}, "matchConditions": [{"name": LONG}] * 2}]),
        service("a", ports=[{"name": LONG, "port": 80, "protocol": LONG}] * 2),
    ],
)  # fmt: skip
def test_validation_error_truncates_long_entry_names(manifest: dict[str, Any]) -> None:
    (error,) = find_object_errors(manifest)
    assert len(error) < 400


def test_finds_many_duplicate_entries_quickly() -> None:
    finalizers = [f"x.io/{number}" for number in range(20000)] * 2
    start = time.thread_time()
    assert len(find_object_errors(build_object("Thing", "x.io/v1", metadata={"finalizers": finalizers}))) == 20000
    assert time.thread_time() - start < 2
