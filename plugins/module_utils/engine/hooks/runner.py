"""Runs the hooks of one event as Helm does: one after the other, each to its end, then the delete policies.

Each start is recorded before the object is created and each end before anything else happens, so that a run that is
killed anywhere is gone on with, and nothing that succeeded runs again.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from ...addon.bundle import Bundle, BundleObject
from ...addon.helm_hooks import (
    Event,
    hook_identity,
    hooks_of_event,
    is_deleted_at,
    runs_to_an_end,
    shows_log_of_success,
)
from ...addon.operation import EVENTS, Attempt, HookRun, Operation, OperationKind
from ...common.codec import encode, timestamp
from ...common.errors import AddonError, ClusterError, HookError
from ...common.text import printable, shortened
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import Renewal
from ...k8s.health.jobs import Ending, HookWatch
from ...k8s.manifest.objects import Manifest, resource_version_of
from ...k8s.manifest.status import end_of, time_to_live
from ..run.context import Progress, Session, failure_kept
from ..run.dependencies import plan_past_gates, planned_bundle
from ..run.lock import held
from ..run.store import write_ahead, write_status
from .logs import HookLogs
from .objects import HookObjects

_RUNS_KEPT = 20
_MESSAGE_CHARACTERS = 800


def run_hooks(session: Session, name: str, event: Event, progress: Progress) -> None:
    """Run what the plan has due at this event; the runs are added to the outcome, also that of a failure.

    :raises PlanError: when a gate holds the plan back. :raises HookError: when a hook fails; no later one is started.
    """
    plan, bundle = plan_past_gates(session, name), planned_bundle(session, name)
    if event not in plan.hooks.events:
        return
    with failure_kept(session, name), held(session, name) as renewal:
        if plan.hooks.operation in ("install", "upgrade", "delete"):
            write_ahead(session, name)
        operation = resumed_operation(session, bundle, plan.hooks.operation)
        if event not in operation.done:
            _EventRun(session, bundle, operation, event, renewal, progress).run()


@dataclass
class _EventRun:
    session: Session
    bundle: Bundle
    operation: Operation
    event: Event
    renewal: Renewal
    progress: Progress
    _passed: list[BundleObject] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.name = self.bundle.name
        self._seconds = self.session.directory.definition(self.name).definition.hook_timeout
        self._objects = HookObjects(self.session, self.name, self._seconds, self.renewal, self._tell)
        self._mask = self.session.mask(self.name).with_secrets_of(self.bundle.manifests())

    def run(self) -> None:
        for hook in hooks_of_event([*self.bundle.hooks, *self.bundle.tests], self.event):
            if not self.operation.succeeded(self.event, hook_identity(hook)):
                with self._about(hook):
                    self._run(hook)
            self._passed.append(hook)
        for hook in reversed(self._passed):
            with self._about(hook):
                self._clean_up(hook, self._attempt(hook))
        self.operation.done.append(self.event)
        self.operation.attempts = []
        self._record()
        if any(runs_to_an_end(hook.key) for hook in self._passed):
            # Jobs of some charts install kinds.
            self.session.rediscover()

    def _run(self, hook: BundleObject) -> None:
        attempt = self._resumed(hook) or self._start(hook)
        logs = HookLogs(self.session.acting, self._mask, self.bundle.footprint.unmaskable)
        ending = self._wait(hook, attempt, logs) if runs_to_an_end(hook.key) else Ending("Succeeded")
        failed = ending.outcome != "Succeeded"
        attempt.outcome = "Failed" if failed else "Succeeded"
        message = shortened(printable(logs.mask.text(ending.reason)), _MESSAGE_CHARACTERS)
        log = logs.tail() if failed or shows_log_of_success(hook.manifest) else []
        run = HookRun(self.event, attempt.key, attempt.outcome, attempt.started, _age(attempt), message, log)
        outcome = self.session.directory.outcome(self.name)
        outcome.hooks.append(run)
        self.session.directory.save_outcome(outcome)
        if failed:
            self._give_up(hook, run, ending)
            again = "" if self.event == "test" else "the next run tries it again, and repeats no hook that succeeded"
            raise HookError(f"failed: {message.rstrip('.')}", hint=again)
        self._record(run)

    def _resumed(self, hook: BundleObject) -> Attempt | None:
        """The attempt of an earlier run that is to be waited for: that run was killed, or its time ran out."""
        attempt = self.operation.attempt(self.event, hook_identity(hook))
        if attempt is None:
            return None
        live = self._objects.find(hook, attempt)
        if live is None:
            return attempt if attempt.outcome == "Running" and attempt.uid else None
        over = end_of(live) == "Failed" or (live["metadata"].get("deletionTimestamp") and not end_of(live))
        if attempt.outcome == "Failed" and over:
            return None
        self._tell(f"{attempt.key} was started at {attempt.started} by an earlier run, and is not started again")
        self._note(attempt, live)
        return attempt

    def _start(self, hook: BundleObject) -> Attempt:
        treatment = self._objects.make_room(hook, self.event)
        attempt = Attempt(self.event, hook_identity(hook), hook.key, secrets.token_hex(8), timestamp())
        self.operation.forget(self.event, attempt.identity)
        self.operation.attempts.append(attempt)
        if treatment != "leave":
            self._record()
            self._note(attempt, self._objects.write(hook, attempt, treatment))
        return attempt

    def _note(self, attempt: Attempt, live: Manifest) -> None:
        """Record which object is waited for, so that its absence is not taken for a start that never happened."""
        ttl = time_to_live(live)
        attempt.outcome, attempt.ttl = "Running", -1 if ttl is None else ttl
        attempt.uid, attempt.since = live["metadata"]["uid"], resource_version_of(live)
        if runs_to_an_end(attempt.key):
            self._record()

    def _wait(self, hook: BundleObject, attempt: Attempt, logs: HookLogs) -> Ending:
        ending = HookWatch(
            client=self.session.acting,
            resource=self._objects.resource(hook),
            key=attempt.key,
            uid=attempt.uid,
            since=attempt.since,
            addon=self.name,
            seconds=self._seconds,
            stop=self.renewal.lost,
            progress=self._tell,
            on_pods=logs.see,
            hide=logs.hide,
            timeouts=self.session.timeouts,
        ).wait()
        self.renewal.check()
        if ending.outcome != "Vanished":
            return ending
        if 0 <= attempt.ttl <= _age(attempt):
            return Ending("Succeeded", "its time to live removed it before a run saw its end, which counts as success")
        return Ending("Failed", "it was deleted, and no run saw it end")

    def _give_up(self, failed: BundleObject, run: HookRun, ending: Ending) -> None:
        """Record a failure and clean up as Helm does: the failed hook first, then those before it, in their order."""
        if ending.runs_on and self.event != "test" and not is_deleted_at(failed.manifest, "hook-failed"):
            # The next run waits for it again, and its token would be void with a ServiceAccount that is made anew.
            self._record(run)
            return
        attempts = [(hook, self._attempt(hook)) for hook in (failed, *self._passed)]
        for hook in self._passed:
            # The next try needs its ServiceAccount again, but not the work of a Job.
            if is_deleted_at(hook.manifest, "hook-succeeded") and not runs_to_an_end(hook.key):
                self.operation.forget(self.event, hook_identity(hook))
        self._record(run)
        for hook, attempt in attempts:
            try:
                self._clean_up(hook, attempt)
            except (HookError, ClusterError) as error:
                self._tell(f"{attempt.key} was not cleaned up: {error.message}")

    def _clean_up(self, hook: BundleObject, attempt: Attempt) -> None:
        if is_deleted_at(hook.manifest, "hook-succeeded" if attempt.outcome == "Succeeded" else "hook-failed"):
            self._objects.delete(hook, attempt)
        else:
            self._objects.let_expire(hook, attempt)

    def _attempt(self, hook: BundleObject) -> Attempt:
        attempt = self.operation.attempt(self.event, hook_identity(hook))
        assert attempt, "asked only of hooks that were started"
        return attempt

    def _record(self, run: HookRun | None = None) -> None:
        # Tests are never gone on with, and must not displace a sync that is to be.
        changes: dict[str, Any] = {} if self.event == "test" else {"operation": encode(self.operation)}
        if run:
            entry = {**run.facts(), "digest": self.operation.digest, "run": self.session.info.run_id}
            changes["hookRuns"] = [entry, *(self.session.record(self.name).status.get("hookRuns") or [])][:_RUNS_KEPT]
        if changes:
            write_status(self.session, self.name, changes)

    @contextmanager
    def _about(self, hook: BundleObject) -> Iterator[None]:
        try:
            yield
        except AddonError as error:
            error.message = self._mask.text(error.message)
            error.subject = f"{self.event} hook {hook.key}"
            raise

    def _tell(self, text: str) -> None:
        self.progress(f"{self.name}: {self.event}: {printable(self._mask.text(text))}")


def _age(attempt: Attempt) -> int:
    return max(int((datetime.now(UTC) - datetime.fromisoformat(attempt.started)).total_seconds()), 0)


def resumed_operation(session: Session, bundle: Bundle, kind: OperationKind) -> Operation:
    """The recorded one, or a new one. What was deleted while its event has hooks to run counts as never made.

    Those may need it, and would fail for ever without their ServiceAccount. The work of a Job or a Pod stays done.
    """
    operation = session.record(bundle.name).operation_for(kind, bundle)
    for event in EVENTS[kind]:
        hooks = hooks_of_event(bundle.hooks, event)
        passed = [hook for hook in hooks if operation.succeeded(event, hook_identity(hook))]
        if len(passed) == len(hooks):
            continue
        for hook in passed:
            if not runs_to_an_end(hook.key) and _is_gone(session, hook):
                operation.forget(event, hook_identity(hook))
    return operation


def _is_gone(session: Session, hook: BundleObject) -> bool:
    try:
        return session.live(hook.key, hook.version) is None
    except ApiError as error:
        if not error.forbidden:
            raise
        return False
