"""Remove server defaults that conflict with the desired object.

For example, a Deployment gets `rollingUpdate` by default, but must not have it with the `Recreate` strategy.
Server-side apply does not remove such a default, because no field manager owns it. The add-on therefore takes ownership
of the field first, so that the apply removes the field.
"""

from __future__ import annotations

from typing import Any

from ...common.errors import ClusterError
from ...common.names import FIELD_MANAGER
from ..api.client import Client
from ..api.errors import ApiError
from ..manifest.fieldpath import MISSING, FieldPath, get_field, with_field
from ..manifest.objects import Manifest
from .managed_fields import FieldTree, find_field_owners, merge_field_trees
from .ownership import FieldTakeover, build_own_apply_entry, find_own_apply_entry
from .patch import patch_managed_fields
from .predict import merge_into_live

_CONFLICT_REASONS = frozenset({"FieldValueForbidden", "FieldValueInvalid"})


def find_conflicting_defaults(error: ApiError, desired: Manifest, live: Manifest) -> list[FieldPath]:
    """Return the defaulted fields that caused the error, or an empty list if the error has any other cause."""
    if error.status != 422 or error.immutable_fields:
        return []
    paths = [tuple(cause.field.split(".")) for cause in error.causes]
    reasons = {cause.reason for cause in error.causes}
    all_defaulted = all(len(path) > 1 and _is_defaulted(desired, live, path) for path in paths)
    return list(dict.fromkeys(paths)) if all_defaulted and reasons <= _CONFLICT_REASONS else []


def keep_conflicting_defaults(desired: Manifest, live: Manifest, paths: list[FieldPath]) -> Manifest:
    """Return the desired object with the live value of each field's parent, so that the API server accepts it."""
    for path in paths:
        desired = with_field(desired, path[:-1], get_field(live, path[:-1]))
    return desired


def remove_conflicting_defaults(predicted: Manifest, desired: Manifest, paths: list[FieldPath]) -> Manifest:
    """Return the predicted object without these fields, and with the desired values of their siblings."""
    for path in paths:
        siblings = {name: value for name, value in get_field(predicted, path[:-1]).items() if name != path[-1]}
        overrides = {name: value for name, value in get_field(desired, path[:-1]).items() if value is not None}
        predicted = with_field(predicted, path[:-1], merge_into_live(siblings, overrides))
    return predicted


def find_conflicting_default_owners(live: Manifest, paths: list[FieldPath]) -> list[FieldTakeover]:
    """Return a takeover for each other field manager that owns one of these fields."""
    return [
        FieldTakeover(entry.manager, f".{'.'.join(path)}")
        for path in paths
        for entry in find_field_owners(live, path)
        if entry.manager != FIELD_MANAGER
    ]


def take_field_ownership(
    client: Client, path: str, live: Manifest, api_version: str, fields: list[FieldPath]
) -> Manifest:
    """Take exclusive ownership of the fields and return the updated object.

    Raises:
        ApiError: The object changed after it was read, or the API server rejected the patch.
        ClusterError: The API server accepted the patch but did not change the ownership.
    """
    own = find_own_apply_entry(live["metadata"])
    trees = [(own or {}).get("fieldsV1") or {}, *(_build_tree(live, field) for field in fields)]
    entry = {**(own or build_own_apply_entry(api_version, {})), "fieldsV1": merge_field_trees(trees)}
    others = [other for other in live["metadata"].get("managedFields") or [] if other != own]
    result = patch_managed_fields(client, path, live, [*_remove_from_entries(others, fields), entry])
    if find_conflicting_default_owners(result, fields) or not all(find_field_owners(result, field) for field in fields):
        names = ", ".join(".".join(field) for field in fields)
        raise ClusterError(
            f"cannot take ownership of {names}: the API server ignored the managedFields patch",
            hint="remove these fields from the live object manually",
        )
    return result


def _is_defaulted(desired: Manifest, live: Manifest, path: FieldPath) -> bool:
    """Return True if only the live object has the field, and the desired object sets the field's parent."""
    is_unset = get_field(desired, path) in (MISSING, None)
    return is_unset and bool(get_field(desired, path[:-1])) and get_field(live, path) not in (MISSING, None)


def _build_tree(live: Manifest, path: FieldPath) -> FieldTree:
    # Own each nested field, so that the apply also removes nested fields if the manifest sets the parent to null.
    tree = _build_value_tree(get_field(live, path))
    for step in reversed(path):
        tree = {f"f:{step}": tree}
    return tree


def _build_value_tree(value: Any) -> FieldTree:
    if not (isinstance(value, dict) and value):
        return {}
    return {".": {}, **{f"f:{name}": _build_value_tree(child) for name, child in value.items()}}


def _remove_from_entries(entries: list[dict[str, Any]], fields: list[FieldPath]) -> list[dict[str, Any]]:
    kept = []
    for entry in entries:
        tree = entry.get("fieldsV1") or {}
        for path in () if entry.get("subresource") else fields:
            tree = _remove_from_tree(tree, path)
        if tree:
            kept.append({**entry, "fieldsV1": tree})
    return kept


def _remove_from_tree(tree: FieldTree, path: FieldPath) -> FieldTree:
    name, rest = f"f:{path[0]}", path[1:]
    if name not in tree:
        return tree
    subtree = _remove_from_tree(tree[name], rest) if rest else {}
    siblings = {key: value for key, value in tree.items() if key != name}
    return {**siblings, name: subtree} if subtree else siblings
