"""An unavailable admission webhook is reported, and a commit can still remove or fix it."""

from __future__ import annotations

import base64
from datetime import datetime
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from tests.integration.apply.manifests import applied_at, with_container
from tests.integration.apply.webhooks import (
    DOMAIN,
    VALIDATING,
    blocks_config_maps,
    call_failure,
    dead_service,
    hits_dead_webhook,
    removed_afterwards,
    webhook,
)
from tests.support.admission import AdmissionWebhook, write_loopback_certificate
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, deployment, secret
from tests.support.timeouts import FAST_TIMEOUTS

pytestmark = pytest.mark.case("B36")


@pytest.mark.long
def test_unavailable_webhook_blocks_sync_until_a_commit_removes_or_changes_it(
    engine: Engine, kube: Kube, tmp_path: Path
) -> None:
    name, removed, changed = "apply-dead-webhook", "apply-webhook-removed", "apply-webhook-changed"
    guarded = {f"ConfigMap {name}/a": removed, f"Secret {name}/c": changed}
    webhooks = [webhook(removed, name, "configmaps"), webhook(changed, name, "secrets")]
    webhooks[0]["webhooks"][0]["clientConfig"]["caBundle"] = ""

    def write(value: str, *configurations: Object) -> None:
        objects = [config_map("a", data={"key": value}), secret("c", data={"key": f"swordfish-{value}"})]
        engine.repository.addon(name, *configurations, *objects, dead_service())

    with removed_afterwards(kube, VALIDATING, removed, changed):
        write("old", *webhooks)
        first = engine.sync().assert_synced()
        assert {request.name for request in first.requests.writes.on_objects[-2:]} == {removed, changed}
        old_secret = kube.get("secret", "c", name)["data"]
        secrets = f"/api/v1/namespaces/{name}/secrets?dryRun=All"
        wait_until(lambda: hits_dead_webhook(kube, "POST", secrets, secret("probe")), "the Secret webhook is active")
        wait_until(lambda: blocks_config_maps(kube, name), "the ConfigMap webhook is active")
        # An injected CA bundle must not count as a change that fixes the webhook.
        bundle = base64.b64encode(write_loopback_certificate(tmp_path)[0].read_bytes()).decode()
        patch = [{"op": "add", "path": "/webhooks/0/clientConfig/caBundle", "value": bundle}]
        kube.patch(VALIDATING, removed, patch, type="json", manager="injector")

        write("new", *webhooks)
        blocked = engine.sync()

        assert blocked.phases == {name: "Error"}
        assert call_failure(removed) in blocked[name].result.error
        assert {title for title, action in blocked[name].actions.items() if action != "unchanged"} == set(guarded)
        for title, configuration in guarded.items():
            item = blocked[name].item(title)
            assert (item.action, item.verdict, item.code) == ("blocked", "unknown", Code.CHECK_FAILED)
            assert call_failure(configuration) in item.message
        assert 2 <= len(blocked.requests.with_write_verbs.for_object("configmaps", "a")) <= 20
        assert kube.get("configmap", "a", name)["data"] == {"key": "old"}
        assert kube.find(VALIDATING, removed)

        write("new", webhook(changed, name, "secrets", failurePolicy="Ignore"))
        fixed = engine.sync().assert_synced()

        for title, configuration in guarded.items():
            item = fixed[name].item(title)
            reason = Reason(Code.WEBHOOK_PENDING, object=f"{VALIDATING} {configuration}")
            assert (item.action, item.verdict, item.reason) == ("update", "simulated", reason)
        assert kube.get("configmap", "a", name)["data"] == {"key": "new"}
        assert kube.get("secret", "c", name)["data"] != old_secret
        assert kube.find(VALIDATING, removed) is None
        assert kube.get(VALIDATING, changed)["webhooks"][0]["failurePolicy"] == "Ignore"
        assert f"{VALIDATING} {removed}" not in kube.inventory(name)
        assert set(kube.inventory(name).values()) == {"applied"}


@pytest.mark.long
def test_webhook_backend_can_be_updated_while_the_webhook_blocks_other_objects(engine: Engine, kube: Kube) -> None:
    """Like a policy engine, this webhook also guards the backend's own namespace and ConfigMap."""
    name = "apply-webhook-backend"
    objects = [config_map("a"), webhook(name, name, "configmaps", "namespaces"), dead_service()]

    def backend(image: str, config_map_name: str) -> Object:
        return with_container(deployment("hook", image=image), envFrom=[{"configMapRef": {"name": config_map_name}}])

    with removed_afterwards(kube, VALIDATING, name):
        engine.repository.addon(name, *objects, backend("broken", "a"))
        engine.sync().assert_synced()
        wait_until(lambda: blocks_config_maps(kube, name), "the webhook is active")
        engine.repository.addon(name, *objects, backend("fixed", "a"))
        run = engine.sync()[name]
        engine.repository.addon(name, *objects, config_map("new"), backend("fixed", "new"))
        stuck = engine.sync()[name]

    reason = Reason(Code.PREREQUISITE_PENDING, object=f"Deployment {name}/hook")
    for item in (run.item(f"Namespace {name}"), run.item(f"ConfigMap {name}/a")):
        assert (item.verdict, item.reason) == ("simulated", reason)
    assert list(applied_at(run)) == [f"Deployment {name}/hook"]
    # Simulated pods do not serve requests, so the webhook stays unavailable.
    assert call_failure(name) in run.error
    # A new ConfigMap that the backend needs cannot wait for the backend.
    new = stuck.item(f"ConfigMap {name}/new")
    assert (new.action, new.verdict) == ("blocked", "unknown")
    assert call_failure(name) in stuck.error


@pytest.mark.long
def test_write_is_retried_while_webhook_is_unavailable_but_not_when_denied(
    engine: Engine, kube: Kube, tmp_path_factory: pytest.TempPathFactory
) -> None:
    recovers, denies, down = names = ("apply-webhook-recovers", "apply-webhook-denies", "apply-webhook-down")
    for name in names:
        engine.repository.addon(name, *map(config_map, ("a", "other", "stale")))
    engine.sync().assert_synced()
    for name in names:
        engine.repository.addon(name, *(config_map(key, data={"key": "new"}) for key in ("a", "other")))

    with (
        AdmissionWebhook(tmp_path_factory.mktemp("webhook"), failures=2) as slow,
        AdmissionWebhook(tmp_path_factory.mktemp("webhook"), failures=0, denial="against policy") as strict,
        removed_afterwards(kube, VALIDATING, *names),
    ):
        only_writes = [{"name": "writes", "expression": "request.dryRun != true && object.metadata.name == 'a'"}]
        clients = (slow.client_config, strict.client_config, {"url": "https://127.0.0.1:1/"})
        for name, client in zip(names, clients, strict=True):
            kube.create(webhook(name, name, "configmaps", clientConfig=client, matchConditions=only_writes))
        # The API server loads the configurations in order, so it is enough to probe the last one.
        path, probe = f"/api/v1/namespaces/{down}/configmaps/a", {"metadata": {"annotations": {"probe": "yes"}}}
        wait_until(lambda: hits_dead_webhook(kube, "PATCH", path, probe), "the webhooks are active")
        run = engine.sync()

    attempts = {
        name: [request for request in run.requests.writes.for_object("configmaps", "a") if request.namespace == name]
        for name in names
    }
    assert (len(attempts[recovers]), len(attempts[denies])) == (3, 1)
    assert 3 <= len(attempts[down]) <= 10
    previous, last = (
        datetime.fromisoformat(request.entry["requestReceivedTimestamp"]) for request in attempts[down][-2:]
    )
    assert (last - previous).total_seconds() > 4 * FAST_TIMEOUTS.retry_backoff, "the backoff did not grow"
    assert run.assert_synced(recovers)[recovers].pruned == [f"ConfigMap {recovers}/stale"]
    denial = f'admission webhook "{denies}.{DOMAIN}" denied the request: against policy'
    for name, message in {denies: denial, down: call_failure(down)}.items():
        assert run[name].actions[f"ConfigMap {name}/a"] == "update"
        assert (run.phases[name], run.reason(name)) == ("Error", Code.APPLY_FAILED)
        assert f"ConfigMap {name}/a" in run[name].error
        assert message in run[name].error
        assert run[name].pruned == []
        assert [kube.get("configmap", key, name)["data"]["key"] for key in ("a", "other")] == ["value", "new"]
        assert set(kube.inventory(name).values()) == {"applied"}


def test_nothing_is_applied_or_pruned_if_the_inventory_cannot_be_written(engine: Engine, kube: Kube) -> None:
    name = "apply-guarded-inventory"
    engine.repository.addon(name, config_map("stays", data={"key": "old"}), config_map("stale"))
    engine.sync().assert_synced()
    inventory = kube.inventory(name)
    engine.repository.addon(name, config_map("stays", data={"key": "new"}), config_map("added"))

    def is_guarded() -> bool:
        path = f"/apis/rendimiento.ai/v1alpha1/addons/{name}/status?dryRun=All"
        return hits_dead_webhook(kube, "PATCH", path, {"status": {"message": "probe"}})

    with removed_afterwards(kube, VALIDATING, name):
        only_this = [{"name": "addon", "expression": f"object.metadata.name == '{name}'"}]
        kube.create(webhook(name, name, "addons/status", group="rendimiento.ai", matchConditions=only_this))
        wait_until(is_guarded, "the webhook is active")
        run = engine.sync().assert_failed()

    assert run.phases == {name: "Error"}
    assert call_failure(name) in run[name].error
    assert call_failure(name) in run[name].result.finalize_error
    assert not run[name].result.changed
    assert not run.requests.writes.on_objects
    assert kube.inventory(name) == inventory

    wait_until(lambda: not is_guarded(), "the webhook is inactive")
    engine.sync().assert_synced()
    assert kube.get("configmap", "stays", name)["data"] == {"key": "new"}
    assert kube.find("configmap", "stale", name) is None
