"""The row and the details that the status shows for an Addon resource."""

from __future__ import annotations

import re
from datetime import UTC, datetime
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.status.model import (
    StatusReport,
    build_addon_info,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.commands.status.table import format_status
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.drift.health import Health, HealthObservation
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.invalid_files import InvalidFile

NOW = datetime(2027, 1, 10, 12, tzinfo=UTC)


def show(annotations: dict[str, str], *files: InvalidFile, **fields: Any) -> tuple[dict[str, str], list[str]]:
    """Return the cells of the row by column, and the lines below the table."""
    metadata = {"name": "web", "annotations": {f"rendimiento.ai/{name}": value for name, value in annotations.items()}}
    resource = AddonResource.from_manifest({"metadata": metadata, **fields})
    addon = build_addon_info(resource, HealthObservation(Health.HEALTHY, {}), NOW)
    header, row, *details = format_status(StatusReport([addon], list(files), []), NOW)
    return dict(zip(re.split("  +", header), re.split("  +", row), strict=True)), details


@pytest.mark.parametrize(
    ("annotations", "suspend", "expected"),
    [
        ({}, False, "-"),
        ({}, True, "in git"),
        ({"paused": "true", "paused-until": "2027-01-11T00:00:00Z"}, True, "yes"),
        ({"paused": "true", "paused-until": "2027-01-10T00:00:00Z"}, False, "expired"),
        ({"paused": "true", "storm": "resume"}, False, "storm"),
        ({"storm": "keep-paused"}, True, "storm"),
    ],
)
def test_paused_column(annotations: dict[str, str], suspend: bool, expected: str) -> None:
    assert show(annotations, spec={"suspend": suspend})[0]["paused"] == expected


def test_last_change_and_commit_skip_failed_syncs() -> None:
    history = [
        {"time": "2027-01-10T11:59:00Z", "outcome": "Error", "commit": "ccccccc3", "user": "carol"},
        {"time": "2027-01-10T09:30:00Z", "outcome": "Error", "user": "bob", "changes": {"update": 1}},
        {"time": "2027-01-01T12:00:00Z", "outcome": "Synced", "commit": "aaaaaaa1", "user": "alice"},
    ]
    preview = {"counts": {"unchanged": 9, "keep": 1, "update": 2, "blocked": 1, "unknown": 1}}

    row, details = show({}, status={"history": history, "preview": preview})

    assert (row["commit"], row["last change"], row["pending"], details) == ("aaaaaaa", "2h ago by bob", "3", [])


def test_details_are_sanitized_and_list_each_error_once() -> None:
    file = InvalidFile("addons/web.yaml", "web", "addons/web.yaml: broken")

    _row, [pause, error] = show(
        {"paused": "true", "paused-reason": "a\n\x1b[2J"}, file, status={"message": file.message}
    )

    assert pause.isprintable()
    assert file.message in error
