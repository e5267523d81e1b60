"""With `manualSync`, changes wait for a sync request, and a request approves only the changes that were shown."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.gates import sync_request
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.store import list_addon_resources
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_request_sync
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.integration.gates.reviewed import APPROVED_DIGEST, STEADY, Reviewed, assert_synced, assert_waiting
from tests.support.engine import Engine, stop_after_apply
from tests.support.hook_objects import bare_pod, call_during_next_hook, hook
from tests.support.objects import config_map


@pytest.fixture
def waiting(app: Reviewed) -> Reviewed:
    """Provide an add-on whose first install is waiting for a sync request."""
    app.write("1", manualSync=True)
    assert_waiting(app.sync())
    return app


def test_manual_sync_shows_pending_changes_and_does_not_apply_them(app: Reviewed) -> None:
    app.write("1", manualSync=True)

    first = app.engine.sync(diff=True).assert_succeeded()

    assert first.phases == {app.name: "OutOfSync"}
    assert f"ConfigMap {app.name}/settings (create, simulated)" in first.output
    status = app.status
    assert (status["phase"], status["preview"]["counts"]) == ("OutOfSync", {"create": 2})
    assert first.reason(app.name) == Code.APPROVAL_REQUIRED
    assert f"request_sync -e addon_expect_digest={app.name}:{status['preview']['digest']}" in status["message"]
    diffs = {item["object"]: item["diff"] for item in status["preview"]["items"]}
    assert "+  version: '1'" in diffs[f"ConfigMap {app.name}/settings"]

    second = app.engine.sync(fail_on=["Error", "changes"])

    assert second.assert_failed().error == f"1 add-on with pending changes: {app.name}"
    assert (second.phases, second.changed, second.requests.writes) == ({app.name: "OutOfSync"}, 0, [])
    assert app.kube.find("namespace", app.name) is None


def test_incrementing_sync_request_applies_pending_changes_and_clears_the_preview(waiting: Reviewed) -> None:
    # A request without a digest also covers a commit that no sync has seen.
    waiting.set_sync_request(1)
    waiting.write("2", manualSync=True)

    assert_synced(waiting.sync())

    addon = waiting.kube.addon(waiting.name)
    assert (waiting.version, addon["spec"]["syncRequest"], addon["status"]["appliedSyncRequest"]) == ("2", 1, 1)
    preview = addon["status"].get("preview") or {}
    assert not preview.get("items")
    assert not preview.get("counts")


def test_sync_request_approves_only_the_previewed_digest(waiting: Reviewed) -> None:
    previewed = waiting.status["preview"]["digest"]
    assert previewed == waiting.digest(waiting.review())
    assert [waiting.request(check=check)["changed"] for check in (True, False, False)] == [True, True, False]
    addon = waiting.kube.addon(waiting.name)
    assert (addon["spec"]["syncRequest"], addon["metadata"]["annotations"][APPROVED_DIGEST]) == (1, previewed)

    waiting.write("2", manualSync=True)
    assert previewed in assert_waiting(waiting.sync(), Code.APPROVAL_OUTDATED)

    waiting.request()
    assert_synced(waiting.sync())
    assert (waiting.version, waiting.status["appliedSyncRequest"]) == ("2", 2)
    assert APPROVED_DIGEST not in waiting.kube.addon(waiting.name)["metadata"]["annotations"]


def test_sync_request_without_pending_changes_does_not_approve_later_ones(waiting: Reviewed) -> None:
    waiting.set_sync_request(1)
    assert_synced(waiting.sync())
    assert not waiting.request()["changed"]
    waiting.set_sync_request(2)
    assert_synced(waiting.sync())

    waiting.write("2", manualSync=True)

    assert_waiting(waiting.sync())


@pytest.mark.parametrize(
    "approve",
    [
        pytest.param(Reviewed.request, id="digest"),
        pytest.param(lambda app: app.set_sync_request(1), id="counter", marks=pytest.mark.long),
    ],
)
def test_sync_request_survives_an_interrupted_sync_but_covers_no_new_change(
    upgrade: Reviewed, approve: Callable[[Reviewed], object]
) -> None:
    upgrade.write("2", STEADY, manualSync=True)
    assert_waiting(upgrade.sync())
    approve(upgrade)
    upgrade.sync(on_step=stop_after_apply)

    upgrade.write("3", STEADY, manualSync=True)
    assert_waiting(upgrade.sync(), Code.APPROVAL_OUTDATED)
    upgrade.write("2", STEADY, manualSync=True)
    upgrade.edit("steady", key="hotfix")
    assert f"update ConfigMap {upgrade.name}/steady" in assert_waiting(upgrade.sync(), Code.APPROVAL_EXCEEDED)

    restored = config_map("steady", upgrade.name, labels={"rendimiento.ai/addon": upgrade.name})
    upgrade.kube.apply(restored, manager="rendimiento-addons", force=True)
    assert_synced(upgrade.sync())
    assert not upgrade.exists("old")


@pytest.mark.long
def test_sync_request_counter_restarts_when_a_removed_definition_returns(waiting: Reviewed) -> None:
    waiting.set_sync_request(7)
    assert_synced(waiting.sync())
    waiting.engine.repository.undefine(waiting.name)
    assert waiting.sync().result.resource_deleted
    waiting.write("2", manualSync=True)
    assert_waiting(waiting.sync())

    waiting.set_sync_request(1)

    assert_synced(waiting.sync())
    assert (waiting.version, len(waiting.status["history"])) == ("2", 2)


@pytest.mark.long
def test_sync_request_made_during_a_sync_is_kept_for_the_next_one(
    app: Reviewed, monkeypatch: pytest.MonkeyPatch
) -> None:
    app.write("1", hook(bare_pod("migrate"), "pre-install"), manualSync=True)
    app.sync()
    app.request()
    call_during_next_hook(monkeypatch, lambda: app.request("a" * 32))

    assert_synced(app.sync())

    addon = app.kube.addon(app.name)
    assert (addon["spec"]["syncRequest"], addon["status"]["appliedSyncRequest"]) == (2, 1)
    assert addon["metadata"]["annotations"][APPROVED_DIGEST] == "a" * 32


def test_concurrent_sync_requests_get_different_numbers(waiting: Reviewed, monkeypatch: pytest.MonkeyPatch) -> None:
    def list_then_request(client: Client) -> object:
        addons = list_addon_resources(client)
        monkeypatch.undo()
        assert waiting.request("a" * 32)["requests"][waiting.name]["number"] == 1
        return addons

    monkeypatch.setattr(sync_request, "list_addon_resources", list_then_request)

    assert waiting.request("b" * 32)["requests"][waiting.name]["number"] == 2
    assert waiting.kube.addon(waiting.name)["metadata"]["annotations"][APPROVED_DIGEST] == "b" * 32


def test_sync_request_for_an_unknown_addon_fails(engine: Engine) -> None:
    result = engine.call(addon_request_sync, name="gates-unknown")
    assert (result["failed"], result["reason"]) == (True, Code.INVALID_OPTION)
    assert "gates-unknown" in result["msg"]
