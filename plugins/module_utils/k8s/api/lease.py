"""A Lease-based lock that prevents two runs from syncing the same add-on concurrently.

As in client-go, a holder counts as alive while its Lease keeps changing, measured on the local monotonic clock. The
timestamps in a Lease are never compared, because clocks differ and the API server does not set or validate them.
"""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Callable
from typing import Any, Self
from urllib.parse import quote

from ...common.codec import now_micro_timestamp
from ...common.errors import AddonError, LockError
from ...common.names import PROCESS_ANNOTATION
from ..manifest.objects import Manifest
from .client import Client
from .delete import delete_if
from .errors import ApiError

_MAX_CHECK_INTERVAL = 1.0
_SAFETY_MARGIN = 1 / 6
"""The fraction of the lease duration that is reserved for in-flight work to finish before a takeover is possible."""


def _boot_time() -> float:
    """Return monotonic time. On Linux, it includes system suspend, during which another run may take the lock."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


class LeaseLock:
    """A lock that is backed by one Lease.

    `holder` identifies the run, and the same holder can reacquire the lock immediately. `process_identity` is stored in
    an annotation. Another run on the same machine passes that annotation to `is_process_dead`, and takes over the lock
    without waiting if the process has exited.

    Attributes:
        duration_seconds: The time that the Lease must stay unchanged before another run can take it over.
        renewed_at: The time at which the last successful write was sent, on the `now` clock.
    """

    def __init__(
        self,
        client: Client,
        namespace: str,
        name: str,
        holder: str,
        duration_seconds: int = 60,
        *,
        process_identity: str = "",
        is_process_dead: Callable[[str], bool] = lambda _process: False,
        now: Callable[[], float] = _boot_time,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self.name = name
        self.holder = holder
        self.duration_seconds = duration_seconds
        self.renewed_at = 0.0
        self.now = now
        self._process_identity = process_identity
        self._is_process_dead = is_process_dead
        self._client = client
        self._sleep = sleep
        self._collection_path = f"/apis/coordination.k8s.io/v1/namespaces/{quote(namespace)}/leases"
        self._path = f"{self._collection_path}/{quote(name)}"
        self._namespace = namespace
        self._lease: Manifest | None = None

    def acquire(self, timeout: float = 0.0, poll_interval: float = 1.0) -> None:
        """Acquire the lock, waiting up to `timeout` seconds.

        A Lease that is released or whose process has exited is acquired immediately. Any other Lease must stay
        unchanged for its full duration during this call, so a takeover needs a `timeout` at least that long.

        Raises:
            LockError: Another run holds the lock.
            ApiError: The Lease cannot be read or written, for example because its namespace does not exist.
        """
        start = self.now()
        observed_version, observed_at = "", start
        while True:
            lease = self._read()
            if lease is None:
                if self._create():
                    return
                continue
            version, spec = lease["metadata"]["resourceVersion"], lease["spec"]
            if version != observed_version:
                observed_version, observed_at = version, self.now()
            holder = _get_holder(lease)
            duration = spec.get("leaseDurationSeconds") or self.duration_seconds
            process = str((lease["metadata"].get("annotations") or {}).get(PROCESS_ANNOTATION) or "")
            expired = self.now() - observed_at >= duration or self._is_process_dead(process)
            if not holder or holder == self.holder or expired:
                if self._update(lease, takeover=holder != self.holder):
                    return
                continue
            if self.now() - start >= timeout:
                since = f" since {spec['acquireTime'][:19]}Z" if spec.get("acquireTime") else ""
                raise LockError(
                    f"the lock is held by {holder}{since}",
                    subject=f"Lease {self._namespace}/{self.name}",
                    hint=f"wait for that run to finish. If it was killed, the lock expires after {duration}s",
                )
            self._sleep(poll_interval)

    def verify_held(self, timeout: float | None = None) -> None:
        """Read the Lease and raise `LockError` if this run no longer holds it. See `renew` for `timeout`."""
        lease = self._read(timeout)
        if not self._is_ours(lease):
            raise self._lost_error(lease)
        self._lease = lease

    def renew(self, timeout: float | None = None) -> None:
        """Renew the Lease, or raise `LockError` if the lock is lost. With a `timeout`, requests are not retried."""
        if self._lease is None:
            self.verify_held(timeout)
        if self._lease is not None and not self._update(self._lease, takeover=False, timeout=timeout):
            # The conflict may come from another process of this run or from a retried request.
            self.verify_held(timeout)
            if not self._update(self._lease, takeover=False, timeout=timeout):
                raise self._lost_error(self._read())

    def release(self) -> None:
        """Delete the Lease if this run still holds it."""
        self._lease = None
        delete_if(self._client, self._path, self._is_ours)

    def _is_ours(self, lease: Manifest | None) -> bool:
        return _get_holder(lease) == self.holder

    def _request(self, method: str, timeout: float | None, body: Manifest | None = None) -> Any:
        return self._client.request(method, self._path, body=body, timeout=timeout, retry=timeout is None).body

    def _read(self, timeout: float | None = None) -> Manifest | None:
        try:
            lease: Manifest = self._request("GET", timeout)
        except ApiError as error:
            if error.is_not_found:
                return None
            raise
        lease.setdefault("spec", {})
        return lease

    def _create(self) -> bool:
        """Create the Lease. Return false if another run created it first."""
        now = now_micro_timestamp()
        lease: Manifest = {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": self._annotate({"name": self.name, "namespace": self._namespace}),
            "spec": {
                "holderIdentity": self.holder,
                "leaseDurationSeconds": self.duration_seconds,
                "acquireTime": now,
                "renewTime": now,
                "leaseTransitions": 0,
            },
        }
        sent_at = self.now()
        try:
            self._lease = self._client.create(self._collection_path, lease, self._is_ours)
        except ApiError as error:
            if error.is_already_exists:
                return False
            raise
        self.renewed_at = sent_at
        return True

    def _update(self, lease: Manifest | None, *, takeover: bool, timeout: float | None = None) -> bool:
        """Write the Lease with this run as its holder. Return false if the Lease changed since it was read."""
        if lease is None:
            return False
        now = now_micro_timestamp()
        spec = {
            **lease["spec"],
            "holderIdentity": self.holder,
            "leaseDurationSeconds": self.duration_seconds,
            "renewTime": now,
        }
        if takeover:
            spec["acquireTime"] = now
            spec["leaseTransitions"] = (spec.get("leaseTransitions") or 0) + 1
        # The metadata includes the resourceVersion, so the update fails if another run wrote first.
        desired = {**lease, "metadata": self._annotate(lease["metadata"]), "spec": spec}
        sent_at = self.now()
        try:
            self._lease = self._request("PUT", timeout, desired)
        except ApiError as error:
            if error.status not in (404, 409):
                raise
            live = self._read(timeout)
            if live is None or not self._is_ours(live) or live["spec"].get("renewTime") != now:
                return False
            # An earlier attempt succeeded, but its response was lost.
            self._lease = live
        self.renewed_at = sent_at
        return True

    def _annotate(self, metadata: dict[str, Any]) -> dict[str, Any]:
        annotations = dict(metadata.get("annotations") or {})
        annotations.pop(PROCESS_ANNOTATION, None)
        if self._process_identity:
            annotations[PROCESS_ANNOTATION] = self._process_identity
        return {**metadata, "annotations": annotations}

    def _lost_error(self, lease: Manifest | None) -> LockError:
        holder = _get_holder(lease)
        reason = f"it is now held by {holder}" if holder else "the Lease was released or deleted"
        return LockError(
            f"the lock was lost: {reason}",
            subject=f"Lease {self._namespace}/{self.name}",
            hint="wait for any other run to finish, then run the playbook again",
        )


class LeaseRenewer:
    """A context manager that renews a lock in the background, by default after each third of its duration.

    Renewal stops if the parent process exits, because an Ansible worker can outlive a killed `ansible-playbook`. If
    renewal keeps failing, the lock is reported as lost before the Lease expires.

    Attributes:
        lost: Set when the lock is lost. Long-running steps check this event before starting new work.
    """

    def __init__(self, lock: LeaseLock, *, interval: float | None = None) -> None:
        self.lost = threading.Event()
        self._lock = lock
        self._interval = interval if interval is not None else lock.duration_seconds / 3
        self._parent_pid = os.getppid()
        self._stop = threading.Event()
        self._error: AddonError | None = None
        self._thread = threading.Thread(target=self._run, name=f"renew {lock.name}", daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_exc_info: object) -> None:
        self._stop.set()
        self._thread.join()

    def raise_if_lost(self) -> None:
        """Raise the error that ended renewal, or `LockError` if the caller set `lost` to stop the run."""
        if self._error is not None:
            raise self._error
        if self.lost.is_set():
            raise LockError("the run was stopped and makes no further changes", hint="run the playbook again")

    def _run(self) -> None:
        lock = self._lock
        check_interval = min(_MAX_CHECK_INTERVAL, self._interval / 4)
        renew_deadline = lock.duration_seconds * (1 - _SAFETY_MARGIN)
        while self._error is None and not self._stop.wait(check_interval):
            if os.getppid() != self._parent_pid:
                self._error = LockError("the process that started this run has exited", hint="run the playbook again")
            elif lock.now() - lock.renewed_at >= self._interval:
                remaining = lock.renewed_at + renew_deadline - lock.now()
                try:
                    lock.renew(timeout=max(remaining / 2, check_interval))
                except LockError as error:
                    self._error = error
                except AddonError as error:
                    # Tolerate an API server restart until the deadline.
                    if lock.now() - lock.renewed_at >= renew_deadline:
                        self._error = error
        if self._error is not None:
            self.lost.set()


def _get_holder(lease: Manifest | None) -> str | None:
    return (lease.get("spec") or {}).get("holderIdentity") if lease else None
