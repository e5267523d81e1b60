"""Compute the readiness of an object from its status.

The rules follow kstatus (sigs.k8s.io/cli-utils), except that a failed Pod and a running Job do not count as ready.
Rules match by group and kind, so the Service rule does not apply to a `Service` in another API group.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from ...common.text import truncate
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..manifest.kinds import API_SERVICE, RBAC_KINDS, WEBHOOK_CONFIGURATION_KINDS
from ..manifest.objects import GroupKind, Manifest, as_dict, as_dict_list, split_api_version
from ..manifest.status import format_deletion_blockers_suffix, is_job_finished
from .custom_checks import OUTDATED_STATUS_MESSAGE, ReadyRule, is_status_outdated
from .pods import diagnose_pod

_MAX_MESSAGE_LENGTH = 200

_HPA_ERRORS = ("FailedGet", "FailedUpdate", "FailedCompute", "InvalidMetric", "InvalidSelector", "AmbiguousSelector")
"""Prefixes of the HPA condition reasons that indicate an error. `ScalingDisabled`, for example, is intentional."""

_STATELESS_KINDS: frozenset[GroupKind] = frozenset(
    {
        ("", "ConfigMap"),
        ("", "Secret"),
        ("", "ServiceAccount"),
        ("", "LimitRange"),
        *RBAC_KINDS,
        ("storage.k8s.io", "StorageClass"),
        ("scheduling.k8s.io", "PriorityClass"),
        ("networking.k8s.io", "NetworkPolicy"),
        ("networking.k8s.io", "IngressClass"),
        *WEBHOOK_CONFIGURATION_KINDS,
    }
)


def is_always_ready(group_kind: GroupKind) -> bool:
    """Return True if the kind has no status. Readiness checks never read these objects, including Secrets."""
    return group_kind in _STATELESS_KINDS


@dataclass(frozen=True, slots=True)
class Readiness:
    """The readiness state of an object, and a message that explains it.

    Attributes:
        recheck_after: Seconds until the object should be checked again, even if it does not change.
        grace_period: Seconds that an object may wait for the same reason before it fails. An object that had already
            failed when tracking began gets the same time to recover.
    """

    state: Literal["ready", "waiting", "failed"]
    message: str = ""
    recheck_after: float = field(default=math.inf, compare=False)
    grace_period: float = field(default=math.inf, compare=False)


def compute_readiness(manifest: Manifest, timeouts: Timeouts = DEFAULT_TIMEOUTS) -> Readiness:
    """Compute the readiness of a live object with the built-in rules."""
    # A finished Job keeps its result while it is being deleted.
    if (pending := _check_metadata(manifest)) and not is_job_finished(manifest):
        return pending
    group, _version = split_api_version(manifest["apiVersion"])
    spec, status = as_dict(manifest.get("spec")), as_dict(manifest.get("status"))
    check = _CHECKS.get((group, manifest["kind"]))
    if check is None:
        return _check_conditions(status, manifest["metadata"].get("generation"))
    if check in _WORKLOAD_CHECKS and status.get("observedGeneration") is None:
        return _waiting("the controller has not observed the object yet")
    if check is _check_deployment:
        return _check_deployment(spec, status, timeouts.rollout_grace)
    if check is _check_replica_set:
        return _check_replica_set(spec, status, timeouts.rejected_pods_grace)
    return check(spec, status)


def compute_custom_readiness(rules: Iterable[ReadyRule], manifest: Manifest) -> Readiness:
    """Compute readiness with an add-on's `ready` rules. Every rule must be met. The result is never `failed`."""
    rules = list(rules)
    if all(rule.is_always_ready for rule in rules):
        return _ready()
    if (pending := _check_metadata(manifest)) and not is_job_finished(manifest):
        return pending
    message = next(filter(None, (rule.get_not_ready_message(manifest) for rule in rules)), "")
    return _waiting(message) if message else _ready()


def _check_metadata(manifest: Manifest) -> Readiness | None:
    """Return a waiting state if the object is terminating or its status is outdated."""
    metadata, status = manifest["metadata"], as_dict(manifest.get("status"))
    if metadata.get("deletionTimestamp"):
        return _waiting(f"the object is being deleted{format_deletion_blockers_suffix(manifest)}")
    if is_status_outdated(status, metadata.get("generation")):
        return _waiting(OUTDATED_STATUS_MESSAGE)
    return None


def _ready(message: str = "") -> Readiness:
    return Readiness("ready", _shorten(message))


def _waiting(message: str) -> Readiness:
    return Readiness("waiting", _shorten(message))


def _failed(message: str) -> Readiness:
    return Readiness("failed", _shorten(message))


def _shorten(message: str) -> str:
    return truncate(" ".join(message.split()), _MAX_MESSAGE_LENGTH)


def _check_deployment(spec: dict[str, Any], status: dict[str, Any], grace_period: float = math.inf) -> Readiness:
    if spec.get("paused"):
        return _ready("the rollout is paused")
    conditions = _conditions(status)
    progressing = conditions.get("Progressing", {})
    if progressing.get("reason") == "ProgressDeadlineExceeded":
        # The pods keep retrying, so the rollout can recover without a change to the Deployment.
        failed = _failed(_as_str(progressing.get("message")) or "progress deadline exceeded")
        return replace(failed, grace_period=grace_period)
    desired = _count(spec, "replicas", 1)
    replicas, updated = _count(status, "replicas"), _count(status, "updatedReplicas")
    if updated < desired:
        return _waiting(_format_replicas(updated, desired, "updated", conditions))
    if replicas > updated:
        return _waiting(f"{replicas - updated} old replicas pending termination")
    available = _count(status, "availableReplicas")
    if available < desired:
        return _waiting(_format_replicas(available, desired, "available", conditions))
    return _ready()


def _check_stateful_set(spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    desired = _count(spec, "replicas", 1)
    state = "available" if "availableReplicas" in status else "ready"
    if (count := _count(status, f"{state}Replicas")) < desired:
        return _waiting(_format_replicas(count, desired, state))
    if (replicas := _count(status, "replicas")) > desired:
        return _waiting(f"{replicas - desired} extra replicas pending termination")
    strategy = as_dict(spec.get("updateStrategy"))
    if strategy.get("type") == "OnDelete":
        return _ready()
    # With a partition, only replicas at or above that ordinal are updated, so the revisions never converge.
    partition = _count(as_dict(strategy.get("rollingUpdate")), "partition")
    updated = _count(status, "updatedReplicas")
    if updated < desired - partition or (
        not partition and status.get("updateRevision") != status.get("currentRevision")
    ):
        return _waiting(_format_replicas(updated, desired - partition, "updated"))
    return _ready()


def _check_daemon_set(spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    desired = _count(status, "desiredNumberScheduled")
    updated, available = _count(status, "updatedNumberScheduled"), _count(status, "numberAvailable")
    if as_dict(spec.get("updateStrategy")).get("type") != "OnDelete" and updated < desired:
        return _waiting(_format_replicas(updated, desired, "updated"))
    if available < desired:
        return _waiting(_format_replicas(available, desired, "available"))
    return _ready()


def _check_replica_set(spec: dict[str, Any], status: dict[str, Any], grace_period: float = math.inf) -> Readiness:
    desired, available = _count(spec, "replicas", 1), _count(status, "availableReplicas")
    if available < desired:
        conditions = _conditions(status)
        waiting = _waiting(_format_replicas(available, desired, "available", conditions))
        # Rejected pods may be admitted shortly, for example after their ServiceAccount is created.
        rejected = _is_true(conditions, "ReplicaFailure")
        return replace(waiting, grace_period=grace_period) if rejected else waiting
    if (replicas := _count(status, "replicas")) > desired:
        return _waiting(f"{replicas - desired} extra replicas pending termination")
    return _ready()


def _format_replicas(
    count: int, desired: int, state: str, conditions: Mapping[str, dict[str, Any]] | None = None
) -> str:
    failure = (conditions or {}).get("ReplicaFailure", {})
    detail = f": {failure.get('message')}" if failure.get("status") == "True" else ""
    return f"{count} of {desired} replicas {state}{detail}"


def _check_job(spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    # Only Complete and Failed are terminal. FailureTarget and SuccessCriteriaMet are set while pods still run.
    conditions = _conditions(status)
    if _is_true(conditions, "Complete"):
        return _ready()
    if _is_true(conditions, "Failed"):
        return _failed(_as_str(conditions["Failed"].get("message")) or "the Job failed")
    if spec.get("suspend"):
        return _ready("the Job is suspended")
    return _waiting(f"{_count(status, 'succeeded')} of {_count(spec, 'completions', 1)} completed")


def _check_cron_job(spec: dict[str, Any], _status: dict[str, Any]) -> Readiness:
    return _ready("the CronJob is suspended" if spec.get("suspend") else "")


def _check_pod(spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    """Treat crashes and image pull errors as waiting, because the pod's dependencies may still be starting."""
    phase = status.get("phase")
    if phase == "Succeeded":
        return _ready("the pod has completed")
    if phase != "Failed" and _is_true(_conditions(status), "Ready"):
        return _waiting("the pod has not completed") if _runs_to_completion(spec) else _ready()
    problem = diagnose_pod({"metadata": {"name": ""}, "status": status})
    if problem is not None:
        return _failed(problem.message) if problem.permanent or phase == "Failed" else _waiting(problem.message)
    return _waiting(_as_str(phase).lower() if phase and phase != "Running" else "the pod is not ready")


def _runs_to_completion(spec: dict[str, Any]) -> bool:
    """Return True for a one-off pod without a readiness probe, which Kubernetes reports as Ready while it runs."""
    has_probe = any(container.get("readinessProbe") for container in as_dict_list(spec.get("containers")))
    return spec.get("restartPolicy") in ("Never", "OnFailure") and not has_probe


def _check_pvc(_spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    match status.get("phase"):
        case "Bound":
            return _ready()
        case "Lost":
            return _failed("the PVC lost its volume")
    return _waiting("the PVC is not bound")


def _check_persistent_volume(_spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    if status.get("phase") == "Failed":
        return _failed(_as_str(status.get("message")) or "volume reclamation failed")
    return _ready()


def _check_crd(_spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    conditions = _conditions(status)
    accepted = conditions.get("NamesAccepted", {})
    if accepted.get("status") == "False":
        return _failed(_as_str(accepted.get("message")) or "the CRD names are already in use")
    if _is_true(conditions, "Established") and _is_true(conditions, "NamesAccepted"):
        return _ready()
    return _waiting("the CRD is not established")


def _check_api_service(_spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    available = _conditions(status).get("Available", {})
    if available.get("status") == "True":
        return _ready()
    return _waiting(_as_str(available.get("message")) or "the APIService is not available")


def _check_hpa(_spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    """Report scaling errors but treat the HPA as ready. Metrics can arrive late, and the workload runs regardless."""
    conditions = _conditions(status)
    for condition_type in ("AbleToScale", "ScalingActive"):
        condition = conditions.get(condition_type, {})
        if condition.get("status") == "False" and _as_str(condition.get("reason")).startswith(_HPA_ERRORS):
            return _ready(f"the autoscaler cannot scale: {_describe_condition(condition)}")
    return _ready()


def _ignore_status(_spec: dict[str, Any], _status: dict[str, Any]) -> Readiness:
    """Ignore the status, because it depends on features that many clusters lack, such as load balancers."""
    return _ready()


def _check_namespace(_spec: dict[str, Any], status: dict[str, Any]) -> Readiness:
    return _ready() if status.get("phase") == "Active" else _waiting("the namespace is not active")


def _check_conditions(status: dict[str, Any], generation: Any) -> Readiness:
    """Check the standard Stalled, Reconciling and Ready conditions. An object without any of these is ready."""
    conditions = _conditions(status)
    if _is_true(conditions, "Stalled"):
        return _failed(_describe_condition(conditions["Stalled"]) or "reconciliation is stalled")
    if _is_true(conditions, "Reconciling"):
        return _waiting(_describe_condition(conditions["Reconciling"]) or "reconciliation is in progress")
    ready = conditions.get("Ready")
    if ready is None:
        return _ready()
    if is_status_outdated(ready, generation):
        return _waiting(OUTDATED_STATUS_MESSAGE)
    if ready.get("status") == "True":
        return _ready()
    return _waiting(_describe_condition(ready) or "condition Ready is not True")


def _conditions(status: dict[str, Any]) -> dict[str, dict[str, Any]]:
    """Return the conditions by type. Custom resources can use any format, so ignore all but a list of maps."""
    return {_as_str(condition.get("type")): condition for condition in as_dict_list(status.get("conditions"))}


def _is_true(conditions: Mapping[str, dict[str, Any]], condition_type: str) -> bool:
    return conditions.get(condition_type, {}).get("status") == "True"


def _describe_condition(condition: dict[str, Any]) -> str:
    return _as_str(condition.get("message")) or _as_str(condition.get("reason"))


def _count(fields: dict[str, Any], name: str, default: int = 0) -> int:
    value = fields.get(name)
    return value if isinstance(value, int) else default


def _as_str(value: Any) -> str:
    return str(value) if value is not None else ""


ReadinessFunc = Callable[[dict[str, Any], dict[str, Any]], Readiness]

_CHECKS: dict[GroupKind, ReadinessFunc] = {
    ("apps", "Deployment"): _check_deployment,
    ("apps", "StatefulSet"): _check_stateful_set,
    ("apps", "DaemonSet"): _check_daemon_set,
    ("apps", "ReplicaSet"): _check_replica_set,
    ("", "ReplicationController"): _check_replica_set,
    ("batch", "Job"): _check_job,
    ("batch", "CronJob"): _check_cron_job,
    ("", "Pod"): _check_pod,
    ("", "PersistentVolumeClaim"): _check_pvc,
    ("", "PersistentVolume"): _check_persistent_volume,
    ("apiextensions.k8s.io", "CustomResourceDefinition"): _check_crd,
    API_SERVICE: _check_api_service,
    ("", "Namespace"): _check_namespace,
    ("autoscaling", "HorizontalPodAutoscaler"): _check_hpa,
    ("policy", "PodDisruptionBudget"): _ignore_status,
    ("", "Service"): _ignore_status,
    ("networking.k8s.io", "Ingress"): _ignore_status,
}
_WORKLOAD_CHECKS = (_check_deployment, _check_stateful_set, _check_daemon_set, _check_replica_set)
"""The checks for kinds whose controllers always set `observedGeneration`."""
