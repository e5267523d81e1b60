"""Migrate and repair field ownership just before an apply.

An apply never removes a field that a previous field manager still owns. Adoption therefore merges that manager's
managedFields entries into ours. An entry in an API version that is no longer served makes every apply fail, so the
entry is rewritten. If the managedFields were lost, only the fields in the source become ours.

One patch makes all of these changes. The patch is rejected if the object or its ownership changed after planning.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ...addon.plan import PlanItem
from ...common.errors import ClusterError
from ...common.names import FIELD_MANAGER
from ...common.reasons import Code
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import build_api_path
from ...k8s.manifest.objects import Manifest, ObjectKey, split_api_version
from ...k8s.ssa.managed_fields import (
    ManagedFieldsEntry,
    drop_empty_fields,
    filter_present_fields,
    get_managed_fields,
    list_owned_values,
    merge_field_trees,
    pair_owned_values,
    remove_owned_fields,
    replace_removed_api_versions,
)
from ...k8s.ssa.ownership import (
    FieldTakeover,
    ManagedFieldsRepair,
    SharedField,
    build_own_apply_entry,
    find_own_apply_entry,
)
from ...k8s.ssa.patch import patch_managed_fields
from ...k8s.ssa.previous_managers import BEFORE_FIRST_APPLY_MANAGER, find_migratable_entries, is_untracked


def find_entries_to_migrate(
    cluster: Cluster, key: ObjectKey, live: Manifest, api_version: str
) -> list[ManagedFieldsEntry]:
    """List the entries of previous field managers to migrate. The list is empty after our first apply.

    An entry in another API version qualifies only if its fields have the same paths and values in both versions.
    """
    if find_own_apply_entry(live["metadata"]):
        return []
    entries = find_migratable_entries(live)
    return [entry for entry in entries if entry.api_version == api_version or _is_portable(cluster, key, live, entry)]


def find_kubectl_edits(live: Manifest, api_version: str) -> list[ManagedFieldsEntry]:
    """List the entries of manual kubectl edits to an object that we have applied.

    An apply usually keeps the fields that an edit added. If such a field excludes one in the source, as `valueFrom`
    excludes `value`, the apply is invalid until the whole edit is migrated and removed.
    """
    if not find_own_apply_entry(live["metadata"]):
        return []
    return [
        entry
        for entry in get_managed_fields(live)
        if entry.manager.startswith("kubectl")
        and (entry.operation, entry.subresource, entry.api_version) == ("Update", "", api_version)
        and drop_empty_fields(entry.fields, live)
    ]


def list_unmigrated_warnings(live: Manifest, migrated: Sequence[ManagedFieldsEntry], api_version: str) -> list[str]:
    """Return a warning for each previous field manager that keeps its fields after the adoption."""
    if find_own_apply_entry(live["metadata"]):
        return []
    return [
        f"{entry.manager} keeps the fields that it set in {entry.api_version}: cannot map them to {api_version}"
        for entry in find_migratable_entries(live)
        if entry not in migrated
    ]


def find_removed_api_versions(cluster: Cluster, key: ObjectKey, live: Manifest, rejected_version: str) -> set[str]:
    """List the unserved API versions in the object's managedFields, including the one that the API server named."""
    served = set(cluster.discovery.list_versions(key.group, key.kind))
    used = {entry.api_version for entry in get_managed_fields(live)}
    return {rejected_version, *(version for version in used if split_api_version(version)[1] not in served)}


def find_ownership_repairs(live: Manifest, desired: Manifest, removed_versions: set[str]) -> list[ManagedFieldsRepair]:
    """List the repairs for entries in removed API versions and for lost managedFields."""
    entries = get_managed_fields(live)
    repairs = [ManagedFieldsRepair(e.manager, e.api_version) for e in entries if e.api_version in removed_versions]
    if not entries or any(is_untracked(entry) and list_owned_values(entry.fields, desired) for entry in entries):
        repairs.append(ManagedFieldsRepair(BEFORE_FIRST_APPLY_MANAGER))
    return list(dict.fromkeys(repairs))


def is_partially_adopted(live: Manifest, owner: str) -> bool:
    """Return True if an adoption was interrupted between the ownership patch and the apply that adds the label."""
    return not owner and find_own_apply_entry(live["metadata"]) is not None


def find_shared_fields(
    predicted: Manifest, desired: Manifest, migrated: Sequence[ManagedFieldsEntry]
) -> list[SharedField]:
    """List the desired fields that other managers still own after the apply, because they set the same value."""
    return [
        SharedField(entry.manager, name)
        for entry in get_managed_fields(predicted)
        if entry.manager not in (FIELD_MANAGER, BEFORE_FIRST_APPLY_MANAGER)
        and not any(map(entry.has_same_owner, migrated))
        for name, _value in list_owned_values(entry.fields, desired)
    ]


def find_conflicting_fields(
    live: Manifest, predicted: Manifest, takeovers: Sequence[FieldTakeover], migrated: Sequence[ManagedFieldsEntry]
) -> list[FieldTakeover]:
    """List the takeovers that change a value of a field manager other than kubectl.

    The API server reports other conflicts too. For example, an atomic map conflicts if the source omits a default.
    """
    managers = {takeover.manager for takeover in takeovers if not takeover.manager.startswith("kubectl")}
    return [
        FieldTakeover(entry.manager, name)
        for entry in get_managed_fields(live)
        if entry.manager in managers and not is_untracked(entry) and not any(map(entry.has_same_owner, migrated))
        for (name, before), after in pair_owned_values(entry.fields, live, predicted)
        if before != after
    ]


def estimate_removed_fields(live: Manifest, desired: Manifest, migrated: Sequence[ManagedFieldsEntry]) -> list[str]:
    """List the fields that the migration removes, without a dry run. The API server may default some of them again."""
    remaining = [
        filter_present_fields(entry.fields, desired) if entry in migrated else entry.fields
        for entry in get_managed_fields(live)
    ]
    return remove_owned_fields(live, [entry.fields for entry in migrated], remaining)[1]


def migrate_field_ownership(cluster: Cluster, path: str, live: Manifest, desired: Manifest, item: PlanItem) -> Manifest:
    """Make the item's planned migrations and repairs, and return the patched object.

    Raises:
        ApiError: The object is no longer equal to `live` (`is_precondition_failed`), or the patch is rejected.
        ClusterError: The API server ignored the patch, as it does if it cannot parse an entry.
    """
    api_version, repairs, managers = desired["apiVersion"], item.ownership.repairs, item.ownership.migrated_managers
    repaired = replace_removed_api_versions(live, {repair.api_version for repair in repairs} - {""}, api_version)
    candidates = find_entries_to_migrate(cluster, item.key, repaired, api_version)
    migrated = [entry for entry in candidates or find_kubectl_edits(repaired, api_version) if entry.manager in managers]
    own = find_own_apply_entry(repaired["metadata"])
    is_lost = ManagedFieldsRepair(BEFORE_FIRST_APPLY_MANAGER) in repairs
    others = [
        value
        for value in repaired["metadata"]["managedFields"]
        if value != own
        and (entry := ManagedFieldsEntry.from_dict(value)) not in migrated
        and not (is_lost and is_untracked(entry))
    ]
    if migrated:
        trees = [_get_fields(own), *(drop_empty_fields(entry.fields, live) for entry in migrated)]
        own = build_own_apply_entry(api_version, merge_field_trees(trees))
    elif is_lost and not own and not others:
        # If no entry remained, the API server would assign all fields to `before-first-apply` again.
        predicted = cluster.client.apply(path, desired, dry_run=True, force=True).body
        fields = _get_fields(find_own_apply_entry(predicted["metadata"]))
        own = build_own_apply_entry(api_version, drop_empty_fields(fields, live))
    entries = _merge_duplicates([*others, own] if own else others)
    patched = patch_managed_fields(cluster.client, path, live, entries)
    if _list_owners(patched["metadata"]["managedFields"]) != _list_owners(entries):
        names = ", ".join(sorted({*managers, *(repair.manager for repair in repairs)}))
        raise ClusterError(
            f"the API server ignored the update of the managedFields entries of {names}",
            hint="remove the object's managedFields manually, or delete the object",
            code=Code.APPLY_FAILED,
        )
    return patched


def _is_portable(cluster: Cluster, key: ObjectKey, live: Manifest, entry: ManagedFieldsEntry) -> bool:
    group, version = split_api_version(entry.api_version)
    resource = cluster.discovery.find(group, version, key.kind) if group == key.group else None
    try:
        other = cluster.client.get_or_none(build_api_path(resource, key.namespace, key.name)) if resource else None
    except ClusterError:
        # The conversion webhook may be unavailable. Without a comparison, the entry is not migrated.
        return False
    return other is not None and list_owned_values(entry.fields, other) == list_owned_values(entry.fields, live)


def _get_fields(entry: dict[str, Any] | None) -> dict[str, Any]:
    return (entry or {}).get("fieldsV1") or {}


def _merge_duplicates(entries: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Merge entries that differ only in `fieldsV1`. The API server would keep only the last such entry."""
    merged: dict[str, dict[str, Any]] = {}
    for entry in entries:
        identity = str({name: entry[name] for name in sorted(entry) if name != "fieldsV1"})
        if earlier := merged.get(identity):
            entry = {**entry, "fieldsV1": merge_field_trees([_get_fields(earlier), _get_fields(entry)])}
        merged[identity] = entry
    return list(merged.values())


def _list_owners(values: list[dict[str, Any]] | None) -> set[tuple[str, str, str, str]]:
    entries = map(ManagedFieldsEntry.from_dict, values or [])
    return {(entry.manager, entry.operation, entry.subresource, entry.api_version) for entry in entries}
