"""Tests for validating rendered objects and preparing them for server-side apply."""

from __future__ import annotations

import base64
import copy
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ObjectError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.normalize import (
    NormalizedObjects,
    normalize_objects,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.crds import (
    format_gvk,
    is_crd,
    list_crd_kinds,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import SourceObject, flatten_lists
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.workloads import (
    get_pod_spec,
    get_pod_spec_path,
)

CLUSTER_SCOPED = {
    "APIService",
    "ClusterRole",
    "ClusterRoleBinding",
    "ClusterThing",
    "CustomResourceDefinition",
    "Namespace",
    "ValidatingAdmissionPolicy",
}
LABELS = {"rendimiento.ai/addon": "web"}


def namespaced(group: str, version: str, kind: str) -> bool | None:
    return None if "unknown" in group else kind not in CLUSTER_SCOPED


def normalize(*manifests: Any, create_namespace: bool = False) -> NormalizedObjects:
    documents = [SourceObject(manifest, f"f.yaml:{number}") for number, manifest in enumerate(manifests, 1)]
    return normalize_objects(
        documents,
        addon="web",
        namespace="home",
        create_namespace=create_namespace,
        is_namespaced=namespaced,
        state_namespace="state",
    )


def normalize_one(manifest: Any) -> dict[str, Any]:
    (result,) = normalize(manifest).objects
    return result.manifest


def config(name: Any = "a", kind: str = "ConfigMap", **fields: Any) -> dict[str, Any]:
    metadata = {"name": name, **fields.pop("metadata", {})}
    return {"apiVersion": fields.pop("apiVersion", "v1"), "kind": kind, "metadata": metadata, **fields}


def get_error(*manifests: Any) -> str:
    with pytest.raises(ObjectError) as caught:
        normalize(*manifests)
    return str(caught.value)


RBAC, CRD = "rbac.authorization.k8s.io/v1", "apiextensions.k8s.io/v1"


@pytest.mark.parametrize(
    ("kind", "api_version", "name", "namespace"),
    [
        ("CustomResourceDefinition", CRD, "addons.rendimiento.ai", ""),
        ("CustomResourceDefinition", "apiextensions.k8s.io/v1beta1", "addons.rendimiento.ai", ""),
        ("APIService", "apiregistration.k8s.io/v1", "v1alpha1.rendimiento.ai", ""),
        ("ClusterRoleBinding", RBAC, "rendimiento-addons", ""),
        ("ServiceAccount", "v1", "rendimiento-addons", "state"),
        ("Secret", "v1", "addon-key", "state"),
        ("ConfigMap", "v1", "rendimiento-addons-invalid-files", "state"),
        ("Secret", "v1", "addon-db-tombstone", "state"),
        ("Secret", "v1", "addon-db-applied", "state"),
        ("Lease", "coordination.k8s.io/v1", "addon-db", "state"),
    ],
)
def test_rejects_objects_reserved_by_collection(kind: str, api_version: str, name: str, namespace: str) -> None:
    manifest = config(name, kind, apiVersion=api_version, metadata={"namespace": namespace} if namespace else {})
    title = f"{kind} {namespace}/{name}" if namespace else f"{kind} {name}"
    error = f"{title}: the name is reserved for rendimiento.addons (f.yaml:1). Remove or rename the object."
    assert get_error(manifest) == error
    manifest["metadata"]["annotations"] = {"helm.sh/hook": "pre-install"}
    assert get_error(manifest) == error


@pytest.mark.parametrize(
    ("kind", "api_version", "name", "namespace"),
    [
        ("Secret", "v1", "addon-key", "home"),
        ("Secret", "v1", "addon-db-tombstone", "home"),
        ("Secret", "v1", "addon-x", "state"),
        ("ConfigMap", "v1", "addon-key", "state"),
        ("Lease", "coordination.k8s.io/v1", "addon-db", "home"),
        ("ServiceAccount", "v1", "rendimiento-addons", "home"),
        ("ClusterRole", RBAC, "rendimiento-addons", ""),
        ("CustomResourceDefinition", CRD, "addons.rendimiento.ai.example.com", ""),
    ],
)
def test_accepts_objects_with_names_similar_to_reserved_ones(
    kind: str, api_version: str, name: str, namespace: str
) -> None:
    assert normalize_one(
        config(name, kind, apiVersion=api_version, metadata={"namespace": namespace} if namespace else {})
    )


@pytest.mark.parametrize(
    ("written", "sent"),
    [
        ({}, {"namespace": "home"}),
        ({"namespace": None}, {"namespace": "home"}),
        ({"namespace": ""}, {"namespace": "home"}),
        ({"namespace": "other"}, {"namespace": "other"}),
        ({"labels": None, "annotations": None}, {"namespace": "home"}),
        ({"labels": {}, "annotations": {}}, {"namespace": "home"}),
        ({"labels": {"x": "y"}}, {"namespace": "home", "labels": {"x": "y", **LABELS}}),
        ({"labels": {"rendimiento.ai/addon": "other"}}, {"namespace": "home"}),
        ({"creationTimestamp": None, "deletionTimestamp": "t", "generation": 1, "managedFields": [], "selfLink": "/",
          "resourceVersion": "1", "uid": "u"}, {"namespace": "home"}),
        ({"generateName": ""}, {"namespace": "home", "generateName": ""}),
        ({"finalizers": [], "ownerReferences": []}, {"namespace": "home", "finalizers": []}),
    ],
)  # fmt: skip
def test_metadata_gets_namespace_and_label_and_loses_server_fields(
    written: dict[str, Any], sent: dict[str, Any]
) -> None:
    assert normalize_one(config(metadata=written))["metadata"] == {"name": "a", "labels": LABELS, **sent}


def test_owner_label_is_not_added_to_pod_template() -> None:
    template = {"metadata": {"labels": {"x": "y"}}, "spec": {"containers": []}}
    spec = {"selector": {"matchLabels": {"x": "y"}}, "template": template}
    assert normalize_one(config(kind="Deployment", apiVersion="apps/v1", spec=spec))["spec"] == spec


def test_normalization_does_not_modify_input() -> None:
    manifest = config(kind="Pod", spec={"containers": [{"ports": [{"containerPort": 1}]}]}, metadata={"uid": "u"})
    before = copy.deepcopy(manifest)
    assert normalize_one(manifest)["spec"]["containers"][0]["ports"] == [{"containerPort": 1, "protocol": "TCP"}]
    assert manifest == before


def test_namespace_of_cluster_scoped_object_is_dropped_with_warning() -> None:
    result = normalize(config(kind="ClusterRole", metadata={"namespace": "x"}))
    assert "namespace" not in result.objects[0].manifest["metadata"]
    assert result.warnings == ["f.yaml:1: ignoring the namespace of cluster-scoped ClusterRole a"]


@pytest.mark.parametrize("namespace", [None, "x"])
def test_unknown_kind_gets_no_default_namespace(namespace: str | None) -> None:
    result = normalize(config(apiVersion="unknown.io/v1", kind="Thing", metadata={"namespace": namespace}))
    assert result.objects[0].manifest["metadata"].get("namespace") == namespace


@pytest.mark.case("B07")
def test_default_namespace_is_set_only_where_missing() -> None:
    result = normalize(
        config(kind="Service"),
        config("r", "ClusterRole", apiVersion=RBAC),
        config("x", metadata={"namespace": "elsewhere"}),
    )
    assert [(str(item.key), item.manifest["metadata"].get("namespace")) for item in result.objects] == [
        ("Service home/a", "home"),
        ("ClusterRole r", None),
        ("ConfigMap elsewhere/x", "elsewhere"),
    ]
    assert result.warnings == []


@pytest.mark.case("B08")
def test_namespace_is_dropped_from_every_known_cluster_scoped_kind() -> None:
    stamp = {"namespace": "demo"}
    result = normalize(
        config("a", "ValidatingAdmissionPolicy", apiVersion="admissionregistration.k8s.io/v1", metadata=stamp),
        config("clusterthings.example.com", "CustomResourceDefinition", apiVersion=CRD, metadata=stamp),
        config("c", "ClusterThing", apiVersion="example.com/v1", metadata=stamp),
        config("r", "ClusterRole", apiVersion=RBAC),
        config("u", "Thing", apiVersion="unknown.io/v1", metadata=stamp),
    )
    assert [str(item.key) for item in result.objects] == [
        "ValidatingAdmissionPolicy a",
        "CustomResourceDefinition clusterthings.example.com",
        "ClusterThing c",
        "ClusterRole r",
        "Thing demo/u",
    ]
    assert all("namespace" not in item.manifest["metadata"] for item in result.objects[:4])
    assert result.warnings == [
        "f.yaml:1: ignoring the namespace of cluster-scoped ValidatingAdmissionPolicy a",
        "f.yaml:2: ignoring the namespace of cluster-scoped CustomResourceDefinition clusterthings.example.com",
        "f.yaml:3: ignoring the namespace of cluster-scoped ClusterThing c",
    ]


@pytest.mark.case("trap-18")
def test_other_namespaces_are_kept_and_rendered_namespace_is_reused() -> None:
    result = normalize(
        config("linkerd", metadata={"namespace": "kube-system"}), config("home", "Namespace"), create_namespace=True
    )
    assert [(str(item.key), item.auto_created) for item in result.objects] == [
        ("ConfigMap kube-system/linkerd", False),
        ("Namespace home", False),
    ]


def test_owner_references_are_dropped_with_warning() -> None:
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "gone", "uid": "u"}
    result = normalize(config(metadata={"ownerReferences": [owner]}))
    assert "ownerReferences" not in result.objects[0].manifest["metadata"]
    assert result.warnings == [
        "f.yaml:1: ConfigMap a: ignoring ownerReferences, because UIDs are specific to one cluster"
    ]


def test_finalizers_are_sent_with_a_warning() -> None:
    result = normalize(config(metadata={"finalizers": ["x.io/a", "x.io/b"]}))
    assert result.objects[0].manifest["metadata"]["finalizers"] == ["x.io/a", "x.io/b"]
    assert result.warnings == [
        "f.yaml:1: ConfigMap a has finalizers (x.io/a, x.io/b), which block deletion until a controller removes them"
    ]


def test_null_creation_timestamp_is_dropped_from_nested_metadata() -> None:
    def template(**fields: Any) -> dict[str, Any]:
        return {"metadata": {"labels": {"x": "y"}, **fields}}

    before = {
        "template": template(creationTimestamp=None),
        "volumeClaimTemplates": [template(creationTimestamp=None)],
        "other": {"creationTimestamp": None},
        "kept": template(creationTimestamp="2024-01-01T00:00:00Z"),
    }
    after = {**before, "template": template(), "volumeClaimTemplates": [template()]}
    assert normalize_one(config(kind="StatefulSet", apiVersion="apps/v1", spec=before))["spec"] == after
    assert normalize_one(config(kind="Cluster", apiVersion="x.io/v1", spec=before))["spec"] == after
    assert before["template"] == template(creationTimestamp=None)


WORKLOADS: list[tuple[str, str, str]] = [
    ("apps/v1", "Deployment", "spec.template"),
    ("batch/v1", "CronJob", "spec.jobTemplate"),
    ("batch/v1", "CronJob", "spec.jobTemplate.spec.template"),
    ("v1", "PodTemplate", "template"),
]


@pytest.mark.parametrize("part", ["labels", "annotations"])
@pytest.mark.parametrize(("api_version", "kind", "path"), WORKLOADS)
def test_rejects_non_string_metadata_in_templates_with_path(api_version: str, kind: str, path: str, part: str) -> None:
    def workload(value: Any) -> dict[str, Any]:
        inside: dict[str, Any] = {"metadata": {part: {"build": value}}}
        for step in reversed(path.split(".")):
            inside = {step: inside}
        return {**config(apiVersion=api_version, kind=kind), **inside}

    message = f"f.yaml:1: {kind} a: {path}.metadata.{part}.build must be a string. Quote the value."
    assert get_error(workload(True)) == message
    assert get_error(workload(123)) == message
    assert normalize_one(workload("123"))
    # The server treats null as an empty string.
    assert normalize_one(workload(None))


def test_rejects_non_string_labels_in_volume_claim_templates() -> None:
    pvcs = [{"metadata": {"name": "a"}}, {"metadata": {"labels": {"x": 1}}}]
    assert get_error(config(kind="StatefulSet", apiVersion="apps/v1", spec={"volumeClaimTemplates": pvcs})) == (
        "f.yaml:1: StatefulSet a: spec.volumeClaimTemplates[1].metadata.labels.x must be a string. Quote the value."
    )


@pytest.mark.parametrize(
    ("api_version", "kind", "rejected"),
    [
        ("v1", "Secret", True),
        ("v1", "ConfigMap", True),
        ("apps/v1", "Deployment", True),
        ("networking.k8s.io/v1", "Ingress", True),
        # Gateway API uses the k8s.io suffix, but its kinds are CRDs.
        ("gateway.networking.k8s.io/v1", "HTTPRoute", False),
        ("apiextensions.k8s.io/v1", "CustomResourceDefinition", True),
        ("isindir.github.com/v1alpha3", "SopsSecret", False),
        ("x.io/v1", "Thing", False),
    ],
)
def test_rejects_sops_encryption_only_for_builtin_kinds(api_version: str, kind: str, rejected: bool) -> None:
    manifest = config(kind=kind, apiVersion=api_version, sops={"mac": "x"})
    if rejected:
        assert get_error(manifest) == f"f.yaml:1: {kind} a is encrypted with SOPS, which is not supported"
    else:
        assert normalize_one(manifest)["sops"] == {"mac": "x"}


@pytest.mark.parametrize(
    ("written", "account"),
    [
        ({"serviceAccountName": "a"}, "a"),
        ({"serviceAccount": "a"}, "a"),
        ({"serviceAccountName": "a", "serviceAccount": "b"}, "a"),
        ({"serviceAccountName": "", "serviceAccount": "b"}, "b"),
    ],
)
def test_sets_both_service_account_fields(written: dict[str, str], account: str) -> None:
    template = {"spec": {"containers": [], **written}}
    sent = normalize_one(config(kind="Deployment", apiVersion="apps/v1", spec={"template": template}))
    assert sent["spec"]["template"]["spec"] == {
        "containers": [],
        "serviceAccountName": account,
        "serviceAccount": account,
    }


def test_service_account_is_not_added_when_absent() -> None:
    assert normalize_one(config(kind="Pod", spec={"containers": []}))["spec"] == {"containers": []}


def test_status_is_dropped() -> None:
    assert "status" not in normalize_one(config(status={"x": 1}))


# Lists


@pytest.mark.parametrize(
    ("manifest", "names"),
    [
        ({"apiVersion": "v1", "kind": "List", "items": [config("a"), config("b")]}, ["a", "b"]),
        ({"apiVersion": "v1", "kind": "List", "items": []}, []),
        ({"apiVersion": "v1", "kind": "List", "items": None}, []),
        ({"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": ""}}, []),
        ({"apiVersion": "v1", "kind": "List", "metadata": [], "items": [config("a")]}, ["a"]),
        ({"apiVersion": "v1", "kind": "ConfigMapList", "metadata": "x", "items": [config("a")]}, ["a"]),
        ({"apiVersion": "v1", "kind": "ConfigMapList", "items": [{"metadata": {"name": "a"}}]}, ["a"]),
        ({"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "v1", "kind": "List", "items": [config("a")]},
                                                        config("b")]}, ["a", "b"]),
        (config("a", "AllowList", apiVersion="example.com/v1", spec={"x": 1}), ["a"]),
        (config("a", "AllowList", apiVersion="example.com/v1", items=[]), ["a"]),
        (config("a", "AllowList", apiVersion="example.com/v1", items=None), ["a"]),
    ],
)  # fmt: skip
def test_flattens_lists_but_not_custom_kinds_ending_in_list(manifest: dict[str, Any], names: list[str]) -> None:
    assert [item.key.name for item in normalize(manifest).objects] == names


@pytest.mark.case("B11")
def test_flattens_mixed_and_nested_lists_in_order() -> None:
    def inner(name: str, namespace: str) -> dict[str, Any]:
        return config(name, metadata={"namespace": namespace})

    result = normalize(
        config("a", "AllowList", apiVersion="example.com/v1", spec={"x": 1}),
        config("b", "AllowList", apiVersion="example.com/v1", items=[]),
        {"apiVersion": "v1", "kind": "List", "items": [inner("p", "t"), inner("q", "u")]},
        {"apiVersion": "v1", "kind": "ConfigMapList", "items": [{"metadata": {"name": "r"}}]},
        {"apiVersion": "v1", "kind": "List", "items": [{"apiVersion": "v1", "kind": "List", "items": [config("s")]}]},
        config("z"),
    )
    assert [str(item.key) for item in result.objects] == [
        "AllowList home/a",
        "AllowList home/b",
        "ConfigMap t/p",
        "ConfigMap u/q",
        "ConfigMap home/r",
        "ConfigMap home/s",
        "ConfigMap home/z",
    ]
    assert result.objects[1].manifest["items"] == []
    assert result.warnings == []


def test_list_items_keep_namespace_and_source_position() -> None:
    items = [config("a", metadata={"namespace": "x"}), config("b")]
    result = normalize(config("c"), {"apiVersion": "v1", "kind": "List", "items": items}).objects
    assert [(item.key.namespace, item.source) for item in result] == [
        ("home", "f.yaml:1"),
        ("x", "f.yaml:2, item 1"),
        ("home", "f.yaml:2, item 2"),
    ]


def test_flattening_is_idempotent() -> None:
    document = SourceObject({"apiVersion": "v1", "kind": "List", "items": [config("a")]}, "f")
    once = list(flatten_lists([document]))
    assert list(flatten_lists(once)) == once


# Duplicates


def test_identical_duplicates_are_merged_with_warning() -> None:
    result = normalize(config(data={"a": "1"}), config(data={"a": "1"}, metadata={"namespace": "home"}))
    assert [item.source for item in result.objects] == ["f.yaml:1"]
    assert result.warnings == ["ConfigMap home/a: identical duplicate in f.yaml:1 and f.yaml:2"]


@pytest.mark.parametrize(
    "other",
    [
        config(data={"a": "2"}),
        config(data={"a": True}),
        config(apiVersion="v2", data={"a": "1"}),
        config(data={"a": "1"}, metadata={"annotations": {"helm.sh/hook": "pre-install"}}),
    ],
)
def test_rejects_conflicting_duplicates(other: dict[str, Any]) -> None:
    assert get_error(config(data={"a": "1"}), other) == (
        "ConfigMap home/a: duplicate object in f.yaml:1 and f.yaml:2. Remove one of the duplicates."
    )


# Namespace of the add-on


@pytest.mark.parametrize(
    ("manifests", "expected"),
    [
        ([], [("Namespace home", True)]),
        ([config()], [("Namespace home", True), ("ConfigMap home/a", False)]),
        ([config(), config("home", "Namespace")], [("ConfigMap home/a", False), ("Namespace home", False)]),
        ([config("other", "Namespace")], [("Namespace home", True), ("Namespace other", False)]),
    ],
)
def test_create_namespace_adds_namespace_unless_rendered(
    manifests: list[dict[str, Any]], expected: list[tuple[str, bool]]
) -> None:
    result = normalize(*manifests, create_namespace=True)
    assert [(str(item.key), item.auto_created) for item in result.objects] == expected
    assert all(item.manifest["metadata"]["labels"] == LABELS for item in result.objects)


# Hooks


@pytest.mark.parametrize(
    ("annotation", "objects", "hooks"),
    [
        ({"helm.sh/hook": "pre-install"}, 0, 1),
        ({"helm.sh/hook": "post-install, test"}, 0, 1),
        ({"helm.sh/hook": "Test"}, 0, 0),
        ({"helm.sh/hook": " test-success ,test-failure"}, 0, 0),
        ({"helm.sh/hook": ""}, 1, 0),
        ({"helm.sh/hook": " , "}, 1, 0),
        ({"config.kubernetes.io/local-config": "true"}, 0, 0),
        ({"config.kubernetes.io/local-config": "false"}, 1, 0),
    ],
)
def test_hooks_are_separated_and_tests_and_local_config_skipped(
    annotation: dict[str, str], objects: int, hooks: int
) -> None:
    result = normalize(config(metadata={"annotations": annotation}))
    assert (len(result.objects), len(result.hooks)) == (objects, hooks)


@pytest.mark.parametrize(
    ("annotation", "warning"),
    [
        ({"helm.sh/hook": "pre-install,crd-install"}, "unknown hook event crd-install"),
        ({"helm.sh/hook-weight": "1.5"}, "integer"),
        ({"helm.sh/hook-delete-policy": "hook-succeded"}, "hook-succeded"),
    ],
)
def test_warns_about_hook_annotations_that_helm_ignores(annotation: dict[str, str], warning: str) -> None:
    [reported] = normalize(config(metadata={"annotations": {"helm.sh/hook": "pre-install", **annotation}})).warnings
    assert warning in reported


@pytest.mark.case("B49")
def test_rejects_unquoted_hook_weight_with_path() -> None:
    hook = config(metadata={"annotations": {"helm.sh/hook": "pre-install", "helm.sh/hook-weight": 5}})
    assert "metadata.annotations.helm.sh/hook-weight must be a string" in get_error(hook)


# Secrets


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


@pytest.mark.parametrize(
    ("fields", "data"),
    [
        ({"stringData": {"a": "é", "b": None}}, {"a": encoded("é"), "b": ""}),
        ({"stringData": {"a": "new"}, "data": {"a": "b2xk", "b": "Yg=="}}, {"a": encoded("new"), "b": "Yg=="}),
        ({"stringData": {"a": "x"}, "data": None}, {"a": encoded("x")}),
        ({"stringData": {}, "data": {"b": "Yg=="}}, {"b": "Yg=="}),
        ({"stringData": None, "data": {"b": None}}, {"b": None}),
    ],
)
def test_string_data_is_sent_as_data(fields: dict[str, Any], data: Any) -> None:
    sent = normalize_one(config(kind="Secret", **fields))
    assert (sent["data"], "stringData" in sent) == (data, False)


@pytest.mark.parametrize(
    ("kind", "fields", "sent"),
    [
        ("Secret", {"data": None}, {}),
        ("Secret", {"data": {}}, {}),
        ("Secret", {"data": None, "stringData": {}}, {}),
        ("Secret", {"data": {}, "stringData": {"a": ""}}, {"data": {"a": ""}}),
        ("Secret", {"data": {"a": ""}}, {"data": {"a": ""}}),
        ("Secret", {"data": {}, "type": "Opaque", "immutable": False}, {"type": "Opaque", "immutable": False}),
        ("Secret", {"binaryData": {}}, {"binaryData": {}}),
        ("ConfigMap", {"data": None, "binaryData": None}, {}),
        ("ConfigMap", {"data": {}, "binaryData": {}}, {}),
        ("ConfigMap", {"data": {"a": ""}, "binaryData": {}}, {"data": {"a": ""}}),
        ("ConfigMap", {"data": []}, {"data": []}),
        ("ConfigMap", {"data": {}, "apiVersion": "x.io/v1"}, {"data": {}}),
        ("Secret", {"data": {}, "apiVersion": "x.io/v1"}, {"data": {}}),
        ("Thing", {"data": {}}, {"data": {}}),
    ],
)
@pytest.mark.case("trap-35")
def test_empty_data_maps_are_dropped(kind: str, fields: dict[str, Any], sent: dict[str, Any]) -> None:
    result = normalize_one(config(kind=kind, **fields))
    assert {name: value for name, value in result.items() if name not in ("apiVersion", "kind", "metadata")} == sent


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"data": {"pin": 483912}}, "f.yaml:1: Secret a: data.pin must be a string. Quote the value."),
        ({"stringData": {"pin": 483912}}, "f.yaml:1: Secret a: stringData.pin must be a string. Quote the value."),
        ({"data": {"x": {"483912": 1}}}, "f.yaml:1: Secret a: data.x must be a string. Quote the value."),
        ({"data": "483912"}, "f.yaml:1: Secret a: data must be a map"),
        ({"data": ["483912"]}, "f.yaml:1: Secret a: data must be a map"),
        ({"stringData": ["483912"]}, "f.yaml:1: Secret a: stringData must be a map"),
        ({"stringData": "483912"}, "f.yaml:1: Secret a: stringData must be a map"),
        ({"data": 0}, "f.yaml:1: Secret a: data must be a map"),
    ],
)
def test_malformed_secret_error_contains_no_value(fields: dict[str, Any], message: str) -> None:
    assert get_error(config(kind="Secret", **fields)) == message
    assert "483912" not in message


def test_secret_kind_of_other_group_is_unchanged() -> None:
    fields = {"stringData": ["x"], "data": 5}
    assert normalize_one(config(kind="Secret", apiVersion="x.io/v1", **fields)).items() >= fields.items()


# Ports


@pytest.mark.parametrize(
    ("ports", "sent"),
    [
        ([{"port": 1}], [{"port": 1, "protocol": "TCP"}]),
        ([{"port": 1, "protocol": None}], [{"port": 1, "protocol": "TCP"}]),
        ([{"port": 1, "protocol": ""}], [{"port": 1, "protocol": "TCP"}]),
        ([{"port": 1, "protocol": "UDP"}], [{"port": 1, "protocol": "UDP"}]),
        (["x", None, {}], ["x", None, {"protocol": "TCP"}]),
        ({"port": 1}, {"port": 1}),
        ("x", "x"),
        (5, 5),
        (None, None),
    ],
)
def test_ports_default_to_tcp_and_malformed_ports_pass_through(ports: Any, sent: Any) -> None:
    assert normalize_one(config(kind="Service", spec={"ports": ports}))["spec"]["ports"] == sent
    for part in ("containers", "initContainers", "ephemeralContainers"):
        assert normalize_one(config(kind="Pod", spec={part: [{"ports": ports}]}))["spec"][part] == [{"ports": sent}]


@pytest.mark.parametrize(
    "spec", [None, "text", 5, [], {"containers": 5}, {"containers": {"a": {}}}, {"containers": True}]
)
def test_malformed_pod_spec_passes_through(spec: Any) -> None:
    assert normalize_one(config(kind="Pod", spec=spec))["spec"] == spec


@pytest.mark.case("trap-37")
def test_same_port_with_two_protocols_stays_two_ports() -> None:
    ports = [{"name": "dns", "port": 53}, {"name": "dns-udp", "port": 53, "protocol": "UDP"}]
    service = normalize_one(config(kind="Service", spec={"ports": ports}))
    assert [(port["port"], port["protocol"]) for port in service["spec"]["ports"]] == [(53, "TCP"), (53, "UDP")]


def test_service_kind_of_other_group_is_unchanged() -> None:
    manifest = config(kind="Service", apiVersion="serving.knative.dev/v1", spec={"ports": [{"port": 1}]})
    assert normalize_one(manifest)["spec"] == {"ports": [{"port": 1}]}


@pytest.mark.parametrize(
    ("api_version", "kind", "path"),
    [
        ("v1", "Pod", ("spec",)),
        ("v1", "ReplicationController", ("spec", "template", "spec")),
        ("apps/v1", "Deployment", ("spec", "template", "spec")),
        ("apps/v1", "StatefulSet", ("spec", "template", "spec")),
        ("batch/v1", "Job", ("spec", "template", "spec")),
        ("batch/v1", "CronJob", ("spec", "jobTemplate", "spec", "template", "spec")),
        ("v1", "PodTemplate", ("template", "spec")),
        ("example.com/v1", "Deployment", ()),
        ("v1", "ConfigMap", ()),
    ],
)
def test_finds_pod_spec_of_workload_kinds(api_version: str, kind: str, path: tuple[str, ...]) -> None:
    value: dict[str, Any] = {"found": True}
    for step in reversed(path):
        value = {step: value}
    manifest = {"apiVersion": api_version, "kind": kind, **value}
    assert get_pod_spec(manifest) == ({"found": True} if path else None)
    assert get_pod_spec_path(manifest) == (path or None)
    assert get_pod_spec({"apiVersion": api_version, "kind": kind, "spec": "text"}) is None


# Invalid objects


@pytest.mark.parametrize(
    ("manifest", "message"),
    [
        ("text", "f.yaml:1: expected a Kubernetes object, got a scalar"),
        ([config()], "f.yaml:1: expected a Kubernetes object, got a list"),
        ({}, "f.yaml:1: apiVersion is not set"),
        ({"apiVersion": "v1"}, "f.yaml:1: kind is not set"),
        ({"apiVersion": 1, "kind": "A"}, "f.yaml:1: apiVersion must be a printable string"),
        ({"apiVersion": "v1", "kind": ["A"]}, "f.yaml:1: kind must be a printable string"),
        ({"apiVersion": "v1", "kind": "A\nB"}, "f.yaml:1: kind must be a printable string"),
        ({"apiVersion": "x/\0", "kind": "A"}, "f.yaml:1: apiVersion must be a printable string"),
        ({"apiVersion": "v1", "kind": "A\u202eB"}, "f.yaml:1: kind must be a printable string"),
        ({"apiVersion": "v1", "kind": "A"}, "f.yaml:1: A has no metadata"),
        ({"apiVersion": "v1", "kind": "A", "metadata": None}, "f.yaml:1: A has no metadata"),
        ({"apiVersion": "v1", "kind": "A", "metadata": [{"name": "a"}]}, "f.yaml:1: A has no metadata"),
        ({"apiVersion": "v1", "kind": "A", "metadata": {}}, "f.yaml:1: A has no metadata.name"),
        (config(None), "f.yaml:1: ConfigMap has no metadata.name"),
        (config(""), "f.yaml:1: ConfigMap has no metadata.name"),
        (config(5), "f.yaml:1: ConfigMap: metadata.name must be a string. Quote the value."),
        (config(False), "f.yaml:1: ConfigMap: metadata.name must be a string. Quote the value."),
        (config(None, metadata={"generateName": "x-"}),
         "f.yaml:1: ConfigMap uses generateName, which is not supported. Set metadata.name instead."),
        (config(metadata={"generateName": "x-"}),
         "f.yaml:1: ConfigMap has both name and generateName. Remove generateName."),
        (config(metadata={"labels": {"a": True}}),
         "f.yaml:1: ConfigMap a: metadata.labels.a must be a string. Quote the value."),
        (config(metadata={"annotations": {"a": None}}),
         "f.yaml:1: ConfigMap a: metadata.annotations.a must be a string. Quote the value."),
        (config(metadata={"labels": ["a"]}), "f.yaml:1: ConfigMap a: metadata.labels must be a map"),
        (config(metadata={"annotations": ""}), "f.yaml:1: ConfigMap a: metadata.annotations must be a map"),
        (config(metadata={"namespace": 5}),
         "f.yaml:1: ConfigMap a: metadata.namespace must be a string. Quote the value."),
        (config(kind="Secret", sops={"mac": "x"}),
         "f.yaml:1: Secret a is encrypted with SOPS, which is not supported"),
        ({"apiVersion": "v1", "kind": "List", "items": [None]},
         "f.yaml:1, item 1: expected a Kubernetes object, got a scalar"),
        ({"apiVersion": "v1", "kind": "List", "items": "text"}, "f.yaml:1: List has no metadata"),
    ],
)  # fmt: skip
def test_invalid_object_error_names_source_and_problem(manifest: Any, message: str) -> None:
    assert get_error(manifest).startswith(message)


@pytest.mark.parametrize(
    "name",
    [".", "..", "a/b", "../../namespaces/kube-system", "a%2Fb", "a b", "a\nb", "a\x00b", "a" * 254, "\u2028"],
)
def test_rejects_names_that_would_change_request_path(name: str) -> None:
    assert "has an invalid metadata.name" in get_error(config(name))
    assert len(get_error(config(name))) < 200


@pytest.mark.parametrize(
    ("name", "shown"),
    [("a\x9b31m", "a\\x9b31m"), ("a\u202eb", "a\\u202eb"), ("a\u200bb", "a\\u200bb"), ("a\ufe0f", "a\\ufe0f")],
)
def test_rejects_names_with_invisible_characters(name: str, shown: str) -> None:
    assert get_error(config(name)).endswith(f"has an invalid metadata.name: '{shown}'")


@pytest.mark.parametrize("name", ["system:node-reader", "a.b-c", "A_b", "...", "..a", "a" * 253, "é", "x=y~z"])
def test_accepts_names_that_are_valid_for_some_kind(name: str) -> None:
    assert normalize_one(config(name))["metadata"]["name"] == name


@pytest.mark.parametrize("namespace", ["..", "a/b", "Home", "a.b", "-a", "a" * 64, "kube-system\n"])
def test_rejects_invalid_namespace_names(namespace: str) -> None:
    assert "has an invalid metadata.namespace" in get_error(config(metadata={"namespace": namespace}))


@pytest.mark.parametrize("depth", [200, 900])
def test_rejects_deeply_nested_objects(depth: int) -> None:
    spec: Any = {}
    items: Any = config()
    for _ in range(depth):
        spec = {"a": [spec]}
        items = {"apiVersion": "v1", "kind": "List", "items": [items]}
    assert get_error(config(spec=spec)) == "f.yaml:1: the object is nested more than 120 levels deep"
    assert "lists are nested too deeply" in get_error(items)


# CRDs


def crd(**spec: Any) -> dict[str, Any]:
    return config("things.x.io", "CustomResourceDefinition", apiVersion="apiextensions.k8s.io/v1", spec=spec)


@pytest.mark.parametrize(
    ("spec", "kinds"),
    [
        ({"group": "x.io", "names": {"kind": "Thing"}, "scope": "Namespaced",
          "versions": [{"name": "v1", "served": True}, {"name": "v0", "served": False},
                       {"name": "v2", "served": True}]},
         [("x.io", "v1", "Thing", True), ("x.io", "v2", "Thing", True)]),
        ({"group": "x.io", "names": {"kind": "Thing"}, "scope": "Cluster",
          "versions": [{"name": "v1", "served": True}]},
         [("x.io", "v1", "Thing", False)]),
        ({"group": "x.io", "names": {"kind": "Thing"}, "versions": [5, None, "v1", {"name": ["v1"], "served": True},
                                                                    {"served": True}, {"name": "v1"}]}, []),
        ({"group": "x.io", "names": {"kind": "Thing"}, "versions": 5}, []),
        ({"group": "x.io", "names": {"kind": "Thing"}, "versions": {"v1": {"served": True}}}, []),
        ({"group": "x.io", "names": {"kind": ["Thing"]}, "versions": [{"name": "v1", "served": True}]}, []),
        ({"group": "x\0.io", "names": {"kind": "Thing"}, "versions": [{"name": "v1", "served": True}]}, []),
        ({"group": "x.io", "names": {"kind": "Thing\n"}, "versions": [{"name": "v1", "served": True}]}, []),
        ({"group": "x.io", "names": {"kind": "Thing"}, "versions": [{"name": "v\x1b", "served": True}]}, []),
        ({"group": None, "names": {"kind": "Thing"}, "versions": [{"name": "v1", "served": True}]}, []),
        ({"group": "x.io", "names": "Thing", "versions": [{"name": "v1", "served": True}]}, []),
        ({}, []),
    ],
)  # fmt: skip
def test_lists_kinds_served_by_crd(spec: dict[str, Any], kinds: list[tuple[str, str, str, bool]]) -> None:
    assert is_crd(crd(**spec))
    assert list_crd_kinds(crd(**spec)) == kinds


@pytest.mark.parametrize("spec", [None, "text", 5, []])
def test_crd_without_spec_serves_no_kinds(spec: Any) -> None:
    assert list_crd_kinds({**crd(), "spec": spec}) == []


@pytest.mark.parametrize(
    ("api_version", "kind", "expected"),
    [
        ("apiextensions.k8s.io/v1beta1", "CustomResourceDefinition", True),
        ("x.io/v1", "CustomResourceDefinition", False),
        ("apiextensions.k8s.io/v1", "Other", False),
    ],
)
def test_recognizes_crd_by_group_and_kind(api_version: str, kind: str, expected: bool) -> None:
    assert is_crd({"apiVersion": api_version, "kind": kind}) is expected


def test_describes_kind_with_api_version() -> None:
    assert format_gvk("apps", "v1", "Deployment") == "Deployment (apps/v1)"
    assert format_gvk("", "v1", "Pod") == "Pod (v1)"


@pytest.mark.parametrize(
    ("rule", "sent"),
    [({"clusterRoleSelectors": []}, False), ({}, True), (None, True)],
)
def test_rules_of_aggregated_cluster_role_are_dropped(rule: Any, sent: bool) -> None:
    manifest = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRole",
        "metadata": {"name": "a"},
        "rules": [],
        **({} if rule is None else {"aggregationRule": rule}),
    }
    assert ("rules" in normalize_one(manifest)) is sent
