"""Pod logs stay out of errors and the status, and never reveal a Secret that exists only in the cluster."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import replace

import pytest

from local_cluster import Cluster
from local_cluster.pods import FAILED
from tests.support.engine import Engine, Run
from tests.support.hook_objects import hook, hook_job
from tests.support.kube import Kube, Object
from tests.support.objects import deployment, namespace, secret
from tests.support.timeouts import FAST_TIMEOUTS

PASSWORD = "swordfish-of-an-existing-secret"
LOG_TEXT = "cannot log in with"
TERMINATION_MESSAGE = str(FAILED["message"])


@pytest.fixture(scope="module", autouse=True)
def _password_in_pod_logs(cluster: Cluster) -> Iterator[None]:
    original = cluster.pod_log.read_text()
    cluster.pod_log.write_text(f"{LOG_TEXT} {PASSWORD}\n")
    yield
    cluster.pod_log.write_text(original)


def with_existing_secret(kube: Kube, name: str, workload: Object) -> Object:
    """Create a Secret outside the source, and pass it to the workload as a chart's `existingSecret` value does."""
    kube.create(namespace(name), secret("existing", name, {"password": PASSWORD}))
    workload["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": "existing"}}]
    return workload


def assert_no_leak(run: Run, kube: Kube, name: str) -> None:
    messages = {
        "task error": run[name].error,
        "play error": run.error,
        "status": json.dumps(kube.addon(name)["status"]),
    }
    reports = {"summary": json.dumps(run.summary), "output": run.output, "task results": json.dumps(run.results)}
    assert [place for place, text in (messages | reports).items() if PASSWORD in text] == []
    assert [place for place, text in messages.items() if LOG_TEXT in text or TERMINATION_MESSAGE in text] == []


def test_log_of_crash_looping_pod_is_redacted_and_reported_only_in_summary(engine: Engine, kube: Kube) -> None:
    name = "redaction-crash-loop"
    engine.repository.addon(name, with_existing_secret(kube, name, deployment("app", outcome="unready")))

    def fail_rollout_after_crash(line: str) -> None:
        if "CrashLoopBackOff" in line:
            kube.patch("deployment", "app", {"spec": {"progressDeadlineSeconds": 1}}, name)

    def sync() -> Run:
        run = engine.sync(on_progress=fail_rollout_after_crash).assert_failed()
        assert_no_leak(run, kube, name)
        assert "CrashLoopBackOff" in kube.addon(name)["status"]["message"]
        [line] = run.addons[name]["pod_logs"]
        assert re.fullmatch(rf"app-\w+-\w+/main: {LOG_TEXT} <secret \w+>", line)
        assert line in run.output
        return run

    engine = replace(engine, timeouts=replace(FAST_TIMEOUTS, progress_change=0.1))

    assert "CrashLoopBackOff" in sync()[name].error
    # The second sync goes on to prune, so its message reaches the status without a failed task.
    assert not sync()[name].error


def test_termination_message_of_failed_job_is_a_log_line(engine: Engine, kube: Kube) -> None:
    name = "redaction-failed-job"
    engine.repository.addon(name, with_existing_secret(kube, name, hook_job("setup", "fail")))

    run = engine.sync().assert_failed()

    assert_no_leak(run, kube, name)
    assert "exit code 3" in run[name].error
    log, termination = run.addons[name]["pod_logs"]
    assert f"/main: {LOG_TEXT} <secret " in log
    assert termination.endswith(f"/main: {TERMINATION_MESSAGE}")


def test_log_and_termination_message_of_failed_hook_are_reported_only_in_its_run(engine: Engine, kube: Kube) -> None:
    name = "redaction-failed-hook"
    engine.repository.addon(name, hook(with_existing_secret(kube, name, hook_job("setup", "fail")), "pre-install"))

    run = engine.sync().assert_failed()

    assert_no_leak(run, kube, name)
    assert "exit code 3" in run[name].error
    log, termination = run.result("hooks", name, "pre-install")["runs"][0]["log"]
    assert f"/main: {LOG_TEXT} <secret " in log
    assert termination.endswith(f"/main: {TERMINATION_MESSAGE}")
