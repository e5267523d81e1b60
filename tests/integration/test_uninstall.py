"""Uninstall: the mark, the rehearsal, the order, what stays, what stops it, and what comes afterwards."""

from __future__ import annotations

import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.model.expectation import read_expectation
from ansible_collections.rendimiento.addons.plugins.module_utils.model.plan_document_schema import PLAN_DOCUMENT_SCHEMA
from ansible_collections.rendimiento.addons.plugins.module_utils.steps import apply
from local_cluster import Cluster
from tests.integration.audit import Audit, Requests
from tests.integration.child_run import ChildRuns, Deadly
from tests.integration.hook_objects import at_work, failing_hook, hook
from tests.integration.identities import account, grant, rule
from tests.integration.kubectl import Kubectl, Object, wait_until
from tests.integration.objects import config_map, custom, custom_kind, deployment, job, secret, volume, volume_claim
from tests.integration.scene import Scene
from tests.integration.stage import Stage, all_synced, carried, kept, planned, pruned
from tests.integration.story import Story

STATE = "rendimiento-system"
FINALIZER = "example.com/cleanup"
PASSWORD = "swordfish-of-a-deleted-secret"


@pytest.fixture
def name(request: pytest.FixtureRequest) -> str:
    """Of the test's add-on and its namespace."""
    case = getattr(request.node, "callspec", None)
    return f"uninstall-{request.function.__code__.co_firstlineno}{f'-{case.id}' if case else ''}"


@pytest.fixture
def stage(name: str, tmp_path: Path, bootstrapped: Cluster, kubectl: Kubectl) -> Stage:
    return Stage.of(tmp_path, name, bootstrapped, kubectl)


def instant_hook(name: str, event: str) -> Object:
    return hook(config_map(name), event)


def farewell() -> Object:
    made = failing_hook("farewell", "post-delete")
    made["spec"]["template"]["spec"]["containers"][0]["args"] = [f"--login={PASSWORD}"]
    return made


def database(group: str, name: str, namespace: str | None = None) -> Object:
    made = custom(group, "Database", name, namespace, size=1)
    made["metadata"]["finalizers"] = [FINALIZER]
    return made


def installed(stage: Stage, name: str, *objects: Object, **fields: Any) -> None:
    stage.addon(name, config_map("app"), *objects, **fields)
    all_synced(stage.sync())


def runs_on(stage: Stage, name: str) -> bool:
    return stage.kubectl.find("configmap", "app", name) is not None


def done(requests: Requests) -> list[str]:
    """The hooks that were created and the objects that were deleted, in their order."""
    wanted = (one for one in requests.writes.on_objects if one.verb in ("create", "delete") and one.code < 300)
    return [f"{one.verb} {one.name}" for one in wanted]


def test_an_operator_is_rehearsed_uninstalled_and_installed_again(
    new_scene: Callable[[str], Scene], bootstrapped: Cluster, kubectl: Kubectl, audit: Audit, tmp_path: Path
) -> None:
    name, group = "uninstall-operator", "uninstall-operator.example.com"
    scene, databases = new_scene(name), f"databases.{group}"
    repository = scene.repository
    engine = Stage.of(tmp_path, name, bootstrapped, kubectl).engine
    stage = Stage(repository, replace(engine, repository=repository.path, folder=repository.folder), kubectl)
    webhooks = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
    objects = [
        *(custom_kind(group, "Database"), database(group, "orders"), deployment("operator")),
        *(volume(name), volume_claim("data", volume=name), {**webhooks, "metadata": {"name": name}}),
        *(instant_hook(event, event) for event in ("pre-install", "pre-upgrade", "pre-delete", "post-delete")),
    ]
    stage.addon(name, *objects, prune=False, maxDelete=0)
    all_synced(stage.sync())
    kubectl.create(database(group, "foreign", name))
    claim = kubectl.get("pvc", "data", name)["metadata"]["uid"]
    platform: dict[str, Any] = {"user": "platform", "impersonate": account(STATE, "rendimiento-addons")}

    mark, plan_file, preview = audit.mark(), tmp_path / "plan.json", tmp_path / "preview.md"
    variables = scene.variables(name=name, plan_file=str(plan_file), preview_file=str(preview), **platform)
    told = " ".join(scene.playbooks.run("mark_uninstall", variables, check=True).succeeded().output.split())
    assert not audit.since(mark).writes
    for line in (
        f"goes: Deployment {name}/operator",
        f"stays: PersistentVolumeClaim {name}/data (protected kind",
        f"stays: CustomResourceDefinition {databases} (protected kind",
        f"stays: ConfigMap {name}/pre-install (left by a hook)",
        f"waits: Database {name}/orders has finalizers ({FINALIZER}); it is deleted before its operator",
        f"will hang: Database {name}/foreign",
    ):
        assert line in told
    assert f"will hang: Database {name}/foreign" in preview.read_text()
    jsonschema.validate(json.loads(plan_file.read_text()), PLAN_DOCUMENT_SCHEMA)

    assert scene.playbooks.run("mark_uninstall", variables).succeeded().changed == 1
    assert kubectl.record(name)["metadata"]["annotations"]["rendimiento.ai/uninstall"] == repository.undefine(name)
    repository.remove(name)
    repository.commit()
    mark = audit.mark()
    with ThreadPoolExecutor(1) as pool:
        sync = pool.submit(scene.sync, expect_plan=str(plan_file), **platform)

        def is_deleted() -> bool:
            return sync.done() or "deletionTimestamp" in kubectl.get(databases, "orders", name)["metadata"]

        wait_until(is_deleted, "the database is deleted", seconds=180, poll=0.5)
        assert "deletionTimestamp" not in kubectl.get("deployment", "operator", name)["metadata"]
        kubectl.merge(databases, "orders", {"metadata": {"finalizers": None}}, name)
        result = sync.result().succeeded()
    requests = audit.since(mark)
    order = ["create pre-delete", f"delete {name}", "delete orders", "delete operator", "create post-delete"]
    assert done(requests) == order
    last = [one for one in requests.writes if not one.on_lock][-1]
    assert (last.verb, last.on_record) == ("delete", True)
    assert result.why(name).startswith("uninstalled: 3 objects deleted, 4 kept")
    assert f"stays: ConfigMap {name}/post-delete (left by a hook)" in " ".join(result.output.split())
    assert not kubectl.find("secret", f"addon-{name}-applied", STATE)
    assert "deletionTimestamp" not in kubectl.get(databases, "foreign", name)["metadata"]

    repository.git("revert", "--no-edit", "HEAD")
    mark = audit.mark()
    all_synced(stage.sync())
    assert done(audit.since(mark)) == ["delete pre-install", "create pre-install"]
    assert kubectl.get("pvc", "data", name)["metadata"]["uid"] == claim
    assert kubectl.find(databases, "orders", name)
    assert set(stage.inventory(name).values()) == {"applied"}
    history = kubectl.record(name)["status"]["history"]
    assert [one["outcome"] for one in history] == ["Synced", "Uninstalled", "Synced"]
    assert history[1]["changes"] == {"prune": 3, "hook": 2}


def test_a_file_that_was_deleted_by_accident_returns_without_a_hook_or_a_change(
    stage: Stage, name: str, audit: Audit
) -> None:
    events = "pre-install,post-install,pre-upgrade,post-upgrade,pre-delete,post-delete"
    installed(stage, name, instant_hook("always", events))
    before, mark = stage.kubectl.record(name)["status"], audit.mark()
    stage.repository.undefine(name)
    assert stage.sync()[name].outcome.dropped
    stage.repository.git("revert", "--no-edit", "HEAD")
    all_synced(stage.sync())
    assert not audit.since(mark).writes.on_objects
    after = stage.kubectl.record(name)["status"]
    assert (after["appliedHash"], after["deleteHooks"]) == (before["appliedHash"], True)


@pytest.mark.parametrize("case", ["edited", "edited-shallow", "same-shallow", "true"])
def test_the_mark_counts_for_the_file_that_it_was_set_for(stage: Stage, name: str, case: str, tmp_path: Path) -> None:
    installed(stage, name)
    repository, engine = stage.repository, stage.engine
    blob = repository.git("rev-parse", f"HEAD:{repository.file_of(name)}")
    stage.kubectl.annotate(name, uninstall="true" if case == "true" else blob)
    if case != "same-shallow":
        repository.define(name, createNamespace=True, title="edited")
        repository.commit()
    if "shallow" in case:
        all_synced(stage.sync())
    repository.undefine(name)
    repository.commit()
    if "shallow" in case:
        repository.git("clone", "--quiet", "--depth=1", f"file://{repository.path}", str(tmp_path / "shallow"))
        engine = replace(engine, repository=tmp_path / "shallow")
    assert engine.run(check=False)[name].outcome.dropped
    assert runs_on(stage, name) is case.startswith("edited")


def test_a_run_at_a_commit_before_the_file_uninstalls_nothing(stage: Stage, name: str) -> None:
    stage.repository.write(f"{stage.repository.folder}/.gitkeep", "")
    early = stage.repository.commit()
    installed(stage, name)
    stage.uninstall(name)
    assert "no commit between" in replace(stage.engine, revision=early).run(check=False)[name].failure
    assert runs_on(stage, name)


def test_a_mark_that_is_taken_back_during_the_run_deletes_nothing(stage: Stage, name: str) -> None:
    installed(stage, name)
    stage.uninstall(name)
    stage.repository.commit()
    run = stage.engine.run(check=False, meanwhile=lambda: stage.kubectl.annotate(name, uninstall=None))[name]
    assert "mark for uninstall was changed" in run.failure
    assert runs_on(stage, name)


def test_an_old_branch_does_not_revive_a_mark_that_is_out_of_date(stage: Stage, name: str) -> None:
    installed(stage, name)
    repository = stage.repository
    stage.uninstall(name)
    abandoned = repository.commit()
    repository.git("reset", "--hard", "HEAD^")
    repository.define(name, createNamespace=True, title="stays after all")
    all_synced(stage.sync())
    assert "no commit between" in replace(stage.engine, revision=abandoned).run(check=False)[name].failure
    assert runs_on(stage, name)


@pytest.mark.parametrize("brake", [{"uninstall": None}, {"paused": "true"}], ids=["unmarked", "paused"])
def test_it_can_be_stopped_while_a_pre_delete_hook_runs(
    stage: Stage, name: str, monkeypatch: pytest.MonkeyPatch, brake: dict[str, str | None]
) -> None:
    installed(stage, name, job("backup", annotations={"helm.sh/hook": "pre-delete"}))
    stage.uninstall(name)
    at_work(monkeypatch, lambda: stage.kubectl.annotate(name, **brake))
    assert "is not uninstalled" in stage.sync()[name].failure
    assert runs_on(stage, name)


def test_a_pre_delete_hook_may_delete_and_change_objects_and_kinds(
    stage: Stage, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    def uninstaller() -> None:
        stage.kubectl.run("delete", "crd", f"settings.{group}")
        wait_until(lambda: group not in stage.kubectl.run("api-versions"), "its kind is not served any more")
        stage.kubectl.run("annotate", "configmap", "dear", "helm.sh/resource-policy=keep", f"--namespace={name}")

    group = f"{name}.example.com"
    objects = [custom_kind(group, "Setting"), custom(group, "Setting", "one", size=1), config_map("dear")]
    installed(stage, name, *objects, job("uninstaller", annotations={"helm.sh/hook": "pre-delete"}))
    stage.uninstall(name)
    reviewed = read_expectation(None, carried(stage.preview()[name]).digest)
    at_work(monkeypatch, uninstaller)
    run = replace(stage.engine, expectation=reviewed).run(check=False)[name]
    assert run.outcome.message.startswith("uninstalled: 1 object deleted, 2 kept")
    assert list(kept(run)) == [f"ConfigMap {name}/dear", f"Namespace {name}"]


def test_a_failed_pre_delete_hook_stops_it_and_a_returning_file_calls_it_off(
    stage: Stage, name: str, audit: Audit
) -> None:
    installed(stage, name, instant_hook("backup", "pre-delete"), failing_hook("guard", "pre-delete"))
    stage.uninstall(name)
    assert f"Job {name}/guard" in stage.sync()[name].failure
    assert (stage.kubectl.phase(name), runs_on(stage, name)) == ("Error", True)
    # This was meant for that uninstall, and not for the next.
    stage.kubectl.merge("radd", name, {"spec": {"skipHooks": True}})
    stage.repository.git("revert", "--no-edit", "HEAD")
    mark = audit.mark()
    all_synced(stage.sync())
    assert not audit.since(mark).writes.on_objects
    assert "rendimiento.ai/uninstall" not in stage.kubectl.record(name)["metadata"]["annotations"]
    stage.uninstall(name)
    assert stage.sync()[name].failure
    assert "create backup" in done(audit.since(mark)), "that of the first attempt is out of date"


@pytest.mark.parametrize(
    ("case", "hooks"), [("waiting", ["old"]), ("guarded", ["old"]), ("half", ["new", "old"]), ("whole", ["new"])]
)
def test_the_hooks_are_those_of_the_applied_version(
    stage: Stage, name: str, audit: Audit, case: str, hooks: list[str]
) -> None:
    installed(stage, name, instant_hook("old", "pre-delete"))
    more = [failing_hook("check", "pre-upgrade")] if case == "guarded" else []
    stage.addon(name, config_map("other"), instant_hook("new", "pre-delete"), *more, manualSync=case == "waiting")
    stage.repository.commit()
    if case == "half":
        stage.engine.run_until_applied(name)
    else:
        stage.sync()
    stage.uninstall(name)
    mark = audit.mark()
    assert stage.sync()[name].outcome.dropped
    assert [one.split()[1] for one in done(audit.since(mark)) if one.startswith("create")] == hooks
    assert not stage.kubectl.list("configmaps", f"rendimiento.ai/addon={name}")


@pytest.mark.parametrize("case", ["half", "adopted", "older", "forgotten", "saved-again"])
def test_the_guard_runs_however_the_addon_came_to_be(stage: Stage, name: str, audit: Audit, case: str) -> None:
    kubectl = stage.kubectl
    stage.addon(name, config_map("app"), instant_hook("guard", "pre-delete"), adopt=case == "adopted")
    stage.repository.commit()
    if case == "adopted":
        kubectl.run("create", "namespace", name)
        kubectl.create(config_map("app", name))
    if case == "half":
        stage.engine.run_until_applied(name)
    else:
        all_synced(stage.sync())
    if case in ("older", "forgotten"):
        patch = json.dumps({"status": {"deleteHooks": None} if case == "older" else None})
        kubectl.run("patch", "radd", name, "--subresource=status", "--type=merge", f"--patch={patch}")
    if case == "saved-again":
        kubectl.annotate(name, uninstall=stage.repository.git("rev-parse", f"HEAD:{stage.repository.file_of(name)}"))
    if case in ("older", "saved-again"):
        kubectl.run("delete", "secret", f"addon-{name}-applied", f"--namespace={STATE}")
        all_synced(stage.sync())
    stage.uninstall(name)
    mark = audit.mark()
    assert stage.sync()[name].outcome.dropped
    assert done(audit.since(mark)) == ["create guard", "delete app"]


@pytest.mark.parametrize("case", ["lost", "damaged", "without-hooks"])
def test_hooks_that_are_not_known_are_only_skipped_on_request(stage: Stage, name: str, case: str) -> None:
    installed(stage, name, *([] if case == "without-hooks" else [instant_hook("guard", "pre-delete")]))
    if case == "damaged":
        stage.kubectl.merge("secret", f"addon-{name}-applied", {"data": {"version": "AAAA"}}, STATE)
    else:
        stage.kubectl.run("delete", "secret", f"addon-{name}-applied", f"--namespace={STATE}")
    stage.uninstall(name)
    if case != "without-hooks":
        assert "its delete hooks are not known" in stage.sync()[name].outcome.message
        assert (stage.kubectl.phase(name), runs_on(stage, name)) == ("Blocked", True)
        stage.kubectl.merge("radd", name, {"spec": {"skipHooks": True}})
    assert pruned(stage.sync()[name]) == [f"ConfigMap {name}/app"]


def test_dependents_hold_it_back_and_go_first_and_a_pause_holds_both(stage: Stage, name: str, audit: Audit) -> None:
    user = f"{name}-user"
    stage.addon(user, config_map("user"), dependsOn=[name])
    installed(stage, name)
    stage.uninstall(name)
    stage.repository.commit()
    held = stage.engine.run(check=False, only=[name])[name]
    assert (held.outcome.phase, f"depend on it: {user}" in held.outcome.message) == ("Blocked", True)
    stage.uninstall(user)
    stage.kubectl.annotate(user, paused="true")
    mark = audit.mark()
    assert {one: run.outcome.phase for one, run in stage.sync().items()} == {user: "Suspended", name: "Blocked"}
    assert not done(audit.since(mark))
    mark = audit.mark()
    stage.sync()
    assert not audit.since(mark).writes, "the records say it already"
    stage.kubectl.annotate(user, paused=None)
    assert [run.gate[0] for run in stage.preview().values()] == ["", ""]
    assert all(run.outcome.dropped for run in stage.sync().values())
    assert done(audit.since(mark)) == ["delete user", "delete app"]


def test_a_finalizer_that_hangs_keeps_the_operator_and_the_next_run_goes_on(
    stage: Stage, name: str, audit: Audit
) -> None:
    group = f"{name}.example.com"
    operator = [custom_kind(group, "Database"), database(group, "orders"), deployment("operator", replicas=0)]
    installed(stage, name, *operator, instant_hook("before", "pre-delete"), instant_hook("after", "post-delete"))
    stage.kubectl.merge("radd", name, {"spec": {"wait": 1}})
    stage.uninstall(name)
    run = stage.sync()[name]
    report = carried(run).uninstall
    assert report
    assert report.finalizers[0].startswith(f"may hang: Database {name}/orders")
    assert f"waits for finalizers {FINALIZER}" in run.failure
    stage.kubectl.merge(f"databases.{group}", "orders", {"metadata": {"finalizers": None}}, name)
    stage.kubectl.merge("radd", name, {"spec": {"wait": 120}})
    mark = audit.mark()
    assert stage.sync()[name].outcome.dropped
    assert done(audit.since(mark)) == ["delete operator", "create after"]


def test_nothing_is_deleted_until_an_api_service_is_gone(
    stage: Stage, name: str, audit: Audit, monkeypatch: pytest.MonkeyPatch
) -> None:
    # It has no server, so that it holds up no other test. The sync would wait a minute for its kinds.
    monkeypatch.setattr(apply, "_SERVED_WITHIN_SECONDS", 0.0)
    api = f"v1.{name}.example.com"
    spec = {"group": f"{name}.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}
    kind = {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService"}
    installed(stage, name, {**kind, "metadata": {"name": api, "finalizers": [FINALIZER]}, "spec": spec})
    stage.kubectl.merge("radd", name, {"spec": {"wait": 1}})
    stage.uninstall(name)
    mark = audit.mark()
    stage.sync()
    deleted = done(audit.since(mark))
    stage.kubectl.merge("apiservice", api, {"metadata": {"finalizers": None}})
    assert deleted == [f"delete {api}"]
    assert pruned(stage.sync()[name]) == [f"ConfigMap {name}/app"]


def test_what_moves_to_another_addon_or_has_a_keep_policy_stays(stage: Stage, name: str) -> None:
    installed(stage, name, config_map("moves"), config_map("dear", annotations={"helm.sh/resource-policy": "keep"}))
    uid, heir = stage.kubectl.get("configmap", "moves", name)["metadata"]["uid"], f"{name}-heir"
    stage.uninstall(name)
    stage.repository.define(heir, namespace=name)
    assert f"may have moved to add-on {heir}" in stage.sync()[name].outcome.message
    assert stage.kubectl.phase(name) == "Blocked"
    stage.repository.addon(heir, config_map("moves"), namespace=name)
    run = stage.sync()[name]
    assert planned(run)[f"ConfigMap {name}/moves"] == "keep"
    assert (pruned(run), list(kept(run))) == (
        [f"ConfigMap {name}/app"],
        [f"ConfigMap {name}/dear", f"Namespace {name}"],
    )
    assert stage.kubectl.get("configmap", "moves", name)["metadata"]["uid"] == uid


def test_the_review_of_a_removal_does_not_cover_an_uninstall(stage: Stage, name: str) -> None:
    installed(stage, name)
    blob = stage.repository.undefine(name)
    reviewed = read_expectation(None, stage.preview()[name].outcome.digest)
    stage.kubectl.annotate(name, uninstall=blob)
    assert "would be uninstalled" in replace(stage.engine, expectation=reviewed).run(check=False)[name].failure
    assert runs_on(stage, name)


def test_a_failed_post_delete_hook_keeps_the_record_and_tells_no_deleted_secret(stage: Stage, name: str) -> None:
    installed(stage, name, secret("login", data={"password": PASSWORD}), farewell())
    stage.uninstall(name)
    assert f"post-delete hook Job {name}/farewell" in stage.sync()[name].failure
    assert stage.inventory(name) == {f"Namespace {name}": "retained"}
    [again] = carried(stage.preview()[name]).hooks.due
    assert ("--login=" in again.after, PASSWORD in again.after) == (True, False)
    stage.kubectl.merge("radd", name, {"spec": {"skipHooks": True}})
    assert stage.sync()[name].outcome.dropped


def test_nothing_is_told_of_a_hook_when_a_secret_was_too_large_to_be_saved(stage: Stage, name: str) -> None:
    installed(stage, name, secret("login", data={"password": PASSWORD, "bulk": "secret-bulk " * 42_500}), farewell())
    stage.uninstall(name)
    run = stage.sync()[name]
    assert PASSWORD not in repr(carried(run).hooks)
    [line] = run.outcome.hooks[0].log
    assert f"its log is not shown: Secret {name}/login" in line


def test_a_hook_of_the_version_before_tells_no_secret_of_that_version(stage: Stage, name: str) -> None:
    installed(stage, name, secret("login", data={"password": PASSWORD}), farewell())
    stage.addon(name, config_map("app"))
    stage.repository.commit()
    stage.engine.run_until_applied(name)
    stage.uninstall(name)
    [earlier] = carried(stage.preview()[name]).hooks.due
    assert ("--login=" in earlier.after, PASSWORD in earlier.after) == (True, False)


def test_a_missing_right_is_found_before_the_first_hook(stage: Stage, name: str, audit: Audit) -> None:
    installed(stage, name, deployment("web", replicas=0), instant_hook("guard", "pre-delete"))
    stage.kubectl.run("create", "serviceaccount", "limited", f"--namespace={name}")
    limited = account(name, "limited")
    grant(stage.kubectl, name, limited, [rule("*", "*", "get list watch"), rule("", "configmaps", "*")])
    stage.uninstall(name)
    mark = audit.mark()
    assert "deployments" in stage.sync(impersonate=limited)[name].failure
    assert not audit.since(mark).writes.on_objects


@pytest.mark.long
def test_killed_after_any_write_the_next_run_ends_it_and_no_hook_runs_twice(
    new_story: Callable[[str], Story], runs: ChildRuns, bootstrapped: Cluster, kubectl: Kubectl, audit: Audit
) -> None:
    number, kubeconfig = 0, bootstrapped.kubeconfig
    while True:
        number += 1
        story = new_story(f"uninstall-killed-{number}")
        name, stage = story.name, Stage(story.repository, story.engine(kubeconfig), kubectl)
        installed(stage, name, instant_hook("before", "pre-delete"), instant_hook("after", "post-delete"))
        stage.uninstall(name)
        stage.repository.commit()
        mark = audit.mark()
        if not runs.sync(story, kubeconfig, deadly=Deadly(number, after=True)).killed:
            break
        assert all(run.outcome.dropped for run in stage.sync().values()), number
        assert done(audit.since(mark)) == ["create before", "delete app", "create after"], number
        left = kubectl.list("secrets", f"rendimiento.ai/state-of={name}")
        assert [one["metadata"]["name"] for one in left] == [f"addon-{name}-tombstone"], number
    assert number > 10
