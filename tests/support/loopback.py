"""A threaded loopback HTTP server that logs nothing and shuts down quickly."""

from __future__ import annotations

import ssl
import sys
import threading
from collections.abc import Callable, Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self


class Exchange(BaseHTTPRequestHandler):
    """One request, with methods to read it and reply."""

    protocol_version = "HTTP/1.1"
    # Headers and body are separate writes. With Nagle's algorithm, the body would wait for an ACK.
    disable_nagle_algorithm = True

    def read_body(self) -> bytes:
        return self.rfile.read(int(self.headers.get("Content-Length", 0)))

    def reply(
        self,
        status: int,
        content: bytes = b"",
        content_type: str = "text/plain",
        headers: Mapping[str, str] | None = None,
    ) -> None:
        """Send a response. `headers` can override Content-Type and Content-Length."""
        self.send_response(status)
        for name, value in {
            "Content-Type": content_type,
            "Content-Length": str(len(content)),
            **(headers or {}),
        }.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def log_message(self, format: str, *args: object) -> None:
        pass


class LoopbackServer:
    """Call `handler` for each request until the server is closed. Use HTTPS if `tls` is given."""

    def __init__(self, handler: Callable[[Exchange], None], tls: ssl.SSLContext | None = None) -> None:
        class Handler(Exchange):
            def do_GET(self) -> None:
                handler(self)

            do_POST = do_PUT = do_PATCH = do_DELETE = do_GET  # noqa: N815

        self._http = _Server(("127.0.0.1", 0), Handler)
        if tls:
            self._http.socket = tls.wrap_socket(self._http.socket, server_side=True)
        self.port = self._http.server_port
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"
        # close() waits for up to one poll interval.
        threading.Thread(target=self._http.serve_forever, args=(0.005,), daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._http.shutdown()
        self._http.server_close()


class _Server(ThreadingHTTPServer):
    # With the default of 5, further concurrent connections wait a second for a TCP retransmission.
    request_queue_size = 64

    def handle_error(self, request: Any, client_address: Any) -> None:
        # Some tests kill the client on purpose.
        if not isinstance(sys.exception(), OSError):
            super().handle_error(request, client_address)
