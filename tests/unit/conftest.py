"""Fail any unit test that starts a process, uses a socket or sleeps."""

from __future__ import annotations

import os
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import poll_until

_FORBIDDEN: list[tuple[Any, str]] = [
    (subprocess.Popen, "__init__"),
    (os, "fork"),
    (os, "posix_spawn"),
    (os, "system"),
    (socket.socket, "bind"),
    (socket.socket, "connect"),
    (socket.socket, "connect_ex"),
    (time, "sleep"),
]
_active = threading.local()
"""Only the test's thread is checked, because fixtures of other tiers keep background threads in this process."""


def _guarded(name: str, function: Callable[..., Any]) -> Callable[..., Any]:
    def guard(*args: Any, **kwargs: Any) -> Any:
        if getattr(_active, "value", False):
            pytest.fail(f"Unit tests must not call {name}. Move this test to tests/component.")
        return function(*args, **kwargs)

    return guard


@pytest.fixture(scope="module", autouse=True)
def _no_processes_sockets_or_sleep() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        for owner, name in _FORBIDDEN:
            patch.setattr(owner, name, _guarded(f"{owner.__name__}.{name}", getattr(owner, name)))
        # This default argument was bound to the real time.sleep on import.
        patch.setitem(poll_until.__kwdefaults__ or {}, "sleep", time.sleep)
        patch.setattr(_active, "value", True, raising=False)
        yield
