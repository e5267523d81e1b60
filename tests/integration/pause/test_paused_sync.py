"""A sync reports the state of a paused add-on, but changes neither its objects nor its pause."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map

PAST = "2001-01-01T00:00:00Z"


def install(engine: Engine, name: str) -> None:
    engine.repository.addon(name, config_map("settings"))
    engine.sync().assert_synced()


def assert_idle(engine: Engine) -> None:
    run = engine.sync().assert_succeeded()
    assert (run.changed, run.requests.writes) == (0, [])


def test_reports_drift_everywhere_and_keeps_status_preview_current(engine: Engine, kube: Kube, tmp_path: Path) -> None:
    name, plan_file, preview_file = "paused-drift", tmp_path / "plan.json", tmp_path / "preview.md"
    install(engine, name)
    kube.annotate_addon(name, paused="true")

    for value in ("first-edit", "second-edit"):
        kube.patch("configmap", "settings", {"data": {"key": value}}, namespace=name)
        run = engine.sync(diff=True).assert_succeeded()

        assert (run.changed, run.requests.writes.on_objects, len(run.requests.writes.on_addon_resources)) == (0, [], 1)
        assert f"ConfigMap {name}/settings" in run.message(name)
        assert value in run.output
        assert value in kube.addon(name)["status"]["preview"]["items"][0]["diff"]
    assert_idle(engine)

    preview = engine.preview(plan_file=plan_file, preview_file=preview_file, fail_on=["changes"]).assert_succeeded()

    assert (preview.changed, preview.message(name)) == (0, run.message(name))
    assert "second-edit" in preview.output
    assert "second-edit" in preview_file.read_text()
    assert json.loads(plan_file.read_text())["addons"][name]["counts"]["update"] == 1

    kube.delete("configmap", "settings", name)
    engine.sync()

    assert [item["action"] for item in kube.addon(name)["status"]["preview"]["items"]] == ["create"]


def test_expired_pause_stays_in_force_and_fails_play_on_request(engine: Engine, kube: Kube) -> None:
    name = "paused-expired"
    install(engine, name)
    kube.annotate_addon(name, **{"paused": "true", "paused-until": PAST})
    engine.repository.addon(name, config_map("settings"), config_map("new"))

    runs = [engine.sync().assert_succeeded(), engine.preview(fail_on=["PauseExpired"]).assert_failed()]

    assert [run.reason(name) for run in runs] == [Code.PAUSE_EXPIRED] * 2
    assert kube.find("configmap", "new", name) is None

    engine.repository.define(name, unknownField=True)
    invalid = engine.preview(fail_on=["PauseExpired"]).assert_failed()

    assert (invalid.reason(name), PAST in invalid.message(name)) == (Code.INVALID_DEFINITION, True)


def test_pause_after_planning_stops_sync_at_lock(engine: Engine, kube: Kube) -> None:
    name = "paused-late"
    engine.repository.addon(name, config_map("settings"))

    run = engine.sync(after_planning=lambda: kube.annotate_addon(name, paused="true")).assert_succeeded()

    assert (run.reason(name), run.requests.writes.on_objects) == (Code.PAUSED, [])


@pytest.mark.long
def test_broken_source_of_paused_addon_is_reported_without_failing(engine: Engine, kube: Kube) -> None:
    name = "paused-broken"
    install(engine, name)
    kube.annotate_addon(name, paused="true")
    engine.repository.write(f"{name}/objects.yaml", "kind: [broken\n")

    for run in (engine.preview(), engine.sync()):
        assert (run.error, run.reason(name)) == ("", Code.PAUSED)
        assert "objects.yaml" in run.message(name)
    assert_idle(engine)


def test_removal_waits_until_addon_is_resumed(engine: Engine, kube: Kube) -> None:
    name = "paused-removed"
    install(engine, name)
    engine.repository.undefine(name)

    late = engine.sync(after_planning=lambda: kube.annotate_addon(name, paused="true")).assert_succeeded()
    preview = engine.preview().assert_succeeded()

    assert late.reason(name) == preview.reason(name) == Code.PAUSED
    assert (preview.changed, kube.phase(name)) == (0, "Suspended")
    assert_idle(engine)

    kube.annotate_addon(name, paused=None)

    assert engine.sync().reason(name) == Code.ORPHANED


@pytest.mark.long
def test_renamed_addon_does_not_take_objects_of_paused_addon(engine: Engine, kube: Kube) -> None:
    old, new = "paused-old-name", "paused-new-name"
    install(engine, old)
    kube.annotate_addon(old, paused="true")
    engine.repository.undefine(old)
    engine.repository.addon(new, config_map("settings", old))

    run = engine.sync().assert_failed()

    assert run[new].codes[f"ConfigMap {old}/settings"] == Code.OWNED_BY_ADDON
    assert not run.requests.writes.on_objects
