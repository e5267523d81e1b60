"""Tests for fetching revisions over the file, HTTP and SSH transports."""

from __future__ import annotations

import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CacheError, RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.remote import (
    fetch_revision,
    is_repository_url,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from tests.component.gitops import Repository, git_settings
from tests.component.time_limits import expire_when
from tests.support.git_server import GitServer

ROOT = Path(__file__).parents[4]
CREDENTIALS = "deploy:hunter2-hunter2"


@dataclass
class Fetcher:
    """Fetch into one cache and record the progress messages."""

    cache: CacheDirectory
    progress: list[str] = field(default_factory=list)

    def __call__(self, url: str, revision: str = "", seconds: int = 20) -> Checkout:
        self.progress.clear()
        return fetch_revision(url, revision, self.cache, seconds, self.progress.append)

    def error(self, url: str, revision: str = "", seconds: int = 20) -> str:
        with pytest.raises(RepositoryError) as caught:
            self(url, revision, seconds)
        assert "hunter2" not in str(caught.value)
        assert "\n" not in str(caught.value)
        return str(caught.value)

    @property
    def clones(self) -> Path:
        """The cache directory of the only fetched repository."""
        (directory,) = (self.cache.path / "repositories").iterdir()
        return directory


@pytest.fixture
def fetcher(tmp_path: Path) -> Fetcher:
    return Fetcher(CacheDirectory.open(str(tmp_path / "cache")))


@pytest.fixture
def url(repository: Repository) -> str:
    return f"file://{repository.path}"


def read_text(checkout: Checkout, name: str = "a.yaml") -> str:
    return checkout.read_files(checkout.list_tree("", recursive=True))[name].decode()


def test_fetches_branches_tags_refs_and_commit_ids(repository: Repository, url: str, fetcher: Fetcher) -> None:
    first = repository.commit({"a.yaml": "first"})
    repository.git("tag", "--annotate", "v1", "--message", "x")
    repository.git("tag", "light")
    second = repository.commit({"a.yaml": "second"})
    repository.git("checkout", "--quiet", "-b", "feature/é")
    third = repository.commit({"a.yaml": "third"})
    repository.git("update-ref", "refs/pull/7/head", third)
    repository.git("checkout", "--quiet", "main")
    tag_object = repository.git("rev-parse", "v1")
    for revision, commit in (
        ("", second),
        ("HEAD", second),
        ("main", second),
        ("refs/heads/main", second),
        ("feature/é", third),
        ("v1", first),
        ("refs/tags/v1", first),
        ("light", first),
        ("refs/pull/7/head", third),
        (first, first),
        (tag_object, first),
    ):
        for is_repeat in (False, True):
            checkout = fetcher(url, revision)
            assert checkout.commit == commit, revision
            assert read_text(checkout) == {first: "first", second: "second", third: "third"}[commit]
            assert not (is_repeat and fetcher.progress)
    assert checkout.bare
    assert checkout.prefix == ""
    assert checkout.is_shallow
    assert checkout.list_uncommitted_files() == []
    assert Checkout.open(str(checkout.root), first) == checkout


def test_fetch_reports_progress(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": ""})
    fetcher(url, "main")
    assert fetcher.progress == [f"fetching main from {url}"]


@pytest.mark.case("B51")
def test_fetch_follows_moved_branches_and_tags(repository: Repository, url: str, fetcher: Fetcher) -> None:
    first = repository.commit({"a.yaml": "first"})
    repository.git("tag", "stable")
    assert fetcher(url, "main").commit == fetcher(url, "stable").commit == first
    second = repository.commit({"a.yaml": "second"})
    repository.git("tag", "--force", "stable")
    old_checkout = fetcher(url, first)
    assert fetcher(url, "main").commit == fetcher(url, "stable").commit == second
    repository.git("reset", "--quiet", "--hard", first)
    repository.git("commit", "--quiet", "--amend", "--message", "rewritten")
    rewritten = repository.commit({"a.yaml": "forced"})
    assert read_text(fetcher(url, "main")) == "forced"
    assert fetcher(url, "main").commit == rewritten
    # A commit in use stays readable after later fetches.
    assert read_text(old_checkout) == "first"


@pytest.mark.case("B51")
def test_follows_branch_reset_to_older_or_unrelated_commit(repository: Repository, url: str, fetcher: Fetcher) -> None:
    first = repository.commit({"a.yaml": "first"})
    fetcher(url, "main")
    repository.commit({"a.yaml": "second"})
    assert read_text(fetcher(url, "main")) == "second"

    repository.git("reset", "--quiet", "--hard", first)
    assert fetcher(url, "main").commit == first
    assert not fetcher.progress, "the commit is already cached"

    repository.git("checkout", "--quiet", "--orphan", "other")
    unrelated = repository.commit({"a.yaml": "unrelated"})
    repository.git("branch", "--force", "main", "other")
    assert fetcher(url, "main").commit == unrelated


@pytest.mark.case("B51")
def test_follows_moved_annotated_tag(repository: Repository, url: str, fetcher: Fetcher) -> None:
    for content in ("first", "second"):
        commit = repository.commit({"a.yaml": content})
        repository.git("tag", "--force", "--annotate", "v1", "--message", "x")
        assert fetcher(url, "v1").commit == commit


@pytest.mark.case("B51")
def test_deleted_branch_is_error_and_its_name_can_be_reused(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": "main"})
    repository.git("branch", "release")
    fetcher(url, "release")
    repository.git("branch", "--delete", "--force", "release")
    assert fetcher.error(url, "release") == f'{url}: revision "release" not found. Check the revision, or push it.'
    assert '"refs/heads/release" not found' in fetcher.error(url, "refs/heads/release")
    repository.git("branch", "release/1")
    assert read_text(fetcher(url, "release/1")) == "main"


@pytest.mark.case("B51")
def test_fetch_rejects_unknown_and_ambiguous_revisions(repository: Repository, url: str, fetcher: Fetcher) -> None:
    assert fetcher.error(url) == (
        f"{url}: HEAD does not point to a commit. Push a commit, or set the revision to an existing branch."
    )
    commit = repository.commit({"a.yaml": "main"})
    for name in ("release-1", "release-2"):
        repository.git("branch", name)
    repository.git("tag", "release-2")
    assert "refs/heads/release-2 or refs/tags/release-2" in fetcher.error(url, "release-2")
    assert fetcher(url, "refs/tags/release-2").commit == commit
    for kind in ("branch", "tag"):
        repository.git(kind, "feat/x")
    assert "refs/heads/feat/x or refs/tags/feat/x" in fetcher.error(url, "feat/x")
    assert fetcher.error(url, "relaese-1").endswith("Check the revision (similar names: release-1, release-2).")
    assert '"refs/heads/mai" not found' in fetcher.error(url, "refs/heads/mai")
    assert fetcher.error(url, commit[:10]).endswith("not found. Use the full commit ID.")
    assert fetcher.error(url, "0" * 40).endswith(f"commit {'0' * 40} not found. Check the revision, or push it.")
    assert fetcher(url, "refs/heads/release-2").commit == commit
    blob = repository.git("rev-parse", "main:a.yaml")
    assert f"commit {blob} not found" in fetcher.error(url, blob)


@pytest.mark.parametrize(
    "revision",
    [
        "--upload-pack=touch hacked", "--upload-pack=touch${IFS}hacked", "-q", "main~1", "main^", "main:a.yaml", "*",
        "refs/heads/*", "main..other", "@{u}", "a b", "a\nb", "a\x1b[0m", "refs/heads/main:refs/heads/x", "main.lock",
        "/main", "main/",
    ],
)  # fmt: skip
def test_fetch_rejects_invalid_revision_names(
    revision: str, repository: Repository, url: str, fetcher: Fetcher
) -> None:
    repository.commit({"a.yaml": "main"})
    assert fetcher.error(url, revision).endswith(
        f"{revision!a} is not a valid revision. Use a branch, a tag or a full commit ID."
    )
    assert not list(repository.path.rglob("hacked"))


@pytest.mark.parametrize(
    "url",
    [
        "--upload-pack=touch hacked", "ext::sh -c touch% hacked", "-oProxyCommand=x:y", "https://hunter2@x.test/y",
        "ssh://git:hunter2@x.test/y", "http://x.test/y", "git://x.test/y", "file://relative/x", "/a/directory",
        "https://x.test/y?token=hunter2",
    ],
)  # fmt: skip
def test_rejected_url_is_not_repeated_in_error(url: str, fetcher: Fetcher) -> None:
    message = fetcher.error(url)
    assert message.startswith("repository URL: ")
    assert "x.test" not in message
    assert not fetcher.progress


def test_credentials_in_url_error_suggests_git_alternatives(fetcher: Fetcher) -> None:
    message = fetcher.error("https://hunter2@x.test/y")
    assert "credentials" in message
    assert message.endswith("use a credential helper, an SSH key or http.extraHeader.")


def test_distinguishes_urls_from_local_paths(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "odd:name").mkdir()
    for repo, expected in {
        "https://x.test/y": True, "file:///x": True, "git@x.test:y": True, "alias:y": True, "ext::sh": True,
        "/srv/x": False, "x": False, ".": False, "~/x": False, "odd:name": False,
        f"host:{'x' * 300}": True,
    }.items():  # fmt: skip
        assert is_repository_url(repo) is expected, repo


def test_reports_missing_and_unreachable_remotes(tmp_path: Path, fetcher: Fetcher) -> None:
    (tmp_path / "plain").mkdir()
    with socket.create_server(("127.0.0.1", 0)) as closed:
        port = closed.getsockname()[1]
    unreachable = f"http://127.0.0.1:{port}/x"
    for url in (f"file://{tmp_path}/nowhere", f"file://{tmp_path}/plain"):
        assert fetcher.error(url).startswith(f"{url}: repository not found")
    message = fetcher.error(unreachable)
    assert message.startswith(f"{unreachable}: ")
    assert f"Failed to connect to 127.0.0.1 port {port}" in message
    assert "firewall" in message
    with GitServer(tmp_path) as server:
        assert fetcher.error(f"{server.url}/nowhere").startswith(f"{server.url}/nowhere: repository not found.")
    assert not (fetcher.cache.path / "repositories").exists()


def test_silent_remote_times_out_and_connection_closes(fetcher: Fetcher, monkeypatch: pytest.MonkeyPatch) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"http://127.0.0.1:{silent.getsockname()[1]}/x"
        expire_when(monkeypatch, lambda: select.select([silent], [], [], 0)[0])
        assert fetcher.error(url, seconds=1) == (
            f"{url}: git timed out after 1s. Check the connection, or increase addon_command_timeout."
        )
        connection, _ = silent.accept()
        connection.settimeout(30)
        # The connection closes after the request, which proves that no git process is left.
        while connection.recv(4096):
            pass


@pytest.mark.skipif(os.getuid() != 0, reason="only root can change the owner of a directory")
def test_remote_owned_by_another_user_suggests_safe_directory(
    repository: Repository, url: str, fetcher: Fetcher
) -> None:
    repository.commit({"a.yaml": ""})
    os.chown(repository.path / ".git", 12345, 12345)
    assert "git config --global --add safe.directory" in fetcher.error(url)


# The cached clone


def test_does_not_fetch_when_revision_is_unchanged(repository: Repository, fetcher: Fetcher) -> None:
    commit = repository.commit({"a.yaml": "first"})
    repository.git("tag", "--annotate", "v1", "--message", "x")
    with GitServer(repository.path.parent) as server:
        url = f"{server.url}/gitops"
        for revision in ("main", "v1", "", commit):
            assert fetcher(url, revision).commit == commit
        assert server.fetches == 1
        request_count = len(server.authorizations)
        fetcher(url, commit)
        assert len(server.authorizations) == request_count, "the cache has this commit"
        repository.commit({"a.yaml": "second"})
        assert read_text(fetcher(url, "main")) == "second"
        assert server.fetches == 2
        assert read_text(fetcher(url, commit)) == "first"
        assert server.fetches == 2
    assert fetcher(url, commit).commit == commit


def test_fetches_commit_from_server_that_serves_only_refs(
    repository: Repository, fetcher: Fetcher, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = repository.commit({"a.yaml": "first"})
    second = repository.commit({"a.yaml": "second"})
    repository.commit({"a.yaml": "third"})
    git_settings(monkeypatch, {"protocol.version": "0"})
    with GitServer(repository.path.parent) as server:
        url = f"{server.url}/gitops"
        shallow = fetcher(url)
        assert read_text(shallow) == "third"
        for commit, text in ((first, "first"), (second, "second")):
            checkout = fetcher(url, commit)
            assert read_text(checkout) == text
            assert checkout.root == shallow.root, "the existing clone must be reused"
        assert f"commit {'1' * 40} not found" in fetcher.error(url, "1" * 40)
        repository.commit({"a.yaml": "fourth"})
        assert read_text(fetcher(url)) == "fourth"


def test_fetches_from_shallow_remote(repository: Repository, url: str, fetcher: Fetcher, tmp_path: Path) -> None:
    repository.commit({"a.yaml": "first"})
    repository.commit({"a.yaml": "second"})
    repository.git("clone", "--quiet", "--depth=1", url, str(tmp_path / "shallow"))
    assert read_text(fetcher(f"file://{tmp_path}/shallow")) == "second"


def test_fetches_sha256_repository(tmp_path: Path, repository: Repository, fetcher: Fetcher) -> None:
    other = tmp_path / "other"
    repository.git("init", "--quiet", "--object-format=sha256", "--initial-branch=main", str(other))
    commit = Repository(other).commit({"a.yaml": "text"})
    assert len(commit) == 64
    for revision in ("main", commit):
        assert read_text(fetcher(f"file://{other}", revision)) == "text"


def remove_objects(clone: Path) -> None:
    shutil.rmtree(clone / "objects")
    (clone / "objects").mkdir()


def truncate_objects(clone: Path) -> None:
    for file in (file for file in (clone / "objects").rglob("*") if file.is_file()):
        content = file.read_bytes()
        file.chmod(0o600)
        file.write_bytes(content[: len(content) // 2])


def remove_file(name: str) -> Callable[[Path], None]:
    def remove(clone: Path) -> None:
        (clone / name).unlink()

    return remove


def leave_lock(name: str) -> Callable[[Path], None]:
    def leave(clone: Path) -> None:
        (clone / name).write_text("")

    return leave


def interrupt_first_fetch(clone: Path) -> None:
    """Simulate a run that was killed during its first fetch."""
    (clone.parent / "current").unlink()
    for name in ("HEAD", "config"):
        (clone / name).unlink()


def empty_loose_objects(clone: Path) -> None:
    """Empty the loose objects, as a power failure can."""
    for file in (clone / "objects").glob("??/*"):
        file.chmod(0o600)
        file.write_bytes(b"")


CORRUPTIONS: dict[str, Callable[[Path], None]] = {
    "shallow.lock": leave_lock("shallow.lock"),
    "packed-refs.lock": leave_lock("packed-refs.lock"),
    "config.lock": leave_lock("config.lock"),
    "index.lock": leave_lock("index.lock"),
    "no objects": remove_objects,
    "short packs": truncate_objects,
    "empty objects": empty_loose_objects,
    "no HEAD": remove_file("HEAD"),
    "no list of shallow commits": remove_file("shallow"),
    "partial init": interrupt_first_fetch,
    "no clone": shutil.rmtree,
}


@pytest.mark.parametrize(
    ("damage", "moved"),
    [
        # A stale lock mainly affects a fetch of new commits. Other damage is hardest to detect without one.
        pytest.param(damage, moved, marks=() if moved == damage.endswith(".lock") else pytest.mark.long)
        for damage in CORRUPTIONS
        for moved in (False, True)
    ],
)
@pytest.mark.case("B52")
def test_fetch_recovers_from_damaged_clone(
    damage: str,
    moved: bool,
    repository: Repository,
    url: str,
    fetcher: Fetcher,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    git_settings(monkeypatch, {"fetch.unpackLimit": "1" if damage == "short packs" else "1000"})
    repository.commit({"a.yaml": "first"})
    commit = repository.commit({"a.yaml": "second", "b.yaml": "b"})
    clone = fetcher(url).root
    for file in clone.rglob("*.lock"):
        pytest.fail(f"{file} was left")
    CORRUPTIONS[damage](clone)
    if moved:
        commit = repository.commit({"a.yaml": "third"})
    checkout = fetcher(url)
    assert checkout.commit == commit
    assert checkout.read_files(checkout.list_tree("", recursive=True)) == {
        "a.yaml": b"third" if moved else b"second",
        "b.yaml": b"b",
    }
    repository.commit({"a.yaml": "more"})
    assert read_text(fetcher(url)) == "more"


def test_corrupt_blob_error_suggests_removing_clone(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": "first" * 1000})
    checkout = fetcher(url)
    (entry,) = checkout.list_tree("", recursive=True)
    file = checkout.root / "objects" / entry.object_id[:2] / entry.object_id[2:]
    content = bytearray(file.read_bytes())
    content[-1] ^= 255
    file.chmod(0o600)
    file.write_bytes(content)
    with pytest.raises(RepositoryError) as caught:
        fetcher(url).read_files([entry])
    assert str(caught.value) == (
        f"a.yaml: cannot read the file from git. If {checkout.root} is a cached clone, delete it."
    )
    shutil.rmtree(checkout.root)
    assert read_text(fetcher(url)) == "first" * 1000


def test_fetches_missing_blob_again(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": "first", "b.yaml": "b"})
    checkout = fetcher(url)
    blob = next(entry.object_id for entry in checkout.list_tree("", recursive=True) if entry.path == "b.yaml")
    (checkout.root / "objects" / blob[:2] / blob[2:]).unlink()
    assert read_text(fetcher(url), "b.yaml") == "b"


@pytest.mark.case("B52")
def test_replaced_clone_stays_readable_for_one_day(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": "first"})
    old_checkout = fetcher(url)
    leave_lock("shallow.lock")(old_checkout.root)
    repository.commit({"a.yaml": "second"})
    new_checkout = fetcher(url)
    assert new_checkout.root != old_checkout.root
    assert (read_text(old_checkout), read_text(new_checkout)) == ("first", "second")
    repository.commit({"a.yaml": "third"})
    assert fetcher(url).root == new_checkout.root
    assert (read_text(old_checkout), read_text(new_checkout)) == ("first", "second")
    repository.commit({"a.yaml": "fourth"})
    day_ago = time.time() - 25 * 3600
    os.utime(fetcher.clones / "current", (day_ago, day_ago), follow_symlinks=False)
    assert fetcher(url).root == new_checkout.root
    assert sorted(path.name for path in fetcher.clones.iterdir()) == sorted(["current", new_checkout.root.name])


def test_unknown_commit_does_not_cause_new_clone(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": "first"})
    root = fetcher(url).root
    fetcher.error(url, "0" * 40)
    assert sorted(fetcher.clones.iterdir()) == sorted([root, fetcher.clones / "current"])


def start_fetch_process(cache: CacheDirectory, url: str, seconds: int = 20) -> subprocess.Popen[str]:
    code = (
        "import sys\n"
        "from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory\n"
        "from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.remote import fetch_revision\n"
        "checkout = fetch_revision(sys.argv[2], '', CacheDirectory.open(sys.argv[1]), int(sys.argv[3]),\n"
        "                 lambda line: print(line, flush=True))\n"
        "print(len(checkout.read_files(checkout.list_tree('', recursive=True))))\n"
    )
    return subprocess.Popen(
        [sys.executable, "-c", code, str(cache.path), url, str(seconds)],
        env=os.environ | {"PYTHONPATH": str(ROOT / "collections")},
        stdout=subprocess.PIPE,
        text=True,
    )


@pytest.mark.case("B52")
def test_concurrent_runs_fetch_once(repository: Repository, fetcher: Fetcher) -> None:
    repository.commit({f"{number}.yaml": f"{number}" * 100 for number in range(30)})
    with GitServer(repository.path.parent) as server:
        processes = [start_fetch_process(fetcher.cache, f"{server.url}/gitops") for _ in range(3)]
        outputs = [process.communicate(timeout=60)[0].splitlines() for process in processes]
        assert [output[-1] for output in outputs] == ["30"] * 3
        assert server.fetches == 1


@pytest.mark.case("B52")
def test_fetch_waits_for_cache_lock_until_timeout(repository: Repository, url: str, fetcher: Fetcher) -> None:
    repository.commit({"a.yaml": "first"})
    fetcher(url)
    key = fetcher.clones.name
    with fetcher.cache.lock("repositories", key, 0, lambda: None):
        with pytest.raises(CacheError, match="another run"):
            fetcher(url, seconds=1)
        assert fetcher.progress == [f"waiting for another run to fetch {url}"]
        waiting = start_fetch_process(fetcher.cache, url)
        assert waiting.stdout is not None
        assert waiting.stdout.readline() == f"waiting for another run to fetch {url}\n"
    assert waiting.communicate(timeout=20)[0] == "1\n"


@pytest.mark.case("B52")
def test_fetch_succeeds_after_run_is_killed_while_fetching(repository: Repository, fetcher: Fetcher) -> None:
    repository.commit({f"{number}.yaml": f"{number}" * 100 for number in range(100)})
    with GitServer(repository.path.parent) as server:
        url = f"{server.url}/gitops"
        reached, resume = threading.Event(), threading.Event()

        def hold() -> None:
            reached.set()
            resume.wait(20)

        server.before_fetch = hold
        killed = start_fetch_process(fetcher.cache, url)
        assert reached.wait(20)
        killed.send_signal(signal.SIGKILL)
        killed.wait()
        server.before_fetch = lambda: None
        # The git process of the killed run is still alive here.
        assert len(fetcher(url).list_tree("", recursive=True)) == 100
        resume.set()
        repository.commit({"a.yaml": "later"})
        assert read_text(fetcher(url)) == "later"


def test_clones_are_private_and_run_no_hooks(
    repository: Repository, url: str, fetcher: Fetcher, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    marker = tmp_path / "ran"
    hooks = tmp_path / "template/hooks"
    hooks.mkdir(parents=True)
    for name in ("reference-transaction", "post-checkout", "fsmonitor-watchman", "pre-auto-gc"):
        (hooks / name).write_text(f"#!/bin/sh\ntouch {marker}\n")
        (hooks / name).chmod(0o700)
    repository.commit({"a.yaml": "first"})
    git_settings(
        monkeypatch,
        {
            "init.templateDir": str(hooks.parent),
            "core.hooksPath": str(hooks),
            "core.fsmonitor": str(hooks / "fsmonitor-watchman"),
            "gc.auto": "1",
            "gc.autoPackLimit": "1",
        },
    )
    fetcher(url)
    repository.path.joinpath("b.yaml").write_text("b")
    with monkeypatch.context() as patch:
        git_settings(patch, {})
        repository.commit({"b.yaml": "b"})
        marker.unlink(missing_ok=True)
    checkout = fetcher(url)
    assert read_text(checkout, "b.yaml") == "b"
    assert not (checkout.root / "hooks").exists()
    assert not marker.exists()
    assert {path.stat().st_mode & 0o777 for path in (fetcher.clones.parent, fetcher.clones, checkout.root)} == {0o700}


def test_fetch_ignores_git_hook_environment_of_another_repository(
    repository: Repository, url: str, fetcher: Fetcher, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    commit = repository.commit({"a.yaml": "first"})
    other = Repository(tmp_path / "other")
    before = other.commit({"b.yaml": "other"})
    monkeypatch.setenv("GIT_DIR", str(other.path / ".git"))
    monkeypatch.setenv("GIT_OBJECT_DIRECTORY", str(other.path / ".git/objects"))
    assert fetcher(url).commit == commit
    assert read_text(fetcher(url)) == "first"
    monkeypatch.delenv("GIT_DIR")
    monkeypatch.delenv("GIT_OBJECT_DIRECTORY")
    assert other.git("for-each-ref", "--format=%(objectname) %(refname)") == f"{before} refs/heads/main"


def test_fetch_ignores_config_of_repository_that_contains_cache(
    repository: Repository, url: str, tmp_path: Path, fetcher: Fetcher
) -> None:
    commit = repository.commit({"a.yaml": "first"})
    outer = Repository(tmp_path)
    outer.git("config", f"url.file://{tmp_path}/nowhere.insteadOf", url)
    assert fetcher(url).commit == commit


def test_fetch_works_with_safe_bare_repository_explicit(
    repository: Repository, url: str, fetcher: Fetcher, monkeypatch: pytest.MonkeyPatch
) -> None:
    commit = repository.commit({"a.yaml": "first"})
    git_settings(monkeypatch, {"safe.bareRepository": "explicit"})
    checkout = fetcher(url)
    assert read_text(checkout) == "first"
    assert Checkout.open(str(checkout.root), commit) == checkout


def test_fetch_does_not_resolve_submodules_or_lfs_pointers(
    repository: Repository, url: str, fetcher: Fetcher, tmp_path: Path
) -> None:
    pointer = b"version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 1\n"
    other = Repository(tmp_path / "other").commit({"x": "x"})
    repository.write({".gitmodules": f'[submodule "m"]\n\tpath = m\n\turl = {tmp_path}/other\n'})
    repository.commit({"big.bin": pointer, ".gitattributes": "*.bin filter=lfs diff=lfs merge=lfs\n"})
    repository.git("update-index", "--add", "--cacheinfo", f"160000,{other},m")
    repository.git("commit", "--quiet", "--message", "module")
    checkout = fetcher(url)
    entries = {entry.path: entry for entry in checkout.list_tree("", recursive=True)}
    assert entries["m"].mode == "160000"
    assert checkout.read_files([entries["big.bin"]]) == {"big.bin": pointer}
    assert not checkout.has_commit(other)


# Credentials and transports


def credential_helper(credentials: str) -> str:
    name, _, password = credentials.partition(":")
    return f'!f() {{ test "$1" = get && echo username={name} && echo password={password}; }}; f'


def test_fetch_uses_git_credentials_without_leaking_them(
    repository: Repository, fetcher: Fetcher, monkeypatch: pytest.MonkeyPatch
) -> None:
    commit = repository.commit({"a.yaml": "first"})
    with GitServer(repository.path.parent, credentials=CREDENTIALS) as server:
        url = f"{server.url}/gitops"
        valid_header = "Authorization: Basic ZGVwbG95Omh1bnRlcjItaHVudGVyMg=="
        assert fetcher.error(url).startswith(f"{url}: authentication required")
        for settings, message in (
            ({"credential.helper": credential_helper("deploy:hunter2-wrong")}, "authentication failed"),
            ({"http.extraHeader": "Authorization: Basic aHVudGVyMjpodW50ZXIy"}, "authentication required"),
        ):
            git_settings(monkeypatch, settings)
            error = fetcher.error(url)
            assert error.startswith(f"{url}: {message}")
            assert "Basic" not in error
            assert "aHVudGVyM" not in error
        for settings in (
            {"credential.helper": credential_helper(CREDENTIALS)},
            {f"http.{server.url}/.extraHeader": valid_header},
        ):
            shutil.rmtree(fetcher.cache.path / "repositories", ignore_errors=True)
            git_settings(monkeypatch, settings)
            assert fetcher(url).commit == commit
            assert not [line for line in fetcher.progress if "hunter2" in line]
        cached = b"".join(path.read_bytes() for path in fetcher.cache.path.rglob("*") if path.is_file())
        assert b"hunter2" not in cached
        assert b"ZGVwbG95" not in cached


def test_redacts_credentials_added_by_insteadof(
    repository: Repository, fetcher: Fetcher, monkeypatch: pytest.MonkeyPatch
) -> None:
    repository.commit({"a.yaml": "first"})
    with GitServer(repository.path.parent, credentials=CREDENTIALS) as server:
        host = server.url.removeprefix("http://")
        git_settings(monkeypatch, {f"url.http://{CREDENTIALS}@{host}/.insteadOf": f"http://{host}/"})
        monkeypatch.setenv("GIT_TRACE", "1")
        monkeypatch.setenv("GIT_CURL_VERBOSE", "1")
        assert read_text(fetcher(f"{server.url}/gitops")) == "first"
        # git prints this URL with the password.
        assert "repository not found" in fetcher.error(f"{server.url}/nowhere")
    assert "Failed to connect" in fetcher.error(f"{server.url}/gitops")


def test_credentials_do_not_follow_redirect(
    repository: Repository, fetcher: Fetcher, monkeypatch: pytest.MonkeyPatch
) -> None:
    repository.commit({"a.yaml": "first"})
    with GitServer(repository.path.parent) as other, GitServer(repository.path, redirect=other.url) as server:
        git_settings(monkeypatch, {f"credential.{server.url}.helper": credential_helper(CREDENTIALS)})
        assert read_text(fetcher(f"{server.url}/gitops")) == "first"
        git_settings(monkeypatch, {f"http.{server.url}/.extraHeader": "Authorization: Basic aHVudGVyMjpodW50ZXIy"})
        assert fetcher.error(f"{server.url}/gitops").endswith(
            "the server redirects to another URL. Use the URL that it redirects to."
        )
        assert any(server.authorizations)
        assert not any(other.authorizations)


def test_fetch_over_ssh_uses_batch_mode_or_user_command(
    repository: Repository, fetcher: Fetcher, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A fake ssh records its arguments and runs the remote command locally."""
    commit = repository.commit({"a.yaml": "first"})
    fake_ssh = tmp_path / "bin/ssh"
    fake_ssh.parent.mkdir()
    fake_ssh.write_text(f'#!/bin/sh\necho "$@" >> {tmp_path}/arguments\nfor last; do :; done\nexec sh -c "$last"\n')
    fake_ssh.chmod(0o700)
    monkeypatch.setenv("PATH", f"{fake_ssh.parent}:{os.environ['PATH']}")
    for url in (f"git@git.example.com:{repository.path}", f"ssh://git@git.example.com:2222{repository.path}"):
        assert fetcher(url).commit == commit
    arguments = (tmp_path / "arguments").read_text().splitlines()
    assert all("-o BatchMode=yes" in line and "git@git.example.com" in line for line in arguments)
    user_ssh = tmp_path / "user-ssh"
    shutil.copy(fake_ssh, user_ssh)
    (tmp_path / "arguments").write_text("")
    with monkeypatch.context() as user:
        user.setenv("GIT_SSH_COMMAND", f"{user_ssh} -i key")
        fetcher(f"git@git.example.com:{repository.path}")
    with monkeypatch.context() as user:
        git_settings(user, {"core.sshCommand": f"{user_ssh} -i key"})
        fetcher(f"git@git.example.com:{repository.path}")
    arguments = (tmp_path / "arguments").read_text().splitlines()
    assert sum("git-upload-pack" in line for line in arguments) == 2
    assert all(line.startswith("-i key ") and "BatchMode" not in line for line in arguments)
    fake_ssh.write_text(
        "#!/bin/sh\necho 'Warning: odd' >&2\necho 'git@git.example.com: Permission denied (publickey).' >&2\nexit 255\n"
    )
    message = fetcher.error("git@git.example.com:x")
    assert message.startswith("git@git.example.com:x: ")
    assert "git@git.example.com: Permission denied (publickey)" in message
    assert "ssh-agent" in message


def test_insteadof_cannot_enable_unsafe_transport(
    repository: Repository, url: str, fetcher: Fetcher, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    commit = repository.commit({"a.yaml": "first"})
    git_settings(monkeypatch, {f"url.{url}.insteadOf": "https://git.example.com/gitops"})
    assert fetcher("https://git.example.com/gitops").commit == commit
    for target in ("ext::touch hacked ", "http://git.example.com/"):
        git_settings(
            monkeypatch, {f"url.{target}.insteadOf": "https://git.example.com/", "protocol.ext.allow": "always"}
        )
        assert "not allowed. Use https://, ssh://, file:/// or git@host:path." in fetcher.error(
            "https://git.example.com/x"
        )
    git_settings(monkeypatch, {})
    monkeypatch.setenv("GIT_ALLOW_PROTOCOL", "https:ssh:ext")
    assert "transport 'file' not allowed" in fetcher.error(url)
    assert not list(tmp_path.rglob("hacked"))


def test_fetch_reports_missing_git_binary(fetcher: Fetcher, url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    assert fetcher.error(url) == "git is not installed on this host. Install git."
