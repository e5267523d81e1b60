"""Tests for building the desired object from a manifest, the live object and the ignored fields."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.desired import (
    DesiredObject,
    DesiredObjectBuilder,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.schemas import SchemaValidator
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import IgnoredField
from tests.support.fake_run import FakeRun, make_config_map
from tests.support.small_server import StubApiServer, forbidden_status

AUTOSCALERS = "/apis/autoscaling/v2/horizontalpodautoscalers"
IN_NAMESPACE = "/apis/autoscaling/v2/namespaces/web/horizontalpodautoscalers"
FORBIDDEN = forbidden_status("jane", "horizontalpodautoscalers.autoscaling")
OWNER = {"rendimiento.ai/addon": "web"}
HPA = {"metadata": {"name": "hpa", "namespace": "web"}, "spec": {"scaleTargetRef": {"name": "app"}}}

Build = Callable[..., DesiredObject]


@pytest.fixture
def server(server: StubApiServer) -> StubApiServer:
    server.responses = {AUTOSCALERS: {"metadata": {}, "items": []}}
    return server


@pytest.fixture
def build(run: FakeRun, server: StubApiServer) -> Build:
    """Return a function that builds the desired object from a manifest and a live object."""

    def build_desired(
        manifest: dict[str, Any],
        live: dict[str, Any] | None,
        *ignore: str,
        second: dict[str, Any] | None = None,
    ) -> DesiredObject:
        rules = [{"pointers": list(ignore)}] if ignore else []
        kinds = [
            ("apps", "v1", "Deployment", "deployments", ("status", "scale")),
            ("x.io", "v1", "Widget", "widgets", ("status",)),
            ("autoscaling", "v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", ("status",)),
        ]
        resources = [ApiResource(*row[:4], True, ("get", "list"), row[4]) for row in kinds]
        run.credentials = Credential(server.url)
        addon = run.set_discovery(*resources).add("web", ignore=rules).addon("web")
        builder = DesiredObjectBuilder(addon.cluster, addon.definition, SchemaValidator(addon.cluster, []), [])
        return builder.build(BundleObject(manifest, "a.yaml", second_render=second), live, [])

    return build_desired


def with_metadata(manifest: dict[str, Any], labels: dict[str, str] | None = None, **fields: Any) -> dict[str, Any]:
    metadata = {**manifest["metadata"], **fields}
    return {**manifest, "metadata": {**metadata, "labels": labels} if labels is not None else metadata}


def entry(manager: str, operation: str, fields: dict[str, Any], subresource: str = "") -> dict[str, Any]:
    return {"manager": manager, "operation": operation, "fieldsV1": fields, "subresource": subresource}


def own_entry(fields: dict[str, Any]) -> dict[str, Any]:
    return entry("rendimiento-addons", "Apply", fields)


# Labels and annotations of this collection


@pytest.mark.parametrize(
    ("live_labels", "entries", "labels"),
    [
        pytest.param(None, [], OWNER, id="no labels"),
        pytest.param({"app": "y"}, [], {"app": "y", **OWNER}, id="unmanaged labels"),
        pytest.param({"rendimiento.ai/addon": "old"}, [], OWNER, id="other add-on"),
        pytest.param(
            {"app": "y"},
            [entry("other", "Update", {"f:metadata": {"f:labels": {"f:app": {}}}})],
            OWNER,
            id="other manager",
        ),
    ],
)
def test_ignoring_labels_keeps_owner_label(
    build: Build, live_labels: dict[str, str] | None, entries: list[Any], labels: dict[str, str]
) -> None:
    live = with_metadata(make_config_map("a"), live_labels, managedFields=entries)
    desired = build(with_metadata(make_config_map("a"), {"app": "x", **OWNER}), live, "/metadata/labels")
    assert desired.manifest["metadata"]["labels"] == labels


def test_owner_label_is_not_reported_as_ignored_difference(build: Build) -> None:
    fields: dict[str, Any] = {"f:metadata": {"f:labels": {"f:app": {}, "f:rendimiento.ai/addon": {}}}}
    live = with_metadata(make_config_map("a"), {"app": "x", **OWNER}, managedFields=[own_entry(fields)])
    source = with_metadata(make_config_map("a"), {"app": "x", **OWNER})
    assert build(source, live, "/metadata/labels") == DesiredObject(source)
    assert build(source, with_metadata(make_config_map("a"), {"app": "x"}), "/metadata/labels") == DesiredObject(source)


def test_ignoring_annotations_keeps_own_annotations_from_source(build: Build) -> None:
    kept = {"rendimiento.ai/keep": "true"}
    live = with_metadata(make_config_map("a"), annotations={"x": "1", "rendimiento.ai/depends-on": "old"})
    desired = build(
        with_metadata(make_config_map("a"), OWNER, annotations={"x": "0", **kept}), live, "/metadata/annotations"
    )
    assert desired.manifest["metadata"]["annotations"] == {"x": "1", **kept}


# Generated values


def test_keeps_live_generated_values_without_reporting_them(build: Build) -> None:
    first, second, live = (make_config_map("a", data={"r": value, "s": value[:1]}) for value in ("1", "12", "1x"))
    desired = build(first, live, second=second)
    assert desired.manifest["data"] == live["data"]
    assert desired.ignored_fields == [IgnoredField(".data.r", "", Reason(Code.GENERATED_VALUE))]
    assert [field.is_reportable for field in desired.ignored_fields] == [False]


def test_does_not_report_generated_values_equal_to_live(build: Build) -> None:
    first, second = (make_config_map("a", data={"r": value}) for value in "12")
    assert build(first, first, second=second).ignored_fields == []


# Replicas


def deployment(replicas: int, *entries: dict[str, Any], kind: str = "Deployment") -> dict[str, Any]:
    metadata = {"name": "app", "namespace": "web", "managedFields": list(entries)}
    version = "apps/v1" if kind == "Deployment" else "x.io/v1"
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": {"replicas": replicas, "x": 1}}


FIELDS: dict[str, Any] = {"f:spec": {"f:replicas": {}}}
BY_HPA = entry("kube-controller-manager", "Update", FIELDS, "scale")
BY_KUBECTL = entry("kubectl", "Update", FIELDS, "scale")
HPA_LIST = {"metadata": {}, "items": [HPA]}


@pytest.mark.parametrize(
    ("live", "hpas", "replicas", "autoscaler", "lists_hpas"),
    [
        pytest.param(deployment(3), HPA_LIST, 3, "", False, id="equal"),
        pytest.param(deployment(5), None, 3, "", True, id="no autoscaler"),
        pytest.param(deployment(5), HPA_LIST, 5, "HorizontalPodAutoscaler hpa", True, id="HPA"),
        pytest.param(deployment(5, BY_HPA), None, None, "kube-controller-manager", False, id="owned by HPA"),
        pytest.param(deployment(3, own_entry(FIELDS), BY_HPA), None, None, "", False, id="owned by HPA, equal"),
        pytest.param(deployment(5, BY_KUBECTL), None, 3, "", True, id="kubectl scale"),
        pytest.param(deployment(3, BY_KUBECTL), HPA_LIST, None, "", True, id="kubectl scale and HPA, equal"),
        pytest.param(deployment(5, kind="Widget"), HPA_LIST, 3, "", False, id="no scale subresource"),
    ],
)
def test_keeps_replicas_of_autoscaled_workload(
    build: Build,
    server: StubApiServer,
    live: dict[str, Any],
    hpas: Any,
    replicas: int | None,
    autoscaler: str,
    lists_hpas: bool,
) -> None:
    if hpas:
        server.responses = {AUTOSCALERS: hpas}
    desired = build(deployment(3, kind=live["kind"]), live)
    assert desired.manifest["spec"].get("replicas") == replicas
    reasons = [field.reason for field in desired.ignored_fields]
    assert reasons == ([Reason(Code.AUTOSCALED, autoscaler=autoscaler)] if autoscaler else [])
    assert desired.warning == ""
    assert (server.requested_paths == [AUTOSCALERS]) == lists_hpas


def test_keeps_replicas_when_listing_autoscalers_is_denied(build: Build, server: StubApiServer) -> None:
    server.responses = {AUTOSCALERS: FORBIDDEN, IN_NAMESPACE: FORBIDDEN}
    desired = build(deployment(3), deployment(5))
    assert desired.manifest["spec"]["replicas"] == 5
    (ignored,) = desired.ignored_fields
    assert (ignored.field, ignored.manager, ignored.reason.code) == (".spec.replicas", "", Code.AUTOSCALER_UNKNOWN)
    assert desired.warning == str(ignored.reason)
    assert "horizontalpodautoscalers.autoscaling" in desired.warning


def test_equal_replicas_need_no_autoscaler_access(build: Build, server: StubApiServer) -> None:
    server.responses = {AUTOSCALERS: FORBIDDEN, IN_NAMESPACE: FORBIDDEN}
    desired = build(deployment(3), deployment(3, BY_KUBECTL))
    assert (desired.warning, desired.ignored_fields) == ("", [])


def test_new_object_is_sent_with_ignored_fields(build: Build, server: StubApiServer) -> None:
    source = deployment(3)
    assert build(source, None, "/spec/replicas") == DesiredObject(source)
    assert server.requested_paths == []
