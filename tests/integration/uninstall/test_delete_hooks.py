"""An uninstall runs the delete hooks of the applied revision, and stops if they fail or are unknown."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import LABEL
from tests.integration.uninstall.addons import (
    STATE_NAMESPACE,
    install,
    instant_hook,
    is_running,
    operations,
    request_uninstall,
    skip_hooks,
)
from tests.support.engine import Engine, stop_after_apply
from tests.support.hook_objects import bare_pod, call_during_next_hook, hook
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, namespace

GUARD = instant_hook("guard", "pre-delete")


def delete_applied_revision(kube: Kube, name: str) -> None:
    kube.delete("secret", f"addon-{name}-applied", STATE_NAMESPACE)


def test_failed_pre_delete_hook_stops_uninstall_and_returning_definition_cancels_it(engine: Engine, kube: Kube) -> None:
    name = "uninstall-guarded"
    install(engine, name, instant_hook("backup", "pre-delete"), hook(bare_pod("guard", "fail"), "pre-delete"))
    request_uninstall(engine, kube, name)

    first_attempt = engine.sync()

    assert first_attempt.reason(name) == Code.HOOK_FAILED
    assert f"Pod {name}/guard" in first_attempt[name].error
    assert (kube.phase(name), is_running(kube, name)) == ("Error", True)

    # This setting must not carry over to the next uninstall.
    skip_hooks(kube, name)
    engine.repository.git("revert", "--no-edit", "HEAD")

    assert not engine.sync().assert_synced().requests.writes.on_objects
    assert "rendimiento.ai/uninstall" not in kube.addon(name)["metadata"]["annotations"]

    request_uninstall(engine, kube, name)
    second_attempt = engine.sync()

    assert second_attempt.reason(name) == Code.HOOK_FAILED
    assert "create backup" in operations(second_attempt), "the backup of the first attempt is out of date"


@pytest.mark.long
def test_pre_delete_hook_may_delete_crds_and_change_objects(
    engine: Engine, kube: Kube, monkeypatch: pytest.MonkeyPatch
) -> None:
    name, group = "uninstall-cleanup", "uninstall-cleanup.example.com"

    def clean_up() -> None:
        kube.delete("crd", f"settings.{group}")
        wait_until(lambda: not kube.serves(f"settings.{group}"), "the kind is no longer served")
        kube.annotate("configmap", "kept", {"helm.sh/resource-policy": "keep"}, name)

    objects = (
        custom_resource_definition(group, "Setting"),
        custom_resource(group, "Setting", "one", size=1),
        config_map("kept"),
    )
    install(engine, name, *objects, hook(bare_pod("cleanup"), "pre-delete"))
    request_uninstall(engine, kube, name)
    digest = engine.preview()[name].plan.digest
    call_during_next_hook(monkeypatch, clean_up)

    run = engine.sync(expect_digest=digest)

    assert run.reason(name) == Code.UNINSTALLED
    assert "deleted 1 object, kept 2" in run.message(name)
    assert list(run[name].kept) == [f"ConfigMap {name}/kept", f"Namespace {name}"]


@pytest.mark.parametrize(
    ("upgrade", "hooks"),
    [
        pytest.param("unapproved", ["old"], marks=pytest.mark.long),
        pytest.param("failed", ["old"], marks=pytest.mark.long),
        ("killed", ["new", "old"]),
        pytest.param("complete", ["new"], marks=pytest.mark.long),
    ],
)
@pytest.mark.long
def test_uninstall_runs_hooks_of_applied_revisions(engine: Engine, kube: Kube, upgrade: str, hooks: list[str]) -> None:
    name = f"uninstall-upgrade-{upgrade}"
    install(engine, name, instant_hook("old", "pre-delete"))
    check = [hook(bare_pod("check", "fail"), "pre-upgrade")] if upgrade == "failed" else []
    objects = config_map("other"), instant_hook("new", "pre-delete"), *check
    engine.repository.addon(name, *objects, manualSync=upgrade == "unapproved")
    if upgrade == "killed":
        engine.sync(on_step=stop_after_apply)
    else:
        engine.sync()
    request_uninstall(engine, kube, name)

    run = engine.sync()

    assert run[name].result.resource_deleted
    created = [operation for operation in operations(run) if operation.startswith("create")]
    assert created == [f"create {hook_name}" for hook_name in hooks]
    assert not kube.list("configmaps", f"{LABEL}={name}")


def assert_uninstall_runs_guard(engine: Engine, kube: Kube, name: str) -> None:
    request_uninstall(engine, kube, name)
    run = engine.sync()
    assert run[name].result.resource_deleted
    assert operations(run) == ["create guard", "delete app"]


@pytest.mark.long
def test_pre_delete_hook_runs_after_killed_install(engine: Engine, kube: Kube) -> None:
    name = "uninstall-half-installed"
    engine.repository.addon(name, config_map("app"), GUARD)
    engine.sync(on_step=stop_after_apply)

    assert_uninstall_runs_guard(engine, kube, name)


@pytest.mark.long
def test_pre_delete_hook_runs_after_adoption(engine: Engine, kube: Kube) -> None:
    name = "uninstall-adopted"
    kube.create(namespace(name), config_map("app", name))
    install(engine, name, GUARD, adopt=True)

    assert_uninstall_runs_guard(engine, kube, name)


@pytest.mark.long
def test_pre_delete_hook_runs_after_status_is_lost(engine: Engine, kube: Kube) -> None:
    name = "uninstall-lost-status"
    install(engine, name, GUARD)
    kube.patch("radd", name, {"status": None}, subresource="status")

    assert_uninstall_runs_guard(engine, kube, name)


@pytest.mark.long
@pytest.mark.parametrize("trigger", ["old-status", "request"])
def test_sync_saves_missing_delete_hooks_again(engine: Engine, kube: Kube, trigger: str) -> None:
    name = f"uninstall-saved-{trigger}"
    install(engine, name, GUARD)
    if trigger == "old-status":
        kube.patch("radd", name, {"status": {"deleteHooks": None}}, subresource="status")
    else:
        kube.annotate_addon(
            name, uninstall=engine.repository.git("rev-parse", f"HEAD:{engine.repository.definition_path(name)}")
        )
    delete_applied_revision(kube, name)
    engine.sync().assert_synced()

    assert_uninstall_runs_guard(engine, kube, name)


def test_unknown_delete_hooks_block_uninstall_until_skipped(engine: Engine, kube: Kube) -> None:
    name = "uninstall-unknown-hooks"
    install(engine, name, GUARD)
    request_uninstall(engine, kube, name)

    kube.patch("secret", f"addon-{name}-applied", {"data": {"version": "AAAA"}}, STATE_NAMESPACE)
    corrupt = engine.sync()
    delete_applied_revision(kube, name)
    missing = engine.sync()

    for run in (corrupt, missing):
        assert run.phases == {name: "Blocked"}
        assert run.reason(name) == Code.DELETE_HOOKS_UNKNOWN
    assert (kube.phase(name), is_running(kube, name)) == ("Blocked", True)

    skip_hooks(kube, name)

    assert engine.sync()[name].pruned == [f"ConfigMap {name}/app"]


@pytest.mark.long
def test_addon_without_hooks_is_uninstalled_without_its_applied_revision(engine: Engine, kube: Kube) -> None:
    name = "uninstall-no-hooks"
    install(engine, name)
    delete_applied_revision(kube, name)
    request_uninstall(engine, kube, name)

    assert engine.sync()[name].pruned == [f"ConfigMap {name}/app"]
