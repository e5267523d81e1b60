"""What becomes of a live object that has the name of a hook which is about to start.

Helm deletes whatever has that name. Here only what is known to be a hook, or the add-on's own, is touched.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Literal

from ...addon.helm_hooks import hook_events, is_deleted_at, runs_to_an_end
from ...common.errors import HookError
from ...common.names import HOOK_LABEL, KEEP_ANNOTATION, OWNER_LABEL, PROTECTED_KINDS
from ...k8s.manifest.objects import Manifest, key_of, mapping_of
from ...k8s.manifest.status import end_of, time_to_live

Treatment = Literal["replace", "update", "leave"]


def treatment_of(live: Manifest, hook: Manifest, addon: str, addons: Collection[str]) -> Treatment:
    """:param addons: all that have a record; the label of any other one is a thing of the past.

    :raises HookError: when the hook can't run as long as that object is there.
    """
    key, metadata = key_of(hook), live["metadata"]
    labels = mapping_of(metadata.get("labels"))
    holder = labels.get(OWNER_LABEL) or labels.get(HOOK_LABEL)
    others = holder != addon and holder in addons
    if metadata.get("deletionTimestamp"):
        return "replace"
    if key.group_kind in PROTECTED_KINDS:
        return "update" if hook_events(live) and not others else "leave"
    if others:
        raise HookError(f"an object of its name belongs to add-on {holder}", hint="give the hook another name")
    # An upgrade may turn an object into a hook; a test has no business with what it tests.
    if not hook_events(live) and (holder != addon or hook_events(hook) == {"test"}):
        raise HookError("an object of its name exists and is no hook", hint="delete that, or rename the hook")
    kept = is_kept(live)
    if is_deleted_at(hook, "before-hook-creation") and not kept:
        return "replace"
    if not runs_to_an_end(key):
        return "update"
    if holder == addon and _has_served(live, hook) and not kept:
        return "replace"
    raise HookError(
        "an earlier run of it is still there, and may not be deleted",
        hint="delete it, or give the hook the delete policy before-hook-creation",
    )


def is_kept(live: Manifest) -> bool:
    """Of the keep policies only our own counts for a hook: Helm ignores its one there."""
    return bool(mapping_of(live["metadata"].get("annotations")).get(KEEP_ANNOTATION) == "true")


def _has_served(live: Manifest, hook: Manifest) -> bool:
    """A failure, which is to be tried again, or a success that was meant to go."""
    end = end_of(live)
    meant_to_go = is_deleted_at(hook, "hook-succeeded") or time_to_live(hook) is not None
    return end == "Failed" or (end == "Succeeded" and meant_to_go)
