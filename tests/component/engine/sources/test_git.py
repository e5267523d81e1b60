"""Tests for resolving the git repository of a source once per run."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import (
    CacheError,
    RepositoryError,
    RevisionError,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.pipeline import build_render_tools
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.git import resolve_source_checkout
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import render_addon
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository
from tests.support.fake_run import FakeRun, make_config_map


@pytest.fixture
def other(tmp_path: Path) -> Repository:
    return Repository(tmp_path / "other")


def resolve(run: FakeRun, repository: Repository, **source: Any) -> Checkout:
    run.info.repository, run.info.commit = str(repository.path), repository.git("rev-parse", "HEAD")
    (run.directory.path.parent / "cache").mkdir(mode=0o700, exist_ok=True)
    run.add("app", git={"path": "x", **source})
    addon = run.addon("app")
    gitops = Checkout.open(run.info.repository, run.info.commit)
    return resolve_source_checkout(run.directory, run.info, addon.definition, gitops, build_render_tools(addon, []))


def test_source_defaults_to_commit_of_run(run: FakeRun, repository: Repository) -> None:
    commit = repository.commit({"x/a.yaml": "a: 1"})
    assert resolve(run, repository).commit == commit


def test_source_may_use_another_revision_of_gitops_repository(run: FakeRun, repository: Repository) -> None:
    commit = repository.commit({"x/a.yaml": "a: 1"})
    repository.git("tag", "v1")
    repository.commit({"x/a.yaml": "a: 2"})
    assert resolve(run, repository, revision="v1").commit == commit
    with pytest.raises(RevisionError, match=r'^git\.revision: .*"v2"'):
        resolve(run, repository, revision="v2")


def test_remote_branch_is_resolved_once_per_run(run: FakeRun, repository: Repository, other: Repository) -> None:
    repository.commit({"a": "1"})
    first = other.commit({"x/a.yaml": "a: 1"})
    url = f"file://{other.path}"
    assert resolve(run, repository, repo=url, revision="main").commit == first
    second = other.commit({"x/a.yaml": "a: 2"})
    assert resolve(run, repository, repo=url, revision="main").commit == first
    assert resolve(run, repository, repo=url).commit == second


def test_failed_fetch_is_not_repeated_in_same_run(run: FakeRun, repository: Repository, other: Repository) -> None:
    repository.commit({"a": "1"})
    url = f"file://{other.path}"
    for _ in range(2):
        with pytest.raises(RepositoryError, match=r"^git\.repo: file://.*: HEAD"):
            resolve(run, repository, repo=url)
        # The commit arrives too late for this run.
        other.commit({"x/a.yaml": "a: 1"})


@pytest.mark.case("B55")
def test_cached_fetch_error_names_field_of_each_definition(
    run: FakeRun, repository: Repository, other: Repository
) -> None:
    """The gitops repository is fetched once, whether or not a definition names it explicitly."""
    repository.commit({"a": "1"})
    other.commit({"a": "1"})
    run.info.remote = f"file://{other.path}"
    for source, field in (
        ({"revision": "v9"}, "git.revision"),
        ({"repo": run.info.remote, "revision": "v9"}, "git.revision"),
        ({"revision": "v9"}, "git.revision"),
    ):
        with pytest.raises(RevisionError, match=rf'^{field}: file://.*"v9"'):
            resolve(run, repository, **source)
    other.path.rename(other.path.with_name("moved"))
    for source, start in (
        ({"repo": run.info.remote, "revision": "v8"}, "git.repo: file://"),
        ({"revision": "v8"}, "file://"),
        ({"repo": run.info.remote, "revision": "v8"}, "git.repo: file://"),
    ):
        with pytest.raises(RepositoryError, match=rf"^{start}.*: repository not found"):
            resolve(run, repository, **source)


def test_cache_permissions_are_checked_in_every_step(run: FakeRun) -> None:
    """Another user could replace the directory between two steps."""
    cache = Path(run.info.options.cache_directory)
    cache.mkdir(mode=0o700)
    assert build_render_tools(run.addon("app"), []).cache.path == cache
    cache.chmod(0o777)
    with pytest.raises(CacheError, match="other users"):
        build_render_tools(run.addon("app"), [])


def test_renders_from_cached_clone_located_inside_checkout(
    run: FakeRun, repository: Repository, other: Repository
) -> None:
    other.commit({"a": "1"})
    run.info.commit = repository.commit({"app/a.json": json.dumps(make_config_map("a"))})
    clone = other.path / "cache/clone"
    repository.git("clone", "--quiet", "--bare", str(repository.path), str(clone))
    run.info.repository, run.info.remote = str(clone), f"file://{repository.path}"
    run.add("app", objects=None)
    run.set_discovery(ApiResource("", "v1", "ConfigMap", "configmaps", True, ("get",), ()))
    assert [item.key.name for item in render_addon(run.addon("app")).objects] == ["a"]
    # Without a remote, the bare repository could have been committed by an attacker.
    run.info.remote = ""
    run.add("web", objects=None, git={"path": "app"})
    with pytest.raises(RepositoryError, match="bare repository"):
        render_addon(run.addon("web"))
