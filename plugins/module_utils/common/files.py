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
from .liveness import is_in_use, process_lives

PREFIX = "rendimiento-addons-"
ABANDONED_AFTER_SECONDS = 24 * 3600
_OWNER = "owner.json"


@contextmanager
def private_folder() -> Iterator[Path]:
    """A folder for the login files of one step outside of a run, swept by the next run if this process is killed.

    :raises RunDirectoryError: when there is no place for one.
    """
    path = create_private_directory(os.getpid())
    try:
        yield path
    finally:
        shutil.rmtree(path, ignore_errors=True)


def create_private_directory(pid: int) -> Path:
    """Create a temporary directory with mode 0700 that a later run removes once process `pid` has exited."""
    parent = _parent()
    _sweep(parent)
    try:
        path = Path(tempfile.mkdtemp(prefix=PREFIX, dir=parent))
        write_private(path / _OWNER, json.dumps({"host": platform.node(), "pid": pid}).encode())
    except OSError as error:
        raise RunDirectoryError(
            f"no run directory can be made here: {error.strerror}", subject=str(parent), hint="set TMPDIR"
        ) from error
    return path


def write_private(path: Path, content: bytes) -> None:
    """Write a file atomically, readable by its owner only."""
    path.parent.mkdir(mode=0o700, exist_ok=True)
    handle, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with os.fdopen(handle, "wb") as stream:
            stream.write(content)
        Path(temporary).replace(path)
    except BaseException:
        with contextlib.suppress(OSError):
            Path(temporary).unlink()
        raise


def _parent() -> Path:
    runtime = os.environ.get("XDG_RUNTIME_DIR", "")
    return Path(runtime) if runtime and os.access(runtime, os.W_OK) else Path(tempfile.gettempdir())


def _sweep(parent: Path) -> None:
    """Remove our own folders of runs that were killed: they hold a login, and Secrets in plain text."""
    for path in parent.glob(f"{PREFIX}*"):
        # Whatever a folder of that name holds, it does not stop a run.
        with contextlib.suppress(OSError):
            if path.stat().st_uid == os.getuid() and _abandoned(path):
                shutil.rmtree(path, ignore_errors=True)


def _abandoned(path: Path) -> bool:
    """At once when the run's process on this host is gone; after a day when nothing tells which process it was."""
    try:
        owner = json.loads((path / _OWNER).read_bytes())
        host, pid = owner["host"], int(owner["pid"])
    except (OSError, ValueError, TypeError, KeyError):
        host, pid = "", 0
    if pid > 0 and host == platform.node():
        # A step outlives its ansible-playbook by a moment.
        return not process_lives(pid) and not is_in_use(path)
    return time.time() - path.stat().st_mtime > ABANDONED_AFTER_SECONDS
