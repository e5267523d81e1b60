"""What can go wrong, as one tree of exceptions; only `__main__` turns them into text and an exit code."""

from __future__ import annotations

from enum import Enum, auto


class LocalClusterError(Exception):
    """Base of everything this package raises on purpose. Its text is meant for people."""


class FolderError(LocalClusterError):
    """The folder cannot hold a cluster."""


class DownloadFailure(Enum):
    """The reason why a binary could not be installed."""

    NETWORK = auto()
    UNAVAILABLE = auto()
    CORRUPT = auto()
    STORAGE = auto()


class DownloadError(LocalClusterError):
    """A binary could not be installed."""

    def __init__(self, reason: DownloadFailure, message: str) -> None:
        super().__init__(message)
        self.reason = reason


class StartError(LocalClusterError):
    """A component did not come up. The text ends with the last lines of its log."""


class PortTakenError(StartError):
    """A component did not come up because another program listens on its port."""


class StopError(LocalClusterError):
    """A process is still there after SIGKILL."""


class RequestError(LocalClusterError):
    """A request to the API server failed. `status` is the HTTP status, or None if there was no response."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status
