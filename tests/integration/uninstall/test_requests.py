"""An uninstall request is valid only for the version of the definition file that it names, and it can be withdrawn."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_mark_uninstall
from tests.integration.uninstall.addons import install, is_running, request_uninstall
from tests.support.engine import Engine
from tests.support.hook_objects import bare_pod, call_during_next_hook, hook
from tests.support.kube import Kube


def definition_blob(engine: Engine, name: str) -> str:
    return engine.repository.git("rev-parse", f"HEAD:{engine.repository.definition_path(name)}")


def edit_definition(engine: Engine, name: str) -> None:
    engine.repository.define(name, title="edited")
    engine.repository.commit_changes()


@pytest.mark.parametrize(("case", "uninstalled"), [("blob", False), pytest.param("true", True, marks=pytest.mark.long)])
def test_only_request_for_any_version_survives_edit_of_definition(
    engine: Engine, kube: Kube, case: str, uninstalled: bool
) -> None:
    name = f"uninstall-edited-{case}"
    install(engine, name)
    kube.annotate_addon(name, uninstall="true" if case == "true" else definition_blob(engine, name))
    edit_definition(engine, name)
    engine.repository.undefine(name)

    assert engine.sync()[name].result.resource_deleted
    assert is_running(kube, name) is not uninstalled


def test_module_requests_all_or_nothing_and_withdraws_a_request(engine: Engine, kube: Kube) -> None:
    name = "uninstall-module"
    install(engine, name)

    def is_requested() -> bool:
        return "rendimiento.ai/uninstall" in kube.addon(name)["metadata"].get("annotations", {})

    assert engine.call(addon_mark_uninstall, name=[name, "unknown"])["failed"]
    assert not is_requested()
    assert [engine.call(addon_mark_uninstall, name=[name])["changed"] for _ in range(2)] == [True, False]
    assert is_requested()
    assert engine.call(addon_mark_uninstall, name=[name], state="absent")["changed"]
    engine.repository.undefine(name)

    assert engine.sync()[name].result.resource_deleted
    assert is_running(kube, name)


@pytest.mark.parametrize("definition", ["edited", pytest.param("unchanged", marks=pytest.mark.long)])
def test_shallow_clone_compares_request_with_last_synced_definition(
    engine: Engine, kube: Kube, tmp_path: Path, definition: str
) -> None:
    name, repository = f"uninstall-shallow-{definition}", engine.repository
    install(engine, name)
    kube.annotate_addon(name, uninstall=definition_blob(engine, name))
    if definition == "edited":
        edit_definition(engine, name)
    engine.sync().assert_synced()
    repository.undefine(name)
    repository.commit_changes()
    repository.git("clone", "--quiet", "--depth=1", f"file://{repository.path}", str(tmp_path / "shallow"))

    assert engine.sync(repo=tmp_path / "shallow")[name].result.resource_deleted
    assert is_running(kube, name) is (definition == "edited")


def test_revision_that_does_not_follow_removal_uninstalls_nothing(engine: Engine, kube: Kube) -> None:
    name, repository = "uninstall-revision", engine.repository
    repository.write(f"{repository.addon_path}/.gitkeep", "")
    before_install = repository.commit()
    install(engine, name)
    request_uninstall(engine, kube, name)

    assert "no commit between" in engine.sync(revision=before_install)[name].error

    abandoned_branch = repository.git("rev-parse", "HEAD")
    repository.git("reset", "--hard", "HEAD^")
    edit_definition(engine, name)
    engine.sync().assert_synced()

    assert "no commit between" in engine.sync(revision=abandoned_branch)[name].error
    assert is_running(kube, name)


def test_request_withdrawn_after_planning_deletes_nothing(engine: Engine, kube: Kube) -> None:
    name = "uninstall-withdrawn"
    install(engine, name)
    request_uninstall(engine, kube, name)

    run = engine.sync(after_planning=lambda: kube.annotate_addon(name, uninstall=None))

    assert "uninstall request changed" in run[name].error
    assert is_running(kube, name)


@pytest.mark.parametrize(("annotation", "value"), [("uninstall", None), ("paused", "true")])
def test_withdrawal_or_pause_during_pre_delete_hook_stops_uninstall(
    engine: Engine, kube: Kube, monkeypatch: pytest.MonkeyPatch, annotation: str, value: str | None
) -> None:
    name = f"uninstall-stopped-{annotation}"
    install(engine, name, hook(bare_pod("backup"), "pre-delete"))
    request_uninstall(engine, kube, name)
    call_during_next_hook(monkeypatch, lambda: kube.annotate_addon(name, **{annotation: value}))

    assert engine.sync().reason(name) == Code.UNINSTALL_CANCELED
    assert is_running(kube, name)


def test_approved_removal_does_not_approve_uninstall(engine: Engine, kube: Kube) -> None:
    name = "uninstall-unapproved"
    install(engine, name)
    blob = engine.repository.undefine(name)
    digest = engine.preview()[name].result.digest
    kube.annotate_addon(name, uninstall=blob)

    run = engine.sync(expect_digest=digest)

    assert run.reason(name) == Code.PLAN_CHANGED
    assert "would uninstall" in run[name].error
    assert is_running(kube, name)
