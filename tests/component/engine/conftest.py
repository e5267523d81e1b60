"""Fixtures for component tests of steps."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.engine.workshop import Workshop
from tests.component.gitops import Repository
from tests.support.chart_repository import ChartRepository
from tests.support.fake_run import FakeRun


@pytest.fixture
def run(tmp_path: Path) -> FakeRun:
    return FakeRun(tmp_path / "run")


@pytest.fixture
def cluster(run: FakeRun, tmp_path: Path) -> Iterator[FakeCluster]:
    """Start a fake API server and point the run to it."""
    folder = tmp_path / "login"
    folder.mkdir()
    with FakeCluster(folder) as made:
        run.credential = made.credential
        yield made


@pytest.fixture
def workshop(repository: Repository, programs: dict[str, Path], warm_cache: CacheFolder, tmp_path: Path) -> Workshop:
    work = tmp_path / "work"
    work.mkdir()
    return Workshop(repository, programs, warm_cache, work)


@pytest.fixture
def charts(tmp_path: Path, programs: dict[str, Path]) -> Iterator[ChartRepository]:
    with ChartRepository(tmp_path / "charts", programs["helm"]) as repository:
        yield repository
