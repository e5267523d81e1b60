"""Tests that separate cluster failures from chart errors in the stderr of a connected helm render."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.errors import (
    ClusterFailure,
    parse_cluster_failure,
    parse_discovery_failures,
    strip_cluster_notices,
)

NO_MATCH = (
    'resource mapping not found for name: "{0}" namespace: "" from "": no matches for kind "{0}" in version "{1}"'
)
LOOKUP = 'Error: template: c/a.yaml:1:3: executing "c/a.yaml" at <lookup "v1">: error calling lookup'
DISCOVERY_FAILURE = (
    'E1130 17:35:49.286897   25010 memcache.go:403] "Couldn\'t get resource list" err="the server is currently unable '
    'to handle the request" logger="UnhandledError" groupVersion="apps/v1"\n'
)
DISCOVERY_FAILURE_BEFORE_HELM_4_3 = (
    'E1225 20:47:48.816378   10235 memcache.go:287] "Unhandled Error" err="couldn\'t get resource list for apps/v1: '
    'the server is currently unable to handle the request" logger="UnhandledError"\n'
)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("Error: unable to build kubernetes objects from release manifest: "
         f"{NO_MATCH.format('Thing', 'x.io/v1')}\nensure CRDs are installed first\n",
         'no matches for kind "Thing" in version "x.io/v1"'),
        ("Error: unable to build kubernetes objects from release manifest: "
         f"[{NO_MATCH.format('Thing', 'x.io/v1')}\nensure CRDs are installed first, "
         f"{NO_MATCH.format('Thing', 'x.io/v1')}\nensure CRDs are installed first, "
         f"{NO_MATCH.format('Other', 'y.io/v1')}\nensure CRDs are installed first]\n",
         'no matches for kind "Thing" in version "x.io/v1", no matches for kind "Other" in version "y.io/v1"'),
        ('Error: template: c/a.yaml:1:3: executing "c/a.yaml" at <lookup "v1">: error calling lookup: '
         'secrets "db" is forbidden: User "u" cannot get resource "secrets" in API group "" in the namespace "w"\n',
         'secrets "db" is forbidden: User "u" cannot get resource "secrets" in API group "" in the namespace "w"'),
        ('level=ERROR msg="unable to get apiresource"\nError: template: c/a.yaml:1: error calling include: template: '
         "c/b.tpl:2: executing \"b\" at <lookup>: error calling lookup: unable to get apiresource from unstructured: "
         "x.io/v1, Kind=Thing: the server could not find the requested resource\n",
         "unable to get apiresource from unstructured: x.io/v1, Kind=Thing: the server could not find the requested "
         "resource"),
        ("Error: unable to continue with install: could not get information about the resource ConfigMap \"a\" in "
         'namespace "w": configmaps "a" is forbidden: User "u" cannot get resource "configmaps"\n',
         'could not get information about the resource ConfigMap "a" in namespace "w": configmaps "a" is forbidden: '
         'User "u" cannot get resource "configmaps"'),
        (f"{LOOKUP}: unable to get apiresource from unstructured: apps/v1, Kind=Deployment: forbidden: User \"u\" "
         'cannot get path "/apis/apps/v1"\n',
         'unable to get apiresource from unstructured: apps/v1, Kind=Deployment: forbidden: User "u" cannot get path '
         '"/apis/apps/v1"'),
        ("Error: unable to build kubernetes objects from release manifest: unable to decode \"\": json: cannot "
         "unmarshal number into Go struct field ObjectMeta.metadata.labels of type string\n",
         'unable to decode "": json: cannot unmarshal number into Go struct field ObjectMeta.metadata.labels of type '
         "string"),
        ("Error: unable to continue with install: could not get information about the resource ConfigMap \"\" in "
         'namespace "w": resource name may not be empty\n',
         'could not get information about the resource ConfigMap "" in namespace "w": resource name may not be empty'),
    ],
)  # fmt: skip
def test_missing_kind_denied_access_and_invalid_object_are_permanent_failures(text: str, message: str) -> None:
    assert parse_cluster_failure(text) == ClusterFailure(message, permanent=True)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("Error: cluster reachability check failed: kubernetes cluster unreachable: Get \"https://x/version\": EOF\n",
         'kubernetes cluster unreachable: Get "https://x/version": EOF'),
        ('Error: Kubernetes cluster unreachable: Get "https://x/version": EOF\n', 'Get "https://x/version": EOF'),
        ('Error: unable to continue with install: could not get information about the resource Secret "a": '
         "Internal error occurred: etcdserver: request timed out\n",
         'could not get information about the resource Secret "a": Internal error occurred: etcdserver: request timed '
         "out"),
        ("Error: could not get apiVersions from Kubernetes: the-token is not known\n", "… is not known"),
        (f"{LOOKUP}: the server is currently unable to handle the request\n\nUse --debug flag to render out",
         "the server is currently unable to handle the request"),
        (f"{LOOKUP}: Too many requests, please try again later.\n", "Too many requests, please try again later"),
        (f"{LOOKUP}: the server has asked for the client to provide credentials\n",
         "the server has asked for the client to provide credentials"),
        # Discovery failed, so the kind may exist.
        (f"{LOOKUP}: unable to get apiresource from unstructured: x.io/v1, Kind=Thing: the server is currently unable "
         "to handle the request\n",
         "unable to get apiresource from unstructured: x.io/v1, Kind=Thing: the server is currently unable to handle "
         "the request"),
        (f"{DISCOVERY_FAILURE}Error: unable to build kubernetes objects from release manifest: "
         f"{NO_MATCH.format('Deployment', 'apps/v1')}\nensure CRDs are installed first\n",
         "API discovery failed for apps/v1"),
        ("Error: unable to build kubernetes objects from release manifest: "
         f"[{NO_MATCH.format('Thing', 'x.io/v1')}\nensure CRDs are installed first, "
         'Get "https://x/apis/y.io/v1": EOF]\n',
         f"[{NO_MATCH.format('Thing', 'x.io/v1')}"),
    ],
)  # fmt: skip
def test_unavailable_api_server_is_transient_failure(text: str, message: str) -> None:
    assert parse_cluster_failure(text, ["the-token"]) == ClusterFailure(message, permanent=False)


@pytest.mark.parametrize(
    "text",
    [
        "Error: execution error at (c/templates/a.yaml:1:3): lookup of a password failed\n",
        "Error: parse error at (c/templates/a.yaml:1): lookup\n",
        "Error: values don't meet the specifications of the schema\n",
        'Error: template: c/a.yaml:1:3: executing "c/a.yaml" at <lookup>: wrong number of args for lookup\n',
    ],
)
def test_chart_errors_are_not_cluster_failures(text: str) -> None:
    assert parse_cluster_failure(text) is None


@pytest.mark.parametrize(
    ("cause", "expected"),
    [
        ("the server is currently unable to handle the request", {"apps/v1"}),
        ('Get \\"https://x/apis/apps/v1\\": EOF', {"apps/v1"}),
        ('forbidden: User \\"u\\" cannot get path \\"/apis/apps/v1\\"', set()),
        ("the server could not find the requested resource", set()),
    ],
)
@pytest.mark.parametrize("line", [DISCOVERY_FAILURE, DISCOVERY_FAILURE_BEFORE_HELM_4_3], ids=["helm-4.3", "helm-4.2"])
def test_detects_api_groups_with_transient_discovery_failure(line: str, cause: str, expected: set[str]) -> None:
    assert (
        parse_discovery_failures(line.replace("the server is currently unable to handle the request", cause))
        == expected
    )


def test_drops_routine_helm_warning_about_crds() -> None:
    text = (
        'time=1 level=WARN msg="This chart or one of its subcharts contains CRDs. Rendering may fail or contain '
        'inaccuracies."\nlevel=WARN msg="this chart is deprecated"\n'
    )
    assert strip_cluster_notices(text) == 'level=WARN msg="this chart is deprecated"\n'


def test_chart_fail_message_is_not_parsed_as_cluster_failure() -> None:
    assert (
        parse_cluster_failure("Error: execution error at (app/templates/a.yaml:1:4): error calling lookup: swordfish")
        is None
    )
