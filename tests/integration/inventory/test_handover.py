"""An object that moves from one add-on to another in git is handed over, not deleted."""

from __future__ import annotations

import pytest

from tests.integration.prune.deletion import LABEL, deletions, event, uid
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, deployment, namespace


@pytest.mark.case("B39")
def test_objects_that_move_between_addons_are_not_deleted(engine: Engine, kube: Kube) -> None:
    """One add-on is synced before the other, so the moves cover both orders. The Event also changes its API group."""
    place, early, late = "inventory-handover", "inventory-early", "inventory-late"
    moves = [("Deployment", "up", late, early), ("Deployment", "down", early, late), ("Event", "moves", early, late)]
    kube.create(namespace(place))
    repository, up = engine.repository, deployment("up", replicas=0)
    repository.addon(early, deployment("down", replicas=0), event("moves", place, core=True), namespace=place)
    repository.addon(late, up, namespace=place)
    engine.sync().synced()
    uids = {name: uid(kube, kind, name, place) for kind, name, _, _ in moves}
    repository.addon(early, up, namespace=place)
    repository.addon(late, deployment("down", replicas=1), event("moves", place, core=False), namespace=place)

    run = engine.sync().synced()

    assert not deletions(run)
    assert run[early].actions[f"Deployment {place}/up"] == "adopt"
    assert run[late].actions[f"Deployment {place}/down"] == "update"
    for kind, name, giver, taker in moves:
        title, live = f"{kind} {place}/{name}", kube.get(kind, name, place)["metadata"]
        assert (live["uid"], live["labels"][LABEL]) == (uids[name], taker)
        assert run[giver].kept[title] == f"moves to add-on {taker}"
        assert title in kube.inventory(taker)

    assert not deletions(engine.sync().synced())
    for kind, name, giver, _ in moves:
        assert f"{kind} {place}/{name}" not in kube.inventory(giver)


def test_keeps_object_that_may_have_moved_to_addon_that_fails_to_render(engine: Engine, kube: Kube) -> None:
    giver, taker = "inventory-giver", "inventory-broken-taker"
    repository = engine.repository
    repository.addon(giver, config_map("moves"), config_map("stays"))
    engine.sync().synced()
    before = uid(kube, "configmap", "moves", giver)
    repository.addon(giver, config_map("stays"))
    repository.addon(taker, config_map("moves"), namespace=giver)
    repository.write(f"{taker}/typo.yaml", "kind: [broken\n")

    broken = engine.sync()
    repository.remove(f"{taker}/typo.yaml")
    engine.sync().synced()

    reason = f"may have moved to add-on {taker}, which could not be rendered"
    assert broken[giver].kept == {f"ConfigMap {giver}/moves": reason}
    moved = kube.get("configmap", "moves", giver)["metadata"]
    assert (moved["uid"], moved["labels"][LABEL]) == (before, taker)
