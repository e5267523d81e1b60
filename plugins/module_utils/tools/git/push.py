"""Push one commit without force, and classify the ways in which a push fails."""

from __future__ import annotations

import re

from ...common.errors import RepositoryError
from ...common.reasons import Code
from .errors import parse_git_error, redact_git_line
from .remote import GitError, Remote
from .repository import Checkout

_PUSH = ("push", "--quiet", "--no-follow-tags", "--recurse-submodules=no")
_MAX_SERVER_LINES = 5
_REJECTION = re.compile(r"^ ! \[(remote )?rejected\] .*? \((.*)\)$", re.MULTILINE)
_SERVER_LINE = re.compile(r"^remote: +(?:error: )?(.*\w.*?)\s*$", re.MULTILINE)
# The server accepted the commit, but another push locked or moved the branch first.
_LOST_RACE = re.compile(r"cannot lock ref|failed to (lock|update ref)|incorrect old value|reference already exists")


class PushConflictError(RepositoryError):
    """The branch changed after it was read. A commit on the new head may succeed."""

    code = Code.PUSH_CONFLICT


class PushRejectedError(RepositoryError):
    """The server does not accept the commit, for example because the branch is protected."""

    code = Code.PUSH_REJECTED


class PushUnconfirmedError(RepositoryError):
    """The push ended without a verdict from the server, so the branch may or may not have the commit."""

    code = Code.PUSH_UNCONFIRMED


def push_commit(remote: Remote, repository: Checkout, commit: str, branch: str) -> None:
    """Push a commit of `repository` to a branch.

    Raises:
        PushConflictError: The push is not a fast-forward, or it lost a race with another push.
        PushRejectedError: The server rejected the push.
        PushUnconfirmedError: The push failed in another way.
    """
    clone = repository.root if repository.bare else None
    try:
        remote.run(*_PUSH, "--", remote.url, f"{commit}:refs/heads/{branch}", clone=clone)
    except GitError as error:
        raise _classify_failure(error.stderr, branch).with_context(subject=remote.url) from None
    except RepositoryError as error:
        raise PushUnconfirmedError(error.message, subject=remote.url, hint=error.hint) from None


def _classify_failure(stderr: str, branch: str) -> RepositoryError:
    rejection = _REJECTION.search(stderr)
    if not rejection:
        message, hint = parse_git_error(stderr, "push to")
        return PushUnconfirmedError(message, hint=hint)
    is_from_server, reason = rejection.groups()
    detail = "; ".join(map(redact_git_line, [*_SERVER_LINE.findall(stderr)[:_MAX_SERVER_LINES], reason]))
    message = f"the push to {branch} was rejected: {detail}"
    return (
        PushRejectedError(message) if is_from_server and not _LOST_RACE.search(stderr) else PushConflictError(message)
    )
