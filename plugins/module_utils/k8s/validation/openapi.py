"""Reduce CRD and OpenAPI v3 schemas to the known fields, types and required fields."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..manifest.objects import as_dict, as_list

_MAX_REFERENCE_DEPTH = 10
_MAX_SCHEMAS = 200_000  # Real CRDs of 1.4 MB contain about 20,000 nested schemas.

_REFERENCE_PREFIX = "#/components/schemas/"
_QUANTITY = "io.k8s.apimachinery.pkg.api.resource.Quantity"
_TYPES = frozenset({"array", "boolean", "integer", "number", "object", "string"})


class UnusableSchemaError(Exception):
    """The schema is malformed, too large or nested too deeply."""


@dataclass(slots=True, eq=False)
class Schema:
    """The schema of one value. The defaults accept any value.

    Attributes:
        types: The allowed JSON types, or empty to allow all types.
        additional: The schema of fields that are not in `properties`.
        is_closed: True if fields that are not in `properties` are errors.
    """

    types: tuple[str, ...] = ()
    properties: dict[str, Schema] = field(default_factory=dict)
    required: tuple[str, ...] = ()
    additional: Schema | None = None
    items: Schema | None = None
    is_closed: bool = False


_STRING = Schema(("string", "null"))
_STRING_MAP = Schema(("object", "null"), additional=_STRING)
# CRDs do not describe `metadata`.
_METADATA_FIELDS = {
    **dict.fromkeys(("annotations", "labels"), _STRING_MAP),
    **dict.fromkeys(("generateName", "name", "namespace"), _STRING),
    **dict.fromkeys(("creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp"), Schema()),
    **dict.fromkeys(("generation", "managedFields", "resourceVersion", "selfLink", "uid"), Schema()),
    "finalizers": Schema(("array", "null"), items=_STRING),
    "ownerReferences": Schema(("array", "null")),
}
_OBJECT_FIELDS = {
    "apiVersion": Schema(("string",)),
    "kind": Schema(("string",)),
    "metadata": Schema(("object", "null"), _METADATA_FIELDS, is_closed=True),
}


def parse_object_schema(source: Any, components: Mapping[str, Any], *, is_custom_resource: bool) -> Schema:
    """Parse the schema of a whole object. References are resolved only from `components`, and can form cycles.

    Raises:
        UnusableSchemaError: The schema is malformed, too large or nested too deeply.
    """
    try:
        root = _SchemaParser(components, is_custom_resource).parse(source, reject_unknown=True)
    except RecursionError:
        raise UnusableSchemaError from None
    # `status` is never sent, so it is not validated.
    return replace(
        root,
        properties={**root.properties, **_OBJECT_FIELDS, "status": Schema()},
        required=tuple(name for name in root.required if name != "status"),
        is_closed=root.additional is None and not _preserves_unknown_fields(source),
    )


class _SchemaParser:
    def __init__(self, components: Mapping[str, Any], is_custom_resource: bool) -> None:
        self._components = components
        self._is_custom_resource = is_custom_resource
        self._cache: dict[tuple[int, bool], Schema] = {}

    def parse(self, source: Any, reject_unknown: bool) -> Schema:
        source = self._resolve(source)
        key = (id(source), reject_unknown)
        if key not in self._cache:
            if len(self._cache) == _MAX_SCHEMAS:
                raise UnusableSchemaError
            # Cache the schema before parsing its children, which can refer back to it.
            self._cache[key] = Schema(self._parse_types(source))
            self._parse_children(self._cache[key], source, reject_unknown)
        return self._cache[key]

    def _parse_children(self, schema: Schema, source: dict[str, Any], reject_unknown: bool) -> None:
        # The API server applies `x-kubernetes-preserve-unknown-fields` at every depth below the field that sets it.
        reject_unknown = reject_unknown and not _preserves_unknown_fields(source)
        properties, additional = source.get("properties"), source.get("additionalProperties")
        if not isinstance(properties, dict | None):
            raise UnusableSchemaError
        schema.properties = {name: self.parse(child, reject_unknown) for name, child in as_dict(properties).items()}
        if isinstance(additional, dict):
            schema.additional = self.parse(additional, reject_unknown)
        else:
            schema.is_closed = bool(properties) and reject_unknown and additional is not True
        if isinstance(items := source.get("items"), dict):
            schema.items = self.parse(items, reject_unknown)
        # Many required fields of built-in kinds have defaults or can be empty.
        required = as_list(source.get("required")) if self._is_custom_resource else []
        if source.get("x-kubernetes-embedded-resource") is True:
            schema.properties |= _OBJECT_FIELDS
            required = [*required, "apiVersion", "kind"]
        schema.required = tuple(dict.fromkeys(name for name in required if isinstance(name, str)))

    def _resolve(self, source: Any) -> dict[str, Any]:
        """Follow `$ref` and single-item `allOf`. The API server uses `allOf` to add a description to a reference."""
        for _depth in range(_MAX_REFERENCE_DEPTH):
            if not isinstance(source, dict):
                break
            if "$ref" in source:
                name = source["$ref"]
                source = self._components.get(name.removeprefix(_REFERENCE_PREFIX)) if isinstance(name, str) else None
            elif not self._is_custom_resource and len(as_list(source.get("allOf"))) == 1:
                source = source["allOf"][0]
            else:
                return source
        raise UnusableSchemaError

    def _parse_types(self, source: dict[str, Any]) -> tuple[str, ...]:
        types: tuple[str, ...]
        if source.get("x-kubernetes-int-or-string") is True or source.get("format") == "int-or-string":
            types = ("integer", "string")
        elif source is self._components.get(_QUANTITY):
            types = ("number", "string")
        elif not isinstance(source.get("type"), str):
            return ()
        elif source["type"] in _TYPES:
            types = (source["type"],)
        else:
            raise UnusableSchemaError
        return (*types, "null") if source.get("nullable") is True or not self._is_custom_resource else types


def _preserves_unknown_fields(source: dict[str, Any]) -> bool:
    return source.get("x-kubernetes-preserve-unknown-fields") is True
