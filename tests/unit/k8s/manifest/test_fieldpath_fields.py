"""Read and change object fields by path."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.fieldpath import (
    MISSING,
    find_emptied_fields,
    find_live_path,
    get_field,
    with_field,
    without_fields,
)

OBJECT: dict[str, Any] = {"spec": {"replicas": 3, "containers": [{"name": "main"}, {"name": "other"}], "none": None}}


@pytest.mark.parametrize(
    ("path", "value"),
    [
        (("spec", "replicas"), 3),
        (("spec", "none"), None),
        (("spec", "containers", "1", "name"), "other"),
        (("spec", "containers", "2"), MISSING),
        (("spec", "containers", "01"), MISSING),
        (("spec", "containers", "-"), MISSING),
        (("spec", "containers", "name"), MISSING),
        (("spec", "replicas", "x"), MISSING),
        (("status",), MISSING),
        ((), OBJECT),
    ],
)
def test_returns_value_at_path(path: tuple[str, ...], value: Any) -> None:
    actual = get_field(OBJECT, path)
    assert actual is value or actual == value


@pytest.mark.parametrize(
    ("live", "path", "live_path"),
    [
        ({"a": {"b": 1}}, ("a", "b"), ("a", "b")),
        ({"a": {}}, ("a", "b"), ("a", "b")),
        ({}, ("a", "b"), None),
        ({"a": {"b": 1}}, ("a", "x"), None),
        ({"l": [{"name": "y"}, {"name": "x", "v": 1}]}, ("l", "0", "v"), ("l", "1", "v")),
        ({"l": [{"name": "y"}]}, ("l", "0", "v"), None),
        ({"m": [1]}, ("m", "0"), ("m", "0")),
        ({"m": [1, 2]}, ("m", "0"), None),
        ({"m": []}, ("m", "0"), None),
        ({"m": [1]}, ("m", "7"), None),
    ],
)
def test_finds_corresponding_field_in_live_object(
    live: Any, path: tuple[str, ...], live_path: tuple[str, ...] | None
) -> None:
    desired = {"a": {"b": 2}, "l": [{"name": "x", "v": 2}], "m": [3]}
    assert find_live_path(live, desired, path) == live_path


def test_matches_volume_mounts_by_mount_path() -> None:
    desired = {"m": [{"name": "v", "mountPath": "/a"}, {"name": "v", "mountPath": "/b"}]}
    live = {"m": [{"name": "v", "mountPath": "/b", "readOnly": True}, {"name": "v", "mountPath": "/a"}]}
    assert find_live_path(live, desired, ("m", "0")) == ("m", "1")
    assert find_live_path(live, desired, ("m", "1")) == ("m", "0")


def test_setting_and_removing_fields_returns_copies() -> None:
    assert with_field({"a": [{"b": 1}]}, ("a", "0", "b"), 2) == {"a": [{"b": 2}]}
    assert with_field({"a": [{"b": 1}, 5]}, ("a", "0"), MISSING) == {"a": [5]}
    assert with_field({"a": {}}, ("a", "new"), {}) == {"a": {"new": {}}}
    original = {"a": {"b": 1, "c": 2}, "d": [1, 2, 3]}
    assert without_fields(original, [("a", "b"), ("d", "2"), ("d", "0")]) == {"a": {"c": 2}, "d": [2]}
    assert original == {"a": {"b": 1, "c": 2}, "d": [1, 2, 3]}


@pytest.mark.parametrize(
    ("desired", "live", "paths"),
    [
        ({"a": {}}, {"a": {"x": 1}}, [("a",)]),
        ({"a": []}, {"a": [1]}, [("a",)]),
        ({"a": {}}, {"a": {}}, []),
        ({"a": {}}, {}, []),
        ({"a": []}, {"a": {"x": 1}}, []),
        (
            {"l": [{"name": "b", "e": {}}]},
            {"l": [{"name": "a", "e": {}}, {"name": "b", "e": {"x": 1}}]},
            [("l", "0", "e")],
        ),
        (
            {"l": [{"key": "k", "e": {}}, {"key": "k", "e": {"y": 1}}]},
            {"l": [{"key": "k", "e": {}}, {"key": "k", "e": {"x": 1}}]},
            [],
        ),
        ({"l": [{"e": {}}]}, {"l": [{"e": {"x": 1}}, {"e": {}}]}, []),
    ],
)
def test_finds_fields_that_desired_object_empties(desired: Any, live: Any, paths: list[tuple[str, ...]]) -> None:
    assert list(find_emptied_fields(desired, live)) == paths
