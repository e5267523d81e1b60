"""Tests for checking RBAC permissions with rules reviews and access reviews."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.permissions import RightsReport
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.rbac.preflight import missing_rights
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Resource
from tests.support.fake_run import FakeRun, item
from tests.support.loopback import Exchange, Loopback

WHOLE = {"verbs": ["get", "delete"], "apiGroups": [""], "resources": ["configmaps"]}
PARTLY = {**WHOLE, "verbs": ["get"]}

REFUSAL = {
    "kind": "Status",
    "code": 403,
    "reason": "Forbidden",
    "message": 'selfsubjectrulesreviews.authorization.k8s.io is forbidden: User "somebody" cannot create resource'
    ' "selfsubjectrulesreviews" in API group "authorization.k8s.io" at the cluster scope',
}


class Reviewer(Loopback):
    """A fake authorizer that records each access review as ``verb resource namespace/name``.

    Attributes:
        rules: The rules of every namespace, or ``None`` to deny rules reviews.
        granted: The permissions that access reviews allow.
    """

    def __init__(self) -> None:
        self.rules: list[dict[str, Any]] | None = []
        self.incomplete = False
        self.granted: set[str] = set()
        self.asked: list[str] = []
        super().__init__(self._answer)

    def _answer(self, request: Exchange) -> None:
        spec = json.loads(request.content()).get("spec") or {}
        code = 201
        status: dict[str, Any] = {"userInfo": {"username": "somebody"}}
        if request.path.endswith("/selfsubjectrulesreviews"):
            self.asked.append(f"rules of {spec['namespace']}")
            status = {"resourceRules": self.rules, "nonResourceRules": [], "incomplete": self.incomplete}
            code = 201 if self.rules is not None else 403
        elif request.path.endswith("/selfsubjectaccessreviews"):
            wanted = spec["resourceAttributes"]
            what = f"{wanted['verb']} {wanted['resource']} {wanted['namespace']}/{wanted['name']}"
            self.asked.append(what)
            status = {"allowed": what in self.granted}
        body = {"status": status} if code == 201 else REFUSAL
        request.reply(code, json.dumps(body).encode(), "application/json")


@pytest.fixture
def reviewer(run: FakeRun) -> Iterator[Reviewer]:
    with Reviewer() as made:
        run.credential = Credential(made.url)
        run.serves(Resource("", "v1", "ConfigMap", "configmaps", True, ("get", "delete"), ()))
        run.add("web", items=[item("old", "prune"), item("older", "prune")], status={})
        yield made


def report(run: FakeRun) -> RightsReport:
    bundle = run.directory.bundle("web")
    assert isinstance(bundle, Bundle)
    return missing_rights(run.session, run.plan("web"), bundle, fresh=False)


EVERYTHING = "* * /"
RULES = "rules of web"
DELETE = "delete configmaps web/"


@pytest.mark.parametrize(
    ("rules", "incomplete", "granted", "asked", "lacking"),
    [
        ([WHOLE], False, [], [], []),
        ([PARTLY], False, [], [], ["old", "older"]),
        # Rules count even if the list is incomplete.
        ([WHOLE], True, [], [], []),
        ([PARTLY], True, [DELETE], [DELETE], []),
        ([PARTLY], True, [], [DELETE, f"{DELETE}old", f"{DELETE}older"], ["old", "older"]),
        ([PARTLY], True, [f"{DELETE}old"], [DELETE, f"{DELETE}old", f"{DELETE}older"], ["older"]),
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
    asked: list[str],
    lacking: list[str],
) -> None:
    reviewer.rules, reviewer.incomplete, reviewer.granted = rules, incomplete, set(granted)
    missing = report(run).missing
    assert reviewer.asked == [EVERYTHING, RULES, *asked]
    assert [purpose.key.name for right in missing for purpose in right.purposes] == lacking
    assert {(right.kind, right.namespace, *right.verbs) for right in missing} == (
        {("configmaps", "web", "delete")} if lacking else set()
    )
    # Results are cached for the rest of the run.
    report(run)
    assert len(reviewer.asked) == 2 + len(asked)
