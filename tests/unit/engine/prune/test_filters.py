"""Tests for the prune guards."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import PropagationPolicy
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.names import FIELD_MANAGER, OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.prune.filters import (
    DeletionCandidate,
    check_deletion_limit,
    find_identity_mismatch,
    find_ownership_loss,
    find_retention_reason,
    get_propagation_policy,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import ObjectMetadata
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

CONFIG_MAP = ObjectKey("", "ConfigMap", "web", "a")
DEPLOYMENT = ObjectKey("apps", "Deployment", "web", "a")
STATEFUL_SET = ObjectKey("apps", "StatefulSet", "web", "a")


def retain(
    key: ObjectKey = CONFIG_MAP, policy: PropagationPolicy = "Background", spec: Any = None, **metadata: Any
) -> Reason | None:
    live = {"metadata": {"name": key.name, "namespace": key.namespace, **metadata}, "spec": spec}
    return find_retention_reason(DeletionCandidate.from_live(key, live, policy))


@pytest.mark.parametrize(
    ("group", "kind", "kept"),
    [
        ("", "Namespace", True),
        ("", "PersistentVolumeClaim", True),
        ("", "PersistentVolume", True),
        ("storage.k8s.io", "StorageClass", True),
        ("apiextensions.k8s.io", "CustomResourceDefinition", True),
        ("snapshot.storage.k8s.io", "VolumeSnapshot", True),
        ("snapshot.storage.k8s.io", "VolumeSnapshotContent", True),
        ("snapshot.storage.k8s.io", "VolumeSnapshotClass", False),
        ("tenants.example.com", "Namespace", False),
        ("example.com", "StorageClass", False),
        ("", "Secret", False),
    ],
)
def test_protected_kinds_are_matched_by_group_and_kind(group: str, kind: str, kept: bool) -> None:
    assert retain(ObjectKey(group, kind, "", "a")) == (Reason(Code.PROTECTED_KIND) if kept else None)


@pytest.mark.parametrize(
    ("annotations", "policy"),
    [
        ({}, ""),
        ({"rendimiento.ai/keep": "true"}, "annotation rendimiento.ai/keep: true"),
        ({"rendimiento.ai/keep": "false"}, ""),
        ({"helm.sh/resource-policy": "keep"}, "annotation helm.sh/resource-policy: keep"),
        ({"helm.sh/resource-policy": " Keep "}, "annotation helm.sh/resource-policy: Keep"),
        ({"helm.sh/resource-policy": "delete"}, ""),
        ({"argocd.argoproj.io/sync-options": "Validate=false, Prune=false"},
         "annotation argocd.argoproj.io/sync-options: Prune=false"),
        ({"argocd.argoproj.io/sync-options": "Delete=confirm"},
         "annotation argocd.argoproj.io/sync-options: Delete=confirm"),
        ({"argocd.argoproj.io/sync-options": "Prune=true"}, ""),
        ({"kustomize.toolkit.fluxcd.io/prune": "Disabled"}, "annotation kustomize.toolkit.fluxcd.io/prune: Disabled"),
        ({"kustomize.toolkit.fluxcd.io/reconcile": "disabled"},
         "annotation kustomize.toolkit.fluxcd.io/reconcile: disabled"),
        ({"kustomize.toolkit.fluxcd.io/ssa": "Ignore"}, "annotation kustomize.toolkit.fluxcd.io/ssa: Ignore"),
        ({"kustomize.toolkit.fluxcd.io/ssa": "Merge"}, ""),
        ({"cli-utils.sigs.k8s.io/on-remove": "keep"}, "annotation cli-utils.sigs.k8s.io/on-remove: keep"),
        ({"client.lifecycle.config.k8s.io/deletion": "detach"},
         "annotation client.lifecycle.config.k8s.io/deletion: detach"),
        ({"kapp.k14s.io/delete-strategy": "orphan"}, "annotation kapp.k14s.io/delete-strategy: orphan"),
        ({"kluctl.io/skip-delete": "true"}, "annotation kluctl.io/skip-delete: true"),
        ({"werf.io/ownership": "anyone"}, "annotation werf.io/ownership: anyone"),
        ({"werf.io/ownership": "release"}, ""),
        ({"example.com/keep": "true"}, ""),
    ],
)  # fmt: skip
def test_keep_annotations_prevent_pruning(annotations: dict[str, str], policy: str) -> None:
    assert retain(annotations=annotations) == (Reason(Code.KEEP_POLICY, policy=policy) if policy else None)


@pytest.mark.parametrize(
    ("labels", "policy"),
    [
        ({}, ""),
        ({"objectset.rio.cattle.io/prune": "false"}, "label objectset.rio.cattle.io/prune: false"),
        ({"objectset.rio.cattle.io/prune": "true"}, ""),
    ],
)
def test_keep_label_prevents_pruning(labels: dict[str, str], policy: str) -> None:
    assert retain(labels=labels) == (Reason(Code.KEEP_POLICY, policy=policy) if policy else None)


@pytest.mark.parametrize(("flags", "kept"), [({"controller": True}, True), ({"controller": False}, False), ({}, False)])
def test_controller_owner_reference_prevents_pruning(flags: dict[str, bool], kept: bool) -> None:
    reason = retain(ownerReferences=[{"kind": "Certificate", "name": "c", **flags}])
    assert reason == (Reason(Code.HAS_CONTROLLER, controller="Certificate c") if kept else None)


@pytest.mark.parametrize(
    ("key", "propagation", "retention", "kept"),
    [
        (STATEFUL_SET, "Foreground", {"whenDeleted": "Delete", "whenScaled": "Retain"}, True),
        (STATEFUL_SET, "Foreground", {"whenDeleted": "Retain", "whenScaled": "Delete"}, False),
        (STATEFUL_SET, "Foreground", None, False),
        (STATEFUL_SET, "Foreground", "invalid", False),
        (STATEFUL_SET, "Orphan", {"whenDeleted": "Delete"}, False),
        (DEPLOYMENT, "Foreground", {"whenDeleted": "Delete"}, False),
    ],
)
def test_stateful_set_that_would_delete_its_pvcs_is_kept(
    key: ObjectKey, propagation: PropagationPolicy, retention: Any, kept: bool
) -> None:
    reason = retain(key, propagation, {"persistentVolumeClaimRetentionPolicy": retention})
    assert reason == (Reason(Code.PVC_RETENTION_POLICY) if kept else None)


def test_only_stateful_set_is_read_and_its_read_error_is_raised() -> None:
    def fail() -> None:
        raise ClusterError("forbidden")

    assert (
        find_retention_reason(DeletionCandidate(DEPLOYMENT, ObjectMetadata(DEPLOYMENT, "uid", "1"), "Foreground", fail))
        is None
    )
    with pytest.raises(ClusterError):
        find_retention_reason(
            DeletionCandidate(STATEFUL_SET, ObjectMetadata(STATEFUL_SET, "uid", "1"), "Foreground", fail)
        )


@pytest.mark.parametrize(
    ("labels", "expected_uid", "reason"),
    [
        ({OWNER_LABEL: "app"}, "uid", None),
        ({OWNER_LABEL: "app"}, "old", None),
        ({OWNER_LABEL: "other"}, "uid", Reason(Code.OWNER_CHANGED, addon="other")),
        ({}, "uid", Reason(Code.OWNER_LABEL_REMOVED)),
        ({}, "", Reason(Code.OWNER_LABEL_REMOVED)),
        ({}, "old", Reason(Code.UID_CHANGED)),
    ],
)
def test_ownership_requires_label(labels: dict[str, str], expected_uid: str, reason: Reason | None) -> None:
    assert find_ownership_loss("app", ObjectMetadata(CONFIG_MAP, "uid", "1", labels=labels), expected_uid) == reason


@pytest.mark.parametrize(
    ("expected_uid", "manager", "operation", "code"),
    [
        ("uid", "kubectl", "Apply", None),
        ("old", FIELD_MANAGER, "Apply", Code.UID_CHANGED),
        ("", FIELD_MANAGER, "Apply", None),
        ("", FIELD_MANAGER, "Update", Code.NEVER_APPLIED),
        ("", "kubectl", "Apply", Code.NEVER_APPLIED),
    ],
)
def test_identity_is_proven_by_uid_or_else_by_own_apply(
    expected_uid: str, manager: str, operation: str, code: Code | None
) -> None:
    metadata = ObjectMetadata(CONFIG_MAP, "uid", "1", managed_fields=[{"manager": manager, "operation": operation}])
    assert find_identity_mismatch(metadata, expected_uid) == (Reason(code) if code else None)


@pytest.mark.parametrize(
    ("count", "total", "max_delete", "empty_render", "reason"),
    [
        (0, 0, None, True, None),
        (1, 1, None, True, Reason(Code.EMPTY_RENDER, count=1)),
        (1, 1, 1, True, None),
        (10, 11, None, False, None),
        (11, 22, None, False, None),
        (11, 21, None, False, Reason(Code.MASS_DELETION, count=11, total=21)),
        (11, 21, 11, False, None),
        (3, 100, 2, False, Reason(Code.MAX_DELETE_EXCEEDED, count=3, limit=2)),
        (1, 100, 0, False, Reason(Code.MAX_DELETE_EXCEEDED, count=1, limit=0)),
        (0, 100, 0, False, None),
    ],
)
def test_deletion_limit(
    count: int, total: int, max_delete: int | None, empty_render: bool, reason: Reason | None
) -> None:
    assert check_deletion_limit(count, total, max_delete, empty_render=empty_render) == reason


def test_workloads_are_deleted_in_foreground() -> None:
    assert (get_propagation_policy(DEPLOYMENT), get_propagation_policy(CONFIG_MAP)) == ("Foreground", "Background")
