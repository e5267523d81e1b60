"""A sync asks the API server for its permissions and reports the missing ones before it writes anything."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import count
from typing import Any

import pytest

from local_cluster import Cluster
from tests.support.audit import Requests
from tests.support.engine import Engine, Run
from tests.support.hook_objects import account as service_account
from tests.support.identities import RBAC, account, grant, rule
from tests.support.kube import Kube
from tests.support.objects import Object, config_map, deployment, job, namespace, secret, service, volume_claim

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
    user = account(name, "acting")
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
    engine.sync().synced()

    kube.create(namespace(other))
    tenant.grant(rule("", "configmaps", EVERY_VERB), namespace=other)
    tenant.write(config_map("stays", data={"version": "2"}), job("work"))
    engine.repository.addon(other, config_map("other"), namespace=other)
    engine.repository.addon(dependent, config_map("dependent"), namespace=other, dependsOn=[denied])
    for check in (True, False):
        run = engine.sync(check=check)
        outcome = run[denied].outcome
        assert outcome.phase == "Error"
        assert f"delete configmaps in namespace {denied} (to prune ConfigMap {denied}/goes)" in outcome.error
        assert f"get, create, patch jobs.batch in namespace {denied} (to apply Job {denied}/work)" in outcome.error
        assert "Grant them to that account" in outcome.error
        assert [missing.verbs for missing in outcome.rights.missing] == [["delete"], ["get", "create", "patch"]]
        assert not [str(request) for request in run.requests.writes if request.namespace == denied]
        assert run[other].outcome.phase == ("" if check else "Synced")
        assert run[dependent].outcome.skipped
    assert_checked_before_first_write(run)

    tenant.grant(rule("", "configmaps", EVERY_VERB), rule("batch", "jobs", EVERY_VERB), namespace=denied)
    run = engine.sync().synced()
    assert run.requests.on_objects.writes.users() == {tenant.user}
    assert kube.find("configmap", "goes", denied) is None


@pytest.mark.long
def test_one_missing_verb_stops_a_sync_by_the_platform_user_before_any_write(
    tenant: Tenant, kube: Kube, cluster: Cluster
) -> None:
    impersonation = rule("", "serviceaccounts", "get impersonate") | {"resourceNames": ["acting"]}
    grant(kube, f"{tenant.name}-caller", "platform", [impersonation], tenant.name)
    engine = tenant.engine.using(kubeconfig=cluster.kubeconfig_of("platform"))
    role = {
        ("", "configmaps"): EVERY_VERB,
        ("scheduling.k8s.io", "priorityclasses"): EVERY_VERB,
        ("batch", "jobs"): EVERY_VERB,
        ("", "pods"): "get list watch",
        ("", "pods/log"): "get",
    }

    def grant_without(resource: str = "", verb: str = "") -> None:
        remaining = {
            kind: " ".join(each for each in verbs.split() if (kind[1], each) != (resource, verb))
            for kind, verbs in role.items()
        }
        tenant.grant(*(rule(*kind, verbs) for kind, verbs in remaining.items() if verbs))

    grant_without()
    old, new = priority_class(f"{tenant.name}-old"), priority_class(f"{tenant.name}-new")
    tenant.write(config_map("stays", data={"version": "1"}), config_map("goes"), old)
    engine.sync().synced()

    changed = [config_map("stays", data={"version": "2"}), new, {**old, "description": "changed"}]
    for resource, verb, hooks in (
        ("configmaps", "patch", []),
        ("configmaps", "delete", []),
        ("pods/log", "get", [job("migrate", annotations={"helm.sh/hook": "pre-upgrade"})]),
    ):
        tenant.write(*changed, *hooks)
        grant_without(resource, verb)
        run = engine.sync()
        assert (run.phases[tenant.name], run[tenant.name].gate[0]) == ("Error", "refused")
        missing = run[tenant.name].outcome.rights.missing
        assert [(each.kind, each.namespace, each.verbs) for each in missing] == [(resource, tenant.name, [verb])]
        assert "selfsubjectrulesreviews" in reviews(run.requests)
        assert not run.requests.on_objects.writes

    tenant.write(*changed)
    grant_without()
    run = engine.sync().synced()
    writes = run.requests.on_objects.writes
    assert {(each.verb, each.resource) for each in writes} == {
        ("patch", "configmaps"),
        ("delete", "configmaps"),
        ("patch", "priorityclasses"),
    }
    assert {(each.caller, each.user) for each in writes} == {("platform", tenant.user)}
    assert_checked_before_first_write(run)


@pytest.mark.long
def test_checked_permissions_match_the_requests_of_every_write_method(tenant: Tenant, kube: Kube) -> None:
    """Some dry runs use `update`, which the sync itself never sends and therefore does not require."""
    replaceable, foreign = {"rendimiento.ai/replace": "true"}, service_account("migrated")
    kube.kubectl("apply", "--namespace", tenant.name, "--validate=false", "--filename=-", text=json.dumps(foreign))
    before = [config_map("changed"), config_map("emptied"), deployment("cleared", replicas=0), service("pruned")]
    tenant.write(*before, job("replaced", annotations=replaceable))
    tenant.grant(rule("*", "*", "*"))
    tenant.engine.sync().synced()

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
        tenant.grant(rule("*", "*", "get list watch"), *(rule(*each) for each in needed.difference(withheld)))
        return tenant.engine.sync()

    for withheld in (
        {("apps", "deployments", "patch"), ("", "secrets", "create"), ("batch", "jobs", "create")},
        {("", "serviceaccounts", "patch"), ("batch", "jobs", "delete")},
    ):
        run = sync_without(*withheld)
        outcome = run[tenant.name].outcome
        missing = {(each.group, each.resource, verb) for each in outcome.rights.missing for verb in each.verbs}
        assert (outcome.phase, missing) == ("Error", withheld)
        assert not run.requests.on_objects.writes

    run = sync_without().synced()
    assert ("update", 403) in {(each.verb, each.code) for each in run.requests.of("deployments", "cleared")}
    item = run[tenant.name].item
    assert item(f"Deployment {tenant.name}/cleared", final=True).clears == [("spec", "strategy", "rollingUpdate")]
    assert item(f"ServiceAccount {tenant.name}/migrated", final=True).absorbs
    # The audit log records an apply that creates an object as a patch.
    sent = {(resource, verb) for _, resource, verb in needed if verb != "create"}
    assert {(each.resource, each.verb) for each in run.requests.on_objects.writes} == sent


def test_missing_permissions_in_a_new_namespace_are_found_before_it_is_created(tenant: Tenant, kube: Kube) -> None:
    name = f"{tenant.name}-new"
    tenant.engine.repository.addon(name, config_map("settings"))
    tenant.grant(rule("", "namespaces", "get create patch"), rule("", "configmaps", "get"))

    run = tenant.engine.sync()

    assert run[name].outcome.error == (
        f"add-on {name}: {tenant.user} lacks rights that a sync needs: create, patch configmaps"
        f" in namespace {name} (to apply ConfigMap {name}/settings). Grant them to that account"
    )
    assert not run.requests.on_objects.writes
    assert kube.find("namespace", name) is None


def test_namespaced_role_does_not_permit_pruning_a_cluster_scoped_object(tenant: Tenant, kube: Kube) -> None:
    tenant.write(config_map("stays"), priority_class(tenant.name))
    tenant.grant(rule("scheduling.k8s.io", "priorityclasses", "get create patch"))
    tenant.grant(rule("*", "*", EVERY_VERB), namespace=tenant.name)
    tenant.engine.sync().synced()

    tenant.write(config_map("stays"))
    run = tenant.engine.sync()
    error = run[tenant.name].outcome.error
    assert f"delete priorityclasses.scheduling.k8s.io (to prune PriorityClass {tenant.name})" in error
    assert not run.requests.on_objects.writes

    by_name = rule("scheduling.k8s.io", "priorityclasses", "get delete") | {"resourceNames": [tenant.name]}
    tenant.grant(by_name, suffix="-by-name")
    tenant.engine.sync().synced()
    assert kube.find("priorityclass", tenant.name) is None


@pytest.mark.long
def test_binding_a_role_from_the_same_sync_needs_no_bind_permission(tenant: Tenant) -> None:
    """Without `bind`, the API server rejects the dry run of a binding whose role does not exist yet."""
    engine, name = tenant.engine, tenant.name
    tenant.grant(rule("", "namespaces configmaps", EVERY_VERB), rule(RBAC, "roles rolebindings", EVERY_VERB))
    role: Object = {"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": {"name": "reader"}}
    role["rules"] = [rule("", "configmaps", "get")]
    binding: Object = {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": {"name": "worker"}}
    binding["roleRef"] = {"apiGroup": RBAC, "kind": "Role", "name": "reader"}
    binding["subjects"] = [{"kind": "ServiceAccount", "name": "worker"}]
    tenant.write(role, binding)
    engine.repository.addon(f"{name}-new", role, binding)

    item = engine.sync().synced()[name].item(f"RoleBinding {name}/worker")

    assert (item.action, item.verdict) == ("create", "simulated")
    assert item.reason == f"needs Role {name}/reader, which comes with this run"

    # Privilege escalation is still detected before any write.
    role["rules"] = [rule("", "secrets", "get")]
    tenant.write(role, binding, config_map("beside"))
    run = engine.sync()
    assert "attempting to grant RBAC permissions not currently held" in run[name].outcome.error
    assert not run.requests.on_objects.writes


def test_unused_pvc_is_ready_without_permission_to_read_its_storage_class(tenant: Tenant, kube: Kube) -> None:
    storage: Object = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": tenant.name}}
    kube.create({**storage, "provisioner": "none.example.com", "volumeBindingMode": "WaitForFirstConsumer"})
    tenant.grant(rule("", "persistentvolumeclaims", EVERY_VERB), rule("", "events", "list"), namespace=tenant.name)
    pvc = volume_claim("later", volume="")
    pvc["spec"]["storageClassName"] = tenant.name
    tenant.write(pvc)

    run = tenant.engine.sync().synced()

    assert {request.code for request in run.requests if request.resource == "storageclasses"} == {403}


def test_permissions_for_pending_hooks_are_checked(tenant: Tenant) -> None:
    migrate = job("migrate", annotations={"helm.sh/hook": "pre-install"})
    later = job("later", annotations={"helm.sh/hook": "pre-upgrade,post-delete"})
    tenant.write(config_map("settings"), migrate, later)
    tenant.grant(rule("", "configmaps", EVERY_VERB), rule("batch", "jobs", "get list watch delete"))

    run = tenant.engine.sync()

    error = run[tenant.name].outcome.error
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
    assert reviews(engine.preview().succeeded().requests) == [
        "selfsubjectaccessreviews",
        *["selfsubjectrulesreviews"] * 2,
    ]

    tenant.grant(rule("*", "*", "*"))
    assert reviews(engine.preview().requests) == ["selfsubjectaccessreviews"]

    engine.sync().synced()
    run = engine.sync()
    assert {action for addon in run.details.values() for action in addon.actions.values()} == {"unchanged"}
    assert not [request for request in run.requests if request.resource.startswith("selfsubject")]


def test_read_only_account_gets_a_note_in_a_preview_and_an_error_in_a_sync(tenant: Tenant) -> None:
    tenant.write(config_map("a"), config_map("b"), job("c"))
    tenant.grant(rule("", "configmaps namespaces", "get list"), rule("batch", "jobs", "get list"))

    preview, sync = tenant.engine.preview(), tenant.engine.sync()

    outcome = preview[tenant.name].outcome
    assert (outcome.phase, outcome.error) == ("", "")
    assert outcome.message.startswith(
        f"{tenant.user} has no right to write here, and a sync needs create, patch configmaps"
    )
    assert not preview.requests.writes
    assert sync.phases == {tenant.name: "Error"}
    assert not sync.requests.on_objects.writes
