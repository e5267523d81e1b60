"""Export of a commit to a directory, for helm and kustomize.

Files are written exactly as stored, without git attributes, filters or line-ending conversion. Even a malicious
repository cannot write outside the directory or create a symlink that points outside it.
"""

from __future__ import annotations

import os
import posixpath
from collections.abc import Iterable, Mapping
from pathlib import Path, PurePosixPath

from ...common.errors import RepositoryError
from .repository import SUBMODULE_MODE, SYMLINK_MODE, Checkout
from .symlinks import resolve_path

_EXECUTABLE_MODE = "100755"


def export_tree(checkout: Checkout, path: str, destination: Path) -> list[tuple[str, str]]:
    """Write the files under `path` to `destination/path`, readable only by their owner. Submodules are skipped.

    `destination` must exist, and no other process may write to it.

    Returns:
        The path and target of each symlink that was skipped because it is broken or points outside `path`.

    Raises:
        RepositoryError: The directory is not in the commit, a path is unsafe, or a file cannot be written.
    """
    entries = [
        entry for entry in checkout.list_tree(path, recursive=True, exact_names=True) if entry.mode != SUBMODULE_MODE
    ]
    for entry in entries:
        if any(part in ("", ".", "..", ".git") for part in entry.path.lower().split("/")):
            raise RepositoryError("unsafe file path", subject=_escape(entry.path), hint="remove the file from git")
    links = [entry for entry in entries if entry.mode == SYMLINK_MODE]
    files = [entry for entry in entries if entry.mode != SYMLINK_MODE]
    try:
        for directory in (path, *sorted({posixpath.dirname(entry.path) for entry in entries})):
            (destination / directory).mkdir(mode=0o700, parents=True, exist_ok=True)
        for entry, content in checkout.iter_files(files):
            mode = 0o700 if entry.mode == _EXECUTABLE_MODE else 0o600
            descriptor = os.open(destination / entry.path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
            with os.fdopen(descriptor, "wb") as file:
                file.write(content)
        # Create symlinks last, so that no file is written through one.
        targets = {entry.path: os.fsdecode(content) for entry, content in checkout.iter_files(links)}
        broken = _find_broken_links(path, [entry.path for entry in files], targets)
        for link, target in targets.items():
            if link not in broken:
                (destination / link).symlink_to(target)
    except OSError as error:
        subject = _escape(os.fspath(error.filename2 or error.filename or destination)).removeprefix(f"{destination}/")
        if isinstance(error, FileExistsError | NotADirectoryError):
            message = "the path conflicts with another path in the commit on this file system"
        else:
            message = f"cannot write the file: {error.strerror}"
        raise RepositoryError(message, subject=subject) from error
    return [(_escape(link), _escape(target)) for link, target in targets.items() if link in broken]


def find_common_directory(paths: Iterable[str]) -> str:
    """Return the deepest directory that contains all the paths, or `.` for the root."""
    return posixpath.commonpath([posixpath.normpath(path) for path in paths]) or "."


def _find_broken_links(root: str, files: Iterable[str], targets: Mapping[str, str]) -> set[str]:
    """Return the symlinks that do not resolve to an exported file or directory without leaving `root`."""
    if not targets:
        return set()
    relative = {path: str(PurePosixPath(path).relative_to(root)) for path in (*files, *targets)}
    links = {relative[link]: target for link, target in targets.items()}
    directories = {str(parent) for path in relative.values() for parent in PurePosixPath(path).parents}
    exported = {*directories, *relative.values()}
    return {
        link for link in targets if resolve_path(relative[link], links.get, directories.__contains__) not in exported
    }


def _escape(path: str) -> str:
    return os.fsencode(path).decode("utf-8", "backslashreplace")
