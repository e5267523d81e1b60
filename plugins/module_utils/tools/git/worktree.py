"""New files for a checkout: tried in a commit that is made elsewhere, and written without touching what is there."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Collection, Mapping
from pathlib import Path

from ...common.errors import RepositoryError
from .repository import Checkout, run_git


def trial_commit(checkout: Checkout, files: Mapping[str, str], folder: Path) -> str:
    """Make a repository in a new folder, with one commit: the checkout's folder at its commit, and these files.

    Nothing is copied from the checkout, and nothing in it is written, not even an object that no branch has.
    :raises RepositoryError: git or the disk refuses.
    """

    def git(place: Path, *arguments: str) -> str:
        return os.fsdecode(run_git(place, *arguments)).removesuffix("\n")

    objects = checkout.root / git(checkout.root, "rev-parse", "--git-path", "objects")
    hashes = git(checkout.root, "rev-parse", "--show-object-format")
    git(folder.parent, "init", "--quiet", "--template=", f"--object-format={hashes}", str(folder))
    write_new_files(folder, files, ())
    with tempfile.TemporaryFile() as entries:
        entries.write(run_git(checkout.root / checkout.prefix, "ls-tree", "-r", "-z", checkout.commit))
        entries.seek(0)
        run_git(folder, "update-index", "-z", "--index-info", given=entries)
    git(folder, "update-index", "--add", "--", *files)
    tree = git(folder, "write-tree", "--missing-ok")
    commit = git(folder, "-c", "user.name=trial", "-c", "user.email=trial@invalid", "commit-tree", "-m", "trial", tree)
    # Last: git touches the file of an object that it is asked to write and finds in the other repository.
    write_new_files(folder, {".git/objects/info/alternates": f"{objects}\n"}, ())
    return commit


def missing_files(root: Path, files: Mapping[str, str]) -> dict[str, str]:
    """Those that are not below this folder yet.

    :raises RepositoryError: one is there with other content, or its path leads elsewhere.
    """
    missing = {}
    for name, text in files.items():
        path = root / name
        if Path(name).is_absolute() or Path(os.path.realpath(path)) != path or ".git" in Path(name.lower()).parts:
            raise RepositoryError("leads out of addon_repo, or through a symbolic link", subject=name)
        try:
            if path.read_bytes() != text.encode():
                raise RepositoryError(
                    "is there already with other content, and is never overwritten",
                    subject=name,
                    hint="remove it to have it written anew; to prove it as it is, commit it and preview a sync",
                )
        except FileNotFoundError:
            missing[name] = text
        except OSError as error:
            raise RepositoryError(f"can't be used: {error.strerror}", subject=name) from error
    return missing


def write_new_files(root: Path, files: Mapping[str, str], private: Collection[str]) -> None:
    """In their order.

    :param private: those that only their owner may read.
    :raises RepositoryError: one exists, or can't be written.
    """
    for name, text in files.items():
        path = root / name
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch(0o600 if name in private else 0o666, exist_ok=False)
            path.write_bytes(text.encode("utf-8", "surrogateescape"))
        except OSError as error:
            raise RepositoryError(f"can't be written: {error.strerror}", subject=str(path)) from error
