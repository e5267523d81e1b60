"""Create commits with plumbing commands and a temporary index, so that no branch or working tree changes."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from ...common.errors import RepositoryError
from ...common.files import private_temp_directory
from ...common.reasons import Code
from .repository import Checkout, run_git

FILE_MODE = "100644"


@dataclass(frozen=True, slots=True)
class Author:
    """The author and committer of a commit. An empty attribute comes from the git configuration."""

    name: str = ""
    email: str = ""

    @property
    def variables(self) -> dict[str, str]:
        """The environment variables that override the git configuration."""
        parts = {"NAME": self.name, "EMAIL": self.email}
        return {f"GIT_{role}_{part}": text for role in ("AUTHOR", "COMMITTER") for part, text in parts.items() if text}

    def check(self, directory: Path) -> None:
        """Raise `RepositoryError` if git has no name or no email address for a commit in `directory`."""
        try:
            for identity in ("GIT_AUTHOR_IDENT", "GIT_COMMITTER_IDENT"):
                # By default, git derives an address from the user name and the host name.
                run_git(directory, "-c", "user.useConfigOnly=true", "var", identity, variables=self.variables)
        except RepositoryError:
            raise RepositoryError(
                "git has no author name or email address for the commit",
                hint="set user.name and user.email with git config, or set addon_author_name and addon_author_email",
                code=Code.NO_GIT_IDENTITY,
            ) from None


@dataclass(frozen=True, slots=True)
class NewFile:
    """The content and mode of a file in a new commit."""

    content: bytes
    mode: str = FILE_MODE


def create_commit(parent: Checkout, files: Mapping[str, NewFile | None], message: str, author: Author) -> str:
    """Create a commit on top of `parent` and return its ID. None removes a file. `commit.gpgSign` is honored."""
    with private_temp_directory() as directory:
        variables = {**author.variables, "GIT_INDEX_FILE": str(directory / "index")}

        def git(*arguments: str, content: bytes = b"") -> str:
            with tempfile.TemporaryFile(dir=directory) as stdin:
                stdin.write(content)
                stdin.seek(0)
                return (
                    run_git(parent.root, *arguments, bare=parent.bare, stdin=stdin, variables=variables)
                    .decode()
                    .strip()
                )

        git("read-tree", parent.commit)
        for name, file in files.items():
            path = parent.prefix + name
            if file is None:
                # Mode 0 removes the entry. Unlike --force-remove, this needs no working tree.
                git(
                    "update-index", "-z", "--index-info", content=os.fsencode(f"0 {'0' * len(parent.commit)}\t{path}\0")
                )
            else:
                blob = git("hash-object", "-w", "--stdin", content=file.content)
                git("update-index", "--add", "--cacheinfo", file.mode, blob, path)
        # A partial clone does not have all blobs.
        tree = git("write-tree", "--missing-ok")
        is_signed = git("config", "--type=bool", "--default=false", "commit.gpgSign") == "true"
        signing = "--gpg-sign" if is_signed else "--no-gpg-sign"
        return git("commit-tree", signing, "-p", parent.commit, tree, content=message.encode())
