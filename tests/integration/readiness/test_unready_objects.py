"""An object that fails or times out is reported with the state of its pods, and separately with their redacted logs."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import replace

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.integration.readiness.manifests import HEALTHY, UNHEALTHY, pod, with_spec
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, conditions, wait_until
from tests.support.objects import custom_resource_definition, deployment, job, secret
from tests.support.timeouts import FAST_TIMEOUTS

PASSWORD = "swordfish-in-a-pod-log"
CREDENTIALS = secret("credentials", data={"password": PASSWORD})
POD = r"pod [a-z]+-[a-z0-9]+-[a-z0-9]+: "
EXITED = "container main: Error, exit code 3"
CRASHING = "container main: CrashLoopBackOff, 1 restart, simulated crash (label test.io/outcome)"
TERMINATION_MESSAGE = "simulated failure (label test.io/outcome)"


@pytest.fixture(scope="module", autouse=True)
def _password_in_pod_logs(cluster: Cluster) -> Iterator[None]:
    original = cluster.pod_log.read_text()
    cluster.pod_log.write_text(f"starting\nwrong password {PASSWORD}\n")
    yield
    cluster.pod_log.write_text(original)


def read_pod_log(run: Run, addon: str, pod_prefix: str) -> list[str]:
    """Return a pod's log from the summary. Assert that the password is redacted and that no message quotes the log."""
    pod_logs = run.addons[addon]["pod_logs"]
    lines = [line.partition("/main: ")[2] for line in pod_logs if line.startswith(pod_prefix)]
    messages = run[addon].error + run.message(addon)
    assert lines[0] == "starting"
    assert lines[1].startswith("wrong password ")
    assert all(line in run.output and line not in messages for line in lines)
    assert PASSWORD not in run.output + messages + "".join(pod_logs)
    return lines


def test_timeout_fails_each_sync_with_pod_details_until_the_workloads_are_fixed(engine: Engine, kube: Kube) -> None:
    name = "ready-timeout"
    unschedulable = deployment("unschedulable")
    unschedulable["spec"]["template"]["spec"]["nodeSelector"] = {"matches": "nothing"}
    objects = [deployment("app", outcome="unready"), pod("bare", "Always", "unready"), unschedulable]
    engine.repository.addon(name, *objects, CREDENTIALS, wait=1)

    first = engine.sync().assert_failed()

    assert first.phases == {name: "Error"}
    assert first.reason(name) == Code.NOT_READY
    assert re.search(f"not ready after 1s: .*Deployment {name}/app", first[name].error)
    assert conditions(kube.addon(name)) == UNHEALTHY
    assert kube.inventory(name)[f"Deployment {name}/app"] == "applied"

    def stuck_pods() -> int:
        states = map(conditions, kube.list("pods", namespace=name))
        return sum("False" in (state.get("Ready"), state.get("PodScheduled")) for state in states)

    # On a busy machine, the pods may not have started within the first wait.
    wait_until(lambda: stuck_pods() == len(objects), "all pods report their problem")
    second = engine.sync().assert_failed()

    # After an earlier timeout, the sync goes on to prune, and only then reports the error.
    assert (second[name].error, second.phases[name], second.reason(name)) == ("", "Error", Code.NOT_READY)
    message = second[name].result.message
    assert "not ready after 1s: " in message
    details = re.escape(CRASHING)
    assert re.search(rf"Deployment {name}/app \(0 of 1 replicas available; {POD}{details}", message), message
    assert f"Pod {name}/bare ({CRASHING})" in message
    assert read_pod_log(second, name, "app-") == read_pod_log(second, name, "bare/")
    scheduling = re.search(rf"{POD}(0/3 nodes are available: .*)", message)
    assert scheduling, message
    assert "node affinity/selector" in scheduling[1]
    assert not [line for line in second.addons[name]["pod_logs"] if line.startswith("unschedulable-")]
    assert "wrong password" not in json.dumps(kube.addon(name))
    assert PASSWORD not in first.output + second.output + message
    assert conditions(kube.addon(name)) == UNHEALTHY

    engine.repository.addon(name, deployment("app"))
    engine.sync().assert_synced()
    assert conditions(kube.addon(name)) == HEALTHY


def test_deployment_fails_as_soon_as_its_progress_deadline_expires(engine: Engine, kube: Kube) -> None:
    name = "ready-deadline"
    engine.repository.addon(name, deployment("app", outcome="unready"), CREDENTIALS)

    def shorten_deadline_after_crash(line: str) -> None:
        if "CrashLoopBackOff" in line:
            kube.patch("deployment", "app", {"spec": {"progressDeadlineSeconds": 1}}, name)

    engine = replace(engine, timeouts=replace(FAST_TIMEOUTS, progress_change=0.1))
    run = engine.sync(on_progress=shorten_deadline_after_crash)

    failure = run[name].error
    assert run.reason(name) == Code.NOT_READY
    assert re.search(rf"failed: Deployment {name}/app \(.*has timed out progressing", failure), failure
    assert re.search(POD + re.escape(CRASHING), failure), failure
    assert read_pod_log(run, name, "app-")


def test_failed_job_is_reported_with_exit_code_and_log(engine: Engine) -> None:
    name = "ready-failed-job"
    failing = with_spec(job("broken"), backoffLimit=0)
    failing["spec"]["template"]["metadata"] = {"labels": {"test.io/outcome": "fail"}}
    engine.repository.addon(name, failing, CREDENTIALS)

    run = engine.sync()

    failure = run[name].error
    assert run.reason(name) == Code.NOT_READY
    assert f"{name}: failed: Job {name}/broken (Job has reached the specified backoff limit; pod broken-" in failure
    assert EXITED in failure
    assert read_pod_log(run, name, "broken-")[-1] == TERMINATION_MESSAGE


def test_failed_pod_is_reported_with_exit_code_and_log(engine: Engine, kube: Kube) -> None:
    name = "ready-failed-pod"
    engine.repository.addon(name, pod("bare", "Never", "fail"), CREDENTIALS)

    run = engine.sync()

    failure = run[name].error
    assert run.reason(name) == Code.NOT_READY
    assert f"failed: Pod {name}/bare (" in failure
    assert EXITED in failure
    assert read_pod_log(run, name, "bare/")[-1] == TERMINATION_MESSAGE
    assert conditions(kube.addon(name)) == UNHEALTHY


def test_crd_with_conflicting_name_fails_immediately(engine: Engine, kube: Kube) -> None:
    name, group = "ready-name-conflict", "conflict.readiness.test"
    first, second = custom_resource_definition(group, "First"), custom_resource_definition(group, "Second")
    for crd in (first, second):
        crd["spec"]["names"]["shortNames"] = ["readytaken"]
    kube.create(first)
    wait_until(lambda: kube.serves("readytaken"), "the short name is in use")
    engine.repository.addon(name, second)

    failure = engine.sync()[name].error

    kube.delete("crd", f"seconds.{group}")
    assert re.search(rf"failed: CustomResourceDefinition seconds.{group} \(.*readytaken.* is already in use", failure)
