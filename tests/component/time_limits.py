"""A helper that triggers subprocess timeouts on a condition, so that tests do not wait for them."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Callable
from typing import Any

import pytest

_WAIT = subprocess.Popen.wait
_POLL_SECONDS = 0.01
_MAX_POLLS = 6000


def expire_when(monkeypatch: pytest.MonkeyPatch, condition: Callable[[], object]) -> None:
    """Make each wait that has a timeout expire as soon as the condition is true, regardless of elapsed time."""

    def wait(process: subprocess.Popen[Any], timeout: float | None = None) -> int:
        if timeout is None:
            return _WAIT(process)
        for _ in range(_MAX_POLLS):
            with contextlib.suppress(subprocess.TimeoutExpired):
                return _WAIT(process, _POLL_SECONDS)
            if condition():
                raise subprocess.TimeoutExpired(process.args, timeout)
        pytest.fail(f"{process.args!r} did not exit, and the condition did not become true")

    monkeypatch.setattr(subprocess.Popen, "wait", wait)
