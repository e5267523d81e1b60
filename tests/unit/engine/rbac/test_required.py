"""Tests for the RBAC permissions that a plan needs, and for the report of missing ones."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.permissions import (
    MissingPermission,
    PermissionsReport,
    PlannedAction,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Blockers, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.rbac.required import (
    Permission,
    ResourceRules,
    group_missing_permissions,
    list_required_permissions,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

KEY = ObjectKey("", "ConfigMap", "web", "a")
KINDS = {
    ("", "v1", "ConfigMap"): ("configmaps", True),
    ("batch", "v1", "Job"): ("jobs", True),
    ("", "v1", "Namespace"): ("namespaces", False),
}


def resolve(group: str, version: str, kind: str) -> tuple[str, bool] | None:
    return KINDS.get((group, version, kind))


def rule(groups: str, resources: str, verbs: str, names: str = "") -> dict[str, Any]:
    fields = {"apiGroups": groups.split("|"), "resources": resources.split(), "verbs": verbs.split()}
    return fields | ({"resourceNames": names.split()} if names else {})


@pytest.mark.parametrize(
    ("item", "verbs"),
    [
        (PlanItem(KEY, "v1", "prune", "verified"), "get delete"),
        (PlanItem(KEY, "v1", "replace", "verified"), "get delete create patch"),
        (PlanItem(KEY, "v1", "create", "simulated"), "get create patch"),
        (PlanItem(KEY, "v1", "update", "simulated"), "get patch"),
        (PlanItem(KEY, "v1", "adopt", "simulated"), "get patch"),
        (PlanItem(KEY, "v1", "blocked", "unknown", blockers=Blockers(forbidden_action="create")), "get create patch"),
        (PlanItem(KEY, "v1", "blocked", "unknown", blockers=Blockers(forbidden_action="update")), "get patch"),
        (
            PlanItem(KEY, "v1", "blocked", "unknown", blockers=Blockers(forbidden_action="replace")),
            "get delete create patch",
        ),
        # The dry run already proved these permissions. Blocked, kept and unchanged objects need none.
        (PlanItem(KEY, "v1", "create", "verified"), ""),
        (PlanItem(KEY, "v1", "update", "verified"), ""),
        (PlanItem(KEY, "v1", "adopt", "verified"), ""),
        (PlanItem(KEY, "v1", "blocked", "unknown"), ""),
        (PlanItem(KEY, "v1", "blocked", "verified"), ""),
        (PlanItem(KEY, "v1", "keep", "verified"), ""),
        (PlanItem(KEY, "v1", "unchanged", "verified"), ""),
        # Permissions cannot be checked for an unknown kind.
        (PlanItem(ObjectKey("x.io", "Thing", "web", "a"), "v1", "prune", "verified"), ""),
    ],
)
def test_required_verbs_depend_on_action_and_verdict(item: PlanItem, verbs: str) -> None:
    required = list_required_permissions([item], [], resolve)
    assert [entry.permission for entry in required] == [
        Permission("", "configmaps", "web", verb, "a") for verb in verbs.split()
    ]
    assert {entry.needed_for for entry in required} <= {PlannedAction(item.action, item.key)}


def test_hook_requires_job_pod_and_log_permissions() -> None:
    hook = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "migrate", "namespace": "web"}}
    permissions = [entry.permission for entry in list_required_permissions([], [hook], resolve)]
    job = [Permission("batch", "jobs", "web", verb, "migrate") for verb in ("get", "list", "watch", "create", "delete")]
    pods = [Permission("", "pods", "web", verb) for verb in ("get", "list", "watch")]
    assert permissions == [*job, *pods, Permission("", "pods/log", "web", "get")]


def test_cluster_scoped_permission_has_no_namespace() -> None:
    item = PlanItem(ObjectKey("", "Namespace", "", "web"), "v1", "create", "simulated")
    assert {entry.permission.namespace for entry in list_required_permissions([item], [], resolve)} == {""}


@pytest.mark.parametrize(
    ("rules", "resource", "verb", "granted"),
    [
        ([rule("", "configmaps", "delete")], "configmaps", "delete", True),
        ([rule("*", "*", "*")], "configmaps", "delete", True),
        ([rule("*", "*", "*")], "pods/log", "get", True),
        ([rule("", "*", "delete")], "configmaps", "delete", True),
        ([rule("apps|", "configmaps secrets", "get delete")], "configmaps", "delete", True),
        ([rule("", "configmaps", "get"), rule("", "configmaps", "delete")], "configmaps", "delete", True),
        ([rule("", "configmaps", "delete", "b a")], "configmaps", "delete", True),
        ([rule("", "configmaps", "delete", "b")], "configmaps", "delete", False),
        ([rule("", "configmaps", "get")], "configmaps", "delete", False),
        ([rule("apps", "configmaps", "delete")], "configmaps", "delete", False),
        ([rule("", "secrets", "delete")], "configmaps", "delete", False),
        ([rule("", "pods", "get")], "pods/log", "get", False),
        ([rule("", "pods/log", "get")], "pods/log", "get", True),
        ([rule("", "*/log", "get")], "pods/log", "get", True),
        ([rule("", "*/log", "get")], "pods/exec", "get", False),
        ([rule("", "pods/log", "get")], "pods", "get", False),
        ([{"verbs": ["get"], "apiGroups": None, "resources": None}], "pods", "get", False),
        ([], "configmaps", "delete", False),
    ],
)
def test_rbac_rules_grant_matching_permissions(
    rules: list[dict[str, Any]], resource: str, verb: str, granted: bool
) -> None:
    assert ResourceRules(rules).allows(Permission("", resource, "web", verb, "a")) == granted


def report(
    count: int = 1, *, read_only: bool = False, user: str = "jane", impersonated: bool = False
) -> PermissionsReport:
    items = [
        PlanItem(ObjectKey("batch", "Job", f"web{number}", "a"), "v1", "prune", "verified") for number in range(count)
    ]
    return PermissionsReport(
        user, group_missing_permissions(list_required_permissions(items, [], resolve)), read_only, impersonated
    )


def test_missing_permissions_are_grouped_by_kind_namespace_and_verbs() -> None:
    others = [ObjectKey("", "ConfigMap", "web", name) for name in "bc"]
    items = [PlanItem(key, "v1", "prune", "verified") for key in (KEY, *others)]
    created = PlanItem(ObjectKey("", "ConfigMap", "web", "d"), "v1", "create", "simulated")
    assert [
        str(row) for row in group_missing_permissions(list_required_permissions([*items, created], [], resolve))
    ] == [
        "get, create, patch configmaps in namespace web (to create ConfigMap web/d)",
        "get, delete configmaps in namespace web (to prune ConfigMap web/a, prune ConfigMap web/b and 1 more)",
    ]


def test_missing_permissions_report_is_truncated() -> None:
    long = report(100)
    assert long.format_message() == (
        "jane is missing permissions: get, delete jobs.batch in namespace web0 (to prune Job web0/a);"
        " get, delete jobs.batch in namespace web1 (to prune Job web1/a);"
        " get, delete jobs.batch in namespace web10 (to prune Job web10/a); and 97 more."
        " Grant them, or set addon_impersonate to a service account that has them"
    )
    table = long.format_table()
    assert len(table) == 32
    assert table[:2] == [
        "verbs        resource    namespace  needed to",
        "get, delete  jobs.batch  web0       prune Job web0/a",
    ]
    assert table[-1] == "… 70 more"
    assert report(2, read_only=True).format_message() == (
        "jane has read-only access, but a sync needs these permissions: get, delete jobs.batch in namespace web0"
        " (to prune Job web0/a); and 1 more. Grant them, or set addon_impersonate to a service account that has them"
    )
    assert (PermissionsReport().format_message(), PermissionsReport().format_table()) == ("", [])


def test_permissions_hint_depends_on_impersonation() -> None:
    """The caller may itself be a CI service account that should impersonate another one."""
    ci = "system:serviceaccount:ci:gitops"
    assert report(user=ci).format_message().endswith(" or set addon_impersonate to a service account that has them")
    assert report(user=ci, impersonated=True).format_message().endswith(". Grant them to that service account")


def test_canceled_action_needs_no_permission() -> None:
    """For example, the prune of an object that moves to another add-on."""
    kept, pruned = ObjectKey("", "ConfigMap", "web", "kept"), ObjectKey("", "ConfigMap", "web", "pruned")
    actions = [PlannedAction("prune", kept), PlannedAction("prune", pruned), PlannedAction("hook", KEY)]
    original = PermissionsReport("jane", [MissingPermission("", "configmaps", "web", ["delete"], actions)])
    assert original.only_needed({kept: "keep", pruned: "prune"}).missing[0].needed_for == actions[1:]
    original = PermissionsReport("jane", [MissingPermission("", "configmaps", "web", ["delete"], actions[:1])])
    assert not original.only_needed({kept: "keep"}).missing
