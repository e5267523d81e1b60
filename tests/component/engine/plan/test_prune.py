"""Tests for planning the pruning of objects that were removed from the source."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Blockers, Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.prune import plan_stale_objects
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import build_plan_request
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import ObjectMetadata, Snapshot
from tests.component.engine.fake_cluster import FakeCluster
from tests.support.fake_run import FACTS, FakeRun, make_config_map, make_inventory, make_item, make_key

pytestmark = pytest.mark.usefixtures("cluster")

SERVED = [ApiResource("", "v1", "ConfigMap", "configmaps", True, ("get",), ())]
THINGS = ApiResource("x.io", "v1", "Thing", "things", True, ("get",), ())
PVCS = ApiResource("", "v1", "PersistentVolumeClaim", "persistentvolumeclaims", True, ("list",), ())
CRD: dict[str, Any] = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "things.x.io"},
    "spec": {"group": "x.io", "names": {"kind": "Thing"}, "scope": "Namespaced",
             "versions": [{"name": "v1", "served": True}]},
}  # fmt: skip
STALE = ObjectMetadata(make_key("stale"), FACTS.uid, "7", labels={OWNER_LABEL: "app"})


def run_pass(run: FakeRun, *items: PlanItem, is_replan: bool = False, **bundle_fields: Any) -> Plan:
    addon = run.addon("app")
    assert addon.bundle
    request = build_plan_request(addon, replace(addon.bundle, **bundle_fields), is_replan=is_replan)
    return plan_stale_objects(Plan("app", "digest", "1", items), request)


def add_addon(
    run: FakeRun, live: ObjectMetadata = STALE, served: list[ApiResource] = SERVED, **definition: Any
) -> FakeRun:
    """Add an add-on with one object that is in the inventory but not in the bundle."""
    run.add("operator", objects=[CRD])
    status = {"objects": make_inventory(current="applied", stale="applied")}
    definition = {"prune": True, "dependsOn": ["operator"], **definition}
    run.add("app", objects=[make_config_map("current")], status=status, **definition)
    run.directory.write_json("snapshot.json", Snapshot({live.key: live}, {("", "ConfigMap")}).to_json())
    return run.set_discovery(*served)


def plan_stale_item(run: FakeRun, *items: PlanItem, **bundle_fields: Any) -> PlanItem:
    plan = run_pass(run, *items, **bundle_fields)
    (item,) = plan.items[len(items) :]
    assert (item.key, plan.missing_objects, plan.released) == (STALE.key, [], [])
    return item


def test_prunes_object_removed_from_source(run: FakeRun) -> None:
    item = plan_stale_item(add_addon(run))
    assert (item.action, item.verdict, item.reason) == ("prune", "verified", None)
    assert item.propagation_policy == "Background"


@pytest.mark.parametrize(
    ("live", "definition", "code", "state"),
    [
        (STALE, {"prune": False}, Code.PRUNE_DISABLED, "stale"),
        (STALE, {"maxDelete": 0}, Code.MAX_DELETE_EXCEEDED, "stale"),
        (replace(STALE, uid="recreated"), {}, Code.UID_CHANGED, "stale"),
        (replace(STALE, annotations={"rendimiento.ai/keep": "true"}), {}, Code.KEEP_POLICY, "retained"),
    ],
)
def test_keeps_guarded_object(
    run: FakeRun, live: ObjectMetadata, definition: dict[str, Any], code: Code, state: str
) -> None:
    item = plan_stale_item(add_addon(run, live, **definition))
    assert (item.action, item.code, item.kept_state, item.propagation_policy) == ("keep", code, state, "")


def test_empty_render_prunes_nothing(run: FakeRun) -> None:
    plan = run_pass(add_addon(run), objects=[])
    assert plan.changes == []
    assert {item.key: item.code for item in plan.items}[STALE.key] is Code.EMPTY_RENDER


def test_skipped_object_defers_pruning(run: FakeRun) -> None:
    skipped = make_item("current", "blocked", blockers=Blockers(immutable_fields=["data"]))
    item = plan_stale_item(add_addon(run), skipped)
    assert (item.action, item.code) == ("keep", Code.PRUNE_DEFERRED)


def test_terminating_object_does_not_count_toward_max_delete(run: FakeRun) -> None:
    item = plan_stale_item(add_addon(run, replace(STALE, deletion_timestamp="now"), maxDelete=0))
    assert (item.action, item.code) == ("prune", Code.ALREADY_DELETING)


def test_releases_object_of_another_addon(run: FakeRun) -> None:
    plan = run_pass(add_addon(run, replace(STALE, labels={OWNER_LABEL: "other"})))
    assert (plan.items, plan.missing_objects) == ([], [STALE.key])
    assert [(entry.key, entry.reason.code) for entry in plan.released] == [(STALE.key, Code.OWNER_CHANGED)]


@pytest.mark.parametrize("prune", [True, False])
def test_keeps_object_missing_from_incomplete_render(run: FakeRun, prune: bool) -> None:
    item = plan_stale_item(add_addon(run, prune=prune), used_cluster=True, incomplete_reason="lookup was denied")
    assert (item.action, item.verdict, item.kept_state) == ("keep", "verified", "stale")
    assert item.code is Code.RENDER_INCOMPLETE
    assert "lookup was denied" in item.message


@pytest.mark.parametrize(
    ("used_cluster", "served", "action"),
    [(True, SERVED, "keep"), (True, [*SERVED, THINGS], "prune"), (False, SERVED, "prune")],
)
def test_keeps_object_while_lookup_chart_waits_for_dependency_crd(
    run: FakeRun, used_cluster: bool, served: list[ApiResource], action: str
) -> None:
    """The dependency installs the CRD in this run, and the chart is then rendered again."""
    item = plan_stale_item(add_addon(run, served=served), used_cluster=used_cluster)
    assert (item.action, "Thing" in item.message) == (action, action == "keep")


@pytest.mark.parametrize("is_replan", [False, True])
def test_reports_unlistable_kinds_after_addon_resource_is_lost(
    run: FakeRun, cluster: FakeCluster, is_replan: bool
) -> None:
    cluster.forbidden.add("secrets")
    verbs = ("get", "list", "patch")
    run.add("app", objects=[make_config_map("current")])
    run.set_discovery(
        ApiResource("", "v1", "Secret", "secrets", True, verbs, ()),
        ApiResource("", "v1", "ConfigMap", "configmaps", True, verbs, ()),
        # Objects of this kind cannot be applied.
        ApiResource("", "v1", "Binding", "bindings", True, ("list",), ()),
        stale=["y.io/v1"],
    )
    snapshot = Snapshot({STALE.key: STALE}, {("", "ConfigMap")}, {"/Old": "error from another add-on's list"})
    run.directory.write_json("snapshot.json", snapshot.to_json())
    cluster.objects["/api/v1/configmaps"] = {"metadata": {}, "items": []}
    plan = run_pass(run, is_replan=is_replan)
    assert [kind.partition(" (")[0] for kind in plan.unlisted_kinds] == ["API group y.io", "Secret"]
    # A replan lists again instead of using the snapshot from the start of the run.
    assert ("/api/v1/configmaps" in [path for _, _, path in cluster.requests]) == is_replan


def test_prune_warns_when_listing_pvcs_is_denied(run: FakeRun, cluster: FakeCluster) -> None:
    """A ConfigMap rarely owns a PVC, so it is still pruned."""
    cluster.failing["/persistentvolumeclaims"] = 403
    item = plan_stale_item(add_addon(run, served=[*SERVED, PVCS]))
    (warning,) = item.warnings
    assert item.action == "prune"
    assert "PVC in namespace web" in warning


def test_keeps_owner_of_pvc(run: FakeRun, cluster: FakeCluster) -> None:
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": "stale", "uid": STALE.uid}
    pvc = {"metadata": {"name": "data", "namespace": "web", "ownerReferences": [owner]}}
    cluster.objects["/api/v1/namespaces/web/persistentvolumeclaims"] = {"metadata": {}, "items": [pvc]}
    item = plan_stale_item(add_addon(run, served=[*SERVED, PVCS]))
    assert (item.action, item.code, item.kept_state) == ("keep", Code.CASCADES_TO_PROTECTED, "retained")
