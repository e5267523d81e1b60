"""Decide what to do with a live object that has the name of a hook.

Helm deletes any such object. This module changes the object only if it is a hook or belongs to the add-on.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Literal

from ...addon.helm_hooks import get_hook_events, has_delete_policy, is_job_or_pod
from ...common.errors import HookError
from ...common.names import HOOK_LABEL, KEEP_ANNOTATION, PROTECTED_KINDS
from ...k8s.manifest.annotations import get_owner_label
from ...k8s.manifest.objects import Manifest, as_dict, get_object_key
from ...k8s.manifest.status import get_job_ttl, get_terminal_phase

ExistingHookAction = Literal["replace", "update", "leave"]


def get_existing_hook_action(
    live: Manifest, hook: Manifest, addon: str, known_addons: Collection[str]
) -> ExistingHookAction:
    """Return the action for the live object. Labels of add-ons that are not in `known_addons` are ignored.

    Raises:
        HookError: The hook cannot run while the object exists.
    """
    key, metadata = get_object_key(hook), live["metadata"]
    owner = get_owner_label(live) or as_dict(metadata.get("labels")).get(HOOK_LABEL)
    has_other_owner = owner != addon and owner in known_addons
    if metadata.get("deletionTimestamp"):
        return "replace"
    if key.group_kind in PROTECTED_KINDS:
        return "update" if get_hook_events(live) and not has_other_owner else "leave"
    if has_other_owner:
        raise HookError(f"an object with this name belongs to add-on {owner}", hint="rename the hook")
    # An upgrade can turn a managed object into a hook, but a test must not replace the objects that it tests.
    if not get_hook_events(live) and (owner != addon or get_hook_events(hook) == {"test"}):
        raise HookError("an object with this name exists and is not a hook", hint="delete it, or rename the hook")
    is_kept = has_keep_annotation(live)
    if has_delete_policy(hook, "before-hook-creation") and not is_kept:
        return "replace"
    if not is_job_or_pod(key):
        return "update"
    if owner == addon and _is_obsolete(live, hook) and not is_kept:
        return "replace"
    raise HookError(
        f"the {key.kind} from an earlier run still exists and cannot be deleted automatically",
        hint="delete it, or add the delete policy before-hook-creation to the hook",
    )


def has_keep_annotation(live: Manifest) -> bool:
    """Return True if a hook has our keep annotation. Helm ignores `helm.sh/resource-policy` on hooks."""
    return bool(as_dict(live["metadata"].get("annotations")).get(KEEP_ANNOTATION) == "true")


def _is_obsolete(live: Manifest, hook: Manifest) -> bool:
    """Return True for a failed Job or Pod, and for a successful Job or Pod that should have been deleted."""
    phase = get_terminal_phase(live)
    is_temporary = has_delete_policy(hook, "hook-succeeded") or get_job_ttl(hook) is not None
    return phase == "Failed" or (phase == "Succeeded" and is_temporary)
