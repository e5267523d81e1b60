"""Delete an object with UID and resourceVersion preconditions, and wait for the deletion."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import poll_until
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.delete import (
    DeletionTracker,
    delete_if,
    wait_for_deletion,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.loopback import Exchange, LoopbackServer


class ObjectServer(LoopbackServer):
    """Serve one object.

    Attributes:
        changes: How many reads are followed by a concurrent change.
        has_finalizer: If true, a finalizer keeps the object after deletion.
    """

    def __init__(self) -> None:
        self.version, self.exists, self.changes, self.has_finalizer = 1, True, 0, False
        self.methods: list[str] = []
        super().__init__(self._respond)

    @property
    def live(self) -> dict[str, Any]:
        return {"metadata": {"name": "a", "uid": "u", "resourceVersion": str(self.version)}}

    def _respond(self, request: Exchange) -> None:
        self.methods.append(request.command)
        status, body = self._handle(request.command, request.read_body())
        request.reply(status, json.dumps(body).encode(), "application/json")

    def _handle(self, method: str, content: bytes) -> tuple[int, dict[str, Any]]:
        if not self.exists:
            return 404, {"kind": "Status", "code": 404, "reason": "NotFound", "details": {"name": "a"}}
        if method == "GET":
            live = self.live
            self.version += self.changes > 0
            self.changes -= 1
            return 200, live
        if json.loads(content)["preconditions"] != {"uid": "u", "resourceVersion": str(self.version)}:
            return 409, {"kind": "Status", "code": 409, "reason": "Conflict", "details": {"name": "a"}}
        self.exists = self.has_finalizer
        return 200, self.live if self.has_finalizer else {"kind": "Status", "status": "Success"}


@pytest.fixture
def server() -> Iterator[ObjectServer]:
    with ObjectServer() as server:
        yield server


def test_delete_rechecks_object_after_concurrent_change(server: ObjectServer) -> None:
    server.changes = 2
    seen: list[str] = []

    def should_delete(live: dict[str, Any]) -> bool:
        seen.append(live["metadata"]["resourceVersion"])
        return True

    result = delete_if(Client(Credential(server.url)), "/a", should_delete)
    assert (result, seen) == ({"kind": "Status", "status": "Success"}, ["1", "2", "3"])
    assert server.methods == ["GET", "DELETE"] * 3


def test_delete_gives_up_on_constantly_changing_object(server: ObjectServer) -> None:
    server.changes = 1000
    with pytest.raises(ApiError) as caught:
        delete_if(Client(Credential(server.url)), "/a", lambda _live: True)
    assert caught.value.is_precondition_failed
    assert server.methods.count("DELETE") == 5


def test_delete_stops_when_changed_object_no_longer_qualifies(server: ObjectServer) -> None:
    server.changes = 1
    result = delete_if(Client(Credential(server.url)), "/a", lambda live: live["metadata"]["resourceVersion"] == "1")
    assert result == server.live
    assert server.methods == ["GET", "DELETE", "GET"]


def test_delete_returns_terminating_object_or_none_if_missing(server: ObjectServer) -> None:
    server.has_finalizer = True
    client = Client(Credential(server.url))
    assert delete_if(client, "/a", lambda _live: True) == server.live
    server.exists = False
    assert delete_if(client, "/a", lambda _live: True) is None

    server.exists = True

    def delete_concurrently(_live: dict[str, Any]) -> bool:
        server.exists = False
        return True

    assert delete_if(client, "/a", delete_concurrently) is None


@pytest.mark.parametrize(("exists", "uid", "deleted"), [(True, "u", False), (False, "u", True), (True, "old", True)])
def test_wait_and_tracker_treat_missing_or_recreated_object_as_deleted(
    server: ObjectServer, exists: bool, uid: str, deleted: bool
) -> None:
    server.exists = exists
    client, key = Client(Credential(server.url)), ObjectKey("", "ConfigMap", "default", "a")

    assert wait_for_deletion(client, "/a", uid, 0, lambda _line: None) == (None if deleted else server.live)

    with DeletionTracker(client, poll_interval=0.01) as tracker:
        tracker.track(key, "/a", {"uid": uid, "finalizers": ["example.com/removed"]})
        assert poll_until(lambda: tracker.get_finalizers(key), lambda names: not names, timeout=10, interval=0.01) == []
    assert tracker.is_deleted(key) is deleted
