"""Apply a plan: namespaces and CRDs first, then the other objects in dependency order. Then wait for readiness."""

from __future__ import annotations

import time
from collections.abc import Collection
from functools import cached_property
from typing import Literal

from ...addon.bundle import Bundle
from ...addon.plan import APPLY_ACTIONS, Plan, PlanItem, format_layers
from ...addon.result import AddonResult, AppliedObject
from ...common.dag import WorkerSlots
from ...common.errors import AddonError, PlanError, ReadinessError
from ...common.reasons import Code
from ...common.text import format_list
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import LeaseRenewer
from ...k8s.health.kstatus import Readiness
from ...k8s.manifest.crds import is_crd, list_provided_kinds
from ...k8s.manifest.graph import ObjectGraph
from ...k8s.manifest.kinds import API_SERVICE, WEBHOOK_CONFIGURATION_KINDS
from ...k8s.manifest.objects import ObjectKey, as_dict, join_api_version
from ..plan.prerequisites import find_missing_prerequisite, get_dependency_edges, is_prerequisite
from ..prune.pruner import delete_objects, list_prune_candidates
from ..run.applied_revision import save_applied_revision
from ..run.context import AddonContext
from ..run.lock import hold_lock
from ..run.write_ahead import write_status_ahead
from .scheduler import ApplyProblems, ApplyScheduler
from .wait import create_readiness_watcher, diagnose_unready
from .writer import ObjectWriter

ApplyStage = Literal["prerequisites", "all"]

_MAX_LISTED = 3
_MAX_BLOCKED_LISTED = 10


def apply(addon: AddonContext, stage: ApplyStage) -> list[PlanItem]:
    """Apply one stage of the plan and return its items. Applied objects are recorded even if the stage fails.

    Raises:
        PlanError: A gate stops the plan, an object cannot be applied, or the plan skips an object.
        ReadinessError: Objects failed or did not become ready in time. Objects that depend on them are not applied.
    """
    plan, bundle = addon.require_unblocked_plan()
    result = addon.load_result()
    pending = list_pending_items(plan, result, stage)
    with addon.capture_failure(), hold_lock(addon) as renewer:
        applier = _Applier(addon, plan, bundle, renewer)
        # If the pre-upgrade hooks fail, the previous revision is still the one that is installed.
        if not plan.uninstall and (stage == "all" or not addon.resource.was_applied):
            save_applied_revision(addon, plan, bundle)
        if pending:
            if not result.applied and len(layers := format_layers(list_pending_items(plan, result, "all"))) > 1:
                for line in layers:
                    addon.report_progress(line)
            write_status_ahead(addon, plan, bundle)
            applier.apply(pending)
        if stage == "all":
            applier.wait()
    return pending


def list_pending_items(plan: Plan, result: AddonResult, stage: ApplyStage) -> list[PlanItem]:
    """List the items of a stage that this run has not applied yet."""
    applied = {item.key for item in result.applied}
    return [
        item
        for item in plan.items
        if item.action in APPLY_ACTIONS and item.key not in applied and (stage == "all" or is_prerequisite(item))
    ]


class _Applier:
    """The state of one apply step."""

    def __init__(self, addon: AddonContext, plan: Plan, bundle: Bundle, renewer: LeaseRenewer) -> None:
        self._addon = addon
        self._cluster = addon.cluster
        self._plan = plan
        self._bundle = bundle
        self._renewer = renewer
        self._timeout = float(addon.definition.wait)
        self._desired = {item.key: item.manifest for item in bundle.objects}
        self._desired |= {item.key: item.request.desired for item in plan.items if item.request.desired is not None}
        self._slots = WorkerSlots(addon.info.options.workers)
        self._writer = ObjectWriter(
            cluster=addon.cluster,
            addon=addon.name,
            hash_key=addon.connection.hash_key,
            deletion_timeout=max(self._timeout, addon.cluster.timeouts.recreate_deletion),
            on_progress=addon.report_progress,
            stop=renewer.lost,
            release_slot=self._slots.release_temporarily,
        )
        self._unsaved: dict[ObjectKey, AppliedObject] = {}
        self._completed_jobs: set[ObjectKey] = set()
        self._problems = ApplyProblems()
        self._last_write = time.monotonic()

    def apply(self, items: list[PlanItem]) -> None:
        """Apply the items. Raise immediately if a prerequisite fails. The `wait` method raises other failures."""
        try:
            if prerequisites := [item for item in items if is_prerequisite(item)]:
                self._apply_or_raise(prerequisites)
                self._wait_for_crds([item for item in prerequisites if is_crd(self._desired[item.key])])
            if remaining := self._fix_blocking_webhooks([item for item in items if not is_prerequisite(item)]):
                self._verify_simulated(remaining)
                self._problems = self._schedule(remaining)
        finally:
            self._save_progress()

    def wait(self) -> None:
        """Wait for the applied objects, or for all objects if the add-on was not healthy. Then raise any problems."""
        result, problems, skipped = self._addon.load_result(), self._problems, self._plan.skipped_reason
        was_healthy = self._addon.resource.status.get_condition_status("Healthy")
        applied = {item.key for item in result.applied}
        if was_healthy == "True" and not (applied or problems.has_problems or skipped):
            return
        settled = {
            *problems.failed,
            *problems.unready,
            *(item.key for item in problems.blocked),
            *result.completed_jobs,
        }
        items = [
            item
            for item in self._plan.items
            if item.is_managed
            and not item.completed
            and item.key not in settled
            and (item.key in applied or was_healthy != "True")
        ]
        with self._addon.edit_result() as result:
            result.healthy, result.blocked = False, problems.blocked
        # After a problem, the time that the scheduler has already waited counts toward the timeout.
        elapsed = time.monotonic() - self._last_write if problems.has_problems else 0.0
        problems.unready.update(self._wait_for_readiness(items, max(self._timeout - elapsed, 0.0)))
        self._wait_for_api_services(applied - problems.unready.keys())
        self._save_progress()
        if problems.has_only_unready and not skipped and (was_healthy == "False" or not self._timeout):
            # `wait: 0` only records the health. If the add-on was already unhealthy, this run still prunes, because a
            # stale object may be the cause.
            message = str(self._build_error(problems)) if self._timeout else ""
            with self._addon.edit_result() as result:
                result.not_ready_message = message
        elif problems.has_problems or skipped:
            with self._addon.edit_result() as result:
                # An object that was not applied does not show whether the add-on is healthy.
                result.healthy = False if problems.unready else None
            raise self._build_error(problems)
        else:
            with self._addon.edit_result() as result:
                result.healthy = True

    @cached_property
    def _graph(self) -> ObjectGraph:
        return ObjectGraph.from_manifests(item.manifest for item in self._bundle.objects)

    def _fix_blocking_webhooks(self, items: list[PlanItem]) -> list[PlanItem]:
        """Update or delete the webhook configurations that reject some of the items, and return the other items."""
        webhooks = filter(None, (item.blockers.webhook for item in items))
        keys = {key for key in webhooks if key.group_kind in WEBHOOK_CONFIGURATION_KINDS}
        if keys:
            names = format_list([str(key) for key in sorted(keys)], _MAX_LISTED)
            self._addon.report_progress(f"fixing unavailable webhooks first: {names}")
        if updated := [item for item in items if item.key in keys]:
            self._apply_or_raise(updated)
        self._save_progress()
        if stale := [item for item in list_prune_candidates(self._plan, self._addon.load_result()) if item.key in keys]:
            delete_objects(self._addon, stale, self._renewer)
        return [item for item in items if item.key not in keys]

    def _verify_simulated(self, items: list[PlanItem]) -> None:
        """Dry-run the items that were only simulated, so that a rejection stops the step before it writes any item."""
        graph, pending = self._graph, {item.key for item in items}

        def find_rejection(item: PlanItem) -> str:
            try:
                self._writer.dry_run(item, self._desired[item.key])
            except ApiError as error:
                if not find_missing_prerequisite(error, get_dependency_edges(graph, item, pending)):
                    return f"{item.key}: {error.message}"
            return ""

        def report(done: int, total: int) -> None:
            self._addon.report_progress(f"verified {done} of {total} simulated objects")

        simulated = [item for item in items if item.verdict == "simulated"]
        if rejections := list(filter(None, self._cluster.map_parallel(find_rejection, simulated, report))):
            more = f" (and {len(rejections) - 1} more)" if len(rejections) > 1 else ""
            hint = "fix the error and sync again. Only namespaces and CRDs were applied"
            raise PlanError(f"{rejections[0]}{more}", hint=hint, code=Code.APPLY_FAILED)

    def _apply_or_raise(self, items: list[PlanItem]) -> None:
        if (problems := self._schedule(items)).has_problems:
            raise self._build_error(problems)

    def _schedule(self, items: list[PlanItem]) -> ApplyProblems:
        with create_readiness_watcher(self._cluster, self._addon.definition, self._renewer.lost) as watcher:
            problems = ApplyScheduler(
                order=self._graph,
                managed_items={item.key: item for item in self._plan.items if item.is_managed and not item.completed},
                write=self._write,
                watcher=watcher,
                ready_timeout=self._timeout,
                on_progress=self._addon.report_progress,
                timeouts=self._cluster.timeouts,
            ).run(items, self._slots, self._renewer.lost)
            self._completed_jobs |= watcher.get_completed_jobs()
        self._renewer.raise_if_lost()
        return problems

    def _write(self, item: PlanItem) -> str:
        applied = self._writer.write(item, self._desired[item.key])
        self._last_write = time.monotonic()
        if applied is None:
            return ""
        self._unsaved[item.key] = applied
        return applied.applied_state.resource_version

    def _save_progress(self) -> None:
        with self._addon.edit_result() as result:
            result.completed_jobs = sorted({*result.completed_jobs, *self._completed_jobs})
            result.applied += [self._unsaved.pop(item.key) for item in self._plan.items if item.key in self._unsaved]

    def _wait_for_readiness(self, items: list[PlanItem], timeout: float) -> dict[ObjectKey, Readiness]:
        """Return the objects that failed or, if none did, those that are not ready after the timeout."""
        written = {item.key: item.applied_state.resource_version for item in self._addon.load_result().applied}
        with create_readiness_watcher(self._cluster, self._addon.definition, self._renewer.lost) as watcher:
            for item in items:
                watcher.track(item.key, item.version, written.get(item.key, item.live.resource_version))
            states = watcher.wait([item.key for item in items], timeout, self._addon.report_progress)
            self._completed_jobs |= watcher.get_completed_jobs()
        self._renewer.raise_if_lost()
        notes = [f"{key}: {state.message}" for key, state in states.items() if state.state == "ready" and state.message]
        if notes:
            self._addon.report_progress(f"ready, but {format_list(notes, _MAX_LISTED)}")
        unready = {key: state for key, state in states.items() if state.state != "ready"}
        # A failure ends the wait early, so objects that are still waiting are not reported as timed out.
        return {key: state for key, state in unready.items() if state.state == "failed"} or unready

    def _wait_for_crds(self, crds: list[PlanItem]) -> None:
        """Wait until the CRDs are established and their kinds appear in discovery."""
        if not crds:
            return
        timeout = self._cluster.timeouts.crd_served
        if errors := self._diagnose(self._wait_for_readiness(crds, timeout), timeout):
            raise errors[0]
        kinds = list_provided_kinds(self._desired[item.key] for item in crds)
        if missing := self._wait_until_served({f"{group}/{version}/{kind}" for group, version, kind, _ in kinds}):
            raise ReadinessError(f"the API server does not serve {missing[0]} after {timeout:.0f}s")

    def _wait_for_api_services(self, keys: Collection[ObjectKey]) -> None:
        """Wait until later add-ons can discover the aggregated APIs. Discovery can lag by 25 seconds."""
        specs = [as_dict(self._desired.get(key, {}).get("spec")) for key in keys if key.group_kind == API_SERVICE]
        if specs:
            self._wait_until_served({join_api_version(str(api.get("group")), str(api.get("version"))) for api in specs})

    def _wait_until_served(self, apis: Collection[str]) -> list[str]:
        timeout = self._cluster.timeouts.crd_served
        return self._cluster.wait_until_served(apis, timeout, self._addon.report_progress, self._renewer.lost)

    def _diagnose(self, unready: dict[ObjectKey, Readiness], timeout: float) -> list[ReadinessError]:
        """Return the errors for objects that are not ready, and save the logs of their pods in the result."""
        errors, pod_logs = diagnose_unready(self._cluster, self._addon.redactor, unready, timeout)
        if pod_logs:
            with self._addon.edit_result() as result:
                result.pod_logs += pod_logs
        return errors

    def _build_error(self, problems: ApplyProblems) -> AddonError:
        """Combine all problems into one error. Only the first failed write is described in full."""
        failed, skipped = sorted(problems.failed), self._plan.skipped_reason
        errors = [problems.failed[key] for key in failed[:1]]
        if failed[1:]:
            errors.append(AddonError(f"also failed: {format_list([str(key) for key in failed[1:]], _MAX_LISTED)}"))
        if skipped:
            errors.append(AddonError(skipped))
        errors += self._diagnose(problems.unready, self._timeout)
        if blocked := [f"{item.key} ({item.reason})" for item in problems.blocked]:
            errors.append(AddonError(f"not applied: {format_list(blocked, _MAX_BLOCKED_LISTED)}"))
        # Redact now, because `wait` converts the error to a string, which truncates it.
        first, *others = (self._addon.redactor.redact_text(error.message) for error in errors)
        return (PlanError if failed or skipped else ReadinessError)(
            ". ".join([first, *(f"{text[0].upper()}{text[1:]}" for text in others)]),
            addon=self._addon.name,
            subject=str(failed[0]) if failed else "",
            hint=next((error.hint for error in errors if error.hint), ""),
            code=Code.APPLY_FAILED if failed else skipped.code if skipped else None,
        )
