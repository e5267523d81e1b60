"""A failed add-on affects only itself and the add-ons that depend on it."""

from __future__ import annotations

from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map, custom, deployment


def test_failed_addon_skips_only_its_dependents_until_it_is_fixed(engine: Engine, kube: Kube) -> None:
    broken, child, grandchild, other = (f"apply-{each}" for each in ("broken", "child", "grandchild", "unrelated"))
    engine.repository.addon(broken, {**deployment("bad"), "spec": {"replicas": 1}}, config_map("fine"))
    engine.repository.addon(child, config_map("waits"), dependsOn=[broken])
    engine.repository.addon(grandchild, config_map("waits"), dependsOn=[child])
    engine.repository.addon(other, config_map("fine"))

    run = engine.sync().failed().synced(other)

    assert run.phases[broken] == kube.phase(broken) == "Error"
    for text in (run.why(broken), kube.addon(broken)["status"]["message"]):
        assert f"Deployment {broken}/bad" in text
        assert "spec.selector" in text
    assert f"skipped: depends on {broken}, which failed" in run.why(child)
    assert f"skipped: depends on {child}, which was skipped" in run.why(grandchild)
    assert kube.find("namespace", child) is kube.find("namespace", grandchild) is None
    assert f"{broken} is Error" in run.error
    assert other not in run.error

    engine.repository.addon(broken, deployment("bad", replicas=0), config_map("fine"))
    engine.sync().succeeded().synced()


def test_unserved_kind_fails_the_addon_and_suggests_depends_on(engine: Engine) -> None:
    name = "apply-unserved-kind"
    engine.repository.addon(name, custom("missing.test", "Widget", "one", size=1), config_map("fine"))

    run = engine.sync()

    assert run.phases == {name: "Error"}
    # The scope of an unknown kind is unknown too, so the message names no namespace.
    assert "Widget one: Widget of missing.test/v1 is not served" in run.why(name)
    assert "dependsOn" in run.why(name)

    engine.repository.addon(name, config_map("fine"))
    engine.sync().synced()


def test_invalid_object_stops_the_addon_before_its_first_write(engine: Engine, kube: Kube) -> None:
    name = "apply-invalid-object"
    engine.repository.addon(name, config_map("old"))
    engine.sync().synced()

    invalid = {**deployment("bad"), "spec": {"replicas": "three"}}
    engine.repository.addon(name, config_map("old", data={"key": "changed"}), config_map("new"), invalid)
    run = engine.sync().failed()

    assert run.phases == {name: "Error"}
    assert f"Deployment {name}/bad" in run.why(name)
    assert "spec.replicas" in run.why(name)
    assert not run.requests.writes.on_objects
    assert kube.get("configmap", "old", name)["data"] == {"key": "value"}
