"""Access objects by key, and run requests in parallel."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.cluster import Cluster
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import (
    CRD_PATH,
    ApiResource,
    Discovery,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import GroupKind, ObjectKey
from tests.support.loopback import Exchange, LoopbackServer

WIDGET = ObjectKey("example.com", "Widget", "web", "a")
UNSERVED = ObjectKey("example.com", "Gadget", "web", "a")
WIDGETS_PATH = "/apis/example.com/v2/namespaces/web/widgets"
RESOURCES = [
    ApiResource("", "v1", "ConfigMap", "configmaps", True, ("get", "list"), ()),
    *(ApiResource("example.com", version, "Widget", "widgets", True, ("get", "list"), ()) for version in ("v2", "v1")),
]

Responses = dict[str, Any]


@pytest.fixture
def responses() -> Responses:
    """Return the response bodies, or error statuses, by path."""
    return {}


@pytest.fixture
def cluster(responses: Responses) -> Iterator[Cluster]:
    def handle(exchange: Exchange) -> None:
        body = responses.get(exchange.path.partition("?")[0], 404)
        status = 200
        if isinstance(body, int):
            status, body = body, {"kind": "Status", "code": body, "message": "failed", "details": {"name": "a"}}
        exchange.reply(status, json.dumps(body).encode(), "application/json")

    with LoopbackServer(handle) as server:
        yield Cluster(Client(Credential(server.url), workers=2), Discovery("v1.37.2", RESOURCES))


def make_list(*metadata: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {"resourceVersion": "1"}, "items": [{"metadata": entry} for entry in metadata]}


@pytest.mark.parametrize(
    ("key", "version", "path"),
    [
        (WIDGET, "v1", "/apis/example.com/v1/namespaces/web/widgets/a"),
        (WIDGET, "", f"{WIDGETS_PATH}/a"),
        (WIDGET, "v1alpha1", f"{WIDGETS_PATH}/a"),
        (UNSERVED, "v1", None),
    ],
)
def test_path_falls_back_to_preferred_version(cluster: Cluster, key: ObjectKey, version: str, path: str | None) -> None:
    assert cluster.find_path(key, version) == path


def test_missing_object_or_kind_is_empty(cluster: Cluster) -> None:
    assert (cluster.get(WIDGET), cluster.get(UNSERVED), cluster.get_namespace("web")) == (None, None, None)
    assert cluster.list_metadata(UNSERVED.group_kind) == []


def test_reads_objects(cluster: Cluster, responses: Responses) -> None:
    responses[f"{WIDGETS_PATH}/a"] = {"kind": "Widget"}
    responses[WIDGETS_PATH] = make_list({"name": "a"})
    responses["/api/v1/namespaces/web"] = {"kind": "Namespace"}
    assert (cluster.get(WIDGET), cluster.get_namespace("web")) == ({"kind": "Widget"}, {"kind": "Namespace"})
    assert cluster.list_metadata(WIDGET.group_kind, "web") == [{"metadata": {"name": "a"}}]


def test_permission_error_is_not_treated_as_missing(cluster: Cluster, responses: Responses) -> None:
    responses[f"{WIDGETS_PATH}/a"] = responses[WIDGETS_PATH] = 403
    with pytest.raises(ApiError):
        cluster.get(WIDGET)
    with pytest.raises(ApiError):
        cluster.list_metadata(WIDGET.group_kind, "web")


CRDS = make_list({"name": "widgets.example.com", "uid": "uid", "generation": 3})


@pytest.mark.parametrize(
    ("kind", "crds", "revision"),
    [
        (WIDGET.group_kind, CRDS, "uid/3"),
        (WIDGET.group_kind, make_list(), ""),
        (WIDGET.group_kind, 403, ""),
        (UNSERVED.group_kind, CRDS, ""),
        (("", "ConfigMap"), CRDS, ""),
    ],
)
def test_crd_revision(cluster: Cluster, responses: Responses, kind: GroupKind, crds: Any, revision: str) -> None:
    responses[CRD_PATH] = crds
    assert cluster.get_crd_revision(kind) == revision


def test_refreshing_discovery_reports_it_and_clears_caches(cluster: Cluster, responses: Responses) -> None:
    reported: list[Discovery] = []
    cluster = Cluster(cluster.client, cluster.discovery, on_discovery=reported.append)
    openapi, discovery = cluster.openapi, cluster.discovery
    responses[CRD_PATH] = make_list()
    assert cluster.get_crd_revision(WIDGET.group_kind) == ""
    responses |= {CRD_PATH: CRDS, "/version": {"gitVersion": "v1.38.0"}}
    responses["/api"] = responses["/apis"] = {"kind": "APIGroupDiscoveryList"}
    assert cluster.get_crd_revision(WIDGET.group_kind) == ""

    assert cluster.refresh_discovery().server_version == "v1.38.0"
    assert reported == [cluster.discovery]
    assert cluster.openapi is not openapi
    cluster.discovery = discovery
    assert cluster.get_crd_revision(WIDGET.group_kind) == "uid/3"


def test_waits_until_apis_are_served(cluster: Cluster, responses: Responses) -> None:
    version = {"version": "v1", "resources": [{"resource": "gadgets", "responseKind": {"kind": "Gadget"}}]}
    responses["/version"] = {"gitVersion": "v1.37.2"}
    responses["/api"] = responses["/apis"] = {"kind": "APIGroupDiscoveryList"}
    apis = ["example.com/v1", "example.com/v1/Gadget"]
    cluster.timeouts = Timeouts(poll=0.01, progress=0.0)
    stop = threading.Event()
    stop.set()

    def install(_message: str) -> None:
        group = {"metadata": {"name": "example.com"}, "versions": [version]}
        responses["/apis"] = {"kind": "APIGroupDiscoveryList", "items": [group]}

    assert cluster.wait_until_served(apis, 0) == apis
    assert cluster.wait_until_served(apis, 600, stop=stop) == apis
    assert cluster.wait_until_served(apis, 30, install) == []
    assert cluster.find_path(UNSERVED, "v1")


@pytest.mark.case("B62")
def test_reports_progress_only_for_slow_work(cluster: Cluster) -> None:
    progress: list[tuple[int, int]] = []
    others_reported = threading.Event()

    def on_progress(done: int, total: int) -> None:
        progress.append((done, total))
        if done == 4:
            others_reported.set()

    def block_last(number: int) -> int:
        assert number < 4 or others_reported.wait(30)
        return number

    assert cluster.map_parallel(str, range(3), on_progress) == ["0", "1", "2"]
    assert progress == []
    cluster.timeouts = Timeouts(progress=0.01)
    assert cluster.map_parallel(block_last, range(5), on_progress) == [0, 1, 2, 3, 4]
    assert progress[-1] == (4, 5)


@pytest.mark.parametrize("with_progress", [True, False])
def test_first_failure_cancels_remaining_work(cluster: Cluster, with_progress: bool) -> None:
    started: list[int] = []

    def fail(number: int) -> None:
        started.append(number)
        time.sleep(0.05)
        raise ValueError(number)

    with pytest.raises(ValueError, match="0"):
        cluster.map_parallel(fail, range(50), (lambda _done, _total: None) if with_progress else None)
    assert len(started) < 50
