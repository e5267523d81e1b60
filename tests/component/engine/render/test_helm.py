"""Tests for rendering charts from git directories and chart repositories."""

from __future__ import annotations

import base64
import json
import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.helm import HelmRenderer
from tests.component.engine.render_harness import CLUSTER, RenderHarness
from tests.component.engine.small_charts import CRD, chart_files, get_printed, print_template, render_chart
from tests.component.time_limits import expire_when
from tests.support.chart_repository import ChartRepository, InjectedResponse

VALUES = """
apiVersion: v1
kind: ConfigMap
metadata: {name: values}
data: {{ .Values | toJson | quote }}
"""


@pytest.mark.parametrize(
    ("source", "accepted"),
    [
        ({"helm": {"repo": "https://x.io", "chart": "c", "version": "1"}}, True),
        ({"git": {"path": "c"}}, True),
        ({"git": {"path": "./c/"}}, True),
        ({"git": {"path": "c/templates"}}, False),
        ({"git": {"path": "."}}, False),
        ({"git": {"path": "nowhere"}}, False),
    ],
)
def test_accepts_chart_repository_or_directory_with_chart_yaml(
    harness: RenderHarness, source: dict[str, Any], accepted: bool
) -> None:
    harness.repository.commit(chart_files({"templates/a.yaml": print_template("1")}))
    assert HelmRenderer().can_render(harness.request(**source)) is accepted


def test_renders_chart_at_repository_root(harness: RenderHarness) -> None:
    harness.repository.commit(chart_files({"templates/a.yaml": print_template(".Chart.Name")}, directory="."))
    assert HelmRenderer().can_render(harness.request(git={"path": "."}))
    assert get_printed(render_chart(harness, git={"path": "."})) == {"shown": "c"}


def test_templates_see_release_capabilities_files_and_values(harness: RenderHarness) -> None:
    expected = {
        ".Release.Name": "web",
        ".Release.Namespace": "w",
        ".Release.IsInstall": "true",
        ".Capabilities.KubeVersion": "v1.37.2",
        '.Capabilities.APIVersions.Has "apps/v1/Deployment"': "true",
        '.Capabilities.APIVersions.Has "v1/Secret"': "false",
        '.Files.Get "data.txt"': "data",
        'tpl "{{ .Values.own }}" .': "1",
    }
    names = {f"c{index}": expression for index, expression in enumerate(expected)}
    templates = {f"templates/{name}.yaml": print_template(expression, name) for name, expression in names.items()}
    result = render_chart(harness, chart_files({**templates, "data.txt": "data", "values.yaml": "own: 1"}))
    assert {names[name]: value for name, value in get_printed(result).items()} == expected


def test_values_override_values_files_in_order_and_leave_no_temporary_files(harness: RenderHarness) -> None:
    files = chart_files(
        {"templates/a.yaml": VALUES, "values.yaml": "a: chart\nb: chart\nc: chart\nd: chart\ngone: chart"}
    )
    files |= {"one.yaml": "b: one\nc: one\nd: one", "deep/two.yml": "c: two\nd: two\n", "empty.yaml": "# nothing\n"}
    values = {"d": "definition", "e": "{{ data }}", "gone": None, "1e3": "0644", "list": [1.5, "on", {"y": True}]}
    git = {"path": "c", "valuesFiles": ["one.yaml", "./deep/two.yml", "empty.yaml"]}
    (document,) = render_chart(harness, files, git=git, values=values).documents
    assert list(harness.work_dir.iterdir()) == []
    assert json.loads(document.manifest["data"]) == {
        "a": "chart",
        "b": "one",
        "c": "two",
        "d": "definition",
        "e": "{{ data }}",
        "1e3": "0644",
        "list": [1.5, "on", {"y": True}],
    }


def test_objects_hooks_and_crds_name_their_source_file(harness: RenderHarness) -> None:
    hook = "apiVersion: v1\nkind: Pod\nmetadata: {name: h, annotations: {helm.sh/hook: 'post-install, test'}}\n"
    files = chart_files(
        {"templates/a.yaml": print_template("1", "a") + "---\n" + print_template("2", "b"), "templates/h.yaml": hook}
    )
    result = render_chart(harness, files | chart_files({"crds/things.yaml": CRD}))
    assert [(document.manifest["kind"], document.source) for document in result.documents] == [
        ("CustomResourceDefinition", "c/crds/things.yaml"),
        ("ConfigMap", "c/templates/a.yaml, document 1"),
        ("ConfigMap", "c/templates/a.yaml, document 2"),
        ("Pod", "c/templates/h.yaml"),
    ]


@pytest.mark.parametrize("place", ["crds/things.yaml", "templates/things.yaml"])
def test_own_crds_count_as_served(harness: RenderHarness, place: str) -> None:
    files = chart_files(
        {place: CRD, "templates/a.yaml": print_template('.Capabilities.APIVersions.Has "x.io/v1/Thing"')}
    )
    result = render_chart(harness, files)
    assert get_printed(result) == {"shown": "true"}
    assert result.capability_usage.provided_api_versions == ("x.io/v1", "x.io/v1/Thing")
    assert harness.commands.count("helm template") == 2
    # Once the CRDs are installed, one render gives the same result.
    later = render_chart(harness, cluster=CLUSTER.with_api_versions(result.capability_usage.provided_api_versions))
    assert later == result
    assert harness.commands.count("helm template") == 3
    assert result.capability_usage.evaluate(CLUSTER) == result.capability_usage.evaluate(
        CLUSTER.with_api_versions(result.capability_usage.provided_api_versions)
    )


def test_keeps_crd_that_chart_renders_only_when_missing(harness: RenderHarness) -> None:
    guarded = '{{ if not (.Capabilities.APIVersions.Has "x.io/v1/Thing") }}' + CRD + "{{ end }}"
    result = render_chart(
        harness, chart_files({"templates/crd.yaml": guarded, "templates/a.yaml": print_template("1")})
    )
    assert [document.manifest["kind"] for document in result.documents] == ["ConfigMap", "CustomResourceDefinition"]
    # As with Helm, the render differs once the CRD exists.
    assert result.capability_usage.evaluate(CLUSTER) != result.capability_usage.evaluate(
        CLUSTER.with_api_versions(["x.io/v1/Thing"])
    )


def test_crd_hook_does_not_count_as_served(harness: RenderHarness) -> None:
    hook = json.loads(CRD)
    hook["metadata"]["annotations"] = {"helm.sh/hook": "pre-install"}
    check = print_template('.Capabilities.APIVersions.Has "x.io/v1/Thing"')
    result = render_chart(harness, chart_files({"templates/crd.yaml": json.dumps(hook), "templates/a.yaml": check}))
    assert (get_printed(result), result.capability_usage.provided_api_versions) == ({"shown": "false"}, ())


def test_renders_once_when_chart_does_not_check_own_crds(harness: RenderHarness) -> None:
    render_chart(harness, chart_files({"crds/things.yaml": CRD, "templates/a.yaml": print_template("1")}))
    assert harness.commands.count("helm template") == 1


@pytest.mark.case("trap-01")
def test_renders_twice_to_detect_generated_values(harness: RenderHarness) -> None:
    files = chart_files(
        {"templates/a.yaml": print_template("randAlphaNum 16"), "templates/b.yaml": print_template("1", "b")}
    )
    result = render_chart(harness, files)
    assert [document.source for document in result.second_render] == ["c/templates/a.yaml", "c/templates/b.yaml"]
    first, second = ({item.manifest["metadata"]["name"]: item.manifest for item in render} for render in
                     (result.documents, result.second_render))  # fmt: skip
    assert (first["shown"] != second["shown"], first["b"] == second["b"]) == (True, True)
    assert harness.commands.count("helm template") == 2


def test_timestamp_is_detected_as_generated_value(harness: RenderHarness) -> None:
    """Two renders within one second would be equal, although the next run would differ."""
    files = chart_files(
        {"templates/a.yaml": print_template("now | unixEpoch"), "templates/b.yaml": print_template("1", "b")}
    )
    assert render_chart(harness, files).second_render


def test_overridden_random_default_is_not_generated_value(harness: RenderHarness) -> None:
    files = chart_files({"templates/a.yaml": print_template(".Values.password | default (randAlphaNum 16)")})
    assert render_chart(harness, files, values={"password": "given"}).second_render == []


@pytest.mark.parametrize("namespace", ["y", "no", "123", "1e3"])
@pytest.mark.case("trap-08")
def test_rejects_namespace_that_yaml_does_not_parse_as_string(harness: RenderHarness, namespace: str) -> None:
    harness.repository.commit(chart_files({"templates/a.yaml": print_template("1")}))
    with pytest.raises(RenderError) as caught:
        render_chart(harness, namespace=namespace)
    assert (caught.value.field, namespace in caught.value.message) == ("namespace", True)


def inputs(harness: RenderHarness, **fields: Any) -> Any:
    return HelmRenderer().prepare(harness.request(**{"git": {"path": "c"}, **fields})).inputs


def test_chart_inputs_change_only_with_what_affects_render(harness: RenderHarness) -> None:
    harness.repository.commit(chart_files({"templates/a.yaml": print_template("1")}) | {"v.yaml": "a: 1"})
    git = {"path": "c", "valuesFiles": ["v.yaml"]}
    first = inputs(harness, git=git)
    harness.repository.commit({"README.md": "unrelated"})
    assert inputs(harness, git=git, title="Web", wait=5, cluster=CLUSTER.with_api_versions(["x/v1"])) == first
    others: list[dict[str, Any]] = [
        {"values": {"a": 1}},
        {"releaseName": "other"},
        {"namespace": "other"},
        {"cluster": replace(CLUSTER, kube_version="v1.36.0")},
        {"git": {"path": "c"}},
    ]
    seen = [first, *(inputs(harness, **{"git": git, **other}) for other in others)]
    harness.repository.commit({"v.yaml": "a: 2"})
    seen.append(inputs(harness, git=git))
    harness.repository.commit({"c/templates/a.yaml": print_template("2")})
    seen.append(inputs(harness, git=git))
    assert len({json.dumps(item) for item in seen}) == len(seen)
    assert harness.commands == []


def test_preparing_charts_runs_helm_version_once(harness: RenderHarness, tmp_path: Path) -> None:
    harness.cache = CacheDirectory.open(str(tmp_path / "empty"))
    harness.repository.commit(chart_files({"templates/a.yaml": print_template("1")}))
    for _ in range(3):
        assert inputs(harness)["helm"].startswith("v")
    assert harness.commands == ["helm version"]


@pytest.mark.case("trap-09")
def test_follows_chart_symlinks_inside_repository(harness: RenderHarness) -> None:
    harness.repository.write(
        chart_files({"templates/a.yaml": print_template("1", "a")}) | {"shared/b.yaml": print_template("2", "b")}
    )
    (harness.repository.path / "c/templates/b.yaml").symlink_to("../../shared/b.yaml")
    harness.repository.commit({})
    before = inputs(harness)
    assert get_printed(render_chart(harness)) == {"a": "1", "b": "2"}
    harness.repository.commit({"shared/b.yaml": print_template("3", "b")})
    assert get_printed(render_chart(harness)) == {"a": "1", "b": "3"}
    assert inputs(harness) != before


@pytest.mark.parametrize("target", ["/etc/passwd", "../../../../outside", "../../missing.yaml"])
@pytest.mark.case("trap-09")
def test_rejects_dangling_or_external_chart_symlinks(harness: RenderHarness, target: str) -> None:
    harness.repository.write(chart_files({"templates/a.yaml": print_template("1")}))
    (harness.repository.path / "c/templates/b.yaml").symlink_to(target)
    harness.repository.commit({})
    with pytest.raises(RenderError, match=rf"^c/templates/b.yaml: the symlink target {target} is not in"):
        render_chart(harness)


def test_renders_file_dependency_from_same_repository(harness: RenderHarness) -> None:
    library = {"library/Chart.yaml": "{apiVersion: v2, name: library, version: 0.1.0, type: library}"}
    library["library/templates/_help.tpl"] = '{{ define "library.word" }}from the library{{ end }}'
    dependency = "[{name: library, version: 0.1.0, repository: 'file://../library'}]"
    files = (
        chart_files({"templates/a.yaml": print_template('include "library.word" .')}, dependencies=dependency) | library
    )
    assert get_printed(render_chart(harness, files)) == {"shown": "from the library"}
    before = inputs(harness)
    harness.repository.commit({"unrelated/x": "1"})
    # The smallest directory that contains both charts is the repository root.
    assert inputs(harness) != before


def test_renders_dependency_symlinked_into_charts_directory(harness: RenderHarness) -> None:
    """No lock file is needed, because nothing is downloaded."""
    dependency = "[{name: library, version: 0.1.0, repository: 'file://../library'}]"
    library = {"library/Chart.yaml": "{apiVersion: v2, name: library, version: 0.1.0, type: library}"}
    library["library/templates/_help.tpl"] = '{{ define "library.word" }}from the library{{ end }}'
    harness.repository.write(
        chart_files({"templates/a.yaml": print_template('include "library.word" .')}, dependencies=dependency)
    )
    (harness.repository.path / "c/charts").mkdir()
    (harness.repository.path / "c/charts/library").symlink_to("../../library")
    assert get_printed(render_chart(harness, library)) == {"shown": "from the library"}
    assert harness.commands == ["helm dependency", "helm template"]


REFERENCES = ["file://DIRECTORY/secret.json", "DIRECTORY/secret.json", "../../DIRECTORY/secret.json", "SERVER/a.json"]
SCHEMA_KEYS = ["$ref", "$schema", "$dynamicRef"]
# Every pair of key, reference and place occurs at least once. The fast tier covers each single value.
EXTERNAL_SCHEMAS = [
    pytest.param(SCHEMA_KEYS[(row + column) % 3], reference, place, marks=() if row % 3 == column else pytest.mark.long)
    for row, reference in enumerate(REFERENCES)
    for column, place in enumerate(["c", "c/charts/sub", "archive"])
]


@pytest.mark.parametrize(("key", "reference", "place"), EXTERNAL_SCHEMAS)
@pytest.mark.case("trap-07")
def test_skips_values_schema_with_external_reference(
    harness: RenderHarness, charts: ChartRepository, tmp_path: Path, key: str, reference: str, place: str
) -> None:
    """If helm followed the reference, it would print the secret or send a request."""
    (tmp_path / "secret.json").write_text('{"const": "the secret"}')
    target = reference.replace("DIRECTORY", str(tmp_path)).replace("SERVER", charts.url)
    schema = json.dumps({"properties": {"a": {key: target}}})
    files = chart_files({"templates/a.yaml": print_template("1"), "values.yaml": "a: 1\nsub: {a: 1}\n"})
    if place == "archive":
        archive = charts.add("sub", "1.0.0", {"values.schema.json": schema})
        harness.repository.write({"c/charts/sub-1.0.0.tgz": archive.read_bytes()})
    else:
        files |= {"c/charts/sub/Chart.yaml": "{apiVersion: v2, name: sub, version: 1.0.0}"}
        files[f"{place}/values.schema.json"] = schema
    charts.requests.clear()
    result = render_chart(harness, files)
    assert get_printed(result)["shown"] == "1"
    (warning,) = result.warnings
    assert re.fullmatch(r"skipped values validation .* \S*values.schema.json", warning)
    assert not charts.requests


def test_validates_values_against_self_contained_schema(harness: RenderHarness) -> None:
    schema = {"$schema": "http://json-schema.org/draft-07/schema#", "properties": {"a": {"$ref": "#/$defs/whole"}}}
    files = chart_files({"templates/a.yaml": print_template("1"), "values.yaml": "a: 1\n"})
    files["c/values.schema.json"] = json.dumps({**schema, "$defs": {"whole": {"type": "integer"}}})
    assert render_chart(harness, files).warnings == []
    with pytest.raises(RenderError, match="'/a': got string, want integer"):
        render_chart(harness, values={"a": "text"})


@pytest.mark.parametrize("vendored", ["charts/sub/Chart.yaml", "charts/sub-1.0.0.tgz"])
def test_vendored_dependencies_need_no_download(harness: RenderHarness, charts: ChartRepository, vendored: str) -> None:
    archive = charts.add(
        "sub", "1.0.0", {"templates/a.yaml": print_template(".Values.word", "sub"), "values.yaml": "word: sub"}
    )
    dependency = "[{name: sub, version: 1.0.0, repository: 'https://nowhere.invalid', condition: sub.enabled}]"
    files = chart_files({"templates/a.yaml": print_template("1", "main")}, dependencies=dependency)
    if vendored.endswith(".tgz"):
        harness.repository.write({f"c/{vendored}": archive.read_bytes()})
    else:
        files |= {"c/charts/sub/Chart.yaml": "{apiVersion: v2, name: sub, version: 1.0.0}"}
        files |= {
            "c/charts/sub/values.yaml": "word: sub",
            "c/charts/sub/templates/a.yaml": print_template(".Values.word", "sub"),
        }
    assert get_printed(render_chart(harness, files)) == {"main": "1", "sub": "sub"}
    assert get_printed(render_chart(harness, values={"sub": {"enabled": False}})) == {"main": "1"}
    assert charts.requests == []


@pytest.mark.long
def test_renders_locked_version_of_dependency(
    harness: RenderHarness, charts: ChartRepository, binary_paths: Any
) -> None:
    charts.add("sub", "1.0.0", {"templates/a.yaml": print_template("1", "old")})
    charts.add("sub", "1.0.1", {"templates/a.yaml": print_template("1", "new")})
    dependency = f"[{{name: sub, version: ^1.0.0, repository: '{charts.url}'}}]"
    harness.repository.write(chart_files({"templates/a.yaml": print_template("1", "main")}, dependencies=dependency))
    with pytest.raises(RenderError, match=r"Chart\.lock"):
        render_chart(harness, {})
    charts.helm("dependency", "update", str(harness.repository.path / "c"))
    harness.repository.commit({"c/charts/sub-1.0.1.tgz": None, ".gitignore": "charts/"})
    charts.add("sub", "1.0.2", {"templates/a.yaml": print_template("1", "newer")})
    assert get_printed(render_chart(harness)) == {"main": "1", "new": "1"}


def test_renders_and_caches_chart_from_repository(harness: RenderHarness, charts: ChartRepository) -> None:
    charts.add("c", "1.0.0", {"templates/a.yaml": print_template(".Chart.Version")})
    charts.add("c", "1.1.0", {"templates/a.yaml": print_template(".Chart.Version")})
    source: dict[str, Any] = {"git": None, "helm": {"repo": charts.url, "chart": "c", "version": "1.0.0"}}
    harness.repository.commit({})
    result = HelmRenderer().prepare(harness.request(**source))
    assert result.revision == "c-1.0.0"
    assert get_printed(result.render()) == {"shown": "1.0.0"}
    charts.requests.clear()
    assert HelmRenderer().prepare(harness.request(**source)).inputs == result.inputs
    assert charts.requests == []
    assert harness.progress == [f"downloading chart c 1.0.0 from {charts.url}"]


def test_slow_repository_times_out_once_per_run(
    monkeypatch: pytest.MonkeyPatch, harness: RenderHarness, charts: ChartRepository
) -> None:
    charts.add("c", "1.0.0", {"templates/a.yaml": print_template("1")})
    charts.responses["/index.yaml"] = InjectedResponse(delay=30)
    expire_when(monkeypatch, charts.requested_paths)
    harness.repository.commit({})
    source: dict[str, Any] = {"git": None, "helm": {"repo": charts.url, "chart": "c", "version": "1.0.0"}}
    with pytest.raises(RenderError, match="timed out after 60"):
        HelmRenderer().prepare(harness.request(**source))
    with pytest.raises(RenderError, match=r"^helm\.repo: .* timed out earlier"):
        HelmRenderer().prepare(harness.request(**source))
    assert charts.requested_paths() == ["/index.yaml"]


@pytest.mark.parametrize(
    ("files", "fields", "message"),
    [
        ({}, {"git": {"path": "c", "valuesFiles": ["none.yaml"]}},
         "git.valuesFiles[0]: none.yaml: file not found in commit *"),
        ({}, {"git": {"path": "c", "valuesFiles": ["c/templates"]}},
         "git.valuesFiles[0]: c/templates: file not found in commit *"),
        ({"v.yaml": "a: 1\na: 2"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "v.yaml:2: duplicate key"),
        ({"v.yaml": "[1]"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "v.yaml: a values file must contain a map"),
        ({"v.yaml": "a: 1\n---\nb: 1"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "v.yaml:3: a values file must contain only one"),
        ({"v.yaml": "version https://git-lfs.github.com/spec/v1\n"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "git.valuesFiles[0]: v.yaml: the file is a Git LFS pointer"),
        ({"v.yaml": "a: ENC[AES256_GCM,data:x]\nsops:\n    mac: ENC[AES256_GCM,data:y]\n"},
         {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "git.valuesFiles[0]: v.yaml: files encrypted with SOPS"),
        ({}, {"valuesFrom": [{"secret": "s"}]},
         "valuesFrom: not supported yet"),
        ({"c/templates/big.yaml": "version https://git-lfs.github.com/spec/v1\n"}, {},
         "templates/big.yaml: the file is a Git LFS pointer"),
    ],
)  # fmt: skip
def test_rejects_invalid_values_files_and_lfs_pointers(
    harness: RenderHarness, files: dict[str, str], fields: dict[str, Any], message: str
) -> None:
    commit = harness.repository.commit(chart_files({"templates/a.yaml": print_template("1")}) | files)
    with pytest.raises(AddonError) as caught:
        render_chart(harness, **fields)
    assert str(caught.value).startswith(message.replace("*", commit[:12]))


def test_render_error_redacts_secret_looking_values(harness: RenderHarness) -> None:
    files = chart_files({"templates/a.yaml": '{{ fail (printf "no %s for %s" .Values.db.password .Values.host) }}'})
    with pytest.raises(RenderError) as caught:
        render_chart(harness, files, values={"db": {"password": "hunter2-hunter2"}, "host": "db.lan"})
    assert str(caught.value) == "c/templates/a.yaml:1: no … for db.lan. Correct the values."
    with pytest.raises(RenderError) as caught:
        render_chart(harness, values={"db": {}, "host": "postgres://user:hunter2@db.lan/x"})
    assert "hunter2" not in str(caught.value)


SECRET_VALUES = {
    "password": "first-Line-1\nsecond-2\nthird",
    "pin": 48291,
    "db": {"password": 8472938412, "token": 0.123456789},
    "tls": {"key": "sesame"},
}
TRANSFORMATIONS = [
    ".Values.password",
    ".Values.password | indent 4",
    ".Values.password | b64enc",
    ".Values.password | quote",
    ".Values.db.password",
    ".Values.db.password | int64",
    ".Values.db.token",
    'printf "%v" .Values.db.password | b64enc',
    ".Values.tls.key | b64enc",
    'printf "x-%s-y" (.Values.password | nindent 2)',
    "toYaml .Values.db",
    "toJson .Values.db",
    "urlquery .Values.password",
]


def test_render_error_redacts_transformed_values(harness: RenderHarness) -> None:
    arguments = ' " | " '.join(f"({expression})" for expression in TRANSFORMATIONS)
    with pytest.raises(RenderError) as caught:
        render_chart(
            harness, chart_files({"templates/a.yaml": f"{{{{ fail (print {arguments}) }}}}"}), values=SECRET_VALUES
        )
    message = str(caught.value)
    assert message.startswith("c/templates/a.yaml:1: ")
    assert ["…" in part for part in message.split(" | ")] == [True] * len(TRANSFORMATIONS)
    parts = ["first-Line", "second-2", "third", "8472938412", "8.47", "123456789", "sesame", "1.2345"]
    encoded = [base64.b64encode(item.encode()).decode() for item in ("first-Line-1\n", "8.472938412e+09", "sesame")]
    assert [part for part in (*parts, *(text[:8] for text in encoded)) if part in message] == []
