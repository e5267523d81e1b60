"""Whether a Job has ended, and how: a Job that its time to live removes is told by its last state."""

from __future__ import annotations

from typing import Literal

from .objects import GroupKind, Manifest, key_of, mapping_of, mappings_of

JOB: GroupKind = ("batch", "Job")
POD: GroupKind = ("", "Pod")
TIME_TO_LIVE = "ttlSecondsAfterFinished"


def has_completed(manifest: Manifest) -> bool:
    """Whether this is a Job that did its work."""
    return _is(manifest, "Complete")


def has_ended(manifest: Manifest) -> bool:
    """Whether this is a Job that did its work or failed. Other conditions come before the pods have ended."""
    return has_completed(manifest) or _is(manifest, "Failed")


def end_of(manifest: Manifest) -> Literal["", "Succeeded", "Failed"]:
    """How a Job or a Pod has ended; empty before that, and for other kinds."""
    phase = mapping_of(manifest.get("status")).get("phase") if key_of(manifest).group_kind == POD else ""
    if phase == "Succeeded" or has_completed(manifest):
        return "Succeeded"
    return "Failed" if phase == "Failed" or has_ended(manifest) else ""


def time_to_live(manifest: Manifest) -> int | None:
    """Seconds after its end at which the cluster deletes a Job; ``None`` when it does not, and for other kinds."""
    seconds = mapping_of(manifest.get("spec")).get(TIME_TO_LIVE)
    return seconds if isinstance(seconds, int) and key_of(manifest).group_kind == JOB else None


def _is(manifest: Manifest, condition: str) -> bool:
    conditions = mappings_of(mapping_of(manifest.get("status")).get("conditions"))
    true = any((one.get("type"), one.get("status")) == (condition, "True") for one in conditions)
    return true and key_of(manifest).group_kind == JOB


# What holds an object that is being deleted, in words.


_HOLDING = frozenset({"NamespaceContentRemaining", "NamespaceFinalizersRemaining", "NamespaceDeletionDiscoveryFailure"})
"""Conditions in which a namespace says what of its content does not go."""


def what_holds(live: Manifest) -> str:
    """The finalizers of an object that is being deleted, and what a namespace says of its content."""
    finalizers = list(live["metadata"].get("finalizers") or [])
    texts = [f"finalizers: {', '.join(finalizers)}"] if finalizers else []
    conditions = mappings_of(mapping_of(live.get("status")).get("conditions"))
    texts += [
        str(condition.get("message") or condition["type"])
        for condition in conditions
        if condition.get("type") in _HOLDING and condition.get("status") == "True"
    ]
    return "; ".join(texts)


def held_by(live: Manifest) -> str:
    """The same in brackets, to follow what is said of the object; empty when nothing is known to hold it."""
    held = what_holds(live)
    return f" ({held})" if held else ""
