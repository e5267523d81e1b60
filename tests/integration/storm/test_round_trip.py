"""One storm over every supported kind of workload, as the platform user."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_info
from local_cluster import Cluster
from tests.integration.storm.storms import (
    StormRun,
    autoscaler,
    cron_job,
    has_saved_state,
    scalable_crd,
    shut_down,
    snapshot,
    start_up,
    workload,
)
from tests.support.audit import Audit, Requests
from tests.support.engine import Engine, Result, Run
from tests.support.identities import IMPERSONATED_USER
from tests.support.kube import Kube, Object
from tests.support.objects import custom_resource, service

pytestmark = pytest.mark.smoke

NAMESPACE = "storm-trip"
CNPG, QUEUES = "postgresql.cnpg.io", "queues.storm.test"
KINDS = ("deployment", "statefulset", "cronjob", f"clusters.{CNPG}", f"queues.{QUEUES}")
SHUTDOWN_ORDER = [
    ["Deployment storm-trip/outsider"],
    ["CronJob storm-trip/report"],
    ["Deployment storm-trip/web"],
    ["Cluster storm-trip/postgres", "Queue storm-trip/jobs", "StatefulSet storm-trip/cache"],
    ["Deployment storm-trip/operator"],
]
WEBHOOK = {
    "apiVersion": "admissionregistration.k8s.io/v1",
    "kind": "ValidatingWebhookConfiguration",
    "metadata": {"name": "storm-trip"},
    "webhooks": [
        {
            "name": "trip.storm.test",
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "clientConfig": {"service": {"name": "webhook", "namespace": NAMESPACE}},
        }
    ],
}


@dataclass
class Storm:
    """The runs of the storm in their order, and the objects before, during and after it."""

    before: dict[str, Object]
    preview: StormRun
    preview_requests: Requests
    shutdown: StormRun
    during: dict[str, Object]
    pods: set[str]
    repeated: StormRun
    sync: Run
    startup_preview: StormRun
    startup: StormRun
    requests: Requests
    after: dict[str, Object]
    status: Result
    next_preview: Run


def install(engine: Engine, kube: Kube) -> None:
    def addon(name: str, *objects: Object, **fields: object) -> None:
        engine.repository.addon(name, *objects, namespace=NAMESPACE, **fields)

    dependent = {"dependsOn": ["trip-operator"]}
    crds = scalable_crd(CNPG, "Cluster", minimum=1), scalable_crd(QUEUES, "Queue")
    addon("trip-operator", *crds, workload("operator"), createNamespace=True)
    postgres, queue = (
        custom_resource(CNPG, "Cluster", "postgres", size=3),
        custom_resource(QUEUES, "Queue", "jobs", size=2),
    )
    addon("trip-data", postgres, queue, workload("cache", kind="StatefulSet"), **dependent)
    apps = workload("web"), autoscaler("web"), cron_job("report"), cron_job("off", suspend=True)
    addon("trip-apps", *apps, workload("idle", replicas=0), dependsOn=["trip-data"])
    addon("trip-storage", workload("driver"), category="Storage", **dependent)
    addon("trip-policy", workload("webhook"), service("webhook"), WEBHOOK, **dependent)
    engine.sync().assert_synced()
    kube.create(workload("outsider", replicas=2), namespace=NAMESPACE)
    kube.patch("deployment", "web", {"spec": {"replicas": 2}}, NAMESPACE, subresource="scale", manager="autoscaler")
    kube.annotate_addon("trip-policy", paused="true")


@pytest.fixture(scope="module")
def storm(new_engine: Callable[[], Engine], kube: Kube, cluster: Cluster, audit: Audit) -> Storm:
    engine = new_engine().using(kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER)
    install(engine, kube)
    selection = {"all": True, "workloads": ["deployments/storm-trip/outsider"]}

    def read() -> dict[str, Object]:
        return snapshot([*kube.list("radd"), *(item for kind in KINDS for item in kube.list(kind, "", NAMESPACE))])

    start = audit.mark()
    return Storm(
        before=read(),
        preview=shut_down(engine, check=True, **selection).assert_succeeded(),
        preview_requests=audit.since(start),
        shutdown=shut_down(engine, **selection).assert_succeeded(),
        during=read(),
        pods={pod["metadata"]["labels"]["app"] for pod in kube.list("pod", "", NAMESPACE)},
        repeated=shut_down(engine, **selection).assert_succeeded(),
        sync=engine.sync().assert_succeeded(),
        startup_preview=start_up(engine, check=True).assert_succeeded(),
        startup=start_up(engine).assert_succeeded(),
        requests=audit.since(start),
        after=read(),
        status=engine.call(addon_info),
        next_preview=engine.preview(),
    )


def split_into_stages(written: list[str], stages: list[list[str]]) -> list[list[str]]:
    remaining = iter(written)
    return [*(sorted(next(remaining) for _ in stage) for stage in stages), *([name] for name in remaining)]


def test_check_mode_predicts_both_directions_and_writes_nothing(storm: Storm) -> None:
    assert storm.preview_requests.writes == []
    for preview, run in ((storm.preview, storm.shutdown), (storm.startup_preview, storm.startup)):
        assert sorted(map(str, preview.result["diff"])) == sorted(map(str, run.result["diff"]))
        assert (preview.result["workloads"], preview.reasons) == (run.result["workloads"], run.reasons)
        assert not preview.result["safe"]


def test_stops_in_reverse_dependency_order_and_starts_in_dependency_order(storm: Storm) -> None:
    assert split_into_stages(storm.shutdown.written, SHUTDOWN_ORDER) == SHUTDOWN_ORDER
    assert split_into_stages(storm.startup.written[::-1], SHUTDOWN_ORDER) == SHUTDOWN_ORDER


def test_saves_the_state_before_the_first_change(storm: Storm) -> None:
    writes = [write.resource for write in storm.requests.writes if not write.is_for_lock]
    assert writes[0] == writes[writes.index("deployments") - 1] == "secrets"


def test_uses_the_right_switch_for_each_kind(storm: Storm) -> None:
    postgres = storm.during["Cluster storm-trip/postgres"]
    assert (postgres["annotations"], postgres["spec"]) == ({"cnpg.io/hibernation": "on"}, {"size": 3})
    assert storm.during["Queue storm-trip/jobs"]["spec"] == {"size": 0}
    assert storm.during["CronJob storm-trip/report"]["spec"]["suspend"] is True


def test_leaves_only_infrastructure_and_webhooks_running(storm: Storm) -> None:
    assert (storm.shutdown.result["safe"], storm.pods) == (True, {"driver", "webhook"})
    assert storm.shutdown.reasons == {
        "trip-storage": Code.INFRASTRUCTURE,
        "Deployment storm-trip/webhook": Code.NEEDED_FOR_STARTUP,
    }


def test_second_shutdown_changes_nothing(storm: Storm) -> None:
    assert (storm.repeated.result["changed"], storm.repeated.result["safe"]) == (False, True)


def test_sync_during_the_storm_reports_drift_but_changes_no_object(storm: Storm) -> None:
    assert set(storm.sync.phases.values()) == {"Suspended"}
    assert storm.sync.requests.writes.on_objects == []
    assert storm.sync["trip-data"].actions["StatefulSet storm-trip/cache"] == "update"


def test_restores_specs_annotations_and_field_managers(storm: Storm, kube: Kube) -> None:
    assert storm.after == storm.before
    assert "trip-policy" not in storm.startup.result["addons"]
    assert not has_saved_state(kube)


def test_resumed_add_ons_have_no_drift_and_no_longer_appear_suspended(storm: Storm) -> None:
    assert storm.next_preview.assert_synced("trip-apps", "trip-data", "trip-operator").changed == 0
    assert [storm.status["addons"]["trip-data"][field] for field in ("phase", "pending")] == ["Pending", {}]


def test_changes_workloads_as_the_impersonated_account(storm: Storm) -> None:
    assert {write.user for write in storm.requests.writes if write.namespace == NAMESPACE} == {IMPERSONATED_USER}


def test_startup_without_a_storm_changes_nothing(storm: Storm, engine: Engine, audit: Audit) -> None:
    start = audit.mark()
    assert not start_up(engine).assert_succeeded().result["changed"]
    assert audit.since(start).writes == []
