"""A hook Job or Pod succeeds, fails, times out or disappears, and the run reports the cause."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from local_cluster import Cluster
from tests.integration.hooks.addon import Addon
from tests.support.hook_objects import FAILED, at_work, hook, work
from tests.support.kube import Object, wait_until
from tests.support.objects import config_map, secret


@pytest.fixture
def pod_log(cluster: Cluster) -> Iterator[Path]:
    """The file that holds the log of every pod. It is restored after the test."""
    original = cluster.pod_log.read_text()
    yield cluster.pod_log
    cluster.pod_log.write_text(original)


@pytest.mark.parametrize(
    ("job", "timeout", "reason"),
    [
        pytest.param(work("h", "fail"), 600, "BackoffLimitExceeded: .*exit code 3", id="backoff-limit"),
        pytest.param(work("h", "hang"), 1, r"not done after 1 s \(hookTimeout\)", id="timeout"),
        pytest.param(work("h", suspend=True), 600, "it is suspended", id="suspended", marks=pytest.mark.long),
        pytest.param(
            work("h", "hang", activeDeadlineSeconds=1), 600, "DeadlineExceeded",
            id="deadline", marks=pytest.mark.long,
        ),
        pytest.param(
            work("h", "fail", ttlSecondsAfterFinished=0), 600, "Backoff.*exit code 3",
            id="zero-ttl", marks=pytest.mark.long,
        ),
        pytest.param(
            work("h", pod={"serviceAccountName": "nobody"}), 600, 'it does not start: .*"nobody" not found',
            id="missing-service-account", marks=pytest.mark.long,
        ),
        pytest.param(
            work("h", pod={"nodeSelector": {"no": "node"}}), 6, "it does not start: .*nodes are available",
            id="unschedulable", marks=pytest.mark.long,
        ),
    ],
)  # fmt: skip
def test_failed_pre_hook_reports_cause_and_stops_the_sync(addon: Addon, job: Object, timeout: int, reason: str) -> None:
    addon.write(hook(job, "pre-install"), hook(config_map("later"), "pre-install", weight=1), hookTimeout=timeout)

    failure = addon.sync().failure

    assert re.match(f"add-on {addon.name}: pre-install hook Job {addon.name}/h: failed: {reason}", failure), failure
    assert addon.writes == ["+jobs/h"]
    assert (addon.status["phase"], addon.status["hookRuns"][0]["outcome"]) == ("Error", "Failed")


@pytest.mark.long
def test_hook_job_with_zero_ttl_succeeds_and_is_not_repeated(addon: Addon) -> None:
    addon.write(hook(work("h", ttlSecondsAfterFinished=0), "pre-install"))
    assert addon.synced_hooks() == ["h"]

    wait_until(lambda: addon.kube.find("job", "h", addon.name) is None, "the TTL controller has deleted the Job")
    assert addon.synced_hooks() == []


@pytest.mark.long
def test_hook_job_deleted_on_completion_is_judged_by_its_last_state(
    addon: Addon, monkeypatch: pytest.MonkeyPatch
) -> None:
    def set_ttl_and_finish() -> None:
        addon.kube.patch("job", "h", {"spec": {"ttlSecondsAfterFinished": 0}}, addon.name)
        addon.finish_pod()
        wait_until(lambda: addon.kube.find("job", "h", addon.name) is None, "the Job is deleted")

    addon.write(hook(work("h", "hang"), "pre-install"))
    at_work(monkeypatch, set_ttl_and_finish)

    [run] = addon.sync().outcome.hooks

    assert (run.outcome, run.message) == ("Succeeded", "")


def test_deleted_hook_job_fails_even_if_its_replacement_succeeds(addon: Addon, monkeypatch: pytest.MonkeyPatch) -> None:
    def replace_job() -> None:
        addon.kube.delete("job", "h", addon.name)
        addon.kube.create(work("h"), namespace=addon.name)

    addon.write(hook(work("h", "hang", ttlSecondsAfterFinished=0), "pre-install", FAILED))
    at_work(monkeypatch, replace_job)

    assert "failed: it was deleted before it ended" in addon.sync().failure
    assert addon.kube.find("job", "h", addon.name)


def test_log_of_failed_hook_is_read_before_deletion_and_redacted(addon: Addon, pod_log: Path) -> None:
    in_source, in_cluster = "swordfish-of-the-hook-source", "swordfish-of-the-hook-cluster"
    lines = [*(f"step {number}" for number in range(40)), f"{'.' * 185}{in_source}", f"no login with {in_cluster}"]
    pod_log.write_text("".join(f"{line}\n" for line in lines))
    addon.create_live(secret("given", data={"password": in_cluster}))
    migrate = work("h", "fail", pod={"volumes": [{"name": "given", "secret": {"secretName": "given"}}]})
    addon.write(secret("own", data={"password": in_source}), hook(migrate, "pre-install", FAILED))

    [run] = addon.sync().outcome.hooks

    assert addon.writes == ["+jobs/h", "-jobs/h"]
    assert len(run.log) == 20
    assert re.fullmatch(r"h-\w+/main: no login with <secret \w+>", run.log[-1])
    assert "sword" not in "".join(run.log)
    assert "step 39" not in json.dumps(addon.status)
