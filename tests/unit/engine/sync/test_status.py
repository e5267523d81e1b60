"""Tests for computing the status of an Addon resource."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import ObjectResult, Outcome
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.status import status_after
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import Takeover, YieldedField
from tests.support.fake_run import COMMIT, FACTS, FakeRun, inventory, item, key, synced

SAME = item("a", owner="app", facts=FACTS)
HAS_A = inventory(a="applied")
SETTLED = synced(
    objects=HAS_A,
    preview={"counts": {}, "digest": ""},
    revision=COMMIT[:12],
    appliedSyncRequest=0,
    adopted=False,
    conditions=[
        {"type": kind, "status": "True", "reason": "Synced", "lastTransitionTime": "before", "message": ""}
        for kind in ("Synced", "Healthy", "Ready")
    ],
)


def after(run: FakeRun, outcome: Outcome) -> dict[str, Any]:
    return status_after(run.session, "app", outcome)


def conditions(status: dict[str, Any]) -> dict[str, tuple[str, bool]]:
    """Return the status of each condition type and whether its transition time changed."""
    return {one["type"]: (one["status"], one["lastTransitionTime"] != "before") for one in status["conditions"]}


def test_unchanged_status_is_not_written(run: FakeRun) -> None:
    run.add("app", items=[SAME], status=SETTLED)
    assert after(run, Outcome("app", phase="Synced")) == {}


def test_writes_only_changed_status_fields_and_timestamp(run: FakeRun) -> None:
    run.add("app", items=[SAME], status={**SETTLED, "renderKey": "old"})
    changes = after(run, Outcome("app", phase="Synced"))
    assert set(changes) == {"renderKey", "lastSynced"}
    assert changes["renderKey"] == "render key"


def test_first_sync_writes_full_status(run: FakeRun) -> None:
    run.add("app", items=[SAME], status={}, spec={"syncRequest": 5}, plan={"sync_request": 4})
    changes = after(run, Outcome("app", phase="Synced", healthy=True))
    facts = [
        changes[name] for name in ("phase", "revision", "appliedHash", "renderKey", "appliedSyncRequest", "adopted")
    ]
    assert facts == ["Synced", COMMIT[:12], "digest", "render key", 4, False]
    assert changes["objects"] == HAS_A
    assert conditions(changes) == dict.fromkeys(("Synced", "Healthy", "Ready"), ("True", True))
    assert "world" not in changes
    assert [entry["outcome"] for entry in changes["history"]] == ["Synced"]


@pytest.mark.parametrize(
    ("outcome", "expected"),
    [
        (Outcome("app", phase="Synced", healthy=True), {"Synced": "True", "Healthy": "True", "Ready": "True"}),
        (Outcome("app", phase="Synced"), {"Synced": "True", "Healthy": "True", "Ready": "True"}),
        (Outcome("app", phase="Error"), {"Synced": "False", "Healthy": "True", "Ready": "False"}),
        (Outcome("app", phase="Blocked"), {"Synced": "False", "Healthy": "True", "Ready": "False"}),
        (Outcome("app", phase="Suspended"), {"Synced": "True", "Healthy": "True", "Ready": "True"}),
        # Fully applied but not ready: synced but not healthy.
        (Outcome("app", phase="Error", healthy=False), {"Synced": "True", "Healthy": "False", "Ready": "False"}),
        (Outcome("app", phase="Error", healthy=False, planned={"create": 1}),
         {"Synced": "False", "Healthy": "False", "Ready": "False"}),
    ],
)  # fmt: skip
def test_transition_time_changes_only_with_condition_status(
    run: FakeRun, outcome: Outcome, expected: dict[str, str]
) -> None:
    run.add("app", items=[SAME], status=SETTLED)
    states = conditions({**SETTLED, **after(run, outcome)})
    assert states == {kind: (state, state != "True") for kind, state in expected.items()}


@pytest.mark.parametrize(
    ("pruned", "gone", "expected"),
    [
        ([], [], "False"),
        ([ObjectResult(key("left"))], [], "False"),
        ([ObjectResult(key("left"))], [key("left")], "True"),
        ([], [key("left")], "True"),
    ],
    ids=["never-began", "still-being-deleted", "deleted", "was-gone-already"],
)
def test_unready_addon_is_synced_only_when_pruned_objects_are_gone(
    run: FakeRun, pruned: list[ObjectResult], gone: list[ObjectKey], expected: str
) -> None:
    run.serves().add("app", items=[SAME, item("left", "prune", owner="app", uid="left")], status=SETTLED)
    changes = after(run, Outcome("app", phase="Error", healthy=False, pruned=pruned, gone=gone))
    assert conditions({**SETTLED, **changes})["Synced"][0] == expected


def test_conditions_are_unknown_for_new_suspended_addon(run: FakeRun) -> None:
    run.add("app", status={})
    states = conditions(after(run, Outcome("app", phase="Suspended")))
    assert {kind: state for kind, (state, _moved) in states.items()} == {
        "Synced": "Unknown",
        "Healthy": "Unknown",
        "Ready": "False",
    }


def test_keeps_conditions_of_other_writers(run: FakeRun) -> None:
    foreign = {"type": "Reviewed", "status": "True", "by": "somebody"}
    status = {**SETTLED, "conditions": [foreign, *SETTLED["conditions"]]}
    run.add("app", items=[SAME], status=status)
    changes = after(run, Outcome("app", phase="Error", message="x", healthy=False))
    assert changes["conditions"][-1] == foreign
    settled = {**status, "conditions": [*SETTLED["conditions"], foreign]}
    run.add_record("app", settled)
    assert after(run, Outcome("app", phase="Synced")) == {}


@pytest.mark.parametrize(
    ("outcome", "items", "objects"),
    [
        # Nothing was applied, so the inventory does not change.
        (Outcome("app", phase="Blocked"), [item("a", "update"), item("b", "create")], None),
        (Outcome("app", phase="Error"), [item("a", "update")], None),
        # The inventory was written ahead and the apply failed. Objects that may exist stay in it.
        (Outcome("app", phase="Error", inventory_ahead=True), [item("a", "update")], None),
        (Outcome("app", phase="Error", inventory_ahead=True), [item("a", "keep", kept_as="retained")], "retained"),
        (Outcome("app", phase="Synced"), [item("a", "keep", kept_as="stale")], "stale"),
    ],
)
def test_inventory_is_unchanged_unless_objects_changed_state(
    run: FakeRun, outcome: Outcome, items: list[PlanItem], objects: str | None
) -> None:
    run.add("app", items=items, status=SETTLED)
    changes = after(run, outcome)
    assert changes.get("objects") == (inventory(a=objects) if objects else None)  # type: ignore[arg-type]


def test_records_verified_objects_together_with_other_changes(run: FakeRun) -> None:
    newer = replace(FACTS, resource_version="8")
    run.add("app", items=[replace(SAME, facts=newer)], status={**SETTLED, "renderKey": "old"})
    assert after(run, Outcome("app", phase="Synced"))["objects"] == inventory(newer, a="applied")


def test_unplanned_addon_keeps_inventory_and_digests(run: FakeRun) -> None:
    run.add("app", objects=None, status=SETTLED)
    changes = after(run, Outcome("app", phase="Error", message="add-on app: bad YAML", error="add-on app: bad YAML"))
    assert set(changes) == {"phase", "message", "conditions", "history", "lastSynced"}


def test_status_preview_lists_pending_changes(run: FakeRun) -> None:
    items = [
        item("a", "update", owner="", before="a: 1\n", after="a: 2\n"),
        item("b", "blocked", "unknown", reason="no right"),
        item("c"),
        item("d", "keep", "unknown", reason="protected"),
    ]
    run.add("app", items=items, status=SETTLED)
    assert after(run, Outcome("app", phase="Blocked", message="m"))["preview"] == {
        "counts": {"update": 1, "blocked": 1, "unknown": 2, "unchanged": 1, "keep": 1},
        "digest": "plan digest",
        "items": [
            {"object": "ConfigMap web/a", "action": "update", "verdict": "verified", "diff": items[0].unified()},
            {"object": "ConfigMap web/b", "action": "blocked", "verdict": "unknown", "reason": "no right"},
        ],
    }


def test_status_preview_lists_field_ownership_changes(run: FakeRun) -> None:
    made = item(
        "a",
        "update",
        reason="r" * 5000,
        takes_over=[Takeover("kubectl", f".spec.f{number}") for number in range(15)],
        yields=[YieldedField(".spec.replicas", "hpa", "autoscaled"), YieldedField(".x", "", "made up")],
        absorbs=["helm"],
        removes=[".metadata.annotations.x"],
    )
    run.add("app", items=[made], status=SETTLED)
    (entry,) = after(run, Outcome("app", phase="Blocked"))["preview"]["items"]
    assert entry["takesOver"] == [*(f".spec.f{number} from kubectl" for number in range(10)), "… 5 more"]
    assert entry["yields"] == [".spec.replicas to hpa: autoscaled", ".x to nobody: made up"]
    assert (entry["absorbs"], entry["removes"]) == (["helm"], [".metadata.annotations.x"])
    assert len(entry["reason"]) == 2000


def test_truncated_status_preview_keeps_prunes(run: FakeRun) -> None:
    items = [*(item(f"o{number}", "create") for number in range(150)), item("left", "prune", owner="app")]
    run.add("app", items=items, status=SETTLED)
    preview = after(run, Outcome("app", phase="OutOfSync"))["preview"]
    assert (len(preview["items"]), preview["items"][-1]["object"], preview["cut"]) == (
        100,
        "ConfigMap web/left",
        "51 more objects",
    )


@pytest.mark.parametrize(("count", "lines", "shown"), [(150, 1, 100), (100, 400, 73), (1, 100_000, 1)])
def test_status_preview_is_bounded_and_reports_truncation(run: FakeRun, count: int, lines: int, shown: int) -> None:
    text = "\n".join(f"line {number}" for number in range(lines)) + "\n"
    run.add("app", items=[item(f"o{number}", "create", after=text) for number in range(count)], status=SETTLED)
    preview = after(run, Outcome("app", phase="OutOfSync"))["preview"]
    assert len(preview["items"]) == shown
    assert preview.get("cut") == (f"{count - shown} more objects" if shown < count else None)
    assert max(len(entry["diff"]) for entry in preview["items"]) <= 3000
    assert ("more lines" in preview["items"][0]["diff"]) is (lines > 100)
    assert len(json.dumps(preview)) < 260_000


def test_status_messages_are_truncated(run: FakeRun) -> None:
    run.add("app", status=SETTLED)
    changes = after(run, Outcome("app", phase="Error", message="x" * 5000))
    assert len(changes["message"]) == 2000
    assert {len(one["message"]) for one in changes["conditions"]} == {0, 200}
