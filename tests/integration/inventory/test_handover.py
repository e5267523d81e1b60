"""An object that moves from one add-on to another in git is handed over, not deleted."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import LABEL, deletions, event, uid
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, deployment, namespace


@pytest.mark.case("B39")
def test_objects_that_move_between_addons_are_not_deleted(engine: Engine, kube: Kube) -> None:
    """One add-on is synced before the other, so the moves cover both orders. The Event also changes its API group."""
    shared_namespace, early, late = "inventory-handover", "inventory-early", "inventory-late"
    moves = [("Deployment", "up", late, early), ("Deployment", "down", early, late), ("Event", "moves", early, late)]
    kube.create(namespace(shared_namespace))
    repository, up = engine.repository, deployment("up", replicas=0)
    repository.addon(
        early, deployment("down", replicas=0), event("moves", shared_namespace, core=True), namespace=shared_namespace
    )
    repository.addon(late, up, namespace=shared_namespace)
    engine.sync().assert_synced()
    uids = {name: uid(kube, kind, name, shared_namespace) for kind, name, _, _ in moves}
    repository.addon(early, up, namespace=shared_namespace)
    repository.addon(
        late, deployment("down", replicas=1), event("moves", shared_namespace, core=False), namespace=shared_namespace
    )

    run = engine.sync().assert_synced()

    assert not deletions(run)
    assert run[early].actions[f"Deployment {shared_namespace}/up"] == "adopt"
    assert run[late].actions[f"Deployment {shared_namespace}/down"] == "update"
    for kind, name, old_owner, new_owner in moves:
        title, live = f"{kind} {shared_namespace}/{name}", kube.get(kind, name, shared_namespace)["metadata"]
        assert (live["uid"], live["labels"][LABEL]) == (uids[name], new_owner)
        assert run[old_owner].kept[title] == Code.MOVED_TO_ADDON
        assert new_owner in run[old_owner].item(title).message
        assert title in kube.inventory(new_owner)

    assert not deletions(engine.sync().assert_synced())
    for kind, name, old_owner, _ in moves:
        assert f"{kind} {shared_namespace}/{name}" not in kube.inventory(old_owner)


def test_keeps_object_that_may_have_moved_to_addon_that_fails_to_render(engine: Engine, kube: Kube) -> None:
    old_owner, new_owner = "inventory-giver", "inventory-broken-taker"
    repository = engine.repository
    repository.addon(old_owner, config_map("moves"), config_map("stays"))
    engine.sync().assert_synced()
    before = uid(kube, "configmap", "moves", old_owner)
    repository.addon(old_owner, config_map("stays"))
    repository.addon(new_owner, config_map("moves"), namespace=old_owner)
    repository.write(f"{new_owner}/typo.yaml", "kind: [broken\n")

    broken = engine.sync()
    repository.remove(f"{new_owner}/typo.yaml")
    engine.sync().assert_synced()

    assert broken[old_owner].kept == {f"ConfigMap {old_owner}/moves": Code.MAY_HAVE_MOVED}
    assert f"{new_owner}, which could not be rendered" in broken[old_owner].item(f"ConfigMap {old_owner}/moves").message
    moved = kube.get("configmap", "moves", old_owner)["metadata"]
    assert (moved["uid"], moved["labels"][LABEL]) == (before, new_owner)
