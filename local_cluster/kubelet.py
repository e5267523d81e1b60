"""A kubelet simulator that sends node heartbeats, updates pod statuses and serves pod logs.

`Cluster.up` runs this module as a process, with the cluster's directory as its argument.
"""

from __future__ import annotations

import logging
import queue
import ssl
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

from . import nodes, ports
from .api_client import ApiClient
from .certificates import Certificates
from .directory import ClusterDirectory
from .errors import RequestError
from .pods import Event, Pod, Transition, build_status_patch, next_transition

# The watch starts with one event for every existing pod. Without version 0, the API server would first wait for etcd
# to confirm that the watch cache is current, which etcd 3.4.16 does not support.
SCHEDULED_PODS = "/api/v1/pods?watch=true&resourceVersion=0&fieldSelector=spec.nodeName!%3D"
RETRY_DELAY_SECONDS = 0.2

log = logging.getLogger("kubelet")


@dataclass(frozen=True)
class _PendingTransition:
    pod: Pod
    transition: Transition
    deadline: float


class PodWorker:
    """A worker that applies the next transition of each pod after its delay."""

    def __init__(self, api: ApiClient) -> None:
        self._api = api
        self._events: queue.Queue[dict[str, Any]] = queue.Queue()
        self._pending: dict[str, _PendingTransition] = {}

    def watch(self) -> None:
        """Queue pod events until the API server ends the watch."""
        for event in self._api.watch(SCHEDULED_PODS):
            if event["type"] == "ERROR":
                raise RequestError(f"the watch failed: {event['object']}")
            self._events.put(event)

    def run(self) -> None:
        """Process events and transitions forever. Events come first, so a transition sees the newest pod."""
        while True:
            earliest = min(self._pending.values(), key=lambda pending: pending.deadline, default=None)
            timeout = max(0.0, earliest.deadline - time.monotonic()) if earliest else None
            try:
                self._observe(self._events.get(timeout=timeout))
            except queue.Empty:
                assert earliest is not None
                self._apply_transition(earliest)

    def _observe(self, event: dict[str, Any]) -> None:
        pod = event["object"]
        previous = self._pending.pop(pod["metadata"]["uid"], None)
        if event["type"] != "DELETED" and (transition := next_transition(pod)):
            # An unrelated change to the pod does not restart the delay.
            deadline = time.monotonic() + transition.delay
            if previous and previous.transition == transition:
                deadline = previous.deadline
            self._pending[pod["metadata"]["uid"]] = _PendingTransition(pod, transition, deadline)

    def _apply_transition(self, pending: _PendingTransition) -> None:
        metadata, event = pending.pod["metadata"], pending.transition.event
        path = f"/api/v1/namespaces/{metadata['namespace']}/pods/{metadata['name']}"
        del self._pending[metadata["uid"]]
        preconditions = {"uid": metadata["uid"], "resourceVersion": metadata["resourceVersion"]}
        try:
            if event is Event.TERMINATE:
                self._api.delete(path, {"gracePeriodSeconds": 0, "preconditions": preconditions})
            else:
                status = build_status_patch(event, pending.pod, f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}")
                self._api.patch(f"{path}/status", {"metadata": preconditions, "status": status})
        except RequestError as error:
            log.warning("%s", error)
            # After a conflict or a deletion, the watch delivers the pod again.
            if error.status not in (HTTPStatus.NOT_FOUND, HTTPStatus.CONFLICT):
                retry = time.monotonic() + RETRY_DELAY_SECONDS
                self._pending[metadata["uid"]] = _PendingTransition(pending.pod, pending.transition, retry)


def create_log_server(port: int, certificates: Certificates, pod_log: Path) -> ThreadingHTTPServer:
    """Create a server that returns the content of `pod_log` for every container log request."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            url = urlsplit(self.path)
            if not url.path.startswith("/containerLogs/"):
                self.send_error(HTTPStatus.NOT_FOUND)
                return
            query = parse_qs(url.query)
            lines = pod_log.read_bytes().splitlines(keepends=True)
            if "tailLines" in query:
                lines = lines[max(0, len(lines) - int(query["tailLines"][0])) :]
            content = b"".join(lines)[: int(query["limitBytes"][0]) if "limitBytes" in query else None]
            self.send_response(HTTPStatus.OK)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

    server = ThreadingHTTPServer((nodes.ADDRESS, port), Handler)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificates.cert_path("kubelet-server"), certificates.key_path("kubelet-server"))
    server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    return server


def _repeat(task: Callable[[], None], interval: float) -> None:
    """Run a task repeatedly in a background thread, and retry after errors such as an API server restart."""

    def loop() -> None:
        while True:
            try:
                task()
                time.sleep(interval)
            except Exception as error:
                log.warning("%s", error, exc_info=not isinstance(error, RequestError))
                time.sleep(RETRY_DELAY_SECONDS)

    threading.Thread(target=loop, daemon=True).start()


def main(directory: ClusterDirectory) -> None:
    """Run the simulator until the process is terminated."""
    logging.basicConfig(format="%(asctime)s %(message)s")
    cluster_ports, certificates = ports.load_ports(directory.ports), Certificates(directory.certificates)
    assert cluster_ports is not None, "the ports must be saved before the simulator starts"
    api = ApiClient(
        cluster_ports.api_server,
        certificates.ca_cert,
        certificates.cert_path("kubelet"),
        certificates.key_path("kubelet"),
    )
    # Bind first: if the port is taken, the nodes must not become ready.
    server = create_log_server(cluster_ports.kubelet, certificates, directory.pod_log)
    worker = PodWorker(api)
    _repeat(server.serve_forever, 0)
    _repeat(worker.watch, RETRY_DELAY_SECONDS)
    _repeat(lambda: nodes.heartbeat(api, cluster_ports.kubelet), nodes.LEASE_SECONDS / 4)
    worker.run()


if __name__ == "__main__":
    main(ClusterDirectory(Path(sys.argv[1])))
