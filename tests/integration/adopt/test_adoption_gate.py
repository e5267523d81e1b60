"""A sync takes over existing objects only with `adopt`, and changes them only with `allowAdoptChanges`."""

from __future__ import annotations

import json

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment, namespace

SETTINGS = config_map("settings")


def install(kube: Kube, name: str) -> Object:
    """Create a namespace with a ConfigMap and a Deployment, and return the live Deployment."""
    kube.create(namespace(name), deployment("app"), SETTINGS, namespace=name)
    return kube.get("deployment", "app", name)


def test_existing_objects_block_a_sync_without_adopt(engine: Engine, kube: Kube) -> None:
    name = "adoption-gate-unasked"
    install(kube, name)
    engine.repository.addon(name, deployment("app"), SETTINGS, namespace=name)

    run = engine.sync().assert_succeeded()

    assert run.phases == {name: "Blocked"}
    assert run.reason(name) == Code.ADOPTION_REQUIRED
    assert not run.requests.on_objects.writes


def test_adoption_that_would_change_an_object_is_blocked_and_shown(engine: Engine, kube: Kube) -> None:
    name = "adoption-gate-differs"
    install(kube, name)
    engine.repository.addon(name, deployment("app", replicas=3), SETTINGS, namespace=name, adopt=True)

    run = engine.sync(diff=True).assert_succeeded()

    assert run.phases[name] == kube.phase(name) == "Blocked"
    assert f"Deployment {name}/app" in run.message(name)
    assert run[name].gate == ("adoption", Code.ADOPTION_WOULD_CHANGE)
    assert f"Deployment {name}/app (update, verified)" in run.output
    diffs = {item["object"]: item.get("diff", "") for item in kube.addon(name)["status"]["preview"]["items"]}
    assert "+  replicas: 3" in diffs[f"Deployment {name}/app"]
    assert not run.requests.on_objects.writes

    repeated = engine.sync(fail_on=["Error", "changes"])

    assert f"with pending changes: {name}" in repeated.assert_failed().error
    assert (repeated.changed, repeated.requests.writes) == (0, [])


def test_adoption_changes_only_the_label_and_field_ownership(engine: Engine, kube: Kube) -> None:
    name = "adoption-gate-equal"
    kube.create(namespace(name), deployment("app", name))
    kube.kubectl("apply", "--validate=false", "--filename=-", text=json.dumps(config_map("settings", name)))
    before = kube.get("deployment", "app", name)
    engine.repository.addon(name, deployment("app"), SETTINGS, namespace=name, adopt=True)

    assert engine.sync().assert_synced().counts(name) == {"adopted": 2}

    after = kube.get("deployment", "app", name)
    assert after["spec"] == before["spec"]
    for field in ("uid", "generation", "creationTimestamp"):
        assert after["metadata"][field] == before["metadata"][field]
    assert after["metadata"]["labels"] == {"rendimiento.ai/addon": name}
    managers = {(entry["manager"], entry["operation"]): entry for entry in after["metadata"]["managedFields"]}
    assert "f:replicas" in managers["rendimiento-addons", "Apply"]["fieldsV1"]["f:spec"]
    assert kube.addon(name)["status"]["adopted"] is True


def test_allow_adopt_changes_permits_updates_during_adoption(engine: Engine, kube: Kube) -> None:
    name = "adoption-gate-allowed"
    install(kube, name)
    objects = deployment("app", replicas=2), SETTINGS
    engine.repository.addon(name, *objects, namespace=name, adopt=True, allowAdoptChanges=True)

    assert engine.sync().assert_synced().counts(name) == {"updated": 1, "adopted": 1}
    assert kube.get("deployment", "app", name)["spec"]["replicas"] == 2


@pytest.mark.long
def test_adopting_object_without_dry_run_needs_allow_adopt_changes_and_drops_old_fields(
    engine: Engine, kube: Kube
) -> None:
    """The live CRD rejects the desired object, and the same sync updates the CRD."""
    name = "adoption-gate-simulated"
    group = f"{name}.example.com"

    def crd(*fields: str) -> Object:
        manifest = custom_resource_definition(group, "Dial")
        schema = manifest["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
        schema["properties"]["spec"]["properties"] = {field: {"type": "integer"} for field in fields}
        return manifest

    engine.repository.addon(name, crd("old"))
    engine.sync().assert_synced()
    kube.create(custom_resource(group, "Dial", "one", name, old=1))
    objects = crd("old", "new"), custom_resource(group, "Dial", "one", new=2)
    engine.repository.addon(name, *objects, adopt=True)

    blocked = engine.sync()[name]
    item = blocked.item(f"Dial {name}/one", final=True)
    assert (blocked.result.phase, item.verdict) == ("Blocked", "simulated")
    assert (item.ownership.migrated_managers, item.ownership.removed_fields) == (["kubectl-create"], [".spec.old"])

    engine.repository.addon(name, *objects, adopt=True, allowAdoptChanges=True)
    engine.sync().assert_synced()
    assert kube.get(f"dials.{group}", "one", name)["spec"] == {"new": 2}
