"""Discovery, the snapshot of labeled objects, and the fingerprint of the cluster's configuration."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.drift.mutators import read_world
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Discovery, discover
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import Snapshot, take
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import key_of
from tests.integration.apply.webhooks import removed_afterwards, webhook
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map, custom_kind, secret

GROUP = "discovery.client.test"


@pytest.fixture(scope="module")
def discovery(client: Client, kube: Kube) -> Discovery:
    """Discovery that includes the custom kind `Thing`."""
    crd = custom_kind(GROUP, "Thing")
    crd["spec"]["versions"][0]["subresources"] = {"status": {}}
    kube.create(crd)
    wait_until(lambda: kube.serves(f"things.{GROUP}"), "the CRD is served")
    return discover(client)


def test_discovers_built_in_kinds_with_versions_and_subresources(discovery: Discovery) -> None:
    deployments = discovery.find("apps", "v1", "Deployment")

    assert discovery.server_version.startswith("v1.")
    assert deployments is not None
    assert (deployments.plural, deployments.namespaced) == ("deployments", True)
    assert {"status", "scale"} <= set(deployments.subresources)
    assert discovery.versions_of("autoscaling", "HorizontalPodAutoscaler") == ["v2", "v1"]
    assert discovery.stale == []
    assert Discovery.from_json(json.loads(json.dumps(discovery.to_json()))) == discovery


def test_discovers_custom_kinds(discovery: Discovery) -> None:
    found = discovery.preferred(GROUP, "Thing")

    assert found is not None
    assert (found.plural, found.namespaced, found.subresources) == ("things", True, ("status",))
    assert f"{GROUP}/v1/Thing" in discovery.api_versions()


def test_unavailable_aggregated_api_is_unknown_rather_than_empty(client: Client, kube: Kube) -> None:
    group = "down.client.test"
    spec = {
        "group": group,
        "version": "v1beta1",
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
        "insecureSkipTLSVerify": True,
        "service": {"name": "missing", "namespace": "default"},
    }
    head = {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": f"v1beta1.{group}"}}

    with removed_afterwards(kube, "apiservice", f"v1beta1.{group}"):
        kube.create({**head, "spec": spec})
        wait_until(lambda: discover(client).stale, "discovery reports the API as stale")
        found = discover(client)
        snapshot = take(client, found, [(group, "Metric"), ("", "ConfigMap")])
        with pytest.raises(ApiError) as caught:
            client.request("GET", f"/apis/{group}/v1beta1/x", retry=False)
    wait_until(lambda: not discover(client).stale, "discovery is healthy again")

    assert found.stale == [f"{group}/v1beta1"]
    assert found.group_is_stale(group)
    assert found.find("apps", "v1", "Deployment") is not None
    assert snapshot.complete == {("", "ConfigMap")}
    assert snapshot.incomplete == {f"{group}/Metric": f"the server of API group {group} does not answer"}
    assert caught.value.api_down


def test_snapshot_holds_only_metadata_of_labeled_objects(
    client: Client, kube: Kube, discovery: Discovery, namespace: str
) -> None:
    labels = {OWNER_LABEL: "client-snapshot"}
    password = secret("b", namespace, {"password": "swordfish"})
    password["metadata"]["labels"] = labels
    kube.apply(config_map("a", namespace, labels=labels), password, config_map("unlabeled", namespace))
    labeled = [kube.get("configmap", "a", namespace), kube.get("secret", "b", namespace)]
    listable = [("", "ConfigMap"), ("", "Secret"), (GROUP, "Thing"), ("none.io", "Nothing")]

    snapshot = take(client, discovery, [*listable, ("", "Binding")])

    assert {key for key in snapshot.objects if key.namespace == namespace} == set(map(key_of, labeled))
    for live in labeled:
        found, metadata = snapshot.objects[key_of(live)], live["metadata"]
        assert (found.uid, found.resource_version) == (metadata["uid"], metadata["resourceVersion"])
        assert (found.labels, found.managed_fields) == (labels, metadata["managedFields"])
    assert snapshot.complete == set(listable)
    assert snapshot.incomplete == {"/Binding": "this kind can't be listed"}
    assert password["data"]["password"] not in json.dumps(snapshot.to_json())
    assert Snapshot.from_json(json.loads(json.dumps(snapshot.to_json()))) == snapshot


def test_snapshot_marks_forbidden_kinds_as_incomplete(viewer: Client, discovery: Discovery) -> None:
    snapshot = take(viewer, discovery, [("", "ConfigMap"), ("", "Secret")])

    assert snapshot.complete == {("", "ConfigMap")}
    assert snapshot.incomplete == {"/Secret": 'user "viewer" may not list secrets'}


def test_cluster_fingerprint_changes_with_key_and_mutating_webhooks(
    client: Client, kube: Kube, discovery: Discovery
) -> None:
    name, kind = "client-fingerprint", "MutatingWebhookConfiguration"
    fingerprints = [read_world(client, discovery, b"key")]
    assert read_world(client, discovery, b"key") == fingerprints[0]

    fingerprints.append(read_world(client, discovery, b"other key"))
    with removed_afterwards(kube, kind, name):
        for seconds in (3, 4):
            kube.apply({**webhook(name, name, "pods", timeoutSeconds=seconds), "kind": kind})
            fingerprints.append(read_world(client, discovery, b"key"))

    assert len(set(fingerprints) - {None}) == 4


def test_cluster_fingerprint_is_unknown_without_permissions(
    credential: Credential, discovery: Discovery, namespace: str, tmp_path: Path
) -> None:
    client = Client(credential, impersonate=f"system:serviceaccount:{namespace}:default", files=tmp_path)

    assert read_world(client, discovery, b"key") is None
