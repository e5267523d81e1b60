"""Compute keyed hashes of canonical JSON."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.codec import canonical_json, keyed_hash


@pytest.mark.parametrize(
    ("value", "text"),
    [
        ({"b": 1, "a": [1, None]}, '{"a":[1,null],"b":1}'),
        ({"é": "\n"}, '{"é":"\\n"}'),
        (18446744073709551615, "18446744073709551615"),
        (1e30, "1e+30"),
    ],
)
def test_canonical_json_is_compact_and_sorted(value: Any, text: str) -> None:
    assert canonical_json(value) == text.encode()


@pytest.mark.parametrize(("first", "second"), [(True, 1), (1, "1"), (None, ""), ({}, []), ([1, 2], [2, 1])])
def test_different_json_values_have_different_hashes(first: Any, second: Any) -> None:
    assert keyed_hash(b"k", first) != keyed_hash(b"k", second)


def test_hash_depends_on_secret_key_but_not_on_map_order() -> None:
    assert keyed_hash(b"k", {"a": 1, "b": 2}) == keyed_hash(b"k", {"b": 2, "a": 1})
    assert keyed_hash(b"k", "hunter2") != keyed_hash(b"l", "hunter2")
    assert len(keyed_hash(b"", None)) == 32
