"""Preserve the live values of ignored fields, autoscaled replicas and injected CA bundles.

An ignored field is applied only when its object or list item is created. Server-side apply removes an omitted field if
the add-on is its only owner, so later requests contain the live value of such a field. Fields that another manager owns
are omitted.
"""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterable
from typing import Any

from ...common.reasons import Reason
from ..manifest.fieldpath import (
    MISSING,
    FieldPath,
    find_key_fields,
    find_live_path,
    get_field,
    get_live_field,
    match_list_items,
    with_field,
    without_fields,
)
from ..manifest.kinds import API_SERVICE, WEBHOOK_CONFIGURATION_KINDS
from ..manifest.objects import Manifest, split_api_version
from .managed_fields import (
    FieldTree,
    ManagedFieldsEntry,
    extract_exclusively_owned,
    find_field_owners,
    get_subtree,
    merge_field_trees,
)
from .ownership import IgnoredField

REPLICAS_PATH: FieldPath = ("spec", "replicas")


def ignore_fields(
    desired: Manifest,
    live: Manifest,
    fields: Iterable[tuple[FieldPath, Reason]],
    migrated: Collection[ManagedFieldsEntry] = (),
) -> tuple[Manifest, list[IgnoredField]]:
    """Change the desired object so that applying it leaves these fields unchanged.

    Args:
        desired: The desired object.
        live: The live object.
        fields: Paths in `desired`, each with a reason. Missing paths and paths below another path are skipped.
        migrated: The entries that the add-on takes over with this apply. Their fields count as the add-on's fields.

    Returns:
        The object to apply, and the ignored fields whose live value differs from the source.
    """
    reasons: dict[FieldPath, Reason] = {}
    for path, reason in fields:
        if path and get_field(desired, path) is not MISSING:
            reasons.setdefault(path, reason)
    ignored: list[IgnoredField] = []
    request, omitted = desired, []
    for path, reason in reasons.items():
        if any(path[:length] in reasons for length in range(1, len(path))) or _is_in_new_item(path, desired, live):
            continue
        live_path = find_live_path(live, desired, path)
        value = get_field(live, live_path) if live_path is not None else MISSING
        preserved, manager = (
            (MISSING, "")
            if live_path is None or value is MISSING
            else _get_preserved_value(value, live_path, live, migrated)
        )
        if preserved is MISSING:
            omitted.append(path)
        else:
            request = with_field(request, path, preserved)
        source_value = get_field(desired, path)
        if not _is_subset(source_value, value) or (
            preserved is not MISSING and not _is_subset(preserved, source_value)
        ):
            ignored.append(IgnoredField(_format_path(path), manager, reason))
    return without_fields(request, sorted(omitted, key=_sort_key, reverse=True)), ignored


def find_ca_bundle_placeholders(manifest: Manifest) -> list[FieldPath]:
    """Return the `caBundle` fields that are empty or blank, which a controller is expected to inject."""
    return [path for path in _list_ca_bundle_paths(manifest) if _is_placeholder(get_field(manifest, path))]


def _get_preserved_value(
    value: Any, live_path: FieldPath, live: Manifest, migrated: Collection[ManagedFieldsEntry]
) -> tuple[Any, str]:
    """Determine what the apply request must contain to leave a live value unchanged.

    Returns:
        The value to send, or `MISSING` to omit the field, and the name of another field manager that owns the field.
        The name is empty if there is no other owner, or if the add-on is the only owner of a part of the value.
    """
    owners = find_field_owners(live, live_path)
    ours = [entry for entry in owners if entry.is_ours or entry in migrated]
    others = [entry for entry in owners if entry not in ours]
    own, foreign = _merge_subtrees(ours, live, live_path), _merge_subtrees(others, live, live_path)
    manager = others[0].manager if others else ""
    if own is not None:
        preserved = extract_exclusively_owned(value, own, foreign)
        return preserved, manager if preserved is MISSING else ""
    if foreign is not None:
        return MISSING, manager
    # The field is unowned, or is part of an atomic value such as a list. Omitting it could remove it.
    return value, manager


def _merge_subtrees(entries: Iterable[ManagedFieldsEntry], live: Manifest, live_path: FieldPath) -> FieldTree | None:
    trees = (get_subtree(entry.fields, live, live_path) for entry in entries)
    # Wrap each tree, because an empty tree means that the whole field is owned.
    return merge_field_trees({"": tree} for tree in trees if tree is not None).get("")


def _is_in_new_item(path: FieldPath, desired: Manifest, live: Manifest) -> bool:
    """Return True if the field is part of a list item that does not exist yet. Such a field is applied with the item.

    If the path is the item itself and the list has keys, the missing item counts as removed and is not added again.
    """
    for length, step in enumerate(path):
        items = get_field(desired, path[:length])
        if not isinstance(items, list):
            continue
        live_items = get_live_field(live, desired, path[:length])
        if not isinstance(live_items, list):
            return True
        if match_list_items(items, live_items)[int(step)] is None:
            return length + 1 < len(path) or find_key_fields(items, live_items) is None
    return False


def _is_subset(part: Any, whole: Any) -> bool:
    """Return True if `whole` contains `part`. `whole` may have additional map keys and keyed list items."""
    if isinstance(part, dict) and isinstance(whole, dict):
        return all(name in whole and _is_subset(value, whole[name]) for name, value in part.items())
    if isinstance(part, list) and isinstance(whole, list) and bool(part) == bool(whole):
        indexes = match_list_items(part, whole)
        return all(at is not None and _is_subset(item, whole[at]) for item, at in zip(part, indexes, strict=True))
    return type(part) is type(whole) and bool(part == whole)


def _sort_key(path: FieldPath) -> list[tuple[int, str]]:
    """Return a sort key that compares list indexes numerically."""
    return [(int(step), "") if step.isdecimal() else (-1, step) for step in path]


def _format_path(path: FieldPath) -> str:
    return "".join(f"[{step}]" if step.isdecimal() else f".{step}" for step in path)


def _list_ca_bundle_paths(manifest: Manifest) -> list[FieldPath]:
    group, _version = split_api_version(manifest["apiVersion"])
    match (group, manifest["kind"]):
        case group_kind if group_kind in WEBHOOK_CONFIGURATION_KINDS:
            webhooks = manifest.get("webhooks")
            count = len(webhooks) if isinstance(webhooks, list) else 0
            return [("webhooks", str(index), "clientConfig", "caBundle") for index in range(count)]
        case group_kind if group_kind == API_SERVICE:
            return [("spec", "caBundle")]
        case ("apiextensions.k8s.io", "CustomResourceDefinition"):
            return [("spec", "conversion", "webhook", "clientConfig", "caBundle")]
    return []


def _is_placeholder(value: Any) -> bool:
    if value is None:
        return True
    if not isinstance(value, str):
        return False
    try:
        return not base64.b64decode(value, validate=True).strip()
    except ValueError:
        return not value.strip()
