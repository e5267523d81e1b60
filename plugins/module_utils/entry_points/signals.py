"""Stop a step on SIGINT or SIGTERM, and release the locks of its run."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from ..engine.sync.reconcile import clean_up_interrupted_run
from ..k8s.api.connections import abort_all_connections

_SIGNALS = (signal.SIGINT, signal.SIGTERM)

_GRACE_SECONDS = 3.0
"""The time that requests in flight get to finish after a signal, before their connections are aborted."""


@contextmanager
def handle_interrupts(run_path: str | None) -> Iterator[None]:
    """Clean up the run if a signal arrives or the parent process exits during the step.

    Args:
        run_path: The run directory, or None if the step has none.

    Raises:
        KeyboardInterrupt: A signal arrived, and the cleanup has finished.
    """
    parent_pid = os.getppid()
    # The abort needs its own thread, because the interrupted main thread may hold any lock.
    abort_timer = threading.Timer(_GRACE_SECONDS, abort_all_connections)
    abort_timer.daemon = True
    previous_handlers = _install_handlers(abort_timer.start)
    try:
        yield
    except KeyboardInterrupt:
        abort_timer.cancel()
        if abort_timer.is_alive():
            # An abort in progress must not close the connections of the cleanup.
            abort_timer.join()
        if run_path:
            clean_up_interrupted_run(run_path, "the run was interrupted")
        raise
    finally:
        if run_path and os.getppid() != parent_pid:
            clean_up_interrupted_run(run_path, "the process that started the run has exited")
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)


def _install_handlers(on_signal: Callable[[], None]) -> dict[int, Any]:
    """Turn the first signal into `KeyboardInterrupt`, and return the previous handlers."""
    if threading.current_thread() is not threading.main_thread():
        return {}

    def interrupt(_number: int, _frame: FrameType | None) -> None:
        # A second signal would interrupt the cleanup.
        for number in _SIGNALS:
            signal.signal(number, signal.SIG_IGN)
        on_signal()
        raise KeyboardInterrupt

    return {number: signal.signal(number, interrupt) for number in _SIGNALS}
