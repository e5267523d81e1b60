"""An object that fails or times out is reported with the state of its pods and their redacted logs."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace

import pytest

from local_cluster import Cluster
from tests.integration.readiness.manifests import HEALTHY, UNHEALTHY, pod, with_spec
from tests.support.engine import Engine
from tests.support.kube import Kube, conditions, wait_until
from tests.support.objects import custom_kind, deployment, job, secret
from tests.support.timeouts import FAST

PASSWORD = "swordfish-in-a-pod-log"
CREDENTIALS = secret("credentials", data={"password": PASSWORD})
POD = r"pod [a-z]+-[a-z0-9]+-[a-z0-9]+: "
EXITED = "container main: Error, exit code 3, failed as its label test.io/outcome asks"
CRASHING = "container main: CrashLoopBackOff, 1 restart, crashes as its label test.io/outcome asks"
LOG = "its log ends: starting | wrong password "


@pytest.fixture(scope="module", autouse=True)
def _password_in_pod_logs(cluster: Cluster) -> Iterator[None]:
    original = cluster.pod_log.read_text()
    cluster.pod_log.write_text(f"starting\nwrong password {PASSWORD}\n")
    yield
    cluster.pod_log.write_text(original)


def test_timeout_fails_each_sync_with_pod_details_until_the_workloads_are_fixed(engine: Engine, kube: Kube) -> None:
    name = "ready-timeout"
    unschedulable = deployment("unschedulable")
    unschedulable["spec"]["template"]["spec"]["nodeSelector"] = {"matches": "nothing"}
    objects = [deployment("app", outcome="unready"), pod("bare", "Always", "unready"), unschedulable]
    engine.repository.addon(name, *objects, CREDENTIALS, wait=1)

    first = engine.sync().failed()

    assert first.phases == {name: "Error"}
    assert re.search(f"not ready after 1 s: .*Deployment {name}/app", first[name].failure)
    assert conditions(kube.addon(name)) == UNHEALTHY
    assert kube.inventory(name)[f"Deployment {name}/app"] == "applied"

    def stuck_pods() -> int:
        states = map(conditions, kube.list("pods", namespace=name))
        return sum("False" in (each.get("Ready"), each.get("PodScheduled")) for each in states)

    # On a busy machine, the pods may not have started within the first wait.
    wait_until(lambda: stuck_pods() == len(objects), "all pods report their problem")
    second = engine.sync().failed()

    # After an earlier timeout, the sync goes on to prune, and only then reports the error.
    assert (second[name].failure, second.phases[name]) == ("", "Error")
    message = second[name].outcome.message
    assert "not ready after 1 s: " in message
    details = re.escape(f"{CRASHING}; {LOG}")
    assert re.search(rf"Deployment {name}/app \(0 of 1 replicas available; {POD}{details}", message), message
    assert f"Pod {name}/bare ({CRASHING}; {LOG}" in message
    scheduling = re.search(rf"{POD}(0/3 nodes are available: .*)", message)
    assert scheduling, message
    assert "node affinity/selector" in scheduling[1]
    assert "log" not in scheduling[1]
    assert PASSWORD not in first.output + second.output + message
    assert conditions(kube.addon(name)) == UNHEALTHY

    engine.repository.addon(name, deployment("app"))
    engine.sync().synced()
    assert conditions(kube.addon(name)) == HEALTHY


def test_deployment_fails_as_soon_as_its_progress_deadline_expires(engine: Engine, kube: Kube) -> None:
    name = "ready-deadline"
    engine.repository.addon(name, deployment("app", outcome="unready"), CREDENTIALS)

    def shorten_deadline_after_crash(line: str) -> None:
        if "CrashLoopBackOff" in line:
            kube.patch("deployment", "app", {"spec": {"progressDeadlineSeconds": 1}}, name)

    engine = replace(engine, timeouts=replace(FAST, progress_change=0.1))
    failure = engine.sync(on_progress=shorten_deadline_after_crash)[name].failure

    assert re.search(rf"failed: Deployment {name}/app \(.*has timed out progressing", failure), failure
    assert re.search(POD + re.escape(f"{CRASHING}; {LOG}"), failure), failure
    assert PASSWORD not in failure


def test_failed_job_is_reported_with_exit_code_and_log(engine: Engine) -> None:
    name = "ready-failed-job"
    failing = with_spec(job("broken"), backoffLimit=0)
    failing["spec"]["template"]["metadata"] = {"labels": {"test.io/outcome": "fail"}}
    engine.repository.addon(name, failing, CREDENTIALS)

    failure = engine.sync()[name].failure

    assert f"{name}: failed: Job {name}/broken (Job has reached the specified backoff limit; pod broken-" in failure
    assert f"{EXITED}; {LOG}" in failure
    assert PASSWORD not in failure


def test_failed_pod_is_reported_with_exit_code_and_log(engine: Engine, kube: Kube) -> None:
    name = "ready-failed-pod"
    engine.repository.addon(name, pod("bare", "Never", "fail"), CREDENTIALS)

    failure = engine.sync()[name].failure

    assert f"failed: Pod {name}/bare (" in failure
    assert f"{EXITED}; {LOG}" in failure
    assert PASSWORD not in failure
    assert conditions(kube.addon(name)) == UNHEALTHY


def test_crd_with_conflicting_name_fails_immediately(engine: Engine, kube: Kube) -> None:
    name, group = "ready-name-conflict", "conflict.readiness.test"
    first, second = custom_kind(group, "First"), custom_kind(group, "Second")
    for crd in (first, second):
        crd["spec"]["names"]["shortNames"] = ["readytaken"]
    kube.create(first)
    wait_until(lambda: kube.serves("readytaken"), "the short name is in use")
    engine.repository.addon(name, second)

    failure = engine.sync()[name].failure

    kube.delete("crd", f"seconds.{group}")
    assert re.search(rf"failed: CustomResourceDefinition seconds.{group} \(.*readytaken.* is already in use", failure)
