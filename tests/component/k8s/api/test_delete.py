"""Delete an object with UID and resourceVersion preconditions."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.delete import delete_as_seen
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from tests.support.loopback import Exchange, Loopback


class OneObject(Loopback):
    """Serve one object.

    Attributes:
        changes: How many reads are followed by a concurrent change.
        held: If true, a finalizer keeps the object after deletion.
    """

    def __init__(self) -> None:
        self.version, self.exists, self.changes, self.held = 1, True, 0, False
        self.asked: list[str] = []
        super().__init__(self._answer)

    @property
    def live(self) -> dict[str, Any]:
        return {"metadata": {"name": "a", "uid": "u", "resourceVersion": str(self.version)}}

    def _answer(self, request: Exchange) -> None:
        self.asked.append(request.command)
        status, body = self._of(request.command, request.content())
        request.reply(status, json.dumps(body).encode(), "application/json")

    def _of(self, method: str, content: bytes) -> tuple[int, dict[str, Any]]:
        if not self.exists:
            return 404, {"kind": "Status", "code": 404, "reason": "NotFound", "details": {"name": "a"}}
        if method == "GET":
            live = self.live
            self.version += self.changes > 0
            self.changes -= 1
            return 200, live
        if json.loads(content)["preconditions"] != {"uid": "u", "resourceVersion": str(self.version)}:
            return 409, {"kind": "Status", "code": 409, "reason": "Conflict", "details": {"name": "a"}}
        self.exists = self.held
        return 200, self.live if self.held else {"kind": "Status", "status": "Success"}


@pytest.fixture
def server() -> Iterator[OneObject]:
    with OneObject() as server:
        yield server


def test_delete_rechecks_object_after_concurrent_change(server: OneObject) -> None:
    server.changes = 2
    seen: list[str] = []

    def wanted(live: dict[str, Any]) -> bool:
        seen.append(live["metadata"]["resourceVersion"])
        return True

    left = delete_as_seen(Client(Credential(server.url)), "/a", wanted)
    assert (left, seen) == ({"kind": "Status", "status": "Success"}, ["1", "2", "3"])
    assert server.asked == ["GET", "DELETE"] * 3


def test_delete_gives_up_on_constantly_changing_object(server: OneObject) -> None:
    server.changes = 1000
    with pytest.raises(ApiError) as caught:
        delete_as_seen(Client(Credential(server.url)), "/a", lambda _live: True)
    assert caught.value.precondition_failed
    assert server.asked.count("DELETE") == 5


def test_delete_stops_when_changed_object_no_longer_qualifies(server: OneObject) -> None:
    server.changes = 1
    left = delete_as_seen(Client(Credential(server.url)), "/a", lambda live: live["metadata"]["resourceVersion"] == "1")
    assert left == server.live
    assert server.asked == ["GET", "DELETE", "GET"]


def test_delete_returns_terminating_object_or_none_if_missing(server: OneObject) -> None:
    server.held = True
    client = Client(Credential(server.url))
    assert delete_as_seen(client, "/a", lambda _live: True) == server.live
    server.exists = False
    assert delete_as_seen(client, "/a", lambda _live: True) is None

    server.exists = True

    def goes_meanwhile(_live: dict[str, Any]) -> bool:
        server.exists = False
        return True

    assert delete_as_seen(client, "/a", goes_meanwhile) is None
