"""Tests of the check that the API server and the nodes are back."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.commands.storm.nodes import NodeCheck, check_api_server
from ansible_collections.rendimiento.addons.plugins.module_utils.common.codec import now_micro_timestamp
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError


def test_node_needs_a_ready_condition_and_a_live_lease() -> None:
    old, now = "2020-01-01T00:00:00.000000Z", now_micro_timestamp()
    renewals = {"up": now, "stale": old, "wrong-clock": old, "not-ready": now, "down-before": old}

    def list_all(path: str) -> tuple[list[dict[str, Any]], str]:
        return [
            {
                "metadata": {"name": name},
                "spec": {"renewTime": renewal, "leaseDurationSeconds": 4000},
                "status": {"conditions": [{"type": "Ready", "status": str(name != "not-ready")}]},
            }
            for name, renewal in renewals.items()
        ], ""

    cluster = cast(Any, SimpleNamespace(client=SimpleNamespace(list_all=list_all)))
    check = NodeCheck(cluster, ["up", "stale", "wrong-clock", "not-ready", "deleted"])
    assert check.list_pending() == ["Node stale", "Node wrong-clock", "Node not-ready"]
    renewals["wrong-clock"] = "2020-01-01T00:00:10.000000Z"
    assert check.list_pending() == ["Node stale", "Node not-ready"]


@pytest.mark.parametrize(
    ("readyz", "addons", "is_ready"),
    [(200, 403, True), (500, 200, False), (403, 403, False), (404, 200, True)],
    ids=["ready", "starting", "RBAC not loaded", "behind a proxy"],
)
def test_api_server_check(readyz: int, addons: int, is_ready: bool) -> None:
    def get(path: str, **_options: object) -> None:
        if (status := readyz if path == "/readyz" else addons) != 200:
            raise ApiError(status, "")

    assert (check_api_server(cast(Any, SimpleNamespace(get=get, host=""))) == []) == is_ready
