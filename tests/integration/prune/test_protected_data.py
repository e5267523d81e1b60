"""Pruning never deletes data: not directly, and not through a cascading deletion."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.prune.deletion import deletions, is_intact, owner_reference
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import (
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    namespace,
    persistent_volume,
    persistent_volume_claim,
)

NAME = "prune-data"
GROUP = "prune-data.example.com"
CRD = f"databases.{GROUP}"


def stateful_set(name: str, **spec: Any) -> Object:
    labels = {"app": name}
    pvc = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": ""}
    common = {
        "serviceName": name,
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": "none"}]}},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": pvc}],
    }
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": common | spec}


def create_dependent(kube: Kube, manifest: Object, owner_kind: str, owner_name: str) -> None:
    manifest["metadata"]["ownerReferences"] = [owner_reference(kube.get(owner_kind, owner_name, NAME))]
    kube.create(manifest, namespace=NAME)


@dataclass(frozen=True)
class Removal:
    """The runs after almost all objects were removed from the source."""

    engine: Engine
    preview: Run
    sync: Run

    def reason(self, title: str) -> Reason:
        """Return the reason for keeping an object, on which the preview and the sync must agree."""
        assert self.preview[NAME].actions[title] == "keep"
        [reason] = [item.reason for item in self.sync[NAME].result.kept if str(item.key) == title]
        assert self.preview[NAME].item(title).reason == reason
        return reason


@pytest.fixture(scope="module")
def removal(new_engine: Callable[[], Engine], kube: Kube) -> Removal:
    engine = new_engine()
    reserved = persistent_volume(f"{NAME}-store")
    reserved["spec"]["claimRef"] = {"namespace": NAME, "name": "data-store-0"}
    kube.create(reserved)
    engine.repository.addon(
        NAME,
        config_map("stays"),
        *(
            persistent_volume(NAME),
            persistent_volume_claim("disk", volume=NAME),
            namespace(f"{NAME}-extra"),
            custom_resource_definition(GROUP, "Database"),
        ),
        config_map("policy", annotations={"helm.sh/resource-policy": "keep"}),
        stateful_set("store", replicas=1),
        stateful_set("cascading", replicas=0, persistentVolumeClaimRetentionPolicy={"whenDeleted": "Delete"}),
        *(custom_resource(GROUP, "Database", name) for name in ("owner", "indirect-owner", "plain")),
        *(config_map("owner"), deployment("owner", replicas=0), config_map("plain")),
        wait=60,
    )
    engine.sync().assert_synced()
    kube.create(custom_resource(GROUP, "Database", "foreign", "default", size=7))
    for kind in (CRD, "configmap", "deployment"):
        create_dependent(kube, persistent_volume_claim(f"of-{kind.partition('.')[0]}", volume="none"), kind, "owner")
    create_dependent(kube, config_map("between"), CRD, "indirect-owner")
    create_dependent(kube, persistent_volume_claim("indirect", volume="none"), "configmap", "between")
    engine.repository.addon(NAME, config_map("stays"), wait=60)
    return Removal(engine, engine.preview(), engine.sync().assert_synced())


@pytest.mark.case("B41")
def test_prunes_only_objects_without_data(removal: Removal) -> None:
    assert sorted(deletions(removal.sync)) == ["configmaps/plain", "databases/plain", "statefulsets/store"]
    assert removal.sync.counts(NAME) == removal.preview.counts(NAME) == {"unchanged": 2, "pruned": 3, "kept": 10}
    assert removal.preview[NAME].item(f"Database {NAME}/plain").propagation_policy == "Background"


@pytest.mark.case("trap-24", "trap-25", "B41")
def test_keeps_protected_kinds(removal: Removal, kube: Kube) -> None:
    for kind, name, object_namespace in (
        ("CustomResourceDefinition", CRD, ""),
        ("Namespace", f"{NAME}-extra", ""),
        ("PersistentVolume", NAME, ""),
        ("PersistentVolumeClaim", "disk", NAME),
    ):
        title = f"{kind} {object_namespace}/{name}" if object_namespace else f"{kind} {name}"
        assert removal.reason(title).code == Code.PROTECTED_KIND
        assert is_intact(kube, kind, name, object_namespace)
    assert kube.get("pvc", "disk", NAME)["status"]["phase"] == "Bound"
    assert kube.get(CRD, "foreign", "default")["spec"] == {"size": 7}


def test_keeps_object_with_keep_policy(removal: Removal, kube: Kube) -> None:
    expected = Reason(Code.KEEP_POLICY, policy="annotation helm.sh/resource-policy: keep")
    assert removal.reason(f"ConfigMap {NAME}/policy") == expected
    assert is_intact(kube, "configmap", "policy", NAME)


@pytest.mark.case("trap-25")
def test_pruned_stateful_set_leaves_its_pvcs(removal: Removal, kube: Kube) -> None:
    assert f"StatefulSet {NAME}/store" in removal.sync[NAME].pruned
    assert kube.list("pods", "app=store", NAME) == []
    assert is_intact(kube, "pvc", "data-store-0", NAME)


def test_keeps_stateful_set_whose_retention_policy_deletes_pvcs(removal: Removal, kube: Kube) -> None:
    assert removal.reason(f"StatefulSet {NAME}/cascading").code == Code.PVC_RETENTION_POLICY
    assert is_intact(kube, "statefulset", "cascading", NAME)


@pytest.mark.parametrize(
    ("kind", "name", "pvc"),
    [
        ("Database", "owner", "of-databases"),
        ("Database", "indirect-owner", "indirect"),
        ("ConfigMap", "owner", "of-configmap"),
        ("Deployment", "owner", "of-deployment"),
    ],
)
def test_keeps_owner_of_pvc(removal: Removal, kube: Kube, kind: str, name: str, pvc: str) -> None:
    expected = Reason(Code.CASCADES_TO_PROTECTED, object=f"PersistentVolumeClaim {NAME}/{pvc}")
    assert removal.reason(f"{kind} {NAME}/{name}") == expected
    assert is_intact(kube, "pvc", pvc, NAME)


@pytest.mark.case("trap-24")
def test_kept_objects_stay_in_inventory_and_are_reported_by_later_runs(removal: Removal, kube: Kube) -> None:
    before = kube.addon(NAME)

    later = removal.engine.sync().assert_synced()

    assert later[NAME].result.kept == removal.sync[NAME].result.kept
    assert {title for title, state in kube.inventory(NAME).items() if state == "retained"} == later[NAME].kept.keys()
    assert later.counts(NAME) == {"unchanged": 2, "kept": 10}
    assert kube.addon(NAME) == before
