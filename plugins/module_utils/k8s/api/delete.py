"""Deletes just the object that was looked at: in the state that was seen, or not at all."""

from __future__ import annotations

import threading
from collections.abc import Callable
from dataclasses import dataclass, field
from types import TracebackType
from typing import Any

from ...common.names import OWNER_LABEL
from ...common.progress import Pace
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts, poll_until
from ..manifest.objects import Manifest, ObjectKey, resource_version_of
from ..manifest.status import what_holds
from .client import Client, delete_options
from .errors import ApiError

_ATTEMPTS = 5


def delete_as_seen(
    client: Client, path: str, wanted: Callable[[Manifest], bool], cascade: str = "Background"
) -> Manifest | None:
    """Look at an object and delete it; again when it changed in between, as a controller writes its status.

    :param wanted: whether the object, as it is now, is to be deleted. What it raises is raised.
    :returns: the object where it was not, else what the server says: the object, too, while something holds it, but
        nothing of one that is gone at once (observed). ``None`` when there is none.
    :raises ApiError: the server refuses; ``precondition_failed`` when the object changes all the time.
    """
    for attempt in range(1, _ATTEMPTS + 1):
        live = client.find(path)
        if live is None or not wanted(live):
            return live
        options = delete_options(live["metadata"]["uid"], resource_version_of(live), cascade)
        try:
            reply: Manifest = client.delete(path, options).body
        except ApiError as error:
            if error.not_found:
                return None
            if not error.precondition_failed or attempt == _ATTEMPTS:
                raise
        else:
            return reply
    raise AssertionError("the last attempt returns or raises")


# Waiting until a deleted object is gone.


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


# Follows objects that are being deleted until they are gone, in a thread, so that nobody who works has to wait.


@dataclass(slots=True)
class _Leaving:
    path: str
    uid: str
    finalizers: list[str]


@dataclass
class Departures:
    """A context manager; ``follow`` and ``gone`` may be called from any thread while it is open."""

    client: Client
    poll: float = DEFAULT_TIMEOUTS.deletion_poll
    _leaving: dict[ObjectKey, _Leaving] = field(default_factory=dict)
    _ended: threading.Event = field(default_factory=threading.Event)
    _failure: BaseException | None = None

    def __post_init__(self) -> None:
        self._thread = threading.Thread(target=self._look, daemon=True, name="departures")

    def __enter__(self) -> Departures:
        self._thread.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._ended.set()
        self._thread.join()

    def follow(self, key: ObjectKey, path: str, metadata: dict[str, Any]) -> None:
        """:param metadata: of the object as it was seen last."""
        self._leaving[key] = _Leaving(path, metadata["uid"], list(metadata.get("finalizers") or []))

    def gone(self, key: ObjectKey) -> bool:
        """Whether that very object is gone, as it was seen last; one that was made again since counts as gone.

        :raises ClusterError: the server can't be asked any more.
        """
        if self._failure is not None:
            raise self._failure
        return self.left(key)

    def left(self, key: ObjectKey) -> bool:
        """The same without the question whether that is up to date."""
        return key not in self._leaving

    def finalizers(self, key: ObjectKey) -> list[str]:
        """What holds an object that is not gone."""
        leaving = self._leaving.get(key)
        return leaving.finalizers if leaving else []

    def remaining(self) -> list[ObjectKey]:
        """What is not gone yet, sorted."""
        return sorted(self._leaving)

    def _look(self) -> None:
        try:
            while not self._ended.wait(self.poll):
                for key, leaving in list(self._leaving.items()):
                    if self._ended.is_set():
                        return
                    live = self.client.find(leaving.path)
                    if live is None or live["metadata"]["uid"] != leaving.uid:
                        del self._leaving[key]
                    else:
                        leaving.finalizers = list(live["metadata"].get("finalizers") or [])
        except BaseException as error:  # Whatever it is, it is raised where somebody waits.
            self._failure = error


# What an object was when it was deleted: a server tells it for a while, to whoever watches from before that on.


_SECONDS = 1
"""How long the server is listened to: what has happened it tells at once."""


def last_state(client: Client, path: str, name: str, since: str, addon: str) -> Manifest | None:
    """The state in which an object of an add-on was deleted; ``None`` when it was not, or the server forgot it.

    :param path: of its collection. :param since: the resourceVersion of an earlier state.
    :raises ClusterError: it can't be watched.
    """
    try:
        for event in client.watch(path, since, f"{OWNER_LABEL}={addon}", _SECONDS):
            manifest: Manifest = event["object"]
            if event.get("type") == "DELETED" and manifest["metadata"]["name"] == name:
                return manifest
    except ApiError as error:
        if error.status != 410:
            raise
    return None
