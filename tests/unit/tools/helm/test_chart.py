"""Tests for parsing chart dependencies and lock files."""

from __future__ import annotations

import hashlib

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.chart import (
    ChartDependencies,
    ChartDependency,
)

URL = "https://charts.example.com"


def dependencies_yaml(*entries: str) -> str:
    return f"dependencies: [{', '.join(f'{{{fields}}}' for fields in entries)}]"


def entry(repository: str = URL, name: str = "db", version: str = "1") -> str:
    return f"name: {name}, version: '{version}', repository: '{repository}'"


def parse(**files: str) -> ChartDependencies:
    """Parse files given as keyword arguments, with `_` in place of the dot in each name."""
    contents = {name.replace("_", "."): text.encode() for name, text in files.items()}
    return ChartDependencies.parse(contents, "charts/web")


@pytest.mark.parametrize(
    ("chart", "requirements", "expected"),
    [
        ("name: web", None, []),
        ("[]", None, []),
        ("dependencies: 5", "dependencies: [x, null]", []),
        (dependencies_yaml(entry(), "name: a"), None, [("db", "1", URL), ("a", "None", "")]),
        ("name: web", dependencies_yaml(entry()), [("db", "1", URL)]),
        (dependencies_yaml(entry()), "{}", [("db", "1", URL)]),
        (dependencies_yaml(entry()), "# nothing\n", [("db", "1", URL)]),
        (dependencies_yaml(entry()), "dependencies: []", []),
        (dependencies_yaml(entry()), "dependencies: null", []),
        (dependencies_yaml(entry()), dependencies_yaml("name: a", "name: b"), [("a", "None", ""), ("b", "None", "")]),
    ],
)
def test_reads_dependencies_from_chart_or_requirements_file(
    chart: str, requirements: str | None, expected: list[tuple[str, str, str]]
) -> None:
    files = {"Chart_yaml": chart} | ({} if requirements is None else {"requirements_yaml": requirements})
    dependencies = parse(**files)
    assert dependencies.declared == [ChartDependency(*fields) for fields in expected]
    assert dependencies.locked is None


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
    chart = f"apiVersion: {api_version}\n{dependencies_yaml(entry(version='*'))}"
    dependencies = parse(
        Chart_yaml=chart, **{file: dependencies_yaml(entry(version=locked)) for file, locked in locks.items()}
    )
    assert dependencies.locked == [ChartDependency("db", version, URL)]
    assert not dependencies.lock_in_sync


def test_download_requires_lock_file() -> None:
    unlocked = parse(Chart_yaml=dependencies_yaml(entry()))
    with pytest.raises(AddonError, match=r"^charts/web/Chart\.yaml: Chart\.lock is required to download dependency db"):
        unlocked.resolve_downloads(unlocked.declared)
    assert unlocked.resolve_downloads([]) == []
    local = parse(Chart_yaml=dependencies_yaml(entry("file://../beside", "beside"), "name: own"))
    assert local.resolve_downloads(local.declared) == []


def test_rejects_lock_file_with_invalid_yaml() -> None:
    with pytest.raises(AddonError, match=r"^charts/web/Chart\.lock:2: "):
        parse(Chart_yaml="{}", Chart_lock="a: 1\na: 2")


@pytest.mark.parametrize(
    ("repository", "chart", "expected"),
    [
        ("file://../beside", "charts/web", "charts/beside"),
        ("file://../../lib/", "charts/web", "lib"),
        ("file://../we", "web", "we"),
        ("file://sub", ".", "sub"),
        ("file://sub", "web", "web/sub"),
        ("file://../../../lib", "charts/web", "is outside the repository"),
        ("file://..", ".", "is outside the repository"),
        ("file:///etc", "charts/web", "is outside the repository"),
        ("file://..", "web", "points to the chart"),
        ("file://.", "web", "points to the chart"),
        ("file://", ".", "points to the chart"),
        ("file://..", "a/b/web", "points to the chart"),
    ],
)
def test_resolves_local_dependency_path_inside_repository(repository: str, chart: str, expected: str) -> None:
    dependency = ChartDependency("lib", "1", repository)
    assert dependency.is_local
    if " " not in expected:
        assert dependency.resolve_local_path(chart) == expected
        return
    with pytest.raises(AddonError) as caught:
        dependency.resolve_local_path(chart)
    assert f"Chart.yaml: dependency lib {expected}" in str(caught.value)


@pytest.mark.parametrize(("api_version", "in_sync"), [("v1", True), ("", True), ("v2", False)])
def test_accepts_helm_2_digest_only_for_v1_charts(api_version: str, in_sync: bool) -> None:
    text = '{"dependencies":[{"name":"db","version":"1","repository":"https://charts.example.com"}]}'
    digest = hashlib.sha256(text.encode()).hexdigest()
    dependencies = parse(
        Chart_yaml=f"apiVersion: {api_version}",
        requirements_yaml=dependencies_yaml(entry()),
        requirements_lock=f"{dependencies_yaml(entry())}\ndigest: sha256:{digest}",
    )
    assert dependencies.lock_in_sync is in_sync
