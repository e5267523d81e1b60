"""Fetch the commit of a git source, and read its directories and files."""

from __future__ import annotations

import posixpath
import re

from ...addon.definition import AddonDefinition, GitSource
from ...common.errors import RenderError, RepositoryError, RevisionError
from ...tools.git.remote import fetch_revision
from ...tools.git.repository import SUBMODULE_MODE, SYMLINK_MODE, Checkout, TreeEntry
from ..run.workspace import RunDirectory, RunInfo
from .base import RenderTools

_FETCH_RESULTS_FILE = "repositories.json"
_LFS_HEADER = "version https://git-lfs.github.com/spec/"
# SOPS adds a message authentication code to every format: YAML, JSON, dotenv, INI and binary.
_SOPS_MAC = re.compile(rb"""\b(?:sops_)?mac["']?\s*[:=]\s*["']?ENC\[AES256_GCM,""")


def resolve_source_checkout(
    directory: RunDirectory, info: RunInfo, definition: AddonDefinition, gitops_checkout: Checkout, tools: RenderTools
) -> Checkout:
    """Return the commit that contains `git.path`.

    Raises:
        RepositoryError: The repository cannot be read, or the revision does not exist.
    """
    source = definition.source
    if not isinstance(source, GitSource) or not (source.repo or source.revision):
        return gitops_checkout
    url, revision = source.repo or info.remote, source.revision or ""
    try:
        if not url:
            return Checkout.open(info.repository, revision)
        return _fetch_once(directory, url, revision, tools, info.options.command_timeout)
    except RepositoryError as error:
        field = "git.revision" if isinstance(error, RevisionError) else "git.repo" if source.repo else ""
        error.with_context(field=field)
        raise


def list_directory_files(checkout: Checkout, path: str) -> list[TreeEntry]:
    """List the files in a directory recursively, sorted by path.

    Raises:
        RepositoryError: The directory does not exist in the commit.
        RenderError: The directory contains a submodule.
    """
    entries = checkout.list_tree(path, recursive=True)
    for entry in entries:
        if entry.mode == SUBMODULE_MODE:
            raise RenderError("git submodules are not supported", subject=entry.path, hint="commit the files directly")
    return entries


def list_source_files(checkout: Checkout, path: str) -> list[TreeEntry]:
    """List the files in `git.path`, and report a missing directory as an error in that field."""
    try:
        return list_directory_files(checkout, path)
    except RepositoryError as error:
        raise RenderError(error.message, subject=path, hint=error.hint, field="git.path") from error


def read_committed_file(checkout: Checkout, path: str, field: str) -> bytes:
    """Read the file that a field of the definition references. `path` is normalized and relative to the root.

    Raises:
        RenderError: The path is not a regular file, or the file is a Git LFS pointer or encrypted.
    """
    try:
        entries = checkout.list_tree(posixpath.dirname(path) or ".", recursive=False)
    except RepositoryError:
        entries = []
    entry = next((entry for entry in entries if entry.path == path and entry.object_type == "blob"), None)
    try:
        if entry is None:
            raise RenderError(f"file not found in commit {checkout.commit[:12]}", hint="correct the path")
        if entry.mode == SYMLINK_MODE:
            raise RenderError("symlinks are not supported", hint="use the path of the target file")
        content = checkout.read_files([entry])[path]
        reject_lfs_pointer(content, path)
        reject_sops_encrypted(content, path)
    except RenderError as error:
        error.with_context(subject=path, field=field)
        raise
    return content


def reject_lfs_pointer(content: bytes | str, path: str) -> None:
    """Raise `RenderError` if the content is a Git LFS pointer."""
    text = content if isinstance(content, str) else content[: len(_LFS_HEADER)].decode("utf-8", "replace")
    if text.startswith(_LFS_HEADER):
        raise RenderError("the file is a Git LFS pointer", subject=path, hint="commit the file without Git LFS")


def reject_sops_encrypted(content: bytes, path: str) -> None:
    """Raise `RenderError` if the content is encrypted with SOPS."""
    if _SOPS_MAC.search(content):
        raise RenderError("files encrypted with SOPS are not supported", subject=path)


def reject_helm_values(definition: AddonDefinition, message: str) -> None:
    """Raise `RenderError` with this message if the definition sets any Helm values."""
    fields = {
        "values": definition.values,
        "valuesFrom": definition.values_from,
        "git.valuesFiles": definition.source.values_files,
    }
    if used := [field for field, value in fields.items() if value]:
        raise RenderError(message, hint="remove the Helm values, or use a chart", field=", ".join(used))


def _fetch_once(directory: RunDirectory, url: str, revision: str, tools: RenderTools, timeout: int) -> Checkout:
    """Fetch a revision and save the outcome, so that all add-ons of the run get the same commit or the same error."""
    key = f"{url} {revision}"
    results = directory.read_json(_FETCH_RESULTS_FILE) or {}
    previous = results.get(key) or {}
    if "error" in previous:
        raise (RevisionError if previous["is_revision_error"] else RepositoryError)(**previous["error"])
    try:
        checkout = fetch_revision(url, previous.get("commit", revision), tools.cache, timeout, tools.on_progress)
    except RepositoryError as error:
        details = {"message": error.message, "subject": error.subject, "hint": error.hint}
        failure = {"error": details, "is_revision_error": isinstance(error, RevisionError)}
        directory.write_json(_FETCH_RESULTS_FILE, {**results, key: failure})
        raise
    directory.write_json(_FETCH_RESULTS_FILE, {**results, key: {"commit": checkout.commit}})
    return checkout
