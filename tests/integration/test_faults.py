"""Syncs through a proxy that fails as networks and busy servers do: nothing is lost, nothing is made twice."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.steps import lock
from local_cluster import Cluster
from tests.integration.audit import Audit, Requests
from tests.integration.child_run import ChildRuns, Undisturbed
from tests.integration.engine import Bench
from tests.integration.fault_play import SHARE, Play, repeated
from tests.integration.fault_proxy import (
    AnswersLost,
    Asked,
    Fault,
    FaultProxy,
    Halt,
    Milestone,
    RandomFaults,
    no_faults,
)
from tests.integration.kubectl import Kubectl, wait_until
from tests.integration.objects import config_map
from tests.integration.story import Story


@pytest.mark.parametrize("fault", ["reset after", pytest.param("504 after", marks=pytest.mark.long)])
def test_every_write_is_carried_out_and_its_answer_lost(
    play: Play, new_story: Callable[[str], Story], fault: Fault
) -> None:
    synced = play.tally.synced
    play(new_story(f"faults-{fault.replace(' ', '-')}"), AnswersLost(fault), AnswersLost(fault))
    assert play.tally.synced == synced + 2, play.tally.errors


@pytest.mark.long
@pytest.mark.parametrize("away", [0.0, 8.0])
def test_an_api_server_that_restarts_in_the_middle_of_a_sync(
    bootstrapped: Cluster,
    new_story: Callable[[str], Story],
    runs: ChildRuns,
    undisturbed: Undisturbed,
    proxy: FaultProxy,
    away: float,
) -> None:
    """The real one, killed once half of what there is to write was written."""
    story = new_story(f"faults-restart-{away:.0f}")
    for version, commit in enumerate((story.first, story.second)):
        commit()
        proxy.plan = halfway = Milestone(undisturbed.writes[version] // 2)
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(runs.sync, story, proxy.kubeconfig)
            assert halfway.reached.wait(60)
            bootstrapped.restart_api_server(away)
            ended = running.result()
        assert ended.synced, ended
        assert story.look().state == undisturbed.states[version]
        assert proxy.unreachable, "the sync was over before the server was gone"


@pytest.mark.parametrize("rounds", [1, pytest.param(5, marks=pytest.mark.long)])
def test_two_syncs_that_are_started_together(
    bootstrapped: Cluster,
    new_story: Callable[[str], Story],
    runs: ChildRuns,
    undisturbed: Undisturbed,
    audit: Audit,
    rounds: int,
) -> None:
    """One waits for the other and finds everything done, or says who holds the lock. Each story is two rounds."""
    for number in range(rounds):
        story = new_story(f"faults-twice-{rounds}-{number}")
        for version, commit in enumerate((story.first, story.second)):
            commit()
            mark = audit.mark()
            with ThreadPoolExecutor(2) as pool:
                both = list(pool.map(runs.sync, [story] * 2, [bootstrapped.kubeconfig] * 2))
            assert any(each.synced for each in both), both
            assert all(each.synced or "holds the lock since" in each.failure for each in both), both
            assert story.look().state == undisturbed.states[version]
            requests = audit.since(mark)
            assert not repeated(requests, story, "create")
            assert not repeated(requests, story, "delete")
            assert taken_and_given_back(requests, story) == ["create", "delete"] * sum(each.synced for each in both)


def taken_and_given_back(requests: Requests, story: Story) -> list[str]:
    """What was done to the lock, in order."""
    locks = requests.writes.of("leases", f"addon-{story.name}")
    return [each.verb for each in locks if each.code < 300 and each.verb in ("create", "delete")]


def test_a_sync_waits_while_another_one_works(
    bootstrapped: Cluster,
    new_story: Callable[[str], Story],
    runs: ChildRuns,
    proxy: FaultProxy,
    undisturbed: Undisturbed,
    audit: Audit,
) -> None:
    """The first is held up in the middle until the second one has met its lock."""
    story = new_story("faults-waits")
    story.first()
    mark = audit.mark()
    proxy.plan = halt = Halt(undisturbed.writes[0] // 2)
    with ThreadPoolExecutor(2) as pool:
        first = pool.submit(runs.sync, story, proxy.kubeconfig)
        try:
            assert halt.reached.wait(60)
            halted = audit.mark()
            second = pool.submit(runs.sync, story, bootstrapped.kubeconfig)

            def looks() -> int:
                """At the lock, by the second sync: the first one waits for an answer."""
                lock = audit.peek(halted).of("leases", f"addon-{story.name}")
                return sum(each.verb == "get" and each.code == 200 for each in lock)

            wait_until(lambda: looks() >= 2, "the second sync waits for the lock", 60)
            assert not second.done()
        finally:
            halt.resume.set()
        assert first.result().synced, first.result()
        assert second.result().synced, second.result()
    assert story.look().state == undisturbed.states[0]
    requests = audit.since(mark)
    assert not repeated(requests, story, "create")
    assert taken_and_given_back(requests, story) == ["create", "delete"] * 2


def test_a_lock_is_kept_while_the_plan_under_it_takes_long(
    new_bench: Callable[[str], Bench], proxy: FaultProxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Another run would take over what is not renewed, although this one is at work."""
    monkeypatch.setattr(lock, "DURATION_SECONDS", 3)
    bench = new_bench("faults-slow-plan")
    bench.repository.addon("faults-slow-plan", config_map("one"), createNamespace=True)
    bench.repository.commit()
    taken, planning, renewed = threading.Event(), threading.Event(), threading.Event()
    waited: list[bool] = []

    def until_renewed(asked: Asked) -> Fault:
        """The dry runs of the second plan last until the lock was renewed meanwhile."""
        if "/leases" in asked.path and asked.method == "POST":
            taken.set()
        elif "/leases/" in asked.path and asked.method == "PUT" and planning.is_set():
            renewed.set()
        elif taken.is_set() and "dryRun" in asked.path:
            planning.set()
            waited.append(renewed.wait(30))
        return "none"

    proxy.plan = until_renewed
    run = bench.engine(proxy.kubeconfig).run(check=False)["faults-slow-plan"]
    proxy.plan = no_faults
    assert run.outcome.phase == "Synced", run.failure
    assert waited
    assert all(waited)


def test_a_sync_that_loses_its_lock_writes_no_more(
    new_bench: Callable[[str], Bench],
    proxy: FaultProxy,
    kubectl: Kubectl,
    audit: Audit,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Somebody else takes the lock in the middle of a long apply; it is noticed at the next renewal.

    Nor does it repeat what it was at, which fails from then on in ways that are worth another try.
    """
    objects = 150
    monkeypatch.setattr(lock, "DURATION_SECONDS", 3)
    bench = new_bench("faults-lost-lock")
    many = [config_map(f"number-{number:03}") for number in range(objects)]
    bench.repository.addon("faults-lost-lock", *many, createNamespace=True)
    bench.repository.commit()
    lease = "lease/addon-faults-lost-lock"
    tried_after: list[tuple[str, float]] = []
    looked_after: list[float] = []

    class Stolen(Milestone):
        """Every write takes a while; at the fifteenth the lock is somebody else's, and no write succeeds any more."""

        def __call__(self, asked: Asked) -> Fault:
            if self.reached.is_set() and "/leases/" in asked.path:
                looked_after.append(time.monotonic())
            if not asked.writes or "/configmaps/" not in asked.path:
                return "none"
            super().__call__(asked)
            if not self.reached.is_set():
                return "delay"
            tried_after.append((asked.path, time.monotonic()))
            return "503" if asked.number % 2 else "reset before"

    mark = audit.mark()
    proxy.plan = Stolen(15)

    def is_repeating() -> bool:
        paths = [path for path, _when in tried_after]
        return len(paths) > len(set(paths))

    def steal() -> None:
        wait_until(is_repeating, "a write is repeated", 60)
        taken = '{"spec": {"holderIdentity": "a thief"}}'
        kubectl.run("patch", lease, "--namespace", "rendimiento-system", "--type=merge", "--patch", taken)

    with ThreadPoolExecutor(1) as pool:
        theft = pool.submit(steal)
        lost = bench.engine(proxy.kubeconfig).run(check=False)["faults-lost-lock"]
        theft.result()
    proxy.plan = no_faults
    assert (
        lost.failure.startswith("add-on faults-lost-lock: ") and "the lock was lost: a thief has it now" in lost.failure
    )
    # A renewal that is refused, two looks at why; then the run ends, and looks before it would give the lock back.
    *_, noticed, _end, _release = looked_after
    assert max(when for _path, when in tried_after) < noticed + 3
    left = kubectl.find("lease", "addon-faults-lost-lock", "rendimiento-system")
    assert left and left["spec"]["holderIdentity"] == "a thief"

    def written() -> list[str]:
        writes = audit.since(mark).writes
        return [each.name for each in writes if (each.resource, each.namespace) == ("configmaps", "faults-lost-lock")]

    assert 0 < len(written()) < objects

    kubectl.run("delete", lease, "--namespace", "rendimiento-system")
    bench.sync()
    assert len(written()) == len(set(written())) == objects


def test_what_is_told_does_not_depend_on_which_answer_comes_first(
    new_bench: Callable[[str], Bench], proxy: FaultProxy
) -> None:
    name = "faults-overtaken"
    bench = new_bench(name)
    bench.repository.addon(name, config_map("old-1"), config_map("old-2"), createNamespace=True)
    bench.repository.commit()
    bench.sync()
    bench.repository.addon(name, config_map("new-1"), config_map("new-2"), createNamespace=True)
    bench.repository.commit()
    proxy.plan = lambda asked: "delay" if asked.writes and asked.path.partition("?")[0].endswith("-1") else "none"
    outcome = bench.engine(proxy.kubeconfig).run(check=False)[name].outcome
    proxy.plan = no_faults
    told = [one.key.name for one in outcome.applied], [one.key.name for one in outcome.pruned]
    assert told == (["new-1", "new-2"], ["old-1", "old-2"])


@pytest.mark.parametrize("seed", [0])
def test_some_syncs_against_faults(play: Play, new_story: Callable[[str], Story], seed: int) -> None:
    """A sample of the hundred."""
    play(new_story(f"faults-sample-{seed}"), RandomFaults(seed, SHARE), RandomFaults(seed + 1, SHARE, "503"))
