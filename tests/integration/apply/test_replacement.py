"""The annotation rendimiento.ai/replace recreates an object whose immutable field changes."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import (
    pvc_templates,
    replaceable,
    reported_field,
    stateful_set,
    uid,
    with_container,
    with_selector,
    with_spec,
)
from tests.integration.apply.upgrade import Upgrade, run_upgrade
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, job, persistent_volume

pytestmark = pytest.mark.case("B33")

NAME = "apply-replace"
KINDS = ("statefulsets", "deployments", "jobs", "configmaps", "pvc", "pods")
# For each replaced object: the immutable field, the propagation policy, and a removed and an added line of the diff.
REPLACED = {
    f"StatefulSet {NAME}/db": ("spec.volumeClaimTemplates", "Orphan", "storage: 1Gi", "storage: 2Gi"),
    f"StatefulSet {NAME}/cleanup": ("spec.serviceName", "Orphan", "serviceName: old", "serviceName: new"),
    f"StatefulSet {NAME}/selector": ("spec.selector", "Foreground", "app: selector-old", "app: selector-new"),
    f"Job {NAME}/migrate": ("spec.template", "Foreground", "image: old", "image: new"),
    f"Deployment {NAME}/web": ("spec.selector", "Foreground", "app: web-old", "app: web-new"),
}
EFFECTS = {
    "db": Code.PODS_KEPT,
    "cleanup": Code.PODS_KEPT,
    "selector": Code.PVCS_KEPT,
    "migrate": Code.PODS_DELETED,
    "web": Code.PODS_DELETED,
}


def workloads(version: str, storage: str) -> list[Object]:
    def database(name: str, storage: str = "1Gi") -> Object:
        return stateful_set(name, replicas=1, volumeClaimTemplates=pvc_templates(storage, NAME))

    retention = {"whenDeleted": "Delete", "whenScaled": "Retain"}
    return [
        database("db", storage),
        with_spec(database("cleanup"), serviceName=version, persistentVolumeClaimRetentionPolicy=retention),
        with_selector(database("selector"), f"selector-{version}"),
        with_container(job("migrate"), image=version),
        with_selector(deployment("web"), f"web-{version}"),
    ]


@pytest.fixture(scope="module")
def upgrade(new_engine: Callable[[], Engine], kube: Kube) -> Upgrade:
    engine = new_engine()
    for number in range(3):
        kube.create(with_spec(persistent_volume(f"{NAME}-{number}"), storageClassName=NAME))
    engine.repository.addon(NAME, *workloads("old", "1Gi"), config_map("mutable"), config_map("stale"))
    engine.sync().assert_synced()
    changed = config_map("mutable", data={"key": "new"})
    engine.repository.addon(NAME, *map(replaceable, workloads("new", "2Gi")), changed)
    return run_upgrade(engine, kube, NAME, *KINDS)


def test_preview_shows_replacement_with_its_propagation_policy_and_diff(upgrade: Upgrade, kube: Kube) -> None:
    run = upgrade.preview[NAME]

    assert run.actions == {
        f"Namespace {NAME}": "unchanged",
        **dict.fromkeys(REPLACED, "replace"),
        f"ConfigMap {NAME}/mutable": "update",
        f"ConfigMap {NAME}/stale": "prune",
    }
    for title, (changed, policy, removed, added) in REPLACED.items():
        item, field = run.item(title), reported_field(kube, title, changed)
        assert (item.verdict, item.blockers.immutable_fields, item.propagation_policy) == ("verified", [field], policy)
        assert item.reason == Reason(Code.REPLACE_REQUESTED, fields=field)
        assert item.notes[0].code == EFFECTS[item.key.name]
        assert {f"-{removed}", f"+{added}"} <= upgrade.diff_lines(NAME, title)


def test_sync_recreates_objects_with_the_replace_annotation(upgrade: Upgrade) -> None:
    for title in REPLACED:
        assert uid(upgrade.after[title]) != uid(upgrade.before[title]), title
    [template] = upgrade.after[f"StatefulSet {NAME}/db"]["spec"]["volumeClaimTemplates"]
    assert template["spec"]["resources"]["requests"]["storage"] == "2Gi"
    assert f"ConfigMap {NAME}/stale" not in upgrade.after
    assert set(upgrade.next_preview[NAME].actions.values()) == {"unchanged"}


@pytest.mark.parametrize("name", ["db", "cleanup"])
def test_replaced_stateful_set_keeps_its_pods_and_pvcs(upgrade: Upgrade, name: str) -> None:
    """This holds even for `cleanup`, whose retention policy deletes the PVCs with the StatefulSet."""
    pod, pvc = f"Pod {NAME}/{name}-0", f"PersistentVolumeClaim {NAME}/data-{name}-0"

    for title in (pod, pvc):
        assert uid(upgrade.after[title]) == uid(upgrade.before[title])
        assert "deletionTimestamp" not in upgrade.after[title]["metadata"]
    [owner] = upgrade.after[pod]["metadata"]["ownerReferences"]
    assert owner["uid"] == uid(upgrade.after[f"StatefulSet {NAME}/{name}"])


def test_stateful_set_with_new_selector_gets_new_pods_and_keeps_its_pvcs(upgrade: Upgrade) -> None:
    pvc = f"PersistentVolumeClaim {NAME}/data-selector-0"

    assert upgrade.after[f"Pod {NAME}/selector-0"]["metadata"]["labels"]["app"] == "selector-new"
    assert uid(upgrade.after[pvc]) == uid(upgrade.before[pvc])


def test_invalid_replacement_stops_the_addon_and_keeps_the_live_object(engine: Engine) -> None:
    name = "apply-replace-invalid"
    engine.repository.addon(name, deployment("web", replicas=0), config_map("mutable"))
    engine.sync().assert_synced()

    invalid = replaceable(with_selector(deployment("web", replicas=-1), "other"))
    engine.repository.addon(name, invalid, config_map("mutable", data={"key": "new"}))
    run = engine.sync()

    item = run[name].item(f"Deployment {name}/web")
    assert (item.action, item.blockers.immutable_fields) == ("blocked", [])
    assert item.code == Code.REJECTED
    assert "spec.replicas" in item.message
    assert run[name].gate == ("preflight", Code.PREFLIGHT_FAILED)
    assert not run.requests.writes.on_objects
