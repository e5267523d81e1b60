"""Run a subprocess with limits on time, memory and output.

Output goes to temporary files, so its size can be checked before reading. Resource limits require Linux. On other
systems, only the timeout and the read limit apply.
"""

from __future__ import annotations

import contextlib
import os
import resource
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import IO

MIB = 1024 * 1024
MAX_FILE_SIZE = 512 * MIB

_MAX_STDERR_BYTES = 64 * 1024
"""Standard error is truncated to this size because callers search it with regular expressions."""


class ProcessStartError(Exception):
    """The operating system could not start the command."""


class OutputTooLargeError(Exception):
    """The output of a command exceeds the read limit."""


@dataclass(frozen=True, slots=True)
class ProcessLimits:
    """Limits for a subprocess, in seconds and bytes. `None` means unlimited."""

    timeout: int
    max_memory: int | None = None
    max_file_size: int | None = MAX_FILE_SIZE


@dataclass(frozen=True, slots=True)
class ProcessResult:
    """The exit code and output of a subprocess."""

    returncode: int
    stdout: IO[bytes]
    stderr: str

    def read_stdout(self, max_bytes: int) -> bytes:
        """Return standard output, or raise `OutputTooLargeError` if the output is larger than `max_bytes`."""
        if os.fstat(self.stdout.fileno()).st_size > max_bytes:
            raise OutputTooLargeError
        return self.stdout.read()


@contextmanager
def run_subprocess(
    command: Sequence[str],
    limits: ProcessLimits,
    *,
    environment: Mapping[str, str],
    cwd: Path | None = None,
    stdin: IO[bytes] | None = None,
    keep_children: bool = False,
) -> Iterator[ProcessResult]:
    """Run a command to completion, then kill its remaining child processes unless `keep_children` is set.

    Raises:
        ProcessStartError: The command could not start.
        subprocess.TimeoutExpired: The command timed out and was killed.
    """
    # Use files because a surviving child process would keep a pipe open.
    with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        try:
            process = subprocess.Popen(
                command,
                cwd=cwd,
                env=dict(environment),
                stdin=stdin or subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                # A new session can be killed as a group and has no terminal for password prompts.
                start_new_session=True,
            )
        except OSError as error:
            raise ProcessStartError(error.strerror) from error
        try:
            _apply_limits(process.pid, limits)
            process.wait(limits.timeout)
        finally:
            if process.poll() is None or not keep_children:
                with contextlib.suppress(OSError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        stdout.seek(0)
        stderr.seek(0)
        yield ProcessResult(process.returncode, stdout, stderr.read(_MAX_STDERR_BYTES).decode("utf-8", "replace"))


def _apply_limits(pid: int, limits: ProcessLimits) -> None:
    if sys.platform == "linux":
        for kind, maximum in (
            # The CPU limit still applies if this process is killed and cannot enforce the timeout.
            (resource.RLIMIT_CPU, 2 * limits.timeout),
            (resource.RLIMIT_AS, limits.max_memory),
            (resource.RLIMIT_FSIZE, limits.max_file_size),
        ):
            if maximum is not None:
                # The process may have exited or changed its user (setuid).
                with contextlib.suppress(OSError):
                    current = resource.prlimit(pid, kind)
                    limit = min([maximum, *(value for value in current if value != resource.RLIM_INFINITY)])
                    resource.prlimit(pid, kind, (limit, limit))
