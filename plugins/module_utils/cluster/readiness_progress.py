"""What those who watch a run get to read of what takes long: not too often and not too seldom."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from ..model.objects import ObjectKey
from ..model.timeouts import DEFAULT_TIMEOUTS, Timeouts
from .readiness_rules import Readiness

_PART_OF_A_LONG_WAIT = 4
"""The same is said again after a quarter of the wait so far, if that is longer: five minutes take about 15 lines."""

_NAMED = 3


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


class Lines:
    """The lines of one wait, which begins now."""

    def __init__(self, progress: Callable[[str], None], timeouts: Timeouts = DEFAULT_TIMEOUTS) -> None:
        self._progress = progress
        self._timeouts = timeouts
        self._began = time.monotonic()
        self._shown, self._shown_at = "", 0.0

    @property
    def elapsed(self) -> float:
        """Seconds since the wait began."""
        return time.monotonic() - self._began

    def tell(self, states: Mapping[ObjectKey, Readiness], total: int = 0) -> None:
        """Say what is waited for, if it is time to.

        :param total: how many are waited for in all, if some of them have no state yet.
        """
        elapsed = self.elapsed
        if elapsed - self._shown_at < self._timeouts.progress_change:
            return
        left = [f"{key} ({one.reason})" for key, one in sorted(states.items()) if one.state == "waiting"]
        more = [f"and {len(left) - _NAMED} more"] if len(left) > _NAMED else []
        text = ", ".join(left[:_NAMED] + more)
        repeated = max(self._timeouts.progress, self._shown_at / _PART_OF_A_LONG_WAIT)
        if left and elapsed - self._shown_at >= (repeated if text == self._shown else self._timeouts.progress_change):
            self._shown, self._shown_at = text, elapsed
            self._progress(f"waiting for {len(left)} of {total or len(states)} objects, {elapsed:.0f} s: {text}")
