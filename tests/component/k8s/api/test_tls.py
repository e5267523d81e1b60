"""The client accepts the server certificates that kubectl accepts, and no others."""

from __future__ import annotations

import datetime
import ipaddress
import ssl
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace

import pytest
import urllib3
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.support.certificates import create_server_tls_context
from tests.support.logging_proxy import LoggingProxy
from tests.support.loopback import LoopbackServer

pytestmark = pytest.mark.smoke


@dataclass(frozen=True)
class Certificate:
    """A certificate and its private key."""

    certificate: x509.Certificate
    key: ec.EllipticCurvePrivateKey

    @property
    def pem(self) -> str:
        return self.certificate.public_bytes(serialization.Encoding.PEM).decode()

    def server_context(self, directory: Path) -> ssl.SSLContext:
        key = self.key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        )
        return create_server_tls_context((self.pem, key.decode()), directory / "server.pem")


def issue(issuer: Certificate | None = None, *, address: str = "", days_left: int = 1) -> Certificate:
    """Return a certificate without key identifiers: for a server if it has an address, otherwise for a CA."""
    key, serial = ec.generate_private_key(ec.SECP256R1()), x509.random_serial_number()
    name, now = x509.Name.from_rfc4514_string(f"CN={serial}"), datetime.datetime.now(datetime.UTC)
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(issuer.certificate.subject if issuer else name)
        .public_key(key.public_key())
        .serial_number(serial)
        .not_valid_before(now - datetime.timedelta(days=2))
        .not_valid_after(now + datetime.timedelta(days=days_left))
        .add_extension(x509.BasicConstraints(ca=not address, path_length=None), critical=True)
    )
    if address:
        names = x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(address))])
        builder = builder.add_extension(names, critical=False)
    return Certificate(builder.sign(issuer.key if issuer else key, hashes.SHA256()), key)


CA = issue()
VALID = issue(CA, address="127.0.0.1")
INVALID = {
    "other-ca": issue(issue(), address="127.0.0.1"),
    "other-address": issue(CA, address="192.0.2.1"),
    "expired": issue(CA, address="127.0.0.1", days_left=-1),
}


def get_status(
    directory: Path, server: Certificate, ca: str | None, proxy: Certificate | None = None, verify: bool = True
) -> int:
    """Send a request to a server with this certificate, through an HTTPS proxy if that has a certificate."""
    with (
        LoopbackServer(
            lambda request: request.reply(200, b"{}", "application/json"), server.server_context(directory)
        ) as api,
        LoggingProxy(api.port, tls=proxy.server_context(directory) if proxy else None) as tunnel,
    ):
        credential = Credential(api.url, ca_data=ca, verify=verify, proxy=tunnel.url if proxy else None, no_proxy="")
        status = Client(credential).get("/version", retry=False).status
        assert bool(tunnel.requested_hosts) == bool(proxy)
        return status


@pytest.mark.parametrize("proxy", [None, VALID], ids=["direct", "https-proxy"])
def test_accepts_certificate_without_key_identifiers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, proxy: Certificate | None
) -> None:
    # Make urllib3 default to VERIFY_X509_STRICT on older Python versions too.
    monkeypatch.setattr("urllib3.util.ssl_.sys", SimpleNamespace(version_info=(3, 13)))

    assert get_status(tmp_path, VALID, CA.pem, proxy) == 200


def test_accepts_intermediate_ca_as_trust_anchor(tmp_path: Path) -> None:
    intermediate = issue(CA)

    assert get_status(tmp_path, issue(intermediate, address="127.0.0.1"), intermediate.pem) == 200


def test_uses_system_trust_store_only_if_kubeconfig_has_no_ca(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "system.pem").write_text(CA.pem)
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "system.pem"))

    assert get_status(tmp_path, VALID, ca=None, proxy=VALID) == 200
    with pytest.raises(ClusterError, match="certificate"):
        get_status(tmp_path, VALID, ca=issue().pem)


def test_ignores_ca_bundle_added_by_kubernetes_library(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Version 33 of the library always passes the public CAs to urllib3."""
    (tmp_path / "public.pem").write_text(CA.pem)
    create = urllib3.PoolManager
    monkeypatch.setattr(
        urllib3, "PoolManager", lambda **options: create(**options | {"ca_certs": str(tmp_path / "public.pem")})
    )

    with pytest.raises(ClusterError, match="certificate"):
        get_status(tmp_path, VALID, ca=issue().pem)


@pytest.mark.parametrize("problem", INVALID)
def test_rejects_invalid_certificate_of_server_or_proxy(tmp_path: Path, problem: str) -> None:
    with pytest.raises(ClusterError, match="certificate"):
        get_status(tmp_path, INVALID[problem], CA.pem)
    with pytest.raises(ClusterError, match="certificate"):
        get_status(tmp_path, VALID, CA.pem, proxy=INVALID[problem])


@pytest.mark.filterwarnings("ignore::urllib3.exceptions.InsecureRequestWarning")
def test_accepts_any_certificate_if_verification_is_disabled(tmp_path: Path) -> None:
    assert get_status(tmp_path, INVALID["other-ca"], ca=None, proxy=INVALID["expired"], verify=False) == 200
