"""Masking of no_log option values in task results."""

from __future__ import annotations

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import mask_no_log_values


def test_masks_no_log_values_at_any_depth() -> None:
    result = {"msg": "token abc-123 expired", "items": [{"token": "abc-123"}, ("abc-123!",)], "rc": 1, "diff": None}

    assert mask_no_log_values(result, {"abc-123"}) == {
        "msg": "token ******** expired",
        "items": [{"token": "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"}, ["********!"]],
        "rc": 1,
        "diff": None,
    }


def test_masks_whole_no_log_value_that_contains_another() -> None:
    assert mask_no_log_values("got abc-123", ["abc", "abc-123"]) == "got ********"


def test_empty_no_log_value_masks_nothing() -> None:
    assert mask_no_log_values(["", "text"], {""}) == ["", "text"]
