"""The plan: the action that a sync takes for each object of an add-on.

Plans are immutable. Every `changed` flag and diff that a module returns comes from a plan, with or without check mode.
"""

from __future__ import annotations

import hashlib
from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, Literal

from ..common.codec import canonical_json
from ..common.reasons import Code, Reason
from ..common.text import format_count, format_list
from ..k8s.manifest.fieldpath import FieldPath
from ..k8s.manifest.objects import Manifest, ObjectKey
from ..k8s.ssa.diff import ObjectDiff
from ..k8s.ssa.ownership import FieldTakeover, IgnoredField, ManagedFieldsRepair, SharedField
from .bundle import UninstallReport
from .helm_hooks import HookEvent
from .inventory import AppliedState, EntryState
from .operation import Approval, OperationKind
from .permissions import PermissionsReport

PLAN_SCHEMA_VERSION = 1
"""The version of the plan JSON. It increases when a field is removed or changes its meaning."""

Action = Literal["create", "update", "adopt", "replace", "prune", "keep", "unchanged", "blocked"]
"""`adopt` changes only the label and field ownership. `blocked` means that the object cannot be applied."""

Verdict = Literal["proven", "verified", "simulated", "unknown"]
"""How an action was determined: from the inventory, by a server-side dry run, offline, or not at all."""

PropagationPolicy = Literal["", "Background", "Foreground", "Orphan"]

Gate = Literal["", "preflight", "adoption", "review", "manual-sync", "uninstall"]
"""The check that stops a plan."""

ReplanCause = Literal[
    "", "HooksRan", "AddonResourceChanged", "UninstallStarted", "ObjectsUnverified", "DependencyChanged"
]

APPLY_ACTIONS: frozenset[Action] = frozenset({"create", "update", "adopt", "replace"})
CHANGE_ACTIONS: frozenset[Action] = APPLY_ACTIONS | {"prune"}

_MAX_LAYER_LINES = 10
_MAX_NAMES_PER_LAYER = 4


@dataclass(frozen=True, slots=True)
class Origin:
    """Where an object comes from.

    Attributes:
        source: The location in the source, such as `web/app.yaml, document 2`.
        auto_created: True for the Namespace of `createNamespace`.
        adoption_requested: True if the source has the adopt annotation on the object.
        event: The event, if the object is a hook.
    """

    source: str = ""
    auto_created: bool = False
    adoption_requested: bool = False
    event: str = ""


@dataclass(frozen=True, slots=True)
class LiveState:
    """The live object at planning time.

    Attributes:
        owner: The add-on in the object's label. Empty if it has no label, and None if the object was not found.
        fingerprint: A keyed hash of the object. The apply fails if the object has changed since planning.
    """

    uid: str = ""
    owner: str | None = None
    resource_version: str = ""
    fingerprint: str = ""


@dataclass(frozen=True, slots=True)
class ApplyRequest:
    """The special handling of an object that cannot be applied exactly as rendered.

    Attributes:
        desired: The manifest to apply, if it differs from the rendered manifest in ignored or generated fields.
        intermediate: A manifest to apply first, if one request cannot make the change.
        cleared_fields: Defaulted fields to take ownership of first, so that the apply removes them.
    """

    desired: Manifest | None = None
    intermediate: Manifest | None = None
    cleared_fields: Sequence[FieldPath] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class OwnershipChanges:
    """The effects of an apply on field ownership.

    Attributes:
        takeovers: Fields that the apply takes from other field managers.
        contested_fields: The takeovers that an adoption must not make without the adopt annotation.
        shared_fields: Fields that other field managers still own after an adoption.
        migrated_managers: Previous field managers whose fields are migrated to the collection's field manager.
        removed_fields: Fields that are removed because of that migration.
    """

    takeovers: Sequence[FieldTakeover] = field(default_factory=list)
    contested_fields: Sequence[FieldTakeover] = field(default_factory=list)
    shared_fields: Sequence[SharedField] = field(default_factory=list)
    ignored_fields: Sequence[IgnoredField] = field(default_factory=list)
    migrated_managers: Sequence[str] = field(default_factory=list)
    removed_fields: Sequence[str] = field(default_factory=list)
    repairs: Sequence[ManagedFieldsRepair] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class Blockers:
    """The obstacles to a plain apply.

    Attributes:
        immutable_fields: The changed fields that the API server does not allow to change.
        blocked_by: A dependency that is skipped because of an immutable field. The sync skips this object too.
        webhook: The unavailable webhook configuration, or its backend, that the sync fixes first.
        forbidden_action: The action that could not be checked because of a missing permission.
    """

    immutable_fields: Sequence[str] = field(default_factory=list)
    blocked_by: ObjectKey | None = None
    webhook: ObjectKey | None = None
    forbidden_action: Action | None = None


@dataclass(frozen=True)
class PlanItem:
    """The action for one object.

    Attributes:
        reason: The reason for the action or verdict, if it is not the ordinary one.
        notes: Additional details that do not affect the action.
        diff: The redacted diff.
        propagation_policy: The policy for deleting the object, if it was planned to be pruned or replaced.
        applied_state: The inventory data of an unchanged object.
        kept_state: The inventory state of a kept object.
        layer: The position in the apply order, starting at 1. Zero if the object is not applied.
        input_digests: Keyed hashes of the inputs of the item: `source`, `inventory` and `live`.
    """

    key: ObjectKey
    version: str
    action: Action
    verdict: Verdict
    reason: Reason | None = None
    notes: Sequence[Reason] = field(default_factory=list)
    warnings: Sequence[str] = field(default_factory=list)
    origin: Origin = field(default_factory=Origin)
    live: LiveState = field(default_factory=LiveState)
    request: ApplyRequest = field(default_factory=ApplyRequest)
    ownership: OwnershipChanges = field(default_factory=OwnershipChanges)
    blockers: Blockers = field(default_factory=Blockers)
    diff: ObjectDiff = field(default_factory=lambda: ObjectDiff("", "", []))
    propagation_policy: PropagationPolicy = ""
    applied_state: AppliedState | None = None
    kept_state: EntryState = "stale"
    layer: int = 0
    input_digests: Mapping[str, str] = field(default_factory=dict)

    def decide(self, action: Action, verdict: Verdict, reason: Reason | None = None) -> PlanItem:
        """Return a copy with another action, verdict and reason."""
        return replace(self, action=action, verdict=verdict, reason=reason)

    def warn(self, *warnings: str) -> PlanItem:
        """Return a copy with more warnings."""
        return replace(self, warnings=[*self.warnings, *warnings]) if warnings else self

    def format_diff(self, max_lines: int | None = None, max_characters: int | None = None) -> str:
        """Return the unified diff, or an empty string if nothing visible changes."""
        return self.diff.format_unified(self.header, max_lines, max_characters)

    @property
    def code(self) -> Code | None:
        """The code of the reason, or else of the first note."""
        return next((reason.code for reason in (self.reason, *self.notes) if reason), None)

    @property
    def message(self) -> str:
        """The reason and the notes as text. For a blocked item, the reason comes last because it ends with a hint."""
        reasons = (*self.notes, self.reason) if self.action == "blocked" else (self.reason, *self.notes)
        return "; ".join(str(reason) for reason in reasons if reason)

    @property
    def header(self) -> str:
        """The title of the item in a diff, such as `Deployment web/api (update, verified)`."""
        return f"{self.key} ({self.action_label}, {self.verdict})"

    @property
    def action_label(self) -> str:
        """The action, or the event of a hook that can run."""
        return f"{self.origin.event} hook" if self.origin.event and self.action == "create" else self.action

    @property
    def intent(self) -> list[Any]:
        """The action and its effects on field ownership, as a JSON value for hashing."""
        ownership = self.ownership
        return [
            self.key.to_json(),
            self.version,
            self.action,
            ownership.migrated_managers,
            ownership.removed_fields,
            [[repair.manager, repair.api_version] for repair in ownership.repairs],
            [[ignored.field, ignored.manager] for ignored in ownership.ignored_fields],
        ]

    @cached_property
    def digest(self) -> str:
        """A digest of the intent and the inputs. Hooks omit the intent, because hook names may be generated."""
        return _digest(dict(self.input_digests) if self.origin.event else [*self.intent, dict(self.input_digests)])

    @property
    def is_unowned(self) -> bool:
        """True if the object exists and belongs to no add-on."""
        return self.live.owner == ""

    @property
    def is_managed(self) -> bool:
        """True if the object is in the source and belongs in the inventory.

        A namespace that already existed before `createNamespace` could create it is not managed.
        """
        if self.action in ("prune", "keep", "blocked"):
            return False
        return not (self.origin.auto_created and self.action == "unchanged" and self.applied_state is None)

    @property
    def completed(self) -> bool:
        """True for an unchanged Job that has completed, even if it no longer exists."""
        return self.applied_state is not None and self.applied_state.completed

    @property
    def pending(self) -> bool:
        """True if a sync changes the object, or might."""
        return self.action in CHANGE_ACTIONS or self.is_uncertain

    @property
    def is_uncertain(self) -> bool:
        """True if the action that a sync takes may differ from the planned action."""
        return not self.is_resolved or (self.verdict == "simulated" and self.action != "keep")

    @property
    def is_resolved(self) -> bool:
        """True if the action is known and possible."""
        return self.action == "keep" or (self.action != "blocked" and self.verdict != "unknown")

    @property
    def is_skipped(self) -> bool:
        """True if an immutable field blocks only this object, and the rest of the plan is still applied."""
        return self.action == "blocked" and bool(self.blockers.immutable_fields or self.blockers.blocked_by)


@dataclass(frozen=True, slots=True)
class ObjectReason:
    """An object with the reason why it is kept, blocked or removed from the inventory."""

    key: ObjectKey
    reason: Reason


@dataclass(frozen=True, slots=True)
class HookPlan:
    """The hooks of an operation.

    Attributes:
        events: The unfinished events. An event without pending hooks may still need cleanup.
        pending: The hooks that have not succeeded yet, in execution order.
        skipped: The hooks that would be pending without `skipHooks`.
    """

    operation: OperationKind = ""
    events: Sequence[HookEvent] = field(default_factory=list)
    pending: Sequence[PlanItem] = field(default_factory=list)
    skipped: Sequence[ObjectKey] = field(default_factory=list)

    def find_event(self, phase: Literal["pre", "post"]) -> HookEvent | Literal[""]:
        """Return the unfinished event before or after the apply, or an empty string."""
        return next((event for event in self.events if event.startswith(phase)), "")

    @property
    def warnings(self) -> list[str]:
        """A warning about the skipped hooks, if there are any."""
        names = format_list([str(key) for key in self.skipped], 3)
        return [f"skipHooks is set, so these hooks do not run: {names}"] if self.skipped else []


@dataclass(frozen=True, slots=True)
class GateResult:
    """The decision of the gates.

    Attributes:
        name: The gate that stops the plan, or empty if the plan may be applied.
        approval: The approval under which the plan is applied, if it needs one.
        sync_request: The value of `spec.syncRequest` that a successful sync completes.
    """

    name: Gate = ""
    reason: Reason | None = None
    approval: Approval | None = None
    sync_request: int = 0


@dataclass(frozen=True)
class Plan:
    """The plan of one add-on.

    Attributes:
        addon_resource_version: The resourceVersion of the Addon resource at planning time.
        missing_objects: Inventory entries whose objects no longer exist or no longer belong to the add-on.
        released: The reason for each entry in `missing_objects`, except for objects that were deleted.
        unlisted_kinds: The kinds that could not be searched after the Addon resource was lost.
        initial_approval: In a recomputed plan, the effects of the run's first plan.
        uninstall: Set if the plan is an uninstall.
    """

    name: str
    bundle_digest: str
    addon_resource_version: str
    items: Sequence[PlanItem] = field(default_factory=list)
    missing_objects: Sequence[ObjectKey] = field(default_factory=list)
    released: Sequence[ObjectReason] = field(default_factory=list)
    unlisted_kinds: Sequence[str] = field(default_factory=list)
    hooks: HookPlan = field(default_factory=HookPlan)
    missing_permissions: PermissionsReport = field(default_factory=PermissionsReport)
    gate: GateResult = field(default_factory=GateResult)
    initial_approval: Approval | None = None
    replan_cause: ReplanCause = ""
    uninstall: UninstallReport | None = None

    def map_items(self, function: Callable[[PlanItem], PlanItem]) -> Plan:
        """Return a copy in which each item is replaced by the function's result. Hooks are not included."""
        return replace(self, items=[function(item) for item in self.items])

    def filter_by_action(self, *actions: Action) -> list[PlanItem]:
        """Return the items that have one of these actions."""
        return [item for item in self.items if item.action in actions]

    def count_by_action(self) -> dict[str, int]:
        """Count the items as `count_actions` does."""
        return count_actions(self.items)

    @cached_property
    def digest(self) -> str:
        """The digest that an approval refers to. Object statuses and messages do not affect the digest."""
        items = sorted(item.digest for item in (*self.items, *self.hooks.pending))
        missing = sorted(key.to_json() for key in self.missing_objects)
        return _digest([self.name, self.bundle_digest, items, missing, bool(self.uninstall)])

    @property
    def changes(self) -> list[PlanItem]:
        """The items that write or delete an object."""
        return self.filter_by_action(*CHANGE_ACTIONS)

    @property
    def kept(self) -> list[ObjectReason]:
        """The objects that were removed from the source but are not pruned."""
        return [ObjectReason(item.key, item.reason) for item in self.filter_by_action("keep") if item.reason]

    @property
    def has_actions(self) -> bool:
        """True if the plan contains anything to approve."""
        return bool(self.changes or self.hooks.pending or self.uninstall)

    @property
    def pending(self) -> bool:
        """True if a sync changes something, or might."""
        return bool(self.uninstall or self.hooks.events) or any(item.pending for item in self.items)

    @property
    def unresolved_items(self) -> list[PlanItem]:
        """The items and hooks that are blocked or could not be checked."""
        return [item for item in (*self.items, *self.hooks.pending) if not item.is_resolved]

    @property
    def blocking_items(self) -> list[PlanItem]:
        """The unresolved items that stop the whole plan."""
        return [item for item in self.unresolved_items if not item.is_skipped]

    @property
    def skipped_reason(self) -> Reason | None:
        """The reason why the add-on still differs from its source after the sync, if objects are skipped."""
        skipped = sorted((item for item in self.items if item.is_skipped), key=lambda i: bool(i.blockers.blocked_by))
        if not skipped:
            return None
        more = f" (and {len(skipped) - 1} more skipped)" if len(skipped) > 1 else ""
        return Reason(Code.OBJECTS_SKIPPED, object=skipped[0].key, detail=f"{skipped[0].message}{more}")


def count_simulated(items: Iterable[PlanItem]) -> int:
    """Count the items that were checked offline."""
    return sum(item.verdict == "simulated" for item in items)


def count_actions(items: Iterable[PlanItem]) -> dict[str, int]:
    """Count the items per action, omitting zero counts. Items that could not be checked also count as `unknown`."""
    counts: Counter[str] = Counter()
    for item in items:
        counts.update([item.action, "unknown"] if item.verdict == "unknown" else [item.action])
    return dict(counts)


def group_by_layer(items: Iterable[PlanItem]) -> dict[int, list[ObjectKey]]:
    """Group the applied objects by layer, in apply order."""
    layers: dict[int, list[ObjectKey]] = {}
    for item in sorted((item for item in items if item.layer), key=lambda item: (item.layer, item.key)):
        layers.setdefault(item.layer, []).append(item.key)
    return layers


def format_layers(items: Iterable[PlanItem], format_key: Callable[[ObjectKey], str] = str) -> list[str]:
    """Return up to ten lines such as `layer 2: Deployment web/api, Deployment web/worker and 3 more`."""
    layers = group_by_layer(items)
    lines = [
        f"layer {number}: {format_list([format_key(key) for key in keys], _MAX_NAMES_PER_LAYER)}"
        for number, keys in layers.items()
    ]
    omitted = list(layers.values())[_MAX_LAYER_LINES - 1 :]
    if len(omitted) <= 1:
        return lines
    summary = f"then {format_count(len(omitted), 'more layer')} with {sum(map(len, omitted))} objects"
    return [*lines[: _MAX_LAYER_LINES - 1], summary]


def _digest(value: Any) -> str:
    # No key is needed: everything that derives from object content is already a keyed hash.
    return hashlib.sha256(canonical_json(value)).hexdigest()[:32]
