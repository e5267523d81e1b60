"""The plan: per object, what applying a bundle would do to the live cluster, and how sure that is.

``changed`` and every diff that a module reports come from here, in check mode and in a real run alike.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, Literal

from ..common.text import counted, listed
from ..k8s.manifest.fieldpath import Path
from ..k8s.manifest.objects import Manifest, ObjectKey
from ..k8s.redact.redactor import Mask
from ..k8s.ssa.diff import Difference, difference
from ..k8s.ssa.ownership import Repair, SharedField, Takeover, YieldedField
from .bundle import UninstallReport
from .helm_hooks import Event
from .inventory import AppliedFacts, EntryState
from .operation import Approval, OperationKind
from .permissions import RightsReport

Action = Literal["create", "update", "adopt", "replace", "prune", "keep", "unchanged", "blocked"]
"""``adopt``: label and field ownership only. ``blocked``: the server refuses it, or the engine does."""

Verdict = Literal["proven", "verified", "simulated", "unknown"]
"""``proven``: by what the inventory recorded. ``verified``: dry-run by the server. ``simulated``: its namespace or kind
comes with the same run. ``unknown``: it could not be checked, ``reason`` says why; never counts as unchanged."""

Cascade = Literal["", "Background", "Foreground", "Orphan"]
"""What the server does with an object's dependents when it is deleted, as in ``DeleteOptions.propagationPolicy``."""

CHANGES: frozenset[Action] = frozenset({"create", "update", "adopt", "replace", "prune"})
APPLIES: frozenset[Action] = frozenset({"create", "update", "adopt", "replace"})


@dataclass(slots=True)
class PlanItem:
    """What happens to one object.

    ``before`` and ``after`` are masked YAML texts and ``patch`` the RFC 6902 operations between them, masked too.
    ``owner`` is the add-on named by the live object's label, ``None`` when there is no live object. ``fingerprint`` is
    a keyed hash of the live object: apply refuses an object whose fingerprint moved since the plan. ``facts`` is set
    for unchanged objects, ``kept_as`` is the inventory state of kept ones.

    ``body`` is what is sent instead of the bundle's object, ``None`` for just that: fields that are yielded, made up or
    not taken by its kind differ. ``first`` is sent before it, where one request does not do. ``absorbs`` names the
    managers whose fields become ours, ``removes`` the fields that go with that. ``clears`` are fields that nobody's
    source has and that become ours before the body is sent, so that they go. ``shares`` and ``contested`` are about an
    adoption: what others go on owning, and values of other programs that it would change. ``repairs`` is what is put
    right in the managed fields, before all else. ``adoption_asked`` says that the source asks for this object by name,
    whoever has it and whatever changes.

    ``immutable`` names the fields that the server does not let change. With action ``replace`` the object is
    deleted and made anew; ``cascade`` is the propagation policy of that deletion. ``held_by`` names the object that
    can't be changed and that this one needs. ``in_the_way`` is the webhook configuration that refuses the object
    for now, or who should answer it, which a sync changes or deletes before it comes to the object. ``forbidden``
    is the action, as far as it is known, that could not be checked since a right is missing. ``layer`` counts from
    1: what the object waits for is in the layers before. ``inputs`` are digests of what it was planned from:
    ``source``, ``inventory`` and ``live``. ``event`` is set for a hook.
    """

    key: ObjectKey
    version: str
    action: Action
    verdict: Verdict
    reason: str = ""
    source: str = ""
    generated: bool = False
    adoption_asked: bool = False
    owner: str | None = None
    uid: str = ""
    resource_version: str = ""
    fingerprint: str = ""
    body: Manifest | None = None
    first: Manifest | None = None
    clears: list[Path] = field(default_factory=list)
    takes_over: list[Takeover] = field(default_factory=list)
    contested: list[Takeover] = field(default_factory=list)
    shares: list[SharedField] = field(default_factory=list)
    yields: list[YieldedField] = field(default_factory=list)
    absorbs: list[str] = field(default_factory=list)
    removes: list[str] = field(default_factory=list)
    repairs: list[Repair] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    immutable: list[str] = field(default_factory=list)
    cascade: Cascade = ""
    held_by: str = ""
    forbidden: Action | Literal[""] = ""
    in_the_way: ObjectKey | None = None
    layer: int = 0
    event: str = ""
    before: str = ""
    after: str = ""
    patch: list[dict[str, Any]] = field(default_factory=list)
    facts: AppliedFacts | None = None
    kept_as: EntryState = "stale"
    inputs: dict[str, str] = field(default_factory=dict)
    digest: str = ""

    @property
    def header(self) -> str:
        return f"{self.key} ({self.deed}, {self.verdict})"

    @property
    def deed(self) -> str:
        """The action; for a hook that can run, its event."""
        return f"{self.event} hook" if self.event and self.action == "create" else self.action

    def show(self, before: Manifest | None, after: Manifest | None, mask: Mask) -> None:
        """Put the difference between two states of the object, if there is one, into the item, masked."""
        shown = difference(before, after, mask)
        if shown.changed:
            self.before, self.after, self.patch = shown.before, shown.after, shown.patch

    def unified(self, limit_lines: int | None = None, limit_characters: int | None = None) -> str:
        """The masked unified diff, empty when nothing is shown to change; what was cut is said in its last line."""
        return Difference(self.before, self.after, self.patch).unified(self.header, limit_lines, limit_characters)

    @property
    def foreign(self) -> bool:
        """The object lives and no label of this product claims it."""
        return self.owner == ""

    @property
    def managed(self) -> bool:
        """The source has this object and the inventory keeps it; not so a namespace that somebody else made."""
        if self.action in ("prune", "keep", "blocked"):
            return False
        return not (self.generated and self.action == "unchanged" and self.facts is None)

    @property
    def completed(self) -> bool:
        """A Job that the source has as it was applied, and that did its work; it may be gone since."""
        return self.facts is not None and self.facts.completed

    @property
    def pending(self) -> bool:
        """Whether a sync would change the object, or can't tell."""
        return self.action in CHANGES or self.doubtful

    @property
    def doubtful(self) -> bool:
        """Whether a sync may do something else with the object than the plan says."""
        return not self.settled or (self.verdict == "simulated" and self.action != "keep")

    @property
    def settled(self) -> bool:
        """Whether this item may be carried out, or left alone, as it stands; what is kept always may."""
        return self.action == "keep" or (self.action != "blocked" and self.verdict != "unknown")

    @property
    def left_out(self) -> bool:
        """Blocked for itself: it can't be changed in place, or needs what can't. The rest is carried out without it."""
        return self.action == "blocked" and bool(self.immutable or self.held_by)


@dataclass(slots=True)
class HookPlan:
    """``due`` are the hooks of the operation that have not succeeded yet, in their order.

    ``events`` are those that are not over; all that is left of one may be to clean up. ``skipped`` are the hooks that
    would be due without ``skipHooks``.
    """

    operation: OperationKind = ""
    events: list[Event] = field(default_factory=list)
    due: list[PlanItem] = field(default_factory=list)
    skipped: list[ObjectKey] = field(default_factory=list)

    def event(self, moment: Literal["pre", "post"]) -> Event | Literal[""]:
        """The one before or after the objects, empty when nothing is to be done there."""
        return next((event for event in self.events if event.startswith(moment)), "")

    @property
    def warnings(self) -> list[str]:
        names = listed([str(key) for key in self.skipped], 3)
        return [f"skipHooks leaves out {names}: what they would make or check is missing"] if self.skipped else []


Gate = Literal["", "refused", "adoption", "review", "manual-sync", "uninstall"]
"""What holds a plan back: ``refused`` and ``review`` end as Error, ``adoption`` and ``uninstall`` as Blocked,
``manual-sync`` as OutOfSync."""


@dataclass(slots=True)
class Plan:
    """The plan of one add-on.

    ``bundle_digest`` is the digest of the bundle it was made for, ``digest`` one over the whole plan. ``comparable`` is
    false when it was made with a random key, so that its digests mean nothing outside this run. ``record_version`` is
    the resourceVersion of the record it was planned on. ``gone`` lists inventory entries whose object does not exist,
    or is not this add-on's, any more; ``notes`` say why where that is no matter of course. ``unknown`` tells of
    which kinds there may be objects of an add-on without a record that could not be looked for, and why. ``gate`` holds
    it back, ``gate_reason`` says why. ``rights`` are those that are missing to carry it out.

    ``approval`` is what it is carried out under, if it needs one, and ``sync_request`` the record's counter when it was
    judged. Of a plan that was made anew, ``first`` is what the run's first one would have done.
    ``uninstall`` is set when the plan is that of an uninstall.
    """

    name: str
    bundle_digest: str
    record_version: str
    comparable: bool
    items: list[PlanItem] = field(default_factory=list)
    gone: list[ObjectKey] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    unknown: list[str] = field(default_factory=list)
    digest: str = ""
    gate: Gate = ""
    gate_reason: str = ""
    approval: Approval | None = None
    first: Approval | None = None
    sync_request: int = 0
    replan_reason: str = ""
    uninstall: UninstallReport | None = None
    rights: RightsReport = field(default_factory=RightsReport)
    hooks: HookPlan = field(default_factory=HookPlan)

    def with_action(self, *actions: Action) -> list[PlanItem]:
        return [item for item in self.items if item.action in actions]

    @property
    def changes(self) -> list[PlanItem]:
        return [item for item in self.items if item.action in CHANGES]

    @property
    def acts(self) -> bool:
        """Whether there is something in it to agree to."""
        return bool(self.changes or self.hooks.due or self.uninstall)

    @property
    def unsettled(self) -> list[PlanItem]:
        return [item for item in (*self.items, *self.hooks.due) if not item.settled]

    @property
    def refusing(self) -> list[PlanItem]:
        """What has nothing of the plan carried out: it can't be applied at all, or could not be checked."""
        return [item for item in self.unsettled if not item.left_out]

    @property
    def left_out_reason(self) -> str:
        """Why the add-on is not as its source says when all else is applied; empty when nothing is left out."""
        left_out = sorted((item for item in self.items if item.left_out), key=lambda item: bool(item.held_by))
        if not left_out:
            return ""
        more = f" (and {len(left_out) - 1} more left out)" if len(left_out) > 1 else ""
        return f"{left_out[0].key}: {left_out[0].reason}{more}"

    @property
    def pending(self) -> bool:
        """Whether a sync would do something, or can't tell."""
        return bool(self.uninstall or self.hooks.events) or any(item.pending for item in self.items)

    def counts(self) -> dict[str, int]:
        return count_actions(self.items)


def count_simulated(items: Iterable[PlanItem]) -> int:
    return sum(1 for item in items if item.verdict == "simulated")


def count_actions(items: Iterable[PlanItem]) -> dict[str, int]:
    """How many items there are per action, and how many are unknown; actions that do not occur are left out."""
    counts: dict[str, int] = {}
    for item in items:
        counts[item.action] = counts.get(item.action, 0) + 1
        if item.verdict == "unknown":
            counts["unknown"] = counts.get("unknown", 0) + 1
    return counts


# The layers of a plan in words: which objects are applied one after the other, and which at the same time.


_LAYERS = 10
_NAMES = 4


def layers_of(items: Iterable[PlanItem]) -> dict[int, list[ObjectKey]]:
    """The objects of each layer in order; those that a run does not apply are in none."""
    found: dict[int, list[ObjectKey]] = {}
    for item in sorted((item for item in items if item.layer), key=lambda item: (item.layer, item.key)):
        found.setdefault(item.layer, []).append(item.key)
    return found


def layer_lines(items: Iterable[PlanItem], show: Callable[[ObjectKey], str] = str) -> list[str]:
    """A line per layer, such as ``layer 2: Deployment web/api, Deployment web/worker and 3 more``, at most ten.

    :param show: writes an object.
    """
    layers = layers_of(items)
    lines = [f"layer {number}: {listed([show(key) for key in keys], _NAMES)}" for number, keys in layers.items()]
    left = list(layers.values())[_LAYERS - 1 :]
    if len(left) <= 1:
        return lines
    return [*lines[: _LAYERS - 1], f"then {counted(len(left), 'more layer')} with {sum(map(len, left))} objects"]


SCHEMA_VERSION = 1
"""Goes up when something that a program may rely on goes or changes its meaning; fields may come without that."""
