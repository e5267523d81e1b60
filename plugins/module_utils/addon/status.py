"""The status of an Addon resource."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields
from functools import cached_property
from typing import Any, Literal, NotRequired, TypedDict

from ..common.codec import decode, encode
from .inventory import Inventory
from .operation import Approval, HistoryEntry

Phase = Literal["Pending", "Synced", "OutOfSync", "Blocked", "Error", "Suspended"]

MAX_MESSAGE_LENGTH = 2000


class Condition(TypedDict):
    """A standard Kubernetes condition."""

    type: str
    status: str
    lastTransitionTime: str
    reason: NotRequired[str]
    message: NotRequired[str]


@dataclass(frozen=True)
class AddonStatus:
    """The `status` field. JSON keys are the field names in camel case, and fields with their default are omitted.

    Attributes:
        cluster: The UID of the kube-system namespace. It is used to detect resources restored into another cluster.
        objects: The serialized inventory. Read it through `inventory`.
        applied_hash: The digest of the last bundle that was applied completely.
        source_key: The key by which the next render is recognized as the applied version. See `Bundle`.
        install_key: The key of an adopted chart that is still rendered as a first install. See `Bundle`.
        mutators_hash: A hash of the mutating webhooks and policies at the time of the last change.
        operation: The serialized operation in progress. Read it through `AddonResource.operation`.
        approval: The approval under which the last sync started.
        delete_hooks: True if the applied revision has delete hooks, or None if no revision was saved.
        uninstall: The progress of an uninstall.
        preview: The pending changes of an add-on that is not synced.
    """

    phase: Phase | None = None
    message: str = ""
    observed_generation: int = 0
    last_synced: str = ""
    conditions: Sequence[Condition] = field(default_factory=list)
    cluster: str = ""
    objects: Sequence[dict[str, Any]] = field(default_factory=list)
    revision: str = ""
    applied_hash: str = ""
    render_key: str = ""
    source_key: str = ""
    install_key: str = ""
    mutators_hash: str = ""
    adopted: bool = False
    operation: Any = None
    approval: Approval = field(default_factory=Approval)
    applied_sync_request: int = 0
    delete_hooks: bool | None = None
    uninstall: Literal["", "started", "done"] = ""
    preview: Mapping[str, Any] = field(default_factory=dict)
    history: Sequence[HistoryEntry] = field(default_factory=list)
    hook_runs: Sequence[dict[str, Any]] = field(default_factory=list)

    @classmethod
    def from_json(cls, value: Mapping[str, Any]) -> AddonStatus:
        """Parse the status of a live Addon resource."""
        known = {name: value[key] for name, key in _JSON_KEYS.items() if value.get(key) is not None}
        return cls(**known | {"approval": decode(Approval, known.get("approval", {}))})

    def to_json(self) -> dict[str, Any]:
        """Serialize the status for the API server."""
        values = {key: getattr(self, name) for name, key in _JSON_KEYS.items() if self._is_set(name)}
        if "approval" in values:
            values["approval"] = {name: value for name, value in encode(self.approval).items() if value}
        return values

    @cached_property
    def inventory(self) -> Inventory:
        """The parsed `objects`. It is shared, so copy it before changing it."""
        return Inventory.from_status(list(self.objects))

    def get_condition_status(self, condition_type: str) -> str:
        """Return `True`, `False` or `Unknown`. A missing condition is `Unknown`."""
        matches = (entry.get("status") for entry in self.conditions if entry.get("type") == condition_type)
        return next(matches, None) or "Unknown"

    def _is_set(self, name: str) -> bool:
        return bool(getattr(self, name) != getattr(_EMPTY, name))


_EMPTY = AddonStatus()
_JSON_KEYS = {entry.name: entry.name[0] + entry.name.title().replace("_", "")[1:] for entry in fields(AddonStatus)}
