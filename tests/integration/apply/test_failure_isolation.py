"""A failed add-on affects only itself and the add-ons that depend on it."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, custom_resource, deployment


def test_failed_addon_skips_only_its_dependents_until_it_is_fixed(engine: Engine, kube: Kube) -> None:
    broken, child, grandchild, other = (f"apply-{role}" for role in ("broken", "child", "grandchild", "unrelated"))
    engine.repository.addon(broken, {**deployment("bad"), "spec": {"replicas": 1}}, config_map("fine"))
    engine.repository.addon(child, config_map("waits"), dependsOn=[broken])
    engine.repository.addon(grandchild, config_map("waits"), dependsOn=[child])
    engine.repository.addon(other, config_map("fine"))

    run = engine.sync().assert_failed().assert_synced(other)

    assert run.phases[broken] == kube.phase(broken) == "Error"
    for text in (run.message(broken), kube.addon(broken)["status"]["message"]):
        assert f"Deployment {broken}/bad" in text
        assert "spec.selector" in text
    assert (run.reason(child), run.reason(grandchild)) == (Code.DEPENDENCY_FAILED, Code.DEPENDENCY_SKIPPED)
    assert broken in run.message(child)
    assert child in run.message(grandchild)
    assert kube.find("namespace", child) is kube.find("namespace", grandchild) is None
    assert run.error == f"1 add-on failed: {broken}"

    engine.repository.addon(broken, deployment("bad", replicas=0), config_map("fine"))
    engine.sync().assert_succeeded().assert_synced()


def test_unserved_kind_fails_the_addon_and_suggests_depends_on(engine: Engine) -> None:
    name = "apply-unserved-kind"
    engine.repository.addon(name, custom_resource("missing.test", "Widget", "one", size=1), config_map("fine"))

    run = engine.sync()

    assert run.phases == {name: "Error"}
    # The scope of an unknown kind is unknown too, so the message names no namespace.
    assert run[name].codes["Widget one"] == Code.CRD_NOT_INSTALLED
    assert run.message(name).startswith("Widget one: ")
    assert "missing.test/v1" in run.message(name)
    assert "dependsOn" in run.message(name)

    engine.repository.addon(name, config_map("fine"))
    engine.sync().assert_synced()


def test_invalid_object_stops_the_addon_before_its_first_write(engine: Engine, kube: Kube) -> None:
    name = "apply-invalid-object"
    engine.repository.addon(name, config_map("old"))
    engine.sync().assert_synced()

    invalid = {**deployment("bad"), "spec": {"replicas": "three"}}
    engine.repository.addon(name, config_map("old", data={"key": "changed"}), config_map("new"), invalid)
    run = engine.sync().assert_failed()

    assert run.phases == {name: "Error"}
    assert run.reason(name) == Code.PREFLIGHT_FAILED
    assert f"Deployment {name}/bad" in run.message(name)
    assert "spec.replicas" in run.message(name)
    assert not run.requests.writes.on_objects
    assert kube.get("configmap", "old", name)["data"] == {"key": "value"}
