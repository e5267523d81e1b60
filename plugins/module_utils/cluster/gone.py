"""Waiting until a deleted object is gone."""

from __future__ import annotations

import threading
from collections.abc import Callable

from ..model.finalizers import what_holds
from ..model.objects import Manifest
from ..model.timeouts import DEFAULT_TIMEOUTS, Timeouts, poll_until
from .client import Client
from .readiness_progress import Pace

_FIRST_PAUSE = 0.05
_LONGEST_PAUSE = 1.0


def wait_until_gone(
    client: Client,
    path: str,
    uid: str,
    timeout: float,
    progress: Callable[[str], None],
    stop: threading.Event | None = None,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> Manifest | None:
    """Look until the object of that uid does not exist any more; another one of its name does not count.

    :param progress: gets a line every ``timeouts.progress`` seconds.
    :returns: ``None`` when it is gone; what it was last when ``timeout`` seconds are over, or ``stop`` is set.
    :raises ClusterError: as ``Client.request``.
    """
    pace = Pace(timeouts.progress)

    def remaining() -> Manifest | None:
        live = client.find(path)
        return live if live is not None and live["metadata"]["uid"] == uid else None

    def report(live: Manifest | None, elapsed: float) -> None:
        if live is not None and pace.is_due():
            progress(f"waiting until it is gone, {elapsed:.0f} s: {what_holds(live) or 'nothing holds it'}")

    return poll_until(
        remaining,
        lambda live: live is None,
        timeout=timeout,
        interval=_FIRST_PAUSE,
        max_interval=_LONGEST_PAUSE,
        on_retry=report,
        sleep=(stop or threading.Event()).wait,
    )
