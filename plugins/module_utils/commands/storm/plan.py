"""Decide which of the selected workloads a shutdown stops, and in which order."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import CRD_PATH, ApiResource, build_api_path, is_builtin_group
from ...k8s.health.kstatus import compute_readiness
from ...k8s.manifest.fieldpath import get_field
from ...k8s.manifest.objects import Manifest, ObjectKey
from ...k8s.manifest.owners import describe_controller
from .essential import find_api_backends, find_operators, find_playbook_hosts
from .order import rank_workloads
from .pods import Pod, PodFinder, collect_claims, filter_by_owner
from .report import Item, Outcome, State
from .selection import Candidate, Scope
from .state import Workload
from .switch import CRON_JOB, Switch, build_switch


@dataclass(frozen=True, slots=True)
class ShutdownPlan:
    """The decisions of a shutdown.

    Attributes:
        workloads: The workloads to stop.
        excluded: The selected workloads that keep running or cannot be stopped.
        spared: The objects whose pods keep running on purpose.
    """

    workloads: list[Workload]
    excluded: dict[ObjectKey, Item]
    spared: set[ObjectKey]


def plan_shutdown(
    cluster: Cluster, finder: PodFinder, selected: Sequence[Candidate], scope: Scope, saved: Sequence[Workload]
) -> ShutdownPlan:
    """Build the plan without writing anything. `saved` are the workloads that earlier shutdowns of this storm saved."""
    by_key = {candidate.key: candidate for candidate in selected}
    # A workload goes down with its owner.
    candidates = {
        key: candidate
        for key, candidate in by_key.items()
        if not (describe_controller(candidate.live) and by_key.keys() & finder.list_owners(candidate.live))
    }
    pods, resources = finder.list_pods(), {candidate.resource for candidate in candidates.values()}
    crds = {resource: _read_crd(cluster, resource) for resource in resources}
    backends, hosts = find_api_backends(cluster, pods, filter(None, crds.values())), find_playbook_hosts(pods)

    outcomes: dict[ObjectKey, Outcome] = {}
    for key, candidate in candidates.items():
        if key in hosts:
            outcomes[key] = Outcome(State.SKIPPED, Reason(Code.RUNS_PLAYBOOK))
        elif key in backends and not candidate.is_listed:
            outcomes[key] = Outcome(State.SKIPPED, Reason(Code.NEEDED_FOR_STARTUP, api=backends[key]))
        elif reason := _find_obstacle(candidate, pods, finder.get_owner):
            outcomes[key] = Outcome(State.FAILED, reason)
    spared = hosts | {key for key, outcome in outcomes.items() if not outcome.is_failure}

    stoppable = {key: candidate for key, candidate in candidates.items() if key not in outcomes}
    remaining = [pod for pod in pods if stoppable.keys().isdisjoint(pod.lineage)]
    running = {key for pod in remaining for key in pod.lineage} | outcomes.keys()
    running |= scope.list_other_workloads(cluster.discovery) - stoppable.keys()
    custom_resources = [key for key in stoppable.keys() | running if not is_builtin_group(key.group)]
    managed = find_operators(cluster, list(stoppable.values()), custom_resources, scope.addons, pods)
    stranded = scope.find_pvc_users([pod for pod in remaining if spared.isdisjoint(pod.lineage)], outcomes)
    for key, candidate in stoppable.items():
        if reason := _find_need(candidate, running.intersection(managed.get(key, ())), stranded, scope):
            outcomes[key] = Outcome(State.SKIPPED, reason)
            spared.add(key)
            managed.pop(key, None)

    previous, workloads = {workload.key: workload for workload in saved}, []
    for key in sorted(candidates.keys() - outcomes.keys()):
        candidate = candidates[key]
        switch = build_switch(candidate.resource, crds[candidate.resource])
        current = _capture(candidate, switch, pods, key in backends or scope.is_infrastructure(candidate.addon))
        workloads.append(_merge(previous.get(key), current))
    depends_on = {name: addon.spec.get("dependsOn") or [] for name, addon in scope.addons.items()}
    excluded = {key: Item(candidates[key].addon, str(key), outcome) for key, outcome in sorted(outcomes.items())}
    return ShutdownPlan(rank_workloads(workloads, depends_on, managed), excluded, spared)


def _read_crd(cluster: Cluster, resource: ApiResource) -> Manifest | None:
    if is_builtin_group(resource.group):
        return None
    return cluster.client.get_or_none(f"{CRD_PATH}/{resource.plural}.{resource.group}")


def _find_obstacle(
    candidate: Candidate, pods: Sequence[Pod], get_owner: Callable[[ObjectKey], Manifest | None]
) -> Reason | None:
    """Return the reason why scaling the workload would be undone or would lose data."""
    if controller := describe_controller(candidate.live):
        return Reason(Code.CONTROLLED_WORKLOAD, controller=controller)
    lineage = {key for pod in filter_by_owner(pods, candidate.key) for key in pod.lineage[1:]}
    for key, manifest in ({key: get_owner(key) for key in lineage} | {candidate.key: candidate.live}).items():
        spec = get_field(manifest, ("spec",))
        policy = get_field(spec, ("persistentVolumeClaimRetentionPolicy", "whenScaled"))
        if policy == "Delete" and spec.get("replicas") != 0:
            return Reason(Code.SCALING_DELETES_PVCS, object=key)
    return None


def _find_need(
    candidate: Candidate, resources: set[ObjectKey], stranded: Mapping[ObjectKey, str], scope: Scope
) -> Reason | None:
    """Return the reason why an operator or an infrastructure workload must keep running.

    Args:
        candidate: A workload that could be stopped.
        resources: The custom resources that the workload manages and that keep running.
        stranded: The add-on of each selected workload that uses a PVC and cannot be stopped.
        scope: The add-ons.
    """
    if scope.is_infrastructure(candidate.addon):
        resources = resources | {key for key, addon in stranded.items() if not scope.is_infrastructure(addon)}
    return Reason(Code.STILL_NEEDED, workloads=format_list(sorted(map(str, resources)), 3)) if resources else None


def _capture(candidate: Candidate, switch: Switch, all_pods: Sequence[Pod], is_infrastructure: bool) -> Workload:
    key, live = candidate.key, candidate.live
    pods = filter_by_owner(all_pods, key)
    return Workload(
        key=key,
        version=candidate.resource.version,
        api_path=build_api_path(candidate.resource, key.namespace, key.name),
        uid=live["metadata"]["uid"],
        addon=candidate.addon,
        switch=switch,
        previous=switch.read(live),
        managers=switch.list_managers(live),
        claims=collect_claims(pods),
        was_ready=compute_readiness(live).state == "ready",
        ready_pods=0 if key.group_kind == CRON_JOB else sum(pod.is_ready for pod in pods),
        is_infrastructure=is_infrastructure,
    )


def _merge(saved: Workload | None, current: Workload) -> Workload:
    """Prefer the state from before the storm, so that a second shutdown never saves zero as the value to restore."""
    if saved is None or (not current.was_off and (saved.was_off or saved.uid != current.uid)):
        return current
    return replace(saved, uid=current.uid, api_path=current.api_path, claims=saved.claims | current.claims)
