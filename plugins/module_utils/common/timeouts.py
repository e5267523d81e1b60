"""The timeouts, grace periods and polling intervals of a run, and the shared polling loop."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import TypeVar

T = TypeVar("T")

_BACKOFF_FACTOR = 1.5


@dataclass(frozen=True, slots=True)
class Timeouts:
    """Timeouts and intervals in seconds. They are not module options: only tests override the defaults."""

    read: float = 65.0
    """Timeout for a response. The API server times out after 60 seconds and reports the cause."""
    retry_window: float = 30.0
    """Time during which a request may be retried, measured from the first attempt."""
    retry_backoff: float = 0.2
    """Delay before the first retry of a request. It doubles up to four times."""
    interrupted_request: float = 5.0
    """Replaces `read` and `retry_window` while an interrupted run cleans up."""

    lock_duration: float = 60.0
    """Duration of an add-on's Lease, rounded up to whole seconds."""
    lock_wait: float = 75.0
    """Timeout for acquiring a lock. It exceeds `lock_duration` so that the lock of a killed run can expire."""
    lock_poll: float = 1.0
    """Interval between attempts to acquire a lock."""

    poll: float = 0.2
    """General polling interval: served kinds, the default ServiceAccount, readiness and waiting graph nodes."""
    crd_served: float = 60.0
    """Timeout for an add-on's CRD or APIService to be served after it is applied."""
    prerequisite: float = 30.0
    """Timeout for the Addon CRD in bootstrap, and for the kind or default ServiceAccount that a hook needs."""

    deletion: float = 60.0
    """Timeout for a deleted object to disappear during pruning or bootstrap removal."""
    repeated_deletion: float = 5.0
    """Replaces `deletion` for an object that an earlier run already waited for."""
    recreate_deletion: float = 10.0
    """Minimum timeout for the old object to disappear before it is recreated."""
    deletion_poll: float = 0.3
    """Interval between checks of pruned objects that still exist."""

    hook_watch: float = 2.0
    """Duration of each watch on a hook, after which its pods are checked. The watch lasts whole seconds."""
    suspended_grace: float = 3.0
    """Time a hook Job may stay suspended. Queues such as Kueue suspend every Job briefly."""
    rejected_pods_grace: float = 30.0
    """Time after which a hook Job or a ReplicaSet fails if the API server keeps rejecting its pods."""
    rollout_grace: float = 60.0
    """Recovery time for a Deployment that had already exceeded its progress deadline."""
    pod_check: float = 10.0
    """Delay before and between checks of the pods of a workload that is not ready."""
    event_check: float = 2.0
    """Interval between checks of the events of a pending PVC."""

    progress: float = 5.0
    """Interval between progress lines that report no change."""
    progress_change: float = 2.0
    """Delay before the first readiness progress line, and between lines that report a change."""


DEFAULT_TIMEOUTS = Timeouts()


def poll_until(
    read: Callable[[], T],
    done: Callable[[T], bool],
    *,
    timeout: float,
    interval: float,
    max_interval: float = 0.0,
    on_retry: Callable[[T, float], None] | None = None,
    sleep: Callable[[float], bool | None] = time.sleep,
    now: Callable[[], float] = time.monotonic,
) -> T:
    """Call `read` at least once, until `done` accepts its result or `timeout` expires. Return the last result.

    The interval grows up to `max_interval`, if `max_interval` is greater than `interval`. Before each retry, `on_retry`
    receives the last result and the elapsed seconds. `sleep` can stop the polling by returning true, as
    `threading.Event.wait` does.
    """
    start = now()
    while True:
        value = read()
        elapsed = now() - start
        if done(value) or elapsed >= timeout or sleep(interval):
            return value
        if on_retry:
            on_retry(value, elapsed)
        interval = max(interval, min(interval * _BACKOFF_FACTOR, max_interval))
