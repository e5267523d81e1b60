"""Locate the pod template of a workload."""

from __future__ import annotations

from typing import Any

from .fieldpath import value_at
from .objects import Manifest, mapping_of, split_api_version

CONTAINERS = ("containers", "ephemeralContainers", "initContainers")
"""The fields of a pod spec that list containers."""


def pod_path(manifest: Manifest) -> tuple[str, ...] | None:
    """Where the pod spec is in a workload of the built-in kinds, ``None`` for everything else."""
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


def pod_spec(manifest: Manifest) -> dict[str, Any] | None:
    """The pod spec inside a workload of the built-in kinds, ``None`` for everything else."""
    path = pod_path(manifest)
    value = value_at(manifest, path) if path else None
    return value if isinstance(value, dict) else None


def pod_labels(manifest: Manifest) -> dict[str, Any] | None:
    """The labels of the pods that a workload of the built-in kinds makes, ``None`` for everything else."""
    path = pod_path(manifest)
    return None if path is None else mapping_of(value_at(manifest, (*path[:-1], "metadata", "labels")))
