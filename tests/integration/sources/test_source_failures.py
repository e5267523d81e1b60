"""A source that cannot be fetched or rendered fails only its own add-on, with a one-line error, and prunes nothing."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from tests.support.chart_repository import Answer, ChartRepository, write_chart
from tests.support.engine import Engine, Run
from tests.support.kube import Kube
from tests.support.objects import config_map, namespace

NAMESPACE = "source-failures"
INTACT = "failing-intact"
INSTALLED = ("failing-version", "failing-download", "failing-template", "failing-patch", "failing-directory")
"""One add-on for each stage that can fail is installed before its source breaks."""

CHART = {
    "templates/config.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: {{ .Release.Name }}}\n",
    "values.schema.json": '{"properties": {"size": {"type": "integer"}}}',
    "values.yaml": "size: 1\n",
}
MESSAGES = {
    "failing-version": "{file}: helm.version: {url}: there is no version 1.0.9 of the chart app. "
    "The nearest are 1.0.0, 1.1.0, 1.2.0.",
    "failing-chart": "{file}: helm.chart: {url}: there is no chart ap. Did you mean app?",
    "failing-connection": "{file}: helm.repo: http://127.0.0.1:9: can't be reached: connection refused. "
    "Check the URL, the network and the proxy.",
    "failing-digest": "{file}: helm.version: {url}: the archive of altered 1.0.0 has another digest than its index "
    "says. It is broken or was exchanged; ask who runs the repository.",
    "failing-download": "{file}: helm.repo: {url}: the connection ended in the middle of a download. Try again.",
    "failing-archive": "{file}: helm.version: {url}: the archive that the index names is not there (404 Not Found). "
    "Use another version of the chart.",
    "failing-template": "app/templates/config.yaml:1: size is required. Correct the values.",
    "failing-kubernetes": "app-1.2.0: the chart is for Kubernetes >=1.99.0, and the cluster is {version}. "
    "Use another version of the chart.",
    "failing-schema": "app-1.0.0: the values do not fit the schema of app: size: got string, want integer. "
    "Correct the values.",
    "failing-base": "failing-base/kustomization.yaml: resources[0]: ../missing is not in commit {commit}. "
    "Correct the path, or commit it.",
    "failing-patch": "failing-patch: patches: remove of /data/none does not apply. Correct its path.",
    "failing-remote": "failing-remote/kustomization.yaml: resources[0]: lies outside of the repository. Copy it into "
    "the repository, write ./ before the name of a folder, or add remote to addon_kustomize_allow.",
    "failing-directory": "{file}: git.path: nowhere: commit {commit} has no such folder",
}


def publish_charts(charts: ChartRepository) -> None:
    """Publish all charts with one `helm package` call, and break the download of three."""
    overrides = {
        ("app", "1.1.0"): {"templates/config.yaml": '{{ required "size is required" .Values.none }}'},
        ("app", "1.2.0"): {"Chart.yaml": 'kubeVersion: ">=1.99.0"\n'},
        **{(name, "1.0.0"): {} for name in ("app", "altered", "truncated", "absent")},
    }
    directories = [
        str(write_chart(charts.folder.with_name(version), name, version, CHART | files))
        for (name, version), files in overrides.items()
    ]
    charts.helm("package", *directories, "--destination", str(charts.folder))
    charts.index()
    charts.answers["/altered-1.0.0.tgz"] = Answer(content=(charts.folder / "app-1.0.0.tgz").read_bytes())
    charts.answers["/truncated-1.0.0.tgz"] = Answer(half=True)
    charts.answers["/absent-1.0.0.tgz"] = Answer(status=404)


def break_sources(engine: Engine, url: str) -> None:
    repository = engine.repository

    def helm(chart: str = "app", version: str = "1.0.0", repo: str = url) -> dict[str, Any]:
        return {"git": None, "helm": {"repo": repo, "chart": chart, "version": version}}

    definitions = {
        "failing-version": helm(version="1.0.9"),
        "failing-chart": helm("ap"),
        "failing-connection": helm(repo="http://127.0.0.1:9"),
        "failing-digest": helm("altered"),
        "failing-download": helm("truncated"),
        "failing-archive": helm("absent"),
        "failing-template": helm(version="1.1.0"),
        "failing-kubernetes": helm(version="1.2.0"),
        "failing-schema": helm() | {"values": {"size": "many"}},
        "failing-directory": {"git": {"path": "nowhere"}},
    }
    for addon in MESSAGES:
        repository.define(addon, namespace=NAMESPACE, **definitions.get(addon, {}))
    patch = {"patch": '[{"op": "remove", "path": "/data/none"}]', "target": {"kind": "ConfigMap"}}
    repository.write("failing-patch/kustomization.yaml", [{"resources": ["objects.yaml"], "patches": [patch]}])
    repository.write("failing-base/kustomization.yaml", [{"resources": ["../missing"]}])
    repository.write("failing-remote/kustomization.yaml", [{"resources": ["https://example.com/base?ref=main"]}])


@dataclass(frozen=True)
class Failure:
    """The sync of the installed add-ons after all sources broke, and the expected error of each add-on."""

    engine: Engine
    run: Run
    messages: dict[str, str]


@pytest.fixture(scope="module")
def failure(new_engine: Callable[[], Engine], charts: ChartRepository, kube: Kube) -> Failure:
    engine = new_engine()
    repository = engine.repository
    kube.create(namespace(NAMESPACE))
    for addon in INSTALLED:
        repository.addon(addon, config_map(addon), namespace=NAMESPACE)
    engine.sync().synced()

    publish_charts(charts)
    break_sources(engine, charts.url)
    repository.addon(INTACT, config_map(INTACT), namespace=NAMESPACE)
    version = kube.request("GET", "/version")["gitVersion"]
    facts = {"url": charts.url, "commit": repository.commit()[:12], "version": version}
    messages = {addon: text.format(file=repository.file_of(addon), **facts) for addon, text in MESSAGES.items()}
    return Failure(engine, engine.sync(only=[*INSTALLED, INTACT]).failed(), messages)


@pytest.mark.case("B55")
@pytest.mark.parametrize("addon", INSTALLED)
def test_source_error_names_the_location_and_the_fix(failure: Failure, addon: str) -> None:
    assert failure.run.phases[addon] == "Error"
    assert failure.run.why(addon) == failure.messages[addon]


@pytest.mark.long
def test_preview_reports_download_schema_and_kustomization_errors(failure: Failure) -> None:
    expected = {addon: message for addon, message in failure.messages.items() if addon not in INSTALLED}

    run = failure.engine.preview(only=list(expected)).failed()

    assert {addon: run.why(addon) for addon in expected} == expected
    assert {run.phases[addon] for addon in expected} == {"Error"}


def test_source_errors_do_not_stop_other_addons(failure: Failure, kube: Kube) -> None:
    failure.run.synced(INTACT)
    assert kube.find("configmap", INTACT, NAMESPACE)


@pytest.mark.case("B55")
def test_source_error_keeps_installed_objects_and_inventory(failure: Failure, kube: Kube) -> None:
    assert {request.name for request in failure.run.requests.writes.on_objects} == {INTACT}
    for addon in INSTALLED:
        assert kube.get("configmap", addon, NAMESPACE)["data"] == {"key": "value"}
        assert kube.inventory(addon) == {f"ConfigMap {NAMESPACE}/{addon}": "applied"}


@pytest.mark.long
def test_slow_chart_repository_times_out_after_a_progress_line(engine: Engine, charts: ChartRepository) -> None:
    url = f"{charts.url}/slow"
    charts.answers["/slow/index.yaml"] = Answer(seconds=60)
    engine.repository.define("failing-slow", git=None, helm={"repo": url, "chart": "slow", "version": "1.0.0"})

    run = engine.preview(program_seconds=2).failed()

    assert "did not end within 2 s" in run.why("failing-slow")
    assert f"failing-slow: downloading the chart slow 1.0.0 from {url}" in run.output
