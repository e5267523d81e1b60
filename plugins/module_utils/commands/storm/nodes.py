"""Check whether the API server and the nodes are back after a power outage."""

from __future__ import annotations

from collections.abc import Collection
from datetime import UTC, datetime

from ...common.errors import ClusterError
from ...engine.run.store import ADDONS_API_PATH
from ...k8s.api.client import Client
from ...k8s.api.cluster import Cluster
from ...k8s.api.errors import ApiError
from ...k8s.manifest.objects import Manifest
from .pods import has_ready_condition

_NODE_LEASES_PATH = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"


def check_api_server(client: Client) -> list[str]:
    """Return a description of the API server if it is not ready, or else an empty list.

    A starting API server denies requests until it has loaded RBAC and its authenticators, so no error is final.
    """
    try:
        try:
            client.get("/readyz", accept="*/*", retry=False)
        except ApiError as error:
            if error.status >= 500:
                return [f"the API server ({client.host} is not ready)"]
            # A proxy may deny this path permanently.
            client.get(ADDONS_API_PATH, query={"limit": 1}, retry=False)
    except ClusterError as error:
        return [f"the API server ({error.message})"]
    return []


def list_ready_nodes(cluster: Cluster) -> tuple[str, ...]:
    """List the names of the nodes that are ready."""
    nodes, _version = cluster.client.list_all("/api/v1/nodes")
    return tuple(node["metadata"]["name"] for node in nodes if has_ready_condition(node))


class NodeCheck:
    """A repeatable check of the nodes that were ready before the storm.

    After a power outage, a Node still has its old Ready condition until the node controller notices the outage. A node
    therefore counts as ready only if its Lease is recent, or was renewed since the first check in case clocks differ.
    """

    def __init__(self, cluster: Cluster, names: Collection[str]) -> None:
        self._client = cluster.client
        self._names = names
        self._first_renewals: dict[str, str] = {}

    def list_pending(self) -> list[str]:
        """Return a description of each node that still exists and is not ready."""
        leases = {lease["metadata"]["name"]: lease for lease in self._client.list_all(_NODE_LEASES_PATH)[0]}
        return [
            f"Node {name}"
            for node in self._client.list_all("/api/v1/nodes")[0]
            if (name := node["metadata"]["name"]) in self._names
            and not (self._is_alive(name, leases.get(name)) and has_ready_condition(node))
        ]

    def _is_alive(self, name: str, lease: Manifest | None) -> bool:
        if lease is None or not (renewal := lease["spec"].get("renewTime")):
            return True
        age = (datetime.now(UTC) - datetime.fromisoformat(renewal)).total_seconds()
        is_recent: bool = abs(age) < lease["spec"].get("leaseDurationSeconds", 0)
        return renewal != self._first_renewals.setdefault(name, renewal) or is_recent
