"""A proxy that injects network, load balancer and API server faults.

It terminates TLS with its own CA, so clients need its kubeconfig. A client certificate cannot pass through it, so it
forwards requests as the user of the kubeconfig that it was created with.
"""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import os
import random
import socket
import ssl
import struct
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any, Literal, Self, get_args
from urllib.parse import urlsplit

import yaml

from tests.support.admission import write_loopback_certificate

Fault = Literal[
    "none",
    "refuse",
    "delay",
    "reset before",
    "reset after",
    "429",
    "500",
    "503",
    "503 later",
    "504 after",
    "slow",
    "truncate",
    "cut off",
]
FAULTS: tuple[Fault, ...] = tuple(fault for fault in get_args(Fault) if fault != "none")

_OUTAGE_SECONDS = 0.3
_DELAY_SECONDS = 0.3
_MAX_PAUSE_SECONDS = 60.0
_CHUNKS = 4
_ERROR_RESPONSES: dict[str, tuple[int, str, str, dict[str, str]]] = {
    "429": (429, "TooManyRequests", "too many requests, please try again later", {"Retry-After": "1"}),
    "500": (500, "InternalError", "Internal error occurred: something broke", {}),
    "503": (503, "ServiceUnavailable", "the server is currently unable to handle the request", {}),
    "503 later": (503, "ServiceUnavailable", "apiserver is shutting down", {"Retry-After": "1"}),
    "504 after": (504, "Timeout", "request did not complete within the allotted timeout", {}),
}
_UNFORWARDED_HEADERS = {"connection", "transfer-encoding", "content-length", "host", "authorization", "keep-alive"}


@dataclass(frozen=True)
class ProxiedRequest:
    """The input of a fault policy. `number` counts from 1."""

    number: int
    method: str
    path: str

    @property
    def is_write(self) -> bool:
        return self.method != "GET" and "dryRun" not in self.path

    @property
    def is_watch(self) -> bool:
        return "watch=true" in self.path or "watch=1" in self.path


FaultPolicy = Callable[[ProxiedRequest], Fault]


def no_faults(_request: ProxiedRequest) -> Fault:
    return "none"


class RandomFaults:
    """A random policy that is reproducible for the same seed and order of requests.

    Attributes:
        permanent_fault: The fault for all requests other than GET after a random number of writes.
    """

    def __init__(self, seed: int, failure_rate: float, permanent_fault: Fault = "none") -> None:
        self._random = random.Random(seed)
        self._failure_rate = failure_rate
        self.permanent_fault = permanent_fault
        self._writes_left = self._random.randint(3, 25)
        self._lock = threading.Lock()

    def __call__(self, request: ProxiedRequest) -> Fault:
        with self._lock:
            self._writes_left -= request.is_write
            if self.permanent_fault != "none" and self._writes_left <= 0 and request.method != "GET":
                return self.permanent_fault
            if request.is_watch:
                return self._random.choice(("none", "cut off", "cut off", "refuse", "reset before", "429", "503"))
            return self._random.choice(FAULTS) if self._random.random() < self._failure_rate else "none"


class DropWriteResponses:
    """A policy that forwards every write and drops its response. A retry succeeds."""

    def __init__(self, fault: Fault) -> None:
        self._fault = fault
        self._written: Counter[tuple[str, str]] = Counter()
        self._lock = threading.Lock()

    def __call__(self, request: ProxiedRequest) -> Fault:
        if not request.is_write:
            return "none"
        with self._lock:
            self._written[request.method, request.path] += 1
            return self._fault if self._written[request.method, request.path] % 2 else "none"


class SignalAfterWrites:
    """A policy that injects no faults and sets `reached` after the given number of writes."""

    def __init__(self, writes: int) -> None:
        self.reached = threading.Event()
        self._writes_left = writes
        self._lock = threading.Lock()

    def __call__(self, request: ProxiedRequest) -> Fault:
        with self._lock:
            self._writes_left -= request.is_write
            if self._writes_left <= 0:
                self.reached.set()
        return "none"


class PauseAfterWrites(SignalAfterWrites):
    """A policy that holds all requests after the given number of writes until `resume` is set."""

    def __init__(self, writes: int) -> None:
        super().__init__(writes)
        self.resume = threading.Event()

    def __call__(self, request: ProxiedRequest) -> Fault:
        super().__call__(request)
        if self.reached.is_set():
            self.resume.wait(_MAX_PAUSE_SECONDS)
        return "none"


class FaultProxy:
    """A proxy that runs during a `with` block. The upstream kubeconfig must embed a client certificate.

    Attributes:
        policy: Chooses the fault for each request. It may be replaced at any time.
        fault_counts: The number of times that each fault was injected.
        truncated_watches: The number of watches that were closed in the middle of an event.
        upstream_failures: The number of requests to which the API server did not respond.
        kubeconfig: The kubeconfig for clients of the proxy.
    """

    def __init__(self, kubeconfig: Path, directory: Path, policy: FaultPolicy = no_faults) -> None:
        self.policy = policy
        self.fault_counts: Counter[str] = Counter()
        self.truncated_watches = 0
        self.upstream_failures = 0
        self._request_count = 0
        self._lock = threading.Lock()
        self._stopped = threading.Event()
        self._outage_end = 0.0
        self._open: set[socket.socket] = set()
        content = yaml.safe_load(kubeconfig.read_text())
        self._upstream = urlsplit(content["clusters"][0]["cluster"]["server"])
        self._upstream_tls = _client_context(content, directory)
        certificate, key = write_loopback_certificate(directory)
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._tls.load_cert_chain(certificate, key)
        self._listener: socket.socket | None = socket.create_server(("127.0.0.1", 0))
        self.port: int = self._listener.getsockname()[1]
        self.kubeconfig = directory / "proxied.kubeconfig"
        _write_kubeconfig(self.kubeconfig, f"https://127.0.0.1:{self.port}", certificate)
        self._thread = threading.Thread(target=self._accept, daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._stopped.set()
        self._thread.join()
        self._close_connections()

    def simulate_outage(self, seconds: float) -> None:
        """Close all connections, and reject new ones for this time."""
        self._outage_end = time.monotonic() + seconds
        self._close_connections()

    def connect_upstream(self) -> http.client.HTTPSConnection:
        assert self._upstream.hostname
        return http.client.HTTPSConnection(
            self._upstream.hostname, self._upstream.port, context=self._upstream_tls, timeout=70
        )

    def choose_fault(self, method: str, path: str) -> Fault:
        with self._lock:
            self._request_count += 1
            request = ProxiedRequest(self._request_count, method, path)
        fault = self.policy(request)
        with self._lock:
            self.fault_counts[fault] += 1
        return fault

    def _accept(self) -> None:
        while not self._stopped.is_set():
            if time.monotonic() < self._outage_end:
                if self._listener:
                    self._listener.close()
                    self._listener = None
                self._stopped.wait(0.02)
                continue
            if self._listener is None:
                self._listener = socket.create_server(("127.0.0.1", self.port))
            self._listener.settimeout(0.05)
            with contextlib.suppress(TimeoutError):
                connection, address = self._listener.accept()
                threading.Thread(target=self._serve, args=(connection, address), daemon=True).start()
        if self._listener:
            self._listener.close()

    def _serve(self, connection: socket.socket, address: Any) -> None:
        # Broken connections are expected here.
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            connection.settimeout(70)
            secured = self._tls.wrap_socket(connection, server_side=True)
            with self._lock:
                self._open.add(secured)
            try:
                _Exchange(secured, address, self)
            finally:
                with self._lock:
                    self._open.discard(secured)
                secured.close()

    def _close_connections(self) -> None:
        with self._lock:
            connections = list(self._open)
        for connection in connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


class _Exchange(BaseHTTPRequestHandler):
    """Forwards the requests of one client connection over one connection to the API server."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def __init__(self, connection: socket.socket, address: Any, proxy: FaultProxy) -> None:
        self._proxy = proxy
        self._server: http.client.HTTPSConnection | None = None
        super().__init__(connection, address, None)  # type: ignore[arg-type]

    def finish(self) -> None:
        with contextlib.suppress(OSError):
            super().finish()
        if self._server:
            self._server.close()

    def do_GET(self) -> None:
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        fault = self._proxy.choose_fault(self.command, self.path)
        match fault:
            case "refuse":
                self._proxy.simulate_outage(_OUTAGE_SECONDS)
                self._reset()
                return
            case "reset before":
                self._reset()
                return
            case "429" | "500" | "503" | "503 later":
                self._reply_with_error(fault)
                return
            case "delay":
                time.sleep(_DELAY_SECONDS)
        try:
            response = self._forward(content)
        except (OSError, http.client.HTTPException):
            self._proxy.upstream_failures += 1
            self._reset()
            return
        if fault == "reset after":
            response.read()
            self._reset()
        elif fault == "504 after":
            response.read()
            self._reply_with_error(fault)
        elif response.chunked and "watch" in self.path:
            self._stream(response, cut=fault == "cut off")
        else:
            self._reply(response, fault)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET  # noqa: N815

    def log_message(self, format: str, *args: object) -> None:
        pass

    def _forward(self, content: bytes) -> http.client.HTTPResponse:
        if self._server is None:
            self._server = self._proxy.connect_upstream()
        headers = {name: value for name, value in self.headers.items() if name.lower() not in _UNFORWARDED_HEADERS}
        self._server.request(self.command, self.path, content or None, headers)
        return self._server.getresponse()

    def _reply(self, response: http.client.HTTPResponse, fault: Fault) -> None:
        content = response.read()
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in _UNFORWARDED_HEADERS:
                self.send_header(name, value)
        if fault == "cut off":
            # Some load balancers truncate a response and adjust its length, so that it looks complete.
            content = content[: len(content) // 2]
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if fault == "truncate":
            self.wfile.write(content[: len(content) // 2])
            self._reset()
        elif fault == "slow":
            size = len(content) // _CHUNKS + 1
            for start in range(0, len(content), size):
                self.wfile.write(content[start : start + size])
                time.sleep(_DELAY_SECONDS / _CHUNKS)
        else:
            self.wfile.write(content)

    def _stream(self, response: http.client.HTTPResponse, *, cut: bool) -> None:
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in _UNFORWARDED_HEADERS:
                self.send_header(name, value)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        while content := response.read1(1 << 16):
            if cut:
                self._proxy.truncated_watches += 1
                self.wfile.write(f"{len(content):x}\r\n".encode() + content[: len(content) // 2])
                self._reset()
                return
            self.wfile.write(f"{len(content):x}\r\n".encode() + content + b"\r\n")
        self.wfile.write(b"0\r\n\r\n")

    def _reply_with_error(self, fault: str) -> None:
        status, reason, message, headers = _ERROR_RESPONSES[fault]
        body = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "code": status}
        content = json.dumps({**body, "reason": reason, "message": message}).encode()
        self.send_response_only(status)
        for name, value in {"Content-Type": "application/json", "Content-Length": str(len(content)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    def _reset(self) -> None:
        self.close_connection = True
        with contextlib.suppress(OSError):
            self.wfile.flush()
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            os.close(self.connection.detach())


def _client_context(kubeconfig: dict[str, Any], directory: Path) -> ssl.SSLContext:
    def decoded(value: str) -> str:
        return base64.b64decode(value).decode()

    user = kubeconfig["users"][0]["user"]
    context = ssl.create_default_context(
        cadata=decoded(kubeconfig["clusters"][0]["cluster"]["certificate-authority-data"])
    )
    with tempfile.NamedTemporaryFile("w", dir=directory, suffix=".pem") as file:
        file.write(decoded(user["client-certificate-data"]) + decoded(user["client-key-data"]))
        file.flush()
        context.load_cert_chain(file.name)
    return context


def _write_kubeconfig(path: Path, server: str, ca_cert: Path) -> None:
    encoded = base64.b64encode(ca_cert.read_bytes()).decode()
    content = {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": "proxied",
        "contexts": [{"name": "proxied", "context": {"cluster": "proxied", "user": "proxied"}}],
        "clusters": [{"name": "proxied", "cluster": {"server": server, "certificate-authority-data": encoded}}],
        "users": [{"name": "proxied", "user": {"token": "unused"}}],
    }
    path.write_text(yaml.safe_dump(content))
