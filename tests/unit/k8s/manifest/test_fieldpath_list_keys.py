"""Match the items of two lists by their merge keys."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.fieldpath import (
    find_key_fields,
    format_list_item_key,
    match_list_items,
)


def items_with(field: str, *values: Any, **extra: Any) -> list[dict[str, Any]]:
    return [{field: value, **extra} for value in values]


DNS = [{"containerPort": 53, "protocol": "TCP"}, {"containerPort": 53, "protocol": "UDP"}]
SERVICE = [{"port": 53, "name": "a"}, {"port": 53, "protocol": "UDP", "name": "b"}]


@pytest.mark.parametrize(
    ("items", "others", "indexes"),
    [
        pytest.param(
            items_with("name", "a", "b"), items_with("name", "c", "b", "a"), [2, 1], id="by name, in another order"
        ),
        pytest.param(items_with("name", "a", "new"), items_with("name", "a"), [0, None], id="one new item"),
        pytest.param(items_with("name", "a"), [], [None], id="only new items"),
        pytest.param([], items_with("name", "a"), [], id="empty list"),
        pytest.param(
            items_with("mountPath", "/a", "/b", name="v"),
            items_with("mountPath", "/b", "/a", name="v"),
            [1, 0],
            id="one volume twice",
        ),
        pytest.param(
            [{"name": "v", "mountPath": "/a"}, {"name": "w", "mountPath": "/b"}],
            [{"name": "v", "mountPath": "/b"}, {"name": "w", "mountPath": "/a"}],
            [1, 0],
            id="swapped volumes",
        ),
        pytest.param(DNS, DNS[::-1], [1, 0], id="unnamed ports, one number"),
        pytest.param([{"containerPort": 53}], DNS[::-1], [1], id="TCP is the default"),
        pytest.param(SERVICE, [{**SERVICE[1], "port": 54}, SERVICE[0]], [1, 0], id="ports of a Service by name"),
        pytest.param(
            [{"port": 53}, {"port": 53, "protocol": "UDP"}],
            [{"port": 53, "protocol": "UDP"}, {"port": 53, "protocol": "TCP"}],
            [1, 0],
            id="without names by port and protocol",
        ),
        pytest.param(
            items_with("key", "k", "k"), items_with("key", "k", "k", effect="x"), [0, 1], id="duplicate keys: by index"
        ),
        pytest.param(
            items_with("key", "k", "k"),
            items_with("key", "k"),
            [None, None],
            id="duplicate keys and different lengths: not found",
        ),
        pytest.param(
            [{"key": "k", "effect": "NoSchedule"}, {"key": "k", "effect": "NoExecute"}],
            [{"key": "k", "effect": "NoExecute"}, {"key": "k", "effect": "NoSchedule"}],
            [1, 0],
            id="tolerations of one key",
        ),
        pytest.param(
            items_with("name", "a", "b"),
            items_with("name", "a", "a"),
            [0, 1],
            id="key must also be unique in the other list",
        ),
        pytest.param([1, 2], [3, 4], [0, 1], id="scalars by index"),
        pytest.param([1], [3, 4], [None], id="scalars with different lengths"),
        pytest.param(items_with("name", "a"), ["a"], [0], id="different item types"),
    ],
)
def test_matches_list_items_by_key_or_index(items: list[Any], others: list[Any], indexes: list[int | None]) -> None:
    assert match_list_items(items, others) == indexes


def test_merge_key_must_be_unique_in_every_list() -> None:
    assert find_key_fields(items_with("name", "a"), items_with("name", "b"), items_with("name", "c", "d")) == ("name",)
    assert find_key_fields(items_with("name", "a"), items_with("name", "b"), items_with("name", "c", "c")) is None


def test_list_item_key_shows_present_key_fields() -> None:
    assert format_list_item_key(("containerPort", "protocol"), {"containerPort": 53, "protocol": "UDP"}) == (
        '[containerPort=53,protocol="UDP"]'
    )
    assert format_list_item_key(("containerPort", "protocol"), {"containerPort": 53}) == "[containerPort=53]"
