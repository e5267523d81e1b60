"""Detect external references in a chart's values schema."""

from __future__ import annotations

import json
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.chart import (
    has_external_refs,
    is_values_schema,
)

META = "http://json-schema.org/draft-07/schema#"
EXTERNAL = [
    "https://charts.example.com/x.json#/a",
    "http://127.0.0.1/x",
    "https://json-schema.org.example.com/x",
    "https://json-schema.org@127.0.0.1/x",
    "https://json-schema.org\\@127.0.0.1/x",
    "file:///etc/passwd",
    "FILE:///etc/passwd",
    "//127.0.0.1/x",
    "/etc/passwd",
    "etc/passwd#/a",
    "../../etc/passwd",
    "",
    " #/a",
    "urn:x",
]


@pytest.mark.parametrize(
    ("value", "is_external"),
    [*((url, True) for url in EXTERNAL), *((url, False) for url in (META, "#", "#/a/b", "#anchor"))],
)
def test_detects_external_schema_references(value: str, is_external: bool) -> None:
    for key in ("$ref", "$dynamicRef", "$recursiveRef"):
        assert has_external_refs(json.dumps({"properties": {"a": [{"items": {key: value}}]}})) is is_external


@pytest.mark.parametrize(
    ("value", "is_external"),
    [
        *((url, True) for url in (*EXTERNAL, "#")),
        (META, False),
        ("https://json-schema.org/draft/2020-12/schema", False),
    ],
)
def test_only_json_schema_org_is_allowed_as_meta_schema(value: str, is_external: bool) -> None:
    assert has_external_refs(json.dumps({"$schema": META, "properties": {"a": {"$schema": value}}})) is is_external


@pytest.mark.parametrize(
    ("schema", "is_external"),
    [
        ({}, False),
        ({"$id": "https://charts.example.com/x", "$ref": "#/a"}, False),
        ({"properties": {"$ref": {"type": "string"}}}, False),
        ({"description": "see https://charts.example.com"}, False),
    ],
)
def test_ids_descriptions_and_property_names_are_not_references(schema: Any, is_external: bool) -> None:
    assert has_external_refs(json.dumps(schema)) is is_external


@pytest.mark.parametrize(
    "text",
    [
        '{"$ref": "file:///etc/passwd", "$ref": "#/a"}',
        '{"$ref": "#/a", "$ref": "file:///etc/passwd"}',
        '{"\\u0024ref": "file:///etc/passwd"}',
        '\ufeff{"$ref": "/etc/passwd"}',
        # Helm may parse input that this parser rejects.
        "{",
        pytest.param("[" * 100_000, id="deeply nested"),
        "",
    ],
)
def test_ambiguous_or_invalid_schema_counts_as_external(text: str) -> None:
    assert has_external_refs(text)


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("c/values.schema.json", True),
        ("values.schema.json", True),
        ("c/charts/d/values.schema.json", True),
        ("c/my-values.schema.json", False),
    ],
)
def test_recognizes_values_schema_by_file_name(path: str, expected: bool) -> None:
    assert is_values_schema(path) is expected
