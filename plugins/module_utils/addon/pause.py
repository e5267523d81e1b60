"""The annotations that pause an add-on. A sync reads them but never changes them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from enum import StrEnum

from ..common.errors import OptionError
from ..common.names import (
    PAUSED_ANNOTATION,
    PAUSED_AT_ANNOTATION,
    PAUSED_BY_ANNOTATION,
    PAUSED_REASON_ANNOTATION,
    PAUSED_UNTIL_ANNOTATION,
    STORM_ANNOTATION,
)
from ..common.reasons import Code, Reason

_DETAIL_ANNOTATIONS = {
    "reason": PAUSED_REASON_ANNOTATION,
    "user": PAUSED_BY_ANNOTATION,
    "since": PAUSED_AT_ANNOTATION,
    "until": PAUSED_UNTIL_ANNOTATION,
}
_DURATION = re.compile(r"(?:(\d{1,4})d)?(?:(\d{1,4})h)?(?:(\d{1,6})m)?(?:(\d{1,6})s)?")

RESUME_ANNOTATIONS: Mapping[str, None] = dict.fromkeys([PAUSED_ANNOTATION, *_DETAIL_ANNOTATIONS.values()])
"""The annotations to patch in order to resume an add-on."""


class StormRole(StrEnum):
    """The value of the storm annotation, which tells the storm startup whether to resume the add-on."""

    RESUME = "resume"
    KEEP_PAUSED = "keep-paused"


@dataclass(frozen=True, slots=True)
class Pause:
    """The details of a pause. Each one is empty if its annotation is not set. Times are in RFC 3339 format."""

    reason: str = ""
    user: str = ""
    since: str = ""
    until: str = ""

    @classmethod
    def from_annotations(cls, annotations: Mapping[str, str]) -> Pause | None:
        """Return the pause of an Addon resource, or None if the add-on is not paused."""
        if annotations.get(PAUSED_ANNOTATION) != "true":
            return None
        return cls(**{field: annotations.get(name, "") for field, name in _DETAIL_ANNOTATIONS.items()})

    def to_annotations(self) -> dict[str, str | None]:
        """Return the annotations to patch. None removes a detail of an earlier pause."""
        details = {name: getattr(self, field) or None for field, name in _DETAIL_ANNOTATIONS.items()}
        return {PAUSED_ANNOTATION: "true", **details}

    def is_expired(self, now: datetime) -> bool:
        """Return True if the end time has passed. A malformed one counts too, so that a typo cannot hide a pause."""
        end = parse_time(self.until)
        return end <= now if end else bool(self.until)

    def describe(self, now: datetime) -> Reason:
        """Return the reason `Paused` or `PauseExpired`, with the details of the pause."""
        details = {"user": self.user or "annotation", "note": f": {self.reason}" if self.reason else ""}
        if not self.is_expired(now):
            return Reason(Code.PAUSED, until=f" until {self.until}" if self.until else "", **details)
        problem = f"expired at {self.until}" if parse_time(self.until) else f'has the invalid end time "{self.until}"'
        return Reason(Code.PAUSE_EXPIRED, problem=problem, **details)


def get_storm_role(annotations: Mapping[str, str]) -> StormRole | None:
    """Return the role that the storm annotation names. An unknown value never resumes an add-on."""
    if STORM_ANNOTATION not in annotations:
        return None
    return StormRole.RESUME if annotations[STORM_ANNOTATION] == StormRole.RESUME else StormRole.KEEP_PAUSED


def parse_end_time(value: str, now: datetime) -> str:
    """Convert a duration such as `2h30m`, or an RFC 3339 time, to a time in UTC. `never` becomes an empty string.

    Raises:
        OptionError: The value is neither a duration nor a time with a time zone.
    """
    if value in ("", "never"):
        return ""
    if match := _DURATION.fullmatch(value):
        days, hours, minutes, seconds = (int(part or 0) for part in match.groups())
        end: datetime | None = now + timedelta(days=days, hours=hours, minutes=minutes, seconds=seconds)
    else:
        end = parse_time(value)
    if end is None:
        hint = "use a duration such as 90m, 2h or 3d, or a time such as 2027-01-31T08:00:00Z"
        raise OptionError(f'"{value}" is not a valid end time', subject="addon_until", hint=hint)
    return format_time(end)


def format_time(time: datetime) -> str:
    """Format a time in UTC for an annotation."""
    return time.strftime("%Y-%m-%dT%H:%M:%SZ")


def parse_time(value: str) -> datetime | None:
    """Parse an RFC 3339 time. Return None if it is malformed or has no time zone."""
    try:
        time = datetime.fromisoformat(value)
        return time.astimezone(UTC) if time.tzinfo else None
    except (ValueError, OverflowError):
        return None
