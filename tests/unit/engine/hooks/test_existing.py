"""Handle an existing object that has the name of a hook."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import HookError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.hooks.existing import treatment_of

HOOK = {"helm.sh/hook": "pre-upgrade"}
OURS = {"annotations": HOOK, "labels": {"rendimiento.ai/hook-of": "app"}}
HELMS = {"annotations": HOOK}
BEFORE = "before-hook-creation"


@pytest.mark.parametrize(
    ("kind", "policy", "metadata", "phase", "expected"),
    [
        ("Pod", BEFORE, OURS, "Running", "replace"),
        ("Pod", BEFORE, HELMS, "Succeeded", "replace"),
        ("Pod", BEFORE, {}, "Succeeded", "is no hook"),
        ("Pod", BEFORE, {"deletionTimestamp": "now"}, "", "replace"),
        ("Pod", BEFORE, {"labels": {"rendimiento.ai/addon": "app"}}, "", "replace"),
        ("Pod", BEFORE, {"labels": {"rendimiento.ai/addon": "other"}}, "", "belongs to add-on other"),
        ("Pod", BEFORE, HELMS | {"labels": {"rendimiento.ai/hook-of": "other"}}, "", "belongs to add-on other"),
        ("Pod", BEFORE, HELMS | {"labels": {"rendimiento.ai/hook-of": "renamed"}}, "", "replace"),
        ("Pod", "hook-failed", OURS, "Succeeded", "is still there"),
        ("Pod", "hook-succeeded", OURS, "Running", "is still there"),
        ("Pod", "hook-succeeded", OURS, "Failed", "replace"),
        ("Pod", "hook-succeeded", OURS, "Succeeded", "replace"),
        ("Secret", "hook-failed", HELMS, "", "update"),
        ("Secret", BEFORE, {"annotations": HOOK | {"rendimiento.ai/keep": "true"}}, "", "update"),
        ("Namespace", BEFORE, OURS, "", "update"),
        ("Namespace", BEFORE, {}, "", "leave"),
    ],
)
def test_existing_hook_object_is_handled_by_owner_and_delete_policy(
    kind: str, policy: str, metadata: dict[str, Any], phase: str, expected: str
) -> None:
    annotations = HOOK | {"helm.sh/hook-delete-policy": policy}
    hook = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "h", "annotations": annotations}}
    live = hook | {"metadata": {"name": "h", **metadata}, "status": {"phase": phase}}
    if " " in expected:
        with pytest.raises(HookError, match=expected):
            treatment_of(live, hook, "app", ["app", "other"])
    else:
        assert treatment_of(live, hook, "app", ["app", "other"]) == expected


def test_test_hook_never_replaces_managed_object() -> None:
    hook = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "h", "annotations": {"helm.sh/hook": "test"}}}
    live = hook | {"metadata": {"name": "h", "labels": {"rendimiento.ai/addon": "app"}}}
    with pytest.raises(HookError, match="is no hook"):
        treatment_of(live, hook, "app", ["app"])
