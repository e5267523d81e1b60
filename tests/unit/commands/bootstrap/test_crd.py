"""Generate the Addon CRD from the definition schema."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any, get_args, get_type_hints

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition_schema import DEFINITION_SCHEMA
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import (
    AppliedState,
    Inventory,
    InventoryEntry,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import _JSON_KEYS, AddonStatus, Phase
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.bootstrap.crd import (
    PRESERVE_UNKNOWN_FIELDS,
    build_addon_crd,
    to_structural_schema,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

# Keywords that the API server allows inside `properties`, `items` and `additionalProperties`.
ALLOWED_KEYWORDS = {
    "additionalProperties",
    "description",
    "enum",
    "exclusiveMaximum",
    "exclusiveMinimum",
    "format",
    "items",
    "maxItems",
    "maxLength",
    "maxProperties",
    "maximum",
    "minItems",
    "minLength",
    "minProperties",
    "minimum",
    "oneOf",
    "pattern",
    "properties",
    "required",
    "type",
    "x-kubernetes-list-map-keys",
    "x-kubernetes-list-type",
    "x-kubernetes-map-type",
    "x-kubernetes-preserve-unknown-fields",
}


def version() -> dict[str, Any]:
    (only,) = build_addon_crd()["spec"]["versions"]
    return dict(only)


def schema(*path: str) -> dict[str, Any]:
    node: dict[str, Any] = version()["schema"]["openAPIV3Schema"]
    for name in path:
        node = node["properties"][name]
    return node


def nodes(node: dict[str, Any], path: str = "") -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield every nested schema with the path of the value it describes."""
    yield path, node
    for name, child in node.get("properties", {}).items():
        yield from nodes(child, f"{path}.{name}")
    for keyword, step in (("items", "[]"), ("additionalProperties", "{}")):
        if keyword in node:
            yield from nodes(node[keyword], path + step)


def test_crd_has_expected_names_scope_and_version() -> None:
    crd = build_addon_crd()
    assert crd["metadata"]["name"] == "addons.rendimiento.ai"
    assert crd["spec"]["scope"] == "Cluster"
    assert crd["spec"]["names"]["shortNames"] == ["radd"]
    assert version()["name"] == "v1alpha1"
    assert version()["subresources"] == {"status": {}}


def test_crd_has_expected_printer_columns() -> None:
    columns = version()["additionalPrinterColumns"]
    narrow = [column["name"] for column in columns if not column.get("priority")]
    wide = [column["name"] for column in columns if column.get("priority") == 1]
    assert narrow == ["Phase", "Healthy", "Namespace", "Revision", "Age"]
    assert wide == ["Message", "Source", "Synced"]


def test_crd_schema_is_structural() -> None:
    for path, node in nodes(schema()):
        assert set(node) <= ALLOWED_KEYWORDS, path
        assert "type" in node or node.get("x-kubernetes-preserve-unknown-fields") is True, path
        assert not ("properties" in node and "additionalProperties" in node), path
        assert isinstance(node.get("additionalProperties", {}), dict), path
        assert set(node.get("required", [])) <= set(node.get("properties", {})), path
        if node.get("type") == "array":
            assert "items" in node, path
        if node.get("x-kubernetes-list-type") == "map":
            assert set(node["x-kubernetes-list-map-keys"]) <= set(node["items"]["required"]), path
        for branch in node.get("oneOf", []):
            assert set(branch) == {"required"}, path


def test_crd_spec_has_every_definition_field() -> None:
    assert set(schema("spec")["properties"]) == (set(DEFINITION_SCHEMA["properties"]) - {"name"}) | {"syncRequest"}
    assert schema("spec", "syncRequest")["type"] == "integer"
    assert "name" not in schema("spec").get("required", [])
    assert "namespace" in schema("spec")["required"]


def test_crd_spec_has_no_defaults() -> None:
    """A default would make the Addon resource differ from its definition file."""
    assert not [path for path, node in nodes(schema("spec")) if "default" in node]


def test_crd_values_field_is_free_form_and_atomic() -> None:
    values = schema("spec", "values")
    assert values["x-kubernetes-preserve-unknown-fields"] is True
    assert values["x-kubernetes-map-type"] == "atomic"


def test_crd_status_preserves_unknown_fields() -> None:
    assert schema("status")["x-kubernetes-preserve-unknown-fields"] is True
    for name in ("objects", "hookRuns", "history", "conditions"):
        assert schema("status", name)["items"]["x-kubernetes-preserve-unknown-fields"] is True


def test_crd_status_describes_exactly_the_fields_of_addon_status() -> None:
    properties = schema("status")["properties"]
    assert set(properties) == set(_JSON_KEYS.values())
    assert all(field["description"] for field in properties.values())


def test_crd_status_has_exactly_the_keys_of_an_inventory_entry() -> None:
    key = ObjectKey("example.com", "Dial", "web", "main")
    state = AppliedState("uid", "1", 1, "ownership", "desired", "uid/1", completed=True)
    [entry] = Inventory({key: InventoryEntry(key, "v1", "applied", state)}).to_status()
    assert set(schema("status", "objects")["items"]["properties"]) == set(entry)


def test_crd_status_lists_every_phase_and_uninstall_state() -> None:
    assert schema("status", "phase")["enum"] == list(get_args(Phase))
    assert ("", *schema("status", "uninstall")["enum"]) == get_args(get_type_hints(AddonStatus)["uninstall"])


def test_crd_manifest_is_independent_json_copy() -> None:
    first = build_addon_crd()
    assert json.loads(json.dumps(first)) == first
    first["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"].clear()
    assert schema("spec")["properties"]


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({"type": "string", "default": "x", "pattern": "^x"}, {"type": "string", "pattern": "^x"}),
        (
            {"type": "array", "uniqueItems": True},
            {"type": "array", "items": PRESERVE_UNKNOWN_FIELDS},
        ),
        ({"type": ["string", "null"]}, PRESERVE_UNKNOWN_FIELDS),
        ({"description": "anything"}, {"description": "anything"} | PRESERVE_UNKNOWN_FIELDS),
        (
            {
                "type": "object",
                "properties": {"a": {"type": "integer"}},
                "required": ["a"],
                "additionalProperties": False,
            },
            {"type": "object", "properties": {"a": {"type": "integer"}}, "required": ["a"]},
        ),
        (
            {"type": "object", "additionalProperties": {"type": "string"}},
            {"type": "object", "additionalProperties": {"type": "string"}},
        ),
        (
            {"type": "object", "properties": {"a": {}, "b": {}}, "oneOf": [{"required": ["a"]}, {"required": ["b"]}]},
            {
                "type": "object",
                "properties": {"a": PRESERVE_UNKNOWN_FIELDS, "b": PRESERVE_UNKNOWN_FIELDS},
                "oneOf": [{"required": ["a"]}, {"required": ["b"]}],
            },
        ),
        (
            {"type": "object", "properties": {"a": {}}, "oneOf": [{"required": ["a"], "minProperties": 2}, {}]},
            {"type": "object", "properties": {"a": PRESERVE_UNKNOWN_FIELDS}},
        ),
    ],
)
def test_converts_json_schema_to_structural_schema(given: dict[str, Any], expected: dict[str, Any]) -> None:
    assert to_structural_schema(given) == expected
