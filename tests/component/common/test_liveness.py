"""Detect that the process of a run has exited, using real processes."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.liveness import is_gone, mark_of, process_lives
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import RunDirectory

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="process identities require /proc")

BOOT, PROCESSES, USER, PID, STARTED, FOLDER = range(6)


def started() -> subprocess.Popen[bytes]:
    return subprocess.Popen(["cat"], stdin=subprocess.PIPE)


def ended(process: subprocess.Popen[bytes]) -> None:
    process.kill()
    process.wait()


def test_running_process_is_not_gone(tmp_path: Path) -> None:
    assert not is_gone(mark_of(os.getpid(), tmp_path))


@pytest.mark.parametrize("reaped", [True, False])
def test_exited_process_is_gone(tmp_path: Path, reaped: bool) -> None:
    process = started()
    mark = mark_of(process.pid, tmp_path)
    if reaped:
        ended(process)
    else:
        process.kill()
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
    try:
        assert is_gone(mark)
    finally:
        process.wait()


def test_run_is_not_gone_while_step_uses_its_directory(tmp_path: Path) -> None:
    process = started()
    mark = mark_of(process.pid, tmp_path)
    ended(process)

    with RunDirectory(tmp_path).in_use():
        assert not is_gone(mark)
    assert is_gone(mark)


def test_exited_process_is_gone_without_its_run_directory(tmp_path: Path) -> None:
    process = started()
    mark = mark_of(process.pid, tmp_path / "removed")
    ended(process)

    assert is_gone(mark)


Change = Callable[[list[object]], object]


@pytest.mark.parametrize(
    ("change", "gone"),
    [
        (lambda mark: mark.__setitem__(STARTED, "1"), True),
        (lambda mark: mark.__setitem__(BOOT, "another boot, or another machine"), False),
        (lambda mark: mark.__setitem__(PROCESSES, "another container"), False),
        (lambda mark: mark.__setitem__(USER, -1), False),
        (lambda mark: mark.__setitem__(PID, "1"), False),
        (lambda mark: mark.pop(), False),
    ],
)
def test_process_of_other_host_or_user_is_never_gone(tmp_path: Path, change: Change, gone: bool) -> None:
    """Only a PID that was reused by a later process proves that the first process exited."""
    mark = json.loads(mark_of(os.getpid(), tmp_path))
    change(mark)

    assert is_gone(json.dumps(mark)) is gone


@pytest.mark.parametrize("text", ["", "no mark", "{}", "[]", "null", "7"])
def test_malformed_process_identity_is_not_gone(text: str) -> None:
    assert not is_gone(text)


@pytest.mark.parametrize("pid", [0, -1, 2**31 - 1])
def test_nonexistent_process_has_no_identity(tmp_path: Path, pid: int) -> None:
    assert mark_of(pid, tmp_path) == ""


def test_detects_whether_process_exists() -> None:
    process = started()
    ended(process)

    assert process_lives(os.getpid())
    assert process_lives(1)
    assert not process_lives(process.pid)
