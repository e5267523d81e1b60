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
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import AccessOptions, Credential, resolve
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import MERGE_PATCH, Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from local_cluster import Cluster
from tests.integration.apply.manifests import service_account, with_container
from tests.integration.apply.webhooks import VALIDATING, blocks_config_maps, removed_afterwards, webhook
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map, job, secret

OTHER_UID = "11111111-1111-1111-1111-111111111111"


def path_in(namespace: str, name: str = "a") -> str:
    return f"/api/v1/namespaces/{namespace}/configmaps/{name}"


def error_of(action: Callable[[], object]) -> ApiError:
    with pytest.raises(ApiError) as caught:
        action()
    return caught.value


def test_apply_creates_object_and_is_idempotent(client: Client, namespace: str) -> None:
    created, again = (client.apply(path_in(namespace), config_map("a")) for _ in range(2))

    assert (created.status, again.status) == (201, 200)
    assert created.body["metadata"]["resourceVersion"] == again.body["metadata"]["resourceVersion"]


def test_dry_run_writes_nothing(client: Client, namespace: str) -> None:
    assert client.apply(path_in(namespace), config_map("a"), dry_run=True).status == 201
    assert error_of(lambda: client.get(path_in(namespace))).not_found


def test_apply_preserves_characters_that_are_special_in_yaml(client: Client, namespace: str) -> None:
    odd = [0x1, 0x7F, 0x80, 0x85, 0x9F, 0xA0, 0x2028, 0x2029, 0xE000, 0xFEFF, 0xFFFE, 0xFFFF, 0x1F600]
    data = {"odd": "".join(map(chr, odd)), "lines": "a\tb\r\n # x: 'y'\n", "number": "1e3", "text": '{{ x }} \\ "'}

    assert client.apply(path_in(namespace), config_map("a", data=data)).body["data"] == data


def test_conflict_names_field_and_manager_and_can_be_forced(client: Client, namespace: str) -> None:
    path = path_in(namespace)
    client.apply(path, config_map("a"))
    client.patch(path, {"data": {"key": "edited"}}, content_type=MERGE_PATCH, query={"fieldManager": "kubectl-edit"})

    error = error_of(lambda: client.apply(path, config_map("a")))

    [conflict] = error.conflict_fields
    assert (conflict.manager, conflict.field, conflict.version) == ("kubectl-edit", ".data.key", "v1")
    assert not error.precondition_failed
    assert client.apply(path, config_map("a"), force=True).status == 200


def test_not_found_distinguishes_namespace_object_and_kind(client: Client, namespace: str) -> None:
    errors = [
        error_of(lambda: client.apply(path_in("client-missing"), config_map("a"))),
        error_of(lambda: client.get(path_in(namespace))),
        error_of(lambda: client.get("/apis/none.io/v1/nothings/a")),
    ]

    flags = [(bool(each.not_found_namespace), each.not_found, each.kind_not_served) for each in errors]
    assert flags == [(True, False, False), (False, True, False), (False, False, True)]


def test_wrong_uid_or_resource_version_fails_the_precondition(client: Client, namespace: str) -> None:
    path = path_in(namespace)
    client.apply(path, config_map("a"))

    assert error_of(lambda: client.apply(path, config_map("a", uid=OTHER_UID))).precondition_failed
    assert error_of(lambda: client.apply(path, config_map("a", resourceVersion="1"))).precondition_failed
    assert error_of(lambda: client.delete(path, {"preconditions": {"uid": OTHER_UID}})).precondition_failed


def test_unknown_field_is_not_retried_despite_status_500(client: Client, namespace: str) -> None:
    error = error_of(lambda: client.apply(path_in(namespace), {**config_map("a"), "spec": {}}))

    assert (error.status, error.is_bad_manifest, error.retryable) == (500, True, False)


def test_immutable_field_error_names_the_field_and_omits_its_value(client: Client, namespace: str) -> None:
    path = f"/apis/batch/v1/namespaces/{namespace}/jobs/a"
    manifest = with_container(job("a"), env=[{"name": "PASSWORD", "value": "hunter2"}])
    client.apply(path, manifest)

    error = error_of(lambda: client.apply(path, with_container(manifest, image="other")))

    assert error.immutable_fields == ["spec.template"]
    assert "hunter2" not in error.message


def test_unavailable_webhook_is_recognized(credential: Credential, kube: Kube, namespace: str, tmp_path: Path) -> None:
    client = Client(credential, retry_window=0, files=tmp_path)

    with removed_afterwards(kube, VALIDATING, namespace):
        kube.create(webhook(namespace, namespace, "configmaps", clientConfig={"url": "https://127.0.0.1:1/"}))
        wait_until(lambda: blocks_config_maps(kube, namespace), "the webhook is active")
        assert error_of(lambda: client.apply(path_in(namespace), config_map("a"), dry_run=True)).webhook_unavailable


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
    error = error_of(lambda: viewer.apply(path_in(namespace), config_map("a"), dry_run=True))

    assert error.forbidden
    assert error.message == f'user "viewer" may not patch configmaps in namespace {namespace}'


def test_forbidden_impersonation_differs_from_forbidden_request(
    cluster: Cluster, credential: Credential, namespace: str, tmp_path: Path
) -> None:
    account = f"system:serviceaccount:{namespace}:default"
    error = error_of(lambda: Client(credential, impersonate=account, files=tmp_path).get(path_in(namespace)))
    assert error.message == f'user "{account}" may not get configmaps in namespace {namespace}'

    viewer = resolve(AccessOptions(kubeconfig=str(cluster.kubeconfig_of("viewer"))))
    with pytest.raises(ClusterError, match=f'user "viewer" may not act as {account}') as caught:
        Client(viewer, impersonate=account, files=tmp_path).get(path_in(namespace))
    assert not isinstance(caught.value, ApiError)


def test_invalid_token_raises_credential_error(credential: Credential) -> None:
    with pytest.raises(CredentialError, match="does not accept the credentials"):
        Client(Credential(credential.host, ca=credential.ca, token="Bearer nonsense")).get("/api")


def test_untrusted_server_certificate_is_reported(credential: Credential) -> None:
    with pytest.raises(UnreachableError, match="its certificate is not trusted"):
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
    authority = base64.b64encode((credential.ca or "").encode()).decode()
    config = {
        "current-context": "robot",
        "contexts": [{"name": "robot", "context": {"cluster": "c", "user": "robot"}}],
        "clusters": [{"name": "c", "cluster": {"server": credential.host, "certificate-authority-data": authority}}],
        "users": [{"name": "robot", "user": {"exec": {"apiVersion": api_version, **plugin}}}],
    }
    kubeconfig.write_text(json.dumps(config))
    access = AccessOptions(kubeconfig=str(kubeconfig))
    first = resolve(access)
    robot, probe = Client(first, on_unauthorized=lambda _: resolve(access)), Client(first)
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
