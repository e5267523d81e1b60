"""Tests for finding the autoscaler of a workload."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.desired import AutoscalerIndex
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from tests.support.fake_run import FakeRun, make_key
from tests.support.small_server import StubApiServer, forbidden_status

ALL_NAMESPACES = "/apis/autoscaling/v2/horizontalpodautoscalers"
IN_NAMESPACE = "/apis/autoscaling/v2/namespaces/web/horizontalpodautoscalers"
FORBIDDEN = forbidden_status("jane", "horizontalpodautoscalers.autoscaling")
WEB = make_key("web", "Deployment", "apps")


def autoscaler(target: str, namespace: str = "web", **reference: str) -> dict[str, Any]:
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": target, **reference}}
    return {"metadata": {"name": f"for-{target}", "namespace": namespace}, "spec": spec}


def make_list(*items: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {}, "items": list(items)}


@pytest.fixture
def autoscalers(run: FakeRun, server: StubApiServer) -> Callable[..., AutoscalerIndex]:
    def build(*bundled: dict[str, Any]) -> AutoscalerIndex:
        kind = ApiResource(
            "autoscaling", "v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers", True, ("list",), ("status",)
        )
        run.credentials = Credential(server.url)
        return AutoscalerIndex(run.set_discovery(kind).run.cluster, bundled)

    return build


@pytest.mark.parametrize(
    ("items", "expected"),
    [
        ([autoscaler("other"), autoscaler("web")], "HorizontalPodAutoscaler for-web"),
        ([autoscaler("other")], None),
        ([autoscaler("web", namespace="other")], None),
        ([autoscaler("web", kind="StatefulSet")], None),
        ([autoscaler("web", apiVersion="x.io/v1")], None),
        ([], None),
    ],
)
def test_matches_autoscaler_by_scale_target(
    autoscalers: Callable[..., AutoscalerIndex], server: StubApiServer, items: list[Any], expected: str | None
) -> None:
    server.responses = {ALL_NAMESPACES: make_list(*items)}
    assert autoscalers().find_autoscaler(WEB) == expected


def test_autoscaler_in_addon_needs_no_list_request(
    autoscalers: Callable[..., AutoscalerIndex], server: StubApiServer
) -> None:
    metadata = {"name": "events", "namespace": "web"}
    spec = {"scaleTargetRef": {"name": "web"}}
    keda = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": metadata, "spec": spec}
    assert autoscalers(keda).find_autoscaler(WEB) == "ScaledObject events"
    assert server.requested_paths == []


def test_lists_namespace_autoscalers_when_cluster_list_is_denied(
    autoscalers: Callable[..., AutoscalerIndex], server: StubApiServer
) -> None:
    server.responses = {ALL_NAMESPACES: FORBIDDEN, IN_NAMESPACE: make_list(autoscaler("web"))}
    index = autoscalers()
    assert index.find_autoscaler(WEB) == "HorizontalPodAutoscaler for-web"
    assert index.find_autoscaler(make_key("other", "Deployment", "apps")) is None
    assert server.requested_paths == [ALL_NAMESPACES, IN_NAMESPACE]


def test_fails_without_retry_when_all_autoscaler_lists_are_denied(
    autoscalers: Callable[..., AutoscalerIndex], server: StubApiServer
) -> None:
    server.responses = {ALL_NAMESPACES: FORBIDDEN, IN_NAMESPACE: FORBIDDEN}
    index = autoscalers()
    for _attempt in range(2):
        with pytest.raises(ClusterError):
            index.find_autoscaler(WEB)
    assert server.requested_paths == [ALL_NAMESPACES, IN_NAMESPACE]


def test_concurrent_lookups_list_autoscalers_once(
    autoscalers: Callable[..., AutoscalerIndex], server: StubApiServer
) -> None:
    server.responses = {ALL_NAMESPACES: make_list(autoscaler("web"))}
    index = autoscalers()
    with ThreadPoolExecutor(8) as pool:
        results = list(pool.map(index.find_autoscaler, [WEB] * 32))
    assert set(results) == {"HorizontalPodAutoscaler for-web"}
    assert server.requested_paths == [ALL_NAMESPACES]
