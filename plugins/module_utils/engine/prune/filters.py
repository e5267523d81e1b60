"""Prune guards: the reasons to keep an object that would otherwise be deleted.

To add a guard, add a code to `common/reasons.py`, write a filter here, and add it to `RETENTION_FILTERS`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from ...addon.plan import PropagationPolicy
from ...common.names import OWNER_LABEL, PROTECTED_KINDS
from ...common.reasons import Code, Reason
from ...k8s.api.cluster import Cluster
from ...k8s.api.snapshot import ObjectMetadata
from ...k8s.manifest.annotations import find_keep_policy
from ...k8s.manifest.kinds import WORKLOAD_KINDS
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict
from ...k8s.ssa.ownership import find_own_apply_entry
from .cascade import STATEFUL_SET, CascadeChecker

_MASS_DELETION_COUNT = 10


@dataclass(frozen=True, slots=True)
class DeletionCandidate:
    """A live object that is about to be deleted. `get_live` fetches the whole object and may raise `ClusterError`."""

    key: ObjectKey
    metadata: ObjectMetadata
    propagation_policy: PropagationPolicy
    get_live: Callable[[], Manifest | None]

    @classmethod
    def from_live(cls, key: ObjectKey, live: Manifest, propagation_policy: PropagationPolicy) -> DeletionCandidate:
        """Create a candidate from an object that was already fetched."""
        return cls(key, ObjectMetadata.from_manifest(key.group, key.kind, live), propagation_policy, lambda: live)


def _keep_protected_kind(candidate: DeletionCandidate) -> Reason | None:
    return Reason(Code.PROTECTED_KIND) if candidate.key.group_kind in PROTECTED_KINDS else None


def _keep_by_policy(candidate: DeletionCandidate) -> Reason | None:
    policy = find_keep_policy(candidate.metadata.labels, candidate.metadata.annotations)
    return Reason(Code.KEEP_POLICY, policy=policy) if policy else None


def _keep_controlled_object(candidate: DeletionCandidate) -> Reason | None:
    for reference in candidate.metadata.owner_references:
        if reference.get("controller"):
            return Reason(Code.HAS_CONTROLLER, controller=f"{reference.get('kind')} {reference.get('name')}")
    return None


def keep_stateful_set_with_pvcs(candidate: DeletionCandidate) -> Reason | None:
    """Keep a StatefulSet whose retention policy deletes its PVCs. This is the only filter that applies to hooks."""
    if candidate.key.group_kind != STATEFUL_SET or candidate.propagation_policy == "Orphan":
        return None
    policy = as_dict(as_dict(as_dict(candidate.get_live()).get("spec")).get("persistentVolumeClaimRetentionPolicy"))
    return Reason(Code.PVC_RETENTION_POLICY) if policy.get("whenDeleted") == "Delete" else None


RETENTION_FILTERS: tuple[Callable[[DeletionCandidate], Reason | None], ...] = (
    _keep_protected_kind,
    _keep_by_policy,
    _keep_controlled_object,
    keep_stateful_set_with_pvcs,
)
"""The filters for every prune, uninstall and replacement. They run during planning and before each deletion."""


def find_retention_reason(candidate: DeletionCandidate) -> Reason | None:
    """Return the reason of the first filter that keeps the object."""
    return next(filter(None, (keep(candidate) for keep in RETENTION_FILTERS)), None)


def find_deletion_blocker(cluster: Cluster, candidate: DeletionCandidate) -> Reason | None:
    """Apply the retention filters and the cascade check to one object.

    Raises:
        ClusterError: The object's dependents cannot be listed.
    """
    reason, uid = find_retention_reason(candidate), candidate.metadata.uid
    if reason or candidate.propagation_policy == "Orphan":
        return reason
    return CascadeChecker(cluster).find_blockers([(candidate.key, uid)]).get(uid)


def find_ownership_loss(addon: str, metadata: ObjectMetadata, expected_uid: str) -> Reason | None:
    """Return a reason if the live object is no longer labeled for the add-on. `expected_uid` may be empty."""
    if owner := metadata.labels.get(OWNER_LABEL):
        return None if owner == addon else Reason(Code.OWNER_CHANGED, addon=owner)
    return Reason(Code.UID_CHANGED if expected_uid not in ("", metadata.uid) else Code.OWNER_LABEL_REMOVED)


def find_identity_mismatch(metadata: ObjectMetadata, expected_uid: str) -> Reason | None:
    """Return a reason unless the live object is provably the one that the add-on applied."""
    if expected_uid:
        return Reason(Code.UID_CHANGED) if expected_uid != metadata.uid else None
    # A killed run records no UID. Our entry in managedFields is then the only proof.
    return None if find_own_apply_entry({"managedFields": metadata.managed_fields}) else Reason(Code.NEVER_APPLIED)


def check_deletion_limit(count: int, total: int, max_delete: int | None, *, empty_render: bool) -> Reason | None:
    """Return a reason if pruning `count` of the `total` inventory objects looks like an accident."""
    if max_delete is not None:
        return Reason(Code.MAX_DELETE_EXCEEDED, count=count, limit=max_delete) if count > max_delete else None
    if count and empty_render:
        return Reason(Code.EMPTY_RENDER, count=count)
    if count > _MASS_DELETION_COUNT and count * 2 > total:
        return Reason(Code.MASS_DELETION, count=count, total=total)
    return None


def get_propagation_policy(key: ObjectKey) -> PropagationPolicy:
    """Return the default policy for a kind. A workload is deleted in the foreground, so that its pods exit first."""
    return "Foreground" if key.group_kind in WORKLOAD_KINDS else "Background"
