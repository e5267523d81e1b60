"""Concurrent and killed runs leave a source cache that later runs can use."""

from __future__ import annotations

import os
import pickle
import shlex
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.sources.remotes import Remote
from tests.support.audit import Audit
from tests.support.chart_repository import ChartRepository
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.logged_binaries import pop_logged_calls
from tests.support.objects import config_map
from tests.support.summary import Summary

pytestmark = pytest.mark.long

TEMPLATE = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {release: {{ .Release.Name }}}\n"
CHILD = """
import pickle, sys
from tests.support.summary import Summary
engine, options = pickle.load(sys.stdin.buffer)
run = engine.sync(**options)
pickle.dump(Summary(**{name: getattr(run, name) for name in Summary.__annotations__}), sys.stdout.buffer)
"""


def define_charts(engine: Engine, charts: ChartRepository, *addons: str) -> None:
    """Commit add-ons that use the same chart."""
    charts.add(addons[0], "1.0.0", {"templates/a.yaml": TEMPLATE})
    for addon in addons:
        engine.repository.define(addon, git=None, helm={"repo": charts.url, "chart": addons[0], "version": "1.0.0"})
    engine.repository.commit_changes()


def start_child() -> subprocess.Popen[bytes]:
    """Start a process that waits for one run. Threads would share the Kubernetes client's temporary files."""
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    return subprocess.Popen(
        [sys.executable, "-c", CHILD], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment
    )


def sync_in_child(child: subprocess.Popen[bytes], engine: Engine, **options: Any) -> bytes:
    """Run a sync in the child and return its pickled summary."""
    with child:
        try:
            return child.communicate(pickle.dumps((replace(engine, audit=None), options)), timeout=240)[0]
        finally:
            child.kill()


def sync_twice_concurrently(engine: Engine, **options: Any) -> list[Summary]:
    with ThreadPoolExecutor(2) as pool:
        return list(pool.map(lambda _: pickle.loads(sync_in_child(start_child(), engine, **options)), range(2)))


def preview_until_killed(engine: Engine, subcommand: str) -> None:
    """Run a preview in a new process, and kill it when its first `helm <subcommand>` has finished."""
    child = start_child()
    wrapper = engine.directory / f"helm-{subcommand}"
    helm = shlex.quote(engine.variables["helm"])
    wrapper.write_text(f'#!/bin/sh\n{helm} "$@" || exit\n[ "$1" != {subcommand} ] || kill -KILL {child.pid}\n')
    wrapper.chmod(0o755)
    sync_in_child(child, engine.using(helm=wrapper), check=True)
    assert child.returncode == -signal.SIGKILL


def create_stale_git_locks(repository: Path, clones: Path) -> None:
    """Simulate a killed git process: create lock files, and a partial clone in the cache."""
    partial = clones / "clone-half"
    (partial / "objects").mkdir(parents=True, exist_ok=True)
    for directory in (repository, partial):
        for name in ("index.lock", "shallow.lock"):
            (directory / name).touch()


def test_concurrent_previews_fill_an_empty_cache(engine: Engine, charts: ChartRepository) -> None:
    define_charts(engine, charts, "cache-shared-a", "cache-shared-b")

    for run in sync_twice_concurrently(engine, check=True):
        run.assert_succeeded()

    pop_logged_calls(engine.directory)
    engine.preview().assert_succeeded()
    assert pop_logged_calls(engine.directory) == []


def test_sync_succeeds_after_runs_were_killed_while_filling_the_cache(
    engine: Engine, charts: ChartRepository, kube: Kube
) -> None:
    addons = ("cache-killed-a", "cache-killed-b")
    define_charts(engine, charts, *addons)
    for subcommand in ("repo", "pull", "template"):
        preview_until_killed(engine, subcommand)

    engine.sync().assert_synced(*addons)

    for addon in addons:
        assert kube.get("configmap", "settings", addon)["data"] == {"release": addon}
    pop_logged_calls(engine.directory)
    engine.sync().assert_synced()
    assert pop_logged_calls(engine.directory) == []


@pytest.mark.case("B52")
def test_concurrent_syncs_apply_once_despite_stale_git_locks(
    engine: Engine, kube: Kube, audit: Audit, tmp_path: Path
) -> None:
    """One sync waits for the other and finds nothing left to do, or reports the holder of the lock."""
    addon, repository = "cache-concurrent", engine.repository
    remote = Remote(repository, tmp_path / "gitops.git")
    repository.addon(addon, config_map("changes"), config_map("first"))
    remote.push()
    engine.sync(repo=remote.url).assert_synced()
    [clones] = Path(engine.variables["cache_dir"], "repositories").iterdir()

    for repo, git_directory, old, new in (
        (remote.url, clones / "current", "first", "second"),
        (str(repository.path), repository.path / ".git", "second", "third"),
    ):
        repository.addon(addon, config_map("changes", data={"repo": repo}), config_map(new))
        remote.push()
        create_stale_git_locks(git_directory.resolve(), clones)
        mark = audit.mark()

        runs = sync_twice_concurrently(engine, repo=repo)

        writes = audit.since(mark).writes
        failed = [run for run in runs if run.error]
        assert len(failed) < 2, runs[0].output
        assert all(run.reason(addon) == Code.LOCKED for run in failed), failed[0].output
        assert kube.phase(addon) == "Synced"
        assert kube.get("configmap", "changes", addon)["data"] == {"repo": repo}
        config_maps = {f"ConfigMap {addon}/{name}" for name in ("changes", new)}
        assert kube.inventory(addon).keys() == {f"Namespace {addon}", *config_maps}
        changes = [f"{request.verb} {request.name}" for request in writes.on_objects if request.namespace == addon]
        assert sorted(changes) == [f"delete {old}", "patch changes", f"patch {new}"]
        locks = [request.verb for request in writes.for_object("leases", f"addon-{addon}") if request.code < 300]
        assert [verb for verb in locks if verb in ("create", "delete")] == ["create", "delete"] * (2 - len(failed))

    # The user's checkout is not modified, and the cached clone is replaced.
    assert (repository.path / ".git/index.lock").exists()
    assert not list((clones / "current").resolve().glob("*.lock"))
