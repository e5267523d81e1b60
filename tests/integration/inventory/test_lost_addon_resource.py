"""After an Addon resource is lost, the labeled objects return to the inventory only with `adopt: true`."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import LABEL, is_intact
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, custom_resource, custom_resource_definition, service


def test_lost_inventory_blocks_addon_until_adoption_restores_it(engine: Engine, kube: Kube) -> None:
    name, group = "inventory-lost", "inventory-lost.example.com"
    stale, crd = [f"ConfigMap {name}/old", f"Widget {name}/old"], f"CustomResourceDefinition widgets.{group}"
    # A controller copies the labels of the Service to its Endpoints.
    stays = config_map("stays"), service("web")
    engine.repository.addon(
        name,
        *stays,
        config_map("old"),
        custom_resource_definition(group, "Widget"),
        custom_resource(group, "Widget", "old"),
    )
    engine.sync().assert_synced()
    kube.delete("radd", name)
    kube.create(config_map("copied", name, labels={LABEL: name}))
    engine.repository.addon(name, *stays)

    for blocked in (engine.preview(), engine.sync()):
        assert blocked.phases == {name: "Blocked"}
        assert blocked[name].gate == ("adoption", Code.ADDON_RESOURCE_LOST)
        assert f"No longer in the source: ConfigMap {name}/old" in blocked.message(name)
        assert blocked[name].kept.keys() == {*stale, crd}
        assert not blocked.requests.writes.on_objects

    engine.repository.define(name, adopt=True)
    adopted = engine.sync().assert_synced()

    remaining = dict.fromkeys([f"Namespace {name}", f"ConfigMap {name}/stays", f"Service {name}/web"], "applied")
    remaining[crd] = "retained"
    assert adopted[name].pruned == []
    assert kube.inventory(name) == remaining | dict.fromkeys(stale, "stale")

    assert engine.sync().assert_synced()[name].pruned == stale
    assert kube.find("configmap", "old", name) is None
    assert is_intact(kube, "configmap", "copied", name), "the label alone does not prove ownership"
    assert kube.inventory(name) == remaining


@pytest.mark.long
def test_changed_object_is_not_overwritten_after_addon_resource_is_lost(engine: Engine, kube: Kube) -> None:
    name = "inventory-lost-changed"
    engine.repository.addon(name, config_map("settings"))
    engine.sync().assert_synced()
    kube.delete("radd", name)
    engine.repository.addon(name, config_map("settings", data={"key": "other"}))

    blocked = engine.sync()

    assert blocked.phases == {name: "Blocked"}
    assert blocked.reason(name) == Code.ADDON_RESOURCE_LOST
    assert kube.get("configmap", "settings", name)["data"] == {"key": "value"}

    engine.repository.addon(name, config_map("settings"), adopt=True)
    engine.sync().assert_synced()

    assert f"ConfigMap {name}/settings" in kube.inventory(name)
