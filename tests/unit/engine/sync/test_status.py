"""Tests for computing the status of an Addon resource."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import (
    GateResult,
    LiveState,
    OwnershipChanges,
    PlanItem,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.status import build_final_status
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import ObjectDiff
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import FieldTakeover, IgnoredField
from tests.support.fake_run import COMMIT, FACTS, FakeRun, make_inventory, make_item, make_key, make_synced_status
from tests.support.objects import secret

OWNED = LiveState(owner="app")
REASON = Reason(Code.CHECK_FAILED, error="details")
UNCHANGED = make_item("a", live=OWNED, applied_state=FACTS)
INVENTORY = make_inventory(a="applied")
SYNCED = make_synced_status(
    objects=INVENTORY,
    preview={"counts": {}, "digest": ""},
    revision=COMMIT[:12],
    conditions=[
        {"type": kind, "status": "True", "reason": "Synced", "lastTransitionTime": "before", "message": ""}
        for kind in ("Synced", "Healthy", "Ready")
    ],
)


def compute_changes(run: FakeRun, result: AddonResult) -> dict[str, Any]:
    """Return the JSON fields in which the final status differs from the current one. Removed fields are None."""
    addon = run.addon("app")
    old, new = addon.resource.status.to_json(), build_final_status(addon, result).to_json()
    return {key: new.get(key) for key in old | new if old.get(key) != new.get(key)}


def get_conditions(status: dict[str, Any]) -> dict[str, tuple[str, bool]]:
    """Return the status of each condition type and whether its transition time changed."""
    return {entry["type"]: (entry["status"], entry["lastTransitionTime"] != "before") for entry in status["conditions"]}


def test_unchanged_status_is_not_written(run: FakeRun) -> None:
    run.add("app", items=[UNCHANGED], status=SYNCED)
    assert compute_changes(run, AddonResult("app", phase="Synced")) == {}


def test_writes_only_changed_status_fields_and_timestamp(run: FakeRun) -> None:
    run.add("app", items=[UNCHANGED], status={**SYNCED, "renderKey": "old"})
    changes = compute_changes(run, AddonResult("app", phase="Synced"))
    assert set(changes) == {"renderKey", "lastSynced"}
    assert changes["renderKey"] == "render key"


def test_first_sync_writes_full_status(run: FakeRun) -> None:
    run.add("app", items=[UNCHANGED], status={}, spec={"syncRequest": 5}, plan={"gate": GateResult(sync_request=4)})
    changes = compute_changes(run, AddonResult("app", phase="Synced", healthy=True))
    values = [
        changes.get(name) for name in ("phase", "revision", "appliedHash", "renderKey", "appliedSyncRequest", "adopted")
    ]
    assert values == ["Synced", COMMIT[:12], "digest", "render key", 4, None]
    assert changes["objects"] == INVENTORY
    assert get_conditions(changes) == dict.fromkeys(("Synced", "Healthy", "Ready"), ("True", True))
    assert "mutatorsHash" not in changes
    assert [entry["outcome"] for entry in changes["history"]] == ["Synced"]


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        (AddonResult("app", phase="Synced", healthy=True), {"Synced": "True", "Healthy": "True", "Ready": "True"}),
        (AddonResult("app", phase="Synced"), {"Synced": "True", "Healthy": "True", "Ready": "True"}),
        (AddonResult("app", phase="Error"), {"Synced": "False", "Healthy": "True", "Ready": "False"}),
        (AddonResult("app", phase="Blocked"), {"Synced": "False", "Healthy": "True", "Ready": "False"}),
        (AddonResult("app", phase="Suspended"), {"Synced": "True", "Healthy": "True", "Ready": "True"}),
        # Fully applied but not ready: synced but not healthy.
        (AddonResult("app", phase="Error", healthy=False), {"Synced": "True", "Healthy": "False", "Ready": "False"}),
        (AddonResult("app", phase="Error", healthy=False, planned_counts={"create": 1}),
         {"Synced": "False", "Healthy": "False", "Ready": "False"}),
    ],
)  # fmt: skip
def test_transition_time_changes_only_with_condition_status(
    run: FakeRun, result: AddonResult, expected: dict[str, str]
) -> None:
    run.add("app", items=[UNCHANGED], status=SYNCED)
    states = get_conditions({**SYNCED, **compute_changes(run, result)})
    assert states == {kind: (state, state != "True") for kind, state in expected.items()}


@pytest.mark.parametrize(
    ("pruned", "missing", "expected"),
    [
        ([], [], "False"),
        ([make_key("stale")], [], "False"),
        ([make_key("stale")], [make_key("stale")], "True"),
        ([], [make_key("stale")], "True"),
    ],
    ids=["not-started", "still-being-deleted", "deleted", "already-missing"],
)
def test_unready_addon_is_synced_only_when_pruned_objects_are_gone(
    run: FakeRun, pruned: list[ObjectKey], missing: list[ObjectKey], expected: str
) -> None:
    run.add("app", items=[UNCHANGED, make_item("stale", "prune", live=LiveState("stale-uid", "app"))], status=SYNCED)
    changes = compute_changes(
        run, AddonResult("app", phase="Error", healthy=False, pruned=pruned, missing_objects=missing)
    )
    assert get_conditions({**SYNCED, **changes})["Synced"][0] == expected


def test_conditions_are_unknown_for_new_suspended_addon(run: FakeRun) -> None:
    run.add("app", status={})
    states = get_conditions(compute_changes(run, AddonResult("app", phase="Suspended")))
    assert {kind: state for kind, (state, _changed) in states.items()} == {
        "Synced": "Unknown",
        "Healthy": "Unknown",
        "Ready": "False",
    }


def test_keeps_conditions_of_other_writers(run: FakeRun) -> None:
    external = {"type": "Reviewed", "status": "True", "lastTransitionTime": "before", "by": "user"}
    status = {**SYNCED, "conditions": [external, *SYNCED["conditions"]]}
    run.add("app", items=[UNCHANGED], status=status)
    changes = compute_changes(run, AddonResult("app", phase="Error", message="x", healthy=False))
    assert changes["conditions"][-1] == external
    reordered = {**status, "conditions": [*SYNCED["conditions"], external]}
    run.add_addon_resource("app", reordered)
    assert compute_changes(run, AddonResult("app", phase="Synced")) == {}


@pytest.mark.parametrize(
    ("result", "items", "objects"),
    [
        # Nothing was applied, so the inventory does not change.
        (AddonResult("app", phase="Blocked"), [make_item("a", "update"), make_item("b", "create")], None),
        (AddonResult("app", phase="Error"), [make_item("a", "update")], None),
        # The inventory was written ahead and the apply failed. Objects that may exist stay in it.
        (AddonResult("app", phase="Error", write_ahead_done=True), [make_item("a", "update")], None),
        (
            AddonResult("app", phase="Error", write_ahead_done=True),
            [make_item("a", "keep", kept_state="retained")],
            "retained",
        ),
        (AddonResult("app", phase="Synced"), [make_item("a", "keep", kept_state="stale")], "stale"),
    ],
)
def test_inventory_is_unchanged_unless_objects_changed_state(
    run: FakeRun, result: AddonResult, items: list[PlanItem], objects: str | None
) -> None:
    run.add("app", items=items, status=SYNCED)
    changes = compute_changes(run, result)
    assert changes.get("objects") == (make_inventory(a=objects) if objects else None)  # type: ignore[arg-type]


def test_records_verified_objects_together_with_other_changes(run: FakeRun) -> None:
    newer = replace(FACTS, resource_version="8")
    run.add("app", items=[replace(UNCHANGED, applied_state=newer)], status={**SYNCED, "renderKey": "old"})
    assert compute_changes(run, AddonResult("app", phase="Synced"))["objects"] == make_inventory(newer, a="applied")


def test_unplanned_addon_keeps_inventory_and_digests(run: FakeRun) -> None:
    run.add("app", objects=None, status=SYNCED)
    changes = compute_changes(run, AddonResult("app", "Error", Code.INVALID_YAML, "bad YAML"))
    assert set(changes) == {"phase", "message", "conditions", "history", "lastSynced"}
    assert {entry["reason"] for entry in changes["conditions"]} == {"InvalidYAML"}


def test_status_preview_lists_pending_changes(run: FakeRun) -> None:
    items = [
        make_item("a", "update", live=LiveState(owner=""), diff=ObjectDiff("a: 1\n", "a: 2\n", [])),
        make_item("b", "blocked", "unknown", reason=REASON),
        make_item("c"),
        make_item("d", "keep", "unknown", reason=REASON),
    ]
    run.add("app", items=items, status=SYNCED)
    assert compute_changes(run, AddonResult("app", phase="Blocked", message="m"))["preview"] == {
        "counts": {"update": 1, "blocked": 1, "unknown": 2, "unchanged": 1, "keep": 1},
        "digest": run.get_plan("app").digest,
        "items": [
            {"object": "ConfigMap web/a", "action": "update", "verdict": "verified", "diff": items[0].format_diff()},
            {
                "object": "ConfigMap web/b",
                "action": "blocked",
                "verdict": "unknown",
                "reason": "CheckFailed",
                "message": "details",
            },
        ],
    }


def test_status_preview_lists_field_ownership_changes(run: FakeRun) -> None:
    ownership = OwnershipChanges(
        takeovers=[FieldTakeover("kubectl", f".spec.f{number}") for number in range(15)],
        ignored_fields=[IgnoredField(".spec.replicas", "hpa", REASON)],
        migrated_managers=["helm"],
        removed_fields=[".metadata.annotations.x"],
    )
    item = make_item("a", "update", reason=Reason(Code.CHECK_FAILED, error="r" * 5000), ownership=ownership)
    run.add("app", items=[item], status=SYNCED)
    (entry,) = compute_changes(run, AddonResult("app", phase="Blocked"))["preview"]["items"]
    assert entry["takesOver"] == [*(f".spec.f{number} from kubectl" for number in range(10)), "… 5 more"]
    assert entry["ignoredFields"] == [".spec.replicas: details"]
    assert (entry["migratedManagers"], entry["removedFields"]) == (["helm"], [".metadata.annotations.x"])
    assert len(entry["message"]) == 2000


def test_truncated_status_preview_keeps_prunes(run: FakeRun) -> None:
    items = [*(make_item(f"o{number}", "create") for number in range(150)), make_item("stale", "prune", live=OWNED)]
    run.add("app", items=items, status=SYNCED)
    preview = compute_changes(run, AddonResult("app", phase="OutOfSync"))["preview"]
    assert (len(preview["items"]), preview["items"][-1]["object"], preview["truncated"]) == (
        100,
        "ConfigMap web/stale",
        "51 more objects",
    )


@pytest.mark.parametrize(("count", "lines", "shown"), [(150, 1, 100), (100, 400, 73), (1, 100_000, 1)])
def test_status_preview_is_bounded_and_reports_truncation(run: FakeRun, count: int, lines: int, shown: int) -> None:
    diff = ObjectDiff("", "".join(f"line {number}\n" for number in range(lines)), [])
    run.add("app", items=[make_item(f"o{number}", "create", diff=diff) for number in range(count)], status=SYNCED)
    preview = compute_changes(run, AddonResult("app", phase="OutOfSync"))["preview"]
    assert len(preview["items"]) == shown
    assert preview.get("truncated") == (f"{count - shown} more objects" if shown < count else None)
    assert max(len(entry["diff"]) for entry in preview["items"]) <= 3000
    assert ("more lines" in preview["items"][0]["diff"]) is (lines > 100)
    assert len(json.dumps(preview)) < 260_000


def test_status_messages_are_truncated(run: FakeRun) -> None:
    run.add("app", status=SYNCED)
    changes = compute_changes(run, AddonResult("app", phase="Error", message="x" * 5000))
    assert len(changes["message"]) == 2000
    assert {len(entry["message"]) for entry in changes["conditions"]} == {0, 200}


def test_status_that_differs_only_by_redaction_is_not_written_again(run: FakeRun) -> None:
    items = [make_item("a", "update", ownership=OwnershipChanges(migrated_managers=["helm"]))]
    run.add("app", items=items, objects=[secret("login", "web", {"token": "helm"})], status=SYNCED)
    addon, result = run.addon("app"), AddonResult("app", "Blocked", Code.ADOPTION_REQUIRED, "details")
    stored = addon.redact(build_final_status(addon, result).to_json()) | {"lastSynced": "before"}
    assert stored["preview"]["items"][0]["migratedManagers"] != ["helm"]

    addon = run.add_addon_resource("app", stored).addon("app")

    assert build_final_status(addon, result).last_synced == "before"
