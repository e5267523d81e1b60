"""Parse and serialize the status of an Addon resource."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.operation import Approval
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from tests.support.fake_run import make_inventory, make_key


@pytest.mark.parametrize(
    ("status", "value"),
    [
        (AddonStatus(), {}),
        (AddonStatus(phase="Synced", observed_generation=2), {"phase": "Synced", "observedGeneration": 2}),
        (AddonStatus(applied_sync_request=3, mutators_hash="h"), {"appliedSyncRequest": 3, "mutatorsHash": "h"}),
        (AddonStatus(delete_hooks=False), {"deleteHooks": False}),
        (AddonStatus(uninstall="started", adopted=True), {"uninstall": "started", "adopted": True}),
        (AddonStatus(approval=Approval("digest")), {"approval": {"digest": "digest"}}),
        (
            AddonStatus(approval=Approval("d", "s", ["e"], 1)),
            {"approval": {"digest": "d", "source": "s", "effects": ["e"], "request": 1}},
        ),
        (AddonStatus(hook_runs=[{"name": "a"}], preview={"a": 1}), {"hookRuns": [{"name": "a"}], "preview": {"a": 1}}),
    ],
)
def test_round_trips_and_omits_defaults(status: AddonStatus, value: dict[str, Any]) -> None:
    assert status.to_json() == value
    assert AddonStatus.from_json(value) == status


@pytest.mark.parametrize("value", [{"futureField": 1}, {"approval": None}, {"approval": {}}, {"objects": []}])
def test_unknown_null_and_empty_fields_count_as_absent(value: dict[str, Any]) -> None:
    assert AddonStatus.from_json(value) == AddonStatus()


@pytest.mark.parametrize(
    ("conditions", "expected"),
    [
        ([], "Unknown"),
        ([{"type": "Healthy", "status": "True"}], "True"),
        ([{"type": "Ready", "status": "True"}, {"type": "Healthy", "status": "False"}], "False"),
        ([{"status": "True"}, {"type": "Healthy"}], "Unknown"),
    ],
)
def test_reads_condition_status_by_type(conditions: list[dict[str, Any]], expected: str) -> None:
    assert AddonStatus.from_json({"conditions": conditions}).get_condition_status("Healthy") == expected


def test_inventory_is_parsed_from_objects() -> None:
    assert AddonStatus(objects=make_inventory(a="stale")).inventory.entries[make_key("a")].state == "stale"
