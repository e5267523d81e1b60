"""Remove the bootstrap from a fake API server without losing state, even while syncs are still writing."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.bootstrap.remove import remove_bootstrap
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import BootstrapError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import ConnectionOptions
from tests.support.loopback import Exchange, LoopbackServer

BINDING = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/rendimiento-addons-platform"
ADDONS = "/apis/rendimiento.ai/v1alpha1/addons"
CRD = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/addons.rendimiento.ai"
NAMESPACE = "/api/v1/namespaces/state"
SECRETS = f"{NAMESPACE}/secrets"
KEY = f"{SECRETS}/addon-key"
CRD_TITLE, KEY_TITLE = "CustomResourceDefinition addons.rendimiento.ai", "Secret state/addon-key"
ADDON = {"metadata": {"name": "web", "uid": "1", "resourceVersion": "1"}}
TOMBSTONE = {"metadata": {"name": "addon-web-tombstone", "labels": {"rendimiento.ai/state-of": "web"}}}


class FakeServer(LoopbackServer):
    """An API server that immediately recreates every deleted object with a new UID.

    `concurrent_write` is a collection path and an object that a sync creates when the platform binding is deleted.
    """

    def __init__(self) -> None:
        self.uids = dict.fromkeys([BINDING, CRD, KEY, NAMESPACE], 1)
        self.lists: dict[str, list[Any]] = {ADDONS: [], SECRETS: [{"metadata": {"name": "addon-key"}}]}
        self.concurrent_write: tuple[str, Any] | None = None
        self.deleted: list[str] = []
        super().__init__(self._respond)

    def _respond(self, request: Exchange) -> None:
        path = urlsplit(request.path).path
        request.read_body()
        if path == SECRETS:
            assert parse_qs(urlsplit(request.path).query)["fieldSelector"] == ["type=rendimiento.ai/state"]
            assert "PartialObjectMetadataList" in request.headers["Accept"], "Secret data must not be listed"
        if request.command == "DELETE":
            self.deleted.append(path)
            self.uids[path] += 1
            if path == BINDING and self.concurrent_write:
                collection, manifest = self.concurrent_write
                self.lists[collection].append(manifest)
        response: Any = {"kind": "Status", "code": 404, "reason": "NotFound", "details": {"name": "x"}}
        if path in self.lists or path.endswith("/leases"):
            response = {"metadata": {}, "items": self.lists.get(path, [])}
        elif path in self.uids:
            response = {"metadata": {"name": path.rpartition("/")[2], "uid": str(self.uids[path])}}
        request.reply(response.get("code", 200), json.dumps(response).encode(), "application/json")


@pytest.fixture
def server() -> Iterator[FakeServer]:
    with FakeServer() as server:
        yield server


def remove(server: FakeServer, *, purge: bool = False, check_mode: bool = False) -> dict[str, str]:
    """Remove the bootstrap. Return `removed`, or the reason code for keeping it, for each object by title."""
    changes = remove_bootstrap(ConnectionOptions(host=server.url), "state", purge=purge, check_mode=check_mode)
    return {change.title: change.reason.code if change.reason else change.state for change in changes}


@pytest.mark.parametrize(
    ("collection", "manifest", "title"), [(ADDONS, ADDON, "Addon resource web"), (SECRETS, TOMBSTONE, "tombstone web")]
)
def test_removal_stops_when_state_is_written_concurrently(
    server: FakeServer, collection: str, manifest: Any, title: str
) -> None:
    server.concurrent_write = collection, manifest
    with pytest.raises(BootstrapError, match=title) as raised:
        remove(server)
    assert (raised.value.code, server.deleted) == (Code.BOOTSTRAP_FAILED, [BINDING])

    server.concurrent_write = None
    assert ("Addon web" in remove(server, purge=True)) == (collection == ADDONS)
    assert CRD in server.deleted


def test_removal_does_not_wait_for_recreated_object(server: FakeServer) -> None:
    assert remove(server)[CRD_TITLE] == "removed"
    assert server.deleted == [BINDING, CRD, KEY]


@pytest.mark.parametrize(
    ("collection", "manifest", "deleted"), [(ADDONS, ADDON, [BINDING]), (SECRETS, TOMBSTONE, [BINDING, CRD])]
)
def test_removal_keeps_state_that_is_in_use(
    server: FakeServer, collection: str, manifest: Any, deleted: list[str]
) -> None:
    server.lists[collection].append(manifest)
    preview = remove(server, check_mode=True)
    assert (preview[KEY_TITLE], server.deleted) == (Code.STATE_IN_USE, [])
    assert (remove(server), server.deleted) == (preview, deleted)


@pytest.mark.parametrize("purge", [False, True])
def test_removal_never_deletes_the_state_namespace(server: FakeServer, purge: bool) -> None:
    assert remove(server, purge=purge)["Namespace state"] == Code.PROTECTED_KIND
    assert NAMESPACE not in server.deleted
