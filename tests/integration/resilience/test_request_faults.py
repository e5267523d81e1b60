"""Syncs through a failing network or a busy API server lose nothing and create nothing twice."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from itertools import count

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api import client
from local_cluster import Cluster
from tests.integration.resilience.scenario import Expected, Scenario
from tests.support import sampling
from tests.support.audit import Audit
from tests.support.child_process import runtime_directory, sync_in_child
from tests.support.engine import Engine
from tests.support.fault_proxy import (
    FAULTS,
    DropWriteResponses,
    Fault,
    FaultPolicy,
    FaultProxy,
    RandomFaults,
    SignalAfterWrites,
    no_faults,
)
from tests.support.kube import Kube, KubeError, wait_until
from tests.support.objects import config_map
from tests.support.timeouts import FAST_TIMEOUTS

pytestmark = pytest.mark.long

# A sync sends about a hundred requests, so a dozen of them fail.
FAILURE_RATE = 0.12
PERMANENT_FAULT_INTERVAL = 8
CAUSES = (
    "cannot reach",
    "unable to handle",
    "something broke",
    "too many requests",
    "shutting down",
    "did not complete",
)

NewScenario = Callable[[str], Scenario]


def sync_with_faults(
    scenario: Scenario, proxy: FaultProxy, policies: Sequence[FaultPolicy], expected: list[Expected], audit: Audit
) -> list[str]:
    """Sync each version with its faults, and again without faults if that failed. Return one error per failed sync."""
    mark, errors = audit.mark(), []
    uids: dict[str, str] = {}
    for commit, policy, baseline in zip(scenario.versions, policies, expected, strict=True):
        commit()
        is_permanent = isinstance(policy, RandomFaults) and policy.permanent_fault != "none"
        timeouts = replace(FAST_TIMEOUTS, retry_window=2 if is_permanent else 30, retry_backoff=0.1)
        proxy.policy = policy
        run = sync_in_child(replace(scenario.engine, timeouts=timeouts), kubeconfig=proxy.kubeconfig)
        proxy.policy = no_faults
        assert not scenario.snapshot().untracked_objects
        if run.errors:
            assert scenario.name in run.error or f"https://127.0.0.1:{proxy.port}" in run.error, run.error
            errors.append(run.errors[0])
            sync_in_child(scenario.engine).assert_synced().assert_succeeded()
        snapshot = scenario.snapshot()
        assert snapshot.state == baseline.state, run.output
        recreated = {name for name, uid in uids.items() if snapshot.uids.get(name, uid) != uid}
        assert recreated == ({f"ConfigMap {scenario.name}/replaced"} if uids else set())
        uids = snapshot.uids
    assert not scenario.list_repeated_writes(audit.since(mark))
    assert not list(runtime_directory(scenario.engine).iterdir())
    return errors


@pytest.mark.parametrize("fault", ["reset after", "504 after"])
def test_sync_succeeds_when_the_response_to_every_write_is_lost(
    new_scenario: NewScenario, proxy: FaultProxy, expected: list[Expected], audit: Audit, fault: Fault
) -> None:
    scenario = new_scenario(f"faults-{fault.replace(' ', '-')}")
    assert (
        sync_with_faults(scenario, proxy, [DropWriteResponses(fault), DropWriteResponses(fault)], expected, audit) == []
    )


def test_syncs_with_random_faults_succeed_or_fail_clearly_and_recover(
    new_scenario: NewScenario, cluster: Cluster, expected: list[Expected], audit: Audit
) -> None:
    syncs, random = sampling.count(sample=12, full=100), sampling.create_rng("request faults")
    policies = [
        RandomFaults(random.getrandbits(32), FAILURE_RATE, "none" if number % PERMANENT_FAULT_INTERVAL else fault)
        for number in range(syncs)
        for fault in [random.choice(FAULTS) if number else "503"]
    ]
    scenarios = [new_scenario(f"faults-random-{number}") for number in range(syncs // 2)]
    fault_counts: Counter[str] = Counter()

    def run(number: int) -> list[str]:
        with FaultProxy(cluster.kubeconfig, scenarios[number].engine.directory) as proxy:
            errors = sync_with_faults(scenarios[number], proxy, policies[2 * number : 2 * number + 2], expected, audit)
        fault_counts.update(proxy.fault_counts, truncated_watches=proxy.truncated_watches)
        return errors

    # A sync with faults spends most of its time waiting to retry.
    with ThreadPoolExecutor(4) as pool:
        errors = [error for group in pool.map(run, range(len(scenarios))) for error in group]

    assert 0 < len(errors) <= sampling.count(sample=5, full=20), errors
    for error in errors:
        assert any(cause in error for cause in CAUSES), error
        assert "\n" not in error
    assert all(fault_counts[fault] for fault in FAULTS)
    assert fault_counts["truncated_watches"] or not sampling.FULL


def test_sync_survives_a_restart_of_the_api_server(
    new_scenario: NewScenario, cluster: Cluster, proxy: FaultProxy, expected: list[Expected]
) -> None:
    scenario = new_scenario("faults-restart")
    engine = replace(scenario.engine, timeouts=replace(FAST_TIMEOUTS, retry_window=90, retry_backoff=0.2))
    for commit, baseline in zip(scenario.versions, expected, strict=True):
        commit()
        proxy.policy = halfway = SignalAfterWrites(baseline.writes // 2)
        proxy.upstream_failures = 0
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(sync_in_child, engine, kubeconfig=proxy.kubeconfig)
            assert halfway.reached.wait(60)
            cluster.restart_api_server()
            running.result().assert_synced().assert_succeeded()
        assert scenario.snapshot().state == baseline.state
        assert proxy.upstream_failures, "the sync finished before the API server was killed"


def test_any_failed_request_is_reported_with_the_addon_or_the_server(
    engine: Engine, proxy: FaultProxy, kube: Kube
) -> None:
    """Cover a sync that resumes from a tombstone and updates an object, and one that deletes the Addon resource."""
    name = "faults-each-request"
    subjects: set[str] = set()

    def sync_failing_request(number: int) -> int:
        """Return the number of requests that the sync sent."""
        requests = count(1)
        proxy.policy = lambda _: "503" if next(requests) == number else "none"
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(client, "_attempt_limit", lambda _error: 1)
            run = engine.sync(kubeconfig=proxy.kubeconfig)
        failed_tasks = [result for step, result in run.results if result.get("failed") and step.detail != "summary"]
        subjects.update(result["msg"].partition(": ")[0] for result in failed_tasks)
        if run.errors and not failed_tasks:
            assert name in run.error
        proxy.policy = no_faults
        # The next run would wait for an unreleased lock, because its holder, this process, is alive.
        if kube.find("lease", f"addon-{name}", "rendimiento-system"):
            kube.delete("lease", f"addon-{name}", "rendimiento-system")
        assert engine.sync(kubeconfig=proxy.kubeconfig).errors == [], f"after request {number} failed"
        return next(requests) - 1

    def update_and_remove(number: int) -> int:
        engine.repository.addon(name, config_map("counter", data={"round": str(number)}))
        requests = sync_failing_request(number)
        assert kube.get("configmap", "counter", name)["data"] == {"round": str(number)}
        engine.repository.undefine(name)
        sync_failing_request(number)
        assert kube.find("radd", name) is None
        return requests

    update_and_remove(1)
    for number in sampling.choose(range(2, update_and_remove(0) + 1), sample=10):
        update_and_remove(number)

    assert subjects == {f"add-on {name}", f"https://127.0.0.1:{proxy.port}"}


def test_failing_webhook_on_one_addon_resource_does_not_block_other_addons(engine: Engine, kube: Kube) -> None:
    blocked, other = "faults-webhook-blocked", "faults-webhook-other"
    for name in (blocked, other):
        engine.repository.addon(name, config_map("wanted"))
    rule = {"apiGroups": ["rendimiento.ai"], "apiVersions": ["*"], "resources": ["addons"], "operations": ["CREATE"]}
    webhook = {
        "name": "down.example.com",
        "clientConfig": {"url": "https://127.0.0.1:1"},
        "rules": [rule],
        "matchConditions": [{"name": "one-addon", "expression": f"request.name == '{blocked}'"}],
        "sideEffects": "None",
        "admissionReviewVersions": ["v1"],
    }
    kind, version = "ValidatingWebhookConfiguration", "admissionregistration.k8s.io/v1"

    def webhook_is_called() -> bool:
        spec = {"namespace": blocked, "git": {"path": blocked}}
        addon = {"apiVersion": "rendimiento.ai/v1alpha1", "kind": "Addon", "metadata": {"name": blocked}, "spec": spec}
        try:
            kube.request("POST", "/apis/rendimiento.ai/v1alpha1/addons?dryRun=All", addon)
        except KubeError as error:
            return "down.example.com" in str(error)
        return False

    kube.create({"apiVersion": version, "kind": kind, "metadata": {"name": blocked}, "webhooks": [webhook]})
    try:
        wait_until(webhook_is_called, "the webhook is in effect")
        engine.sync().assert_failed().assert_synced(other)
    finally:
        kube.delete(kind, blocked)
    assert kube.find("radd", blocked) is None
    assert kube.find("configmap", "wanted", other)


def test_results_keep_plan_order_when_responses_arrive_out_of_order(engine: Engine, proxy: FaultProxy) -> None:
    name = "faults-overtaken"
    engine.repository.addon(name, config_map("old-1"), config_map("old-2"))
    engine.sync()
    engine.repository.addon(name, config_map("new-1"), config_map("new-2"))
    proxy.policy = lambda request: (
        "delay" if request.is_write and request.path.partition("?")[0].endswith("-1") else "none"
    )

    result = engine.sync(kubeconfig=proxy.kubeconfig)[name].result

    assert [applied.key.name for applied in result.applied] == ["new-1", "new-2"]
    assert [key.name for key in result.pruned] == ["old-1", "old-2"]
