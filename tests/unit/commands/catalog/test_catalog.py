"""Load catalog entries, build definitions from them, and format them."""

from __future__ import annotations

import json
import shlex
from pathlib import Path
from typing import Any

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import parse_definition
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog import loader
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.entry import CatalogEntry, parse_entry
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.loader import load_catalog
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.report import format_entry
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.catalog.schema import ENTRY_SCHEMA
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CatalogError, OptionError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import dump_yaml

ROOT = Path(__file__).parents[4]
HELM = {"repo": "https://charts.example.com", "chart": "web", "version": "1.0.0"}
FIELDS: list[dict[str, Any]] = [
    {"path": "ingress.host", "label": "Host", "type": "string", "required": True},
    {"path": "replicas", "label": "Replicas", "type": "number", "default": 2},
    {"path": "debug", "label": "Debug", "type": "boolean"},
]


def entry_text(**changes: Any) -> str:
    document = {"id": "web", "title": "Web", "category": "apps", "description": "A site.", "namespace": "sites"}
    return dump_yaml(document | {"helm": HELM, "fields": FIELDS} | changes)


def make_entry(**changes: Any) -> CatalogEntry:
    return parse_entry(entry_text(**changes), "web.yaml")


def test_builds_complete_definition_in_readable_order() -> None:
    entry = make_entry(wait=900, manualSync=True, values={"ingress": {"enabled": True}, "replicas": 1})

    definition = entry.build_definition("shop", {"ingress.host": "shop.example.com"})

    assert list(definition.items()) == [
        ("name", "shop"),
        ("title", "Web"),
        ("category", "apps"),
        ("description", "A site."),
        ("namespace", "sites"),
        ("createNamespace", True),
        ("helm", HELM),
        ("values", {"ingress": {"enabled": True, "host": "shop.example.com"}, "replicas": 2}),
        ("prune", True),
        ("manualSync", True),
        ("wait", 900),
    ]
    assert entry.values == {"ingress": {"enabled": True}, "replicas": 1}


def test_omits_empty_values() -> None:
    assert "values" not in make_entry(fields=[]).build_definition("web", {})


@pytest.mark.parametrize(
    ("path", "given", "expected"),
    [
        ("replicas", "3", 3),
        ("replicas", "-0.5", -0.5),
        ("replicas", 0, 0),
        ("replicas", "", 2),
        ("replicas", None, 2),
        ("debug", "false", False),
        ("debug", "Yes", True),
        ("debug", False, False),
        ("debug", "", None),
    ],
)
def test_converts_field_values(path: str, given: Any, expected: Any) -> None:
    value = make_entry().build_definition("web", {"ingress.host": "a", path: given})["values"].get(path)
    assert (value, type(value)) == (expected, type(expected))


@pytest.mark.parametrize(
    ("path", "given"),
    [
        ("replicas", "hunter2"),
        ("replicas", True),
        ("debug", "hunter2"),
        ("debug", 1),
        ("ingress.host", 1.10),
        ("ingress.host", ["hunter2"]),
        ("ingress.host", ""),
        ("unknown", "hunter2"),
    ],
)
def test_rejects_invalid_field_without_its_value(path: str, given: Any) -> None:
    with pytest.raises(OptionError, match=f"^catalog entry web: {path}: ") as raised:
        make_entry().build_definition("web", {"ingress.host": "a", path: given})
    assert "hunter2" not in str(raised.value)


def test_suggests_similar_field_and_entry() -> None:
    with pytest.raises(OptionError, match=r"mean ingress\.host\?"):
        make_entry().build_definition("web", {"ingres.host": "a"})
    with pytest.raises(OptionError, match=r"mean longhorn\?"):
        load_catalog([]).get("longhon")


@pytest.mark.parametrize(
    ("text", "location"),
    [
        ("- a", "expected a map"),
        ("id: [", "invalid YAML"),
        (entry_text(note="a"), "note: "),
        (entry_text(id="Web"), "id: "),
        (entry_text(helm=HELM | {"version": "^1"}), "helm.version: "),
        (entry_text(helm=HELM | {"repo": "https://user:hunter2@example.com"}), "helm.repo: "),
        (entry_text(fields=[FIELDS[0] | {"type": "text"}]), "fields[0].type: "),
        (entry_text(fields=[FIELDS[0] | {"path": "a..b"}]), "fields[0].path: "),
        (entry_text(fields=[FIELDS[1] | {"default": "hunter2"}]), "replicas: "),
        (entry_text(fields=[FIELDS[0], FIELDS[0]]), "fields: "),
        (entry_text(fields=[FIELDS[0], FIELDS[0] | {"path": "ingress"}]), "fields: "),
    ],
    ids=lambda value: value if len(value) < 20 else "",
)
def test_invalid_entry_names_file_and_field(text: str, location: str) -> None:
    with pytest.raises(CatalogError, match=r"^web\.yaml") as raised:
        parse_entry(text, "web.yaml")
    assert raised.value.message.startswith(location)
    assert "hunter2" not in str(raised.value)


def test_built_in_entries_build_valid_definitions() -> None:
    entries = load_catalog([]).entries
    assert list(entries) == sorted(path.stem for path in (ROOT / "catalog").iterdir())
    for entry in entries.values():
        definition = entry.build_definition(entry.id, {field.path: field.example for field in entry.fields})
        assert parse_definition(dump_yaml(definition), entry.id).source == entry.chart
        assert entry.chart.repo.startswith("https://")


def test_user_entries_extend_and_replace_built_in_entries(tmp_path: Path) -> None:
    (tmp_path / "web.yaml").write_text(entry_text())
    (tmp_path / "storage.yml").write_text(entry_text(id="longhorn"))
    (tmp_path / "README.md").write_text("Not an entry.")

    catalog = load_catalog([str(tmp_path)])

    assert [catalog.get(name).title for name in ("web", "longhorn", "traefik")] == ["Web", "Web", "Traefik"]


def test_rejects_duplicate_id_in_one_directory(tmp_path: Path) -> None:
    for name in ("a.yaml", "b.yaml"):
        (tmp_path / name).write_text(entry_text())
    with pytest.raises(CatalogError, match=r"b\.yaml"):
        load_catalog([str(tmp_path)])


def test_missing_directory_is_not_treated_as_empty(tmp_path: Path) -> None:
    with pytest.raises(CatalogError, match="missing"):
        load_catalog([str(tmp_path / "missing")])


def test_module_without_data_files_reports_how_to_run_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(loader, "BUILT_IN_DIRECTORY", tmp_path / "payload.zip/catalog")
    with pytest.raises(CatalogError, match="delegate_to"):
        load_catalog([])


def test_install_command_includes_directories_and_required_fields() -> None:
    arguments = shlex.split(format_entry(make_entry(), ["my catalog"])[-1])

    assert "addon_entry=web" in arguments
    assert [json.loads(argument) for argument in arguments if argument.startswith("{")] == [
        {"addon_catalog_dirs": ["my catalog"]},
        {"addon_fields": {"ingress.host": "VALUE"}},
    ]


def test_published_schema_matches_code() -> None:
    published = json.loads((ROOT / "docs/catalog-entry.schema.json").read_text())
    jsonschema.Draft202012Validator.check_schema(published)
    assert published == ENTRY_SCHEMA, "write json.dumps(ENTRY_SCHEMA, indent=2) to the file"
