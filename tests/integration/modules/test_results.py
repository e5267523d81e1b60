"""Each module returns the documented values, in check mode, when repeated, and when it fails."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import (
    addon_apply,
    addon_definitions,
    addon_diff,
    addon_hooks,
    addon_prune,
    addon_render,
    addon_status,
)
from local_cluster import Cluster
from tests.support.engine import Engine, Result
from tests.support.hook_objects import hook
from tests.support.identities import create_service_account_kubeconfig
from tests.support.kube import Kube
from tests.support.objects import config_map, deployment

Call = Callable[..., Result]


def open_run(engine: Engine, name: str) -> Call:
    """Open a run and plan one add-on. Return a function that calls a module for that add-on."""
    engine.repository.commit_changes()
    run = engine.call(addon_definitions)["run"]

    def call(module: ModuleType, **options: Any) -> Result:
        return engine.call(module, **{"run": run, "name": name, **options})

    call(addon_render)
    call(addon_diff)
    call(addon_status, state="queue", name=None)
    return call


def close_run(call: Call) -> None:
    call(addon_status, state="release")
    call(addon_status, state="summary", name=None)


def test_definitions_is_changed_until_the_addon_resources_match(engine: Engine) -> None:
    engine.repository.addon("results-definitions", config_map("settings"))
    engine.repository.commit_changes()

    preview, first, second = (engine.call(addon_definitions, check=check) for check in (True, False, False))

    assert [result["written"] for result in (preview, first, second)] == [["results-definitions"]] * 2 + [[]]
    assert [result["changed"] for result in (preview, first, second)] == [True, True, False]
    assert first["addons"]["results-definitions"]["phase"] == "Pending"
    for result in (preview, first, second):
        engine.call(addon_status, run=result["run"], state="summary")


def test_diff_is_changed_and_shows_a_diff_only_in_check_mode(engine: Engine) -> None:
    engine.repository.addon("results-diff", config_map("settings"))
    call = open_run(engine, "results-diff")

    preview, plan = call(addon_diff, check=True, diff=True), call(addon_diff, diff=True)

    assert (preview["changed"], len(preview["diff"]), preview["counts"]) == (True, 2, {"create": 2})
    assert (plan["changed"], plan["diff"], plan["pending"]) == (False, [], True)
    assert call(addon_render, name="unknown")["failed"]
    close_run(call)


def test_writing_modules_preview_their_work_need_the_lock_and_are_idempotent(engine: Engine) -> None:
    name = "results-writes"
    kept = config_map("kept", annotations={"helm.sh/resource-policy": "keep"})
    engine.repository.addon(name, config_map("stale"), kept)
    engine.sync().assert_synced()
    engine.repository.addon(name, config_map("new"), hook(config_map("prepare"), "pre-upgrade"))
    call = open_run(engine, name)
    steps: list[tuple[ModuleType, dict[str, str], str, str]] = [
        (addon_hooks, {"event": "pre-upgrade"}, "hooks", "prepare"),
        (addon_apply, {}, "objects", "new"),
        (addon_prune, {}, "deleted", "stale"),
    ]

    previews = [call(module, check=True, diff=True, **options) for module, options, _, _ in steps]
    for module, options, _, _ in steps:
        assert call(module, **options)["reason"] == Code.LOCKED
    call(addon_status, state="begin")
    call(addon_diff)

    for (module, options, value, touched), preview in zip(steps, previews, strict=True):
        result = call(module, diff=True, **options)
        assert result[value] == preview[value] == [f"ConfigMap {name}/{touched}"]
        assert result["changed"] and preview["changed"]
        assert result["diff"] == preview["diff"] != []
        assert not call(module, **options)["changed"]
        call(addon_diff)
    assert [(entry["object"], entry["reason"]) for entry in previews[-1]["kept"]] == [
        (f"ConfigMap {name}/kept", Code.KEEP_POLICY)
    ]
    close_run(call)


def test_status_records_an_error_and_summary_removes_the_run(engine: Engine, kube: Kube) -> None:
    engine.repository.addon("results-status", config_map("settings"))
    call = open_run(engine, "results-status")
    steps = [{"state": "begin"}, {"state": "end", "phase": "Error", "message": "on purpose"}, {"state": "release"}]

    assert not any(call(addon_status, check=True, **options)["changed"] for options in steps)
    assert call(addon_status, check=True, state="remove")["changed"]
    assert "status" not in kube.addon("results-status")
    for options in steps:
        call(addon_status, **options)

    assert kube.phase("results-status") == "Error"
    assert call(addon_status, state="summary", keep_run=True)["reason"] == Code.RUN_FAILED
    summary = call(addon_status, state="summary", fail_on=["Blocked"])
    assert summary["addons"]["results-status"]["message"] == "on purpose"
    for module, options in [(addon_render, {}), (addon_apply, {}), (addon_status, {"state": "begin"})]:
        assert call(module, **options)["reason"] == Code.RUN_DIRECTORY_ERROR


@pytest.mark.case("B70")
@pytest.mark.parametrize("check", [True, False])
def test_failed_modules_return_every_documented_value_as_unknown(
    engine: Engine, cluster: Cluster, kube: Kube, tmp_path: Path, check: bool
) -> None:
    name = f"results-failed-{check}".lower()
    engine.repository.write(f"{name}/Chart.yaml", "{apiVersion: v2, name: chart, version: 0.1.0}")
    engine.repository.define(name)
    call = open_run(engine.using(helm="/nowhere/helm"), name)
    without_permissions = create_service_account_kubeconfig(cluster, kube, "default", name, tmp_path)

    results: list[tuple[Any, Result]] = [
        *((module, call(module, check=check)) for module in (addon_render, addon_diff, addon_apply, addon_prune)),
        (addon_definitions, engine.call(addon_definitions, check=check, kubeconfig=without_permissions)),
    ]

    for module, result in results:
        assert result["failed"] and result["msg"]
        assert Code(result["reason"]) is not Code.UNEXPECTED_ERROR, result
        assert {value: result[value] or None for value in module.RETURNS} == dict.fromkeys(module.RETURNS)
    close_run(call)


@pytest.mark.case("B64")
def test_preview_distinguishes_no_change_pending_change_and_error(engine: Engine) -> None:
    name, diff = "results-outcomes", "ConfigMap results-outcomes/settings (update, verified)"
    engine.repository.addon(name, config_map("settings"))
    engine.sync().assert_synced()
    unchanged = engine.preview(only="").assert_succeeded()
    assert (unchanged.changed, unchanged.addons[name]["pending"]) == (0, False)

    settings = config_map("settings", data={"key": "other"})
    engine.repository.addon(name, settings)
    changed = engine.preview().assert_succeeded().assert_synced()
    assert changed.changed and changed.addons[name]["pending"]
    assert diff in changed.output
    engine.preview(fail_on=["Error", "changes"]).assert_failed().assert_synced()

    engine.repository.addon(name, settings, {**deployment("invalid"), "spec": {"replicas": 1}})
    failing = engine.preview().assert_failed()
    assert (failing.phases, failing.reason(name)) == ({name: "Error"}, Code.PREFLIGHT_FAILED)
    assert f"Deployment {name}/invalid" in failing.message(name)
    assert diff in failing.output
