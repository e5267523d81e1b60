"""Tests for detecting whether a live object came from an install or an upgrade render."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.generated_text import (
    GENERATED_PLACEHOLDER,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.release_mode import matches_render


@pytest.mark.parametrize(
    ("live", "install", "upgrade", "matches"),
    [
        ({"a": 1, "edited": 9}, {"a": 1, "edited": 0}, {"a": 2, "edited": 0}, True),
        ({"a": 2}, {"a": 1}, {"a": 2}, False),
        # A controller changed a field that only the install render sets.
        ([{"policy": "Fail"}], [{"policy": "Ignore"}], [{}], False),
        ({"a": 1, "b": "default"}, {"a": 1}, {"a": 1, "b": "x"}, True),
        ({"a": 1, "b": "x"}, {"a": 1}, {"a": 1, "b": "x"}, False),
        (["a", "b"], ["a"], ["a", "b"], False),
        (True, False, True, False),
        (None, {"a": 1}, None, False),
        (None, None, {"a": 1}, True),
        ({"password": "x"}, {"password": GENERATED_PLACEHOLDER}, None, True),
    ],
)
def test_compares_only_fields_that_differ_between_install_and_upgrade(
    live: Any, install: Any, upgrade: Any, matches: bool
) -> None:
    assert matches_render(live, install, upgrade) == matches
