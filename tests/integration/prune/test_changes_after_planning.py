"""An object is checked again right before it is deleted, because the plan may be out of date."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import LABEL, deletions, is_intact
from tests.support.engine import AbortSync, Engine
from tests.support.kube import Kube
from tests.support.objects import config_map
from tests.support.summary import Step


def test_does_not_prune_objects_unlabeled_recreated_or_protected_after_planning(engine: Engine, kube: Kube) -> None:
    name, changed = "prune-late-changes", ("unlabeled", "recreated", "protected")
    engine.repository.addon(name, *map(config_map, ("stays", "goes", *changed)))
    engine.sync().assert_synced()
    engine.repository.addon(name, config_map("stays"))

    def change_objects(step: Step) -> None:
        if step.module == "prune":
            kube.label("configmap", "unlabeled", {LABEL: None}, name)
            kube.delete("configmap", "recreated", name)
            kube.create(config_map("recreated", name, labels={LABEL: name}))
            kube.annotate("configmap", "protected", {"helm.sh/resource-policy": "keep"}, name)

    run = engine.sync(on_step=change_objects).assert_failed()

    assert run.reason(name) == Code.PRUNE_FAILED
    assert run[name].pruned == [f"ConfigMap {name}/goes"]
    assert all(is_intact(kube, "configmap", object_name, name) for object_name in changed)


def test_does_not_prune_labeled_object_that_a_killed_run_never_applied(engine: Engine, kube: Kube) -> None:
    name = "prune-never-applied"
    engine.repository.addon(name, config_map("stays"), config_map("planned"))

    def stop_before_apply(step: Step) -> None:
        if step == Step("apply", name, "all"):
            raise AbortSync

    engine.sync(on_step=stop_before_apply)
    assert kube.inventory(name)[f"ConfigMap {name}/planned"] == "pending"
    kube.create(config_map("planned", name, labels={LABEL: name}))
    engine.repository.addon(name, config_map("stays"))

    run = engine.sync().assert_synced()

    assert (run[name].kept, deletions(run)) == ({f"ConfigMap {name}/planned": Code.NEVER_APPLIED}, [])
