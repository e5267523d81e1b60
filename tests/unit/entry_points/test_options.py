"""Reject arguments that Ansible would silently convert."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import OptionError
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.options import validate_argument_types

SPEC = {
    "revision": {"type": "str", "aliases": ["ref"]},
    "workers": {"type": "int"},
    "subjects": {"type": "list", "elements": "dict", "options": {"name": {"type": "str"}}},
}


def test_accepts_null_and_values_that_convert_without_loss() -> None:
    validate_argument_types(SPEC, {"revision": None, "workers": "4", "subjects": [{"name": "ann"}]})


@pytest.mark.parametrize(
    ("arguments", "message", "has_hint"),
    [
        ({"ref": 1.1}, "ref: expected a string, got a number", True),
        ({"subjects": [{"name": 83}]}, "subjects[0].name: expected a string, got an integer", True),
        ({"workers": True, "subjects": 5}, "workers: expected an integer, got true; subjects: expected a list", False),
    ],
)
def test_suggests_quotes_only_for_strings(arguments: dict[str, Any], message: str, has_hint: bool) -> None:
    with pytest.raises(OptionError) as caught:
        validate_argument_types(SPEC, arguments)

    assert caught.value.message.startswith(message)
    assert bool(caught.value.hint) == has_hint
