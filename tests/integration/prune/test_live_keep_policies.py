"""Keep policies of other tools protect a stale object even if they are set only on the live object."""

from __future__ import annotations

from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map

POLICIES = {
    "argocd": ("annotation", "argocd.argoproj.io/sync-options", "Prune=false"),
    "cli-utils": ("annotation", "cli-utils.sigs.k8s.io/on-remove", "keep"),
    "kapp": ("annotation", "kapp.k14s.io/delete-strategy", "orphan"),
    "fleet": ("label", "objectset.rio.cattle.io/prune", "false"),
}


def test_keep_policy_set_on_live_object_before_or_after_planning_prevents_pruning(engine: Engine, kube: Kube) -> None:
    name = "apply-live-keep-policies"

    def protect(prefix: str) -> None:
        for tool, (where, key, value) in POLICIES.items():
            (kube.label if where == "label" else kube.annotate)("configmap", f"{prefix}-{tool}", {key: value}, name)

    def reasons(prefix: str) -> dict[str, str]:
        return {f"ConfigMap {name}/{prefix}-{tool}": "{} {}: {}".format(*policy) for tool, policy in POLICIES.items()}

    protected = [f"{prefix}-{tool}" for prefix in ("before", "after") for tool in POLICIES]
    engine.repository.addon(name, *map(config_map, ["stays", "goes", *protected]))
    engine.sync().synced()
    protect("before")
    engine.repository.addon(name, config_map("stays"))

    preview = engine.preview()[name]
    run = engine.sync(meanwhile=lambda: protect("after"))[name]
    again = engine.sync().synced()[name]

    assert preview.kept == reasons("before")
    assert {preview.actions[title] for title in reasons("after")} == {"prune"}
    assert reasons("before").items() <= run.kept.items()
    assert run.pruned == [f"ConfigMap {name}/goes"]
    assert again.kept == reasons("before") | reasons("after")
    inventory = kube.inventory(name)
    for each in protected:
        assert inventory[f"ConfigMap {name}/{each}"] == "retained"
        assert kube.find("configmap", each, name)
