"""Fixtures for component tests of the engine."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.engine.render_harness import RenderHarness
from tests.component.gitops import Repository
from tests.support.chart_repository import ChartRepository
from tests.support.fake_run import FakeRun


@pytest.fixture
def run(tmp_path: Path) -> FakeRun:
    return FakeRun(tmp_path / "run")


@pytest.fixture
def cluster(run: FakeRun, tmp_path: Path) -> Iterator[FakeCluster]:
    """Start a fake API server and point the run to it."""
    directory = tmp_path / "credentials"
    directory.mkdir()
    with FakeCluster(directory) as server:
        run.credentials = server.credential
        yield server


@pytest.fixture
def harness(
    repository: Repository, binary_paths: dict[str, Path], warm_cache: CacheDirectory, tmp_path: Path
) -> RenderHarness:
    work = tmp_path / "work"
    work.mkdir()
    return RenderHarness(repository, binary_paths, warm_cache, work)


@pytest.fixture
def charts(tmp_path: Path, binary_paths: dict[str, Path]) -> Iterator[ChartRepository]:
    with ChartRepository(tmp_path / "charts", binary_paths["helm"]) as repository:
        yield repository
