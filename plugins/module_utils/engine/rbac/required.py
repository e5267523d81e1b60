"""List the permissions that a plan needs, and match them against RBAC rules.

A successful dry run proves that the user may apply the object. This module therefore covers only deletions, hooks,
and objects whose dry run was skipped or denied.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from typing import Any

from ...addon.helm_hooks import has_delete_policy, is_job_or_pod
from ...addon.permissions import MissingPermission, PlannedAction
from ...addon.plan import PlanItem
from ...k8s.manifest.objects import Manifest, ObjectKey, get_object_key, split_api_version
from ...k8s.manifest.status import get_job_ttl

WRITE_VERBS = frozenset({"create", "patch", "update", "delete"})

_READ_VERBS = ("get", "list", "watch")

ResourceResolver = Callable[[str, str, str], tuple[str, bool] | None]
"""A function from group, version and kind to the plural name and whether it is namespaced, or None if unknown."""


@dataclass(frozen=True, slots=True, order=True)
class Permission:
    """A verb on a resource.

    Attributes:
        resource: The plural name with an optional subresource, such as `pods/log`.
        namespace: Empty for a cluster-scoped resource.
        name: Empty for all objects.
    """

    group: str
    resource: str
    namespace: str
    verb: str
    name: str = ""


@dataclass(frozen=True, slots=True)
class RequiredPermission:
    """A permission with the action that needs it."""

    permission: Permission
    needed_for: PlannedAction


@dataclass(frozen=True, slots=True)
class ResourceRules:
    """The `resourceRules` of a SelfSubjectRulesReview. If `incomplete` is True, the user may have more permissions."""

    rules: list[dict[str, Any]] = field(default_factory=list)
    incomplete: bool = False

    def allows(self, permission: Permission) -> bool:
        """Return True if a rule grants the permission."""
        return any(_grants(rule, permission) for rule in self.rules)


def list_required_permissions(
    items: Iterable[PlanItem], hooks: Iterable[Manifest], resolve_resource: ResourceResolver
) -> list[RequiredPermission]:
    """List the unproven permissions that are needed to apply the items and run the hooks."""

    def require(key: ObjectKey, version: str, action: str, verbs: tuple[str, ...]) -> Iterator[RequiredPermission]:
        if verbs and (resource := resolve_resource(key.group, version, key.kind)):
            plural, is_namespaced = resource
            for verb in verbs:
                permission = Permission(key.group, plural, key.namespace if is_namespaced else "", verb, key.name)
                yield RequiredPermission(permission, PlannedAction(action, key))

    required: list[RequiredPermission] = []
    for item in items:
        required += require(item.key, item.version, item.action, _list_item_verbs(item))
    for hook in hooks:
        key = get_object_key(hook)
        required += require(key, split_api_version(hook["apiVersion"])[1], "hook", _list_hook_verbs(key, hook))
        if is_job_or_pod(key):
            required += (
                RequiredPermission(Permission("", resource, key.namespace, verb), PlannedAction("hook", key))
                for resource, verb in (*(("pods", verb) for verb in _READ_VERBS), ("pods/log", "get"))
            )
    return required


def group_missing_permissions(required: Iterable[RequiredPermission]) -> list[MissingPermission]:
    """Return one row per resource, namespace and set of verbs, with all actions that need it."""
    verbs_by_action: dict[tuple[str, str, str, PlannedAction], dict[str, None]] = {}
    for entry in required:
        permission = entry.permission
        target = (permission.group, permission.resource, permission.namespace, entry.needed_for)
        verbs_by_action.setdefault(target, {})[permission.verb] = None
    rows: dict[tuple[str, str, str, tuple[str, ...]], list[PlannedAction]] = {}
    for (group, resource, namespace, action), verbs in verbs_by_action.items():
        rows.setdefault((group, resource, namespace, tuple(verbs)), []).append(action)
    return [MissingPermission(row[0], row[1], row[2], list(row[3]), rows[row]) for row in sorted(rows)]


def _grants(rule: dict[str, Any], permission: Permission) -> bool:
    def contains(name: str, *values: str) -> bool:
        return not {"*", *values}.isdisjoint(rule.get(name) or [])

    # In RBAC, `pods` does not include its subresources, and `*/log` matches that subresource of every resource.
    _resource, slash, subresource = permission.resource.partition("/")
    return (
        contains("verbs", permission.verb)
        and contains("apiGroups", permission.group)
        and contains("resources", permission.resource, f"*{slash}{subresource}")
        and permission.name in (rule.get("resourceNames") or [permission.name])
    )


def _list_item_verbs(item: PlanItem) -> tuple[str, ...]:
    match item.blockers.forbidden_action or item.action:
        case "prune":
            return ("get", "delete")
        case "replace":
            return ("get", "delete", "create", "patch")
        case "create" if item.verdict != "verified":
            return ("get", "create", "patch")
        case "update" | "adopt" if item.verdict != "verified":
            return ("get", "patch")
    return ()


def _list_hook_verbs(key: ObjectKey, hook: Manifest) -> tuple[str, ...]:
    is_updated_in_place = not is_job_or_pod(key) and not has_delete_policy(hook, "before-hook-creation")
    verbs = (*_READ_VERBS, "create", "delete")
    return (*verbs, "patch") if is_updated_in_place or get_job_ttl(hook) is not None else verbs
