"""A change to an immutable field skips the object and its dependents, while the rest of the add-on is applied."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.apply.manifests import (
    container_of,
    daemon_set,
    live_objects,
    pvc_templates,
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
        stateful_set("db", volumeClaimTemplates=pvc_templates(storage, NAME)),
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
    next_sync: Run
    after: dict[str, Object]


@pytest.fixture(scope="module")
def upgrade(new_engine: Callable[[], Engine], kube: Kube) -> Upgrade:
    engine = new_engine()
    engine.repository.addon(NAME, *objects("old", "1Gi"), config_map("stale"))
    engine.sync().assert_synced()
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
            assert (item.verdict, item.blockers.immutable_fields) == ("verified", [field])
            is_replaceable = item.key.kind != "StorageClass"
            assert item.code == (Code.IMMUTABLE_FIELD if is_replaceable else Code.REPLACE_BLOCKED)
            assert f"immutable field {field} (" in item.message
            assert ('rendimiento.ai/replace: "true"' in item.message) is is_replaceable
            assert "\n" not in item.message


def test_sync_applies_other_objects_and_fails_on_immutable_change(upgrade: Upgrade, kube: Kube) -> None:
    run, first = upgrade.sync[NAME], f"StatefulSet {NAME}/db"

    assert upgrade.after[f"ConfigMap {NAME}/mutable"]["data"] == {"version": "new"}
    assert run.result.code == Code.OBJECTS_SKIPPED
    assert run.error == f"add-on {NAME}: {run.result.error}"
    assert run.result.error.startswith(f"{first}: ")
    assert f"immutable field {reported_field(kube, first, FIELDS[first])} (" in run.error
    assert f"(and {len(FIELDS)} more skipped)" in run.error
    for title in FIELDS:
        before, after = upgrade.before[title], upgrade.after[title]
        assert uid(after) == uid(before)
        assert all(after.get(part) == before.get(part) for part in ("spec", "data", "parameters")), title


def test_dependent_of_object_with_immutable_change_is_skipped(upgrade: Upgrade) -> None:
    item = upgrade.sync[NAME].item(f"Deployment {NAME}/user")

    assert (item.action, item.code) == ("blocked", Code.BLOCKED_BY_OBJECT)
    assert str(item.blockers.blocked_by) == f"ConfigMap {NAME}/frozen"
    assert f"ConfigMap {NAME}/frozen" in item.message
    assert container_of(upgrade.after[f"Deployment {NAME}/user"])["image"] == "old"


def test_nothing_is_pruned_while_an_immutable_change_is_pending(upgrade: Upgrade, kube: Kube) -> None:
    stale = f"ConfigMap {NAME}/stale"

    for run in (upgrade.preview, upgrade.sync, upgrade.next_sync):
        assert run[NAME].kept == {stale: Code.PRUNE_DEFERRED}
        assert f"StatefulSet {NAME}/db" in run[NAME].item(stale).message
    assert stale in upgrade.after
    assert kube.inventory(NAME)[stale] == "stale"


def test_next_sync_repeats_the_immutable_field_error_without_writing(upgrade: Upgrade, kube: Kube) -> None:
    assert upgrade.next_sync[NAME].error == upgrade.sync[NAME].error
    assert not upgrade.next_sync.requests.writes.on_objects
    assert len(kube.addon(NAME)["status"]["history"]) == 2
