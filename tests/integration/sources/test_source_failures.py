"""A source that cannot be fetched or rendered fails only its own add-on, with a one-line error, and prunes nothing."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.chart_repository import ChartRepository, InjectedResponse, write_chart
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
ERRORS = {
    "failing-version": ["{file}: helm.version: {url}: version 1.0.9 of chart app not found", "1.0.0, 1.1.0, 1.2.0"],
    "failing-chart": ["{file}: helm.chart: {url}: chart ap not found", "Did you mean app?"],
    "failing-connection": ["{file}: helm.repo: http://127.0.0.1:9: ", "connection refused", "Check the URL"],
    "failing-digest": ["{file}: helm.version: {url}: the digest of chart altered 1.0.0 ", "repository maintainer"],
    "failing-download": ["{file}: helm.repo: {url}: cannot download the chart: ", "unexpected EOF", "Try again"],
    "failing-archive": ["{file}: helm.version: {url}: ", "404 Not Found", "Use another version"],
    "failing-template": ["app/templates/config.yaml:1: size is required", "Correct the values"],
    "failing-kubernetes": ["app-1.2.0: ", "kubeVersion: >=1.99.0", "{version}", "Use a chart version"],
    "failing-schema": ["app-1.0.0: ", "size", "got string, want integer", "Correct the values"],
    "failing-base": ["failing-base/kustomization.yaml: resources[0]: ../missing not found in commit {commit}"],
    "failing-patch": ["failing-patch: ", "/data/none", "Check the path"],
    "failing-remote": ["failing-remote/kustomization.yaml: resources[0]: ", 'add "remote" to addon_kustomize_allow'],
    "failing-directory": ["{file}: git.path: nowhere: directory not found in commit {commit}"],
}
"""The start of each add-on's error message, followed by other fragments that it must contain."""


def publish_charts(charts: ChartRepository) -> None:
    """Publish all charts with one `helm package` call, and break the download of three."""
    overrides = {
        ("app", "1.1.0"): {"templates/config.yaml": '{{ required "size is required" .Values.none }}'},
        ("app", "1.2.0"): {"Chart.yaml": 'kubeVersion: ">=1.99.0"\n'},
        **{(name, "1.0.0"): {} for name in ("app", "altered", "truncated", "absent")},
    }
    directories = [
        str(write_chart(charts.directory.with_name(version), name, version, CHART | files))
        for (name, version), files in overrides.items()
    ]
    charts.helm("package", *directories, "--destination", str(charts.directory))
    charts.index()
    charts.responses["/altered-1.0.0.tgz"] = InjectedResponse(content=(charts.directory / "app-1.0.0.tgz").read_bytes())
    charts.responses["/truncated-1.0.0.tgz"] = InjectedResponse(truncate=True)
    charts.responses["/absent-1.0.0.tgz"] = InjectedResponse(status=404)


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
    for addon in ERRORS:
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
    fragments: dict[str, list[str]]

    def assert_reported(self, run: Run, addon: str) -> None:
        """Assert that a run reports the add-on's expected error."""
        message, (start, *others) = run.message(addon), self.fragments[addon]
        assert (run.phases[addon], run.reason(addon)) == ("Error", Code.RENDER_FAILED), message
        assert message.startswith(start), message
        assert [fragment for fragment in others if fragment not in message] == [], message
        assert "\n" not in message


@pytest.fixture(scope="module")
def failure(new_engine: Callable[[], Engine], charts: ChartRepository, kube: Kube) -> Failure:
    engine = new_engine()
    repository = engine.repository
    kube.create(namespace(NAMESPACE))
    for addon in INSTALLED:
        repository.addon(addon, config_map(addon), namespace=NAMESPACE)
    engine.sync().assert_synced()

    publish_charts(charts)
    break_sources(engine, charts.url)
    repository.addon(INTACT, config_map(INTACT), namespace=NAMESPACE)
    version = kube.request("GET", "/version")["gitVersion"]
    parameters = {"url": charts.url, "commit": repository.commit()[:12], "version": version}
    fragments = {
        addon: [template.format(file=repository.definition_path(addon), **parameters) for template in templates]
        for addon, templates in ERRORS.items()
    }
    return Failure(engine, engine.sync(only=[*INSTALLED, INTACT]).assert_failed(), fragments)


@pytest.mark.case("B55")
@pytest.mark.parametrize("addon", INSTALLED)
def test_source_error_names_the_location_and_the_fix(failure: Failure, addon: str) -> None:
    failure.assert_reported(failure.run, addon)


@pytest.mark.long
def test_preview_reports_download_schema_and_kustomization_errors(failure: Failure) -> None:
    addons = [addon for addon in ERRORS if addon not in INSTALLED]

    run = failure.engine.preview(only=addons).assert_failed()

    for addon in addons:
        failure.assert_reported(run, addon)


def test_source_errors_do_not_stop_other_addons(failure: Failure, kube: Kube) -> None:
    failure.run.assert_synced(INTACT)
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
    charts.responses["/slow/index.yaml"] = InjectedResponse(delay=60)
    engine.repository.define("failing-slow", git=None, helm={"repo": url, "chart": "slow", "version": "1.0.0"})

    run = engine.preview(command_timeout=2).assert_failed()

    assert "timed out after 2" in run.message("failing-slow")
    assert f"failing-slow: downloading chart slow 1.0.0 from {url}" in run.output
