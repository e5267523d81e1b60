"""A sync waits for a desired object that is being deleted, and then recreates it."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import FINALIZER, add_finalizer, remove_finalizers, uid, with_timeouts
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, conditions, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment, namespace


def versioned(name: str, version: str) -> Object:
    return config_map(name, data={"version": version})


def sync_and_remove_finalizers(engine: Engine, kube: Kube, kind: str, name: str, object_namespace: str) -> Run:
    """Sync, and remove an object's finalizers as soon as the run waits for a deletion."""
    held = [(kind, name, object_namespace)]

    def on_progress(line: str) -> None:
        if "waiting for deletion" in line and held:
            remove_finalizers(kube, *held.pop())

    return with_timeouts(engine, progress=0, recreate_deletion=60).sync(on_progress=on_progress)


def test_recreates_terminating_object_once_it_is_gone(engine: Engine, kube: Kube) -> None:
    name = "prune-terminating"
    engine.repository.addon(name, versioned("held", "1"))
    engine.sync().assert_synced()
    before = uid(kube, "configmap", "held", name)
    add_finalizer(kube, "configmap", "held", name)
    kube.delete("configmap", "held", name, wait=False)
    engine.repository.addon(name, versioned("held", "2"))

    item = engine.preview()[name].item(f"ConfigMap {name}/held")
    sync_and_remove_finalizers(engine, kube, "configmap", "held", name).assert_synced()

    assert (item.action, item.verdict) == ("create", "simulated")
    assert item.code == Code.OBJECT_TERMINATING
    assert FINALIZER in item.message
    assert uid(kube, "configmap", "held", name) != before
    assert kube.get("configmap", "held", name)["data"] == {"version": "2"}
    assert set(engine.preview()[name].actions.values()) == {"unchanged"}


def replaceable(version: str) -> Object:
    """Return a Deployment whose immutable selector contains the version."""
    workload = deployment("replaced", replicas=0)
    workload["metadata"]["annotations"] = {"rendimiento.ai/replace": "true"}
    workload["spec"]["selector"]["matchLabels"]["version"] = version
    workload["spec"]["template"]["metadata"]["labels"]["version"] = version
    return workload


@pytest.mark.long
def test_next_run_completes_recreation_and_replacement_blocked_by_finalizers(engine: Engine, kube: Kube) -> None:
    name = "prune-finalizers"
    replaced, held = f"Deployment {name}/replaced", [("configmap", "held"), ("deployment", "replaced")]
    engine.repository.addon(name, config_map("held"), versioned("free", "1"), replaceable("1"), wait=0)
    engine.sync().assert_synced()
    before = uid(kube, "configmap", "held", name)
    for kind, object_name in held:
        add_finalizer(kube, kind, object_name, name)
    kube.delete("configmap", "held", name, wait=False)
    engine.repository.addon(name, config_map("held"), versioned("free", "2"), replaceable("2"), wait=0)

    blocked = with_timeouts(engine, recreate_deletion=1).sync()

    assert blocked.phases == {name: "Error"}
    assert blocked.reason(name) == Code.APPLY_FAILED
    assert (
        f"{name}/held: the old object is still being deleted after 1s (finalizers: {FINALIZER})" in blocked[name].error
    )
    assert blocked[name].actions[replaced] == "replace"
    assert replaced in blocked[name].error
    assert kube.get("configmap", "free", name)["data"] == {"version": "2"}

    for kind, object_name in held:
        remove_finalizers(kube, kind, object_name, name)
    resumed = engine.sync().assert_synced()

    assert resumed[name].actions[replaced] == "create"
    assert kube.get("deployment", "replaced", name)["spec"]["selector"]["matchLabels"]["version"] == "2"
    assert uid(kube, "configmap", "held", name) != before


@pytest.mark.long
def test_recreates_terminating_crd_with_its_custom_resources(engine: Engine, kube: Kube) -> None:
    name, group = "prune-terminating-crd", "prune-terminating.example.com"
    crd = f"widgets.{group}"
    engine.repository.addon(
        name, custom_resource_definition(group, "Widget"), custom_resource(group, "Widget", "held", size=1)
    )
    engine.sync().assert_synced()
    before = uid(kube, "crd", crd)
    add_finalizer(kube, crd, "held", name)
    kube.delete("crd", crd, wait=False)
    engine.repository.addon(
        name, custom_resource_definition(group, "Widget"), custom_resource(group, "Widget", "held", size=2)
    )

    actions = engine.preview()[name].actions
    sync_and_remove_finalizers(engine, kube, crd, "held", name).assert_synced()

    assert (actions[f"CustomResourceDefinition {crd}"], actions[f"Widget {name}/held"]) == ("create", "create")
    assert uid(kube, "crd", crd) != before
    assert kube.get(crd, "held", name)["spec"] == {"size": 2}
    assert set(engine.preview()[name].actions.values()) == {"unchanged"}


def delete_namespace_blocked_by_finalizer(kube: Kube, name: str) -> None:
    """Delete a namespace, and wait until it reports that the finalizer of the ConfigMap `held` blocks it."""
    add_finalizer(kube, "configmap", "held", name)
    kube.delete("namespace", name, wait=False)
    wait_until(
        lambda: conditions(kube.get("namespace", name)).get("NamespaceFinalizersRemaining") == "True",
        "the namespace reports the finalizer",
    )


@pytest.mark.long
def test_recreates_terminating_namespace_with_its_objects(engine: Engine, kube: Kube) -> None:
    name = "prune-terminating-namespace"
    engine.repository.addon(name, versioned("held", "1"), config_map("other"))
    engine.sync().assert_synced()
    before = uid(kube, "namespace", name)
    delete_namespace_blocked_by_finalizer(kube, name)
    engine.repository.addon(name, versioned("held", "2"), config_map("other"))

    preview = engine.preview()[name]
    sync_and_remove_finalizers(engine, kube, "configmap", "held", name).assert_synced()

    assert {(item.action, item.verdict) for item in preview.plan.items} == {("create", "simulated")}
    assert "Some content in the namespace has finalizers remaining" in preview.item(f"Namespace {name}").message
    assert uid(kube, "namespace", name) != before
    assert kube.get("configmap", "held", name)["data"] == {"version": "2"}
    assert set(engine.preview()[name].actions.values()) == {"unchanged"}


@pytest.mark.long
def test_terminating_namespace_that_the_addon_does_not_create_blocks_it(engine: Engine, kube: Kube) -> None:
    name = "prune-terminating-foreign"
    kube.create(namespace(name), config_map("held", name))
    delete_namespace_blocked_by_finalizer(kube, name)
    engine.repository.addon(name, config_map("new"), createNamespace=None)

    item = engine.preview()[name].item(f"ConfigMap {name}/new")

    assert (item.action, item.verdict) == ("blocked", "unknown")
    assert item.code == Code.NAMESPACE_TERMINATING
    assert f"namespace {name}" in item.message
    assert "has finalizers remaining" in item.message
    assert engine.sync().phases == {name: "Error"}

    remove_finalizers(kube, "configmap", "held", name)
    wait_until(lambda: kube.find("namespace", name) is None, "the namespace is gone")
    kube.create(namespace(name))

    engine.sync().assert_synced()
