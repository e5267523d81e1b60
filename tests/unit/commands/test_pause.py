"""Tests for merging a pause request into the annotations of an Addon resource."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.pause import Pause, StormRole
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.pause import PauseRequest, plan_pause
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import PAUSED_ANNOTATION, STORM_ANNOTATION


def at(hour: int) -> str:
    return f"2027-01-31T{hour:02}:00:00Z"


NOW = datetime(2027, 1, 31, 9, tzinfo=UTC)
ACTIVE = Pause("disk", "alice", since=at(8), until=at(10))
EXPIRED = Pause("disk", "alice", since=at(5), until=at(7))
NEW = Pause(user="bob", since=at(9))


def make_resource(pause: Pause, **others: str) -> AddonResource:
    annotations = pause.to_annotations() | others
    return AddonResource("app", annotations={name: value for name, value in annotations.items() if value})


@pytest.mark.parametrize(
    ("current", "reason", "until", "expected"),
    [
        pytest.param(ACTIVE, "disk", "2h", ACTIVE, id="same duration"),
        pytest.param(ACTIVE, "", at(10), ACTIVE, id="same time"),
        pytest.param(ACTIVE, "", "", ACTIVE, id="no details"),
        pytest.param(Pause(), "", "", Pause(), id="paused with kubectl"),
        pytest.param(EXPIRED, "", "", EXPIRED, id="expired without new end time"),
        pytest.param(ACTIVE, "move", "", replace(NEW, reason="move", until=at(10)), id="other reason"),
        pytest.param(ACTIVE, "", "3h", replace(NEW, reason="disk", until=at(12)), id="other duration"),
        pytest.param(ACTIVE, "", "never", replace(NEW, reason="disk"), id="end time removed"),
        pytest.param(EXPIRED, "disk", "2h", replace(NEW, reason="disk", until=at(11)), id="renewed"),
        pytest.param(Pause(since="?", until="?"), "", "1h", replace(NEW, until=at(10)), id="malformed times"),
    ],
)
def test_merges_request_into_existing_pause(current: Pause, reason: str, until: str, expected: Pause) -> None:
    request = PauseRequest(reason, until, "bob")
    change = plan_pause(make_resource(current), request, NOW)
    assert (change.after.pause, change.changed) == (expected, expected != current)
    assert not plan_pause(change.after, request, NOW.replace(minute=30)).changed


def test_new_pause_drops_details_that_kubectl_left_behind() -> None:
    resource = make_resource(EXPIRED, **{PAUSED_ANNOTATION: ""})
    assert plan_pause(resource, PauseRequest(user="bob"), NOW).after.pause == NEW


@pytest.mark.parametrize(("role", "expected"), [(StormRole.RESUME, NEW), (StormRole.KEEP_PAUSED, ACTIVE)])
def test_pause_outlasts_storm_and_replaces_only_details_of_storm(role: StormRole, expected: Pause) -> None:
    after = plan_pause(make_resource(ACTIVE, **{STORM_ANNOTATION: role}), PauseRequest(user="bob"), NOW).after
    assert (after.pause, after.storm_role) == (expected, StormRole.KEEP_PAUSED)
