"""Removing a definition file leaves the objects running. A tombstone keeps the inventory until the file returns."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.hook_objects import ALL_EVENTS, hook
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment


def tombstone(kube: Kube, addon: str) -> Object | None:
    return kube.find("secret", f"addon-{addon}-tombstone", "rendimiento-system")


def test_removed_definition_leaves_objects_running_and_returns_without_changes(engine: Engine, kube: Kube) -> None:
    name = "inventory-removed"
    engine.repository.addon(name, config_map("settings"), deployment("app"), hook(config_map("hook"), ALL_EVENTS))
    engine.sync().assert_synced()
    before = kube.addon(name)["status"]
    engine.repository.undefine(name)

    preview = engine.preview().assert_succeeded()

    assert preview.addons[name]["pending"]
    assert preview.reason(name) == Code.DEFINITION_REMOVED
    assert not preview.requests.writes

    removed = engine.sync().assert_succeeded()

    assert removed.reason(name) == Code.ORPHANED
    assert "3 objects" in removed.message(name)
    assert not removed.requests.writes.on_objects
    assert kube.find("radd", name) is None
    saved = tombstone(kube, name)
    assert saved is not None
    assert (saved["type"], saved["metadata"]["labels"]) == ("rendimiento.ai/state", {"rendimiento.ai/state-of": name})

    engine.repository.define(name)
    returned = engine.sync().assert_synced()

    assert returned.counts(name) == {"unchanged": 3}
    assert not returned.requests.writes.on_objects
    after = kube.addon(name)["status"]
    for field in ("phase", "objects", "appliedHash", "renderKey", "history"):
        assert after[field] == before[field], field
    assert after["deleteHooks"] is True
    assert tombstone(kube, name) is None


def test_returning_definition_creates_and_prunes_from_its_old_inventory(engine: Engine, kube: Kube) -> None:
    name = "inventory-returning"
    engine.repository.addon(name, config_map("stays"), config_map("old"))
    engine.sync().assert_synced()
    engine.repository.undefine(name)
    engine.sync().assert_succeeded()
    engine.repository.addon(name, config_map("stays"), config_map("new"))

    run = engine.sync().assert_synced()

    assert run.counts(name) == {"created": 1, "unchanged": 2, "pruned": 1}
    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays", f"ConfigMap {name}/new"}
    assert tombstone(kube, name) is None


@pytest.mark.long
def test_tombstone_survives_return_of_definition_that_is_skipped(engine: Engine, kube: Kube) -> None:
    name, dependency, repository = "inventory-skipped", "inventory-skipped-dependency", engine.repository
    repository.addon(name, config_map("settings"))
    engine.sync().assert_synced()
    repository.undefine(name)
    engine.sync().assert_succeeded()

    repository.define(name, dependsOn=[dependency])
    repository.define(dependency)
    repository.write(f"{dependency}/objects.yaml", "kind: [broken\n")
    skipped = engine.sync()
    assert skipped.reason(name) == Code.DEPENDENCY_FAILED
    assert dependency in skipped.message(name)
    repository.undefine(name)
    engine.sync()
    assert kube.find("radd", name) is None

    repository.define(name)
    run = engine.sync().assert_synced(name)

    assert run.counts(name) == {"unchanged": 2}
    assert f"ConfigMap {name}/settings" in kube.inventory(name)


def test_run_that_would_remove_most_addons_is_rejected(engine: Engine) -> None:
    """The likely cause is a wrong branch or directory."""
    names = [f"inventory-most-{letter}" for letter in "abc"]
    for name in names:
        engine.repository.addon(name, suspend=True)
    engine.sync().assert_succeeded()
    for name in names[:2]:
        engine.repository.undefine(name)

    run = engine.sync().assert_failed()

    assert "2 of 3 add-ons have no definition file" in run.error
    assert f"{names[0]}, {names[1]}" in run.error
    assert "addon_only" in run.error
    assert not run.requests.writes
