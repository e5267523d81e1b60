"""An add-on's lock lets only one sync write at a time."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.resilience.scenario import Expected, Scenario
from tests.support import sampling
from tests.support.audit import Audit, Requests
from tests.support.child_process import sync_in_child
from tests.support.engine import Engine
from tests.support.fault_proxy import Fault, FaultProxy, PauseAfterWrites, ProxiedRequest, SignalAfterWrites
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map
from tests.support.timeouts import FAST_TIMEOUTS

STATE_NAMESPACE = "rendimiento-system"


def lock_history(requests: Requests, addon: str) -> list[str]:
    writes = requests.writes.for_object("leases", f"addon-{addon}")
    return [request.verb for request in writes if request.code < 300 and request.verb in ("create", "delete")]


def with_short_lease(engine: Engine) -> Engine:
    return replace(engine, timeouts=replace(FAST_TIMEOUTS, lock_duration=6))


@pytest.mark.long
@pytest.mark.parametrize("number", range(sampling.count(sample=1, full=5)))
def test_syncs_started_together_write_one_after_the_other(
    new_scenario: Callable[[str], Scenario], expected: list[Expected], audit: Audit, number: int
) -> None:
    scenario = new_scenario(f"locking-together-{number}")
    for commit, baseline in zip(scenario.versions, expected, strict=True):
        commit()
        mark = audit.mark()
        with ThreadPoolExecutor(2) as pool:
            runs = list(pool.map(sync_in_child, [scenario.engine] * 2))
        succeeded = sum(not run.errors for run in runs)
        assert succeeded
        assert all(run.reason(scenario.name) == Code.LOCKED for run in runs if run.errors)
        assert all("the lock is held by" in error for run in runs for error in run.errors)
        assert scenario.snapshot().state == baseline.state
        requests = audit.since(mark)
        assert not scenario.list_repeated_writes(requests)
        assert lock_history(requests, scenario.name) == ["create", "delete"] * succeeded


def test_second_sync_waits_for_the_lock_and_repeats_no_write(engine: Engine, proxy: FaultProxy, audit: Audit) -> None:
    name = "locking-waits"
    engine.repository.addon(name, config_map("one"), config_map("two"))
    engine.repository.commit_changes()
    pause, mark = PauseAfterWrites(1), audit.mark()
    proxy.policy = lambda request: pause(request) if "/configmaps/" in request.path else "none"

    with ThreadPoolExecutor(2) as pool:
        first = pool.submit(sync_in_child, engine, kubeconfig=proxy.kubeconfig)
        try:
            assert pause.reached.wait(60)
            paused_at = audit.mark()
            second = pool.submit(engine.sync)

            def count_lock_reads() -> int:
                return sum(
                    request.verb == "get" for request in audit.peek(paused_at).for_object("leases", f"addon-{name}")
                )

            wait_until(lambda: count_lock_reads() >= 3, "the second sync polls the lock")
            assert not second.done()
        finally:
            pause.resume.set()
        first.result().assert_synced().assert_succeeded()
        second.result().assert_synced().assert_succeeded()

    requests = audit.since(mark)
    assert sorted(request.name for request in requests.writes if request.resource == "configmaps") == ["one", "two"]
    assert lock_history(requests, name) == ["create", "delete"] * 2


@pytest.mark.long
def test_lock_is_renewed_during_a_slow_plan(engine: Engine, proxy: FaultProxy) -> None:
    engine.repository.addon("locking-slow-plan", config_map("one"))
    locked, planning, renewed = threading.Event(), threading.Event(), threading.Event()
    waited: list[bool] = []

    def stall_dry_runs_until_renewal(request: ProxiedRequest) -> Fault:
        if "/leases" in request.path and request.method == "POST":
            locked.set()
        elif "/leases/" in request.path and request.method == "PUT" and planning.is_set():
            renewed.set()
        elif locked.is_set() and "dryRun" in request.path:
            planning.set()
            waited.append(renewed.wait(30))
        return "none"

    proxy.policy = stall_dry_runs_until_renewal
    with_short_lease(engine).sync(kubeconfig=proxy.kubeconfig).assert_synced()

    assert waited
    assert all(waited)


@pytest.mark.long
def test_sync_stops_writing_and_retrying_after_it_loses_its_lock(
    engine: Engine, proxy: FaultProxy, kube: Kube, audit: Audit
) -> None:
    name, objects = "locking-lost", 30
    engine.repository.addon(name, *(config_map(f"number-{number:02}") for number in range(objects)))
    milestone, mark = SignalAfterWrites(5), audit.mark()
    failed_writes: list[str] = []

    def fail_writes_after_milestone(request: ProxiedRequest) -> Fault:
        if not request.is_write or "/configmaps/" not in request.path:
            return "none"
        milestone(request)
        if not milestone.reached.is_set():
            return "none"
        failed_writes.append(request.path)
        return "reset before"

    def take_over_lock() -> None:
        wait_until(lambda: len(failed_writes) > len(set(failed_writes)), "a write is retried")
        kube.patch("lease", f"addon-{name}", {"spec": {"holderIdentity": "another-run"}}, STATE_NAMESPACE)

    proxy.policy = fail_writes_after_milestone
    # The retries would outlast the test, so only the loss of the lock can end them.
    timeouts = replace(FAST_TIMEOUTS, lock_duration=6, retry_window=3600, retry_backoff=0.2)
    with ThreadPoolExecutor(1) as pool:
        takeover = pool.submit(take_over_lock)
        run = sync_in_child(replace(engine, timeouts=timeouts), kubeconfig=proxy.kubeconfig)
        takeover.result()

    assert run.reason(name) == Code.LOCKED
    assert "the lock was lost: it is now held by another-run" in run.errors[0]
    assert kube.get("lease", f"addon-{name}", STATE_NAMESPACE)["spec"]["holderIdentity"] == "another-run"

    def written() -> list[str]:
        return [request.name for request in audit.since(mark).writes if request.resource == "configmaps"]

    assert 0 < len(written()) < objects
    kube.delete("lease", f"addon-{name}", STATE_NAMESPACE)
    engine.sync().assert_synced()
    assert len(written()) == len(set(written())) == objects
