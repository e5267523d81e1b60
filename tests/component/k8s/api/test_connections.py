"""Abort requests in progress from another thread."""

from __future__ import annotations

import ipaddress
import ssl
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from cryptography import x509

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.connections import abort_all_connections
from tests.support.certificates import generate_self_signed
from tests.support.logging_proxy import LoggingProxy
from tests.support.loopback import Exchange, LoopbackServer


class HangingServer(LoopbackServer):
    """Respond to every path except `/hangs`, which sets `blocked`.

    Attributes:
        ca_cert: The PEM certificate to trust, if the server uses TLS.
    """

    def __init__(self, directory: Path | None) -> None:
        self.blocked, self.released = threading.Event(), threading.Event()
        self.ca_cert, tls = None, None
        if directory:
            self.ca_cert, key = generate_self_signed(x509.IPAddress(ipaddress.ip_address("127.0.0.1")))
            (directory / "server.pem").write_text(self.ca_cert + key)
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(directory / "server.pem")
        super().__init__(self._respond, tls)

    def _respond(self, request: Exchange) -> None:
        if request.path == "/hangs":
            self.blocked.set()
            self.released.wait(Timeouts().read)
        request.reply(200, b"{}", "application/json")


@pytest.fixture(params=["http", "https", "https through a proxy"])
def hanging(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[tuple[HangingServer, Credential]]:
    server = HangingServer(tmp_path if "https" in request.param else None)
    with server, LoggingProxy(server.port) as proxy:
        proxy_url = proxy.url if "proxy" in request.param else None
        yield server, Credential(server.url, ca_data=server.ca_cert, proxy=proxy_url)
        server.released.set()


@pytest.mark.parametrize("method", ["GET", "PATCH"])
def test_hanging_request_is_aborted_and_not_retried(hanging: tuple[HangingServer, Credential], method: str) -> None:
    server, credential = hanging
    client = Client(credential)
    client.get("/ok")
    with ThreadPoolExecutor(1) as pool:
        future = pool.submit(client.request, method, "/hangs")
        assert server.blocked.wait(10)
        abort_all_connections()
        with pytest.raises(UnreachableError, match="because the run was interrupted"):
            future.result(Timeouts().read / 2)
    with pytest.raises(UnreachableError, match="because the run was interrupted"):
        client.get("/ok")
    Client(credential).get("/ok")
