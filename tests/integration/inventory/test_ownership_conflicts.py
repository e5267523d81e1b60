"""An object belongs to one add-on. A second add-on that wants it fails before it writes anything."""

from __future__ import annotations

from tests.integration.prune.deletion import LABEL
from tests.support.engine import Engine
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, namespace


def versioned(name: str, version: str) -> Object:
    return config_map(name, data={"version": version})


def test_two_addons_that_render_one_object_both_fail_before_any_write(engine: Engine, kube: Kube) -> None:
    place, one, other = "inventory-rivals", "inventory-rival-a", "inventory-rival-b"
    kube.create(namespace(place))
    for name in (one, other):
        engine.repository.addon(name, config_map(name), config_map("disputed"), namespace=place)

    run = engine.sync().failed()

    assert run.phases == {one: "Error", other: "Error"}
    for name in (one, other):
        for part in (f"ConfigMap {place}/disputed", f"{one}/objects.yaml", f"{other}/objects.yaml"):
            assert part in run.why(name)
    assert not run.requests.writes.on_objects

    engine.repository.addon(other, config_map(other), namespace=place)
    engine.sync().succeeded().synced()

    assert kube.get("configmap", "disputed", place)["metadata"]["labels"][LABEL] == one
    assert kube.find("configmap", other, place)


def test_addon_cannot_take_object_of_excluded_or_suspended_addon(engine: Engine, kube: Kube) -> None:
    owner, taker = "inventory-owner", "inventory-taker"
    repository = engine.repository
    repository.addon(owner, versioned("wanted", "1"), config_map("stays"))
    engine.sync().synced()
    repository.addon(taker, config_map("own"), versioned("wanted", "2"), namespace=owner)

    excluded = engine.sync(only=[taker]).failed()
    repository.addon(owner, config_map("stays"), suspend=True)
    suspended = engine.sync().failed()

    assert excluded.phases == {taker: "Error"}
    assert f"ConfigMap {owner}/wanted" in excluded.why(taker)
    assert f"belongs to add-on {owner}, which is not part of this run" in excluded.why(taker)
    assert suspended.phases == {owner: "Suspended", taker: "Error"}
    assert f"belongs to add-on {owner}, which is suspended or paused" in suspended.why(taker)
    assert kube.get("configmap", "wanted", owner)["data"] == {"version": "1"}
    assert kube.find("configmap", "own", owner) is None


def test_addon_only_leaves_changed_and_removed_addons_alone(engine: Engine, kube: Kube) -> None:
    chosen, changed, removed = "inventory-chosen", "inventory-changed", "inventory-unchosen-removed"
    engine.repository.addon(changed, versioned("settings", "1"))
    engine.repository.addon(removed, suspend=True)
    engine.sync().synced(changed)
    before = [kube.addon(name) for name in (changed, removed)]
    for name in (chosen, changed):
        engine.repository.addon(name, versioned("settings", "2"))
    engine.repository.undefine(removed)

    run = engine.sync(only=[chosen])

    assert run.phases == {chosen: "Synced"}
    assert kube.get("configmap", "settings", chosen)["data"] == {"version": "2"}
    assert kube.get("configmap", "settings", changed)["data"] == {"version": "1"}
    assert [kube.addon(name) for name in (changed, removed)] == before
