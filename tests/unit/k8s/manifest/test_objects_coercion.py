"""Coerce arbitrary values to maps and lists."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import (
    as_dict,
    as_dict_list,
    as_list,
)


@pytest.mark.parametrize(
    ("value", "mapping", "items", "mappings"),
    [
        pytest.param({"a": None}, {"a": None}, [], [], id="a map"),
        pytest.param([{"a": 1}, "b", {}, None, [{}]], {}, [{"a": 1}, "b", {}, None, [{}]], [{"a": 1}, {}], id="a list"),
        pytest.param({}, {}, [], [], id="an empty map"),
        pytest.param([], {}, [], [], id="an empty list"),
        pytest.param(None, {}, [], [], id="null"),
        pytest.param("text", {}, [], [], id="a string"),
        pytest.param(({},), {}, [], [], id="a tuple is not a JSON list"),
        pytest.param(0, {}, [], [], id="a number"),
    ],
)
def test_values_of_wrong_type_become_empty_map_or_list(
    value: Any, mapping: dict[str, Any], items: list[Any], mappings: list[dict[str, Any]]
) -> None:
    assert as_dict(value) == mapping
    assert as_list(value) == items
    assert as_dict_list(value) == mappings


def test_values_of_right_type_are_not_copied() -> None:
    mapping: dict[str, Any] = {}
    items = [mapping]
    assert as_dict(mapping) is mapping
    assert as_list(items) is items
    assert as_dict_list(items)[0] is mapping
