"""Self-contained kubeconfig files with embedded certificates and keys."""

from __future__ import annotations

import os
from base64 import b64encode
from pathlib import Path

from .certificates import Certificates

TEMPLATE = """\
apiVersion: v1
kind: Config
current-context: {user}@local-cluster
contexts:
- name: {user}@local-cluster
  context:
    cluster: local-cluster
    user: {user}
clusters:
- name: local-cluster
  cluster:
    server: {server}
    certificate-authority-data: {ca_cert}
users:
- name: {user}
  user:
    client-certificate-data: {certificate}
    client-key-data: {key}
"""


def write(path: Path, server: str, certificates: Certificates, client: str) -> None:
    """Write a kubeconfig atomically, because another process may be reading it."""
    text = TEMPLATE.format(
        user=client,
        server=server,
        ca_cert=_read_base64(certificates.ca_cert),
        certificate=_read_base64(certificates.cert_path(client)),
        key=_read_base64(certificates.key_path(client)),
    )
    temporary = path.with_name(f".{path.name}.tmp")
    # Set the mode at creation, so that other users can never read the key.
    temporary.unlink(missing_ok=True)
    with os.fdopen(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
        file.write(text)
    temporary.rename(path)


def _read_base64(file: Path) -> str:
    return b64encode(file.read_bytes()).decode()
