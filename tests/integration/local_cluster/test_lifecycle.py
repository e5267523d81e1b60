"""Tests for starting and stopping the local cluster, including crashes and port conflicts."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, suppress
from pathlib import Path

import pytest

from local_cluster import Cluster, ports
from local_cluster.directory import ClusterDirectory
from local_cluster.errors import StartError
from tests.support.ansible_driver import ROOT
from tests.support.clusters import connect
from tests.support.hook_objects import bare_pod
from tests.support.kube import conditions, wait_until
from tests.support.objects import config_map


@pytest.fixture
def directory(tmp_path: Path) -> Iterator[ClusterDirectory]:
    yield ClusterDirectory(tmp_path / "cluster")
    Cluster(tmp_path / "cluster").down()
    assert find_processes(tmp_path / "cluster") == []


def start(action: str, directory: Path, **environment: str) -> subprocess.Popen[str]:
    command = [sys.executable, "-m", "local_cluster", action, "--dir", str(directory)]
    return subprocess.Popen(
        command, cwd=ROOT, env=os.environ | environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )


def run(action: str, directory: Path, **environment: str) -> tuple[int, str]:
    process = start(action, directory, **environment)
    output, _ = process.communicate(timeout=180)
    assert "Traceback" not in output
    return process.returncode, output


def find_processes(directory: Path) -> list[bytes]:
    """Return the command lines on this machine that mention the directory."""
    lines = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            lines.append((process / "cmdline").read_bytes())
    return [line for line in lines if bytes(directory) in line]


def assert_runs_pods(cluster: Cluster) -> None:
    """Read a pod log, which requires working connections between etcd, the API server and the kubelet simulator."""
    kube = connect(cluster)
    kube.create(bare_pod("probe", "hang"))
    wait_until(lambda: conditions(kube.get("pod", "probe")).get("Ready") == "True", "the pod is ready")
    assert kube.kubectl("logs", "probe", "--tail=1") == "line 40 of the log\n"


@pytest.mark.long
def test_up_completes_a_killed_start_and_keeps_data_after_a_crash(directory: ClusterDirectory) -> None:
    with start("up", directory.path) as killed:
        wait_until((directory.processes / "kubelet.pid").exists, "the last component starts")
        killed.kill()
    assert run("up", directory.path)[0] == 0
    assert run("status", directory.path)[0] == 0
    cluster, kubeconfig = Cluster(directory.path), directory.admin_kubeconfig.read_text()
    assert not cluster.up()
    connect(cluster).create(config_map("kept"))

    for pid_file in directory.processes.glob("*.pid"):
        os.kill(int(pid_file.read_text()), signal.SIGKILL)
    wait_until(lambda: not find_processes(directory.path), "all components are gone")
    assert run("status", directory.path)[0] == 1
    assert cluster.up()

    assert directory.admin_kubeconfig.read_text() == kubeconfig
    assert connect(cluster).find("configmap", "kept")
    assert_runs_pods(cluster)
    assert run("down", directory.path)[0] == 0
    assert find_processes(directory.path) == []


@pytest.mark.long
@pytest.mark.parametrize("server", ["etcd", "api_server", "kubelet"])
def test_start_moves_to_other_ports_when_one_is_taken(directory: ClusterDirectory, server: str) -> None:
    taken: list[int] = []

    def take_the_chosen_port(_line: str) -> None:
        if not taken and (chosen := ports.load_ports(directory.ports)):
            taken.append(getattr(chosen, server))
            sockets.enter_context(socket.create_server(("127.0.0.1", taken[0])))

    with ExitStack() as sockets:
        cluster = Cluster(directory.path, take_the_chosen_port)
        assert cluster.up()
        assert getattr(ports.load_ports(directory.ports), server) != taken[0]
        assert_runs_pods(cluster)


def test_ports_of_a_partly_running_cluster_are_not_reused(monkeypatch: pytest.MonkeyPatch) -> None:
    running = ports.find_free_ports()
    # In this range, a second cluster fits only if it overlaps the ports of the first.
    monkeypatch.setattr(ports, "PORT_RANGE", range(running.etcd, running.etcd + 2 * ports.PORTS_PER_CLUSTER - 1))
    with socket.create_server(("127.0.0.1", running.etcd)), pytest.raises(StartError, match="free ports"):
        ports.find_free_ports()


@pytest.mark.long
@pytest.mark.parametrize("signum", [signal.SIGTERM, signal.SIGKILL])
def test_no_process_survives_an_interrupted_start(directory: ClusterDirectory, signum: signal.Signals) -> None:
    with start("up", directory.path) as process:
        wait_until((directory.processes / "kube-apiserver.pid").exists, "the API server starts")
        process.send_signal(signum)
        if signum == signal.SIGKILL:
            assert run("down", directory.path)[0] == 0
        else:
            assert process.wait(60) == 130
    assert find_processes(directory.path) == []


def test_failed_start_shows_the_component_log_and_stops_all_processes(
    directory: ClusterDirectory, tmp_path: Path
) -> None:
    broken = tmp_path / "kube-apiserver"
    broken.write_text("#!/bin/sh\necho 'this binary is broken' >&2\nexit 3\n")
    broken.chmod(0o755)

    status, output = run("up", directory.path, KUBEBUILDER_ASSETS=str(tmp_path))

    assert status == 1
    assert "this binary is broken" in output
    assert find_processes(directory.path) == []


def test_up_rejects_a_directory_with_other_content(tmp_path: Path) -> None:
    (tmp_path / "letter.txt").touch()
    assert run("up", tmp_path)[0] == 1
    assert [path.name for path in tmp_path.iterdir()] == ["letter.txt"]
