"""Delete objects with preconditions, and wait for deletions to finish."""

from __future__ import annotations

import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Self

from ...common.names import OWNER_LABEL
from ...common.progress import ProgressThrottle
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts, poll_until
from ..manifest.objects import Manifest, ObjectKey, get_resource_version
from ..manifest.status import format_deletion_blockers_suffix
from .client import Client, build_delete_options, retry_on_conflict
from .errors import ApiError

_MIN_POLL_INTERVAL = 0.05
_MAX_POLL_INTERVAL = 1.0
# The API server replays past events immediately, so a short watch is enough.
_REPLAY_SECONDS = 1


def delete_if(
    client: Client, path: str, should_delete: Callable[[Manifest], bool], propagation_policy: str = "Background"
) -> Manifest | None:
    """Read an object and delete it if `should_delete` accepts it. Start over if the object changes in between.

    Returns:
        `None` if the object does not exist, the live object if `should_delete` rejects it, and otherwise the
        response. The response is the object if finalizers delay the deletion. Otherwise, it can be a `Status`.

    Raises:
        ApiError: The API server rejected the deletion. `is_precondition_failed` is true if the object keeps changing.
    """

    def read_and_delete() -> Manifest | None:
        live = client.get_or_none(path)
        if live is None or not should_delete(live):
            return live
        options = build_delete_options(live["metadata"]["uid"], get_resource_version(live), propagation_policy)
        try:
            response: Manifest = client.delete(path, options).body
        except ApiError as error:
            if error.is_not_found:
                return None
            raise
        return response

    return retry_on_conflict(read_and_delete)


@dataclass(slots=True)
class _PendingDeletion:
    path: str
    uid: str
    finalizers: list[str]

    def poll(self, client: Client) -> Manifest | None:
        """Return the live object and update `finalizers`. Return `None` if the object was deleted or recreated."""
        live = client.get_or_none(self.path)
        if live is None or live["metadata"]["uid"] != self.uid:
            return None
        self.finalizers = list(live["metadata"].get("finalizers") or [])
        return live


def wait_for_deletion(
    client: Client,
    path: str,
    uid: str,
    timeout: float,
    on_progress: Callable[[str], None],
    stop: threading.Event | None = None,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> Manifest | None:
    """Wait until the object with this UID no longer exists.

    Returns:
        `None` if the object is deleted, or its last state if `timeout` expires or `stop` is set.
    """
    deletion, throttle = _PendingDeletion(path, uid, []), ProgressThrottle(timeouts.progress)

    def report(live: Manifest | None, elapsed: float) -> None:
        if live is not None and throttle.try_acquire():
            on_progress(f"waiting for deletion, {elapsed:.0f}s{format_deletion_blockers_suffix(live)}")

    return poll_until(
        lambda: deletion.poll(client),
        lambda live: live is None,
        timeout=timeout,
        interval=_MIN_POLL_INTERVAL,
        max_interval=_MAX_POLL_INTERVAL,
        on_retry=report,
        sleep=(stop or threading.Event()).wait,
    )


class DeletionTracker:
    """A context manager that waits for many deletions in a background thread. Its methods are thread-safe."""

    def __init__(self, client: Client, poll_interval: float = DEFAULT_TIMEOUTS.deletion_poll) -> None:
        self.client = client
        self.poll_interval = poll_interval
        self._pending: dict[ObjectKey, _PendingDeletion] = {}
        self._stop = threading.Event()
        self._error: BaseException | None = None
        self._thread = threading.Thread(target=self._run, daemon=True, name="deletion-tracker")

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_exc_info: object) -> None:
        self._stop.set()
        self._thread.join()

    def track(self, key: ObjectKey, path: str, metadata: dict[str, Any]) -> None:
        """Start tracking an object, given its last known metadata."""
        self._pending[key] = _PendingDeletion(path, metadata["uid"], list(metadata.get("finalizers") or []))

    def is_deleted(self, key: ObjectKey) -> bool:
        """Return True if the object was deleted or recreated. If polling failed, raise that error instead."""
        if self._error is not None:
            raise self._error
        return self.was_seen_deleted(key)

    def was_seen_deleted(self, key: ObjectKey) -> bool:
        """Return the last known result of `is_deleted`, even if polling failed."""
        return key not in self._pending

    def get_finalizers(self, key: ObjectKey) -> list[str]:
        """Return the finalizers of an object that still exists."""
        deletion = self._pending.get(key)
        return deletion.finalizers if deletion else []

    def list_remaining(self) -> list[ObjectKey]:
        """Return the sorted keys of the objects that still exist."""
        return sorted(self._pending)

    def _run(self) -> None:
        try:
            while not self._stop.wait(self.poll_interval):
                for key, deletion in list(self._pending.items()):
                    if not self._stop.is_set() and deletion.poll(self.client) is None:
                        del self._pending[key]
        except BaseException as error:  # is_deleted raises it in the waiting thread.
            self._error = error


def find_deleted_object(
    client: Client, collection_path: str, name: str, resource_version: str, addon: str
) -> Manifest | None:
    """Return the final state of an add-on's deleted object by replaying watch events since `resource_version`.

    The result is `None` if the object was not deleted or the API server no longer has the events.
    """
    try:
        for event in client.watch(collection_path, resource_version, f"{OWNER_LABEL}={addon}", _REPLAY_SECONDS):
            manifest: Manifest = event["object"]
            if event.get("type") == "DELETED" and manifest["metadata"]["name"] == name:
                return manifest
    except ApiError as error:
        if error.status != 410:
            raise
    return None
