"""Save the status of a deleted Addon resource in a tombstone, and restore it."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import DocumentError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.state_secrets import (
    delete_tombstone,
    read_tombstone,
    write_tombstone,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.support.fake_run import make_inventory
from tests.support.loopback import Exchange, LoopbackServer

NEW = AddonResource("web", status=AddonStatus(phase="Error", observed_generation=1))


@pytest.fixture
def client() -> Iterator[Client]:
    objects: dict[str, bytes] = {}

    def handle(exchange: Exchange) -> None:
        path, body = exchange.path.partition("?")[0], exchange.read_body()
        if exchange.command == "PATCH":
            objects[path] = body
        stored = objects.pop(path, None) if exchange.command == "DELETE" else objects.get(path)
        exchange.reply(200 if stored else 404, stored or json.dumps({"kind": "Status"}).encode(), "application/json")

    with LoopbackServer(handle) as server:
        yield Client(Credential(server.url))


def test_tombstone_restores_applied_state_but_not_phase_or_sync_request(client: Client) -> None:
    saved = AddonStatus(objects=make_inventory(a="applied"), applied_hash="d", mutators_hash="m", delete_hooks=False)
    write_tombstone(
        client, "state", AddonResource("web", status=replace(saved, phase="Synced", applied_sync_request=3))
    )
    assert read_tombstone(client, "state", NEW) == replace(saved, phase="Error", observed_generation=1)
    delete_tombstone(client, "state", "web")
    delete_tombstone(client, "state", "web")
    assert read_tombstone(client, "state", NEW) is None


def test_corrupt_tombstone_is_an_error(client: Client) -> None:
    client.apply("/api/v1/namespaces/state/secrets/addon-web-tombstone", {"data": {"status": "AAAA"}})
    with pytest.raises(DocumentError, match="state/addon-web-tombstone"):
        read_tombstone(client, "state", NEW)
