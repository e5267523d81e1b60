"""Redact secret values at each exit of an add-on's context, whatever their origin."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import ApplyRequest, ObjectReason, Plan
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, PlanError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import AddonContext
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from tests.support.fake_run import FakeRun, make_item, make_key
from tests.support.loopback import Exchange, LoopbackServer

PASSWORD = "correct-horse-battery"
TEXT = f"marker {PASSWORD}"
SECRET_PATH = "/api/v1/namespaces/web/secrets/a"
SECRET = {
    "apiVersion": "v1",
    "kind": "Secret",
    "metadata": {"name": "a", "namespace": "web"},
    "data": {"key": base64.b64encode(PASSWORD.encode()).decode()},
}
BUNDLE = Bundle("web", "plain", "c", "r", "d", "k", [BundleObject(SECRET, "a.yaml")])

Step = Callable[[AddonContext], object]


@pytest.fixture(autouse=True)
def status_writes(run: FakeRun) -> Iterator[list[dict[str, Any]]]:
    """Start an API server that returns the Secret for every GET, and collect the status patches that it receives."""
    writes: list[dict[str, Any]] = []

    def handle(exchange: Exchange) -> None:
        request = exchange.read_body()
        response: dict[str, Any] = SECRET if exchange.command == "GET" else {}
        if "/status" in exchange.path:
            writes.append(json.loads(request)["status"])
            response = {"metadata": {"name": "web", "resourceVersion": "2"}, "status": writes[-1]}
        exchange.reply(200, json.dumps(response).encode(), "application/json")

    with LoopbackServer(handle) as server:
        run.credentials = Credential(server.url)
        run.info.options.impersonate = "deployer"
        run.add("web", status={})
        yield writes


def load_plan(addon: AddonContext) -> None:
    addon.directory.save_plan(Plan("web", "d", "1", [make_item("a", request=ApplyRequest(SECRET))]))
    addon.require_plan()


def render_after_first_redaction(addon: AddonContext) -> None:
    addon.redact("text")
    addon.save_bundle(BUNDLE)


SOURCES: dict[str, Step] = {
    "stored bundle": lambda addon: addon.directory.save_bundle(BUNDLE),
    "new bundle": render_after_first_redaction,
    "plan": load_plan,
    "read": lambda addon: addon.cluster.client.get(SECRET_PATH),
    "read by caller": lambda addon: addon.connection.caller_client.get(SECRET_PATH),
    "apply": lambda addon: addon.cluster.client.apply(SECRET_PATH, SECRET),
    "patch": lambda addon: addon.cluster.client.patch(SECRET_PATH, SECRET, content_type="application/json"),
}


def assert_redacted(output: object, count: int = 1) -> None:
    assert PASSWORD not in str(output)
    assert str(output).count("marker <secret ") == count


@pytest.mark.parametrize("learn", SOURCES.values(), ids=SOURCES)
def test_progress_is_redacted(run: FakeRun, learn: Step) -> None:
    lines: list[str] = []
    with run.run.open_addon("web", lines.append) as addon:
        learn(addon)
        addon.report_progress(TEXT)
    assert_redacted(lines)
    assert lines[0].startswith("web: ")


@pytest.mark.parametrize(
    ("exception", "code", "count"),
    [(PlanError(TEXT, hint=f"fix {TEXT}"), Code.PLAN_FAILED, 2), (KeyError(TEXT), Code.UNEXPECTED_ERROR, 0)],
)
def test_raised_and_saved_error_is_redacted(run: FakeRun, exception: Exception, code: Code, count: int) -> None:
    def step() -> None:
        with run.run.open_addon("web") as addon, addon.capture_failure():
            SOURCES["read"](addon)
            raise exception

    with pytest.raises(AddonError) as caught:
        step()
    assert caught.value.code is code
    assert_redacted(caught.value, count)
    assert_redacted(run.directory.load_result("web"), count)


def test_saved_result_is_redacted_except_for_identifiers(run: FakeRun) -> None:
    with run.run.open_addon("web") as addon, addon.edit_result() as result:
        SOURCES["read"](addon)
        result.message, result.pod_logs, result.digest = TEXT, [TEXT], PASSWORD
        result.blocked = [ObjectReason(make_key("a"), Reason(Code.REJECTED, error=TEXT))]
    saved = run.directory.load_result("web")
    assert saved.digest == PASSWORD
    assert_redacted(replace(saved, digest=""), 3)


def test_status_is_redacted_except_for_identifiers(run: FakeRun, status_writes: list[dict[str, Any]]) -> None:
    with run.run.open_addon("web") as addon:
        SOURCES["read"](addon)
        messages = [{"message": TEXT}]
        fields: dict[str, Any] = dict.fromkeys(("conditions", "history", "hook_runs"), messages)
        addon.update_status(replace(addon.resource.status, message=TEXT, applied_hash=PASSWORD, **fields))
    (status,) = status_writes
    assert status.pop("appliedHash") == PASSWORD
    assert_redacted(status, 4)
