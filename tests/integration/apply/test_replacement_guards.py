"""Despite the replace annotation, an object is not recreated if data would be lost or if it changed after planning."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import (
    annotated,
    live_objects,
    pvc_templates,
    replaceable,
    spec_schema,
    stateful_set,
    storage_class,
    uid,
    with_selector,
    with_spec,
    with_versions,
)
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import (
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    persistent_volume,
    persistent_volume_claim,
)

GROUP = "guards.apply.test"
DATABASES, SCOPED, STORED = (f"{plural}.{GROUP}" for plural in ("databases", "scopeds", "storeds"))
GUARDED, RACED = "apply-replace-guarded", "apply-replace-raced"
PROTECTED = str(Reason(Code.PROTECTED_KIND))


def database(name: str, size: int) -> Object:
    return replaceable(custom_resource(GROUP, "Database", name, size=size, color="red"))


def guarded_objects(size: int, version: str, scope: str) -> list[Object]:
    retention = {"whenDeleted": "Delete", "whenScaled": "Retain"}
    cleanup = stateful_set("cleanup", replicas=1, persistentVolumeClaimRetentionPolicy=retention)
    kept = annotated(deployment("kept", replicas=0), {"helm.sh/resource-policy": "keep"})
    objects = [
        database("owner", size),
        database("empty", size),
        with_selector(with_spec(cleanup, volumeClaimTemplates=pvc_templates("1Gi", "none")), f"cleanup-{version}"),
        with_selector(kept, f"kept-{version}"),
        with_spec(custom_resource_definition(GROUP, "Scoped"), scope=scope),
        with_versions(custom_resource_definition(GROUP, "Stored"), version),
        with_spec(persistent_volume(GUARDED), hostPath={"path": f"/{version}"}),
        storage_class(GUARDED, parameters={"pool": version}),
    ]
    return [*map(replaceable, objects), config_map("mutable", data={"version": version})]


def add_pvc(kube: Kube, owner: str, namespace: str) -> None:
    """Create a PVC that is garbage collected with its owner, as a database operator does."""
    live = kube.get(DATABASES, owner, namespace)
    pvc = persistent_volume_claim(f"data-{owner}", namespace, volume="none")
    reference = {"apiVersion": live["apiVersion"], "kind": live["kind"], "name": owner, "uid": uid(live)}
    pvc["metadata"]["ownerReferences"] = [reference]
    kube.create(pvc)


@dataclass(frozen=True)
class Upgrade:
    """The runs of an upgrade. `before` holds the objects of both add-ons between planning and the first write."""

    preview: Run
    before: dict[str, Object]
    sync: Run
    after: dict[str, Object]

    def assert_kept(self, *titles: str) -> None:
        for title in titles:
            assert uid(self.after[title]) == uid(self.before[title]), title
            assert "deletionTimestamp" not in self.after[title]["metadata"], title


@pytest.fixture(scope="module")
def upgrade(new_engine: Callable[[], Engine], kube: Kube) -> Upgrade:
    engine = new_engine()
    before: dict[str, Object] = {}

    def write(size: int, version: str, scope: str) -> None:
        engine.repository.addon(GUARDED, *guarded_objects(size, version, scope), wait=0)
        engine.repository.addon(RACED, *(database(name, size) for name in ("late", "deleted", "edited")), wait=0)

    def read() -> dict[str, Object]:
        kinds = (DATABASES, "pvc", "statefulsets", "deployments", "configmaps", "pv", "storageclasses")
        crds = {f"CustomResourceDefinition {name}": kube.get("crd", name) for name in (SCOPED, STORED)}
        return crds | live_objects(kube, GUARDED, *kinds) | live_objects(kube, RACED, DATABASES, "pvc")

    def interfere() -> None:
        add_pvc(kube, "late", RACED)
        old = kube.get(DATABASES, "deleted", RACED)
        kube.delete(DATABASES, "deleted", RACED)
        metadata = {field: old["metadata"][field] for field in ("name", "namespace", "labels", "annotations")}
        kube.create({**old, "metadata": metadata})
        kube.patch(DATABASES, "edited", {"spec": {"color": "blue"}}, RACED)
        before.update(read())

    crd = custom_resource_definition(GROUP, "Database")
    spec_schema(crd)["properties"]["size"]["x-kubernetes-validations"] = [{"rule": "self == oldSelf"}]
    kube.create(crd)
    wait_until(lambda: kube.serves(DATABASES), "the CRD is served")
    write(1, "v1beta1", "Namespaced")
    engine.sync().assert_synced()
    wait_until(lambda: kube.find("pvc", "data-cleanup-0", GUARDED), "the StatefulSet has its PVC")
    add_pvc(kube, "owner", GUARDED)
    write(2, "v1", "Cluster")
    return Upgrade(engine.preview(), before, engine.sync(after_planning=interfere), read())


def test_owner_of_a_pvc_is_not_replaced(upgrade: Upgrade) -> None:
    owner, pvc = f"Database {GUARDED}/owner", f"PersistentVolumeClaim {GUARDED}/data-owner"

    for run in (upgrade.preview, upgrade.sync):
        item = run[GUARDED].item(owner)
        assert (item.action, item.blockers.immutable_fields) == ("blocked", ["spec.size"])
        assert item.code == Code.REPLACE_BLOCKED
        assert str(Reason(Code.CASCADES_TO_PROTECTED, object=pvc)) in item.message
    assert upgrade.sync.phases[GUARDED] == "Error"
    upgrade.assert_kept(owner, pvc)


def test_unprotected_objects_are_applied_despite_protected_ones(upgrade: Upgrade) -> None:
    title = f"Database {GUARDED}/empty"

    assert upgrade.preview[GUARDED].actions[title] == "replace"
    assert uid(upgrade.after[title]) != uid(upgrade.before[title])
    assert upgrade.after[title]["spec"]["size"] == 2
    assert upgrade.after[f"ConfigMap {GUARDED}/mutable"]["data"] == {"version": "v1"}


@pytest.mark.case("B33")
def test_stateful_set_is_not_replaced_if_its_pvcs_would_be_deleted(upgrade: Upgrade) -> None:
    item = upgrade.sync[GUARDED].item(f"StatefulSet {GUARDED}/cleanup")

    assert (item.action, item.code) == ("blocked", Code.REPLACE_BLOCKED)
    assert str(Reason(Code.PVC_RETENTION_POLICY)) in item.message
    upgrade.assert_kept(str(item.key), f"PersistentVolumeClaim {GUARDED}/data-cleanup-0")


@pytest.mark.case("B33")
def test_object_with_keep_policy_is_not_replaced(upgrade: Upgrade) -> None:
    item = upgrade.sync[GUARDED].item(f"Deployment {GUARDED}/kept")

    assert (item.action, item.code) == ("blocked", Code.REPLACE_BLOCKED)
    assert "helm.sh/resource-policy: keep" in item.message
    upgrade.assert_kept(str(item.key))


@pytest.mark.case("trap-21")
@pytest.mark.parametrize(
    ("title", "field", "code", "detail"),
    [
        (f"CustomResourceDefinition {SCOPED}", "spec.scope", Code.REPLACE_BLOCKED, PROTECTED),
        (f"CustomResourceDefinition {STORED}", "spec.versions", Code.STORED_VERSION_IN_USE, "version v1beta1"),
        (f"PersistentVolume {GUARDED}", "spec.persistentvolumesource", Code.REPLACE_BLOCKED, PROTECTED),
        (f"StorageClass {GUARDED}", "parameters", Code.REPLACE_BLOCKED, PROTECTED),
    ],
    ids=["crd-scope", "crd-stored-version", "volume", "storage-class"],
)
def test_protected_kinds_are_never_replaced(upgrade: Upgrade, title: str, field: str, code: Code, detail: str) -> None:
    for run in (upgrade.preview, upgrade.sync):
        item = run[GUARDED].item(title)
        assert (item.action, item.verdict, item.blockers.immutable_fields) == ("blocked", "verified", [field])
        assert item.code == code
        assert detail in item.message
    upgrade.assert_kept(title)


def test_object_that_gained_a_pvc_after_planning_is_not_replaced(upgrade: Upgrade) -> None:
    run, title = upgrade.sync[RACED], f"Database {RACED}/late"

    assert run.item(title, final=True).action == "replace"
    assert title in run.error
    upgrade.assert_kept(title, f"PersistentVolumeClaim {RACED}/data-late")


def test_object_recreated_after_planning_is_not_replaced(upgrade: Upgrade) -> None:
    run, title = upgrade.sync[RACED], f"Database {RACED}/deleted"

    assert run.item(title, final=True).action == "replace"
    assert run.item(title, final=True).live.uid != uid(upgrade.before[title])
    assert (run.result.phase, run.result.code) == ("Error", Code.APPLY_FAILED)
    assert f"{title}: another client recreated the object after planning" in run.error
    assert "This run did not change the object" in run.error
    upgrade.assert_kept(title)


def test_object_edited_after_planning_is_not_replaced(upgrade: Upgrade) -> None:
    run, title = upgrade.sync[RACED], f"Database {RACED}/edited"

    assert run.item(title, final=True).action == "replace"
    assert title in run.error
    assert upgrade.after[title]["spec"] == {"size": 1, "color": "blue"}
    upgrade.assert_kept(title)
