"""File locks that serialize downloads, and the starts and stops of a cluster."""

from __future__ import annotations

import fcntl
import os
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from .progress import PROGRESS_INTERVAL_SECONDS


@contextmanager
def exclusive_lock(path: Path, on_wait: Callable[[], None]) -> Iterator[int]:
    """Hold an exclusive lock and yield its file descriptor. Call `on_wait` periodically while waiting for the lock.

    A child process that inherits the descriptor also holds the lock. The kernel releases the lock when all holders have
    closed the descriptor or exited.
    """
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    try:
        last_report = -PROGRESS_INTERVAL_SECONDS
        while not _try_lock(descriptor):
            if time.monotonic() - last_report >= PROGRESS_INTERVAL_SECONDS:
                last_report = time.monotonic()
                on_wait()
            time.sleep(0.02)
        yield descriptor
    finally:
        os.close(descriptor)


def _try_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
