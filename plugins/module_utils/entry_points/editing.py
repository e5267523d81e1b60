"""The options and the output that the modules for installing, editing and removing add-ons share."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ..addon.operation import detect_ci_job
from ..commands.edit.commit import CommitOptions, Outcome
from ..commands.edit.fields import FieldEdits
from ..common.errors import OptionError
from ..common.text import sanitize_line
from ..tools.git.branch import Branch, BranchOptions, open_branch
from ..tools.git.commit import Author
from .base import Invocation, Parameters

TEXT: dict[str, Any] = {"type": "str", "default": ""}

COMMIT_SPEC: dict[str, Any] = {
    "repo": {"type": "str", "required": True},
    "path": {"type": "str", "default": "addons"},
    "push": {"type": "bool", "default": True},
    "command_timeout": {"type": "int", "default": 120},
    "cache_dir": {"type": "path", "default": ""},
    **dict.fromkeys(
        ("revision", "branch", "commit_message", "reason", "author_name", "author_email", "started_by"), TEXT
    ),
}

FIELDS_SPEC: dict[str, Any] = {
    "version": TEXT,
    "values": {"type": "raw"},
    "values_file": {"type": "path", "default": ""},
    "set": {"type": "raw"},
    "unset": {"type": "list", "elements": "str", "default": []},
    "not_secret": {"type": "list", "elements": "str", "default": [], "no_log": False},
}

COMMITTED_OPTIONS = (
    *("values", "set", "fields", "version", "namespace", "chart", "chart_repo", "git_path", "git_repo"),
    *("commit_message", "reason"),
)
"""The options whose content ends up in a definition file or a commit message."""


@contextmanager
def open_destination(parameters: Parameters, invocation: Invocation) -> Iterator[tuple[Branch, CommitOptions]]:
    """Provide the branch and the commit options of a module whose argument spec includes `COMMIT_SPEC`."""
    author = Author(parameters["author_name"], parameters["author_email"])
    branch_options = BranchOptions(
        repo=parameters["repo"],
        revision=parameters["revision"],
        branch=parameters["branch"],
        push=parameters["push"],
        author=author,
        cache_dir=parameters["cache_dir"],
        timeout=max(1, parameters["command_timeout"]),
    )
    options = CommitOptions(
        path=parameters["path"],
        author=author,
        subject=parameters["commit_message"],
        reason=parameters["reason"],
        started_by=parameters["started_by"] or detect_ci_job(os.environ),
        not_secret=parameters.get("not_secret", ()),
        check_mode=invocation.check_mode,
    )
    with open_branch(branch_options, read_only=invocation.check_mode) as branch:
        yield branch, options


def parse_field_edits(parameters: Parameters) -> FieldEdits:
    """Return the edits of a module whose argument spec includes `FIELDS_SPEC`."""
    return FieldEdits.parse(
        values=parameters["values"],
        values_file=parameters["values_file"],
        assignments=parameters["set"],
        unset=parameters["unset"],
    )


def require_name(parameters: Parameters) -> str:
    """Return the option `name`. Ansible's own check would accept an empty string."""
    if not parameters["name"]:
        raise OptionError("no add-on is specified", hint="set addon_name")
    return str(parameters["name"])


def build_diff(outcome: Outcome, invocation: Invocation) -> list[dict[str, str]]:
    """Build the diff of the changed fields."""
    if not (outcome.file and invocation.diff_mode):
        return []
    if outcome.diff is None:
        return [{"prepared": f"{sanitize_line(outcome.file)}: deleted\n"}]
    before, after = outcome.diff
    return [{"before_header": outcome.file, "after_header": outcome.file, "before": before, "after": after}]


def format_outcome(outcome: Outcome) -> list[str]:
    """Format the commit and the next step."""
    branch = outcome.branch
    verb, past_verb = ("push", "Pushed") if branch.remote_name else ("commit", "Committed")
    if not outcome.file:
        return [sanitize_line(f"Nothing to commit: {branch.title} is up to date.")]
    if not outcome.commit:
        return [sanitize_line(f"Would {verb} to {branch.title}: {outcome.subject}")]
    pull_request = f"Open a pull request to merge {branch.name} into {branch.base}."
    return [
        sanitize_line(f"{past_verb} {outcome.commit[:7]} to {branch.title}: {outcome.subject}"),
        sanitize_line(pull_request if branch.is_proposal else f"The next sync {outcome.effect}."),
        *outcome.notes,
    ]
