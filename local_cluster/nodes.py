"""Three simulated nodes with enough capacity for every test."""

from __future__ import annotations

import platform
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from .api_client import ApiClient

NAMES = ("node-1", "node-2", "node-3")
ADDRESS = "127.0.0.1"
CAPACITY = {"cpu": "1000", "memory": "4Ti", "ephemeral-storage": "4Ti", "pods": "10000"}
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}
LEASE_SECONDS = 40
DEFAULT_LOG_LINES = 40

NODES = "/api/v1/nodes"
LEASE_NAMESPACE = "kube-node-lease"
LEASES = f"/apis/coordination.k8s.io/v1/namespaces/{LEASE_NAMESPACE}/leases"


def reset_leases(api: ApiClient) -> None:
    """Delete the leases of an earlier start, so that a lease proves that the new kubelet simulator is running."""
    # The API server creates this namespace asynchronously, so it may not exist yet.
    api.apply(
        f"/api/v1/namespaces/{LEASE_NAMESPACE}",
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": LEASE_NAMESPACE}},
    )
    api.delete(LEASES)


def heartbeat(api: ApiClient, kubelet_port: int) -> None:
    """Register the nodes or repair their status where necessary, and renew their leases.

    Without a current lease, the node lifecycle controller marks a node and all its pods as not ready.
    """
    existing = {node["metadata"]["name"]: node for node in api.get(NODES)["items"]}
    for name in NAMES:
        node = existing.get(name)
        if node is None:
            api.apply(f"{NODES}/{name}", _build_node(name))
        if node is None or not _is_ready(node) or _kubelet_port(node) != kubelet_port:
            api.patch(f"{NODES}/{name}/status", {"status": _build_ready_status(kubelet_port)})
        api.apply(f"{LEASES}/{name}", _build_lease(name))


def are_ready(api: ApiClient) -> bool:
    """Return True if every node has a lease and accepts pods."""
    leases = {lease["metadata"]["name"] for lease in api.get(LEASES)["items"]}
    # The controller manager removes the taint of a new node shortly after the node is ready.
    usable = {
        node["metadata"]["name"]
        for node in api.get(NODES)["items"]
        if _is_ready(node) and not node["spec"].get("taints")
    }
    return set(NAMES) <= leases & usable


def write_default_log(path: Path) -> None:
    """Write the log that every pod returns, unless the file exists."""
    if not path.exists():
        path.write_text("".join(f"line {number} of the log\n" for number in range(1, DEFAULT_LOG_LINES + 1)))


def _build_node(name: str) -> dict[str, Any]:
    machine = platform.machine()
    labels = {
        "kubernetes.io/hostname": name,
        "kubernetes.io/os": "linux",
        "kubernetes.io/arch": ARCHITECTURES.get(machine, machine),
        "topology.kubernetes.io/zone": "local",
    }
    return {"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}}


def _build_ready_status(kubelet_port: int) -> dict[str, Any]:
    now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    states = {"Ready": "True", "MemoryPressure": "False", "DiskPressure": "False", "PIDPressure": "False"}
    return {
        "capacity": CAPACITY,
        "allocatable": CAPACITY,
        "conditions": [
            {"type": name, "status": status, "reason": "Simulated", "lastHeartbeatTime": now, "lastTransitionTime": now}
            for name, status in states.items()
        ],
        "addresses": [{"type": "InternalIP", "address": ADDRESS}],
        "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet_port}},
        "nodeInfo": {"operatingSystem": "linux", "kubeletVersion": "simulated"},
    }


def _build_lease(name: str) -> dict[str, Any]:
    now = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}"
    return {
        "apiVersion": "coordination.k8s.io/v1",
        "kind": "Lease",
        "metadata": {"name": name},
        "spec": {"holderIdentity": name, "leaseDurationSeconds": LEASE_SECONDS, "renewTime": now},
    }


def _is_ready(node: dict[str, Any]) -> bool:
    conditions = node["status"].get("conditions", [])
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def _kubelet_port(node: dict[str, Any]) -> int:
    return int(node["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"])
