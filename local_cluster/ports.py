"""Allocation of the TCP ports of a cluster."""

from __future__ import annotations

import json
import random
import socket
from dataclasses import asdict, dataclass
from pathlib import Path

from .errors import StartError

# Stay below the ephemeral port range, so that outgoing connections do not take the ports of a stopped cluster.
PORT_RANGE = range(20000, 30000)
PORTS_PER_CLUSTER = 3


@dataclass(frozen=True)
class Ports:
    """The listening ports of a cluster."""

    etcd: int
    api_server: int
    kubelet: int


def load_ports(path: Path) -> Ports | None:
    """Return the saved ports, or None if there are none."""
    try:
        return Ports(**json.loads(path.read_text()))
    except (OSError, ValueError, TypeError):
        return None


def choose_ports(path: Path) -> Ports:
    """Reuse the saved ports if they are free, so that existing kubeconfigs stay valid. Otherwise save new ports."""
    ports = load_ports(path)
    if ports is None or not all(is_free(port) for port in asdict(ports).values()):
        ports = find_free_ports()
        path.write_text(json.dumps(asdict(ports)))
    return ports


def find_free_ports() -> Ports:
    """Return a block of free ports, chosen at random so that clusters that start concurrently rarely conflict.

    Blocks do not overlap. While any component is listening, no other cluster takes the port of a stopped component.
    """
    starts = range(PORT_RANGE.start, PORT_RANGE.stop - PORTS_PER_CLUSTER + 1, PORTS_PER_CLUSTER)
    for start in random.sample(starts, k=len(starts)):
        block = range(start, start + PORTS_PER_CLUSTER)
        if all(map(is_free, block)):
            return Ports(*block)
    raise StartError(f"cannot find {PORTS_PER_CLUSTER} consecutive free ports in {PORT_RANGE.start}-{PORT_RANGE.stop}")


def is_free(port: int) -> bool:
    """Return True if a server can bind to the port on 127.0.0.1."""
    with socket.socket() as probe:
        # The servers also set this option, so connections in TIME_WAIT do not block a port.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True
