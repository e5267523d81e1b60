"""Compute the hashes that prove an object is unchanged."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedState
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.drift.fingerprints import (
    build_applied_state,
    hash_desired_object,
    hash_ownership,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import (
    compute_fingerprint,
    find_own_apply_entry,
)

KEY = b"key"
OURS = {
    "manager": "rendimiento-addons",
    "operation": "Apply",
    "apiVersion": "v1",
    "time": "2026-01-01T00:00:00Z",
    "fieldsV1": {"f:metadata": {"f:labels": {".": {}, "f:mine": {}}, "f:annotations": {"f:note": {}}}, "f:data": {}},
}
LIVE: dict[str, Any] = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {
        "name": "a",
        "namespace": "web",
        "uid": "u",
        "resourceVersion": "7",
        "generation": 2,
        "labels": {"mine": "x", "theirs": "y"},
        "annotations": {"note": "n"},
        "finalizers": ["f"],
        "managedFields": [
            {"manager": "kubectl", "operation": "Update", "time": "t", "fieldsV1": {"f:data": {"f:b": {}}}},
            OURS,
            {
                "manager": "rendimiento-addons",
                "operation": "Apply",
                "subresource": "status",
                "fieldsV1": {"f:status": {}},
            },
        ],
    },
    "data": {"a": "1"},
    "status": {"x": 1},
}

Change = Callable[[dict[str, Any]], Any]


@pytest.mark.parametrize(
    ("entries", "expected"),
    [
        (None, None),
        ([], None),
        ([{"manager": "rendimiento-addons", "operation": "Update"}], None),
        ([{"manager": "rendimiento-addons", "operation": "Apply", "subresource": "status"}], None),
        ([{"manager": "other", "operation": "Apply"}, OURS], OURS),
    ],
)
def test_finds_own_apply_entry_in_managed_fields(entries: Any, expected: Any) -> None:
    assert find_own_apply_entry({"managedFields": entries}) == expected


# Name, change, whether the ownership hash changes, whether the fingerprint changes.
CHANGES: list[tuple[str, Change, bool, bool]] = [
    ("nothing", lambda live: None, False, False),
    ("status", lambda live: live.update(status={"x": 2}), False, False),
    ("resourceVersion", lambda live: live["metadata"].update(resourceVersion="8"), False, False),
    ("generation", lambda live: live["metadata"].update(generation=3), False, False),
    ("a status entry", lambda live: live["metadata"]["managedFields"].pop(), False, False),
    ("our time", lambda live: live["metadata"]["managedFields"][1].update(time="later"), True, False),
    ("other manager's time", lambda live: live["metadata"]["managedFields"][0].update(time="later"), False, False),
    ("other manager's entry", lambda live: live["metadata"]["managedFields"].pop(0), False, True),
    ("our entry removed", lambda live: live["metadata"]["managedFields"].pop(1), True, True),
    ("our fields", lambda live: live["metadata"]["managedFields"][1]["fieldsV1"].update({"f:x": {}}), True, True),
    ("our apiVersion", lambda live: live["metadata"]["managedFields"][1].update(apiVersion="v2"), True, True),
    ("owned label", lambda live: live["metadata"]["labels"].update(mine="z"), True, True),
    ("owned label removed", lambda live: live["metadata"]["labels"].pop("mine"), True, True),
    ("owned annotation", lambda live: live["metadata"]["annotations"].update(note="z"), True, True),
    ("unowned label", lambda live: live["metadata"]["labels"].update(theirs="z"), False, True),
    ("all labels removed", lambda live: live["metadata"].pop("labels"), True, True),
    ("finalizer", lambda live: live["metadata"].update(finalizers=[]), True, True),
    ("owner", lambda live: live["metadata"].update(ownerReferences=[{"uid": "live"}]), True, True),
    ("uid", lambda live: live["metadata"].update(uid="v"), False, True),
    ("content", lambda live: live["data"].update(a="2"), False, True),
    ("deletion", lambda live: live["metadata"].update(deletionTimestamp="t"), False, True),
]


@pytest.mark.parametrize(
    ("change", "ownership", "fingerprint"), [row[1:] for row in CHANGES], ids=[row[0] for row in CHANGES]
)
def test_ownership_hash_and_fingerprint_change_only_for_relevant_edits(
    change: Change, ownership: bool, fingerprint: bool
) -> None:
    after = copy.deepcopy(LIVE)
    change(after)
    hash_changed = hash_ownership(KEY, after["metadata"]) != hash_ownership(KEY, LIVE["metadata"])
    assert (hash_changed, compute_fingerprint(KEY, after) != compute_fingerprint(KEY, LIVE)) == (ownership, fingerprint)


def test_ownership_hash_is_empty_without_own_entry() -> None:
    assert hash_ownership(KEY, {}) == ""
    bare = {"manager": "rendimiento-addons", "operation": "Apply"}
    assert hash_ownership(KEY, {"managedFields": [bare]}) not in ("", hash_ownership(KEY, LIVE["metadata"]))
    assert compute_fingerprint(KEY, {"metadata": {"name": "a"}}) != compute_fingerprint(
        KEY, {"metadata": {"name": "b"}}
    )


def test_hashing_does_not_modify_object() -> None:
    before = copy.deepcopy(LIVE)
    compute_fingerprint(KEY, LIVE)
    hash_ownership(KEY, LIVE["metadata"])
    assert before == LIVE


def test_applied_state_comes_from_response_and_desired_object() -> None:
    desired = {"kind": "ConfigMap"}
    assert build_applied_state(KEY, LIVE, desired, "c/1") == AppliedState(
        "u", "7", 2, hash_ownership(KEY, LIVE["metadata"]), hash_desired_object(KEY, desired), "c/1"
    )
    assert hash_desired_object(KEY, desired) != hash_desired_object(b"other", desired)


def test_fingerprint_ignores_aggregated_rbac_rules() -> None:
    def role(rules: list[Any], *managers: str, **fields: Any) -> dict[str, Any]:
        entries = [{"manager": manager, "operation": "Apply", "fieldsV1": {}} for manager in ("ours", *managers)]
        return {"kind": "ClusterRole", "metadata": {"name": "a", "managedFields": entries}, "rules": rules, **fields}

    aggregation = {"aggregationRule": {"clusterRoleSelectors": [{"matchLabels": {"a": "b"}}]}}
    before = compute_fingerprint(KEY, role([], **aggregation))
    assert (
        compute_fingerprint(KEY, role([{"verbs": ["get"]}], "clusterrole-aggregation-controller", **aggregation))
        == before
    )
    assert compute_fingerprint(KEY, role([], "other", **aggregation)) != before
    assert compute_fingerprint(KEY, role([])) != compute_fingerprint(KEY, role([{"verbs": ["get"]}]))
