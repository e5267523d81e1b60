"""A TCP relay in front of the API server whose connections a test can drop."""

from __future__ import annotations

import socket
import threading
from contextlib import suppress
from typing import Self
from urllib.parse import urlsplit


class TcpRelay:
    """Forwards connections to a server without terminating TLS.

    Attributes:
        url: The URL to use instead of the server's.
        down: While true, new connections are closed immediately.
    """

    def __init__(self, url: str) -> None:
        target = urlsplit(url)
        self._target = (target.hostname or "", target.port or 443)
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._sockets: list[socket.socket] = []
        self._lock = threading.Lock()
        self.url = f"{target.scheme}://127.0.0.1:{self._listener.getsockname()[1]}"
        self.down = False
        threading.Thread(target=self._accept, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        _shut_down(self._listener)
        self._listener.close()
        self.drop_connections()

    def drop_connections(self) -> int:
        """Close all open connections and return their number."""
        with self._lock:
            sockets, self._sockets = self._sockets, []
        _shut_down(*sockets)
        return len(sockets) // 2

    def _accept(self) -> None:
        with suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                with self._lock:
                    if self.down:
                        client.close()
                        continue
                    server = socket.create_connection(self._target)
                    self._sockets += [client, server]
                for source, sink in ((client, server), (server, client)):
                    threading.Thread(target=_forward, args=(source, sink), daemon=True).start()


def _forward(source: socket.socket, sink: socket.socket) -> None:
    with suppress(OSError):
        while data := source.recv(1 << 16):
            sink.sendall(data)
    _shut_down(source, sink)


def _shut_down(*sockets: socket.socket) -> None:
    for connection in sockets:
        with suppress(OSError):
            connection.shutdown(socket.SHUT_RDWR)
