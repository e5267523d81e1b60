"""Objects removed from the source are pruned if the add-on can prove that it still owns them."""

from __future__ import annotations

import pytest

from tests.integration.prune.deletion import LABEL, deletions, is_intact, owner_reference
from tests.support.engine import Engine, stop_after_apply
from tests.support.identities import RBAC, account, grant, rule
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, job, namespace, secret, service

STAYS = config_map("stays")


@pytest.mark.case("B42", "B45")
def test_previews_and_prunes_objects_removed_from_source(engine: Engine, kube: Kube) -> None:
    name, other = "prune-basic", "prune-basic-other"
    kube.create(namespace(other), config_map("goes", "default", labels={LABEL: name}))
    role = {"apiVersion": f"{RBAC}/v1", "kind": "ClusterRole", "metadata": {"name": "prune:reader"}, "rules": []}
    engine.repository.addon(name, STAYS, config_map("goes", other), deployment("goes"), job("goes"), role)
    engine.sync().synced()
    engine.repository.addon(name, STAYS)
    cascades = {
        "ClusterRole prune:reader": "Background",
        f"ConfigMap {other}/goes": "Background",
        f"Deployment {name}/goes": "Foreground",
        f"Job {name}/goes": "Foreground",
    }

    preview = engine.preview()

    assert {str(item.key): item.cascade for item in preview[name].plan.with_action("prune")} == cascades
    for title in cascades:
        assert f"+++ after: {title} (prune, verified)" in preview.output
    assert not preview.requests.writes

    run = engine.sync().synced()

    assert run[name].pruned == list(cascades)
    assert run.counts(name) == preview.counts(name) == {"unchanged": 2, "pruned": 4}
    assert sorted(deletions(run)) == ["clusterroles/prune:reader", "configmaps/goes", "deployments/goes", "jobs/goes"]
    for kind in ("pods", "replicasets", "jobs", "deployments"):
        assert kube.list(kind, namespace=name) == []
    assert kube.find("configmap", "goes", other) is None
    assert kube.find("clusterrole", "prune:reader") is None
    assert is_intact(kube, "namespace", other)
    assert is_intact(kube, "configmap", "goes", "default"), "it has the label, but it is not in the inventory"
    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays"}


def test_remembers_stale_object_until_pruning_is_enabled(engine: Engine, kube: Kube) -> None:
    name = "prune-disabled"
    engine.repository.addon(name, STAYS, config_map("old"), prune=False)
    engine.sync().synced()
    engine.repository.addon(name, STAYS, prune=False)

    disabled = engine.sync().synced()

    assert disabled.counts(name) == {"unchanged": 2, "kept": 1}
    assert disabled.addons[name]["kept_objects"] == [f"ConfigMap {name}/old: left the source; prune is off"]
    assert is_intact(kube, "configmap", "old", name)

    engine.repository.define(name, prune=True)

    assert engine.sync().synced().counts(name) == {"unchanged": 2, "pruned": 1}
    assert kube.find("configmap", "old", name) is None


def test_does_not_prune_unlabeled_or_recreated_objects(engine: Engine, kube: Kube) -> None:
    name = "prune-proof"
    engine.repository.addon(name, STAYS, *map(config_map, ("unlabeled", "recreated", "restored", "gone")))
    engine.sync().synced()
    kube.label("configmap", "unlabeled", {LABEL: None}, name)
    for each in ("recreated", "restored", "gone"):
        kube.delete("configmap", each, name)
    kube.create(config_map("recreated", name), config_map("restored", name, labels={LABEL: name}))
    engine.repository.addon(name, STAYS)

    run = engine.sync().synced()

    assert (run[name].pruned, deletions(run)) == ([], [])
    assert sorted(run[name].outcome.notes) == [
        f"ConfigMap {name}/recreated: was made again by somebody else",
        f"ConfigMap {name}/unlabeled: is no longer labelled as this add-on's",
    ]
    assert run[name].kept == {f"ConfigMap {name}/restored": "was deleted and made again by somebody else"}
    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays", f"ConfigMap {name}/restored"}


def test_keeps_object_with_controller_owner_reference(engine: Engine, kube: Kube) -> None:
    name = "prune-controlled"
    engine.repository.addon(name, STAYS, config_map("controlled"), config_map("owned"))
    engine.sync().synced()
    owner = kube.get("configmap", "stays", name)
    for each, controller in (("controlled", True), ("owned", False)):
        references = [owner_reference(owner, controller=controller)]
        kube.patch("configmap", each, {"metadata": {"ownerReferences": references}}, name)
    engine.repository.addon(name, STAYS)

    run = engine.sync().synced()

    assert run[name].kept == {f"ConfigMap {name}/controlled": "belongs to ConfigMap stays, which controls it"}
    assert run[name].pruned == [f"ConfigMap {name}/owned"]
    assert is_intact(kube, "configmap", "controlled", name)


@pytest.mark.case("B45")
def test_object_denied_by_rbac_never_enters_inventory(engine: Engine, kube: Kube) -> None:
    name = "prune-denied"
    user = account("default", name)
    kube.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})
    grant(
        kube, name, user, [rule("*", "*", "get list watch"), rule("", "configmaps namespaces", "create patch delete")]
    )
    engine.repository.addon(name, STAYS, secret("denied", data={"key": "swordfish-of-a-denied-secret"}))

    denied = engine.sync(impersonate=user)

    assert denied.phases == {name: "Error"}
    assert "secrets" in denied[name].failure.lower()
    assert f"Secret {name}/denied" not in kube.inventory(name)

    engine.repository.addon(name, STAYS)
    engine.sync(impersonate=user).synced()

    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays"}


@pytest.mark.case("B45")
def test_prunes_object_created_by_killed_run(engine: Engine, kube: Kube) -> None:
    name = "prune-killed"
    engine.repository.addon(name, STAYS, config_map("goes"))
    engine.sync(on_step=stop_after_apply)
    assert kube.inventory(name)[f"ConfigMap {name}/goes"] == "pending"
    engine.repository.addon(name, STAYS)

    run = engine.sync().synced()

    assert run[name].pruned == [f"ConfigMap {name}/goes"]
    assert kube.find("configmap", "goes", name) is None


@pytest.mark.case("B45")
@pytest.mark.parametrize("then", ["removed", pytest.param("synced", marks=pytest.mark.long)])
def test_prunes_object_recreated_by_killed_run(engine: Engine, kube: Kube, then: str) -> None:
    name = f"prune-recreated-{then}"
    engine.repository.addon(name, STAYS, config_map("goes"))
    engine.sync().synced()
    kube.delete("configmap", "goes", name)
    engine.sync(on_step=stop_after_apply)
    if then == "synced":
        engine.sync().synced()
    engine.repository.addon(name, STAYS)

    run = engine.sync()[name]

    assert (run.pruned, run.kept) == ([f"ConfigMap {name}/goes"], {})


def app_using(settings: str, outcome: str = "") -> list[Object]:
    """Return a ConfigMap and a Deployment whose pods cannot start without it."""
    app = deployment("app", outcome=outcome)
    app["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"configMapRef": {"name": settings}}]
    return [config_map(settings), app]


def test_failed_rollout_prunes_everything_except_objects_that_old_pods_need(engine: Engine, kube: Kube) -> None:
    name = "prune-unready"
    engine.repository.addon(name, *app_using("old"), service("goes"), wait=60)
    engine.sync().synced()
    engine.repository.addon(name, *app_using("new", "unready"), wait=1)

    first = engine.sync()
    assert is_intact(kube, "service", "goes", name), "the first run waits for readiness before it prunes"
    second = engine.sync()

    for run in (first, second):
        assert run.phases == {name: "Error"}
        assert f"not ready after 1 s: Deployment {name}/app" in run.why(name)
    assert kube.find("service", "goes", name) is None
    assert is_intact(kube, "configmap", "old", name)
    reason = "pods of the version before may need it, and the new one is not ready"
    assert second[name].kept == {f"ConfigMap {name}/old": reason}
    assert second.result("prune", name)["kept"] == [{"object": f"ConfigMap {name}/old", "reason": reason}]

    engine.repository.addon(name, *app_using("new"), wait=60)
    engine.sync().synced()

    assert kube.find("configmap", "old", name) is None
