"""Existing objects and invalid manifests block a hook, and delete policies never delete data."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.hooks.addon import Addon
from tests.support.audit import Audit
from tests.support.hook_objects import BEFORE_HOOK_CREATION, HOOK_SUCCEEDED, bare_pod, hook, hook_job
from tests.support.kube import wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, persistent_volume_claim


@pytest.mark.case("B48")
def test_waits_for_deletion_of_old_hook_before_creating_the_new_one(addon: Addon, audit: Audit) -> None:
    old = hook(hook_job("h"), "pre-install")
    old["metadata"]["finalizers"] = ["example.com/hold"]
    addon.create_live(old)
    addon.write(hook(hook_job("h"), "pre-install"), hookTimeout=1)
    assert "still being deleted after 1s (finalizers: example.com/hold" in addon.sync_with_hook_error()
    assert addon.writes == ["-jobs/h"]

    def remove_finalizer(mark: int) -> None:
        wait_until(lambda: len(audit.peek(mark).for_object("jobs", "h")) > 8, "the sync polls the old Job")
        addon.kube.patch("job", "h", {"metadata": {"finalizers": None}}, addon.name)

    addon.write(hook(hook_job("h"), "pre-install"), hookTimeout=90)
    with ThreadPoolExecutor(1) as pool:
        removed = pool.submit(remove_finalizer, audit.mark())
        assert addon.synced_hooks() == ["h"]
        removed.result()
    assert addon.writes == ["+jobs/h", "+configmaps/app"]


def test_hook_that_cannot_run_fails_the_sync_before_any_write(addon: Addon) -> None:
    addon.create_live(config_map("taken"))
    manifests = config_map("taken"), bare_pod("endless", restartPolicy="Always"), hook_job("invalid", parallelism=-1)
    addon.write(*(hook(manifest, "post-install") for manifest in manifests))

    run = addon.sync()

    assert run.gate == ("preflight", Code.PREFLIGHT_FAILED)
    assert "post-install hook" in run.error
    assert {item.code for item in run.plan.blocking_items} == {Code.HOOK_INVALID}
    messages = {item.key.name: item.message for item in run.plan.blocking_items}
    assert "exists and is not a hook" in messages["taken"]
    assert "restartPolicy Always" in messages["endless"]
    assert "spec.parallelism: Invalid value" in messages["invalid"]
    assert addon.writes == []


def test_hook_with_unknown_field_fails_the_sync_before_its_namespace_is_created(addon: Addon) -> None:
    addon.write(hook(hook_job("h", misspelled=1), "post-install"))

    run = addon.sync()

    assert [item.code for item in run.plan.blocking_items] == [Code.HOOK_INVALID]
    assert re.search(f"{addon.name}/h: .*post-install hook: .*misspelled", run.error)
    assert addon.kube.find("namespace", addon.name) is None


def test_same_hook_in_two_addons_is_a_conflict(addon: Addon) -> None:
    shared = hook(config_map("h"), "pre-install")
    addon.write(shared)
    addon.engine.repository.addon(
        f"{addon.name}-twin", config_map("twin"), shared, namespace=addon.name, createNamespace=True
    )

    run = addon.sync()

    assert [item.code for item in run.plan.blocking_items] == [Code.DUPLICATE_OBJECT]
    assert f"ConfigMap {addon.name}/h: " in run.error
    assert addon.writes == []


def test_delete_policy_never_deletes_a_pvc(addon: Addon) -> None:
    addon.write(hook(persistent_volume_claim("data", volume=addon.name), "pre-install,post-install"))

    assert addon.synced_hooks() == ["data", "data"]
    assert addon.writes == ["+persistentvolumeclaims/data", "+configmaps/app"]


def test_delete_policy_never_deletes_a_pvc_owner_or_an_object_with_keep_annotation(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    crd, database = custom_resource_definition(group, "Database"), custom_resource(group, "Database", "main", size=1)
    addon.write(crd, hook(database, "pre-install"), hook(config_map("kept"), "pre-install"))
    addon.synced_hooks()
    uid = addon.kube.get(f"databases.{group}", "main", addon.name)["metadata"]["uid"]
    pvc = persistent_volume_claim("data", addon.name, volume=addon.name)
    pvc["metadata"]["ownerReferences"] = [{"apiVersion": f"{group}/v1", "kind": "Database", "name": "main", "uid": uid}]
    addon.kube.create(pvc)
    addon.kube.annotate("configmap", "kept", {"rendimiento.ai/keep": "true"}, addon.name)

    addon.write(
        crd,
        *(hook(item, "pre-upgrade", BEFORE_HOOK_CREATION, HOOK_SUCCEEDED) for item in (database, config_map("kept"))),
    )

    assert (addon.synced_hooks(), addon.writes) == (["kept", "main"], [])
