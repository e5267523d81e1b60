"""Find and run the helm and kustomize binaries with time, memory and output limits."""

from __future__ import annotations

import contextlib
import hashlib
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from .cache import CacheDirectory
from .errors import AddonError, RenderError
from .process import MIB, OutputTooLargeError, ProcessLimits, ProcessStartError, run_subprocess

GIT_REPOSITORY_ENV_VARS = (
    "GIT_ALTERNATE_OBJECT_DIRECTORIES",
    "GIT_COMMON_DIR",
    "GIT_DIR",
    "GIT_GRAFT_FILE",
    "GIT_INDEX_FILE",
    "GIT_NAMESPACE",
    "GIT_OBJECT_DIRECTORY",
    "GIT_PREFIX",
    "GIT_QUARANTINE_PATH",
    "GIT_SHALLOW_FILE",
    "GIT_WORK_TREE",
)
"""Environment variables that redirect git to a different repository or content. Git sets these for its hooks."""

_VERSION_PATTERN = re.compile(r"v\d+\.\d+\S*")
_NATIVE_MAGIC_NUMBERS = frozenset(
    bytes.fromhex(magic) for magic in ("7f454c46", "feedface", "feedfacf", "cefaedfe", "cffaedfe", "cafebabe")
)
"""The first bytes of ELF and Mach-O files."""

_GO_OUT_OF_MEMORY = re.compile(
    r"^(?:runtime: out of memory|fatal error: (?:runtime: )?[^\n]{0,80}"
    r"(?:out of memory|memory|address space|stack overflow))",
    re.MULTILINE,
)
_GO_STACK_TRACE = re.compile(r"^(?:goroutine \d+ |runtime stack:)", re.MULTILINE)

_MAX_MEMORY = 4096 * MIB
_MAX_OUTPUT = 128 * MIB


def parse_version(version: str) -> tuple[int, ...]:
    """Return `(3, 17, 0)` for `v3.17.0-rc.1`. Some builds omit the patch version: `v3.17+unreleased`."""
    return tuple(map(int, re.findall(r"\d+", re.split(r"[-+]", version)[0])))


def is_out_of_memory(stderr: str) -> bool:
    """Return whether the Go runtime aborted a command because it ran out of memory."""
    # Require both the message and a stack trace, because quoted user input could contain one of them.
    match = _GO_OUT_OF_MEMORY.search(stderr)
    return bool(match and _GO_STACK_TRACE.search(stderr, match.end()))


class CommandError(AddonError):
    """A command exited with a nonzero code. Its `stdout` and `stderr` may contain secret values."""

    def __init__(self, message: str, stdout: str, stderr: str) -> None:
        super().__init__(message)
        self.stdout = stdout
        self.stderr = stderr


class CommandTimeoutError(RenderError):
    """A command timed out."""


@dataclass(frozen=True, slots=True)
class CommandOutput:
    """The output of a successful command."""

    stdout: str
    stderr: str


@dataclass(frozen=True, slots=True)
class Executable:
    """An installed binary.

    Attributes:
        timeout: The time limit for each command, in seconds.
        on_start: Called before each command with the command name, such as `helm template`.
    """

    name: str
    path: Path
    timeout: int
    on_start: Callable[[str], None]

    @classmethod
    def find(cls, name: str, configured_path: str, timeout: int, on_start: Callable[[str], None]) -> Executable:
        """Locate a binary. `configured_path` is a path, a name to search for in `PATH`, or empty to use `name`.

        Raises:
            RenderError: The binary was not found.
        """
        path = None
        # expanduser() raises RuntimeError for an unknown user.
        with contextlib.suppress(RuntimeError):
            path = shutil.which(
                str(Path(configured_path).expanduser()) if configured_path.startswith("~") else configured_path or name
            )
        if path is None:
            raise RenderError(
                f"cannot find the {configured_path or name} binary on this host",
                hint=f"install {name}, or set addon_{name} to the path of the binary",
            )
        # Do not resolve symlinks: multi-call binaries (snap, mise, busybox) depend on the name they are called by.
        return cls(name, Path(path).absolute(), timeout, on_start)

    def get_fingerprint(self) -> str:
        """Return a hash that identifies this build of the binary without running it."""
        file = self.path.resolve()
        info = file.stat()
        return hashlib.sha256(f"{self.name} {file} {info.st_size} {info.st_mtime_ns}".encode()).hexdigest()

    def get_version(self, cache: CacheDirectory, *arguments: str, environment: Mapping[str, str], cwd: Path) -> str:
        """Run the binary with `arguments` and return the version it prints, such as `v4.3.1`.

        The version of a native binary is cached.

        Raises:
            RenderError: The binary did not print a version.
        """
        key = self.get_fingerprint() if self._is_native_binary() else ""
        if key and (cached := cache.read("binary_versions", key)):
            return cached.decode()
        try:
            match = _VERSION_PATTERN.search(self.run(*arguments, environment=environment, cwd=cwd).stdout)
        except CommandError:
            match = None
        if match is None:
            raise RenderError(
                f"cannot determine the version of {self.path}",
                hint=f"set addon_{self.name} to the path of the {self.name} binary",
            )
        if key:
            cache.write("binary_versions", key, match[0].encode())
        return match[0]

    def require_version(self, version: str, minimum: tuple[int, ...], purpose: str = "") -> None:
        """Raise `RenderError` if `version` is older than `minimum`.

        `purpose` names the feature that needs this version, if the binary is otherwise supported.
        """
        if parse_version(version) < minimum:
            required = f"{self.name} {'.'.join(map(str, minimum))} or newer is required"
            raise RenderError(
                f"{self.name} {version} is too old: {required}{f' for {purpose}' if purpose else ''}",
                subject=str(self.path),
                hint=f"upgrade {self.name}, or set addon_{self.name} to the path of a newer binary",
            )

    def run(self, *arguments: str, environment: Mapping[str, str], cwd: Path) -> CommandOutput:
        """Run a command with only the given environment and no standard input.

        Raises:
            CommandError: The command exited with a nonzero code.
            CommandTimeoutError: The command timed out.
            RenderError: The command could not start or was killed, or its output is too large or not UTF-8.
        """
        command = f"{self.name} {arguments[0]}"
        self.on_start(command)
        limits = ProcessLimits(self.timeout, max_memory=_MAX_MEMORY)
        try:
            with run_subprocess([str(self.path), *arguments], limits, environment=environment, cwd=cwd) as process:
                output = process.read_stdout(_MAX_OUTPUT)
        except ProcessStartError as error:
            raise RenderError(f"cannot run {self.path}: {error}") from error
        except subprocess.TimeoutExpired:
            raise CommandTimeoutError(
                f"{command} timed out after {self.timeout}s", hint="increase addon_command_timeout"
            ) from None
        except OutputTooLargeError:
            raise RenderError(
                f"the output of {command} exceeds {_MAX_OUTPUT // MIB} MiB", hint="check the source for runaway loops"
            ) from None
        if process.returncode == -signal.SIGKILL:
            raise RenderError(
                f"{command} was killed, probably because it ran out of memory or CPU time",
                hint="make more memory available, or increase addon_command_timeout",
            )
        if process.returncode != 0:
            raise CommandError(
                f"{command} exited with code {process.returncode}", output.decode("utf-8", "replace"), process.stderr
            )
        try:
            return CommandOutput(output.decode(), process.stderr)
        except UnicodeDecodeError:
            raise RenderError(
                f"the output of {command} is not valid UTF-8", hint="save the source files as UTF-8"
            ) from None

    def _is_native_binary(self) -> bool:
        """Return false for a shim (asdf, mise, snap), which can switch versions without any change to its file."""
        file = self.path.resolve()
        try:
            with file.open("rb") as content:
                return content.read(4) in _NATIVE_MAGIC_NUMBERS and self.name in file.name
        except OSError:
            return False
