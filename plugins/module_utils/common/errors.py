"""The one tree of exceptions: everything the core can say went wrong, and what to do about it.

A core function returns or raises one of these; it never prints and never exits. The modules and the
action plugins turn an ``AddonError`` into one failed result, without a traceback.
"""

from __future__ import annotations

import re

from .text import printable


class AddonError(Exception):
    """Something that a person has to know about, in one line.

    :param message: what is wrong, a clause without a final full stop.
    :param addon: name of the add-on it is about, empty when it concerns the whole run.
    :param subject: the file, field or object it is about, such as ``addons/x.yaml`` or ``Deployment web/api``.
    :param hint: what the reader can do about it, a clause without a final full stop.
    :param field: the field of the add-on's definition that is to be corrected, such as ``helm.version``; empty when it
        is none. Who knows the definition's file fills in ``file``.
    """

    def __init__(self, message: str, *, addon: str = "", subject: str = "", hint: str = "", field: str = "") -> None:
        super().__init__(message)
        self.message = message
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
        return printable(f"{text}. {_sentence(self.hint)}{end}" if self.hint else text)

    def about(self, *, addon: str = "", subject: str = "", field: str = "", file: str = "") -> AddonError:
        """The same error with what was not known yet filled in."""
        self.addon = self.addon or addon
        self.subject = self.subject or subject
        self.field = self.field or field
        self.file = self.file or file
        return self


class OptionError(AddonError):
    """An option of a module has a value of another type."""


class RepositoryError(AddonError):
    """The gitops repository, its revision or a path in it can't be read."""


class RevisionError(RepositoryError):
    """The repository has no such revision, or it means two things."""


class CacheError(AddonError):
    """The cache folder can't be used, or another run holds what is in it for too long."""


class DefinitionError(AddonError):
    """A definition file breaks a rule; the message names the field."""


class DocumentError(AddonError):
    """Text that should be YAML or JSON is not, or says something that can't be meant."""


class ObjectError(AddonError):
    """A Kubernetes object in a source has no identity, or a shape that can't be applied."""


class RenderError(AddonError):
    """A source can't be rendered."""


class PlanError(AddonError):
    """A plan can't be made, or may not be carried out as it stands."""


class AdoptionError(AddonError):
    """No definition can be written from what runs."""


class GraphError(AddonError):
    """The object graph has an unknown blocker, a duplicate node or a cycle."""


class RunDirectoryError(AddonError):
    """The run directory is missing, unreadable, or written by another version."""


class BootstrapError(AddonError):
    """The cluster lacks what ``rendimiento.addons.bootstrap`` puts there."""


class LockError(AddonError):
    """Another run holds the add-on's lock, or this run lost it."""


class ReadinessError(AddonError):
    """Objects did not become ready in time, or can't any more."""


class HookError(AddonError):
    """A hook failed, or can't be started or removed."""


class ClusterError(AddonError):
    """The API server can't be used.

    :ivar outcome_unknown: the request may have been carried out although no answer says so.
    """

    outcome_unknown = False


class UnreachableError(ClusterError):
    """No answer from the API server."""


class CredentialError(ClusterError):
    """No usable credentials, or the API server does not accept them (401)."""


def _sentence(text: str) -> str:
    """With a capital, unless it begins with an identifier, which would become another one."""
    first = re.match(r"[a-z]+(-[a-z]+)*(?=[ ,;:]|$)", text)
    return f"{text[0].upper()}{text[1:]}" if first else text
