"""Compute the hashes that prove an object is unchanged."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import AppliedFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.drift.fingerprints import (
    body_hash,
    facts_of,
    ownership_hash,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import fingerprint, own_entry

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
    ("entries", "found"),
    [
        (None, None),
        ([], None),
        ([{"manager": "rendimiento-addons", "operation": "Update"}], None),
        ([{"manager": "rendimiento-addons", "operation": "Apply", "subresource": "status"}], None),
        ([{"manager": "other", "operation": "Apply"}, OURS], OURS),
    ],
)
def test_finds_own_apply_entry_in_managed_fields(entries: Any, found: Any) -> None:
    assert own_entry({"managedFields": entries}) == found


# Name, change, whether the ownership hash changes, whether the fingerprint changes.
CHANGES: list[tuple[str, Change, bool, bool]] = [
    ("nothing", lambda o: None, False, False),
    ("status", lambda o: o.update(status={"x": 2}), False, False),
    ("resourceVersion", lambda o: o["metadata"].update(resourceVersion="8"), False, False),
    ("generation", lambda o: o["metadata"].update(generation=3), False, False),
    ("a status entry", lambda o: o["metadata"]["managedFields"].pop(), False, False),
    ("our time", lambda o: o["metadata"]["managedFields"][1].update(time="later"), True, False),
    ("their time", lambda o: o["metadata"]["managedFields"][0].update(time="later"), False, False),
    ("their entry", lambda o: o["metadata"]["managedFields"].pop(0), False, True),
    ("our entry gone", lambda o: o["metadata"]["managedFields"].pop(1), True, True),
    ("our fields", lambda o: o["metadata"]["managedFields"][1]["fieldsV1"].update({"f:x": {}}), True, True),
    ("our apiVersion", lambda o: o["metadata"]["managedFields"][1].update(apiVersion="v2"), True, True),
    ("owned label", lambda o: o["metadata"]["labels"].update(mine="z"), True, True),
    ("owned label gone", lambda o: o["metadata"]["labels"].pop("mine"), True, True),
    ("owned annotation", lambda o: o["metadata"]["annotations"].update(note="z"), True, True),
    ("foreign label", lambda o: o["metadata"]["labels"].update(theirs="z"), False, True),
    ("all labels gone", lambda o: o["metadata"].pop("labels"), True, True),
    ("finalizer", lambda o: o["metadata"].update(finalizers=[]), True, True),
    ("owner", lambda o: o["metadata"].update(ownerReferences=[{"uid": "o"}]), True, True),
    ("uid", lambda o: o["metadata"].update(uid="v"), False, True),
    ("content", lambda o: o["data"].update(a="2"), False, True),
    ("deletion", lambda o: o["metadata"].update(deletionTimestamp="t"), False, True),
]


@pytest.mark.parametrize(("change", "own", "print_"), [row[1:] for row in CHANGES], ids=[row[0] for row in CHANGES])
def test_ownership_hash_and_fingerprint_change_only_for_relevant_edits(change: Change, own: bool, print_: bool) -> None:
    after = copy.deepcopy(LIVE)
    change(after)
    moved = ownership_hash(KEY, after["metadata"]) != ownership_hash(KEY, LIVE["metadata"])
    assert (moved, fingerprint(KEY, after) != fingerprint(KEY, LIVE)) == (own, print_)


def test_ownership_hash_is_empty_without_own_entry() -> None:
    assert ownership_hash(KEY, {}) == ""
    bare = {"manager": "rendimiento-addons", "operation": "Apply"}
    assert ownership_hash(KEY, {"managedFields": [bare]}) not in ("", ownership_hash(KEY, LIVE["metadata"]))
    assert fingerprint(KEY, {"metadata": {"name": "a"}}) != fingerprint(KEY, {"metadata": {"name": "b"}})


def test_hashing_does_not_modify_object() -> None:
    before = copy.deepcopy(LIVE)
    fingerprint(KEY, LIVE)
    ownership_hash(KEY, LIVE["metadata"])
    assert before == LIVE


def test_applied_facts_come_from_response_and_desired_object() -> None:
    body = {"kind": "ConfigMap"}
    assert facts_of(KEY, LIVE, body, "c/1") == AppliedFacts(
        "u", "7", 2, ownership_hash(KEY, LIVE["metadata"]), body_hash(KEY, body), "c/1"
    )
    assert body_hash(KEY, body) != body_hash(b"other", body)


def test_fingerprint_ignores_aggregated_rbac_rules() -> None:
    def role(rules: list[Any], *managers: str, **fields: Any) -> dict[str, Any]:
        entries = [{"manager": manager, "operation": "Apply", "fieldsV1": {}} for manager in ("ours", *managers)]
        return {"kind": "ClusterRole", "metadata": {"name": "a", "managedFields": entries}, "rules": rules, **fields}

    gathering = {"aggregationRule": {"clusterRoleSelectors": [{"matchLabels": {"a": "b"}}]}}
    before = fingerprint(KEY, role([], **gathering))
    assert fingerprint(KEY, role([{"verbs": ["get"]}], "clusterrole-aggregation-controller", **gathering)) == before
    assert fingerprint(KEY, role([], "other", **gathering)) != before
    assert fingerprint(KEY, role([])) != fingerprint(KEY, role([{"verbs": ["get"]}]))
