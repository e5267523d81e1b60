"""Pruning identifies objects correctly when their API group, version or kind changes or disappears."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import deletions, event, uid
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition

NAME = "prune-apis"
GROUP = "prune-apis.example.com"
MIGRATED = (("event", "to-new"), ("event", "to-core"), ("hpa", "scaler"))


def autoscaler(version: str) -> Object:
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "none"}
    return {
        "apiVersion": f"autoscaling/{version}",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "scaler"},
        "spec": {"scaleTargetRef": target, "maxReplicas": 3},
    }


def gadget_crd(*served: str) -> Object:
    crd = custom_resource_definition(GROUP, "Gadget")
    [version] = crd["spec"]["versions"]
    crd["spec"]["versions"] = [
        {**version, "name": name, "served": name in served, "storage": name == "v1"} for name in ("v1", "v1beta1")
    ]
    return crd


@dataclass(frozen=True)
class Change:
    """The sync after the APIs changed, and the earlier UIDs by object name."""

    engine: Engine
    uids: dict[str, str]
    sync: Run


@pytest.fixture(scope="module")
def change(new_engine: Callable[[], Engine], kube: Kube) -> Change:
    engine = new_engine()
    kube.apply(gadget_crd("v1", "v1beta1"))
    wait_until(lambda: kube.serves(f"gadgets.v1beta1.{GROUP}"), "the old version is served")
    engine.repository.addon(
        NAME,
        config_map("stays"),
        *(event("to-new", NAME, core=True), event("to-core", NAME, core=False), autoscaler("v1")),
        {**custom_resource(GROUP, "Gadget", "old", size=1), "apiVersion": f"{GROUP}/v1beta1"},
        *(custom_resource_definition(GROUP, "Widget"), custom_resource(GROUP, "Widget", "gone", size=1)),
    )
    engine.sync().assert_synced()
    uids = {name: uid(kube, kind, name, NAME) for kind, name in MIGRATED}

    kube.apply(gadget_crd("v1"))
    kube.delete("crd", f"widgets.{GROUP}")
    for kind in (f"gadgets.v1beta1.{GROUP}", f"widgets.{GROUP}"):
        wait_until(lambda kind=kind: not kube.serves(kind), f"{kind} is not served")  # type: ignore[misc]
    unknown = [
        {"group": "policy", "version": "v1beta1", "kind": "PodSecurityPolicy", "name": "old"},
        {"group": f"never.{GROUP}", "version": "v1", "kind": "Nothing", "namespace": NAME, "name": "none"},
    ]
    entries = [
        *kube.addon(NAME)["status"]["objects"],
        *({**entry, "uid": "1", "state": "applied"} for entry in unknown),
    ]
    kube.patch("radd", NAME, {"status": {"objects": entries}}, subresource="status")
    migrated = event("to-new", NAME, core=False), event("to-core", NAME, core=True), autoscaler("v2")
    engine.repository.addon(NAME, config_map("stays"), *migrated)
    return Change(engine, uids, engine.sync().assert_synced())


@pytest.mark.case("B39", "trap-26")
def test_object_that_changes_api_group_or_version_is_not_pruned(change: Change, kube: Kube) -> None:
    assert {name: uid(kube, kind, name, NAME) for kind, name in MIGRATED} == change.uids
    entries = [entry for entry in kube.addon(NAME)["status"]["objects"] if entry["kind"] == "Event"]
    groups = sorted((entry["name"], entry.get("group", "")) for entry in entries)
    assert groups == [("to-core", ""), ("to-new", "events.k8s.io")]


@pytest.mark.case("trap-26")
def test_prunes_object_whose_api_version_is_no_longer_served(change: Change, kube: Kube) -> None:
    assert change.sync[NAME].pruned == [f"Gadget {NAME}/old"]
    assert deletions(change.sync) == ["gadgets/old"]
    assert kube.find(f"gadgets.{GROUP}", "old", NAME) is None


@pytest.mark.case("B41", "trap-27")
def test_reports_and_removes_inventory_entries_of_unserved_kinds(change: Change, kube: Kube) -> None:
    titles = [f"Nothing {NAME}/none", "PodSecurityPolicy old", f"Widget {NAME}/gone"]
    released = sorted((str(item.key), item.reason.code) for item in change.sync[NAME].result.released)
    assert released == [(title, Code.KIND_NOT_SERVED) for title in titles]
    assert not kube.inventory(NAME).keys() & {*titles, f"CustomResourceDefinition widgets.{GROUP}"}


@pytest.mark.case("B39", "B41")
def test_second_sync_after_api_changes_has_nothing_to_do(change: Change) -> None:
    assert change.engine.sync().assert_synced().result("status", detail="queue")["reconcile"] == []
