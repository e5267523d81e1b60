"""Resolve credentials from options and kubeconfig files, without leaking secrets in errors."""

from __future__ import annotations

import base64
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, CredentialError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    Credential,
    resolve_credentials,
)

SERVER = "https://10.0.0.1:6443"
SECRET = "s3cr3t-t0ken"

Write = Callable[..., Path]


@pytest.fixture(autouse=True)
def clean_environment(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Use an empty home directory and clear kubeconfig and proxy variables."""
    for name in ("KUBECONFIG", "KUBERNETES_SERVICE_HOST", "HTTPS_PROXY", "https_proxy", "ALL_PROXY", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("HOME", str(tmp_path / "home"))


@pytest.fixture
def write(tmp_path: Path) -> Write:
    """Return a function that writes a kubeconfig with one context."""

    def write(user: Any = None, name: str = "kubeconfig", context: str = "dev", **cluster: Any) -> Path:
        path = tmp_path / name
        path.parent.mkdir(exist_ok=True)
        content = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": f"{context}-cluster", "cluster": {"server": SERVER, **cluster}}],
            "users": [{"name": "me", "user": user if user is not None else {"token": SECRET}}],
            "contexts": [{"name": context, "context": {"cluster": f"{context}-cluster", "user": "me"}}],
            "current-context": context,
        }
        path.write_text(yaml.safe_dump(content))
        return path

    return write


def resolve_error(**options: Any) -> AddonError:
    with pytest.raises(AddonError) as caught:
        resolve_credentials(ConnectionOptions(**options))
    assert SECRET not in str(caught.value)
    return caught.value


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def test_reads_token_and_embedded_certificates_from_kubeconfig(write: Write) -> None:
    path = write(
        {"token": SECRET, "client-certificate-data": encoded("CERT"), "client-key-data": encoded("KEY")},
        **{"certificate-authority-data": encoded("CA"), "tls-server-name": "api", "proxy-url": "http://proxy:3128"},
    )

    credential = resolve_credentials(ConnectionOptions(kubeconfig=str(path)))

    assert credential == Credential(
        SERVER,
        ca_data="CA",
        client_certificate="CERT",
        client_key="KEY",
        token=f"Bearer {SECRET}",
        proxy="http://proxy:3128",
        tls_server_name="api",
        source=f'user "me" of {path}',
        context="dev",
    )
    assert Credential.from_json(json.loads(json.dumps(credential.to_json()))) == credential
    assert SECRET not in repr(credential)
    assert "KEY" not in repr(credential)


def test_credential_files_are_relative_to_kubeconfig(write: Write, tmp_path: Path) -> None:
    path = write({"tokenFile": "token", "client-certificate": "c.pem", "client-key": "k.pem"}, name="a/kubeconfig")
    for name, content in {"token": f"{SECRET}\n", "c.pem": "CERT", "k.pem": "KEY"}.items():
        (tmp_path / "a" / name).write_text(content)

    credential = resolve_credentials(ConnectionOptions(kubeconfig=str(path)))

    assert (credential.token, credential.client_certificate, credential.client_key) == (
        f"Bearer {SECRET}",
        "CERT",
        "KEY",
    )


def test_merges_kubeconfigs_and_skips_missing_files(
    write: Write, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    first, second = write(name="a"), write({"token": "other"}, name="b", context="prod")
    monkeypatch.setenv("KUBECONFIG", f"{tmp_path}/none:{first}:{second}")

    assert resolve_credentials(ConnectionOptions(context="prod")).token == f"Bearer {SECRET}", (
        "the first `me` wins, as in kubectl"
    )
    assert resolve_error(context="test").hint == "set addon_context to one of: dev, prod"


def test_falls_back_to_kubeconfig_in_home_directory(write: Write, tmp_path: Path) -> None:
    (tmp_path / "home").mkdir()
    write(name="home/.kube/config")

    assert resolve_credentials(ConnectionOptions()).token == f"Bearer {SECRET}"


def test_reads_basic_auth_from_kubeconfig(write: Write) -> None:
    credential = resolve_credentials(ConnectionOptions(kubeconfig=str(write({"username": "me", "password": "pw"}))))

    assert (credential.token, credential.basic_auth) == (None, f"Basic {encoded('me:pw')}")


@pytest.mark.parametrize("token", [SECRET, f"Bearer {SECRET}", f" bearer {SECRET}\n"])
def test_host_and_token_options_need_no_kubeconfig(token: str) -> None:
    credential = resolve_credentials(ConnectionOptions(host="10.0.0.1:6443/", api_key=token, validate_certs=False))

    assert (credential.host, credential.token, credential.verify) == (SERVER, f"Bearer {SECRET}", False)


def test_token_option_replaces_kubeconfig_credentials(write: Write) -> None:
    path = write({"client-certificate-data": encoded("CERT"), "client-key-data": encoded("KEY")})

    credential = resolve_credentials(ConnectionOptions(kubeconfig=str(path), api_key=SECRET))

    assert (credential.client_certificate, credential.token) == (None, f"Bearer {SECRET}")


def test_reads_certificates_from_options(tmp_path: Path) -> None:
    for name in ("ca", "cert", "key"):
        (tmp_path / name).write_text(name.upper())

    credential = resolve_credentials(
        ConnectionOptions(
            host=SERVER,
            ca_cert=f"{tmp_path}/ca",
            client_cert=f"{tmp_path}/cert",
            client_key=f"{tmp_path}/key",
            proxy="http://user:pw@proxy:1",
        )
    )

    assert (credential.ca_data, credential.client_certificate, credential.client_key) == ("CA", "CERT", "KEY")
    assert credential.proxy == "http://user:pw@proxy:1"
    assert "pw" not in repr(credential)


def test_reads_proxy_from_environment(write: Write, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy:3128")
    monkeypatch.setenv("NO_PROXY", "10.0.0.0/8")

    credential = resolve_credentials(ConnectionOptions(kubeconfig=str(write())))

    assert (credential.proxy, credential.no_proxy) == ("http://proxy:3128", "10.0.0.0/8")


def test_reports_when_no_api_server_is_configured() -> None:
    assert str(resolve_error()) == (
        "no API server is configured: cannot find a kubeconfig, a host option or an in-cluster configuration."
        " Set addon_kubeconfig or K8S_AUTH_KUBECONFIG."
    )


def test_reports_missing_service_account_token_in_pod(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "10.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", "443")

    assert resolve_error().message == "service token file does not exist"


@pytest.mark.parametrize(
    ("content", "message"),
    [
        ("", "current-context is not set"),
        ("{", "invalid YAML at line 1"),
        ("a string", "the file is not a valid kubeconfig"),
        ("contexts: []", "current-context is not set"),
        ("current-context: dev", 'context "dev" not found'),
        (
            f"users: [{{token: {SECRET}}}, {{token: {SECRET}}}]\ncurrent-context: x",
            'an entry is missing the required key "name"',
        ),
        (
            "contexts: [{name: x, context: {cluster: c}}]\ncurrent-context: x",
            'cluster "c" is not defined or has no server',
        ),
        (
            f"contexts: [{{name: x, context: {{cluster: c, user: u}}}}]\ncurrent-context: x\n"
            f"clusters: [{{name: c, cluster: {{server: '{SERVER}'}}}}]\n"
            f"users: [{{name: v, user: {{token: {SECRET}}}}}]",
            'user "u" not found',
        ),
        (
            f"contexts: [{{name: x, context: {{cluster: c, user: u}}}}]\ncurrent-context: x\n"
            f"clusters: [{{name: c, cluster: {{server: '{SERVER}'}}}}]\nusers: [{{name: u, user: {{as: root}}}}]",
            'user "u" sets "as", but impersonation in a kubeconfig is not supported',
        ),
        (
            f"contexts: [{{name: x, context: {{cluster: c, user: u}}}}]\ncurrent-context: x\n"
            f"clusters: [{{name: c, cluster: {{server: '{SERVER}', certificate-authority: none.crt}}}}]\n"
            f"users: [{{name: u, user: {{token: {SECRET}}}}}]",
            "file does not exist: {directory}/none.crt",
        ),
    ],
)
def test_invalid_kubeconfig_error_names_file_and_problem(tmp_path: Path, content: str, message: str) -> None:
    path = tmp_path / "kubeconfig"
    path.write_text(content)

    error = resolve_error(kubeconfig=str(path))

    assert isinstance(error, CredentialError)
    assert error.message == message.format(directory=tmp_path)
    assert str(path) in error.subject
    assert error.hint


def test_reports_missing_kubeconfig() -> None:
    assert str(resolve_error(kubeconfig="/none")) == (
        "/none: kubeconfig not found. Check addon_kubeconfig or K8S_AUTH_KUBECONFIG."
    )


def test_reports_kubeconfig_that_is_a_directory(tmp_path: Path) -> None:
    assert resolve_error(kubeconfig=str(tmp_path)).message == "cannot read the file: is a directory"


@pytest.mark.parametrize("token", [f"{SECRET}\nsecond line", f"{SECRET}\u201d"])
def test_rejects_token_with_invalid_header_characters(token: str) -> None:
    assert resolve_error(host=SERVER, api_key=token).message == (
        "the token from the connection options contains invalid characters"
    )


def test_rejects_server_url_with_credentials() -> None:
    assert (
        resolve_error(host=f"https://me:{SECRET}@10.0.0.1").message == "the API server URL must not contain credentials"
    )
