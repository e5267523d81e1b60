"""Run the hooks of one event as Helm does: one at a time, each to completion, and then apply the delete policies.

The status is written before each hook starts and as soon as it finishes. The next run can therefore resume a killed
run without repeating a hook that succeeded.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime

from ...addon.bundle import Bundle, BundleObject
from ...addon.helm_hooks import (
    HookEvent,
    get_hook_identity,
    has_delete_policy,
    is_job_or_pod,
    list_hooks_for_event,
    should_log_on_success,
)
from ...addon.operation import HOOK_EVENTS_BY_OPERATION, HookAttempt, HookRun, Operation, OperationKind
from ...addon.resource import AddonResource
from ...common.codec import encode, now_timestamp
from ...common.errors import AddonError, ClusterError, HookError
from ...common.text import sanitize_line, truncate
from ...k8s.api.cluster import Cluster
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import LeaseRenewer
from ...k8s.health.jobs import JobResult, JobWatcher
from ...k8s.health.logs import PodLogReader
from ...k8s.manifest.objects import Manifest, get_resource_version
from ...k8s.manifest.status import get_job_ttl, get_terminal_phase
from ..run.context import AddonContext
from ..run.lock import hold_lock
from ..run.write_ahead import write_status_ahead
from .objects import HookClient

_MAX_HOOK_RUNS = 20
_MAX_MESSAGE_LENGTH = 800
_MAX_LOG_LINES = 20


def run_hooks(addon: AddonContext, event: HookEvent) -> None:
    """Run the pending hooks of an event, and add each run to the result.

    Raises:
        PlanError: A gate stops the plan.
        HookError: A hook failed. Later hooks are not started.
    """
    plan, bundle = addon.require_unblocked_plan()
    if event not in plan.hooks.events:
        return
    with addon.capture_failure(), hold_lock(addon) as renewer:
        if plan.hooks.operation in ("install", "upgrade", "delete"):
            write_status_ahead(addon, plan, bundle)
        operation = resume_operation(addon.cluster, addon.resource, bundle, plan.hooks.operation)
        if event not in operation.done:
            _EventRunner(addon, bundle, operation, event, renewer).run()


def resume_operation(cluster: Cluster, resource: AddonResource, bundle: Bundle, kind: OperationKind) -> Operation:
    """Return the operation in progress, or a new one.

    If an event has pending hooks, its deleted hook objects are created again, because a pending Job may need one of
    them, such as a ServiceAccount. Jobs and Pods that succeeded never run again.
    """
    operation = resource.resume_or_start_operation(kind, bundle)
    for event in HOOK_EVENTS_BY_OPERATION[kind]:
        hooks = list_hooks_for_event(bundle.hooks, event)
        succeeded = [hook for hook in hooks if operation.has_succeeded(event, get_hook_identity(hook))]
        if len(succeeded) == len(hooks):
            continue
        for hook in succeeded:
            if not is_job_or_pod(hook.key) and _is_deleted(cluster, hook):
                operation.remove_attempt(event, get_hook_identity(hook))
    return operation


class _EventRunner:
    """The state of one event while its hooks run."""

    def __init__(
        self, addon: AddonContext, bundle: Bundle, operation: Operation, event: HookEvent, renewer: LeaseRenewer
    ) -> None:
        self._addon = addon
        self._bundle = bundle
        self._operation = operation
        self._event = event
        self._renewer = renewer
        self._client = HookClient(addon.cluster, addon.definition, addon.store.resources, renewer, self._report)
        self._succeeded: list[BundleObject] = []

    def run(self) -> None:
        for hook in list_hooks_for_event([*self._bundle.hooks, *self._bundle.test_hooks], self._event):
            if not self._operation.has_succeeded(self._event, get_hook_identity(hook)):
                with self._error_context(hook):
                    self._run_hook(hook)
            self._succeeded.append(hook)
        for hook in reversed(self._succeeded):
            with self._error_context(hook):
                self._clean_up(hook, self._get_attempt(hook))
        self._operation.done.append(self._event)
        self._operation.attempts = []
        self._save_status()
        if any(is_job_or_pod(hook.key) for hook in self._succeeded):
            # Some charts install CRDs with a Job.
            self._addon.cluster.refresh_discovery()

    def _run_hook(self, hook: BundleObject) -> None:
        addon, attempt = self._addon, self._resume(hook) or self._start(hook)
        withheld_reason = self._bundle.footprint.unredactable_reason
        logs = PodLogReader(addon.cluster.client, addon.redactor, _MAX_LOG_LINES, withheld_reason)
        job = self._wait(hook, attempt, logs) if is_job_or_pod(hook.key) else JobResult("Succeeded")
        failed = job.outcome != "Succeeded"
        attempt.outcome = "Failed" if failed else "Succeeded"
        message = truncate(sanitize_line(addon.redactor.redact_text(job.message)), _MAX_MESSAGE_LENGTH)
        log = logs.read_observed() if failed or should_log_on_success(hook.manifest) else []
        run = HookRun(self._event, attempt.key, attempt.outcome, attempt.started, _get_age(attempt), message, log)
        with addon.edit_result() as result:
            result.hooks.append(run)
        if failed:
            self._handle_failure(hook, run, still_running=job.still_running)
            hint = (
                "" if self._event == "test" else "sync again to retry the hook. Hooks that succeeded do not run again"
            )
            raise HookError(f"failed: {message.rstrip('.')}", hint=hint)
        self._save_status(run)

    def _resume(self, hook: BundleObject) -> HookAttempt | None:
        """Return the attempt to wait for, if an earlier run started the hook and was killed or timed out."""
        attempt = self._operation.find_attempt(self._event, get_hook_identity(hook))
        if attempt is None:
            return None
        live = self._client.find(hook, attempt)
        if live is None:
            return attempt if attempt.outcome == "Running" and attempt.uid else None
        phase = get_terminal_phase(live)
        cannot_succeed = phase == "Failed" or (not phase and live["metadata"].get("deletionTimestamp"))
        if attempt.outcome == "Failed" and cannot_succeed:
            return None
        self._report(f"resuming {attempt.key}, which an earlier run started at {attempt.started}")
        self._mark_running(attempt, live)
        return attempt

    def _start(self, hook: BundleObject) -> HookAttempt:
        action = self._client.resolve_existing(hook, self._event)
        attempt = HookAttempt(self._event, get_hook_identity(hook), hook.key, secrets.token_hex(8), now_timestamp())
        self._operation.remove_attempt(self._event, attempt.identity)
        self._operation.attempts.append(attempt)
        if action != "leave":
            self._save_status()
            self._mark_running(attempt, self._client.create_or_apply(hook, attempt, action))
        return attempt

    def _mark_running(self, attempt: HookAttempt, live: Manifest) -> None:
        """Save the UID, so that a later run can distinguish a deleted hook from one that never started."""
        ttl = get_job_ttl(live)
        attempt.outcome, attempt.ttl = "Running", -1 if ttl is None else ttl
        attempt.uid, attempt.since = live["metadata"]["uid"], get_resource_version(live)
        if is_job_or_pod(attempt.key):
            self._save_status()

    def _wait(self, hook: BundleObject, attempt: HookAttempt, logs: PodLogReader) -> JobResult:
        job = JobWatcher(
            client=self._addon.cluster.client,
            resource=self._client.get_resource(hook),
            key=attempt.key,
            uid=attempt.uid,
            resource_version=attempt.since,
            addon=self._addon.name,
            timeout=self._addon.definition.hook_timeout,
            stop=self._renewer.lost,
            on_progress=self._report,
            on_pods=logs.observe_pods,
            redact=logs.redact,
            timeouts=self._addon.cluster.timeouts,
        ).wait()
        self._renewer.raise_if_lost()
        if job.outcome != "Vanished":
            return job
        if 0 <= attempt.ttl <= _get_age(attempt):
            return JobResult("Succeeded", "the Job was deleted after its TTL and is assumed to have succeeded")
        return JobResult("Failed", f"the {hook.key.kind} was deleted, and its outcome is unknown")

    def _handle_failure(self, failed: BundleObject, run: HookRun, *, still_running: bool) -> None:
        """Save the failure, and clean up in Helm's order: the failed hook first, then the earlier hooks."""
        if still_running and self._event != "test" and not has_delete_policy(failed.manifest, "hook-failed"):
            # The next run waits for this hook again. Recreating the ServiceAccount would invalidate the pod's token.
            self._save_status(run)
            return
        attempts = [(hook, self._get_attempt(hook)) for hook in (failed, *self._succeeded)]
        for hook in self._succeeded:
            # The retry needs objects such as the ServiceAccount again, but must not repeat a Job.
            if has_delete_policy(hook.manifest, "hook-succeeded") and not is_job_or_pod(hook.key):
                self._operation.remove_attempt(self._event, get_hook_identity(hook))
        self._save_status(run)
        for hook, attempt in attempts:
            try:
                self._clean_up(hook, attempt)
            except (HookError, ClusterError) as error:
                self._report(f"cannot clean up {attempt.key}: {error.message}")

    def _clean_up(self, hook: BundleObject, attempt: HookAttempt) -> None:
        if has_delete_policy(hook.manifest, "hook-succeeded" if attempt.outcome == "Succeeded" else "hook-failed"):
            self._client.delete(hook, attempt)
        else:
            self._client.restore_ttl(hook, attempt)

    def _get_attempt(self, hook: BundleObject) -> HookAttempt:
        attempt = self._operation.find_attempt(self._event, get_hook_identity(hook))
        assert attempt, "the hook was started"
        return attempt

    def _save_status(self, run: HookRun | None = None) -> None:
        status = self._addon.resource.status
        # Tests are never resumed, and must not overwrite the operation of an interrupted sync.
        if self._event != "test":
            status = replace(status, operation=encode(self._operation))
        if run:
            entry = {**run.to_status(), "digest": self._operation.digest, "run": self._addon.info.run_id}
            status = replace(status, hook_runs=[entry, *status.hook_runs][:_MAX_HOOK_RUNS])
        if run or self._event != "test":
            self._addon.update_status(status)

    @contextmanager
    def _error_context(self, hook: BundleObject) -> Iterator[None]:
        try:
            yield
        except AddonError as error:
            error.subject = f"{self._event} hook {hook.key}"
            raise

    def _report(self, message: str) -> None:
        self._addon.report_progress(f"{self._event}: {sanitize_line(self._addon.redactor.redact_text(message))}")


def _get_age(attempt: HookAttempt) -> int:
    return max(int((datetime.now(UTC) - datetime.fromisoformat(attempt.started)).total_seconds()), 0)


def _is_deleted(cluster: Cluster, hook: BundleObject) -> bool:
    try:
        return cluster.get(hook.key, hook.version) is None
    except ApiError as error:
        if not error.is_forbidden:
            raise
        return False
