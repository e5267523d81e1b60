"""A real git repository that is isolated from the user's configuration."""

from __future__ import annotations

import os
import subprocess
import tempfile
from collections.abc import Mapping
from functools import cache
from pathlib import Path

import pytest

IDENTITY = {
    "GIT_CONFIG_GLOBAL": "/dev/null",
    "GIT_CONFIG_NOSYSTEM": "1",
    "GIT_AUTHOR_NAME": "a",
    "GIT_AUTHOR_EMAIL": "a@example.com",
    "GIT_COMMITTER_NAME": "a",
    "GIT_COMMITTER_EMAIL": "a@example.com",
}


def git_settings(monkeypatch: pytest.MonkeyPatch, settings: dict[str, str]) -> None:
    """Set git configuration through environment variables."""
    monkeypatch.setenv("GIT_CONFIG_COUNT", str(len(settings)))
    for number, (name, value) in enumerate(settings.items()):
        monkeypatch.setenv(f"GIT_CONFIG_KEY_{number}", name)
        monkeypatch.setenv(f"GIT_CONFIG_VALUE_{number}", value)


@cache
def _initial_files() -> dict[str, bytes]:
    """Run `git init` once and return the files that it writes."""
    with tempfile.TemporaryDirectory() as directory:
        command = ["git", "init", "--quiet", "--template=", "--initial-branch=main", directory]
        subprocess.run(command, env={**os.environ, **IDENTITY}, check=True)
        return {name: Path(directory, name).read_bytes() for name in (".git/HEAD", ".git/config")}


class Repository:
    """A repository with the branch `main`. Pass None as the content of a file to delete it."""

    def __init__(self, path: Path) -> None:
        self.path = path
        path.mkdir(parents=True, exist_ok=True)
        if not (path / ".git").exists():
            for directory in ("objects", "refs/heads", "refs/tags"):
                (path / ".git" / directory).mkdir(parents=True)
            self.write(_initial_files())

    def git(self, *arguments: str) -> str:
        result = subprocess.run(
            ["git", "-c", "maintenance.auto=false", "-C", str(self.path), *arguments],
            env={**os.environ, **IDENTITY},
            capture_output=True,
            text=True,
            check=True,
        )
        return result.stdout.strip()

    def write(self, files: Mapping[str, str | bytes | None]) -> None:
        for name, content in files.items():
            path = self.path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            match content:
                case None:
                    path.unlink()
                case bytes():
                    path.write_bytes(content)
                case _:
                    path.write_text(content)

    def commit(self, files: Mapping[str, str | bytes | None]) -> str:
        """Write the files, commit all changes, and return the commit ID."""
        self.write(files)
        self.git("add", "--all")
        self.git("commit", "--quiet", "--allow-empty", "--message", "change")
        return self.head()

    def head(self) -> str:
        """Return the current commit ID, without starting git if the branch is a loose ref."""
        directory = self.path / ".git"
        branch = directory / (directory / "HEAD").read_text().removeprefix("ref: ").strip()
        return branch.read_text().strip() if branch.is_file() else self.git("rev-parse", "HEAD")
