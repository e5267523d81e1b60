"""Tests for the apply order of the objects in an add-on."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.dag import Edge
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import GraphError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.graph import (
    ObjectGraph,
    get_apply_rank,
    validate_object_graph,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey, get_object_key
from tests.support.ending import assert_terminates

RBAC = "rbac.authorization.k8s.io"


def pod(spec: Any, **metadata: Any) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p", "namespace": "web", **metadata}, "spec": spec}


def deployment(spec: Any) -> dict[str, Any]:
    metadata = {"name": "d", "namespace": "web"}
    template = {"template": {"spec": spec}}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": template}


OTHERS = {
    name: ObjectKey(group, kind, namespace, name)
    for group, kind, namespace, name in (
        ("", "Namespace", "", "web"),
        ("", "ServiceAccount", "web", "sa"),
        ("", "ConfigMap", "web", "cm"),
        ("", "ConfigMap", "web", "cm2"),
        ("", "Secret", "web", "sec"),
        ("", "Secret", "web", "sec2"),
        ("", "Secret", "elsewhere", "remote"),
        ("", "PersistentVolumeClaim", "web", "pvc"),
        ("scheduling.k8s.io", "PriorityClass", "", "first"),
        ("node.k8s.io", "RuntimeClass", "", "sandboxed"),
        ("storage.k8s.io", "StorageClass", "", "fast"),
        (RBAC, "ClusterRole", "", "cluster-role"),
        (RBAC, "Role", "web", "role"),
        ("x.io", "Thing", "web", "thing"),
        ("", "Service", "web", "svc"),
    )
}
MANIFESTS: list[dict[str, Any]] = [
    {
        "apiVersion": f"{key.group}/v1" if key.group else "v1",
        "kind": key.kind,
        "metadata": {"name": key.name} | ({"namespace": key.namespace} if key.namespace else {}),
    }
    for key in OTHERS.values()
]


def edges(manifest: dict[str, Any], *others: dict[str, Any]) -> list[Edge[ObjectKey]]:
    return ObjectGraph.from_manifests([*MANIFESTS, *others, manifest]).edges[get_object_key(manifest)]


def dependency_names(manifest: dict[str, Any]) -> set[str]:
    return {edge.key.name for edge in edges(manifest)}


@pytest.mark.parametrize(
    ("spec", "expected"),
    [
        ({}, set()),
        ({"serviceAccountName": "sa"}, {"sa"}),
        ({"serviceAccountName": "not-here"}, set()),
        ({"volumes": [{"configMap": {"name": "cm"}}, {"secret": {"secretName": "sec"}},
                      {"persistentVolumeClaim": {"claimName": "pvc"}}, {"emptyDir": {}}]}, {"cm", "sec", "pvc"}),
        ({"volumes": [{"projected": {"sources": [{"configMap": {"name": "cm"}}, {"secret": {"name": "sec"}}]}}]},
         {"cm", "sec"}),
        ({"initContainers": [{"envFrom": [{"configMapRef": {"name": "cm"}}, {"secretRef": {"name": "sec"}}]}]},
         {"cm", "sec"}),
        ({"containers": [{"env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "cm2", "key": "k"}}},
                                  {"name": "B", "valueFrom": {"secretKeyRef": {"name": "sec2", "key": "k"}}},
                                  {"name": "C", "value": "x"}]}]}, {"cm2", "sec2"}),
        ({"containers": [{"env": [{"valueFrom": {"secretKeyRef": {"name": "remote"}}}]}]}, set()),
        ({"imagePullSecrets": [{"name": "sec"}, {}], "priorityClassName": "first", "runtimeClassName": "sandboxed"},
         {"sec", "first", "sandboxed"}),
    ],
)  # fmt: skip
def test_pods_come_after_objects_they_reference(spec: dict[str, Any], expected: set[str]) -> None:
    for manifest in (pod(spec), deployment(spec)):
        assert dependency_names(manifest) == {"web"} | expected


@pytest.mark.parametrize(
    "spec",
    [
        None,
        "text",
        [],
        {"serviceAccountName": {"a": "b"}},
        {"serviceAccountName": ["sa"]},
        {"serviceAccountName": 5},
        {"volumes": "text"},
        {"volumes": [None, 5, "x", {"configMap": "cm"}, {"configMap": {"name": ["cm"]}}, {"secret": None}]},
        {"volumes": [{"projected": {"sources": {"configMap": {"name": "cm"}}}}, {"projected": None}]},
        {"containers": {"name": "x"}},
        {"containers": [None, {"env": "x"}, {"env": [{"valueFrom": "x"}]}, {"envFrom": [{"secretRef": {"name": {}}}]}]},
    ],
)
def test_malformed_pod_spec_adds_no_dependencies(spec: Any) -> None:
    assert dependency_names(pod(spec)) == {"web"}


def binding(role: Any, kind: str = "RoleBinding", group: str = RBAC) -> dict[str, Any]:
    namespace = {"namespace": "web"} if kind == "RoleBinding" else {}
    metadata = {"name": "b", **namespace}
    return {"apiVersion": f"{group}/v1", "kind": kind, "metadata": metadata, "roleRef": role}


@pytest.mark.parametrize(
    ("manifest", "expected"),
    [
        (binding({"kind": "Role", "name": "role"}), {"web", "role"}),
        (binding({"kind": "ClusterRole", "name": "cluster-role"}), {"web", "cluster-role"}),
        (binding({"kind": "ClusterRole", "name": "cluster-role"}, "ClusterRoleBinding"), {"cluster-role"}),
        (binding({"kind": "Role", "name": "role"}, group="x.io"), {"web"}),
        (binding(None), {"web"}),
        (binding("role"), {"web"}),
        (binding({"kind": None, "name": ["role"]}), {"web"}),
    ],
)
def test_bindings_come_after_their_role(manifest: dict[str, Any], expected: set[str]) -> None:
    assert dependency_names(manifest) == expected


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("x.io/Thing/web/thing", {"thing"}),
        (" /Service/web/svc , x.io/Thing/web/thing,", {"svc", "thing"}),
        (f"{RBAC}/ClusterRole//cluster-role", {"cluster-role"}),
        ("x.io/Thing/web/absent", set()),
        ("/Pod/web/p", set()),
        ("", set()),
        (" , ", set()),
    ],
)
def test_depends_on_annotation_adds_edges(text: str, expected: set[str]) -> None:
    assert dependency_names(pod({}, annotations={"rendimiento.ai/depends-on": text})) == {"web"} | expected


@pytest.mark.parametrize(
    "text", ["Service/web/svc", "svc", "/Service/web/", "//web/svc", "a/b/c/d/e", "x.io/Thing/web/t h/"]
)
def test_malformed_depends_on_error_names_object(text: str) -> None:
    with pytest.raises(
        GraphError, match=r"Pod web/p: invalid rendimiento.ai/depends-on entry .*: expected <group>/<kind>"
    ):
        dependency_names(pod({}, annotations={"rendimiento.ai/depends-on": text}))


@pytest.mark.parametrize("name", ["missing", "p"])
def test_depends_on_must_name_another_object_of_addon(name: str) -> None:
    manifest = pod({}, annotations={"rendimiento.ai/depends-on": f"/Pod/web/{name}"})
    with pytest.raises(GraphError, match=f"must refer to other objects .*: Pod web/p -> Pod web/{name}. Fix"):
        validate_object_graph([manifest])


def test_reports_missing_depends_on_targets_together_up_to_limit() -> None:
    manifests = [
        pod({}, name=name, annotations={"rendimiento.ai/depends-on": "/Pod/web/x, /Pod/web/y"}) for name in "ab"
    ]
    with pytest.raises(GraphError) as caught:
        validate_object_graph(manifests)
    pairs = [f"Pod web/{name} -> Pod web/{dependency}" for name in "ab" for dependency in "xy"]
    assert f": {', '.join(pairs)}. " in str(caught.value)
    with pytest.raises(GraphError, match=r" and 15 more\."):
        validate_object_graph([pod({}, name="a", annotations={"rendimiento.ai/depends-on": ",".join(
            f"/Pod/web/{number}" for number in range(25)
        )})])  # fmt: skip


def test_edges_have_reasons_and_no_self_references() -> None:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "web"}}
    assert dependency_names(namespace) == set()
    reasons = {edge.key.name: edge.reason for edge in edges(pod({"serviceAccountName": "sa"}))}
    assert reasons == {"web": "namespace", "sa": "pod spec reference"}


ADMISSION = "admissionregistration.k8s.io"


def webhook(name: str, kind: str = "Validating", depends_on: str = "") -> dict[str, Any]:
    annotations = {"rendimiento.ai/depends-on": depends_on}
    metadata = {"name": name, "annotations": annotations}
    return {"apiVersion": f"{ADMISSION}/v1", "kind": f"{kind}WebhookConfiguration", "metadata": metadata}


def custom_resource(name: str, depends_on: str = "") -> dict[str, Any]:
    annotations = {"rendimiento.ai/depends-on": depends_on}
    metadata = {"name": name, "namespace": "web", "annotations": annotations}
    return {"apiVersion": "x.io/v1", "kind": "Thing", "metadata": metadata}


ON_FIRST = f"{ADMISSION}/ValidatingWebhookConfiguration//first"
ON_SECOND = f"{ADMISSION}/MutatingWebhookConfiguration//second"


@pytest.mark.parametrize(
    ("manifests", "expected"),
    [
        pytest.param(
            [webhook("first"), webhook("second", "Mutating"), custom_resource("a"), pod({}, name="p")],
            {"first": {"a", "p"}, "second": {"a", "p"}, "a": set(), "p": set()},
            id="webhooks do not wait for each other",
        ),
        pytest.param(
            [
                webhook("first"),
                custom_resource("a", ON_FIRST),
                custom_resource("b", "x.io/Thing/web/a"),
                custom_resource("c"),
            ],
            {"first": {"c"}, "a": {"first"}, "b": {"a"}, "c": set()},
            id="transitive dependents come later",
        ),
        pytest.param(
            [
                webhook("first"),
                {"apiVersion": "v1", "kind": "ConfigMap", "metadata": custom_resource("cm", ON_FIRST)["metadata"]},
                pod({"volumes": [{"configMap": {"name": "cm"}}]}),
            ],
            {"first": set(), "cm": {"first"}, "p": {"cm"}},
            id="dependent through a volume",
        ),
        pytest.param(
            [webhook("first", depends_on=ON_SECOND), webhook("second", "Mutating"), custom_resource("a")],
            {"first": {"second", "a"}, "second": {"a"}, "a": set()},
            id="webhook depends on webhook",
        ),
        pytest.param(
            [
                webhook("first"),
                webhook("second", "Mutating"),
                custom_resource("a", ON_SECOND),
                custom_resource("b", ON_FIRST),
            ],
            {"first": set(), "second": set(), "a": {"second"}, "b": {"first"}},
            id="each webhook has a dependent",
        ),
        pytest.param(
            [
                webhook("first", depends_on="x.io/Thing/web/a"),
                custom_resource("a", ON_SECOND),
                webhook("second", "Mutating"),
            ],
            {"first": {"a"}, "second": set(), "a": {"second"}},
            id="a chain of webhooks",
        ),
    ],
)
@pytest.mark.case("trap-14")
def test_webhooks_come_after_all_objects_that_do_not_depend_on_one(
    manifests: list[dict[str, Any]], expected: dict[str, set[str]]
) -> None:
    graph = ObjectGraph.from_manifests(manifests)
    assert {key.name: {edge.key.name for edge in dependencies} for key, dependencies in graph.edges.items()} == expected
    validate_object_graph(manifests)


@pytest.mark.case("trap-14")
def test_mutually_dependent_webhooks_are_cycle() -> None:
    with pytest.raises(GraphError, match=r"dependency cycle: .*first .*second"):
        validate_object_graph(
            [webhook("first", depends_on=ON_SECOND), webhook("second", "Mutating", ON_FIRST), custom_resource("a")]
        )


def workload(name: str, labels: Any = None, kind: str = "Deployment", depends_on: str = "", **spec: Any) -> Any:
    metadata = {"name": name, "namespace": "web", "annotations": {"rendimiento.ai/depends-on": depends_on}}
    group = "batch" if kind in ("Job", "CronJob") else "apps"
    template = {"metadata": {"labels": labels}, "spec": spec}
    return {"apiVersion": f"{group}/v1", "kind": kind, "metadata": metadata, "spec": {"template": template}}


def service_with_selector(selector: Any) -> dict[str, Any]:
    return {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "hook", "namespace": "web"},
        "spec": {"selector": selector},
    }


HOOK = {"clientConfig": {"service": {"namespace": "web", "name": "hook"}}}
EXTERNAL = {"clientConfig": {"url": "https://hooks.example.com"}}


def webhook_configuration(*webhooks: Any) -> dict[str, Any]:
    return webhook("w") | {"webhooks": list(webhooks)}


def api_service(service: Any) -> dict[str, Any]:
    spec = {"group": "metrics.x.io", "version": "v1", "service": service}
    return {
        "apiVersion": "apiregistration.k8s.io/v1",
        "kind": "APIService",
        "metadata": {"name": "v1.metrics.x.io"},
        "spec": spec,
    }


def crd(conversion: Any) -> dict[str, Any]:
    spec = {
        "group": "x.io",
        "names": {"kind": "Thing", "plural": "things"},
        "scope": "Namespaced",
        "versions": [{"name": "v1", "served": True}],
        "conversion": conversion,
    }
    metadata = {"name": "things.x.io"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": metadata,
        "spec": spec,
    }


def requirements(manifest: dict[str, Any], *others: dict[str, Any]) -> dict[str, str]:
    return {
        edge.key.name: edge.requirement
        for edge in ObjectGraph.from_manifests([*others, manifest]).edges[get_object_key(manifest)]
    }


BACKEND = workload("backend", {"app": "hook", "tier": "x"})


@pytest.mark.parametrize(
    ("selector", "others", "expected"),
    [
        ({"app": "hook"}, [BACKEND], {"backend": "ready"}),
        ({"app": "hook", "tier": "x"}, [BACKEND, workload("other", {"app": "hook"})],
         {"backend": "ready", "other": "ended"}),
        ({"app": "hook"}, [workload("s", {"app": "hook"}, "StatefulSet"), workload("d", {"app": "hook"}, "DaemonSet")],
         {"s": "ready", "d": "ready"}),
        ({"app": "hook"}, [workload("once", {"app": "hook"}, "Job")], {"once": "applied"}),
        ({"app": "hook"}, [workload("odd", ["app"]), workload("none", {"app": 5})],
         {"odd": "applied", "none": "applied"}),
        ({"app": "other"}, [BACKEND], {"backend": "applied"}),
        ({}, [BACKEND], {"backend": "applied"}),
        ("text", [BACKEND], {"backend": "applied"}),
    ],
)  # fmt: skip
@pytest.mark.case("trap-14")
def test_webhook_waits_until_its_backend_is_ready(selector: Any, others: Any, expected: Any) -> None:
    manifest = webhook_configuration(HOOK)
    assert requirements(manifest, service_with_selector(selector), *others) == {"hook": "applied"} | expected


@pytest.mark.parametrize(
    ("webhooks", "requirement"),
    [
        pytest.param([HOOK], "ended", id="known backend"),
        pytest.param([HOOK, EXTERNAL], "applied", id="external backend"),
        pytest.param(
            [{"clientConfig": {"service": {"namespace": "web", "name": "absent"}}}], "applied", id="missing Service"
        ),
        pytest.param([{"clientConfig": "x"}], "applied", id="malformed"),
    ],
)
def test_unrelated_failure_blocks_only_webhooks_with_unknown_backend(webhooks: Any, requirement: str) -> None:
    assert (
        requirements(
            webhook_configuration(*webhooks), service_with_selector({"app": "hook"}), BACKEND, custom_resource("a")
        )["a"]
        == requirement
    )


@pytest.mark.case("trap-16")
def test_apiservice_waits_for_backend_and_its_objects_wait_for_apiservice() -> None:
    service = {"namespace": "web", "name": "hook"}
    others = [service_with_selector({"app": "hook"}), BACKEND]
    assert requirements(api_service(service), *others) == {"hook": "applied", "backend": "ready"}
    metric = {"apiVersion": "metrics.x.io/v1", "kind": "Metric", "metadata": {"name": "one", "namespace": "web"}}
    assert requirements(metric, api_service(service), *others) == {"v1.metrics.x.io": "ready"}
    assert requirements(metric | {"apiVersion": "metrics.x.io/v2"}, api_service(service)) == {}
    assert requirements(metric, api_service(None)) == {}, "the API server serves this group itself"


@pytest.mark.parametrize(
    ("conversion", "expected"),
    [
        ({"strategy": "Webhook", "webhook": HOOK}, {"things.x.io": "applied", "hook": "applied", "backend": "ready"}),
        ({"strategy": "None", "webhook": HOOK}, {"things.x.io": "applied"}),
        ({"strategy": "Webhook", "webhook": EXTERNAL}, {"things.x.io": "applied"}),
        ("text", {"things.x.io": "applied"}),
    ],
)
def test_custom_resources_wait_for_crd_and_conversion_webhook(conversion: Any, expected: Any) -> None:
    others = [crd(conversion), service_with_selector({"app": "hook"}), BACKEND]
    assert requirements(custom_resource("a"), *others) == expected


@pytest.mark.parametrize(
    ("subject", "account", "expected"),
    [
        ({"kind": "ServiceAccount", "name": "sa", "namespace": "web"}, "sa", {"b"}),
        ({"kind": "ServiceAccount", "name": "sa"}, "sa", {"b"}),
        ({"kind": "ServiceAccount", "name": "default", "namespace": "web"}, None, {"b"}),
        ({"kind": "ServiceAccount", "name": "sa", "namespace": "elsewhere"}, "sa", set()),
        ({"kind": "User", "name": "sa"}, "sa", set()),
        ("sa", "sa", set()),
    ],
)
def test_bindings_come_before_pods_that_use_their_service_account(
    subject: Any, account: Any, expected: set[str]
) -> None:
    for kind, namespace in (("RoleBinding", "web"), ("ClusterRoleBinding", "")):
        bound = binding({"kind": "ClusterRole", "name": "cluster-role"}, kind) | {"subjects": [subject]}
        expected_names = expected if namespace or (isinstance(subject, dict) and "namespace" in subject) else set()
        assert set(requirements(workload("d", serviceAccountName=account), bound)) == expected_names


@pytest.mark.parametrize(
    ("kind", "annotations", "expected"),
    [
        ("kubernetes.io/service-account-token", {"kubernetes.io/service-account.name": "sa"}, {"web", "sa"}),
        ("kubernetes.io/service-account-token", {"kubernetes.io/service-account.name": "absent"}, {"web"}),
        ("kubernetes.io/service-account-token", None, {"web"}),
        ("Opaque", {"kubernetes.io/service-account.name": "sa"}, {"web"}),
    ],
)
def test_token_secret_comes_after_its_service_account(kind: str, annotations: Any, expected: set[str]) -> None:
    metadata = {"name": "token", "namespace": "web", "annotations": annotations}
    assert dependency_names({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": kind}) == expected


def test_hpa_comes_after_target_and_pvc_after_storage_class() -> None:
    metadata = {"name": "hpa", "namespace": "web"}
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "backend"}
    hpa = {"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata}
    assert requirements(hpa | {"spec": {"scaleTargetRef": target}}, BACKEND) == {"backend": "applied"}
    assert requirements(hpa | {"spec": {"scaleTargetRef": target | {"kind": "StatefulSet"}}}, BACKEND) == {}
    assert requirements(hpa | {"spec": "text"}, BACKEND) == {}
    pvc = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "c", "namespace": "web"}}
    assert dependency_names(pvc | {"spec": {"storageClassName": "fast"}}) == {"web", "fast"}


def test_depends_on_waits_until_ready() -> None:
    assert requirements(workload("d", depends_on="apps/Deployment/web/backend"), BACKEND) == {"backend": "ready"}


def test_depends_on_overrides_inferred_order_with_warning() -> None:
    on_webhook = f"{ADMISSION}/ValidatingWebhookConfiguration//w"
    manifests = [
        webhook_configuration(HOOK),
        service_with_selector({"app": "hook"}),
        workload("backend", {"app": "hook"}, depends_on=on_webhook),
        custom_resource("a"),
    ]
    graph = ObjectGraph.from_manifests(manifests)
    dependencies = {key.name: {edge.key.name for edge in edges} for key, edges in graph.edges.items()}
    assert dependencies == {"w": {"hook", "a"}, "hook": set(), "backend": {"w"}, "a": set()}
    assert {key.name: warnings for key, warnings in graph.warnings.items()} == {
        "w": [
            "not waiting for Deployment web/backend (service backend): "
            "rendimiento.ai/depends-on on Deployment web/backend reverses the order"
        ]
    }
    validate_object_graph(manifests)


def test_breaks_cycle_at_weakest_inferred_edge() -> None:
    """The pods need the ServiceAccount, but the annotation orders it after them."""
    annotations = {"rendimiento.ai/depends-on": "apps/Deployment/web/d"}
    metadata = {"name": "sa", "namespace": "web", "annotations": annotations}
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}
    graph = ObjectGraph.from_manifests([account, workload("d", serviceAccountName="sa")])
    assert list(graph.warnings) == [get_object_key(workload("d"))]
    assert graph.assign_layers(graph.edges) == {get_object_key(workload("d")): 1, get_object_key(account): 2}


def test_breaks_cycle_of_inferred_edges_with_warning() -> None:
    """The APIService claims the API group of its own backend Deployment."""
    manifest = api_service({"namespace": "web", "name": "hook"})
    manifest["spec"]["group"] = "apps"
    graph = ObjectGraph.from_manifests([manifest, service_with_selector({"app": "hook"}), BACKEND])
    (warnings,) = graph.warnings.values()
    assert "dependency cycle" in warnings[0]


def test_depends_on_cycle_error_names_both_objects() -> None:
    first = workload("one", depends_on="apps/Deployment/web/two")
    second = workload("two", depends_on="apps/Deployment/web/one", serviceAccountName="sa")
    with pytest.raises(GraphError) as caught:
        validate_object_graph([first, second])
    assert str(caught.value) == (
        "dependency cycle: Deployment web/one -> Deployment web/two (depends-on) -> Deployment web/one (depends-on)"
    )


def test_crd_may_depend_on_namespace_but_not_on_workload() -> None:
    dependent_crd = crd({}) | {"metadata": {"name": "things.x.io"}}
    dependent_crd["metadata"]["annotations"] = {"rendimiento.ai/depends-on": "apps/Deployment/web/backend"}
    with pytest.raises(
        GraphError, match=r"CustomResourceDefinition things.x.io: .* refers to Deployment web/backend, but"
    ):
        validate_object_graph([dependent_crd, BACKEND])
    namespace: dict[str, Any] = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "web"}}
    dependent_crd["metadata"]["annotations"] = {"rendimiento.ai/depends-on": "/Namespace//web"}
    graph = ObjectGraph.from_manifests([dependent_crd, namespace, custom_resource("a"), BACKEND])
    layers = {key.name: layer for key, layer in graph.assign_layers(graph.edges).items()}
    assert layers == {"web": 1, "things.x.io": 2, "a": 3, "backend": 3}


def test_has_dependency_follows_edge_direction() -> None:
    manifest = deployment({"serviceAccountName": "sa"})
    graph, workload_key = ObjectGraph.from_manifests([*MANIFESTS, manifest]), get_object_key(manifest)
    assert [name for name, key in OTHERS.items() if graph.has_dependency(workload_key, key)] == ["web", "sa"]
    assert not graph.has_dependency(OTHERS["sa"], workload_key)


def test_layers_count_only_selected_objects() -> None:
    """Objects that are not applied occupy no layer."""
    database = workload("database")
    core = workload("core", depends_on="apps/Deployment/web/database")
    graph = ObjectGraph.from_manifests([core, database, workload("portal", depends_on="apps/Deployment/web/core")])
    names = {key.name: layer for key, layer in graph.assign_layers(graph.edges).items()}
    assert names == {"database": 1, "core": 2, "portal": 3}
    selected = [key for key in graph.edges if key.name != "database"]
    assert sorted(graph.assign_layers(selected).values()) == [1, 2]


def test_orders_thousands_of_objects_without_hanging() -> None:
    manifests = [webhook(f"w{number}") for number in range(20)] + [
        custom_resource(f"c{number}") for number in range(2000)
    ]
    manifests += [workload(f"d{number}", {"app": str(number)}) for number in range(500)]
    with assert_terminates():
        graph = ObjectGraph.from_manifests(manifests)
        assert set(graph.assign_layers(graph.edges).values()) == {1, 2}


def test_ranks_namespaces_first_and_webhooks_last() -> None:
    admission = "admissionregistration.k8s.io"
    keys = [
        ObjectKey(admission, "ValidatingWebhookConfiguration", "", "a"),
        ObjectKey("apps", "Deployment", "web", "a"),
        ObjectKey("", "Service", "web", "a"),
        ObjectKey("", "ConfigMap", "web", "a"),
        ObjectKey("", "ServiceAccount", "web", "a"),
        ObjectKey("", "Namespace", "", "a"),
    ]
    assert sorted(keys, key=get_apply_rank) == list(reversed(keys))
    assert get_apply_rank(ObjectKey("x.io", "Namespace", "", "a")) == get_apply_rank(
        ObjectKey("apps", "Deployment", "web", "a")
    )
