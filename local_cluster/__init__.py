"""A local Kubernetes control plane for the demo and the tests. See README.md for usage."""

from .cluster import Cluster, ComponentStatus, Status
from .errors import LocalClusterError

__all__ = ["Cluster", "ComponentStatus", "LocalClusterError", "Status"]
