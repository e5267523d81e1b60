"""Bare repositories that replace a git server in tests."""

from __future__ import annotations

from pathlib import Path

from tests.support.gitops import Repository


class Remote:
    """A new bare repository that a test's checkout pushes to."""

    def __init__(self, checkout: Repository, path: Path) -> None:
        self.path = path
        self.url = f"file://{path}"
        self._checkout = checkout
        checkout.git("init", "--quiet", "--bare", "--template=", "--initial-branch=main", str(path))

    def push(self, *refspecs: str) -> None:
        """Commit pending changes and force-push the refspecs, by default `main`."""
        self._checkout.commit_changes()
        self._checkout.git("push", "--quiet", "--force", str(self.path), *(refspecs or ("main",)))
