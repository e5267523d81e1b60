"""Parse aggregated discovery and build resource paths."""

from __future__ import annotations

import json
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import (
    ApiResource,
    Discovery,
    build_api_path,
    parse_discovery,
)

ALL_VERBS = ["create", "delete", "get", "list", "patch"]


def resource(plural: str, kind: str, scope: str = "Namespaced", verbs: Any = None, **extra: Any) -> dict[str, Any]:
    return {
        "resource": plural,
        "responseKind": {"group": "", "version": "", "kind": kind},
        "scope": scope,
        "verbs": ALL_VERBS if verbs is None else verbs,
        **extra,
    }


GROUPS: list[dict[str, Any]] = [
    {
        "metadata": {},
        "versions": [
            {
                "version": "v1",
                "freshness": "Current",
                "resources": [
                    resource("pods", "Pod", subresources=[{"subresource": "log"}, {"subresource": "status"}]),
                    resource("namespaces", "Namespace", "Cluster"),
                ],
            }
        ],
    },
    {
        "metadata": {"name": "autoscaling"},
        "versions": [
            {"version": "v2", "resources": [resource("horizontalpodautoscalers", "HorizontalPodAutoscaler")]},
            {"version": "v1", "resources": [resource("horizontalpodautoscalers", "HorizontalPodAutoscaler")]},
        ],
    },
    {"metadata": {"name": "metrics.k8s.io"}, "versions": [{"version": "v1beta1", "freshness": "Stale"}]},
    {"metadata": {"name": "custom.metrics.k8s.io"}, "versions": [{"version": "v1beta1", "freshness": "Current"}]},
    {
        "metadata": {"name": "project.openshift.io"},
        "versions": [
            {
                "version": "v1",
                "resources": [
                    resource("projectrequests", "Project", "Cluster", ["create"]),
                    resource("projects", "Project", "Cluster"),
                    {"resource": "odd", "scope": "Cluster", "verbs": ["get"]},
                ],
            }
        ],
    },
]


@pytest.fixture
def discovery() -> Discovery:
    return parse_discovery("v1.37.2", GROUPS)


def test_finds_resource_by_group_version_and_kind(discovery: Discovery) -> None:
    assert discovery.find("", "v1", "Pod") == ApiResource(
        "", "v1", "Pod", "pods", True, tuple(ALL_VERBS), ("log", "status")
    )
    assert discovery.find("", "v1", "pods") is None
    assert discovery.find("apps", "v1", "Pod") is None


def test_versions_follow_server_preference(discovery: Discovery) -> None:
    assert discovery.list_versions("autoscaling", "HorizontalPodAutoscaler") == ["v2", "v1"]
    preferred = discovery.find_preferred("autoscaling", "HorizontalPodAutoscaler")
    assert preferred is not None
    assert preferred.api_version == "autoscaling/v2"
    assert discovery.find_preferred("autoscaling", "Nothing") is None


def test_prefers_readable_resource_when_several_share_a_kind(discovery: Discovery) -> None:
    project = discovery.find("project.openshift.io", "v1", "Project")
    assert project is not None
    assert project.plural == "projects"


def test_stale_group_is_unknown_rather_than_absent(discovery: Discovery) -> None:
    assert discovery.stale_group_versions == ["metrics.k8s.io/v1beta1"]
    assert discovery.is_group_stale("metrics.k8s.io")
    assert not discovery.is_group_stale("custom.metrics.k8s.io")
    assert not discovery.is_group_stale("")


def test_detects_stale_core_group() -> None:
    stale = parse_discovery("v1", [{"metadata": {}, "versions": [{"version": "v1", "freshness": "Stale"}]}])
    assert stale.is_group_stale("")
    assert not stale.is_group_stale("v1")


def test_lists_api_versions_for_helm(discovery: Discovery) -> None:
    versions = discovery.list_api_versions()

    assert versions[:3] == ["v1", "autoscaling/v2", "autoscaling/v1"]
    assert "custom.metrics.k8s.io/v1beta1" in versions
    assert "metrics.k8s.io/v1beta1" not in versions
    assert {"v1/Pod", "autoscaling/v1/HorizontalPodAutoscaler"} <= set(versions)
    assert len(versions) == len(set(versions))


def test_discovery_round_trips_through_json(discovery: Discovery) -> None:
    assert Discovery.from_json(json.loads(json.dumps(discovery.to_json()))) == discovery


PODS = ApiResource("", "v1", "Pod", "pods", True, (), ())
ROLES = ApiResource("rbac.authorization.k8s.io", "v1", "ClusterRole", "clusterroles", False, (), ())


@pytest.mark.parametrize(
    ("resource", "arguments", "path"),
    [
        (PODS, ("web", "a"), "/api/v1/namespaces/web/pods/a"),
        (PODS, ("web", "a", "log"), "/api/v1/namespaces/web/pods/a/log"),
        (PODS, ("web",), "/api/v1/namespaces/web/pods"),
        (PODS, (), "/api/v1/pods"),
        (ROLES, ("", "system:node"), "/apis/rbac.authorization.k8s.io/v1/clusterroles/system:node"),
        (ROLES, ("web", "a"), "/apis/rbac.authorization.k8s.io/v1/clusterroles/a"),
        (ROLES, ("", "a/b?c"), "/apis/rbac.authorization.k8s.io/v1/clusterroles/a%2Fb%3Fc"),
    ],
)
def test_builds_escaped_resource_paths(resource: ApiResource, arguments: tuple[str, ...], path: str) -> None:
    assert build_api_path(resource, *arguments) == path


def test_path_of_namespaced_object_requires_namespace() -> None:
    with pytest.raises(ClusterError, match="Pod a: a namespace is required"):
        build_api_path(PODS, "", "a")
