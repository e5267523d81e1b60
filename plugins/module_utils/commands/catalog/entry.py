"""Parse a catalog entry, and build an add-on definition from it."""

from __future__ import annotations

import copy
import re
from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum
from itertools import combinations
from typing import Any

from ...addon.definition import ChartSource, parse_definition, validate_against_schema
from ...common.errors import CatalogError, DefinitionError, DocumentError, OptionError
from ...common.text import describe_type, suggest_name
from ...k8s.manifest.yaml import dump_yaml, parse_single_document
from .schema import DEFINITION_FIELDS, ENTRY_SCHEMA

FieldValue = str | int | float | bool

_NUMBER = re.compile(r"-?[0-9]+(?P<fraction>\.[0-9]+)?")
_BOOLEANS = {"true": True, "yes": True, "false": False, "no": False}


class FieldType(StrEnum):
    """The type of a field's value."""

    STRING = "string"
    NUMBER = "number"
    BOOLEAN = "boolean"


@dataclass(frozen=True, slots=True)
class Field:
    """A Helm value that the user can set. If it has no default and is not given, the chart's default applies."""

    path: str
    label: str
    type: FieldType
    default: FieldValue | None = None
    example: FieldValue | None = None
    required: bool = False
    help: str = ""

    def convert(self, value: object) -> FieldValue:
        """Convert a value to the field's type. Strings are parsed, because surveys and `-e` give only strings.

        Raises:
            OptionError: The value has another type. The message omits the value, which may be secret.
        """
        match self.type, value:
            case FieldType.STRING, str():
                return value
            case FieldType.BOOLEAN, bool():
                return value
            case FieldType.BOOLEAN, str() if value.lower() in _BOOLEANS:
                return _BOOLEANS[value.lower()]
            case FieldType.NUMBER, int() | float() if not isinstance(value, bool):
                return value
            case FieldType.NUMBER, str() if number := _NUMBER.fullmatch(value):
                return float(value) if number["fraction"] else int(value)
        expected = "true or false" if self.type is FieldType.BOOLEAN else f"a {self.type}"
        needs_quotes = self.type is FieldType.STRING and isinstance(value, int | float)
        raise OptionError(
            f"{self.path}: expected {expected}, got {describe_type(value)}",
            hint="quote the value" if needs_quotes else "",
        )


@dataclass(frozen=True, slots=True)
class CatalogEntry:
    """A template for an add-on definition.

    Attributes:
        template: The definition without `name` and without the values of the fields.
    """

    id: str
    title: str
    category: str
    description: str
    homepage: str
    namespace: str
    chart: ChartSource
    manual_sync: bool
    notes: str
    fields: tuple[Field, ...]
    template: dict[str, Any]

    @property
    def values(self) -> dict[str, Any]:
        """The starting values."""
        return dict(self.template["values"])

    def build_definition(self, name: str, fields: Mapping[str, Any]) -> dict[str, Any]:
        """Build a definition whose values are the starting values, overridden by the fields or their defaults.

        Args:
            name: The name of the add-on.
            fields: The values by dotted path. Null and empty strings, as from unanswered survey questions, are unset.

        Raises:
            OptionError: A field is unknown, is required but not set, or has the wrong type.
        """
        try:
            field_values = self._resolve_fields(fields)
        except OptionError as error:
            error.with_context(subject=f"catalog entry {self.id}")
            raise
        definition = {"name": name, **copy.deepcopy(self.template)}
        for path, value in field_values.items():
            _set_value(definition["values"], path, value)
        if not definition["values"]:
            del definition["values"]
        return definition

    def _resolve_fields(self, given: Mapping[str, Any]) -> dict[str, FieldValue]:
        paths = [field.path for field in self.fields]
        for path in given:
            if path not in paths:
                choices = f"use one of: {', '.join(paths)}" if paths else "this entry has no fields"
                raise OptionError(f"{path}: unknown field", hint=suggest_name(str(path), paths) or choices)
        values: dict[str, FieldValue] = {}
        for field in self.fields:
            if given.get(field.path) not in (None, ""):
                values[field.path] = field.convert(given[field.path])
            elif field.default is not None:
                values[field.path] = field.convert(field.default)
            elif field.required:
                raise OptionError(f"{field.path}: required field is missing", hint="set it in addon_fields")
        return values


def parse_entry(text: str | bytes, source: str) -> CatalogEntry:
    """Parse and validate an entry file. `source` is its path, for messages.

    Raises:
        CatalogError: The file is not a valid entry.
    """
    try:
        document = parse_single_document(text, source)
        if not isinstance(document, dict):
            raise CatalogError(f"expected a map, got {describe_type(document)}", subject=source)
        validate_against_schema(document, ENTRY_SCHEMA, source)
        return _build_entry(document, source)
    except (DocumentError, DefinitionError, OptionError) as error:
        raise CatalogError(error.message, subject=error.subject or source, hint=error.hint) from error


def _build_entry(document: dict[str, Any], source: str) -> CatalogEntry:
    with_defaults = {"createNamespace": True, "values": {}, "prune": True} | document
    template = {name: with_defaults[name] for name in DEFINITION_FIELDS if name in with_defaults}
    # This applies the rules that a schema cannot express, such as no credentials in the repository URL.
    definition = parse_definition(dump_yaml({"name": document["id"], **template}), source)
    assert isinstance(definition.source, ChartSource)
    fields = tuple(Field(**field | {"type": FieldType(field["type"])}) for field in document.get("fields", ()))
    _validate_fields(fields, source)
    return CatalogEntry(
        id=definition.name,
        title=definition.title,
        category=definition.category,
        description=definition.description,
        homepage=document.get("homepage", ""),
        namespace=definition.namespace,
        chart=definition.source,
        manual_sync=definition.manual_sync,
        notes=document.get("notes", "").strip(),
        fields=fields,
        template=template,
    )


def _validate_fields(fields: tuple[Field, ...], source: str) -> None:
    for field in fields:
        if field.default is not None:
            field.convert(field.default)
    for first, second in combinations(sorted(field.path for field in fields), 2):
        if f"{second}.".startswith(f"{first}."):
            raise CatalogError(f"fields: {first} and {second} set the same value", subject=source)


def _set_value(values: dict[str, Any], path: str, value: FieldValue) -> None:
    """Set a value by its dotted path. A parent that is not a map is replaced, as when Helm merges values files."""
    *parents, key = path.split(".")
    for parent in parents:
        if not isinstance(values.get(parent), dict):
            values[parent] = {}
        values = values[parent]
    values[key] = value
