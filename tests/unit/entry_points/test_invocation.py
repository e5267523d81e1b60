"""Convert step results and diffs to Ansible module results."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import Result, diff_lines, diff_of
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import Takeover, YieldedField

HEADER = "ConfigMap web/a (update, verified)"


def item(before: str, after: str, **fields: Any) -> PlanItem:
    return PlanItem(
        ObjectKey("", "ConfigMap", "web", "a"), "v1", "update", "verified", before=before, after=after, **fields
    )


def lines(count: int, **changed: str) -> str:
    return "".join(f"{changed.get(f'line{number}', number)}\n" for number in range(count))


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        (Result(), {"changed": False}),
        (Result(changed=True, values={"run": "/x"}), {"changed": True, "run": "/x"}),
        (Result(diff=[{"prepared": "x"}], report=["r"], warnings=["w"]),
         {"changed": False, "diff": [{"prepared": "x"}], "report": ["r"], "warnings": ["w"]}),
        (Result(diff=[]), {"changed": False, "diff": []}),
        (Result(stats={"a": 1}),
         {"changed": False, "ansible_stats": {"data": {"a": 1}, "per_host": False, "aggregate": True}}),
        (Result(changed=True, failure="why"), {"changed": True, "failed": True, "msg": "why"}),
    ],
)  # fmt: skip
def test_result_converts_to_ansible_format(result: Result, expected: dict[str, Any]) -> None:
    assert result.to_ansible() == expected


@pytest.mark.parametrize(
    ("made", "expected"),
    [
        (item("a: 1\n", "a: 2\n"),
         {"before_header": HEADER, "after_header": HEADER, "before": "a: 1\n", "after": "a: 2\n"}),
        (item("", "a: 2\n"), {"before_header": HEADER, "after_header": HEADER, "before": "", "after": "a: 2\n"}),
        (item("", ""), {"prepared": f"{HEADER}\n"}),
        (item("a: 1\n", "a: 1\n", reason="label only"), {"prepared": f"{HEADER}: label only\n"}),
    ],
)  # fmt: skip
def test_each_plan_item_has_one_diff(made: PlanItem, expected: dict[str, str]) -> None:
    assert diff_of([made, made]) == [expected, expected]


def test_empty_plan_has_no_diff() -> None:
    assert (diff_of([]), diff_lines([])) == ([], [])


def test_change_near_end_of_long_object_is_shown() -> None:
    (diff,) = diff_of([item(lines(2000), lines(2000, line1500="changed"))])
    assert set(diff) == {"prepared"}
    assert "-1500\n+changed\n" in diff["prepared"]
    assert diff["prepared"].startswith(f"--- {HEADER}\n+++ {HEADER}\n")
    assert diff["prepared"].count("\n") < 15


def test_long_diff_is_truncated_with_line_count() -> None:
    (diff,) = diff_of([item("", lines(5000))])
    assert diff["prepared"].count("\n") == 403
    assert diff["prepared"].endswith("… 4601 more lines\n")


def test_diff_is_available_as_plain_lines() -> None:
    made = [item("a: 1\n", "a: 2\n"), item("", "", reason="why")]
    assert diff_lines(made) == [f"--- {HEADER}", f"+++ {HEADER}", "@@ -1,1 +1,1 @@", "-a: 1", "+a: 2", f"{HEADER}: why"]


def test_ownership_changes_follow_the_diff() -> None:
    made = item(
        "a: 1\n",
        "a: 2\n",
        takes_over=[Takeover("kubectl", ".spec.replicas")],
        yields=[YieldedField(".spec.paused", "rollout", "paused\nby hand")],
        absorbs=["helm"],
        removes=[".metadata.annotations.x"],
        warnings=["deprecated\x1b[2J"],
    )
    facts = [
        "  takes .spec.replicas from kubectl",
        "  leaves .spec.paused to rollout: paused by hand",
        "  absorbs the fields of helm",
        "  removes .metadata.annotations.x",
        "  warning: deprecated\ufffd[2J",
    ]
    assert diff_of([made])[1:] == [{"prepared": "".join(f"{line}\n" for line in facts)}]
    assert diff_lines([made])[-5:] == facts


def test_shows_most_important_diffs_and_counts_the_rest() -> None:
    created = [item("", f"a: {number}\n") for number in range(1999)]
    for made in created:
        made.action = "create"
    left = item("a: 1\n", "")
    left.action = "prune"
    more = "… 1900 more objects change: addon_plan_file has them all, addon_preview_file what fits into its size"
    diffs, lines = diff_of([*created, left]), diff_lines([*created, left])
    assert (len(diffs), diffs[-1]) == (101, {"prepared": f"{more}\n"})
    assert diffs[-2]["before_header"] == "ConfigMap web/a (prune, verified)"
    assert lines[-1] == more
    assert sum(line.startswith("---") for line in lines) == 100


def test_total_diff_size_is_bounded() -> None:
    huge = [item("", "x" * 3_000_000 + "\n") for _ in range(5)]
    long = [item("", "".join(f"{'y' * 90}\n" for _ in range(399))) for _ in range(95)]
    diffs = diff_of([*huge, *long])
    assert sum(len(text) for diff in diffs for text in diff.values()) < 1_500_000
    assert diffs[-1] == {"prepared": f"{HEADER}: the diffs above are long; see addon_plan_file\n"}
    assert max(map(len, diff_lines(huge))) < 2100
    changing = item("".join(f"{'y' * 480}\n" for _ in range(300)), "".join(f"{'z' * 480}\n" for _ in range(300)))
    (diff,) = diff_of([changing])
    assert len(diff["prepared"]) < 61_000
    assert diff["prepared"].endswith("more lines\n")
    assert sum(map(len, diff_lines([changing] * 100))) < 1_200_000
