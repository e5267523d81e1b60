"""Tests for planning the pruning of objects that were removed from the source."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.diffs import States
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.prune import LeftPlanner
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.pipeline import why_open
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Resource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import ObjectMetadata, Snapshot
from tests.component.engine.fake_cluster import FakeCluster
from tests.support.fake_run import FACTS, FakeRun, config, inventory, key

SERVED = [Resource("", "v1", "ConfigMap", "configmaps", True, ("get",), ())]
KIND = Resource("x.io", "v1", "Thing", "things", True, ("get",), ())
DEFINITION: dict[str, Any] = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "things.x.io"},
    "spec": {"group": "x.io", "names": {"kind": "Thing"}, "scope": "Namespaced",
             "versions": [{"name": "v1", "served": True}]},
}  # fmt: skip


def left(run: FakeRun, *, served: list[Resource] = SERVED, prune: bool = True, **bundle: Any) -> PlanItem:
    """Return the plan item of an object that is in the inventory but not in the bundle."""
    run.add("operator", objects=[DEFINITION])
    status = {"objects": inventory(here="applied", left="applied")}
    run.add("app", objects=[config("here")], status=status, prune=prune, dependsOn=["operator"])
    run.serves(*served)
    live = ObjectMetadata(key("left"), FACTS.uid, "7", labels={OWNER_LABEL: "app"})
    run.directory.write_json("snapshot.json", Snapshot({live.key: live}, {("", "ConfigMap")}).to_json())
    made: Bundle | None = run.directory.bundle("app")
    assert made is not None
    for name, value in bundle.items():
        setattr(made, name, value)
    found = LeftPlanner(run.session, made, States(), why_open(run.session, made), fresh=False).left(set())
    (item,) = found.items
    assert (item.key, found.gone, found.notes) == (key("left"), [], [])
    return item


def test_prunes_object_removed_from_source(run: FakeRun, cluster: FakeCluster) -> None:
    item = left(run)
    assert (item.action, item.verdict, item.reason) == ("prune", "verified", "")


@pytest.mark.parametrize("prune", [True, False])
def test_keeps_object_missing_from_incomplete_render(run: FakeRun, cluster: FakeCluster, prune: bool) -> None:
    item = left(run, connected=True, incomplete="rendered without the cluster: no right", prune=prune)
    assert (item.action, item.verdict, item.kept_as) == ("keep", "verified", "stale")
    assert item.reason == "may be in the source all the same: rendered without the cluster: no right"


@pytest.mark.parametrize(
    ("connected", "served", "action"),
    [(True, SERVED, "keep"), (True, [*SERVED, KIND], "prune"), (False, SERVED, "prune")],
)
def test_keeps_object_while_lookup_chart_waits_for_dependency_crd(
    run: FakeRun, cluster: FakeCluster, connected: bool, served: list[Resource], action: str
) -> None:
    """The dependency installs the CRD in this run, and the chart is then rendered again."""
    item = left(run, connected=connected, served=served)
    assert (item.action, "Thing" in item.reason) == (action, action == "keep")


@pytest.mark.parametrize("fresh", [False, True])
def test_reports_unlistable_kinds_after_addon_resource_is_lost(run: FakeRun, cluster: FakeCluster, fresh: bool) -> None:
    cluster.forbidden.add("secrets")
    verbs = ("get", "list", "patch")
    run.add("app", objects=[config("here")])
    run.serves(
        Resource("", "v1", "Secret", "secrets", True, verbs, ()),
        Resource("", "v1", "ConfigMap", "configmaps", True, verbs, ()),
        # Objects of this kind cannot be applied.
        Resource("", "v1", "Binding", "bindings", True, ("list",), ()),
        stale=["y.io/v1"],
    )
    live = ObjectMetadata(key("left"), FACTS.uid, "7", labels={OWNER_LABEL: "app"})
    known = Snapshot({live.key: live}, {("", "ConfigMap")}, {"/Old": "is of another add-on"})
    run.directory.write_json("snapshot.json", known.to_json())
    bundle = run.directory.bundle("app")
    assert bundle is not None
    cluster.objects["/api/v1/configmaps"] = {"metadata": {}, "items": []}
    found = LeftPlanner(run.session, bundle, States(), "", fresh).left(set())
    assert [one.partition(" (")[0] for one in found.unknown] == ["API group y.io", "Secret"]
    # A replan lists again instead of using the snapshot from the start of the run.
    assert ("/api/v1/configmaps" in [path for _, _, path in cluster.requests]) == fresh


def test_prune_warns_when_listing_pvcs_is_denied(run: FakeRun, cluster: FakeCluster) -> None:
    """A ConfigMap rarely owns a PVC, so it is still pruned."""
    cluster.failing["/persistentvolumeclaims"] = 403
    claims = Resource("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims", True, ("list",), ())
    item = left(run, served=[*SERVED, claims])
    (warning,) = item.warnings
    assert item.action == "prune"
    assert warning.startswith("a claim in namespace web would go with it, should it own one: ")
