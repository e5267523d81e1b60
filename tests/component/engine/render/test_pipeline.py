"""Tests for the render step, which turns a source into a bundle."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import render_addon
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.cluster import Cluster
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import ObjectMetadata, Snapshot
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.gitops import Repository
from tests.support.chart_repository import ChartRepository, InjectedResponse
from tests.support.fake_run import FakeRun, make_config_map, make_key

pytestmark = pytest.mark.usefixtures("warm_cache")

SERVED = [
    ApiResource("", "v1", "ConfigMap", "configmaps", True, ("get",), ()),
    ApiResource("", "v1", "Namespace", "namespaces", False, ("get",), ()),
    ApiResource("x.io", "v2", "Thing", "things", True, ("get",), ()),
    ApiResource(
        "apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions", False, ("get",), ()
    ),
]


def crd(scope: str = "Namespaced", **spec: Any) -> dict[str, Any]:
    versions = [{"name": "v1", "served": True}]
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "widgets.y.io"},
        "spec": {"group": "y.io", "names": {"kind": "Widget"}, "scope": scope, "versions": versions, **spec},
    }


def widget(api_version: str = "y.io/v1", kind: str = "Widget") -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": "w"}}


def render_manifests(
    run: FakeRun, repository: Repository, *manifests: Any, name: str = "app", **definition: Any
) -> list[str]:
    """Render the manifests and return the keys of the objects in the bundle."""
    files = {f"{name}/{number}.json": json.dumps(manifest) for number, manifest in enumerate(manifests)}
    run.info.commit = repository.commit(files)
    run.info.repository = str(repository.path)
    run.add(name, objects=None, **definition)
    run.set_discovery(*SERVED)
    bundle = render_addon(run.addon(name))
    assert run.directory.load_bundle(name) == bundle
    return [str(item.key) for item in bundle.objects]


@pytest.mark.parametrize(
    ("manifests", "keys"),
    [
        ([make_config_map("a")], ["ConfigMap web/a"]),
        ([widget("x.io/v2", "Thing")], ["Thing web/w"]),
        # The scope is known even if this API version is no longer served.
        ([widget("x.io/v1beta1", "Thing")], ["Thing web/w"]),
        ([widget()], ["Widget w"]),
        ([widget(), crd()], ["Widget web/w", "CustomResourceDefinition widgets.y.io"]),
        ([widget("y.io/v2"), crd()], ["Widget web/w", "CustomResourceDefinition widgets.y.io"]),
        ([widget(), crd("Cluster")], ["Widget w", "CustomResourceDefinition widgets.y.io"]),
        ([{"apiVersion": "v1", "kind": "List", "items": [crd(), widget()]}],
         ["CustomResourceDefinition widgets.y.io", "Widget web/w"]),
        ([{"apiVersion": "v1", "kind": "List", "metadata": [], "items": None}], []),
        ([{**crd(), "spec": "text"}, make_config_map("a")],
         ["CustomResourceDefinition widgets.y.io", "ConfigMap web/a"]),
        ([crd(versions=[{"name": ["v1"], "served": True}]), make_config_map("a")],
         ["CustomResourceDefinition widgets.y.io", "ConfigMap web/a"]),
    ],
)  # fmt: skip
def test_resolves_object_scope_from_discovery_and_bundled_crds(
    run: FakeRun, repository: Repository, manifests: list[Any], keys: list[str]
) -> None:
    assert render_manifests(run, repository, *manifests) == keys


def test_resolves_scope_from_crd_of_dependency(run: FakeRun, repository: Repository) -> None:
    run.add("operator", objects=[crd()])
    assert render_manifests(run, repository, widget(), dependsOn=["operator"]) == ["Widget web/w"]


@pytest.mark.parametrize("manifest", ["text", [1], {"kind": "A"}, {"apiVersion": ["v1"], "kind": "A"}, 5])
def test_invalid_document_is_addon_error_naming_file(run: FakeRun, repository: Repository, manifest: Any) -> None:
    with pytest.raises(AddonError, match=r"^add-on app: app/0.json: "):
        render_manifests(run, repository, manifest)
    result = run.directory.load_result("app")
    assert (result.phase, result.code) == ("Error", Code.INVALID_OBJECT)
    assert result.error.startswith("app/0.json: ")
    assert run.directory.load_bundle("app") is None


@pytest.mark.parametrize(
    ("annotations", "message"),
    [
        (["/ConfigMap/web/b", "/ConfigMap/web/a"],
         r"cycle.*ConfigMap web/a -> ConfigMap web/b \(depends-on\) -> ConfigMap web/a"),
        (["b"], r"ConfigMap web/a: .*rendimiento.ai/depends-on.*<group>/<kind>/<namespace>/<name>"),
    ],
)  # fmt: skip
def test_render_rejects_invalid_depends_on_annotations(
    run: FakeRun, repository: Repository, annotations: list[str], message: str
) -> None:
    manifests = [make_config_map(name) for name in "ab"]
    for manifest, text in zip(manifests, annotations, strict=False):
        manifest["metadata"]["annotations"] = {"rendimiento.ai/depends-on": text}
    with pytest.raises(AddonError, match=f"^add-on app: .*{message}"):
        render_manifests(run, repository, *manifests)


def test_render_rejects_key_secret_in_state_namespace(run: FakeRun, repository: Repository) -> None:
    run.info.options.state_namespace = "mine"
    secret = {**make_config_map("addon-key", "mine"), "kind": "Secret"}
    with pytest.raises(AddonError, match=r"^add-on app: Secret mine/addon-key: the name is reserved"):
        render_manifests(run, repository, secret)


def test_second_render_in_one_run_returns_stored_bundle(run: FakeRun, repository: Repository) -> None:
    render_manifests(run, repository, make_config_map("a"))
    repository.commit({"app/0.json": None, "app/1.json": json.dumps(make_config_map("b"))})
    assert [item.key.name for item in render_addon(run.addon("app")).objects] == ["a"]


UPGRADE = """
apiVersion: v1
kind: ConfigMap
metadata: {name: mode}
data: {upgrade: "{{ .Release.IsUpgrade }}"}
"""
CHART = "{apiVersion: v2, name: app, version: 1.0.0}"


@pytest.mark.parametrize(
    ("status", "owner", "upgrade"),
    [
        (None, "", "false"),
        ({}, "", "false"),
        ({"appliedHash": "x"}, "", "true"),
        # The Addon resource was lost but the add-on is running, so this is not an install.
        (None, "app", "true"),
        (None, "other", "false"),
    ],
)
def test_chart_renders_as_upgrade_if_applied_or_running(
    run: FakeRun,
    repository: Repository,
    binary_paths: dict[str, Path],
    status: dict[str, Any] | None,
    owner: str,
    upgrade: str,
) -> None:
    run.info.options.helm = str(binary_paths["helm"])
    run.info.commit = repository.commit({"app/Chart.yaml": CHART, "app/templates/a.yaml": UPGRADE})
    run.info.repository = str(repository.path)
    run.add("app", objects=None, status=status)
    run.set_discovery(*SERVED)
    live = ObjectMetadata(ObjectKey("", "ConfigMap", "web", "mode"), "u", "1", labels={OWNER_LABEL: owner})
    with patch.object(Cluster, "take_snapshot", return_value=Snapshot({live.key: live}, {("", "ConfigMap")})):
        (item,) = render_addon(run.addon("app")).objects
    assert item.manifest["data"] == {"upgrade": upgrade}


@pytest.mark.parametrize(
    ("template", "result"),
    [
        ('{{ .Capabilities.APIVersions.Has "gone.io/v1/Thing" }}',
         "add-on app: the chart checks for gone.io/v1/Thing, but that API group is unavailable. Try again later."),
        ('{{ .Capabilities.APIVersions.Has "gone.io/v1" }}', []),
        ("{{ .Capabilities.APIVersions.Has .Values.one }}",
         ["rendered without the kinds of these unavailable API groups: gone.io/v1"]),
        ("no check", []),
    ],
)  # fmt: skip
def test_unavailable_api_group_is_not_treated_as_absent(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path], template: str, result: str | list[str]
) -> None:
    run.info.options.helm = str(binary_paths["helm"])
    text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {it: '" + template + "'}}"
    files = {"app/Chart.yaml": CHART, "app/templates/a.yaml": text, "app/values.yaml": "one: x/v1"}
    run.info.commit = repository.commit(files)
    run.info.repository = str(repository.path)
    run.add("app", objects=None)
    run.set_discovery(*SERVED, stale=["gone.io/v1"])
    if isinstance(result, list):
        assert render_addon(run.addon("app")).warnings == result
    else:
        with pytest.raises(AddonError) as caught:
            render_addon(run.addon("app"))
        assert str(caught.value) == result


def test_unwritable_work_directory_is_addon_error(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    run.info.options.helm = str(binary_paths["helm"])
    run.info.commit = repository.commit({"app/Chart.yaml": CHART, "app/templates/a.yaml": UPGRADE})
    run.info.repository = str(repository.path)
    run.add("app", objects=None)
    run.set_discovery(*SERVED)
    addon = run.addon("app")
    # Simulate a full disk with a directory in which no file can be created.
    (run.directory.path / "work").symlink_to("/proc/self")
    with pytest.raises(AddonError, match=r"^add-on app: cannot write temporary files: "):
        render_addon(addon)


def test_digest_and_render_key_differ_between_addons(run: FakeRun, repository: Repository) -> None:
    render_manifests(run, repository, make_config_map("a"), name="one")
    render_manifests(run, repository, make_config_map("a"), name="two")
    render_manifests(run, repository, make_config_map("a"), name="three", releaseName="other")
    bundles = {bundle.name: bundle for bundle in run.directory.load_bundles()}
    # The owner label contains the add-on name, so equal sources produce different objects.
    assert len({bundle.digest for bundle in bundles.values()}) == 3
    assert len({bundle.render_key for bundle in bundles.values()}) == 3


# Generated values


def template(data: str, name: str = "generated", kind: str = "Secret") -> str:
    return f"apiVersion: v1\nkind: {kind}\nmetadata: {{name: {name}}}\ndata:\n{data}\n"


def render_templates(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path], templates: dict[str, str], **definition: Any
) -> Bundle:
    """Render a chart with these templates."""
    run.info.options.helm, run.info.options.kustomize = str(binary_paths["helm"]), str(binary_paths["kustomize"])
    files = {f"app/templates/{file}": text for file, text in templates.items()}
    run.info.commit = repository.commit({"app/Chart.yaml": CHART, "app/values.yaml": "own: 1", **files})
    run.info.repository = str(repository.path)
    run.add("app", objects=None, **definition)
    run.set_discovery(*SERVED)
    (run.directory.path / "bundle/app.json").unlink(missing_ok=True)
    return render_addon(run.addon("app"))


RANDOM = {
    "a.yaml": template("  password: {{ randAlphaNum 20 | b64enc }}\n  own: {{ .Values.own | toString | b64enc }}"),
    "b.yaml": template("  sum: {{ randAlphaNum 20 | sha256sum }}", "summed", "ConfigMap"),
    "c.yaml": template("  own: fixed", "fixed", "ConfigMap"),
}


@pytest.mark.case("trap-02")
def test_generated_values_are_reported_and_excluded_from_digest(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    bundle = render_templates(run, repository, binary_paths, RANDOM)
    seconds = {item.key.name: item.second_render for item in bundle.objects}
    assert {name for name, second in seconds.items() if second} == {"generated", "summed"}
    assert seconds["generated"] and seconds["generated"]["metadata"]["labels"] == {OWNER_LABEL: "app"}
    assert bundle.warnings == [
        "fields that the chart generates keep their live values in Secret generated, ConfigMap web/summed"
    ]
    run.info.options.cache_directory += "-of-another-machine"
    again = render_templates(run, repository, binary_paths, RANDOM)
    assert again.objects != bundle.objects
    assert (again.digest, again.render_key) == (bundle.digest, bundle.render_key)
    changed = render_templates(run, repository, binary_paths, RANDOM, values={"own": 2})
    assert (changed.digest != bundle.digest, changed.render_key != bundle.render_key) == (True, True)


def test_generated_values_are_never_cached(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path], tmp_path: Path
) -> None:
    """Clusters may share a cache, and a deleted Secret must get a new value."""
    other = FakeRun(tmp_path / "of another cluster")
    other.info.options.cache_directory = run.info.options.cache_directory
    bundles = [render_templates(each, repository, binary_paths, RANDOM) for each in (run, run, other)]
    passwords = {bundle.objects[0].manifest["data"]["password"] for bundle in bundles}
    assert len(passwords) == 3
    assert len({(bundle.digest, bundle.render_key, bundle.from_cache) for bundle in bundles}) == 1


def test_generated_values_removed_by_patches_are_ignored(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    patches = [
        {"patch": "- {op: replace, path: /data/password, value: Zml4ZWQ=}", "target": {"name": "generated"}},
        {"patch": "{kind: ConfigMap, apiVersion: v1, metadata: {name: summed}, $patch: delete}"},
    ]
    bundle, again = (render_templates(run, repository, binary_paths, RANDOM, patches=patches) for _ in range(2))
    assert [item.second_render for item in bundle.objects] == [None, None]
    assert (bundle.warnings, again.objects, again.from_cache) == ([], bundle.objects, True)


def test_generated_values_warning_names_at_most_five_objects(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    generated = template("  a: {{ randAlpha 9 | b64enc }}")
    templates = {f"{letter}.yaml": generated.replace("name: generated", f"name: {letter}") for letter in "abcdefg"}
    (warning,) = render_templates(run, repository, binary_paths, templates).warnings
    assert warning.endswith(" Secret a, Secret b, Secret c, Secret d, Secret e and 2 more")


def test_generated_name_is_reported_and_keeps_digest_stable(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    named = {"a.yaml": template("  a: b", "generated-{{ randNumeric 9 }}", "ConfigMap")}
    bundle, again = (render_templates(run, repository, binary_paths, named) for _ in range(2))
    (item,) = bundle.objects
    assert (item.second_render, bundle.digest) == (None, again.digest)
    assert bundle.warnings == [f"every sync recreates the objects with generated names: {item.key}"]


def test_generated_hook_name_causes_no_warning(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    hook = template("  a: b", "hook-{{ randNumeric 9 }}", "ConfigMap").replace(
        "}}}", "}}, annotations: {helm.sh/hook: pre-install}}", 1
    )
    bundle, again = (render_templates(run, repository, binary_paths, {"a.yaml": hook}) for _ in range(2))
    assert (len(bundle.hooks), bundle.warnings, bundle.digest) == (1, [], again.digest)


LOOKUP = {"a.yaml": template('  found: "{{ lookup `v1` `Node` `` `` | len }}"', "found", "ConfigMap")}


def test_lookup_chart_is_rendered_again_after_dependency_changes(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path], cluster: FakeCluster
) -> None:
    run.add("operator")
    bundle = render_templates(run, repository, binary_paths, LOOKUP, dependsOn=["operator"])
    assert (bundle.used_cluster, bundle.incomplete_reason) == (True, "")
    assert render_addon(run.addon("app")) == bundle
    repository.commit({"app/templates/b.yaml": template("  a: b", "more", "ConfigMap")})
    run.info.commit = repository.git("rev-parse", "HEAD")
    assert render_addon(run.addon("app")) == bundle
    run.set_outcome(AddonResult("operator", pruned=[make_key("a")]))
    assert [item.key.name for item in render_addon(run.addon("app")).objects] == ["found", "more"]


UPGRADED = {"a.yaml": template('  upgrade: "{{ .Release.IsUpgrade }}"', "mode", "ConfigMap")}


@pytest.mark.parametrize(
    ("templates", "again"), [(LOOKUP, True), (UPGRADED, True), ({"c.yaml": RANDOM["c.yaml"]}, False)]
)
def test_renders_again_if_concurrent_install_affects_chart(
    run: FakeRun,
    repository: Repository,
    binary_paths: dict[str, Path],
    cluster: FakeCluster,
    templates: dict[str, str],
    again: bool,
) -> None:
    run.add_addon_resource("app", {})
    bundle = render_templates(run, repository, binary_paths, templates)
    repository.commit({"app/templates/b.yaml": template("  a: b", "more", "ConfigMap")})
    run.info.commit = repository.git("rev-parse", "HEAD")
    assert render_addon(run.addon("app")) == bundle
    run.add_addon_resource("app", {"appliedHash": "x"})
    run.resources["app"] = replace(run.resources["app"], resource_version="2")
    rerendered = render_addon(run.addon("app"))
    assert len(rerendered.objects) == len(bundle.objects) + again
    if templates is UPGRADED:
        assert rerendered.objects[0].manifest["data"] == {"upgrade": "true"}
    assert render_addon(run.addon("app")) == rerendered


def test_bundle_is_incomplete_when_lookup_is_denied(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path], cluster: FakeCluster
) -> None:
    cluster.forbidden = {"secrets"}
    lookup = template('  found: "{{ lookup `v1` `Secret` `w` `db` | len }}"', "found", "ConfigMap")
    bundle = render_templates(run, repository, binary_paths, {"a.yaml": lookup})
    assert "secrets is forbidden" in bundle.incomplete_reason
    assert bundle.warnings == [bundle.incomplete_reason]


CLOSED_PORT_URL = "http://127.0.0.1:1"
UNMATCHED_PATCH = {"patch": '[{"op": "remove", "path": "/data"}]', "target": {"name": "none"}}


def helm_source(repo: str = "URL", chart: str = "released", version: str = "1.0.0", **fields: Any) -> dict[str, Any]:
    return {"git": None, "helm": {"repo": repo, "chart": chart, "version": version, **fields}}


INVALID_SOURCES: list[tuple[dict[str, Any], str, str]] = [
    (helm_source(version="9.9.9"), "helm.version: URL",
     "9.9.9"),
    (helm_source(chart="releasd"), "helm.chart: URL", "released?"),
    (helm_source(repo=CLOSED_PORT_URL), f"helm.repo: {CLOSED_PORT_URL}", "connection refused"),
    (helm_source(repo="URL/none"), "helm.repo: URL/none", "index.yaml : 404"),
    (helm_source(repo="oci://x.io/charts"), "helm.repo: oci://x.io/charts", "only https://"),
    (helm_source(chart="absent"), "helm.version: URL", "404"),
    (helm_source(chart="altered"), "helm.version: URL", "digest"),
    (helm_source(valuesFiles=["app/a.yaml", "v.yaml"]), "helm.valuesFiles[1]: v.yaml", "file not found"),
    ({"git": {"path": "chart", "valuesFiles": ["v.yaml"]}}, "git.valuesFiles[0]: v.yaml", "file not found"),
    ({"git": {"path": "none"}}, "git.path: none", "not found in commit COMMIT"),
    ({"git": {"path": "app/a.yaml"}}, "git.path: app/a.yaml", "not a directory"),
    ({"git": {"path": "chart/templates"}}, "git.path: chart/templates", "no .yaml"),
    ({"git": {"path": "app", "revision": "v9"}}, "git.revision: DIRECTORY", '"v9" not found'),
    ({"git": {"path": "app", "repo": "file://DIRECTORY", "revision": "v9"}}, "git.revision: file://DIRECTORY",
     '"v9" not found'),
    ({"git": {"path": "app", "repo": "file://DIRECTORY", "revision": "e" * 40}}, "git.revision: file://DIRECTORY",
     f"{'e' * 40} not found"),
    ({"git": {"path": "app", "repo": "file://DIRECTORY/none"}}, "git.repo: file://DIRECTORY/none",
     "repository not found"),
    ({"git": {"path": "none", "repo": "file://DIRECTORY"}}, "git.path: none", "not found in commit COMMIT"),
    ({"patches": [{"path": "p.yaml"}]}, "patches[0].path: p.yaml", "file not found"),
    ({"patches": [UNMATCHED_PATCH]}, "patches[0]", "matches no object"),
    ({"values": {"a": "b"}}, "values", "do not support values"),
    ({"git": {"path": "chart"}, "valuesFrom": [{"secret": "s"}]}, "valuesFrom", "not supported yet"),
]  # fmt: skip


@pytest.mark.case("B55")
def test_source_errors_name_definition_file_and_field(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path], charts: ChartRepository
) -> None:
    """A second add-on with the same repository gets the cached error with its own file name."""
    for name in ("released", "absent", "altered"):
        charts.add(name, "1.0.0", {})
    charts.responses |= {
        "/absent-1.0.0.tgz": InjectedResponse(404),
        "/altered-1.0.0.tgz": InjectedResponse(content=b"another"),
    }
    run.info.options.helm, run.info.options.kustomize = str(binary_paths["helm"]), str(binary_paths["kustomize"])
    chart = {"chart/Chart.yaml": "{apiVersion: v2, name: c, version: 1.0.0}", "chart/templates/NOTES.txt": ""}
    commit = repository.commit({"app/a.yaml": json.dumps(make_config_map("a")), **chart})
    run.info.commit, run.info.repository = commit, str(repository.path)
    run.set_discovery(*SERVED)

    def expand(text: str) -> str:
        return text.replace("URL", charts.url).replace("DIRECTORY", str(repository.path)).replace("COMMIT", commit[:12])

    mismatches = []
    for number, (fields, location, fragment) in enumerate(INVALID_SOURCES):
        for name in (f"a{number}", f"b{number}")[: 2 if "repo" in (fields.get("git") or {}) else 1]:
            run.add(name, objects=None, **{"git": {"path": "app"}, **json.loads(expand(json.dumps(fields)))})
            with pytest.raises(AddonError) as caught:
                render_addon(run.addon(name))
            message, prefix = str(caught.value), f"add-on {name}: addons/{name}.yaml: {expand(location)}: "
            if not message.startswith(prefix) or expand(fragment) not in message.removeprefix(prefix):
                mismatches.append((message, prefix, fragment))
            assert run.directory.load_result(name).error == message.removeprefix(f"add-on {name}: ")
    assert mismatches == []


def test_unreachable_cluster_during_lookup_is_addon_error(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    with pytest.raises(AddonError, match=r"^add-on app: app: .*the cluster is unavailable: .*unreachable"):
        render_templates(run, repository, binary_paths, LOOKUP)
    assert run.directory.load_result("app").phase == "Error"


def test_chart_without_lookup_is_not_rendered_again_after_dependency_changes(
    run: FakeRun, repository: Repository, binary_paths: dict[str, Path]
) -> None:
    run.add("operator").set_outcome(AddonResult("operator", pruned=[make_key("a")]))
    bundle = render_templates(run, repository, binary_paths, {"c.yaml": RANDOM["c.yaml"]}, dependsOn=["operator"])
    repository.commit({"app/templates/b.yaml": template("  a: b", "more", "ConfigMap")})
    run.info.commit = repository.git("rev-parse", "HEAD")
    assert render_addon(run.addon("app")) == bundle
