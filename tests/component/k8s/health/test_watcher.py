"""Wait for readiness against a server that returns watch failures on demand."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import CredentialError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource, Discovery
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.kstatus import Readiness
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.watcher import ReadinessWatcher
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.loopback import Exchange, LoopbackServer

KEY = ObjectKey("x.io", "Thing", "space", "a")
DISCOVERY = Discovery("v1.37.2", [ApiResource("x.io", "v1", "Thing", "things", True, ("get", "list", "watch"), ())])
READY = Readiness("ready")


def thing(version: int, ready: str) -> dict[str, Any]:
    return {
        "apiVersion": "x.io/v1",
        "kind": "Thing",
        "metadata": {
            "name": "a",
            "namespace": "space",
            "resourceVersion": str(version),
            "labels": {"rendimiento.ai/addon": "n"},
        },
        "status": {"conditions": [{"type": "Ready", "status": ready}]},
    }


def event(kind: str, manifest: Any) -> bytes:
    return json.dumps({"type": kind, "object": manifest}).encode() + b"\n"


class Server:
    """Respond to each LIST with the next state, repeating the last one, and to each WATCH with a callback."""

    def __init__(self, lists: list[tuple[int, str]], watch: Callable[[Exchange], None]) -> None:
        self._lists, self._watch = lists, watch
        self.requests: list[str] = []

    def __call__(self, request: Exchange) -> None:
        if "watch=true" in request.path:
            self.requests.append("watch")
            self._watch(request)
            return
        self.requests.append("list")
        state = self._lists.pop(0) if len(self._lists) > 1 else self._lists[0]
        body = {"metadata": {"resourceVersion": "100"}, "items": [thing(*state)]}
        request.reply(200, json.dumps(body).encode(), "application/json")


def wait(
    server: Callable[[Exchange], None],
    timeout: float = 30.0,
    check: Callable[[dict[str, Any]], Readiness] | None = None,
) -> Readiness:
    with (
        LoopbackServer(server) as loopback,
        ReadinessWatcher(
            Client(Credential(loopback.url)),
            lambda: DISCOVERY,
            addon="n",
            check_readiness=check,
            timeouts=Timeouts(poll=0.02),
        ) as watch,
    ):
        watch.track(KEY, "v1")
        return watch.wait([KEY], timeout, lambda _line: None)[KEY]


def test_relists_after_resource_version_expires() -> None:
    expired = {"kind": "Status", "code": 410, "reason": "Expired", "message": "too old resource version"}
    server = Server(
        [(1, "False"), (1, "False"), (2, "True")],
        lambda request: request.reply(200, event("ERROR", expired), "application/json"),
    )
    assert wait(server) == READY
    assert server.requests == ["list", "watch", "list", "watch", "list"]


def test_relists_after_watch_ends_mid_event() -> None:
    server = Server(
        [(1, "False"), (2, "True")],
        lambda request: request.reply(200, event("MODIFIED", thing(2, "True"))[:-9], "application/json"),
    )
    assert wait(server) == READY
    assert server.requests == ["list", "watch", "list"]


def test_backs_off_when_every_watch_ends_immediately() -> None:
    server = Server([(1, "False")], lambda request: request.reply(200, b"", "application/json"))
    assert wait(server, 0.3).state == "waiting"
    assert len(server.requests) < 20


def test_ignores_watch_event_older_than_listed_state() -> None:
    """The event may have been sent before the object was applied."""

    def send_stale_event(request: Exchange) -> None:
        request.reply(200, event("MODIFIED", thing(4, "True")), "application/json")

    server = Server([(5, "False"), (6, "True")], send_stale_event)
    assert wait(server) == READY
    assert server.requests == ["list", "watch", "list"]


def idle_watch(request: Exchange) -> None:
    """Keep a watch open without events until the client closes it."""
    request.reply(200, b"", "application/json", {"Content-Length": "1000"})
    request.rfile.read(1)


def test_grace_period_expires_without_events() -> None:
    server = Server([(1, "False")], idle_watch)
    start = time.monotonic()
    assert wait(server, check=lambda _live: Readiness("waiting", "rejected", grace_period=0.1)) == Readiness(
        "failed", "rejected"
    )
    assert time.monotonic() - start >= 0.1


def test_grace_period_restarts_when_reason_changes() -> None:
    """Each reason lasts less than the grace period, but together they last longer."""
    results = iter(
        [*(Readiness("waiting", reason, recheck_after=0.03, grace_period=0.1) for reason in "abcdef"), READY]
    )
    assert wait(Server([(1, "False")], idle_watch), check=lambda _live: next(results)) == READY


def test_earlier_failure_may_recover_but_new_failure_is_final() -> None:
    failure = Readiness("failed", "deadline exceeded", recheck_after=0.02, grace_period=60.0)
    results = iter([failure, failure, READY])
    assert wait(Server([(1, "False")], idle_watch), check=lambda _live: next(results)) == READY
    results = iter([Readiness("waiting", "soon", recheck_after=0.02), failure])
    assert wait(Server([(1, "False")], idle_watch), check=lambda _live: next(results)) == failure


def test_object_is_reevaluated_at_requested_interval() -> None:
    results = iter(
        [Readiness("waiting", "soon", recheck_after=0.02), Readiness("waiting", "soon", recheck_after=0.02), READY]
    )
    assert wait(Server([(1, "False")], idle_watch), check=lambda _live: next(results)) == READY


def test_rejected_watch_falls_back_to_polling() -> None:
    server = Server([(1, "False")] * 3 + [(2, "True")], lambda request: request.reply(405, b"", "text/plain"))
    assert wait(server) == READY
    assert server.requests == ["list", "watch", "list", "list", "list"]


def test_readiness_watch_honors_retry_after() -> None:
    requests: list[float] = []

    def busy(request: Exchange) -> None:
        requests.append(time.monotonic())
        if len(requests) == 1:
            request.reply(429, b"{}", "application/json", {"Retry-After": "1"})
        else:
            Server([(2, "True")], lambda _request: None)(request)

    assert wait(busy) == READY
    assert requests[1] - requests[0] > 0.9


def test_rejected_credentials_end_readiness_wait() -> None:
    with pytest.raises(CredentialError, match="does not accept the credentials"):
        wait(lambda request: request.reply(401, b"{}", "application/json"))
