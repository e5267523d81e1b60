"""Objects removed from the source are pruned if the add-on can prove that it still owns them."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import LABEL, deletions, is_intact, owner_reference
from tests.support.engine import Engine, stop_after_apply
from tests.support.identities import RBAC_GROUP, grant, rule, service_account_user
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, job, namespace, secret, service

STAYS = config_map("stays")


def kept_entry(title: str, code: Code) -> dict[str, str]:
    """Return a kept object as the summary and `addon_prune` report it."""
    return {"object": title, "reason": code, "message": code.template}


@pytest.mark.case("B42", "B45")
def test_previews_and_prunes_objects_removed_from_source(engine: Engine, kube: Kube) -> None:
    name, other = "prune-basic", "prune-basic-other"
    kube.create(namespace(other), config_map("goes", "default", labels={LABEL: name}))
    role = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": "ClusterRole", "metadata": {"name": "prune:reader"}, "rules": []}
    engine.repository.addon(name, STAYS, config_map("goes", other), deployment("goes"), job("goes"), role)
    engine.sync().assert_synced()
    engine.repository.addon(name, STAYS)
    policies = {
        "ClusterRole prune:reader": "Background",
        f"ConfigMap {other}/goes": "Background",
        f"Deployment {name}/goes": "Foreground",
        f"Job {name}/goes": "Foreground",
    }

    preview = engine.preview()

    assert {str(item.key): item.propagation_policy for item in preview[name].plan.filter_by_action("prune")} == policies
    for title in policies:
        assert f"+++ after: {title} (prune, verified)" in preview.output
    assert not preview.requests.writes

    run = engine.sync().assert_synced()

    assert run[name].pruned == list(policies)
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
    engine.sync().assert_synced()
    engine.repository.addon(name, STAYS, prune=False)

    disabled = engine.sync().assert_synced()

    assert disabled.counts(name) == {"unchanged": 2, "kept": 1}
    assert disabled.addons[name]["kept_objects"] == [kept_entry(f"ConfigMap {name}/old", Code.PRUNE_DISABLED)]
    assert is_intact(kube, "configmap", "old", name)

    engine.repository.define(name, prune=True)

    assert engine.sync().assert_synced().counts(name) == {"unchanged": 2, "pruned": 1}
    assert kube.find("configmap", "old", name) is None


def test_does_not_prune_unlabeled_or_recreated_objects(engine: Engine, kube: Kube) -> None:
    name = "prune-proof"
    engine.repository.addon(name, STAYS, *map(config_map, ("unlabeled", "recreated", "restored", "gone")))
    engine.sync().assert_synced()
    kube.label("configmap", "unlabeled", {LABEL: None}, name)
    for object_name in ("recreated", "restored", "gone"):
        kube.delete("configmap", object_name, name)
    kube.create(config_map("recreated", name), config_map("restored", name, labels={LABEL: name}))
    engine.repository.addon(name, STAYS)

    run = engine.sync().assert_synced()

    assert (run[name].pruned, deletions(run)) == ([], [])
    assert sorted((str(item.key), item.reason.code) for item in run[name].result.released) == [
        (f"ConfigMap {name}/recreated", Code.UID_CHANGED),
        (f"ConfigMap {name}/unlabeled", Code.OWNER_LABEL_REMOVED),
    ]
    assert run[name].kept == {f"ConfigMap {name}/restored": Code.UID_CHANGED}
    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays", f"ConfigMap {name}/restored"}


def test_keeps_object_with_controller_owner_reference(engine: Engine, kube: Kube) -> None:
    name = "prune-controlled"
    engine.repository.addon(name, STAYS, config_map("controlled"), config_map("owned"))
    engine.sync().assert_synced()
    owner = kube.get("configmap", "stays", name)
    for object_name, controller in (("controlled", True), ("owned", False)):
        references = [owner_reference(owner, controller=controller)]
        kube.patch("configmap", object_name, {"metadata": {"ownerReferences": references}}, name)
    engine.repository.addon(name, STAYS)

    run = engine.sync().assert_synced()

    assert run[name].kept == {f"ConfigMap {name}/controlled": Code.HAS_CONTROLLER}
    assert "ConfigMap stays" in run[name].item(f"ConfigMap {name}/controlled").message
    assert run[name].pruned == [f"ConfigMap {name}/owned"]
    assert is_intact(kube, "configmap", "controlled", name)


@pytest.mark.case("B45")
def test_object_denied_by_rbac_never_enters_inventory(engine: Engine, kube: Kube) -> None:
    name = "prune-denied"
    user = service_account_user("default", name)
    kube.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": name}})
    grant(
        kube, name, user, [rule("*", "*", "get list watch"), rule("", "configmaps namespaces", "create patch delete")]
    )
    engine.repository.addon(name, STAYS, secret("denied", data={"key": "swordfish-of-a-denied-secret"}))

    denied = engine.sync(impersonate=user)

    assert denied.phases == {name: "Error"}
    assert "secrets" in denied[name].error.lower()
    assert f"Secret {name}/denied" not in kube.inventory(name)

    engine.repository.addon(name, STAYS)
    engine.sync(impersonate=user).assert_synced()

    assert kube.inventory(name).keys() == {f"Namespace {name}", f"ConfigMap {name}/stays"}


@pytest.mark.case("B45")
def test_prunes_object_created_by_killed_run(engine: Engine, kube: Kube) -> None:
    name = "prune-killed"
    engine.repository.addon(name, STAYS, config_map("goes"))
    engine.sync(on_step=stop_after_apply)
    assert kube.inventory(name)[f"ConfigMap {name}/goes"] == "pending"
    engine.repository.addon(name, STAYS)

    run = engine.sync().assert_synced()

    assert run[name].pruned == [f"ConfigMap {name}/goes"]
    assert kube.find("configmap", "goes", name) is None


@pytest.mark.case("B45")
@pytest.mark.parametrize("then", ["removed", pytest.param("synced", marks=pytest.mark.long)])
def test_prunes_object_recreated_by_killed_run(engine: Engine, kube: Kube, then: str) -> None:
    name = f"prune-recreated-{then}"
    engine.repository.addon(name, STAYS, config_map("goes"))
    engine.sync().assert_synced()
    kube.delete("configmap", "goes", name)
    engine.sync(on_step=stop_after_apply)
    if then == "synced":
        engine.sync().assert_synced()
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
    engine.sync().assert_synced()
    engine.repository.addon(name, *app_using("new", "unready"), wait=1)

    first = engine.sync()
    assert is_intact(kube, "service", "goes", name), "the first run waits for readiness before it prunes"
    second = engine.sync()

    for run in (first, second):
        assert run.phases == {name: "Error"}
        assert run.reason(name) == Code.NOT_READY
        assert f"Deployment {name}/app" in run.message(name)
    assert kube.find("service", "goes", name) is None
    assert is_intact(kube, "configmap", "old", name)
    assert second[name].kept == {f"ConfigMap {name}/old": Code.NEEDED_BY_OLD_PODS}
    assert second.result("prune", name)["kept"] == [kept_entry(f"ConfigMap {name}/old", Code.NEEDED_BY_OLD_PODS)]

    engine.repository.addon(name, *app_using("new"), wait=60)
    engine.sync().assert_synced()

    assert kube.find("configmap", "old", name) is None
