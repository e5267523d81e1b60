"""Storms with bad input, stuck workloads, concurrent syncs and killed runs."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from itertools import count
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_pause
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.integration.apply.webhooks import dead_service, webhook
from tests.integration.storm.storms import (
    STATE_NAMESPACE,
    StormRun,
    cron_job,
    has_saved_state,
    owned_by,
    replicas,
    scalable_crd,
    shut_down,
    snapshot,
    start_up,
    workload,
)
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.identities import grant, rule, service_account_user
from tests.support.kube import Kube, KubeError, Object, wait_until
from tests.support.objects import config_map, custom_resource, deployment, persistent_volume, persistent_volume_claim
from tests.support.timeouts import FAST_TIMEOUTS

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("_end_storm")]


def volume(name: str) -> list[Object]:
    """Return a PV and the PVC `data` that binds to it."""
    return [persistent_volume(name), persistent_volume_claim("data", volume=name)]


def is_paused(kube: Kube, addon: str) -> bool:
    return "rendimiento.ai/paused" in kube.addon(addon)["metadata"]["annotations"]


@pytest.mark.parametrize(
    ("options", "code"),
    [
        ({}, Code.INVALID_OPTION),
        ({"all": True, "keep": ["storm-typo"]}, Code.UNKNOWN_ADDON),
        ({"all": True, "end_time": "soon"}, Code.INVALID_OPTION),
        ({"name": ["storm-typo"], "workloads": ["deployment/default/typo"]}, Code.UNSAFE_TO_POWER_OFF),
    ],
)
def test_invalid_selection_writes_nothing(engine: Engine, audit: Audit, options: dict[str, Any], code: Code) -> None:
    start = audit.mark()
    assert shut_down(engine, **options).result["reason"] == code
    assert audit.since(start).writes == []


def test_failing_workloads_do_not_stop_the_others(engine: Engine, kube: Kube) -> None:
    name, group = "storm-mixed", "mixed.storm.test"
    forgetful = workload("forgetful", kind="StatefulSet", persistentVolumeClaimRetentionPolicy={"whenScaled": "Delete"})
    engine.repository.addon("storm-mixed-operator", scalable_crd(group, "Quorum", minimum=1), workload("operator"))
    objects = workload("fine"), forgetful, custom_resource(group, "Quorum", "quorum", size=3)
    agent = workload("agent", kind="DaemonSet", claim="data")
    engine.repository.addon(name, *objects, agent, *volume(name), dependsOn=["storm-mixed-operator"])
    engine.repository.addon("storm-mixed-disks", workload("driver"), category="storage")
    engine.sync().assert_synced()
    kube.create(owned_by(workload("child"), kube.get("pv", name)), namespace=name)
    selection = {
        "name": [name, "storm-mixed-operator", "storm-mixed-disks", "storm-typo"],
        "workloads": [f"Deployment/{name}/child", "x"],
    }

    preview, run = shut_down(engine, check=True, **selection), shut_down(engine, **selection)

    assert (run.result["reason"], run.result["safe"]) == (Code.UNSAFE_TO_POWER_OFF, False)
    assert run.written == preview.written == ["Deployment storm-mixed/fine"]
    assert run.reasons == preview.reasons
    assert run.reasons == {
        "storm-typo": Code.UNKNOWN_ADDON,
        "x": Code.UNKNOWN_WORKLOAD,
        "DaemonSet storm-mixed/agent": Code.NOT_STOPPABLE,
        "Deployment storm-mixed/child": Code.CONTROLLED_WORKLOAD,
        "StatefulSet storm-mixed/forgetful": Code.SCALING_DELETES_PVCS,
        "Quorum storm-mixed/quorum": Code.CLUSTER_ERROR,
        "Deployment storm-mixed-operator/operator": Code.STILL_NEEDED,
        "Deployment storm-mixed-disks/driver": Code.STILL_NEEDED,
    }
    assert any(f"PersistentVolume {name}" in entry["message"] for entry in run.result["failures"])
    assert start_up(engine).assert_succeeded().written == ["Deployment storm-mixed/fine"]


def test_stuck_pod_and_attached_volume_delay_only_the_storage(engine: Engine, kube: Kube) -> None:
    name = "storm-stuck"
    engine.repository.addon("storm-disks", workload("driver"), category="storage")
    engine.repository.addon(name, workload("app"), workload("db", kind="StatefulSet", claim="data"), *volume(name))
    engine.sync().assert_synced()
    [pod] = (pod["metadata"]["name"] for pod in kube.list("pod", "app=app", name))
    kube.patch("pod", pod, {"metadata": {"finalizers": ["storm.test/stuck"]}}, name)
    spec = {"attacher": "storm.test", "nodeName": "node-1", "source": {"persistentVolumeName": name}}
    kube.create(
        {"apiVersion": "storage.k8s.io/v1", "kind": "VolumeAttachment", "metadata": {"name": name}, "spec": spec}
    )
    selection = {"name": [name, "storm-disks"]}

    assert shut_down(engine, timeout=4, **selection).reasons == {
        "Deployment storm-stuck/app": Code.PODS_RUNNING,
        "StatefulSet storm-stuck/db": Code.VOLUMES_ATTACHED,
        "Deployment storm-disks/driver": Code.STILL_NEEDED,
    }
    kube.patch("pod", pod, {"metadata": {"finalizers": None}}, name)
    # The pods are gone, so only the saved state links the volume to the workload.
    narrower = shut_down(engine, timeout=0, name=["storm-disks"])
    assert (narrower.reasons["StatefulSet storm-stuck/db"], narrower.written) == (Code.VOLUMES_ATTACHED, [])
    kube.delete("volumeattachment", name)
    assert shut_down(engine, **selection).assert_succeeded().written == ["Deployment storm-disks/driver"]
    assert start_up(engine).assert_succeeded().written[0] == "Deployment storm-disks/driver"


def test_operator_found_by_rbac_keeps_running_for_a_resource_outside_the_storm(engine: Engine, kube: Kube) -> None:
    name, group = "storm-rbac", "rbac.storm.test"
    kube.create(scalable_crd(group, "Database"))
    accounts = [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": user}} for user in ("op", "admin")]
    engine.repository.addon(name, *accounts, workload("operator", account="op"), workload("console", account="admin"))
    engine.sync().assert_synced()
    grant(kube, "op", service_account_user(name, "op"), [rule(group, "databases/status", "patch")], name)
    grant(kube, "admin", service_account_user(name, "admin"), [rule("*", "*", "*")], name)
    kube.create(custom_resource(group, "Database", "shop", size=1), namespace=name)
    kube.create(*volume(name), namespace=name)
    database = kube.get(f"databases.{group}", "shop", name)
    kube.create(owned_by(workload("shop", kind="StatefulSet", claim="data"), database), namespace=name)
    wait_until(lambda: kube.list("pod", "app=shop", name), "the database has a pod")

    assert shut_down(engine, name=[name]).reasons == {
        "Deployment storm-rbac/operator": Code.STILL_NEEDED,
        "Database storm-rbac/shop": Code.NOT_SELECTED,
    }

    # No operator runs here, so the pod stays until the test scales the StatefulSet.
    selection = {"name": [name], "workloads": [f"database/{name}/shop", f"statefulset/{name}/shop"]}
    assert shut_down(engine, timeout=0, **selection).written == ["Database storm-rbac/shop"]
    kube.patch("statefulset", "shop", {"spec": {"replicas": 0}}, name)
    assert shut_down(engine, **selection).assert_succeeded().written == ["Deployment storm-rbac/operator"]


def test_operator_keeps_running_for_the_resources_of_another_add_on(engine: Engine) -> None:
    group = "users.storm.test"
    engine.repository.addon("storm-provider", scalable_crd(group, "Cache"), workload("operator"))
    engine.repository.addon(
        "storm-user", custom_resource(group, "Cache", "cache", size=1), dependsOn=["storm-provider"]
    )
    engine.sync().assert_synced()
    run = shut_down(engine, name=["storm-provider"])
    assert (run.written, run.reasons) == ([], {"Deployment storm-provider/operator": Code.STILL_NEEDED})


def test_spares_the_pod_that_runs_the_playbook(engine: Engine, kube: Kube, monkeypatch: pytest.MonkeyPatch) -> None:
    runner = workload("runner")
    runner["spec"]["template"]["metadata"]["labels"] |= {"ansible-awx": "installation"}
    engine.repository.addon("storm-self", runner, workload("db", kind="DaemonSet", claim="data"), *volume("storm-self"))
    engine.repository.addon("storm-other", workload("other"))
    engine.repository.addon("storm-kept", workload("kept"))
    engine.sync().assert_synced()
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "10.96.0.1")
    monkeypatch.setenv("HOSTNAME", kube.list("pod", "app=runner", "storm-self")[0]["metadata"]["name"])

    run = shut_down(engine, all=True, keep=["storm-kept"]).assert_succeeded()

    assert run.reasons == {"storm-kept": Code.EXCLUDED, "Deployment storm-self/runner": Code.RUNS_PLAYBOOK}
    assert run.written == ["Deployment storm-other/other"]
    assert "DaemonSet storm-self/db" in run.result["warnings"][0]


def test_startup_respects_changes_made_during_the_storm(engine: Engine, kube: Kube) -> None:
    name = "storm-changed"
    broken = deployment("broken", outcome="unready")
    engine.repository.addon(name, *map(workload, ("deleted", "recreated", "restored")), broken, wait=0)
    engine.sync().assert_succeeded()
    shut_down(engine, name=[name]).assert_succeeded()
    for deleted in ("deleted", "recreated", "restored"):
        kube.delete("deployment", deleted, name)
    kube.create(workload("recreated", replicas=2), workload("restored", replicas=0), namespace=name)
    engine.call(addon_pause, name=[name], reason="inspect the damage")

    run = start_up(engine).assert_succeeded()

    assert run.reasons == {
        "Deployment storm-changed/deleted": Code.WORKLOAD_DELETED,
        "Deployment storm-changed/recreated": Code.WORKLOAD_RECREATED,
    }
    assert [replicas(kube, kept, name) for kept in ("recreated", "restored", "broken")] == [2, 1, 1]
    assert is_paused(kube, name)


def test_workload_that_cannot_be_restored_stays_saved_and_paused(engine: Engine, kube: Kube) -> None:
    group = "retry.storm.test"
    engine.repository.addon("storm-retry", scalable_crd(group, "Pool"), custom_resource(group, "Pool", "pool", size=3))
    engine.repository.addon("storm-slow", workload("slow"))
    engine.sync().assert_synced()
    shut_down(engine, all=True).assert_succeeded()
    crash = {"spec": {"template": {"metadata": {"labels": {"test.io/outcome": "unready"}}}}}
    kube.patch("deployment", "slow", crash, "storm-slow")
    maximum = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/size/maximum"

    def limit_size(limit: int) -> None:
        kube.patch("crd", f"pools.{group}", [{"op": "add", "path": maximum, "value": limit}], type="json")
        wait_until(lambda: bool(start_up(engine, check=True).reasons) == (limit < 3), "the schema is in force")

    limit_size(1)
    run = start_up(engine, timeout=1)
    assert run.result["reason"] == Code.STARTUP_INCOMPLETE
    assert run.reasons == {"Pool storm-retry/pool": Code.CLUSTER_ERROR, "Deployment storm-slow/slow": Code.NOT_READY}
    assert (is_paused(kube, "storm-retry"), is_paused(kube, "storm-slow")) == (True, False)

    limit_size(9)
    assert start_up(engine).assert_succeeded().written == ["Pool storm-retry/pool"]
    assert not (has_saved_state(kube) or is_paused(kube, "storm-retry"))


@pytest.mark.parametrize("sync_timeout", [60, 0], ids=["within the wait", "after the wait"])
def test_stops_what_a_running_sync_applies(engine: Engine, kube: Kube, sync_timeout: int) -> None:
    name = f"storm-sync-{sync_timeout}"
    engine.repository.addon(name, workload("old"))
    engine.sync().assert_synced()
    engine.repository.addon(name, workload("old", replicas=2), workload("new"))
    runs: list[StormRun] = []
    storm = threading.Thread(target=lambda: runs.append(shut_down(engine, name=[name], sync_timeout=sync_timeout)))

    def start_storm(step: Any) -> None:
        if (step.module, step.detail) == ("apply", "all"):
            storm.start()
            wait_until(lambda: is_paused(kube, name), "the storm has paused the add-on")
            if not sync_timeout:
                wait_until(lambda: replicas(kube, "old", name) == 0, "the storm has stopped waiting")
                wait_until(lambda: not kube.list("pod", "", name), "the pods are gone")

    engine.sync(on_step=start_storm)
    storm.join()

    assert runs[0].result["safe"], runs[0].result
    assert kube.list("pod", "", name) == []
    start_up(engine).assert_succeeded()
    assert replicas(kube, "new", name) == 1


def test_autoscaler_gets_its_field_back_after_a_conflict(
    engine: Engine, kube: Kube, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = "storm-conflict"
    engine.repository.addon(name, workload("app"))
    engine.sync().assert_synced()
    kube.patch("deployment", "app", {"spec": {"replicas": 2}}, name, subresource="scale", manager="autoscaler")
    before, numbers, request = snapshot([kube.get("deployment", "app", name)]), count(), Client.request
    shut_down(engine, name=[name]).assert_succeeded()

    def patch_after_a_status_write(client: Client, method: str, path: str, **options: Any) -> object:
        if method == "PATCH" and path.endswith("/app") and next(numbers) == 0:
            kube.patch("deployment", "app", {"status": {"collisionCount": 1}}, name, subresource="status")
        return request(client, method, path, **options)

    monkeypatch.setattr(Client, "request", patch_after_a_status_write)
    start_up(engine).assert_succeeded()
    assert snapshot([kube.get("deployment", "app", name)]) == before


def test_webhook_that_fails_delays_only_its_own_workload(engine: Engine, kube: Kube, audit: Audit) -> None:
    name = "storm-webhook"
    engine.repository.addon(
        name, cron_job("report"), workload("app"), workload("db", kind="StatefulSet"), dead_service()
    )
    engine.sync().assert_synced()
    kube.create(webhook(name, name, "cronjobs", group="batch"))
    try:
        wait_until(lambda: shut_down(engine, name=[name], check=True).reasons, "the webhook is in force")
        start = audit.mark()
        run = shut_down(engine, name=[name], timeout=0)
    finally:
        kube.delete("validatingwebhookconfiguration", name)
    assert run.written == ["Deployment storm-webhook/app", "StatefulSet storm-webhook/db"]
    # The write is sent in its own stage and in the last stage.
    assert len(audit.since(start).writes.for_object("cronjobs", "report")) == 2


def test_listed_webhook_backend_starts_first_after_a_repeated_shutdown(engine: Engine, kube: Kube) -> None:
    name = "storm-backend"
    engine.repository.addon(name, workload("hook"), dead_service(), workload("db", kind="StatefulSet"))
    engine.sync().assert_synced()
    kube.create(webhook(name, name, "limitranges"))
    try:
        for _ in range(2):
            shut_down(engine, name=[name], workloads=[f"deployment/{name}/hook"]).assert_succeeded()
    finally:
        kube.delete("validatingwebhookconfiguration", name)
    assert start_up(engine).written == ["Deployment storm-backend/hook", "StatefulSet storm-backend/db"]


def test_policy_that_denies_all_updates_does_not_keep_the_add_on_paused(engine: Engine, kube: Kube) -> None:
    name, api_version = "storm-policy", "admissionregistration.k8s.io/v1"
    engine.repository.addon(name, workload("app"))
    engine.sync().assert_synced()
    shut_down(engine, name=[name]).assert_succeeded()
    match = {"apiGroups": ["apps"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["deployments"]}
    specs = {
        "ValidatingAdmissionPolicy": {
            "matchConstraints": {"resourceRules": [match]},
            "validations": [{"expression": f"object.metadata.namespace != '{name}'"}],
        },
        "ValidatingAdmissionPolicyBinding": {"policyName": name, "validationActions": ["Deny"]},
    }
    for kind, spec in specs.items():
        kube.create({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}, "spec": spec})

    def is_denied() -> bool:
        with suppress(KubeError):
            kube.annotate("deployment", "app", {"probe": "1"}, name)
            return False
        return True

    wait_until(is_denied, "the policy is in force")
    run = start_up(engine)
    for kind in specs:
        kube.delete(kind, name)
    assert run.assert_succeeded().result["warnings"]
    assert (replicas(kube, "app", name), is_paused(kube, name)) == (1, False)


def test_stops_a_stateful_set_that_lost_its_quorum(engine: Engine, kube: Kube) -> None:
    name = "storm-quorum"
    engine.repository.addon(name, workload("db", kind="StatefulSet", replicas=3))
    engine.sync().assert_synced()
    for pod in ("db-0", "db-1", "db-2"):
        kube.label("pod", pod, {"test.io/outcome": "unready"}, name)
        kube.patch(
            "pod", pod, {"status": {"conditions": [{"type": "Ready", "status": "False"}]}}, name, subresource="status"
        )
    assert shut_down(engine, name=[name], timeout=60).result["safe"]


def test_sync_installs_no_new_add_on_during_a_storm(engine: Engine) -> None:
    engine.repository.addon("storm-old", workload("app"))
    engine.repository.addon("storm-older", config_map("settings"))
    engine.sync().assert_synced()
    shut_down(engine, name=["storm-old"]).assert_succeeded()
    engine.repository.addon("storm-unrelated", config_map("settings"))
    engine.repository.addon("storm-dependent", config_map("settings"), dependsOn=["storm-old"])
    assert engine.sync().assert_synced("storm-unrelated").reason("storm-dependent") == Code.WAITING_FOR_STORM

    shut_down(engine, all=True).assert_succeeded()
    engine.repository.addon("storm-new", workload("app"))
    for run in (engine.preview(), engine.sync()):
        assert (run.reason("storm-new"), run.requests.writes.on_objects) == (Code.WAITING_FOR_STORM, [])
    start_up(engine).assert_succeeded()
    engine.sync().assert_synced()


def test_concurrent_storm_is_rejected(engine: Engine, kube: Kube) -> None:
    engine.repository.addon("storm-locked", workload("app"))
    engine.sync().assert_synced()
    spec = {"holderIdentity": "another storm", "leaseDurationSeconds": 60}
    lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"name": "addon-storm.lock"}}
    kube.create(lease | {"spec": spec}, namespace=STATE_NAMESPACE)
    run = shut_down(replace(engine, timeouts=replace(FAST_TIMEOUTS, lock_wait=0)), all=True)
    kube.delete("lease", "addon-storm.lock", STATE_NAMESPACE)
    assert (run.result["reason"], is_paused(kube, "storm-locked")) == (Code.LOCKED, False)


class _Killed(BaseException):
    """Ends a run as a kill does, because no handler for `Exception` sees it."""


def run_until_killed(command: Callable[[], StormRun], writes: int) -> bool:
    """Run a command, but let only the first writes to objects other than locks through. Return True if it finished."""
    numbers, send = count(1), Client._exchange

    def send_or_die(client: Client, method: str, url: str, *arguments: Any, **keywords: Any) -> Any:
        if method in ("PATCH", "DELETE") and "/leases" not in url and next(numbers) > writes:
            raise _Killed
        return send(client, method, url, *arguments, **keywords)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Client, "_exchange", send_or_die)
        try:
            command().assert_succeeded()
        except _Killed:
            return False
    return True


@pytest.mark.parametrize("killed", ["shutdown", "shutdown, not repeated", "startup"])
def test_kill_at_every_write_loses_nothing(engine: Engine, kube: Kube, killed: str) -> None:
    name = f"storm-kill-{len(killed)}"
    engine.repository.addon(name, workload("app", replicas=2), cron_job("report"))
    engine.sync().assert_synced()

    def read() -> dict[str, Object]:
        return snapshot([kube.addon(name), kube.get("deployment", "app", name), kube.get("cronjob", "report", name)])

    before = read()
    for writes in count():
        finished = killed != "startup" and run_until_killed(lambda: shut_down(engine, all=True), writes)
        if killed != "shutdown, not repeated":
            assert shut_down(engine, all=True).result["safe"]
        finished = finished or (killed == "startup" and run_until_killed(lambda: start_up(engine), writes))
        start_up(engine).assert_succeeded()
        assert (read(), has_saved_state(kube)) == (before, False), f"killed after {writes} writes"
        if finished:
            break
    assert writes >= 5
