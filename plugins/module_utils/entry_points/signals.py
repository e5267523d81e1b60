"""Signals while a step works: it ends what it is at, and gives back the lock that it works under."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from ..engine.sync.reconcile import end_interrupted
from ..k8s.api.transport import break_off_all

_SIGNALS = (signal.SIGINT, signal.SIGTERM)

_SECONDS_TO_END = 3.0
"""For what is under way when a signal comes; then its connections are broken off, which the next run can cope with."""


@contextmanager
def interruptible(run: str | None) -> Iterator[None]:
    """Ends the run in an orderly way when a signal says so, or when the process that started this one is gone.

    :param run: the run directory, if there is one yet.
    :raises KeyboardInterrupt: after a signal, once everything is given back; the process is to end as it would have.
    """
    parent = os.getppid()
    # In a thread: main, which the signal interrupts, may hold any lock.
    late = threading.Timer(_SECONDS_TO_END, break_off_all)
    late.daemon = True
    handlers = _listen(late.start)
    try:
        yield
    except KeyboardInterrupt:
        late.cancel()
        if late.is_alive():
            # What gives the lock back is not to be broken off with the rest.
            late.join()
        if run:
            end_interrupted(run, "the run was interrupted")
        raise
    finally:
        if run and os.getppid() != parent:
            end_interrupted(run, "the process that started this run is gone")
        for number, handler in handlers.items():
            signal.signal(number, handler)


def _listen(on_signal: Callable[[], None]) -> dict[int, Any]:
    """Turn signals into an exception, once; the handlers that were there before."""
    if threading.current_thread() is not threading.main_thread():
        return {}

    def interrupt(_number: int, _frame: FrameType | None) -> None:
        # What follows is the clean-up, which a second one would only end half-way.
        for each in _SIGNALS:
            signal.signal(each, signal.SIG_IGN)
        on_signal()
        raise KeyboardInterrupt

    return {number: signal.signal(number, interrupt) for number in _SIGNALS}
