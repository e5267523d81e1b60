"""Secret values are redacted from the errors and warnings of the API server."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from tests.support.admission import AdmissionWebhook
from tests.support.engine import Engine, Run
from tests.support.hook_objects import hook
from tests.support.kube import Kube, KubeError, Object, wait_until
from tests.support.objects import config_map, deployment, namespace, secret

NAMESPACE = "redaction-messages"
PASSWORD = "quoted-by-the-webhook"
DENIAL = "the policy rejects"
# The name of an object says which of its requests the webhook denies.
DENIED = """
    request.name.startsWith('deny-all')
    || (request.name.startsWith('deny-write') && !request.dryRun)
    || (request.name == 'deny-delete' && request.operation == 'DELETE')
"""


@pytest.fixture(scope="module", autouse=True)
def _quoting_webhook(kube: Kube, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    def is_in_effect() -> bool:
        try:
            kube.request("POST", f"/api/v1/namespaces/{NAMESPACE}/configmaps?dryRun=All", config_map("deny-all"))
        except KubeError as error:
            return DENIAL in str(error)
        return False

    with AdmissionWebhook(tmp_path_factory.mktemp("webhook"), 0, f"{DENIAL} {PASSWORD}") as server:
        rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps", "secrets"], "operations": ["*"]}
        webhook = {
            "name": "quoting.example.com",
            "clientConfig": server.client_config,
            "rules": [rule],
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": NAMESPACE}},
            "matchConditions": [{"name": "by-name", "expression": DENIED}],
            "sideEffects": "None",
            "admissionReviewVersions": ["v1"],
        }
        kind, version = "ValidatingWebhookConfiguration", "admissionregistration.k8s.io/v1"
        configuration = {"apiVersion": version, "kind": kind, "metadata": {"name": NAMESPACE}, "webhooks": [webhook]}
        kube.create(namespace(NAMESPACE), configuration)
        wait_until(is_in_effect, "the webhook is in effect")
        yield
        kube.delete(kind, NAMESPACE)


def assert_redacted(run: Run, kube: Kube, message: str) -> None:
    assert message in run.output
    assert PASSWORD not in run.output + json.dumps([run.results, kube.list("radd")])


@pytest.mark.parametrize(
    "denied",
    [
        config_map("deny-all"),
        config_map("deny-write"),
        hook(config_map("deny-all-hook"), "pre-install"),
        hook(config_map("deny-write-hook"), "pre-install"),
    ],
    ids=lambda denied: denied["metadata"]["name"],
)
def test_redacts_error_of_dry_run_or_write(engine: Engine, kube: Kube, denied: Object) -> None:
    name = f"redaction-{denied['metadata']['name']}"
    engine.repository.addon(name, secret(name, data={"password": PASSWORD}), denied, namespace=NAMESPACE)

    assert_redacted(engine.sync().assert_failed(), kube, f"{DENIAL} <secret")


def test_redacts_error_of_deletion(engine: Engine, kube: Kube) -> None:
    name = "redaction-deletion"
    stale = secret("deny-delete", data={"password": PASSWORD})
    engine.repository.addon(name, config_map("stays"), stale, namespace=NAMESPACE)
    engine.sync().assert_synced()
    engine.repository.addon(name, config_map("stays"), namespace=NAMESPACE)

    assert_redacted(engine.sync().assert_failed(), kube, f"{DENIAL} <secret")


def test_redacts_warning(engine: Engine, kube: Kube) -> None:
    name, workload = "redaction-warning", deployment("warned")
    workload["spec"]["template"]["spec"]["volumes"] = [
        {"name": "files", "configMap": {"name": "files", "items": [{"key": key, "path": PASSWORD} for key in "ab"]}}
    ]
    engine.repository.addon(name, secret(name, data={"password": PASSWORD}), workload, namespace=NAMESPACE)

    assert_redacted(engine.preview().assert_succeeded(), kube, "overlapping paths")
