"""Coerce arbitrary values to maps and lists."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    list_of,
    mapping_of,
    mappings_of,
)


@pytest.mark.parametrize(
    ("value", "mapping", "items", "mappings"),
    [
        pytest.param({"a": None}, {"a": None}, [], [], id="a mapping"),
        pytest.param([{"a": 1}, "b", {}, None, [{}]], {}, [{"a": 1}, "b", {}, None, [{}]], [{"a": 1}, {}], id="a list"),
        pytest.param({}, {}, [], [], id="an empty mapping"),
        pytest.param([], {}, [], [], id="an empty list"),
        pytest.param(None, {}, [], [], id="nothing"),
        pytest.param("text", {}, [], [], id="text"),
        pytest.param(({},), {}, [], [], id="a tuple is no list of JSON"),
        pytest.param(0, {}, [], [], id="a number"),
    ],
)
def test_values_of_wrong_type_become_empty_map_or_list(
    value: Any, mapping: dict[str, Any], items: list[Any], mappings: list[dict[str, Any]]
) -> None:
    assert mapping_of(value) == mapping
    assert list_of(value) == items
    assert mappings_of(value) == mappings


def test_values_of_right_type_are_not_copied() -> None:
    mapping: dict[str, Any] = {}
    items = [mapping]
    assert mapping_of(mapping) is mapping
    assert list_of(items) is items
    assert mappings_of(items)[0] is mapping
