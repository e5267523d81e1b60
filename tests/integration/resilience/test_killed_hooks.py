"""Each hook runs once per version, even if the run is killed or responses are lost."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support import sampling
from tests.support.audit import Audit
from tests.support.child_process import KillPoint, sync_in_child, sync_until_killed
from tests.support.engine import Engine
from tests.support.fault_proxy import AnswersLost, FaultProxy
from tests.support.hook_objects import EVERY_EVENT, SUCCEEDED, account, deeds, hook, work
from tests.support.kube import Kube
from tests.support.objects import config_map

pytestmark = pytest.mark.long

EVENTS = EVERY_EVENT.split(",")
HOOKS = [
    hook(account("runner"), EVERY_EVENT, SUCCEEDED, weight=-1),
    # Neither kind of Job leaves evidence in the cluster that it has run.
    *(hook(work(event, ttlSecondsAfterFinished=0), event) for event in EVENTS[::2]),
    *(hook(work(event), event, SUCCEEDED) for event in EVENTS[1::2]),
]


def writes_of(operation: str, *objects: str) -> list[str]:
    pre, post = [f"+jobs/pre-{operation}"], [f"+jobs/post-{operation}", f"-jobs/post-{operation}"]
    created, deleted = "+serviceaccounts/runner", "-serviceaccounts/runner"
    return [created, *pre, deleted, *objects, created, *post, deleted]


EACH_ONCE = [*writes_of("install", "+configmaps/app"), *writes_of("upgrade"), *writes_of("delete", "-configmaps/app")]


def install_upgrade_uninstall(
    name: str, engine: Engine, kube: Kube, audit: Audit, point: KillPoint | None = None
) -> tuple[set[str], int]:
    """Kill and complete each of the three syncs.

    Returns:
        The events whose Job was running at a kill, and the highest number of writes of a sync.
    """
    mark, killed_in, writes = audit.mark(), set(), 0
    for version in ("1", "2", None):
        if version:
            engine.repository.addon(name, config_map("app", data={"version": version}), *HOOKS)
        else:
            kube.annotate_addon(name, uninstall=engine.repository.undefine(name))
        run = sync_until_killed(engine, point)
        if run is None:
            operation = (kube.find("radd", name) or {}).get("status", {}).get("operation", {})
            attempts = operation.get("attempts", [])
            killed_in |= {each["event"] for each in attempts if each["outcome"] == "Running" and each["uid"]}
            run = sync_in_child(engine)
        assert not run.problems, point
        writes = max(writes, run.writes)
    assert kube.find("radd", name) is None
    assert deeds(audit.since(mark), name) == EACH_ONCE, point
    return killed_in, writes


def test_each_hook_runs_once_when_the_run_is_killed_after_any_write(
    new_engine: Callable[[], Engine], kube: Kube, audit: Audit
) -> None:
    _, writes = install_upgrade_uninstall("killed-hooks-never", new_engine(), kube, audit)
    engines = {number: new_engine() for number in sampling.choose(range(1, writes), sample=3)}

    def killed_in(number: int) -> set[str]:
        return install_upgrade_uninstall(f"killed-hooks-{number}", engines[number], kube, audit, KillPoint(number))[0]

    # The runs spend most of their time waiting for the Job controller.
    with ThreadPoolExecutor(3) as pool:
        events = set().union(*pool.map(killed_in, engines))
    assert events == set(EVENTS) or not sampling.FULL


def test_each_hook_runs_once_when_the_response_to_every_write_is_lost(
    engine: Engine, kube: Kube, audit: Audit, proxy: FaultProxy
) -> None:
    proxy.plan = AnswersLost("reset after")
    install_upgrade_uninstall("killed-hooks-unanswered", engine.using(kubeconfig=proxy.kubeconfig), kube, audit)
    assert proxy.happened["reset after"] > len(EACH_ONCE)


def test_next_run_completes_a_killed_uninstall_without_repeating_hooks(
    new_engine: Callable[[], Engine], kube: Kube, audit: Audit
) -> None:
    def uninstall(number: int) -> int:
        """Return the number of writes of the run that finished."""
        name, engine = f"killed-uninstall-{number}", new_engine()
        hooks = hook(config_map("before"), "pre-delete"), hook(config_map("after"), "post-delete")
        engine.repository.addon(name, config_map("app"), *hooks)
        engine.sync().synced()
        kube.annotate_addon(name, uninstall=engine.repository.undefine(name))
        mark = audit.mark()

        run = sync_until_killed(engine, KillPoint(number)) or sync_in_child(engine)

        assert not run.problems, number
        assert kube.find("radd", name) is None
        assert deeds(audit.since(mark), name) == ["+configmaps/before", "-configmaps/app", "+configmaps/after"], number
        left = kube.list("secrets", f"rendimiento.ai/state-of={name}")
        assert [each["metadata"]["name"] for each in left] == [f"addon-{name}-tombstone"], number
        return run.writes

    for number in sampling.choose(range(1, uninstall(0) + 1), sample=4):
        uninstall(number)
