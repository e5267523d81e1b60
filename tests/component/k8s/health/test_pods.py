"""Tests for finding the pod that explains why a workload is not ready."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.pods import (
    PodProblem,
    diagnose_pod,
    diagnose_workload,
)
from tests.support.loopback import Exchange, LoopbackServer

PODS = "/api/v1/namespaces/web/pods"
REPLICA_SETS = "/apis/apps/v1/namespaces/web/replicasets"


class Server(LoopbackServer):
    """An API server that serves lists by path and forbids all other requests."""

    def __init__(self) -> None:
        self.lists: dict[str, list[dict[str, Any]]] = {}
        self.requests: list[str] = []
        super().__init__(self._handle)

    def _handle(self, request: Exchange) -> None:
        url = urlsplit(request.path)
        query = parse_qs(url.query)
        self.requests.append(f"{url.path} {query.get('labelSelector', [''])[0]}".strip())
        if url.path in self.lists:
            body = {"metadata": {}, "items": self.lists[url.path]}
            request.reply(200, json.dumps(body).encode(), "application/json")
        else:
            request.reply(403, b'{"kind":"Status"}', "application/json")


@pytest.fixture
def server() -> Iterator[Server]:
    with Server() as server:
        yield server


@pytest.fixture
def client(server: Server) -> Client:
    return Client(Credential(server.url))


def workload(kind: str, selector: Any, **fields: Any) -> dict[str, Any]:
    version = {"Job": "batch/v1", "ReplicationController": "v1"}.get(kind, "apps/v1")
    metadata = {"name": "a", "namespace": "web", "uid": "workload-uid", **fields.pop("metadata", {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, "spec": {"selector": selector}, **fields}


def pod(name: str, reason: str = "", owner: str = "workload-uid", **labels: str) -> dict[str, Any]:
    waiting = [{"name": "c", "state": {"waiting": {"reason": reason}}}] if reason else []
    return {
        "metadata": {"name": name, "labels": labels, "ownerReferences": [{"uid": owner}]},
        "status": {"phase": "Pending", "containerStatuses": waiting},
    }


def replica_set(uid: str, revision: str, owner: str = "workload-uid") -> dict[str, Any]:
    annotations = {"deployment.kubernetes.io/revision": revision}
    return {"metadata": {"name": uid, "uid": uid, "annotations": annotations, "ownerReferences": [{"uid": owner}]}}


LABELS = {"matchLabels": {"app": "a"}}


def test_reports_only_pods_of_latest_deployment_revision(server: Server, client: Client) -> None:
    server.lists[REPLICA_SETS] = [
        replica_set("old", "9"),
        replica_set("new", "10"),
        replica_set("foreign", "99", "other"),
    ]
    server.lists[PODS] = [pod("was-bad", "CrashLoopBackOff", "old"), pod("x", "CrashLoopBackOff", "foreign")]
    deployment = workload("Deployment", LABELS)
    assert diagnose_workload(client, deployment) is None

    server.lists[PODS].append(pod("is-bad", "ImagePullBackOff", "new"))
    assert diagnose_workload(client, deployment) == PodProblem("is-bad", "container c: ImagePullBackOff", "c")


@pytest.mark.parametrize(
    ("manifest", "new", "old"),
    [
        (
            workload("StatefulSet", LABELS, status={"updateRevision": "b"}),
            {"controller-revision-hash": "b"},
            {"controller-revision-hash": "a"},
        ),
        (
            workload("DaemonSet", LABELS, metadata={"annotations": {"deprecated.daemonset.template.generation": "10"}}),
            {"pod-template-generation": "10"},
            {"pod-template-generation": "9"},
        ),
    ],
    ids=["StatefulSet", "DaemonSet"],
)
def test_prefers_pods_of_latest_revision(
    server: Server, client: Client, manifest: dict[str, Any], new: dict[str, str], old: dict[str, str]
) -> None:
    before = pod("before", "CrashLoopBackOff", **old)
    server.lists[PODS] = [before, pod("now", "ErrImagePull", **new)]
    assert diagnose_workload(client, manifest) == PodProblem("now", "container c: ErrImagePull", "c")

    # A pod of the old revision can block the rollout.
    server.lists[PODS] = [before]
    assert diagnose_workload(client, manifest) == PodProblem("before", "container c: CrashLoopBackOff", "c")


def test_reports_pod_with_most_severe_problem(server: Server, client: Client) -> None:
    crashing = pod("b", "CrashLoopBackOff")
    crashing["status"]["containerStatuses"][0]["restartCount"] = 2
    invalid_image = pod("c", "InvalidImageName")
    unscheduled = pod("d")
    unscheduled["status"]["conditions"] = [{"type": "PodScheduled", "status": "False", "message": "0/3 nodes fit"}]
    ready = pod("e")
    ready["status"]["conditions"] = [{"type": "Ready", "status": "True"}]
    job = workload("Job", LABELS)
    server.lists[PODS] = [ready]
    expected = [
        (unscheduled, PodProblem("d", "0/3 nodes fit")),
        (pod("a", "ErrImagePull"), PodProblem("a", "container c: ErrImagePull", "c")),
        (crashing, PodProblem("b", "container c: CrashLoopBackOff, 2 restarts", "c", restarted=True)),
        (invalid_image, PodProblem("c", "container c: InvalidImageName", "c", permanent=True)),
    ]
    for added, problem in expected:
        server.lists[PODS].append(added)
        assert diagnose_workload(client, job) == problem


@pytest.mark.parametrize(
    ("kind", "selector", "query"),
    [
        ("Job", {"matchLabels": {"a": "b", "c": "d"}}, "a=b,c=d"),
        ("ReplicationController", {"a": "b"}, "a=b"),
        (
            "ReplicaSet",
            {
                "matchLabels": {"a": "b"},
                "matchExpressions": [
                    {"key": "t", "operator": "In", "values": ["x", "y"]},
                    {"key": "u", "operator": "NotIn", "values": ["z"]},
                    {"key": "v", "operator": "Exists"},
                    {"key": "w", "operator": "DoesNotExist"},
                ],
            },
            "a=b,t in (x,y),u notin (z),v,!w",
        ),
    ],
)
def test_lists_pods_by_workload_selector(server: Server, client: Client, kind: str, selector: Any, query: str) -> None:
    server.lists[PODS] = [pod("a", "ErrImagePull"), pod("b", "CrashLoopBackOff", owner="other")]
    problem = diagnose_workload(client, workload(kind, selector))
    assert problem is not None and problem.pod == "a"
    assert server.requests == [f"{PODS} {query}"]


def test_forbidden_pod_list_reports_nothing(client: Client) -> None:
    assert diagnose_workload(client, workload("Job", LABELS)) is None


@pytest.mark.parametrize(
    "container",
    [
        {"state": {"terminated": {"exitCode": 1, "message": "tail of the log"}}},
        {
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 1, "message": "tail of the log"}},
        },
    ],
    ids=["current", "previous"],
)
def test_problem_omits_termination_message(container: dict[str, Any]) -> None:
    problem = diagnose_pod(pod("a") | {"status": {"containerStatuses": [{"name": "c", **container}]}})
    assert problem is not None and problem.message.endswith("exit code 1")


def test_long_message_is_not_truncated_inside_a_word() -> None:
    """The readiness check truncates the message before it is redacted."""
    waiting = {"reason": "RunContainerError", "message": f"{'word ' * 31}swordfish-{'x-' * 20}"}
    problem = diagnose_pod(pod("a") | {"status": {"containerStatuses": [{"name": "c", "state": {"waiting": waiting}}]}})
    assert problem is not None and problem.message.endswith("word…")
