"""Existing objects and invalid manifests block a hook, and delete policies never delete data."""

from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.integration.hooks.addon import Addon
from tests.support.audit import Audit
from tests.support.hook_objects import BEFORE, SUCCEEDED, bare_pod, hook, work
from tests.support.kube import wait_until
from tests.support.objects import config_map, custom, custom_kind, volume_claim


@pytest.mark.case("B48")
def test_waits_for_deletion_of_old_hook_before_creating_the_new_one(addon: Addon, audit: Audit) -> None:
    old = hook(work("h"), "pre-install")
    old["metadata"]["finalizers"] = ["example.com/hold"]
    addon.create_live(old)
    addon.write(hook(work("h"), "pre-install"), hookTimeout=1)
    assert "is still there after 1 s (finalizers: example.com/hold" in addon.sync().failure
    assert addon.writes == ["-jobs/h"]

    def remove_finalizer(mark: int) -> None:
        wait_until(lambda: len(audit.peek(mark).of("jobs", "h")) > 8, "the sync polls the old Job")
        addon.kube.patch("job", "h", {"metadata": {"finalizers": None}}, addon.name)

    addon.write(hook(work("h"), "pre-install"), hookTimeout=90)
    with ThreadPoolExecutor(1) as pool:
        removed = pool.submit(remove_finalizer, audit.mark())
        assert addon.synced_hooks() == ["h"]
        removed.result()
    assert addon.writes == ["+jobs/h", "+configmaps/app"]


def test_hook_that_cannot_run_fails_the_sync_before_any_write(addon: Addon) -> None:
    addon.create_live(config_map("taken"))
    manifests = config_map("taken"), bare_pod("endless", restartPolicy="Always"), work("invalid", parallelism=-1)
    addon.write(*(hook(manifest, "post-install") for manifest in manifests))

    run = addon.sync()

    assert "can't run as post-install hook: " in run.failure
    reasons = {item.key.name: item.reason for item in run.plan.refusing}
    assert "an object of its name exists and is no hook" in reasons["taken"]
    assert "a Pod that is always restarted never ends" in reasons["endless"]
    assert "the API server refuses it" in reasons["invalid"]
    assert addon.writes == []


def test_hook_with_unknown_field_fails_the_sync_before_its_namespace_is_created(addon: Addon) -> None:
    addon.write(hook(work("h", misspelled=1), "post-install"))

    assert re.search(f"{addon.name}/h: can't run as post-install hook: .*misspelled", addon.sync().failure)
    assert addon.kube.find("namespace", addon.name) is None


def test_same_hook_in_two_addons_is_a_conflict(addon: Addon) -> None:
    shared = hook(config_map("h"), "pre-install")
    addon.write(shared)
    addon.engine.repository.addon(
        f"{addon.name}-twin", config_map("twin"), shared, namespace=addon.name, createNamespace=True
    )

    assert f"ConfigMap {addon.name}/h: is in two add-ons" in addon.sync().failure
    assert addon.writes == []


def test_delete_policy_never_deletes_a_pvc(addon: Addon) -> None:
    addon.write(hook(volume_claim("data", volume=addon.name), "pre-install,post-install"))

    assert addon.synced_hooks() == ["data", "data"]
    assert addon.writes == ["+persistentvolumeclaims/data", "+configmaps/app"]


def test_delete_policy_never_deletes_a_pvc_owner_or_an_object_with_keep_annotation(addon: Addon) -> None:
    group = f"{addon.name}.example.com"
    crd, database = custom_kind(group, "Database"), custom(group, "Database", "main", size=1)
    addon.write(crd, hook(database, "pre-install"), hook(config_map("kept"), "pre-install"))
    addon.synced_hooks()
    uid = addon.kube.get(f"databases.{group}", "main", addon.name)["metadata"]["uid"]
    pvc = volume_claim("data", addon.name, volume=addon.name)
    pvc["metadata"]["ownerReferences"] = [{"apiVersion": f"{group}/v1", "kind": "Database", "name": "main", "uid": uid}]
    addon.kube.create(pvc)
    addon.kube.annotate("configmap", "kept", {"rendimiento.ai/keep": "true"}, addon.name)

    addon.write(crd, *(hook(each, "pre-upgrade", BEFORE, SUCCEEDED) for each in (database, config_map("kept"))))

    assert (addon.synced_hooks(), addon.writes) == (["kept", "main"], [])
