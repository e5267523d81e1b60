"""Hooks on a real cluster: which of them run when, how they end, what is in their way, and what the next run does."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml

from local_cluster import Cluster
from tests.chart_repository import write_chart
from tests.integration.audit import Audit
from tests.integration.engine import AddonRun
from tests.integration.hook_objects import (
    BEFORE,
    EVERY_EVENT,
    FAILED,
    SUCCEEDED,
    account,
    bare_pod,
    deeds,
    hook,
    work,
)
from tests.integration.kubectl import Kubectl, Object, wait_until
from tests.integration.objects import config_map, custom, custom_kind, namespace, secret, volume_claim
from tests.integration.stage import Stage, carried

EVENTS = [*EVERY_EVENT.split(","), "pre-rollback", "test"]
ONE_OF_EACH = [hook(config_map(event), event, SUCCEEDED) for event in EVENTS]
FAILS = bare_pod("fails", "fail")
_numbers = iter(range(1000))


@dataclass
class Addon:
    """The one add-on of a test, in a namespace of its name; ``deeds`` are those of the last sync."""

    name: str
    stage: Stage
    audit: Audit
    deeds: list[str]

    @property
    def kubectl(self) -> Kubectl:
        return self.stage.kubectl

    @property
    def status(self) -> dict[str, Any]:
        found: dict[str, Any] = self.kubectl.record(self.name)["status"]
        return found

    def has(self, *objects: Object, version: int = 1, **fields: Any) -> None:
        self.stage.addon(self.name, config_map("app", data={"version": str(version)}), *objects, **fields)

    def finds(self, *objects: Object) -> None:
        """What is in the cluster before it."""
        self.kubectl.create(namespace(self.name))
        for each in objects:
            self.kubectl.run("--namespace", self.name, "create", "-f", "-", text=json.dumps(each))

    def sync(self, meanwhile: Callable[[], object] = lambda: None) -> AddonRun:
        mark = self.audit.mark()
        with ThreadPoolExecutor(1) as pool:
            beside = pool.submit(meanwhile)
            run = self.stage.sync()[self.name]
            beside.result()
        self.deeds = deeds(self.audit.since(mark), self.name)
        return run

    def ran(self) -> list[str]:
        """Sync it, which has to succeed; the names of the hooks that ran."""
        run = self.sync()
        assert run.outcome.phase in ("Synced", ""), run.outcome
        return [one.key.name for one in run.outcome.hooks]

    def find(self, kind: str, name: str) -> Object | None:
        return self.kubectl.find(kind, name, self.name)

    def do(self, *arguments: str) -> None:
        self.kubectl.run("--namespace", self.name, *arguments)

    def wait_for_a_pod(self) -> None:
        def running() -> bool:
            return any(pod["status"]["phase"] == "Running" for pod in self.kubectl.list("pods", "", self.name))

        wait_until(running, "a pod runs", 60)


@pytest.fixture
def addon(tmp_path: Path, bootstrapped: Cluster, kubectl: Kubectl, audit: Audit) -> Addon:
    name = f"hooks-{next(_numbers)}"
    return Addon(name, Stage.of(tmp_path, name, bootstrapped, kubectl), audit, [])


# Which hooks run when


def test_events_follow_from_what_is_recorded(addon: Addon) -> None:
    addon.has(*ONE_OF_EACH)
    assert addon.ran() == ["pre-install", "post-install"]
    assert [deed for deed in addon.deeds if deed[0] == "+"] == [
        f"+configmaps/{name}" for name in ("pre-install", "app", "post-install")
    ]
    assert (addon.ran(), addon.deeds) == ([], [])
    addon.do("delete", "configmap", "app")
    assert (addon.ran(), addon.deeds) == ([], ["+configmaps/app"])
    addon.has(*ONE_OF_EACH, version=2)
    assert addon.ran() == ["pre-upgrade", "post-upgrade"]
    assert [run["event"] for run in addon.status["hookRuns"]] == EVENTS[3::-1]
    assert "operation" not in addon.status
    assert set(addon.stage.inventory(addon.name)) == {f"Namespace {addon.name}", f"ConfigMap {addon.name}/app"}


def test_a_change_of_a_hook_alone_is_an_upgrade_and_waits_for_a_request(addon: Addon) -> None:
    addon.has()
    addon.ran()
    addon.has(*ONE_OF_EACH, manualSync=True)
    assert (addon.sync().outcome.phase, addon.deeds) == ("OutOfSync", [])
    addon.kubectl.merge("radd", addon.name, {"spec": {"syncRequest": 1}})
    assert addon.ran() == ["pre-upgrade", "post-upgrade"]


def test_an_adoption_runs_none_also_when_it_stopped_half_way(addon: Addon) -> None:
    addon.finds(config_map("app", data={"version": "1"}))
    addon.has(*ONE_OF_EACH, adopt=True)
    addon.stage.repository.commit()
    addon.stage.engine.run_until_applied(addon.name)
    assert addon.ran() == []
    addon.has(*ONE_OF_EACH, adopt=True, version=2)
    assert addon.ran() == ["pre-upgrade", "post-upgrade"]


@pytest.mark.parametrize(
    "seen", ["{{ .Release.IsInstall }}", '{{ empty (lookup "v1" "ConfigMap" .Release.Namespace "app") }}']
)
def test_a_chart_that_sees_itself_installed_is_not_upgraded_for_that(addon: Addon, seen: str) -> None:
    app = config_map("app", data={"new": seen, "size": "{{ .Values.size }}"})
    files = {"templates/all.yaml": yaml.safe_dump_all([app, *ONE_OF_EACH], width=1000)}
    write_chart(addon.stage.repository.path, addon.name, "1.0.0", files)
    addon.stage.repository.define(addon.name, createNamespace=True, values={"size": 1})
    assert addon.ran() == ["pre-install", "post-install"]
    assert addon.ran() == []
    assert addon.kubectl.get("configmap", "app", addon.name)["data"]["new"] == "false"
    addon.stage.repository.define(addon.name, createNamespace=True, values={"size": 2})
    assert addon.ran() == ["pre-upgrade", "post-upgrade"]


def test_the_kind_of_a_hook_coming_to_be_served_is_no_upgrade(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    addon.has(*ONE_OF_EACH, hook(custom(group, "Gear", "bye"), "pre-delete"))
    addon.ran()
    addon.kubectl.create(custom_kind(group, "Gear"))
    addon.do("wait", "--for=condition=Established", f"crd/gears.{group}")
    assert addon.ran() == []


def test_a_kustomization_has_hooks_too(addon: Addon) -> None:
    addon.has(*ONE_OF_EACH)
    addon.stage.repository.write(f"{addon.name}/kustomization.yaml", "resources: [objects.yaml]\nnamePrefix: k-\n")
    assert addon.ran() == ["k-pre-install", "k-post-install"]


def test_trap_30_skipped_hooks_are_warned_of_and_not_made_up_for(addon: Addon) -> None:
    addon.has(*ONE_OF_EACH, skipHooks=True)
    [warning] = carried(addon.sync()).hooks.warnings
    assert f"skipHooks leaves out ConfigMap {addon.name}/pre-install" in warning
    assert addon.deeds == ["+configmaps/app"]
    addon.has(*ONE_OF_EACH)
    assert addon.ran() == []


def test_b49_weights_are_numbers_and_a_job_comes_after_its_account(addon: Addon) -> None:
    addon.has(
        hook(config_map("late"), "pre-install", weight=5),
        hook(work("j", pod={"serviceAccountName": "sa"}), "pre-install", weight=-3),
        hook(account("sa"), "pre-install", weight=-3),
        hook(config_map("first"), "pre-install", weight=-10),
    )
    assert addon.ran() == ["first", "sa", "j", "late"]


def test_hooks_may_bring_the_namespace_and_the_kind_of_what_follows(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    addon.has(
        hook(namespace(addon.name), "pre-install", SUCCEEDED, weight=-1),
        hook(custom_kind(group, "Gear"), "pre-install", SUCCEEDED),
        hook(custom(group, "Gear", "first", size=1), "pre-install", weight=1),
        custom(group, "Gear", "second", size=2),
        createNamespace=False,
    )
    assert addon.ran() == [addon.name, f"gears.{group}", "first"]
    assert "+gears/second" in addon.deeds


def test_trap_30_what_a_hook_changes_is_planned_again_and_what_it_makes_stays(addon: Addon) -> None:
    """Such hooks delete what can't be changed in place, and make certificates."""

    def as_the_job_would() -> None:
        addon.wait_for_a_pod()
        addon.do("delete", "configmap", "fixed")
        addon.do("annotate", "configmap", "app", "migrated=yes")
        addon.do("create", "secret", "generic", "certificate")
        addon.do("label", "pods", "--all", "test.io/outcome-")

    addon.has(config_map("fixed") | {"immutable": True})
    addon.ran()
    fixed = config_map("fixed", data={"key": "other"}) | {"immutable": True}
    addon.has(fixed, hook(work("migrate", "hang"), "pre-upgrade"), version=2, hookTimeout=90)
    assert addon.sync(as_the_job_would).outcome.phase == "Synced"
    assert addon.deeds[-1] == "+configmaps/fixed"
    assert (addon.ran(), addon.deeds) == ([], [])


# How they end


@pytest.mark.parametrize(
    ("made", "seconds", "why"),
    [
        pytest.param(work("h", "fail"), 600, "BackoffLimitExceeded: .*exit code 3", id="back-off limit"),
        pytest.param(work("h", "hang", activeDeadlineSeconds=1), 600, "DeadlineExceeded", id="deadline"),
        pytest.param(work("h", "hang"), 1, r"not done after 1 s \(hookTimeout\)", id="hangs"),
        pytest.param(work("h", suspend=True), 600, "it is suspended", id="suspended"),
        pytest.param(work("h", "fail", ttlSecondsAfterFinished=0), 600, "Backoff.*exit code 3", id="fails with TTL 0"),
        pytest.param(
            work("h", pod={"serviceAccountName": "nobody"}), 20, 'it does not start: .*"nobody" not found',
            id="no account", marks=pytest.mark.long,
        ),
        pytest.param(
            work("h", pod={"nodeSelector": {"no": "node"}}), 20, "it does not start: .*nodes are available",
            id="no node", marks=pytest.mark.long,
        ),
    ],
)  # fmt: skip
def test_a_pre_hook_that_fails_says_why_and_nothing_follows(addon: Addon, made: Object, seconds: int, why: str) -> None:
    addon.has(hook(made, "pre-install"), hook(config_map("later"), "pre-install", weight=1), hookTimeout=seconds)
    failure = addon.sync().failure
    assert re.match(f"add-on {addon.name}: pre-install hook Job {addon.name}/h: failed: {why}", failure), failure
    assert addon.deeds == ["+jobs/h"]
    assert (addon.status["phase"], addon.status["hookRuns"][0]["outcome"]) == ("Error", "Failed")


def test_a_job_with_a_time_to_live_of_zero_succeeds_and_vanishes(addon: Addon) -> None:
    addon.has(hook(work("h", ttlSecondsAfterFinished=0), "pre-install"))
    assert addon.ran() == ["h"]
    wait_until(lambda: addon.find("job", "h") is None, "its time to live has removed it", 60)
    assert addon.ran() == []


def test_a_job_that_is_gone_the_moment_it_ends_is_told_by_its_last_state(addon: Addon) -> None:
    def as_a_policy_would() -> None:
        addon.wait_for_a_pod()
        addon.kubectl.merge("job", "h", {"spec": {"ttlSecondsAfterFinished": 0}}, addon.name)
        addon.do("label", "pods", "--all", "test.io/outcome-")

    addon.has(hook(work("h", "hang"), "pre-install"), hookTimeout=90)
    [run] = addon.sync(as_a_policy_would).outcome.hooks
    assert (run.outcome, run.message) == ("Succeeded", "")


def test_a_job_that_is_deleted_has_failed_whatever_its_namesake_does(addon: Addon) -> None:
    def exchange() -> None:
        addon.wait_for_a_pod()
        addon.kubectl.run("--namespace", addon.name, "replace", "--force", "-f", "-", text=json.dumps(work("h")))

    addon.has(hook(work("h", "hang", ttlSecondsAfterFinished=0), "pre-install", FAILED), hookTimeout=90)
    assert "failed: it was deleted before it ended" in addon.sync(exchange).failure
    assert addon.find("job", "h")


@pytest.fixture
def logs(bootstrapped: Cluster) -> Iterator[Callable[..., object]]:
    """Sets the lines that all pods log."""
    file = bootstrapped.pod_log
    usual = file.read_text()
    yield lambda *lines: file.write_text("".join(f"{line}\n" for line in lines))
    file.write_text(usual)


def test_the_log_of_a_failure_is_read_before_it_is_deleted_and_masked(
    addon: Addon, logs: Callable[..., object]
) -> None:
    own, others = "swordfish-of-the-hook-source", "swordfish-of-the-hook-cluster"
    logs(*(f"step {number}" for number in range(40)), f"{'.' * 185}{own}", f"no login with {others}")
    addon.finds(secret("given", data={"password": others}))
    migrate = work("h", "fail", pod={"volumes": [{"name": "given", "secret": {"secretName": "given"}}]})
    addon.has(secret("own", data={"password": own}), hook(migrate, "pre-install", FAILED))
    [run] = addon.sync().outcome.hooks
    assert addon.deeds == ["+jobs/h", "-jobs/h"]
    assert len(run.log) == 20
    assert re.fullmatch(r"h-\w+/main: no login with <secret \w+>", run.log[-1])
    assert "sword" not in "".join(run.log)
    assert "step 39" not in json.dumps(addon.status)


# The next run


def test_a_failed_post_hook_is_tried_again_without_what_succeeded(addon: Addon) -> None:
    with_account = {"serviceAccountName": "runner"}
    hooks = [
        hook(config_map("before"), "pre-install"),
        hook(config_map("upgrade"), "pre-upgrade,post-upgrade"),
        hook(account("runner"), "post-install", SUCCEEDED, weight=-1),
        hook(bare_pod("first", **with_account), "post-install", SUCCEEDED),
        hook(bare_pod("second", "hang", **with_account), "post-install", SUCCEEDED),
    ]

    def ends(label: str) -> None:
        wait_until(
            lambda: ((addon.find("pod", "second") or {}).get("status") or {}).get("phase") == "Running", "it runs", 60
        )
        addon.do("label", "pod", "second", "--overwrite", label)

    addon.has(*hooks, hookTimeout=90)
    assert "post-install hook Pod" in addon.sync(lambda: ends("test.io/outcome=fail")).failure
    due = carried(addon.stage.preview()[addon.name]).hooks.due
    assert [one.key.name for one in due] == ["runner", "second"]
    assert addon.sync(lambda: ends("test.io/outcome-")).outcome.phase == "Synced"
    assert addon.deeds == [
        "+serviceaccounts/runner", "-pods/second", "+pods/second", "-pods/second", "-serviceaccounts/runner",
    ]  # fmt: skip


def test_a_job_whose_time_ran_out_is_waited_for_again_also_under_a_made_up_name(addon: Addon) -> None:
    slow = hook(work("h-{{ randNumeric 9 }}", "hang"), "pre-install")
    files = {"templates/all.yaml": yaml.safe_dump_all([config_map("app"), slow])}
    write_chart(addon.stage.repository.path, addon.name, "1.0.0", files)
    addon.stage.repository.define(addon.name, createNamespace=True, hookTimeout=1)
    [late] = addon.sync().outcome.hooks
    addon.wait_for_a_pod()
    addon.do("label", "pods", "--all", "test.io/outcome-")
    # Other values, so that it is rendered anew.
    addon.stage.repository.define(addon.name, createNamespace=True, values={"unused": 1})
    assert (late.outcome, addon.ran(), addon.deeds) == ("Failed", [late.key.name], ["+configmaps/app"])


def test_a_pod_that_runs_on_keeps_its_account_and_what_was_deleted_is_made_again(addon: Addon) -> None:
    hooks = [
        hook(account("runner"), "pre-install", SUCCEEDED),
        hook(config_map("script"), "pre-install"),
        hook(bare_pod("slow", "hang", serviceAccountName="runner"), "pre-install"),
    ]
    addon.has(*hooks, hookTimeout=1)
    assert addon.sync().failure
    assert addon.deeds == ["+serviceaccounts/runner", "+configmaps/script", "+pods/slow"]
    addon.do("delete", "configmap", "script")
    addon.wait_for_a_pod()
    addon.do("label", "pod", "slow", "test.io/outcome-")
    addon.has(*hooks)
    assert [one.key.name for one in carried(addon.sync()).hooks.due] == ["script", "slow"]
    assert addon.deeds == ["+configmaps/script", "-serviceaccounts/runner", "+configmaps/app"]


def test_an_install_that_begins_again_keeps_the_password_that_it_made_up(addon: Addon) -> None:
    login = secret("login") | {
        "stringData": {"password": "{{ randAlpha 20 }}", "user": "hook-login-{{ .Values.user }}"}
    }
    files = {"templates/all.yaml": yaml.safe_dump_all([hook(login, "pre-install"), hook(FAILS, "post-install")])}
    write_chart(addon.stage.repository.path, addon.name, "1.0.0", files)
    seen = []
    for user in (1, 2):
        addon.stage.repository.define(addon.name, createNamespace=True, values={"user": user})
        assert "post-install hook" in addon.sync().failure
        seen.append(addon.kubectl.get("secret", "login", addon.name)["data"])
    assert [name for name in seen[0] if seen[0][name] != seen[1][name]] == ["user"]


@pytest.mark.parametrize(("event", "again"), [("pre-upgrade", []), ("post-upgrade", ["pre-upgrade", "post-upgrade"])])
def test_going_back_from_a_failed_upgrade_is_one_if_objects_changed(addon: Addon, event: str, again: list[str]) -> None:
    addon.has(*ONE_OF_EACH)
    addon.ran()
    addon.has(*ONE_OF_EACH, hook(work("h", "fail"), event), version=2)
    assert addon.sync().failure
    addon.has(*ONE_OF_EACH)
    assert addon.ran() == again
    assert "operation" not in addon.status


@pytest.mark.parametrize(
    ("ttl", "outcome", "why"), [(0, "Succeeded", "its time to live removed it"), (-1, "Failed", "no run saw it end")]
)
def test_a_job_that_vanished_unseen_is_not_started_again_without_a_word(
    addon: Addon, ttl: int, outcome: str, why: str
) -> None:
    addon.has(hook(work("h", "hang"), "pre-install"), hookTimeout=0)
    addon.sync()
    addon.do("delete", "job", "h")
    # As a run leaves it that was killed so long ago that the server knows nothing of its Job any more.
    operation = addon.status["operation"]
    operation["attempts"][0] |= {"outcome": "Running", "uid": "forgotten", "ttl": ttl}
    patch = json.dumps({"status": {"operation": operation}})
    addon.do("patch", "radd", addon.name, "--subresource=status", "--type=merge", f"--patch={patch}")
    [run] = addon.sync().outcome.hooks
    assert run.outcome == outcome
    assert why in run.message
    assert "+jobs/h" not in addon.deeds


def test_an_addon_that_never_got_past_its_first_hook_can_be_uninstalled(addon: Addon) -> None:
    addon.has(hook(bare_pod("h", "fail"), "pre-install"), hook(config_map("guard"), "pre-delete"))
    assert addon.sync().failure
    addon.stage.uninstall(addon.name)
    outcome = addon.sync().outcome
    assert outcome.dropped, outcome.message
    assert addon.deeds == ["+configmaps/guard"]


# What is in the way


def test_b48_the_old_hook_is_gone_before_the_new_one_is_made(addon: Addon) -> None:
    old = hook(work("h"), "pre-install")
    old["metadata"]["finalizers"] = ["example.com/hold"]
    addon.finds(old)
    addon.has(hook(work("h"), "pre-install"), hookTimeout=1)
    assert "is still there after 1 s (finalizers: example.com/hold" in addon.sync().failure
    assert addon.deeds == ["-jobs/h"]

    def let_go() -> None:
        wait_until(lambda: len(addon.audit.peek(mark).of("jobs", "h")) > 8, "it is waited for", 60)
        addon.kubectl.merge("job", "h", {"metadata": {"finalizers": None}}, addon.name)

    mark = addon.audit.mark()
    addon.has(hook(work("h"), "pre-install"), hookTimeout=90)
    assert addon.sync(let_go).outcome.phase == "Synced"
    assert addon.deeds == ["+jobs/h", "+configmaps/app"]


@pytest.mark.parametrize(
    ("there", "made", "why"),
    [
        ([config_map("h")], config_map("h"), "an object of its name exists and is no hook"),
        ([], bare_pod("h", restartPolicy="Always"), "a Pod that is always restarted never ends"),
        ([], work("h", parallelism=-1), "the API server refuses it"),
        (None, work("h", misspelled=1), "misspelled"),
    ],
)
def test_a_hook_that_can_not_run_is_found_before_anything_is_written(
    addon: Addon, there: list[Object] | None, made: Object, why: str
) -> None:
    if there is not None:
        addon.finds(*there)
    addon.has(hook(made, "post-install"))
    assert re.search(f"{addon.name}/h: can't run as post-install hook: .*{why}", addon.sync().failure)
    assert addon.deeds == []


def test_two_addons_with_one_hook_are_a_clash(addon: Addon) -> None:
    shared = hook(config_map("h"), "pre-install")
    addon.has(shared)
    addon.stage.addon(f"{addon.name}-twin", config_map("twin"), shared, namespace=addon.name)
    assert f"ConfigMap {addon.name}/h: is in two add-ons" in addon.sync().failure
    assert addon.deeds == []


def test_no_policy_deletes_a_volume(addon: Addon) -> None:
    addon.has(hook(volume_claim("data", volume=addon.name), "pre-install,post-install"))
    assert addon.ran() == ["data", "data"]
    assert addon.deeds == ["+persistentvolumeclaims/data", "+configmaps/app"]


def test_no_policy_deletes_the_owner_of_a_volume_or_what_is_to_be_kept(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    kind, database = custom_kind(group, "Database"), custom(group, "Database", "main", size=1)
    addon.has(kind, hook(database, "pre-install"), hook(config_map("kept"), "pre-install"))
    addon.ran()
    uid = addon.kubectl.get(f"databases.{group}", "main", addon.name)["metadata"]["uid"]
    claim = volume_claim("data", addon.name, volume=addon.name)
    claim["metadata"]["ownerReferences"] = [
        {"apiVersion": f"{group}/v1", "kind": "Database", "name": "main", "uid": uid}
    ]
    addon.kubectl.create(claim)
    addon.do("annotate", "configmap", "kept", "rendimiento.ai/keep=true")
    addon.has(kind, *(hook(one, "pre-upgrade", BEFORE, SUCCEEDED) for one in (database, config_map("kept"))))
    assert (addon.ran(), addon.deeds) == (["kept", "main"], [])
