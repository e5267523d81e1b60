"""An object has a single owner. Another add-on that renders it fails before it writes anything."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import LABEL
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, namespace


def versioned(name: str, version: str) -> Object:
    return config_map(name, data={"version": version})


def test_two_addons_that_render_one_object_both_fail_before_any_write(engine: Engine, kube: Kube) -> None:
    shared_namespace, first, second = "inventory-rivals", "inventory-rival-a", "inventory-rival-b"
    kube.create(namespace(shared_namespace))
    for name in (first, second):
        engine.repository.addon(name, config_map(name), config_map("disputed"), namespace=shared_namespace)

    run = engine.sync().assert_failed()

    assert run.phases == {first: "Error", second: "Error"}
    for name in (first, second):
        assert run[name].codes[f"ConfigMap {shared_namespace}/disputed"] == Code.DUPLICATE_OBJECT
        for part in (f"ConfigMap {shared_namespace}/disputed", f"{first}/objects.yaml", f"{second}/objects.yaml"):
            assert part in run.message(name)
    assert not run.requests.writes.on_objects

    engine.repository.addon(second, config_map(second), namespace=shared_namespace)
    engine.sync().assert_succeeded().assert_synced()

    assert kube.get("configmap", "disputed", shared_namespace)["metadata"]["labels"][LABEL] == first
    assert kube.find("configmap", second, shared_namespace)


def test_addon_cannot_take_object_of_excluded_or_suspended_addon(engine: Engine, kube: Kube) -> None:
    owner, contender = "inventory-owner", "inventory-taker"
    repository = engine.repository
    repository.addon(owner, versioned("wanted", "1"), config_map("stays"))
    engine.sync().assert_synced()
    repository.addon(contender, config_map("own"), versioned("wanted", "2"), namespace=owner)

    excluded = engine.sync(only=[contender]).assert_failed()
    repository.addon(owner, config_map("stays"), suspend=True)
    suspended = engine.sync().assert_failed()

    assert excluded.phases == {contender: "Error"}
    assert f"ConfigMap {owner}/wanted" in excluded.message(contender)
    assert excluded[contender].codes[f"ConfigMap {owner}/wanted"] == Code.OWNED_BY_ADDON
    assert f"{owner}, which is not part of this run" in excluded.message(contender)
    assert suspended.phases == {owner: "Suspended", contender: "Error"}
    assert suspended[contender].codes[f"ConfigMap {owner}/wanted"] == Code.OWNED_BY_ADDON
    assert f"{owner}, which is suspended or paused" in suspended.message(contender)
    assert kube.get("configmap", "wanted", owner)["data"] == {"version": "1"}
    assert kube.find("configmap", "own", owner) is None


def test_addon_only_leaves_changed_and_removed_addons_alone(engine: Engine, kube: Kube) -> None:
    selected, changed, removed = "inventory-chosen", "inventory-changed", "inventory-unchosen-removed"
    engine.repository.addon(changed, versioned("settings", "1"))
    engine.repository.addon(removed, suspend=True)
    engine.sync().assert_synced(changed)
    before = [kube.addon(name) for name in (changed, removed)]
    for name in (selected, changed):
        engine.repository.addon(name, versioned("settings", "2"))
    engine.repository.undefine(removed)

    run = engine.sync(only=[selected])

    assert run.phases == {selected: "Synced"}
    assert kube.get("configmap", "settings", selected)["data"] == {"version": "2"}
    assert kube.get("configmap", "settings", changed)["data"] == {"version": "1"}
    assert [kube.addon(name) for name in (changed, removed)] == before
