"""A hook Job or Pod succeeds, fails, times out or disappears, and the run reports the cause."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from local_cluster import Cluster
from tests.integration.hooks.addon import Addon
from tests.support.hook_objects import HOOK_FAILED, call_during_next_hook, hook, hook_job
from tests.support.kube import Object, wait_until
from tests.support.objects import config_map, secret


@pytest.fixture
def pod_log(cluster: Cluster) -> Iterator[Path]:
    """Provide the file that holds the log of every pod, and restore it after the test."""
    original = cluster.pod_log.read_text()
    yield cluster.pod_log
    cluster.pod_log.write_text(original)


@pytest.mark.parametrize(
    ("job", "timeout", "cause"),
    [
        pytest.param(hook_job("h", "fail"), 600, "BackoffLimitExceeded: .*exit code 3", id="backoff-limit"),
        pytest.param(hook_job("h", "hang"), 1, r"timed out after 1s \(hookTimeout\)", id="timeout"),
        pytest.param(hook_job("h", suspend=True), 600, "the Job is suspended", id="suspended", marks=pytest.mark.long),
        pytest.param(
            hook_job("h", "hang", activeDeadlineSeconds=1), 600, "DeadlineExceeded",
            id="deadline", marks=pytest.mark.long,
        ),
        pytest.param(
            hook_job("h", "fail", ttlSecondsAfterFinished=0), 600, "Backoff.*exit code 3",
            id="zero-ttl", marks=pytest.mark.long,
        ),
        pytest.param(
            hook_job("h", pod={"serviceAccountName": "absent"}), 600, 'cannot create a pod: .*"absent" not found',
            id="missing-service-account", marks=pytest.mark.long,
        ),
        pytest.param(
            hook_job("h", pod={"nodeSelector": {"no": "node"}}), 6, "pod .* cannot start: .*nodes are available",
            id="unschedulable", marks=pytest.mark.long,
        ),
    ],
)  # fmt: skip
def test_failed_pre_hook_reports_cause_and_stops_the_sync(addon: Addon, job: Object, timeout: int, cause: str) -> None:
    addon.write(hook(job, "pre-install"), hook(config_map("later"), "pre-install", weight=1), hookTimeout=timeout)

    message = addon.sync_with_hook_error()

    assert re.match(f"pre-install hook Job {addon.name}/h: failed: {cause}", message), message
    assert addon.writes == ["+jobs/h"]
    assert (addon.status["phase"], addon.status["hookRuns"][0]["outcome"]) == ("Error", "Failed")


@pytest.mark.long
def test_hook_job_with_zero_ttl_succeeds_and_is_not_repeated(addon: Addon) -> None:
    addon.write(hook(hook_job("h", ttlSecondsAfterFinished=0), "pre-install"))
    assert addon.synced_hooks() == ["h"]

    wait_until(lambda: addon.kube.find("job", "h", addon.name) is None, "the TTL controller has deleted the Job")
    assert addon.synced_hooks() == []


@pytest.mark.long
def test_hook_job_deleted_on_completion_gets_the_outcome_of_its_last_state(
    addon: Addon, monkeypatch: pytest.MonkeyPatch
) -> None:
    def set_ttl_and_finish() -> None:
        addon.kube.patch("job", "h", {"spec": {"ttlSecondsAfterFinished": 0}}, addon.name)
        addon.finish_pod()
        wait_until(lambda: addon.kube.find("job", "h", addon.name) is None, "the Job is deleted")

    addon.write(hook(hook_job("h", "hang"), "pre-install"))
    call_during_next_hook(monkeypatch, set_ttl_and_finish)

    [run] = addon.sync().result.hooks

    assert (run.outcome, run.message) == ("Succeeded", "")


def test_deleted_hook_job_fails_even_if_its_replacement_succeeds(addon: Addon, monkeypatch: pytest.MonkeyPatch) -> None:
    def replace_job() -> None:
        addon.kube.delete("job", "h", addon.name)
        addon.kube.create(hook_job("h"), namespace=addon.name)

    addon.write(hook(hook_job("h", "hang", ttlSecondsAfterFinished=0), "pre-install", HOOK_FAILED))
    call_during_next_hook(monkeypatch, replace_job)

    assert "deleted before it finished" in addon.sync_with_hook_error()
    assert addon.kube.find("job", "h", addon.name)


def test_log_of_failed_hook_is_read_before_deletion_and_redacted(addon: Addon, pod_log: Path) -> None:
    in_source, in_cluster = "swordfish-of-the-hook-source", "swordfish-of-the-hook-cluster"
    lines = [*(f"step {number}" for number in range(40)), f"{'.' * 185}{in_source}", f"invalid token {in_cluster}"]
    pod_log.write_text("".join(f"{line}\n" for line in lines))
    addon.create_live(secret("given", data={"password": in_cluster}))
    migrate = hook_job("h", "fail", pod={"volumes": [{"name": "given", "secret": {"secretName": "given"}}]})
    addon.write(secret("own", data={"password": in_source}), hook(migrate, "pre-install", HOOK_FAILED))

    [run] = addon.sync().result.hooks

    assert addon.writes == ["+jobs/h", "-jobs/h"]
    assert len(run.log) == 20
    assert re.fullmatch(r"h-\w+/main: invalid token <secret \w+>", run.log[-2])
    assert "simulated failure" in run.log[-1], "the termination message follows the log"
    assert "sword" not in "".join(run.log)
    assert "step 39" not in json.dumps(addon.status)
    assert "simulated failure" not in json.dumps(addon.status)
