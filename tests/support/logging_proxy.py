"""A loopback proxy that records CONNECT requests, and an API server that is reachable only through it."""

from __future__ import annotations

import base64
import json
import select
import socket
import ssl
import threading
from contextlib import suppress
from pathlib import Path

from cryptography import x509

from tests.support.certificates import self_signed, server_tls
from tests.support.loopback import Exchange, Loopback

NAME = "only-the-proxy-knows.test"


class HiddenServer(Loopback):
    """Serve ``/version`` over TLS as ``NAME``. ``authority`` is the PEM certificate to trust."""

    def __init__(self, folder: Path) -> None:
        certificate = self_signed(x509.DNSName(NAME))
        self.authority = certificate[0]
        super().__init__(_answer, server_tls(certificate, folder / "hidden.pem"))


def _answer(request: Exchange) -> None:
    request.reply(200, json.dumps({"gitVersion": "v1.37.0"}).encode(), "application/json")


class LoggingProxy:
    """Tunnel every connection to one local port while the ``with`` block runs.

    :param login: the required ``name:password``, if any.
    :ivar asked: the requested hosts and ports.
    """

    def __init__(self, port: int, login: str = "", tls: ssl.SSLContext | None = None) -> None:
        self.asked: list[str] = []
        self._target = port
        self._login = login
        self._socket = socket.create_server(("127.0.0.1", 0))
        self._tls = tls
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self._socket.getsockname()[1]}"
        threading.Thread(target=self._serve, daemon=True).start()

    def __enter__(self) -> LoggingProxy:
        return self

    def __exit__(self, *_: object) -> None:
        self._socket.close()

    def _serve(self) -> None:
        while True:
            try:
                client, _ = self._socket.accept()
            except OSError:
                return
            threading.Thread(target=self._lead, args=(client,), daemon=True).start()

    def _lead(self, client: socket.socket) -> None:
        if self._tls:
            try:
                client = self._tls.wrap_socket(client, server_side=True)
            except OSError:
                return
        head = b""
        while b"\r\n\r\n" not in head:
            head += client.recv(4096)
        lines = head.decode().split("\r\n")
        self.asked.append(lines[0].split()[1])
        wanted = f"Proxy-Authorization: Basic {base64.b64encode(self._login.encode()).decode()}".lower()
        if self._login and wanted not in [line.lower() for line in lines]:
            client.sendall(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n")
            client.close()
            return
        # Either side may reset the connection when it is done.
        with suppress(OSError), client, socket.create_connection(("127.0.0.1", self._target)) as server:
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            ways = {client: server, server: client}
            while True:
                for source in select.select(list(ways), [], [])[0]:
                    data = source.recv(65536)
                    if not data:
                        return
                    ways[source].sendall(data)
