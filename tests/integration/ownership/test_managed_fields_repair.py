"""A sync repairs managedFields that are missing or that refer to another API version.

The API server rejects every apply of an object that has an entry for a version that its CRD no longer has.
Restoring a backup can drop managedFields entirely.
"""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.ownership.managed_fields import (
    OWN_ENTRY,
    assert_nothing_pending,
    managers,
    scale,
    set_managed_fields,
)
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment, namespace

LOST_OWNERSHIP_REPAIR = (
    "repairs lost field ownership: the add-on takes the fields in the source, and other fields stay unowned"
)


def crd_with_versions(group: str, kind: str, *versions: str) -> Object:
    """Return a CRD whose versions have the same schema. The first is the storage version."""
    crd = custom_resource_definition(group, kind)
    [template] = crd["spec"]["versions"]
    crd["spec"]["versions"] = [{**template, "name": name, "storage": name == versions[0]} for name in versions]
    return crd


def in_version(manifest: Object, version: str) -> Object:
    return {**manifest, "apiVersion": f"{manifest['apiVersion'].partition('/')[0]}/{version}"}


def serve(kube: Kube, group: str, kind: str, *versions: str) -> None:
    """Apply a CRD and wait until discovery lists exactly these versions."""
    kube.apply(crd_with_versions(group, kind, *versions), force=True)
    wait_until(
        lambda: all(kube.serves(f"{kind}.{name}.{group}") == (name in versions) for name in {*versions, "v1beta1"}),
        f"{kind} is served in {versions}",
    )


def drop_managed_fields(kube: Kube, kind: str, name: str, namespace: str) -> None:
    assert not set_managed_fields(kube, kind, name, namespace, [{}])["metadata"].get("managedFields")


def version_repair(manager: str, group: str) -> str:
    return f"repairs the managedFields entry of {manager}, because {group}/v1beta1 is no longer served"


def test_repairs_fields_owned_in_removed_crd_version(engine: Engine, kube: Kube) -> None:
    addon, group = "repair-removed-version", "removed.repairs.test"

    def relic(name: str, version: str, **spec: Any) -> Object:
        return in_version(custom_resource(group, "Relic", name, addon, **spec), version)

    serve(kube, group, "Relic", "v1", "v1beta1")
    engine.repository.addon(addon, *(relic(name, "v1beta1", size=1, color="x") for name in ("equal", "changed")))
    engine.sync().assert_synced()
    kube.apply(relic("changed", "v1beta1", color="x"), manager="other")
    kube.apply(relic("adopted", "v1beta1", size=1, color="x"), manager="helm")
    serve(kube, group, "Relic", "v1")
    objects = relic("equal", "v1", size=1, color="x"), relic("changed", "v1", size=2), relic("adopted", "v1", size=1)
    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)

    preview = engine.preview()[addon]
    engine.sync().assert_synced()

    equal, changed = (preview.item(f"Relic {addon}/{name}") for name in ("equal", "changed"))
    assert (equal.action, equal.verdict) == ("adopt", "simulated")
    assert equal.code == Code.PARTIAL_DRY_RUN
    assert preview.ownership(f"Relic {addon}/equal") == [version_repair("rendimiento-addons", group)]
    assert (changed.action, changed.verdict) == ("update", "simulated")
    assert set(preview.ownership(f"Relic {addon}/changed")) == {
        version_repair(manager, group) for manager in ("other", "rendimiento-addons")
    }
    diff = changed.format_diff().splitlines()
    assert {"-  size: 1", "+  size: 2"} <= set(diff)
    assert not any("color" in line for line in diff if line[0] in "+-"), "another manager owns the field"
    assert preview.ownership(f"Relic {addon}/adopted") == [
        "migrates field ownership from helm",
        "removes .spec.color",
        version_repair("helm", group),
    ]
    live = kube.get(f"relics.{group}", "changed", addon)
    assert live["spec"] == {"size": 2, "color": "x"}
    assert managers(live) == {OWN_ENTRY: f"{group}/v1", ("other", "Apply"): f"{group}/v1"}
    live = kube.get(f"relics.{group}", "adopted", addon)
    assert (live["spec"], managers(live)) == ({"size": 1}, {OWN_ENTRY: f"{group}/v1"})
    assert_nothing_pending(engine)


@pytest.mark.long
def test_plans_repair_when_same_run_removes_crd_version(engine: Engine, kube: Kube) -> None:
    addon, group = "repair-same-run", "upgraded.repairs.test"
    resource = custom_resource(group, "Artifact", "one", size=1)
    engine.repository.addon(
        addon, crd_with_versions(group, "Artifact", "v1", "v1beta1"), in_version(resource, "v1beta1")
    )
    engine.sync().assert_synced()
    engine.repository.addon(addon, crd_with_versions(group, "Artifact", "v1"), resource)

    preview = engine.preview()[addon]
    engine.sync().assert_synced()

    assert preview.ownership(f"Artifact {addon}/one") == [version_repair("rendimiento-addons", group)]
    assert managers(kube.get(f"artifacts.{group}", "one", addon)) == {OWN_ENTRY: f"{group}/v1"}
    assert_nothing_pending(engine)


@pytest.mark.long
def test_migrates_fields_from_other_api_version_only_if_paths_match(engine: Engine, kube: Kube) -> None:
    addon, group, kind = "repair-other-version", "other.repairs.test", "HorizontalPodAutoscaler"

    def autoscaler(name: str, version: str, metadata: Object, **spec: Any) -> Object:
        target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "missing"}
        return {
            "apiVersion": f"autoscaling/{version}",
            "kind": kind,
            "metadata": {"name": name, **metadata},
            "spec": {"scaleTargetRef": target, "maxReplicas": 9, **spec},
        }

    kube.create(namespace(addon))
    serve(kube, group, "Twin", "v1", "v1alpha1")
    labeled = {"labels": {"old": "yes"}}
    kube.apply(
        in_version(custom_resource(group, "Twin", "same", size=1, color="x"), "v1alpha1"),
        autoscaler("same", "v1", labeled),
        # In autoscaling/v2, this field is an item of spec.metrics.
        autoscaler("moved", "v1", labeled, targetCPUUtilizationPercentage=70),
        namespace=addon,
        manager="helm",
    )
    objects = (
        custom_resource(group, "Twin", "same", size=1),
        autoscaler("same", "v2", {}),
        autoscaler("moved", "v2", {}),
    )
    engine.repository.addon(addon, *objects, adopt=True, allowAdoptChanges=True)

    run = engine.sync().assert_synced()[addon]

    assert run.ownership(f"Twin {addon}/same") == ["migrates field ownership from helm", "removes .spec.color"]
    assert run.ownership(f"{kind} {addon}/same") == [
        "migrates field ownership from helm",
        "removes .metadata.labels.old",
    ]
    item = run.item(f"{kind} {addon}/moved")
    assert item.ownership.migrated_managers == []
    assert item.warnings == ["helm keeps the fields that it set in autoscaling/v1: cannot map them to autoscaling/v2"]
    assert kube.get(f"twins.{group}", "same", addon)["spec"] == {"size": 1}
    labels = {name: kube.get("hpa", name, addon)["metadata"]["labels"] for name in ("same", "moved")}
    assert labels == {"same": {OWNER_LABEL: addon}, "moved": {"old": "yes", OWNER_LABEL: addon}}
    assert_nothing_pending(engine)


@pytest.mark.long
def test_restores_ownership_after_managed_fields_are_lost(engine: Engine, kube: Kube) -> None:
    addon = "repair-lost"

    def define(*containers: str, data: dict[str, str]) -> None:
        app = deployment("app")
        app["spec"]["template"]["spec"]["containers"] = [{"name": name, "image": "none"} for name in containers]
        del app["spec"]["replicas"]
        config_maps = config_map("equal", data={"a": "1", "b": "1"}), config_map("changed", data=data)
        engine.repository.addon(addon, *config_maps, app, wait=0)

    define("main", "sidecar", data={"a": "1", "b": "1"})
    engine.sync().assert_synced()
    scale(kube, "app", addon, 0)
    kube.annotate("configmap", "equal", {"seen": "yes"}, addon)
    actions = {("ConfigMap", "equal"): "adopt", ("ConfigMap", "changed"): "update", ("Deployment", "app"): "adopt"}
    for kind, name in actions:
        drop_managed_fields(kube, kind, name, addon)

    define("main", "sidecar", data={"a": "2"})
    run = engine.sync().assert_synced()[addon]

    for (kind, name), action in actions.items():
        assert (run.actions[f"{kind} {addon}/{name}"], run.ownership(f"{kind} {addon}/{name}")) == (
            action,
            [LOST_OWNERSHIP_REPAIR],
        )
    equal, changed = (kube.get("configmap", name, addon) for name in ("equal", "changed"))
    assert changed["data"] == {"a": "2", "b": "1"}, "the owner of b is unknown, so it stays"
    assert equal["metadata"]["annotations"] == {"seen": "yes"}
    assert managers(equal).keys() == managers(changed).keys() == {OWN_ENTRY}
    assert kube.get("deployment", "app", addon)["spec"]["replicas"] == 0
    assert_nothing_pending(engine)

    # After the repair, list items removed from the source are removed from the object again.
    define("main", data={"a": "2"})
    engine.sync().assert_synced()
    containers = kube.get("deployment", "app", addon)["spec"]["template"]["spec"]["containers"]
    assert [container["name"] for container in containers] == ["main"]
    assert_nothing_pending(engine)


def test_restores_ownership_from_before_first_apply_manager(engine: Engine, kube: Kube) -> None:
    addon = "repair-first-apply"
    kube.create(namespace(addon), config_map("settings", addon, {"a": "1", "theirs": "1", "unowned": "1"}))
    drop_managed_fields(kube, "configmap", "settings", addon)
    kube.apply(config_map("settings", addon, {"theirs": "1"}), manager="lambda")
    assert ("before-first-apply", "Update") in managers(kube.get("configmap", "settings", addon))
    engine.repository.addon(addon, config_map("settings", data={"a": "1"}), adopt=True)

    assert engine.sync().assert_synced()[addon].ownership(f"ConfigMap {addon}/settings") == [LOST_OWNERSHIP_REPAIR]
    assert managers(kube.get("configmap", "settings", addon)).keys() == {OWN_ENTRY, ("lambda", "Apply")}

    engine.repository.addon(addon, config_map("settings", data={"b": "1"}), adopt=True)
    engine.sync().assert_synced()
    assert kube.get("configmap", "settings", addon)["data"] == {"b": "1", "theirs": "1", "unowned": "1"}
    assert_nothing_pending(engine)
