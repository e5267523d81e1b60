"""Tests for converting the stderr of git, ssh and git servers to redacted messages."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.errors import parse_git_error

NOT_FOUND = "repository not found"
AUTH_FAILED = "authentication failed"
NETWORK_HINT = "check the server, and your proxy and firewall settings"


@pytest.mark.parametrize(
    ("stderr", "message", "hint"),
    [
        (
            "fatal: unable to access 'https://x.test/y/': Could not resolve host: x.test\n",
            "cannot read the repository: Could not resolve host: x.test",
            NETWORK_HINT,
        ),
        (
            "ssh: connect to host x.test port 22: Connection timed out\r\n"
            "fatal: Could not read from remote repository.\n"
            "\nPlease make sure you have the correct access rights\nand the repository exists.\n",
            "cannot read the repository: ssh: connect to host x.test port 22: Connection timed out",
            NETWORK_HINT,
        ),
        (
            "Warning: Permanently added 'x.test' (ED25519) to the list of known hosts.\r\n"
            "git@x.test: Permission denied (publickey).\r\nfatal: Could not read from remote repository.\n",
            "cannot read the repository: git@x.test: Permission denied (publickey)",
            "use an authorized SSH key that has no passphrase or is loaded in ssh-agent",
        ),
        (
            "@@@@@@@@@@@@@@@@@@@\n@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\n@@@@@@@@@@@@@@@@@@@\n"
            "Host key verification failed.\nfatal: Could not read from remote repository.\n",
            "host key verification failed",
            "add the correct host key to known_hosts",
        ),
        (
            "fatal: '/srv/x' does not appear to be a git repository\nfatal: Could not read from remote repository.\n",
            NOT_FOUND,
            "check the URL and your read permissions",
        ),
        ("remote: Repository not found.\nfatal: repository 'https://x.test/y/' not found\n", NOT_FOUND, None),
        (
            "remote: \nremote: ========================================\nremote: \n"
            "remote: ERROR: The project you were looking for could not be found.\nremote: \n",
            NOT_FOUND,
            None,
        ),
        (
            "remote: \nremote: ====================\nremote: \nremote: ERROR: The project is frozen.\n",
            "cannot read the repository: ERROR: The project is frozen",
            NETWORK_HINT,
        ),
        (
            "fatal: https://x.test/y/info/refs not valid: is this a git repository?\n",
            NOT_FOUND,
            "check the URL and your read permissions",
        ),
        (
            "fatal: could not read Username for 'https://x.test': terminal prompts disabled\n",
            "authentication required",
            None,
        ),
        ("fatal: Authentication failed for 'https://x.test/y/'\n", AUTH_FAILED, None),
        (
            "remote: HTTP Basic: Access denied\nfatal: unable to access 'https://x.test/': The requested URL returned "
            "error: 403\n",
            AUTH_FAILED,
            None,
        ),
        (
            "fatal: unable to access 'https://x.test/y/': server certificate verification failed. CAfile: none\n",
            "cannot read the repository: server certificate verification failed. CAfile: none",
            "set http.sslCAInfo to the CA certificate of the server",
        ),
        (
            "fatal: detected dubious ownership in repository at '/srv/x'\n"
            "To add an exception for this directory, call:\n",
            "cannot read the repository: detected dubious ownership in repository at '/srv/x'",
            "if you trust the repository, run: git config --global --add safe.directory PATH",
        ),
        ("", "cannot read the repository: git failed", NETWORK_HINT),
        ("\n\n", "cannot read the repository: git failed", NETWORK_HINT),
        ("fatal: odd\x1b[31m\x07 text\n", "cannot read the repository: odd[31m text", NETWORK_HINT),
        (f"fatal: {'x' * 500}\n", f"cannot read the repository: {'x' * 200}", NETWORK_HINT),
    ],
)
def test_converts_git_stderr_to_message_and_hint(stderr: str, message: str, hint: str | None) -> None:
    assert parse_git_error(stderr)[0] == message
    assert hint in (None, parse_git_error(stderr)[1])


@pytest.mark.parametrize(
    "line",
    [
        "fatal: unable to access 'https://deploy:hunter2@x.test/y/': Connection reset by peer",
        "fatal: odd answer from https://hunter2@x.test/y",
        "fatal: odd answer from ssh://git:hun@hunter2@x.test/y",
        "remote: you sent Authorization: Basic hunter2-hunter2",
        "remote: you sent authorization=hunter2",
        "remote: you sent Basic hunter2-hunter2",
        "remote: you sent bearer hunter2-hunter2 to us",
        "remote: unknown PRIVATE-TOKEN: hunter2",
        "remote: Set-Cookie: session=hunter2",
        "remote: password=hunter2",
        "remote: you sent X-Api-Key: hunter2",
        "remote: client_secret=hunter2",
    ],
)
def test_redacts_credentials_in_git_stderr(line: str) -> None:
    message, hint = parse_git_error(f"{line}\nfatal: Could not read from remote repository.\n")
    assert "hunter2" not in message + hint
    assert message.startswith("cannot read the repository: ")
    assert len(message) > len("cannot read the repository: ") + 5
