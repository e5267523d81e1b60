"""Rate-limit progress messages."""

from __future__ import annotations

import time

from .timeouts import DEFAULT_TIMEOUTS


class ProgressThrottle:
    """A limit of one progress message every `interval` seconds. The first interval starts at creation."""

    def __init__(self, interval: float = DEFAULT_TIMEOUTS.progress) -> None:
        self._interval = interval
        self._last_message = time.monotonic()

    def try_acquire(self) -> bool:
        """Return whether a message is allowed now and, if so, start the next interval."""
        now = time.monotonic()
        allowed = now - self._last_message >= self._interval
        if allowed:
            self._last_message = now
        return allowed
