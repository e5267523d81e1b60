"""Check, before the first write, the permissions that a plan needs and that its dry runs did not prove.

One access review recognizes an administrator. Other users need one rules review per namespace, and one access review
per verb on cluster-scoped resources. The results are cached in the run directory.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import asdict, astuple, dataclass, field, replace
from typing import Any

from ...addon.bundle import Bundle
from ...addon.permissions import PermissionsReport
from ...addon.plan import APPLY_ACTIONS, Plan
from ...k8s.api.client import Client
from ...k8s.api.discovery import Discovery, get_current_user
from ...k8s.api.errors import ApiError
from ...k8s.manifest.crds import is_crd
from ...k8s.manifest.objects import Manifest, as_dict
from ..run.context import AddonContext
from .required import (
    WRITE_VERBS,
    Permission,
    ResourceResolver,
    ResourceRules,
    group_missing_permissions,
    list_required_permissions,
)

_CACHE_FILE = "permissions.json"
_API_VERSION = "authorization.k8s.io/v1"
_ALL_PERMISSIONS = Permission("*", "*", "", "*")


def check_permissions(
    addon: AddonContext, plan: Plan, bundles: Sequence[Bundle], *, refresh: bool
) -> PermissionsReport:
    """Return the permissions that the target identity lacks for the plan.

    `bundles` are the add-on's own bundle, followed by its dependencies' bundles. `refresh` ignores cached results.
    """
    if addon.info.read_only or not plan.pending:
        return PermissionsReport()
    pending = {hook.key for hook in plan.hooks.pending}
    hooks = [hook.manifest for hook in bundles[0].hooks if hook.key in pending]
    manifests = (source.manifest for bundle in bundles for source in bundle.objects)
    required = list_required_permissions(plan.items, hooks, _build_resolver(addon.cluster.discovery, manifests))
    if not required:
        return PermissionsReport()
    stored = None if refresh else addon.directory.read_json(_CACHE_FILE)
    reviewer, report = _AccessReviewer.from_json(addon.cluster.client, stored or {}), PermissionsReport()
    if missing := [entry for entry in required if not reviewer.is_allowed(entry.permission)]:
        writes = {entry.permission for entry in required if entry.permission.verb in WRITE_VERBS}
        # A successful dry run requires write permission.
        can_write = any(item.verdict == "verified" for item in plan.filter_by_action("unchanged", *APPLY_ACTIONS))
        read_only = addon.info.check_mode and not can_write and writes <= {entry.permission for entry in missing}
        account = addon.info.options.impersonate
        user = account or reviewer.get_user() or "the current user"
        report = PermissionsReport(user, group_missing_permissions(missing), read_only, bool(account))
    addon.directory.write_json(_CACHE_FILE, reviewer.to_json())
    return report


def _build_resolver(discovery: Discovery, manifests: Iterable[Manifest]) -> ResourceResolver:
    bundled: dict[tuple[str, str], tuple[str, bool]] = {}
    for crd in filter(is_crd, manifests):
        spec = as_dict(crd.get("spec"))
        names, is_namespaced = as_dict(spec.get("names")), spec.get("scope") == "Namespaced"
        bundled[str(spec.get("group")), str(names.get("kind"))] = (str(names.get("plural")), is_namespaced)

    def resolve(group: str, version: str, kind: str) -> tuple[str, bool] | None:
        resource = discovery.find_or_preferred(group, version, kind)
        return (resource.plural, resource.namespaced) if resource else bundled.get((group, kind))

    return resolve


@dataclass
class _AccessReviewer:
    """The reviews of one client's own permissions. Each review is sent only once."""

    client: Client
    user: str = ""
    rules: dict[str, ResourceRules] = field(default_factory=dict)
    access: dict[Permission, bool] = field(default_factory=dict)

    @classmethod
    def from_json(cls, client: Client, value: dict[str, Any]) -> _AccessReviewer:
        rules = {namespace: ResourceRules(*fields) for namespace, fields in value.get("rules", {}).items()}
        access = {Permission(*fields): allowed for fields, allowed in value.get("access", [])}
        return cls(client, value.get("user", ""), rules, access)

    def to_json(self) -> dict[str, Any]:
        rules = {namespace: astuple(rules) for namespace, rules in self.rules.items()}
        access = [[astuple(permission), allowed] for permission, allowed in self.access.items()]
        return {"user": self.user, "rules": rules, "access": access}

    def get_user(self) -> str:
        self.user = self.user or get_current_user(self.client)
        return self.user

    def is_allowed(self, permission: Permission) -> bool:
        if self._review_access(_ALL_PERMISSIONS):
            return True
        if permission.namespace:
            rules = self._review_rules(permission.namespace)
            if rules.allows(permission) or not rules.incomplete:
                return rules.allows(permission)
        return self._review_access(replace(permission, name="")) or self._review_access(permission)

    def _review_rules(self, namespace: str) -> ResourceRules:
        if namespace not in self.rules:
            status = self._send("SelfSubjectRulesReview", {"namespace": namespace})
            incomplete = not status or bool(status.get("incomplete"))
            self.rules[namespace] = ResourceRules(status.get("resourceRules") or [], incomplete)
        return self.rules[namespace]

    def _review_access(self, permission: Permission) -> bool:
        if permission not in self.access:
            resource, _slash, subresource = permission.resource.partition("/")
            attributes = asdict(permission) | {"resource": resource, "subresource": subresource}
            status = self._send("SelfSubjectAccessReview", {"resourceAttributes": attributes})
            # If reviews are unavailable, assume that the permission is granted. The real request fails if it is not.
            self.access[permission] = bool(status.get("allowed", permission != _ALL_PERMISSIONS))
        return self.access[permission]

    def _send(self, kind: str, spec: dict[str, Any]) -> dict[str, Any]:
        """Return the status of a review, or an empty map if the review is denied or not served."""
        review = {"apiVersion": _API_VERSION, "kind": kind, "spec": spec}
        try:
            return dict(self.client.post(f"/apis/{_API_VERSION}/{kind.lower()}s", review).body["status"])
        except ApiError as error:
            if not error.is_forbidden and not error.is_kind_not_served:
                raise
            return {}
