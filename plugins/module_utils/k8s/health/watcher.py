"""Track objects until they are ready, with one LIST and one WATCH per kind, version and namespace.

When a watch ends, the objects are listed again and a new watch starts. Objects that cannot be watched are polled with
backoff. Polling is used if an object loses its label, the watch is rejected, or `MAX_WATCHES` is reached.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import NamedTuple, Self

from ...common.errors import ClusterError, UnreachableError
from ...common.names import OWNER_LABEL
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..api.client import MAX_WATCHES, Client, Watch
from ..api.delete import find_deleted_object
from ..api.discovery import ApiResource, Discovery, build_api_path
from ..api.errors import ApiError
from ..manifest.objects import GroupKind, Manifest, ObjectKey, get_object_key, get_resource_version, join_api_version
from ..manifest.status import JOB, is_job_complete, is_job_finished
from .kstatus import Readiness, is_always_ready
from .live_checks import ReadinessChecker

_MAX_POLLERS = 4
"""The maximum number of polling threads. Each watch has its own additional thread."""

_WATCH_SECONDS = 30
"""The duration of each watch, which limits how long a dead connection can go unnoticed."""

_SHUTDOWN_TIMEOUT = 2.0
"""Seconds to wait for threads on exit. A thread that is blocked in a request ends when the request does."""

_REPEAT_FRACTION = 1 / 4
"""The fraction of the elapsed time before an unchanged progress line repeats. Five minutes produce about 15 lines."""

_MAX_POLL_INTERVAL = 2.0
_STOP_CHECK_INTERVAL = 0.2
_MAX_OBJECTS_PER_LINE = 3
_NOT_CHECKED = Readiness("waiting", "not checked yet")


class _Collection(NamedTuple):
    """The scope of one LIST or WATCH request."""

    group: str
    kind: str
    version: str
    namespace: str


@dataclass(slots=True)
class _TrackedObject:
    """The state of an object since the last `track` call for it. Times are on the monotonic clock.

    Attributes:
        readiness: The effective readiness, which is `last_result` with its grace period applied.
        resource_version: The newest resourceVersion seen.
        needs_poll: True if a watch event arrived after the last poll began, so the object must be polled again.
    """

    collection: _Collection
    readiness: Readiness = _NOT_CHECKED
    polled: bool = False
    next_poll: float = 0.0
    poll_interval: float = DEFAULT_TIMEOUTS.poll
    resource_version: int = 0
    first_result: Readiness | None = None
    last_result: Readiness = _NOT_CHECKED
    last_result_since: float = 0.0
    recheck_after: float = math.inf
    needs_poll: bool = False

    @property
    def is_ready(self) -> bool:
        return self.readiness.state == "ready"

    def update(self, readiness: Readiness, manifest: Manifest | None) -> bool:
        """Store a result and return true, unless `manifest` is older than a state that was already seen."""
        if manifest is not None:
            version = _parse_resource_version(get_resource_version(manifest))
            if version < self.resource_version:
                return False
            self.resource_version = version
        now = time.monotonic()
        self.first_result = self.first_result or readiness
        # A failure that predates tracking gets its grace period to recover. A new failure is final.
        if readiness.state == "failed" and readiness.grace_period < math.inf and readiness == self.first_result:
            readiness = replace(readiness, state="waiting")
        if readiness != self.last_result:
            self.last_result, self.last_result_since = readiness, now
        remaining = self.last_result_since + readiness.grace_period - now
        self.readiness = readiness if remaining > 0 else Readiness("failed", readiness.message)
        self.recheck_after = min(readiness.recheck_after, remaining) if remaining > 0 else math.inf
        return True


_TrackedObjects = dict[ObjectKey, _TrackedObject]


@dataclass(slots=True)
class _PollResult:
    """The result of polling one collection.

    Attributes:
        list_version: The resourceVersion of the LIST, if there was one.
        deleted_jobs: The final states of Jobs that finished and were then deleted.
    """

    path: str = ""
    list_version: str = ""
    live: dict[ObjectKey, Manifest | None] = field(default_factory=dict)
    deleted_jobs: dict[ObjectKey, Manifest] = field(default_factory=dict)
    error: Readiness | None = None
    retry_after: float = 0.0


class ReadinessWatcher:
    """A context manager that tracks the readiness of an add-on's objects in background threads.

    Args:
        client: The client that reads the objects.
        get_discovery: Returns current discovery data. Called on every poll, so that new kinds are found.
        addon: The value of the owner label on the objects.
        check_readiness: Computes the readiness of a live object and may send requests. Defaults to the built-in rules.
        skip_check: Returns true for kinds that count as ready without being read.
        stop: Stops the watcher when set.
        timeouts: The polling and progress intervals.
    """

    def __init__(
        self,
        client: Client,
        get_discovery: Callable[[], Discovery],
        *,
        addon: str,
        check_readiness: Callable[[Manifest], Readiness] | None = None,
        skip_check: Callable[[GroupKind], bool] = is_always_ready,
        stop: threading.Event | None = None,
        timeouts: Timeouts = DEFAULT_TIMEOUTS,
    ) -> None:
        self._timeouts = timeouts
        self._client = client
        self._get_discovery = get_discovery
        self._addon = addon
        self._selector = f"{OWNER_LABEL}={addon}"
        self._check_readiness = check_readiness or ReadinessChecker(client, timeouts=timeouts)
        self._skip_check = skip_check
        self._stop = stop or threading.Event()
        # This condition guards the attributes below and is notified when they change.
        self._changed = threading.Condition()
        self._tracked: _TrackedObjects = {}
        self._completed_jobs: set[ObjectKey] = set()
        self._polling: set[_Collection] = set()
        self._watches: dict[_Collection, Watch | None] = {}
        self._unwatchable: set[_Collection] = set()
        self._threads: list[threading.Thread] = []
        self._poller_count = 0
        self._closed = False
        self._error: Exception | None = None

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_exc_info: object) -> None:
        with self._changed:
            self._closed = True
            self._changed.notify_all()
            threads = self._threads.copy()
        self._stop_watches()
        deadline = time.monotonic() + _SHUTDOWN_TIMEOUT
        for thread in threads:
            thread.join(max(deadline - time.monotonic(), 0.0))

    def track(self, key: ObjectKey, version: str, resource_version: str = "") -> None:
        """Start tracking an object and discard its previous state.

        `version` and `resource_version` are the API version and resourceVersion of the applied object. If a Job is
        deleted, its result is recovered from the watch events after `resource_version`.
        """
        tracked = _TrackedObject(
            _Collection(key.group, key.kind, version, key.namespace),
            poll_interval=self._timeouts.poll,
            resource_version=_parse_resource_version(resource_version),
        )
        if self._skip_check(key.group_kind):
            tracked.readiness, tracked.polled, tracked.next_poll = Readiness("ready"), True, math.inf
        with self._changed:
            self._tracked[key] = tracked
            self._completed_jobs.discard(key)
            collections = {item.collection for item in self._tracked.values() if not item.is_ready}
            if self._poller_count < min(_MAX_POLLERS, len(collections)):
                self._poller_count += 1
                self._start_thread(self._run_poller)
            self._changed.notify_all()

    def get_readiness(self, key: ObjectKey) -> Readiness:
        """Return the latest readiness of a tracked object. A permanent read error counts as `failed`."""
        with self._changed:
            self._raise_if_failed()
            tracked = self._tracked.get(key)
            return tracked.readiness if tracked else _NOT_CHECKED

    def get_completed_jobs(self) -> set[ObjectKey]:
        """Return the tracked Jobs that completed successfully."""
        with self._changed:
            return self._completed_jobs.copy()

    def wait(
        self, keys: Iterable[ObjectKey], timeout: float, on_progress: Callable[[str], None]
    ) -> dict[ObjectKey, Readiness]:
        """Wait until these tracked objects are ready, one fails or `timeout` expires. Return the readiness of each.

        Every object is checked at least once, even if `timeout` is 0.
        """
        keys = sorted(set(keys))
        reporter = WaitProgressReporter(on_progress, self._timeouts)
        with self._changed:
            while True:
                self._raise_if_failed()
                states = {key: self.get_readiness(key) for key in keys}
                unready = {readiness.state for readiness in states.values()} - {"ready"}
                all_polled = all(self._tracked[key].polled for key in keys if key in self._tracked)
                remaining = timeout - reporter.elapsed
                if self._is_stopped() or (all_polled and (not unready or "failed" in unready or remaining <= 0)):
                    return states
                reporter.report(states)
                self._changed.wait(min(_STOP_CHECK_INTERVAL, remaining) if remaining > 0 else _STOP_CHECK_INTERVAL)

    # Polling

    def _run_poller(self) -> None:
        while (batch := self._wait_for_next_poll()) is not None:
            collection, objects = batch
            result = self._poll(collection, objects)
            states = {key: self._evaluate(live or result.deleted_jobs.get(key)) for key, live in result.live.items()}
            self._store_result(collection, objects, result, states)
        self._stop_watches()

    def _wait_for_next_poll(self) -> tuple[_Collection, _TrackedObjects] | None:
        """Reserve the next collection to poll.

        Returns:
            The collection and its objects that need polling, or `None` if the watcher has stopped.
        """
        with self._changed:
            while not self._is_stopped():
                now = time.monotonic()
                idle = {key: item for key, item in self._tracked.items() if item.collection not in self._polling}
                first = min(idle.values(), key=lambda item: item.next_poll, default=None)
                if first is not None and first.next_poll <= now:
                    collection = first.collection
                    self._polling.add(collection)
                    objects = {
                        key: item
                        for key, item in idle.items()
                        if item.collection == collection and item.next_poll <= now
                    }
                    for tracked in objects.values():
                        tracked.needs_poll = False
                    return collection, objects
                self._changed.wait(min(_STOP_CHECK_INTERVAL, first.next_poll - now if first else math.inf))
        return None

    def _poll(self, collection: _Collection, objects: _TrackedObjects) -> _PollResult:
        result = _PollResult()
        try:
            resource = self._get_discovery().find(collection.group, collection.version, collection.kind)
            if resource is None:
                api_version = join_api_version(collection.group, collection.version)
                result.error = Readiness("waiting", f"the API server does not serve {collection.kind} in {api_version}")
            else:
                self._read(resource, collection, objects, result)
        except UnreachableError as error:
            result.error = Readiness("waiting", error.message)
        except ApiError as error:
            result.retry_after = error.retry_after or 0.0
            if error.is_retryable:
                result.error = Readiness("waiting", error.message)
            else:
                result.error = Readiness("failed", f"cannot read the object: {error.message}")
        return result

    def _read(
        self, resource: ApiResource, collection: _Collection, objects: _TrackedObjects, result: _PollResult
    ) -> None:
        with self._changed:
            watched = collection in self._watches
        path = build_api_path(resource, collection.namespace)
        if len(objects) > 1 or not watched:
            try:
                items, version = self._client.list_all(path, self._selector, retry=False)
            except ApiError as error:
                # A user without the list permission may still have the get permission.
                if not error.is_forbidden:
                    raise
            else:
                result.path, result.list_version = path, version
                for item in items:
                    item["apiVersion"], item["kind"] = resource.api_version, resource.kind
                    result.live[get_object_key(item)] = item
        for key, tracked in objects.items():
            # An object that is missing from the list may only have lost its label.
            if key not in result.live:
                result.live[key] = self._get(build_api_path(resource, key.namespace, key.name))
            if result.live[key] is None and key.group_kind == JOB and tracked.resource_version:
                job = find_deleted_object(self._client, path, key.name, str(tracked.resource_version), self._addon)
                if job and is_job_finished(job):
                    result.deleted_jobs[key] = job
        result.live = {key: result.live[key] for key in objects}

    def _get(self, path: str) -> Manifest | None:
        try:
            live: Manifest = self._client.get(path, retry=False).body
        except ApiError as error:
            if error.status == 404:
                return None
            raise
        return live

    def _evaluate(self, manifest: Manifest | None) -> Readiness:
        if manifest is None:
            return Readiness("waiting", "the object does not exist")
        if is_job_complete(manifest):
            with self._changed:
                self._completed_jobs.add(get_object_key(manifest))
        return self._check_readiness(manifest)

    def _store_result(
        self, collection: _Collection, objects: _TrackedObjects, result: _PollResult, states: dict[ObjectKey, Readiness]
    ) -> None:
        """Update the polled objects, start a watch if one is useful, and schedule the next poll."""
        with self._changed:
            self._polling.discard(collection)
            for key, tracked in objects.items():
                tracked.update(states.get(key) or result.error or _NOT_CHECKED, result.live.get(key))
                tracked.polled = True
            unready = (key for key, item in objects.items() if self._tracked.get(key) is item and not item.is_ready)
            labeled = {key for key in unready if self._has_owner_label(result.live.get(key))}
            if labeled and result.list_version and self._can_start_watch(collection):
                self._watches[collection] = None
                self._start_thread(self._run_watch, collection, result.path, result.list_version)
            now = time.monotonic()
            for key, tracked in objects.items():
                if tracked.is_ready:
                    tracked.next_poll = math.inf
                    continue
                watched = key in labeled and collection in self._watches and not tracked.needs_poll
                delay = _WATCH_SECONDS if watched else max(tracked.poll_interval, result.retry_after)
                tracked.next_poll = now + min(delay, tracked.recheck_after)
                tracked.poll_interval = min(tracked.poll_interval * 1.5, _MAX_POLL_INTERVAL)
            self._changed.notify_all()

    def _has_owner_label(self, manifest: Manifest | None) -> bool:
        labels = (manifest["metadata"].get("labels") if manifest else None) or {}
        return bool(labels.get(OWNER_LABEL) == self._addon)

    # Watching

    def _can_start_watch(self, collection: _Collection) -> bool:
        has_capacity = len(self._watches) < MAX_WATCHES and not self._is_stopped()
        return has_capacity and collection not in self._watches and collection not in self._unwatchable

    def _run_watch(self, collection: _Collection, path: str, resource_version: str) -> None:
        start = time.monotonic()
        try:
            watch = self._client.watch(path, resource_version, self._selector, _WATCH_SECONDS)
            with self._changed:
                self._watches[collection] = watch
                if self._is_stopped():
                    watch.stop()
            for event in watch:
                if event.get("type") == "ERROR" or not self._handle_event(collection, event):
                    break
        except ApiError as error:
            if not error.is_retryable and error.status != 410:
                with self._changed:
                    self._unwatchable.add(collection)
        except UnreachableError:
            pass  # The next poll reports the error.
        finally:
            with self._changed:
                del self._watches[collection]
                now = time.monotonic()
                ended_early = now - start <= _MAX_POLL_INTERVAL
                for tracked in self._tracked.values():
                    if tracked.collection == collection and not tracked.is_ready:
                        delay = tracked.poll_interval if ended_early else 0.0
                        tracked.next_poll = min(tracked.next_poll, now + delay)
                self._changed.notify_all()

    def _handle_event(self, collection: _Collection, event: Manifest) -> bool:
        """Process a watch event. Return True if the watch is still needed."""
        manifest: Manifest = event["object"]
        key = get_object_key(manifest)
        with self._changed:
            tracked = self._tracked.get(key)
            is_relevant = tracked is not None and tracked.collection == collection and not tracked.is_ready
            if tracked is None or not is_relevant:
                return self._has_unready(collection)
            if not tracked.polled or event.get("type") == "DELETED":
                # An event before the first poll may predate the apply. DELETED may only mean that the label is gone.
                tracked.next_poll, tracked.needs_poll = 0.0, True
                self._changed.notify_all()
                return True
        readiness = self._evaluate(manifest)
        with self._changed:
            if tracked.update(readiness, manifest):
                recheck_at = time.monotonic() + tracked.recheck_after
                tracked.next_poll = math.inf if tracked.is_ready else min(tracked.next_poll, recheck_at)
                self._changed.notify_all()
            return self._has_unready(collection)

    def _has_unready(self, collection: _Collection) -> bool:
        return any(item.collection == collection and not item.is_ready for item in self._tracked.values())

    def _stop_watches(self) -> None:
        with self._changed:
            watches = [watch for watch in self._watches.values() if watch]
        for watch in watches:
            watch.stop()

    # Threads

    def _is_stopped(self) -> bool:
        return self._closed or self._stop.is_set() or self._error is not None

    def _start_thread(self, target: Callable[..., None], *arguments: object) -> None:
        def run() -> None:
            try:
                target(*arguments)
            except Exception as error:
                with self._changed:
                    self._error = self._error or error
                    self._changed.notify_all()
                self._stop_watches()

        # Use a daemon thread so that a blocked request does not keep the process alive.
        thread = threading.Thread(target=run, name="readiness", daemon=True)
        self._threads = [other for other in self._threads if other.is_alive() or other.ident is None] + [thread]
        thread.start()

    def _raise_if_failed(self) -> None:
        if isinstance(self._error, ClusterError):
            raise self._error
        if self._error is not None:
            raise RuntimeError("the readiness watcher failed") from self._error


class WaitProgressReporter:
    """A rate-limited progress reporter for one wait, which starts when the reporter is created."""

    def __init__(self, on_progress: Callable[[str], None], timeouts: Timeouts = DEFAULT_TIMEOUTS) -> None:
        self._on_progress = on_progress
        self._timeouts = timeouts
        self._start = time.monotonic()
        self._last_details, self._reported_at = "", 0.0

    @property
    def elapsed(self) -> float:
        """Seconds since the wait began."""
        return time.monotonic() - self._start

    def report(self, states: Mapping[ObjectKey, Readiness], total: int = 0) -> None:
        """Report the objects that are still waiting, if enough time has passed. `total` defaults to `len(states)`."""
        elapsed = self.elapsed
        if elapsed - self._reported_at < self._timeouts.progress_change:
            return
        waiting = [f"{key} ({item.message})" for key, item in sorted(states.items()) if item.state == "waiting"]
        omitted = len(waiting) - _MAX_OBJECTS_PER_LINE
        details = ", ".join(waiting[:_MAX_OBJECTS_PER_LINE]) + (f", and {omitted} more" if omitted > 0 else "")
        repeat_interval = max(self._timeouts.progress, self._reported_at * _REPEAT_FRACTION)
        if waiting and (details != self._last_details or elapsed - self._reported_at >= repeat_interval):
            self._last_details, self._reported_at = details, elapsed
            count = f"{len(waiting)} of {total or len(states)}"
            self._on_progress(f"waiting for {count} objects, {elapsed:.0f}s: {details}")


def _parse_resource_version(resource_version: str) -> int:
    """Return a resourceVersion as a number, or 0 if it is not numeric, so that all such versions compare as equal.

    Since Kubernetes 1.35, the resourceVersions of one resource type are documented to increase numerically.
    """
    return int(resource_version) if resource_version.isdecimal() else 0
