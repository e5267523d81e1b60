"""Tests for resolving and downloading the dependencies of a chart directory."""

from __future__ import annotations

import contextlib
import hashlib
import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.helm import resolve_chart
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.cli import Helm
from tests.component.engine.render_harness import RenderHarness
from tests.support.chart_repository import ChartRepository, InjectedResponse

CHART = "apiVersion: v2\nname: c\nversion: 1.0.0\n"


def write_chart(harness: RenderHarness, tmp_path: Path, files: dict[str, str]) -> list[str]:
    """Resolve the dependencies of the chart `apps/c` and return the helm commands that were run."""
    harness.repository.commit({f"apps/c/{name}": text for name, text in files.items()})
    request = harness.request(git={"path": "apps/c"})
    helm = Helm(request.tools.find_helm(), request.tools.cache, request.tools.work_dir)
    directory = tmp_path / "unpacked"
    directory.mkdir(parents=True)
    resolve_chart(request, helm).write_to(directory)
    return harness.commands


@pytest.mark.parametrize(
    ("file_name", "vendored"),
    [
        ("redis/Chart.yaml", True),
        ("redis-1.0.0.tgz", True),
        ("redis-v1.0.0.tgz", True),
        ("redis-1.0.0-rc.1.tgz", True),
        ("redis-1.0.0+build-5.tgz", True),
        ("redis-1.0.tgz", True),
        ("redis-cluster-1.0.0.tgz", False),
        ("redis-6-cluster-1.0.0.tgz", False),
        ("redis-1.0.0-rc/x.tgz", False),
        ("redis-1.0.0.tgz.prov", False),
        ("redis2-1.0.0.tgz", False),
        ("redis.yaml", False),
    ],
)
def test_recognizes_vendored_dependency_by_file_name(
    harness: RenderHarness, tmp_path: Path, file_name: str, vendored: bool
) -> None:
    dependency = "dependencies: [{name: redis, version: '*', repository: 'https://charts.example.com'}]\n"
    files = {"Chart.yaml": CHART + dependency, f"charts/{file_name}": "x"}
    if vendored:
        # Nothing is downloaded. Helm then reports that the file is not a chart.
        with pytest.raises(AddonError, match=r"^(c|Chart\.yaml|c/Chart\.yaml): "):
            write_chart(harness, tmp_path, files)
        assert harness.commands == ["helm dependency"]
        return
    with pytest.raises(AddonError, match=r"redis.*Chart\.lock"):
        write_chart(harness, tmp_path, files)


def chart_yaml(name: str, version: str = "1.0.0") -> str:
    return f"apiVersion: v2\nname: {name}\nversion: {version}\n"


def test_links_only_missing_local_dependencies(harness: RenderHarness, tmp_path: Path) -> None:
    """The repository of a vendored dependency is ignored."""
    files = {
        "Chart.yaml": f"{CHART}dependencies:\n- {{name: one, version: '*', repository: 'file://../../../lib/one'}}\n"
        "- {name: two, version: '*', repository: 'file://../two', alias: a}\n"
        "- {name: two, version: '*', repository: 'file://../two', alias: b}\n",
        "charts/one/Chart.yaml": chart_yaml("one"),
        "../two/Chart.yaml": chart_yaml("two"),
    }
    assert write_chart(harness, tmp_path, files) == ["helm dependency"]
    charts = tmp_path / "unpacked/apps/c/charts"
    assert sorted(path.name for path in charts.iterdir()) == ["one", "two"]
    assert (charts / "two").readlink() == Path("../../two")


@pytest.mark.parametrize("status", ["wrong version", "missing"])
def test_rejects_local_dependency_with_wrong_name_or_version(
    harness: RenderHarness, tmp_path: Path, status: str
) -> None:
    files = {
        "Chart.yaml": f"{CHART}dependencies: [{{name: two, version: ^1.0.0, repository: 'file://../two'}}]\n",
        "../two/Chart.yaml": chart_yaml("two", "2.0.0") if status == "wrong version" else chart_yaml("three"),
    }
    with pytest.raises(AddonError, match=rf"dependency two .*: {status}"):
        write_chart(harness, tmp_path, files)


def test_missing_dependency_directory_is_chart_error(harness: RenderHarness, tmp_path: Path) -> None:
    """The error must not blame `git.path` of the definition."""
    dependency = "dependencies: [{name: two, version: '*', repository: 'file://../two'}]\n"
    with pytest.raises(AddonError) as caught:
        write_chart(harness, tmp_path, {"Chart.yaml": CHART + dependency})
    assert (caught.value.field, caught.value.subject) == ("", "apps/c/Chart.yaml")
    assert "two from apps/two" in caught.value.message


@pytest.mark.parametrize(
    "hidden",
    [
        "dependencies: [{name: x, version: '*', repository: 'file://../x', repo\u017fitory: 'file://HOST'}]\n",
        "dependencies: [{name: x, version: '*', repository: 'file://../x', Repository: 'file://HOST'}]\n",
        "dependencies: [{name: x, version: '*', repository: 'file://../x'}]\n"
        "Dependencies: [{name: x, version: '*', repository: 'file://HOST'}]\n",
        "---\ndependencies: [{name: x, version: '*', repository: 'file://HOST'}]\n",
    ],
)
@pytest.mark.parametrize(
    "ignored", ["", *(pytest.param(line, marks=pytest.mark.long) for line in ("requirements.yaml\n", "charts/x\n"))]
)
def test_dependency_cannot_read_host_directory(
    harness: RenderHarness, tmp_path: Path, hidden: str, ignored: str
) -> None:
    """This must hold however Helm parses or ignores the chart metadata."""
    host = tmp_path / "host"
    for name in ("Chart.yaml", "templates/a.yaml"):
        (host / name).parent.mkdir(parents=True, exist_ok=True)
        (host / name).write_text(chart_yaml("x") if name == "Chart.yaml" else "secret: of the host")
    listed = hidden.replace("HOST", str(host))
    files = {"Chart.yaml": CHART + listed, ".helmignore": ignored, "../x/Chart.yaml": chart_yaml("x")}
    files |= {"requirements.yaml": listed.replace("---\n", "")} if ignored else {}
    with contextlib.suppress(AddonError):
        write_chart(harness, tmp_path, files)
    archives = list((tmp_path / "unpacked").rglob("*.tgz"))
    texts = [path.read_text() for path in (tmp_path / "unpacked").rglob("*") if path.is_file()]
    assert not archives
    assert not [text for text in texts if "of the host" in text]


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("../../../x", "a dependency has an invalid name or version"),
        (".x", "a dependency has an invalid name or version"),
        ("x", "cannot write a dependency: File exists"),
    ],
)
def test_rejects_unsafe_or_occupied_dependency_path(
    harness: RenderHarness, tmp_path: Path, name: str, message: str
) -> None:
    files = {
        "Chart.yaml": f"{CHART}dependencies: [{{name: {name}, version: '*', repository: 'file://../x'}}]\n",
        "../x/Chart.yaml": chart_yaml("x"),
        "charts/x/README.md": "no chart",
    }
    with pytest.raises(AddonError) as caught:
        write_chart(harness, tmp_path, files)
    assert caught.value.message == message


def test_reports_charts_path_that_is_file(harness: RenderHarness, tmp_path: Path) -> None:
    dependency = "dependencies: [{name: x, version: '*', repository: 'file://../x'}]\n"
    files = {"Chart.yaml": CHART + dependency, "../x/Chart.yaml": chart_yaml("x"), "charts": "x"}
    with pytest.raises(AddonError, match=r"^apps/c/charts: cannot write a dependency: "):
        write_chart(harness, tmp_path, files)


# Dependencies from chart repositories


@pytest.fixture
def charts(tmp_path: Path, binary_paths: dict[str, Path]) -> Iterator[ChartRepository]:
    with ChartRepository(tmp_path / "charts", binary_paths["helm"]) as repository:
        repository.add("db", "0.1.0", {})
        yield repository


def lock(harness: RenderHarness, charts: ChartRepository, api_version: str = "v2") -> None:
    """Write the chart `apps/c` and let helm create its lock file."""
    dependency = f"dependencies: [{{name: db, version: 0.1.x, repository: '{charts.url}/'}}]\n"
    older = {"Chart.yaml": CHART.replace("v2", "v1"), "requirements.yaml": dependency}
    files = {"Chart.yaml": CHART + dependency} if api_version == "v2" else older
    harness.repository.write({f"apps/c/{name}": text for name, text in files.items()})
    charts.helm("dependency", "update", str(harness.repository.path / "apps/c"))
    shutil.rmtree(harness.repository.path / "apps/c/charts")
    charts.requests.clear()


@pytest.mark.parametrize("api_version", [pytest.param("v1", marks=pytest.mark.long), "v2"])
def test_downloads_locked_dependencies_once(
    harness: RenderHarness, charts: ChartRepository, tmp_path: Path, api_version: str
) -> None:
    lock(harness, charts, api_version)
    # The newer version must not be used.
    charts.add("db", "0.1.1", {})
    commands = ["helm repo", "helm pull", "helm dependency"]
    assert write_chart(harness, tmp_path / "once", {}) == commands
    assert charts.requested_paths() == ["/index.yaml", "/db-0.1.0.tgz"]
    assert write_chart(harness, tmp_path / "again", {}) == [*commands, "helm dependency"]
    for directory in ("once", "again"):
        (file,) = (tmp_path / directory / "unpacked/apps/c/charts").iterdir()
        assert (file.name, file.read_bytes()) == ("db-0.1.0.tgz", (charts.directory / "db-0.1.0.tgz").read_bytes())


def test_outdated_lock_file_downloads_nothing(harness: RenderHarness, charts: ChartRepository, tmp_path: Path) -> None:
    lock(harness, charts)
    file = harness.repository.path / "apps/c/Chart.lock"
    file.write_text(file.read_text().replace("version: 0.1.0", "version: 0.1.1"))
    with pytest.raises(AddonError) as caught:
        write_chart(harness, tmp_path, {})
    assert caught.value.subject == "apps/c/Chart.yaml"
    assert "Chart.lock" in caught.value.message
    assert not charts.requests


def test_rejects_dependency_with_wrong_digest(harness: RenderHarness, charts: ChartRepository, tmp_path: Path) -> None:
    lock(harness, charts)
    charts.responses["/db-0.1.0.tgz"] = InjectedResponse(content=b"<html>")
    with pytest.raises(AddonError, match=rf"^{charts.url}: .*digest"):
        write_chart(harness, tmp_path, {})


@pytest.mark.parametrize("url", ["oci://charts.example.com", "http://charts.example.com", "@own"])
def test_rejects_dependency_from_non_https_repository(
    harness: RenderHarness, charts: ChartRepository, tmp_path: Path, url: str
) -> None:
    entry = {"name": "db", "version": "0.1.0", "repository": url}
    digest = hashlib.sha256(json.dumps([[entry], [entry]], separators=(",", ":")).encode()).hexdigest()
    files = {
        "Chart.yaml": f"{CHART}dependencies: [{json.dumps(entry)}]\n",
        "Chart.lock": f"dependencies: [{json.dumps(entry)}]\ndigest: sha256:{digest}\n",
    }
    with pytest.raises(AddonError, match=rf"^{url}: only https://"):
        write_chart(harness, tmp_path, files)
