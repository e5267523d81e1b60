"""The next sync continues an operation whose hook failed or timed out."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.integration.hooks.addon import ONE_HOOK_PER_EVENT, Addon
from tests.support.hook_objects import (
    HOOK_SUCCEEDED,
    bare_pod,
    call_during_next_hook,
    hook,
    hook_job,
    make_service_account,
)
from tests.support.objects import config_map, secret

FAILING_POD = bare_pod("fails", "fail")


def test_retry_of_failed_post_hook_skips_hooks_that_succeeded(addon: Addon, monkeypatch: pytest.MonkeyPatch) -> None:
    addon.write(
        hook(config_map("before"), "pre-install"),
        hook(config_map("upgrade"), "pre-upgrade,post-upgrade"),
        hook(make_service_account("runner"), "post-install", HOOK_SUCCEEDED, weight=-1),
        hook(bare_pod("first", serviceAccountName="runner"), "post-install", HOOK_SUCCEEDED),
        hook(bare_pod("second", "hang", serviceAccountName="runner"), "post-install", HOOK_SUCCEEDED),
    )
    with ThreadPoolExecutor(1) as pool:
        finished = pool.submit(addon.finish_pod, "fail")
        assert "post-install hook Pod" in addon.sync_with_hook_error()
        finished.result()

    pending = addon.engine.preview()[addon.name].plan.hooks.pending
    assert [item.key.name for item in pending] == ["runner", "second"]

    call_during_next_hook(monkeypatch, addon.finish_pod)
    addon.synced_hooks()
    assert addon.writes == [
        "+serviceaccounts/runner", "-pods/second", "+pods/second", "-pods/second", "-serviceaccounts/runner",
    ]  # fmt: skip


@pytest.mark.long
def test_next_sync_waits_for_timed_out_hook_job_with_generated_name(addon: Addon) -> None:
    addon.write_chart(config_map("app"), hook(hook_job("h-{{ randNumeric 9 }}", "hang"), "pre-install"), hookTimeout=0)
    [timed_out] = addon.sync().result.hooks
    assert timed_out.outcome == "Failed"
    addon.finish_pod()

    # Other values force a new render.
    addon.engine.repository.define(addon.name, values={"unused": 1})
    assert (addon.synced_hooks(), addon.writes) == ([timed_out.key.name], ["+configmaps/app"])


@pytest.mark.long
def test_timed_out_hook_pod_keeps_its_service_account_and_deleted_hook_is_recreated(addon: Addon) -> None:
    hooks = [
        hook(make_service_account("runner"), "pre-install", HOOK_SUCCEEDED),
        hook(config_map("script"), "pre-install"),
        hook(bare_pod("slow", "hang", serviceAccountName="runner"), "pre-install"),
    ]
    addon.write(*hooks, hookTimeout=1)
    addon.sync_with_hook_error()
    assert addon.writes == ["+serviceaccounts/runner", "+configmaps/script", "+pods/slow"]

    addon.kube.delete("configmap", "script", addon.name)
    addon.finish_pod()
    addon.write(*hooks)

    assert [item.key.name for item in addon.sync().plan.hooks.pending] == ["script", "slow"]
    assert addon.writes == ["+configmaps/script", "-serviceaccounts/runner", "+configmaps/app"]


def test_restarted_install_keeps_the_generated_password_of_a_hook(addon: Addon) -> None:
    values = {"password": "{{ randAlpha 20 }}", "user": "hook-login-{{ .Values.user }}"}
    hooks = hook(secret("login") | {"stringData": values}, "pre-install"), hook(FAILING_POD, "post-install")
    stored = []
    for user in (1, 2):
        addon.write_chart(*hooks, values={"user": user})
        assert "post-install hook" in addon.sync_with_hook_error()
        stored.append(addon.kube.get("secret", "login", addon.name)["data"])

    assert [name for name in stored[0] if stored[0][name] != stored[1][name]] == ["user"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("event", "expected"), [("pre-upgrade", []), ("post-upgrade", ["pre-upgrade", "post-upgrade"])], ids=["pre", "post"]
)
def test_reverting_failed_upgrade_runs_hooks_only_if_objects_changed(
    addon: Addon, event: str, expected: list[str]
) -> None:
    addon.write(*ONE_HOOK_PER_EVENT)
    addon.synced_hooks()
    addon.write(*ONE_HOOK_PER_EVENT, hook(FAILING_POD, event), version=2)
    addon.sync_with_hook_error()

    addon.write(*ONE_HOOK_PER_EVENT)

    assert addon.synced_hooks() == expected
    assert "operation" not in addon.status


@pytest.mark.long
@pytest.mark.parametrize(
    ("ttl", "outcome", "message"),
    [(0, "Succeeded", "deleted after its TTL"), (-1, "Failed", "its outcome is unknown")],
    ids=["ttl", "no-ttl"],
)
def test_hook_job_deleted_between_runs_is_reported_and_not_restarted(
    addon: Addon, ttl: int, outcome: str, message: str
) -> None:
    addon.write(hook(hook_job("h", "hang"), "pre-install"), hookTimeout=0)
    addon.sync()
    addon.kube.delete("job", "h", addon.name)
    # Simulate a run that was killed so long ago that the API server has no history of its Job.
    operation = addon.status["operation"]
    operation["attempts"][0] |= {"outcome": "Running", "uid": "forgotten", "ttl": ttl}
    addon.kube.patch("radd", addon.name, {"status": {"operation": operation}}, subresource="status")

    [run] = addon.sync().result.hooks

    assert run.outcome == outcome
    assert message in run.message
    assert "+jobs/h" not in addon.writes


@pytest.mark.long
def test_uninstalls_addon_whose_first_hook_failed(addon: Addon) -> None:
    addon.write(hook(FAILING_POD, "pre-install"), hook(config_map("guard"), "pre-delete"))
    addon.sync_with_hook_error()
    addon.kube.annotate_addon(addon.name, uninstall=addon.engine.repository.undefine(addon.name))

    result = addon.sync().result

    assert result.resource_deleted, result.message
    assert addon.writes == ["+configmaps/guard"]
