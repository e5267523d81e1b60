"""An add-on's lock lets only one sync write at a time."""

from __future__ import annotations

import threading
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from tests.integration.resilience.scenario import Expected, Scenario
from tests.support import sampling
from tests.support.audit import Audit, Requests
from tests.support.child_process import sync_in_child
from tests.support.engine import Engine
from tests.support.fault_proxy import Asked, Fault, FaultProxy, Halt, Milestone
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map
from tests.support.timeouts import FAST

STATE_NAMESPACE = "rendimiento-system"


def lock_history(requests: Requests, addon: str) -> list[str]:
    writes = requests.writes.of("leases", f"addon-{addon}")
    return [each.verb for each in writes if each.code < 300 and each.verb in ("create", "delete")]


def renewing_often(engine: Engine) -> Engine:
    return replace(engine, timeouts=replace(FAST, lock_duration=6))


@pytest.mark.long
@pytest.mark.parametrize("number", range(sampling.count(sample=1, full=5)))
def test_syncs_started_together_write_one_after_the_other(
    new_scenario: Callable[[str], Scenario], expected: list[Expected], audit: Audit, number: int
) -> None:
    scenario = new_scenario(f"locking-together-{number}")
    for commit, wanted in zip(scenario.versions, expected, strict=True):
        commit()
        mark = audit.mark()
        with ThreadPoolExecutor(2) as pool:
            both = list(pool.map(sync_in_child, [scenario.engine] * 2))
        succeeded = sum(not run.problems for run in both)
        assert succeeded
        assert all("holds the lock since" in problem for run in both for problem in run.problems)
        assert scenario.snapshot().state == wanted.state
        requests = audit.since(mark)
        assert not scenario.repeated(requests)
        assert lock_history(requests, scenario.name) == ["create", "delete"] * succeeded


def test_second_sync_waits_for_the_lock_and_repeats_no_write(engine: Engine, proxy: FaultProxy, audit: Audit) -> None:
    name = "locking-waits"
    engine.repository.addon(name, config_map("one"), config_map("two"))
    engine.repository.commit_changes()
    halt, mark = Halt(1), audit.mark()
    proxy.plan = lambda asked: halt(asked) if "/configmaps/" in asked.path else "none"

    with ThreadPoolExecutor(2) as pool:
        first = pool.submit(sync_in_child, engine, kubeconfig=proxy.kubeconfig)
        try:
            assert halt.reached.wait(60)
            halted = audit.mark()
            second = pool.submit(engine.sync)

            def reads_of_lock() -> int:
                return sum(each.verb == "get" for each in audit.peek(halted).of("leases", f"addon-{name}"))

            wait_until(lambda: reads_of_lock() >= 3, "the second sync polls the lock")
            assert not second.done()
        finally:
            halt.resume.set()
        first.result().synced().succeeded()
        second.result().synced().succeeded()

    requests = audit.since(mark)
    assert sorted(each.name for each in requests.writes if each.resource == "configmaps") == ["one", "two"]
    assert lock_history(requests, name) == ["create", "delete"] * 2


@pytest.mark.long
def test_lock_is_renewed_during_a_slow_plan(engine: Engine, proxy: FaultProxy) -> None:
    engine.repository.addon("locking-slow-plan", config_map("one"))
    taken, planning, renewed = threading.Event(), threading.Event(), threading.Event()
    waited: list[bool] = []

    def stall_dry_runs_until_renewal(asked: Asked) -> Fault:
        if "/leases" in asked.path and asked.method == "POST":
            taken.set()
        elif "/leases/" in asked.path and asked.method == "PUT" and planning.is_set():
            renewed.set()
        elif taken.is_set() and "dryRun" in asked.path:
            planning.set()
            waited.append(renewed.wait(30))
        return "none"

    proxy.plan = stall_dry_runs_until_renewal
    renewing_often(engine).sync(kubeconfig=proxy.kubeconfig).synced()

    assert waited
    assert all(waited)


@pytest.mark.long
def test_sync_stops_writing_and_retrying_after_it_loses_its_lock(
    engine: Engine, proxy: FaultProxy, kube: Kube, audit: Audit
) -> None:
    name, objects = "locking-lost", 30
    engine.repository.addon(name, *(config_map(f"number-{number:02}") for number in range(objects)))
    milestone, mark = Milestone(5), audit.mark()
    failed_writes: list[str] = []

    def fail_writes_after_milestone(asked: Asked) -> Fault:
        if not asked.writes or "/configmaps/" not in asked.path:
            return "none"
        milestone(asked)
        if not milestone.reached.is_set():
            return "none"
        failed_writes.append(asked.path)
        return "reset before"

    def steal_lock() -> None:
        wait_until(lambda: len(failed_writes) > len(set(failed_writes)), "a write is retried")
        kube.patch("lease", f"addon-{name}", {"spec": {"holderIdentity": "a thief"}}, STATE_NAMESPACE)

    proxy.plan = fail_writes_after_milestone
    # The retries would outlast the test, so only the loss of the lock can end them.
    endless = replace(FAST, lock_duration=6, retry_window=3600, retry_backoff=0.2)
    with ThreadPoolExecutor(1) as pool:
        theft = pool.submit(steal_lock)
        run = sync_in_child(replace(engine, timeouts=endless), kubeconfig=proxy.kubeconfig)
        theft.result()

    assert run.problems[0].startswith(f"add-on {name}: ")
    assert "the lock was lost: a thief has it now" in run.problems[0]
    assert kube.get("lease", f"addon-{name}", STATE_NAMESPACE)["spec"]["holderIdentity"] == "a thief"

    def written() -> list[str]:
        return [each.name for each in audit.since(mark).writes if each.resource == "configmaps"]

    assert 0 < len(written()) < objects
    kube.delete("lease", f"addon-{name}", STATE_NAMESPACE)
    engine.sync().synced()
    assert len(written()) == len(set(written())) == objects
