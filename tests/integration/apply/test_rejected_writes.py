"""An admission policy accepts the dry run and rejects the real write, so a sync fails partway."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import depending_on, live_objects, uid
from tests.integration.apply.webhooks import removed_afterwards
from tests.support.engine import Engine
from tests.support.kube import Kube, KubeError, wait_until
from tests.support.objects import config_map

pytestmark = [pytest.mark.case("B45"), pytest.mark.usefixtures("_policy")]

POLICY = "apply-rejects-writes"
CHANGED = {"key": "changed"}


@pytest.fixture(scope="module")
def _policy(kube: Kube) -> Iterator[None]:
    """In labeled namespaces, reject writes of ConfigMaps whose name starts with `rejected`, except dry runs."""
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["configmaps"]}
    expression = "request.dryRun == true || !object.metadata.name.startsWith('rejected')"
    spec = {
        "failurePolicy": "Fail",
        "matchConstraints": {"resourceRules": [rule], "namespaceSelector": {"matchLabels": {POLICY: "yes"}}},
        "validations": [{"expression": expression, "message": "forbidden name"}],
    }
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": POLICY}}
    binding = {"policyName": POLICY, "validationActions": ["Deny"]}
    with (
        removed_afterwards(kube, "ValidatingAdmissionPolicy", POLICY),
        removed_afterwards(kube, "ValidatingAdmissionPolicyBinding", POLICY),
    ):
        kube.create(
            {**head, "kind": "ValidatingAdmissionPolicy", "spec": spec},
            {**head, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
        )
        yield


def set_policy(kube: Kube, namespace: str, *, enforced: bool) -> None:
    def rejects() -> bool:
        try:
            kube.create(config_map("rejected-probe", namespace))
        except KubeError as error:
            assert POLICY in str(error)
            return True
        kube.delete("configmap", "rejected-probe", namespace)
        return False

    kube.label("namespace", namespace, {POLICY: "yes" if enforced else None})
    wait_until(lambda: rejects() is enforced, "the policy change takes effect")


def config_maps(kube: Kube, namespace: str) -> dict[str, str]:
    """Return the value in each ConfigMap, by name."""
    objects = live_objects(kube, namespace, "configmaps").values()
    return {live["metadata"]["name"]: live["data"]["key"] for live in objects}


def test_rejected_writes_fail_the_sync_while_other_objects_are_applied_and_tracked(engine: Engine, kube: Kube) -> None:
    name = "apply-rejected"
    created, updated = f"ConfigMap {name}/rejected-create", f"ConfigMap {name}/rejected-update"
    engine.repository.addon(name, config_map("rejected-update"), config_map("stays"))
    engine.sync().assert_synced()
    original = uid(kube.get("configmap", "rejected-update", name))
    set_policy(kube, name, enforced=True)

    names = ("rejected-create", "rejected-update", "added", "stays")
    engine.repository.addon(name, *(config_map(key, data=CHANGED) for key in names))
    run = engine.sync()[name]

    assert [(item.action, item.verdict) for item in (run.item(created), run.item(updated))] == [
        ("create", "verified"),
        ("update", "verified"),
    ]
    assert (run.result.phase, run.result.code) == ("Error", Code.APPLY_FAILED)
    assert all(text in run.error for text in (created, updated, POLICY, "forbidden name")), run.error
    assert config_maps(kube, name) == {"rejected-update": "value", "added": "changed", "stays": "changed"}
    inventory = kube.inventory(name)
    assert inventory[f"ConfigMap {name}/added"] == inventory[f"ConfigMap {name}/stays"] == "applied"
    assert inventory.get(created) != "applied"
    [entry] = (item for item in kube.addon(name)["status"]["objects"] if item["name"] == "rejected-update")
    assert entry["uid"] == original

    engine.repository.addon(name, config_map("stays", data=CHANGED))
    run = engine.sync().assert_synced()[name]

    assert run.pruned == [f"ConfigMap {name}/added", updated]
    assert kube.inventory(name) == {f"Namespace {name}": "applied", f"ConfigMap {name}/stays": "applied"}


def test_rejected_write_blocks_its_dependents_and_pruning_until_it_is_accepted(engine: Engine, kube: Kube) -> None:
    name = "apply-rejected-dependency"
    stale = f"ConfigMap {name}/stale"
    engine.repository.addon(name, config_map("base"), config_map("stale"))
    engine.sync().assert_synced()
    set_policy(kube, name, enforced=True)
    dependencies = {"rejected": "base", "child": "rejected", "grandchild": "child", "sibling": "base"}
    parts = [
        depending_on(config_map(key), f"/ConfigMap/{name}/{dependency}") for key, dependency in dependencies.items()
    ]
    engine.repository.addon(name, config_map("base", data=CHANGED), *parts)

    for _ in range(2):
        run, reason = engine.sync()[name], Reason(Code.WAITING_FOR_OBJECT, objects=f"ConfigMap {name}/rejected")

        assert (run.result.phase, run.result.code) == ("Error", Code.APPLY_FAILED)
        assert POLICY in run.error
        blocked = {str(item.key): item.reason for item in run.result.blocked}
        assert blocked == {f"ConfigMap {name}/child": reason, f"ConfigMap {name}/grandchild": reason}
        assert all(f"{title} ({reason})" in run.result.error for title in blocked)
        assert config_maps(kube, name) == {"base": "changed", "sibling": "value", "stale": "value"}
        assert (run.actions[stale], run.pruned, kube.inventory(name)[stale]) == ("prune", [], "applied")

    set_policy(kube, name, enforced=False)
    run = engine.sync().assert_synced()[name]

    assert run.pruned == [stale]
    assert set(config_maps(kube, name)) == {"base", *dependencies}
    titles = [f"Namespace {name}", *(f"ConfigMap {name}/{key}" for key in ("base", *dependencies))]
    assert kube.inventory(name) == dict.fromkeys(titles, "applied")
