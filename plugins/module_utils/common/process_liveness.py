"""Identify the process of a run, so that another run on the same host can prove that the process has exited.

A PID alone is not proof: PIDs are reused, and are only valid for one host, boot and PID namespace. On systems without
the Linux `/proc` file system, a process is never reported as exited.
"""

from __future__ import annotations

import fcntl
import json
import os
from pathlib import Path

_BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
_PID_NAMESPACE = Path("/proc/self/ns/pid")
_STATE, _START_TIME = 0, 19
"""Indexes in `/proc/<pid>/stat` after the command name (fields 3 and 22 in proc(5))."""


def build_process_identity(pid: int, run_directory: Path) -> str:
    """Return a string that identifies a process and its run directory, or an empty string if `/proc` has no data."""
    host, stat = _read_host_identity(), _read_stat(pid)
    if pid <= 0 or not host or not stat:
        return ""
    return json.dumps([*host, os.getuid(), pid, stat[_START_TIME], str(run_directory)], separators=(",", ":"))


def has_process_exited(identity: str) -> bool:
    """Return whether a process and all tasks that use its run directory have exited.

    The result is false if the identity is malformed or comes from a different host, boot, container or user.
    """
    try:
        boot_id, pid_namespace, uid, pid, start_time, directory = json.loads(identity)
        if [boot_id, pid_namespace] != _read_host_identity() or uid != os.getuid() or not isinstance(pid, int):
            return False
        return not _is_same_process_running(pid, start_time) and not is_directory_in_use(Path(directory))
    except (ValueError, TypeError):
        return False


def is_directory_in_use(path: Path) -> bool:
    """Return whether a task holds the lock on a run directory. Return True if the check fails."""
    try:
        descriptor = os.open(path, os.O_RDONLY)
    except FileNotFoundError:
        return False
    except OSError:
        return True
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return True
    finally:
        os.close(descriptor)
    return False


def is_process_alive(pid: int) -> bool:
    """Return whether a process with this PID exists."""
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    except (PermissionError, OverflowError):
        return True
    return True


def _read_host_identity() -> list[str]:
    """Return the boot ID and the PID namespace, or an empty list if they are unavailable."""
    try:
        return [_BOOT_ID.read_text().strip(), str(_PID_NAMESPACE.readlink())]
    except OSError:
        return []


def _is_same_process_running(pid: int, start_time: str) -> bool:
    stat = _read_stat(pid)
    if not stat:
        return is_process_alive(pid)
    # A zombie has exited, even though its parent has not reaped it yet.
    return stat[_START_TIME] == start_time and stat[_STATE] not in ("Z", "X")


def _read_stat(pid: int) -> list[str]:
    """Return the fields after the command name, or an empty list if the process is missing or hidden."""
    try:
        stat = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return []
    return stat if len(stat) > _START_TIME else []
