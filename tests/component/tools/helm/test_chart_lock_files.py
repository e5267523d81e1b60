"""Tests for lock files that the real helm binary wrote."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.chart import (
    DEPENDENCY_FILES,
    ChartDependencies,
)
from tests.support.chart_repository import ChartRepository, write_chart


@pytest.fixture(scope="module")
def charts(tmp_path_factory: pytest.TempPathFactory, binary_paths: Mapping[str, Path]) -> Iterator[ChartRepository]:
    with ChartRepository(tmp_path_factory.mktemp("locked") / "charts", binary_paths["helm"]) as repository:
        repository.add("db", "1.2.3", {})
        repository.add("cache", "0.1.0-rc.1+b", {})
        yield repository


ENTRIES = {
    "exact": ["name: db, version: 1.2.3, repository: URL"],
    "range": ["name: db, version: '>=1.0.0 <2 || ^1', repository: URL/"],
    "another order of fields": ["repository: URL, version: 1.x, name: db"],
    "conditions": ["name: db, version: ~1.2, repository: URL, condition: 'db.enabled,<&> ü'"],
    "tags": ["name: db, version: 1.x, repository: URL, tags: [a, <b>], alias: other"],
    "import-values": [
        "name: db, version: 1.x, repository: URL, "
        'import-values: [data, "<\\u2028>", {parent: p, child: c}, {child: 1, a: {c: 1.50}}]'
    ],
    "enabled": ["name: db, version: 1.x, repository: URL, enabled: true"],
    "empty fields": [
        "name: db, version: 1.x, repository: URL, enabled: false, tags: [], alias: '', import-values: null, x: y"
    ],
    "aliased, local and vendored": [
        "name: db, version: 1.x, repository: URL, alias: first",
        "name: db, version: 1.2.3, repository: URL, alias: second",
        "name: beside, version: '*', repository: 'file://../beside'",
        "name: cache, version: '>0.0.1-0', repository: URL, condition: cache.on",
        "name: own, version: 0.1.0, repository: ''",
    ],
}


def lock_dependencies(
    charts: ChartRepository, directory: Path, entries: list[str], api_version: str
) -> dict[str, bytes]:
    """Return the dependency files of a chart after `helm dependency update`."""
    lines = "".join(f"- {{{entry}}}\n" for entry in entries).replace("URL", charts.url)
    write_chart(directory, "beside", "0.1.0", {})
    files = {"charts/own/Chart.yaml": "apiVersion: v2\nname: own\nversion: 0.1.0\n"}
    chart = write_chart(directory, "web", "1.0.0", files)
    chart_file = chart / "Chart.yaml"
    chart_file.write_text(chart_file.read_text().replace("v2", api_version))
    dependency_file = chart_file if api_version == "v2" else chart / "requirements.yaml"
    with dependency_file.open("a") as file:
        file.write(f"dependencies:\n{lines}")
    charts.helm("dependency", "update", str(chart))
    return {file.name: file.read_bytes() for file in chart.iterdir() if file.name in DEPENDENCY_FILES}


@pytest.mark.parametrize("api_version", ["v1", "v2"])
@pytest.mark.parametrize("entries", ENTRIES.values(), ids=ENTRIES)
def test_lock_file_written_by_helm_is_in_sync(
    charts: ChartRepository, tmp_path: Path, entries: list[str], api_version: str
) -> None:
    files = lock_dependencies(charts, tmp_path, entries, api_version)
    others = {"Chart.lock"} if api_version == "v2" else {"requirements.yaml", "requirements.lock"}
    assert files.keys() == {"Chart.yaml", *others}
    dependencies = ChartDependencies.parse(files, "web")
    assert dependencies.lock_in_sync
    versions = {"db": "1.2.3", "cache": "0.1.0-rc.1+b"}
    assert [(item.name, item.version) for item in dependencies.resolve_downloads(dependencies.declared)] == [
        (item.name, versions[item.name]) for item in dependencies.declared if item.name in versions
    ]
    assert dependencies.resolve_downloads(dependencies.declared[1:]) == (dependencies.locked or [])[1:2] * (
        len(entries) > 1
    ) + [item for item in (dependencies.locked or [])[2:] if item.is_remote]


CHANGES = {
    "another range": ("Chart.yaml", "version: 1.x", "version: 1.*"),
    "another condition": ("Chart.yaml", "alias: first", "alias: first, condition: x"),
    "another repository": ("Chart.yaml", "file://../beside", "file://../beside/"),
    "another locked version": ("Chart.lock", "version: 1.2.3", "version: 1.2.4"),
    "another digest": ("Chart.lock", "digest: sha256:", "digest: sha256:0"),
    "no digest": ("Chart.lock", "digest: ", "digested: "),
}


@pytest.fixture(scope="module")
def locked_chart(charts: ChartRepository, tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    return lock_dependencies(charts, tmp_path_factory.mktemp("chart"), ENTRIES["aliased, local and vendored"], "v2")


@pytest.mark.parametrize(("name", "old", "new"), CHANGES.values(), ids=CHANGES)
def test_rejects_outdated_lock_file(locked_chart: dict[str, bytes], name: str, old: str, new: str) -> None:
    assert old.encode() in locked_chart[name]
    files = locked_chart | {name: locked_chart[name].replace(old.encode(), new.encode(), 1)}
    dependencies = ChartDependencies.parse(files, "web")
    with pytest.raises(AddonError, match=r"^web/Chart\.yaml: Chart\.lock is out of sync .* Run helm dependency update"):
        dependencies.resolve_downloads(dependencies.declared)
