"""Keep policies of other tools protect a stale object even if they are set only on the live object."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.support.engine import AddonRun, Engine
from tests.support.kube import Kube
from tests.support.objects import config_map

POLICIES = {
    "argocd": ("annotation", "argocd.argoproj.io/sync-options", "Prune=false"),
    "cli-utils": ("annotation", "cli-utils.sigs.k8s.io/on-remove", "keep"),
    "kapp": ("annotation", "kapp.k14s.io/delete-strategy", "orphan"),
    "fleet": ("label", "objectset.rio.cattle.io/prune", "false"),
}


def kept_reasons(run: AddonRun) -> dict[str, Reason]:
    return {str(item.key): item.reason for item in run.result.kept}


def test_keep_policy_set_on_live_object_before_or_after_planning_prevents_pruning(engine: Engine, kube: Kube) -> None:
    name = "apply-live-keep-policies"

    def protect(prefix: str) -> None:
        for tool, (field, key, value) in POLICIES.items():
            (kube.label if field == "label" else kube.annotate)("configmap", f"{prefix}-{tool}", {key: value}, name)

    def reasons(prefix: str) -> dict[str, Reason]:
        return {
            f"ConfigMap {name}/{prefix}-{tool}": Reason(Code.KEEP_POLICY, policy=f"{field} {key}: {value}")
            for tool, (field, key, value) in POLICIES.items()
        }

    protected = [f"{prefix}-{tool}" for prefix in ("before", "after") for tool in POLICIES]
    engine.repository.addon(name, *map(config_map, ["stays", "goes", *protected]))
    engine.sync().assert_synced()
    protect("before")
    engine.repository.addon(name, config_map("stays"))

    preview = engine.preview()[name]
    run = engine.sync(after_planning=lambda: protect("after"))[name]
    again = engine.sync().assert_synced()[name]

    assert kept_reasons(preview) == reasons("before")
    assert {preview.actions[title] for title in reasons("after")} == {"prune"}
    assert reasons("before").items() <= kept_reasons(run).items()
    assert run.pruned == [f"ConfigMap {name}/goes"]
    assert kept_reasons(again) == reasons("before") | reasons("after")
    inventory = kube.inventory(name)
    for object_name in protected:
        assert inventory[f"ConfigMap {name}/{object_name}"] == "retained"
        assert kube.find("configmap", object_name, name)
