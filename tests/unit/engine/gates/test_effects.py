"""Tests for deciding whether an approval covers a later plan."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    Action,
    LiveState,
    OwnershipChanges,
    Plan,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.gates.effects import (
    build_approval,
    list_unapproved_changes,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import ObjectDiff
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import FieldTakeover
from tests.support.fake_run import make_item

DRIFTED: dict[str, Any] = {"live": LiveState("uid", fingerprint="drifted")}
OTHER_SOURCE = {"input_digests": {"source": "other"}}
OTHER_DIFF = {"diff": ObjectDiff("", "", [{"value": "other"}])}


@pytest.mark.parametrize(
    ("action", "changes", "covered"),
    [
        ("create", {"verdict": "verified", **OTHER_DIFF}, True),
        ("create", OTHER_SOURCE, False),
        ("create", {"action": "adopt"}, False),
        ("update", {"action": "unchanged"}, True),
        ("update", OTHER_DIFF, True),
        ("update", DRIFTED, True),
        ("update", DRIFTED | OTHER_DIFF, False),
        ("update", DRIFTED | {"ownership": OwnershipChanges([FieldTakeover("kubectl", ".data.key")])}, False),
        ("update", {"ownership": OwnershipChanges(removed_fields=[".data.key"])}, False),
        ("update", OTHER_SOURCE, False),
        ("update", {"action": "replace"}, False),
        ("update", {"action": "create"}, False),
        ("replace", {"action": "create", "live": LiveState()}, True),
        ("prune", DRIFTED, True),
        ("prune", {"live": LiveState("recreated", fingerprint="reviewed")}, False),
        ("keep", {"action": "prune"}, False),
        ("blocked", {"action": "update"}, False),
    ],
)
def test_approval_covers_later_plan_only_if_it_changes_no_more(
    action: Action, changes: dict[str, Any], covered: bool
) -> None:
    live = LiveState("uid", fingerprint="reviewed")
    reviewed = make_item("a", action, "simulated", live=live, input_digests={"source": "reviewed"})
    current = replace(reviewed, **changes)
    approval = build_approval(b"key", Plan("app", "bundle", "1", [reviewed]))
    unapproved = list_unapproved_changes(b"key", Plan("app", "bundle", "2", [current]), approval)
    assert unapproved == ([] if covered else [f"{current.action} ConfigMap web/a"])
