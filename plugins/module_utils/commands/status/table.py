"""Format the status report for a terminal: one short row per add-on, followed by the details that need attention."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from datetime import datetime

from ...addon.pause import parse_time
from ...common.text import format_list, format_table, sanitize_line, truncate
from .model import AddonInfo, LastChange, StatusReport

_HEADER = ("add-on", "phase", "health", "revision", "commit", "pending", "paused", "last change")
_MAX_CELL_WIDTH = 32
_MAX_OBJECTS = 3
_AGE_UNITS = {"d": 86400, "h": 3600, "m": 60}


def format_status(report: StatusReport, now: datetime) -> list[str]:
    """Return the lines to print."""
    rows = [_HEADER, *(_format_row(addon, now) for addon in report.addons)]
    table = format_table(rows, right_aligned={_HEADER.index("pending")}) if report.addons else ["no add-ons"]
    file_errors = [entry.message for entry in report.invalid_files or ()]
    details = [f"{addon.name}: {line}" for addon in report.addons for line in _list_details(addon, file_errors)]
    details += [f"invalid definition: {message}" for message in file_errors]
    return [*table, *map(sanitize_line, details)]


def _format_row(addon: AddonInfo, now: datetime) -> list[str]:
    cells = (
        addon.phase,
        addon.health,
        addon.revision,
        addon.commit[:7],
        str(sum(addon.pending.values())),
        _classify_pause(addon),
        _describe_change(addon.last_change, now) if addon.last_change else "",
    )
    return [addon.name, *(truncate(sanitize_line(cell), _MAX_CELL_WIDTH) or "-" for cell in cells)]


def _classify_pause(addon: AddonInfo) -> str:
    # A storm comes first, because the workloads that it scaled to zero count as healthy.
    if addon.storm:
        return "storm"
    if addon.pause:
        return "expired" if addon.pause.expired else "yes"
    return "in git" if addon.suspended else ""


def _describe_change(change: LastChange, now: datetime) -> str:
    user = change.user.removeprefix("system:serviceaccount:") or change.started_by
    return f"{_format_age(change.time, now)} by {user}"


def _format_age(timestamp: str, now: datetime) -> str:
    time = parse_time(timestamp)
    if time is None:
        return timestamp
    seconds = max(0, int((now - time).total_seconds()))
    ages = (f"{seconds // size}{unit}" for unit, size in _AGE_UNITS.items() if seconds >= size)
    return f"{next(ages, f'{seconds}s')} ago"


def _list_details(addon: AddonInfo, file_errors: Collection[str]) -> Iterator[str]:
    # The message of a suspended add-on only repeats the pause, as it was during the last sync.
    if addon.message and addon.phase != "Suspended" and addon.message not in file_errors:
        yield addon.message
    if addon.pause:
        yield addon.pause.message
    if addon.uninstall_requested:
        yield "has an uninstall request, so removing its definition file can uninstall it"
    if addon.unhealthy_objects:
        objects = [f"{entry.object} ({entry.message})" for entry in addon.unhealthy_objects]
        yield f"unhealthy: {format_list(objects, _MAX_OBJECTS)}"
