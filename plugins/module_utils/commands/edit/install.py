"""Add the definition file of a new add-on."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any

from ...addon.definition import ChartSource, parse_definition
from ...common.errors import DefinitionError, OptionError
from ...common.reasons import Code
from ...common.text import format_list
from ..catalog.loader import load_catalog
from .change import Change, Definitions
from .fields import FieldEdits, Fields, list_changed_fields
from .update import set_version
from .yaml_text import format_yaml


@dataclass(frozen=True, slots=True)
class InstallRequest:
    """The user's choices for a new add-on. Exactly one of `entry`, `chart` and `git_path` is the source.

    Attributes:
        entry_fields: The values of the catalog entry's fields, by dotted path.
        edits: The changes to apply on top of the generated definition.
    """

    name: str = ""
    namespace: str = ""
    version: str = ""
    entry: str = ""
    entry_fields: Mapping[str, Any] = field(default_factory=dict)
    catalog_dirs: Sequence[str] = ()
    chart: str = ""
    chart_repo: str = ""
    git_path: str = ""
    git_repo: str = ""
    edits: FieldEdits = field(default_factory=FieldEdits)


def build_definition(request: InstallRequest) -> tuple[Fields, str]:
    """Return the definition of a new add-on, and the notes of its catalog entry.

    Raises:
        AddonError: The source is missing, incomplete or ambiguous, or the catalog rejects the entry or its fields.
    """
    _check_source(request)
    if request.entry:
        entry = load_catalog(request.catalog_dirs).get(request.entry)
        fields, notes = entry.build_definition(request.name or entry.id, request.entry_fields), entry.notes
    else:
        name = request.name or request.chart or PurePosixPath(request.git_path).name
        fields, notes = (
            {"name": name, "namespace": name, "createNamespace": True, **_build_source(request), "prune": True},
            "",
        )
    if request.namespace:
        fields["namespace"] = request.namespace
    return request.edits.apply(set_version(fields, request.version)), notes


def plan_install(fields: Fields, definitions: Definitions) -> Change | None:
    """Return the new file, or None if the add-on already has exactly this definition.

    Raises:
        DefinitionError: The definition is invalid, or its name or file name is taken.
    """
    text = format_yaml(fields)
    definition = parse_definition(text, "the new definition")
    name, entry = definition.name, definitions.create_entry(f"{definition.name}.yaml")
    if existing := definitions.find(name):
        if changed := list_changed_fields(definitions.read_fields(existing), fields):
            raise DefinitionError(
                f"already exists with a different {format_list(changed, 5)}",
                addon=name,
                subject=existing.path,
                hint="change it with the rendimiento.addons.edit playbook, or choose another addon_name",
                code=Code.ADDON_EXISTS,
            )
        return None
    if any(other.path == entry.path for other in definitions.entries):
        hint = "rename the file, or choose another addon_name"
        raise DefinitionError(
            "the file already exists for another add-on", subject=entry.path, hint=hint, code=Code.ADDON_EXISTS
        )
    source = definition.source
    version = source.version if isinstance(source, ChartSource) else source.revision
    return Change(entry, None, text, f"Install {name} {version or ''}".rstrip())


def _check_source(request: InstallRequest) -> None:
    sources = (request.entry, request.chart or request.chart_repo, request.git_path or request.git_repo)
    if sum(map(bool, sources)) != 1:
        raise OptionError("specify exactly one source", hint="set addon_entry, addon_chart or addon_git_path")
    if request.entry_fields and not request.entry:
        raise OptionError("addon_fields requires addon_entry", hint="set the values in addon_chart_values instead")
    if (request.chart or request.chart_repo) and not (request.chart and request.chart_repo and request.version):
        raise OptionError("the chart is incomplete", hint="set addon_chart, addon_chart_repo and addon_version")
    if request.git_repo and not request.git_path:
        raise OptionError("addon_git_repo requires addon_git_path", hint='use "." for the top-level directory')


def _build_source(request: InstallRequest) -> Fields:
    if request.chart:
        return {"helm": {"repo": request.chart_repo, "chart": request.chart}}
    return {"git": {**({"repo": request.git_repo} if request.git_repo else {}), "path": request.git_path}}
