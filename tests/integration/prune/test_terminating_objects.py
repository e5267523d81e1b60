"""A sync waits for a desired object that is being deleted, and then recreates it."""

from __future__ import annotations

import pytest

from tests.integration.prune.deletion import FINALIZER, add_finalizer, remove_finalizers, uid, with_timeouts
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object, conditions, wait_until
from tests.support.objects import config_map, custom, custom_kind, deployment, namespace


def versioned(name: str, version: str) -> Object:
    return config_map(name, data={"version": version})


def sync_and_release(engine: Engine, kube: Kube, kind: str, name: str, place: str) -> Run:
    """Sync, and remove an object's finalizers as soon as the run waits for a deletion."""
    held = [(kind, name, place)]

    def release(line: str) -> None:
        if "waiting until it is gone" in line and held:
            remove_finalizers(kube, *held.pop())

    return with_timeouts(engine, progress=0, recreate_deletion=60).sync(on_progress=release)


def test_recreates_terminating_object_once_it_is_gone(engine: Engine, kube: Kube) -> None:
    name = "prune-terminating"
    engine.repository.addon(name, versioned("held", "1"))
    engine.sync().synced()
    before = uid(kube, "configmap", "held", name)
    add_finalizer(kube, "configmap", "held", name)
    kube.delete("configmap", "held", name, wait=False)
    engine.repository.addon(name, versioned("held", "2"))

    item = engine.preview()[name].item(f"ConfigMap {name}/held")
    sync_and_release(engine, kube, "configmap", "held", name).synced()

    assert (item.action, item.verdict) == ("create", "simulated")
    assert item.reason == f"is being deleted (finalizers: {FINALIZER}): made anew when it is gone"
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
    engine.sync().synced()
    before = uid(kube, "configmap", "held", name)
    for kind, each in held:
        add_finalizer(kube, kind, each, name)
    kube.delete("configmap", "held", name, wait=False)
    engine.repository.addon(name, config_map("held"), versioned("free", "2"), replaceable("2"), wait=0)

    blocked = with_timeouts(engine, recreate_deletion=1).sync()

    assert blocked.phases == {name: "Error"}
    assert f"{name}/held: is being deleted and not gone after 1 s (finalizers: {FINALIZER})" in blocked[name].failure
    assert blocked[name].actions[replaced] == "replace"
    assert replaced in blocked[name].failure
    assert kube.get("configmap", "free", name)["data"] == {"version": "2"}

    for kind, each in held:
        remove_finalizers(kube, kind, each, name)
    resumed = engine.sync().synced()

    assert resumed[name].actions[replaced] == "create"
    assert kube.get("deployment", "replaced", name)["spec"]["selector"]["matchLabels"]["version"] == "2"
    assert uid(kube, "configmap", "held", name) != before


@pytest.mark.long
def test_recreates_terminating_crd_with_its_custom_resources(engine: Engine, kube: Kube) -> None:
    name, group = "prune-terminating-crd", "prune-terminating.example.com"
    crd = f"widgets.{group}"
    engine.repository.addon(name, custom_kind(group, "Widget"), custom(group, "Widget", "held", size=1))
    engine.sync().synced()
    before = uid(kube, "crd", crd)
    add_finalizer(kube, crd, "held", name)
    kube.delete("crd", crd, wait=False)
    engine.repository.addon(name, custom_kind(group, "Widget"), custom(group, "Widget", "held", size=2))

    actions = engine.preview()[name].actions
    sync_and_release(engine, kube, crd, "held", name).synced()

    assert (actions[f"CustomResourceDefinition {crd}"], actions[f"Widget {name}/held"]) == ("create", "create")
    assert uid(kube, "crd", crd) != before
    assert kube.get(crd, "held", name)["spec"] == {"size": 2}
    assert set(engine.preview()[name].actions.values()) == {"unchanged"}


def delete_namespace_with_held_object(kube: Kube, name: str) -> None:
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
    engine.sync().synced()
    before = uid(kube, "namespace", name)
    delete_namespace_with_held_object(kube, name)
    engine.repository.addon(name, versioned("held", "2"), config_map("other"))

    preview = engine.preview()[name]
    sync_and_release(engine, kube, "configmap", "held", name).synced()

    assert {(item.action, item.verdict) for item in preview.plan.items} == {("create", "simulated")}
    assert "Some content in the namespace has finalizers remaining" in preview.item(f"Namespace {name}").reason
    assert uid(kube, "namespace", name) != before
    assert kube.get("configmap", "held", name)["data"] == {"version": "2"}
    assert set(engine.preview()[name].actions.values()) == {"unchanged"}


@pytest.mark.long
def test_terminating_namespace_that_the_addon_does_not_create_blocks_it(engine: Engine, kube: Kube) -> None:
    name = "prune-terminating-foreign"
    kube.create(namespace(name), config_map("held", name))
    delete_namespace_with_held_object(kube, name)
    engine.repository.addon(name, config_map("new"), createNamespace=None)

    item = engine.preview()[name].item(f"ConfigMap {name}/new")

    assert (item.action, item.verdict) == ("blocked", "unknown")
    assert item.reason.startswith(f"namespace {name} is being deleted (")
    assert "has finalizers remaining" in item.reason
    assert "Nothing here makes it anew" in item.reason
    assert engine.sync().phases == {name: "Error"}

    remove_finalizers(kube, "configmap", "held", name)
    wait_until(lambda: kube.find("namespace", name) is None, "the namespace is gone")
    kube.create(namespace(name))

    engine.sync().synced()
