"""Shallow fetches from a remote git repository into a bare clone in the cache.

git handles authentication, with a credential helper, an SSH key or `GIT_CONFIG_*` variables. URLs that contain
credentials are rejected, and no code from the repository is run.
"""

from __future__ import annotations

import contextlib
import difflib
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from ...common.cache import CacheDirectory
from ...common.errors import RepositoryError, RevisionError
from ...common.process import MAX_FILE_SIZE, MIB, OutputTooLargeError, ProcessLimits, ProcessStartError, run_subprocess
from ...common.text import format_list
from ...common.urls import find_git_url_problem, is_scp_like
from .errors import parse_git_error
from .repository import (
    COMMIT_ID_PATTERN,
    REV_PARSE_VERIFY,
    Checkout,
    build_ambiguous_revision_error,
    build_git_command,
    build_git_environment,
    build_git_start_error,
    run_git,
    run_git_text,
)

_CACHE_AREA = "repositories"
_OLD_CLONE_RETENTION_SECONDS = 24 * 3600
_MAX_OUTPUT_BYTES = 64 * MIB
_PUSH_HINT = "check the revision, or push it"
_FETCH = ("fetch", "--quiet", "--no-tags", "--no-auto-gc")
_GIT_CONFIG = {
    "fetch.recurseSubmodules": "false",
    "gc.autoDetach": "false",
    # Another run may still be reading a commit that is no longer reachable.
    "gc.pruneExpire": "2.weeks.ago",
}

_INVALID_REVISION = re.compile(r"[\x00-\x20\x7f~^:?*\[\\]|\.\.|@\{|^[-/]|/$|\.lock$")
_USERINFO = re.compile(r"^https?://[^/]*@|:[^/]*@")
_TRACE_VARIABLE = re.compile(r"GIT_TRACE\w*|GIT_CURL_VERBOSE")
_FULL_FETCH_REQUIRED = re.compile(r"unadvertised object|want [0-9a-f]+ not valid|does not support shallow")
_OBJECT_NOT_FOUND = re.compile(r"not our ref|couldn't find remote ref|could not find remote ref")


def is_repository_url(repo: str) -> bool:
    """Return True if `repo` is a URL and not a local path."""
    # Unlike Path.exists, os.path.exists does not raise an error for a name that is too long.
    return "://" in repo or (is_scp_like(repo) and not os.path.exists(repo))  # noqa: PTH110


def check_repository_url(url: str) -> None:
    """Raise `RepositoryError` if a URL is invalid, is insecure or contains credentials."""
    # Do not include a rejected URL in the error, because it may contain a secret.
    if problem := find_git_url_problem(url):
        hint = "use a credential helper, an SSH key or http.extraHeader" if _USERINFO.search(url) else ""
        hint = ", and ".join(filter(None, [problem.hint, hint]))
        raise RepositoryError(problem.message, subject="repository URL", hint=hint)
    if not is_repository_url(url):
        raise RepositoryError("expected a URL, got a local path", subject="repository URL")


def fetch_revision(
    url: str, revision: str, cache: CacheDirectory, timeout_seconds: int, on_progress: Callable[[str], None]
) -> Checkout:
    """Return a checkout of a remote repository at a revision, fetching the commit if it is not cached.

    The revision is a branch, a tag, a full ref name, a full commit ID, or empty for HEAD. Force-pushed branches and
    moved tags are followed. A cached commit ID needs no network access. The timeout applies to each git command and to
    the wait for the cache lock.

    Raises:
        RepositoryError: The URL is invalid, or the fetch failed.
        RevisionError: The revision is invalid, missing or ambiguous.
        CacheError: The cache is unusable, or another run holds the lock for too long.
    """
    check_repository_url(url)
    if _INVALID_REVISION.search(revision):
        hint = "use a branch, a tag or a full commit ID"
        raise RevisionError(f"{revision!a} is not a valid revision", subject=url, hint=hint)
    remote = Remote.create(url, cache.path.resolve(), timeout_seconds)
    ref = _Ref(revision, revision) if COMMIT_ID_PATTERN.fullmatch(revision) else _resolve_ref(remote, revision)
    key = hashlib.sha256(url.encode()).hexdigest()
    with cache.lock(_CACHE_AREA, key, timeout_seconds, lambda: on_progress(f"waiting for another run to fetch {url}")):
        clones_dir = cache.ensure_directory(_CACHE_AREA, key)
        clone = (clones_dir / "current").resolve()
        commit = _find_complete_commit(clone, ref.object_id)
        if commit is None:
            on_progress(f"fetching {revision or 'HEAD'} from {url}")
            try:
                clone, commit = _update_clone(clones_dir, ref, remote)
            except OSError as error:
                raise RepositoryError(f"cannot cache the repository: {error.strerror}", subject=url) from error
            cache.trim(_CACHE_AREA)
    return Checkout(clone, "", commit, bare=True)


class GitError(RepositoryError):
    """A git command failed. `stderr` is not redacted."""

    def __init__(self, url: str, stderr: str) -> None:
        message, hint = parse_git_error(stderr)
        super().__init__(message, subject=url, hint=hint)
        self.stderr = stderr


@dataclass(frozen=True, slots=True)
class _Ref:
    """A name to fetch (a full ref name, HEAD or a commit ID) and the object that it points to on the remote."""

    name: str
    object_id: str


@dataclass(frozen=True, slots=True)
class Remote:
    """A remote repository and the git settings for accessing it."""

    url: str
    work_dir: Path
    timeout_seconds: int
    environment: Mapping[str, str]
    config: Mapping[str, str]

    @classmethod
    def create(cls, url: str, work_dir: Path, timeout_seconds: int) -> Remote:
        """Configure git to use only safe transports, never prompt, and ignore repositories above `work_dir`."""
        environment = {
            name: value for name, value in build_git_environment().items() if not _TRACE_VARIABLE.fullmatch(name)
        }
        protocols = {"https", "ssh", "file"} | ({"http", "git"} & {url.partition("://")[0]})
        if user_protocols := os.environ.get("GIT_ALLOW_PROTOCOL"):
            protocols &= set(user_protocols.split(":"))
        environment |= {
            "GIT_ALLOW_PROTOCOL": ":".join(sorted(protocols)) or "none",
            "GIT_CEILING_DIRECTORIES": str(work_dir.parent),
            "GCM_INTERACTIVE": "never",
        }
        if not environment.keys() & {"GIT_SSH", "GIT_SSH_COMMAND"} and not _has_config(work_dir, "core.sshCommand"):
            environment["GIT_SSH_COMMAND"] = "ssh -o BatchMode=yes"
            # Prevent graphical password prompts too.
            environment.pop("SSH_ASKPASS", None)
        config = dict(_GIT_CONFIG)
        if _has_config(work_dir, "--get-urlmatch", "http.extraHeader", url):
            # git would send the header, which may contain credentials, to the target of a redirect.
            config["http.followRedirects"] = "false"
        return cls(url, work_dir, timeout_seconds, environment, config)

    def run(self, *arguments: str, clone: Path | None = None) -> str:
        """Run a git command that may access the remote, and return its stdout."""
        options = [argument for name, value in self.config.items() for argument in ("-c", f"{name}={value}")]
        command = build_git_command(clone or self.work_dir, *options, *arguments, bare=clone is not None)
        # A packfile can exceed the usual file size limit.
        limits = ProcessLimits(self.timeout_seconds, max_file_size=None if clone else MAX_FILE_SIZE)
        try:
            # An SSH control master or a credential cache daemon must outlive the command.
            with run_subprocess(command, limits, environment=self.environment, keep_children=True) as process:
                if process.returncode != 0:
                    raise GitError(self.url, process.stderr)
                return process.read_stdout(_MAX_OUTPUT_BYTES).decode("utf-8", "replace")
        except ProcessStartError as error:
            raise build_git_start_error(error) from error
        except subprocess.TimeoutExpired:
            hint = "check the connection, or increase addon_command_timeout"
            raise RepositoryError(f"git timed out after {self.timeout_seconds}s", subject=self.url, hint=hint) from None
        except OutputTooLargeError:
            message = f"the response exceeds {_MAX_OUTPUT_BYTES // MIB} MiB"
            raise RepositoryError(message, subject=self.url, hint="check the URL") from None

    def list_refs(self, *options: str, patterns: tuple[str, ...] = ()) -> dict[str, str]:
        """Return object IDs by full ref name. The commit of an annotated tag is listed as `NAME^{}`."""
        lines = self.run("ls-remote", *options, "--", self.url, *patterns).splitlines()
        return {name: object_id for object_id, _, name in (line.partition("\t") for line in lines)}


def _resolve_ref(remote: Remote, revision: str) -> _Ref:
    if revision in ("", "HEAD"):
        head = remote.list_refs(patterns=("HEAD",)).get("HEAD")
        if head is None:
            hint = "push a commit, or set the revision to an existing branch"
            raise RepositoryError("HEAD does not point to a commit", subject=remote.url, hint=hint)
        return _Ref("HEAD", head)
    if revision.startswith("refs/"):
        refs = remote.list_refs(patterns=(revision, f"{revision}^{{}}"))
        candidates = [revision]
    else:
        refs = remote.list_refs("--heads", "--tags")
        candidates = [f"refs/heads/{revision}", f"refs/tags/{revision}"]
    matches = [name for name in candidates if name in refs]
    if len(matches) > 1:
        raise build_ambiguous_revision_error(remote.url, revision, matches)
    if not matches:
        hint = _suggest_revision(revision, refs)
        raise RevisionError(f'revision "{revision}" not found', subject=remote.url, hint=hint)
    return _Ref(matches[0], refs.get(f"{matches[0]}^{{}}", refs[matches[0]]))


def _suggest_revision(revision: str, refs: Mapping[str, str]) -> str:
    if re.fullmatch("[0-9a-f]{7,39}", revision):
        return "use the full commit ID"
    names = sorted({re.sub(r"^refs/(heads|tags)/", "", name) for name in refs if not name.endswith("^{}")})
    similar = difflib.get_close_matches(revision, names, n=3)
    return f"check the revision (similar names: {format_list(similar, 3)})" if similar else _PUSH_HINT


def _find_complete_commit(clone: Path, name: str) -> str | None:
    """Resolve a name to a commit ID. Return None if the clone, the commit or any of its files is missing."""
    with contextlib.suppress(RepositoryError):
        commit = run_git_text(clone, *REV_PARSE_VERIFY, f"{name}^{{commit}}", bare=True)
        # A killed fetch can leave a commit without its trees and blobs.
        run_git(clone, "rev-list", "--no-walk", "--objects", "--quiet", commit, bare=True)
        return commit
    return None


def _update_clone(clones_dir: Path, ref: _Ref, remote: Remote) -> tuple[Path, str]:
    """Fetch a ref into the current clone. If that fetch fails, replace the current clone with a new clone.

    A replaced clone is kept for a day, because another run may still be reading it.

    Returns:
        The path of the clone, and the commit ID.
    """
    current_link = clones_dir / "current"
    clone = current_link.resolve()
    if not current_link.is_symlink() or time.time() - current_link.lstat().st_mtime > _OLD_CLONE_RETENTION_SECONDS:
        for path in clones_dir.iterdir():
            if path.is_dir() and path.resolve() != clone:
                shutil.rmtree(path, ignore_errors=True)
    if current_link.exists():
        with contextlib.suppress(GitError):
            if commit := _fetch(clone, ref, remote):
                return clone, commit
    clone = Path(tempfile.mkdtemp(prefix="clone-", dir=clones_dir))
    try:
        object_format = "sha256" if len(ref.object_id) == 64 else "sha1"
        # An empty template installs no hooks.
        run_git(clone, "init", "--quiet", "--bare", "--template=", f"--object-format={object_format}", ".")
        commit = _fetch(clone, ref, remote)
        if commit is None:
            raise _build_missing_commit_error(ref, remote)
        new_link = clone / "link"
        new_link.symlink_to(clone.name)
        new_link.replace(current_link)
    except BaseException:
        shutil.rmtree(clone, ignore_errors=True)
        raise
    return clone, commit


def _fetch(clone: Path, ref: _Ref, remote: Remote) -> str | None:
    """Fetch a ref and return its commit ID, or None if the commit is still missing or incomplete."""
    # Hash the name, because git cannot store the refs `a` and `a/b` at the same time.
    local_ref = f"refs/fetched/{hashlib.sha256(ref.name.encode()).hexdigest()}"
    try:
        remote.run(*_FETCH, "--depth=1", "--", remote.url, f"+{ref.name}:{local_ref}", clone=clone)
        commit = _find_complete_commit(clone, local_ref)
    except GitError as error:
        if _OBJECT_NOT_FOUND.search(error.stderr):
            raise _build_missing_commit_error(ref, remote) from error
        if not _FULL_FETCH_REQUIRED.search(error.stderr):
            raise
        # Some servers do not support shallow fetches or fetching by commit ID.
        options = ("--prune", "--unshallow") if (clone / "shallow").exists() else ("--prune",)
        refspecs = ("+refs/heads/*:refs/all/heads/*", "+refs/tags/*:refs/all/tags/*")
        remote.run(*_FETCH, *options, "--", remote.url, *refspecs, clone=clone)
        commit = _find_complete_commit(clone, ref.object_id)
    with contextlib.suppress(RepositoryError):
        remote.run("gc", "--auto", "--quiet", clone=clone)
    return commit


def _build_missing_commit_error(ref: _Ref, remote: Remote) -> RevisionError:
    return RevisionError(f"commit {ref.name} not found", subject=remote.url, hint=_PUSH_HINT)


def _has_config(directory: Path, *arguments: str) -> bool:
    with contextlib.suppress(RepositoryError):
        return bool(run_git(directory, "config", *arguments))
    return False
