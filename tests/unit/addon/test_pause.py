"""Tests for the end time and the description of a pause."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.pause import Pause, parse_end_time
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import OptionError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code

NOW = datetime(2027, 1, 31, 9, tzinfo=UTC)


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        ("", ""),
        ("never", ""),
        ("90m", "2027-01-31T10:30:00Z"),
        ("1d2h3m4s", "2027-02-01T11:03:04Z"),
        ("2027-02-01T08:00:00+02:00", "2027-02-01T06:00:00Z"),
    ],
)
def test_parses_end_time(value: str, expected: str) -> None:
    assert parse_end_time(value, NOW) == expected


@pytest.mark.parametrize("value", ["2", "-2h", "tomorrow", "2027-02-01", "2027-02-01T08:00:00"])
def test_rejects_ambiguous_end_time(value: str) -> None:
    with pytest.raises(OptionError):
        parse_end_time(value, NOW)


@pytest.mark.parametrize(
    ("until", "code"),
    [
        ("", Code.PAUSED),
        ("2027-01-31T09:00:01Z", Code.PAUSED),
        ("2027-01-31T09:00:00Z", Code.PAUSE_EXPIRED),
        ("2027-01-31T10:00:00+02:00", Code.PAUSE_EXPIRED),
        ("tomorrow", Code.PAUSE_EXPIRED),
    ],
)
def test_description_names_all_details_and_detects_expiry(until: str, code: Code) -> None:
    reason = Pause("disk {0}", "alice", until=until).describe(NOW)
    assert reason.code is code
    assert all(detail in str(reason) for detail in ("disk {0}", "alice", until))
