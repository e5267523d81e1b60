"""Detect that the process of a run has exited, using real processes."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.process_liveness import (
    build_process_identity,
    has_process_exited,
    is_process_alive,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import RunDirectory

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="process identities require /proc")

BOOT_ID, PID_NAMESPACE, USER, PID, START_TIME, DIRECTORY = range(6)


def start_process() -> subprocess.Popen[bytes]:
    return subprocess.Popen(["cat"], stdin=subprocess.PIPE)


def kill_process(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


def test_running_process_has_not_exited(tmp_path: Path) -> None:
    assert not has_process_exited(build_process_identity(os.getpid(), tmp_path))


@pytest.mark.parametrize("reaped", [True, False])
def test_detects_exited_process(tmp_path: Path, reaped: bool) -> None:
    process = start_process()
    identity = build_process_identity(process.pid, tmp_path)
    if reaped:
        kill_process(process)
    else:
        process.kill()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    try:
        assert has_process_exited(identity)
    finally:
        process.wait()


def test_run_has_not_exited_while_task_uses_its_directory(tmp_path: Path) -> None:
    process = start_process()
    identity = build_process_identity(process.pid, tmp_path)
    kill_process(process)

    with RunDirectory(tmp_path).mark_in_use():
        assert not has_process_exited(identity)
    assert has_process_exited(identity)


def test_detects_exited_process_without_its_run_directory(tmp_path: Path) -> None:
    process = start_process()
    identity = build_process_identity(process.pid, tmp_path / "removed")
    kill_process(process)

    assert has_process_exited(identity)


Change = Callable[[list[object]], object]


@pytest.mark.parametrize(
    ("change", "exited"),
    [
        (lambda identity: identity.__setitem__(START_TIME, "1"), True),
        (lambda identity: identity.__setitem__(BOOT_ID, "another boot, or another machine"), False),
        (lambda identity: identity.__setitem__(PID_NAMESPACE, "another container"), False),
        (lambda identity: identity.__setitem__(USER, -1), False),
        (lambda identity: identity.__setitem__(PID, "1"), False),
        (lambda identity: identity.pop(), False),
    ],
)
def test_process_of_other_host_or_user_is_never_reported_as_exited(
    tmp_path: Path, change: Change, exited: bool
) -> None:
    """Only a PID that was reused by a later process proves that the first process exited."""
    identity = json.loads(build_process_identity(os.getpid(), tmp_path))
    change(identity)

    assert has_process_exited(json.dumps(identity)) is exited


@pytest.mark.parametrize("text", ["", "not JSON", "{}", "[]", "null", "7"])
def test_malformed_process_identity_is_not_reported_as_exited(text: str) -> None:
    assert not has_process_exited(text)


@pytest.mark.parametrize("pid", [0, -1, 2**31 - 1])
def test_nonexistent_process_has_no_identity(tmp_path: Path, pid: int) -> None:
    assert build_process_identity(pid, tmp_path) == ""


def test_detects_whether_process_exists() -> None:
    process = start_process()
    kill_process(process)

    assert is_process_alive(os.getpid())
    assert is_process_alive(1)
    assert not is_process_alive(process.pid)
