"""The annotation rendimiento.ai/replace recreates an object whose immutable field changes."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.integration.apply.manifests import (
    claim_templates,
    live_objects,
    replaceable,
    reported_field,
    stateful_set,
    uid,
    with_container,
    with_selector,
    with_spec,
)
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, job, volume

pytestmark = pytest.mark.case("B33")

NAME = "apply-replace"
KINDS = ("statefulsets", "deployments", "jobs", "configmaps", "pvc", "pods")
# For each replaced object: the immutable field, the cascade, and a removed and an added line of the diff.
REPLACED = {
    f"StatefulSet {NAME}/db": ("spec.volumeClaimTemplates", "Orphan", "storage: 1Gi", "storage: 2Gi"),
    f"StatefulSet {NAME}/cleanup": ("spec.serviceName", "Orphan", "serviceName: old", "serviceName: new"),
    f"StatefulSet {NAME}/selector": ("spec.selector", "Foreground", "app: selector-old", "app: selector-new"),
    f"Job {NAME}/migrate": ("spec.template", "Foreground", "image: old", "image: new"),
    f"Deployment {NAME}/web": ("spec.selector", "Foreground", "app: web-old", "app: web-new"),
}


def workloads(version: str, storage: str) -> list[Object]:
    def database(name: str, storage: str = "1Gi") -> Object:
        return stateful_set(name, replicas=1, volumeClaimTemplates=claim_templates(storage, NAME))

    deletes_claims = {"whenDeleted": "Delete", "whenScaled": "Retain"}
    return [
        database("db", storage),
        with_spec(database("cleanup"), serviceName=version, persistentVolumeClaimRetentionPolicy=deletes_claims),
        with_selector(database("selector"), f"selector-{version}"),
        with_container(job("migrate"), image=version),
        with_selector(deployment("web"), f"web-{version}"),
    ]


@dataclass(frozen=True)
class Upgrade:
    before: dict[str, Object]
    preview: Run
    sync: Run
    next_preview: Run
    after: dict[str, Object]


@pytest.fixture(scope="module")
def upgrade(new_engine: Callable[[], Engine], kube: Kube) -> Upgrade:
    engine = new_engine()
    for number in range(3):
        kube.create(with_spec(volume(f"{NAME}-{number}"), storageClassName=NAME))
    engine.repository.addon(NAME, *workloads("old", "1Gi"), config_map("mutable"), config_map("stale"))
    engine.sync().synced()
    before = live_objects(kube, NAME, *KINDS)
    changed = config_map("mutable", data={"key": "new"})
    engine.repository.addon(NAME, *map(replaceable, workloads("new", "2Gi")), changed)
    return Upgrade(before, engine.preview(), engine.sync(), engine.preview(), live_objects(kube, NAME, *KINDS))


def test_preview_shows_replacement_with_its_cascade_and_diff(upgrade: Upgrade, kube: Kube) -> None:
    run = upgrade.preview[NAME]

    assert run.actions == {
        f"Namespace {NAME}": "unchanged",
        **dict.fromkeys(REPLACED, "replace"),
        f"ConfigMap {NAME}/mutable": "update",
        f"ConfigMap {NAME}/stale": "prune",
    }
    for title, (changed, cascade, removed, added) in REPLACED.items():
        item, field = run.item(title), reported_field(kube, title, changed)
        assert (item.verdict, item.immutable, item.cascade) == ("verified", [field], cascade)
        assert f"{field} can't be changed in place, so it is deleted and made anew; its pods" in item.reason
        lines = {line[:1] + line[1:].strip(" -") for line in item.unified().splitlines()}
        assert {f"-{removed}", f"+{added}"} <= lines


def test_sync_recreates_objects_with_the_replace_annotation(upgrade: Upgrade) -> None:
    upgrade.sync.synced()

    for title in REPLACED:
        assert uid(upgrade.after[title]) != uid(upgrade.before[title]), title
    [template] = upgrade.after[f"StatefulSet {NAME}/db"]["spec"]["volumeClaimTemplates"]
    assert template["spec"]["resources"]["requests"]["storage"] == "2Gi"
    assert f"ConfigMap {NAME}/stale" not in upgrade.after
    assert set(upgrade.next_preview[NAME].actions.values()) == {"unchanged"}


@pytest.mark.parametrize("name", ["db", "cleanup"])
def test_replaced_stateful_set_keeps_its_pods_and_pvcs(upgrade: Upgrade, name: str) -> None:
    """This holds even for `cleanup`, whose retention policy deletes the PVCs with the StatefulSet."""
    pod, claim = f"Pod {NAME}/{name}-0", f"PersistentVolumeClaim {NAME}/data-{name}-0"

    for title in (pod, claim):
        assert uid(upgrade.after[title]) == uid(upgrade.before[title])
        assert "deletionTimestamp" not in upgrade.after[title]["metadata"]
    [owner] = upgrade.after[pod]["metadata"]["ownerReferences"]
    assert owner["uid"] == uid(upgrade.after[f"StatefulSet {NAME}/{name}"])


def test_stateful_set_with_new_selector_gets_new_pods_and_keeps_its_pvcs(upgrade: Upgrade) -> None:
    claim = f"PersistentVolumeClaim {NAME}/data-selector-0"

    assert "its claims stay" in upgrade.preview[NAME].item(f"StatefulSet {NAME}/selector").reason
    assert upgrade.after[f"Pod {NAME}/selector-0"]["metadata"]["labels"]["app"] == "selector-new"
    assert uid(upgrade.after[claim]) == uid(upgrade.before[claim])


def test_invalid_replacement_stops_the_addon_and_keeps_the_live_object(engine: Engine) -> None:
    name = "apply-replace-invalid"
    engine.repository.addon(name, deployment("web", replicas=0), config_map("mutable"))
    engine.sync().synced()

    invalid = replaceable(with_selector(deployment("web", replicas=-1), "other"))
    engine.repository.addon(name, invalid, config_map("mutable", data={"key": "new"}))
    run = engine.sync()

    item = run[name].item(f"Deployment {name}/web")
    assert (item.action, item.immutable) == ("blocked", [])
    assert "spec.replicas" in item.reason
    assert "the API server refuses it" in item.reason
    assert run[name].plan.gate == "refused"
    assert not run.requests.writes.on_objects
