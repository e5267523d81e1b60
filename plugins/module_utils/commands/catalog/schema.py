"""The JSON Schema of a catalog entry. `docs/catalog-entry.schema.json` is a copy for editors."""

from __future__ import annotations

from typing import Any

from ...addon.definition_schema import DEFINITION_SCHEMA

_DEFINITION = DEFINITION_SCHEMA["properties"]

DEFINITION_FIELDS = (
    "title", "category", "description", "namespace", "createNamespace", "helm", "releaseName", "values", "dependsOn",
    "prune", "manualSync", "skipHooks", "hookTimeout", "wait", "ready", "ignore", "mask", "patches",
)  # fmt: skip
"""The definition fields that an entry can set, in the order in which they are written to a definition file."""

_FIELD = {
    "type": "object",
    "description": "A Helm value that the user can set when installing the entry.",
    "required": ["path", "label", "type"],
    "additionalProperties": False,
    "properties": {
        "path": {
            "type": "string",
            "pattern": "^[^.\\s]+([.][^.\\s]+)*$",
            "description": "The dotted path of the Helm value, such as `volume.size`.",
        },
        "label": {"type": "string", "minLength": 1, "description": "The display name."},
        "type": {"enum": ["string", "number", "boolean"], "description": "The type of the value."},
        "default": {"description": "The value to use if the user gives none. If omitted, the chart's default applies."},
        "example": {"description": "A typical value that differs from the default."},
        "required": {"type": "boolean", "default": False, "description": "The user must give a value."},
        "help": {"type": "string", "description": "An explanation of the field."},
    },
}

ENTRY_SCHEMA: dict[str, Any] = {
    "$schema": DEFINITION_SCHEMA["$schema"],
    "title": "Catalog entry",
    "description": "A template for the definition of an add-on that uses a Helm chart.",
    "type": "object",
    "required": ["id", "title", "category", "description", "namespace", "helm"],
    "additionalProperties": False,
    "properties": {
        "id": {**_DEFINITION["name"], "title": "ID", "description": "The entry's ID, and the default add-on name."},
        "homepage": {"type": "string", "title": "Homepage", "description": "The URL of the software's documentation."},
        "notes": {"type": "string", "title": "Notes", "description": "Information to read before installing."},
        "fields": {"type": "array", "items": _FIELD, "title": "Fields", "description": "The most important values."},
        **{name: _DEFINITION[name] for name in DEFINITION_FIELDS},
        "title": {**_DEFINITION["title"], "description": "The display name."},
        "values": {**_DEFINITION["values"], "description": "The starting Helm values. The fields override them."},
        "createNamespace": {**_DEFINITION["createNamespace"], "default": True},
        "prune": {**_DEFINITION["prune"], "default": True},
    },
}
