"""The storm startup: wait for the cluster, restore the saved workloads, and resume the add-ons."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace

from ...common.errors import ClusterError, UnreachableError
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...k8s.api.client import retry_on_conflict
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import CRD_PATH
from ...k8s.api.errors import ApiError
from ...k8s.health.kstatus import compute_readiness
from ...k8s.manifest.objects import Manifest, ObjectKey
from ..session import Session
from .nodes import NodeCheck, check_api_server
from .order import group_into_stages
from .pausing import annotate_addons, build_resume_patch
from .pods import Pod, PodFinder, filter_by_owner
from .report import DONE, Change, Item, Outcome, State, StormReport
from .stages import Deadline, Outcomes, run_stages
from .state import StormState, Workload, get_state_secret, hold_storm_lock, load_state, save_state


def start_up(session: Session, deadline: Deadline, check_mode: bool) -> StormReport:
    """End the storm in progress, if there is one.

    A workload that cannot be restored stays in the saved state and keeps its add-on paused, so that the next startup
    tries again. A workload that is restored but not ready does not, because a sync may be the fix.

    Raises:
        UnreachableError: The API server is not ready before the deadline.
        LockError: Another shutdown or startup is running.
    """
    if pending := deadline.wait(lambda: check_api_server(session.caller)):
        hint = "check the control plane and addon_kubeconfig, or increase addon_storm_timeout"
        raise UnreachableError(f"gave up waiting for {pending[0]}", hint=hint)
    report = StormReport()
    if not any(addon.storm_role for addon in session.list_addons().values()) and load_state(session) is None:
        return report

    with nullcontext() if check_mode else hold_storm_lock(session, deadline.on_progress):
        state = load_state(session)
        unrestored = _restore_workloads(session, state, deadline, report, check_mode) if state else []
        blocked = {workload.addon for workload in unrestored}
        addons = [addon for addon in session.list_addons().values() if addon.name not in blocked]
        annotate_addons(session, addons, build_resume_patch, report, check_mode)
    return report


def _restore_workloads(
    session: Session, state: StormState, deadline: Deadline, report: StormReport, check_mode: bool
) -> list[Workload]:
    """Restore the workloads and remove them from the saved state. Return those that could not be restored."""
    cluster, report.started = session.cluster, state.started
    # A node that stays down must leave time for the workloads, which can run on the other nodes.
    if nodes := deadline.wait(NodeCheck(cluster, state.nodes).list_pending, share=1 / 2):
        report.warnings.append(f"continuing without {format_list(nodes, 5)}: not ready")

    # An upgrade during the storm may have removed the saved API version.
    pending = [
        replace(workload, api_path=cluster.find_path(workload.key, workload.version) or workload.api_path)
        for workload in state.workloads
        if not workload.was_off
    ]
    stages = group_into_stages(pending)
    workloads = [workload for stage in stages for workload in stage]
    starter = _Starter(cluster, PodFinder(cluster), report, check_mode)
    outcomes = run_stages(stages, starter.advance, deadline, "would start" if check_mode else "starting")
    report.items += [Item(workload.addon, str(workload.key), outcomes[workload.key]) for workload in workloads]

    unrestored = [entry for entry in workloads if outcomes[entry.key].is_failure and entry.key not in starter.restored]
    if check_mode:
        return unrestored
    if unrestored:
        save_state(session, replace(state, addons=(), workloads=tuple(unrestored)))
    else:
        get_state_secret(session).delete()
    return unrestored


@dataclass(frozen=True)
class _Starter:
    """The steps that restore a workload. Check mode ends after a dry run of the write."""

    cluster: Cluster
    finder: PodFinder
    report: StormReport
    check_mode: bool
    restored: set[ObjectKey] = field(default_factory=set)

    def advance(self, workloads: Sequence[Workload], _earlier: Mapping[ObjectKey, Outcome]) -> Outcomes:
        pods = self.finder.list_pods(entry.key.namespace for entry in workloads if not self.check_mode)
        outcomes = self.cluster.map_parallel(lambda workload: self._advance(workload, pods), workloads)
        return {workload.key: outcome for workload, outcome in zip(workloads, outcomes, strict=True)}

    def _advance(self, workload: Workload, pods: Sequence[Pod]) -> Outcome:
        try:
            if (live := self._read(workload)) is None:
                return Outcome(State.SKIPPED, Reason(Code.WORKLOAD_DELETED))
            if workload.key in self.restored:
                return _check_ready(workload, live, pods)
            if live["metadata"]["uid"] != workload.uid and workload.switch.read(live) != workload.switch.off:
                return Outcome(State.SKIPPED, Reason(Code.WORKLOAD_RECREATED))
            self._restore(workload, live)
        except ClusterError as error:
            return Outcome.from_error(error, State.FAILED if _is_final(error) else State.WAITING)
        self.restored.add(workload.key)
        return DONE if self.check_mode else Outcome(State.WAITING, Reason(Code.NOT_READY, error="restored, not ready"))

    def _read(self, workload: Workload) -> Manifest | None:
        """Return the live object, or None if the object or its CRD was deleted."""
        try:
            return self.cluster.client.get_or_none(workload.api_path)
        except ApiError as error:
            if error.missing_namespace or (error.is_kind_not_served and self._is_crd_deleted(workload)):
                return None
            raise

    def _is_crd_deleted(self, workload: Workload) -> bool:
        plural = workload.api_path.split("/")[-2]
        return self.cluster.client.get_or_none(f"{CRD_PATH}/{plural}.{workload.key.group}") is None

    def _restore(self, workload: Workload, live: Manifest) -> None:
        client, switch, path = self.cluster.client, workload.switch, workload.api_path
        if (value := switch.read(live)) != workload.previous:
            switch.write(client, path, workload.previous, dry_run=self.check_mode)
            self.report.changes.append(Change(str(workload.key), str(switch), value, workload.previous))
        if self.check_mode:
            return
        try:
            retry_on_conflict(lambda: switch.restore_managers(client, path, client.get(path).body, workload.managers))
        except ApiError as error:
            if not _is_final(error):
                raise
            # An admission policy can deny every update of the main resource. That must not keep the add-on paused.
            self.report.warnings.append(f"{workload.key}: cannot restore the field managers of {switch}: {error}")


def _is_final(error: ClusterError) -> bool:
    """Return False if a retry may succeed. Webhooks and aggregated APIs may still be starting."""
    if not isinstance(error, ApiError):
        return False
    return error.is_permanent and not (error.is_kind_not_served or error.is_precondition_failed)


def _check_ready(workload: Workload, live: Manifest, pods: Sequence[Pod]) -> Outcome:
    """Wait only for the readiness that the workload had before the storm."""
    readiness = compute_readiness(live)
    if workload.was_ready and readiness.state != "ready":
        return Outcome(State.WAITING, Reason(Code.NOT_READY, error=f"restored, but not ready: {readiness.message}"))
    # The status of a custom resource can still say Ready from before the storm, so count its pods too.
    replicas = workload.switch.read(live) if workload.switch.scale else None
    expected = workload.ready_pods if replicas is None else min(workload.ready_pods, replicas)
    if (ready := sum(pod.is_ready for pod in filter_by_owner(pods, workload.key))) < expected:
        return Outcome(State.WAITING, Reason(Code.NOT_READY, error=f"restored, but {ready} of {expected} pods ready"))
    return DONE
