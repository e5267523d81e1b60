"""The result of a run as a user sees it. Both drivers return a subclass."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any, NamedTuple, Self

_COLUMNS = ("created", "updated", "adopted", "unchanged", "pruned", "kept", "unknown")


class Step(NamedTuple):
    """One module call: `Step("apply", "longhorn", "all")`. `detail` is its state and phase, stage, or event."""

    module: str
    addon: str = ""
    detail: str = ""

    @classmethod
    def from_call(cls, module: str, arguments: dict[str, Any]) -> Step:
        """Build a step from a module's short or fully qualified name and its arguments."""
        detail = " ".join(arguments[name] for name in ("state", "phase", "stage", "event") if arguments.get(name))
        return cls(module.rpartition("addon_")[2], arguments.get("name") or "", detail)


@dataclass(kw_only=True)
class Summary:
    """The outcome of a run.

    Attributes:
        output: Everything that the run printed.
        summary: The content of `addon_summary_file`, or empty if the run ended before writing it.
        error: The message that failed the play, or empty if the play succeeded.
        changed: The number of changed tasks.
        steps: The module calls in their order.
    """

    output: str
    summary: dict[str, Any]
    error: str
    changed: int
    steps: list[Step]

    @property
    def addons(self) -> dict[str, dict[str, Any]]:
        """The summary row of each add-on."""
        return dict(self.summary.get("addons", {}))

    @property
    def phases(self) -> dict[str, str]:
        """The phase of each add-on."""
        return {name: row["phase"] for name, row in self.addons.items()}

    def counts(self, addon: str) -> dict[str, int]:
        """Return the nonzero columns of an add-on's row."""
        return {column: self.addons[addon][column] for column in _COLUMNS if self.addons[addon][column]}

    def message(self, addon: str) -> str:
        """Return the message in an add-on's row."""
        return str(self.addons[addon]["message"])

    def reason(self, addon: str) -> str:
        """Return the reason code in an add-on's row. It compares equal to a member of `Code`."""
        return str(self.addons[addon]["reason"])

    def assert_succeeded(self) -> Self:
        """Assert that the play succeeded."""
        assert not self.error, self.output
        return self

    def assert_failed(self) -> Self:
        """Assert that the play failed."""
        assert self.error, self.output
        return self

    def assert_synced(self, *addons: str) -> Self:
        """Assert that these add-ons, by default all, are Synced."""
        assert {self.phases.get(name) for name in addons or self.phases} == {"Synced"}, self.output
        return self
