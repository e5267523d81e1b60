"""The client's requests and its classification of errors, checked against the responses of a real API server."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import (
    ClusterError,
    CredentialError,
    UnreachableError,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    Credential,
    resolve_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import MERGE_PATCH, Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from local_cluster import Cluster
from tests.integration.apply.manifests import service_account, with_container
from tests.integration.apply.webhooks import VALIDATING, blocks_config_maps, removed_afterwards, webhook
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map, job, secret

OTHER_UID = "11111111-1111-1111-1111-111111111111"


def config_map_path(namespace: str, name: str = "a") -> str:
    return f"/api/v1/namespaces/{namespace}/configmaps/{name}"


def catch_api_error(action: Callable[[], object]) -> ApiError:
    with pytest.raises(ApiError) as caught:
        action()
    return caught.value


def test_apply_creates_object_and_is_idempotent(client: Client, namespace: str) -> None:
    created, reapplied = (client.apply(config_map_path(namespace), config_map("a")) for _ in range(2))

    assert (created.status, reapplied.status) == (201, 200)
    assert created.body["metadata"]["resourceVersion"] == reapplied.body["metadata"]["resourceVersion"]


def test_dry_run_writes_nothing(client: Client, namespace: str) -> None:
    assert client.apply(config_map_path(namespace), config_map("a"), dry_run=True).status == 201
    assert catch_api_error(lambda: client.get(config_map_path(namespace))).is_not_found


def test_apply_preserves_characters_that_are_special_in_yaml(client: Client, namespace: str) -> None:
    special = [0x1, 0x7F, 0x80, 0x85, 0x9F, 0xA0, 0x2028, 0x2029, 0xE000, 0xFEFF, 0xFFFE, 0xFFFF, 0x1F600]
    data = {"odd": "".join(map(chr, special)), "lines": "a\tb\r\n # x: 'y'\n", "number": "1e3", "text": '{{ x }} \\ "'}

    assert client.apply(config_map_path(namespace), config_map("a", data=data)).body["data"] == data


def test_conflict_names_field_and_manager_and_can_be_forced(client: Client, namespace: str) -> None:
    path = config_map_path(namespace)
    client.apply(path, config_map("a"))
    client.patch(path, {"data": {"key": "edited"}}, content_type=MERGE_PATCH, query={"fieldManager": "kubectl-edit"})

    error = catch_api_error(lambda: client.apply(path, config_map("a")))

    [conflict] = error.field_conflicts
    assert (conflict.manager, conflict.field, conflict.version) == ("kubectl-edit", ".data.key", "v1")
    assert not error.is_precondition_failed
    assert client.apply(path, config_map("a"), force=True).status == 200


def test_not_found_distinguishes_namespace_object_and_kind(client: Client, namespace: str) -> None:
    errors = [
        catch_api_error(lambda: client.apply(config_map_path("client-missing"), config_map("a"))),
        catch_api_error(lambda: client.get(config_map_path(namespace))),
        catch_api_error(lambda: client.get("/apis/none.io/v1/nothings/a")),
    ]

    flags = [(bool(error.missing_namespace), error.is_not_found, error.is_kind_not_served) for error in errors]
    assert flags == [(True, False, False), (False, True, False), (False, False, True)]


def test_wrong_uid_or_resource_version_fails_the_precondition(client: Client, namespace: str) -> None:
    path = config_map_path(namespace)
    client.apply(path, config_map("a"))

    assert catch_api_error(lambda: client.apply(path, config_map("a", uid=OTHER_UID))).is_precondition_failed
    assert catch_api_error(lambda: client.apply(path, config_map("a", resourceVersion="1"))).is_precondition_failed
    assert catch_api_error(lambda: client.delete(path, {"preconditions": {"uid": OTHER_UID}})).is_precondition_failed


def test_unknown_field_is_not_retried_despite_status_500(client: Client, namespace: str) -> None:
    error = catch_api_error(lambda: client.apply(config_map_path(namespace), {**config_map("a"), "spec": {}}))

    assert (error.status, error.is_invalid_manifest, error.is_retryable) == (500, True, False)


def test_immutable_field_error_names_the_field_and_omits_its_value(client: Client, namespace: str) -> None:
    path = f"/apis/batch/v1/namespaces/{namespace}/jobs/a"
    manifest = with_container(job("a"), env=[{"name": "PASSWORD", "value": "hunter2"}])
    client.apply(path, manifest)

    error = catch_api_error(lambda: client.apply(path, with_container(manifest, image="other")))

    assert error.immutable_fields == ["spec.template"]
    assert "hunter2" not in error.message


def test_unavailable_webhook_is_recognized(credential: Credential, kube: Kube, namespace: str, tmp_path: Path) -> None:
    client = Client(credential, retry_window=0, cert_dir=tmp_path)

    with removed_afterwards(kube, VALIDATING, namespace):
        kube.create(webhook(namespace, namespace, "configmaps", clientConfig={"url": "https://127.0.0.1:1/"}))
        wait_until(lambda: blocks_config_maps(kube, namespace), "the webhook is active")
        assert catch_api_error(
            lambda: client.apply(config_map_path(namespace), config_map("a"), dry_run=True)
        ).is_webhook_unavailable


def test_list_follows_pages_and_can_omit_content(client: Client, kube: Kube, namespace: str) -> None:
    names = [f"a{number}" for number in range(5)]
    kube.create(*(config_map(name, namespace, labels={"x": "y"}) for name in names))
    collection = f"/api/v1/namespaces/{namespace}/configmaps"

    items, version = client.list_all(collection, "x=y", limit=2)
    partial, _ = client.list_all(collection, "x=y", metadata_only=True)

    assert [item["metadata"]["name"] for item in items] == names
    assert version.isdigit()
    assert [item["metadata"]["name"] for item in partial if "data" not in item] == names


def test_forbidden_error_names_user_verb_and_resource(viewer: Client, namespace: str) -> None:
    error = catch_api_error(lambda: viewer.apply(config_map_path(namespace), config_map("a"), dry_run=True))

    assert error.is_forbidden
    assert error.message == f'user "viewer" cannot patch configmaps in namespace {namespace}'


def test_forbidden_impersonation_differs_from_forbidden_request(
    cluster: Cluster, credential: Credential, namespace: str, tmp_path: Path
) -> None:
    account = f"system:serviceaccount:{namespace}:default"
    error = catch_api_error(
        lambda: Client(credential, impersonate=account, cert_dir=tmp_path).get(config_map_path(namespace))
    )
    assert error.message == f'user "{account}" cannot get configmaps in namespace {namespace}'

    viewer = resolve_credentials(ConnectionOptions(kubeconfig=str(cluster.get_kubeconfig("viewer"))))
    with pytest.raises(ClusterError, match=f'user "viewer" cannot impersonate {account}') as caught:
        Client(viewer, impersonate=account, cert_dir=tmp_path).get(config_map_path(namespace))
    assert not isinstance(caught.value, ApiError)


def test_invalid_token_raises_credential_error(credential: Credential) -> None:
    with pytest.raises(CredentialError, match="does not accept the credentials"):
        Client(Credential(credential.host, ca_data=credential.ca_data, token="Bearer nonsense")).get("/api")


def test_untrusted_server_certificate_is_reported(credential: Credential) -> None:
    with pytest.raises(UnreachableError, match="certificate verify failed"):
        Client(Credential(credential.host)).get("/api")


@pytest.mark.long
def test_revoked_token_is_renewed_once_by_the_credential_plugin(
    credential: Credential, kube: Kube, namespace: str, tmp_path: Path
) -> None:
    """Deleting a Secret revokes the tokens bound to it. The API server caches tokens for ten seconds."""
    # The search for leaked secrets skips directories with this name.
    (private := tmp_path / "temporary").mkdir()
    calls, response, kubeconfig = private / "calls", private / "response", private / "kubeconfig"
    api_version = "client.authentication.k8s.io/v1"

    def issue_token(name: str) -> None:
        kube.create(secret(name, namespace))
        bound = {"apiVersion": "v1", "kind": "Secret", "name": name}
        path = f"/api/v1/namespaces/{namespace}/serviceaccounts/robot/token"
        token = kube.request("POST", path, {"spec": {"boundObjectRef": bound}})["status"]["token"]
        response.write_text(
            json.dumps({"apiVersion": api_version, "kind": "ExecCredential", "status": {"token": token}})
        )

    kube.create(service_account("robot"), namespace=namespace)
    issue_token("first")
    plugin = {"command": "sh", "args": ["-c", f"echo call >> {calls}; cat {response}"], "interactiveMode": "Never"}
    authority = base64.b64encode((credential.ca_data or "").encode()).decode()
    config = {
        "current-context": "robot",
        "contexts": [{"name": "robot", "context": {"cluster": "c", "user": "robot"}}],
        "clusters": [{"name": "c", "cluster": {"server": credential.host, "certificate-authority-data": authority}}],
        "users": [{"name": "robot", "user": {"exec": {"apiVersion": api_version, **plugin}}}],
    }
    kubeconfig.write_text(json.dumps(config))
    options = ConnectionOptions(kubeconfig=str(kubeconfig))
    first = resolve_credentials(options)
    robot, probe = Client(first, on_unauthorized=lambda _: resolve_credentials(options)), Client(first)
    assert robot.get("/api").status == 200

    def is_revoked() -> bool:
        try:
            probe.get("/api")
        except CredentialError:
            return True
        return False

    issue_token("second")
    kube.delete("secret", "first", namespace)
    wait_until(is_revoked, "the first token is rejected")

    with ThreadPoolExecutor(8) as pool:
        assert set(pool.map(lambda _: robot.get("/api").status, range(32))) == {200}
    assert calls.read_text() == "call\ncall\n"
