"""Tests for choosing and loading the schema that validates an object."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.schemas import SchemaValidator
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.cluster import Cluster
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.validation.structural import StructuralSchema
from tests.support.fake_run import FakeRun
from tests.support.small_server import StubApiServer

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
LIVE_CRD = f"{CRDS}/widgets.x.io"
APPS, NETWORKING, WIDGETS = (
    "/openapi/v3/apis/apps/v1",
    "/openapi/v3/apis/networking.k8s.io/v1",
    "/openapi/v3/apis/x.io/v1",
)
STRING = {"type": "string"}

Schemas = Callable[..., SchemaValidator]


def object_schema(**properties: Any) -> dict[str, Any]:
    return {"type": "object", "properties": properties}


def make_crd(*versions: str, **spec: Any) -> dict[str, Any]:
    schema = {"openAPIV3Schema": object_schema(spec=object_schema(**spec))}
    entries = [{"name": version, "served": True, "storage": True, "schema": schema} for version in versions]
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.x.io", "uid": "u", "generation": 1},
        "spec": {"group": "x.io", "scope": "Namespaced", "names": {"kind": "Widget"}, "versions": entries},
    }


def document(name: str, group: str, kind: str) -> dict[str, Any]:
    kinds = [{"group": group, "version": "v1", "kind": kind}]
    return {
        "components": {
            "schemas": {
                name: {**object_schema(spec=object_schema(old=STRING)), "x-kubernetes-group-version-kind": kinds}
            }
        }
    }


def make_object(api_version: str, kind: str, **spec: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, "spec": spec}


def widget(**spec: Any) -> dict[str, Any]:
    return make_object("x.io/v1", "Widget", **spec)


@pytest.fixture
def server(server: StubApiServer) -> StubApiServer:
    live = make_crd("v1", old=STRING)
    server.responses = {
        CRDS: {"metadata": {}, "items": [live]},
        LIVE_CRD: live,
        APPS: document("io.k8s.api.apps.v1.Deployment", "apps", "Deployment"),
        NETWORKING: document("io.k8s.api.networking.v1.Ingress", "networking.k8s.io", "Ingress"),
        WIDGETS: document("io.x.v1.Widget", "x.io", "Widget"),
    }
    return server


@pytest.fixture
def clusters(run: FakeRun, server: StubApiServer) -> Callable[[bool], Cluster]:
    """Return a cluster factory. Discovery has the built-in kinds, and Widget if `live` is true."""

    def build(live: bool) -> Cluster:
        rows = [("apps", "Deployment", "deployments"), ("networking.k8s.io", "Ingress", "ingresses")]
        rows += [("x.io", "Widget", "widgets")] if live else []
        resources = [ApiResource(group, "v1", kind, plural, True, ("get",), ()) for group, kind, plural in rows]
        run.credentials = Credential(server.url)
        return run.set_discovery(*resources).run.cluster

    return build


@pytest.fixture
def schemas(clusters: Callable[[bool], Cluster]) -> Schemas:
    def build(*bundled: dict[str, Any], live: bool = True) -> SchemaValidator:
        return SchemaValidator(clusters(live), bundled)

    return build


@pytest.mark.case("B23")
def test_validates_new_kind_against_bundled_crd(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas(make_crd("v1", new=STRING), live=False)
    assert validator.has_schema(widget())
    assert validator.validate(widget(new="x")) == []
    assert validator.validate(widget(new=5)) == ["spec.new: expected string, got integer"]
    assert validator.drop_nulls(widget(new=None)) == widget()
    assert server.requested_paths == []


def test_bundled_crd_takes_precedence_over_live_crd(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas(make_crd("v1", new=STRING))
    assert validator.validate(widget(new="x")) == []
    assert validator.validate(widget(old="x")) == ["spec.old: unknown field"]
    assert server.requested_paths == []


def test_uses_live_crd_for_version_missing_from_bundled_crd(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas(make_crd("v2", new=STRING))
    assert validator.validate(widget(new="x")) == ["spec.new: unknown field"]
    assert validator.validate(make_object("x.io/v2", "Widget", new="x")) == []
    assert server.requested_paths == [CRDS, LIVE_CRD]


def test_reads_live_crd_once(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas()
    with ThreadPoolExecutor(8) as pool:
        errors = list(pool.map(validator.validate, [widget(old=5)] * 16))
    assert errors == [["spec.old: expected string, got integer"]] * 16
    assert server.requested_paths == [CRDS, LIVE_CRD]


@pytest.mark.parametrize("forbidden_path", [CRDS, LIVE_CRD])
def test_uses_openapi_schema_when_reading_crds_is_denied(
    schemas: Schemas, server: StubApiServer, forbidden_path: str
) -> None:
    server.responses[forbidden_path] = 403
    validator = schemas()
    assert validator.validate(widget(old=5)) == ["spec.old: expected string, got integer"]
    assert validator.drop_nulls(widget(old=None)) == widget()
    assert server.requested_paths[-1] == WIDGETS


def test_validates_builtin_kinds_against_openapi_schema(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas()
    assert validator.validate(make_object("apps/v1", "Deployment", olt="x")) == [
        "spec.olt: unknown field (did you mean old?)"
    ]
    assert validator.validate(make_object("apps/v1", "Deployment", old=None)) == []
    assert server.requested_paths == [APPS]


def test_sends_no_request_when_no_schema_is_needed(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas()
    for manifest in (
        widget(old="x"),
        make_object("apps/v1", "Deployment", old=None),
        make_object("v1", "ConfigMap", old=None),
    ):
        assert validator.drop_nulls(manifest) is manifest
    assert server.requested_paths == []


def test_keeps_nulls_in_builtin_kinds(schemas: Schemas, server: StubApiServer) -> None:
    validator = schemas()
    manifest = make_object("networking.k8s.io/v1", "Ingress", old=None)
    assert validator.drop_nulls(manifest) is manifest
    assert server.requested_paths == [CRDS]
    server.responses[CRDS] = 403
    assert schemas().drop_nulls(manifest) is manifest


@pytest.mark.case("trap-12")
def test_drops_nulls_according_to_live_crd(schemas: Schemas, server: StubApiServer) -> None:
    assert schemas().drop_nulls(widget(old=None)) == widget()
    assert server.requested_paths == [CRDS, LIVE_CRD]


def test_null_is_validation_error_unless_dropped(schemas: Schemas) -> None:
    validator = schemas()
    assert validator.validate(validator.drop_nulls(widget(old=None))) == []
    assert validator.validate(widget(old=None)) == ["spec.old: expected string, got null"]


def test_reads_openapi_schema_once_per_cluster(clusters: Callable[[bool], Cluster], server: StubApiServer) -> None:
    cluster = clusters(True)
    for validator in (SchemaValidator(cluster, []), SchemaValidator(cluster, [])):
        assert validator.validate(make_object("apps/v1", "Deployment", old=5)) == [
            "spec.old: expected string, got integer"
        ]
    assert server.requested_paths == [APPS]


@pytest.mark.parametrize(
    "manifest", [make_object("y.io/v1", "Unknown", a=None), make_object("x.io/v9", "Widget", a=None)]
)
def test_skips_validation_of_unknown_kind_or_version(schemas: Schemas, manifest: dict[str, Any]) -> None:
    validator = schemas()
    assert not validator.has_schema(manifest)
    assert validator.validate(manifest) == []
    assert validator.drop_nulls(manifest) is manifest


def test_skips_validation_when_no_schema_is_available(schemas: Schemas, server: StubApiServer) -> None:
    server.responses = {}
    validator = schemas()
    assert not validator.has_schema(widget())
    assert validator.validate(make_object("apps/v1", "Deployment", olt="x")) == []
    assert validator.drop_nulls(widget(old=None)) == widget(old=None)


def test_skips_validation_when_bundled_crd_schema_is_invalid(schemas: Schemas, server: StubApiServer) -> None:
    broken = make_crd("v1")
    broken["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"type": "objekt"}}
    validator = schemas(broken)
    assert not validator.has_schema(widget())
    assert validator.validate(widget(anything=1)) == []
    assert server.requested_paths == []


def unusual_crd(schema: Any, **root: Any) -> dict[str, Any]:
    """Return a CRD with an unusual schema for its spec or its root."""
    crd = make_crd("v1", **(schema or {}))
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"] |= root
    return crd


KEYED_BY_MAP = {
    "type": "array",
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": [{"a": "b"}],
    "items": object_schema(a=STRING),
}
SET = {"type": "array", "x-kubernetes-list-type": "set", "items": STRING}


@pytest.mark.parametrize(
    ("bundled", "spec", "expected"),
    [
        pytest.param(
            unusual_crd({"a": STRING}, **{"x-kubernetes-preserve-unknown-fields": True}),
            {"a": None},
            {},
            id="keeps unknown fields",
        ),
        pytest.param(
            unusual_crd({}, additionalProperties=True), {"a": None}, {"a": None}, id="additionalProperties at root"
        ),
        pytest.param(
            unusual_crd({"m": {"additionalProperties": True}}),
            {"m": {"a": None}},
            {"m": {"a": None}},
            id="additionalProperties",
        ),
        pytest.param(unusual_crd({"a": KEYED_BY_MAP}), {"a": None}, {}, id="map as list key"),
        pytest.param(unusual_crd({"a": {"$ref": ["x"]}}), {"a": None}, {"a": None}, id="invalid reference"),
        pytest.param(unusual_crd({"a": {"type": ["string"]}}), {"a": None}, {"a": None}, id="list of types"),
        pytest.param(unusual_crd({"a": True}), {"a": None}, {"a": None}, id="true as a schema"),
        pytest.param(
            unusual_crd({"a": SET}), {"a": ["\ud800"], "b": None}, {"a": ["\ud800"], "b": None}, id="lone surrogate"
        ),
    ],
)
def test_unusual_schema_does_not_crash_validation(
    schemas: Schemas, bundled: dict[str, Any], spec: dict[str, Any], expected: dict[str, Any]
) -> None:
    validator = schemas(bundled)
    root = {"apiVersion": "x.io/v1", "kind": "Widget", "metadata": {"name": "a"}, "other": [None]}
    assert validator.drop_nulls({**root, "spec": spec}) == {**root, "spec": expected}
    assert isinstance(validator.validate({**root, "spec": expected}), list)


def test_schema_that_crashes_validator_is_treated_as_unknown(schemas: Schemas, monkeypatch: pytest.MonkeyPatch) -> None:
    def crash(*_: object) -> list[str]:
        raise ZeroDivisionError

    monkeypatch.setattr(StructuralSchema, "validate", crash)
    validator = schemas(make_crd("v1", a=SET))
    assert validator.has_schema(widget())
    assert validator.validate(widget(a=5)) == []
    assert not validator.has_schema(widget())
