"""An admission webhook on loopback that allows or denies every request, optionally after failing at first."""

from __future__ import annotations

import base64
import ipaddress
import json
import ssl
from collections import Counter
from pathlib import Path
from typing import Any

from cryptography import x509

from tests.support.certificates import generate_self_signed
from tests.support.loopback import Exchange, LoopbackServer


class AdmissionWebhook(LoopbackServer):
    """Serves admission reviews until the `with` block ends.

    Args:
        directory: Receives the certificate and its key.
        failures: The number of dry runs, and separately of other requests, that fail before the first success.
        denial: The reason for denying each request. If it is empty, each request is allowed.

    Attributes:
        calls: The number of dry runs (key True) and of other requests (key False).
        client_config: The `clientConfig` for a webhook configuration.
    """

    def __init__(self, directory: Path, failures: int, denial: str = "") -> None:
        self.calls: Counter[bool] = Counter()
        self._failures = failures
        self._denial = denial
        certificate, key = write_loopback_certificate(directory)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        super().__init__(self._review, tls)
        self.client_config = {"url": f"{self.url}/", "caBundle": base64.b64encode(certificate.read_bytes()).decode()}

    def _review(self, exchange: Exchange) -> None:
        review = json.loads(exchange.read_body())
        dry_run = bool(review["request"].get("dryRun"))
        self.calls[dry_run] += 1
        response: dict[str, Any] = {"uid": review["request"]["uid"], "allowed": not self._denial}
        if self._denial:
            response["status"] = {"code": 403, "message": self._denial}
        content = json.dumps({**review, "request": None, "response": response}).encode()
        exchange.reply(503 if self.calls[dry_run] <= self._failures else 200, content, "application/json")


def write_loopback_certificate(directory: Path) -> tuple[Path, Path]:
    """Write a self-signed certificate for 127.0.0.1 and its key, and return both paths."""
    files = directory / "loopback.crt", directory / "loopback.key"
    for file, text in zip(files, generate_self_signed(x509.IPAddress(ipaddress.ip_address("127.0.0.1"))), strict=True):
        file.write_text(text)
    return files
