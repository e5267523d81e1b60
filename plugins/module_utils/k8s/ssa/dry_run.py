"""Predict the result of applying or recreating an object with server-side dry runs."""

from __future__ import annotations

import secrets
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ...common.names import FIELD_MANAGER
from ..api.client import Client
from ..api.errors import ApiError, FieldConflict
from ..manifest.fieldpath import (
    MISSING,
    FieldPath,
    find_emptied_fields,
    find_live_path,
    get_field,
    with_field,
    without_fields,
)
from ..manifest.kinds import API_SERVICE
from ..manifest.objects import GroupKind, Manifest
from .defaults import (
    find_conflicting_default_owners,
    find_conflicting_defaults,
    keep_conflicting_defaults,
    remove_conflicting_defaults,
)
from .managed_fields import (
    ManagedFieldsEntry,
    filter_present_fields,
    find_unrestored_fields,
    get_managed_fields,
    pair_owned_values,
    remove_owned_fields,
)
from .ownership import FieldTakeover
from .predict import merge_into_live, strip_server_generated_values
from .previous_managers import BEFORE_FIRST_APPLY_MANAGER, remove_migrated_fields

# The spec of these kinds determines the name, so a dry run cannot use a temporary name.
_FIXED_NAME_KINDS: frozenset[GroupKind] = frozenset({("apiextensions.k8s.io", "CustomResourceDefinition"), API_SERVICE})

# API server messages for an IP address, port or quota that the existing object still uses.
_IN_USE_MESSAGES = ("already allocated", "exceeded quota")


@dataclass(slots=True)
class DryRunResult:
    """The predicted result of an apply.

    Attributes:
        intermediate: A manifest that must be applied before the desired object, if any.
        cleared_fields: Conflicting defaults that the add-on must own before the apply. See the `defaults` module.
        removed_fields: Fields that the migration of field ownership removes or resets to their defaults.
        unverified_reason: The reason why the API server could not verify the whole change, or an empty string.
    """

    predicted: Manifest
    created: bool
    takeovers: list[FieldTakeover]
    warnings: list[str]
    intermediate: Manifest | None = None
    cleared_fields: list[FieldPath] = field(default_factory=list)
    removed_fields: list[str] = field(default_factory=list)
    unverified_reason: str = ""


@dataclass(frozen=True, slots=True)
class RecreateDryRunResult:
    """The predicted result of recreating an object. `unverified_reason` is empty if the API server verified it."""

    predicted: Manifest
    warnings: list[str] = field(default_factory=list)
    unverified_reason: str = ""


def dry_run_apply(
    client: Client,
    path: str,
    desired: Manifest,
    live: Manifest | None,
    migrated: list[ManagedFieldsEntry],
    *,
    needs_repair: bool = False,
) -> DryRunResult:
    """Predict the result of applying the desired object.

    `migrated` lists the entries of previous field managers that the add-on takes over before the apply. Set
    `needs_repair` if the API server rejects every apply until the live `managedFields` are repaired.

    Raises:
        ApiError: The API server rejected the object or the change.
    """
    try:
        result = _predict(client, path, desired, live, migrated, needs_repair=needs_repair)
    except ApiError as error:
        defaults = find_conflicting_defaults(error, desired, live) if live else []
        if live is None or not defaults:
            raise
        # One dry run cannot include both the ownership patch and the apply. Check the other changes first.
        result = _predict(client, path, keep_conflicting_defaults(desired, live, defaults), live, migrated)
        try:
            _refine_prediction(client, path, result, remove_conflicting_defaults(result.predicted, desired, defaults))
        except ApiError:
            raise error from None
        result.cleared_fields = defaults
        result.takeovers += find_conflicting_default_owners(live, defaults)
    result.predicted = strip_server_generated_values(result.predicted, desired, live)
    return result


def dry_run_recreate(client: Client, path: str, desired: Manifest, kind: GroupKind) -> RecreateDryRunResult:
    """Dry-run the creation of an object under a temporary name, because the object at `path` still exists.

    Raises:
        ApiError: The request failed. The message contains the real name of the object.
    """
    if kind in _FIXED_NAME_KINDS:
        return RecreateDryRunResult(
            desired, [], "cannot verify the replacement because this kind does not allow a temporary name"
        )
    collection, _, name = path.rpartition("/")
    temporary_name = f"{name[:40].rstrip('.-')}-{secrets.token_hex(4)}"
    renamed = {**desired, "metadata": {**desired["metadata"], "name": temporary_name}}
    try:
        response = client.apply(f"{collection}/{temporary_name}", renamed, dry_run=True)
    except ApiError as error:
        error.message = error.message.replace(temporary_name, name)
        if any(text in error.server_message for text in _IN_USE_MESSAGES):
            reason = f"cannot verify the replacement while the old object exists: {error.message}"
            return RecreateDryRunResult(desired, [], reason)
        raise
    predicted = strip_server_generated_values(_replace_name(response.body, temporary_name, name), desired, None)
    return RecreateDryRunResult(predicted, list(response.warnings))


def _predict(
    client: Client,
    path: str,
    desired: Manifest,
    live: Manifest | None,
    migrated: list[ManagedFieldsEntry],
    *,
    needs_repair: bool = False,
) -> DryRunResult:
    if live and needs_repair:
        result = _predict_as_update(client, path, desired, live, migrated)
        result.unverified_reason = result.unverified_reason or "cannot verify changes until managedFields is repaired"
        return result
    emptied = list(find_emptied_fields(desired, live)) if live else []
    if live and migrated:
        try:
            return _predict_migration(client, path, desired, emptied, migrated)
        except ApiError as error:
            if error.status != 422 or not error.validation_causes or emptied:
                raise
            # The migration might remove the invalid field, such as a `value` that `valueFrom` replaces.
            result = _predict_as_update(client, path, desired, live, migrated)
            if result.unverified_reason:
                raise
            return result
    if emptied:
        return _predict_emptied_fields(client, path, desired, emptied)
    return _predict_apply(client, path, desired)


def _predict_apply(
    client: Client, path: str, desired: Manifest, migrated: Collection[ManagedFieldsEntry] = ()
) -> DryRunResult:
    takeovers: list[FieldTakeover] = []
    try:
        # Only an apply without force reports the fields that other managers would lose.
        response = client.apply(path, desired, dry_run=True, force=False)
    except ApiError as error:
        if not error.field_conflicts:
            raise
        takeovers = [
            FieldTakeover(conflict.manager, conflict.field)
            for conflict in error.field_conflicts
            if conflict.manager != BEFORE_FIRST_APPLY_MANAGER
            and not any(_is_conflict_with(conflict, entry) for entry in migrated)
        ]
        response = client.apply(path, desired, dry_run=True, force=True)
    return DryRunResult(response.body, response.status == 201, takeovers, list(response.warnings))


def _is_conflict_with(conflict: FieldConflict, entry: ManagedFieldsEntry) -> bool:
    # The API server reports the API version only for `Update` entries.
    version = entry.api_version if entry.operation == "Update" else ""
    return (conflict.manager, conflict.subresource, conflict.version) == (entry.manager, entry.subresource, version)


def _predict_emptied_fields(client: Client, path: str, desired: Manifest, emptied: list[FieldPath]) -> DryRunResult:
    """Predict an apply that changes populated fields to empty ones, which can require two applies.

    The first apply removes such a field, and a second apply adds the empty value. For custom resources, the API server
    rejects the direct change with "must be of type object: null", so the first apply must omit the field.
    """
    try:
        result = _predict_apply(client, path, desired)
    except ApiError as error:
        if not error.is_invalid_manifest:
            raise
        intermediate = without_fields(desired, reversed(emptied))
        try:
            result = _predict_apply(client, path, intermediate)
        except ApiError:
            raise error from None
        if not _find_missing(result.predicted, desired, emptied):
            raise
        result.intermediate = intermediate
        _refine_prediction(client, path, result, _add_empty_fields(result.predicted, desired, emptied))
        return result
    if missing := _find_missing(result.predicted, desired, emptied):
        after_first_apply = result.predicted
        _refine_prediction(client, path, result, _add_empty_fields(after_first_apply, desired, emptied))
        if len(_find_missing(result.predicted, desired, emptied)) == len(missing):
            # The API server drops empty fields for most kinds, so a second apply would change nothing.
            result.predicted = after_first_apply
        else:
            result.intermediate = desired
    return result


def _predict_migration(
    client: Client, path: str, desired: Manifest, emptied: list[FieldPath], migrated: list[ManagedFieldsEntry]
) -> DryRunResult:
    """Predict an apply that follows a migration of field ownership. One dry run cannot include both steps."""
    result = _predict_apply(client, path, desired, migrated)
    applied = result.predicted
    remaining, removed = remove_migrated_fields(applied, desired, migrated)
    if emptied:
        intermediate = without_fields(desired, reversed(emptied))
        with suppress(ApiError):
            client.apply(path, intermediate, dry_run=True, force=True)
            result.intermediate = intermediate
    expected = _add_empty_fields(remaining, desired, emptied)
    if expected is not applied:
        _refine_prediction(client, path, result, expected)
    trees = [entry.fields for entry in migrated]
    result.removed_fields = find_unrestored_fields(removed, trees, applied, result.predicted)
    return result


def _predict_as_update(
    client: Client, path: str, desired: Manifest, live: Manifest, migrated: list[ManagedFieldsEntry]
) -> DryRunResult:
    """Emulate an apply with an update: merge the desired object and remove the omitted fields that we own."""
    entries = get_managed_fields(live)
    own = [*(entry for entry in entries if entry.is_ours), *migrated]
    others = [entry for entry in entries if entry not in own]
    own_trees = [entry.fields for entry in own]
    retained = [*(entry.fields for entry in others), *(filter_present_fields(tree, desired) for tree in own_trees)]
    remaining, removed = remove_owned_fields(merge_into_live(live, desired), own_trees, retained)
    takeovers = [
        FieldTakeover(entry.manager, name)
        for entry in others
        if entry.manager != BEFORE_FIRST_APPLY_MANAGER
        for (name, desired_value), live_value in pair_owned_values(entry.fields, desired, live)
        if desired_value != live_value
    ]
    result = DryRunResult(live, False, takeovers, [])
    _refine_prediction(client, path, result, remaining)
    if migrated:
        result.removed_fields = find_unrestored_fields(removed, own_trees, live, result.predicted)
    return result


def _find_missing(manifest: Manifest, desired: Manifest, paths: list[FieldPath]) -> list[tuple[FieldPath, FieldPath]]:
    """Return the fields that the manifest lacks, as pairs of the desired path and the path in the manifest."""
    pairs = ((path, find_live_path(manifest, desired, path)) for path in paths)
    return [(path, target) for path, target in pairs if target is not None and get_field(manifest, target) is MISSING]


def _add_empty_fields(manifest: Manifest, desired: Manifest, emptied: list[FieldPath]) -> Manifest:
    for path, target in _find_missing(manifest, desired, emptied):
        manifest = with_field(manifest, target, get_field(desired, path))
    return manifest


def _refine_prediction(client: Client, path: str, result: DryRunResult, manifest: Manifest) -> None:
    """Set `result.predicted` from a dry-run update, which validates the manifest and adds server defaults."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "managedFields"}
    query = {"dryRun": "All", "fieldManager": FIELD_MANAGER}
    try:
        updated: Manifest = client.put(path, {**manifest, "metadata": metadata}, query=query).body
    except ApiError as error:
        if not error.is_forbidden:
            raise
        result.predicted, result.unverified_reason = manifest, f"cannot verify all changes: {error.message}"
        return
    preserved = {name: manifest["metadata"].get(name) for name in ("resourceVersion", "managedFields")}
    result.predicted = {**updated, "metadata": {**updated["metadata"], **preserved}}


def _replace_name(value: Any, old: str, new: str) -> Any:
    """Replace the name in every field, because some kinds repeat it. A Job copies its name to its pod labels."""
    if isinstance(value, dict):
        return {key: _replace_name(item, old, new) for key, item in value.items()}
    if isinstance(value, list):
        return [_replace_name(item, old, new) for item in value]
    return new if value == old else value
