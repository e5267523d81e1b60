"""Error messages and hints for failed requests to a git remote."""

from __future__ import annotations

import re

from ...k8s.redact.matcher import SECRET_NAME_PATTERN

_MAX_MESSAGE_LENGTH = 200

_PREFIXES = re.compile(r"^((fatal|error|remote): ?)+(unable to access '[^']*': )?")
_NOISE = re.compile(r"warning:|cloning into|[@*=]{3}", re.IGNORECASE)
# git prints URLs after applying `insteadOf`, which can add a password, and some servers echo request headers.
_REDACTIONS = (
    (re.compile(r"(?<=://)[^\s/]*@"), ""),
    (re.compile(rf"((?:{SECRET_NAME_PATTERN.pattern})[\w-]{{0,40}})(\s*[:=]).*", re.IGNORECASE), r"\1\2 …"),
    (re.compile(r"\b(basic|bearer)\s+\S{8,}", re.IGNORECASE), r"\1 …"),
)
_CREDENTIALS_HINT = "check the URL, and configure a git credential helper or set http.extraHeader with GIT_CONFIG_*"
# Each rule is a pattern, a message and a hint. The first match wins. An empty message keeps the message from git.
_RULES = (
    (r"could not read (Username|Password)", "authentication required", _CREDENTIALS_HINT),
    (r"Authentication failed|error: 40[13]", "authentication failed", _CREDENTIALS_HINT),
    (r"error: 30\d", "the server redirects to another URL", "use the URL that it redirects to"),
    (r"Permission denied \(", "", "use an authorized SSH key that has no passphrase or is loaded in ssh-agent"),
    (r"Host key verification failed", "host key verification failed", "add the correct host key to known_hosts"),
    (r"dubious ownership", "", "if you trust the repository, run: git config --global --add safe.directory PATH"),
    (
        r"not appear to be a git repo|[Rr]epository .*not found|not exist|is this a git repo|could not be found",
        "repository not found",
        "check the URL and your read permissions",
    ),
    (r"certificate", "", "set http.sslCAInfo to the CA certificate of the server"),
    (r"transport '.*' not allowed", "", "use https://, ssh://, file:/// or git@host:path"),
    (r"No space left on device", "", "free up disk space, or set addon_cache_dir to another directory"),
    (r"", "", "check the server, and your proxy and firewall settings"),
)


def parse_git_error(stderr: str, action: str = "read") -> tuple[str, str]:
    """Return a one-line message, with credentials redacted, and a hint for the stderr of git or ssh."""
    lines = (_PREFIXES.sub("", line.strip()) for line in stderr.splitlines())
    first_line = next((line for line in lines if re.search(r"\w", line) and not _NOISE.match(line)), "git failed")
    _, message, hint = next(rule for rule in _RULES if re.search(rule[0], stderr))
    return message or f"cannot {action} the repository: {redact_git_line(first_line)}", hint


def redact_git_line(line: str) -> str:
    """Remove credentials and control characters from a line of git's output, and limit its length."""
    detail = "".join(character for character in line if character.isprintable())
    for pattern, replacement in _REDACTIONS:
        detail = pattern.sub(replacement, detail)
    return detail[:_MAX_MESSAGE_LENGTH].rstrip(".")
