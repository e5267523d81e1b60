"""An approval is bound to what was seen: expected plans and digests, sync requests; and rollback and history."""

from __future__ import annotations

import json
from collections.abc import Callable
from itertools import count
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.cluster.client import Client, delete_options
from ansible_collections.rendimiento.addons.plugins.module_utils.model.expectation import outline
from ansible_collections.rendimiento.addons.plugins.module_utils.steps import convergence, sync_requests
from ansible_collections.rendimiento.addons.plugins.module_utils.steps.records import list_records
from local_cluster import Cluster
from tests.integration.audit import Audit
from tests.integration.engine import AddonRun
from tests.integration.hook_objects import at_work, failing_hook, hook
from tests.integration.kubectl import Kubectl, Object
from tests.integration.objects import config_map, custom, custom_kind, deployment, job, service
from tests.integration.reviews import Reviewed
from tests.integration.scene import Scene
from tests.integration.stage import carried

APPROVED = "rendimiento.ai/approved-digest"
OLD, STEADY = config_map("old"), config_map("steady")
NUMBERS = count()


@pytest.fixture
def app(tmp_path: Path, bootstrapped: Cluster, kubectl: Kubectl) -> Reviewed:
    return Reviewed(tmp_path, f"approval-{next(NUMBERS)}", bootstrapped, kubectl)


@pytest.fixture
def upgrade(app: Reviewed) -> Reviewed:
    """Version 1 runs. Version 2 in git updates ``settings``, prunes ``old`` and leaves ``steady`` as it is."""
    app.commit("1", OLD, STEADY)
    synced(app.sync())
    app.commit("2", STEADY)
    return app


@pytest.fixture
def manual(upgrade: Reviewed) -> Reviewed:
    """The same, and version 2 waits for a request."""
    upgrade.commit("2", STEADY, manualSync=True)
    held(upgrade.sync(), "OutOfSync")
    return upgrade


def synced(run: AddonRun) -> None:
    assert run.outcome.phase == "Synced", run.outcome.message


def held(run: AddonRun, phase: str = "Error") -> str:
    """Why nothing was done."""
    assert (run.outcome.phase, run.outcome.changed) == (phase, False), run.outcome.message
    return run.outcome.message


def versioned_hook(event: str, version: str) -> Object:
    return hook(config_map(event, data={"version": version}), event)


def leave_git(app: Reviewed) -> str:
    """Remove the definition; returns the mark that would make an uninstall of it."""
    mark = app.stage.repository.undefine(app.name)
    app.stage.repository.commit()
    return mark


def ran(run: AddonRun) -> list[str]:
    return [f"{one.key.name} {one.outcome}" for one in run.outcome.hooks]


def write_status(app: Reviewed, kind: str, name: str, status: Object) -> None:
    patch = json.dumps({"status": status})
    app.kubectl.run("patch", kind, name, "-n", app.name, "--subresource=status", "--type=merge", "--patch", patch)


def forget(app: Reviewed, name: str) -> None:
    write_status(app, "radd", app.name, {"objects": [one for one in app.status["objects"] if one["name"] != name]})


def slip_into_inventory(app: Reviewed) -> None:
    app.kubectl.create(config_map("victim", app.name, labels={"rendimiento.ai/addon": app.name}))
    uid = app.kubectl.get("configmap", "victim", app.name)["metadata"]["uid"]
    entries = app.status["objects"]
    [like] = [one for one in entries if one["name"] == "old"]
    write_status(app, "radd", app.name, {"objects": [*entries, like | {"name": "victim", "uid": uid}]})


# An expected plan

MOVES: dict[str, tuple[Callable[[Reviewed], object], str]] = {
    "live": (lambda app: app.edit("settings", version="hotfix"), "settings (changed in the cluster)"),
    "live-to-prune": (lambda app: app.edit("old", key="precious"), "old (changed in the cluster)"),
    "live-unchanged": (
        lambda app: app.edit("steady", key="hotfix"),
        "steady (changed in the cluster; now update, was unchanged)",
    ),
    "source": (lambda app: app.commit("3", STEADY), "settings (changed in the source)"),
    "source-grows": (lambda app: app.commit("2", STEADY, config_map("new")), "new (new in the plan: create)"),
    "definition": (lambda app: app.commit("2", STEADY, prune=False), "old ("),
    "inventory-grows": (slip_into_inventory, "victim (new in the plan: prune)"),
    "inventory-shrinks": (lambda app: forget(app, "old"), "old (left the plan)"),
    "inventory-of-source": (lambda app: forget(app, "steady"), "steady (changed in the inventory)"),
}


@pytest.mark.parametrize("what", MOVES)
def test_what_moved_since_the_review_is_refused_by_name(upgrade: Reviewed, audit: Audit, what: str) -> None:
    move, told = MOVES[what]
    plan = upgrade.review()
    move(upgrade)
    mark = audit.mark()

    for form in (plan, outline(plan)):
        assert held(upgrade.sync(form)).startswith(f"moved since the review: ConfigMap {upgrade.name}/{told}")
    assert "moved since the review: its digest is" in held(upgrade.sync(digest=plan["addons"][upgrade.name]["digest"]))
    assert not audit.since(mark).writes.on_objects


def test_a_status_write_or_an_unrelated_commit_is_no_move(app: Reviewed) -> None:
    kind = custom_kind("approval.test.io", "Dial")
    free = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    kind["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["status"] = free
    app.commit("1", service("web"), kind, custom("approval.test.io", "Dial", "dial", size=1))
    synced(app.sync())
    app.commit("2", service("web", port=81), kind, custom("approval.test.io", "Dial", "dial", size=2))
    plan = app.review()

    seen = {"type": "Seen", "status": "True", "reason": "Test", "lastTransitionTime": "2020-01-01T00:00:00Z"}
    write_status(app, "service", "web", {"conditions": [seen | {"message": "seen"}]})
    write_status(app, "radd", app.name, {"message": "seen"})
    # This kind has no subresource for it.
    app.kubectl.merge("dials.approval.test.io", "dial", {"status": {"seen": True}}, app.name)
    app.stage.repository.write("README.md", "merged")
    app.stage.repository.commit()

    synced(app.sync(plan))
    assert app.version == "2"


def test_a_review_covers_a_first_install_that_could_only_be_simulated(app: Reviewed) -> None:
    operator = f"{app.name}-operator"
    app.stage.addon(operator, custom_kind("approval.test.io", "Lever"))
    app.commit("1", custom("approval.test.io", "Lever", "lever", size=1), dependsOn=[operator])

    run = app.sync(app.review())

    synced(run)
    assert carried(run).replan_reason


def test_a_plan_made_anew_under_the_lock_may_do_no_more_than_the_reviewed_one(upgrade: Reviewed) -> None:
    def meanwhile(name: str, **data: str) -> None:
        upgrade.edit(name, **data)
        upgrade.kubectl.annotate(upgrade.name, **{f"edited-{name}": "true"})

    more = upgrade.sync(upgrade.review(), meanwhile=lambda: meanwhile("steady", key="hotfix"))
    assert f"would now update ConfigMap {upgrade.name}/steady, which the review does not cover" in held(more)

    plan = upgrade.review()
    same = upgrade.sync(plan, meanwhile=lambda: meanwhile("settings", beside="theirs"))
    synced(same)
    assert carried(same).digest != plan["addons"][upgrade.name]["digest"]


def test_a_killed_sync_is_finished_under_its_review_which_is_then_used_up(upgrade: Reviewed) -> None:
    plan = upgrade.review()
    upgrade.engine(plan).run_until_applied(upgrade.name)
    assert (upgrade.version, upgrade.has("old"), upgrade.status["history"][0]["outcome"]) == ("2", True, "Started")

    synced(upgrade.sync(plan))
    assert not upgrade.has("old")
    digest = plan["addons"][upgrade.name]["digest"]
    told = [(entry["outcome"], entry.get("approved")) for entry in upgrade.status["history"]]
    assert told == [("Synced", digest), ("Interrupted", digest), ("Synced", None)]

    held(upgrade.sync(plan), "")
    upgrade.edit("settings", version="1")
    held(upgrade.sync(plan))


def test_an_addon_that_the_review_did_not_have_is_refused_and_the_others_go_on(upgrade: Reviewed) -> None:
    plan, late = upgrade.review(), f"{upgrade.name}-late"
    upgrade.stage.addon(late, STEADY)
    upgrade.stage.repository.commit()

    runs = upgrade.engine(plan).run(check=False)

    assert held(runs[late]).startswith("was not reviewed, and would create")
    synced(runs[upgrade.name])


def test_a_reviewed_hand_over_does_not_approve_a_deletion(upgrade: Reviewed) -> None:
    taker = f"{upgrade.name}-taker"
    upgrade.stage.addon(taker, OLD, namespace=upgrade.name)
    upgrade.stage.repository.commit()
    plan = upgrade.review()
    upgrade.stage.repository.git("revert", "--no-edit", "HEAD")

    assert "old (now prune, was keep)" in held(upgrade.sync(plan))


def test_hooks_are_part_of_what_is_reviewed(upgrade: Reviewed) -> None:
    upgrade.commit("2", versioned_hook("pre-upgrade", "2"), skipHooks=True)
    without = outline(upgrade.review())
    upgrade.commit("2", versioned_hook("pre-upgrade", "2"))
    title = f"pre-upgrade hook ConfigMap {upgrade.name}/pre-upgrade"
    assert f"{title} (new in the plan)" in held(upgrade.sync(without))

    plan = upgrade.review()
    upgrade.commit("2", versioned_hook("pre-upgrade", "3"))
    assert f"{title} (changed in the source)" in held(upgrade.sync(plan))

    synced(upgrade.sync(upgrade.review()))


def test_what_an_approved_hook_takes_away_is_restored(upgrade: Reviewed, monkeypatch: pytest.MonkeyPatch) -> None:
    at_work(monkeypatch, lambda: upgrade.kubectl.run("delete", "configmap", "steady", "-n", upgrade.name))
    upgrade.commit("2", STEADY, job("clear", annotations={"helm.sh/hook": "pre-upgrade"}))

    run = upgrade.sync(upgrade.review())

    synced(run)
    assert (run.outcome.count("create"), upgrade.has("steady")) == (1, True)


def test_a_failed_hook_is_tried_again_under_the_same_approval(manual: Reviewed) -> None:
    manual.commit("2", versioned_hook("pre-upgrade", "2"), failing_hook("check", "post-upgrade"), manualSync=True)
    plan = manual.review()
    manual.request(plan["addons"][manual.name]["digest"])

    assert ran(manual.sync(plan)) == ["pre-upgrade Succeeded", "check Failed"]
    assert ran(manual.sync(plan)) == ["check Failed"]
    assert [(one["outcome"], one.get("attempts")) for one in manual.status["history"]] == [
        ("Error", 2),
        ("Synced", None),
    ]


def test_a_record_is_dropped_only_when_that_was_reviewed(upgrade: Reviewed) -> None:
    before = upgrade.review()
    leave_git(upgrade)

    assert "the review does not cover that its record is dropped" in held(upgrade.sync(before))
    assert upgrade.sync(upgrade.review()).outcome.dropped


def test_an_uninstall_needs_a_review_of_its_own(upgrade: Reviewed) -> None:
    mark = leave_git(upgrade)
    of_drop = upgrade.review()
    upgrade.kubectl.annotate(upgrade.name, uninstall=mark)
    assert "settings (new in the plan: prune)" in held(upgrade.sync(of_drop))

    plan = upgrade.review()
    upgrade.edit("old", key="precious")
    assert "old (changed in the cluster)" in held(upgrade.sync(plan))

    assert upgrade.sync(upgrade.review()).outcome.dropped
    assert not upgrade.has("old")


def test_an_uninstall_that_stopped_between_its_hooks_goes_on_under_its_review(app: Reviewed) -> None:
    app.commit("1", job("backup", annotations={"helm.sh/hook": "pre-delete"}), failing_hook("check", "pre-delete"))
    synced(app.sync())
    app.kubectl.annotate(app.name, uninstall=leave_git(app))
    plan = app.review()

    assert ran(app.sync(plan)) == ["backup Succeeded", "check Failed"]
    assert ran(app.sync(plan)) == ["check Failed"]


def test_an_uninstall_that_left_only_its_record_ends_under_its_review(
    upgrade: Reviewed, monkeypatch: pytest.MonkeyPatch
) -> None:
    upgrade.kubectl.annotate(upgrade.name, uninstall=leave_git(upgrade))
    plan = upgrade.review()
    with monkeypatch.context() as patched:
        patched.setattr(convergence, "delete_options", lambda uid, _version: delete_options(uid, "1"))
        assert not upgrade.sync(plan).outcome.dropped
    assert upgrade.status["uninstall"] == "done"
    assert upgrade.sync(plan).outcome.dropped


# Sync requests


def test_a_request_lets_through_what_was_shown_and_nothing_else(manual: Reviewed) -> None:
    shown = manual.status["preview"]["digest"]
    assert shown == manual.review()["addons"][manual.name]["digest"]
    assert [manual.request(check=True).changed, manual.request().changed, manual.request().changed] == [
        True,
        True,
        False,
    ]
    record = manual.kubectl.record(manual.name)
    assert (record["spec"]["syncRequest"], record["metadata"]["annotations"][APPROVED]) == (1, shown)

    manual.commit("3", STEADY, manualSync=True)
    assert f"moved since a sync was requested for digest {shown}" in held(manual.sync(), "OutOfSync")

    manual.request()
    synced(manual.sync())
    assert (manual.version, manual.status["appliedSyncRequest"]) == ("3", 2)
    assert APPROVED not in manual.kubectl.record(manual.name)["metadata"]["annotations"]


def test_a_request_while_nothing_is_pending_is_not_kept_for_later(manual: Reviewed) -> None:
    manual.raise_counter(1)
    synced(manual.sync())
    assert not manual.request().changed
    manual.raise_counter(2)
    synced(manual.sync())

    manual.commit("3", manualSync=True)
    held(manual.sync(), "OutOfSync")


@pytest.mark.parametrize("ask", [Reviewed.request, lambda app: app.raise_counter(1)], ids=["digest", "counter"])
def test_a_request_outlives_a_kill_but_covers_nothing_new(manual: Reviewed, ask: Callable[[Reviewed], object]) -> None:
    ask(manual)
    manual.engine().run_until_applied(manual.name)
    manual.commit("3", STEADY, manualSync=True)
    held(manual.sync(), "OutOfSync")
    manual.commit("2", STEADY, manualSync=True)
    manual.edit("steady", key="hotfix")
    assert f"would now update ConfigMap {manual.name}/steady" in held(manual.sync(), "OutOfSync")

    manual.kubectl.run(
        *("apply", "--server-side", "--force-conflicts", "--field-manager=rendimiento-addons", "-f", "-"),
        text=json.dumps(config_map("steady", manual.name, labels={"rendimiento.ai/addon": manual.name})),
    )
    synced(manual.sync())
    assert not manual.has("old")


def test_requests_count_from_the_start_when_a_definition_returns(manual: Reviewed) -> None:
    manual.raise_counter(7)
    synced(manual.sync())
    leave_git(manual)
    assert manual.sync().outcome.dropped
    manual.commit("3", STEADY, manualSync=True)
    held(manual.sync(), "OutOfSync")

    manual.raise_counter(1)
    synced(manual.sync())
    assert (manual.version, len(manual.status["history"])) == ("3", 3)


def test_a_request_that_comes_during_a_sync_is_for_the_next_one(app: Reviewed, monkeypatch: pytest.MonkeyPatch) -> None:
    app.commit("1", job("migrate", annotations={"helm.sh/hook": "pre-install"}), manualSync=True)
    app.sync()
    app.request()
    at_work(monkeypatch, lambda: app.request("a" * 32))

    synced(app.sync())

    record = app.kubectl.record(app.name)
    assert (record["spec"]["syncRequest"], record["status"]["appliedSyncRequest"]) == (2, 1)
    assert record["metadata"]["annotations"][APPROVED] == "a" * 32


def test_two_requests_at_once_each_get_their_number(manual: Reviewed, monkeypatch: pytest.MonkeyPatch) -> None:
    def overtaken(client: Client) -> object:
        records = list_records(client)
        monkeypatch.undo()
        assert manual.request("a" * 32).number == 1
        return records

    monkeypatch.setattr(sync_requests, "list_records", overtaken)

    assert manual.request("b" * 32).number == 2
    assert manual.kubectl.record(manual.name)["metadata"]["annotations"][APPROVED] == "b" * 32


# Rollback and history


def test_a_revert_is_an_upgrade_with_the_hooks_of_the_old_version(app: Reviewed) -> None:
    events = [f"{moment}-{what}" for moment in ("pre", "post") for what in ("install", "upgrade", "rollback")]
    for version in ("1", "2"):
        app.commit(version, *(versioned_hook(event, version) for event in events))
        synced(app.sync(app.review()))
    app.stage.repository.git("revert", "--no-edit", "HEAD")

    assert ran(app.sync()) == ["pre-upgrade Succeeded", "post-upgrade Succeeded"]
    assert app.version == app.kubectl.get("configmap", "pre-upgrade", app.name)["data"]["version"] == "1"
    assert app.status["history"][0]["changes"] == {"update": 1, "hook": 2}


def test_history_tells_of_failures_once_and_of_the_revert(app: Reviewed) -> None:
    good = app.commit("1")
    synced(app.sync())
    bad = app.commit("2", deployment("web", outcome="unready"), wait=1)
    assert [app.sync().outcome.phase for _ in range(2)] == ["Error", "Error"]
    app.stage.repository.git("revert", "--no-edit", "HEAD")
    synced(app.sync())
    held(app.sync(), "")

    back, failed, first = app.status["history"]
    assert [(one["outcome"], one["commit"], one["changes"]) for one in (back, failed, first)] == [
        ("Synced", app.stage.repository.git("rev-parse", "HEAD"), {"update": 1, "prune": 1}),
        ("Error", bad, {"update": 1, "create": 1}),
        ("Synced", good, {"create": 2}),
    ]
    assert back["digest"] == first["digest"] != failed["digest"]
    assert f"Deployment {app.name}/web" in failed["message"]
    assert first["time"] <= failed["time"] <= back["time"]
    assert len({back["run"], failed["run"], first["run"]}) == 3
    assert app.version == "1"


# The playbooks


@pytest.mark.long
def test_review_request_and_sync_as_jobs_of_a_workflow(
    new_scene: Callable[[str], Scene], kubectl: Kubectl, audit: Audit, tmp_path: Path
) -> None:
    scene, name, file = new_scene("approval"), "approval-played", tmp_path / "plan.json"
    account = "system:serviceaccount:rendimiento-system:rendimiento-addons"

    def commit(text: str) -> None:
        scene.repository.addon(name, config_map("settings", data={"text": text}), createNamespace=True, manualSync=True)
        scene.repository.commit()

    commit("{{ no template }}")
    preview = scene.sync(check=True, plan_file=str(file), environment={"ANSIBLE_SHOW_CUSTOM_STATS": "1"}).succeeded()
    artifact = json.JSONDecoder().raw_decode(preview.output.partition("RUN: ")[2])[0]["addon_plan"]
    digest = artifact["addons"][name]["digest"]
    assert f"to sync this and nothing else: -e addon_expect_digest={name}:{digest}" in preview.output

    commit("slipped in")
    refused = scene.sync(expect_plan=str(file)).failed()
    assert f"ConfigMap {name}/settings (changed in the source)" in refused.why(name)
    assert kubectl.phase(name) == "Error"

    commit("{{ no template }}")
    mark = audit.mark()
    scene.playbooks.run("request_sync", scene.variables("platform", expect_plan=artifact)).succeeded()
    [request] = audit.since(mark).writes
    job = {"AWX_PRIVATE_DATA_DIR": str(tmp_path), "JOB_ID": "42"}
    scene.sync(user="platform", impersonate=account, expect_plan=artifact, environment=job).succeeded()

    entry = kubectl.record(name)["status"]["history"][0]
    told = [entry[field] for field in ("outcome", "approved", "user", "startedBy")]
    assert told == ["Synced", digest, request.caller, "AWX job 42"]
