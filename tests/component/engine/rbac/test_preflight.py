"""Tests for checking RBAC permissions with rules reviews and access reviews."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.permissions import PermissionsReport
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Verdict
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.rbac.preflight import check_permissions
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from tests.support.fake_run import FakeRun, make_item
from tests.support.loopback import Exchange, LoopbackServer

GET_AND_DELETE = {"verbs": ["get", "delete"], "apiGroups": [""], "resources": ["configmaps"]}
GET_ONLY = {**GET_AND_DELETE, "verbs": ["get"]}

FORBIDDEN = {
    "kind": "Status",
    "code": 403,
    "reason": "Forbidden",
    "message": 'selfsubjectrulesreviews.authorization.k8s.io is forbidden: User "jane" cannot create resource'
    ' "selfsubjectrulesreviews" in API group "authorization.k8s.io" at the cluster scope',
}


class Reviewer(LoopbackServer):
    """A fake authorizer that records each access review as `verb resource namespace/name`.

    Attributes:
        rules: The rules of every namespace, or `None` to deny rules reviews.
        granted: The permissions that access reviews allow.
    """

    def __init__(self) -> None:
        self.rules: list[dict[str, Any]] | None = []
        self.incomplete = False
        self.granted: set[str] = set()
        self.reviews: list[str] = []
        super().__init__(self._reply)

    def _reply(self, request: Exchange) -> None:
        spec = json.loads(request.read_body()).get("spec") or {}
        code = 201
        status: dict[str, Any] = {"userInfo": {"username": "jane"}}
        if request.path.endswith("/selfsubjectrulesreviews"):
            self.reviews.append(f"rules of {spec['namespace']}")
            status = {"resourceRules": self.rules, "nonResourceRules": [], "incomplete": self.incomplete}
            code = 201 if self.rules is not None else 403
        elif request.path.endswith("/selfsubjectaccessreviews"):
            attributes = spec["resourceAttributes"]
            permission = f"{attributes['verb']} {attributes['resource']} {attributes['namespace']}/{attributes['name']}"
            self.reviews.append(permission)
            status = {"allowed": permission in self.granted}
        body = {"status": status} if code == 201 else FORBIDDEN
        request.reply(code, json.dumps(body).encode(), "application/json")


@pytest.fixture
def reviewer(run: FakeRun) -> Iterator[Reviewer]:
    with Reviewer() as server:
        run.credentials = Credential(server.url)
        run.set_discovery(ApiResource("", "v1", "ConfigMap", "configmaps", True, ("get", "delete"), ()))
        run.add("web", items=[make_item("old", "prune"), make_item("older", "prune")], status={})
        yield server


def report(run: FakeRun) -> PermissionsReport:
    addon = run.addon("web")
    assert addon.bundle
    return check_permissions(addon, run.get_plan("web"), [addon.bundle], refresh=False)


ADMIN_CHECK = "* * /"
RULES = "rules of web"
DELETE = "delete configmaps web/"


@pytest.mark.parametrize(
    ("rules", "incomplete", "granted", "reviews", "denied"),
    [
        ([GET_AND_DELETE], False, [], [], []),
        ([GET_ONLY], False, [], [], ["old", "older"]),
        # Rules count even if the list is incomplete.
        ([GET_AND_DELETE], True, [], [], []),
        ([GET_ONLY], True, [DELETE], [DELETE], []),
        ([GET_ONLY], True, [], [DELETE, f"{DELETE}old", f"{DELETE}older"], ["old", "older"]),
        ([GET_ONLY], True, [f"{DELETE}old"], [DELETE, f"{DELETE}old", f"{DELETE}older"], ["older"]),
        # If rules reviews are denied, each permission is checked separately.
        (None, False, ["get configmaps web/", DELETE], ["get configmaps web/", DELETE], []),
    ],
)
def test_checks_single_permissions_only_when_rules_review_is_incomplete(
    run: FakeRun,
    reviewer: Reviewer,
    rules: list[dict[str, Any]] | None,
    incomplete: bool,
    granted: list[str],
    reviews: list[str],
    denied: list[str],
) -> None:
    reviewer.rules, reviewer.incomplete, reviewer.granted = rules, incomplete, set(granted)
    missing = report(run).missing
    assert reviewer.reviews == [ADMIN_CHECK, RULES, *reviews]
    assert [action.key.name for row in missing for action in row.needed_for] == denied
    assert {(row.qualified_resource, row.namespace, *row.verbs) for row in missing} == (
        {("configmaps", "web", "delete")} if denied else set()
    )
    # Results are cached for the rest of the run.
    report(run)
    assert len(reviewer.reviews) == 2 + len(reviews)


@pytest.mark.parametrize(("verdict", "is_error"), [("verified", True), ("unknown", False)])
def test_preview_reports_missing_delete_permission_as_error_if_a_dry_run_succeeded(
    run: FakeRun, reviewer: Reviewer, verdict: Verdict, is_error: bool
) -> None:
    run.info.check_mode = True
    plan = run.get_plan("web")
    run.directory.save_plan(replace(plan, items=[*plan.items, make_item("same", "unchanged", verdict)]))

    assert report(run).is_error is is_error
