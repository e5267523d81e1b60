"""Detect external references in a chart's values schema."""

from __future__ import annotations

import json
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.chart import (
    is_values_schema,
    leads_elsewhere,
)

META = "http://json-schema.org/draft-07/schema#"
OUTSIDE = [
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
    ("value", "elsewhere"),
    [*((one, True) for one in OUTSIDE), *((one, False) for one in (META, "#", "#/a/b", "#anchor"))],
)
def test_detects_external_schema_references(value: str, elsewhere: bool) -> None:
    for key in ("$ref", "$dynamicRef", "$recursiveRef"):
        assert leads_elsewhere(json.dumps({"properties": {"a": [{"items": {key: value}}]}})) is elsewhere


@pytest.mark.parametrize(
    ("value", "elsewhere"),
    [*((one, True) for one in (*OUTSIDE, "#")), (META, False), ("https://json-schema.org/draft/2020-12/schema", False)],
)
def test_only_json_schema_org_is_allowed_as_meta_schema(value: str, elsewhere: bool) -> None:
    assert leads_elsewhere(json.dumps({"$schema": META, "properties": {"a": {"$schema": value}}})) is elsewhere


@pytest.mark.parametrize(
    ("schema", "elsewhere"),
    [
        ({}, False),
        ({"$id": "https://charts.example.com/x", "$ref": "#/a"}, False),
        ({"properties": {"$ref": {"type": "string"}}}, False),
        ({"description": "see https://charts.example.com"}, False),
    ],
)
def test_ids_descriptions_and_property_names_are_not_references(schema: Any, elsewhere: bool) -> None:
    assert leads_elsewhere(json.dumps(schema)) is elsewhere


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
    assert leads_elsewhere(text)


@pytest.mark.parametrize(
    ("path", "found"),
    [
        ("c/values.schema.json", True),
        ("values.schema.json", True),
        ("c/charts/d/values.schema.json", True),
        ("c/my-values.schema.json", False),
    ],
)
def test_recognizes_values_schema_by_file_name(path: str, found: bool) -> None:
    assert is_values_schema(path) is found
