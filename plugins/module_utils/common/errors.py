"""The exception hierarchy.

Core functions raise these errors and never print or exit. The entry points turn an `AddonError` into a failed task
without a traceback.
"""

from __future__ import annotations

import re
from typing import Self

from .reasons import Code, Reason
from .text import sanitize_line


class AddonError(Exception):
    """An error for the user, printed as `add-on NAME: file: field: subject: message. Hint.`.

    Attributes:
        code: The reason code. Each subclass has a default.
        message: The problem, without a final period.
        addon: The name of the add-on, or empty if the error concerns the whole run.
        subject: The file or object, such as `addons/web.yaml` or `Deployment web/api`.
        hint: The suggested fix, in the imperative and without a final period.
        field: The field of the add-on definition to fix, such as `helm.version`.
        file: The definition file that contains `field`.
    """

    code = Code.UNEXPECTED_ERROR

    def __init__(
        self,
        message: str | Reason,
        *,
        addon: str = "",
        subject: str = "",
        hint: str = "",
        field: str = "",
        code: Code | None = None,
    ) -> None:
        super().__init__(message)
        self.code = code or (message.code if isinstance(message, Reason) else self.code)
        self.message = str(message)
        self.addon = addon
        self.subject = subject
        self.hint = hint
        self.field = field
        self.file = ""

    def __str__(self) -> str:
        parts = [f"add-on {self.addon}"] if self.addon else []
        parts += filter(None, [self.file, self.field, self.subject])
        text = ": ".join([*parts, self.message])
        end = "" if self.hint.endswith("?") else "."
        return sanitize_line(f"{text}. {_capitalize(self.hint)}{end}" if self.hint else text)

    def with_context(self, *, addon: str = "", subject: str = "", field: str = "", file: str = "") -> Self:
        """Fill in the attributes that are still empty, and return the error."""
        self.addon = self.addon or addon
        self.subject = self.subject or subject
        self.field = self.field or field
        self.file = self.file or file
        return self


class OptionError(AddonError):
    """A module option is invalid."""

    code = Code.INVALID_OPTION


class RepositoryError(AddonError):
    """A git repository, revision or path cannot be read."""

    code = Code.REPOSITORY_ERROR


class RevisionError(RepositoryError):
    """A git revision does not exist or is ambiguous."""


class CacheError(AddonError):
    """The cache directory is unusable or locked by another run."""

    code = Code.CACHE_ERROR


class DefinitionError(AddonError):
    """An add-on definition is invalid."""

    code = Code.INVALID_DEFINITION


class CatalogError(AddonError):
    """A catalog directory cannot be read, or contains an invalid entry."""

    code = Code.INVALID_CATALOG


class DocumentError(AddonError):
    """A YAML or JSON document is invalid."""

    code = Code.INVALID_YAML


class ObjectError(AddonError):
    """A Kubernetes object in a source is malformed."""

    code = Code.INVALID_OBJECT


class RenderError(AddonError):
    """A source cannot be rendered."""

    code = Code.RENDER_FAILED


class PlanError(AddonError):
    """A plan cannot be built or applied."""

    code = Code.PLAN_FAILED


class AdoptionError(AddonError):
    """A definition cannot be generated from the live objects."""

    code = Code.ADOPTION_FAILED


class GraphError(AddonError):
    """The object graph has an unknown dependency, a duplicate node or a cycle."""

    code = Code.INVALID_OBJECT


class RunDirectoryError(AddonError):
    """The run directory is missing, unreadable or from another version of the collection."""

    code = Code.RUN_DIRECTORY_ERROR


class BootstrapError(AddonError):
    """An object that the bootstrap playbook creates is missing."""

    code = Code.NOT_BOOTSTRAPPED


class LockError(AddonError):
    """Another run holds the add-on's lock, or this run lost the lock."""

    code = Code.LOCKED


class ReadinessError(AddonError):
    """Objects failed or did not become ready in time."""

    code = Code.NOT_READY


class HookError(AddonError):
    """A hook failed, or cannot be started or deleted."""

    code = Code.HOOK_FAILED


class ClusterError(AddonError):
    """A request to the API server failed.

    Attributes:
        outcome_unknown: True if the API server may have processed the request.
    """

    code = Code.CLUSTER_ERROR
    outcome_unknown = False


class UnreachableError(ClusterError):
    """The API server does not respond."""

    code = Code.CLUSTER_UNREACHABLE


class CredentialError(ClusterError):
    """The credentials are missing or unusable, or the API server rejects them (401)."""

    code = Code.INVALID_CREDENTIALS


def _capitalize(text: str) -> str:
    """Capitalize the first word unless it is an identifier."""
    is_word = re.match(r"[a-z]+(-[a-z]+)*(?=[ ,;:]|$)", text)
    return f"{text[0].upper()}{text[1:]}" if is_word else text
