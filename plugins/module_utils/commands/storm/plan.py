"""Decide which of the selected workloads a shutdown stops, and in which order."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from ...addon.resource import AddonResource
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
from .selection import Candidate, is_infrastructure
from .state import Workload
from .switch import CRON_JOB, Switch, build_switch


@dataclass(frozen=True, slots=True)
class ShutdownPlan:
    """The workloads to stop, and the selected workloads that keep running or cannot be stopped."""

    workloads: list[Workload]
    excluded: dict[ObjectKey, Item]


def plan_shutdown(
    cluster: Cluster,
    finder: PodFinder,
    selected: Sequence[Candidate],
    addons: Mapping[str, AddonResource],
    saved: Sequence[Workload],
) -> ShutdownPlan:
    """Build the plan without writing anything. `saved` are the workloads that earlier shutdowns of this storm saved."""
    by_key = {candidate.key: candidate for candidate in selected}
    # A workload goes down with its owner.
    candidates = [
        candidate
        for candidate in by_key.values()
        if not (describe_controller(candidate.live) and by_key.keys() & finder.list_owners(candidate.live))
    ]
    pods = finder.list_pods()
    crds = {resource: _read_crd(cluster, resource) for resource in {candidate.resource for candidate in candidates}}
    backends, hosts = find_api_backends(cluster, pods, filter(None, crds.values())), find_playbook_hosts(pods)

    def find_exclusion(candidate: Candidate) -> Outcome | None:
        if candidate.key in hosts:
            return Outcome(State.SKIPPED, Reason(Code.RUNS_PLAYBOOK))
        if candidate.key in backends and not candidate.is_listed:
            return Outcome(State.SKIPPED, Reason(Code.NEEDED_FOR_STARTUP, api=backends[candidate.key]))
        reason = _find_obstacle(candidate, pods, finder.get_owner)
        return Outcome(State.FAILED, reason) if reason else None

    outcomes = {candidate.key: outcome for candidate in candidates if (outcome := find_exclusion(candidate))}
    stoppable = {candidate.key: candidate for candidate in candidates if candidate.key not in outcomes}
    running = {key for pod in pods if stoppable.keys().isdisjoint(pod.lineage) for key in pod.lineage} | outcomes.keys()
    custom_resources = [key for key in (*stoppable, *running) if not is_builtin_group(key.group)]
    managed = find_operators(cluster, list(stoppable.values()), custom_resources, addons, pods)
    for operator, keys in list(managed.items()):
        if users := [str(key) for key in keys if key in running]:
            outcomes[operator] = Outcome(State.SKIPPED, Reason(Code.STILL_NEEDED, workloads=format_list(users, 3)))
            del stoppable[operator], managed[operator]

    previous = {workload.key: workload for workload in saved}
    workloads = [
        _merge(previous.get(key), _capture(candidate, build_switch(candidate.resource, crds[candidate.resource]), pods))
        for key, candidate in sorted(stoppable.items())
    ]
    infrastructure = {
        key
        for key, candidate in stoppable.items()
        if key in backends or (candidate.addon in addons and is_infrastructure(addons[candidate.addon]))
    }
    depends_on = {name: addon.spec.get("dependsOn") or [] for name, addon in addons.items()}
    return ShutdownPlan(
        rank_workloads(workloads, depends_on, managed, infrastructure),
        {key: Item(by_key[key].addon, str(key), outcome) for key, outcome in sorted(outcomes.items())},
    )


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


def _capture(candidate: Candidate, switch: Switch, all_pods: Sequence[Pod]) -> Workload:
    key, live = candidate.key, candidate.live
    pods = filter_by_owner(all_pods, key)
    return Workload(
        key=key,
        api_path=build_api_path(candidate.resource, key.namespace, key.name),
        uid=live["metadata"]["uid"],
        addon=candidate.addon,
        switch=switch,
        previous=switch.read(live),
        managers=switch.list_managers(live),
        claims=collect_claims(pods),
        was_ready=compute_readiness(live).state == "ready",
        ready_pods=0 if key.group_kind == CRON_JOB else sum(pod.is_ready for pod in pods),
    )


def _merge(saved: Workload | None, current: Workload) -> Workload:
    """Prefer the state from before the storm, so that a second shutdown never saves zero as the value to restore."""
    if saved is None or (not current.was_off and (saved.was_off or saved.uid != current.uid)):
        return current
    return replace(saved, uid=current.uid, claims=saved.claims | current.claims)
