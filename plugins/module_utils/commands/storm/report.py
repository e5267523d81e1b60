"""The result of a shutdown or a startup."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from ...common.errors import AddonError
from ...common.reasons import Reason


class State(StrEnum):
    """The state of a workload. When the command ends, `WAITING` means that the deadline passed."""

    DONE = "done"
    SKIPPED = "skipped"
    WAITING = "waiting"
    FAILED = "failed"


@dataclass(frozen=True, slots=True)
class Outcome:
    """A state, and the reason for every state other than `DONE`. `is_error` is True if the reason is an error."""

    state: State
    reason: Reason | None = None
    is_error: bool = False

    @classmethod
    def from_error(cls, error: AddonError, state: State = State.FAILED) -> Outcome:
        """Build an outcome with the code, message and hint of an error."""
        return cls(state, Reason(error.code, error=AddonError(error.message, hint=error.hint)), is_error=True)

    @property
    def is_failure(self) -> bool:
        """True if the command must fail when it ends with this outcome."""
        return self.state in (State.WAITING, State.FAILED)


DONE = Outcome(State.DONE)


@dataclass(frozen=True, slots=True)
class Item:
    """The outcome for one workload, or for a whole add-on if `workload` is empty."""

    addon: str
    workload: str
    outcome: Outcome

    def __str__(self) -> str:
        return ": ".join(filter(None, [self.addon, self.workload, str(self.outcome.reason or "")]))


@dataclass(frozen=True, slots=True)
class Change:
    """A write to one field of an object. None stands for a field that is not set."""

    subject: str
    field: str
    before: Any
    after: Any


@dataclass(slots=True)
class StormReport:
    """The work that a command did, or would do in check mode.

    Attributes:
        started: The start time of the storm that was in progress before the command, or an empty string.
        addons: The add-ons that the command paused or resumed.
    """

    started: str = ""
    addons: list[str] = field(default_factory=list)
    items: list[Item] = field(default_factory=list)
    changes: list[Change] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    @property
    def workloads(self) -> list[str]:
        """The workloads that are down after a shutdown, or running after a startup."""
        return [item.workload for item in self.items if item.outcome.state is State.DONE]

    @property
    def skipped(self) -> Sequence[Item]:
        """The items that the command left alone on purpose."""
        return [item for item in self.items if item.outcome.state is State.SKIPPED]

    @property
    def failures(self) -> Sequence[Item]:
        """The items that make the command fail."""
        return [item for item in self.items if item.outcome.is_failure]
