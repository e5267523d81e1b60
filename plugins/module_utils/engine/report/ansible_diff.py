"""Format plan items for Ansible's `--diff` output, within size limits that keep it fast to print.

The items were redacted when the plan was built, so truncating them is safe.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from ...addon.plan import PlanItem
from ...common.text import format_count, sanitize_line, split_lines, truncate_with_count
from .model import format_ownership_changes, select_top_items, truncate_lines

_MAX_OBJECTS = 100
_MAX_TOTAL_LENGTH = 1_000_000
_MAX_OBJECT_LENGTH = 60_000
_MAX_OBJECT_LINES = 400
_MAX_LINE_LENGTH = 2000
_MAX_DETAIL_LINES = 20
_DIFF_OMITTED = "diff omitted because the output is too long; see addon_plan_file"


def build_ansible_diff(items: Sequence[PlanItem]) -> list[dict[str, str]]:
    """Return one Ansible diff per object. A single diff of all objects would take minutes to print."""
    diffs: list[dict[str, str]] = []
    shown, length = select_top_items(items, _MAX_OBJECTS), 0
    for item in shown:
        entries = [_build_entry(item) if length < _MAX_TOTAL_LENGTH else _prepare([f"{item.header}: {_DIFF_OMITTED}"])]
        if details := _format_details(item):
            entries.append(_prepare(details))
        diffs += entries
        length += sum(len(text) for entry in entries for text in entry.values())
    return [*diffs, _prepare([_format_omitted(len(items) - len(shown))])] if len(shown) < len(items) else diffs


def format_diff_lines(items: Sequence[PlanItem]) -> list[str]:
    """Return the diffs as plain lines, for a task whose diff Ansible does not print."""
    lines: list[str] = []
    shown, length = select_top_items(items, _MAX_OBJECTS), 0
    for item in shown:
        diff = _format_diff(item) if length < _MAX_TOTAL_LENGTH else [f"{item.header}: {_DIFF_OMITTED}"]
        lines += [*diff, *_format_details(item)]
        length += sum(map(len, diff))
    return [*lines, _format_omitted(len(items) - len(shown))] if len(shown) < len(items) else lines


def _build_entry(item: PlanItem) -> dict[str, str]:
    before, after = item.diff.before, item.diff.after
    # Truncate the diff and not the two sides, which could be equal after truncation.
    if before == after or _is_too_long(before) or _is_too_long(after) or len(before + after) > _MAX_OBJECT_LENGTH:
        return _prepare(_format_diff(item))
    return {"before_header": item.header, "after_header": item.header, "before": before, "after": after}


def _is_too_long(text: str) -> bool:
    return text.count("\n") > _MAX_OBJECT_LINES or any(len(line) > _MAX_LINE_LENGTH for line in text.split("\n"))


def _prepare(lines: Iterable[str]) -> dict[str, str]:
    return {"prepared": "".join(f"{line}\n" for line in lines)}


def _format_diff(item: PlanItem) -> list[str]:
    text = item.format_diff(_MAX_OBJECT_LINES, _MAX_OBJECT_LENGTH) or ": ".join(
        filter(None, [item.header, item.message])
    )
    return [truncate_with_count(line, _MAX_LINE_LENGTH) for line in split_lines(text)]


def _format_details(item: PlanItem) -> list[str]:
    warnings = truncate_lines([f"warning: {sanitize_line(text)}" for text in item.warnings], _MAX_DETAIL_LINES)
    return [f"  {line}" for line in (*format_ownership_changes(item, _MAX_DETAIL_LINES), *warnings)]


def _format_omitted(count: int) -> str:
    return f"… {format_count(count, 'more object')}; set addon_plan_file to see all changes"
