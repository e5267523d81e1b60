"""Rank plan items and summarize their warnings and ownership changes."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import OwnershipChanges, Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import (
    format_ownership_changes,
    format_warnings,
    get_display_rank,
    get_pending_items,
    get_reportable_items,
    select_top_items,
    truncate_lines,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import (
    FieldTakeover,
    IgnoredField,
    ManagedFieldsRepair,
    SharedField,
)
from tests.support.fake_run import make_item
from tests.unit.engine.report.builders import make_addon, make_full_addon, make_reason

TAKEOVERS = [FieldTakeover("kubectl", ".spec.replicas")]


def join_names(items: list[PlanItem]) -> str:
    return " ".join(item.key.name for item in items)


def test_ranks_destructive_and_blocked_items_first() -> None:
    items = [
        make_item("kept", "keep"),
        make_item("new", "create"),
        make_item("takeover", "create", ownership=OwnershipChanges(takeovers=TAKEOVERS)),
        make_item("updated", "update"),
        make_item("migrated", "adopt", ownership=OwnershipChanges(migrated_managers=["helm"])),
        make_item("unknown", "create", "unknown"),
        make_item("rejected", "blocked"),
        make_item("replaced", "replace"),
        make_item("pruned", "prune"),
    ]
    ranked = sorted(items, key=get_display_rank)
    assert join_names(ranked) == "replaced pruned unknown rejected takeover migrated updated new kept"


@pytest.mark.parametrize(
    ("limit", "selected"), [(0, ""), (1, "stale"), (2, "a stale"), (3, "a b stale"), (9, "a b stale")]
)
def test_most_important_items_keep_their_original_order(limit: int, selected: str) -> None:
    items = [make_item("a", "create"), make_item("b", "create"), make_item("stale", "prune")]
    assert join_names(select_top_items(items, limit)) == selected


def test_pending_items_exclude_kept_and_unchanged_objects() -> None:
    plan = make_full_addon().plan
    assert plan is not None
    assert join_names(get_pending_items(plan)) == "new text simulated updated adopted replaced pruned rejected unknown"


def test_unknown_change_is_listed_once() -> None:
    items = [make_item("a", "update", "unknown")]
    assert get_pending_items(Plan("app", "", "", items)) == items


def test_ignored_fields_are_reported_but_generated_fields_are_not() -> None:
    generated, ignored = (
        IgnoredField(".data.a", "", Reason(code)) for code in (Code.GENERATED_VALUE, Code.IGNORE_RULE)
    )
    items = [
        make_item("a", ownership=OwnershipChanges(ignored_fields=[generated])),
        make_item("b", ownership=OwnershipChanges(ignored_fields=[generated, ignored])),
        make_item("c", "update", ownership=OwnershipChanges(ignored_fields=[generated])),
    ]
    assert join_names(get_reportable_items(Plan("app", "", "", items))) == "b c"


@pytest.mark.parametrize(
    ("items", "lines"),
    [
        ([], []),
        ([make_item("a", warnings=["old", "old"])], ["ConfigMap web/a: old"]),
        ([make_item(name, warnings=["old"]) for name in "ab"], ["ConfigMap web/a: old (and 1 more object)"]),
        ([make_item(f"o{number}", warnings=["old"]) for number in range(1000)],
         ["ConfigMap web/o0: old (and 999 more objects)"]),
        ([make_item("a", warnings=[f"w{number}" for number in range(1000)])],
         ["ConfigMap web/a: w0", "ConfigMap web/a: w1", "… 998 more warnings"]),
        ([make_item("a", warnings=["two\nlines\x1b[2J"])], ["ConfigMap web/a: two lines\ufffd[2J"]),
    ],
)  # fmt: skip
def test_repeated_warnings_are_reported_once(items: list[PlanItem], lines: list[str]) -> None:
    assert format_warnings(items, 2) == lines


def test_ownership_changes_are_summarized_in_lines() -> None:
    reason, repair = make_reason("details"), ManagedFieldsRepair("helm", "x.io/v1")
    ownership = OwnershipChanges(
        takeovers=TAKEOVERS * 3,
        shared_fields=[SharedField("flux", ".data.a")],
        ignored_fields=[IgnoredField(".spec.replicas", "hpa", reason), IgnoredField(".x", "", reason)],
        migrated_managers=["helm", "kubectl\n"],
        removed_fields=[".metadata.annotations.x"],
        repairs=[repair],
    )
    assert format_ownership_changes(make_item("a", "update", ownership=ownership), 2) == [
        "takes over .spec.replicas from kubectl",
        "takes over .spec.replicas from kubectl",
        "… 1 more",
        "shares .data.a with flux",
        "ignores .spec.replicas (managed by hpa): details",
        "ignores .x: details",
        "migrates field ownership from helm",
        "migrates field ownership from kubectl",
        "removes .metadata.annotations.x",
        f"repairs {repair.description}",
    ]
    assert format_ownership_changes(make_item("a", "update"), 2) == []


def test_truncated_list_counts_omitted_lines() -> None:
    assert (truncate_lines(["a", "b"], 2), truncate_lines(["a", "b", "c"], 2)) == (["a", "b"], ["a", "b", "… 1 more"])


def test_addon_without_plan_is_pending_if_result_is() -> None:
    assert [make_addon("x", None, {"pending": True}).pending, make_addon("x", None).pending] == [True, False]
    # Pausing an add-on does not hide its changes from the reviewer.
    assert make_addon("x", [make_item("a", "create")], {"pending": False}).pending is True
