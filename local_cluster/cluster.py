"""The lifecycle of a local cluster."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from . import components, kubeconfig, nodes, ports, users
from .api_client import ApiClient
from .binaries import ensure_binaries
from .certificates import Certificates
from .directory import ClusterDirectory
from .errors import PortInUseError, StartError
from .locks import exclusive_lock
from .processes import Component, ProcessManager
from .progress import ProgressCallback, ignore_progress

START_TIMEOUT_SECONDS = 60.0
PORT_CONFLICT_RETRIES = 4

# Clients stop before the servers that they use.
SHUTDOWN_ORDER: tuple[tuple[str, ...], ...] = (
    ("kubelet", "kube-scheduler", "kube-controller-manager"),
    ("kube-apiserver",),
    ("etcd",),
)
COMPONENTS = tuple(name for group in reversed(SHUTDOWN_ORDER) for name in group)


@dataclass(frozen=True)
class ComponentStatus:
    """The status of a component. `pid` is None if it is not running."""

    name: str
    pid: int | None
    log: Path


@dataclass(frozen=True)
class Status:
    """The status of a cluster. `server` is the URL of the API server, or None before the first start."""

    components: tuple[ComponentStatus, ...]
    server: str | None
    ready: bool

    @property
    def is_healthy(self) -> bool:
        """True if all components are running and the API server is ready."""
        return self.ready and all(component.pid is not None for component in self.components)


class Cluster:
    """A Kubernetes control plane with simulated nodes that stores its state in one directory."""

    def __init__(self, path: Path | str, on_progress: ProgressCallback = ignore_progress) -> None:
        self._directory = ClusterDirectory(Path(path).resolve())
        self._processes = ProcessManager(self._directory.processes, self._directory.logs)
        self._certificates = Certificates(self._directory.certificates)
        self._on_progress = on_progress

    @property
    def path(self) -> Path:
        """The cluster directory."""
        return self._directory.path

    @property
    def kubeconfig(self) -> Path:
        """The kubeconfig of the `admin` user, who has all permissions."""
        return self._directory.admin_kubeconfig

    def get_kubeconfig(self, user: str) -> Path:
        """Return the kubeconfig of `admin`, `platform` or `viewer`."""
        return self._directory.user_kubeconfig(user)

    @property
    def audit_log(self) -> Path:
        """The audit log, with one JSON line for each user request, written shortly after the response."""
        return self._directory.audit_log

    @property
    def pod_log(self) -> Path:
        """The file that `kubectl logs` returns for every pod. It can be changed at any time."""
        return self._directory.pod_log

    @cached_property
    def binaries(self) -> Mapping[str, Path]:
        """The paths of all binaries by name. Missing binaries are downloaded on first access."""
        return ensure_binaries(self._on_progress)

    def up(self) -> bool:
        """Start the cluster. Return False if it was already running."""
        if self._directory.exists():
            with self._lock():
                if self._reuse_if_healthy():
                    return False
        # Download before taking the lock, so that `down` does not have to wait.
        binaries = {**self.binaries, "python": Path(sys.executable)}
        self._directory.create()
        with self._lock() as lock_fd:
            if self._reuse_if_healthy():
                return False
            try:
                # Restart a partially running cluster from its data.
                self._stop()
                self._start_on_free_ports(binaries, lock_fd)
            except BaseException:
                self._stop()
                raise
        return True

    def down(self) -> list[str]:
        """Stop the cluster and return the names of the components that were running. Data and logs are kept."""
        if not self._directory.exists():
            return []
        with self._lock():
            return self._stop()

    def restart_api_server(self, downtime_seconds: float = 0.0) -> None:
        """Kill the API server, restart it after `downtime_seconds`, and wait until it is ready."""
        with self._lock() as lock_fd:
            cluster_ports = ports.load_ports(self._directory.ports)
            if cluster_ports is None:
                raise StartError("cannot restart the API server: the cluster was never started")
            self._processes.kill("kube-apiserver")
            time.sleep(downtime_seconds)
            server = components.api_server(self._directory, self._certificates, cluster_ports)
            self._processes.start(server, self.binaries[server.binary], lock_fd)
            self._wait_for(self._client(cluster_ports, None).is_ready, "kube-apiserver", ("etcd", "kube-apiserver"))

    def status(self) -> Status:
        """Return the current status without waiting for the lock."""
        cluster_ports = ports.load_ports(self._directory.ports)
        return Status(
            components=tuple(
                ComponentStatus(name, self._processes.get_pid(name), self._processes.log_path(name))
                for name in COMPONENTS
            ),
            server=None if cluster_ports is None else _server_url(cluster_ports),
            ready=cluster_ports is not None
            and self._certificates.exists()
            and self._client(cluster_ports, None).is_ready(),
        )

    def _reuse_if_healthy(self) -> bool:
        cluster_ports = ports.load_ports(self._directory.ports)
        if cluster_ports is None or not self.status().is_healthy:
            return False
        # The previous `up` may have been killed before it finished, and the viewer may need access to new CRDs.
        self._initialize(cluster_ports)
        return True

    def _start_on_free_ports(self, binaries: Mapping[str, Path], lock_fd: int) -> None:
        """Retry on port conflicts. The servers cannot inherit a socket, so another process can take a port first."""
        for _ in range(PORT_CONFLICT_RETRIES):
            try:
                return self._start(binaries, lock_fd)
            except PortInUseError:
                self._on_progress("a port is already in use, retrying with different ports")
                self._stop()
                # Discard the ports even if they are free now, because a competing cluster may be retrying too.
                self._directory.ports.unlink()
        return self._start(binaries, lock_fd)

    def _start(self, binaries: Mapping[str, Path], lock_fd: int) -> None:
        directory, certificates = self._directory, self._certificates
        cluster_ports = ports.choose_ports(directory.ports)
        certificates.generate()
        for user in users.USERS:
            kubeconfig.write(directory.user_kubeconfig(user), _server_url(cluster_ports), certificates, user)
        for client in ("kube-controller-manager", "kube-scheduler"):
            kubeconfig.write(directory.internal_kubeconfig(client), _server_url(cluster_ports), certificates, client)
        nodes.write_default_log(directory.pod_log)

        def start(*group: Component) -> None:
            for component in group:
                self._processes.start(component, binaries[component.binary], lock_fd)

        self._on_progress("starting etcd and kube-apiserver")
        start(
            components.etcd(directory, certificates, cluster_ports),
            components.api_server(directory, certificates, cluster_ports),
        )
        self._wait_for(self._client(cluster_ports, None).is_ready, "kube-apiserver", ("etcd", "kube-apiserver"))

        self._on_progress("starting kube-controller-manager, kube-scheduler and the kubelet simulator")
        nodes.reset_leases(self._client(cluster_ports))
        start(
            components.controller_manager(directory, certificates),
            components.scheduler(directory),
            components.kubelet(directory),
        )
        self._on_progress(f"waiting for {len(nodes.NAMES)} nodes and the controllers")
        self._initialize(cluster_ports)

    def _initialize(self, cluster_ports: ports.Ports) -> None:
        """Apply the RBAC objects and wait until pods can run. This is idempotent."""
        api = self._client(cluster_ports)
        users.grant_permissions(api)
        self._wait_for(lambda: nodes.are_ready(api), "kubelet", COMPONENTS)
        self._wait_for(lambda: users.namespaces_are_ready(api), "kube-controller-manager", COMPONENTS)

    def _wait_for(self, ready: Callable[[], bool], component: str, running: Sequence[str]) -> None:
        deadline = time.monotonic() + START_TIMEOUT_SECONDS
        while True:
            self._processes.check_running(running)
            if ready():
                return
            if time.monotonic() > deadline:
                raise self._processes.build_start_error(component, f"is not ready after {START_TIMEOUT_SECONDS:.0f}s")
            time.sleep(0.05)

    def _stop(self) -> list[str]:
        return [name for group in SHUTDOWN_ORDER for name in self._processes.stop(group)]

    def _lock(self) -> AbstractContextManager[int]:
        return exclusive_lock(
            self._directory.lock,
            lambda: self._on_progress(f"waiting for another process to start or stop {self._directory.path}"),
        )

    def _client(self, cluster_ports: ports.Ports, identity: str | None = "local-cluster") -> ApiClient:
        return ApiClient(
            cluster_ports.api_server,
            self._certificates.ca_cert,
            None if identity is None else self._certificates.cert_path(identity),
            None if identity is None else self._certificates.key_path(identity),
        )


def _server_url(cluster_ports: ports.Ports) -> str:
    return f"https://127.0.0.1:{cluster_ports.api_server}"
