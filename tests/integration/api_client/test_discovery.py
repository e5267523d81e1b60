"""Discovery, the snapshot of labeled objects, and the hash of mutating webhooks."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.drift.mutators import compute_mutators_hash
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Discovery, fetch_discovery
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import Snapshot, take_snapshot
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import get_object_key
from tests.integration.apply.webhooks import removed_afterwards, webhook
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map, custom_resource_definition, secret

GROUP = "discovery.client.test"


@pytest.fixture(scope="module")
def discovery(client: Client, kube: Kube) -> Discovery:
    """Return discovery data that includes the custom kind `Thing`."""
    crd = custom_resource_definition(GROUP, "Thing")
    crd["spec"]["versions"][0]["subresources"] = {"status": {}}
    kube.create(crd)
    wait_until(lambda: kube.serves(f"things.{GROUP}"), "the CRD is served")
    return fetch_discovery(client)


def test_discovers_built_in_kinds_with_versions_and_subresources(discovery: Discovery) -> None:
    deployments = discovery.find("apps", "v1", "Deployment")

    assert discovery.server_version.startswith("v1.")
    assert deployments is not None
    assert (deployments.plural, deployments.namespaced) == ("deployments", True)
    assert {"status", "scale"} <= set(deployments.subresources)
    assert discovery.list_versions("autoscaling", "HorizontalPodAutoscaler") == ["v2", "v1"]
    assert discovery.stale_group_versions == []
    assert Discovery.from_json(json.loads(json.dumps(discovery.to_json()))) == discovery


def test_discovers_custom_kinds(discovery: Discovery) -> None:
    things = discovery.find_preferred(GROUP, "Thing")

    assert things is not None
    assert (things.plural, things.namespaced, things.subresources) == ("things", True, ("status",))
    assert f"{GROUP}/v1/Thing" in discovery.list_api_versions()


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
        wait_until(lambda: fetch_discovery(client).stale_group_versions, "discovery reports the API as stale")
        discovery = fetch_discovery(client)
        snapshot = take_snapshot(client, discovery, [(group, "Metric"), ("", "ConfigMap")])
        with pytest.raises(ApiError) as caught:
            client.request("GET", f"/apis/{group}/v1beta1/x", retry=False)
    wait_until(lambda: not fetch_discovery(client).stale_group_versions, "discovery is healthy again")

    assert discovery.stale_group_versions == [f"{group}/v1beta1"]
    assert discovery.is_group_stale(group)
    assert discovery.find("apps", "v1", "Deployment") is not None
    assert snapshot.listed_kinds == {("", "ConfigMap")}
    assert snapshot.list_errors == {f"{group}/Metric": f"API group {group} is unavailable"}
    assert caught.value.is_aggregated_api_unavailable


def test_snapshot_holds_only_metadata_of_labeled_objects(
    client: Client, kube: Kube, discovery: Discovery, namespace: str
) -> None:
    labels = {OWNER_LABEL: "client-snapshot"}
    password = secret("b", namespace, {"password": "swordfish"})
    password["metadata"]["labels"] = labels
    kube.apply(config_map("a", namespace, labels=labels), password, config_map("unlabeled", namespace))
    labeled = [kube.get("configmap", "a", namespace), kube.get("secret", "b", namespace)]
    listable = [("", "ConfigMap"), ("", "Secret"), (GROUP, "Thing"), ("none.io", "Nothing")]

    snapshot = take_snapshot(client, discovery, [*listable, ("", "Binding")])

    assert {key for key in snapshot.objects if key.namespace == namespace} == set(map(get_object_key, labeled))
    for live in labeled:
        entry, metadata = snapshot.objects[get_object_key(live)], live["metadata"]
        assert (entry.uid, entry.resource_version) == (metadata["uid"], metadata["resourceVersion"])
        assert (entry.labels, entry.managed_fields) == (labels, metadata["managedFields"])
    assert snapshot.listed_kinds == set(listable)
    assert snapshot.list_errors == {"/Binding": "the resource does not support the list verb"}
    assert password["data"]["password"] not in json.dumps(snapshot.to_json())
    assert Snapshot.from_json(json.loads(json.dumps(snapshot.to_json()))) == snapshot


def test_snapshot_marks_forbidden_kinds_as_incomplete(viewer: Client, discovery: Discovery) -> None:
    snapshot = take_snapshot(viewer, discovery, [("", "ConfigMap"), ("", "Secret")])

    assert snapshot.listed_kinds == {("", "ConfigMap")}
    assert snapshot.list_errors == {"/Secret": 'user "viewer" cannot list secrets'}


def test_mutators_hash_changes_with_key_and_mutating_webhooks(client: Client, kube: Kube, discovery: Discovery) -> None:
    name, kind = "client-fingerprint", "MutatingWebhookConfiguration"
    hashes = [compute_mutators_hash(client, discovery, b"key")]
    assert compute_mutators_hash(client, discovery, b"key") == hashes[0]

    hashes.append(compute_mutators_hash(client, discovery, b"other key"))
    with removed_afterwards(kube, kind, name):
        for seconds in (3, 4):
            kube.apply({**webhook(name, name, "pods", timeoutSeconds=seconds), "kind": kind})
            hashes.append(compute_mutators_hash(client, discovery, b"key"))

    assert len(set(hashes) - {None}) == 4


def test_mutators_hash_is_unknown_without_permissions(
    credential: Credential, discovery: Discovery, namespace: str, tmp_path: Path
) -> None:
    client = Client(credential, impersonate=f"system:serviceaccount:{namespace}:default", cert_dir=tmp_path)

    assert compute_mutators_hash(client, discovery, b"key") is None
