"""Parse add-on definitions: accepted fields, defaults and validation errors."""

from __future__ import annotations

from typing import Any

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import (
    AddonDefinition,
    ChartSource,
    GitSource,
    extract_addon_name,
    parse_definition,
    sort_by_dependencies,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition_schema import DEFINITION_SCHEMA
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DefinitionError

LONGHORN = """\
name: longhorn
title: Longhorn
category: storage
namespace: longhorn-system
createNamespace: true
helm:
  repo: https://charts.longhorn.io/
  chart: longhorn
  version: v1.10.2
releaseName: longhorn        # keep a migrated release's name
values:
  preUpgradeChecker:
    jobEnabled: false
adopt: true
manualSync: true
prune: false
"""
UMAMI = "name: umami\nnamespace: umami\ngit:\n  path: umami\nadopt: true\nprune: true\n"
GIT = "name: web\nnamespace: web\ngit: {path: web}\n"
HELM = "name: web\nnamespace: web\nhelm: {repo: https://x.test, chart: web, version: 1.0.0"


def test_parses_helm_definition() -> None:
    definition = parse_definition(LONGHORN, "addons/longhorn.yaml")
    assert definition.source == ChartSource("https://charts.longhorn.io/", "longhorn", "v1.10.2")
    assert definition.values == {"preUpgradeChecker": {"jobEnabled": False}}
    assert (definition.create_namespace, definition.adopt, definition.manual_sync) == (True, True, True)
    assert "name" not in definition.to_spec()
    assert definition.to_spec()["releaseName"] == "longhorn"


def test_omitted_fields_get_defaults() -> None:
    definition = parse_definition(UMAMI, "addons/umami.yaml")
    assert definition == AddonDefinition(
        name="umami", title="umami", category="", description="", namespace="umami", source=GitSource("umami"),
        create_namespace=False, adopt=True, allow_adopt_changes=False, release_name="umami", values={}, values_from=(),
        depends_on=(), patches=(), ignore=(), mask=(), prune=True, manual_sync=False, suspend=False, skip_hooks=False,
        hook_timeout=600, wait=300, max_delete=None, ready=(),
        raw_spec={"namespace": "umami", "git": {"path": "umami"}, "adopt": True, "prune": True},
    )  # fmt: skip


@pytest.mark.parametrize("text", [LONGHORN, UMAMI, HELM + ", valuesFiles: [a.yaml]}\nmaxDelete: 0\nvalues: {a: [1]}"])
def test_definition_round_trips_through_json_and_spec(text: str) -> None:
    definition = parse_definition(text, "x")
    assert AddonDefinition.from_json(definition.to_json()) == definition
    assert AddonDefinition.from_spec(definition.name, {**definition.to_spec(), "syncRequest": 3}) == definition


def test_spec_is_a_copy_and_repr_omits_values() -> None:
    definition = parse_definition(GIT + "values: {password: hunter2}", "x")
    definition.to_spec()["values"]["password"] = "changed"
    assert definition.to_spec()["values"]["password"] == "hunter2"
    assert "hunter2" not in repr(definition)


def test_invalid_addon_resource_error_names_the_addon() -> None:
    with pytest.raises(DefinitionError) as caught:
        AddonDefinition.from_spec("web", {"namespace": "web"})
    assert str(caught.value) == "add-on web: spec of the Addon resource: helm, git: specify exactly one source"


@pytest.mark.parametrize(
    "fields",
    [
        "values:\ntitle:\n",
        "wait: 0\nhookTimeout: 1\nmaxDelete: 0\n",
        "dependsOn: [a, b]\n",
        "valuesFrom: [{secret: web, key: a.yaml, optional: true}, {configMap: web.values}]\n",
        "patches: [{path: patches/a.yaml}, {patch: 'x', target: {kind: Deployment, name: 'web-.*'}}]\n",
        "ignore: [{pointers: [/spec/replicas, /metadata/annotations/a.io~1b], group: apps, kind: Deployment}]\n",
        "mask: [{pointers: [/metadata/name]}]\n",
        "ready: [{kind: A, condition: Up}, {kind: B, jsonPath: '{.a}', value: x}, {group: '', kind: C, wait: false}]\n",
        "values: {anything: [1, {a: null}], 'Any Key': yes}\n",
    ],
)
def test_accepts_valid_optional_fields(fields: str) -> None:
    assert parse_definition(GIT + fields, "x").name == "web"


@pytest.mark.parametrize(
    "source",
    [
        "helm: {repo: 'oci://ghcr.io/x/charts', chart: web, version: 1.0.0-rc.1+build}",
        "helm: {repo: 'http://127.0.0.1:8080/charts', chart: web, version: 1.2.3}",
        "helm: {repo: 'http://localhost', chart: web, version: 1.2.3, valuesFiles: [values/web.yaml]}",
        "git: {path: .}",
        "git: {path: deploy, repo: 'https://github.com/x/y.git', revision: v1.0}",
        "git: {path: deploy, repo: 'git@github.com:x/y.git', revision: feature/a}",
        "git: {path: deploy, repo: 'ssh://git@host:22/x.git'}",
        "git: {path: deploy, repo: /srv/git/x}",
        "git: {path: deploy, repo: 'file:///srv/git/x'}",
        "git: {path: a/b..c/.d, revision: other-branch}",
    ],
)
def test_accepts_valid_sources(source: str) -> None:
    assert parse_definition(f"name: web\nnamespace: web\n{source}", "x").name == "web"


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (GIT + "prunee: true", "x: prunee: unknown field. Did you mean prune?"),
        (GIT + "Prune: true", "x: Prune: unknown field. Did you mean prune?"),
        (GIT + "create_namespace: true", "x: create_namespace: unknown field. Did you mean createNamespace?"),
        (GIT + "zzz: true", "x: zzz: unknown field"),
        (GIT + "wait: soon", "x: wait: expected an integer (seconds), got a string"),
        (GIT + "wait: true", "x: wait: expected an integer (seconds), got true"),
        (GIT + "wait: 1.5", "x: wait: expected an integer (seconds), got a number"),
        (GIT + "hookTimeout: -1", "x: hookTimeout: must not be negative"),
        (GIT + "maxDelete: 1e10", "x: maxDelete: must be at most 2147483647"),
        (GIT + "maxDelete: []", "x: maxDelete: expected an integer, got a list"),
        (GIT + "prune: 'true'", "x: prune: expected true or false, got a string"),
        (GIT + "values: hunter2", "x: values: expected a map, got a string"),
        (GIT + "dependsOn: db", "x: dependsOn: expected a list, got a string"),
        (GIT + "dependsOn: [db, web]", "x: dependsOn[1]: an add-on cannot depend on itself"),
        (GIT + "dependsOn: [db, db]", "x: dependsOn[1]: duplicate dependency db"),
        (GIT + "dependsOn: [Db]",
         "x: dependsOn[0]: Db is not a valid add-on name (lowercase letters, digits and -)"),
        (GIT + "valuesFrom: [{secret: a, configMap: b}]",
         "x: valuesFrom[0]: specify exactly one of the fields secret and configMap"),
        (GIT + "valuesFrom: [{secret: hunter2!}]", "x: valuesFrom[0].secret: invalid value"),
        (GIT + "patches: [{target: {kind: A}}]", "x: patches[0]: specify exactly one of the fields patch and path"),
        (GIT + "patches: [{path: ../a}]", "x: patches[0].path: must not contain a .. segment"),
        (GIT + "patches: [{patch: {a: 1}}]", "x: patches[0].patch: expected a string, got a map"),
        (GIT + "ignore: [{pointers: [spec.replicas]}]",
         "x: ignore[0].pointers[0]: expected a JSON pointer such as /spec/replicas"),
        (GIT + "ignore: [{pointers: ['']}]",
         "x: ignore[0].pointers[0]: expected a JSON pointer such as /spec/replicas"),
        (GIT + "ignore: [{pointers: [/a]}, {pointers: [/spec, /metadata/name]}]",
         "x: ignore[1].pointers[1]: /metadata/name cannot be ignored because it identifies the object"),
        (GIT + "ignore: [{pointers: [/metadata/labels/rendimiento.ai~1addon]}]",
         "x: ignore[0].pointers[0]: /metadata/labels/rendimiento.ai~1addon cannot be ignored because the prefix"
         " rendimiento.ai/ is reserved"),
        (GIT + f"ignore: [{{pointers: [/status/{'a' * 99}]}}]",
         "x: ignore[0].pointers[0]: the value does not need to be ignored because status is never applied"),
        (GIT + "ignore: [{kind: A}]", "x: ignore[0].pointers: required field is missing"),
        (GIT + "ready: [{kind: A}]", "x: ready[0]: specify exactly one of the fields condition, jsonPath and wait"),
        (GIT + "ready: [{kind: A, wait: true}]", "x: ready[0].wait: must be false"),
        (GIT + "ready: [{kind: A, jsonPath: '{.status.*}'}]",
         "x: ready[0].jsonPath: {.status.*} is not a valid JSONPath: unsupported syntax at \".*\". "
         "Select a single field using names, [0], ['a.b/c'] or [?(@.type==\"Ready\")]."),
        (GIT + "ready: [{kind: Secret, jsonPath: '{.data.a}'}]",
         "x: ready[0].kind: readiness rules cannot read Secrets"),
        (GIT + "ready: [{kind: A, condition: B, value: c}]", "x: ready[0].value: requires jsonPath"),
        (GIT + "releaseName: Web",
         "x: releaseName: Web is not a valid release name (lowercase letters, digits, - and .)"),
        (GIT + f"releaseName: {'a' * 54}", "x: releaseName: must be at most 53 characters"),
        (GIT + HELM[len("name: web\nnamespace: web\n"):] + "}", "x: helm, git: specify exactly one source"),
        ("name: web\nnamespace: web", "x: helm, git: specify exactly one source"),
        ("name: web\ngit: {path: a}", "x: namespace: required field is missing"),
        ("name: Web\nnamespace: web\ngit: {path: a}",
         "x: name: Web is not a valid DNS label (lowercase letters, digits and -)"),
        ("name: 'web\n\n'\nnamespace: web\ngit: {path: a}",
         "x: name: the value is not a valid DNS label (lowercase letters, digits and -)"),
        (f"name: {'a' * 64}\nnamespace: web\ngit: {{path: a}}", "x: name: must be at most 63 characters"),
        (f"name: {'a' * 54}\n{HELM[10:]}}}",
         'x: releaseName: required because "name" is longer than 53 characters'),
        ("name: 1\nnamespace: web\ngit: {path: a}", "x: name: expected a string, got an integer. Quote the value."),
        ("name: web\nnamespace: web\ngit: {path: a, rev: b}", "x: git.rev: unknown field"),
        ("name: web\nnamespace: web\ngit: {path: /a}",
         "x: git.path: must be a path relative to the repository"),
        ("name: web\nnamespace: web\ngit: {path: a/../../b}", "x: git.path: must not contain a .. segment"),
        ("name: web\nnamespace: web\ngit: {path: 'a\\b'}",
         "x: git.path: must not contain a backslash or control characters. Separate directories with /."),
        ("name: web\nnamespace: web\ngit: {path: ''}", "x: git.path: must not be empty"),
        ("name: web\nnamespace: web\ngit: {path: a, revision: --upload-pack=x}",
         "x: git.revision: expected a branch, tag or commit"),
        ("name: web\nnamespace: web\ngit: {path: a, repo: '--upload-pack=x'}",
         "x: git.repo: invalid git repository URL"),
        ("name: web\nnamespace: web\ngit: {path: a, repo: 'ext::sh'}",
         "x: git.repo: invalid git repository URL"),
        ("name: web\nnamespace: web\ngit: {path: a, repo: 'https://hunter2@x.test/y'}",
         "x: git.repo: the URL must not contain credentials. Remove the credentials from the URL and the git history."),
        (HELM.replace("https://x.test", "https://me:hunter2@x.test") + "}",
         "x: helm.repo: the URL must not contain credentials. "
         "Remove the credentials from the URL and the git history."),
        (HELM.replace("https://x.test", "http://x.test") + "}", "x: helm.repo: expected an https:// or oci:// URL"),
        (HELM.replace("https://x.test", "'https://[x'") + "}", "x: helm.repo: expected an https:// or oci:// URL"),
        (HELM.replace("https://x.test", "charts") + "}", "x: helm.repo: expected an https:// or oci:// URL"),
        (HELM.replace("1.0.0", "1.10") + "}", "x: helm.version: expected a string, got a number. Quote the value."),
        (HELM.replace("1.0.0", "^1.0") + "}", "x: helm.version: ^1.0 is not an exact version"),
        (HELM.replace("chart: web", "chart: --x") + "}", "x: helm.chart: --x is not a valid chart name"),
        (HELM + ", valuesFiles: [ok.yaml, ../x]}", "x: helm.valuesFiles[1]: must not contain a .. segment"),
        ("name: web\nnamespace: web\nhelm: {chart: a}",
         "x: helm.repo: required field is missing; helm.version: required field is missing"),
        (GIT + "prunee: true\nwait: soon",
         "x: prunee: unknown field (did you mean prune?); wait: expected an integer (seconds), got a string"),
        ("- a", "x: expected a map, got a list"),
    ],
)  # fmt: skip
def test_invalid_definition_error_names_field_and_problem(text: str, message: str) -> None:
    with pytest.raises(DefinitionError) as caught:
        parse_definition(text, "x")
    assert str(caught.value) == message
    assert "hunter2" not in str(caught.value)


@pytest.mark.parametrize(
    ("text", "location"),
    [
        ("", "x"),
        (GIT + "---\n" + GIT, "x:5"),
        ("name: web\nname: other", "x:2"),
        ("name: web\nvalues: {{ x }}", "x:2"),
        ("name: web\n  namespace: web", "x:2"),
    ],
)
def test_yaml_error_keeps_its_location_message_and_hint(text: str, location: str) -> None:
    with pytest.raises(DefinitionError) as caught:
        parse_definition(text, "x")
    assert (caught.value.subject, str(caught.value)) == (location, str(caught.value.__cause__))


@pytest.mark.parametrize(
    "word", ["y", "n", "yes", "no", "on", "off", "true", "false", "null", "123", "1e3", "0x1f", "0755"]
)
@pytest.mark.case("trap-08")
def test_rejects_name_that_yaml_parses_as_non_string(word: str) -> None:
    """A chart writes `app.kubernetes.io/instance: y` unquoted, so the API server receives a boolean."""
    for field, text in (
        ("name", GIT.replace("name: web", f"name: '{word}'", 1)),
        ("releaseName", GIT + f"releaseName: '{word}'"),
    ):
        with pytest.raises(DefinitionError) as caught:
            parse_definition(text, "x")
        assert str(caught.value) == (f"x: {field}: YAML does not parse unquoted {word} as a string. Use another name.")


@pytest.mark.parametrize("word", ["yy", "node", "1-2", "12a", "1e3x", "e3", "2024-01-01", "null-1"])
def test_accepts_names_that_yaml_parses_as_strings(word: str) -> None:
    assert parse_definition(f"name: '{word}'\nnamespace: web\ngit: {{path: a}}\n", "x").release_name == word


@pytest.mark.parametrize(
    ("text", "name"),
    [
        (GIT + "prunee: true", "web"),
        ("name: web\n\tbroken", "web"),
        ("name: 'web' # the site\nname: other", "web"),
        ("<<<<<<< HEAD\r\nname: web\r\n=======\r\n", "web"),
        ('{"name": "web", "namespace": }', "web"),
        ('{\n  "name": "web",\n', "web"),
        ("values:\n  name: inner\n\tbroken\nname: web", "web"),
        ("name: Web", None),
        ("name: [web]", None),
        ("title: web", None),
        ("", None),
        (f"name: {'a' * 64}", None),
    ],
)
def test_extracts_addon_name_from_invalid_definition(text: str, name: str | None) -> None:
    assert extract_addon_name(text, "x") == name


def _definitions(edges: dict[str, list[str]]) -> dict[str, AddonDefinition]:
    return {
        name: AddonDefinition.from_json(
            {"name": name, "namespace": "n", "git": {"path": "p"}, "dependsOn": dependencies}
        )
        for name, dependencies in edges.items()
    }


@pytest.mark.parametrize(
    ("edges", "order", "errors"),
    [
        ({}, [], {}),
        ({"c": [], "b": [], "a": []}, ["a", "b", "c"], {}),
        ({"a": ["z"], "b": [], "z": []}, ["b", "z", "a"], {}),
        ({"a": ["z"], "b": [], "z": ["y"], "y": ["b"]}, ["b", "y", "z", "a"], {}),
        ({"a": ["existing"]}, ["a"], {}),
        ({"a": ["b"], "b": ["a"], "c": ["a"], "d": []}, ["c", "d"],
         {"a": "add-on a: dependsOn: dependency cycle: a -> b -> a",
          "b": "add-on b: dependsOn: dependency cycle: a -> b -> a"}),
        ({"b": ["c"], "c": ["a"], "a": ["b"]}, [],
         {name: f"add-on {name}: dependsOn: dependency cycle: a -> b -> c -> a" for name in "abc"}),
        ({"a": ["b"], "b": ["a"], "x": ["y"], "y": ["x"]}, [],
         {"a": "add-on a: dependsOn: dependency cycle: a -> b -> a",
          "b": "add-on b: dependsOn: dependency cycle: a -> b -> a",
          "x": "add-on x: dependsOn: dependency cycle: x -> y -> x",
          "y": "add-on y: dependsOn: dependency cycle: x -> y -> x"}),
        ({"web": ["databse"], "database": [], "site": ["web"]}, ["database", "site"],
         {"web": "add-on web: dependsOn: add-on databse does not exist. Did you mean database?"}),
    ],
)  # fmt: skip
def test_orders_addons_by_dependencies_and_reports_cycles(
    edges: dict[str, list[str]], order: list[str], errors: dict[str, str]
) -> None:
    names, actual = sort_by_dependencies(_definitions(edges), other_addons={"existing"})
    assert (names, {name: str(error) for name, error in actual.items()}) == (order, errors)


def test_unknown_dependency_is_allowed_without_list_of_known_addons() -> None:
    assert sort_by_dependencies(_definitions({"a": ["absent"]})) == (["a"], {})


def test_definition_schema_is_closed_and_documented() -> None:
    jsonschema.Draft202012Validator.check_schema(DEFINITION_SCHEMA)

    def walk(schema: dict[str, Any], path: str) -> None:
        if path:
            assert schema.get("title"), path
            assert schema.get("description"), path
        if schema["type"] == "object" and path != "values":
            assert schema["additionalProperties"] is False, path
            for name, inner in schema["properties"].items():
                walk(inner, f"{path}.{name}".removeprefix("."))
        if schema["type"] == "array" and schema["items"]["type"] == "object":
            walk(schema["items"], f"{path}[]")
        pattern = schema.get("pattern", "^$")
        assert (pattern[0], pattern[-1]) == ("^", "$"), path

    walk(DEFINITION_SCHEMA, "")
