"""Render a preview as Markdown for a pull request comment.

The output is deterministic, so a comment changes only when the plan does.

Every string from a repository or a cluster is formatted as code, where renderers ignore markup, `@mentions` and issue
numbers. Backslash escapes are not enough, because GitHub looks for mentions after it decodes the escapes.
"""

from __future__ import annotations

import re
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum, auto

from ...addon.plan import Plan, PlanItem, count_actions, count_simulated, format_layers
from ...common.text import (
    format_count,
    format_list,
    replace_invisible,
    sanitize_line,
    split_lines,
    truncate,
    truncate_with_count,
)
from ...k8s.manifest.objects import ObjectKey
from .model import (
    CREATE_RANK,
    AddonReport,
    RunReport,
    format_ownership_changes,
    get_display_rank,
    get_reportable_items,
    group_warnings,
    truncate_lines,
)

MIN_PREVIEW_BYTES = 500
"""The smallest limit that fits the title and the truncation notice."""

DEFAULT_PREVIEW_BYTES = 60_000
"""GitHub limits a comment to 65,536 characters."""

PREVIEW_MARKER = "<!-- rendimiento.addons: preview -->"
"""The first line of a preview, which lets a CI job find its previous comment."""

_ACTION_LABELS = {
    "prune": "prune (delete)",
    "replace": "replace (delete and recreate)",
    "adopt": "adopt (label and field ownership only)",
}
_VERDICT_LABELS = {
    "proven": "proven by the inventory",
    "verified": "verified by a dry run",
    "simulated": "simulated offline",
    "unknown": "could not be checked",
}
_GATE_LABELS = {
    "preflight": "Preflight check failed",
    "adoption": "Adoption blocked",
    "review": "Plan differs from the review",
    "manual-sync": "Approval required",
    "uninstall": "Uninstall blocked",
}
_COUNT_COLUMNS = (
    *("prune", "replace", "blocked", "adopt", "update", "create", "keep", "unchanged"),
    *("simulated", "unknown"),
)
_BOLD_COUNTS = ("prune", "replace", "blocked", "unknown")

_MAX_LIST_ITEMS = 10
_MAX_CODE_LINE_LENGTH = 1000
_SHORT_DIFF_LINES = 30
_LONGER_DIFF_LINES = (100, 300, 1000, sys.maxsize)


class _Priority(IntEnum):
    """The order in which blocks get space. A heading always precedes the blocks below it."""

    HEADLINE = auto()
    TABLE = auto()
    SECTION = auto()
    CHANGED_OBJECT = auto()
    CHANGED_OBJECT_DIFF = auto()
    OTHER_OBJECT = auto()
    OTHER_OBJECT_DIFF = auto()
    UNCHANGED_ROW = auto()


@dataclass(eq=False, slots=True)
class _Block:
    """A piece of Markdown that is either shown or omitted.

    Attributes:
        noun: The name under which the truncation notice counts the block.
        rank: The order within a priority.
        full_diff: All lines of the diff, while `text` contains only some of them.
    """

    text: str
    priority: _Priority
    noun: str
    rank: int = 0
    separator: str = "\n\n"
    full_diff: Sequence[str] = ()


def render_markdown_preview(report: RunReport, max_bytes: int) -> str:
    """Render a preview of at most `max_bytes` bytes in UTF-8. The limit is 0 (none) or at least `MIN_PREVIEW_BYTES`."""
    title = f"{PREVIEW_MARKER}\n## Add-on {'preview' if report.check_mode else 'sync plan'}"
    blocks = [*_build_intro(report), *_build_table(report.addons)]
    for addon in report.addons:
        blocks += _build_section(addon, show_digest=report.digests_comparable)
    reserved = _count_bytes(f"{title}{_format_truncation_notice(blocks, max_bytes)}\n")
    shown = _select_blocks(blocks, (max_bytes or sys.maxsize) - reserved)
    content = "".join(block.separator + block.text for block in blocks if block in shown)
    incomplete = [block for block in blocks if block not in shown or block.full_diff]
    return f"{title}{content}{_format_truncation_notice(incomplete, max_bytes)}\n"


def format_code(text: str, max_length: int = 2000) -> str:
    """Format a string as one line of inline code, truncated to `max_length` characters."""
    line = truncate(sanitize_line(text), max_length)
    if not line.strip():
        return "`(empty)`"
    delimiter = "`" * (_count_longest_backtick_run(line) + 1)
    # A delimiter must not be next to a backtick in the text. Renderers strip one space from each side.
    padding = " " if line[0] in "` " or line[-1] in "` " else ""
    return f"{delimiter}{padding}{line}{padding}{delimiter}"


def format_cell(text: str, max_length: int) -> str:
    """Format a table cell as inline code. `|` becomes `¦`, because renderers disagree on how to escape it."""
    return format_code(text, max_length).replace("|", "¦") if text else ""


def format_code_block(lines: Iterable[str], language: str) -> str:
    """Format lines as a code block, with a fence that the content cannot close. Long lines are truncated."""
    text = "\n".join(
        replace_invisible(truncate_with_count(line, _MAX_CODE_LINE_LENGTH), lambda c: c if c == "\t" else "\ufffd")
        for line in lines
    )
    fence = "`" * max(3, _count_longest_backtick_run(text) + 1)
    return f"{fence}{language}\n{text}\n{fence}"


def _count_longest_backtick_run(text: str) -> int:
    return max(map(len, re.findall("`+", text)), default=0)


def _count_bytes(text: str) -> int:
    return len(text.encode())


def _select_blocks(blocks: list[_Block], free_bytes: int) -> set[_Block]:
    """Select blocks by priority until the preview is full, then use the remaining space to extend the diffs."""
    selected = []
    for block in sorted(blocks, key=lambda block: (block.priority, block.rank)):
        size = _count_bytes(block.separator + block.text)
        if size <= free_bytes:
            selected.append(block)
            free_bytes -= size
        elif block.noun != "diff":
            break
    for max_lines in _LONGER_DIFF_LINES:
        for block in (block for block in selected if block.full_diff):
            text = _format_diff(block.full_diff, max_lines)
            growth = _count_bytes(text) - _count_bytes(block.text)
            if growth <= free_bytes:
                free_bytes -= growth
                block.text, block.full_diff = text, block.full_diff if len(block.full_diff) > max_lines else ()
    return set(selected)


def _format_truncation_notice(blocks: list[_Block], max_bytes: int) -> str:
    counts = ", ".join(format_count(count, noun) for noun, count in Counter(block.noun for block in blocks).items())
    return f"\n\n**Truncated to {max_bytes} bytes.** Omitted or shortened: {counts}." if blocks else ""


def _build_intro(report: RunReport) -> Iterator[_Block]:
    cluster = f"{format_code(report.server, 100)} ({format_code(report.server_version, 30)})"
    context = f", context {format_code(report.context, 100)}" if report.context else ""
    target = f"Commit {format_code(report.commit, 64)}, cluster {cluster}{context}."
    if not report.digests_comparable:
        target += " The cluster's hash key is unavailable, so secret placeholders are valid only in this run."
    yield _Block(target, _Priority.HEADLINE, "paragraph", rank=1)
    yield _Block(_format_headline(report), _Priority.HEADLINE, "paragraph")
    notes = [f"Invalid definition: {format_code(error, 500)}" for error in report.definition_errors]
    notes += map(_format_warning, report.warnings)
    if notes:
        yield _Block(_format_bullets(notes), _Priority.SECTION, "paragraph")


def _format_headline(report: RunReport) -> str:
    pending = [addon for addon in report.addons if addon.pending]
    unplanned = [addon.result for addon in report.addons if not addon.plan]
    failed = sum(1 for result in unplanned if result.error or result.preview_error) + len(report.definition_errors)
    sentences = []
    if pending:
        counts = _format_counts([item for addon in pending if addon.plan for item in addon.plan.items])
        verb = "would change" if report.check_mode else "had changes"
        sentences.append(f"**{len(pending)} of {format_count(len(report.addons), 'add-on')} {verb}**: {counts}.")
    if failed:
        sentences.append(f"**{format_count(failed, 'add-on')} could not be planned.**")
    return " ".join(sentences) or "No changes."


def _count_items(items: Sequence[PlanItem]) -> Counter[str]:
    return Counter({**count_actions(items), "simulated": count_simulated(items)})


def _format_counts(items: Sequence[PlanItem]) -> str:
    """Return a list such as `**1 prune**, 3 update, 12 unchanged`."""
    counts = _count_items(items)
    labels = {name: f"{counts[name]} {name}" for name in _COUNT_COLUMNS if counts[name]}
    return (
        ", ".join(f"**{label}**" if name in _BOLD_COUNTS else label for name, label in labels.items()) or "no objects"
    )


def _build_table(addons: list[AddonReport]) -> Iterator[_Block]:
    if not addons:
        yield _Block("There are no add-ons.", _Priority.TABLE, "paragraph")
        return
    counts = {addon.name: _count_items(addon.plan.items if addon.plan else []) for addon in addons}
    columns = [name for name in _COUNT_COLUMNS if any(row[name] for row in counts.values())]
    has_messages = any(addon.message for addon in addons)

    def format_row(*cells: str) -> str:
        return f"| {' | '.join(cells if has_messages else cells[:-1])} |"

    header = format_row("add-on", "phase", *columns, "message")
    alignment = format_row("---", "---", *("--:" for _ in columns), "---")
    yield _Block(f"{header}\n{alignment}", _Priority.TABLE, "table row")
    for addon in addons:
        numbers = [str(counts[addon.name][name] or "") for name in columns]
        row = format_row(
            format_cell(addon.name, 63), format_cell(addon.phase, 20), *numbers, format_cell(addon.message, 120)
        )
        is_notable = addon.pending or addon.result.error or addon.result.skip_reason or addon.pause_expired
        yield _Block(row, _Priority.TABLE if is_notable else _Priority.UNCHANGED_ROW, "table row", separator="\n")


def _build_section(addon: AddonReport, *, show_digest: bool) -> Iterator[_Block]:
    """Yield the add-on's heading, objects and diffs, or nothing if its table row is sufficient."""
    plan = addon.plan
    items = sorted(get_reportable_items(plan), key=get_display_rank) if plan else []
    warnings, object_warnings = _split_warnings(addon, {item.key for item in items})
    paragraphs = [*_describe_addon(addon, show_digest), *filter(None, ["\n".join(warnings)])]
    if not paragraphs and not items:
        return
    yield _Block("\n\n".join([f"### {format_code(addon.name, 63)}", *paragraphs]), _Priority.SECTION, "add-on section")
    if plan and (items or plan.uninstall):
        items += plan.filter_by_action("keep")
    for item in items:
        rank = get_display_rank(item)
        priority = _Priority.CHANGED_OBJECT if rank < CREATE_RANK else _Priority.OTHER_OBJECT
        yield _Block(_describe_item(item, object_warnings.get(item.key, [])), priority, "object", rank)
        # The first two lines of a diff repeat the object's name.
        if lines := split_lines(item.format_diff())[2:]:
            priority = _Priority.CHANGED_OBJECT_DIFF if rank < CREATE_RANK else _Priority.OTHER_OBJECT_DIFF
            full_diff = lines if len(lines) > _SHORT_DIFF_LINES else ()
            yield _Block(_format_diff(lines, _SHORT_DIFF_LINES), priority, "diff", rank, full_diff=full_diff)


def _describe_addon(addon: AddonReport, show_digest: bool) -> Iterator[str]:
    result, plan = addon.result, addon.plan
    gate_reason = plan.gate.reason if plan else None
    if plan and plan.uninstall:
        yield "**Uninstall**: deletes all objects that are not kept, then deletes the Addon resource."
        if lines := plan.uninstall.format_lines():
            yield _format_bullets(format_code(line, 500) for line in lines)
    if plan and gate_reason:
        yield f"**{_GATE_LABELS[plan.gate.name]}**: {format_code(str(gate_reason))}"
        if rows := plan.missing_permissions.format_rows():
            yield "Missing permissions:\n\n" + _format_bullets(
                f"{format_code(f'{verbs} {resource}')} in {format_code(namespace)}, to {format_code(purpose, 300)}"
                for verbs, resource, namespace, purpose in rows
            )
    if result.phase == "Suspended" and addon.pending:
        yield f"**Suspended**: {format_code(result.message)}. The changes below are not applied until it is resumed."
    if result.preview_error:
        yield f"**Cannot preview the changes**: {format_code(result.preview_error)}"
    if result.skip_reason:
        yield f"**Skipped**: {format_code(str(result.skip_reason))}"
    if result.error and not (gate_reason and gate_reason.code is result.code):
        yield f"**Error**: {format_code(result.error)}"
    elif plan is None and result.message:
        yield format_code(result.message)
    if plan and plan.pending:
        missing = len(plan.missing_objects)
        notes = f" {format_count(missing, 'inventory object')} not found in the cluster." if missing else ""
        yield f"{_format_counts(plan.items)}.{notes}" + (f" Digest {format_code(plan.digest)}." if show_digest else "")
        yield from _describe_execution(plan)


def _describe_execution(plan: Plan) -> Iterator[str]:
    for event in plan.hooks.events:
        if hooks := [_format_key(hook.key) for hook in plan.hooks.pending if hook.origin.event == event]:
            yield f"Hooks ({event}): {format_list(hooks, _MAX_LIST_ITEMS)}."
    yield from (f"**Warning**: {format_code(warning, 500)}" for warning in plan.hooks.warnings)
    if len(layers := format_layers(plan.changes, _format_key)) > 1:
        yield f"Apply order:\n\n{_format_bullets(layers)}"


def _split_warnings(addon: AddonReport, listed: set[ObjectKey]) -> tuple[list[str], dict[ObjectKey, list[str]]]:
    """Return the bullet lists for the heading, and the warnings that concern only one listed object."""
    shared = []
    by_object: dict[ObjectKey, list[str]] = {}
    for warning, keys in group_warnings(addon.plan.items if addon.plan else []).items():
        if len(keys) == 1 and keys[0] in listed:
            by_object.setdefault(keys[0], []).append(_format_warning(warning))
        else:
            shared.append(f"{_format_warning(warning)} ({format_list([_format_key(key) for key in keys], 3)})")
    from_render = [f"Render warning: {format_code(warning, 500)}" for warning in addon.warnings]
    return [_format_bullets(lines) for lines in (from_render, shared) if lines], by_object


def _describe_item(item: PlanItem, warnings: list[str]) -> str:
    action = _ACTION_LABELS.get(item.action, item.action_label)
    verdict = "not deleted" if item.action == "keep" and item.verdict != "unknown" else _VERDICT_LABELS[item.verdict]
    message = f": {format_code(item.message, 1000)}" if item.message else ""
    details = [f"- {format_code(line, 400)}" for line in format_ownership_changes(item, _MAX_LIST_ITEMS)]
    details += [_format_bullets(warnings)] if warnings else []
    return "\n\n".join(filter(None, [f"**{action}** {_format_key(item.key)}, {verdict}{message}", "\n".join(details)]))


def _format_diff(lines: Sequence[str], max_lines: int) -> str:
    count = format_count(len(lines), "line")
    if (omitted := len(lines) - max_lines) > 0:
        count, lines = f"{max_lines} of {count}", [*lines[:max_lines], f"… {format_count(omitted, 'more line')}"]
    return f"<details><summary>diff, {count}</summary>\n\n{format_code_block(lines, 'diff')}\n\n</details>"


def _format_bullets(lines: Iterable[str]) -> str:
    return "\n".join(f"- {line}" for line in truncate_lines(list(lines), _MAX_LIST_ITEMS))


def _format_warning(warning: str) -> str:
    return f"Warning: {format_code(warning, 500)}"


def _format_key(key: ObjectKey) -> str:
    return format_code(str(key), 400)
