"""Process management for the cluster components.

The processes outlive the command that starts them, so two files identify each one. `NAME.json` holds the arguments and
is written before the start. `NAME.pid` is written by the new process before it executes the binary. Killing the parent
therefore never leaves an untracked process.

A process belongs to the cluster only if it runs with the saved arguments. They include the cluster directory, so an
unrelated process that reuses the PID never matches.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from .errors import PortInUseError, StartError, StopError

LOG_LINES = 15
# A graceful shutdown of the API server can take ten seconds, and no component loses data when it is killed.
TERMINATE_TIMEOUT_SECONDS = 1.0
KILL_TIMEOUT_SECONDS = 20.0
EXEC_TIMEOUT_SECONDS = 5.0

# The shell receives the cluster lock as stdin and releases it on exec, after it has written the PID file. A `down` that
# acquires the lock therefore sees every process.
WRITE_PID_AND_EXEC = 'cd / && printf %s "$$" > "$0" && exec "$@" < /dev/null'

# The text of EADDRINUSE, in lower case.
PORT_IN_USE_MESSAGE = "address already in use"

INTERRUPT_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

# The PIDs of the components that this process started and must reap.
_children: set[int] = set()


@dataclass(frozen=True)
class Component:
    """A cluster component, with the name of its binary and its arguments."""

    name: str
    binary: str
    arguments: tuple[str, ...]


@dataclass(frozen=True)
class ProcessManager:
    """A manager for the component processes of one cluster."""

    state_dir: Path
    log_dir: Path

    def start(self, component: Component, binary: Path, lock_fd: int) -> None:
        """Start a detached component and wait for its PID file. The caller must hold the cluster lock `lock_fd`."""
        pid_file = self._pid_file(component.name)
        pid_file.unlink(missing_ok=True)
        self._arguments_file(component.name).write_text(json.dumps(component.arguments))
        # An interrupt before the PID file exists would leave a process that the cleanup cannot find.
        previous_mask = signal.pthread_sigmask(signal.SIG_BLOCK, INTERRUPT_SIGNALS)
        try:
            spawn = partial(
                os.posix_spawn,
                "/bin/sh",
                ["sh", "-c", WRITE_PID_AND_EXEC, str(pid_file), str(binary), *component.arguments],
                self._environment(),
                file_actions=[
                    (os.POSIX_SPAWN_DUP2, lock_fd, 0),
                    (
                        os.POSIX_SPAWN_OPEN,
                        1,
                        self.log_path(component.name),
                        os.O_WRONLY | os.O_CREAT | os.O_TRUNC,
                        0o600,
                    ),
                    (os.POSIX_SPAWN_DUP2, 1, 2),
                    *((os.POSIX_SPAWN_CLOSE, descriptor) for descriptor in _list_inherited_fds()),
                ],
                # Restore the default signal handling.
                setsigmask=[],
                setsigdef=[*INTERRUPT_SIGNALS, signal.SIGPIPE],
            )
            # Detach the process, so that Ctrl-C in the terminal does not reach it.
            try:
                child = spawn(setsid=True)
            except NotImplementedError:
                # Python builds for old C libraries, such as conda-forge's, can only create a process group.
                child = spawn(setpgroup=0)
            _children.add(child)
            while self._read_pid(component.name) != child:
                if _reap(child):
                    raise self.build_start_error(component.name, "exited immediately")
                time.sleep(0.002)
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, previous_mask)

    def get_pid(self, name: str) -> int | None:
        """Return the PID of a component, or None if it is not running."""
        pid = self._read_pid(name)
        if pid is None or _reap(pid):
            return None
        try:
            arguments: list[str] = json.loads(self._arguments_file(name).read_text())
        except (OSError, ValueError):
            return None
        return pid if _has_arguments(pid, arguments) else None

    def check_running(self, names: Sequence[str]) -> None:
        """Raise `StartError` if any of the components is not running."""
        for name in names:
            if self.get_pid(name) is None:
                raise self.build_start_error(name, "exited unexpectedly")

    def build_start_error(self, name: str, problem: str) -> StartError:
        """Build an error that includes the end of the component's log."""
        try:
            lines = self.log_path(name).read_text(errors="replace").splitlines()[-LOG_LINES:]
        except OSError:
            lines = []
        error_type = PortInUseError if any(PORT_IN_USE_MESSAGE in line.lower() for line in lines) else StartError
        header = f"{name} {problem}. Last lines of {self.log_path(name)}:"
        return error_type("\n".join([header, *(lines or ["(empty)"])]))

    def stop(self, names: Sequence[str]) -> list[str]:
        """Stop the components concurrently, and return the names of those that were running."""
        running = {name: pid for name in names if (pid := self.get_pid(name)) is not None}
        for signum, timeout in ((signal.SIGTERM, TERMINATE_TIMEOUT_SECONDS), (signal.SIGKILL, KILL_TIMEOUT_SECONDS)):
            for name, pid in running.items():
                if self.get_pid(name) == pid:
                    with suppress(ProcessLookupError):
                        os.kill(pid, signum)
            deadline = time.monotonic() + timeout
            while time.monotonic() < deadline and any(map(self.get_pid, running)):
                time.sleep(0.02)
        for name, pid in running.items():
            if self.get_pid(name) is not None:
                raise StopError(f"{name} (PID {pid}) is still running after SIGKILL")
        for name in names:
            self._pid_file(name).unlink(missing_ok=True)
        return list(running)

    def kill(self, name: str) -> None:
        """Kill a component with SIGKILL, and wait until it has exited and released its port."""
        pid = self.get_pid(name)
        if pid is None:
            return
        os.kill(pid, signal.SIGKILL)
        while _exists(pid):
            time.sleep(0.002)

    def log_path(self, name: str) -> Path:
        """Return the path of a component's log."""
        return self.log_dir / f"{name}.log"

    def _environment(self) -> dict[str, str]:
        """Build a minimal environment, because etcd also reads its options from environment variables."""
        return {
            "PATH": os.defpath,
            # Collect garbage less often: CPU time is scarcer than memory here.
            "GOGC": "300",
            # For the kubelet simulator, which runs with this interpreter and imports this package.
            "LD_LIBRARY_PATH": os.environ.get("LD_LIBRARY_PATH", ""),
            "PYTHONPATH": str(Path(__file__).resolve().parents[1]),
        }

    def _read_pid(self, name: str) -> int | None:
        try:
            return int(self._pid_file(name).read_text())
        except (OSError, ValueError):
            return None

    def _pid_file(self, name: str) -> Path:
        return self.state_dir / f"{name}.pid"

    def _arguments_file(self, name: str) -> Path:
        return self.state_dir / f"{name}.json"


def _list_inherited_fds() -> list[int]:
    """Return the inherited file descriptors. If a component kept a pipe open, the caller would never see EOF."""
    descriptors = []
    for entry in Path("/dev/fd").iterdir():
        descriptor = int(entry.name)
        # The descriptor that was used to list the directory is already closed.
        with suppress(OSError):
            if descriptor > 2 and os.get_inheritable(descriptor):
                descriptors.append(descriptor)
    return descriptors


def _exists(pid: int) -> bool:
    """Return True if the process exists. An exiting process has no command line but still holds its port."""
    if pid in _children:
        return not _reap(pid)
    try:
        os.kill(pid, 0)
    except ProcessLookupError:
        return False
    return True


def _reap(pid: int) -> bool:
    """Reap the process if it is a child that has exited, and return True in that case."""
    if pid in _children and os.waitpid(pid, os.WNOHANG)[0] == pid:
        _children.remove(pid)
        return True
    return False


def _has_arguments(pid: int, arguments: list[str]) -> bool:
    """Compare only the end of the command line, because the command line of a script starts with its interpreter."""
    if Path("/proc/self/cmdline").exists():
        command = _read_command_line(pid)
        return command[-len(arguments) :] == [os.fsencode(argument) for argument in arguments]
    listing = subprocess.run(
        ["ps", "-ww", "-o", "command=", "-p", str(pid)], capture_output=True, text=True, check=False
    )
    return listing.stdout.rstrip("\n").endswith(" " + " ".join(arguments))


def _read_command_line(pid: int) -> list[bytes]:
    """Return the command line, or an empty list if the process does not exist or is a zombie."""
    deadline = time.monotonic() + EXEC_TIMEOUT_SECONDS
    while True:
        try:
            command = Path(f"/proc/{pid}/cmdline").read_bytes()
            state = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b") ")[2][:1]
        except OSError:
            return []
        # The command line is also briefly empty during exec.
        if command or state in (b"Z", b"X") or time.monotonic() > deadline:
            return command.split(b"\0")[:-1]
        time.sleep(0.001)
