"""Chart repositories, chart directories, kustomizations and plain YAML are rendered for the cluster, and only once."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.support.chart_repository import ChartRepository, write_chart
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.logged_binaries import pop_logged_calls
from tests.support.objects import config_map, custom_resource_definition

NAMESPACE = "source-kinds"
PROVIDER, CONSUMER = "source-provider", "source-consumer"
DIRECTORY, OVERLAY, PLAIN = "source-directory", "source-overlay", "source-plain"
ADDONS = (PROVIDER, CONSUMER, DIRECTORY, OVERLAY, PLAIN)

RELEASE_INFO = """
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data:
  namespace: {{ .Release.Namespace }}
  version: {{ .Capabilities.KubeVersion.Version }}
  built-in: {{ .Capabilities.APIVersions.Has "apps/v1/Deployment" | quote }}
  provided: {{ .Capabilities.APIVersions.Has "sources.example.com/v1/Sourced" | quote }}
  unserved: {{ .Capabilities.APIVersions.Has "sources.example.com/v7" | quote }}
  color: {{ .Values.color | quote }}
"""
COMPUTED = """
apiVersion: v1
kind: ConfigMap
metadata: {name: computed}
data:
{{- range $index, $entry := list "sources.example.com/v1/Sourced" "plain.sources.example.com/v1" }}
  has-{{ $index }}: {{ $.Capabilities.APIVersions.Has $entry | quote }}
{{- end }}
"""
KUSTOMIZATION = {
    "resources": ["../../base"],
    "namePrefix": "prod-",
    "configMapGenerator": [{"name": "settings", "literals": ["level=info"]}],
}


@dataclass(frozen=True)
class State:
    """A run, its helm and kustomize calls, and the ConfigMap data and Addon resources after it."""

    run: Run
    commit: str
    calls: list[str]
    data: dict[str, dict[str, str]]
    addons: dict[str, Object]


@pytest.fixture(scope="module")
def engine(new_engine: Callable[[], Engine]) -> Engine:
    return new_engine()


@pytest.fixture(scope="module")
def states(engine: Engine, charts: ChartRepository, kube: Kube) -> dict[str, State]:
    """Run a preview, two syncs, a sync with one changed value, and a sync with an empty cache."""
    repository = engine.repository

    def run(**options: Any) -> State:
        result = engine.sync(**options).assert_succeeded()
        data = {item["metadata"]["name"]: item["data"] for item in kube.list("configmap", namespace=NAMESPACE)}
        addons = {item["metadata"]["name"]: item for item in kube.list("radd")}
        commit = repository.git("rev-parse", "--short=12", "HEAD")
        return State(result, commit, pop_logged_calls(engine.directory), data, addons)

    def define_provider(color: str) -> None:
        helm = {"repo": charts.url, "chart": "provider", "version": "1.2.3"}
        fields = {"git": None, "helm": helm, "values": {"color": color}}
        repository.define(PROVIDER, namespace=NAMESPACE, createNamespace=True, **fields)

    def dependent(*others: str) -> dict[str, Any]:
        return {"namespace": NAMESPACE, "dependsOn": [PROVIDER, *others]}

    crd = json.dumps(custom_resource_definition("sources.example.com", "Sourced"))
    charts.add(
        "provider", "1.2.3", {"crds/a.yaml": crd, "templates/a.yaml": RELEASE_INFO, "values.yaml": "color: default\n"}
    )
    define_provider("a {{ template }}")

    charts.add("consumer", "1.0.0", {"templates/a.yaml": RELEASE_INFO})
    consumer = {"repo": charts.url, "chart": "consumer", "version": "1.0.0"}
    repository.define(CONSUMER, **dependent(), git=None, helm=consumer, releaseName="other-name")

    values = {"common.yaml": "color: common\n", "prod.yaml": "color: prod\n"}
    write_chart(
        repository.path, "chart", "0.0.1", {"templates/a.yaml": RELEASE_INFO, "templates/b.yaml": COMPUTED, **values}
    )
    git = {"path": "chart", "valuesFiles": [f"chart/{name}" for name in values]}
    repository.define(DIRECTORY, **dependent(PLAIN), git=git)

    repository.write("app/base/kustomization.yaml", [{"resources": ["objects.yaml"]}])
    repository.write("app/base/objects.yaml", [config_map("base")])
    repository.write("app/overlays/prod/kustomization.yaml", [KUSTOMIZATION])
    repository.define(OVERLAY, **dependent(), git={"path": "app/overlays/prod"})

    repository.addon(PLAIN, custom_resource_definition("plain.sources.example.com", "Other"), **dependent())

    results = {"preview": run(check=True, diff=True), "first": run(), "second": run()}
    define_provider("new")
    results["changed"] = run()
    return results | {"uncached": run(cache_dir=engine.directory / "empty" / "cache", only=[PROVIDER, OVERLAY])}


@pytest.mark.smoke
def test_every_kind_of_source_is_synced(states: dict[str, State]) -> None:
    for name in ("first", "second", "changed"):
        assert states[name].run.phases == dict.fromkeys(ADDONS, "Synced"), name


@pytest.mark.smoke
@pytest.mark.parametrize(
    ("release", "color"), [(PROVIDER, "a {{ template }}"), ("other-name", ""), (DIRECTORY, "prod")]
)
def test_chart_receives_its_release_values_and_cluster_capabilities(
    states: dict[str, State], kube: Kube, release: str, color: str
) -> None:
    """The capabilities include the CRDs of dependencies, even in the run that installs those."""
    assert states["first"].data[release] == {
        "namespace": NAMESPACE,
        "version": kube.request("GET", "/version")["gitVersion"],
        "built-in": "true",
        "provided": "true",
        "unserved": "false",
        "color": color,
    }


def test_chart_can_query_capabilities_with_computed_names(states: dict[str, State]) -> None:
    assert states["first"].data["computed"] == {"has-0": "true", "has-1": "true"}


@pytest.mark.smoke
def test_kustomization_is_built_with_its_base_and_generators(states: dict[str, State]) -> None:
    data = states["first"].data

    assert data["prod-base"] == {"key": "value"}
    assert [data[name] for name in data if name.startswith("prod-settings-")] == [{"level": "info"}]


def test_preview_downloads_and_renders_each_source_once(states: dict[str, State]) -> None:
    calls = states["preview"].calls

    # The provider is rendered a second time, because it queries a CRD that it contains.
    assert [calls.count(call) for call in ("helm pull", "helm template", "kustomize build")] == [2, 4, 1]
    assert not states["preview"].run.requests.writes


def test_sync_reuses_the_renders_of_a_preview(states: dict[str, State]) -> None:
    assert states["first"].calls == []


def test_unchanged_sync_renders_and_writes_nothing(states: dict[str, State]) -> None:
    second = states["second"]

    assert second.calls == []
    assert second.run.changed == 0
    assert not second.run.requests.writes
    assert second.addons == states["first"].addons


def test_changed_value_renders_and_updates_only_its_addon(states: dict[str, State]) -> None:
    changed = states["changed"]
    counts = {addon: changed.run.counts(addon) for addon in ADDONS}

    assert changed.calls == ["helm template"]
    assert changed.data[PROVIDER]["color"] == "new"
    assert counts.pop(PROVIDER) == {"updated": 1, "unchanged": 2}
    assert {column for row in counts.values() for column in row} == {"unchanged"}


def test_sync_with_an_empty_cache_renders_again_but_writes_nothing(states: dict[str, State]) -> None:
    uncached = states["uncached"]

    uncached.run.assert_synced(PROVIDER, OVERLAY)
    assert {"helm template", "kustomize build"} <= set(uncached.calls)
    assert uncached.run.changed == 0
    assert not uncached.run.requests.writes


def test_addon_status_has_the_chart_version_or_the_commit(states: dict[str, State]) -> None:
    first = states["first"]

    assert {addon: first.addons[addon]["status"]["revision"] for addon in ADDONS} == {
        PROVIDER: "provider-1.2.3",
        CONSUMER: "consumer-1.0.0",
        **dict.fromkeys((DIRECTORY, OVERLAY, PLAIN), first.commit),
    }


@pytest.mark.usefixtures("states")
def test_cache_is_accessible_only_to_its_owner(engine: Engine) -> None:
    paths = list(Path(engine.variables["cache_dir"]).rglob("*"))

    assert any(path.is_file() for path in paths)
    assert [path for path in paths if path.stat().st_mode & 0o077] == []
