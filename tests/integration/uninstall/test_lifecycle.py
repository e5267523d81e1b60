"""An uninstall deletes objects in a safe order, keeps data, and can be previewed, resumed and reverted."""

from __future__ import annotations

import json
from pathlib import Path

import jsonschema
import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_mark_uninstall
from local_cluster import Cluster
from tests.integration.prune.deletion import FINALIZER, api_service, is_intact, remove_finalizers, uid, with_timeouts
from tests.integration.uninstall.addons import (
    STATE_NAMESPACE,
    database,
    install,
    instant_hook,
    operations,
    request_uninstall,
)
from tests.support.engine import Engine
from tests.support.identities import grant, rule, service_account_user
from tests.support.kube import Kube
from tests.support.objects import (
    config_map,
    custom_resource_definition,
    deployment,
    persistent_volume,
    persistent_volume_claim,
)
from tests.support.plan_schema import PLAN_JSON_SCHEMA


def test_operator_is_previewed_uninstalled_and_reinstalled(
    engine: Engine, kube: Kube, cluster: Cluster, tmp_path: Path
) -> None:
    name, group = "uninstall-operator", "uninstall-operator.example.com"
    repository, databases = engine.repository, f"databases.{group}"
    webhooks = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
    repository.addon(
        name,
        *(custom_resource_definition(group, "Database"), database(group, "orders"), deployment("operator")),
        *(
            persistent_volume(name),
            persistent_volume_claim("data", volume=name),
            {**webhooks, "metadata": {"name": name}},
        ),
        *(instant_hook(event, event) for event in ("pre-install", "pre-upgrade", "pre-delete", "post-delete")),
        prune=False,
        maxDelete=0,
    )
    engine.sync().assert_synced()
    kube.create(database(group, "foreign", name))
    pvc = uid(kube, "pvc", "data", name)
    platform = engine.using(
        kubeconfig=cluster.get_kubeconfig("platform"),
        impersonate=service_account_user(STATE_NAMESPACE, "rendimiento-addons"),
    )
    plan_file, preview_file = tmp_path / "plan.json", tmp_path / "preview.md"

    preview = platform.preview(only=[name], preview_uninstall=[name], plan_file=plan_file, preview_file=preview_file)

    assert not preview.assert_succeeded().requests.writes
    for line in (
        f"delete: Deployment {name}/operator",
        f"keep: PersistentVolumeClaim {name}/data (protected kind",
        f"keep: CustomResourceDefinition {databases} (protected kind",
        f"keep: ConfigMap {name}/pre-install (created by a hook)",
        f"will wait: Database {name}/orders has finalizers ({FINALIZER}); it is deleted before its operator",
        f"will hang: Database {name}/foreign",
    ):
        assert line in preview.output
    assert f"will hang: Database {name}/foreign" in preview_file.read_text()
    jsonschema.validate(json.loads(plan_file.read_text()), PLAN_JSON_SCHEMA)

    assert platform.call(addon_mark_uninstall, name=[name])["changed"]
    assert kube.addon(name)["metadata"]["annotations"]["rendimiento.ai/uninstall"] == repository.undefine(name)
    repository.remove(name)
    operator_was_running: list[bool] = []

    def finalize(line: str) -> None:
        if f"waiting for Database {name}/orders" in line and not operator_was_running:
            operator_was_running.append(is_intact(kube, "deployment", "operator", name))
            remove_finalizers(kube, databases, "orders", name)

    run = with_timeouts(platform, progress=0.1).sync(expect_plan=plan_file, on_progress=finalize).assert_succeeded()

    assert operator_was_running == [True]
    order = ["create pre-delete", f"delete {name}", "delete orders", "delete operator", "create post-delete"]
    assert operations(run) == order
    last = [write for write in run.requests.writes if not write.is_for_lock][-1]
    assert (last.verb, last.is_for_addon_resource) == ("delete", True)
    assert run.reason(name) == Code.UNINSTALLED
    assert "deleted 3 objects, kept 4" in run.message(name)
    assert f"keep: ConfigMap {name}/post-delete (created by a hook)" in run.output
    assert not kube.find("secret", f"addon-{name}-applied", STATE_NAMESPACE)
    assert is_intact(kube, databases, "foreign", name)

    repository.git("revert", "--no-edit", "HEAD")
    reinstall = engine.sync().assert_synced()

    assert operations(reinstall) == ["delete pre-install", "create pre-install"]
    assert uid(kube, "pvc", "data", name) == pvc
    assert kube.find(databases, "orders", name)
    assert set(kube.inventory(name).values()) == {"applied"}
    history = kube.addon(name)["status"]["history"]
    assert [entry["outcome"] for entry in history] == ["Synced", "Uninstalled", "Synced"]
    assert history[1]["changes"] == {"prune": 3, "hook": 2}


@pytest.mark.long
def test_stuck_finalizer_keeps_operator_and_next_run_resumes_uninstall(engine: Engine, kube: Kube) -> None:
    name, group = "uninstall-stuck", "uninstall-stuck.example.com"
    operator = (
        custom_resource_definition(group, "Database"),
        database(group, "orders"),
        deployment("operator", replicas=0),
    )
    install(engine, name, *operator, instant_hook("before", "pre-delete"), instant_hook("after", "post-delete"))
    kube.patch("radd", name, {"spec": {"wait": 1}})
    request_uninstall(engine, kube, name)

    stuck = engine.sync()[name]

    assert stuck.plan.uninstall
    assert stuck.plan.uninstall.finalizers[0].startswith(f"may hang: Database {name}/orders")
    assert stuck.result.code == Code.PRUNE_FAILED
    assert FINALIZER in stuck.error

    remove_finalizers(kube, f"databases.{group}", "orders", name)
    kube.patch("radd", name, {"spec": {"wait": 120}})
    resumed = engine.sync()

    assert resumed[name].result.resource_deleted
    assert operations(resumed) == ["delete operator", "create after"]


@pytest.mark.long
def test_uninstall_deletes_nothing_else_until_api_service_is_gone(engine: Engine, kube: Kube) -> None:
    name, group = "uninstall-api", "uninstall-api.example.com"
    install(with_timeouts(engine, crd_served=0), name, api_service(group, finalizers=[FINALIZER]))
    kube.patch("radd", name, {"spec": {"wait": 1}})
    request_uninstall(engine, kube, name)

    stuck = engine.sync()
    remove_finalizers(kube, "apiservice", f"v1.{group}")

    assert operations(stuck) == [f"delete v1.{group}"]
    assert engine.sync()[name].pruned == [f"ConfigMap {name}/app"]


def test_dependents_block_uninstall_and_are_uninstalled_first(engine: Engine, kube: Kube) -> None:
    name, dependent = "uninstall-needed", "uninstall-dependent"
    engine.repository.addon(dependent, config_map("dependent"), dependsOn=[name])
    install(engine, name)
    request_uninstall(engine, kube, name)

    alone = engine.sync(only=[name])

    assert alone.phases == {name: "Blocked"}
    assert alone[name].gate == ("uninstall", Code.HAS_DEPENDENTS)
    assert dependent in alone.message(name)

    request_uninstall(engine, kube, dependent)
    kube.annotate_addon(dependent, paused="true")
    paused = engine.sync()

    assert paused.phases == {dependent: "Suspended", name: "Blocked"}
    assert not operations(paused)
    assert not engine.sync().requests.writes, "the Addon resources are already up to date"

    kube.annotate_addon(dependent, paused=None)
    assert [addon.gate for addon in engine.preview().details.values()] == [("", None), ("", None)]
    both = engine.sync()

    assert both[name].result.resource_deleted
    assert both[dependent].result.resource_deleted
    assert operations(both) == ["delete dependent", "delete app"]


def test_uninstall_keeps_objects_that_move_to_another_addon_or_have_keep_policy(engine: Engine, kube: Kube) -> None:
    name, new_owner = "uninstall-giver", "uninstall-taker"
    install(engine, name, config_map("moves"), config_map("kept", annotations={"helm.sh/resource-policy": "keep"}))
    before = uid(kube, "configmap", "moves", name)
    request_uninstall(engine, kube, name)
    engine.repository.define(new_owner, namespace=name)

    blocked = engine.sync()

    assert blocked.reason(name) == Code.UNINSTALL_BLOCKED
    assert blocked[name].kept[f"ConfigMap {name}/moves"] == Code.MAY_HAVE_MOVED
    assert new_owner in blocked.message(name)
    assert kube.phase(name) == "Blocked"

    engine.repository.addon(new_owner, config_map("moves"), namespace=name)
    run = engine.sync()[name]

    assert run.actions[f"ConfigMap {name}/moves"] == "keep"
    assert run.pruned == [f"ConfigMap {name}/app"]
    assert list(run.kept) == [f"ConfigMap {name}/kept", f"Namespace {name}"]
    assert uid(kube, "configmap", "moves", name) == before


def test_missing_permission_stops_uninstall_before_first_hook(engine: Engine, kube: Kube) -> None:
    name = "uninstall-rbac"
    user = service_account_user(name, "limited")
    install(engine, name, deployment("web", replicas=0), instant_hook("guard", "pre-delete"))
    kube.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "limited"}}, namespace=name)
    grant(kube, name, user, [rule("*", "*", "get list watch"), rule("", "configmaps", "*")])
    request_uninstall(engine, kube, name)

    run = engine.sync(impersonate=user)

    assert run.reason(name) == Code.MISSING_PERMISSIONS
    assert "deployments" in run[name].error
    assert not run.requests.writes.on_objects
