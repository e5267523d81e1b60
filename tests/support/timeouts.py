"""Timeouts for in-process tests."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts

FAST_TIMEOUTS = Timeouts(
    retry_backoff=0.02,
    lock_poll=0.05,
    poll=0.05,
    repeated_deletion=1.0,
    deletion_poll=0.03,
    hook_watch=1.0,
    suspended_grace=0.5,
    rejected_pods_grace=8.0,
    rollout_grace=1.0,
    pod_check=0.3,
    event_check=0.1,
)
"""Short polling intervals, backoffs and grace periods.

Deadlines for operations that must succeed keep their defaults, because tests run on overloaded machines. So do the lock
duration and the progress intervals. A test that expects a deadline to expire, or an object to recover within a grace
period, overrides that field: `dataclasses.replace(FAST_TIMEOUTS, lock_wait=0.2)`.
"""
