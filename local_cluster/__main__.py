"""Command-line interface of the local cluster."""

from __future__ import annotations

import argparse
import signal
import sys
import time
from pathlib import Path
from types import FrameType

from .binaries import ensure_binaries
from .cluster import Cluster
from .errors import LocalClusterError
from .processes import INTERRUPT_SIGNALS
from .users import USERS


def main() -> int:
    """Run the command and return its exit code."""
    parser = argparse.ArgumentParser(prog="python -m local_cluster", description="Manage a local Kubernetes cluster.")
    commands = parser.add_subparsers(dest="command", required=True)
    for name, description in (
        ("up", "download missing binaries and start the cluster, reusing any existing data"),
        ("down", "stop the cluster and keep its data"),
        ("status", "list the components; exit with code 1 if the cluster is not healthy"),
    ):
        command = commands.add_parser(name, help=description, description=description)
        command.add_argument("--dir", type=Path, required=True, help="the cluster directory")
    commands.add_parser("binaries", help="download missing binaries and print NAME=PATH for each binary")
    arguments = parser.parse_args()

    # `up` must clean up after SIGTERM and SIGHUP as it does after Ctrl-C.
    for signum in INTERRUPT_SIGNALS:
        if signal.getsignal(signum) != signal.SIG_IGN:
            signal.signal(signum, _interrupt)
    try:
        match arguments.command:
            case "up":
                return up(Cluster(arguments.dir, print_progress))
            case "down":
                return down(Cluster(arguments.dir, print_progress))
            case "status":
                return status(Cluster(arguments.dir, print_progress))
            case _:
                for name, path in ensure_binaries(print_progress).items():
                    print(f"{name}={path}")
    except LocalClusterError as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except OSError as error:
        print(f"error: {error}. Check the free disk space and permissions, then try again.", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("interrupted", file=sys.stderr)
        return 130
    return 0


def up(cluster: Cluster) -> int:
    """Start the cluster and print the paths of its kubeconfigs and audit log."""
    started = time.monotonic()
    if cluster.up():
        print(f"the cluster is up (started in {time.monotonic() - started:.1f}s)")
    else:
        print("the cluster is up (already running)")
    for user in USERS:
        print(f"  {user + ':':<11}{cluster.get_kubeconfig(user)}")
    print(f"  {'audit log:':<11}{cluster.audit_log}")
    return 0


def down(cluster: Cluster) -> int:
    """Stop the cluster and print the components that were running."""
    stopped = cluster.down()
    print(f"stopped {', '.join(stopped)}" if stopped else f"no cluster is running in {cluster.path}")
    return 0


def status(cluster: Cluster) -> int:
    """Print the status of each component, and return 1 if the cluster is not healthy."""
    state = cluster.status()
    for component in state.components:
        running = "stopped" if component.pid is None else f"running (PID {component.pid})"
        print(f"{component.name:<24} {running}")
    print(f"{state.server or 'the API server'} {'is ready' if state.ready else 'is not ready'}")
    return 0 if state.is_healthy else 1


def print_progress(line: str) -> None:
    """Print a progress message to stderr, so that scripts can parse stdout."""
    print(f"local-cluster: {line}", file=sys.stderr, flush=True)


def _interrupt(_signum: int, _frame: FrameType | None) -> None:
    # Ignore further signals, which would interrupt the cleanup.
    for signum in INTERRUPT_SIGNALS:
        signal.signal(signum, signal.SIG_IGN)
    raise KeyboardInterrupt


if __name__ == "__main__":
    sys.exit(main())
