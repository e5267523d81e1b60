"""Check an object for unknown fields, wrong types and missing required fields without contacting the API server.

This check replaces the dry run for objects whose CRD or namespace is created in the same run. The API server checks all
other constraints, such as patterns, enums, limits and CEL rules, when the object is applied.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator, Mapping
from itertools import islice
from typing import Any

from ...common.text import format_field_path
from ..manifest.objects import Manifest, as_dict, as_dict_list, as_list
from .openapi import Schema, UnusableSchemaError, parse_object_schema

MAX_REPORTED_ERRORS = 20
"""The maximum number of validation errors reported for one object."""

# These limits bound the cost of the "did you mean" suggestions for one object.
_MAX_SUGGESTIONS = 5
_MAX_CANDIDATES = 100
_MAX_LENGTH_DIFFERENCE = 3
_MAX_NAME_LENGTH = 100

# `bool` must precede `int`, which is its base class.
_JSON_TYPES = {bool: "boolean", int: "integer", float: "number", str: "string", list: "array", dict: "object"}
_DISPLAY_TYPES = {"array": "list", "object": "map"}

_Path = tuple[str | int, ...]


class StructuralSchema:
    """The schema of one version of a kind.

    Attributes:
        is_custom_resource: Custom resources reject `null` unless a field is nullable. Built-in kinds treat `null` as
            unset.
    """

    def __init__(self, schema: Schema, is_custom_resource: bool) -> None:
        self.is_custom_resource = is_custom_resource
        self._schema = schema

    @classmethod
    def from_crd(cls, crd: Manifest, version: str) -> StructuralSchema | None:
        """Return the schema of a CRD version, or `None` if the CRD has no usable schema for that version."""
        spec = as_dict(crd.get("spec"))
        if spec.get("preserveUnknownFields") is True:
            return None
        entry = next((entry for entry in as_dict_list(spec.get("versions")) if entry.get("name") == version), {})
        return cls._parse(as_dict(entry.get("schema")).get("openAPIV3Schema"), {}, is_custom_resource=True)

    @classmethod
    def from_openapi(cls, document: Mapping[str, Any], group: str, version: str, kind: str) -> StructuralSchema | None:
        """Return the schema of a kind from an `/openapi/v3` document, or `None` if it has no usable schema."""
        components = as_dict(as_dict(document.get("components")).get("schemas"))
        gvk = {"group": group, "version": version, "kind": kind}
        for name, source in components.items():
            if gvk in as_list(as_dict(source).get("x-kubernetes-group-version-kind")):
                # The API server names the schema of a custom resource after its reversed API group.
                is_custom_resource = name == ".".join([*reversed(group.split(".")), version, kind])
                return cls._parse(source, components, is_custom_resource=is_custom_resource)
        return None

    @classmethod
    def _parse(cls, source: Any, components: Mapping[str, Any], *, is_custom_resource: bool) -> StructuralSchema | None:
        try:
            schema = parse_object_schema(source, components, is_custom_resource=is_custom_resource)
        except UnusableSchemaError:
            return None
        return cls(schema, is_custom_resource)

    def validate(self, manifest: Manifest) -> list[str]:
        """Return one message per invalid field. Call `without_nulls` on the manifest first.

        Messages contain the field path but never the value, which might be secret.
        """
        try:
            errors = islice(_Validator().find_errors(manifest, self._schema, ()), MAX_REPORTED_ERRORS)
            return [f"{format_field_path(path) or 'object'}: {message}" for path, message in errors]
        except RecursionError:
            return []

    def without_nulls(self, manifest: Manifest) -> Manifest:
        """Return a custom resource without the `null` fields that its schema does not allow.

        A create request accepts these nulls, but server-side apply rejects them. Nulls in `metadata`, in `status`
        and in fields without a type are kept.
        """
        if not self.is_custom_resource:
            return manifest
        cleaned: Manifest = _drop_nulls(manifest, self._schema)
        return cleaned | {key: manifest[key] for key in ("apiVersion", "kind", "metadata", "status") if key in manifest}


class _Validator:
    def __init__(self) -> None:
        self._remaining_suggestions = _MAX_SUGGESTIONS

    def find_errors(self, value: Any, schema: Schema, path: _Path) -> Iterator[tuple[_Path, str]]:
        actual = _get_json_type(value)
        if schema.types and actual not in schema.types and not (actual == "integer" and "number" in schema.types):
            expected = " or ".join(_DISPLAY_TYPES.get(name, name) for name in schema.types if name != "null")
            yield path, f"expected {expected}, got {_DISPLAY_TYPES.get(actual, actual)}"
        elif isinstance(value, list) and schema.items:
            for index, item in enumerate(value):
                yield from self.find_errors(item, schema.items, (*path, index))
        elif isinstance(value, dict):
            yield from (((*path, name), "missing required field") for name in schema.required if name not in value)
            for name, item in value.items():
                if child := schema.properties.get(name, schema.additional):
                    yield from self.find_errors(item, child, (*path, name))
                elif schema.is_closed:
                    yield (*path, name), f"unknown field{self._suggest(str(name), schema.properties)}"

    def _suggest(self, name: str, fields: Collection[str]) -> str:
        if not self._remaining_suggestions or len(name) > _MAX_NAME_LENGTH:
            return ""
        self._remaining_suggestions -= 1
        candidates = (field for field in fields if abs(len(field) - len(name)) <= _MAX_LENGTH_DIFFERENCE)
        matches = difflib.get_close_matches(name, list(islice(candidates, _MAX_CANDIDATES)), n=1)
        return f" (did you mean {matches[0]}?)" if matches else ""


def _get_json_type(value: Any) -> str:
    if value is None:
        return "null"
    if isinstance(value, float) and value.is_integer():
        return "integer"
    return next((name for cls, name in _JSON_TYPES.items() if isinstance(value, cls)), type(value).__name__)


def _drop_nulls(value: Any, schema: Schema | None) -> Any:
    if schema and isinstance(value, list):
        return [_drop_nulls(item, schema.items) for item in value]
    if not schema or not isinstance(value, dict):
        return value
    kept = {}
    for name, item in value.items():
        child = schema.properties.get(name, schema.additional)
        if item is not None or not child or not child.types or "null" in child.types:
            kept[name] = _drop_nulls(item, child)
    return kept
