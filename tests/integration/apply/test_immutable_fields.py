"""A change to an immutable field skips the object and its dependents, while the rest of the add-on is applied."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.integration.apply.manifests import (
    claim_templates,
    container_of,
    daemon_set,
    live_objects,
    reported_field,
    stateful_set,
    storage_class,
    uid,
    with_container,
    with_selector,
)
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, job

pytestmark = pytest.mark.case("B33", "trap-21")

NAME = "apply-immutable"
KINDS = ("statefulsets", "deployments", "daemonsets", "jobs", "configmaps", "storageclasses")
FIELDS = {
    f"StatefulSet {NAME}/db": "spec.volumeClaimTemplates",
    f"StatefulSet {NAME}/selector": "spec.selector",
    f"StatefulSet {NAME}/service": "spec.serviceName",
    f"Job {NAME}/migrate": "spec.template",
    f"Deployment {NAME}/web": "spec.selector",
    f"DaemonSet {NAME}/agent": "spec.selector",
    f"ConfigMap {NAME}/frozen": "data",
    f"StorageClass {NAME}": "parameters",
}


def objects(version: str, storage: str) -> list[Object]:
    user = deployment("user", image=version, replicas=0)
    return [
        stateful_set("db", volumeClaimTemplates=claim_templates(storage, NAME)),
        with_selector(stateful_set("selector"), f"selector-{version}"),
        stateful_set("service", service=version),
        with_container(job("migrate"), image=version),
        with_selector(deployment("web", replicas=0), f"web-{version}"),
        with_selector(daemon_set("agent"), f"agent-{version}"),
        {**config_map("frozen", data={"version": version}), "immutable": True},
        storage_class(NAME, parameters={"pool": version}),
        with_container(user, envFrom=[{"configMapRef": {"name": "frozen"}}]),
        config_map("mutable", data={"version": version}),
    ]


@dataclass(frozen=True)
class Upgrade:
    before: dict[str, Object]
    preview: Run
    sync: Run
    again: Run
    after: dict[str, Object]


@pytest.fixture(scope="module")
def upgrade(new_engine: Callable[[], Engine], kube: Kube) -> Upgrade:
    engine = new_engine()
    engine.repository.addon(NAME, *objects("old", "1Gi"), config_map("stale"))
    engine.sync().synced()
    before = live_objects(kube, NAME, *KINDS)
    engine.repository.addon(NAME, *objects("new", "2Gi"))
    return Upgrade(before, engine.preview(), engine.sync(), engine.sync(), live_objects(kube, NAME, *KINDS))


def test_preview_and_sync_name_each_changed_immutable_field(upgrade: Upgrade, kube: Kube) -> None:
    for run in (upgrade.preview, upgrade.sync):
        assert run.phases == {NAME: "Error"}
        assert {title for title, action in run[NAME].actions.items() if action == "blocked"} == {
            *FIELDS,
            f"Deployment {NAME}/user",
        }
        for title, changed in FIELDS.items():
            item, field = run[NAME].item(title), reported_field(kube, title, changed)
            assert (item.verdict, item.immutable) == ("verified", [field])
            assert f"{field} can't be changed in place (" in item.reason
            assert ('set annotation rendimiento.ai/replace: "true"' in item.reason) is (item.key.kind != "StorageClass")
            assert "\n" not in item.reason


def test_sync_applies_other_objects_and_fails_on_immutable_change(upgrade: Upgrade, kube: Kube) -> None:
    run, first = upgrade.sync[NAME], f"StatefulSet {NAME}/db"

    assert upgrade.after[f"ConfigMap {NAME}/mutable"]["data"] == {"version": "new"}
    assert run.failure == run.outcome.error
    assert f"{first}: {reported_field(kube, first, FIELDS[first])} can't be changed in place" in run.failure
    assert f"(and {len(FIELDS)} more left out)" in run.failure
    for title in FIELDS:
        before, after = upgrade.before[title], upgrade.after[title]
        assert uid(after) == uid(before)
        assert all(after.get(part) == before.get(part) for part in ("spec", "data", "parameters")), title


def test_dependent_of_object_with_immutable_change_is_skipped(upgrade: Upgrade) -> None:
    item = upgrade.sync[NAME].item(f"Deployment {NAME}/user")

    assert (item.action, item.held_by) == ("blocked", f"ConfigMap {NAME}/frozen")
    assert f"needs ConfigMap {NAME}/frozen" in item.reason
    assert container_of(upgrade.after[f"Deployment {NAME}/user"])["image"] == "old"


def test_nothing_is_pruned_while_an_immutable_change_is_pending(upgrade: Upgrade, kube: Kube) -> None:
    stale = f"ConfigMap {NAME}/stale"

    for run in (upgrade.preview, upgrade.sync, upgrade.again):
        assert run[NAME].kept == {stale: f"left the source; stays until StatefulSet {NAME}/db can be applied"}
    assert stale in upgrade.after
    assert kube.inventory(NAME)[stale] == "stale"


def test_next_sync_repeats_the_immutable_field_error_without_writing(upgrade: Upgrade, kube: Kube) -> None:
    assert upgrade.again[NAME].failure == upgrade.sync[NAME].failure
    assert not upgrade.again.requests.writes.on_objects
    assert len(kube.addon(NAME)["status"]["history"]) == 2
