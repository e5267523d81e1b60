"""Summarize the outcome of one add-on."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import (
    AppliedObject,
    ObjectResult,
    Outcome,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

KEY = ObjectKey("", "ConfigMap", "web", "a")
FACTS = AppliedFacts("u", "1", None, "", "")


@pytest.mark.parametrize(
    ("outcome", "changed"),
    [
        (Outcome("web"), False),
        (Outcome("web", phase="Synced", kept=[ObjectResult(KEY)], gone=[KEY], pending=True), False),
        (Outcome("web", applied=[AppliedObject(KEY, "v1", "adopt", FACTS)]), True),
        (Outcome("web", pruned=[ObjectResult(KEY)]), True),
    ],
)
def test_outcome_is_changed_only_by_apply_or_prune(outcome: Outcome, changed: bool) -> None:
    assert outcome.changed is changed


def test_outcome_counts_applied_objects_by_action() -> None:
    outcome = Outcome(
        "web", applied=[AppliedObject(KEY, "v1", action, FACTS) for action in ("create", "adopt", "create")]
    )
    assert [outcome.count(action) for action in ("create", "adopt", "update")] == [2, 1, 0]
