"""Resolve ownership conflicts with other add-ons, Helm releases and controllers.

An object that another add-on manages, or may manage, is never pruned.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial

from ...addon.bundle import Bundle
from ...addon.definition import AddonDefinition
from ...addon.inventory import InventoryEntry
from ...addon.plan import Plan, PlanItem
from ...addon.resource import AddonResource
from ...common.names import PROTECTED_KINDS
from ...common.reasons import Code, Reason
from ...k8s.manifest.objects import Manifest, ObjectKey
from ...k8s.manifest.owners import describe_controller, get_owning_helm_release
from ..run.workspace import REMOVED, Intent


@dataclass(frozen=True, kw_only=True)
class OwnershipIndex:
    """The objects that each add-on renders or has in its inventory.

    Attributes:
        bundles: The bundles of the add-ons that were rendered.
        definitions: The definitions of the planned add-ons.
        is_partial_run: True if `addon_only` is set.
        load_plan: Returns the stored plan of an add-on.
    """

    bundles: Sequence[Bundle]
    definitions: Mapping[str, AddonDefinition]
    resources: Mapping[str, AddonResource]
    intents: Mapping[str, Intent]
    is_partial_run: bool
    load_plan: Callable[[str], Plan | None]

    @cached_property
    def sources(self) -> dict[str, dict[ObjectKey, str]]:
        """The source location of each object, by rendered add-on."""
        return {b.name: {o.key: o.source for o in b.objects if not o.auto_created} for b in self.bundles}

    @cached_property
    def hooks(self) -> dict[str, set[ObjectKey]]:
        """The hooks of each rendered add-on."""
        return {bundle.name: {hook.key for hook in bundle.hooks} for bundle in self.bundles}

    @cached_property
    def inventory_entries(self) -> dict[ObjectKey, dict[str, InventoryEntry]]:
        """The inventory entries for each object, by add-on."""
        entries: dict[ObjectKey, dict[str, InventoryEntry]] = {}
        for name, resource in sorted(self.resources.items()):
            for key, entry in resource.inventory.entries.items():
                entries.setdefault(key, {})[name] = entry
        return entries

    @cached_property
    def desired_uids(self) -> dict[str, set[str]]:
        """The UIDs of the live objects that each planned add-on still has in its source."""
        plans = filter(None, map(self.load_plan, self.sources))
        return {p.name: {i.live.uid for i in p.items if i.action not in ("prune", "keep")} - {""} for p in plans}

    @cached_property
    def unrendered(self) -> dict[str, str]:
        """The add-ons that are invalid or failed to render, by namespace. The objects of these add-ons are unknown."""
        rejected = [name for name, intent in self.intents.items() if intent is Intent.REJECT]
        failed = [name for name, intent in self.intents.items() if intent is Intent.SYNC and name not in self.sources]
        return {
            **{str(self.resources[name].spec.get("namespace")): name for name in rejected if name in self.resources},
            **{self.definitions[name].namespace: name for name in failed},
        }

    def is_removed(self, name: str) -> bool:
        """Return True if the add-on's definition was removed. A paused add-on stays until it is resumed."""
        return self.intents.get(name) in REMOVED and not self.is_paused(name)

    def is_paused(self, name: str) -> bool:
        """Return True if the add-on has the pause annotation."""
        return name in self.resources and self.resources[name].paused

    def is_suspended(self, name: str) -> bool:
        """Return True if the add-on is paused, or if it is rendered and suspended."""
        return self.is_paused(name) or (name in self.sources and self.definitions[name].suspend)

    def describe_state(self, name: str) -> str:
        """Explain why an add-on cannot hand over its objects in this run. The text follows "which"."""
        if self.is_suspended(name):
            return "is suspended or paused"
        if self.intents.get(name) is Intent.REJECT:
            return "has an invalid definition"
        if self.is_removed(name):
            return "was removed from git"
        if self.intents.get(name) is Intent.EXCLUDE or self.is_partial_run:
            return "is not part of this run"
        return "could not be rendered"


def find_external_owner(
    item: PlanItem, live: Manifest, definition: AddonDefinition, resources: Mapping[str, AddonResource]
) -> Reason | None:
    """Return a reason if a controller or another Helm release owns an object that is not in an inventory yet."""
    owner = resources.get(item.live.owner or "")
    if owner and item.key in owner.inventory:
        return None
    if controller := describe_controller(live):
        return Reason(Code.OWNED_BY_CONTROLLER, controller=controller)
    release = get_owning_helm_release(live["metadata"])
    if release and release != (definition.namespace, definition.release_name) and not item.origin.adoption_requested:
        return Reason(Code.OWNED_BY_HELM_RELEASE, namespace=release[0], release=release[1])
    return None


def resolve_ownership_conflicts(plan: Plan, index: OwnershipIndex) -> Plan:
    """Check the plan against the other add-ons of the run and all inventories. This pass is idempotent."""
    others = [name for name in index.sources if name != plan.name]
    plan = plan.map_items(partial(_resolve_item, index, plan.name, others))
    return replace(
        plan, hooks=replace(plan.hooks, pending=[_resolve_hook(index, others, h) for h in plan.hooks.pending])
    )


def _resolve_item(index: OwnershipIndex, addon: str, others: Collection[str], item: PlanItem) -> PlanItem:
    rival = next((name for name in others if item.key in index.sources[name]), None)
    if item.action in ("prune", "keep"):
        if rival and item.kept_state == "stale":
            return item.decide("keep", item.verdict, Reason(Code.MOVED_TO_ADDON, addon=rival))
        reason = _find_other_claim(index, addon, others, item) if item.action == "prune" else None
        return item.decide("keep", item.verdict, reason) if reason else item
    if item.origin.auto_created:
        return item
    if rival:
        other = f"{rival} ({index.sources[rival][item.key]})"
        return _block(item, Reason(Code.DUPLICATE_OBJECT, source=item.origin.source, other=other))
    if item.action == "blocked" and not item.is_skipped:
        return item
    if owner := _find_other_owner(index, addon, item):
        if index.is_removed(owner) or (owner in index.sources and not index.is_suspended(owner)):
            return _add_note(item, Reason(Code.HANDED_OVER, addon=owner))
        if item.origin.adoption_requested:
            return _add_note(item, Reason(Code.TAKEN_OVER, addon=owner))
        return _block(item, Reason(Code.OWNED_BY_ADDON, addon=owner, state=index.describe_state(owner)))
    if item.live.owner and item.live.owner != addon:
        note = Reason(Code.STALE_OWNER_LABEL, addon=item.live.owner)
        return _add_note(replace(item, live=replace(item.live, owner="")), note)
    return item


def _resolve_hook(index: OwnershipIndex, others: Collection[str], hook: PlanItem) -> PlanItem:
    rival = next((name for name in others if hook.key in index.sources[name] or hook.key in index.hooks[name]), None)
    if rival and hook.key.group_kind not in PROTECTED_KINDS:
        return _block(hook, Reason(Code.DUPLICATE_OBJECT, source=f"hook in {hook.origin.source}", other=rival))
    return hook


def _find_other_claim(index: OwnershipIndex, addon: str, others: Collection[str], item: PlanItem) -> Reason | None:
    """Return a reason if another add-on manages, or may manage, an object that is about to be pruned."""
    for name in others:
        # Two API groups can serve the same object under different keys.
        if item.live.uid in index.desired_uids.get(name, ()):
            return Reason(Code.MOVED_TO_ADDON, addon=name)
    for name, entry in index.inventory_entries.get(item.key, {}).items():
        if name != addon and name not in index.sources and entry.state in ("pending", "applied"):
            return Reason(Code.SHARED_WITH_ADDON, addon=name, state=index.describe_state(name))
    if unrendered := index.unrendered.get(item.key.namespace):
        return Reason(Code.MAY_HAVE_MOVED, addon=unrendered, state=index.describe_state(unrendered))
    return None


def _find_other_owner(index: OwnershipIndex, addon: str, item: PlanItem) -> str | None:
    """Return the other add-on that manages the object, according to the owner label or an inventory."""
    label, entries = item.live.owner, index.inventory_entries.get(item.key, {})
    if label == addon and addon in entries:
        return None
    if label and label != addon and (label in entries or label in index.sources or index.is_removed(label)):
        return label
    for name, entry in entries.items():
        if label is None:
            # The object is missing. The other add-on will recreate it, unless it was removed from that add-on's source.
            owns = entry.state in ("pending", "applied") and name not in index.sources and not index.is_removed(name)
        else:
            owns = entry.uid in ("", item.live.uid)
        if name != addon and owns:
            return name
    return None


def _add_note(item: PlanItem, note: Reason) -> PlanItem:
    return item if note in item.notes else replace(item, notes=[note, *item.notes])


def _block(item: PlanItem, reason: Reason) -> PlanItem:
    # A conflict stops the whole add-on, so the item must not count as skipped.
    blockers = replace(item.blockers, immutable_fields=[], blocked_by=None)
    return replace(item.decide("blocked", "verified", reason), notes=[], blockers=blockers)
