"""Validate repository URLs: require a secure transport and reject embedded credentials.

Messages never include a rejected URL, because the URL may contain a secret.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from urllib.parse import unquote, urlsplit

_LOOPBACK = frozenset({"localhost", "127.0.0.1", "::1"})
_INVALID_GIT_URL = "invalid git repository URL"
_QUERY_OR_FRAGMENT = "the URL must not contain a query (?) or fragment (#)"
# ssh can pass host and user names to a shell, for example in ProxyCommand.
_HOST = re.compile(r"([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]*)?")
_USER = re.compile(r"([A-Za-z0-9._+@][A-Za-z0-9._+@-]*)?")
_SCP_LIKE = re.compile(r"([\w.+-]+@)?\w[\w.-]*:.+", re.ASCII)
_SCP_LIKE_PASSWORD = re.compile(r"[^@/]*:[^/]*@")


@dataclass(frozen=True, slots=True)
class UrlProblem:
    """The error message and hint for an invalid URL."""

    message: str
    hint: str = ""


_CREDENTIALS = UrlProblem(
    "the URL must not contain credentials", "remove the credentials from the URL and the git history"
)


def find_chart_url_problem(url: str) -> UrlProblem | None:
    """Validate a chart repository URL. Accept `https://`, `oci://`, and `http://` on the loopback interface."""

    def is_allowed(scheme: str, host: str) -> bool:
        return scheme in ("https", "oci") or (scheme == "http" and host in _LOOPBACK)

    problem = _find_problem(url, is_allowed, UrlProblem("expected an https:// or oci:// URL"))
    if not problem and ("?" in url or "#" in url):
        # A query string often contains a token.
        return UrlProblem(_QUERY_OR_FRAGMENT, "pass credentials to helm repo add instead")
    return problem


def find_git_url_problem(repo: str) -> UrlProblem | None:
    """Validate a git URL. Accept `https://`, `ssh://`, `git@host:path`, `file:///` and paths.

    The unencrypted `http://` and `git://` are accepted only on the loopback interface.
    """

    def is_allowed(scheme: str, host: str) -> bool:
        if not repo.startswith(f"{scheme}://") or host.startswith("-"):
            return False
        return (
            scheme in ("https", "ssh")
            or (scheme in ("http", "git") and host in _LOOPBACK)
            or (scheme == "file" and repo.startswith("file:///"))
        )

    # git treats a leading "-" as an option, and transport::address can run a command (git-remote-ext).
    if repo.startswith("-") or "::" in repo.partition("/")[0] or "\\" in repo or not repo.isprintable() or " " in repo:
        return UrlProblem(_INVALID_GIT_URL)
    if "://" in repo:
        problem = _find_problem(
            repo, is_allowed, UrlProblem(_INVALID_GIT_URL, "use https://, ssh://, file:/// or git@host:path")
        )
        if not problem and ("?" in repo or "#" in repo):
            return UrlProblem(_QUERY_OR_FRAGMENT, 'use the "revision" field to select a branch, tag or commit')
        return problem
    if _SCP_LIKE_PASSWORD.match(repo):
        return _CREDENTIALS
    if ":" in repo.partition("/")[0] and not _SCP_LIKE.fullmatch(repo):
        return UrlProblem(_INVALID_GIT_URL)
    return None


def is_scp_like(repo: str) -> bool:
    """Return whether a URL has the form `git@host:path`, which git detects by a colon before the first slash."""
    return "://" not in repo and ":" in repo.partition("/")[0]


def _find_problem(url: str, is_allowed: Callable[[str, str], bool], default: UrlProblem) -> UrlProblem | None:
    try:
        parts = urlsplit(url)
        host, user, password = parts.hostname or "", parts.username, parts.password
        invalid = not parts.scheme or (not host and parts.scheme != "file") or not is_allowed(parts.scheme, host)
        valid_host = _HOST.fullmatch(parts.netloc.rpartition("@")[2]) or parts.scheme == "file"
        invalid = invalid or not valid_host or not _USER.fullmatch(unquote(user or ""))
        _ = parts.port  # Raises ValueError for https://user:pass/word@host, where the port is "pass".
    except ValueError:
        return _CREDENTIALS if "@" in url else default
    if password is not None or (user is not None and parts.scheme != "ssh"):
        return _CREDENTIALS
    return default if invalid or not url.isprintable() or " " in url else None
