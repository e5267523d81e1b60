"""Tests for opening the repository and the cache, and for assigning intents at the start of a run."""

from __future__ import annotations

import getpass
import os
from functools import partial
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError, RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import GITOPS_LABEL, SOURCE_ANNOTATION
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import (
    Intent,
    RunDirectory,
    RunOptions,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync import start
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.loader import load_definition_files
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import ConnectionOptions
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository
from tests.support.fake_run import FakeRun


def make_request(repo: str, cache: Path) -> start.RunRequest:
    options = RunOptions("rendimiento-system", cache_directory=str(cache))
    return start.RunRequest(repo, "", "addons", ConnectionOptions(), options, False, 0, print)


def test_user_name_falls_back_to_uid(monkeypatch: pytest.MonkeyPatch) -> None:
    """OpenShift and AWX containers run with a UID that is not in /etc/passwd."""
    assert start._get_user_name() == getpass.getuser()
    for name in ("LOGNAME", "USER", "LNAME", "USERNAME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr(os, "getuid", lambda: 1234567890)
    assert start._get_user_name() == "uid 1234567890"


def test_commit_lookup_handles_full_shallow_and_remote_repositories(repository: Repository, tmp_path: Path) -> None:
    first, second = repository.commit({"x": "1"}), repository.commit({"x": "2"})
    shallow = tmp_path / "shallow"
    repository.git("clone", "--quiet", "--depth", "1", f"file://{repository.path}", str(shallow))
    results = {}
    for repo in (str(repository.path), str(shallow), f"file://{repository.path}"):
        request = make_request(repo, tmp_path / "cache")
        checkout = start._open_checkout(request, CacheDirectory.open(str(tmp_path / "cache")))
        has_commit = partial(start._has_commit, request, checkout)
        results[repo] = [has_commit(commit) for commit in (first, second, "1" * 40)]
    assert list(results.values()) == [
        [True, True, False],
        # A shallow checkout cannot rule out a commit. A repository given by URL is queried.
        [True, True, True],
        [True, True, False],
    ]
    (tmp_path / "cache").chmod(0o777)
    with pytest.raises(CacheError, match="other users"):
        has_commit(first)


def test_rejects_bare_repository_inside_checkout_as_addon_repo(repository: Repository) -> None:
    repository.commit({"x": "1"})
    nested = repository.path / "clusters/prod"
    repository.git("clone", "--quiet", "--bare", str(repository.path), str(nested))
    cache = repository.path.parent / "cache"
    with pytest.raises(RepositoryError, match="bare repository"):
        start._open_checkout(make_request(str(nested), cache), CacheDirectory(cache))


@pytest.mark.parametrize("repo", ["$GITOPS", "${GITOPS}", "~/gitops"])
def test_expands_variables_and_home_in_repository_path(
    repository: Repository, monkeypatch: pytest.MonkeyPatch, repo: str
) -> None:
    commit = repository.commit({"x": "1"})
    monkeypatch.setenv("GITOPS", str(repository.path))
    monkeypatch.setenv("HOME", str(repository.path.parent))
    cache = repository.path.parent / "cache"
    assert start._open_checkout(make_request(repo, cache), CacheDirectory(cache)).commit == commit


def test_falls_back_to_run_directory_when_default_cache_is_unusable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = RunDirectory(tmp_path / "run")
    run.path.mkdir()
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "home"))
    (tmp_path / "home").write_text("not a directory")
    cache, warnings = start._open_cache("", run)
    assert (cache.path, len(warnings)) == (tmp_path / "run" / "cache", 1)
    with pytest.raises(CacheError):
        start._open_cache(str(tmp_path / "home" / "x"), run)


@pytest.mark.parametrize(
    ("only", "intents"),
    [
        ([], {"b": Intent.SYNC, "a": Intent.SYNC, "broken": Intent.REJECT, "duplicate": Intent.REJECT,
              "removed": Intent.ORPHAN}),
        (["a", "duplicate"], {"b": Intent.EXCLUDE, "a": Intent.SYNC, "duplicate": Intent.REJECT}),
    ],
)  # fmt: skip
def test_assigns_one_intent_per_addon(
    repository: Repository, tmp_path: Path, only: list[str], intents: dict[str, Intent]
) -> None:
    files = {"a": "a\ndependsOn: [b]", "b": "b", "broken": "broken\nbad: 1", "c": "duplicate", "d": "duplicate"}
    commit = repository.commit(
        {f"addons/{file}.yaml": f"namespace: web\ngit: {{path: x}}\nname: {rest}\n" for file, rest in files.items()}
    )
    resources = {
        name: AddonResource(
            name, "u", "1", 1, {GITOPS_LABEL: "true"}, {SOURCE_ANNOTATION: f"addons/{name}.yaml@{commit}"}
        )
        for name in ("a", "broken", "removed")
    }
    checkout, request = Checkout.open(str(repository.path)), make_request(str(repository.path), tmp_path / "cache")
    request.options.only, info = only, FakeRun(tmp_path / "run").info
    start._assign_intents(request, checkout, load_definition_files(checkout, "addons"), info, resources)
    assert info.intents == intents
    assert info.select(Intent.SYNC) == [name for name in "ba" if name in (only or "ab")]
