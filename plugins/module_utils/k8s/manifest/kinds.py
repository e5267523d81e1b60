"""Sets of built-in Kubernetes kinds that share a behavior."""

from __future__ import annotations

from ...common.names import RBAC_GROUP
from .objects import GroupKind

API_SERVICE: GroupKind = ("apiregistration.k8s.io", "APIService")

WEBHOOK_CONFIGURATION_KINDS: frozenset[GroupKind] = frozenset(
    {
        ("admissionregistration.k8s.io", "MutatingWebhookConfiguration"),
        ("admissionregistration.k8s.io", "ValidatingWebhookConfiguration"),
    }
)

RBAC_KINDS: frozenset[GroupKind] = frozenset(
    (RBAC_GROUP, kind) for kind in ("Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding")
)

POD_DEPENDENCY_KINDS: frozenset[GroupKind] = RBAC_KINDS | {("", "ConfigMap"), ("", "Secret"), ("", "ServiceAccount")}
"""Kinds that pods need in order to run, and that never block other pods from starting."""

SERVICE_BACKEND_KINDS: frozenset[GroupKind] = frozenset(
    {
        ("apps", "Deployment"),
        ("apps", "StatefulSet"),
        ("apps", "DaemonSet"),
        ("apps", "ReplicaSet"),
        ("", "ReplicationController"),
        ("", "Pod"),
    }
)
"""Kinds whose pods can be Service endpoints. The pods of a Job may match the selector, but do not serve requests."""

IMMEDIATE_WORKLOAD_KINDS: frozenset[GroupKind] = SERVICE_BACKEND_KINDS | {("batch", "Job")}
"""Kinds that run pods immediately, so the pod status explains why the workload is not ready."""

WORKLOAD_KINDS: frozenset[GroupKind] = IMMEDIATE_WORKLOAD_KINDS | {("batch", "CronJob")}
"""Kinds whose deletion also deletes pods."""
