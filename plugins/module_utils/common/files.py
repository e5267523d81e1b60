"""Write private files atomically and clean up temporary directories."""

from __future__ import annotations

import contextlib
import json
import os
import platform
import shutil
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .errors import RunDirectoryError
from .process_liveness import is_directory_in_use, is_process_alive

RUN_DIRECTORY_PREFIX = "rendimiento-addons-"
ABANDONED_AFTER_SECONDS = 24 * 3600
_OWNER_FILE = "owner.json"


@contextmanager
def private_temp_directory() -> Iterator[Path]:
    """Provide a private directory for credential files. The next run removes the directory after a kill."""
    path = create_private_directory(os.getpid())
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def create_private_directory(pid: int) -> Path:
    """Create a temporary directory with mode 0700 that a later run removes once process `pid` has exited."""
    parent = _temp_root()
    _remove_abandoned(parent)
    try:
        path = Path(tempfile.mkdtemp(prefix=RUN_DIRECTORY_PREFIX, dir=parent))
        write_private_file(path / _OWNER_FILE, json.dumps({"host": platform.node(), "pid": pid}).encode())
    except OSError as error:
        raise RunDirectoryError(
            f"cannot create a run directory: {error.strerror}",
            subject=str(parent),
            hint="set TMPDIR to a writable directory",
        ) from error
    return path


def write_private_file(path: Path, content: bytes) -> None:
    """Write a file atomically, readable by its owner only."""
    path.parent.mkdir(mode=0o700, exist_ok=True)
    descriptor, temp_path = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with os.fdopen(descriptor, "wb") as stream:
            stream.write(content)
        Path(temp_path).replace(path)
    except BaseException:
        with contextlib.suppress(OSError):
            Path(temp_path).unlink()
        raise


def _temp_root() -> Path:
    runtime = os.environ.get("XDG_RUNTIME_DIR", "")
    return Path(runtime) if runtime and os.access(runtime, os.W_OK) else Path(tempfile.gettempdir())


def _remove_abandoned(parent: Path) -> None:
    """Remove the directories of this user's killed runs, which contain credentials and plaintext Secrets."""
    for path in parent.glob(f"{RUN_DIRECTORY_PREFIX}*"):
        # A cleanup error must not fail the run.
        with contextlib.suppress(OSError):
            if path.stat().st_uid == os.getuid() and _is_abandoned(path):
                shutil.rmtree(path, ignore_errors=True)


def _is_abandoned(path: Path) -> bool:
    """Return whether the owner process has exited. Without a known owner, check if the directory is a day old."""
    try:
        owner = json.loads((path / _OWNER_FILE).read_bytes())
        host, pid = owner["host"], int(owner["pid"])
    except (OSError, ValueError, TypeError, KeyError):
        host, pid = "", 0
    if pid > 0 and host == platform.node():
        # A task can briefly outlive its ansible-playbook process.
        return not is_process_alive(pid) and not is_directory_in_use(path)
    return time.time() - path.stat().st_mtime > ABANDONED_AFTER_SECONDS
