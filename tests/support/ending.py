"""Fail a test whose code does not terminate."""

from __future__ import annotations

import signal
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType

_TIMEOUT_SECONDS = 60
"""Much longer than any terminating case takes, even on a loaded machine."""


@contextmanager
def assert_terminates() -> Iterator[None]:
    """Raise `TimeoutError` if the block does not finish in time."""

    def stop(number: int, frame: FrameType | None) -> None:
        raise TimeoutError(f"the code did not finish within {_TIMEOUT_SECONDS} seconds")

    previous = signal.signal(signal.SIGALRM, stop)
    signal.alarm(_TIMEOUT_SECONDS)
    try:
        yield
    finally:
        signal.alarm(0)
        signal.signal(signal.SIGALRM, previous)
