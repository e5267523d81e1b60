"""What the annotations of a Helm hook mean: its events, its place in the order, and when it is deleted.

The rules are those of Helm's code (``pkg/action/hooks.go``), which differs from its documentation in the order.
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
from ..k8s.manifest.fieldpath import value_at
from ..k8s.manifest.objects import Manifest, ObjectKey, key_of, mapping_of
from ..k8s.manifest.status import JOB, POD
from .bundle import BundleObject

Event = Literal["pre-install", "post-install", "pre-upgrade", "post-upgrade", "pre-delete", "post-delete", "test"]
Policy = Literal["before-hook-creation", "hook-succeeded", "hook-failed"]

KNOWN_EVENTS = frozenset({*get_args(Event), "pre-rollback", "post-rollback"})
"""Those of a rollback never happen: going back in git is an upgrade."""

_WEIGHT = re.compile(r"[+-]?[0-9]{1,18}")
_KIND_ORDER = (
    "PriorityClass", "Namespace", "NetworkPolicy", "ResourceQuota", "LimitRange", "PodDisruptionBudget",
    "ServiceAccount", "Secret", "ConfigMap", "StorageClass", "PersistentVolume", "PersistentVolumeClaim",
    "CustomResourceDefinition", "ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding", "Service", "DaemonSet",
    "Pod", "ReplicationController", "ReplicaSet", "Deployment", "HorizontalPodAutoscaler", "StatefulSet", "Job",
    "CronJob", "IngressClass", "Ingress", "APIService", "MutatingWebhookConfiguration",
    "ValidatingWebhookConfiguration",
)  # fmt: skip
"""The order in which Helm installs; all other kinds follow by name."""


def hook_events(manifest: Manifest) -> set[str]:
    """Events of a hook, ``test`` for its older names, too; empty for an ordinary object."""
    return {"test" if word in ("test-success", "test-failure") else word for word in _words(manifest, HOOK_ANNOTATION)}


def runs_to_an_end(key: ObjectKey) -> bool:
    """Whether a hook is waited for. One of any other kind is done when it is created."""
    return key.group_kind in (JOB, POD)


def is_deleted_at(manifest: Manifest, policy: Policy) -> bool:
    """Whether a hook has this delete policy. Helm spares CustomResourceDefinitions; here all protected kinds stay."""
    if key_of(manifest).group_kind in PROTECTED_KINDS:
        return False
    if _annotation(manifest, HOOK_DELETE_ANNOTATION) is None:
        return policy == "before-hook-creation"
    return policy in _words(manifest, HOOK_DELETE_ANNOTATION)


def shows_log_of_success(manifest: Manifest) -> bool:
    """Whether a hook asks for that; the log of a failure is always shown."""
    return "hook-succeeded" in _words(manifest, HOOK_LOG_ANNOTATION)


def hook_identity(hook: BundleObject) -> str:
    """What a hook is known by from one render to the next: its place in the source where its name is made up."""
    if hook.second is not None and key_of(hook.second) != hook.key:
        return f"{hook.key.kind} of {hook.source}"
    return "/".join(hook.key.to_json())


def hooks_of_event(hooks: Iterable[BundleObject], event: Event) -> list[BundleObject]:
    """In the order in which they run: by weight, then name, then kind.

    Where that puts a Job before its own ServiceAccount of the same weight, Helm waits for it in vain. Here the Jobs and
    Pods of that weight come after its other hooks, then.
    """
    ordered = sorted((hook for hook in hooks if event in hook_events(hook.manifest)), key=_helm_order)
    stuck = {
        _weight(hook)
        for position, hook in enumerate(ordered)
        if (account := _account(hook))
        if any(later.key == account and _weight(later) == _weight(hook) for later in ordered[position:])
    }
    return sorted(ordered, key=lambda hook: (_weight(hook), _weight(hook) in stuck and runs_to_an_end(hook.key)))


def annotation_warnings(hook: BundleObject) -> list[str]:
    """What Helm ignores in a hook's annotations without a word, and what is ignored here, too."""
    warnings = []
    weight = _annotation(hook.manifest, HOOK_WEIGHT_ANNOTATION)
    if weight is not None and not _WEIGHT.fullmatch(weight):
        warnings.append(f"{hook.source}: the weight of hook {hook.key} is no whole number, so it counts as 0")
    if unknown := sorted(_words(hook.manifest, HOOK_DELETE_ANNOTATION) - set(get_args(Policy))):
        warnings.append(f"{hook.source}: hook {hook.key} has the unknown delete policy {unknown[0]}, which is ignored")
    return warnings


def _helm_order(hook: BundleObject) -> tuple[int, str, int, str]:
    kind = hook.key.kind
    return _weight(hook), hook.key.name, _KIND_ORDER.index(kind) if kind in _KIND_ORDER else len(_KIND_ORDER), kind


def _weight(hook: BundleObject) -> int:
    text = _annotation(hook.manifest, HOOK_WEIGHT_ANNOTATION) or ""
    return int(text) if _WEIGHT.fullmatch(text) else 0


def _account(hook: BundleObject) -> ObjectKey | None:
    if not runs_to_an_end(hook.key):
        return None
    pod = ("spec", "template", "spec") if hook.key.group_kind == JOB else ("spec",)
    name = value_at(hook.manifest, (*pod, "serviceAccountName"))
    return ObjectKey("", "ServiceAccount", hook.key.namespace, name) if isinstance(name, str) else None


def _annotation(manifest: Manifest, name: str) -> str | None:
    text = mapping_of(mapping_of(manifest.get("metadata")).get("annotations")).get(name)
    return text if isinstance(text, str) else None


def _words(manifest: Manifest, name: str) -> set[str]:
    return {word.strip().lower() for word in (_annotation(manifest, name) or "").split(",") if word.strip()}
