"""The storm shutdown: pause add-ons, save the state of their workloads, and stop the workloads."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from functools import partial

from ...addon.pause import Pause
from ...common.codec import now_timestamp
from ...common.errors import ClusterError
from ...common.reasons import Code, Reason
from ...common.text import format_count, format_list
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import get_current_user, is_builtin_group
from ...k8s.api.errors import ApiError
from ...k8s.manifest.fieldpath import MISSING, get_field
from ...k8s.manifest.objects import ObjectKey
from ..session import Session
from .nodes import list_ready_nodes
from .order import group_into_stages
from .pausing import annotate_addons, build_pause_patch, wait_for_syncs
from .plan import ShutdownPlan, plan_shutdown
from .pods import Pod, PodFinder, collect_claims, delete_stuck_pods, filter_by_owner, list_attached_claims
from .report import DONE, Change, Item, Outcome, State, StormReport
from .selection import Scope, Selection, format_reference, read_addon_workloads, read_listed_workloads, select_addons
from .stages import Deadline, Outcomes, run_stages
from .state import StormState, Workload, hold_storm_lock, load_state, save_state


@dataclass(frozen=True, slots=True)
class ShutdownRequest:
    """The inputs of a shutdown. `sync_timeout` limits the wait for running syncs, in seconds."""

    selection: Selection
    pause: Pause
    sync_timeout: float
    check_mode: bool


def shut_down(session: Session, request: ShutdownRequest, deadline: Deadline) -> StormReport:
    """Start a storm, or continue the storm in progress. It is safe to power off if the report has no failures.

    Raises:
        OptionError: The selection is invalid. Nothing was changed.
        LockError: Another shutdown or startup is running.
        ClusterError: A request failed that all workloads depend on. Running the shutdown again completes it.
    """
    selection, addons = request.selection, session.list_addons()
    names, items = select_addons(selection, addons)
    listed, unknown = read_listed_workloads(session.cluster, selection.workloads)
    report = StormReport(items=[*items, *unknown])
    # Add-ons that keep running are paused too, so that no upgrade is in progress when the power fails.
    paused = {*(addons if selection.select_all else names), *(candidate.addon for candidate in listed)} & addons.keys()
    if not (paused or listed):
        return report

    with nullcontext() if request.check_mode else hold_storm_lock(session, deadline.on_progress):
        if state := load_state(session):
            report.started = state.started
        elif not request.check_mode:
            save_state(session, StormState(now_timestamp(), list_ready_nodes(session.cluster)))
        pause = replace(request.pause, user=request.pause.user or get_current_user(session.caller))
        build_patch = partial(build_pause_patch, pause=pause)
        annotate_addons(session, [addons[name] for name in paused], build_patch, report, request.check_mode)

        wait = partial(wait_for_syncs, session, paused, on_progress=deadline.on_progress)
        syncing = [] if request.check_mode else wait(min(request.sync_timeout, deadline.remaining / 2))
        stop = partial(_stop_workloads, session, request, names, deadline, report.changes)
        items, warnings = stop()
        # A sync that outlasted the wait may have started workloads again.
        if syncing and not (syncing := wait(deadline.remaining / 2)):
            items, warnings = stop()
    report.items += [*syncing, *items]
    report.warnings += warnings
    return report


def _stop_workloads(
    session: Session, request: ShutdownRequest, names: Collection[str], deadline: Deadline, changes: list[Change]
) -> tuple[list[Item], list[str]]:
    """Plan, save and stop. Return the items and the warnings, and add every write to `changes`."""
    # A sync that ran until a moment ago may have changed the inventories, the workloads and the served kinds.
    cluster, addons, state = session.cluster, session.list_addons(), load_state(session) or StormState(now_timestamp())
    cluster.refresh_discovery()
    # The verdict covers the whole storm, so the selections of earlier shutdowns count too.
    keep = request.selection.keep
    scope = Scope(addons, sorted({*state.addons, *names}.intersection(addons).difference(keep)))
    saved = [format_reference(workload.key) for workload in state.workloads if workload.addon not in keep]
    owned, items = read_addon_workloads(cluster, scope.selected)
    listed, _unknown = read_listed_workloads(cluster, (*saved, *request.selection.workloads))
    finder = PodFinder(cluster)
    plan = plan_shutdown(cluster, finder, [*owned, *listed], scope, state.workloads)

    workloads = {workload.key: workload for workload in (*state.workloads, *plan.workloads)}
    updated = replace(state, addons=tuple(scope.stopped), workloads=tuple(workloads.values()))
    if updated != state and not request.check_mode:
        save_state(session, updated)
    stages, stopper = group_into_stages(plan.workloads)[::-1], _Stopper(cluster, finder, changes, request.check_mode)
    outcomes = run_stages(stages, stopper.advance, deadline, "would stop" if request.check_mode else "stopping")

    items += [Item(entry.addon, str(entry.key), outcomes[entry.key]) for stage in stages for entry in stage]
    failures, warnings = _check_remaining_pods(finder.list_pods(), scope, plan, outcomes, request.check_mode)
    return [*items, *plan.excluded.values(), *failures], warnings


@dataclass(frozen=True)
class _Stopper:
    """The steps that stop a workload. Check mode ends after a dry run of the write."""

    cluster: Cluster
    finder: PodFinder
    changes: list[Change]
    check_mode: bool

    def advance(self, workloads: Sequence[Workload], earlier: Mapping[ObjectKey, Outcome]) -> Outcomes:
        results = self.cluster.map_parallel(partial(self._switch_off, earlier=earlier), workloads)
        outcomes = {workload.key: outcome for workload, outcome in zip(workloads, results, strict=True)}
        if not self.check_mode and (stopping := [entry for entry in workloads if outcomes[entry.key] is DONE]):
            pods = self.finder.list_pods(workload.key.namespace for workload in stopping)
            # A shared volume stays attached for as long as any pod uses it.
            attached = list_attached_claims(self.cluster) if any(entry.claims for entry in stopping) else set()
            attached -= collect_claims(pods)
            outcomes |= {workload.key: self._check_stopped(workload, pods, attached) for workload in stopping}
        return outcomes

    def _switch_off(self, workload: Workload, earlier: Mapping[ObjectKey, Outcome]) -> Outcome:
        if users := [key for key in workload.stops_after if key not in earlier or earlier[key] is not DONE]:
            may_stop_later = any(key not in earlier or earlier[key].state is State.WAITING for key in users)
            reason = Reason(Code.STILL_NEEDED, workloads=format_list(list(map(str, users)), 3))
            return Outcome(State.WAITING if may_stop_later else State.SKIPPED, reason)
        client, switch = self.cluster.client, workload.switch
        try:
            if (live := client.get_or_none(workload.api_path)) is None:
                return DONE
            if (value := switch.read(live)) != switch.off:
                switch.write(client, workload.api_path, switch.off, dry_run=self.check_mode)
                self.changes.append(Change(str(workload.key), str(switch), value, switch.off))
        except ClusterError as error:
            return _convert_error(error)
        return DONE

    def _check_stopped(self, workload: Workload, all_pods: Sequence[Pod], attached: Collection[str]) -> Outcome:
        if pods := filter_by_owner(all_pods, workload.key):
            delete_stuck_pods(self.cluster, pods)
            names = format_list([pod.key.name for pod in pods], 3)
            return Outcome(State.WAITING, Reason(Code.PODS_RUNNING, pods=names))
        if claims := sorted(workload.claims.intersection(attached)):
            return Outcome(State.WAITING, Reason(Code.VOLUMES_ATTACHED, claims=format_list(claims, 3)))
        if workload.ready_pods or not workload.switch.scale or is_builtin_group(workload.key.group):
            return DONE
        # Some operators set no ownerReferences, so only the status shows their pods.
        try:
            count = get_field(self.cluster.client.get_or_none(f"{workload.api_path}/scale"), ("status", "replicas"))
        except ClusterError as error:
            return _convert_error(error)
        if count in (0, MISSING):
            return DONE
        return Outcome(State.WAITING, Reason(Code.PODS_RUNNING, pods=format_count(count, "replica")))


def _convert_error(error: ClusterError) -> Outcome:
    is_final = isinstance(error, ApiError) and error.is_permanent and not error.is_precondition_failed
    return Outcome.from_error(error, State.FAILED if is_final else State.WAITING)


def _check_remaining_pods(
    pods: Sequence[Pod], scope: Scope, plan: ShutdownPlan, outcomes: Outcomes, check_mode: bool
) -> tuple[list[Item], list[str]]:
    """Look at the whole cluster once more. Return the failures that the stages could not see, and the warnings."""
    failures = [
        Item(workload.addon, str(workload.key), Outcome(State.FAILED, Reason(Code.WORKLOAD_RESTARTED)))
        for workload in plan.workloads
        if outcomes[workload.key] is DONE and not check_mode and filter_by_owner(pods, workload.key)
    ]
    reported = outcomes.keys() | plan.excluded.keys() - plan.spared
    remaining = [pod for pod in pods if pod.claims and reported.isdisjoint(pod.lineage)]
    stranded = scope.find_pvc_users(pod for pod in remaining if plan.spared.isdisjoint(pod.lineage))
    for key, addon in stranded.items():
        code = Code.NOT_STOPPABLE if key in scope.addons[addon].inventory else Code.NOT_SELECTED
        claims = format_list(sorted(collect_claims(filter_by_owner(remaining, key))), 3)
        failures.append(Item(addon, str(key), Outcome(State.FAILED, Reason(code, claims=claims))))
    others = sorted({str(pod.lineage[-1]) for pod in remaining if stranded.keys().isdisjoint(pod.lineage)})
    return failures, [f"these workloads keep running and use PVCs: {format_list(others, 5)}"] if others else []
