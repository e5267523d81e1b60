"""Start clusters for tests, and record what they store for the search for leaked secrets."""

from __future__ import annotations

import http.client
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.store import COLLECTION as RECORDS
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points import addon_bootstrap
from local_cluster import Cluster
from local_cluster.certificates import Certificates
from local_cluster.folder import ClusterFolder
from local_cluster.ports import Ports, recorded
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.gitops import Repository
from tests.support.kube import Kube
from tests.support.logged_programs import log_calls
from tests.support.secrecy import SECRET_VALUES

# The audit log omits this identity, so the watches do not show up in a test's requests.
_IDENTITY = "local-cluster"
_FOLLOWED = {f"{SECRET_VALUES}/secrets": "/api/v1/secrets", "told/records": RECORDS, "told/events": "/api/v1/events"}
_SECONDS_BETWEEN_ATTEMPTS = 0.1
_SECONDS_TO_ANSWER = 10
_SECONDS_TO_END = 10


def connect(cluster: Cluster, user: str = "admin") -> Kube:
    """Return a client for one of the cluster's users: admin, platform or viewer."""
    return Kube(cluster.kubeconfig_of(user), cluster.programs["kubectl"])


def engine_for(cluster: Cluster, directory: Path, audit: Audit | None = None) -> Engine:
    """Return an in-process driver with a new repository. The directory's name must be unique in the cluster."""
    repository = Repository(directory / "gitops", f"addons/{directory.name}")
    return Engine(repository, directory, {}, audit).using(
        repo=repository.path,
        path=repository.folder,
        kubeconfig=cluster.kubeconfig,
        cache_dir=directory / "cache",
        **log_calls(directory, cluster.programs),
    )


def bootstrap(cluster: Cluster) -> None:
    """Do what the `bootstrap` playbook does."""
    result = engine_for(cluster, cluster.path.with_name("bootstrap")).call(addon_bootstrap)
    assert not result.get("failed"), result


@contextmanager
def running_cluster(folder: Path) -> Iterator[Cluster]:
    """Run a new cluster in `folder/cluster` for the duration of the block. A start costs several seconds."""
    made = Cluster(folder / "cluster")
    made.up()
    try:
        with witnessed(made.path, folder):
            yield made
    finally:
        made.down()


@contextmanager
def witnessed(cluster: Path, folder: Path) -> Iterator[None]:
    """Save every version of the cluster's Secrets, Addon resources and events in `folder`.

    `cluster` is the cluster's directory. The cluster may start and stop during the block.
    """
    witnesses = [_Witness(cluster, path, folder / f"{name}.jsonl") for name, path in _FOLLOWED.items()]
    for each in witnesses:
        each.start()
    try:
        yield
    finally:
        for each in witnesses:
            each.end()


class _Witness(threading.Thread):
    """Watches one kind, because a deleted or overwritten version is not available afterwards."""

    def __init__(self, cluster: Path, path: str, file: Path) -> None:
        super().__init__(daemon=True)
        self._folder = ClusterFolder(cluster)
        self._path = path
        file.parent.mkdir(exist_ok=True)
        self._file = file.open("wb")
        self._ended = threading.Event()
        self._socket: socket.socket | None = None

    def run(self) -> None:
        while not self._ended.is_set():
            # The cluster may be down, and the Addon CRD does not exist before bootstrap.
            with suppress(OSError, ValueError, http.client.HTTPException):
                self._follow()
            self._ended.wait(_SECONDS_BETWEEN_ATTEMPTS)

    def end(self) -> None:
        self._ended.set()
        open_socket = self._socket
        if open_socket is not None:
            with suppress(OSError):
                open_socket.shutdown(socket.SHUT_RDWR)
        self.join(_SECONDS_TO_END)
        assert not self.is_alive(), f"{self._path} is still followed"
        # The watch may not have delivered the last changes.
        with suppress(OSError, ValueError, http.client.HTTPException):
            connection, response = self._ask("")
            self._keep(response)
            connection.close()
        self._file.close()

    def _follow(self) -> None:
        """Save the existing objects and then each change, until the server or the test ends."""
        connection, response = self._ask("?watch=true&resourceVersion=0&timeoutSeconds=86400")
        try:
            assert connection.sock is not None
            # A watch can be silent for a long time.
            connection.sock.settimeout(None)
            self._socket = connection.sock
            if not self._ended.is_set():
                self._keep(response)
        finally:
            self._socket = None
            connection.close()

    def _keep(self, response: http.client.HTTPResponse) -> None:
        if response.status != http.HTTPStatus.OK:
            response.read()
            return
        while content := response.read1(1 << 16):
            self._file.write(content)
        self._file.write(b"\n")

    def _ask(self, query: str) -> tuple[http.client.HTTPSConnection, http.client.HTTPResponse]:
        ports = recorded(self._folder.ports)
        if ports is None:
            raise OSError("never started")
        connection = self._connection(ports)
        connection.request("GET", f"{self._path}{query}", headers={"Accept": "application/json"})
        return connection, connection.getresponse()

    def _connection(self, ports: Ports) -> http.client.HTTPSConnection:
        certificates = Certificates(self._folder.certificates)
        tls = ssl.create_default_context(cafile=str(certificates.authority))
        tls.load_cert_chain(certificates.certificate(_IDENTITY), certificates.key(_IDENTITY))
        return http.client.HTTPSConnection("127.0.0.1", ports.api_server, context=tls, timeout=_SECONDS_TO_ANSWER)
