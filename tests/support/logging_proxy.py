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

from tests.support.certificates import create_server_tls_context, generate_self_signed
from tests.support.loopback import Exchange, LoopbackServer

PROXY_ONLY_HOST = "only-the-proxy-knows.test"


class ProxyOnlyServer(LoopbackServer):
    """A TLS server for `/version` at `PROXY_ONLY_HOST`. `ca_cert` is the PEM certificate to trust."""

    def __init__(self, directory: Path) -> None:
        certificate = generate_self_signed(x509.DNSName(PROXY_ONLY_HOST))
        self.ca_cert = certificate[0]
        super().__init__(_handle, create_server_tls_context(certificate, directory / "hidden.pem"))


def _handle(request: Exchange) -> None:
    request.reply(200, json.dumps({"gitVersion": "v1.37.0"}).encode(), "application/json")


class LoggingProxy:
    """Tunnel every connection to one local port while the `with` block runs.

    If `credentials` is set to `name:password`, the proxy requires them. `requested_hosts` lists each CONNECT target.
    """

    def __init__(self, port: int, credentials: str = "", tls: ssl.SSLContext | None = None) -> None:
        self.requested_hosts: list[str] = []
        self._target = port
        self._credentials = credentials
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
            threading.Thread(target=self._tunnel, args=(client,), daemon=True).start()

    def _tunnel(self, client: socket.socket) -> None:
        if self._tls:
            try:
                client = self._tls.wrap_socket(client, server_side=True)
            except OSError:
                return
        head = b""
        while b"\r\n\r\n" not in head:
            head += client.recv(4096)
        lines = head.decode().split("\r\n")
        self.requested_hosts.append(lines[0].split()[1])
        expected = f"Proxy-Authorization: Basic {base64.b64encode(self._credentials.encode()).decode()}".lower()
        if self._credentials and expected not in [line.lower() for line in lines]:
            client.sendall(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n")
            client.close()
            return
        # Either side may reset the connection when it is done.
        with suppress(OSError), client, socket.create_connection(("127.0.0.1", self._target)) as server:
            client.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            peers = {client: server, server: client}
            while True:
                for source in select.select(list(peers), [], [])[0]:
                    data = source.recv(65536)
                    if not data:
                        return
                    peers[source].sendall(data)
