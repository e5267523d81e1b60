"""Removing a definition file leaves the objects running. A tombstone keeps the inventory until the file returns."""

from __future__ import annotations

import pytest

from tests.support.engine import Engine
from tests.support.hook_objects import EVERY_EVENT, hook
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment


def tombstone(kube: Kube, addon: str) -> Object | None:
    return kube.find("secret", f"addon-{addon}-tombstone", "rendimiento-system")


def test_removed_definition_leaves_objects_running_and_returns_without_changes(engine: Engine, kube: Kube) -> None:
    name = "inventory-removed"
    engine.repository.addon(name, config_map("settings"), deployment("app"), hook(config_map("hook"), EVERY_EVENT))
    engine.sync().synced()
    before = kube.addon(name)["status"]
    engine.repository.undefine(name)

    preview = engine.preview().succeeded()

    assert preview.addons[name]["pending"]
    assert "its definition left git" in preview.why(name)
    assert not preview.requests.writes

    removed = engine.sync().succeeded()

    assert "its definition left git: 3 objects keep running" in removed.why(name)
    assert not removed.requests.writes.on_objects
    assert kube.find("radd", name) is None
    saved = tombstone(kube, name)
    assert saved is not None
    assert (saved["type"], saved["metadata"]["labels"]) == ("rendimiento.ai/state", {"rendimiento.ai/state-of": name})

    engine.repository.define(name)
    returned = engine.sync().synced()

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
    engine.sync().synced()
    engine.repository.undefine(name)
    engine.sync().succeeded()
    engine.repository.addon(name, config_map("stays"), config_map("new"))

    run = engine.sync().synced()

    assert run.counts(name) == {"created": 1, "unchanged": 2, "pruned": 1}
    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays", f"ConfigMap {name}/new"}
    assert tombstone(kube, name) is None


@pytest.mark.long
def test_tombstone_survives_return_of_definition_that_is_skipped(engine: Engine, kube: Kube) -> None:
    name, dependency, repository = "inventory-skipped", "inventory-skipped-dependency", engine.repository
    repository.addon(name, config_map("settings"))
    engine.sync().synced()
    repository.undefine(name)
    engine.sync().succeeded()

    repository.define(name, dependsOn=[dependency])
    repository.define(dependency)
    repository.write(f"{dependency}/objects.yaml", "kind: [broken\n")
    assert f"depends on {dependency}" in engine.sync().why(name)
    repository.undefine(name)
    engine.sync()
    assert kube.find("radd", name) is None

    repository.define(name)
    run = engine.sync().synced(name)

    assert run.counts(name) == {"unchanged": 2}
    assert f"ConfigMap {name}/settings" in kube.inventory(name)


def test_run_that_would_remove_most_addons_is_rejected(engine: Engine) -> None:
    """A wrong branch or directory looks like this."""
    names = [f"inventory-most-{letter}" for letter in "abc"]
    for name in names:
        engine.repository.addon(name, suspend=True)
    engine.sync().succeeded()
    for name in names[:2]:
        engine.repository.undefine(name)

    run = engine.sync().failed()

    assert "2 of the 3 add-ons recorded from it have no definition file" in run.error
    assert f"({names[0]}, {names[1]})" in run.error
    assert "addon_only" in run.error
    assert not run.requests.writes
