"""The event of a sync selects its hooks, and weights and kinds order them."""

from __future__ import annotations

import pytest

from tests.integration.hooks.addon import EVENTS, ONE_HOOK_PER_EVENT, Addon
from tests.support.engine import stop_after_apply
from tests.support.hook_objects import (
    HOOK_SUCCEEDED,
    bare_pod,
    call_during_next_hook,
    hook,
    hook_job,
    make_service_account,
)
from tests.support.kube import wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, namespace, secret


@pytest.mark.smoke
def test_hooks_run_on_install_and_upgrade_but_not_on_drift(addon: Addon) -> None:
    addon.write(*ONE_HOOK_PER_EVENT)
    assert addon.synced_hooks() == ["pre-install", "post-install"]
    created = [write for write in addon.writes if write.startswith("+")]
    assert created == ["+configmaps/pre-install", "+configmaps/app", "+configmaps/post-install"]
    assert (addon.synced_hooks(), addon.writes) == ([], [])

    addon.kube.delete("configmap", "app", addon.name)
    assert (addon.synced_hooks(), addon.writes) == ([], ["+configmaps/app"])

    addon.write(*ONE_HOOK_PER_EVENT, version=2)
    assert addon.synced_hooks() == ["pre-upgrade", "post-upgrade"]
    assert [run["event"] for run in addon.status["hookRuns"]] == EVENTS[3::-1]
    assert "operation" not in addon.status
    assert set(addon.kube.inventory(addon.name)) == {f"Namespace {addon.name}", f"ConfigMap {addon.name}/app"}


@pytest.mark.long
def test_changing_only_a_hook_is_an_upgrade_that_needs_a_sync_request(addon: Addon) -> None:
    addon.write()
    addon.synced_hooks()

    addon.write(*ONE_HOOK_PER_EVENT, manualSync=True)
    assert (addon.sync().result.phase, addon.writes) == ("OutOfSync", [])

    addon.kube.patch("radd", addon.name, {"spec": {"syncRequest": 1}})
    assert addon.synced_hooks() == ["pre-upgrade", "post-upgrade"]


def test_interrupted_adoption_runs_no_hooks(addon: Addon) -> None:
    addon.create_live(config_map("app", data={"version": "1"}))
    addon.write(*ONE_HOOK_PER_EVENT, adopt=True)
    assert not addon.engine.sync(on_step=stop_after_apply)[addon.name].result.hooks
    assert addon.synced_hooks() == []

    addon.write(*ONE_HOOK_PER_EVENT, adopt=True, version=2)
    assert addon.synced_hooks() == ["pre-upgrade", "post-upgrade"]


@pytest.mark.parametrize(
    "is_new",
    [
        pytest.param("{{ .Release.IsInstall }}", id="IsInstall", marks=pytest.mark.long),
        pytest.param('{{ empty (lookup "v1" "ConfigMap" .Release.Namespace "app") }}', id="lookup"),
    ],
)
def test_chart_that_renders_differently_once_installed_runs_no_upgrade_hooks(addon: Addon, is_new: str) -> None:
    app = config_map("app", data={"new": is_new, "size": "{{ .Values.size }}"})
    addon.write_chart(app, *ONE_HOOK_PER_EVENT, values={"size": 1})
    assert addon.synced_hooks() == ["pre-install", "post-install"]

    assert addon.synced_hooks() == []
    assert addon.kube.get("configmap", "app", addon.name)["data"]["new"] == "false"

    addon.engine.repository.define(addon.name, values={"size": 2})
    assert addon.synced_hooks() == ["pre-upgrade", "post-upgrade"]


@pytest.mark.long
def test_installing_the_crd_of_a_hook_is_not_an_upgrade(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    addon.write(*ONE_HOOK_PER_EVENT, hook(custom_resource(group, "Gear", "bye"), "pre-delete"))
    addon.synced_hooks()

    addon.kube.create(custom_resource_definition(group, "Gear"))
    wait_until(lambda: addon.kube.serves(f"gears.{group}"), "the CRD is served")

    assert addon.synced_hooks() == []


def test_runs_hooks_of_a_kustomization(addon: Addon) -> None:
    addon.write(*ONE_HOOK_PER_EVENT)
    addon.engine.repository.write(f"{addon.name}/kustomization.yaml", "resources: [objects.yaml]\nnamePrefix: k-\n")

    assert addon.synced_hooks() == ["k-pre-install", "k-post-install"]


@pytest.mark.case("trap-30")
def test_skipped_hooks_cause_a_warning_and_do_not_run_later(addon: Addon) -> None:
    addon.write(*ONE_HOOK_PER_EVENT, skipHooks=True)
    [warning] = addon.sync().plan.hooks.warnings
    assert "skipHooks" in warning
    assert f"ConfigMap {addon.name}/pre-install" in warning
    assert addon.writes == ["+configmaps/app"]

    addon.write(*ONE_HOOK_PER_EVENT)
    assert addon.synced_hooks() == []


@pytest.mark.smoke
@pytest.mark.case("B49")
def test_hooks_run_by_numeric_weight_with_service_account_before_job(addon: Addon) -> None:
    addon.write(
        hook(config_map("late"), "pre-install", weight=5),
        hook(hook_job("j", pod={"serviceAccountName": "sa"}), "pre-install", weight=-3),
        hook(make_service_account("sa"), "pre-install", weight=-3),
        hook(config_map("first"), "pre-install", weight=-10),
    )

    assert addon.synced_hooks() == ["first", "sa", "j", "late"]


@pytest.mark.long
def test_hooks_can_create_the_namespace_and_crd_of_later_objects(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    addon.write(
        hook(namespace(addon.name), "pre-install", HOOK_SUCCEEDED, weight=-1),
        hook(custom_resource_definition(group, "Gear"), "pre-install", HOOK_SUCCEEDED),
        hook(custom_resource(group, "Gear", "first", size=1), "pre-install", weight=1),
        custom_resource(group, "Gear", "second", size=2),
        createNamespace=False,
    )

    assert addon.synced_hooks() == [addon.name, f"gears.{group}", "first"]
    assert "+gears/second" in addon.writes


@pytest.mark.case("trap-30")
def test_plans_again_after_pre_hook_and_keeps_objects_that_it_created(
    addon: Addon, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Real hooks delete immutable objects and create certificates."""

    def migrate() -> None:
        addon.kube.delete("configmap", "fixed", addon.name)
        addon.kube.annotate("configmap", "app", {"migrated": "yes"}, addon.name)
        addon.kube.create(secret("certificate", addon.name))

    addon.write(config_map("fixed") | {"immutable": True})
    addon.synced_hooks()
    changed = config_map("fixed", data={"key": "other"}) | {"immutable": True}
    addon.write(changed, hook(bare_pod("migrate"), "pre-upgrade"), version=2)
    call_during_next_hook(monkeypatch, migrate)

    assert addon.synced_hooks() == ["migrate"]
    assert addon.writes[-1] == "+configmaps/fixed"
    assert (addon.synced_hooks(), addon.writes) == ([], [])
