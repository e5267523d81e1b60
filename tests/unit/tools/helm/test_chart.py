"""Parse chart dependencies and lock files."""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.chart import (
    DEPENDENCY_FILES,
    ChartDependencies,
    Dependency,
)
from tests.support.chart_repository import ChartRepository, write_chart

URL = "https://charts.example.com"


def listing(*entries: str) -> str:
    return f"dependencies: [{', '.join(f'{{{entry}}}' for entry in entries)}]"


def of(repository: str = URL, name: str = "db", version: str = "1") -> str:
    return f"name: {name}, version: '{version}', repository: '{repository}'"


def read(**files: str) -> ChartDependencies:
    """Parse files given as keyword arguments, with ``_`` in place of the dot in each name."""
    contents = {name.replace("_", "."): text.encode() for name, text in files.items()}
    return ChartDependencies.read(contents, "charts/web")


def failure(dependencies: ChartDependencies) -> str:
    with pytest.raises(AddonError) as caught:
        dependencies.to_download(dependencies.wanted)
    return str(caught.value)


@pytest.mark.parametrize(
    ("chart", "requirements", "wanted"),
    [
        ("name: web", None, []),
        ("[]", None, []),
        ("dependencies: 5", "dependencies: [x, null]", []),
        (listing(of(), "name: a"), None, [("db", "1", URL), ("a", "None", "")]),
        ("name: web", listing(of()), [("db", "1", URL)]),
        (listing(of()), "{}", [("db", "1", URL)]),
        (listing(of()), "# nothing\n", [("db", "1", URL)]),
        (listing(of()), "dependencies: []", []),
        (listing(of()), "dependencies: null", []),
        (listing(of()), listing("name: a", "name: b"), [("a", "None", ""), ("b", "None", "")]),
    ],
)
def test_reads_dependencies_from_chart_or_requirements_file(
    chart: str, requirements: str | None, wanted: list[tuple[str, str, str]]
) -> None:
    files = {"Chart_yaml": chart} | ({} if requirements is None else {"requirements_yaml": requirements})
    found = read(**files)
    assert found.wanted == [Dependency(*one) for one in wanted]
    assert found.locked is None


@pytest.mark.parametrize("api_version", ["v1", "v2"])
@pytest.mark.parametrize(
    ("locks", "version"),
    [
        ({"Chart_lock": "1"}, "1"),
        ({"requirements_lock": "2"}, "2"),
        ({"Chart_lock": "1", "requirements_lock": "2"}, "2"),
    ],
)
def test_prefers_same_lock_file_as_helm(api_version: str, locks: dict[str, str], version: str) -> None:
    chart = f"apiVersion: {api_version}\n{listing(of(version='*'))}"
    found = read(Chart_yaml=chart, **{file: listing(of(version=locked)) for file, locked in locks.items()})
    assert found.locked == [Dependency("db", version, URL)]
    assert not found.in_sync


def test_download_requires_lock_file() -> None:
    update = "Run helm dependency update, and commit Chart.lock"
    assert failure(read(Chart_yaml=listing(of()))) == (
        f"charts/web/Chart.yaml: no Chart.lock says which version of db it depends on. {update} or charts/."
    )
    others = read(Chart_yaml=listing(of("file://../beside", "beside"), "name: own"))
    assert others.to_download(others.wanted) == []
    there = read(Chart_yaml=listing(of()))
    assert there.to_download([]) == []


def test_rejects_lock_file_with_invalid_yaml() -> None:
    with pytest.raises(AddonError, match=r"^charts/web/Chart\.lock:2: the key a stands twice in one mapping"):
        read(Chart_yaml="{}", Chart_lock="a: 1\na: 2")


@pytest.mark.parametrize(
    ("repository", "chart", "folder"),
    [
        ("file://../beside", "charts/web", "charts/beside"),
        ("file://../../lib/", "charts/web", "lib"),
        ("file://../we", "web", "we"),
        ("file://sub", ".", "sub"),
        ("file://sub", "web", "web/sub"),
        ("file://../../../lib", "charts/web", "lies outside of the repository. Commit it."),
        ("file://..", ".", "lies outside of the repository. Commit it."),
        ("file:///etc", "charts/web", "lies outside of the repository. Commit it."),
        ("file://..", "web", "is the chart, or around it"),
        ("file://.", "web", "is the chart, or around it"),
        ("file://", ".", "is the chart, or around it"),
        ("file://..", "a/b/web", "is the chart, or around it"),
    ],
)
def test_resolves_local_dependency_path_inside_repository(repository: str, chart: str, folder: str) -> None:
    dependency = Dependency("lib", "1", repository)
    assert dependency.beside
    if " " not in folder:
        assert dependency.folder(chart) == folder
        return
    with pytest.raises(AddonError) as caught:
        dependency.folder(chart)
    assert str(caught.value).endswith(f"Chart.yaml: the dependency lib {folder}")


@pytest.fixture(scope="module")
def charts(tmp_path_factory: pytest.TempPathFactory, programs: Mapping[str, Path]) -> Iterator[ChartRepository]:
    with ChartRepository(tmp_path_factory.mktemp("locked") / "charts", programs["helm"]) as repository:
        repository.add("db", "1.2.3", {})
        repository.add("cache", "0.1.0-rc.1+b", {})
        yield repository


def locked(charts: ChartRepository, folder: Path, entries: list[str], api_version: str) -> dict[str, str]:
    """Return the dependency files of a chart after ``helm dependency update``."""
    lines = "".join(f"- {{{entry}}}\n" for entry in entries).replace("URL", charts.url)
    write_chart(folder, "beside", "0.1.0", {})
    files = {"charts/own/Chart.yaml": "apiVersion: v2\nname: own\nversion: 0.1.0\n"}
    chart = write_chart(folder, "web", "1.0.0", files)
    meta = chart / "Chart.yaml"
    meta.write_text(meta.read_text().replace("v2", api_version))
    listed = meta if api_version == "v2" else chart / "requirements.yaml"
    with listed.open("a") as file:
        file.write(f"dependencies:\n{lines}")
    charts.helm("dependency", "update", str(chart))
    return {file.name: file.read_text() for file in chart.iterdir() if file.name in DEPENDENCY_FILES}


@pytest.mark.parametrize(("api_version", "fits"), [("v1", True), ("", True), ("v2", False)])
def test_accepts_helm_2_digest_only_for_v1_charts(api_version: str, fits: bool) -> None:
    text = '{"dependencies":[{"name":"db","version":"1","repository":"https://charts.example.com"}]}'
    digest = hashlib.sha256(text.encode()).hexdigest()
    found = read(
        Chart_yaml=f"apiVersion: {api_version}",
        requirements_yaml=listing(of()),
        requirements_lock=f"{listing(of())}\ndigest: sha256:{digest}",
    )
    assert found.in_sync is fits
