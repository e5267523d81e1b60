"""Classify and format API server errors.

Errors are also matched by message, because `reason` is often empty and the status code is ambiguous. For example, an
invalid manifest can cause a 500. All patterns were observed on Kubernetes 1.37 or come from the validation code of
Kubernetes 1.37 or earlier.
"""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any

from ...common.errors import ClusterError
from ...common.text import truncate
from ..manifest.objects import as_dict

STORED_VERSIONS_FIELD = "status.storedVersions"
"""The field that fails validation when a CRD drops a version in which objects may still be stored."""

RBAC_DENIAL_PATTERN = re.compile(
    r'User "(?P<user>[^"]*)" cannot (?P<verb>\S+) (?:resource "(?P<resource>[^"]*)"|path "(?P<path>[^"]*)")'
    r'(?: in API group "(?P<group>[^"]*)")?(?: in the namespace "(?P<namespace>[^"]*)"| at the cluster scope)?'
)

_MAX_MESSAGE_LENGTH = 600

_IMMUTABLE_REASONS = frozenset({"", "FieldValueInvalid", "FieldValueForbidden"})
_IMMUTABLE = re.compile(
    r"\bimmutable\b|\b(?:may |can ?)not (?:be )?(?:changed?|modified)\b|\bupdates to .* (?:is|are) forbidden"
    # The containers of a Pod are fixed.
    r"|\bmay not add or remove containers\b"
    # A PVC cannot shrink.
    r"|\bcan ?not be less than (?:status\.capacity|previous value)"
    # The default message of a CEL transition rule in a CRD.
    r"|\bself == oldSelf$",
    re.DOTALL,
)
_INVALID_MANIFEST = ("failed to create typed patch object", "failed to convert new object")
_TOO_LARGE = ("etcdserver: request is too large", "ResourceExhausted")
_STORAGE_BUSY = ("etcdserver: leader changed", "etcdserver: no leader", "etcdserver: request timed out")
_WEBHOOK_NAME = re.compile(r'failed calling webhook "([^"]*)"')
_WEBHOOK_UNAVAILABLE = ("failed calling webhook", "conversion webhook for")
_PVC_NOT_RESIZABLE = "only dynamically provisioned pvc can be resized"
_CONFLICT = re.compile(r'^conflict with "(.+?)"(?: with subresource "(.+?)")?(?: using (\S+))?')
# A map, list or struct in JSON (possibly quoted) or Go syntax. The match extends to the last possible closing bracket,
# because brackets inside string values cannot be distinguished from structural ones.
_STRUCTURE = re.compile(
    r"""(?:\{\\*"|\[\\*\{|(?<=value:\ )\[|map\[[^\]\s:]{0,99}:|map\[\w*\][^{]{0,20}\{|\[\][\w.]{1,99}\{
        |(?<!\w)&?\w+\.\w+\{)
        (?:.*[}\]](?=\\*"?(?:[\s:,;]|\.?$))|.*)""",
    re.DOTALL | re.VERBOSE,
)
_REMOVED_VERSION = re.compile(r"request to convert CR to an invalid group/version: (\S+)")
_TYPED_SCALAR = re.compile(r"&value\.valueUnstructured\{Value:([^{}\[\]]*)\}")


@dataclass(frozen=True, slots=True)
class StatusCause:
    """An entry in `details.causes` of a `Status`. Any attribute can be empty."""

    reason: str
    message: str
    field: str


@dataclass(frozen=True, slots=True)
class FieldConflict:
    """A field that another field manager owns.

    Attributes:
        field: The field path, for display only. The API server does not escape dots in keys.
        version: The API version that the manager used. It is empty if the manager uses server-side apply.
    """

    manager: str
    field: str
    subresource: str
    version: str


class ApiError(ClusterError):
    """A response with status 400 or higher. The caller must redact secrets from the message.

    Attributes:
        reason: The `reason` of the `Status`, such as `Conflict`. It is often empty.
        details: The `details` of the `Status` (name, kind, group, uid), if any.
        is_status: True if the body is a `Status`. The response for an unknown path is plain text.
    """

    def __init__(
        self, status: int, body: Any, *, method: str = "", path: str = "", retry_after: float | None = None
    ) -> None:
        self.status = status
        self.method = method
        self.path = path
        self.retry_after = retry_after
        content = as_dict(body)
        self.is_status = content.get("kind") == "Status"
        self.reason: str = content.get("reason") or ""
        self.details: dict[str, Any] = content.get("details") or {}
        self.causes = [
            StatusCause(cause.get("reason") or "", cause.get("message") or "", cause.get("field") or "")
            for cause in self.details.get("causes") or []
        ]
        self.server_message: str = content.get("message") or (body if isinstance(body, str) else "")
        self.outcome_unknown = status >= 500 and self.is_retryable and not self.is_rejected_before_processing
        super().__init__(self._format_message(), hint=self._get_hint())

    @property
    def is_not_found(self) -> bool:
        """True if the object does not exist. False if the 404 is caused by a missing kind or namespace."""
        return self.status == 404 and not self.is_kind_not_served and not self.missing_namespace

    @property
    def missing_namespace(self) -> str:
        """The name of the object's namespace if that namespace does not exist, or an empty string."""
        name: str = self.details.get("name") or ""
        is_namespace = self.details.get("kind") == "namespaces" and not self.details.get("group")
        is_request_target = self.path.partition("?")[0].endswith(f"/api/v1/namespaces/{name}")
        return name if self.status == 404 and is_namespace and not is_request_target else ""

    @property
    def is_kind_not_served(self) -> bool:
        """True if the group, version or kind is unknown. Such a 404 is plain text or does not name an object."""
        return self.status == 404 and not (self.is_status and self.details.get("name"))

    @property
    def is_already_exists(self) -> bool:
        """True if an object with the same name already exists."""
        return self.status == 409 and self.reason == "AlreadyExists"

    @property
    def field_conflicts(self) -> list[FieldConflict]:
        """The field ownership conflicts that made a server-side apply fail."""
        return [
            FieldConflict(match[1], cause.field, match[2] or "", match[3] or "")
            for cause in self.causes
            if cause.reason == "FieldManagerConflict" and (match := _CONFLICT.match(cause.message))
        ]

    @property
    def is_precondition_failed(self) -> bool:
        """True if the UID or resourceVersion in the request does not match the live object."""
        if self.status == 409:
            return not (self.is_already_exists or self.field_conflicts or self.is_quota_conflict)
        return self.status == 422 and any(cause.field == "metadata.uid" for cause in self.causes)

    @property
    def immutable_fields(self) -> list[str]:
        """The fields that cannot be changed without recreating the object. See also `validation_causes`."""
        if self.status == 403 and self._mentions(_PVC_NOT_RESIZABLE):
            return ["spec.resources.requests.storage"]
        if self.status != 422 or self.is_precondition_failed:
            return []
        causes = filter(_is_immutable, self.causes)
        return list(dict.fromkeys("spec.versions" if _is_stored_version(cause) else cause.field for cause in causes))

    @property
    def validation_causes(self) -> list[StatusCause]:
        """The causes that are not about immutable fields."""
        return [cause for cause in self.causes if not _is_immutable(cause)]

    @property
    def missing_stored_versions(self) -> list[str]:
        """The versions that the new CRD drops although objects may still be stored in them."""
        causes = filter(_is_stored_version, self.causes)
        return [match[1] for cause in causes if (match := re.match(r'Invalid value: "([^"]*)"', cause.message))]

    @property
    def is_forbidden(self) -> bool:
        """True if a permission is missing. This excludes a 403 from a quota, admission or a terminating namespace."""
        return self.status == 403 and (not self.is_status or bool(RBAC_DENIAL_PATTERN.search(self.server_message)))

    @property
    def is_admission_denied(self) -> bool:
        """True if an admission webhook or a ValidatingAdmissionPolicy denied the request."""
        return self.status >= 400 and self._mentions("denied the request", "denied request:")

    @property
    def is_namespace_terminating(self) -> bool:
        """True if the object's namespace is being deleted."""
        return self.status == 403 and any(cause.reason == "NamespaceTerminating" for cause in self.causes)

    @property
    def is_too_large(self) -> bool:
        """True if the object exceeds the size limit of the API server or etcd."""
        return self.status == 413 or (self.status == 500 and self._mentions(*_TOO_LARGE))

    @property
    def is_invalid_manifest(self) -> bool:
        """True if the API server can never accept the manifest as written."""
        if self.is_too_large or self.status == 400 or (self.status == 500 and self._mentions(*_INVALID_MANIFEST)):
            return True
        only_immutable = self.immutable_fields and not self.validation_causes
        return self.status == 422 and not (self.is_precondition_failed or self.is_admission_denied or only_immutable)

    @property
    def removed_api_version(self) -> str:
        """An API version in the object's `managedFields` that the CRD no longer defines, or an empty string.

        Every server-side apply fails until that entry is fixed. Other writes still succeed.
        """
        match = _REMOVED_VERSION.search(self.server_message) if self.status == 500 else None
        return match[1] if match else ""

    @property
    def is_webhook_unavailable(self) -> bool:
        """True if the API server could not call an admission or conversion webhook."""
        return self.status == 500 and self._mentions(*_WEBHOOK_UNAVAILABLE)

    @property
    def webhook_name(self) -> str:
        """The name of the unavailable admission webhook, or an empty string."""
        match = _WEBHOOK_NAME.search(self.server_message) if self.is_webhook_unavailable else None
        return match[1] if match else ""

    @property
    def is_quota_conflict(self) -> bool:
        """True if the request conflicted with a concurrent request while updating ResourceQuota usage."""
        is_quota_update = self.details.get("kind") == "resourcequotas" and "/resourcequotas/" not in self.path
        return self.status == 409 and self.reason == "Conflict" and is_quota_update

    @property
    def is_retryable(self) -> bool:
        """True if the same request may succeed later."""
        if self.status in (429, 502, 503, 504) or self.is_webhook_unavailable or self.is_quota_conflict:
            return True
        return self.status == 500 and not (self.is_invalid_manifest or self.removed_api_version)

    @property
    def is_permanent(self) -> bool:
        """True if the API server rejected the request, as opposed to failing to process it."""
        return not self.is_retryable and (self.status < 500 or self.is_invalid_manifest)

    @property
    def is_aggregated_api_unavailable(self) -> bool:
        """True if the extension server behind an aggregated API is unavailable."""
        return self.status == 503 and self.server_message.strip() == "service unavailable"

    @property
    def is_backend_unavailable(self) -> bool:
        """True if a webhook, an aggregated API or the storage for a kind is unavailable."""
        initializing = self._mentions("storage is (re)initializing")
        return self.is_webhook_unavailable or self.is_aggregated_api_unavailable or initializing

    @property
    def is_unknown_internal_error(self) -> bool:
        """True for a retryable 500 that is not caused by a timeout, a busy etcd or a webhook."""
        busy = self.reason in ("ServerTimeout", "Timeout") or self._mentions(*_STORAGE_BUSY)
        return self.status == 500 and self.is_retryable and not (busy or self.is_webhook_unavailable)

    @property
    def is_rejected_before_processing(self) -> bool:
        """True if the request had no effect, so even a create request is safe to retry."""
        rejected = self.status == 429 or self.is_webhook_unavailable or self.is_quota_conflict
        return rejected or (self.is_retryable and self.retry_after is not None)

    def _format_message(self) -> str:
        path = self.path.partition("?")[0]
        if self.is_kind_not_served:
            message = f"the API server does not serve {path}"
        elif self.is_aggregated_api_unavailable:
            message = f"the aggregated API for {path} is unavailable"
        elif conflicts := self.field_conflicts:
            fields = ", ".join(f"{conflict.field} is owned by {conflict.manager}" for conflict in conflicts)
            message = f"field ownership conflict: {fields}"
        elif denial := RBAC_DENIAL_PATTERN.search(self.server_message) if self.is_forbidden else None:
            resource = denial["path"] or ".".join(filter(None, (denial["resource"], denial["group"])))
            scope = f" in namespace {denial['namespace']}" if denial["namespace"] else ""
            message = f'user "{denial["user"]}" cannot {denial["verb"]} {resource}{scope}'
        elif self.status == 422 and any(cause.field for cause in self.causes):
            message = ", ".join(map(_format_cause, self.causes))
        else:
            fallback = f"the API server returned {self.status} for {self.method} {path}"
            message = _elide_structures(self.server_message) or fallback
        return truncate(" ".join(message.split()).rstrip("."), _MAX_MESSAGE_LENGTH)

    def _get_hint(self) -> str:
        if self.is_forbidden:
            return "grant the permission, or run as a user who has it"
        if self.is_namespace_terminating:
            return "wait until the namespace is deleted, or check which finalizers block its deletion"
        if self.is_webhook_unavailable:
            return "check that the webhook's pods are running"
        if self.is_too_large:
            return "split the object to fit the etcd limit of about 1.5 MB"
        return ""

    def _mentions(self, *phrases: str) -> bool:
        return any(phrase in self.server_message for phrase in phrases)


def is_immutable_field_cause(reason: str, field: str, message: str) -> bool:
    """Return True if a `Status` cause reports a change to an immutable field.

    Causes without a field come from admission control and never match. The rejected value is excluded from matching,
    because it may contain the word "immutable".
    """
    if not field or reason not in _IMMUTABLE_REASONS:
        return False
    return field.startswith(STORED_VERSIONS_FIELD) or bool(_IMMUTABLE.search(_strip_value(message)))


def _is_immutable(cause: StatusCause) -> bool:
    return is_immutable_field_cause(cause.reason, cause.field, cause.message)


def _is_stored_version(cause: StatusCause) -> bool:
    return cause.field.startswith(STORED_VERSIONS_FIELD)


def _strip_value(message: str) -> str:
    """Return the explanation after the rejected value. The value is JSON, or a Go struct on older API servers."""
    _, separator, rest = message.partition("Invalid value: ")
    if not separator:
        return message
    try:
        _value, end = json.JSONDecoder().raw_decode(rest)
    except ValueError:
        return rest.rpartition("}: " if "}: " in rest else ": ")[2]
    return rest[end:].removeprefix(": ")


def _format_cause(cause: StatusCause) -> str:
    message = _elide_structures(cause.message.partition("\n@@ ")[0])
    message = re.sub(r'^Invalid value: "?\{…\}"?: ', "", message)
    # The API server uses "[]" for the whole object.
    return message if cause.field in ("", "[]") else f"{cause.field}: {message}"


def _elide_structures(message: str) -> str:
    """Replace the maps and lists in a message with a placeholder, because their values may be secret.

    API server errors contain a rejected pod template in full, including `env`. An error for a merge patch with an
    unknown field contains the whole patch, even for a Secret.
    """
    return _STRUCTURE.sub("{…}", _TYPED_SCALAR.sub(r"\1", message))
