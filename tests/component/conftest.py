"""Fixtures for component tests: an isolated git repository, a minimal API server, and a cache."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Executable
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.cli import Helm
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.cli import Kustomize
from tests.component.gitops import IDENTITY, Repository
from tests.support.small_server import StubApiServer


@pytest.fixture
def repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Repository:
    """Return an empty repository, and make git ignore the user's configuration."""
    for name, value in IDENTITY.items():
        monkeypatch.setenv(name, value)
    return Repository(tmp_path / "gitops")


@pytest.fixture
def server() -> Iterator[StubApiServer]:
    with StubApiServer() as server:
        yield server


@pytest.fixture(scope="session")
def versions(binary_paths: dict[str, Path]) -> dict[str, str]:
    """Return the versions that helm and kustomize print, so that tests pass with any supported version."""
    commands = {"helm": ["version", "--template", "{{.Version}}"], "kustomize": ["version"]}
    return {
        name: subprocess.check_output([binary_paths[name], *arguments], text=True).strip()
        for name, arguments in commands.items()
    }


@pytest.fixture(scope="session")
def _cached_versions(binary_paths: dict[str, Path], tmp_path_factory: pytest.TempPathFactory) -> Path:
    directory = tmp_path_factory.mktemp("versions")
    cache = CacheDirectory.open(str(directory / "cache"))
    Helm(Executable("helm", binary_paths["helm"], 60, print), cache, directory).get_version()
    Kustomize(Executable("kustomize", binary_paths["kustomize"], 60, print), cache).get_version()
    return cache.path


@pytest.fixture
def warm_cache(_cached_versions: Path, tmp_path: Path) -> CacheDirectory:
    """Return a cache that already has the versions of helm and kustomize, which saves a process per test."""
    return CacheDirectory.open(str(shutil.copytree(_cached_versions, tmp_path / "cache")))
