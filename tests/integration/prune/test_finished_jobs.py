"""A Job that was deleted by `ttlSecondsAfterFinished` runs again only if it failed or changed."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine, Run
from tests.support.hook_objects import hook_job
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, job


def expiring_job(name: str, outcome: str = "", image: str = "none") -> Object:
    return hook_job(name, outcome, pod={"containers": [{"name": "main", "image": image}]}, ttlSecondsAfterFinished=0)


def created_jobs(run: Run) -> list[str]:
    return sorted(write.name for write in run.requests.writes if write.resource == "jobs" and write.code == 201)


def wait_for_jobs(kube: Kube, namespace: str, *remaining: str) -> None:
    def names() -> tuple[str, ...]:
        return tuple(live["metadata"]["name"] for live in kube.list("jobs", namespace=namespace))

    wait_until(lambda: names() == remaining, "the finished Jobs are deleted")


@pytest.mark.long
def test_expired_job_runs_again_only_if_it_changed(engine: Engine, kube: Kube) -> None:
    name = "prune-jobs"
    unchanged = expiring_job("once"), job("lasting")
    engine.repository.addon(name, *unchanged, expiring_job("changing"), wait=60)
    engine.sync().assert_synced()
    wait_for_jobs(kube, name, "lasting")

    engine.repository.addon(name, *unchanged, expiring_job("changing"), config_map("new"), wait=60)
    other_change = engine.sync().assert_synced()
    engine.repository.addon(name, *unchanged, expiring_job("changing", image="other"), config_map("new"), wait=60)
    job_change = engine.sync().assert_synced()

    assert (created_jobs(other_change), created_jobs(job_change)) == ([], ["changing"])
    for run in (other_change, job_change):
        item = run[name].item(f"Job {name}/once")
        assert (item.action, item.verdict) == ("unchanged", "verified")
        assert item.code == Code.JOB_COMPLETED
        assert run[name].actions[f"Job {name}/lasting"] == "unchanged"
    assert job_change[name].actions[f"Job {name}/changing"] == "create"
    assert kube.inventory(name)[f"Job {name}/once"] == "applied"


@pytest.mark.long
def test_expired_job_that_failed_runs_again_without_the_successful_one(engine: Engine, kube: Kube) -> None:
    name = "prune-jobs-failing"
    # The delay makes the run see the success before the failure ends its wait.
    failing = expiring_job("fails", "fail")
    failing["spec"]["template"]["metadata"]["annotations"] = {"test.io/after": "2s"}
    engine.repository.addon(name, failing, expiring_job("works"), wait=60)

    for expected in (["fails", "works"], ["fails"]):
        wait_for_jobs(kube, name)
        run = engine.sync()

        assert created_jobs(run) == expected
        assert run.phases == {name: "Error"}
        assert run.reason(name) == Code.NOT_READY
        assert f"Job {name}/fails (Job has reached the specified backoff limit" in run.message(name)
        assert f"Job {name}/works" not in run.message(name)


@pytest.mark.long
def test_recreates_job_that_was_deleted_before_it_finished(engine: Engine, kube: Kube) -> None:
    name = "prune-jobs-deleted"
    engine.repository.addon(name, expiring_job("hangs", "hang"), wait=1)
    engine.sync()
    kube.delete("job", "hangs", name)

    assert created_jobs(engine.sync()) == ["hangs"]
    assert engine.preview()[name].actions[f"Job {name}/hangs"] == "unchanged"
