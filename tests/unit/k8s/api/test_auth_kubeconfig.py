"""Write resolved credentials as a kubeconfig for helm."""

from __future__ import annotations

import base64
import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    Credential,
    build_kubeconfig,
    get_secret_values,
    resolve_credentials,
)

HOST = "https://10.0.0.1:6443"
FULL = Credential(
    HOST,
    ca_data="CA",
    client_certificate="CERTIFICATE",
    client_key="THE-KEY",
    token="Bearer the-token",
    tls_server_name="kubernetes",
    proxy="http://u:proxy-password@proxy:3128",
)


@pytest.mark.parametrize(
    "credential",
    [
        Credential(HOST),
        Credential(HOST, token="Bearer the-token"),
        Credential(HOST, client_certificate="CERTIFICATE", client_key="THE-KEY"),
        Credential(HOST, verify=False),
        FULL,
    ],
)
def test_credentials_round_trip_through_kubeconfig(
    credential: Credential, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "NO_PROXY", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
    file = tmp_path / "config"
    file.write_text(json.dumps(build_kubeconfig(credential)))
    resolved = resolve_credentials(ConnectionOptions(kubeconfig=str(file)))
    assert replace(resolved, source="", context="") == credential


def kubeconfig_fields(credential: Credential) -> dict[str, Any]:
    config = build_kubeconfig(credential)
    fields: dict[str, Any] = {**config["clusters"][0]["cluster"], **config["users"][0]["user"]}
    return fields


@pytest.mark.parametrize(
    ("credential", "field", "expected"),
    [
        # client-go rejects a CA together with insecure-skip-tls-verify.
        (replace(FULL, verify=False), "certificate-authority-data", None),
        (replace(FULL, verify=False), "insecure-skip-tls-verify", True),
        (FULL, "insecure-skip-tls-verify", None),
        (FULL, "tls-server-name", "kubernetes"),
        (FULL, "proxy-url", "http://u:proxy-password@proxy:3128"),
        # proxy-url applies to every host.
        (replace(FULL, no_proxy="10.0.0.0/8"), "proxy-url", None),
        (replace(FULL, no_proxy="other"), "proxy-url", "http://u:proxy-password@proxy:3128"),
        (FULL, "token", "the-token"),
        (Credential(HOST, basic_auth=f"Basic {base64.b64encode(b'me:pass:word').decode()}"), "username", "me"),
        (Credential(HOST, basic_auth=f"Basic {base64.b64encode(b'me:pass:word').decode()}"), "password", "pass:word"),
    ],
)
def test_credential_parts_map_to_kubeconfig_fields(credential: Credential, field: str, expected: Any) -> None:
    assert kubeconfig_fields(credential).get(field) == expected


def test_generated_kubeconfig_references_no_files_or_plugins() -> None:
    serialized = json.dumps(build_kubeconfig(FULL))
    assert "exec" not in serialized
    assert "/" not in serialized.replace("https://", "").replace("http://", "").replace("\\/", "")


def test_lists_secret_parts_of_credentials() -> None:
    assert {"the-token", "THE-KEY", "proxy-password"} <= get_secret_values(FULL)
    assert get_secret_values(Credential(HOST, ca_data="CA")) == frozenset()
    basic = Credential(HOST, basic_auth=f"Basic {base64.b64encode(b'me:password').decode()}")
    assert get_secret_values(basic) == {"password"}
