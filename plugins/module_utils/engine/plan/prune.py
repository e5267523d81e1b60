"""Plan the objects that are in the inventory but no longer in the source. `engine/prune/filters.py` has the guards.

In an uninstall, every object is stale, and `prune` and `maxDelete` do not apply.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from functools import partial

from ...addon.inventory import Inventory, InventoryEntry
from ...addon.plan import LiveState, ObjectReason, Plan, PlanItem
from ...common.errors import ClusterError
from ...common.names import OWNER_LABEL
from ...common.reasons import Code, Reason
from ...k8s.api.discovery import Discovery
from ...k8s.api.snapshot import ObjectMetadata, Snapshot
from ...k8s.manifest.objects import ObjectKey
from ...k8s.manifest.status import format_deletion_blockers_suffix
from ...k8s.ssa.ownership import compute_fingerprint, find_own_apply_entry
from ..prune.cascade import CascadeChecker, may_own_protected_objects
from ..prune.filters import (
    DeletionCandidate,
    check_deletion_limit,
    find_identity_mismatch,
    find_ownership_loss,
    find_retention_reason,
    get_propagation_policy,
)
from .inputs import PlanRequest


def plan_stale_objects(plan: Plan, request: PlanRequest) -> Plan:
    """Add a prune or keep item for each stale object, and list the inventory entries whose objects are gone."""
    resource, bundle = request.resource, request.bundle
    if resource.is_new and not bundle.footprint.objects:
        return _recover_lost_inventory(plan, request)
    # An uninstall also covers the objects of the saved revision, in case the inventory lost them.
    saved = {entry.key: InventoryEntry(entry.key, entry.version, "pending") for entry in bundle.footprint.objects}
    inventory = Inventory(saved | resource.inventory.entries)
    entries = inventory.find_stale_entries(bundle.get_object_keys())
    if not entries:
        return plan
    kinds = {key.group_kind for key in inventory.entries}
    snapshot = request.cluster.take_snapshot(kinds) if request.is_replan else request.get_shared_snapshot(kinds)
    results = request.cluster.map_parallel(partial(_plan_entry, request, snapshot, _list_uids(plan)), entries)

    items = [result for result in results if isinstance(result, PlanItem)]
    items = _keep_if_prune_is_off(plan, request, items)
    items = _keep_owners_of_data(request, items)
    items = _enforce_deletion_limit(request, items)
    items = request.cluster.map_parallel(partial(_read_for_diff, request), items)
    planned = {item.key for item in items}
    return replace(
        plan,
        items=[*plan.items, *items],
        missing_objects=[entry.key for entry in entries if entry.key not in planned],
        released=[result for result in results if isinstance(result, ObjectReason)],
    )


def _list_uids(plan: Plan) -> set[str]:
    """List the UIDs of the desired objects. Two API groups can serve the same object under different keys."""
    return {item.live.uid for item in plan.items if item.live.uid}


def _plan_entry(
    request: PlanRequest, snapshot: Snapshot, desired_uids: set[str], entry: InventoryEntry
) -> PlanItem | ObjectReason | None:
    """Return a plan item, the reason to drop the entry from the inventory, or None if there is nothing to prune."""
    key, cluster = entry.key, request.cluster
    item = PlanItem(key, entry.version, "prune", "verified", live=LiveState(entry.uid))
    try:
        metadata = snapshot.objects.get(key)
        if metadata is None and cluster.find_path(key, entry.version) is None:
            if cluster.discovery.is_group_stale(key.group):
                return item.decide("keep", "unknown", Reason(Code.API_GROUP_UNAVAILABLE, group=key.group))
            return ObjectReason(key, Reason(Code.KIND_NOT_SERVED))
        if metadata is None and (live := cluster.get(key, entry.version)):
            metadata = ObjectMetadata.from_manifest(key.group, key.kind, live)
        if metadata is None or metadata.uid in desired_uids:
            return None
        if reason := find_ownership_loss(request.name, metadata, entry.uid):
            return ObjectReason(key, reason)
        item = replace(item, live=LiveState(entry.uid, request.name, metadata.resource_version))
        retained = find_retention_reason(
            DeletionCandidate(key, metadata, get_propagation_policy(key), partial(cluster.get, key, entry.version))
        )
    except ClusterError as error:
        return item.decide("keep", "unknown", Reason(Code.CHECK_FAILED, error=error.message))
    item = replace(item, live=replace(item.live, uid=metadata.uid))
    if retained:
        return _retain(item, retained)
    if reason := find_identity_mismatch(metadata, entry.uid):
        return item.decide("keep", "verified", reason)
    if metadata.deletion_timestamp:
        blockers = format_deletion_blockers_suffix({"metadata": {"finalizers": metadata.finalizers}})
        return item.decide("prune", "verified", Reason(Code.ALREADY_DELETING, blockers=blockers))
    return item


def _retain(item: PlanItem, reason: Reason) -> PlanItem:
    return replace(item.decide("keep", "verified", reason), kept_state="retained")


def _keep_all(items: list[PlanItem], reason: Reason | None) -> list[PlanItem]:
    return [item.decide("keep", item.verdict, reason) if reason and item.action == "prune" else item for item in items]


def _keep_if_prune_is_off(plan: Plan, request: PlanRequest, items: list[PlanItem]) -> list[PlanItem]:
    if request.is_uninstall:
        return items
    if request.provisional_reason:
        return _keep_all(items, Reason(Code.RENDER_INCOMPLETE, detail=request.provisional_reason))
    if not request.definition.prune:
        return _keep_all(items, Reason(Code.PRUNE_DISABLED))
    skipped = next((item.key for item in plan.items if item.is_skipped), None)
    return _keep_all(items, Reason(Code.PRUNE_DEFERRED, object=skipped) if skipped else None)


def _keep_owners_of_data(request: PlanRequest, items: list[PlanItem]) -> list[PlanItem]:
    pruned = [item for item in items if item.action == "prune"]
    checker = CascadeChecker(request.cluster)
    try:
        blockers = checker.find_blockers([(item.key, item.live.uid) for item in pruned])
    except ClusterError as error:
        reason = Reason(Code.CASCADE_UNKNOWN, error=error.message)
        changed = [item.decide("keep", "unknown", reason) for item in pruned if may_own_protected_objects(item.key)]
    else:
        pruned = [item.warn(*checker.warnings) for item in pruned[:1]] + pruned[1:]
        changed = [_retain(item, blockers[item.live.uid]) if item.live.uid in blockers else item for item in pruned]
    return _merge(items, changed)


def _enforce_deletion_limit(request: PlanRequest, items: list[PlanItem]) -> list[PlanItem]:
    if request.is_uninstall:
        return items
    counted = [item for item in items if item.action == "prune" and item.code is not Code.ALREADY_DELETING]
    reason = check_deletion_limit(
        len(counted),
        len(request.resource.inventory.entries),
        request.definition.max_delete,
        empty_render=all(source.auto_created for source in request.bundle.objects),
    )
    return _merge(items, _keep_all(counted, reason))


def _merge(items: list[PlanItem], changed: list[PlanItem]) -> list[PlanItem]:
    return list({item.key: item for item in (*items, *changed)}.values())


def _read_for_diff(request: PlanRequest, item: PlanItem) -> PlanItem:
    """Read a pruned object for its diff. A kept Secret is read too, so that its values can be redacted."""
    live = None
    if item.action == "prune" or item.key.group_kind == ("", "Secret"):
        # The pruner reads the object again before it deletes it, so a failure here only loses the diff.
        with suppress(ClusterError):
            live = request.cluster.get(item.key, item.version)
    if item.action != "prune":
        return item
    if live:
        request.diffs.add(item.key, live, None)
        item = replace(item, live=replace(item.live, fingerprint=compute_fingerprint(request.hash_key, live)))
    return replace(item, propagation_policy=get_propagation_policy(item.key))


def _recover_lost_inventory(plan: Plan, request: PlanRequest) -> Plan:
    """Find the objects that the add-on applied before its Addon resource was lost, and keep them."""
    discovery = request.cluster.discovery
    kinds = {(api.group, api.kind) for api in discovery.resources if {"list", "patch"} <= set(api.verbs)}
    snapshot = request.get_shared_snapshot(kinds)
    if request.is_replan and (snapshot.list_errors or _list_labeled(snapshot, request.name)):
        snapshot = request.cluster.take_snapshot(kinds)
    rendered, seen_uids = request.bundle.get_object_keys(), _list_uids(plan)
    items = []
    for key, metadata in _list_labeled(snapshot, request.name):
        # Controllers copy labels to the objects that they create, so the label alone is not proof.
        was_applied = find_own_apply_entry({"managedFields": metadata.managed_fields})
        if not was_applied or key in rendered or metadata.uid in seen_uids:
            continue
        seen_uids.add(metadata.uid)
        api = discovery.find_preferred(key.group, key.kind)
        live = LiveState(metadata.uid, request.name)
        item = PlanItem(key, api.version if api else "", "keep", "verified", Reason(Code.INVENTORY_LOST), live=live)
        retained = find_retention_reason(DeletionCandidate(key, metadata, "Orphan", lambda: None))
        items.append(_retain(item, retained) if retained else item)
    return replace(plan, items=[*plan.items, *items], unlisted_kinds=_describe_unlisted_kinds(discovery, snapshot))


def _list_labeled(snapshot: Snapshot, addon: str) -> list[tuple[ObjectKey, ObjectMetadata]]:
    return sorted(pair for pair in snapshot.objects.items() if pair[1].labels.get(OWNER_LABEL) == addon)


def _describe_unlisted_kinds(discovery: Discovery, snapshot: Snapshot) -> list[str]:
    groups = sorted({group_version.rpartition("/")[0] for group_version in discovery.stale_group_versions})
    kinds = sorted(
        f"{kind}{'.' if group else ''}{group} ({error})"
        for (group, kind), error in snapshot.get_unlisted_kinds().items()
        if group not in groups and (group, kind) not in snapshot.listed_kinds
        if (api := discovery.find_preferred(group, kind)) and "list" in api.verbs
    )
    return [*(f"API group {group} (unavailable)" for group in groups), *kinds]
