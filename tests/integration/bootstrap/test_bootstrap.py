"""Bootstrap prepares a cluster, can be repeated, and can be removed without losing an inventory.

These tests delete the Addon CRD, so they have their own cluster. Each test starts without a bootstrap.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import (
    INVALID_FILES_CONFIG_MAP,
    VIEWER_ROLE,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_bootstrap
from local_cluster import Cluster
from tests.support.audit import Audit
from tests.support.clusters import running_cluster
from tests.support.engine import Engine, Result
from tests.support.identities import create_service_account_kubeconfig, service_account_user
from tests.support.kube import Kube, KubeError, Object, wait_until
from tests.support.objects import config_map, namespace, secret

PLAYBOOK = "rendimiento.addons.bootstrap"
CRD = "addons.rendimiento.ai"
STATE = "rendimiento-system"
CRD_TITLE = f"CustomResourceDefinition {CRD}"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory, _no_secret_leaks: None) -> Iterator[Cluster]:
    with running_cluster(tmp_path_factory.mktemp("bootstrap-cluster")) as cluster:
        yield cluster


@pytest.fixture(autouse=True)
def _purge(engine: Engine) -> Iterator[None]:
    yield
    remove(engine, purge=True)


def bootstrap(engine: Engine, **options: Any) -> Result:
    result = engine.call(addon_bootstrap, **options)
    assert not result.get("failed"), result
    return result


def changes(engine: Engine, **options: Any) -> list[str]:
    """Bootstrap and return the changes, such as `created Namespace name`."""
    result = bootstrap(engine, **options)
    return [f"{state} {title}" for state in ("created", "updated", "removed") for title in result[state]]


def remove(engine: Engine, **options: Any) -> dict[str, str]:
    """Remove the bootstrap. Return `removed`, or the reason code of a kept object, by title."""
    result = bootstrap(engine, state="absent", **options)
    return dict.fromkeys(result["removed"], "removed") | {kept["object"]: kept["reason"] for kept in result["kept"]}


def hash_key(kube: Kube, state_namespace: str = STATE) -> str:
    return str(kube.get("secret", "addon-key", state_namespace)["data"]["key"])


def test_preview_works_without_bootstrap_and_sync_names_the_playbook(engine: Engine) -> None:
    engine.repository.addon("unprepared", config_map("settings"))

    sync, preview = engine.sync().assert_failed(), engine.preview().assert_succeeded()

    assert sync.result("definitions")["reason"] == Code.NOT_BOOTSTRAPPED
    assert CRD in sync.error
    assert PLAYBOOK in sync.error
    assert sync.output.count("[ERROR]") == 1
    assert (preview.phases, preview.counts("unprepared")) == ({"unprepared": "Pending"}, {"created": 2})
    assert "+++ after: ConfigMap unprepared/settings (create, simulated)" in preview.output
    assert not sync.requests.writes
    assert not preview.requests.writes


def test_bootstrap_is_previewable_idempotent_and_never_prints_the_key(engine: Engine, kube: Kube, audit: Audit) -> None:
    mark = audit.mark()
    preview = bootstrap(engine, check=True, diff=True)
    assert preview["changed"]
    kinds = {diff["after_header"].split()[0] for diff in preview["diff"]}
    assert kinds >= {"CustomResourceDefinition", "ServiceAccount", "ClusterRoleBinding", "Secret"}
    assert not audit.since(mark).writes

    result = bootstrap(engine, diff=True)
    key = hash_key(kube)
    assert (result["changed"], result["created"]) == (True, preview["created"])
    assert key not in str(result)

    mark = audit.mark()
    assert not bootstrap(engine)["changed"]
    assert not audit.since(mark).writes
    assert hash_key(kube) == key


def test_missing_hash_key_stops_a_sync_but_not_a_preview(engine: Engine, kube: Kube) -> None:
    bootstrap(engine)
    engine.repository.addon("keyless", config_map("settings"))
    engine.sync().assert_synced()

    kube.delete("secret", "addon-key", STATE)

    sync = engine.sync().assert_failed()
    assert sync.result("definitions")["reason"] == Code.NOT_BOOTSTRAPPED
    assert "addon-key" in sync.error
    assert PLAYBOOK in sync.error
    assert engine.preview().assert_succeeded().counts("keyless") == {"unchanged": 2}


def test_second_state_namespace_reuses_the_cluster_wide_objects(engine: Engine, kube: Kube) -> None:
    bootstrap(engine)
    state_ns = "second-state"

    previewed = changes(engine, state_namespace=state_ns, check=True)

    assert previewed == [
        f"created Namespace {state_ns}",
        f"created ServiceAccount {state_ns}/rendimiento-addons",
        f"created Role {state_ns}/rendimiento-addons-platform",
        f"created Role {state_ns}/rendimiento-addons-previewer",
        f"created Secret {state_ns}/addon-key",
        "updated ClusterRoleBinding rendimiento-addons",
        "updated ClusterRole rendimiento-addons-platform",
        "updated ClusterRole rendimiento-addons-previewer",
    ]
    assert changes(engine, state_namespace=state_ns) == previewed
    assert changes(engine, state_namespace=state_ns) == []
    # Without subjects, the roles are not bound.
    bindings = [*kube.list("clusterrolebindings"), *kube.list("rolebindings")]
    assert not [binding for binding in bindings if binding["metadata"]["name"].startswith("rendimiento-addons-")]


def test_subjects_of_each_role_get_only_the_permissions_for_their_task(
    engine: Engine, cluster: Cluster, kube: Kube, tmp_path: Path
) -> None:
    state_ns, roles = "bound-state", ("platform", "previewer", "viewer")
    engine, impersonated = engine.using(state_namespace=state_ns), service_account_user(state_ns, "rendimiento-addons")
    bootstrap(engine)
    kube.create(namespace("people"))
    kubeconfigs = {role: create_service_account_kubeconfig(cluster, kube, "people", role, tmp_path) for role in roles}
    subjects = {f"{role}_subjects": [{"kind": "ServiceAccount", "name": role, "namespace": "people"}] for role in roles}
    assert len(changes(engine, **subjects)) == 5
    assert changes(engine) == [], "omitted subjects must keep their bindings"
    engine.repository.addon("bound", config_map("settings"))
    engine.repository.define("bound-invalid", prune="maybe")
    engine = engine.using(only=["bound"])

    preview = engine.preview(kubeconfig=kubeconfigs["previewer"], impersonate=impersonated)
    sync = engine.sync(kubeconfig=kubeconfigs["platform"], impersonate=impersonated).assert_synced()

    assert preview["bound"].plan.count_by_action() == {"create": 2}
    assert not preview.requests.writes
    assert not [str(request) for request in sync.requests if request.code in (401, 403)]
    assert sync.requests.on_objects_outside(state_ns).writes.users() == {impersonated}
    viewer, previewer = (Kube(kubeconfigs[role], cluster.binaries["kubectl"]) for role in ("viewer", "previewer"))
    assert viewer.phase("bound") == "Synced"
    assert "bound-invalid" in str(viewer.get("configmap", INVALID_FILES_CONFIG_MAP, state_ns)["data"])
    for user, verb, resource, allowed in (
        (viewer, "get", "secrets", False),
        (viewer, "impersonate", "serviceaccounts/rendimiento-addons", False),
        (viewer, "patch", CRD, False),
        (viewer, "get", f"configmaps/{INVALID_FILES_CONFIG_MAP}", True),
        (viewer, "get", "configmaps", False),
        (previewer, "get", f"configmaps/{INVALID_FILES_CONFIG_MAP}", True),
        (previewer, "patch", f"configmaps/{INVALID_FILES_CONFIG_MAP}", False),
        (previewer, "get", "secrets", True),
        (previewer, "create", "leases", False),
        (previewer, "patch", CRD, False),
    ):
        assert user.can_i(verb, resource, state_ns) == allowed, (verb, resource)
    with pytest.raises(KubeError, match=r"^403 "):
        previewer.patch("radd", "bound", {}, subresource="status")
    view = kube.get("clusterrole", "view")
    assert any("rendimiento.ai" in rule["apiGroups"] for rule in view["rules"]), "the view role must include Addons"

    assert changes(engine, viewer_subjects=[]) == [f"removed ClusterRoleBinding {VIEWER_ROLE}"]
    wait_until(lambda: not viewer.can_i("get", CRD, state_ns), "the viewer has lost access")


@pytest.mark.long
def test_bootstrap_over_another_crd_version_loses_no_addon_resource(engine: Engine, kube: Kube) -> None:
    def stored() -> tuple[object, ...]:
        crd, addon = kube.get("crd", CRD), kube.addon("versioned")
        uids = crd["metadata"]["uid"], addon["metadata"]["uid"]
        return uids, crd["status"]["storedVersions"], addon["spec"], addon["status"]

    def replace_versions(*versions: Object) -> None:
        kube.patch("crd", CRD, {"spec": {"versions": versions}}, manager="kubectl-replace")

    bootstrap(engine)
    engine.repository.addon("versioned", config_map("settings"))
    engine.sync().assert_synced()
    before, spec, uid = stored(), kube.get("crd", CRD)["spec"], kube.addon("versioned")["metadata"]["uid"]
    [current] = spec["versions"]

    older = copy.deepcopy(current)
    del older["additionalPrinterColumns"][3:]
    del older["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]["hookRuns"]
    replace_versions(older)
    assert changes(engine) == [f"updated {CRD_TITLE}"]
    assert (stored(), kube.get("crd", CRD)["spec"]) == (before, spec)

    # Addon resources may already be stored in a newer version.
    replace_versions(current | {"storage": False}, current | {"name": "v1beta1"})
    rejected = engine.call(addon_bootstrap)
    assert rejected["reason"] == Code.BOOTSTRAP_FAILED
    assert "version v1beta1" in rejected["msg"]
    assert kube.addon("versioned")["metadata"]["uid"] == uid

    # After a storage migration, the newer version can be removed.
    replace_versions(current, current | {"name": "v1beta1", "storage": False})
    kube.patch("crd", CRD, {"status": {"storedVersions": ["v1alpha1"]}}, subresource="status")
    assert changes(engine) == [f"updated {CRD_TITLE}"]
    assert stored() == before


def test_removal_keeps_addon_resources_unless_purged(engine: Engine, kube: Kube, audit: Audit) -> None:
    state_ns = "removed-state"
    engine = engine.using(state_namespace=state_ns)
    key_title, namespace_title = f"Secret {state_ns}/addon-key", f"Namespace {state_ns}"
    bootstrap(engine, platform_subjects=[{"kind": "Group", "name": "operators"}])
    engine.repository.addon("staying", config_map("settings"))
    engine.sync().assert_synced()
    kube.create(config_map("foreign", state_ns), config_map(INVALID_FILES_CONFIG_MAP, state_ns))
    key, mark = hash_key(kube, state_ns), audit.mark()

    previewed = remove(engine, check=True)

    assert not audit.since(mark).writes
    assert remove(engine) == previewed
    removed = {title.split()[0] for title, result in previewed.items() if result == "removed"}
    assert removed == {"ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "ServiceAccount", "ConfigMap"}
    assert previewed[CRD_TITLE] == previewed[key_title] == Code.STATE_IN_USE
    assert previewed[namespace_title] == Code.PROTECTED_KIND
    assert kube.phase("staying") == "Synced"
    repeated = bootstrap(engine, state="absent")
    assert not repeated["changed"]
    assert "Addon resource staying" in repeated["warnings"][0]

    assert f"created ServiceAccount {state_ns}/rendimiento-addons" in changes(engine)
    assert hash_key(kube, state_ns) == key

    purged = remove(engine, purge=True)
    assert purged["Addon staying"] == purged[CRD_TITLE] == purged[key_title] == "removed"
    assert purged[namespace_title] == Code.PROTECTED_KIND
    assert kube.find("crd", CRD) is None
    assert kube.find("configmap", "settings", "staying")
    assert kube.find("configmap", "foreign", state_ns)

    # The state namespace is kept even if it is empty.
    kube.delete("configmap", "foreign", state_ns)
    assert remove(engine) == {namespace_title: Code.PROTECTED_KIND}
    assert kube.get("namespace", state_ns)["status"]["phase"] == "Active"
    assert remove(engine, state_namespace="never-created") == {}


def test_removal_keeps_tombstones_unless_purged(engine: Engine, kube: Kube) -> None:
    """A tombstone is the only inventory of an add-on that was removed from git."""
    state_ns = "tombstone-state"
    engine = engine.using(state_namespace=state_ns)
    key_title, tombstone_title = f"Secret {state_ns}/addon-key", f"Secret {state_ns}/addon-left-tombstone"
    bootstrap(engine)
    engine.repository.addon("left", config_map("settings"))
    engine.sync().assert_synced()
    engine.repository.undefine("left")
    assert engine.sync()["left"].result.resource_deleted
    kube.create(secret("foreign", state_ns, {"password": "swordfish"}))
    key = hash_key(kube, state_ns)

    previewed = remove(engine, check=True)

    assert remove(engine) == previewed
    assert previewed[key_title] == previewed[tombstone_title] == Code.STATE_IN_USE
    assert "tombstone left" in bootstrap(engine, state="absent", check=True)["warnings"][0]
    assert previewed[CRD_TITLE] == "removed"
    assert kube.find("secret", "addon-left-tombstone", state_ns)
    assert hash_key(kube, state_ns) == key

    assert remove(engine, purge=True) == {
        key_title: "removed",
        tombstone_title: "removed",
        f"Secret {state_ns}/addon-left-applied": "removed",
        f"Namespace {state_ns}": Code.PROTECTED_KIND,
    }
    assert kube.find("secret", "foreign", state_ns)
