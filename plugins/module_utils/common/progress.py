"""What those who watch a run get to read of what takes long: not too often and not too seldom."""

from __future__ import annotations

import time

from .timeouts import DEFAULT_TIMEOUTS


class Pace:
    """Lets a line of progress pass every ``seconds``, counted from now."""

    def __init__(self, seconds: float = DEFAULT_TIMEOUTS.progress) -> None:
        self._seconds = seconds
        self._told = time.monotonic()

    def is_due(self) -> bool:
        """Whether it is time for one, which counts as told then."""
        now = time.monotonic()
        due = now - self._told >= self._seconds
        if due:
            self._told = now
        return due
