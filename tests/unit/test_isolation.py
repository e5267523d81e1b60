"""Check that conftest.py keeps processes, sockets and sleeps out of unit tests."""

from __future__ import annotations

import socket
import subprocess
import time
from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import poll_until

CALLS: dict[str, Callable[[socket.socket], object]] = {
    "subprocess": lambda _: subprocess.run(["true"], check=True),
    "bind": lambda endpoint: endpoint.bind(("127.0.0.1", 0)),
    "connect": lambda endpoint: endpoint.connect(("127.0.0.1", 1)),
    "sleep": lambda _: time.sleep(0),
    "poll": lambda _: poll_until(bool, bool, timeout=30, interval=0),
}


@pytest.mark.parametrize("call", CALLS.values(), ids=CALLS)
def test_forbidden_call_fails_unit_test(call: Callable[[socket.socket], object]) -> None:
    with socket.socket() as endpoint, pytest.raises(pytest.fail.Exception, match="Move this test to tests/component"):
        call(endpoint)
