"""Tests for handling a live object that has the name of a hook."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import HookError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.hooks.existing import get_existing_hook_action

HOOK = {"helm.sh/hook": "pre-upgrade"}
OURS = {"annotations": HOOK, "labels": {"rendimiento.ai/hook-of": "app"}}
FROM_HELM = {"annotations": HOOK}
BEFORE_CREATION = "before-hook-creation"


@pytest.mark.parametrize(
    ("kind", "policy", "metadata", "phase", "expected"),
    [
        ("Pod", BEFORE_CREATION, OURS, "Running", "replace"),
        ("Pod", BEFORE_CREATION, FROM_HELM, "Succeeded", "replace"),
        ("Pod", BEFORE_CREATION, {}, "Succeeded", "is not a hook"),
        ("Pod", BEFORE_CREATION, {"deletionTimestamp": "now"}, "", "replace"),
        ("Pod", BEFORE_CREATION, {"labels": {"rendimiento.ai/addon": "app"}}, "", "replace"),
        ("Pod", BEFORE_CREATION, {"labels": {"rendimiento.ai/addon": "other"}}, "", "belongs to add-on other"),
        (
            "Pod",
            BEFORE_CREATION,
            FROM_HELM | {"labels": {"rendimiento.ai/hook-of": "other"}},
            "",
            "belongs to add-on other",
        ),
        ("Pod", BEFORE_CREATION, FROM_HELM | {"labels": {"rendimiento.ai/hook-of": "renamed"}}, "", "replace"),
        ("Pod", "hook-failed", OURS, "Succeeded", "still exists"),
        ("Pod", "hook-succeeded", OURS, "Running", "still exists"),
        ("Pod", "hook-succeeded", OURS, "Failed", "replace"),
        ("Pod", "hook-succeeded", OURS, "Succeeded", "replace"),
        ("Secret", "hook-failed", FROM_HELM, "", "update"),
        ("Secret", BEFORE_CREATION, {"annotations": HOOK | {"rendimiento.ai/keep": "true"}}, "", "update"),
        ("Namespace", BEFORE_CREATION, OURS, "", "update"),
        ("Namespace", BEFORE_CREATION, {}, "", "leave"),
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
            get_existing_hook_action(live, hook, "app", ["app", "other"])
    else:
        assert get_existing_hook_action(live, hook, "app", ["app", "other"]) == expected


def test_test_hook_never_replaces_managed_object() -> None:
    hook = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "h", "annotations": {"helm.sh/hook": "test"}}}
    live = hook | {"metadata": {"name": "h", "labels": {"rendimiento.ai/addon": "app"}}}
    with pytest.raises(HookError, match="is not a hook"):
        get_existing_hook_action(live, hook, "app", ["app"])
