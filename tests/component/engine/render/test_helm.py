"""Tests for rendering charts from git directories and chart repositories."""

from __future__ import annotations

import base64
import json
import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.helm import HelmSource
from tests.component.engine.small_charts import CRD, chart, rendered, show, shown
from tests.component.engine.workshop import CLUSTER, Workshop
from tests.component.time_limits import expire_when
from tests.support.chart_repository import Answer, ChartRepository

CHART = "apiVersion: v2\nname: c\nversion: 1.0.0\n"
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
    workshop: Workshop, source: dict[str, Any], accepted: bool
) -> None:
    workshop.repository.commit(chart({"templates/a.yaml": show("1")}))
    assert HelmSource().accepts(workshop.request(**source)) is accepted


def test_renders_chart_at_repository_root(workshop: Workshop) -> None:
    workshop.repository.commit(chart({"templates/a.yaml": show(".Chart.Name")}, at="."))
    assert HelmSource().accepts(workshop.request(git={"path": "."}))
    assert shown(rendered(workshop, git={"path": "."})) == {"shown": "c"}


def test_templates_see_release_capabilities_files_and_values(workshop: Workshop) -> None:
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
    templates = {f"templates/{name}.yaml": show(expression, name) for name, expression in names.items()}
    result = rendered(workshop, chart({**templates, "data.txt": "data", "values.yaml": "own: 1"}))
    assert {names[name]: value for name, value in shown(result).items()} == expected


def test_values_override_values_files_in_order_and_leave_no_temporary_files(workshop: Workshop) -> None:
    files = chart({"templates/a.yaml": VALUES, "values.yaml": "a: chart\nb: chart\nc: chart\nd: chart\ngone: chart"})
    files |= {"one.yaml": "b: one\nc: one\nd: one", "deep/two.yml": "c: two\nd: two\n", "empty.yaml": "# nothing\n"}
    values = {"d": "definition", "e": "{{ data }}", "gone": None, "1e3": "0644", "list": [1.5, "on", {"y": True}]}
    git = {"path": "c", "valuesFiles": ["one.yaml", "./deep/two.yml", "empty.yaml"]}
    (document,) = rendered(workshop, files, git=git, values=values).documents
    assert list(workshop.work.iterdir()) == []
    assert json.loads(document.manifest["data"]) == {
        "a": "chart",
        "b": "one",
        "c": "two",
        "d": "definition",
        "e": "{{ data }}",
        "1e3": "0644",
        "list": [1.5, "on", {"y": True}],
    }


def test_objects_hooks_and_crds_name_their_source_file(workshop: Workshop) -> None:
    hook = "apiVersion: v1\nkind: Pod\nmetadata: {name: h, annotations: {helm.sh/hook: 'post-install, test'}}\n"
    files = chart({"templates/a.yaml": show("1", "a") + "---\n" + show("2", "b"), "templates/h.yaml": hook})
    made = rendered(workshop, files | chart({"crds/things.yaml": CRD}))
    assert [(document.manifest["kind"], document.source) for document in made.documents] == [
        ("CustomResourceDefinition", "c/crds/things.yaml"),
        ("ConfigMap", "c/templates/a.yaml, document 1"),
        ("ConfigMap", "c/templates/a.yaml, document 2"),
        ("Pod", "c/templates/h.yaml"),
    ]


@pytest.mark.parametrize("place", ["crds/things.yaml", "templates/things.yaml"])
def test_own_crds_count_as_served(workshop: Workshop, place: str) -> None:
    files = chart({place: CRD, "templates/a.yaml": show('.Capabilities.APIVersions.Has "x.io/v1/Thing"')})
    made = rendered(workshop, files)
    assert shown(made) == {"shown": "true"}
    assert made.asked.brings == ("x.io/v1", "x.io/v1/Thing")
    assert workshop.started.count("helm template") == 2
    # Once the CRDs are installed, one render gives the same result.
    later = rendered(workshop, cluster=CLUSTER.with_kinds(made.asked.brings))
    assert later == made
    assert workshop.started.count("helm template") == 3
    assert made.asked.answers(CLUSTER) == made.asked.answers(CLUSTER.with_kinds(made.asked.brings))


def test_keeps_crd_that_chart_renders_only_when_missing(workshop: Workshop) -> None:
    guarded = '{{ if not (.Capabilities.APIVersions.Has "x.io/v1/Thing") }}' + CRD + "{{ end }}"
    made = rendered(workshop, chart({"templates/crd.yaml": guarded, "templates/a.yaml": show("1")}))
    assert [document.manifest["kind"] for document in made.documents] == ["ConfigMap", "CustomResourceDefinition"]
    # As with Helm, the render differs once the CRD exists.
    assert made.asked.answers(CLUSTER) != made.asked.answers(CLUSTER.with_kinds(["x.io/v1/Thing"]))


def test_crd_hook_does_not_count_as_served(workshop: Workshop) -> None:
    hook = json.loads(CRD)
    hook["metadata"]["annotations"] = {"helm.sh/hook": "pre-install"}
    asks = show('.Capabilities.APIVersions.Has "x.io/v1/Thing"')
    made = rendered(workshop, chart({"templates/crd.yaml": json.dumps(hook), "templates/a.yaml": asks}))
    assert (shown(made), made.asked.brings) == ({"shown": "false"}, ())


def test_renders_once_when_chart_does_not_check_own_crds(workshop: Workshop) -> None:
    rendered(workshop, chart({"crds/things.yaml": CRD, "templates/a.yaml": show("1")}))
    assert workshop.started.count("helm template") == 1


@pytest.mark.case("trap-01")
def test_renders_twice_to_detect_generated_values(workshop: Workshop) -> None:
    files = chart({"templates/a.yaml": show("randAlphaNum 16"), "templates/b.yaml": show("1", "b")})
    made = rendered(workshop, files)
    assert [document.source for document in made.second] == ["c/templates/a.yaml", "c/templates/b.yaml"]
    first, second = ({one.manifest["metadata"]["name"]: one.manifest for one in each} for each in
                     (made.documents, made.second))  # fmt: skip
    assert (first["shown"] != second["shown"], first["b"] == second["b"]) == (True, True)
    assert workshop.started.count("helm template") == 2


def test_timestamp_is_detected_as_generated_value(workshop: Workshop) -> None:
    """Two renders within one second would be equal, although the next run would differ."""
    files = chart({"templates/a.yaml": show("now | unixEpoch"), "templates/b.yaml": show("1", "b")})
    assert rendered(workshop, files).second


def test_overridden_random_default_is_not_generated_value(workshop: Workshop) -> None:
    files = chart({"templates/a.yaml": show(".Values.password | default (randAlphaNum 16)")})
    assert rendered(workshop, files, values={"password": "given"}).second == []


@pytest.mark.parametrize("namespace", ["y", "no", "123", "1e3"])
@pytest.mark.case("trap-08")
def test_rejects_namespace_that_yaml_does_not_parse_as_string(workshop: Workshop, namespace: str) -> None:
    workshop.repository.commit(chart({"templates/a.yaml": show("1")}))
    with pytest.raises(AddonError) as caught:
        rendered(workshop, namespace=namespace)
    assert str(caught.value) == (
        f"namespace: {namespace} is no text where a chart writes it without quotes. Use a namespace with another name."
    )


def inputs(workshop: Workshop, **fields: Any) -> Any:
    return HelmSource().prepare(workshop.request(**{"git": {"path": "c"}, **fields})).inputs


def test_chart_inputs_change_only_with_what_affects_render(workshop: Workshop) -> None:
    workshop.repository.commit(chart({"templates/a.yaml": show("1")}) | {"v.yaml": "a: 1"})
    git = {"path": "c", "valuesFiles": ["v.yaml"]}
    first = inputs(workshop, git=git)
    workshop.repository.commit({"README.md": "unrelated"})
    assert inputs(workshop, git=git, title="Web", wait=5, cluster=CLUSTER.with_kinds(["x/v1"])) == first
    others: list[dict[str, Any]] = [
        {"values": {"a": 1}},
        {"releaseName": "other"},
        {"namespace": "other"},
        {"cluster": replace(CLUSTER, version="v1.36.0")},
        {"git": {"path": "c"}},
    ]
    seen = [first, *(inputs(workshop, **{"git": git, **other}) for other in others)]
    workshop.repository.commit({"v.yaml": "a: 2"})
    seen.append(inputs(workshop, git=git))
    workshop.repository.commit({"c/templates/a.yaml": show("2")})
    seen.append(inputs(workshop, git=git))
    assert len({json.dumps(one) for one in seen}) == len(seen)
    assert workshop.started == []


def test_preparing_charts_runs_helm_version_once(workshop: Workshop, tmp_path: Path) -> None:
    workshop.cache = CacheFolder.open(str(tmp_path / "empty"))
    workshop.repository.commit(chart({"templates/a.yaml": show("1")}))
    for _ in range(3):
        assert inputs(workshop)["helm"].startswith("v")
    assert workshop.started == ["helm version"]


@pytest.mark.case("trap-09")
def test_follows_chart_symlinks_inside_repository(workshop: Workshop) -> None:
    workshop.repository.write(chart({"templates/a.yaml": show("1", "a")}) | {"shared/b.yaml": show("2", "b")})
    (workshop.repository.path / "c/templates/b.yaml").symlink_to("../../shared/b.yaml")
    workshop.repository.commit({})
    before = inputs(workshop)
    assert shown(rendered(workshop)) == {"a": "1", "b": "2"}
    workshop.repository.commit({"shared/b.yaml": show("3", "b")})
    assert shown(rendered(workshop)) == {"a": "1", "b": "3"}
    assert inputs(workshop) != before


@pytest.mark.parametrize("target", ["/etc/passwd", "../../../../outside", "../../missing.yaml"])
@pytest.mark.case("trap-09")
def test_rejects_dangling_or_external_chart_symlinks(workshop: Workshop, target: str) -> None:
    workshop.repository.write(chart({"templates/a.yaml": show("1")}))
    (workshop.repository.path / "c/templates/b.yaml").symlink_to(target)
    workshop.repository.commit({})
    with pytest.raises(AddonError, match=rf"^c/templates/b.yaml: is a symbolic link to {target}, which is no file"):
        rendered(workshop)


def test_renders_file_dependency_from_same_repository(workshop: Workshop) -> None:
    library = {"library/Chart.yaml": "{apiVersion: v2, name: library, version: 0.1.0, type: library}"}
    library["library/templates/_help.tpl"] = '{{ define "library.word" }}from the library{{ end }}'
    dependency = "[{name: library, version: 0.1.0, repository: 'file://../library'}]"
    files = chart({"templates/a.yaml": show('include "library.word" .')}, dependencies=dependency) | library
    assert shown(rendered(workshop, files)) == {"shown": "from the library"}
    before = inputs(workshop)
    workshop.repository.commit({"unrelated/x": "1"})
    # The smallest directory that contains both charts is the repository root.
    assert inputs(workshop) != before


def test_renders_dependency_symlinked_into_charts_directory(workshop: Workshop) -> None:
    """No lock file is needed, because nothing is downloaded."""
    dependency = "[{name: library, version: 0.1.0, repository: 'file://../library'}]"
    library = {"library/Chart.yaml": "{apiVersion: v2, name: library, version: 0.1.0, type: library}"}
    library["library/templates/_help.tpl"] = '{{ define "library.word" }}from the library{{ end }}'
    workshop.repository.write(chart({"templates/a.yaml": show('include "library.word" .')}, dependencies=dependency))
    (workshop.repository.path / "c/charts").mkdir()
    (workshop.repository.path / "c/charts/library").symlink_to("../../library")
    assert shown(rendered(workshop, library)) == {"shown": "from the library"}
    assert workshop.started == ["helm dependency", "helm template"]


REFERENCES = ["file://FOLDER/secret.json", "FOLDER/secret.json", "../../FOLDER/secret.json", "SERVER/a.json"]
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
    workshop: Workshop, charts: ChartRepository, tmp_path: Path, key: str, reference: str, place: str
) -> None:
    """If helm followed the reference, it would print the secret or send a request."""
    (tmp_path / "secret.json").write_text('{"const": "the secret"}')
    target = reference.replace("FOLDER", str(tmp_path)).replace("SERVER", charts.url)
    schema = json.dumps({"properties": {"a": {key: target}}})
    files = chart({"templates/a.yaml": show("1"), "values.yaml": "a: 1\nsub: {a: 1}\n"})
    if place == "archive":
        archive = charts.add("sub", "1.0.0", {"values.schema.json": schema})
        workshop.repository.write({"c/charts/sub-1.0.0.tgz": archive.read_bytes()})
    else:
        files |= {"c/charts/sub/Chart.yaml": "{apiVersion: v2, name: sub, version: 1.0.0}"}
        files[f"{place}/values.schema.json"] = schema
    charts.requests.clear()
    made = rendered(workshop, files)
    assert shown(made)["shown"] == "1"
    (warning,) = made.warnings
    assert re.fullmatch(
        r"values are not checked, since \S*values.schema.json refers to other files or servers", warning
    )
    assert not charts.requests


def test_validates_values_against_self_contained_schema(workshop: Workshop) -> None:
    schema = {"$schema": "http://json-schema.org/draft-07/schema#", "properties": {"a": {"$ref": "#/$defs/whole"}}}
    files = chart({"templates/a.yaml": show("1"), "values.yaml": "a: 1\n"})
    files["c/values.schema.json"] = json.dumps({**schema, "$defs": {"whole": {"type": "integer"}}})
    assert rendered(workshop, files).warnings == []
    with pytest.raises(AddonError, match="the values do not fit the schema of c: a: got string, want integer"):
        rendered(workshop, values={"a": "text"})


@pytest.mark.parametrize("vendored", ["charts/sub/Chart.yaml", "charts/sub-1.0.0.tgz"])
def test_vendored_dependencies_need_no_download(workshop: Workshop, charts: ChartRepository, vendored: str) -> None:
    archive = charts.add("sub", "1.0.0", {"templates/a.yaml": show(".Values.word", "sub"), "values.yaml": "word: sub"})
    dependency = "[{name: sub, version: 1.0.0, repository: 'https://nowhere.invalid', condition: sub.enabled}]"
    files = chart({"templates/a.yaml": show("1", "main")}, dependencies=dependency)
    if vendored.endswith(".tgz"):
        workshop.repository.write({f"c/{vendored}": archive.read_bytes()})
    else:
        files |= {"c/charts/sub/Chart.yaml": "{apiVersion: v2, name: sub, version: 1.0.0}"}
        files |= {"c/charts/sub/values.yaml": "word: sub", "c/charts/sub/templates/a.yaml": show(".Values.word", "sub")}
    assert shown(rendered(workshop, files)) == {"main": "1", "sub": "sub"}
    assert shown(rendered(workshop, values={"sub": {"enabled": False}})) == {"main": "1"}
    assert charts.requests == []


@pytest.mark.long
def test_renders_locked_version_of_dependency(workshop: Workshop, charts: ChartRepository, programs: Any) -> None:
    charts.add("sub", "1.0.0", {"templates/a.yaml": show("1", "old")})
    charts.add("sub", "1.0.1", {"templates/a.yaml": show("1", "new")})
    dependency = f"[{{name: sub, version: ^1.0.0, repository: '{charts.url}'}}]"
    workshop.repository.write(chart({"templates/a.yaml": show("1", "main")}, dependencies=dependency))
    with pytest.raises(AddonError, match=r"Chart\.lock"):
        rendered(workshop, {})
    charts.helm("dependency", "update", str(workshop.repository.path / "c"))
    workshop.repository.commit({"c/charts/sub-1.0.1.tgz": None, ".gitignore": "charts/"})
    charts.add("sub", "1.0.2", {"templates/a.yaml": show("1", "newer")})
    assert shown(rendered(workshop)) == {"main": "1", "new": "1"}


def test_renders_and_caches_chart_from_repository(workshop: Workshop, charts: ChartRepository) -> None:
    charts.add("c", "1.0.0", {"templates/a.yaml": show(".Chart.Version")})
    charts.add("c", "1.1.0", {"templates/a.yaml": show(".Chart.Version")})
    source: dict[str, Any] = {"git": None, "helm": {"repo": charts.url, "chart": "c", "version": "1.0.0"}}
    workshop.repository.commit({})
    made = HelmSource().prepare(workshop.request(**source))
    assert made.revision == "c-1.0.0"
    assert shown(made.render()) == {"shown": "1.0.0"}
    charts.requests.clear()
    assert HelmSource().prepare(workshop.request(**source)).inputs == made.inputs
    assert charts.requests == []
    assert workshop.said == [f"downloading the chart c 1.0.0 from {charts.url}"]


def test_slow_repository_times_out_once_per_run(
    monkeypatch: pytest.MonkeyPatch, workshop: Workshop, charts: ChartRepository
) -> None:
    charts.add("c", "1.0.0", {"templates/a.yaml": show("1")})
    charts.answers["/index.yaml"] = Answer(seconds=30)
    expire_when(monkeypatch, charts.paths)
    workshop.repository.commit({})
    source: dict[str, Any] = {"git": None, "helm": {"repo": charts.url, "chart": "c", "version": "1.0.0"}}
    with pytest.raises(AddonError, match="did not end within 60 s"):
        HelmSource().prepare(workshop.request(**source))
    with pytest.raises(AddonError, match="did not answer another add-on of this run in time"):
        HelmSource().prepare(workshop.request(**source))
    assert charts.paths() == ["/index.yaml"]


@pytest.mark.parametrize(
    ("files", "fields", "message"),
    [
        ({}, {"git": {"path": "c", "valuesFiles": ["none.yaml"]}},
         "git.valuesFiles[0]: none.yaml: is no file of commit *. Correct the path."),
        ({}, {"git": {"path": "c", "valuesFiles": ["c/templates"]}},
         "git.valuesFiles[0]: c/templates: is no file of commit *. Correct the path."),
        ({"v.yaml": "a: 1\na: 2"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "v.yaml:2: the key a stands twice in one mapping"),
        ({"v.yaml": "[1]"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}}, "v.yaml: is no mapping of values"),
        ({"v.yaml": "a: 1\n---\nb: 1"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "v.yaml:3: a second document starts here, only one is expected"),
        ({"v.yaml": "version https://git-lfs.github.com/spec/v1\n"}, {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "git.valuesFiles[0]: v.yaml: is a Git LFS pointer, not the file. Commit the file itself."),
        ({"v.yaml": "a: ENC[AES256_GCM,data:x]\nsops:\n    mac: ENC[AES256_GCM,data:y]\n"},
         {"git": {"path": "c", "valuesFiles": ["v.yaml"]}},
         "git.valuesFiles[0]: v.yaml: is encrypted with sops. It can't be used as it is."),
        ({}, {"valuesFrom": [{"secret": "s"}]},
         "valuesFrom: this version can't do that yet. Put the values into values."),
        ({"c/templates/big.yaml": "version https://git-lfs.github.com/spec/v1\n"}, {},
         "templates/big.yaml: is a Git LFS pointer, not the file. Commit the file itself."),
    ],
)  # fmt: skip
def test_rejects_invalid_values_files_and_lfs_pointers(
    workshop: Workshop, files: dict[str, str], fields: dict[str, Any], message: str
) -> None:
    commit = workshop.repository.commit(chart({"templates/a.yaml": show("1")}) | files)
    with pytest.raises(AddonError) as caught:
        rendered(workshop, **fields)
    assert str(caught.value) == message.replace("*", commit[:12])


def test_render_error_redacts_secret_looking_values(workshop: Workshop) -> None:
    files = chart({"templates/a.yaml": '{{ fail (printf "no %s for %s" .Values.db.password .Values.host) }}'})
    with pytest.raises(AddonError) as caught:
        rendered(workshop, files, values={"db": {"password": "hunter2-hunter2"}, "host": "db.lan"})
    assert str(caught.value) == "c/templates/a.yaml:1: no … for db.lan. Correct the values."
    with pytest.raises(AddonError) as caught:
        rendered(workshop, values={"db": {}, "host": "postgres://user:hunter2@db.lan/x"})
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


def test_render_error_redacts_transformed_values(workshop: Workshop) -> None:
    arguments = ' " | " '.join(f"({expression})" for expression in TRANSFORMATIONS)
    with pytest.raises(AddonError) as caught:
        rendered(workshop, chart({"templates/a.yaml": f"{{{{ fail (print {arguments}) }}}}"}), values=SECRET_VALUES)
    message = str(caught.value)
    assert message.startswith("c/templates/a.yaml:1: ")
    assert ["…" in part for part in message.split(" | ")] == [True] * len(TRANSFORMATIONS)
    parts = ["first-Line", "second-2", "third", "8472938412", "8.47", "123456789", "sesame", "1.2345"]
    encoded = [base64.b64encode(one.encode()).decode() for one in ("first-Line-1\n", "8.472938412e+09", "sesame")]
    assert [part for part in (*parts, *(text[:8] for text in encoded)) if part in message] == []
