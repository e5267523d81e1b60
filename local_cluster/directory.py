"""The layout of a cluster directory."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from .errors import DirectoryError


@dataclass(frozen=True)
class ClusterDirectory:
    """The paths of one cluster. `path` must be absolute, because the components run in another directory."""

    path: Path

    @property
    def admin_kubeconfig(self) -> Path:
        """The kubeconfig of the `admin` user."""
        return self.path / "kubeconfig"

    @property
    def audit_log(self) -> Path:
        """The audit log of the API server."""
        return self.path / "audit.log"

    @property
    def pod_log(self) -> Path:
        """The file that `kubectl logs` returns for every pod."""
        return self.path / "pod-log.txt"

    @property
    def logs(self) -> Path:
        """The directory for component logs."""
        return self.path / "logs"

    @property
    def internal(self) -> Path:
        """The directory for files that only this package uses."""
        return self.path / "internal"

    @property
    def lock(self) -> Path:
        """The lock file that serializes `up` and `down`."""
        return self.internal / "lock"

    @property
    def ports(self) -> Path:
        """The file that stores the ports of the cluster."""
        return self.internal / "ports.json"

    @property
    def certificates(self) -> Path:
        """The directory for certificates and keys."""
        return self.internal / "certificates"

    @property
    def etcd_data(self) -> Path:
        """The data directory of etcd."""
        return self.internal / "etcd"

    @property
    def processes(self) -> Path:
        """The directory for the PID and arguments of each component."""
        return self.internal / "processes"

    def user_kubeconfig(self, user: str) -> Path:
        """Return the path of a user's kubeconfig."""
        return self.admin_kubeconfig if user == "admin" else self.path / f"{user}.kubeconfig"

    def internal_kubeconfig(self, client: str) -> Path:
        """Return the path of a component's kubeconfig."""
        return self.internal / f"{client}.kubeconfig"

    def exists(self) -> bool:
        """Return True if a cluster was created in this directory."""
        return self.internal.is_dir()

    def create(self) -> None:
        """Create the directories. Raise `DirectoryError` if the path already holds unrelated files."""
        if not self.exists():
            if self.path.exists() and (not self.path.is_dir() or any(self.path.iterdir())):
                raise DirectoryError(
                    f"{self.path} is not an empty directory or a cluster directory. Choose another path."
                )
            self.path.mkdir(parents=True, exist_ok=True)
        # This directory holds private keys and Secret data.
        self.internal.mkdir(mode=0o700, exist_ok=True)
        for directory in (self.logs, self.processes):
            directory.mkdir(exist_ok=True)
