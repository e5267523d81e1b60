"""Evaluate the `ready` rules of an add-on definition, which replace the built-in readiness check for a kind."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ..manifest.jsonpath import JsonPath, format_scalar
from ..manifest.objects import GroupKind, Manifest, as_dict, as_dict_list

OUTDATED_STATUS_MESSAGE = "the controller has not observed the latest generation"


@dataclass(frozen=True, slots=True)
class ReadyRule:
    """One entry of `ready`.

    Attributes:
        group: The API group, or `None` to match any group.
        condition: The condition type that must be true. It is case-insensitive, as in `kubectl wait`.
        value: The required value at `path`, or `None` to accept any value.
    """

    kind: str
    group: str | None = None
    condition: str = ""
    path: JsonPath | None = None
    value: str | None = None

    @classmethod
    def from_dict(cls, entry: Mapping[str, Any]) -> ReadyRule:
        """Parse an entry. Raise `ValueError` if its `jsonPath` is invalid."""
        path = JsonPath.parse(entry["jsonPath"]) if "jsonPath" in entry else None
        return cls(entry["kind"], entry.get("group"), entry.get("condition", ""), path, entry.get("value"))

    @property
    def is_always_ready(self) -> bool:
        """True if the rule has neither a condition nor a path to check."""
        return not self.condition and self.path is None

    def applies_to(self, group_kind: GroupKind) -> bool:
        """Return True if the rule matches this group and kind."""
        group, kind = group_kind
        return kind == self.kind and self.group in (None, group)

    def get_not_ready_message(self, manifest: Manifest) -> str:
        """Return the reason why the object is not ready, or an empty string if it is ready."""
        if self.condition:
            return self._check_condition(manifest)
        return self._check_path(self.path, manifest) if self.path else ""

    def _check_condition(self, manifest: Manifest) -> str:
        conditions = as_dict_list(as_dict(manifest.get("status")).get("conditions"))
        matches = (item for item in conditions if str(item.get("type")).casefold() == self.condition.casefold())
        condition = next(matches, None)
        if condition is None:
            return f"condition {self.condition} is not set"
        if is_status_outdated(condition, manifest["metadata"].get("generation")):
            return OUTDATED_STATUS_MESSAGE
        if condition.get("status") == "True":
            return ""
        detail = condition.get("message") or condition.get("reason")
        return f"{self.condition} is {condition.get('status')}" + (f": {detail}" if detail else "")

    def _check_path(self, path: JsonPath, manifest: Manifest) -> str:
        values = path.find_values(manifest)
        if not values:
            return f"{path.expression} is not set"
        if len(values) > 1:
            return f"{path.expression} matches {len(values)} fields"
        if self.value is None:
            return ""
        actual = format_scalar(values[0])
        if actual is None:
            return f"{path.expression} is not a scalar value"
        return "" if actual.strip() == self.value.strip() else f"{path.expression} is {actual}, not {self.value}"


def filter_rules_by_kind(rules: Iterable[ReadyRule], group_kind: GroupKind) -> list[ReadyRule]:
    """Return the rules that apply to a kind."""
    return [rule for rule in rules if rule.applies_to(group_kind)]


def is_status_outdated(status: Mapping[str, Any], generation: Any) -> bool:
    """Return True if the `observedGeneration` of a status or condition is older than `generation`."""
    observed = status.get("observedGeneration")
    return isinstance(generation, int) and isinstance(observed, int) and observed < generation
