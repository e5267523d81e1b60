"""Tests for the report of an uninstall."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import LiveState, Plan
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.diffs import DiffCollector
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.uninstall.report import build_uninstall_report
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from tests.support.fake_run import FakeRun, make_item, make_key
from tests.support.small_server import StubApiServer

CRD = make_item("", "keep", key=make_key("things.x.io", "CustomResourceDefinition", "apiextensions.k8s.io", ""))
THING = make_item("", "prune", key=make_key("a", "Thing", "x.io"), live=LiveState("uid"))


@pytest.mark.parametrize(
    ("finalizers", "other_plans", "hangs"),
    [
        (["x.io/cleanup"], [], True),
        (["foregroundDeletion"], [], False),
        (["x.io/cleanup"], [Plan("other", "", "", [THING])], False),
    ],
)
def test_reports_custom_resource_that_outlives_its_operator(
    run: FakeRun, server: StubApiServer, finalizers: list[str], other_plans: list[Plan], hangs: bool
) -> None:
    metadata: dict[str, Any] = {"name": "a", "namespace": "web", "uid": "uid", "finalizers": finalizers}
    server.responses = {"/apis/x.io/v1/things": {"metadata": {}, "items": [{"metadata": metadata}]}}
    run.credentials = Credential(server.url)
    cluster = run.set_discovery(ApiResource("x.io", "v1", "Thing", "things", True, ("list",), ())).run.cluster
    plan, bundle = Plan("operator", "", "", [CRD]), Bundle("operator", "plain", "", "", "", "")
    report = build_uninstall_report(cluster, plan, bundle, DiffCollector(), other_plans)
    assert [line.startswith("will hang: Thing web/a") for line in report.finalizers] == ([True] if hangs else [])
