"""Previews and syncs with admission webhooks and admission policies that fail or reject requests."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.admission import AdmissionWebhook
from tests.support.engine import Engine
from tests.support.kube import Kube, KubeError, Object, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment, service

pytestmark = pytest.mark.long

GROUP = "admission.previews.example.com"
ADMISSION = "admissionregistration.k8s.io/v1"


def webhook_configuration(namespace: str, group: str, resource: str, client: Object | None = None) -> Object:
    """Return a required webhook that matches one namespace and has its name. By default, its Service does not exist."""
    rule = {"apiGroups": [group], "apiVersions": ["*"], "operations": ["CREATE", "UPDATE"], "resources": [resource]}
    webhook = {
        "name": f"{namespace}.{GROUP}",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Fail",
        "clientConfig": client or {"service": {"name": "missing", "namespace": "default"}},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "objectSelector": {"matchLabels": {"guarded": "true"}},
        "rules": [rule],
    }
    kind = "ValidatingWebhookConfiguration"
    return {"apiVersion": ADMISSION, "kind": kind, "metadata": {"name": namespace}, "webhooks": [webhook]}


def guarded(name: str, size: int) -> Object:
    return config_map(name, data={"size": str(size)}, labels={"guarded": "true"})


def is_rejected(kube: Kube, namespace: str) -> bool:
    """Return True if the dry run of a guarded ConfigMap of size 1 fails."""
    try:
        kube.request("POST", f"/api/v1/namespaces/{namespace}/configmaps?dryRun=All", guarded("probe", 1))
    except KubeError:
        return True
    return False


@contextmanager
def delete_on_exit(kube: Kube, *objects: Object) -> Iterator[None]:
    try:
        yield
    finally:
        for manifest in objects:
            with suppress(KubeError):
                kube.delete(manifest["kind"], manifest["metadata"]["name"])


@pytest.mark.case("trap-14")
def test_applies_webhook_configuration_after_objects_it_would_reject(engine: Engine, kube: Kube) -> None:
    addon = "admission-order"
    webhook = webhook_configuration(addon, GROUP, "guards")
    webhook["webhooks"][0]["rules"][0]["operations"] = ["CREATE"]
    resource = custom_resource(GROUP, "Guard", "first", size=1)
    resource["metadata"]["labels"] = {"guarded": "true"}
    server = service("webhook"), deployment("webhook")
    engine.repository.addon(addon, webhook, resource, custom_resource_definition(GROUP, "Guard"), *server)

    with delete_on_exit(kube, webhook):
        run = engine.sync().assert_synced()
        after_sync = engine.preview()

    written = [write.resource for write in run.requests.writes.on_objects if write.code < 300]
    earlier = written[: written.index("validatingwebhookconfigurations")]
    assert {"customresourcedefinitions", "guards", "services", "deployments"} <= set(earlier)
    assert after_sync.counts(addon).keys() == {"unchanged"}


@pytest.mark.case("trap-14")
def test_retries_webhook_that_is_still_starting(engine: Engine, kube: Kube, tmp_path: Path) -> None:
    addon = "admission-retry"
    engine.repository.addon(addon, guarded("one", 1))
    engine.sync().assert_synced()
    engine.repository.addon(addon, guarded("one", 2))

    with AdmissionWebhook(tmp_path, failures=2) as server:
        webhook = webhook_configuration(addon, "", "configmaps", server.client_config)
        with delete_on_exit(kube, webhook):
            kube.create(webhook)
            wait_until(lambda: is_rejected(kube, addon), "the webhook is called")
            server.calls.clear()
            preview = engine.preview()
            engine.sync().assert_synced()

    assert preview.counts(addon) == {"updated": 1, "unchanged": 1}
    assert kube.get("configmap", "one", addon)["data"] == {"size": "2"}
    dry_runs, applies = server.calls[True], server.calls[False]
    assert dry_runs > 2
    assert applies == 3


@pytest.mark.case("trap-15")
def test_unreachable_webhook_is_reported_and_blocks_writes_until_removed(engine: Engine, kube: Kube) -> None:
    addon = "admission-unreachable"
    engine.repository.addon(addon, guarded("one", 1), config_map("other"))
    engine.sync().assert_synced()
    engine.repository.addon(addon, guarded("one", 2), config_map("other", data={"key": "changed"}))
    webhook = webhook_configuration(addon, "", "configmaps")

    with delete_on_exit(kube, webhook):
        kube.create(webhook)
        wait_until(lambda: is_rejected(kube, addon), "the webhook is called")
        preview, run = engine.preview(), engine.sync()

    assert preview.counts(addon)["unknown"] == 1
    assert preview.phases[addon] != "Error", "the object may be valid"
    assert preview[addon].codes == {f"ConfigMap {addon}/one": Code.CHECK_FAILED}
    assert f"ConfigMap {addon}/one" in preview.message(addon)
    assert f"{addon}.{GROUP}" in preview.message(addon)
    assert (run.phases[addon], run.reason(addon)) == ("Error", Code.PREFLIGHT_FAILED)
    assert f"{addon}.{GROUP}" in run.message(addon)
    assert not run.requests.writes.on_objects

    wait_until(lambda: not is_rejected(kube, addon), "the webhook is no longer called")
    engine.sync().assert_synced()
    assert kube.get("configmap", "one", addon)["data"] == {"size": "2"}


@pytest.mark.case("trap-20")
def test_policy_denial_is_reported_for_denied_object(engine: Engine, kube: Kube) -> None:
    addon, name, kind = "admission-denial", "minimum-size", "ValidatingAdmissionPolicy"
    rule = {"apiGroups": [""], "apiVersions": ["*"], "operations": ["*"], "resources": ["configmaps"]}
    policy = {
        "failurePolicy": "Fail",
        "matchConstraints": {"resourceRules": [rule], "objectSelector": {"matchLabels": {"guarded": "true"}}},
        "validations": [{"expression": "int(object.data.size) >= 2", "message": "size must be at least 2"}],
    }
    binding = {"policyName": name, "validationActions": ["Deny"]}
    policies: list[Object] = [
        {"apiVersion": ADMISSION, "kind": f"{kind}Binding", "metadata": {"name": name}, "spec": binding},
        {"apiVersion": ADMISSION, "kind": kind, "metadata": {"name": name}, "spec": policy},
    ]

    with delete_on_exit(kube, *policies):
        engine.repository.addon(addon, *policies, guarded("one", 2), guarded("two", 2))
        engine.sync().assert_synced()
        wait_until(lambda: is_rejected(kube, addon), "the policy is enforced")
        engine.repository.addon(addon, *policies, guarded("one", 1), guarded("two", 3))
        preview, sync = engine.preview(), engine.sync()

    for run in (preview, sync):
        assert run.phases[addon] == "Error"
        assert run[addon].codes[f"ConfigMap {addon}/one"] == Code.REJECTED
        for text in (f"ConfigMap {addon}/one", name, "size must be at least 2"):
            assert text in run.message(addon)
    assert f"ConfigMap {addon}/two (update" in preview.output
    assert kube.get("configmap", "one", addon)["data"] == {"size": "2"}
