"""An interrupted or killed ansible-playbook stops writing, and the next run completes its work."""

from __future__ import annotations

import itertools
import os
import signal
import threading
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.fault_proxy import Fault, FaultProxy, ProxiedRequest
from tests.support.kube import Kube, title, wait_until
from tests.support.objects import config_map

OBJECTS = 60
WRITES_BEFORE_SIGNAL = 5
# A worker checks every second that its parent is alive, and each of its two threads writes one object in 0.3 s.
MAX_WRITES_AFTER_SIGNAL = 20


class SlowWrites:
    """A fault policy that delays each ConfigMap write. After `limit` writes, requests hang until `done` is set."""

    def __init__(self, limit: int) -> None:
        self.done = threading.Event()
        self._remaining = itertools.count(limit, -1)

    def __call__(self, request: ProxiedRequest) -> Fault:
        if not request.is_write or "/configmaps/" not in request.path:
            return "none"
        if next(self._remaining) > 0:
            return "delay"
        self.done.wait(120)
        return "reset before"


def process_tree(pid: int) -> list[int]:
    children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return [pid, *(descendant for child in children for descendant in process_tree(int(child)))]


def is_alive(pid: int) -> bool:
    try:
        return "\nState:\tZ" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False


@pytest.mark.parametrize(
    ("number", "target", "server_hangs"),
    [
        pytest.param(signal.SIGINT, "controller", False, id="sigint"),
        pytest.param(signal.SIGTERM, "controller", True, id="sigterm-while-server-hangs", marks=pytest.mark.long),
        pytest.param(signal.SIGKILL, "controller", False, id="sigkill-controller", marks=pytest.mark.long),
        pytest.param(signal.SIGKILL, "all", False, id="sigkill-all", marks=pytest.mark.long),
    ],
)
def test_next_run_completes_a_playbook_stopped_by_a_signal(
    ansible: Ansible,
    cluster: Cluster,
    kube: Kube,
    audit: Audit,
    monkeypatch: pytest.MonkeyPatch,
    number: signal.Signals,
    target: str,
    server_hangs: bool,
) -> None:
    name = f"{number.name.lower()}-{target}"
    ansible.repository.addon(name, *(config_map(f"number-{index:02}") for index in range(OBJECTS)))
    mark, slow = audit.mark(), SlowWrites(WRITES_BEFORE_SIGNAL if server_hangs else OBJECTS)

    def written() -> int:
        return sum(write.resource == "configmaps" for write in audit.peek(mark).writes)

    def live() -> set[str]:
        return set(map(title, kube.list("configmaps", f"rendimiento.ai/addon={name}")))

    with FaultProxy(cluster.kubeconfig, ansible.directory, slow) as proxy:
        playbook, _ = ansible.start("sync", workers=2, kubeconfig=proxy.kubeconfig)
        wait_until(lambda: playbook.poll() is not None or written() >= WRITES_BEFORE_SIGNAL, "the apply is running")
        assert playbook.poll() is None, "the run finished before the signal"
        processes, before = process_tree(playbook.pid), written()
        for pid in processes if target == "all" else [playbook.pid]:
            os.kill(pid, number)
        playbook.wait(45)
        wait_until(lambda: not any(map(is_alive, processes)), "the workers have stopped", 45)
        slow.done.set()

    assert written() - before <= MAX_WRITES_AFTER_SIGNAL
    assert before <= len(live()) < OBJECTS
    assert live() <= kube.inventory(name).keys()
    assert bool(kube.find("lease", f"addon-{name}", "rendimiento-system")) == (target == "all")
    if target != "all":
        message = (
            "the process that started the run has exited" if number == signal.SIGKILL else "the run was interrupted"
        )
        status = kube.addon(name)["status"]
        assert (status["phase"], status["message"]) == ("Error", f"{message}. Run the sync again")
        assert Code.INTERRUPTED in [condition["reason"] for condition in status["conditions"]]
        assert ansible.list_leftover_files() == []

    monkeypatch.setenv("XDG_RUNTIME_DIR", ansible.environment()["XDG_RUNTIME_DIR"])
    ansible.engine.sync().assert_synced()

    assert len(live()) == OBJECTS
    assert kube.inventory(name) == dict.fromkeys([*live(), f"Namespace {name}"], "applied")
    assert kube.find("lease", f"addon-{name}", "rendimiento-system") is None
    assert ansible.list_leftover_files() == []
    created = [write.name for write in audit.since(mark).writes if write.namespace == name and write.code == 201]
    assert len(created) == len(set(created))
