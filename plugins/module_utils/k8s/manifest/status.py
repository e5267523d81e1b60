"""Read the status of Jobs, Pods and terminating objects."""

from __future__ import annotations

from typing import Literal

from .objects import GroupKind, Manifest, as_dict, as_dict_list, get_object_key

JOB: GroupKind = ("batch", "Job")
POD: GroupKind = ("", "Pod")
JOB_TTL_FIELD = "ttlSecondsAfterFinished"

_NAMESPACE_DELETION_CONDITIONS = frozenset(
    {"NamespaceContentRemaining", "NamespaceFinalizersRemaining", "NamespaceDeletionDiscoveryFailure"}
)


def is_job_complete(manifest: Manifest) -> bool:
    """Return whether an object is a Job that succeeded."""
    return _is_job_with_condition(manifest, "Complete")


def is_job_finished(manifest: Manifest) -> bool:
    """Return whether an object is a Job that succeeded or failed. Other conditions are set before its pods exit."""
    return is_job_complete(manifest) or _is_job_with_condition(manifest, "Failed")


def get_terminal_phase(manifest: Manifest) -> Literal["", "Succeeded", "Failed"]:
    """Return the outcome of a finished Job or Pod, or an empty string for any other object."""
    phase = as_dict(manifest.get("status")).get("phase") if get_object_key(manifest).group_kind == POD else ""
    if phase == "Succeeded" or is_job_complete(manifest):
        return "Succeeded"
    return "Failed" if phase == "Failed" or is_job_finished(manifest) else ""


def get_job_ttl(manifest: Manifest) -> int | None:
    """Return the `ttlSecondsAfterFinished` of a Job, or `None` if it is not set or the object is not a Job."""
    seconds = as_dict(manifest.get("spec")).get(JOB_TTL_FIELD)
    return seconds if isinstance(seconds, int) and get_object_key(manifest).group_kind == JOB else None


def describe_deletion_blockers(live: Manifest) -> str:
    """Describe the finalizers and the remaining namespace content that block the deletion of an object."""
    finalizers = list(live["metadata"].get("finalizers") or [])
    blockers = [f"finalizers: {', '.join(finalizers)}"] if finalizers else []
    conditions = as_dict_list(as_dict(live.get("status")).get("conditions"))
    blockers += [
        str(condition.get("message") or condition["type"])
        for condition in conditions
        if condition.get("type") in _NAMESPACE_DELETION_CONDITIONS and condition.get("status") == "True"
    ]
    return "; ".join(blockers)


def format_deletion_blockers_suffix(live: Manifest) -> str:
    """Return the deletion blockers in parentheses, or an empty string if there are none."""
    blockers = describe_deletion_blockers(live)
    return f" ({blockers})" if blockers else ""


def _is_job_with_condition(manifest: Manifest, condition_type: str) -> bool:
    conditions = as_dict_list(as_dict(manifest.get("status")).get("conditions"))
    is_true = any((item.get("type"), item.get("status")) == (condition_type, "True") for item in conditions)
    return is_true and get_object_key(manifest).group_kind == JOB
