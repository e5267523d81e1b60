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
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.transport import break_off_all
from tests.support.certificates import self_signed
from tests.support.logging_proxy import LoggingProxy
from tests.support.loopback import Exchange, Loopback


class Hanging(Loopback):
    """Respond to every path except ``/hangs``, which sets ``met``.

    Attributes:
        authority: The PEM certificate to trust, if the server uses TLS.
    """

    def __init__(self, folder: Path | None) -> None:
        self.met, self.over = threading.Event(), threading.Event()
        self.authority, tls = None, None
        if folder:
            self.authority, key = self_signed(x509.IPAddress(ipaddress.ip_address("127.0.0.1")))
            (folder / "server.pem").write_text(self.authority + key)
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(folder / "server.pem")
        super().__init__(self._answer, tls)

    def _answer(self, request: Exchange) -> None:
        if request.path == "/hangs":
            self.met.set()
            self.over.wait(Timeouts().read)
        request.reply(200, b"{}", "application/json")


@pytest.fixture(params=["http", "https", "https through a proxy"])
def hanging(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[tuple[Hanging, Credential]]:
    server = Hanging(tmp_path if "https" in request.param else None)
    with server, LoggingProxy(server.port) as proxy:
        through = proxy.url if "proxy" in request.param else None
        yield server, Credential(server.url, ca=server.authority, proxy=through)
        server.over.set()


@pytest.mark.parametrize("method", ["GET", "PATCH"])
def test_hanging_request_is_aborted_and_not_retried(hanging: tuple[Hanging, Credential], method: str) -> None:
    server, credential = hanging
    client = Client(credential)
    client.get("/answers")
    with ThreadPoolExecutor(1) as pool:
        asked = pool.submit(client.request, method, "/hangs")
        assert server.met.wait(10)
        break_off_all()
        with pytest.raises(UnreachableError, match="since the run was interrupted"):
            asked.result(Timeouts().read / 2)
    with pytest.raises(UnreachableError, match="since the run was interrupted"):
        client.get("/answers")
    Client(credential).get("/answers")
