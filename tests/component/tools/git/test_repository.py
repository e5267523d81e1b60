"""Tests for reading a git repository at a commit."""

from __future__ import annotations

import os
import sys
import tracemalloc
from functools import partial
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RepositoryError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.process import MIB, ProcessLimits
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git import repository as git
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout, run_git
from tests.component.gitops import Repository
from tests.component.time_limits import expire_when

FILES = {"addons/b.yaml": "b\n", "addons/a.yaml": "a\n", "web/app/x.yaml": "x\n", "web/y.yaml": ""}


def paths(checkout: Checkout, directory: str, recursive: bool = True) -> list[str]:
    return [entry.path for entry in checkout.list_tree(directory, recursive=recursive)]


@pytest.mark.parametrize(
    ("directory", "recursive", "expected"),
    [
        ("addons", True, ["addons/a.yaml", "addons/b.yaml"]),
        ("web", True, ["web/app/x.yaml", "web/y.yaml"]),
        ("web", False, ["web/app", "web/y.yaml"]),
        ("web//app/", True, ["web/app/x.yaml"]),
        ("./web/./app", True, ["web/app/x.yaml"]),
        (".", False, ["addons", "web"]),
        ("./", False, ["addons", "web"]),
        ("", True, sorted(FILES)),
    ],
)
def test_lists_directory_entries(repository: Repository, directory: str, recursive: bool, expected: list[str]) -> None:
    repository.commit(FILES)
    assert paths(Checkout.open(str(repository.path)), directory, recursive) == expected


def test_paths_are_relative_to_checkout_subdirectory(repository: Repository) -> None:
    commit = repository.commit({f"clusters/prod/{name}": text for name, text in FILES.items()})
    checkout = Checkout.open(str(repository.path / "clusters/prod"))
    assert (checkout.root, checkout.prefix, checkout.commit) == (repository.path, "clusters/prod/", commit)
    assert paths(checkout, "addons") == ["addons/a.yaml", "addons/b.yaml"]
    assert paths(checkout, "", recursive=False) == ["addons", "web"]
    assert checkout.find_object_id("addons") == repository.git("rev-parse", "HEAD:clusters/prod/addons")
    repository.write({"clusters/prod/addons/new.yaml": "", "elsewhere.yaml": ""})
    assert checkout.list_uncommitted_files() == ["addons/new.yaml"]


def test_reads_commit_and_ignores_working_tree(repository: Repository) -> None:
    first = repository.commit(FILES)
    second = repository.commit({"addons/a.yaml": "new\n", "addons/b.yaml": None})
    repository.write({"addons/a.yaml": "uncommitted\n", "addons/c.yaml": ""})
    for revision, commit, expected in (
        ("", second, {"addons/a.yaml": b"new\n"}),
        (first[:10], first, {"addons/a.yaml": b"a\n", "addons/b.yaml": b"b\n"}),
        ("HEAD~1", first, {"addons/a.yaml": b"a\n", "addons/b.yaml": b"b\n"}),
        ("main", second, {"addons/a.yaml": b"new\n"}),
    ):
        checkout = Checkout.open(str(repository.path), revision)
        assert checkout.commit == commit
        assert checkout.read_files(checkout.list_tree("addons", recursive=True)) == expected
    assert Checkout.open(str(repository.path)).list_uncommitted_files() == ["addons/a.yaml", "addons/c.yaml"]


def test_reads_exact_blob_bytes(repository: Repository) -> None:
    files: dict[str, bytes] = {
        "f/crlf.yaml": b"a: 1\r\nb: 2\r\n",
        "f/empty.yaml": b"",
        "f/binary.yaml": bytes(range(256)) * 40,
        "f/no-newline.yaml": b"x",
        "f/like a header.yaml": b"0123456789 blob 5\nmissing\n",
        "f/é ü.yaml": "é".encode(),
        "f/a\tb\nc.yaml": b"odd",
        'f/"quoted".yaml': b"q",
    }
    repository.git("config", "core.autocrlf", "true")
    repository.git("config", "core.safecrlf", "false")
    for name, content in files.items():
        # Bypass line-ending conversion to store the exact bytes.
        (repository.path / "blob").write_bytes(content)
        blob = repository.git("hash-object", "-w", "--no-filters", "blob")
        repository.git("update-index", "--add", "--cacheinfo", f"100644,{blob},{name}")
    repository.git("commit", "--quiet", "--message", "files")
    checkout = Checkout.open(str(repository.path))
    assert checkout.read_files(checkout.list_tree("f", recursive=True)) == files
    assert checkout.read_files([]) == {}


def test_escapes_file_names_that_are_not_utf8(repository: Repository) -> None:
    repository.path.joinpath("f").mkdir()
    name = os.fsencode(repository.path) + b"/f/caf\xe9.yaml"
    Path(os.fsdecode(name)).write_bytes(b"content")
    repository.commit({})
    checkout = Checkout.open(str(repository.path))
    (entry,) = checkout.list_tree("f", recursive=True)
    assert entry.path == "f/caf\\xe9.yaml"
    assert checkout.read_files([entry]) == {entry.path: b"content"}
    (exact,) = checkout.list_tree("f", recursive=True, exact_names=True)
    assert os.fsencode(exact.path) == b"f/caf\xe9.yaml"


def test_looks_up_object_ids_at_other_commits(repository: Repository) -> None:
    first = repository.commit(FILES)
    repository.commit({"addons/a.yaml": "new\n"})
    checkout = Checkout.open(str(repository.path))
    (entry, _other) = checkout.list_tree("addons", recursive=True)
    assert checkout.find_object_id("addons/a.yaml") == entry.object_id
    assert checkout.find_object_id_at(first, "addons/a.yaml") not in (None, entry.object_id)
    assert checkout.find_object_id_at(first, "addons/b.yaml") == checkout.find_object_id("addons/b.yaml")
    for commit, path in ((first, "nowhere"), ("0" * 40, "addons"), ("not a commit", "addons"), ("--help", "addons")):
        assert checkout.find_object_id_at(commit, path) is None
    assert checkout.find_object_id("../outside") is None


def test_entries_identify_symlinks_and_submodules(repository: Repository) -> None:
    repository.write({"f/real.yaml": "x"})
    (repository.path / "f/link.yaml").symlink_to("real.yaml")
    commit = repository.commit({})
    repository.git("update-index", "--add", "--cacheinfo", f"160000,{commit},f/module")
    repository.git("commit", "--quiet", "--message", "module")
    entries = Checkout.open(str(repository.path)).list_tree("f", recursive=True)
    assert [(entry.path, entry.mode, entry.object_type) for entry in entries] == [
        ("f/link.yaml", "120000", "blob"),
        ("f/module", "160000", "commit"),
        ("f/real.yaml", "100644", "blob"),
    ]


def test_uncommitted_lists_staged_renamed_deleted_and_untracked_files(repository: Repository) -> None:
    repository.commit(FILES)
    checkout = Checkout.open(str(repository.path))
    assert checkout.list_uncommitted_files() == []
    repository.write(
        {"addons/a.yaml": "staged", "new directory/é.yaml": "", "ignored.log": "", ".gitignore": "*.log\n"}
    )
    repository.git("add", "addons/a.yaml")
    repository.git("mv", "web/y.yaml", "web/z.yaml")
    repository.write({"addons/b.yaml": None})
    assert checkout.list_uncommitted_files() == [
        ".gitignore", "addons/a.yaml", "addons/b.yaml", "new directory/é.yaml", "web/y.yaml", "web/z.yaml",
    ]  # fmt: skip


@pytest.mark.parametrize("directory", ["a[b]", "a*", ":(top)", "-n"])
def test_directory_names_are_not_treated_as_pathspec_patterns(repository: Repository, directory: str) -> None:
    repository.commit({f"{directory}/addons/a.yaml": "a", "ab/addons/other.yaml": ""})
    checkout = Checkout.open(str(repository.path / directory))
    assert paths(checkout, "addons") == ["addons/a.yaml"]
    repository.write({f"{directory}/addons/a.yaml": "changed", "ab/addons/other.yaml": "changed"})
    assert checkout.list_uncommitted_files() == ["addons/a.yaml"]


def test_reading_checkout_modifies_no_file(repository: Repository) -> None:
    repository.commit(FILES)
    os.utime(repository.path / "addons/a.yaml", (1, 1))
    before = {path: path.stat().st_mtime_ns for path in repository.path.rglob("*")}
    checkout = Checkout.open(str(repository.path))
    checkout.list_uncommitted_files()
    checkout.read_files(checkout.list_tree("", recursive=True))
    assert {path: path.stat().st_mtime_ns for path in repository.path.rglob("*")} == before


def test_checkout_ignores_git_hook_environment_of_another_repository(
    repository: Repository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    commit = repository.commit(FILES)
    other = Repository(tmp_path / "other")
    other.commit({"addons/wrong.yaml": ""})
    for name, value in {
        "GIT_DIR": ".git",
        "GIT_INDEX_FILE": ".git/index",
        "GIT_OBJECT_DIRECTORY": ".git/objects",
        "GIT_COMMON_DIR": ".git",
    }.items():
        monkeypatch.setenv(name, str(other.path / value))
    checkout = Checkout.open(str(repository.path))
    assert (checkout.root, checkout.commit) == (repository.path, commit)
    assert paths(checkout, "addons") == ["addons/a.yaml", "addons/b.yaml"]
    assert checkout.list_uncommitted_files() == []


def test_reads_bare_repository(repository: Repository, tmp_path: Path) -> None:
    first = repository.commit(FILES)
    second = repository.commit({"addons/a.yaml": "new\n"})
    bare = tmp_path / "bare"
    repository.git("clone", "--quiet", "--bare", str(repository.path), str(bare))
    checkout = Checkout.open(str(bare))
    assert checkout == Checkout(bare, "", second, bare=True)
    assert paths(checkout, "addons") == ["addons/a.yaml", "addons/b.yaml"]
    assert checkout.read_files(checkout.list_tree("addons", recursive=True))["addons/a.yaml"] == b"new\n"
    assert Checkout.open(str(bare), first).commit == first
    assert checkout.find_object_id_at(first, "addons/b.yaml") == checkout.find_object_id("addons/b.yaml")
    assert checkout.has_commit(first)
    assert not checkout.is_shallow
    assert checkout.list_uncommitted_files() == []
    assert get_error(bare, "nope") == f'{bare}: revision "nope" not found. Check the revision, or fetch it.'
    hint = "Use the path of the checkout or bare repository."
    for inside in (bare / "refs", repository.path / ".git", repository.path / ".git/refs"):
        assert get_error(inside) == f"{inside}: the path is an internal git directory. {hint}"


# Code execution through committed git configuration


class Trap:
    """A repository whose configuration makes git run a command that writes a marker file."""

    def __init__(self, tmp_path: Path) -> None:
        self.marker = tmp_path / "marker"
        self.repository = Repository(tmp_path / "trap")
        self.repository.commit(FILES)
        self.git_dir = self.repository.path / ".git"
        self.command = f"touch {self.marker};"

    def configure_fsmonitor(self) -> None:
        """Make `git status` write the marker."""
        self.repository.git("config", "core.worktree", ".")
        self.repository.git("config", "core.fsmonitor", f"{self.command} false")

    def configure_lazy_fetch(self) -> None:
        """Make a read of a missing object write the marker."""
        blob = self.repository.git("rev-parse", "HEAD:addons/a.yaml")
        for name, value in {
            "core.repositoryFormatVersion": "1",
            "extensions.partialClone": "origin",
            "remote.origin.promisor": "true",
            "remote.origin.url": "/nowhere",
            "remote.origin.uploadpack": f"{self.command} git-upload-pack",
        }.items():
            self.repository.git("config", name, value)
        (self.git_dir / "objects" / blob[:2] / blob[2:]).unlink()


@pytest.fixture
def trap(tmp_path: Path) -> Trap:
    return Trap(tmp_path)


def read_checkout(directory: Path) -> str:
    """Read a checkout as a sync does, and return the error message or an empty string."""
    try:
        checkout = Checkout.open(str(directory))
        checkout.list_uncommitted_files()
        checkout.read_files(checkout.list_tree("", recursive=True))
    except RepositoryError as error:
        return str(error)
    return ""


@pytest.mark.parametrize("attack", ["configure_fsmonitor", "configure_lazy_fetch"])
@pytest.mark.parametrize("directory", ["clusters/prod", "clusters/prod/addons", "linked"])
def test_rejects_committed_bare_repository_without_running_its_config(
    repository: Repository, trap: Trap, attack: str, directory: str
) -> None:
    embedded = repository.path / "clusters/prod"
    repository.commit({"clusters/README": ""})
    getattr(trap, attack)()
    trap.repository.git("config", "core.worktree", ".")
    trap.git_dir.rename(embedded)
    repository.commit({"clusters/prod/addons/a.yaml": "a", "clusters/prod/refs/x": ""})
    (repository.path / "linked").symlink_to("clusters/prod")
    # Attack a fresh clone, as another user would have.
    clone = repository.path.parent / "clone"
    repository.git("clone", "--quiet", str(repository.path), str(clone))
    (clone / "linked").unlink(missing_ok=True)
    (clone / "linked").symlink_to("clusters/prod")
    message = read_checkout(clone / directory)
    assert not trap.marker.exists()
    assert message == (
        f"{clone / directory}: {clone}/clusters/prod is a bare repository inside the checkout {clone}. "
        "Remove the bare repository, or use its file:// URL if you trust it."
    )
    assert "is a bare repository" not in read_checkout(clone)


def test_detects_embedded_bare_repository_that_uses_commondir(repository: Repository, trap: Trap) -> None:
    trap.configure_fsmonitor()
    trap.git_dir.rename(repository.path / "store")
    embedded = repository.path / "clusters/prod"
    repository.write({"clusters/prod/commondir": "../../store\n", "clusters/prod/HEAD": "ref: refs/heads/main\n"})
    assert "is a bare repository inside the checkout" in read_checkout(embedded)
    assert not trap.marker.exists()


def test_git_runs_with_safe_bare_repository_explicit(repository: Repository, trap: Trap) -> None:
    """This is a second line of defense, available since git 2.38."""
    trap.configure_fsmonitor()
    trap.git_dir.rename(repository.path / "prod")
    with pytest.raises(RepositoryError, match=r"cannot use bare repository .*safe\.bareRepository is 'explicit'"):
        run_git(repository.path / "prod", "status")
    assert not trap.marker.exists()


@pytest.mark.parametrize("bare", [False, True], ids=["checkout", "bare"])
def test_does_not_fetch_objects_missing_from_partial_clone(trap: Trap, tmp_path: Path, bare: bool) -> None:
    trap.configure_lazy_fetch()
    directory = trap.repository.path
    if bare:
        directory = tmp_path / "named"
        trap.repository.git("config", "core.bare", "true")
        trap.git_dir.rename(directory)
    assert read_checkout(directory).startswith("addons/a.yaml: cannot read")
    assert not trap.marker.exists()


def test_does_not_run_fsmonitor_or_hooks_of_checkout(trap: Trap) -> None:
    trap.repository.git("config", "core.fsmonitor", f"{trap.command} false")
    trap.repository.git("config", "core.hooksPath", str(trap.marker.parent))
    assert read_checkout(trap.repository.path) == ""
    assert not trap.marker.exists()


def test_opens_cached_clone_located_inside_checkout(repository: Repository) -> None:
    first = repository.commit(FILES)
    repository.commit({"addons/a.yaml": "new\n"})
    clone = repository.path / ".cache/clone"
    repository.git("clone", "--quiet", "--bare", str(repository.path), str(clone))
    assert "is a bare repository inside the checkout" in get_error(clone)
    checkout = Checkout.open(str(clone), first, bare=True)
    assert checkout == Checkout(clone, "", first, bare=True)
    assert checkout.read_files(checkout.list_tree("addons", recursive=True))["addons/a.yaml"] == b"a\n"
    # git must not search parent directories.
    assert Checkout.open(str(clone), bare=True).commit != first
    with pytest.raises(RepositoryError, match="no commits"):
        Checkout.open(str(repository.path / "addons"), bare=True)


# Limits


def test_limits_total_size_of_one_read(repository: Repository, monkeypatch: pytest.MonkeyPatch) -> None:
    repository.commit({"f/a": b"a" * 600, "f/b": b"b" * 600, "g/c": b"c"})
    monkeypatch.setattr(git, "_MAX_READ_BYTES", 1000)
    checkout = Checkout.open(str(repository.path))
    entries = checkout.list_tree("f", recursive=True)
    for entry in entries:
        assert len(checkout.read_files([entry])[entry.path]) == 600
    monkeypatch.setattr(git, "_MAX_READ_BYTES", MIB)
    assert len(checkout.read_files(entries)) == 2
    repository.commit({"f/b": b"b" * MIB})
    checkout = Checkout.open(str(repository.path))
    with pytest.raises(RepositoryError) as caught:
        checkout.read_files(checkout.list_tree("f", recursive=True))
    assert str(caught.value) == (
        "f/b: the total size of the files exceeds 1 MiB. Remove large files, or use a smaller directory."
    )


def test_limits_size_of_file_listing(repository: Repository, monkeypatch: pytest.MonkeyPatch) -> None:
    repository.commit({f"f/{number:0200}": "" for number in range(20)} | {"g/a": ""})
    checkout = Checkout.open(str(repository.path))
    monkeypatch.setattr(git, "_MAX_OUTPUT_BYTES", 1000)
    assert paths(checkout, "g") == ["g/a"]
    with pytest.raises(RepositoryError, match=r"the output of git exceeds 0 MiB\. Use a directory with fewer files\.$"):
        checkout.list_tree("f", recursive=True)


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux can set limits on a running process")
def test_rejects_highly_compressed_file_without_loading_it(
    repository: Repository, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Zeros compress to a thousandth of their size. git is stopped by the file size limit while it writes them."""
    with (repository.path / "large").open("wb") as file:
        file.truncate(10 * MIB)
    repository.commit({"a": "a"})
    checkout = Checkout.open(str(repository.path))
    monkeypatch.setattr(git, "_MAX_READ_BYTES", 4 * MIB)
    monkeypatch.setattr(git, "ProcessLimits", partial(ProcessLimits, max_file_size=8 * MIB))
    tracemalloc.start()
    try:
        with pytest.raises(RepositoryError, match=r"^large: .* exceeds 4 MiB"):
            checkout.read_files(checkout.list_tree("", recursive=True))
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 2 * MIB


def test_hanging_git_times_out(repository: Repository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    repository.commit(FILES)
    checkout = Checkout.open(str(repository.path))
    entries = checkout.list_tree("addons", recursive=True)
    fake_git = tmp_path / "bin/git"
    fake_git.parent.mkdir()
    fake_git.write_text("#!/bin/sh\nexec sleep 60\n")
    fake_git.chmod(0o700)
    monkeypatch.setenv("PATH", f"{fake_git.parent}:{os.environ['PATH']}")
    expire_when(monkeypatch, lambda: True)
    for call in (checkout.list_uncommitted_files, lambda: checkout.read_files(entries)):
        with pytest.raises(RepositoryError, match=r"git timed out after 120s\. Check that the disk is responding\.$"):
            call()


def get_error(directory: str | Path, revision: str = "", path: str | None = None) -> str:
    with pytest.raises(RepositoryError) as caught:
        checkout = Checkout.open(str(directory), revision)
        checkout.list_tree(path or "", recursive=True)
    return str(caught.value)


def test_checkout_errors_name_cause(repository: Repository, tmp_path: Path) -> None:
    directory = repository.path
    assert get_error(tmp_path / "nowhere").endswith("directory not found. Set addon_repo to a git checkout.")
    (tmp_path / "plain").mkdir()
    assert "not a git repository. Check the path, or run git init" in get_error(tmp_path / "plain")
    assert get_error(directory) == f"{directory}: the repository has no commits. Commit the files."
    commit = repository.commit({})
    assert get_error(directory) == f"{directory}: commit {commit[:12]} is empty"
    commit = repository.commit(FILES)
    for revision in ("nope", "0" * 40, "--help", "HEAD^2", "main:addons", "a\nb"):
        printed = revision.replace("\n", " ")
        assert get_error(directory, revision).startswith(f'{directory}: revision "{printed}" not found')
    assert get_error(directory, path="nowhere") == f"nowhere: directory not found in commit {commit[:12]}"
    assert get_error(directory, path="addons/a.yaml") == "addons/a.yaml: not a directory"


@pytest.mark.case("B51")
def test_rejects_revision_that_is_both_branch_and_tag(repository: Repository) -> None:
    first = repository.commit(FILES)
    repository.git("tag", "feat/x")
    second = repository.commit({"more": ""})
    repository.git("branch", "feat/x")
    directory = str(repository.path)
    for revision in ("feat/x", "feat/x~1", "feat/x@{0}"):
        assert get_error(repository.path, revision) == (
            f'{directory}: revision "{revision}" is both a branch and a tag. Use refs/heads/feat/x or refs/tags/feat/x.'
        )
    assert Checkout.open(directory, "refs/heads/feat/x").commit == second
    assert Checkout.open(directory, "refs/tags/feat/x").commit == first
    # A tag that only starts with the branch name is not ambiguous.
    repository.git("tag", "main/old")
    assert Checkout.open(directory, "main").commit == second


@pytest.mark.parametrize("lock", ["index.lock", "shallow.lock", "HEAD.lock", "packed-refs.lock", "config.lock"])
@pytest.mark.case("B52")
def test_ignores_and_keeps_stale_lock_in_checkout(lock: str, repository: Repository) -> None:
    commit = repository.commit(FILES)
    lock_file = repository.path / ".git" / lock
    lock_file.write_text("")
    (repository.path / "addons/a.yaml").write_text("changed")
    checkout = Checkout.open(str(repository.path), "main")
    assert checkout.commit == commit
    assert checkout.list_tree("addons", recursive=True)
    assert checkout.list_uncommitted_files() == ["addons/a.yaml"]
    assert lock_file.exists(), "another git process may still hold the lock"


def test_ignores_git_replace_refs(repository: Repository) -> None:
    repository.commit({"f/a.yaml": "own", "other.yaml": "other"})
    repository.git("replace", "HEAD:f/a.yaml", "HEAD:other.yaml")
    repository.git("replace", "HEAD:f", "HEAD:")
    checkout = Checkout.open(str(repository.path))
    assert checkout.read_files(checkout.list_tree("f", recursive=True)) == {"f/a.yaml": b"own"}


@pytest.mark.parametrize("name", ["GIT_DIR", "GIT_SHALLOW_FILE", "GIT_GRAFT_FILE", "GIT_INDEX_FILE"])
def test_ignores_variables_that_point_to_another_repository(
    repository: Repository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name: str
) -> None:
    commit = repository.commit(FILES)
    second = repository.commit({"addons/a.yaml": "new\n"})
    # As a shallow file this would truncate the history, and as a graft file it would change the parents.
    (tmp_path / "other").write_text(f"{second}\n")
    monkeypatch.setenv(name, str(tmp_path / "other"))
    checkout = Checkout.open(str(repository.path), "HEAD~1")
    assert (checkout.commit, checkout.is_shallow, checkout.list_uncommitted_files()) == (commit, False, [])


def test_missing_blob_error_names_file(repository: Repository) -> None:
    repository.commit({"f/a.yaml": "content of its own"})
    checkout = Checkout.open(str(repository.path))
    entries = checkout.list_tree("f", recursive=True)
    blob = entries[0].object_id
    (repository.path / ".git/objects" / blob[:2] / blob[2:]).unlink()
    with pytest.raises(
        RepositoryError, match=r"f/a.yaml: cannot read the file from git. Check that the clone is complete"
    ):
        checkout.read_files(entries)


def test_checkout_reports_missing_git_binary(repository: Repository, monkeypatch: pytest.MonkeyPatch) -> None:
    repository.commit(FILES)
    monkeypatch.setenv("PATH", "/nowhere")
    assert get_error(repository.path) == "git is not installed on this host. Install git."


@pytest.mark.skipif(os.getuid() != 0, reason="only root can change the owner of a directory")
def test_checkout_owned_by_another_user_suggests_safe_directory(repository: Repository) -> None:
    repository.commit(FILES)
    os.chown(repository.path, 12345, 12345)
    assert f"git config --global --add safe.directory {repository.path}" in get_error(repository.path)
