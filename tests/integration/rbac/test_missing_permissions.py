"""A sync asks the API server for its permissions and reports the missing ones before it writes anything."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import count
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from local_cluster import Cluster
from tests.support.audit import Requests
from tests.support.engine import Engine, Run
from tests.support.hook_objects import make_service_account as service_account
from tests.support.identities import RBAC_GROUP, grant, rule, service_account_user
from tests.support.kube import Kube
from tests.support.objects import (
    Object,
    config_map,
    deployment,
    job,
    namespace,
    persistent_volume_claim,
    secret,
    service,
)

EVERY_VERB = "get list watch create patch delete"
_NUMBERS = count()


@dataclass(frozen=True)
class Tenant:
    """A namespace with a service account that `engine` impersonates. It has no permissions at first."""

    name: str
    user: str
    engine: Engine
    kube: Kube

    def write(self, *objects: Object, **fields: Any) -> None:
        """Write an add-on that uses the tenant's name and namespace."""
        self.engine.repository.addon(self.name, *objects, namespace=self.name, **fields)

    def grant(self, *rules: dict[str, Any], namespace: str = "", suffix: str = "") -> None:
        """Replace the rules of a role. Each suffix is a separate role."""
        grant(self.kube, f"{self.name}{suffix}", self.user, list(rules), namespace)


@pytest.fixture
def tenant(engine: Engine, kube: Kube) -> Iterator[Tenant]:
    name = f"permissions-{next(_NUMBERS)}"
    kube.create(namespace(name), service_account("acting"), namespace=name)
    user = service_account_user(name, "acting")
    yield Tenant(name, user, engine.using(impersonate=user), kube)
    # Every run reads all Addon resources, so leaving this one would slow down later tests.
    kube.request("DELETE", "/apis/rendimiento.ai/v1alpha1/addons")


def priority_class(name: str) -> Object:
    return {"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": name}, "value": 7}


def reviews(requests: Requests) -> list[str]:
    """Return the permission checks. The `selfsubjectreviews` request only identifies the user."""
    kinds = ("selfsubjectaccessreviews", "selfsubjectrulesreviews")
    return [request.resource for request in requests if request.resource in kinds]


def assert_checked_before_first_write(run: Run) -> None:
    resources = [request.resource for request in run.requests]
    assert resources.index("selfsubjectrulesreviews") < run.requests.index(run.requests.on_objects.writes[0])


def test_missing_permissions_stop_only_that_addon_and_its_dependents_before_any_write(
    tenant: Tenant, kube: Kube
) -> None:
    engine, denied, other, dependent = tenant.engine, tenant.name, f"{tenant.name}-other", f"{tenant.name}-dependent"
    tenant.grant(rule("", "configmaps", "get list watch create patch"), namespace=denied)
    tenant.write(config_map("stays", data={"version": "1"}), config_map("goes"))
    engine.sync().assert_synced()

    kube.create(namespace(other))
    tenant.grant(rule("", "configmaps", EVERY_VERB), namespace=other)
    tenant.write(config_map("stays", data={"version": "2"}), job("work"))
    engine.repository.addon(other, config_map("other"), namespace=other)
    engine.repository.addon(dependent, config_map("dependent"), namespace=other, dependsOn=[denied])
    for check in (True, False):
        run = engine.sync(check=check)
        result = run[denied].result
        assert (result.phase, result.code) == ("Error", Code.MISSING_PERMISSIONS)
        assert f"delete configmaps in namespace {denied} (to prune ConfigMap {denied}/goes)" in result.error
        assert f"get, create, patch jobs.batch in namespace {denied} (to apply Job {denied}/work)" in result.error
        assert result.missing_permissions.user == tenant.user
        assert [missing.verbs for missing in result.missing_permissions.missing] == [
            ["delete"],
            ["get", "create", "patch"],
        ]
        assert not [str(request) for request in run.requests.writes if request.namespace == denied]
        assert run[other].result.phase == ("" if check else "Synced")
        assert run.reason(dependent) == Code.DEPENDENCY_FAILED
    assert_checked_before_first_write(run)

    tenant.grant(rule("", "configmaps", EVERY_VERB), rule("batch", "jobs", EVERY_VERB), namespace=denied)
    run = engine.sync().assert_synced()
    assert run.requests.on_objects.writes.users() == {tenant.user}
    assert kube.find("configmap", "goes", denied) is None


@pytest.mark.long
def test_one_missing_verb_stops_a_sync_by_the_platform_user_before_any_write(
    tenant: Tenant, kube: Kube, cluster: Cluster
) -> None:
    impersonation = rule("", "serviceaccounts", "get impersonate") | {"resourceNames": ["acting"]}
    grant(kube, f"{tenant.name}-caller", "platform", [impersonation], tenant.name)
    engine = tenant.engine.using(kubeconfig=cluster.get_kubeconfig("platform"))
    role = {
        ("", "configmaps"): EVERY_VERB,
        ("scheduling.k8s.io", "priorityclasses"): EVERY_VERB,
        ("batch", "jobs"): EVERY_VERB,
        ("", "pods"): "get list watch",
        ("", "pods/log"): "get",
    }

    def grant_without(resource: str = "", verb: str = "") -> None:
        remaining = {
            kind: " ".join(granted for granted in verbs.split() if (kind[1], granted) != (resource, verb))
            for kind, verbs in role.items()
        }
        tenant.grant(*(rule(*kind, verbs) for kind, verbs in remaining.items() if verbs))

    grant_without()
    old, new = priority_class(f"{tenant.name}-old"), priority_class(f"{tenant.name}-new")
    tenant.write(config_map("stays", data={"version": "1"}), config_map("goes"), old)
    engine.sync().assert_synced()

    changed = [config_map("stays", data={"version": "2"}), new, {**old, "description": "changed"}]
    for resource, verb, hooks in (
        ("configmaps", "patch", []),
        ("configmaps", "delete", []),
        ("pods/log", "get", [job("migrate", annotations={"helm.sh/hook": "pre-upgrade"})]),
    ):
        tenant.write(*changed, *hooks)
        grant_without(resource, verb)
        run = engine.sync()
        assert run.phases[tenant.name] == "Error"
        assert run[tenant.name].gate == ("preflight", Code.MISSING_PERMISSIONS)
        missing = run[tenant.name].result.missing_permissions.missing
        assert [(entry.qualified_resource, entry.namespace, entry.verbs) for entry in missing] == [
            (resource, tenant.name, [verb])
        ]
        assert "selfsubjectrulesreviews" in reviews(run.requests)
        assert not run.requests.on_objects.writes

    tenant.write(*changed)
    grant_without()
    run = engine.sync().assert_synced()
    writes = run.requests.on_objects.writes
    assert {(request.verb, request.resource) for request in writes} == {
        ("patch", "configmaps"),
        ("delete", "configmaps"),
        ("patch", "priorityclasses"),
    }
    assert {(request.caller, request.user) for request in writes} == {("platform", tenant.user)}
    assert_checked_before_first_write(run)


@pytest.mark.long
def test_checked_permissions_match_the_requests_of_every_write_method(tenant: Tenant, kube: Kube) -> None:
    """Some dry runs use `update`, which the sync itself never sends and therefore does not require."""
    replaceable, foreign = {"rendimiento.ai/replace": "true"}, service_account("migrated")
    kube.kubectl("apply", "--namespace", tenant.name, "--validate=false", "--filename=-", text=json.dumps(foreign))
    before = [config_map("changed"), config_map("emptied"), deployment("cleared", replicas=0), service("pruned")]
    tenant.write(*before, job("replaced", annotations=replaceable))
    tenant.grant(rule("*", "*", "*"))
    tenant.engine.sync().assert_synced()

    cleared, replaced = deployment("cleared", replicas=0), job("replaced", annotations=replaceable)
    cleared["spec"]["strategy"] = {"type": "Recreate"}
    replaced["spec"]["template"]["spec"]["containers"][0]["image"] = "another"
    changed = [config_map("changed", data={"key": "other"}), {**config_map("emptied"), "data": {}}, cleared, replaced]
    tenant.write(*changed, secret("created", data={"key": "swordfish"}), foreign, adopt=True)
    needed = {
        ("", "configmaps", "patch"),
        ("apps", "deployments", "patch"),
        ("", "serviceaccounts", "patch"),
        ("", "services", "delete"),
        *(("", "secrets", verb) for verb in ("create", "patch")),
        *(("batch", "jobs", verb) for verb in ("delete", "create", "patch")),
    }

    def sync_without(*withheld: tuple[str, str, str]) -> Run:
        tenant.grant(rule("*", "*", "get list watch"), *(rule(*entry) for entry in needed.difference(withheld)))
        return tenant.engine.sync()

    for withheld in (
        {("apps", "deployments", "patch"), ("", "secrets", "create"), ("batch", "jobs", "create")},
        {("", "serviceaccounts", "patch"), ("batch", "jobs", "delete")},
    ):
        run = sync_without(*withheld)
        result = run[tenant.name].result
        missing = {
            (entry.group, entry.resource, verb) for entry in result.missing_permissions.missing for verb in entry.verbs
        }
        assert (result.phase, missing) == ("Error", withheld)
        assert not run.requests.on_objects.writes

    run = sync_without().assert_synced()
    assert ("update", 403) in {
        (request.verb, request.code) for request in run.requests.for_object("deployments", "cleared")
    }
    item = run[tenant.name].item
    assert item(f"Deployment {tenant.name}/cleared", final=True).request.cleared_fields == [
        ("spec", "strategy", "rollingUpdate")
    ]
    assert item(f"ServiceAccount {tenant.name}/migrated", final=True).ownership.migrated_managers
    # The audit log records an apply that creates an object as a patch.
    sent = {(resource, verb) for _, resource, verb in needed if verb != "create"}
    assert {(request.resource, request.verb) for request in run.requests.on_objects.writes} == sent


def test_missing_permissions_in_a_new_namespace_are_found_before_it_is_created(tenant: Tenant, kube: Kube) -> None:
    name = f"{tenant.name}-new"
    tenant.engine.repository.addon(name, config_map("settings"))
    tenant.grant(rule("", "namespaces", "get create patch"), rule("", "configmaps", "get"))

    run = tenant.engine.sync()

    assert run[name].result.error == (
        f"{tenant.user} is missing permissions: create, patch configmaps"
        f" in namespace {name} (to apply ConfigMap {name}/settings). Grant them to that service account"
    )
    assert not run.requests.on_objects.writes
    assert kube.find("namespace", name) is None


def test_namespaced_role_does_not_permit_pruning_a_cluster_scoped_object(tenant: Tenant, kube: Kube) -> None:
    tenant.write(config_map("stays"), priority_class(tenant.name))
    tenant.grant(rule("scheduling.k8s.io", "priorityclasses", "get create patch"))
    tenant.grant(rule("*", "*", EVERY_VERB), namespace=tenant.name)
    tenant.engine.sync().assert_synced()

    tenant.write(config_map("stays"))
    run = tenant.engine.sync()
    error = run[tenant.name].result.error
    assert f"delete priorityclasses.scheduling.k8s.io (to prune PriorityClass {tenant.name})" in error
    assert not run.requests.on_objects.writes

    by_name = rule("scheduling.k8s.io", "priorityclasses", "get delete") | {"resourceNames": [tenant.name]}
    tenant.grant(by_name, suffix="-by-name")
    tenant.engine.sync().assert_synced()
    assert kube.find("priorityclass", tenant.name) is None


@pytest.mark.long
def test_binding_a_role_from_the_same_sync_needs_no_bind_permission(tenant: Tenant) -> None:
    """Without `bind`, the API server rejects the dry run of a binding whose role does not exist yet."""
    engine, name = tenant.engine, tenant.name
    tenant.grant(rule("", "namespaces configmaps", EVERY_VERB), rule(RBAC_GROUP, "roles rolebindings", EVERY_VERB))
    role: Object = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": "Role", "metadata": {"name": "reader"}}
    role["rules"] = [rule("", "configmaps", "get")]
    binding: Object = {"apiVersion": f"{RBAC_GROUP}/v1", "kind": "RoleBinding", "metadata": {"name": "worker"}}
    binding["roleRef"] = {"apiGroup": RBAC_GROUP, "kind": "Role", "name": "reader"}
    binding["subjects"] = [{"kind": "ServiceAccount", "name": "worker"}]
    tenant.write(role, binding)
    engine.repository.addon(f"{name}-new", role, binding)

    item = engine.sync().assert_synced()[name].item(f"RoleBinding {name}/worker")

    assert (item.action, item.verdict) == ("create", "simulated")
    assert item.reason == Reason(Code.PREREQUISITE_PENDING, object=f"Role {name}/reader")

    # Privilege escalation is still detected before any write.
    role["rules"] = [rule("", "secrets", "get")]
    tenant.write(role, binding, config_map("beside"))
    run = engine.sync()
    assert "attempting to grant RBAC permissions not currently held" in run[name].result.error
    assert not run.requests.on_objects.writes


def test_unused_pvc_is_ready_without_permission_to_read_its_storage_class(tenant: Tenant, kube: Kube) -> None:
    storage: Object = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": tenant.name}}
    kube.create({**storage, "provisioner": "none.example.com", "volumeBindingMode": "WaitForFirstConsumer"})
    tenant.grant(rule("", "persistentvolumeclaims", EVERY_VERB), rule("", "events", "list"), namespace=tenant.name)
    pvc = persistent_volume_claim("later", volume="")
    pvc["spec"]["storageClassName"] = tenant.name
    tenant.write(pvc)

    run = tenant.engine.sync().assert_synced()

    assert {request.code for request in run.requests if request.resource == "storageclasses"} == {403}


def test_permissions_for_pending_hooks_are_checked(tenant: Tenant) -> None:
    migrate = job("migrate", annotations={"helm.sh/hook": "pre-install"})
    later = job("later", annotations={"helm.sh/hook": "pre-upgrade,post-delete"})
    tenant.write(config_map("settings"), migrate, later)
    tenant.grant(rule("", "configmaps", EVERY_VERB), rule("batch", "jobs", "get list watch delete"))

    run = tenant.engine.sync()

    error = run[tenant.name].result.error
    assert f"create jobs.batch in namespace {tenant.name} (to run hook Job {tenant.name}/migrate)" in error
    assert f"get, list, watch pods in namespace {tenant.name}" in error
    assert f"get pods/log in namespace {tenant.name}" in error
    assert not run.requests.on_objects.writes


@pytest.mark.long
def test_permission_checks_are_one_per_namespace_one_for_admins_and_none_without_changes(tenant: Tenant) -> None:
    engine = tenant.engine
    for suffix in ("a", "b"):
        engine.repository.addon(f"{tenant.name}-{suffix}", *(config_map(f"map-{number}") for number in range(5)))
    tenant.grant(rule("", "namespaces configmaps", EVERY_VERB))
    assert reviews(engine.preview().assert_succeeded().requests) == [
        "selfsubjectaccessreviews",
        *["selfsubjectrulesreviews"] * 2,
    ]

    tenant.grant(rule("*", "*", "*"))
    assert reviews(engine.preview().requests) == ["selfsubjectaccessreviews"]

    engine.sync().assert_synced()
    run = engine.sync()
    assert {action for addon in run.details.values() for action in addon.actions.values()} == {"unchanged"}
    assert not [request for request in run.requests if request.resource.startswith("selfsubject")]


def test_read_only_account_gets_a_note_in_a_preview_and_an_error_in_a_sync(tenant: Tenant) -> None:
    tenant.write(config_map("a"), config_map("b"), job("c"))
    tenant.grant(rule("", "configmaps namespaces", "get list"), rule("batch", "jobs", "get list"))

    preview, sync = tenant.engine.preview(), tenant.engine.sync()

    result = preview[tenant.name].result
    assert (result.phase, result.error) == ("", "")
    assert (result.code, result.missing_permissions.read_only) == (Code.MISSING_PERMISSIONS, True)
    assert result.message.startswith(f"{tenant.user} has read-only access")
    assert "create, patch configmaps" in result.message
    assert not preview.requests.writes
    assert (sync.phases, sync.reason(tenant.name)) == ({tenant.name: "Error"}, Code.MISSING_PERMISSIONS)
    assert not sync.requests.on_objects.writes
