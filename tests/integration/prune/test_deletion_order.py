"""Pruning deletes objects in a safe order, and reports and resumes deletions that are blocked."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import (
    FINALIZER,
    add_finalizer,
    api_service,
    deletions,
    remove_finalizers,
    with_timeouts,
)
from tests.support.engine import Engine
from tests.support.identities import RBAC_GROUP
from tests.support.kube import Kube, KubeError, Object, conditions, wait_until
from tests.support.objects import (
    config_map,
    custom_resource,
    custom_resource_definition,
    deployment,
    namespace,
    service,
)

ADMISSION = "admissionregistration.k8s.io/v1"
STAYS = config_map("stays")


def operator(name: str) -> list[Object]:
    """Return a Deployment with its RBAC objects, Service and webhook. The webhook matches no request."""
    metadata = {"name": "operator", "namespace": name}
    workload = deployment("operator", name)
    workload["spec"]["template"]["spec"]["serviceAccountName"] = "operator"
    rule = {"apiGroups": ["nothing.example.com"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["no"]}
    webhook = {
        "name": f"{name}.example.com",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "clientConfig": {"service": {**metadata, "port": 443}},
        "rules": [rule],
        "failurePolicy": "Ignore",
    }
    return [
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        {"apiVersion": f"{RBAC_GROUP}/v1", "kind": "Role", "metadata": metadata, "rules": []},
        {
            "apiVersion": f"{RBAC_GROUP}/v1",
            "kind": "RoleBinding",
            "metadata": metadata,
            "roleRef": {"apiGroup": RBAC_GROUP, "kind": "Role", "name": "operator"},
            "subjects": [{"kind": "ServiceAccount", **metadata}],
        },
        workload,
        service("operator", name, port=443),
        {
            "apiVersion": ADMISSION,
            "kind": "ValidatingWebhookConfiguration",
            "metadata": {"name": name},
            "webhooks": [webhook],
        },
    ]


def test_operator_is_pruned_only_after_its_custom_resource_is_finalized(engine: Engine, kube: Kube) -> None:
    name, group = "prune-order", "prune-order.example.com"
    database = f"Database {name}/orders"
    kube.create(custom_resource_definition(group, "Database"))
    wait_until(lambda: kube.serves(f"databases.{group}"), "the CRD is served")
    objects = custom_resource(group, "Database", "orders"), *operator(name), config_map("unrelated")
    engine.repository.addon(name, STAYS, *objects, wait=60)
    engine.sync().assert_synced()
    add_finalizer(kube, f"databases.{group}", "orders", name)
    engine.repository.addon(name, STAYS, wait=60)
    short_timeouts = with_timeouts(engine, deletion=1.5, repeated_deletion=0.1)

    blocked = short_timeouts.sync()

    assert blocked.reason(name) == Code.PRUNE_FAILED
    assert f"{database}: the object is still being deleted" in blocked[name].error
    assert f"(finalizers: {FINALIZER}). Deletion not attempted: " in blocked[name].error
    first, *others = deletions(blocked)
    assert first == f"validatingwebhookconfigurations/{name}"
    assert sorted(others) == ["configmaps/unrelated", "databases/orders"]
    states = kube.inventory(name)
    assert (states[database], states[f"Deployment {name}/operator"]) == ("pruning", "applied")

    still_blocked = short_timeouts.sync()

    assert still_blocked[name].actions[database] == "prune"
    assert FINALIZER in still_blocked[name].error
    assert not deletions(still_blocked), "an object is deleted only once"

    remove_finalizers(kube, f"databases.{group}", "orders", name)
    order = [deletion.partition("/")[0] for deletion in deletions(engine.sync().assert_synced())]

    assert order.index("deployments") < order.index("rolebindings") < order.index("roles")
    assert order.index("deployments") < order.index("serviceaccounts")
    assert kube.inventory(name).keys() == {f"ConfigMap {name}/stays", f"Namespace {name}"}


@pytest.fixture
def api_group(kube: Kube) -> Iterator[str]:
    """Yield an API group, then delete its APIService, which blocks all namespace deletions while unavailable."""
    group = "prune-api.example.com"
    yield group
    if kube.find("apiservice", f"v1.{group}"):
        kube.delete("apiservice", f"v1.{group}")


@pytest.mark.long
def test_unavailable_api_service_is_pruned_before_its_backend(engine: Engine, kube: Kube, api_group: str) -> None:
    name, api = "prune-api", f"v1.{api_group}"
    backend = deployment("backend", replicas=0), service("backend")
    engine.repository.addon(name, STAYS, api_service(api_group), *backend)
    with_timeouts(engine, crd_served=0).sync().assert_synced()
    spec = {"service": {"name": "backend", "namespace": name}, "insecureSkipTLSVerify": True}
    kube.patch("apiservice", api, {"spec": spec})
    wait_until(lambda: conditions(kube.get("apiservice", api)).get("Available") == "False", "the API is unavailable")
    engine.repository.addon(name, STAYS)

    first, *others = deletions(engine.sync().assert_synced())

    assert (first, sorted(others)) == (f"apiservices/{api}", ["deployments/backend", "services/backend"])
    assert kube.find("apiservice", api) is None


def deletion_policy(name: str) -> list[Object]:
    """Return an admission policy that denies the deletion of ConfigMaps with the label `name`."""
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["DELETE"], "resources": ["configmaps"]}
    policy = {
        "failurePolicy": "Fail",
        "matchConstraints": {"resourceRules": [rule], "objectSelector": {"matchLabels": {name: "true"}}},
        "validations": [{"expression": "false", "message": "this object must not be deleted"}],
    }
    binding = {"policyName": name, "validationActions": ["Deny"]}
    common = {"apiVersion": ADMISSION, "metadata": {"name": name}}
    return [
        {**common, "kind": "ValidatingAdmissionPolicy", "spec": policy},
        {**common, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding},
    ]


def test_denied_deletion_does_not_block_others_and_is_retried(engine: Engine, kube: Kube) -> None:
    name = "prune-policy"

    def is_denied() -> bool:
        try:
            kube.request("DELETE", f"/api/v1/namespaces/{name}/configmaps/b?dryRun=All")
        except KubeError:
            return True
        return False

    kube.create(*deletion_policy(name))
    engine.repository.addon(name, STAYS, config_map("a"), config_map("b", labels={name: "true"}), config_map("c"))
    engine.sync().assert_synced()
    wait_until(is_denied, "the policy is enforced")
    engine.repository.addon(name, STAYS)

    denied = engine.sync()
    kube.delete("validatingadmissionpolicybinding", name)
    kube.delete("validatingadmissionpolicy", name)

    assert denied.phases == {name: "Error"}
    assert denied.reason(name) == Code.PRUNE_FAILED
    assert f"ConfigMap {name}/b" in denied[name].error
    assert "this object must not be deleted" in denied[name].error
    assert denied[name].pruned == [f"ConfigMap {name}/a", f"ConfigMap {name}/c"]
    assert kube.inventory(name).keys() == {f"ConfigMap {name}/b", f"ConfigMap {name}/stays", f"Namespace {name}"}

    wait_until(lambda: not is_denied(), "the policy is no longer enforced")

    assert engine.sync().assert_synced()[name].pruned == [f"ConfigMap {name}/b"]


@pytest.mark.long
def test_object_recreated_by_its_controller_counts_as_pruned(engine: Engine, kube: Kube) -> None:
    name = "prune-controller"
    engine.repository.addon(name, STAYS, config_map("goes", finalizers=[FINALIZER]))
    engine.sync().assert_synced()
    engine.repository.addon(name, STAYS)

    def recreate(_line: str) -> None:
        if "deletionTimestamp" in kube.get("configmap", "goes", name)["metadata"]:
            remove_finalizers(kube, "configmap", "goes", name)
            kube.create(config_map("goes", name))

    # The slow polling makes the run see the new object instead of the gap before it.
    run = with_timeouts(engine, progress=0, deletion_poll=0.3).sync(on_progress=recreate).assert_synced()

    assert run[name].pruned == [f"ConfigMap {name}/goes"]
    assert not kube.get("configmap", "goes", name)["metadata"].keys() & {"labels", "deletionTimestamp"}
    assert f"ConfigMap {name}/goes" not in kube.inventory(name)


@pytest.mark.long
def test_waits_for_object_in_terminating_namespace_without_deleting_it(engine: Engine, kube: Kube) -> None:
    name, terminating = "prune-elsewhere", "prune-elsewhere-terminating"
    kube.create(namespace(terminating))
    engine.repository.addon(name, STAYS, config_map("held", terminating, finalizers=[FINALIZER]))
    engine.sync().assert_synced()
    kube.delete("namespace", terminating, wait=False)
    engine.repository.addon(name, STAYS)

    for _ in range(2):
        run = with_timeouts(engine, deletion=1.5, repeated_deletion=0.1).sync()
        assert run.reason(name) == Code.PRUNE_FAILED
        assert f"with namespace {terminating}" in run[name].error
        assert FINALIZER in run[name].error
        assert not run.requests.writes.on_objects

    remove_finalizers(kube, "configmap", "held", terminating)
    wait_until(lambda: kube.find("namespace", terminating) is None, "the namespace is gone")
    engine.sync().assert_synced()

    assert f"ConfigMap {terminating}/held" not in kube.inventory(name)
