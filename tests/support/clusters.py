"""Start clusters for tests, and record what they store for the search for leaked secrets."""

from __future__ import annotations

import http.client
import socket
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.store import ADDONS_API_PATH
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_bootstrap
from local_cluster import Cluster
from local_cluster.certificates import Certificates
from local_cluster.directory import ClusterDirectory
from local_cluster.ports import Ports, load_ports
from tests.support.audit import Audit
from tests.support.engine import Engine
from tests.support.gitops import Repository
from tests.support.kube import Kube
from tests.support.logged_binaries import install_logging_wrappers
from tests.support.secrecy import SECRET_VALUES_DIR

# The audit log omits this identity, so the watches do not show up in a test's requests.
_IDENTITY = "local-cluster"
_WATCHED_PATHS = {
    f"{SECRET_VALUES_DIR}/secrets": "/api/v1/secrets",
    "observed/addons": ADDONS_API_PATH,
    "observed/events": "/api/v1/events",
}
_RETRY_SECONDS = 0.1
_REQUEST_TIMEOUT = 10
_STOP_TIMEOUT = 10


def connect(cluster: Cluster, user: str = "admin") -> Kube:
    """Return a client for one of the cluster's users: admin, platform or viewer."""
    return Kube(cluster.get_kubeconfig(user), cluster.binaries["kubectl"])


def create_engine(cluster: Cluster, directory: Path, audit: Audit | None = None) -> Engine:
    """Return an in-process driver with a new repository. The directory's name must be unique in the cluster."""
    repository = Repository(directory / "gitops", f"addons/{directory.name}")
    return Engine(repository, directory, {}, audit).using(
        repo=repository.path,
        path=repository.addon_path,
        kubeconfig=cluster.kubeconfig,
        cache_dir=directory / "cache",
        **install_logging_wrappers(directory, cluster.binaries),
    )


def bootstrap(cluster: Cluster) -> None:
    """Run the step of the `bootstrap` playbook."""
    result = create_engine(cluster, cluster.path.with_name("bootstrap")).call(addon_bootstrap)
    assert not result.get("failed"), result


@contextmanager
def running_cluster(directory: Path) -> Iterator[Cluster]:
    """Run a new cluster in `directory/cluster` for the duration of the block. A start costs several seconds."""
    cluster = Cluster(directory / "cluster")
    cluster.up()
    try:
        with record_cluster_state(cluster.path, directory):
            yield cluster
    finally:
        cluster.down()


@contextmanager
def record_cluster_state(cluster_dir: Path, output_dir: Path) -> Iterator[None]:
    """Save every version of the cluster's Secrets, Addon resources and events in `output_dir`.

    The cluster may start and stop during the block.
    """
    recorders = [_Recorder(cluster_dir, path, output_dir / f"{name}.jsonl") for name, path in _WATCHED_PATHS.items()]
    for recorder in recorders:
        recorder.start()
    try:
        yield
    finally:
        for recorder in recorders:
            recorder.stop()


class _Recorder(threading.Thread):
    """A watch that saves one kind, because a deleted or overwritten version is not available afterwards."""

    def __init__(self, cluster: Path, path: str, file: Path) -> None:
        super().__init__(daemon=True)
        self._directory = ClusterDirectory(cluster)
        self._path = path
        file.parent.mkdir(exist_ok=True)
        self._file = file.open("wb")
        self._stopped = threading.Event()
        self._socket: socket.socket | None = None

    def run(self) -> None:
        while not self._stopped.is_set():
            # The cluster may be down, and the Addon CRD does not exist before bootstrap.
            with suppress(OSError, ValueError, http.client.HTTPException):
                self._watch()
            self._stopped.wait(_RETRY_SECONDS)

    def stop(self) -> None:
        self._stopped.set()
        open_socket = self._socket
        if open_socket is not None:
            with suppress(OSError):
                open_socket.shutdown(socket.SHUT_RDWR)
        self.join(_STOP_TIMEOUT)
        assert not self.is_alive(), f"{self._path} is still being watched"
        # The watch may not have delivered the last changes.
        with suppress(OSError, ValueError, http.client.HTTPException):
            connection, response = self._get("")
            self._save(response)
            connection.close()
        self._file.close()

    def _watch(self) -> None:
        """Save the existing objects and then each change, until the server or the test ends."""
        connection, response = self._get("?watch=true&resourceVersion=0&timeoutSeconds=86400")
        try:
            assert connection.sock is not None
            # A watch can be silent for a long time.
            connection.sock.settimeout(None)
            self._socket = connection.sock
            if not self._stopped.is_set():
                self._save(response)
        finally:
            self._socket = None
            connection.close()

    def _save(self, response: http.client.HTTPResponse) -> None:
        if response.status != http.HTTPStatus.OK:
            response.read()
            return
        while content := response.read1(1 << 16):
            self._file.write(content)
        self._file.write(b"\n")

    def _get(self, query: str) -> tuple[http.client.HTTPSConnection, http.client.HTTPResponse]:
        ports = load_ports(self._directory.ports)
        if ports is None:
            raise OSError("never started")
        connection = self._connect(ports)
        connection.request("GET", f"{self._path}{query}", headers={"Accept": "application/json"})
        return connection, connection.getresponse()

    def _connect(self, ports: Ports) -> http.client.HTTPSConnection:
        certificates = Certificates(self._directory.certificates)
        tls = ssl.create_default_context(cafile=str(certificates.ca_cert))
        tls.load_cert_chain(certificates.cert_path(_IDENTITY), certificates.key_path(_IDENTITY))
        return http.client.HTTPSConnection("127.0.0.1", ports.api_server, context=tls, timeout=_REQUEST_TIMEOUT)
