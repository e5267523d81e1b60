"""Trial commits and new files for a working tree. Existing files are never modified."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Collection, Mapping
from pathlib import Path

from ...common.errors import RepositoryError
from .repository import Checkout, run_git, run_git_text


def create_temporary_commit(checkout: Checkout, files: Mapping[str, str], directory: Path) -> str:
    """Commit the tree of the checkout plus `files` to a new repository in `directory`, and return the commit ID.

    The new repository reads the objects of the checkout through git alternates. The checkout is not modified.
    """
    objects = checkout.root / run_git_text(checkout.root, "rev-parse", "--git-path", "objects")
    object_format = run_git_text(checkout.root, "rev-parse", "--show-object-format")
    run_git(directory.parent, "init", "--quiet", "--template=", f"--object-format={object_format}", str(directory))
    write_new_files(directory, files, ())
    with tempfile.TemporaryFile() as entries:
        entries.write(run_git(checkout.root / checkout.prefix, "ls-tree", "-r", "-z", checkout.commit))
        entries.seek(0)
        run_git(directory, "update-index", "-z", "--index-info", stdin=entries)
    run_git(directory, "update-index", "--add", "--", *files)
    tree = run_git_text(directory, "write-tree", "--missing-ok")
    author = ("-c", "user.name=trial", "-c", "user.email=trial@invalid")
    commit = run_git_text(directory, *author, "commit-tree", "-m", "trial", tree)
    # Add the alternate last. Otherwise git updates the mtime of each object that already exists in the checkout.
    write_new_files(directory, {".git/objects/info/alternates": f"{objects}\n"}, ())
    return commit


def find_missing_files(root: Path, files: Mapping[str, str]) -> dict[str, str]:
    """Return the files that do not exist under `root` yet.

    Raises:
        RepositoryError: A file exists with different content or is unreadable, or its path is unsafe.
    """
    missing = {}
    for name, content in files.items():
        path = root / name
        if Path(name).is_absolute() or Path(os.path.realpath(path)) != path or ".git" in Path(name.lower()).parts:
            raise RepositoryError("the path is outside addon_repo, or contains a symlink or .git", subject=name)
        try:
            if path.read_bytes() != content.encode():
                raise RepositoryError(
                    "the file already exists with different content",
                    subject=name,
                    hint="delete the file to generate it again, or commit it and preview a sync to verify it",
                )
        except FileNotFoundError:
            missing[name] = content
        except OSError as error:
            raise RepositoryError(f"cannot read the file: {error.strerror}", subject=name) from error
    return missing


def write_new_files(root: Path, files: Mapping[str, str], private_files: Collection[str]) -> None:
    """Create the files in order. The files named in `private_files` are readable only by their owner.

    Raises:
        RepositoryError: A file already exists or cannot be written.
    """
    for name, content in files.items():
        path = root / name
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch(0o600 if name in private_files else 0o666, exist_ok=False)
            path.write_bytes(content.encode("utf-8", "surrogateescape"))
        except OSError as error:
            raise RepositoryError(f"cannot write the file: {error.strerror}", subject=str(path)) from error
