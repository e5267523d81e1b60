"""Tests for choosing and loading the schema that validates an object."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.schemas import Schemas
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import Session
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Resource
from tests.support.fake_run import FakeRun
from tests.support.small_server import SmallServer

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
LIVE = f"{DEFINITIONS}/widgets.x.io"
APPS, NETWORKING, OWN = "/openapi/v3/apis/apps/v1", "/openapi/v3/apis/networking.k8s.io/v1", "/openapi/v3/apis/x.io/v1"
TEXT = {"type": "string"}


def mapping(**properties: Any) -> dict[str, Any]:
    return {"type": "object", "properties": properties}


def definition(*versions: str, **spec: Any) -> dict[str, Any]:
    schema = {"openAPIV3Schema": mapping(spec=mapping(**spec))}
    made = [{"name": version, "served": True, "storage": True, "schema": schema} for version in versions]
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.x.io", "uid": "u", "generation": 1},
        "spec": {"group": "x.io", "scope": "Namespaced", "names": {"kind": "Widget"}, "versions": made},
    }


def document(name: str, group: str, kind: str) -> dict[str, Any]:
    kinds = [{"group": group, "version": "v1", "kind": kind}]
    return {
        "components": {"schemas": {name: {**mapping(spec=mapping(old=TEXT)), "x-kubernetes-group-version-kind": kinds}}}
    }


def an(api_version: str, kind: str, **spec: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, "spec": spec}


def widget(**spec: Any) -> dict[str, Any]:
    return an("x.io/v1", "Widget", **spec)


@pytest.fixture
def server(server: SmallServer) -> SmallServer:
    live = definition("v1", old=TEXT)
    server.answers = {
        DEFINITIONS: {"metadata": {}, "items": [live]},
        LIVE: live,
        APPS: document("io.k8s.api.apps.v1.Deployment", "apps", "Deployment"),
        NETWORKING: document("io.k8s.api.networking.v1.Ingress", "networking.k8s.io", "Ingress"),
        OWN: document("io.x.v1.Widget", "x.io", "Widget"),
    }
    return server


@pytest.fixture
def sessions(run: FakeRun, server: SmallServer) -> Callable[[bool], Session]:
    """Return a session factory. Discovery has the built-in kinds, and Widget if ``live`` is true."""

    def made(live: bool) -> Session:
        rows = [("apps", "Deployment", "deployments"), ("networking.k8s.io", "Ingress", "ingresses")]
        rows += [("x.io", "Widget", "widgets")] if live else []
        resources = [Resource(group, "v1", kind, plural, True, ("get",), ()) for group, kind, plural in rows]
        run.credential = Credential(server.url)
        return run.serves(*resources).session

    return made


@pytest.fixture
def schemas(sessions: Callable[[bool], Session]) -> Any:
    def made(*brought: dict[str, Any], live: bool = True) -> Schemas:
        return Schemas(sessions(live), brought)

    return made


@pytest.mark.case("B23")
def test_validates_new_kind_against_bundled_crd(schemas: Any, server: SmallServer) -> None:
    known = schemas(definition("v1", new=TEXT), live=False)
    assert known.checked(widget())
    assert known.faults(widget(new="x")) == []
    assert known.faults(widget(new=5)) == ["spec.new: expected text, got integer"]
    assert known.without_nulls(widget(new=None)) == widget()
    assert server.asked == []


def test_bundled_crd_takes_precedence_over_live_crd(schemas: Any, server: SmallServer) -> None:
    known = schemas(definition("v1", new=TEXT))
    assert known.faults(widget(new="x")) == []
    assert known.faults(widget(old="x")) == ["spec.old: unknown field"]
    assert server.asked == []


def test_uses_live_crd_for_version_missing_from_bundled_crd(schemas: Any, server: SmallServer) -> None:
    known = schemas(definition("v2", new=TEXT))
    assert known.faults(widget(new="x")) == ["spec.new: unknown field"]
    assert known.faults(an("x.io/v2", "Widget", new="x")) == []
    assert server.asked == [DEFINITIONS, LIVE]


def test_reads_live_crd_once(schemas: Any, server: SmallServer) -> None:
    known = schemas()
    with ThreadPoolExecutor(8) as pool:
        found = list(pool.map(known.faults, [widget(old=5)] * 16))
    assert found == [["spec.old: expected text, got integer"]] * 16
    assert server.asked == [DEFINITIONS, LIVE]


@pytest.mark.parametrize("refused", [DEFINITIONS, LIVE])
def test_uses_openapi_schema_when_reading_crds_is_denied(schemas: Any, server: SmallServer, refused: str) -> None:
    server.answers[refused] = 403
    known = schemas()
    assert known.faults(widget(old=5)) == ["spec.old: expected text, got integer"]
    assert known.without_nulls(widget(old=None)) == widget()
    assert server.asked[-1] == OWN


def test_validates_builtin_kinds_against_openapi_schema(schemas: Any, server: SmallServer) -> None:
    known = schemas()
    assert known.faults(an("apps/v1", "Deployment", olt="x")) == ["spec.olt: unknown field, did you mean old?"]
    assert known.faults(an("apps/v1", "Deployment", old=None)) == []
    assert server.asked == [APPS]


def test_sends_no_request_when_no_schema_is_needed(schemas: Any, server: SmallServer) -> None:
    known = schemas()
    for manifest in (widget(old="x"), an("apps/v1", "Deployment", old=None), an("v1", "ConfigMap", old=None)):
        assert known.without_nulls(manifest) is manifest
    assert server.asked == []


def test_keeps_nulls_in_builtin_kinds(schemas: Any, server: SmallServer) -> None:
    known = schemas()
    manifest = an("networking.k8s.io/v1", "Ingress", old=None)
    assert known.without_nulls(manifest) is manifest
    assert server.asked == [DEFINITIONS]
    server.answers[DEFINITIONS] = 403
    assert schemas().without_nulls(manifest) is manifest


@pytest.mark.case("trap-12")
def test_drops_nulls_according_to_live_crd(schemas: Any, server: SmallServer) -> None:
    assert schemas().without_nulls(widget(old=None)) == widget()
    assert server.asked == [DEFINITIONS, LIVE]


def test_null_is_validation_error_unless_dropped(schemas: Any) -> None:
    known = schemas()
    assert known.faults(known.without_nulls(widget(old=None))) == []
    assert known.faults(widget(old=None)) == ["spec.old: expected text, got null"]


def test_reads_openapi_schema_once_per_session(sessions: Callable[[bool], Session], server: SmallServer) -> None:
    session = sessions(True)
    for known in (Schemas(session, []), Schemas(session, [])):
        assert known.faults(an("apps/v1", "Deployment", old=5)) == ["spec.old: expected text, got integer"]
    assert server.asked == [APPS]


@pytest.mark.parametrize("manifest", [an("y.io/v1", "Unknown", a=None), an("x.io/v9", "Widget", a=None)])
def test_skips_validation_of_unknown_kind_or_version(schemas: Any, manifest: dict[str, Any]) -> None:
    known = schemas()
    assert not known.checked(manifest)
    assert known.faults(manifest) == []
    assert known.without_nulls(manifest) is manifest


def test_skips_validation_when_no_schema_is_available(schemas: Any, server: SmallServer) -> None:
    server.answers = {}
    known = schemas()
    assert not known.checked(widget())
    assert known.faults(an("apps/v1", "Deployment", olt="x")) == []
    assert known.without_nulls(widget(old=None)) == widget(old=None)


def test_skips_validation_when_bundled_crd_schema_is_invalid(schemas: Any, server: SmallServer) -> None:
    broken = definition("v1")
    broken["spec"]["versions"][0]["schema"] = {"openAPIV3Schema": {"type": "objekt"}}
    known = schemas(broken)
    assert not known.checked(widget())
    assert known.faults(widget(anything=1)) == []
    assert server.asked == []


def odd(schema: Any, **whole: Any) -> dict[str, Any]:
    """Return a CRD with an unusual schema for its spec or for the whole object."""
    made = definition("v1", **(schema or {}))
    made["spec"]["versions"][0]["schema"]["openAPIV3Schema"] |= whole
    return made


KEYED_BY_A_MAPPING = {
    "type": "array",
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": [{"a": "b"}],
    "items": mapping(a=TEXT),
}
SET = {"type": "array", "x-kubernetes-list-type": "set", "items": TEXT}


@pytest.mark.parametrize(
    ("brought", "spec", "sent"),
    [
        pytest.param(
            odd({"a": TEXT}, **{"x-kubernetes-preserve-unknown-fields": True}),
            {"a": None},
            {},
            id="keeps unknown fields",
        ),
        pytest.param(odd({}, additionalProperties=True), {"a": None}, {"a": None}, id="any fields at the top"),
        pytest.param(
            odd({"m": {"additionalProperties": True}}), {"m": {"a": None}}, {"m": {"a": None}}, id="any fields"
        ),
        pytest.param(odd({"a": KEYED_BY_A_MAPPING}), {"a": None}, {"a": None}, id="a mapping as a list key"),
        pytest.param(odd({"a": {"$ref": ["x"]}}), {"a": None}, {"a": None}, id="an odd reference"),
        pytest.param(odd({"a": {"type": ["string"]}}), {"a": None}, {"a": None}, id="types in a list"),
        pytest.param(odd({"a": True}), {"a": None}, {"a": None}, id="true as a schema"),
        pytest.param(
            odd({"a": SET}), {"a": ["\ud800"], "b": None}, {"a": ["\ud800"], "b": None}, id="half a character"
        ),
    ],
)
def test_unusual_schema_does_not_crash_validation(
    schemas: Any, brought: dict[str, Any], spec: dict[str, Any], sent: dict[str, Any]
) -> None:
    known = schemas(brought)
    top = {"apiVersion": "x.io/v1", "kind": "Widget", "metadata": {"name": "a"}, "other": [None]}
    assert known.without_nulls({**top, "spec": spec}) == {**top, "spec": sent}
    assert isinstance(known.faults({**top, "spec": sent}), list)


def test_schema_that_crashes_validator_is_treated_as_unknown(schemas: Any) -> None:
    known = schemas(definition("v1", a=SET))
    assert known.checked(widget())
    assert known.faults(widget(a=["\ud800"])) == []
    assert not known.checked(widget())
