"""With `addon_expect_plan` or `addon_expect_digest`, a sync applies only the changes that were reviewed."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.reviewed_plan import build_plan_outline
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run import store
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import build_delete_options
from tests.integration.gates.reviewed import (
    OLD,
    STEADY,
    Reviewed,
    assert_idle,
    assert_rejected,
    assert_synced,
    assert_waiting,
    hook_outcomes,
    versioned_hook,
)
from tests.support.engine import stop_after_apply
from tests.support.hook_objects import bare_pod, call_during_next_hook, hook
from tests.support.kube import Object
from tests.support.objects import config_map, custom_resource, custom_resource_definition, service


def set_inventory(app: Reviewed, entries: list[Object]) -> None:
    app.kube.patch("radd", app.name, {"status": {"objects": entries}}, subresource="status")


def remove_from_inventory(app: Reviewed, name: str) -> None:
    set_inventory(app, [entry for entry in app.status["objects"] if entry["name"] != name])


def add_to_inventory(app: Reviewed, name: str) -> None:
    app.kube.create(config_map(name, app.name, labels={"rendimiento.ai/addon": app.name}))
    uid = app.kube.get("configmap", name, app.name)["metadata"]["uid"]
    entries = app.status["objects"]
    [template] = [entry for entry in entries if entry["name"] == "settings"]
    set_inventory(app, [*entries, template | {"name": name, "uid": uid}])


def test_sync_is_rejected_if_plan_differs_from_expected_plan_outline_or_digest(upgrade: Reviewed) -> None:
    plan = upgrade.review()
    upgrade.edit("settings", version="hotfix")
    changed_object = f"ConfigMap {upgrade.name}/settings (changed in the cluster)"

    for expectation, message in (
        ({"expect_plan": plan}, changed_object),
        ({"expect_plan": build_plan_outline(plan)}, changed_object),
        ({"expect_digest": upgrade.digest(plan)}, f"not {upgrade.digest(plan)}"),
    ):
        run = upgrade.engine.using(**expectation).sync().assert_failed()
        assert message in assert_rejected(run[upgrade.name])
        assert not run.requests.writes.on_objects
    assert upgrade.kube.phase(upgrade.name) == "Error"


@pytest.mark.long
def test_review_gate_names_each_change_to_cluster_source_definition_or_inventory(app: Reviewed) -> None:
    """Each preview checks one change against the plan of the previous preview."""
    kept, new = [STEADY, config_map("forgotten")], config_map("new")
    app.write("1", OLD, *kept)
    assert_synced(app.sync())
    app.write("2", *kept)
    changes: list[tuple[Callable[[], object], str]] = [
        (lambda: app.edit("settings", version="hotfix"), "settings (changed in the cluster)"),
        (lambda: app.edit("old", key="precious"), "old (changed in the cluster)"),
        (lambda: app.edit("steady", key="hotfix"), "steady (changed in the cluster; now update, was unchanged)"),
        (lambda: app.write("3", *kept), "settings (changed in the source)"),
        (lambda: app.write("3", *kept, new), "new (new in the plan: create)"),
        (lambda: add_to_inventory(app, "victim"), "victim (new in the plan: prune)"),
        (lambda: remove_from_inventory(app, "victim"), "victim (removed from the plan)"),
        (lambda: remove_from_inventory(app, "forgotten"), "forgotten (changed in the inventory)"),
        (lambda: app.write("3", *kept, new, prune=False), "old ("),
    ]
    file = app.engine.directory / "next-plan.json"
    reviewed = app.review()

    for change, message in changes:
        change()
        run = app.sync(build_plan_outline(reviewed), check=True, plan_file=file)
        current = json.loads(file.read_text())
        assert run.gate == ("review", Code.PLAN_CHANGED), message
        assert f"after the review: ConfigMap {app.name}/{message}" in run.gate_message
        assert app.digest(current) != app.digest(reviewed), message
        reviewed = current


@pytest.mark.long
def test_status_writes_and_unrelated_commits_do_not_invalidate_a_review(app: Reviewed) -> None:
    group = "status.approval.test.io"
    crd = custom_resource_definition(group, "Dial")
    any_status = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"] = any_status
    app.write("1", service("web"), crd, custom_resource(group, "Dial", "dial", size=1))
    assert_synced(app.sync())
    app.write("2", service("web", port=81), crd, custom_resource(group, "Dial", "dial", size=2))
    plan = app.review()

    condition = {"type": "Seen", "status": "True", "reason": "Test", "lastTransitionTime": "2020-01-01T00:00:00Z"}
    conditions = [condition | {"message": "seen"}]
    app.kube.patch("service", "web", {"status": {"conditions": conditions}}, app.name, subresource="status")
    app.kube.patch("radd", app.name, {"status": {"message": "seen"}}, subresource="status")
    # This CRD has no status subresource.
    app.kube.patch(f"dials.{group}", "dial", {"status": {"seen": True}}, app.name)
    app.engine.repository.write("README.md", "merged")

    assert_synced(app.sync(plan))
    assert app.version == "2"


@pytest.mark.long
def test_review_covers_first_install_that_could_only_be_simulated(app: Reviewed) -> None:
    operator, group = f"{app.name}-operator", "simulated.approval.test.io"
    app.engine.repository.addon(operator, custom_resource_definition(group, "Lever"))
    app.write("1", custom_resource(group, "Lever", "lever", size=1), dependsOn=[operator])

    run = app.sync(app.review())

    assert_synced(run)
    assert run.final_plan and run.final_plan.replan_cause


def test_plan_recomputed_under_the_lock_must_not_exceed_the_reviewed_plan(upgrade: Reviewed) -> None:
    def edit_and_force_replan(name: str, **data: str) -> None:
        upgrade.edit(name, **data)
        upgrade.kube.annotate_addon(upgrade.name, **{f"edited-{name}": "true"})

    exceeding = upgrade.sync(upgrade.review(), after_planning=lambda: edit_and_force_replan("steady", key="hotfix"))
    assert f"update ConfigMap {upgrade.name}/steady" in assert_rejected(exceeding, Code.REVIEW_EXCEEDED)

    plan = upgrade.review()
    covered = upgrade.sync(plan, after_planning=lambda: edit_and_force_replan("settings", beside="theirs"))
    assert_synced(covered)
    assert covered.final_plan and covered.final_plan.digest != upgrade.digest(plan)


def test_review_covers_completing_an_interrupted_sync_but_no_later_sync(upgrade: Reviewed) -> None:
    plan = upgrade.review()
    upgrade.sync(plan, on_step=stop_after_apply)
    assert (upgrade.version, upgrade.exists("old"), upgrade.status["history"][0]["outcome"]) == ("2", True, "Started")

    assert_synced(upgrade.sync(plan))
    assert not upgrade.exists("old")
    history = [(entry["outcome"], entry.get("approved")) for entry in upgrade.status["history"]]
    assert history == [("Synced", upgrade.digest(plan)), ("Interrupted", upgrade.digest(plan)), ("Synced", None)]

    assert_idle(upgrade.sync(plan))
    upgrade.edit("settings", version="1")
    assert_rejected(upgrade.sync(plan))


def test_addon_missing_from_the_review_is_rejected_while_others_sync(app: Reviewed) -> None:
    app.write("1")
    plan, late = app.review(), f"{app.name}-late"
    app.engine.repository.addon(late, STEADY)

    run = app.engine.sync(expect_plan=plan)

    assert f"create ConfigMap {late}/steady" in assert_rejected(run[late], Code.NOT_REVIEWED)
    run.assert_synced(app.name)


def test_reviewed_handover_does_not_approve_pruning(upgrade: Reviewed) -> None:
    repository, new_owner = upgrade.engine.repository, f"{upgrade.name}-taker"
    repository.addon(new_owner, OLD, namespace=upgrade.name)
    plan = upgrade.review()
    repository.undefine(new_owner)

    assert "old (now prune, was keep)" in assert_rejected(upgrade.sync(plan))


@pytest.mark.long
def test_new_or_changed_hook_invalidates_a_review(upgrade: Reviewed) -> None:
    title = f"pre-upgrade hook ConfigMap {upgrade.name}/pre-upgrade"
    upgrade.write("2", versioned_hook("pre-upgrade", "2"), skipHooks=True)
    without_hooks = build_plan_outline(upgrade.review())
    upgrade.write("2", versioned_hook("pre-upgrade", "2"))
    assert f"{title} (new in the plan)" in assert_rejected(upgrade.sync(without_hooks))

    plan = upgrade.review()
    upgrade.write("2", versioned_hook("pre-upgrade", "3"))
    assert f"{title} (changed in the source)" in assert_rejected(upgrade.sync(plan))

    upgrade.write("2", versioned_hook("pre-upgrade", "2"))
    assert_synced(upgrade.sync(plan))


@pytest.mark.long
def test_review_covers_recreating_an_object_deleted_by_a_reviewed_hook(
    upgrade: Reviewed, monkeypatch: pytest.MonkeyPatch
) -> None:
    call_during_next_hook(monkeypatch, lambda: upgrade.kube.delete("configmap", "steady", upgrade.name))
    upgrade.write("2", STEADY, hook(bare_pod("clear"), "pre-upgrade"))

    run = upgrade.sync(upgrade.review())

    assert_synced(run)
    assert (run.result.count_applied("create"), upgrade.exists("steady")) == (1, True)


@pytest.mark.long
def test_failed_hook_is_retried_under_the_same_approval(upgrade: Reviewed) -> None:
    failing = hook(bare_pod("check", "fail"), "post-upgrade")
    upgrade.write("2", versioned_hook("pre-upgrade", "2"), failing, manualSync=True)
    assert_waiting(upgrade.sync())
    plan = upgrade.review()
    upgrade.request(upgrade.digest(plan))

    assert hook_outcomes(upgrade.sync(plan)) == ["pre-upgrade Succeeded", "check Failed"]
    assert hook_outcomes(upgrade.sync(plan)) == ["check Failed"]
    history = [(entry["outcome"], entry.get("attempts")) for entry in upgrade.status["history"]]
    assert history == [("Error", 2), ("Synced", None)]


def test_addon_resource_is_deleted_only_if_the_removal_was_reviewed(upgrade: Reviewed) -> None:
    before_removal = upgrade.review()
    upgrade.engine.repository.undefine(upgrade.name)

    assert "delete the Addon resource" in assert_rejected(upgrade.sync(before_removal), Code.REVIEW_EXCEEDED)
    assert upgrade.sync(upgrade.review()).result.resource_deleted


def test_uninstall_needs_its_own_review(upgrade: Reviewed) -> None:
    blob = upgrade.engine.repository.undefine(upgrade.name)
    removal_plan = upgrade.review()
    upgrade.kube.annotate_addon(upgrade.name, uninstall=blob)
    assert "settings (new in the plan: prune)" in assert_rejected(upgrade.sync(removal_plan))

    plan = upgrade.review()
    upgrade.edit("old", key="precious")
    assert "old (changed in the cluster)" in assert_rejected(upgrade.sync(plan))

    assert upgrade.sync(upgrade.review()).result.resource_deleted
    assert not upgrade.exists("old")


@pytest.mark.long
def test_review_covers_continuing_an_uninstall_after_a_failed_hook(app: Reviewed) -> None:
    app.write("1", hook(bare_pod("backup"), "pre-delete"), hook(bare_pod("check", "fail"), "pre-delete"))
    assert_synced(app.sync())
    app.kube.annotate_addon(app.name, uninstall=app.engine.repository.undefine(app.name))
    plan = app.review()

    assert hook_outcomes(app.sync(plan)) == ["backup Succeeded", "check Failed"]
    assert hook_outcomes(app.sync(plan)) == ["check Failed"]


@pytest.mark.long
def test_review_covers_finishing_an_uninstall_that_left_only_the_addon_resource(
    upgrade: Reviewed, monkeypatch: pytest.MonkeyPatch
) -> None:
    upgrade.kube.annotate_addon(upgrade.name, uninstall=upgrade.engine.repository.undefine(upgrade.name))
    plan = upgrade.review()
    with monkeypatch.context() as patched:
        patched.setattr(store, "build_delete_options", lambda uid, _version: build_delete_options(uid, "1"))
        assert not upgrade.sync(plan).result.resource_deleted
    assert upgrade.status["uninstall"] == "done"

    assert upgrade.sync(plan).result.resource_deleted
