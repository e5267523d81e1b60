"""Adoption migrates the fields of Helm and kubectl, so that fields missing from the source are shown and removed."""

from __future__ import annotations

import json

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.ownership.managed_fields import (
    assert_nothing_pending,
    main_container,
    managers,
    set_managed_fields,
)
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, namespace


@pytest.mark.smoke
def test_adoption_removes_helm_metadata_even_after_interrupted_migration(engine: Engine, kube: Kube) -> None:
    addon, names = "migrate-helm", ("installed", "interrupted")
    labels = {"app.kubernetes.io/managed-by": "Helm"}
    annotations = {"meta.helm.sh/release-name": addon, "meta.helm.sh/release-namespace": addon}
    kube.create(namespace(addon))
    kube.create(*(config_map(name, addon, labels=labels, annotations=annotations) for name in names), manager="helm")
    # This is the state after a run was killed between migrating the fields and applying the object.
    [entry] = kube.get("configmap", "interrupted", addon)["metadata"]["managedFields"]
    migrated = {**entry, "manager": "rendimiento-addons", "operation": "Apply"}
    set_managed_fields(kube, "configmap", "interrupted", addon, [migrated])
    engine.repository.addon(addon, *map(config_map, names), adopt=True, createNamespace=None)

    preview = engine.preview()
    engine.sync().assert_synced()

    assert "migrates field ownership from helm" in preview.output
    for name in names:
        assert f"ConfigMap {addon}/{name} (adopt, verified)" in preview.output
        metadata = kube.get("configmap", name, addon)["metadata"]
        assert (metadata.get("annotations"), metadata["labels"]) == (None, {OWNER_LABEL: addon})
    assert_nothing_pending(engine)


@pytest.mark.smoke
def test_adoption_shows_and_removes_kubectl_fields_missing_from_source(engine: Engine, kube: Kube) -> None:
    addon, kept = "migrate-kubectl", {"name": "KEPT", "value": "1"}
    old, new = deployment("app", addon, replicas=0), deployment("app", replicas=0)
    main_container(old)["env"] = [{"name": "OLD", "value": "1"}, kept]
    old["spec"]["revisionHistoryLimit"] = 3
    main_container(new)["env"] = [kept]
    kube.create(namespace(addon))
    kube.kubectl("apply", "-f", "-", text=json.dumps(old))
    kube.patch("deployment", "app", {"metadata": {"annotations": {"seen": "yes"}}}, addon, manager="other")
    engine.repository.addon(addon, new, adopt=True, allowAdoptChanges=True, wait=0)

    output = engine.preview().output
    engine.sync().assert_synced()

    assert f"Deployment {addon}/app (update, verified)" in output
    assert "-        - name: OLD" in output
    assert "-  revisionHistoryLimit: 3\n+  revisionHistoryLimit: 10\n" in output
    assert "removes .spec.revisionHistoryLimit" in output
    assert "removes .spec.progressDeadlineSeconds" not in output, "the field already has its default value"
    live = kube.get("deployment", "app", addon)
    assert main_container(live)["env"] == [kept]
    assert live["spec"]["revisionHistoryLimit"] == 10
    assert live["metadata"]["annotations"]["seen"] == "yes"
    assert "kubectl.kubernetes.io/last-applied-configuration" not in live["metadata"]["annotations"]
    assert_nothing_pending(engine)


def test_adoption_replaces_mutually_exclusive_fields_of_previous_manager(engine: Engine, kube: Kube) -> None:
    addon = "migrate-exclusive"

    def app(variable: Object, probe: Object, volume: Object) -> Object:
        manifest = deployment("app", addon, replicas=0)
        main_container(manifest).update(env=[{"name": "NAME", **variable}], livenessProbe=probe)
        manifest["spec"]["template"]["spec"]["volumes"] = [{"name": "scratch", **volume}]
        return manifest

    old = app({"value": "x"}, {"httpGet": {"path": "/", "port": 80}}, {"hostPath": {"path": "/scratch"}})
    new = app(
        {"valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}, {"tcpSocket": {"port": 80}}, {"emptyDir": {}}
    )
    kube.create(namespace(addon))
    kube.kubectl("apply", "-f", "-", text=json.dumps(old))
    engine.repository.addon(addon, new, adopt=True, allowAdoptChanges=True, wait=0)

    item = engine.sync().assert_synced()[addon].item(f"Deployment {addon}/app")

    assert (item.action, item.verdict) == ("update", "verified"), item.message
    live = kube.get("deployment", "app", addon)
    assert live["spec"]["template"]["spec"]["volumes"] == [{"name": "scratch", "emptyDir": {}}]
    assert {"httpGet", "tcpSocket"} & main_container(live)["livenessProbe"].keys() == {"tcpSocket"}
    assert "value" not in main_container(live)["env"][0]
    assert_nothing_pending(engine)


@pytest.mark.parametrize("manager", ["helm", pytest.param("kubectl", marks=pytest.mark.long)])
def test_field_added_by_previous_manager_after_planning_is_not_removed(
    engine: Engine, kube: Kube, manager: str
) -> None:
    addon, planned = f"migrate-late-{manager}", {"kept": "1", "reviewed": "1"}
    title, extended = f"ConfigMap {addon}/settings", config_map("settings", addon, {**planned, "new": "1"})
    kube.create(namespace(addon))
    kube.apply(config_map("settings", addon, planned), manager=manager)
    engine.repository.addon(addon, config_map("settings", data={"kept": "1"}), adopt=True, allowAdoptChanges=True)

    run = engine.sync(after_planning=lambda: kube.apply(extended, manager=manager))

    assert run[addon].ownership(title) == [f"migrates field ownership from {manager}", "removes .data.reviewed"]
    assert run.phases == {addon: "Error"}
    assert run.reason(addon) == Code.APPLY_FAILED
    assert f"{title}: another client modified the object" in run[addon].error
    live = kube.get("configmap", "settings", addon)
    assert live["data"] == extended["data"]
    assert managers(live).keys() == {(manager, "Apply")}

    # The next plan shows the new field, so the sync may remove it.
    next_run = engine.sync().assert_synced()
    assert next_run[addon].ownership(title)[1:] == ["removes .data.new", "removes .data.reviewed"]
    assert kube.get("configmap", "settings", addon)["data"] == {"kept": "1"}
