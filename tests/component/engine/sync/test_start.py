"""Tests for identifying the cluster and detecting Addon resources restored from another one."""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import Record
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.start import from_elsewhere, read_cluster
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from tests.support.loopback import Exchange, Loopback

ACTING = "system:serviceaccount:addons:acting"


@contextmanager
def asked(statuses: dict[str, int]) -> Iterator[Callable[[str], Client]]:
    """Yield a client factory. The server responds to each impersonated account with the given status."""

    def answer(request: Exchange) -> None:
        status = statuses[request.headers.get("Impersonate-User", "")]
        text = 'namespaces "kube-system" is forbidden: User "me" cannot get resource "namespaces" in API group ""'
        refusal = {"kind": "Status", "code": status, "message": text if status == 403 else "out of order"}
        body = {"metadata": {"uid": "one"}} if status == 200 else refusal
        request.reply(status, json.dumps(body).encode(), "application/json")

    with Loopback(answer) as server:
        yield lambda account: Client(Credential(server.url), impersonate=account, retry_window=0)


@pytest.mark.parametrize(
    ("acting", "caller", "uid", "warned"),
    [(200, 403, "one", False), (403, 200, "one", False), (403, 403, "", True)],
)
def test_reads_cluster_uid_with_any_permitted_identity(acting: int, caller: int, uid: str, warned: bool) -> None:
    with asked({ACTING: acting, "": caller}) as client:
        found, warning = read_cluster(client(ACTING), client(""))
    assert found == uid
    assert ("records that were restored from another cluster are not told" in warning) == warned


@pytest.mark.parametrize(("acting", "caller"), [(500, 200), (503, 200), (404, 200), (403, 500)])
def test_cluster_uid_errors_other_than_forbidden_are_raised(acting: int, caller: int) -> None:
    """Otherwise a transient failure would let the run trust an Addon resource from another cluster."""
    with asked({ACTING: acting, "": caller}) as client, pytest.raises(ApiError):
        read_cluster(client(ACTING), client(""))


@pytest.mark.parametrize(
    ("recorded", "here", "refused"),
    [("one", "two", True), ("one", "one", False), ("", "one", False), ("one", "", False), ("", "", False)],
)
def test_detects_addon_resource_from_another_cluster(recorded: str, here: str, refused: bool) -> None:
    found = from_elsewhere({"web": Record("web", status={"cluster": recorded})}, here)
    assert found.keys() == ({"web"} if refused else set())
    told = "about another cluster (uid of namespace kube-system: one, here it is two)"
    assert all(told in reason and reason.startswith("a sync may overwrite") for reason in found.values())
