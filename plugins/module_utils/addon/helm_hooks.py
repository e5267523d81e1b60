"""Interpret Helm hook annotations: events, weights and delete policies.

The rules follow Helm's code (`pkg/action/hooks.go`), whose execution order differs from Helm's documentation.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Literal, get_args

from ..common.names import (
    HOOK_ANNOTATION,
    HOOK_DELETE_ANNOTATION,
    HOOK_LOG_ANNOTATION,
    HOOK_WEIGHT_ANNOTATION,
    PROTECTED_KINDS,
)
from ..k8s.manifest.fieldpath import get_field
from ..k8s.manifest.objects import Manifest, ObjectKey, as_dict, get_object_key
from ..k8s.manifest.status import JOB, POD
from .bundle import BundleObject

HookEvent = Literal["pre-install", "post-install", "pre-upgrade", "post-upgrade", "pre-delete", "post-delete", "test"]
HookDeletePolicy = Literal["before-hook-creation", "hook-succeeded", "hook-failed"]

KNOWN_HOOK_EVENTS = frozenset({*get_args(HookEvent), "pre-rollback", "post-rollback"})
"""Rollback hooks never run, because reverting a commit is an upgrade."""

_WEIGHT = re.compile(r"[+-]?[0-9]{1,18}")
_KIND_ORDER = (
    "PriorityClass", "Namespace", "NetworkPolicy", "ResourceQuota", "LimitRange", "PodDisruptionBudget",
    "ServiceAccount", "Secret", "ConfigMap", "StorageClass", "PersistentVolume", "PersistentVolumeClaim",
    "CustomResourceDefinition", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "Service", "DaemonSet",
    "Pod", "ReplicationController", "ReplicaSet", "Deployment", "HorizontalPodAutoscaler", "StatefulSet", "Job",
    "CronJob", "IngressClass", "Ingress", "APIService", "MutatingWebhookConfiguration",
    "ValidatingWebhookConfiguration",
)  # fmt: skip
"""Helm's install order. Other kinds follow alphabetically."""


def get_hook_events(manifest: Manifest) -> set[str]:
    """Return the events of a hook, or an empty set for an ordinary object. Legacy test events become `test`."""
    events = _split_annotation(manifest, HOOK_ANNOTATION)
    return {"test" if event in ("test-success", "test-failure") else event for event in events}


def is_job_or_pod(key: ObjectKey) -> bool:
    """Return True for the hooks that a sync waits for. Other hooks succeed as soon as they are created."""
    return key.group_kind in (JOB, POD)


def has_delete_policy(manifest: Manifest, policy: HookDeletePolicy) -> bool:
    """Return True if a delete policy applies. All protected kinds are exempt, whereas Helm exempts only CRDs."""
    if get_object_key(manifest).group_kind in PROTECTED_KINDS:
        return False
    if _get_annotation(manifest, HOOK_DELETE_ANNOTATION) is None:
        return policy == "before-hook-creation"
    return policy in _split_annotation(manifest, HOOK_DELETE_ANNOTATION)


def should_log_on_success(manifest: Manifest) -> bool:
    """Return True if the hook's log is shown on success. The log of a failed hook is always shown."""
    return "hook-succeeded" in _split_annotation(manifest, HOOK_LOG_ANNOTATION)


def get_hook_identity(hook: BundleObject) -> str:
    """Return an identifier that is stable across renders. A generated name is replaced by the source location."""
    if hook.second_render is not None and get_object_key(hook.second_render) != hook.key:
        return f"{hook.key.kind} of {hook.source}"
    return "/".join(hook.key.to_json())


def list_hooks_for_event(hooks: Iterable[BundleObject], event: HookEvent) -> list[BundleObject]:
    """Return the hooks of an event in execution order: by weight, then name, then kind.

    There is one exception to Helm's order. If a Job or Pod would precede its ServiceAccount hook of the same weight,
    Helm hangs. To avoid that, this function moves the Jobs and Pods of that weight after the other hooks of the weight.
    """
    ordered = sorted((hook for hook in hooks if event in get_hook_events(hook.manifest)), key=_helm_order)
    reordered_weights = {
        _get_weight(hook)
        for position, hook in enumerate(ordered)
        if (account := _get_service_account(hook))
        if any(later.key == account and _get_weight(later) == _get_weight(hook) for later in ordered[position:])
    }
    return sorted(
        ordered,
        key=lambda hook: (_get_weight(hook), _get_weight(hook) in reordered_weights and is_job_or_pod(hook.key)),
    )


def check_hook_annotations(hook: BundleObject) -> list[str]:
    """Return warnings about invalid annotation values, which Helm ignores silently."""
    warnings = []
    weight = _get_annotation(hook.manifest, HOOK_WEIGHT_ANNOTATION)
    if weight is not None and not _WEIGHT.fullmatch(weight):
        warnings.append(f"{hook.source}: hook {hook.key} has a non-integer weight; using 0")
    if unknown := sorted(_split_annotation(hook.manifest, HOOK_DELETE_ANNOTATION) - set(get_args(HookDeletePolicy))):
        warnings.append(f"{hook.source}: ignoring unknown delete policy {unknown[0]} of hook {hook.key}")
    return warnings


def _helm_order(hook: BundleObject) -> tuple[int, str, int, str]:
    kind = hook.key.kind
    return _get_weight(hook), hook.key.name, _KIND_ORDER.index(kind) if kind in _KIND_ORDER else len(_KIND_ORDER), kind


def _get_weight(hook: BundleObject) -> int:
    text = _get_annotation(hook.manifest, HOOK_WEIGHT_ANNOTATION) or ""
    return int(text) if _WEIGHT.fullmatch(text) else 0


def _get_service_account(hook: BundleObject) -> ObjectKey | None:
    if not is_job_or_pod(hook.key):
        return None
    pod_spec = ("spec", "template", "spec") if hook.key.group_kind == JOB else ("spec",)
    name = get_field(hook.manifest, (*pod_spec, "serviceAccountName"))
    return ObjectKey("", "ServiceAccount", hook.key.namespace, name) if isinstance(name, str) else None


def _get_annotation(manifest: Manifest, name: str) -> str | None:
    text = as_dict(as_dict(manifest.get("metadata")).get("annotations")).get(name)
    return text if isinstance(text, str) else None


def _split_annotation(manifest: Manifest, name: str) -> set[str]:
    return {word.strip().lower() for word in (_get_annotation(manifest, name) or "").split(",") if word.strip()}
