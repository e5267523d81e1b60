"""Folders and files of a commit as sources: what is in them, and what no source can be made of."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable
from functools import partial

from ...addon.definition import Definition, GitSource
from ...common.cache import CacheFolder
from ...common.errors import RenderError, RepositoryError, RevisionError
from ...common.executable import Program
from ...tools.git.remote import fetch
from ...tools.git.repository import SUBMODULE, SYMBOLIC_LINK, Checkout, TreeEntry
from ..run.context import Session
from .base import Tools

_LFS_HEADER = "version https://git-lfs.github.com/spec/"
_SOPS_CODE = re.compile(rb"""\b(?:sops_)?mac["']?\s*[:=]\s*["']?ENC\[AES256_GCM,""")
"""The code by which SOPS tells that nothing was changed: in YAML, JSON, settings, and in what it takes for binary."""


def folder_entries(checkout: Checkout, path: str) -> list[TreeEntry]:
    """Every file below a folder, sorted by path.

    :raises RepositoryError: there is no such folder in the commit.
    :raises RenderError: a submodule is in it.
    """
    entries = checkout.entries(path, recursive=True)
    for entry in entries:
        if entry.mode == SUBMODULE:
            raise RenderError("is a git submodule, which is not fetched", subject=entry.path, hint="copy its files")
    return entries


def source_entries(checkout: Checkout, path: str) -> list[TreeEntry]:
    """The same of ``git.path``.

    :raises RenderError: there is no such folder in the commit, or a submodule is in it.
    """
    try:
        return folder_entries(checkout, path)
    except RepositoryError as error:
        raise RenderError(error.message, subject=path, hint=error.hint, field="git.path") from error


def committed_file(checkout: Checkout, path: str, field: str) -> bytes:
    """The content of a file of the commit, by its normalised path from the root of the repository.

    :param field: the definition's field that names it.
    :raises RenderError: it is missing, something else than a file, a Git LFS pointer, or encrypted.
    """
    try:
        entries = checkout.entries(posixpath.dirname(path) or ".", recursive=False)
    except RepositoryError:
        entries = []
    found = [entry for entry in entries if entry.path == path]
    if not found or found[0].kind != "blob" or found[0].mode == SYMBOLIC_LINK:
        what = "is a symbolic link" if found and found[0].mode == SYMBOLIC_LINK else "is no file"
        message = f"{what} of commit {checkout.commit[:12]}"
        raise RenderError(message, subject=path, hint="correct the path", field=field)
    content = checkout.read(found)[path]
    try:
        refuse_lfs_pointer(content, path)
        refuse_encrypted(content, path)
    except RenderError as error:
        error.about(field=field)
        raise
    return content


def refuse_lfs_pointer(content: bytes | str, path: str) -> None:
    """:raises RenderError: when git has a pointer in the place of the file."""
    text = content if isinstance(content, str) else content[: len(_LFS_HEADER)].decode("utf-8", "replace")
    if text.startswith(_LFS_HEADER):
        raise RenderError("is a Git LFS pointer, not the file", subject=path, hint="commit the file itself")


def refuse_encrypted(content: bytes, path: str) -> None:
    """:raises RenderError: when the file was encrypted with SOPS and is not decrypted by anything before it is used."""
    if _SOPS_CODE.search(content):
        raise RenderError("is encrypted with sops", subject=path, hint="it can't be used as it is")


def refuse_values(definition: Definition, reason: str) -> None:
    """:raises RenderError: when values are given to a source that has no use for them."""
    fields = {
        "values": definition.values,
        "valuesFrom": definition.values_from,
        "git.valuesFiles": definition.source.values_files,
    }
    if given := [field for field, value in fields.items() if value]:
        raise RenderError(reason, hint="remove them, or use a chart", field=", ".join(given))


# What a run gives its renders: programs, cache, a place for temporary files, and the checkout that a source is in.


_ASKED = "repositories.json"


def tools_of(session: Session, started: list[str], progress: Callable[[str], None]) -> Tools:
    """:param started: gets the calls of programs, such as ``helm template``."""
    options = session.info.options
    return Tools(
        cache=CacheFolder.open(options.cache),
        helm=partial(Program.find, "helm", options.helm, options.program_seconds, started.append),
        kustomize=partial(Program.find, "kustomize", options.kustomize, options.program_seconds, started.append),
        allow=frozenset(options.kustomize_allow),
        work=session.directory.folder("work"),
        too_slow=session.too_slow,
        progress=progress,
        connect=session.connection,
    )


def source_checkout(session: Session, definition: Definition, gitops: Checkout, tools: Tools) -> Checkout:
    """The repository that ``git.path`` is in, at its commit: the same one for all add-ons of a run that name it.

    What a branch is at is asked once; so is a repository that can't be reached.
    :raises RepositoryError: it can't be reached, or has no such revision; names the field of the definition.
    """
    source = definition.source
    if not isinstance(source, GitSource) or not (source.repo or source.revision):
        return gitops
    try:
        return _checkout(session, source, tools)
    except RepositoryError as error:
        error.about(field="git.revision" if isinstance(error, RevisionError) else "git.repo" if source.repo else "")
        raise


def _checkout(session: Session, source: GitSource, tools: Tools) -> Checkout:
    repo, revision = source.repo or session.info.remote, source.revision or ""
    if not repo:
        return Checkout.open(session.info.repository, revision)
    name, seconds = f"{repo} {revision}", session.info.options.program_seconds
    asked = session.directory.read_json(_ASKED) or {}
    known = asked.get(name) or {}
    if "error" in known:
        message, subject, hint = known["error"]
        raise (RevisionError if known["revision"] else RepositoryError)(message, subject=subject, hint=hint)
    try:
        checkout = fetch(repo, known.get("commit", revision), tools.cache, seconds, tools.progress)
    except RepositoryError as error:
        # Which field that is depends on the definition.
        told, of_revision = [error.message, error.subject, error.hint], isinstance(error, RevisionError)
        session.directory.write_json(_ASKED, {**asked, name: {"error": told, "revision": of_revision}})
        raise
    session.directory.write_json(_ASKED, {**asked, name: {"commit": checkout.commit}})
    return checkout
