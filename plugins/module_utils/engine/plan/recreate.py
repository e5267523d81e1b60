"""Plan changes to immutable fields.

The object is recreated only if it has the replace annotation and deleting it loses no data. If the object cannot be
recreated, the sync skips the object and its dependents. The new object is dry-run first, so that an invalid manifest
never causes the old object to be deleted.
"""

from __future__ import annotations

from dataclasses import replace

from ...addon.plan import APPLY_ACTIONS, Blockers, Plan, PlanItem, PropagationPolicy
from ...common.dag import find_reachable
from ...common.errors import ClusterError
from ...common.names import PROTECTED_KINDS
from ...common.reasons import Code, Reason
from ...k8s.api.cluster import Cluster
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import has_replace_annotation
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict, get_object_key
from ...k8s.ssa.dry_run import RecreateDryRunResult, dry_run_recreate
from ..prune.cascade import STATEFUL_SET
from ..prune.filters import DeletionCandidate, find_deletion_blocker, get_propagation_policy
from .inputs import PlanRequest


def plan_immutable_change(
    cluster: Cluster, path: str, item: PlanItem, desired: Manifest, live: Manifest, error: ApiError
) -> tuple[PlanItem, Manifest | None]:
    """Plan an object whose dry run failed because of immutable fields.

    Returns:
        The plan item, and the predicted new object (None if the object is not recreated).

    Raises:
        ApiError: The desired object is invalid for another reason too, or cannot be checked.
    """
    requested = has_replace_annotation(desired)
    result = _dry_run_new_object(cluster, path, item.key, desired, error, requested=requested)
    item = replace(item, blockers=Blockers(immutable_fields=error.immutable_fields))
    policy, effect = get_recreate_propagation(desired, live)
    reason = _find_replace_blocker(cluster, DeletionCandidate.from_live(item.key, live, policy), error, requested)
    if reason or result is None:
        return item.decide("blocked", "verified", reason), None
    notes = [Reason(effect)] if effect else []
    if result.unverified_reason:
        notes.append(Reason(Code.PARTIAL_DRY_RUN, detail=result.unverified_reason))
    reason = Reason(Code.REPLACE_REQUESTED, fields=", ".join(error.immutable_fields))
    item = item.decide("replace", "simulated" if result.unverified_reason else "verified", reason)
    return replace(item, propagation_policy=policy, notes=notes).warn(*result.warnings), result.predicted


def get_recreate_propagation(desired: Manifest, live: Manifest) -> tuple[PropagationPolicy, Code | None]:
    """Return the propagation policy for deleting the old object, and the effect on the object's pods.

    The pods of a StatefulSet are orphaned if the new StatefulSet selects them. The PVCs are always kept.
    """
    key = get_object_key(live)
    policy = get_propagation_policy(key)
    if key.group_kind == STATEFUL_SET:
        return ("Orphan", Code.PODS_KEPT) if _selects_existing_pods(desired, live) else (policy, Code.PVCS_KEPT)
    return policy, Code.PODS_DELETED if policy == "Foreground" and key.group_kind != ("", "Pod") else None


def skip_dependents(plan: Plan, request: PlanRequest) -> Plan:
    """Block the objects that depend, directly or indirectly, on a skipped object."""
    skipped = [item.key for item in plan.items if item.is_skipped]
    if not skipped:
        return plan
    dependents: dict[ObjectKey, list[ObjectKey]] = {}
    for key, edges in request.graph.edges.items():
        # A skipped object satisfies an edge that only requires it to have ended.
        for edge in (edge for edge in edges if edge.requirement != "ended"):
            dependents.setdefault(edge.key, []).append(key)
    roots = find_reachable(skipped, lambda key: dependents.get(key, ()))

    def skip(item: PlanItem) -> PlanItem:
        root = roots.get(item.key, item.key)
        if root == item.key or (item.action not in APPLY_ACTIONS and item.is_resolved):
            return item
        item = item.decide("blocked", "verified", Reason(Code.BLOCKED_BY_OBJECT, object=root))
        return replace(item, notes=[], blockers=replace(item.blockers, blocked_by=root))

    return plan.map_items(skip)


def _dry_run_new_object(
    cluster: Cluster, path: str, key: ObjectKey, desired: Manifest, original_error: ApiError, *, requested: bool
) -> RecreateDryRunResult | None:
    try:
        result = dry_run_recreate(cluster.client, path, desired, key.group_kind)
    except ApiError as error:
        if requested or error.is_invalid_manifest:
            raise
        result = None
    if original_error.validation_causes and (result is None or result.unverified_reason):
        raise original_error
    return result


def _find_replace_blocker(
    cluster: Cluster, candidate: DeletionCandidate, error: ApiError, requested: bool
) -> Reason | None:
    details = {"fields": ", ".join(error.immutable_fields), "error": error.message}
    if error.missing_stored_versions:
        return Reason(Code.STORED_VERSION_IN_USE, versions=", ".join(error.missing_stored_versions), **details)
    if not requested and candidate.key.group_kind not in PROTECTED_KINDS:
        return Reason(Code.IMMUTABLE_FIELD, **details)
    try:
        blocker = find_deletion_blocker(cluster, candidate)
    except ClusterError as cluster_error:
        blocker = Reason(Code.CASCADE_UNKNOWN, error=cluster_error.message)
    return Reason(Code.REPLACE_BLOCKED, blocker=blocker, **details) if blocker else None


def _selects_existing_pods(desired: Manifest, live: Manifest) -> bool:
    selector, spec = as_dict(as_dict(desired.get("spec")).get("selector")), as_dict(live.get("spec"))
    if selector == spec.get("selector"):
        return True
    labels = as_dict(as_dict(as_dict(spec.get("template")).get("metadata")).get("labels"))
    return not selector.get("matchExpressions") and as_dict(selector.get("matchLabels")).items() <= labels.items()
