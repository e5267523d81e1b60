"""Format plan items as Ansible diffs and as plain lines."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Action, OwnershipChanges, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.ansible_diff import (
    build_ansible_diff,
    format_diff_lines,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.diff import ObjectDiff
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import FieldTakeover, IgnoredField
from tests.support.fake_run import make_item

HEADER = "ConfigMap web/a (update, verified)"
REASON = Reason(Code.HANDED_OVER, addon="old")


def item(before: str, after: str, action: Action = "update", **fields: Any) -> PlanItem:
    return make_item("a", action, diff=ObjectDiff(before, after, []), **fields)


def lines(count: int, **changed: str) -> str:
    return "".join(f"{changed.get(f'line{number}', number)}\n" for number in range(count))


@pytest.mark.parametrize(
    ("plan_item", "expected"),
    [
        (item("a: 1\n", "a: 2\n"),
         {"before_header": HEADER, "after_header": HEADER, "before": "a: 1\n", "after": "a: 2\n"}),
        (item("", "a: 2\n"), {"before_header": HEADER, "after_header": HEADER, "before": "", "after": "a: 2\n"}),
        (item("", ""), {"prepared": f"{HEADER}\n"}),
        (item("a: 1\n", "a: 1\n", reason=REASON), {"prepared": f"{HEADER}: {REASON}\n"}),
    ],
)  # fmt: skip
def test_each_plan_item_has_one_diff(plan_item: PlanItem, expected: dict[str, str]) -> None:
    assert build_ansible_diff([plan_item, plan_item]) == [expected, expected]


def test_empty_plan_has_no_diff() -> None:
    assert (build_ansible_diff([]), format_diff_lines([])) == ([], [])


def test_change_near_end_of_long_object_is_shown() -> None:
    (diff,) = build_ansible_diff([item(lines(2000), lines(2000, line1500="changed"))])
    assert set(diff) == {"prepared"}
    assert "-1500\n+changed\n" in diff["prepared"]
    assert diff["prepared"].startswith(f"--- {HEADER}\n+++ {HEADER}\n")
    assert diff["prepared"].count("\n") < 15


def test_long_diff_is_truncated_with_line_count() -> None:
    (diff,) = build_ansible_diff([item("", lines(5000))])
    assert diff["prepared"].count("\n") == 403
    assert diff["prepared"].endswith("… 4601 more lines\n")


def test_diff_is_available_as_plain_lines() -> None:
    items = [item("a: 1\n", "a: 2\n"), item("", "", reason=REASON)]
    assert format_diff_lines(items) == [
        f"--- {HEADER}",
        f"+++ {HEADER}",
        "@@ -1,1 +1,1 @@",
        "-a: 1",
        "+a: 2",
        f"{HEADER}: {REASON}",
    ]


def test_ownership_changes_follow_the_diff() -> None:
    plan_item = item(
        "a: 1\n",
        "a: 2\n",
        ownership=OwnershipChanges(
            takeovers=[FieldTakeover("kubectl", ".spec.replicas")],
            ignored_fields=[IgnoredField(".spec.paused", "rollout", Reason(Code.AUTOSCALED, autoscaler="two\nlines"))],
            migrated_managers=["helm"],
            removed_fields=[".metadata.annotations.x"],
        ),
        warnings=["deprecated\x1b[2J"],
    )
    details = [
        "  takes over .spec.replicas from kubectl",
        "  ignores .spec.paused (managed by rollout): scaled by two lines",
        "  migrates field ownership from helm",
        "  removes .metadata.annotations.x",
        "  warning: deprecated\ufffd[2J",
    ]
    assert build_ansible_diff([plan_item])[1:] == [{"prepared": "".join(f"{line}\n" for line in details)}]
    assert format_diff_lines([plan_item])[-5:] == details


def test_shows_most_important_diffs_and_counts_the_rest() -> None:
    created = [item("", f"a: {number}\n", "create") for number in range(1999)]
    pruned = item("a: 1\n", "", "prune")
    more = "… 1900 more objects; set addon_plan_file to see all changes"
    diffs, lines = build_ansible_diff([*created, pruned]), format_diff_lines([*created, pruned])
    assert (len(diffs), diffs[-1]) == (101, {"prepared": f"{more}\n"})
    assert diffs[-2]["before_header"] == "ConfigMap web/a (prune, verified)"
    assert lines[-1] == more
    assert sum(line.startswith("---") for line in lines) == 100


def test_total_diff_size_is_bounded() -> None:
    huge = [item("", "x" * 3_000_000 + "\n") for _ in range(5)]
    long = [item("", "".join(f"{'y' * 90}\n" for _ in range(399))) for _ in range(95)]
    diffs = build_ansible_diff([*huge, *long])
    assert sum(len(text) for diff in diffs for text in diff.values()) < 1_500_000
    assert diffs[-1] == {"prepared": f"{HEADER}: diff omitted because the output is too long; see addon_plan_file\n"}
    assert max(map(len, format_diff_lines(huge))) < 2100
    changing = item("".join(f"{'y' * 480}\n" for _ in range(300)), "".join(f"{'z' * 480}\n" for _ in range(300)))
    (diff,) = build_ansible_diff([changing])
    assert len(diff["prepared"]) < 61_000
    assert diff["prepared"].endswith("more lines\n")
    assert sum(map(len, format_diff_lines([changing] * 100))) < 1_200_000
