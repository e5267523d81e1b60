"""Filter and format missing permissions."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.permissions import (
    MissingPermission,
    PermissionsReport,
    PlannedAction,
)
from tests.support.fake_run import make_key

CREATE, HOOK = PlannedAction("create", make_key("a")), PlannedAction("hook", make_key("h"))


@pytest.mark.parametrize(
    ("needed_for", "action", "remaining"),
    [([CREATE], "create", [[CREATE]]), ([CREATE], "blocked", []), ([CREATE, HOOK], "blocked", [[HOOK]])],
)
def test_only_needed_drops_permissions_of_changed_actions(
    needed_for: list[PlannedAction], action: str, remaining: list[list[PlannedAction]]
) -> None:
    report = PermissionsReport("ana", [MissingPermission("", "configmaps", "web", ["create"], list(needed_for))])
    assert [permission.needed_for for permission in report.only_needed({CREATE.key: action}).missing] == remaining
    assert report.missing[0].needed_for == needed_for
