"""Webhook configurations, APIServices and dependent add-ons wait until the pods that they need are ready."""

from __future__ import annotations

from collections.abc import Callable, Iterator

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import applied_at, depending_on, ready_at, slow_to_start
from tests.integration.apply.webhooks import VALIDATING, dead_service, removed_afterwards, webhook
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment

GROUP = "order.apply.test"
HEALTHY, BROKEN, REVERSED = "apply-backend-healthy", "apply-backend-broken", "apply-backend-reversed"
AFTER_HEALTHY, AFTER_BROKEN = "apply-after-healthy", "apply-after-broken"
API_SERVICE = f"v1.metrics.{GROUP}"


def operator(name: str, backend: Object, *objects: Object) -> list[Object]:
    """Return an operator in a typical chart's order: a custom resource, its webhook, and the backend last."""
    guarded = custom_resource(GROUP, "Guarded", "first", size=1)
    return [guarded, webhook(name, name, "guardeds", group=GROUP), *objects, dead_service(), backend]


def api_service(namespace: str) -> Object:
    spec = {
        "group": f"metrics.{GROUP}",
        "version": "v1",
        "service": {"name": "hook", "namespace": namespace},
        "insecureSkipTLSVerify": True,
        "groupPriorityMinimum": 1000,
        "versionPriority": 100,
    }
    metadata = {"name": API_SERVICE}
    return {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": metadata, "spec": spec}


@pytest.fixture(scope="module")
def run(new_engine: Callable[[], Engine], kube: Kube) -> Iterator[Run]:
    engine = new_engine()
    addon = engine.repository.addon
    addon(HEALTHY, *operator(HEALTHY, slow_to_start(deployment("hook")), custom_resource_definition(GROUP, "Guarded")))
    unready = deployment("hook", outcome="unready")
    addon(BROKEN, *operator(BROKEN, unready, api_service(BROKEN)), dependsOn=[HEALTHY], wait=1)
    late = depending_on(deployment("hook"), f"admissionregistration.k8s.io/{VALIDATING}//{REVERSED}")
    addon(REVERSED, *operator(REVERSED, late), dependsOn=[HEALTHY])
    addon(AFTER_HEALTHY, config_map("one"), dependsOn=[HEALTHY])
    addon(AFTER_BROKEN, config_map("one"), dependsOn=[BROKEN])
    with (
        removed_afterwards(kube, VALIDATING, HEALTHY, BROKEN, REVERSED),
        removed_afterwards(kube, "apiservice", API_SERVICE),
    ):
        yield engine.sync()


@pytest.mark.case("trap-14")
def test_webhook_is_created_after_its_backend_is_ready(run: Run, kube: Kube) -> None:
    written = applied_at(run.assert_synced(HEALTHY)[HEALTHY])

    assert ready_at(kube, HEALTHY, "hook") < written[f"{VALIDATING} {HEALTHY}"]
    assert written[f"Guarded {HEALTHY}/first"] < written[f"{VALIDATING} {HEALTHY}"]


@pytest.mark.case("trap-14", "trap-16")
def test_webhook_and_api_service_are_not_created_while_their_backend_is_unready(run: Run, kube: Kube) -> None:
    """The webhook would reject objects of any add-on, and the APIService would block every namespace deletion."""
    result, reason = run[BROKEN].result, Reason(Code.WAITING_FOR_OBJECT, objects=f"Deployment {BROKEN}/hook")

    assert (result.phase, result.code) == ("Error", Code.NOT_READY)
    blocked = {str(item.key): item.reason for item in result.blocked}
    assert blocked == {f"{VALIDATING} {BROKEN}": reason, f"APIService {API_SERVICE}": reason}
    assert f"{VALIDATING} {BROKEN} ({reason})" in result.error
    assert kube.find(VALIDATING, BROKEN) is None
    assert kube.find("apiservice", API_SERVICE) is None
    assert kube.find(f"guardeds.{GROUP}", "first", BROKEN)


@pytest.mark.case("trap-14")
def test_depends_on_annotation_puts_webhook_before_its_backend(run: Run) -> None:
    addon, backend = run.assert_synced(REVERSED)[REVERSED], f"Deployment {REVERSED}/hook"

    assert applied_at(addon)[f"{VALIDATING} {REVERSED}"] < applied_at(addon)[backend]
    assert addon.item(f"{VALIDATING} {REVERSED}").warnings == [
        f"not waiting for {backend} (service backend): rendimiento.ai/depends-on on {backend} reverses the order"
    ]


@pytest.mark.case("trap-13")
def test_plan_puts_crds_first_and_webhooks_last(run: Run) -> None:
    layers = {item.key.kind: item.layer for item in run[HEALTHY].plan.items}

    assert (layers["Namespace"], layers["CustomResourceDefinition"], layers["Guarded"]) == (1, 1, 2)
    assert layers[VALIDATING] == max(layers.values()) == 3


@pytest.mark.case("trap-15")
def test_dependent_addon_starts_after_its_dependency_is_ready(run: Run, kube: Kube) -> None:
    run.assert_synced(AFTER_HEALTHY)

    assert ready_at(kube, HEALTHY, "hook") < min(applied_at(run[AFTER_HEALTHY]).values())


@pytest.mark.case("trap-15")
def test_dependent_addon_is_skipped_if_its_dependency_is_unready(run: Run, kube: Kube) -> None:
    assert run[AFTER_BROKEN].result.skip_reason == Reason(Code.DEPENDENCY_FAILED, addon=BROKEN)
    assert kube.find("configmap", "one", AFTER_BROKEN) is None
