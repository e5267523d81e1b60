"""Despite the replace annotation, an object is not recreated if data would be lost or if it changed after planning."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.integration.apply.manifests import (
    annotated,
    claim_templates,
    live_objects,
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
from tests.support.objects import config_map, custom, custom_kind, deployment, volume, volume_claim

GROUP = "guards.apply.test"
DATABASES, SCOPED, STORED = (f"{plural}.{GROUP}" for plural in ("databases", "scopeds", "storeds"))
GUARDED, RACED = "apply-replace-guarded", "apply-replace-raced"


def database(name: str, size: int) -> Object:
    return replaceable(custom(GROUP, "Database", name, size=size, color="red"))


def guarded_objects(size: int, version: str, scope: str) -> list[Object]:
    retention = {"whenDeleted": "Delete", "whenScaled": "Retain"}
    cleanup = stateful_set("cleanup", replicas=1, persistentVolumeClaimRetentionPolicy=retention)
    kept = annotated(deployment("kept", replicas=0), {"helm.sh/resource-policy": "keep"})
    objects = [
        database("owner", size),
        database("empty", size),
        with_selector(with_spec(cleanup, volumeClaimTemplates=claim_templates("1Gi", "none")), f"cleanup-{version}"),
        with_selector(kept, f"kept-{version}"),
        with_spec(custom_kind(GROUP, "Scoped"), scope=scope),
        with_versions(custom_kind(GROUP, "Stored"), version),
        with_spec(volume(GUARDED), hostPath={"path": f"/{version}"}),
        storage_class(GUARDED, parameters={"pool": version}),
    ]
    return [*map(replaceable, objects), config_map("mutable", data={"version": version})]


def add_claim(kube: Kube, owner: str, namespace: str) -> None:
    """Create a PVC that is garbage collected with its owner, as a database operator does."""
    live = kube.get(DATABASES, owner, namespace)
    claim = volume_claim(f"data-{owner}", namespace, volume="none")
    reference = {"apiVersion": live["apiVersion"], "kind": live["kind"], "name": owner, "uid": uid(live)}
    claim["metadata"]["ownerReferences"] = [reference]
    kube.create(claim)


@dataclass(frozen=True)
class Upgrade:
    """`before` holds the objects of both add-ons right before the sync starts to write."""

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
        add_claim(kube, "late", RACED)
        old = kube.get(DATABASES, "deleted", RACED)
        kube.delete(DATABASES, "deleted", RACED)
        metadata = {field: old["metadata"][field] for field in ("name", "namespace", "labels", "annotations")}
        kube.create({**old, "metadata": metadata})
        kube.patch(DATABASES, "edited", {"spec": {"color": "blue"}}, RACED)
        before.update(read())

    crd = custom_kind(GROUP, "Database")
    spec_schema(crd)["properties"]["size"]["x-kubernetes-validations"] = [{"rule": "self == oldSelf"}]
    kube.create(crd)
    wait_until(lambda: kube.serves(DATABASES), "the CRD is served")
    write(1, "v1beta1", "Namespaced")
    engine.sync().synced()
    wait_until(lambda: kube.find("pvc", "data-cleanup-0", GUARDED), "the StatefulSet has its PVC")
    add_claim(kube, "owner", GUARDED)
    write(2, "v1", "Cluster")
    return Upgrade(engine.preview(), before, engine.sync(meanwhile=interfere), read())


def test_owner_of_a_pvc_is_not_replaced(upgrade: Upgrade) -> None:
    owner, claim = f"Database {GUARDED}/owner", f"PersistentVolumeClaim {GUARDED}/data-owner"

    for run in (upgrade.preview, upgrade.sync):
        item = run[GUARDED].item(owner)
        assert (item.action, item.immutable) == ("blocked", ["spec.size"])
        assert f"not replaced: {claim} would go with it: it is its owner" in item.reason
    assert upgrade.sync.phases[GUARDED] == "Error"
    upgrade.assert_kept(owner, claim)


def test_unprotected_objects_are_replaced_or_updated_next_to_protected_ones(upgrade: Upgrade) -> None:
    title = f"Database {GUARDED}/empty"

    assert upgrade.preview[GUARDED].actions[title] == "replace"
    assert uid(upgrade.after[title]) != uid(upgrade.before[title])
    assert upgrade.after[title]["spec"]["size"] == 2
    assert upgrade.after[f"ConfigMap {GUARDED}/mutable"]["data"] == {"version": "v1"}


@pytest.mark.case("B33")
def test_stateful_set_is_not_replaced_if_its_pvcs_would_be_deleted(upgrade: Upgrade) -> None:
    item = upgrade.sync[GUARDED].item(f"StatefulSet {GUARDED}/cleanup")

    assert item.action == "blocked"
    assert "its PersistentVolumeClaims would go with it" in item.reason
    upgrade.assert_kept(str(item.key), f"PersistentVolumeClaim {GUARDED}/data-cleanup-0")


@pytest.mark.case("B33")
def test_object_with_keep_policy_is_not_replaced(upgrade: Upgrade) -> None:
    item = upgrade.sync[GUARDED].item(f"Deployment {GUARDED}/kept")

    assert item.action == "blocked"
    assert "annotation helm.sh/resource-policy: keep" in item.reason
    upgrade.assert_kept(str(item.key))


@pytest.mark.case("trap-21")
@pytest.mark.parametrize(
    ("title", "field", "reason"),
    [
        (
            f"CustomResourceDefinition {SCOPED}",
            "spec.scope",
            "A CustomResourceDefinition is never deleted automatically",
        ),
        (f"CustomResourceDefinition {STORED}", "spec.versions", "Objects may be stored as v1beta1: migrate them"),
        (f"PersistentVolume {GUARDED}", "spec.persistentvolumesource", "A PersistentVolume is never deleted"),
        (f"StorageClass {GUARDED}", "parameters", "A StorageClass is never deleted automatically"),
    ],
    ids=["crd-scope", "crd-stored-version", "volume", "storage-class"],
)
def test_protected_kinds_are_never_replaced(upgrade: Upgrade, title: str, field: str, reason: str) -> None:
    for run in (upgrade.preview, upgrade.sync):
        item = run[GUARDED].item(title)
        assert (item.action, item.verdict, item.immutable) == ("blocked", "verified", [field])
        assert reason in item.reason
    upgrade.assert_kept(title)


def test_object_that_gained_a_pvc_after_planning_is_not_replaced(upgrade: Upgrade) -> None:
    run, title = upgrade.sync[RACED], f"Database {RACED}/late"

    assert run.item(title, final=True).action == "replace"
    assert title in run.failure
    upgrade.assert_kept(title, f"PersistentVolumeClaim {RACED}/data-late")


def test_object_recreated_after_planning_is_not_replaced(upgrade: Upgrade) -> None:
    run, title = upgrade.sync[RACED], f"Database {RACED}/deleted"

    assert run.item(title, final=True).action == "replace"
    assert run.item(title, final=True).uid != uid(upgrade.before[title])
    assert run.outcome.phase == "Error"
    assert f"{title}: it was deleted and made again since the plan was made" in run.failure
    assert "Nothing was changed on it; run again" in run.failure
    upgrade.assert_kept(title)


def test_object_edited_after_planning_is_not_replaced(upgrade: Upgrade) -> None:
    run, title = upgrade.sync[RACED], f"Database {RACED}/edited"

    assert run.item(title, final=True).action == "replace"
    assert title in run.failure
    assert upgrade.after[title]["spec"] == {"size": 1, "color": "blue"}
    upgrade.assert_kept(title)
