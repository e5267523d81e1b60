"""Tests for the workloads, user permissions and audit log of the local cluster."""

from __future__ import annotations

import pytest

from local_cluster import Cluster
from tests.support.audit import Audit
from tests.support.clusters import connect
from tests.support.hook_objects import bare_pod, hook_job
from tests.support.kube import Kube, KubeError, conditions, wait_until
from tests.support.objects import config_map, custom_resource_definition, deployment

STATE_NAMESPACE = "rendimiento-system"
SERVICE_ACCOUNT = f"system:serviceaccount:{STATE_NAMESPACE}:rendimiento-addons"


@pytest.mark.smoke
def test_workloads_become_ready_complete_fail_and_terminate(kube: Kube) -> None:
    kube.create(deployment("sim-web", replicas=2), hook_job("sim-done"), hook_job("sim-fails", "fail"))
    kube.create(bare_pod("sim-hangs", "hang"), bare_pod("sim-crashes", "unready"))

    def wait_for_condition(kind: str, name: str, condition: str, status: str = "True") -> None:
        wait_until(lambda: conditions(kube.get(kind, name)).get(condition) == status, f"{name} is {condition}={status}")

    wait_for_condition("deployment", "sim-web", "Available")
    wait_for_condition("job", "sim-done", "Complete")
    wait_for_condition("job", "sim-fails", "Failed")
    wait_for_condition("pod", "sim-hangs", "Ready")
    wait_for_condition("pod", "sim-crashes", "Ready", "False")
    assert kube.kubectl("logs", "sim-hangs", "--tail=1") == "line 40 of the log\n"
    kube.delete("pod", "sim-hangs")


def test_platform_user_manages_state_and_impersonates_only_the_service_account(cluster: Cluster) -> None:
    platform = connect(cluster, "platform")
    for resource in ("radd", "leases", "secrets"):
        assert platform.can_i("create", resource, STATE_NAMESPACE)
    assert platform.can_i("impersonate", "serviceaccounts/rendimiento-addons", STATE_NAMESPACE)
    assert not platform.can_i("impersonate", "serviceaccounts/default", STATE_NAMESPACE)
    assert not platform.can_i("get", "secrets", "default")
    assert not platform.can_i("get", "configmaps", STATE_NAMESPACE)


def test_viewer_reads_everything_except_secrets_and_new_crds_after_the_next_up(cluster: Cluster, kube: Kube) -> None:
    viewer = connect(cluster, "viewer")
    assert all(viewer.can_i("list", kind, "") for kind in ("pods", "nodes", "deployments", "clusterroles", "crd"))
    assert not viewer.can_i("get", "secrets", "default")
    assert not viewer.can_i("create", "configmaps", "default")

    kube.create(custom_resource_definition("sim.example.com", "Thing"))
    things = "things.sim.example.com"
    wait_until(
        lambda: kube.serves(things) and not cluster.up() and viewer.can_i("list", things, ""),
        "the viewer can list the new resource",
    )


def test_audit_log_records_users_dry_runs_and_impersonation(cluster: Cluster, kube: Kube, audit: Audit) -> None:
    path, offset = "/api/v1/namespaces/default/configmaps", audit.mark()
    kube.request("POST", f"{path}?dryRun=All", config_map("sim-audited"))
    with pytest.raises(KubeError):
        connect(cluster, "platform").request(
            "GET", f"{path}/sim-audited", headers={"Impersonate-User": SERVICE_ACCOUNT}
        )

    requests = audit.since(offset).for_object("configmaps", "sim-audited")
    assert {(request.verb, request.dry_run, request.caller, request.user, request.code) for request in requests} == {
        ("create", True, "admin", "admin", 201),
        ("get", False, "platform", SERVICE_ACCOUNT, 404),
    }
