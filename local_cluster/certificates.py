"""The certificates and keys of a cluster."""

from __future__ import annotations

import ipaddress
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from .users import USERS

# Long enough that certificates never need renewal.
LIFETIME = timedelta(days=3650)
# Tolerates a clock that is set back, for example after a suspend.
CLOCK_SKEW = timedelta(hours=1)

# The ClusterIP of the `kubernetes` Service, which is the first address in the service CIDR.
API_SERVICE_ADDRESS = "10.96.0.1"

# The components and this package have their own identities, so that audit-policy.yaml can exclude their requests.
# The controller manager uses `system:masters`, because a service account per controller would slow down startup.
COMPONENT_CLIENTS: dict[str, tuple[str, tuple[str, ...]]] = {
    "kube-controller-manager": ("system:kube-controller-manager", ("system:masters",)),
    "kube-scheduler": ("system:kube-scheduler", ("system:masters",)),
    "kubelet": ("kubelet", ("system:masters",)),
    "local-cluster": ("local-cluster", ("system:masters",)),
}

LOOPBACK_HOSTS = ["127.0.0.1", "localhost"]
API_SERVER_HOSTS = [
    *LOOPBACK_HOSTS,
    API_SERVICE_ADDRESS,
    "kubernetes",
    "kubernetes.default",
    "kubernetes.default.svc",
    "kubernetes.default.svc.cluster.local",
]


@dataclass(frozen=True)
class Certificates:
    """The PEM files of one cluster.

    etcd and the aggregation layer have separate CAs. With a shared CA, any user certificate could access etcd or
    impersonate other users.
    """

    directory: Path

    @property
    def ca_cert(self) -> Path:
        """The certificate of the cluster CA."""
        return self.cert_path("cluster-ca")

    @property
    def etcd_ca_cert(self) -> Path:
        """The certificate of the etcd CA."""
        return self.cert_path("etcd-ca")

    @property
    def front_proxy_ca_cert(self) -> Path:
        """The certificate of the aggregation layer CA."""
        return self.cert_path("front-proxy-ca")

    @property
    def service_account_key(self) -> Path:
        """The private key that signs service account tokens."""
        return self.key_path("service-accounts")

    @property
    def service_account_public_key(self) -> Path:
        """The public key that verifies service account tokens."""
        return self.directory / "service-accounts.pub"

    def cert_path(self, name: str) -> Path:
        """Return the path of the named certificate."""
        return self.directory / f"{name}.crt"

    def key_path(self, name: str) -> Path:
        """Return the path of the named private key."""
        return self.directory / f"{name}.key"

    def exists(self) -> bool:
        """Return True if the files have been generated."""
        return self.directory.is_dir()

    def generate(self) -> None:
        """Generate all files, unless they exist. The keys of the CAs are never written."""
        if self.exists():
            return
        partial = Certificates(self.directory.with_name(f"{self.directory.name}.partial"))
        shutil.rmtree(partial.directory, ignore_errors=True)
        partial.directory.mkdir(mode=0o700)

        cluster = _CertificateAuthority("cluster-ca", partial)
        cluster.issue("kube-apiserver", "kube-apiserver", hosts=API_SERVER_HOSTS)
        cluster.issue("kubelet-server", "kubelet", hosts=LOOPBACK_HOSTS)
        for user, groups in USERS.items():
            cluster.issue(user, user, groups)
        for file, (name, groups) in COMPONENT_CLIENTS.items():
            cluster.issue(file, name, groups)
        etcd = _CertificateAuthority("etcd-ca", partial)
        etcd.issue("etcd", "etcd", hosts=LOOPBACK_HOSTS)
        etcd.issue("etcd-client", "kube-apiserver")
        _CertificateAuthority("front-proxy-ca", partial).issue("front-proxy-client", "front-proxy-client")
        public_key = _write_new_key(partial.service_account_key).public_key()
        partial.service_account_public_key.write_bytes(
            public_key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
        )
        partial.directory.rename(self.directory)


class _CertificateAuthority:
    """A self-signed CA. Its certificates have the extensions that Python 3.13 requires by default."""

    def __init__(self, name: str, files: Certificates) -> None:
        self._files = files
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = _build_subject(f"local-cluster-{name}")
        builder = self._builder(self._name, self._key).add_extension(x509.BasicConstraints(True, None), critical=True)
        self._sign(name, builder.add_extension(_build_key_usage(ca=True), critical=True))

    def issue(self, file: str, name: str, groups: Sequence[str] = (), hosts: Sequence[str] = ()) -> None:
        """Write a key and a server certificate for `hosts`, or a client certificate if there are no hosts."""
        purpose = ExtendedKeyUsageOID.SERVER_AUTH if hosts else ExtendedKeyUsageOID.CLIENT_AUTH
        builder = (
            self._builder(_build_subject(name, groups), _write_new_key(self._files.key_path(file)))
            .add_extension(_build_key_usage(ca=False), critical=True)
            .add_extension(x509.ExtendedKeyUsage([purpose]), critical=False)
        )
        if hosts:
            builder = builder.add_extension(x509.SubjectAlternativeName(map(_build_san, hosts)), critical=False)
        self._sign(file, builder)

    def _builder(self, subject: x509.Name, key: ec.EllipticCurvePrivateKey) -> x509.CertificateBuilder:
        now = datetime.now(UTC)
        return (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._name)
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - CLOCK_SKEW)
            .not_valid_after(now + LIFETIME)
            .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
            .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(self._key.public_key()), critical=False)
        )

    def _sign(self, file: str, builder: x509.CertificateBuilder) -> None:
        self._files.cert_path(file).write_bytes(builder.sign(self._key, hashes.SHA256()).public_bytes(Encoding.PEM))


def _write_new_key(path: Path) -> ec.EllipticCurvePrivateKey:
    key = ec.generate_private_key(ec.SECP256R1())
    path.touch(mode=0o600)
    path.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()))
    return key


def _build_subject(name: str, groups: Sequence[str] = ()) -> x509.Name:
    """Build a subject. Kubernetes reads the user from the common name and the groups from the organizations."""
    organizations = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in groups]
    return x509.Name([*organizations, x509.NameAttribute(NameOID.COMMON_NAME, name)])


def _build_san(host: str) -> x509.GeneralName:
    return x509.IPAddress(ipaddress.ip_address(host)) if host[0].isdigit() else x509.DNSName(host)


def _build_key_usage(*, ca: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=True,
        key_cert_sign=ca,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        crl_sign=False,
        encipher_only=False,
        decipher_only=False,
    )
