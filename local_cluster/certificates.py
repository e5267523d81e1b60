"""Generate the certificates and keys of a cluster."""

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

# Longer than any local cluster is kept, so nothing needs renewal.
LIFETIME = timedelta(days=3650)
# Tolerates a clock that is set back, for example after a suspend.
CLOCK_SKEW = timedelta(hours=1)

# The first address of the service network, at which pods would find the API server.
API_SERVICE_ADDRESS = "10.96.0.1"

# Clients besides the users: the components, and this package itself as `local-cluster`, so that neither its requests
# nor theirs are taken for a user's (see audit-policy.yaml). The controller manager may do everything in its own name:
# service accounts for each controller would cost start-up time and prove nothing here.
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

    etcd and the aggregation layer have authorities of their own: with a shared one, any user's certificate would open
    etcd, or could speak for any other user.
    """

    folder: Path

    @property
    def authority(self) -> Path:
        return self.certificate("cluster-ca")

    @property
    def etcd_authority(self) -> Path:
        return self.certificate("etcd-ca")

    @property
    def front_proxy_authority(self) -> Path:
        return self.certificate("front-proxy-ca")

    @property
    def service_account_key(self) -> Path:
        return self.key("service-accounts")

    @property
    def service_account_public_key(self) -> Path:
        return self.folder / "service-accounts.pub"

    def certificate(self, name: str) -> Path:
        return self.folder / f"{name}.crt"

    def key(self, name: str) -> Path:
        return self.folder / f"{name}.key"

    def exist(self) -> bool:
        return self.folder.is_dir()

    def generate(self) -> None:
        """Generate all files, unless they exist. The keys of the CAs are never written."""
        if self.exist():
            return
        partial = Certificates(self.folder.with_name(f"{self.folder.name}.partial"))
        shutil.rmtree(partial.folder, ignore_errors=True)
        partial.folder.mkdir(mode=0o700)

        cluster = _Authority("cluster-ca", partial)
        cluster.issue("kube-apiserver", "kube-apiserver", hosts=API_SERVER_HOSTS)
        cluster.issue("kubelet-server", "kubelet", hosts=LOOPBACK_HOSTS)
        for user, groups in USERS.items():
            cluster.issue(user, user, groups)
        for file, (name, groups) in COMPONENT_CLIENTS.items():
            cluster.issue(file, name, groups)
        etcd = _Authority("etcd-ca", partial)
        etcd.issue("etcd", "etcd", hosts=LOOPBACK_HOSTS)
        etcd.issue("etcd-client", "kube-apiserver")
        _Authority("front-proxy-ca", partial).issue("front-proxy-client", "front-proxy-client")
        public_key = _write_new_key(partial.service_account_key).public_key()
        partial.service_account_public_key.write_bytes(
            public_key.public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
        )
        partial.folder.rename(self.folder)


class _Authority:
    """A self-signed CA. Its certificates have the extensions that Python 3.13 requires by default."""

    def __init__(self, name: str, files: Certificates) -> None:
        self._files = files
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._name = _subject(f"local-cluster-{name}")
        builder = self._builder(self._name, self._key).add_extension(x509.BasicConstraints(True, None), critical=True)
        self._sign(name, builder.add_extension(_key_usage(ca=True), critical=True))

    def issue(self, file: str, name: str, groups: Sequence[str] = (), hosts: Sequence[str] = ()) -> None:
        """Write a key and its certificate: for a server if `hosts` is given, otherwise for a client."""
        purpose = ExtendedKeyUsageOID.SERVER_AUTH if hosts else ExtendedKeyUsageOID.CLIENT_AUTH
        builder = (
            self._builder(_subject(name, groups), _write_new_key(self._files.key(file)))
            .add_extension(_key_usage(ca=False), critical=True)
            .add_extension(x509.ExtendedKeyUsage([purpose]), critical=False)
        )
        if hosts:
            builder = builder.add_extension(x509.SubjectAlternativeName(map(_host, hosts)), critical=False)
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
        self._files.certificate(file).write_bytes(builder.sign(self._key, hashes.SHA256()).public_bytes(Encoding.PEM))


def _write_new_key(path: Path) -> ec.EllipticCurvePrivateKey:
    key = ec.generate_private_key(ec.SECP256R1())
    path.touch(mode=0o600)
    path.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption()))
    return key


def _subject(name: str, groups: Sequence[str] = ()) -> x509.Name:
    """Build a subject. Kubernetes reads the user from the common name and the groups from the organizations."""
    organizations = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in groups]
    return x509.Name([*organizations, x509.NameAttribute(NameOID.COMMON_NAME, name)])


def _host(host: str) -> x509.GeneralName:
    return x509.IPAddress(ipaddress.ip_address(host)) if host[0].isdigit() else x509.DNSName(host)


def _key_usage(*, ca: bool) -> x509.KeyUsage:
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
