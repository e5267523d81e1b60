"""The RBAC permissions that a sync needs but does not have."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from ..common.text import format_list, format_table
from ..k8s.manifest.objects import ObjectKey

_MAX_IN_MESSAGE = 3
_MAX_ROWS = 30
_MAX_ACTIONS = 2
_HEADER = ("verbs", "resource", "namespace", "needed to")


@dataclass(frozen=True, slots=True, order=True)
class PlannedAction:
    """An action that requires a permission. `action` is a plan action or `hook`."""

    action: str
    key: ObjectKey

    def __str__(self) -> str:
        verbs = {"hook": "run hook", "blocked": "apply"}
        return f"{verbs.get(self.action, self.action)} {self.key}"


@dataclass(frozen=True, slots=True)
class MissingPermission:
    """The denied verbs on one resource. `namespace` is empty for cluster-scoped resources."""

    group: str
    resource: str
    namespace: str
    verbs: list[str]
    needed_for: list[PlannedAction]

    @property
    def qualified_resource(self) -> str:
        """The resource with its group and subresource, such as `deployments.apps` or `pods/log`."""
        resource, slash, subresource = self.resource.partition("/")
        return f"{resource}{'.' if self.group else ''}{self.group}{slash}{subresource}"

    @property
    def message(self) -> str:
        """A short list of the actions that need the permission."""
        return format_list([str(action) for action in self.needed_for], _MAX_ACTIONS)

    def __str__(self) -> str:
        scope = f" in namespace {self.namespace}" if self.namespace else ""
        return f"{', '.join(self.verbs)} {self.qualified_resource}{scope} (to {self.message})"


@dataclass(frozen=True, slots=True)
class PermissionsReport:
    """The permissions that a user or service account is missing.

    Attributes:
        read_only: True in a preview by a user who has none of the required write permissions.
        impersonated: True if `user` is the service account in `addon_impersonate`.
    """

    user: str = ""
    missing: list[MissingPermission] = field(default_factory=list)
    read_only: bool = False
    impersonated: bool = False

    @property
    def is_error(self) -> bool:
        """True if a sync would fail. Missing permissions are expected in a read-only preview."""
        return bool(self.missing) and not self.read_only

    def format_message(self) -> str:
        """Describe the first few missing permissions and the fix. Return an empty string if none are missing."""
        if not self.missing:
            return ""
        limit = 1 if self.read_only else _MAX_IN_MESSAGE
        listed = "; ".join(map(str, self.missing[:limit]))
        more = f"; and {len(self.missing) - limit} more" if len(self.missing) > limit else ""
        problem = (
            "has read-only access, but a sync needs these permissions" if self.read_only else "is missing permissions"
        )
        fix = (
            " to that service account"
            if self.impersonated
            else ", or set addon_impersonate to a service account that has them"
        )
        return f"{self.user} {problem}: {listed}{more}. Grant them{fix}"

    def format_rows(self) -> list[tuple[str, str, str, str]]:
        """Return the verbs, resource, namespace and actions of up to 30 missing permissions."""
        return [
            (", ".join(missing.verbs), missing.qualified_resource, missing.namespace or "-", missing.message)
            for missing in self.missing[:_MAX_ROWS]
        ]

    def format_table(self) -> list[str]:
        """Format the rows as a table with a header. Return no lines if no permissions are missing."""
        more = [f"… {len(self.missing) - _MAX_ROWS} more"] if len(self.missing) > _MAX_ROWS else []
        return [*format_table([_HEADER, *self.format_rows()]), *more] if self.missing else []

    def only_needed(self, actions: Mapping[ObjectKey, str]) -> PermissionsReport:
        """Return a copy with only the permissions that hooks or the planned `actions` need."""
        missing = [
            replace(permission, needed_for=needed)
            for permission in self.missing
            if (needed := [use for use in permission.needed_for if use.action in ("hook", actions.get(use.key))])
        ]
        return replace(self, missing=missing)
