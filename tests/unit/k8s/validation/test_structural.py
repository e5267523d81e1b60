"""Validate objects against structural schemas.

The reported errors match a Kubernetes 1.37 API server.
"""

from __future__ import annotations

import copy
import difflib
import time
from collections.abc import Sequence
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.validation.structural import (
    MAX_REPORTED_ERRORS,
    StructuralSchema,
)

STRING, INTEGER = {"type": "string"}, {"type": "integer"}
OPEN = {"x-kubernetes-preserve-unknown-fields": True}


def object_schema(**properties: Any) -> dict[str, Any]:
    return {"type": "object", "properties": properties}


def list_map(keys: list[Any], **properties: Any) -> dict[str, Any]:
    return {
        "type": "array",
        "x-kubernetes-list-type": "map",
        "x-kubernetes-list-map-keys": keys,
        "items": object_schema(**properties),
    }


SPEC = object_schema(
    name=STRING,
    size=INTEGER,
    ratio={"type": "number"},
    on={"type": "boolean"},
    empty={"type": "object"},
    open={"type": "object", **OPEN},
    partly={**object_schema(a=STRING, sub=object_schema(x=INTEGER)), **OPEN},
    any=OPEN,
    texts={"type": "object", "additionalProperties": STRING},
    loose={"type": "object", "additionalProperties": True},
    sub={**object_schema(need=STRING, opt=STRING), "required": ["need"]},
    nullable={"type": "string", "nullable": True},
    null_mapping={**object_schema(a=STRING), "nullable": True},
    choice={"type": "string", "enum": ["A", "B"]},
    port={"x-kubernetes-int-or-string": True},
    quantity={"x-kubernetes-int-or-string": True, "anyOf": [INTEGER, STRING], "pattern": "^[0-9]+(Ki|Mi|Gi)?$"},
    named=list_map(["name"], name=STRING, v=STRING),
    list={"type": "array", "items": STRING, "maxItems": 2},
    objects={"type": "array", "items": object_schema(a=STRING)},
    embedded={**object_schema(spec=object_schema(a=STRING)), "x-kubernetes-embedded-resource": True},
    embedded_open={"type": "object", "x-kubernetes-embedded-resource": True, **OPEN},
    default={"type": "string", "default": "x"},
)

TYPE_META = {"apiVersion": "v1", "kind": "A"}


def crd(schema: Any, **spec: Any) -> dict[str, Any]:
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.x.io"},
        "spec": {"group": "x.io", "names": {"kind": "Thing"}, "versions": [version], **spec},
    }


def parse_schema(schema: Any, **spec: Any) -> StructuralSchema:
    parsed = StructuralSchema.from_crd(crd(schema, **spec), "v1")
    assert parsed is not None
    return parsed


def thing(spec: Any = None, **fields: Any) -> dict[str, Any]:
    metadata = {"name": "a", **fields.pop("metadata", {})}
    return {"apiVersion": "x.io/v1", "kind": "Thing", "metadata": metadata, "spec": spec or {}, **fields}


SCHEMA = parse_schema(object_schema(spec=SPEC))


@pytest.mark.parametrize(
    ("spec", "errors"),
    [
        ({}, []),
        ({"name": 5}, ["name: expected string, got integer"]),
        ({"name": None}, ["name: expected string, got null"]),
        ({"size": "s3cret"}, ["size: expected integer, got string"]),
        ({"size": 1.0}, []),
        ({"size": 1.5}, ["size: expected integer, got number"]),
        ({"size": True}, ["size: expected integer, got boolean"]),
        ({"ratio": 1}, []),
        ({"ratio": "1"}, ["ratio: expected number, got string"]),
        ({"on": "yes"}, ["on: expected boolean, got string"]),
        ({"empty": {"x": {"y": None}}}, []),
        ({"empty": []}, ["empty: expected map, got list"]),
        ({"open": {"x": 1, "y": None}}, []),
        ({"partly": {"z": 1, "a": "b", "sub": {"y": 1}}}, []),
        ({"partly": {"a": 1}}, ["partly.a: expected string, got integer"]),
        ({"any": None}, []),
        ({"any": [1, None]}, []),
        ({"texts": {"a": "b"}}, []),
        ({"texts": {"a.io/b": 1}}, ["texts.a.io/b: expected string, got integer"]),
        ({"loose": {"a": 1, "b": None}}, []),
        ({"sub": {}}, ["sub.need: missing required field"]),
        ({"sub": {"need": None}}, ["sub.need: expected string, got null"]),
        ({"nullable": None, "null_mapping": None}, []),
        ({"null_mapping": {"a": None}}, ["null_mapping.a: expected string, got null"]),
        ({"choice": "A"}, []),
        ({"choice": None}, ["choice: expected string, got null"]),
        ({"port": 1}, []),
        ({"port": "http"}, []),
        ({"port": 1.5}, ["port: expected integer or string, got number"]),
        ({"port": True}, ["port: expected integer or string, got boolean"]),
        ({"quantity": 5}, []),
        ({"quantity": "5Gi"}, []),
        ({"quantity": None}, ["quantity: expected integer or string, got null"]),
        ({"named": [{"name": "a"}, {"name": "b"}]}, []),
        ({"named": [None]}, ["named[0]: expected map, got null"]),
        ({"list": ["a", "a"]}, []),
        ({"list": [None]}, ["list[0]: expected string, got null"]),
        ({"list": "s3cret"}, ["list: expected list, got string"]),
        ({"objects": [{"a": "x"}, {"b": 1}]}, ["objects[1].b: unknown field"]),
        ({"embedded": {**TYPE_META, "metadata": {"name": "x", "labels": {"a": "b"}, "creationTimestamp": None}}}, []),
        ({"embedded": {"metadata": {}}},
         ["embedded.apiVersion: missing required field", "embedded.kind: missing required field"]),
        ({"embedded": {**TYPE_META, "metadata": {"bad": "x"}}}, ["embedded.metadata.bad: unknown field"]),
        ({"embedded": {**TYPE_META, "metadata": {"labels": {"a": 1}}}},
         ["embedded.metadata.labels.a: expected string, got integer"]),
        ({"embedded": {**TYPE_META, "foo": 1}}, ["embedded.foo: unknown field"]),
        ({"embedded_open": {**TYPE_META, "foo": 1}}, []),
        ({"embedded_open": {**TYPE_META, "metadata": {"bad": 1}}}, ["embedded_open.metadata.bad: unknown field"]),
        ({"sizes": 1}, ["sizes: unknown field (did you mean size?)"]),
        ({"zzz": 1, "name": 1}, ["name: expected string, got integer", "zzz: unknown field"]),
    ],
)  # fmt: skip
def test_reports_schema_violations_without_values(spec: dict[str, Any], errors: list[str]) -> None:
    actual = SCHEMA.validate(thing(spec))
    assert sorted(actual) == [f"spec.{error}" for error in errors]
    assert "s3cret" not in str(actual).lower()


@pytest.mark.parametrize(
    ("fields", "errors"),
    [
        ({"status": {"anything": None}}, []),
        ({"top": 1}, ["top: unknown field"]),
        ({"spec": "text"}, ["spec: expected map, got string"]),
        ({"metadata": {"labels": {"a": "b"}, "annotations": None, "finalizers": ["x.io/a"]}}, []),
        ({"metadata": {"label": {"a": "b"}}}, ["metadata.label: unknown field (did you mean labels?)"]),
        ({"metadata": {"labels": {"a": 1}}}, ["metadata.labels.a: expected string, got integer"]),
    ],
)
def test_validates_top_level_fields_and_metadata(fields: dict[str, Any], errors: list[str]) -> None:
    assert SCHEMA.validate(thing(**fields)) == errors


@pytest.mark.case("B38")
def test_reports_misspelled_custom_resource_field_with_path() -> None:
    manifest = thing({"secretName": "x", "invalid": "key"})
    assert parse_schema(object_schema(spec=object_schema(secretName=STRING))).validate(manifest) == [
        "spec.invalid: unknown field"
    ]
    assert parse_schema(object_schema(spec={**object_schema(secretName=STRING), **OPEN})).validate(manifest) == []


@pytest.mark.parametrize(
    ("schema", "value"),
    [
        ({**STRING, "enum": ["A"]}, "B"),
        ({**STRING, "pattern": "^(a+)+$", "maxLength": 5}, "a" * 50 + "b"),
        ({**STRING, "format": "date-time"}, "never"),
        ({**INTEGER, "minimum": 1}, 0),
        ({**object_schema(a=STRING), "oneOf": [{"required": ["a"]}]}, {}),
        (list_map(["name"], name=STRING), [{"name": "a"}, {"name": "a"}]),
    ],
)
def test_value_constraints_are_not_checked_offline(schema: dict[str, Any], value: Any) -> None:
    assert parse_schema(object_schema(spec=object_schema(a=schema))).validate(thing({"a": value})) == []


def test_required_status_is_not_reported() -> None:
    schema = parse_schema({**object_schema(spec=SPEC), "required": ["spec", "status"]})
    assert schema.validate(thing()) == []
    assert [error.partition(":")[0] for error in schema.validate(TYPE_META)] == ["spec"]


def test_schema_without_properties_rejects_every_field() -> None:
    assert parse_schema({"type": "object"}).validate({**TYPE_META, "metadata": {"name": "a"}, "spec": {}}) == [
        "spec: unknown field"
    ]
    assert parse_schema({"type": "object", **OPEN}).validate({**TYPE_META, "metadata": {"name": "a"}, "spec": {}}) == []


def test_number_of_validation_errors_is_capped() -> None:
    assert len(SCHEMA.validate(thing({f"unknown{number}": 1 for number in range(1000)}))) == MAX_REPORTED_ERRORS


# Nulls


@pytest.mark.parametrize(
    ("spec", "sent"),
    [
        ({"name": None, "size": 1}, {"size": 1}),
        ({"sub": None}, {}),
        ({"sub": {"need": "x", "opt": None}}, {"sub": {"need": "x"}}),
        ({"objects": [{"a": None}]}, {"objects": [{}]}),
        ({"texts": {"a": None, "b": "c"}}, {"texts": {"b": "c"}}),
        ({"default": None}, {}),
        ({"port": None, "quantity": None}, {}),
        ({"null_mapping": {"a": None}}, {"null_mapping": {}}),
        ({"named": [{"name": "a", "v": None}]}, {"named": [{"name": "a"}]}),
    ],
)
@pytest.mark.case("trap-12")
def test_non_nullable_nulls_are_dropped_from_custom_resource(spec: dict[str, Any], sent: dict[str, Any]) -> None:
    before = thing(spec)
    manifest = copy.deepcopy(before)
    assert SCHEMA.without_nulls(manifest) == thing(sent)
    assert SCHEMA.validate(SCHEMA.without_nulls(manifest)) == []
    assert manifest == before


@pytest.mark.parametrize(
    "spec",
    [
        {"nullable": None, "null_mapping": None},
        {"open": {"x": None}},
        {"partly": {"z": None}},
        {"any": None},
        {"any": {"x": [None, {"y": None}]}},
        {"empty": {"x": None}},
        {"loose": {"x": None}},
        {"unknown": None},
        {"list": [None]},
    ],
)
@pytest.mark.case("trap-12")
def test_nulls_are_kept_where_schema_allows_them(spec: dict[str, Any]) -> None:
    assert SCHEMA.without_nulls(thing(spec)) == thing(spec)


@pytest.mark.parametrize(
    "root",
    [OPEN, {"additionalProperties": True}, {"additionalProperties": False}, {"additionalProperties": STRING}],
)
@pytest.mark.case("trap-12")
def test_nulls_are_dropped_when_root_allows_additional_fields(root: dict[str, Any]) -> None:
    """Knative CRDs have such schemas."""
    manifest = thing({"name": None, "size": 1}, other=[{"a": None}])
    assert parse_schema({**object_schema(spec=SPEC), **root}).without_nulls(manifest) == {
        **manifest,
        "spec": {"size": 1},
    }


@pytest.mark.case("trap-12")
def test_nulls_are_dropped_from_cnpg_cluster_with_empty_settings() -> None:
    schema = parse_schema(
        object_schema(
            spec=object_schema(
                postgresql=object_schema(parameters=STRING), bootstrap=object_schema(initdb=object_schema(a=STRING))
            )
        )
    )
    manifest = thing({"postgresql": None, "bootstrap": {"initdb": None}}, metadata={"labels": {"a": None}})
    assert schema.validate(manifest) == [
        "spec.postgresql: expected map, got null",
        "spec.bootstrap.initdb: expected map, got null",
    ]
    sent = schema.without_nulls(manifest)
    assert sent == thing({"bootstrap": {}}, metadata={"labels": {"a": None}})
    assert schema.validate(sent) == []


# Unusable CRDs


def test_crd_has_no_schema_for_unknown_version() -> None:
    manifest = crd(object_schema(spec=SPEC))
    assert StructuralSchema.from_crd(manifest, "v2") is None


@pytest.mark.parametrize(
    "schema",
    [
        None,
        "text",
        [],
        {"type": "objekt"},
        {"type": "object", "properties": []},
        {"type": "object", "properties": {"a": None}},
        {"type": "object", "properties": {"a": "text"}},
        {"$ref": "#/components/schemas/x"},
        {"$ref": "https://x.io/schema"},
        object_schema(a={"$ref": "file:///etc/passwd"}),
    ],
)
def test_invalid_schema_is_ignored(schema: Any) -> None:
    assert StructuralSchema.from_crd(crd(schema), "v1") is None


@pytest.mark.parametrize("spec", [None, "text", {}, {"versions": "v1"}, {"versions": [None, {"name": "v1"}]},
                                  {"versions": [{"name": "v1", "schema": "x"}]}])  # fmt: skip
def test_malformed_crd_has_no_schema(spec: Any) -> None:
    manifest = {**crd({}), "spec": spec}
    assert StructuralSchema.from_crd(manifest, "v1") is None


def test_crd_that_preserves_unknown_fields_has_no_schema() -> None:
    manifest = crd(object_schema(spec=SPEC), preserveUnknownFields=True)
    assert StructuralSchema.from_crd(manifest, "v1") is None


@pytest.mark.parametrize(
    "keywords",
    [
        {"required": "x"},
        {"required": [5]},
        {"allOf": {}},
        {"additionalProperties": 5},
        {"items": [STRING]},
        {"nullable": "x"},
        {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": "x", "items": STRING},
        {"x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": [5], "items": {"properties": 5}},
        {"default": {}, "format": 5, "x-kubernetes-validations": "x"},
    ],
)
def test_malformed_schema_keywords_are_ignored(keywords: dict[str, Any]) -> None:
    parsed = StructuralSchema.from_crd(crd(object_schema(spec=keywords)), "v1")
    values: list[Any] = ["text", 10**400, 1.5, None, True, [], ["x"], [{}], {}, {"a": 1}]
    for value in values:
        errors = parsed.validate({**TYPE_META, "metadata": {"name": "a"}, "spec": value}) if parsed else []
        assert errors == (
            ["spec[0]: expected string, got map"] if keywords.get("items") == STRING and value == [{}] else []
        )


def test_very_deep_schema_is_ignored() -> None:
    schema: dict[str, Any] = dict(STRING)
    for _ in range(5000):
        schema = object_schema(a=schema)
    assert StructuralSchema.from_crd(crd(schema), "v1") is None


def test_validates_deeply_nested_object() -> None:
    schema: dict[str, Any] = dict(STRING)
    spec: Any = 5
    for _ in range(50):
        schema, spec = object_schema(a=schema), {"a": spec}
    assert parse_schema(object_schema(spec=schema)).validate(thing(spec)) == [
        f"spec{'.a' * 50}: expected string, got integer"
    ]


@pytest.mark.parametrize(
    ("schema", "spec"),
    [
        ({"type": "array", "items": object_schema(**{f"p{number}": STRING for number in range(20000)})}, [{}] * 20000),
        ({"type": "array", "items": {"required": ["a"] * 20000}}, [{"a": 1}] * 20000),
    ],
)
def test_validates_many_items_against_wide_schema_quickly(schema: dict[str, Any], spec: Any) -> None:
    parsed = parse_schema(object_schema(spec=schema))
    start = time.thread_time()
    assert parsed.validate(thing(spec)) == []
    assert time.thread_time() - start < 1.5


@pytest.mark.case("B38")
def test_field_name_suggestions_compare_limited_candidates(monkeypatch: pytest.MonkeyPatch) -> None:
    compared: list[int] = []
    real = difflib.get_close_matches

    def counted(name: str, candidates: Sequence[str], **options: Any) -> list[str]:
        compared.append(len(candidates))
        return real(name, candidates, **options)

    monkeypatch.setattr(difflib, "get_close_matches", counted)
    parsed = parse_schema(
        object_schema(spec=object_schema(**{f"property{number:05}WithALongName": STRING for number in range(20_000)}))
    )
    errors = parsed.validate(thing({f"property{number:05}WithALongNamf": 1 for number in range(50)}))
    assert "did you mean property00000WithALongName?" in errors[0]
    assert len(errors) == MAX_REPORTED_ERRORS
    assert sum(compared) <= 500


# Built-in kinds


def reference(name: str) -> dict[str, Any]:
    return {"$ref": f"#/components/schemas/{name}"}


def wrapped_reference(name: str) -> dict[str, Any]:
    """Wrap a reference in ``allOf``, as the server does when it adds a description."""
    return {"default": {}, "description": "x", "allOf": [reference(name)]}


QUANTITY = "io.k8s.apimachinery.pkg.api.resource.Quantity"
DOCUMENT = {
    "components": {
        "schemas": {
            "io.k8s.api.apps.v1.Deployment": {
                **object_schema(
                    apiVersion=STRING,
                    kind=STRING,
                    metadata=wrapped_reference("Meta"),
                    spec=wrapped_reference("Spec"),
                    status=STRING,
                ),
                "x-kubernetes-group-version-kind": [{"group": "apps", "kind": "Deployment", "version": "v1"}],
            },
            "Spec": {
                **object_schema(replicas=INTEGER, template=wrapped_reference("Pod"), data=reference("Raw")),
                "required": ["x"],
            },
            "Pod": object_schema(
                containers={
                    "type": "array",
                    "items": wrapped_reference("Container"),
                    "x-kubernetes-list-type": "map",
                    "x-kubernetes-list-map-keys": ["name"],
                },
                port=reference("IntOrString"),
                pods={"type": "array", "items": wrapped_reference("Pod")},
            ),
            "Container": object_schema(
                name={**STRING, "default": ""},
                imagePullPolicy={**STRING, "enum": ["Always", "Never"]},
                limits={"type": "object", "additionalProperties": wrapped_reference(QUANTITY)},
                args={"type": "array", "items": {**STRING, "default": ""}, "x-kubernetes-list-type": "atomic"},
            ),
            "IntOrString": {"format": "int-or-string", "oneOf": [INTEGER, STRING]},
            QUANTITY: {"oneOf": [STRING, {"type": "number"}]},
            "Raw": {"type": "object"},
            "Meta": object_schema(),
            "io.x.v1.Thing": {
                **object_schema(spec=object_schema(a=STRING)),
                "x-kubernetes-group-version-kind": [{"group": "x.io", "kind": "Thing", "version": "v1"}],
            },
            "io.x.v1.Loop": {
                **reference("io.x.v1.Loop"),
                "x-kubernetes-group-version-kind": [{"group": "x.io", "kind": "Loop", "version": "v1"}],
            },
            "io.x.v1.Missing": {
                **object_schema(spec=reference("nowhere")),
                "x-kubernetes-group-version-kind": [{"group": "x.io", "kind": "Missing", "version": "v1"}],
            },
        }
    }
}


def deployment(container: dict[str, Any] | None = None, **spec: Any) -> dict[str, Any]:
    if container is not None:
        spec["template"] = {"containers": [{"name": "main", **container}]}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "a"}, "spec": spec}


MAIN = "spec.template.containers[0]"


@pytest.mark.parametrize(
    ("manifest", "errors"),
    [
        (deployment(replicas=3), []),
        (deployment(replicas=None, template=None), []),
        (deployment(replicas="3"), ["spec.replicas: expected integer, got string"]),
        (deployment(replica=3), ["spec.replica: unknown field (did you mean replicas?)"]),
        (deployment({"imagePullpolicy": "Always"}),
         [f"{MAIN}.imagePullpolicy: unknown field (did you mean imagePullPolicy?)"]),
        (deployment({"imagePullPolicy": None, "args": None}), []),
        (deployment({"args": ["x", None]}), []),
        (deployment({"args": ["x", 5]}), [f"{MAIN}.args[1]: expected string, got integer"]),
        (deployment({"limits": {"cpu": 1, "memory": "1Gi", "x": 0.5, "y": None}}), []),
        (deployment({"limits": {"cpu": True}}), [f"{MAIN}.limits.cpu: expected number or string, got boolean"]),
        (deployment(template={"port": "http", "pods": [{"pods": [{"port": 1}]}]}), []),
        (deployment(template={"pods": [{"pods": [{"prt": 1}]}]}),
         ["spec.template.pods[0].pods[0].prt: unknown field (did you mean port?)"]),
        (deployment(data={"anything": {"x": None}}), []),
        ({**deployment(), "status": {"anything": 1}}, []),
    ],
)  # fmt: skip
def test_validates_builtin_kinds_against_openapi(manifest: dict[str, Any], errors: list[str]) -> None:
    schema = StructuralSchema.from_openapi(DOCUMENT, "apps", "v1", "Deployment")
    assert schema is not None
    assert not schema.is_custom_resource
    assert schema.validate(manifest) == errors
    assert schema.without_nulls(manifest) is manifest


def test_custom_resource_is_recognized_by_openapi_schema_name() -> None:
    schema = StructuralSchema.from_openapi(DOCUMENT, "x.io", "v1", "Thing")
    assert schema is not None
    assert schema.is_custom_resource
    assert schema.validate(thing({"a": None})) == ["spec.a: expected string, got null"]
    assert schema.without_nulls(thing({"a": None})) == thing()


@pytest.mark.parametrize("kind", ["Other", "Loop", "Missing"])
def test_missing_or_unresolvable_openapi_kind_has_no_schema(kind: str) -> None:
    assert StructuralSchema.from_openapi(DOCUMENT, "x.io", "v1", kind) is None


@pytest.mark.parametrize("document", [{}, {"components": None}, {"components": {"schemas": {"a": None, "b": {
    "x-kubernetes-group-version-kind": "x"}}}}])  # fmt: skip
def test_malformed_openapi_document_has_no_schema(document: dict[str, Any]) -> None:
    assert StructuralSchema.from_openapi(document, "x.io", "v1", "Thing") is None


# Cost


def test_large_crd_schema_is_parsed_quickly() -> None:
    """The schema is 1.5 MB, like the largest CRDs of real operators."""
    group = object_schema(**{f"field{number}": {**STRING, "description": "x" * 100} for number in range(100)})
    schema = object_schema(spec=object_schema(**{f"group{number}": copy.deepcopy(group) for number in range(100)}))
    start = time.thread_time()
    parsed = parse_schema(schema)
    assert parsed.validate(thing({"group5": {"field7": 5}})) == ["spec.group5.field7: expected string, got integer"]
    assert time.thread_time() - start < 2
