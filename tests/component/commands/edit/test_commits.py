"""Edits against real checkouts and a real git server."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.edit.commit import MAX_ATTEMPTS
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import (
    addon_edit,
    addon_install,
    addon_remove,
)
from tests.component.gitops import git_settings
from tests.support.engine import Engine, Result
from tests.support.gitops import Repository
from tests.support.hosted_repository import AUTHOR, HostedRepository, drop_connection
from tests.support.objects import config_map


@pytest.fixture
def engine(tmp_path: Path) -> Engine:
    """Return a driver without a cluster, whose repository has the add-ons web and db."""
    repository = Repository(tmp_path / "gitops")
    for name in ("web", "db"):
        repository.addon(name, config_map("app"))
    options = {"repo": repository.path, "cache_dir": tmp_path / "cache", "kubeconfig": tmp_path / "missing"}
    return Engine(repository, tmp_path, AUTHOR).using(**options)


@pytest.fixture
def origin(engine: Engine) -> Iterator[HostedRepository]:
    with HostedRepository(engine.repository) as origin:
        yield origin


@pytest.fixture(params=["checkout", pytest.param("url", marks=pytest.mark.long)])
def either(request: pytest.FixtureRequest, engine: Engine, origin: HostedRepository) -> Engine:
    return engine.using(repo=origin.clone_url) if request.param == "url" else engine


def suspend(engine: Engine, name: str = "web", **options: Any) -> Result:
    return engine.call(addon_edit, name=name, set="suspend=true", **options)


def push_other_edit(engine: Engine, origin: HostedRepository, assignment: str = "wait=5") -> None:
    """Edit web directly in the server's repository."""
    assert engine.call(addon_edit, repo=origin.path, name="web", set=assignment)["changed"]


def test_pushes_one_commit_and_is_idempotent(either: Engine, origin: HostedRepository) -> None:
    result = suspend(either, reason="Maintenance window", started_by="job 7", diff=True)

    assert origin.git("log", "-1", "--format=%H %an%n%B") == (
        f"{result['commit']} Ada\nSuspend web\n\nMaintenance window\n\nChanged fields:\n- suspend\n\nStarted-by: job 7"
    )
    assert result["diff"][0]["after"] == "---\nsuspend: true\n"
    assert suspend(either)["report"][0].startswith("Nothing to commit")
    assert origin.log() == ["Suspend web"]


def test_fast_forwards_checkout_and_keeps_uncommitted_work(engine: Engine, origin: HostedRepository) -> None:
    checkout = engine.repository
    checkout.write("staged", "a")
    checkout.git("add", "staged")
    checkout.write("addons/db.yaml", "unstaged")
    status = checkout.git("status", "--porcelain")

    result = suspend(engine)

    assert checkout.git("rev-parse", "HEAD", "origin/main").split() == [result["commit"]] * 2
    assert checkout.git("status", "--porcelain") == status
    assert origin.git("show", "--name-only", "--format=") == "addons/web.yaml"


@pytest.mark.parametrize("is_committed", [True, False])
def test_neither_pushes_nor_overwrites_local_work(engine: Engine, origin: HostedRepository, is_committed: bool) -> None:
    checkout = engine.repository
    checkout.define("web", title="Draft")
    if is_committed:
        checkout.commit("Draft")
    before = checkout.git("rev-parse", "HEAD"), checkout.git("diff")

    result = suspend(engine)

    assert origin.log() == ["Suspend web"]
    assert "Draft" not in origin.git("show", "main:addons/web.yaml")
    assert (checkout.git("rev-parse", "HEAD"), checkout.git("diff")) == before
    assert "git pull" in result["warnings"][0]


def test_check_mode_reads_remote_head_without_writing(engine: Engine, origin: HostedRepository) -> None:
    push_other_edit(engine, origin)
    before = engine.repository.fingerprint()

    result = engine.call(addon_edit, name="web", set="wait=6", check=True, diff=True)

    assert result["changed"]
    assert result["diff"][0]["before"] == "---\nwait: 5\n"
    assert engine.repository.fingerprint() == before
    assert origin.pushes == 0


def test_repeats_edit_after_push_in_between(either: Engine, origin: HostedRepository) -> None:
    origin.before_push = lambda: push_other_edit(either, origin) if origin.pushes == 1 else None

    assert suspend(either)["changed"]

    assert origin.log() == ["Edit web: wait", "Suspend web"]
    assert origin.git("show", "main:addons/web.yaml").endswith("wait: 5\nsuspend: true")


def test_concurrent_edits_both_land(either: Engine, origin: HostedRepository) -> None:
    # The server holds the first push until the second one arrives, so both have the same parent.
    barrier = threading.Barrier(2, timeout=30)

    def wait_for_other_push() -> None:
        if origin.pushes <= 2:
            barrier.wait()

    origin.before_push = wait_for_other_push
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda name: suspend(either, name), ["web", "db"]))

    assert [(result["changed"], result.get("warnings")) for result in results] == [(True, None)] * 2
    assert sorted(origin.log()) == ["Suspend db", "Suspend web"]
    assert origin.pushes == 3


def test_protected_branch_is_not_retried_and_accepts_proposal(either: Engine, origin: HostedRepository) -> None:
    origin.protect("main")

    rejected = suspend(either)

    assert (rejected["reason"], origin.pushes) == ("PushRejected", 1)
    assert "GH006: Protected branch" in rejected["msg"]
    assert "addon_branch" in rejected["msg"]

    for name in ("web", "db"):
        suspend(either, name, branch="maintenance")

    assert (origin.log(), origin.log("maintenance")) == ([], ["Suspend web", "Suspend db"])
    assert either.repository.git("log", "--format=%s") == "Initial commit"


def test_commits_locally_without_remote(engine: Engine) -> None:
    checkout = engine.repository
    checkout.commit()
    checkout.define("db", title="Draft")

    proposed, committed = suspend(engine, branch="proposal"), suspend(engine)

    assert checkout.git("rev-parse", "proposal", "HEAD").split() == [proposed["commit"], committed["commit"]]
    assert checkout.git("status", "--porcelain") == "M addons/db.yaml"
    assert suspend(engine, "db", check=True)["reason"] == "EditBlocked"


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"author_email": None, "check": True}, "NoGitIdentity"),
        ({"branch": "a..b"}, "InvalidOption"),
        ({"branch": "HEAD"}, "InvalidOption"),
        ({"revision": "v1"}, "RepositoryError"),
        ({"repo": "https://ada:hunter2@git.example.com/a.git"}, "RepositoryError"),
    ],
)
def test_rejects_bad_destination(engine: Engine, options: dict[str, Any], reason: str) -> None:
    engine.repository.commit()

    result = suspend(engine, **options)

    assert result["reason"] == reason
    assert "hunter2" not in result["msg"]


@pytest.mark.long
class TestLessCommonSetups:
    def test_install_creates_directory_and_removal_keeps_it(self, either: Engine, origin: HostedRepository) -> None:
        either = either.using(path="clusters/dev")

        assert either.call(addon_install, git_path="wbe")["reason"] == "InvalidDefinition"
        assert [either.call(addon_install, git_path="web")["changed"] for _ in range(2)] == [True, False]
        assert either.call(addon_remove, name="we")["reason"] == "UnknownAddon"
        removed, repeated = (either.call(addon_remove, name="web") for _ in range(2))

        assert "uninstall request" in removed["warnings"][0]
        assert "running" not in removed["report"][1]
        assert (repeated["changed"], repeated.get("failed")) == (False, None)
        assert origin.log() == ["Install web", "Stop managing web"]
        assert origin.git("ls-tree", "--name-only", "main:clusters/dev") == ".gitkeep"

    @pytest.mark.parametrize("option", ["--depth=1", "--filter=blob:none"])
    def test_edits_in_subdirectory_of_worktree_of_incomplete_clone(
        self, engine: Engine, origin: HostedRepository, tmp_path: Path, option: str
    ) -> None:
        clone, worktree, git = tmp_path / "clone", tmp_path / "worktree", engine.repository.git
        origin.git("config", "uploadpack.allowFilter", "true")
        push_other_edit(engine, origin)
        git("clone", "--quiet", option, origin.clone_url, str(clone))
        git("-C", str(clone), "checkout", "--detach")
        git("-C", str(clone), "worktree", "add", str(worktree), "main")
        push_other_edit(engine, origin, "wait=6")
        engine = engine.using(repo=worktree / "addons", path=".")

        assert suspend(engine, check=True)["changed"]
        assert suspend(engine)["file"] == "web.yaml"
        assert (worktree / "addons/web.yaml").read_text().endswith("wait: 6\nsuspend: true\n")
        assert origin.log()[-1] == "Suspend web"

    def test_commits_on_top_of_local_commits_without_push(self, engine: Engine, origin: HostedRepository) -> None:
        engine.repository.commit("Draft")

        suspend(engine, push=False)

        assert engine.repository.git("log", "-2", "--format=%s") == "Suspend web\nDraft"
        assert origin.log() == []

    def test_mentions_unpushed_commits(self, engine: Engine, origin: HostedRepository) -> None:
        engine.repository.addon("new", config_map("app"))
        engine.repository.commit("Draft")
        suspend(engine, push=False)

        assert "unpushed" in suspend(engine, "new")["msg"]
        assert "unpushed" in engine.call(addon_edit, name="web", unset=["suspend"])["warnings"][0]

    def test_keeps_uncommitted_deletion(self, engine: Engine, origin: HostedRepository) -> None:
        push_other_edit(engine, origin)
        (engine.repository.path / "addons/web.yaml").unlink()

        assert "git pull" in suspend(engine, "db")["warnings"][0]
        assert engine.repository.git("status", "--porcelain") == "D addons/web.yaml"

    def test_explains_missing_file_in_partial_clone(
        self, engine: Engine, origin: HostedRepository, tmp_path: Path
    ) -> None:
        clone, git = str(tmp_path / "clone"), engine.repository.git
        origin.git("config", "uploadpack.allowFilter", "true")
        git("clone", "--quiet", "--filter=blob:none", origin.clone_url, clone)
        push_other_edit(engine, origin)
        git("-C", clone, "fetch")

        assert "git pull" in suspend(engine, repo=clone)["msg"]
        git("-C", clone, "pull")
        assert suspend(engine, repo=clone)["changed"]

    def test_concurrent_local_edits_both_land(self, engine: Engine) -> None:
        engine.repository.commit()

        with ThreadPoolExecutor() as pool:
            results = list(pool.map(lambda name: suspend(engine, name), ["web", "db"]))

        assert [result["changed"] for result in results] == [True, True]
        assert engine.repository.git("status", "--porcelain") == ""

    def test_gives_up_if_branch_stays_locked(self, engine: Engine, origin: HostedRepository) -> None:
        (origin.path / "refs/heads/main.lock").touch()

        assert (suspend(engine)["reason"], origin.pushes) == ("PushConflict", MAX_ATTEMPTS)

    def test_checks_remote_after_lost_connection(self, either: Engine, origin: HostedRepository) -> None:
        origin.after_push = drop_connection
        assert suspend(either)["commit"] == origin.git("rev-parse", "main")

        origin.before_push = drop_connection
        assert suspend(either, "db")["reason"] == "PushRejected"

    def test_uses_credentials_of_checkout_without_printing_them(self, engine: Engine, origin: HostedRepository) -> None:
        origin.credentials = "ada:hunter2"
        engine.repository.git("remote", "set-url", "origin", origin.clone_url.replace("//", "//ada:hunter2@"))

        pushed = suspend(engine)
        origin.before_push = drop_connection
        failed = suspend(engine, "db")

        assert (pushed["changed"], failed["failed"]) == (True, True)
        assert "hunter2" not in f"{pushed} {failed}"

    def test_signs_commit(self, engine: Engine, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        signer = tmp_path / "gpg"
        signer.write_text("#!/bin/sh\ncat >/dev/null\nprintf '\\n[GNUPG:] SIG_CREATED ' >&2\necho signature\n")
        signer.chmod(0o755)
        engine.repository.commit()
        git_settings(monkeypatch, {"commit.gpgSign": "true", "gpg.program": str(signer)})

        assert "gpgsig signature" in engine.repository.git("cat-file", "commit", suspend(engine)["commit"])
