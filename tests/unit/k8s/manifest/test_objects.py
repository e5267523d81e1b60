"""Identify objects by group, kind, namespace and name."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    ObjectKey,
    get_object_key,
    join_api_version,
    split_api_version,
)


@pytest.mark.parametrize(
    ("text", "parts"),
    [
        ("v1", ("", "v1")),
        ("apps/v1", ("apps", "v1")),
        ("a.b.io/v1beta1", ("a.b.io", "v1beta1")),
        ("apps/", ("apps", "")),
    ],
)
def test_splits_and_joins_api_version(text: str, parts: tuple[str, str]) -> None:
    assert split_api_version(text) == parts
    if parts[1]:
        assert join_api_version(*parts) == text


@pytest.mark.parametrize(
    ("manifest", "key", "text"),
    [
        ({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": "w"}},
         ("", "Pod", "w", "a"), "Pod w/a"),
        ({"apiVersion": "x.io/v2", "kind": "K", "metadata": {"name": "a"}}, ("x.io", "K", "", "a"), "K a"),
        ({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a", "namespace": None}},
         ("", "Pod", "", "a"), "Pod a"),
    ],
)  # fmt: skip
def test_object_key_is_built_from_manifest_and_round_trips(
    manifest: dict[str, Any], key: tuple[str, str, str, str], text: str
) -> None:
    actual = get_object_key(manifest)
    assert (actual, str(actual), actual.group_kind) == (ObjectKey(*key), text, key[:2])
    assert ObjectKey.from_json(actual.to_json()) == actual


def test_object_key_ignores_version_but_not_group() -> None:
    def key(api_version: str) -> ObjectKey:
        return get_object_key(
            {"apiVersion": api_version, "kind": "Ingress", "metadata": {"name": "a", "namespace": "w"}}
        )

    assert key("networking.k8s.io/v1beta1") == key("networking.k8s.io/v1")
    assert key("networking.k8s.io/v1") != key("extensions/v1")
    assert sorted([key("b.io/v1"), key("a.io/v1")]) == [key("a.io/v1"), key("b.io/v1")]
