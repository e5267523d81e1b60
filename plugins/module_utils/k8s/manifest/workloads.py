"""Locate the pod template of a workload."""

from __future__ import annotations

from typing import Any

from .fieldpath import get_field
from .objects import Manifest, as_dict, split_api_version

CONTAINER_FIELDS = ("containers", "ephemeralContainers", "initContainers")
"""The fields of a pod spec that list containers."""


def get_pod_spec_path(manifest: Manifest) -> tuple[str, ...] | None:
    """Return the path to the pod spec of a built-in workload, or `None` for other kinds."""
    group, _version = split_api_version(manifest["apiVersion"])
    match (group, manifest["kind"]):
        case ("", "Pod"):
            return ("spec",)
        case ("apps", "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet") | ("batch", "Job"):
            return ("spec", "template", "spec")
        case ("", "ReplicationController"):
            return ("spec", "template", "spec")
        case ("batch", "CronJob"):
            return ("spec", "jobTemplate", "spec", "template", "spec")
        case ("", "PodTemplate"):
            return ("template", "spec")
    return None


def get_pod_spec(manifest: Manifest) -> dict[str, Any] | None:
    """Return the pod spec of a built-in workload, or `None` if there is none."""
    path = get_pod_spec_path(manifest)
    value = get_field(manifest, path) if path else None
    return value if isinstance(value, dict) else None


def get_pod_labels(manifest: Manifest) -> dict[str, Any] | None:
    """Return the pod labels of a built-in workload, or `None` for other kinds."""
    path = get_pod_spec_path(manifest)
    return None if path is None else as_dict(get_field(manifest, (*path[:-1], "metadata", "labels")))
