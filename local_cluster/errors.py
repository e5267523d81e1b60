"""Exceptions raised by the local cluster."""

from __future__ import annotations

from enum import Enum, auto


class LocalClusterError(Exception):
    """Base class for the errors of this package. The message is shown to the user."""


class DirectoryError(LocalClusterError):
    """The directory cannot be used for a cluster."""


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
    """A component failed to start. The message includes the end of its log."""


class PortInUseError(StartError):
    """A component failed to start because its port is in use."""


class StopError(LocalClusterError):
    """A process is still running after SIGKILL."""


class RequestError(LocalClusterError):
    """A request to the API server failed. `status` is the HTTP status, or None if there was no response."""

    def __init__(self, message: str, status: int | None = None) -> None:
        super().__init__(message)
        self.status = status
