"""Turn a change of a definition file into a commit on a branch.

An edit is a function from the definitions at a commit to a change. If another push gets ahead, the edit runs again on
the new head. No merge is ever needed, and each commit is validated against its actual parent.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from typing import TypeAlias

from ...addon.definition import GitSource, parse_definition
from ...common.errors import AddonError, DefinitionError
from ...common.reasons import Code
from ...common.text import sanitize_line
from ...tools.git.branch import Branch
from ...tools.git.commit import Author, create_commit
from ...tools.git.push import PushConflictError, PushRejectedError, PushUnconfirmedError
from ...tools.git.repository import Checkout
from .change import Change, Definitions
from .secrets import redact_change, reject_new_secrets

MAX_ATTEMPTS = 10
"""One of the competing pushes wins each round, so at least this many concurrent edits all succeed."""

Edit: TypeAlias = Callable[[Definitions], Change | None]


@dataclass(frozen=True, slots=True)
class CommitOptions:
    """The options of a commit.

    Attributes:
        path: The definitions directory.
        subject: Replaces the generated subject of the commit message.
        not_secret: The field paths that are exempt from secret detection.
    """

    path: str
    author: Author
    subject: str = ""
    reason: str = ""
    started_by: str = ""
    not_secret: Collection[str] = ()
    check_mode: bool = False


@dataclass(slots=True)
class Outcome:
    """The result of an edit.

    Attributes:
        file: The changed file, or empty if the branch was already up to date.
        commit: The new commit, or empty if there is none, as in check mode.
        diff: The redacted fields before and after the change, or None if the file is removed.
        effect: Completes the sentence "The next sync ...".
        notes: Further lines for the report.
    """

    branch: Branch
    file: str = ""
    subject: str = ""
    commit: str = ""
    diff: tuple[str, str] | None = None
    effect: str = "uses the new definition"
    notes: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def commit_edit(
    branch: Branch, options: CommitOptions, edit: Edit, before_publish: Callable[[Change], None] = lambda _: None
) -> Outcome:
    """Validate, commit and publish an edit. `before_publish` is called in each attempt, but not in check mode.

    Raises:
        PushUnconfirmedError: The branch may or may not have the commit.
        AddonError: The edit failed, and the branch is unchanged.
    """
    for _ in range(MAX_ATTEMPTS):
        try:
            return _attempt(branch, options, edit, before_publish)
        except PushConflictError as error:
            conflict = error
    conflict.hint = f"all {MAX_ATTEMPTS} attempts failed. Run the playbook again"
    raise conflict


def build_commit_message(change: Change, options: CommitOptions) -> str:
    """Build a commit message. It names the changed fields, but not their values."""
    paragraphs = [
        options.subject.strip() or change.subject,
        options.reason.strip(),
        "\n".join(["Changed fields:", *(f"- {sanitize_line(path)}" for path in change.fields)])
        if change.fields
        else "",
        f"Started-by: {sanitize_line(options.started_by)}" if options.started_by else "",
    ]
    return "\n\n".join(filter(None, paragraphs)) + "\n"


def _attempt(branch: Branch, options: CommitOptions, edit: Edit, before_publish: Callable[[Change], None]) -> Outcome:
    head = branch.read_head()
    definitions = Definitions.read(head, options.path, branch.title)
    unpushed = branch.describe_unpushed_commits(head, options.path)
    try:
        change = edit(definitions)
    except AddonError as error:
        if unpushed and error.code is Code.UNKNOWN_ADDON:
            error.hint = unpushed
        raise
    if change is None:
        # A killed run may have pushed the change without updating the checkout.
        warnings = [] if options.check_mode else branch.update_checkout(head.commit)
        return Outcome(branch, warnings=[unpushed] if unpushed else warnings)
    definitions.validate(change)
    reject_new_secrets(change, options.not_secret)
    _check_source_directory(head, change, branch)
    files, message = definitions.list_files(change), build_commit_message(change, options)
    branch.check_writable(files)
    outcome = Outcome(branch, change.entry.path, message.partition("\n")[0], diff=redact_change(change))
    if not options.check_mode:
        outcome.commit = create_commit(head, files, message, options.author)
        before_publish(change)
        _publish(branch, head, outcome.commit, change.entry.path)
        outcome.warnings += branch.update_checkout(outcome.commit)
    return outcome


def _check_source_directory(head: Checkout, change: Change, branch: Branch) -> None:
    """Detect a new `git.path` that is misspelled or not pushed yet."""
    if change.after is None or (change.before is not None and "git.path" not in change.fields):
        return
    source = parse_definition(change.after, change.entry.path).source
    if isinstance(source, GitSource) and not (source.repo or source.revision or head.find_object_id(source.path)):
        message = f"git.path: directory {source.path} does not exist on {branch.title}"
        raise DefinitionError(
            message, subject=change.entry.path, hint="check the path, or commit and push the directory"
        )


def _publish(branch: Branch, parent: Checkout, commit: str, file: str) -> None:
    try:
        branch.publish(parent, commit)
    except PushRejectedError as error:
        use_branch = "if the branch is protected, set addon_branch to push to a branch for a pull request"
        error.hint = "check the rules of the repository" if branch.is_proposal else use_branch
        raise
    except PushUnconfirmedError as error:
        try:
            head = branch.read_head()
        except AddonError:
            error.hint = "the server may have received the commit. Run the playbook again to complete the change"
            raise error from None
        # Compare the file and not the commit, because more commits may have followed.
        if head.find_object_id(file) != parent.find_object_id_at(commit, file):
            raise PushRejectedError(error.message, subject=error.subject, hint=error.hint) from None
