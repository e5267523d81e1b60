"""Format catalog entries for the terminal and for task results."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from typing import Any

from ...common.text import format_table
from ...k8s.manifest.yaml import dump_yaml
from .entry import CatalogEntry, Field, FieldValue


def format_entries(entries: Iterable[CatalogEntry]) -> list[str]:
    """Format a table with one row per entry."""
    rows = [(entry.id, entry.category, entry.chart.version, entry.description.strip()) for entry in entries]
    return [
        *format_table([("entry", "category", "version", "description"), *rows]),
        "",
        "To show an entry, add -e addon_entry=ENTRY.",
        "The rendimiento.addons.install playbook installs an entry, any other Helm chart, or a git directory.",
    ]


def format_entry(entry: CatalogEntry, directories: Sequence[str]) -> list[str]:
    """Format the details of an entry. The install command includes `directories`, the user's catalog directories."""
    properties = {
        "Homepage:": entry.homepage,
        "Category:": entry.category,
        "Chart:": f"{entry.chart.chart} {entry.chart.version} from {entry.chart.repo}",
        "Namespace:": entry.namespace,
        "Sync:": "changes wait for approval (manualSync)" if entry.manual_sync else "automatic",
    }
    lines = [f"{entry.title}: {entry.description.strip()}", ""]
    lines += format_table([(name, value) for name, value in properties.items() if value])
    sections = {
        "Fields (set them in addon_fields):": [line for field in entry.fields for line in _format_field(field)],
        "Starting values:": dump_yaml(entry.values).splitlines() if entry.values else [],
        "Notes:": entry.notes.splitlines(),
        "Install:": [_format_install_command(entry, directories)],
    }
    for title, section in sections.items():
        if section:
            lines += ["", title, *(f"  {line}" for line in section)]
    return lines


def serialize_entry(entry: CatalogEntry) -> dict[str, Any]:
    """Convert an entry to the format of the module's `entries` return value."""
    return {
        "id": entry.id,
        "homepage": entry.homepage,
        "notes": entry.notes,
        "fields": [asdict(field) | {"type": field.type.value} for field in entry.fields],
        "definition": entry.template,
    }


def _format_field(field: Field) -> list[str]:
    details = [field.type.value]
    if field.default is not None:
        details.append(f"default: {_format_value(field.default)}")
    elif field.required:
        details.append("required")
    if field.example is not None:
        details.append(f"example: {_format_value(field.example)}")
    return [f"{field.path} ({', '.join(details)})", f"  {field.label}. {field.help}".rstrip()]


def _format_value(value: FieldValue) -> str:
    return value if isinstance(value, str) else json.dumps(value)


def _format_install_command(entry: CatalogEntry, directories: Sequence[str]) -> str:
    variables = ["addon_repo=REPOSITORY", f"addon_entry={entry.id}"]
    # Only the JSON form of -e accepts maps and lists.
    structured = {
        "addon_catalog_dirs": list(directories),
        "addon_fields": {field.path: "VALUE" for field in entry.fields if field.required and field.default is None},
    }
    variables += [json.dumps({name: value}) for name, value in structured.items() if value]
    options = " ".join(f"-e {shlex.quote(variable)}" for variable in variables)
    return f"ansible-playbook rendimiento.addons.install {options}"
