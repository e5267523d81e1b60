"""Summarize the result of one add-on."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedState
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import ObjectReason
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import (
    AddonResult,
    AppliedObject,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

KEY = ObjectKey("", "ConfigMap", "web", "a")
APPLIED = AppliedState("u", "1", None, "", "")
KEPT = ObjectReason(KEY, Reason(Code.PRUNE_DISABLED))


@pytest.mark.parametrize(
    ("result", "changed"),
    [
        (AddonResult("web"), False),
        (AddonResult("web", phase="Synced", kept=[KEPT], missing_objects=[KEY], pending=True), False),
        (AddonResult("web", applied=[AppliedObject(KEY, "v1", "adopt", APPLIED)]), True),
        (AddonResult("web", pruned=[KEY]), True),
    ],
)
def test_result_is_changed_only_by_apply_or_prune(result: AddonResult, changed: bool) -> None:
    assert result.changed is changed


def test_result_counts_applied_objects_by_action() -> None:
    result = AddonResult(
        "web", applied=[AppliedObject(KEY, "v1", action, APPLIED) for action in ("create", "adopt", "create")]
    )
    assert [result.count_applied(action) for action in ("create", "adopt", "update")] == [2, 1, 0]


def test_error_is_the_message_of_a_failed_addon_without_its_name() -> None:
    result = AddonResult("web")
    result.set_reason("Blocked", Reason(Code.CHANGES_PENDING))
    assert (result.code, result.error) == (Code.CHANGES_PENDING, "")
    result.set_reason("Error", RenderError("failed", addon="web"))
    assert (result.code, result.error) == (Code.RENDER_FAILED, "failed")
