"""The branch that receives a new commit: behind a URL, on the remote of a checkout, or only in a checkout.

A commit for a remote is built on the head of the remote's branch, so it never publishes the user's own commits. The
only change to a working tree is a fast-forward, which keeps uncommitted and staged changes.
"""

from __future__ import annotations

import hashlib
import os
import re
import shutil
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path

from ...common.cache import CacheDirectory
from ...common.errors import AddonError, CacheError, OptionError, RepositoryError, RevisionError
from ...common.files import private_temp_directory
from ...common.reasons import Code
from .commit import Author
from .push import PushConflictError, push_commit
from .remote import GitError, Remote, check_repository_url, fetch_revision, is_repository_url
from .repository import Checkout, run_git, run_git_text

_HEADS = "refs/heads/"
_FETCH = ("fetch", "--quiet", "--no-tags", "--no-auto-gc", "--no-write-fetch-head", "--no-recurse-submodules")
# These options override the user's configuration.
_FAST_FORWARD = ("merge", "--quiet", "--ff-only", "--no-squash", "--no-autostash", "--no-overwrite-ignore")
_DEFAULT_BRANCH = re.compile(r"^ref: refs/heads/(.+)\tHEAD$", re.MULTILINE)
_REVISION_HINT = "set addon_revision to the branch that is synced"


@dataclass(frozen=True, slots=True)
class BranchOptions:
    """The destination of a commit.

    Attributes:
        repo: A URL, a checkout, or a directory in a checkout.
        revision: The branch that is synced. Defaults to the current branch of a checkout, or the default branch.
        branch: Another branch to commit to. If it does not exist, it starts from `revision`.
        push: False to ignore the remote of a checkout.
        timeout: The time limit for each network command, in seconds.
    """

    repo: str
    author: Author
    revision: str = ""
    branch: str = ""
    push: bool = True
    cache_dir: str = ""
    timeout: int = 120


@dataclass(frozen=True, slots=True)
class Branch(ABC):
    """A branch that accepts commits.

    Attributes:
        name: The branch that receives the commits.
        base: The branch that is synced. It differs from `name` for a pull request.
    """

    name: str
    base: str

    @property
    def remote_name(self) -> str:
        """The name or URL of the remote, or an empty string if commits are not pushed."""
        return ""

    @property
    def is_proposal(self) -> bool:
        """True if the commits take effect only after a pull request is merged."""
        return self.name != self.base

    @property
    def title(self) -> str:
        """The branch and its remote, for messages."""
        return f"branch {self.name} of {self.remote_name}" if self.remote_name else f"branch {self.name}"

    @abstractmethod
    def read_head(self) -> Checkout:
        """Return the newest commit of the branch, or of `base` if the branch does not exist yet."""

    def read_history(self) -> Checkout:
        """Return the head with as much of its history as is available."""
        return self.read_head()

    def check_writable(self, paths: Collection[str]) -> None:  # noqa: B027
        """Raise `RepositoryError` if `publish` is known to fail for a commit that changes these files."""

    @abstractmethod
    def publish(self, parent: Checkout, commit: str) -> None:
        """Move the branch from `parent` to its child `commit`. Raise the errors of `push_commit`."""

    def describe_unpushed_commits(self, head: Checkout, path: str) -> str:
        """Return a warning if the user's checkout has commits under `path` that `head` lacks, or an empty string."""
        return ""

    def update_checkout(self, commit: str) -> list[str]:
        """Fast-forward the user's checkout to a published commit. Return a warning on failure."""
        return []


@contextmanager
def open_branch(options: BranchOptions, *, read_only: bool) -> Iterator[Branch]:
    """Provide the branch that the options select. With `read_only`, reading it does not modify the user's checkout.

    Raises:
        AddonError: The repository or the branch is unusable, or git has no identity for a commit.
    """
    if not options.repo:
        raise OptionError("no repository is specified", hint="set addon_repo")
    if options.branch.removeprefix(_HEADS) == "HEAD":
        raise OptionError("HEAD is not a valid branch name", hint="set addon_branch to the branch for a pull request")
    with private_temp_directory() as scratch:
        cache = _open_cache(options.cache_dir, scratch)
        checkout = None if is_repository_url(options.repo) else Checkout.open(os.path.expandvars(options.repo))
        options = replace(
            options, revision=_parse_branch(options.revision, scratch), branch=_parse_branch(options.branch, scratch)
        )
        if checkout and not checkout.bare:
            options.author.check(checkout.root)
            yield _open_checkout_branch(checkout, options, cache, scratch if read_only else None)
        else:
            options.author.check(scratch)
            yield _open_url_branch(checkout.root.as_uri() if checkout else options.repo, options, cache, scratch)


@dataclass(frozen=True, slots=True)
class _UrlBranch(Branch):
    """A branch behind a URL. Commits are built in the cached clone."""

    remote: Remote
    cache: CacheDirectory
    scratch: Path

    @property
    def remote_name(self) -> str:
        return self.remote.url

    def read_head(self) -> Checkout:
        ref, _ = _find_head(self, self.remote, _REVISION_HINT)
        return fetch_revision(self.remote.url, ref, self.cache, self.remote.timeout_seconds, lambda _: None)

    def read_history(self) -> Checkout:
        # The cached clone is shallow.
        ref, _ = _find_head(self, self.remote, _REVISION_HINT)
        clone, branch = str(self.scratch / "history"), f"--branch={ref.removeprefix(_HEADS)}"
        self.remote.run("clone", "--quiet", "--bare", "--single-branch", branch, "--", self.remote.url, clone)
        return Checkout.open(clone, bare=True)

    def publish(self, parent: Checkout, commit: str) -> None:
        push_commit(self.remote, parent, commit, self.name)


@dataclass(frozen=True, slots=True)
class _LocalBranch(Branch):
    """A branch of a checkout."""

    checkout: Checkout
    cache: CacheDirectory
    timeout: int

    def read_head(self) -> Checkout:
        for branch in (self.name, self.base):
            if commit := _query(self.checkout, "rev-parse", "--verify", _HEADS + branch):
                return replace(self.checkout, commit=commit)
        raise RevisionError(f"branch {self.base} not found", subject=str(self.checkout.root), hint=_REVISION_HINT)

    def check_writable(self, paths: Collection[str]) -> None:
        if self._is_checked_out():
            _check_committed(self.checkout, paths)

    def publish(self, parent: Checkout, commit: str) -> None:
        with self.lock():
            if self.read_head().commit != parent.commit:
                raise PushConflictError(f"branch {self.name} changed", subject=str(self.checkout.root))
            self.fast_forward(commit)

    @contextmanager
    def lock(self) -> Iterator[None]:
        """Keep other runs out, because git updates the working tree and the branch in two separate steps."""
        key = hashlib.sha256(os.fsencode(self.checkout.root)).hexdigest()
        with self.cache.lock("repositories", key, self.timeout, lambda: None):
            yield

    def fast_forward(self, commit: str) -> None:
        """Move the branch to a descendant, or raise `RepositoryError`."""
        if self._is_checked_out():
            # git protects modified files, but it would restore a deleted one.
            changed = run_git_text(self.checkout.root, "diff", "--name-only", "--no-renames", "-z", f"HEAD...{commit}")
            _check_committed(replace(self.checkout, prefix=""), changed.split("\0"))
            run_git(self.checkout.root, *_FAST_FORWARD, commit)
        else:
            # Unlike update-ref, fetch refuses to move a branch that another worktree has checked out.
            refspec = f"{commit}:{_HEADS}{self.name}"
            run_git(self.checkout.root, *_FETCH, ".", refspec, variables={"GIT_ALLOW_PROTOCOL": "file"})

    def _is_checked_out(self) -> bool:
        return self.name == _get_current_branch(self.checkout)


@dataclass(frozen=True, slots=True)
class _RemoteBranch(Branch):
    """A branch on the remote of a checkout. git runs in the checkout, whose configuration may hold the credentials.

    Attributes:
        local: The checkout's own copy of `base`.
        scratch: If set, the directory that receives fetched objects instead of the checkout.
    """

    remote: Remote
    local: _LocalBranch
    scratch: Path | None

    @property
    def remote_name(self) -> str:
        return self.remote.url

    def read_head(self) -> Checkout:
        hint = f"push the branch, {_REVISION_HINT}, or set addon_push=false"
        ref, commit = _find_head(self, self.remote, hint)
        head = replace(self.local.checkout, commit=commit)
        if head.has_commit(commit):
            return head
        remote, options = self.remote, ["--no-filter"]
        if self.scratch:
            head = _create_overlay(head, self.scratch / "overlay")
            variables = {**remote.environment, "GIT_OBJECT_DIRECTORY": str(head.root / "objects")}
            remote, options = replace(remote, environment=variables), [*options, "--refmap="]
        try:
            remote.run(*_FETCH, *options, "--", remote.url, ref)
        except GitError:
            # A concurrent fetch can lock the remote-tracking branch after the objects have arrived.
            if not head.has_commit(commit):
                raise
        return head

    def publish(self, parent: Checkout, commit: str) -> None:
        push_commit(self.remote, parent, commit, self.name)

    def describe_unpushed_commits(self, head: Checkout, path: str) -> str:
        checkout = self.local.checkout
        # In check mode, the checkout may not have the commit of `head`.
        commits = ("--ignore-missing", _HEADS + self.base, "--not", head.commit, f"--remotes={self.remote_name}")
        if not _query(checkout, "rev-list", "-1", *commits, "--", f":(literal){checkout.prefix}{path}"):
            return ""
        return (
            f"branch {self.base} in {checkout.root} has unpushed commits in {path}, which this playbook ignores. "
            "Push them first, or set addon_push=false"
        )

    def update_checkout(self, commit: str) -> list[str]:
        if self.is_proposal:
            return []
        try:
            with self.local.lock():
                self.local.fast_forward(commit)
        except AddonError:
            return [
                f"cannot fast-forward {self.name} in {self.local.checkout.root}, usually because of uncommitted "
                "changes or unpushed commits. Before you sync from this checkout, run on that branch: "
                f"git pull --rebase --autostash {self.remote_name} {self.name}"
            ]
        return []


def _open_url_branch(url: str, options: BranchOptions, cache: CacheDirectory, scratch: Path) -> Branch:
    check_repository_url(url)
    if not options.push:
        raise OptionError("a commit that is not pushed needs a checkout", subject=url, hint="remove addon_push=false")
    remote, base = Remote.create(url, cache.path, options.timeout), options.revision
    if not base:
        default = _DEFAULT_BRANCH.search(remote.run("ls-remote", "--symref", "--", url, "HEAD"))
        if not default:
            raise RevisionError(
                "the repository has no default branch", subject=url, hint=f"push a commit, or {_REVISION_HINT}"
            )
        base = default[1]
    return _UrlBranch(options.branch or base, base, remote, cache, scratch)


def _open_checkout_branch(
    checkout: Checkout, options: BranchOptions, cache: CacheDirectory, scratch: Path | None
) -> Branch:
    base = options.revision or _get_current_branch(checkout)
    if not base:
        raise RevisionError("HEAD is detached", subject=options.repo, hint=f"check out a branch, or {_REVISION_HINT}")
    name, local = options.branch or base, _LocalBranch(base, base, checkout, cache, options.timeout)
    remotes = run_git_text(checkout.root, "remote").split() if options.push else []
    if not remotes:
        return replace(local, name=name)
    candidates = (_query(checkout, "config", f"branch.{base}.remote"), "origin", *remotes)
    remote_name = next(candidate for candidate in candidates if candidate in remotes)
    url = run_git_text(checkout.root, "remote", "get-url", "--", remote_name)
    # Commands and messages use the name of the remote, because its URL may contain credentials.
    remote = replace(Remote.create(url, checkout.root, options.timeout), url=remote_name)
    return _RemoteBranch(name, base, remote, local, scratch)


def _open_cache(path: str, scratch: Path) -> CacheDirectory:
    try:
        return CacheDirectory.open(path)
    except CacheError:
        if path:
            raise
        return CacheDirectory.open(str(scratch / "cache"))


def _parse_branch(text: str, directory: Path) -> str:
    name = "" if text == "HEAD" else text.removeprefix(_HEADS)
    try:
        if name:
            run_git(directory, "check-ref-format", _HEADS + name)
    except RepositoryError:
        hint = "check addon_branch and addon_revision"
        raise OptionError(f"{name!a} is not a valid branch name", hint=hint) from None
    return name


def _find_head(branch: Branch, remote: Remote, hint: str) -> tuple[str, str]:
    """Return the full name and the commit of the branch on the remote, or else of its base."""
    candidates = (_HEADS + branch.name, _HEADS + branch.base)
    refs = remote.list_refs(patterns=candidates)
    for ref in candidates:
        if ref in refs:
            return ref, refs[ref]
    raise RevisionError(f"branch {branch.base} not found", subject=remote.url, hint=hint)


def _create_overlay(checkout: Checkout, directory: Path) -> Checkout:
    """Create a bare repository that reads the objects of the checkout through git alternates."""
    objects, shallow = (
        checkout.root / run_git_text(checkout.root, "rev-parse", "--git-path", name) for name in ("objects", "shallow")
    )
    object_format = run_git_text(checkout.root, "rev-parse", "--show-object-format")
    run_git(
        directory.parent, "init", "--quiet", "--bare", "--template=", f"--object-format={object_format}", directory.name
    )
    (directory / "objects/info/alternates").write_bytes(os.fsencode(objects))
    with suppress(FileNotFoundError):
        shutil.copy(shallow, directory)
    return replace(checkout, root=directory, bare=True)


def _check_committed(checkout: Checkout, paths: Collection[str]) -> None:
    if changed := sorted({*paths} & {*checkout.list_uncommitted_files()}):
        hint = "commit or stash the changes, and run the playbook again"
        raise RepositoryError("the file has uncommitted changes", subject=changed[0], hint=hint, code=Code.EDIT_BLOCKED)


def _get_current_branch(checkout: Checkout) -> str:
    return _query(checkout, "symbolic-ref", "HEAD").removeprefix(_HEADS)


def _query(checkout: Checkout, *arguments: str) -> str:
    """Run a git command that fails if a ref or setting does not exist, and return an empty string in that case."""
    with suppress(RepositoryError):
        return run_git_text(checkout.root, *arguments)
    return ""
