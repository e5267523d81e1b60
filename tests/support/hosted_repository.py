"""A test's gitops repository as a checkout of a repository on a loopback git server."""

from __future__ import annotations

from tests.support.git_server import GitServer
from tests.support.gitops import Repository

AUTHOR = {"author_name": "Ada", "author_email": "ada@example.com"}


class HostedRepository(GitServer):
    """Commit and push `checkout` to a new bare repository, which becomes its remote `origin`."""

    def __init__(self, checkout: Repository) -> None:
        super().__init__(checkout.path.parent)
        self.checkout = checkout
        self.path = self.directory / "origin.git"
        self.clone_url = f"{self.url}/{self.path.name}"
        checkout.commit("Initial commit")
        checkout.git("clone", "--quiet", "--bare", "--template=", ".", str(self.path))
        checkout.git("remote", "add", "origin", self.clone_url)

    def git(self, *arguments: str) -> str:
        """Run git in the server's repository."""
        return self.checkout.git(f"--git-dir={self.path}", *arguments)

    def log(self, branch: str = "main") -> list[str]:
        """Return the commit subjects after the initial commit, oldest first."""
        return self.git("log", "--reverse", "--format=%s", branch).splitlines()[1:]

    def protect(self, branch: str) -> None:
        """Reject pushes to a branch, as a git hosting service does."""
        hook = self.path / "hooks/update"
        hook.parent.mkdir()
        hook.write_text(
            f'#!/bin/sh\n[ "$1" != refs/heads/{branch} ] || {{ echo "GH006: Protected branch"; exit 1; }}\n'
        )
        hook.chmod(0o755)


def drop_connection() -> None:
    """Use this as `before_push` or `after_push`."""
    raise ConnectionError
