"""Tests for the render step, which turns a source into a bundle."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import ObjectResult, Outcome
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import render
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Resource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import ObjectMetadata, Snapshot
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.gitops import Repository
from tests.support.chart_repository import Answer, ChartRepository
from tests.support.fake_run import FakeRun, config, key

pytestmark = pytest.mark.usefixtures("warm_cache")

SERVED = [
    Resource("", "v1", "ConfigMap", "configmaps", True, ("get",), ()),
    Resource("", "v1", "Namespace", "namespaces", False, ("get",), ()),
    Resource("x.io", "v2", "Thing", "things", True, ("get",), ()),
    Resource(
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


def made(run: FakeRun, repository: Repository, *manifests: Any, name: str = "app", **definition: Any) -> list[str]:
    """Render the manifests and return the keys of the objects in the bundle."""
    files = {f"{name}/{number}.json": json.dumps(manifest) for number, manifest in enumerate(manifests)}
    run.info.commit = repository.commit(files)
    run.info.repository = str(repository.path)
    run.add(name, objects=None, **definition)
    run.serves(*SERVED)
    bundle = render(run.session, name, print)
    assert run.directory.bundle(name) == bundle
    return [str(item.key) for item in bundle.objects]


@pytest.mark.parametrize(
    ("manifests", "keys"),
    [
        ([config("a")], ["ConfigMap web/a"]),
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
        ([{**crd(), "spec": "text"}, config("a")], ["CustomResourceDefinition widgets.y.io", "ConfigMap web/a"]),
        ([crd(versions=[{"name": ["v1"], "served": True}]), config("a")],
         ["CustomResourceDefinition widgets.y.io", "ConfigMap web/a"]),
    ],
)  # fmt: skip
def test_resolves_object_scope_from_discovery_and_bundled_crds(
    run: FakeRun, repository: Repository, manifests: list[Any], keys: list[str]
) -> None:
    assert made(run, repository, *manifests) == keys


def test_resolves_scope_from_crd_of_dependency(run: FakeRun, repository: Repository) -> None:
    run.add("operator", objects=[crd()])
    assert made(run, repository, widget(), dependsOn=["operator"]) == ["Widget web/w"]


@pytest.mark.parametrize("manifest", ["text", [1], {"kind": "A"}, {"apiVersion": ["v1"], "kind": "A"}, 5])
def test_invalid_document_is_addon_error_naming_file(run: FakeRun, repository: Repository, manifest: Any) -> None:
    with pytest.raises(AddonError, match=r"^add-on app: app/0.json: "):
        made(run, repository, manifest)
    outcome = run.directory.outcome("app")
    assert (outcome.phase, outcome.error[:12]) == ("Error", "add-on app: ")
    assert run.directory.bundle("app") is None


@pytest.mark.parametrize(
    ("annotations", "message"),
    [
        (["/ConfigMap/web/b", "/ConfigMap/web/a"],
         "add-on app: a cycle, each comes after the next: ConfigMap web/a -> ConfigMap web/b (depends-on) -> "
         "ConfigMap web/a (depends-on)"),
        (["b"], "add-on app: ConfigMap web/a: annotation rendimiento.ai/depends-on: 'b' is not "
         "<group>/<kind>/<namespace>/<name>. The core group and the namespace of cluster-scoped kinds are empty: "
         "/Service/web/api."),
    ],
)  # fmt: skip
def test_render_rejects_invalid_depends_on_annotations(
    run: FakeRun, repository: Repository, annotations: list[str], message: str
) -> None:
    manifests = [config(name) for name in "ab"]
    for manifest, text in zip(manifests, annotations, strict=False):
        manifest["metadata"]["annotations"] = {"rendimiento.ai/depends-on": text}
    with pytest.raises(AddonError) as caught:
        made(run, repository, *manifests)
    assert str(caught.value) == message


def test_render_rejects_key_secret_in_state_namespace(run: FakeRun, repository: Repository) -> None:
    run.info.options.state_namespace = "mine"
    secret = {**config("addon-key", "mine"), "kind": "Secret"}
    with pytest.raises(AddonError, match=r"^add-on app: Secret mine/addon-key: is an object of rendimiento.addons it"):
        made(run, repository, secret)


def test_second_render_in_one_run_returns_stored_bundle(run: FakeRun, repository: Repository) -> None:
    made(run, repository, config("a"))
    repository.commit({"app/0.json": None, "app/1.json": json.dumps(config("b"))})
    assert [item.key.name for item in render(run.session, "app", print).objects] == ["a"]


UPGRADE = """
apiVersion: v1
kind: ConfigMap
metadata: {name: told}
data: {upgrade: "{{ .Release.IsUpgrade }}"}
"""
CHART = "{apiVersion: v2, name: app, version: 1.0.0}"


@pytest.mark.parametrize(
    ("status", "labelled", "upgrade"),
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
    programs: dict[str, Path],
    status: dict[str, Any] | None,
    labelled: str,
    upgrade: str,
) -> None:
    run.info.options.helm = str(programs["helm"])
    run.info.commit = repository.commit({"app/Chart.yaml": CHART, "app/templates/a.yaml": UPGRADE})
    run.info.repository = str(repository.path)
    run.add("app", objects=None, status=status)
    run.serves(*SERVED)
    live = ObjectMetadata(ObjectKey("", "ConfigMap", "web", "told"), "u", "1", labels={OWNER_LABEL: labelled})
    run.directory.write_json("snapshot.json", Snapshot({live.key: live}, {("", "ConfigMap")}).to_json())
    (item,) = render(run.session, "app", print).objects
    assert item.manifest["data"] == {"upgrade": upgrade}


@pytest.mark.parametrize(
    ("template", "result"),
    [
        ('{{ .Capabilities.APIVersions.Has "gone.io/v1/Thing" }}',
         "add-on app: it depends on whether gone.io/v1/Thing is served, and the server of that API group does not "
         "answer. Try again when it does."),
        ('{{ .Capabilities.APIVersions.Has "gone.io/v1" }}', []),
        ("{{ .Capabilities.APIVersions.Has .Values.one }}",
         ["rendered without the kinds of gone.io/v1, whose server does not answer"]),
        ("no question", []),
    ],
)  # fmt: skip
def test_unavailable_api_group_is_not_treated_as_absent(
    run: FakeRun, repository: Repository, programs: dict[str, Path], template: str, result: str | list[str]
) -> None:
    run.info.options.helm = str(programs["helm"])
    text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {it: '" + template + "'}}"
    files = {"app/Chart.yaml": CHART, "app/templates/a.yaml": text, "app/values.yaml": "one: x/v1"}
    run.info.commit = repository.commit(files)
    run.info.repository = str(repository.path)
    run.add("app", objects=None)
    run.serves(*SERVED, stale=["gone.io/v1"])
    if isinstance(result, list):
        assert render(run.session, "app", print).warnings == result
    else:
        with pytest.raises(AddonError) as caught:
            render(run.session, "app", print)
        assert str(caught.value) == result


def test_unwritable_work_directory_is_addon_error(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    run.info.options.helm = str(programs["helm"])
    run.info.commit = repository.commit({"app/Chart.yaml": CHART, "app/templates/a.yaml": UPGRADE})
    run.info.repository = str(repository.path)
    run.add("app", objects=None)
    run.serves(*SERVED)
    session = run.session
    # Simulate a full disk with a directory in which no file can be created.
    (run.directory.path / "work").symlink_to("/proc/self")
    with pytest.raises(AddonError, match=r"^add-on app: temporary files can't be written: .*[.] Make room, or set "):
        render(session, "app", print)


def test_digest_and_render_key_differ_between_addons(run: FakeRun, repository: Repository) -> None:
    made(run, repository, config("a"), name="one")
    made(run, repository, config("a"), name="two")
    made(run, repository, config("a"), name="three", releaseName="other")
    bundles = {bundle.name: bundle for bundle in run.directory.bundles()}
    # The owner label contains the add-on name, so equal sources produce different objects.
    assert len({bundle.digest for bundle in bundles.values()}) == 3
    assert len({bundle.render_key for bundle in bundles.values()}) == 3


# Generated values


def template(data: str, name: str = "made", kind: str = "Secret") -> str:
    return f"apiVersion: v1\nkind: {kind}\nmetadata: {{name: {name}}}\ndata:\n{data}\n"


def bundle_of(
    run: FakeRun, repository: Repository, programs: dict[str, Path], templates: dict[str, str], **definition: Any
) -> Bundle:
    """Render a chart with these templates."""
    run.info.options.helm, run.info.options.kustomize = str(programs["helm"]), str(programs["kustomize"])
    files = {f"app/templates/{file}": text for file, text in templates.items()}
    run.info.commit = repository.commit({"app/Chart.yaml": CHART, "app/values.yaml": "own: 1", **files})
    run.info.repository = str(repository.path)
    run.add("app", objects=None, **definition)
    run.serves(*SERVED)
    (run.directory.path / "bundle/app.json").unlink(missing_ok=True)
    return render(run.session, "app", print)


RANDOM = {
    "a.yaml": template("  password: {{ randAlphaNum 20 | b64enc }}\n  own: {{ .Values.own | toString | b64enc }}"),
    "b.yaml": template("  sum: {{ randAlphaNum 20 | sha256sum }}", "summed", "ConfigMap"),
    "c.yaml": template("  own: fixed", "fixed", "ConfigMap"),
}


@pytest.mark.case("trap-02")
def test_generated_values_are_reported_and_excluded_from_digest(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    bundle = bundle_of(run, repository, programs, RANDOM)
    seconds = {item.key.name: item.second for item in bundle.objects}
    assert {name for name, second in seconds.items() if second} == {"made", "summed"}
    assert seconds["made"] and seconds["made"]["metadata"]["labels"] == {OWNER_LABEL: "app"}
    assert bundle.warnings == [
        "made up by the chart and kept as they are in the cluster: Secret made, ConfigMap web/summed"
    ]
    run.info.options.cache += "-of-another-machine"
    again = bundle_of(run, repository, programs, RANDOM)
    assert again.objects != bundle.objects
    assert (again.digest, again.render_key) == (bundle.digest, bundle.render_key)
    changed = bundle_of(run, repository, programs, RANDOM, values={"own": 2})
    assert (changed.digest != bundle.digest, changed.render_key != bundle.render_key) == (True, True)


def test_generated_values_are_never_cached(
    run: FakeRun, repository: Repository, programs: dict[str, Path], tmp_path: Path
) -> None:
    """Clusters may share a cache, and a deleted Secret must get a new value."""
    other = FakeRun(tmp_path / "of another cluster")
    other.info.options.cache = run.info.options.cache
    bundles = [bundle_of(each, repository, programs, RANDOM) for each in (run, run, other)]
    passwords = {bundle.objects[0].manifest["data"]["password"] for bundle in bundles}
    assert len(passwords) == 3
    assert len({(bundle.digest, bundle.render_key, bundle.from_cache) for bundle in bundles}) == 1


def test_generated_values_removed_by_patches_are_ignored(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    patches = [
        {"patch": "- {op: replace, path: /data/password, value: Zml4ZWQ=}", "target": {"name": "made"}},
        {"patch": "{kind: ConfigMap, apiVersion: v1, metadata: {name: summed}, $patch: delete}"},
    ]
    bundle, again = (bundle_of(run, repository, programs, RANDOM, patches=patches) for _ in range(2))
    assert [item.second for item in bundle.objects] == [None, None]
    assert (bundle.warnings, again.objects, again.from_cache) == ([], bundle.objects, True)


def test_generated_values_warning_names_at_most_five_objects(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    made_up = template("  a: {{ randAlpha 9 | b64enc }}")
    templates = {f"{letter}.yaml": made_up.replace("name: made", f"name: {letter}") for letter in "abcdefg"}
    assert bundle_of(run, repository, programs, templates).warnings == [
        "made up by the chart and kept as they are in the cluster: "
        "Secret a, Secret b, Secret c, Secret d, Secret e and 2 more"
    ]


def test_generated_name_is_reported_and_keeps_digest_stable(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    named = {"a.yaml": template("  a: b", "made-{{ randNumeric 9 }}", "ConfigMap")}
    bundle, again = (bundle_of(run, repository, programs, named) for _ in range(2))
    (item,) = bundle.objects
    assert (item.second, bundle.digest) == (None, again.digest)
    assert bundle.warnings == [f"gets a new name with each render, so that each sync makes it anew: {item.key}"]


def test_generated_hook_name_causes_no_warning(run: FakeRun, repository: Repository, programs: dict[str, Path]) -> None:
    hook = template("  a: b", "hook-{{ randNumeric 9 }}", "ConfigMap").replace(
        "}}}", "}}, annotations: {helm.sh/hook: pre-install}}", 1
    )
    bundle, again = (bundle_of(run, repository, programs, {"a.yaml": hook}) for _ in range(2))
    assert (len(bundle.hooks), bundle.warnings, bundle.digest) == (1, [], again.digest)


LOOKS = {"a.yaml": template('  found: "{{ lookup `v1` `Node` `` `` | len }}"', "found", "ConfigMap")}


def test_lookup_chart_is_rendered_again_after_dependency_changes(
    run: FakeRun, repository: Repository, programs: dict[str, Path], cluster: FakeCluster
) -> None:
    run.add("operator")
    bundle = bundle_of(run, repository, programs, LOOKS, dependsOn=["operator"])
    assert (bundle.connected, bundle.incomplete) == (True, "")
    assert render(run.session, "app", print) == bundle
    repository.commit({"app/templates/b.yaml": template("  a: b", "more", "ConfigMap")})
    run.info.commit = repository.git("rev-parse", "HEAD")
    assert render(run.session, "app", print) == bundle
    run.outcome(Outcome("operator", pruned=[ObjectResult(key("a"))]))
    assert [item.key.name for item in render(run.session, "app", print).objects] == ["found", "more"]


UPGRADED = {"a.yaml": template('  upgrade: "{{ .Release.IsUpgrade }}"', "told", "ConfigMap")}


@pytest.mark.parametrize(
    ("templates", "again"), [(LOOKS, True), (UPGRADED, True), ({"c.yaml": RANDOM["c.yaml"]}, False)]
)
def test_renders_again_if_concurrent_install_affects_chart(
    run: FakeRun,
    repository: Repository,
    programs: dict[str, Path],
    cluster: FakeCluster,
    templates: dict[str, str],
    again: bool,
) -> None:
    run.add_record("app", {})
    bundle = bundle_of(run, repository, programs, templates)
    repository.commit({"app/templates/b.yaml": template("  a: b", "more", "ConfigMap")})
    run.info.commit = repository.git("rev-parse", "HEAD")
    assert render(run.session, "app", print) == bundle
    run.add_record("app", {"appliedHash": "x"})
    run.records["app"].resource_version = "2"
    made = render(run.session, "app", print)
    assert len(made.objects) == len(bundle.objects) + again
    if templates is UPGRADED:
        assert made.objects[0].manifest["data"] == {"upgrade": "true"}
    assert render(run.session, "app", print) == made


def test_bundle_is_incomplete_when_lookup_is_denied(
    run: FakeRun, repository: Repository, programs: dict[str, Path], cluster: FakeCluster
) -> None:
    cluster.forbidden = {"secrets"}
    asks = template('  found: "{{ lookup `v1` `Secret` `w` `db` | len }}"', "found", "ConfigMap")
    bundle = bundle_of(run, repository, programs, {"a.yaml": asks})
    assert bundle.incomplete.startswith("rendered without the objects that its lookups would find in the cluster: sec")
    assert bundle.warnings == [bundle.incomplete]


NONE = "http://127.0.0.1:1"
"""A closed port."""
TO_NOTHING = {"patch": '[{"op": "remove", "path": "/data"}]', "target": {"name": "none"}}


def of_charts(repo: str = "URL", chart: str = "released", version: str = "1.0.0", **fields: Any) -> dict[str, Any]:
    return {"git": None, "helm": {"repo": repo, "chart": chart, "version": version, **fields}}


WRONG: list[tuple[dict[str, Any], str, str]] = [
    (of_charts(version="9.9.9"), "helm.version: URL",
     "there is no version 9.9.9 of the chart released. The nearest are 1.0.0"),
    (of_charts(chart="releasd"), "helm.chart: URL", "there is no chart releasd. Did you mean released?"),
    (of_charts(repo=NONE), f"helm.repo: {NONE}", "can't be reached: connection refused"),
    (of_charts(repo="URL/none"), "helm.repo: URL/none", "is no chart repository: it has no index.yaml"),
    (of_charts(repo="oci://x.io/charts"), "helm.repo: oci://x.io/charts", "charts can be had from https:// only"),
    (of_charts(chart="absent"), "helm.version: URL", "the archive that the index names is not there (404"),
    (of_charts(chart="altered"), "helm.version: URL", "the archive of altered 1.0.0 has another digest"),
    (of_charts(valuesFiles=["app/a.yaml", "v.yaml"]), "helm.valuesFiles[1]: v.yaml", "is no file of commit"),
    ({"git": {"path": "chart", "valuesFiles": ["v.yaml"]}}, "git.valuesFiles[0]: v.yaml", "is no file of commit"),
    ({"git": {"path": "none"}}, "git.path: none", "commit COMMIT has no such folder"),
    ({"git": {"path": "app/a.yaml"}}, "git.path: app/a.yaml", "is a file, a folder is needed"),
    ({"git": {"path": "chart/templates"}}, "git.path: chart/templates", "holds no .yaml, .yml or .json file"),
    ({"git": {"path": "app", "revision": "v9"}}, "git.revision: FOLDER", "has no revision v9"),
    ({"git": {"path": "app", "repo": "file://FOLDER", "revision": "v9"}}, "git.revision: file://FOLDER",
     "has no revision v9"),
    ({"git": {"path": "app", "repo": "file://FOLDER", "revision": "e" * 40}}, "git.revision: file://FOLDER",
     f"has no commit {'e' * 40}"),
    ({"git": {"path": "app", "repo": "file://FOLDER/none"}}, "git.repo: file://FOLDER/none",
     "there is no git repository"),
    ({"git": {"path": "none", "repo": "file://FOLDER"}}, "git.path: none", "commit COMMIT has no such folder"),
    ({"patches": [{"path": "p.yaml"}]}, "patches[0].path: p.yaml", "is no file of commit"),
    ({"patches": [TO_NOTHING]}, "patches[0]", "its target selects no object"),
    ({"values": {"a": "b"}}, "values", "plain YAML takes no values"),
    ({"git": {"path": "chart"}, "valuesFrom": [{"secret": "s"}]}, "valuesFrom", "this version can't do that yet"),
]  # fmt: skip


@pytest.mark.case("B55")
def test_source_errors_name_definition_file_and_field(
    run: FakeRun, repository: Repository, programs: dict[str, Path], charts: ChartRepository
) -> None:
    """A second add-on with the same repository gets the cached error with its own file name."""
    for name in ("released", "absent", "altered"):
        charts.add(name, "1.0.0", {})
    charts.answers |= {"/absent-1.0.0.tgz": Answer(404), "/altered-1.0.0.tgz": Answer(content=b"another")}
    run.info.options.helm, run.info.options.kustomize = str(programs["helm"]), str(programs["kustomize"])
    chart = {"chart/Chart.yaml": "{apiVersion: v2, name: c, version: 1.0.0}", "chart/templates/NOTES.txt": ""}
    commit = repository.commit({"app/a.yaml": json.dumps(config("a")), **chart})
    run.info.commit, run.info.repository = commit, str(repository.path)
    run.serves(*SERVED)

    def filled(text: str) -> str:
        return text.replace("URL", charts.url).replace("FOLDER", str(repository.path)).replace("COMMIT", commit[:12])

    others = []
    for number, (fields, place, rest) in enumerate(WRONG):
        for name in (f"a{number}", f"b{number}")[: 2 if "repo" in (fields.get("git") or {}) else 1]:
            run.add(name, objects=None, **{"git": {"path": "app"}, **json.loads(filled(json.dumps(fields)))})
            with pytest.raises(AddonError) as caught:
                render(run.session, name, print)
            told, expected = str(caught.value), f"add-on {name}: addons/{name}.yaml: {filled(place)}: {filled(rest)}"
            others += [(told, expected)] if not told.startswith(expected) else []
            assert run.directory.outcome(name).error == told
    assert others == []


def test_unreachable_cluster_during_lookup_is_addon_error(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    with pytest.raises(AddonError, match=r"^add-on app: app: the chart asks the cluster .*unreachable.* Try again\.$"):
        bundle_of(run, repository, programs, LOOKS)
    assert run.directory.outcome("app").phase == "Error"


def test_chart_without_lookup_is_not_rendered_again_after_dependency_changes(
    run: FakeRun, repository: Repository, programs: dict[str, Path]
) -> None:
    run.add("operator").outcome(Outcome("operator", pruned=[ObjectResult(key("a"))]))
    bundle = bundle_of(run, repository, programs, {"c.yaml": RANDOM["c.yaml"]}, dependsOn=["operator"])
    repository.commit({"app/templates/b.yaml": template("  a: b", "more", "ConfigMap")})
    run.info.commit = repository.git("rev-parse", "HEAD")
    assert render(run.session, "app", print) == bundle
