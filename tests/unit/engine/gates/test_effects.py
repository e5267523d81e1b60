"""Decide whether an approval covers a later plan."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Action, Plan
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.gates.effects import approval_of, beyond
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import Takeover
from tests.support.fake_run import item

MOVED = {"fingerprint": "moved"}
OTHER_SOURCE = {"inputs": {"source": "other"}}


@pytest.mark.parametrize(
    ("action", "later", "covered"),
    [
        ("create", {"verdict": "verified", "patch": [{"value": "with defaults"}]}, True),
        ("create", OTHER_SOURCE, False),
        ("create", {"action": "adopt"}, False),
        ("update", {"action": "unchanged"}, True),
        ("update", {"patch": [{"value": "with defaults"}]}, True),
        ("update", MOVED, True),
        ("update", MOVED | {"patch": [{"value": "more"}]}, False),
        ("update", MOVED | {"takes_over": [Takeover("kubectl", ".data.key")]}, False),
        ("update", {"removes": [".data.key"]}, False),
        ("update", OTHER_SOURCE, False),
        ("update", {"action": "replace"}, False),
        ("update", {"action": "create"}, False),
        ("replace", {"action": "create", "uid": ""}, True),
        ("prune", MOVED, True),
        ("prune", {"uid": "recreated"}, False),
        ("keep", {"action": "prune"}, False),
        ("blocked", {"action": "update"}, False),
    ],
)
def test_approval_covers_later_plan_only_if_it_changes_no_more(
    action: Action, later: dict[str, Any], covered: bool
) -> None:
    seen = item("a", action, "simulated", uid="uid", fingerprint="seen", inputs={"source": "seen"})
    now = replace(seen, **later)
    approval = approval_of(b"key", Plan("app", "bundle", "1", True, [seen]))
    more = beyond(b"key", Plan("app", "bundle", "2", True, [now]), approval)
    assert more == ([] if covered else [f"{now.action} ConfigMap web/a"])
