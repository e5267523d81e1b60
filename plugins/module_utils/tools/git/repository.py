"""Read-only access to one commit of a git repository.

Anyone with push access can commit a bare repository whose configuration runs arbitrary commands. git is therefore never
allowed to discover a bare repository by itself.
"""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import IO

from ...common.errors import RepositoryError, RevisionError
from ...common.executable import GIT_REPOSITORY_ENV_VARS
from ...common.process import MIB, OutputTooLargeError, ProcessLimits, ProcessResult, ProcessStartError, run_subprocess

SYMLINK_MODE = "120000"
SUBMODULE_MODE = "160000"
COMMIT_ID_PATTERN = re.compile(r"[0-9a-f]{40}|[0-9a-f]{64}")
REV_PARSE_VERIFY = ("rev-parse", "--verify", "--quiet", "--end-of-options")

# Matches `main` in `main~1`, `main^` and `main@{1}`.
_REF_NAME = re.compile(r"[^~^@:]+")
_TIMEOUT_SECONDS = 120
_MAX_OUTPUT_BYTES = 64 * MIB
_MAX_READ_BYTES = 256 * MIB


@dataclass(frozen=True, slots=True)
class TreeEntry:
    """An entry in `git ls-tree` output. `path` is relative to the prefix of the checkout."""

    path: str
    mode: str
    object_type: str
    object_id: str


@dataclass(frozen=True, slots=True)
class Checkout:
    """A git repository, or a directory in it, at one commit.

    Attributes:
        root: The top-level directory of the repository.
        prefix: The directory that all paths are relative to. It is empty or ends with a slash.
        commit: The full commit ID.
        bare: True if the repository has no working tree.
    """

    root: Path
    prefix: str
    commit: str
    bare: bool = False

    @classmethod
    def open(cls, directory: str, revision: str = "", *, bare: bool = False) -> Checkout:
        """Open a directory at a revision, by default HEAD. Set `bare` only for a trusted clone in the cache.

        Raises:
            RepositoryError: The directory is not in a usable repository, or the revision is missing or ambiguous.
        """
        path = Path(directory).expanduser()
        if not path.is_dir():
            raise RepositoryError("directory not found", subject=directory, hint="set addon_repo to a git checkout")
        if bare:
            return cls(path.resolve(), "", _resolve_commit(path, directory, revision, bare=True), bare=True)
        bare = _is_standalone_bare_repository(path, directory)
        # Run git even for a bare repository, so that git checks the owner of the directory.
        bare_arguments = ("-c", "safe.bareRepository=all", "rev-parse", "--absolute-git-dir")
        arguments = bare_arguments if bare else ("rev-parse", "--show-toplevel", "--show-prefix")
        try:
            root, _, prefix = run_git_text(path, *arguments).partition("\n")
        except RepositoryError as error:
            # These phrases come from git.
            if "work tree" in error.message or "bare repository" in error.message:
                raise _build_git_directory_error(directory) from error
            if "dubious ownership" in error.message:
                error.hint = f"if you trust the repository, run: git config --global --add safe.directory {directory}"
            if "not a git repository" in error.message:
                hint = "check the path, or run git init and commit the files"
                raise RepositoryError("not a git repository", subject=directory, hint=hint) from error
            raise
        if bare and Path(root) != path.resolve():
            raise _build_git_directory_error(directory)
        return cls(Path(root), prefix, _resolve_commit(path, directory, revision, bare=bare), bare)

    @property
    def is_shallow(self) -> bool:
        """True if the repository is a shallow clone."""
        return self._run_text("rev-parse", "--is-shallow-repository") == "true"

    def has_commit(self, commit: str) -> bool:
        """Return True if the repository contains the commit."""
        return self._find_object(f"{commit}^{{commit}}") is not None

    def find_object_id(self, path: str) -> str | None:
        """Return the ID of the tree or blob at `path`, or None if the path does not exist."""
        return self.find_object_id_at(self.commit, path)

    def find_object_id_at(self, commit: str, path: str) -> str | None:
        """Return the ID of the tree or blob at `path` in `commit`, or None if the path or commit does not exist."""
        return self._find_object(f"{commit}:{self._add_prefix(path)}")

    def find_deleted_blob(self, path: str, since: str) -> str | None:
        """Return the last blob ID of a file deleted after commit `since`, or None if the history shows no deletion."""
        if not COMMIT_ID_PATTERN.fullmatch(since):
            return None
        has_since = self.has_commit(since)
        commits = f"{since}..{self.commit}" if has_since else self.commit
        try:
            deletion = self._run_text("rev-list", "-1", commits, "--", f":(literal){self._add_prefix(path)}")
            forked_earlier = has_since and deletion and self._run_text("rev-list", "-1", f"{deletion}..{since}")
        except RepositoryError:
            return None
        blob = self.find_object_id_at(f"{deletion}^", path) if deletion else None
        # A branch that forked before `since` may have deleted an outdated version of the file.
        return None if forked_earlier and blob != self.find_object_id_at(since, path) else blob

    def has_changed_line(self, path: str, pattern: str) -> bool:
        """Return True if any commit added or removed a line under `path` that matches a POSIX regular expression."""
        pathspec = f":(literal){self._add_prefix(path) or '.'}"
        return bool(
            self._run_text("log", "-1", "--format=%H", "--no-textconv", f"-G{pattern}", self.commit, "--", pathspec)
        )

    def list_tree(self, path: str, *, recursive: bool, exact_names: bool = False) -> list[TreeEntry]:
        """Return the entries of a directory, sorted by path.

        Bytes in a name that are not valid UTF-8 are escaped for display and JSON. Set `exact_names` to keep them as
        surrogates, for use on the file system.

        Raises:
            RepositoryError: The path is not a directory in the commit, or the commit is empty.
        """
        tree = self.find_object_id(path)
        if tree is None:
            raise RepositoryError(f"directory not found in commit {self.commit[:12]}", subject=path or ".")
        if self._run_text("cat-file", "-t", tree) != "tree":
            raise RepositoryError("not a directory", subject=path)
        output = run_git(self.root, "ls-tree", "-z", *(["-r"] if recursive else []), tree, bare=self.bare)
        entries = []
        for line in output.decode("utf-8", "surrogateescape" if exact_names else "backslashreplace").split("\0"):
            if line:
                metadata, _, name = line.partition("\t")
                entries.append(TreeEntry(str(PurePosixPath(path or ".") / name), *metadata.split()))
        if not entries and not self._add_prefix(path):
            raise RepositoryError(f"commit {self.commit[:12]} is empty", subject=str(self.root))
        return sorted(entries, key=lambda entry: entry.path)

    def read_files(self, entries: Iterable[TreeEntry]) -> dict[str, bytes]:
        """Return the content of the files by path."""
        return {entry.path: content for entry, content in self.iter_files(entries)}

    def iter_files(self, entries: Iterable[TreeEntry]) -> Iterator[tuple[TreeEntry, bytes]]:
        """Yield each entry with its content. One git process reads all files, and only one file is held in memory."""
        files = list(entries)
        if not files:
            return
        checkout_hint = "check that the clone is complete. In a partial clone, run git pull to download the file"
        hint = f"if {self.root} is a cached clone, delete it" if self.bare else checkout_hint
        with tempfile.TemporaryFile() as request:
            request.write("".join(f"{entry.object_id}\n" for entry in files).encode())
            request.seek(0)
            with _run_git_process(self.root, "cat-file", "--batch", bare=self.bare, stdin=request) as process:
                yield from _parse_cat_file(process.stdout, files, hint)

    def list_uncommitted_files(self) -> list[str]:
        """Return the files with uncommitted changes, relative to the prefix."""
        if self.bare:
            return []
        options = ("--porcelain=v1", "-z", "--no-renames", "--untracked-files=all")
        output = run_git(self.root, "--literal-pathspecs", "status", *options, "--", self.prefix or ".")
        files = [line[3:] for line in output.decode("utf-8", "replace").split("\0") if line]
        return sorted(file.removeprefix(self.prefix) for file in files)

    def _add_prefix(self, path: str) -> str:
        normalized = str(PurePosixPath(path))
        return f"{self.prefix}{normalized}" if normalized != "." else self.prefix.rstrip("/")

    def _find_object(self, name: str) -> str | None:
        try:
            return self._run_text(*REV_PARSE_VERIFY, name)
        except RepositoryError:
            return None

    def _run_text(self, *arguments: str) -> str:
        return run_git_text(self.root, *arguments, bare=self.bare)


def run_git(
    directory: Path,
    *arguments: str,
    bare: bool = False,
    stdin: IO[bytes] | None = None,
    variables: Mapping[str, str] | None = None,
) -> bytes:
    """Run a local git command and return its stdout. With `bare`, git does not search the parent directories.

    `variables` are added to the environment.

    Raises:
        RepositoryError: git failed. The message is the first line of its stderr.
    """
    with _run_git_process(directory, *arguments, bare=bare, stdin=stdin, variables=variables) as process:
        try:
            output = process.read_stdout(_MAX_OUTPUT_BYTES)
        except OutputTooLargeError:
            message = f"the output of git exceeds {_MAX_OUTPUT_BYTES // MIB} MiB"
            raise RepositoryError(message, subject=str(directory), hint="use a directory with fewer files") from None
        if process.returncode != 0:
            lines = process.stderr.strip().splitlines() or [f"git {arguments[0]} exited with code {process.returncode}"]
            raise RepositoryError(lines[0].removeprefix("fatal: "), subject=str(directory))
        return output


def run_git_text(directory: Path, *arguments: str, bare: bool = False) -> str:
    """Run a local git command and return its stdout, decoded as a file name and without the final newline."""
    return os.fsdecode(run_git(directory, *arguments, bare=bare)).removesuffix("\n")


def build_git_command(directory: Path, *arguments: str, bare: bool) -> list[str]:
    """Build a git command line that disables hooks, fsmonitor and the discovery of bare repositories."""
    settings = ("safe.bareRepository=explicit", "core.fsmonitor=false", f"core.hooksPath={os.devnull}")
    options = [argument for setting in settings for argument in ("-c", setting)]
    return ["git", "-C", str(directory), *(["--git-dir=."] if bare else []), *options, *arguments]


def build_git_environment() -> dict[str, str]:
    """Build an environment in which git does not prompt, fetch, refresh the index or use another repository."""
    inherited = {name: value for name, value in os.environ.items() if name not in GIT_REPOSITORY_ENV_VARS}
    return inherited | {
        # Cache keys are object IDs, and a replace ref changes the content behind an ID.
        "GIT_NO_REPLACE_OBJECTS": "1",
        "GIT_OPTIONAL_LOCKS": "0",
        # A lazy fetch in a partial clone can run commands from the repository configuration. Older versions of git
        # support only the second variable.
        "GIT_NO_LAZY_FETCH": "1",
        "GIT_ALLOW_PROTOCOL": "none",
        "GIT_TERMINAL_PROMPT": "0",
        "LC_ALL": "C",
    }


def build_git_start_error(error: ProcessStartError) -> RepositoryError:
    """Build the error for a git binary that is missing or cannot be started."""
    if isinstance(error.__cause__, FileNotFoundError):
        return RepositoryError("git is not installed on this host", hint="install git")
    return RepositoryError(f"cannot start git: {error}")


def build_ambiguous_revision_error(subject: str, revision: str, refs: Iterable[str]) -> RevisionError:
    """Build the error for a name that is both a branch and a tag. git itself would use the tag."""
    message = f'revision "{revision}" is both a branch and a tag'
    return RevisionError(message, subject=subject, hint=f"use {' or '.join(refs)}")


@contextmanager
def _run_git_process(
    directory: Path, *arguments: str, bare: bool, stdin: IO[bytes] | None, variables: Mapping[str, str] | None = None
) -> Iterator[ProcessResult]:
    command, limits = build_git_command(directory, *arguments, bare=bare), ProcessLimits(_TIMEOUT_SECONDS)
    environment = {**build_git_environment(), **(variables or {})}
    try:
        with run_subprocess(command, limits, environment=environment, stdin=stdin) as process:
            yield process
    except ProcessStartError as error:
        raise build_git_start_error(error) from error
    except subprocess.TimeoutExpired:
        message = f"git timed out after {_TIMEOUT_SECONDS}s"
        raise RepositoryError(message, subject=str(directory), hint="check that the disk is responding") from None


def _parse_cat_file(output: IO[bytes], entries: list[TreeEntry], hint: str) -> Iterator[tuple[TreeEntry, bytes]]:
    total = 0
    for entry in entries:
        header = output.readline().split()
        size = int(header[2]) if len(header) == 3 else 0
        total += size
        if total > _MAX_READ_BYTES:
            raise RepositoryError(
                f"the total size of the files exceeds {_MAX_READ_BYTES // MIB} MiB",
                subject=entry.path,
                hint="remove large files, or use a smaller directory",
            )
        content = output.read(size + 1)[:-1]
        if len(header) != 3 or len(content) != size:
            raise RepositoryError("cannot read the file from git", subject=entry.path, hint=hint)
        yield entry, content


def _is_standalone_bare_repository(path: Path, subject: str) -> bool:
    """Return True if the path is the root of a bare repository that is not inside a checkout.

    Raises:
        RepositoryError: The path is inside a git directory, or in a bare repository inside a checkout. Versions of git
            without `safe.bareRepository` would use such a repository.
    """
    path = path.resolve()
    ancestors = [path, *path.parents]
    checkout_root = next((directory for directory in ancestors if os.path.lexists(directory / ".git")), None)
    candidates = ancestors[: ancestors.index(checkout_root)] if checkout_root else ancestors
    bare_root = next(filter(_looks_like_git_directory, candidates), None)
    if checkout_root and ".git" in path.relative_to(checkout_root).parts:
        raise _build_git_directory_error(subject)
    if bare_root and checkout_root:
        raise RepositoryError(
            f"{bare_root} is a bare repository inside the checkout {checkout_root}",
            subject=subject,
            hint="remove the bare repository, or use its file:// URL if you trust it",
        )
    if bare_root and bare_root != path:
        raise _build_git_directory_error(subject)
    return bare_root is not None


def _looks_like_git_directory(directory: Path) -> bool:
    """Check for the files by which git recognizes a git directory, without reading them."""
    names = ("commondir",) if os.path.lexists(directory / "commondir") else ("objects", "refs")
    return all(os.path.lexists(directory / name) for name in ("HEAD", *names))


def _build_git_directory_error(subject: str) -> RepositoryError:
    hint = "use the path of the checkout or bare repository"
    return RepositoryError("the path is an internal git directory", subject=subject, hint=hint)


def _resolve_commit(path: Path, subject: str, revision: str, *, bare: bool) -> str:
    if revision and not COMMIT_ID_PATTERN.fullmatch(revision):
        name = _REF_NAME.match(revision)
        refs = [f"{namespace}/{name[0] if name else revision}" for namespace in ("refs/heads", "refs/tags")]
        existing = run_git_text(path, "for-each-ref", "--format=%(refname)", *refs, bare=bare).splitlines()
        if set(refs) <= set(existing):
            raise build_ambiguous_revision_error(subject, revision, refs)
    try:
        return run_git_text(path, *REV_PARSE_VERIFY, f"{revision or 'HEAD'}^{{commit}}", bare=bare)
    except RepositoryError as error:
        if revision:
            hint = "check the revision, or fetch it"
            raise RevisionError(f'revision "{revision}" not found', subject=subject, hint=hint) from error
        raise RepositoryError("the repository has no commits", subject=subject, hint="commit the files") from error
