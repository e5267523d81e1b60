"""`addon_info` reports the Addon resources and the live health of their objects, using only read requests."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_info
from local_cluster import Cluster
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.identities import IMPERSONATED_USER
from tests.support.kube import Kube
from tests.support.objects import config_map, deployment, namespace, secret, service

NAMESPACE = "status-apps"
NAMES = HEALTHY, BROKEN, RULED, MANUAL = ["status-healthy", "status-broken", "status-ruled", "status-manual"]
SECRET_VALUE = "status-secret-value"


@pytest.fixture(scope="module")
def engine(new_engine: Callable[[], Engine], kube: Kube) -> Engine:
    """Sync the add-ons, and then change their objects without a sync."""
    engine = new_engine()
    kube.create(namespace(NAMESPACE))
    add = engine.repository.addon
    token = secret("token", data={"token": SECRET_VALUE})
    add(HEALTHY, service("web"), service("unlabeled"), token, namespace=NAMESPACE, title="Web", category="apps")
    add(BROKEN, service("gone"), deployment("stuck", outcome="unready"), namespace=NAMESPACE, wait=0)
    rule = {"kind": "ConfigMap", "jsonPath": "{.data.state}", "value": "up"}
    add(RULED, config_map("state", data={"state": "up"}), namespace=NAMESPACE, ready=[rule])
    add(MANUAL, config_map("one"), config_map("two"), namespace=NAMESPACE, manualSync=True)
    engine.sync(started_by="the nightly job").assert_synced(HEALTHY, BROKEN, RULED)

    kube.label("service", "unlabeled", {"rendimiento.ai/addon": None}, NAMESPACE)
    kube.delete("service", "gone", NAMESPACE)
    kube.patch("configmap", "state", {"data": {"state": SECRET_VALUE}}, NAMESPACE)
    return engine


def test_reports_last_sync_and_writes_json_file(engine: Engine, tmp_path: Path) -> None:
    file = tmp_path / "status.json"

    result = engine.call(addon_info, name=NAMES, status_file=file, check=True)

    healthy, manual = result["addons"][HEALTHY], result["addons"][MANUAL]
    assert (healthy["title"], healthy["category"], healthy["namespace"]) == ("Web", "apps", NAMESPACE)
    assert (healthy["phase"], healthy["pending"], healthy["pause"]) == ("Synced", {}, None)
    assert healthy["commit"] == engine.repository.git("rev-parse", "HEAD")
    assert (healthy["last_change"]["user"], healthy["last_change"]["started_by"]) == ("admin", "the nightly job")
    assert (manual["phase"], manual["pending"], manual["last_change"]) == ("OutOfSync", {"create": 2}, None)
    assert not result["changed"]
    expected = {"addons": result["addons"], "invalid_files": []}
    assert json.loads(file.read_text()) == result["ansible_stats"]["data"]["addon_status"] == expected


@pytest.mark.parametrize(("user", "impersonate"), [("viewer", ""), ("platform", IMPERSONATED_USER)])
def test_observes_live_health_with_one_list_per_kind(
    engine: Engine, cluster: Cluster, audit: Audit, user: str, impersonate: str
) -> None:
    mark = audit.mark()

    result = engine.call(addon_info, name=NAMES, kubeconfig=cluster.get_kubeconfig(user), impersonate=impersonate)

    requests = audit.since(mark)
    assert {
        name: (addon["health"], [entry["object"] for entry in addon["unhealthy_objects"]])
        for name, addon in result["addons"].items()
    } == {
        HEALTHY: ("Healthy", []),
        BROKEN: ("Unhealthy", [f"Service {NAMESPACE}/gone", f"Deployment {NAMESPACE}/stuck"]),
        RULED: ("Unhealthy", [f"ConfigMap {NAMESPACE}/state"]),
        MANUAL: ("Unknown", []),
    }
    assert "warnings" not in result
    assert SECRET_VALUE not in str(result)
    assert {request.verb for request in requests} == {"get", "list"}
    lists = sorted(request.resource for request in requests if request.verb == "list")
    assert lists == ["addons", "configmaps", "deployments", "services"]
    assert {request.user for request in requests if request.namespace == NAMESPACE} == {impersonate or user}


def test_health_is_unknown_without_permission_to_read_objects(engine: Engine, cluster: Cluster) -> None:
    result = engine.call(addon_info, name=NAMES, kubeconfig=cluster.get_kubeconfig("platform"))

    assert {(addon["health"], *addon["unhealthy_objects"]) for addon in result["addons"].values()} == {("Unknown",)}
    [warning] = result["warnings"]
    assert "addon_impersonate" in warning


def test_rule_that_was_added_by_hand_cannot_read_a_secret(engine: Engine, kube: Kube, audit: Audit) -> None:
    kube.patch("radd", HEALTHY, {"spec": {"ready": [{"kind": "Secret", "jsonPath": "{.data.token}"}]}})
    mark = audit.mark()

    result = engine.call(addon_info, name=[HEALTHY])

    kube.patch("radd", HEALTHY, {"spec": {"ready": None}})
    assert (result["addons"][HEALTHY]["health"], len(result["warnings"])) == ("Unknown", 1)
    assert "secrets" not in {request.resource for request in audit.since(mark)}


def test_unknown_name_gets_a_suggestion(engine: Engine) -> None:
    result = engine.call(addon_info, name=["status-helthy"])

    assert result["reason"] == Code.UNKNOWN_ADDON
    assert HEALTHY in result["msg"]


@pytest.mark.long
def test_playbook_prints_table_and_does_not_template_annotations(engine: Engine, kube: Kube, tmp_path: Path) -> None:
    kube.annotate_addon(RULED, **{"paused": "true", "paused-reason": "{{ 6 * 7 }}"})
    file = tmp_path / "status.json"

    run = Ansible(engine).run("status", name=f"{HEALTHY}, {RULED}", status_file=file, impersonate="")

    assert (run.returncode, run.changed) == (0, 0), run.output
    assert "{{ 6 * 7 }}" in run.output
    assert json.loads(file.read_text())["addons"].keys() == {HEALTHY, RULED}
