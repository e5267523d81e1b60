"""A run that is killed during an event: the next one goes on, and the audit log has each hook once for each version."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest

from local_cluster import Cluster
from tests.integration.audit import Audit
from tests.integration.child_run import ChildRuns, Deadly
from tests.integration.fault_proxy import AnswersLost, FaultProxy
from tests.integration.hook_objects import EVERY_EVENT, SUCCEEDED, account, deeds, hook, work
from tests.integration.objects import config_map
from tests.integration.story import Story

EVENTS = EVERY_EVENT.split(",")
HOOKS = [
    hook(account("runner"), EVERY_EVENT, SUCCEEDED, weight=-1),
    # Neither kind of Job leaves a trace in the cluster that it has run.
    *(hook(work(event, ttlSecondsAfterFinished=0), event) for event in EVENTS[::2]),
    *(hook(work(event), event, SUCCEEDED) for event in EVENTS[1::2]),
]


def once(operation: str, *objects: str) -> list[str]:
    pre, post = [f"+jobs/pre-{operation}"], [f"+jobs/post-{operation}", f"-jobs/post-{operation}"]
    comes, goes = "+serviceaccounts/runner", "-serviceaccounts/runner"
    return [comes, *pre, goes, *objects, comes, *post, goes]


EACH_ONCE = [*once("install", "+configmaps/app"), *once("upgrade"), *once("delete", "-configmaps/app")]


@dataclass(frozen=True)
class Lives:
    """Installs, upgrades and uninstalls an add-on."""

    runs: ChildRuns
    audit: Audit
    kubeconfig: Path

    def live(self, story: Story, deadly: Deadly | None = None) -> tuple[set[str], int]:
        """The events in which a run was killed while its Job was under way, and the most writes of a run."""
        mark, repository = self.audit.mark(), story.repository
        killed_in, writes = set(), 0
        for version in (1, 2, None):
            if version:
                app = config_map("app", data={"version": str(version)})
                repository.addon(story.name, app, *HOOKS, createNamespace=True)
            else:
                story.kubectl.annotate(story.name, uninstall=repository.undefine(story.name))
            repository.commit()
            ended = self.runs.sync(story, self.kubeconfig, deadly=deadly)
            if ended.killed and (record := story.kubectl.find("radd", story.name)):
                attempts = record.get("status", {}).get("operation", {}).get("attempts", [])
                killed_in |= {one["event"] for one in attempts if one["outcome"] == "Running" and one["uid"]}
                ended = self.runs.sync(story, self.kubeconfig)
            assert not (ended.failure or ended.unrecorded), f"{deadly}: {ended}"
            writes = max(writes, ended.writes)
        assert story.kubectl.find("radd", story.name) is None
        assert deeds(self.audit.since(mark), story.name) == EACH_ONCE, deadly
        return killed_in, writes


@pytest.mark.long
def test_each_hook_runs_once_after_whichever_write_the_run_is_killed(
    new_story: Callable[[str], Story], runs: ChildRuns, audit: Audit, bootstrapped: Cluster
) -> None:
    lives = Lives(runs, audit, bootstrapped.kubeconfig)
    _none, writes = lives.live(new_story("killed-hooks-never"))
    stories = {Deadly(number, after=True): new_story(f"killed-hooks-{number}") for number in range(1, writes)}
    # Most of the time they wait for the Job controller.
    with ThreadPoolExecutor(4) as pool:
        lived = list(pool.map(lives.live, stories.values(), stories))
    assert {event for killed_in, _writes in lived for event in killed_in} == set(EVENTS)


@pytest.mark.long
def test_each_hook_runs_once_when_the_answer_to_every_write_is_lost(
    new_story: Callable[[str], Story], runs: ChildRuns, audit: Audit, proxy: FaultProxy
) -> None:
    proxy.plan = AnswersLost("reset after")
    Lives(runs, audit, proxy.kubeconfig).live(new_story("killed-hooks-unanswered"))
    assert proxy.happened["reset after"] > len(EACH_ONCE)
