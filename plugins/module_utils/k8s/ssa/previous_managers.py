"""Recognize previous field managers, and the labels and annotations that those tools add.

A field that is removed from the source stays in the cluster while a previous field manager owns it. Adoption therefore
migrates the field ownership. Runtime controllers, such as autoscalers and CA injectors, keep their fields.
"""

from __future__ import annotations

import re

from ...common.names import FIELD_MANAGER, LAST_APPLIED_ANNOTATION
from ..manifest.objects import Manifest
from .managed_fields import (
    ManagedFieldsEntry,
    drop_empty_fields,
    find_field_owners,
    get_managed_fields,
    list_owned_values,
    remove_owned_fields,
)

BEFORE_FIRST_APPLY_MANAGER = "before-first-apply"
"""The manager that the API server assigns to existing fields when an object without `managedFields` is applied.

A restore from backup creates such objects. This entry is never migrated, because it includes controllers' fields.
"""

# `kubectl edit`, `set` and `rollout restart` are excluded, because removing their fields would restart pods.
_DEPLOYMENT_TOOLS = re.compile(
    r"kubectl(-client-side-apply|-create|-replace|-apply|-run|-expose|-autoscale)?"
    r"|helm|helm-controller|kustomize-controller|flux|argocd-controller|argocd-application-controller|argocd-server"
    r"|rancher|fleetagent|fleet-agent|kapp|kapp-controller|kluctl|kluctl-controller|nelm|werf|pulumi-kubernetes.*"
    r"|Terraform|HashiCorp"
)

# Default manager names of client libraries. Controllers also use these names, so an entry with such a name is
# migrated only if the object has the last-applied annotation.
_GENERIC_CLIENTS = frozenset({"Go-http-client", "OpenAPI-Generator"})

# Only tools write these annotations. The other tool annotations can also be instructions in a source manifest.
_TRACKING_ANNOTATIONS = re.compile(
    r"meta\.helm\.sh/release-(name|namespace)|kubectl\.kubernetes\.io/last-applied-configuration"
    r"|argocd\.argoproj\.io/(tracking-id|installation-id)"
)
_TOOL_ANNOTATIONS = re.compile(
    rf"{_TRACKING_ANNOTATIONS.pattern}|kapp\.k14s\.io/.*|objectset\.rio\.cattle\.io/.*|kluctl\.io/.*|meta\.werf\.io/.*"
)
_TOOL_LABELS = re.compile(
    r"app\.kubernetes\.io/managed-by|(kustomize|helm)\.toolkit\.fluxcd\.io/(name|namespace)|kapp\.k14s\.io/.*"
    r"|objectset\.rio\.cattle\.io/.*|fleet\.cattle\.io/.*|argocd\.argoproj\.io/instance"
)


def find_migratable_entries(manifest: Manifest) -> list[ManagedFieldsEntry]:
    """Return the entries of previous field managers, in any API version.

    Subresource entries are excluded. Entries that own only empty fields are also excluded, because migrating them
    would produce an entry without fields, which the API server drops.
    """
    has_last_applied = LAST_APPLIED_ANNOTATION in (manifest["metadata"].get("annotations") or {})
    return [
        entry
        for entry in get_managed_fields(manifest)
        if not entry.subresource
        and (_DEPLOYMENT_TOOLS.fullmatch(entry.manager) or (has_last_applied and entry.manager in _GENERIC_CLIENTS))
        and drop_empty_fields(entry.fields, manifest)
    ]


def preserve_tracking_annotations(desired: Manifest, live: Manifest, migrated: list[ManagedFieldsEntry]) -> Manifest:
    """Add the tracking annotations that an apply would remove to a desired Deployment.

    Unlike other kinds, a Deployment gets a new generation when its annotations change. The annotations are therefore
    kept until another field changes. If there is nothing to add, `desired` itself is returned.
    """
    if (desired["apiVersion"], desired["kind"]) != ("apps/v1", "Deployment"):
        return desired
    declared = desired["metadata"].get("annotations") or {}
    tracking = {
        name: value
        for name, value in (live["metadata"].get("annotations") or {}).items()
        if _TRACKING_ANNOTATIONS.fullmatch(name) and name not in declared
        for owner in find_field_owners(live, ("metadata", "annotations", name))
        if owner.manager == FIELD_MANAGER or owner in migrated
    }
    return {**desired, "metadata": {**desired["metadata"], "annotations": declared | tracking}} if tracking else desired


def strip_previous_manager_metadata(manifest: Manifest, migrated: bool) -> Manifest:
    """Drop the labels and annotations of other tools if `migrated` is true. Removing them is not a real change."""
    if not migrated:
        return manifest
    metadata = dict(manifest["metadata"])
    for field, pattern in (("annotations", _TOOL_ANNOTATIONS), ("labels", _TOOL_LABELS)):
        values = metadata.pop(field, None) or {}
        if remaining := {name: value for name, value in values.items() if not pattern.fullmatch(name)}:
            metadata[field] = remaining
    return {**manifest, "metadata": metadata}


def is_untracked(entry: ManagedFieldsEntry) -> bool:
    """Return True if the entry holds fields whose original manager is unknown."""
    return (entry.manager, entry.operation) == (BEFORE_FIRST_APPLY_MANAGER, "Update")


def remove_migrated_fields(
    applied: Manifest, desired: Manifest, migrated: list[ManagedFieldsEntry]
) -> tuple[Manifest, list[str]]:
    """Remove the fields that an apply deletes after the migration.

    `applied` is the response to a dry-run apply without the migration.

    Returns:
        The object without those fields, and the names of the removed fields.
    """
    retained = [
        entry.fields
        for entry in get_managed_fields(applied)
        if not any(map(entry.has_same_owner, migrated))
        and not (is_untracked(entry) and list_owned_values(entry.fields, desired))
    ]
    return remove_owned_fields(applied, [entry.fields for entry in migrated], retained)
