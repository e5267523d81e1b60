"""The data in a report, and the rules for ranking and summarizing plan items in every output format."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from ...addon.plan import CHANGE_ACTIONS, Plan, PlanItem
from ...addon.result import AddonResult
from ...common.text import format_count, sanitize_line
from ...k8s.manifest.objects import ObjectKey

CREATE_RANK = 4
"""The display rank of a new object. Changes to existing objects have lower ranks."""


@dataclass(frozen=True, slots=True)
class AddonReport:
    """One add-on in a report. `phase`, `reason` and `message` come from its summary row.

    Attributes:
        plan: None if the add-on is orphaned, or could not be rendered or planned.
        warnings: The redacted render warnings.
        pause_expired: True if the add-on is still paused after the end time of the pause.
    """

    name: str
    phase: str
    reason: str
    message: str
    result: AddonResult
    plan: Plan | None = None
    revision: str = ""
    warnings: Sequence[str] = field(default_factory=list)
    pause_expired: bool = False

    @property
    def pending(self) -> bool:
        """True if the add-on has changes, even if it is gated or suspended."""
        return self.plan.pending if self.plan else self.result.pending


@dataclass(frozen=True, slots=True)
class RunReport:
    """The report of a run. The fields mirror `RunInfo`.

    Attributes:
        definition_errors: The errors of the invalid files whose add-on cannot be determined.
    """

    commit: str
    server: str
    server_version: str
    check_mode: bool
    digests_comparable: bool
    addons: list[AddonReport]
    definition_errors: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    context: str = ""


def get_pending_items(plan: Plan) -> list[PlanItem]:
    """Return the hooks and objects that a sync changes or cannot apply, in execution order."""
    return [item for item in _list_items_and_hooks(plan) if item.pending]


def get_reportable_items(plan: Plan) -> list[PlanItem]:
    """Return the pending items, and the unchanged objects that have ignored fields."""
    return [
        item
        for item in _list_items_and_hooks(plan)
        if item.pending or any(ignored.is_reportable for ignored in item.ownership.ignored_fields)
    ]


def get_display_rank(item: PlanItem) -> int:
    """Rank an item for truncated output. Deletions come first, then errors, ownership changes, updates and creates."""
    ownership = item.ownership
    if item.action in ("prune", "replace"):
        return 0
    if not item.is_resolved:
        return 1
    if item.action in CHANGE_ACTIONS and (
        ownership.takeovers or ownership.migrated_managers or ownership.removed_fields or ownership.repairs
    ):
        return 2
    if item.action in ("update", "adopt") or item.origin.event:
        return 3
    return CREATE_RANK if item.action == "create" else CREATE_RANK + 1


def select_top_items(items: Sequence[PlanItem], limit: int) -> list[PlanItem]:
    """Return the `limit` most important items in their original order."""
    ranked = sorted(range(len(items)), key=lambda index: get_display_rank(items[index]))
    return [items[index] for index in sorted(ranked[:limit])]


def group_warnings(items: Iterable[PlanItem]) -> dict[str, list[ObjectKey]]:
    """Map each distinct warning to the objects that have it."""
    grouped: dict[str, list[ObjectKey]] = {}
    for item in items:
        for warning in dict.fromkeys(map(sanitize_line, item.warnings)):
            grouped.setdefault(warning, []).append(item.key)
    return grouped


def format_warnings(items: Iterable[PlanItem], limit: int) -> list[str]:
    """Return one line per distinct warning, such as `ConfigMap web/a: deprecated (and 99 more objects)`."""
    lines = [
        f"{first}: {warning}" + (f" (and {format_count(len(others), 'more object')})" if others else "")
        for warning, (first, *others) in group_warnings(items).items()
    ]
    return [*lines[:limit], f"… {format_count(len(lines) - limit, 'more warning')}"] if len(lines) > limit else lines


def format_ownership_changes(item: PlanItem, limit: int) -> list[str]:
    """Describe the effects of an apply on field ownership, with up to `limit` lines for each type of effect."""
    ownership = item.ownership
    groups = (
        [f"takes over {taken.field} from {taken.manager}" for taken in ownership.takeovers],
        [f"shares {shared.field} with {shared.manager}" for shared in ownership.shared_fields],
        [
            f"ignores {ignored.field}{f' (managed by {ignored.manager})' if ignored.manager else ''}: {ignored.reason}"
            for ignored in ownership.ignored_fields
        ],
        [f"migrates field ownership from {manager}" for manager in ownership.migrated_managers],
        [f"removes {path}" for path in ownership.removed_fields],
        [f"repairs {repair.description}" for repair in ownership.repairs],
    )
    return [sanitize_line(line) for lines in groups for line in truncate_lines(lines, limit)]


def truncate_lines(lines: Sequence[str], limit: int) -> list[str]:
    """Return the first `limit` lines, followed by the number of omitted lines if there are any."""
    return [*lines[:limit], f"… {len(lines) - limit} more"] if len(lines) > limit else list(lines)


def _list_items_and_hooks(plan: Plan) -> list[PlanItem]:
    pre_hooks = [hook for hook in plan.hooks.pending if hook.origin.event == plan.hooks.find_event("pre")]
    return [*pre_hooks, *plan.items, *plan.hooks.pending[len(pre_hooks) :]]
