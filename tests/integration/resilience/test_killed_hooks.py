"""Each hook runs once per version, even if the run is killed or responses are lost."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support import sampling
from tests.support.audit import Audit
from tests.support.child_process import KillPoint, sync_in_child, sync_until_killed
from tests.support.engine import Engine
from tests.support.fault_proxy import DropWriteResponses, FaultProxy
from tests.support.hook_objects import (
    ALL_EVENTS,
    HOOK_SUCCEEDED,
    hook,
    hook_job,
    list_creates_and_deletes,
    make_service_account,
)
from tests.support.kube import Kube
from tests.support.objects import config_map

pytestmark = pytest.mark.long

EVENTS = ALL_EVENTS.split(",")
HOOKS = [
    hook(make_service_account("runner"), ALL_EVENTS, HOOK_SUCCEEDED, weight=-1),
    # Neither kind of Job leaves evidence in the cluster that it has run.
    *(hook(hook_job(event, ttlSecondsAfterFinished=0), event) for event in EVENTS[::2]),
    *(hook(hook_job(event), event, HOOK_SUCCEEDED) for event in EVENTS[1::2]),
]


def expected_writes(operation: str, *objects: str) -> list[str]:
    pre, post = [f"+jobs/pre-{operation}"], [f"+jobs/post-{operation}", f"-jobs/post-{operation}"]
    created, deleted = "+serviceaccounts/runner", "-serviceaccounts/runner"
    return [created, *pre, deleted, *objects, created, *post, deleted]


EXPECTED_WRITES = [
    *expected_writes("install", "+configmaps/app"),
    *expected_writes("upgrade"),
    *expected_writes("delete", "-configmaps/app"),
]


def install_upgrade_uninstall(
    name: str, engine: Engine, kube: Kube, audit: Audit, point: KillPoint | None = None
) -> tuple[set[str], int]:
    """Kill and complete each of the three syncs.

    Returns:
        The events whose Job was running at a kill, and the highest number of writes of a sync.
    """
    mark, interrupted_events, writes = audit.mark(), set(), 0
    for version in ("1", "2", None):
        if version:
            engine.repository.addon(name, config_map("app", data={"version": version}), *HOOKS)
        else:
            kube.annotate_addon(name, uninstall=engine.repository.undefine(name))
        run = sync_until_killed(engine, point)
        if run is None:
            operation = (kube.find("radd", name) or {}).get("status", {}).get("operation", {})
            attempts = operation.get("attempts", [])
            interrupted_events |= {
                entry["event"] for entry in attempts if entry["outcome"] == "Running" and entry["uid"]
            }
            run = sync_in_child(engine)
        assert not run.errors, point
        writes = max(writes, run.writes)
    assert kube.find("radd", name) is None
    assert list_creates_and_deletes(audit.since(mark), name) == EXPECTED_WRITES, point
    return interrupted_events, writes


def test_each_hook_runs_once_when_the_run_is_killed_after_any_write(
    new_engine: Callable[[], Engine], kube: Kube, audit: Audit
) -> None:
    _, writes = install_upgrade_uninstall("killed-hooks-never", new_engine(), kube, audit)
    engines = {number: new_engine() for number in sampling.choose(range(1, writes), sample=3)}

    def kill_after_write(number: int) -> set[str]:
        return install_upgrade_uninstall(f"killed-hooks-{number}", engines[number], kube, audit, KillPoint(number))[0]

    # The runs spend most of their time waiting for the Job controller.
    with ThreadPoolExecutor(3) as pool:
        events = set().union(*pool.map(kill_after_write, engines))
    assert events == set(EVENTS) or not sampling.FULL


def test_each_hook_runs_once_when_the_response_to_every_write_is_lost(
    engine: Engine, kube: Kube, audit: Audit, proxy: FaultProxy
) -> None:
    proxy.policy = DropWriteResponses("reset after")
    install_upgrade_uninstall("killed-hooks-unanswered", engine.using(kubeconfig=proxy.kubeconfig), kube, audit)
    assert proxy.fault_counts["reset after"] > len(EXPECTED_WRITES)


def test_next_run_completes_a_killed_uninstall_without_repeating_hooks(
    new_engine: Callable[[], Engine], kube: Kube, audit: Audit
) -> None:
    def uninstall(number: int) -> int:
        """Return the number of writes of the run that finished."""
        name, engine = f"killed-uninstall-{number}", new_engine()
        hooks = hook(config_map("before"), "pre-delete"), hook(config_map("after"), "post-delete")
        engine.repository.addon(name, config_map("app"), *hooks)
        engine.sync().assert_synced()
        kube.annotate_addon(name, uninstall=engine.repository.undefine(name))
        mark = audit.mark()

        run = sync_until_killed(engine, KillPoint(number)) or sync_in_child(engine)

        assert not run.errors, number
        assert kube.find("radd", name) is None
        assert list_creates_and_deletes(audit.since(mark), name) == [
            "+configmaps/before",
            "-configmaps/app",
            "+configmaps/after",
        ], number
        state_secrets = kube.list("secrets", f"rendimiento.ai/state-of={name}")
        assert [secret["metadata"]["name"] for secret in state_secrets] == [f"addon-{name}-tombstone"], number
        return run.writes

    for number in sampling.choose(range(1, uninstall(0) + 1), sample=4):
        uninstall(number)
