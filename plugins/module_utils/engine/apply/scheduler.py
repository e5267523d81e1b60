"""Apply each object as soon as its dependencies are applied or, where required, ready.

An object that fails or times out blocks only its dependents. Unchanged dependencies are awaited but not written.
"""

from __future__ import annotations

import itertools
import threading
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cached_property, partial

from ...addon.plan import ObjectReason, PlanItem
from ...common.dag import Graph, Node, NodeResult, WorkerSlots, find_reachable
from ...common.errors import AddonError
from ...common.progress import ProgressThrottle
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...k8s.health.kstatus import Readiness
from ...k8s.health.watcher import ReadinessWatcher, WaitProgressReporter
from ...k8s.manifest.graph import EdgeReason, ObjectGraph, get_apply_rank
from ...k8s.manifest.objects import ObjectKey
from ...k8s.manifest.status import JOB
from ..plan.prerequisites import get_dependency_edges
from ..run.context import ProgressCallback

_MAX_CAUSES = 2


@dataclass(frozen=True, slots=True)
class ApplyProblems:
    """The objects that did not succeed.

    Attributes:
        failed: The objects whose write failed or has an unknown outcome.
        unready: The objects that exist but failed or did not become ready in time.
        blocked: The objects that were not written because they depend on a failed or unready object.
    """

    failed: dict[ObjectKey, AddonError] = field(default_factory=dict)
    unready: dict[ObjectKey, Readiness] = field(default_factory=dict)
    blocked: list[ObjectReason] = field(default_factory=list)

    @property
    def has_problems(self) -> bool:
        """True if any object did not succeed."""
        return bool(self.failed or self.unready or self.blocked)

    @property
    def has_only_unready(self) -> bool:
        """True if all objects were written, but some are not ready."""
        return bool(self.unready) and not (self.failed or self.blocked)


@dataclass
class ApplyScheduler:
    """One pass over the object graph of an add-on.

    Attributes:
        managed_items: The objects that the add-on has in the cluster after the sync.
        write: Writes an object and returns its resourceVersion, or an empty string if that is unknown.
        watcher: Tracks the awaited objects, and also Jobs, which may be deleted before the pass ends.
        ready_timeout: Seconds to wait for a dependency after it is applied. 0 disables the wait.
    """

    order: ObjectGraph
    managed_items: Mapping[ObjectKey, PlanItem]
    write: Callable[[PlanItem], str]
    watcher: ReadinessWatcher
    ready_timeout: float
    on_progress: ProgressCallback
    timeouts: Timeouts = DEFAULT_TIMEOUTS
    _states: dict[ObjectKey, Readiness] = field(default_factory=dict, init=False)

    def run(self, items: list[PlanItem], slots: WorkerSlots, stop: threading.Event) -> ApplyProblems:
        """Write the items. Items that have not started when `stop` is set are not reported as problems."""
        pending = {item.key: item for item in items}
        selected = self._add_awaited_dependencies(pending)
        # An existing object that waits for its webhook's backend must not block that backend or its pods.
        deferred = {key for key, item in selected.items() if item.live.uid and item.blockers.webhook in selected}
        candidates = selected.keys() - deferred
        edges = {key: get_dependency_edges(self.order, item, candidates) for key, item in selected.items()}
        required = {edge.key for edge in itertools.chain(*edges.values()) if edge.requirement == "ready"}
        awaited = required if self.ready_timeout else set()
        graph: Graph[ObjectKey, None] = Graph()
        for key, item in selected.items():
            run = partial(self._run_item, item, write=key in pending, track=key in awaited)
            check_ready = partial(self._check_ready, key, len(awaited)) if key in awaited else None
            graph.add(Node(key, run, edges[key], get_apply_rank(key), check_ready))
        counter, throttle = itertools.count(1), ProgressThrottle(self.timeouts.progress)

        def report(_key: ObjectKey, _result: NodeResult[None]) -> None:
            done = next(counter)
            if throttle.try_acquire():
                self.on_progress(f"processed {done} of {len(selected)} objects")

        return _collect_problems(graph.run(slots, stop, report, self.timeouts.poll), pending)

    @cached_property
    def _reporter(self) -> WaitProgressReporter:
        """The progress reporter. It is created on first use, because its timer starts when it is created."""
        return WaitProgressReporter(self.on_progress, self.timeouts)

    def _add_awaited_dependencies(self, pending: Mapping[ObjectKey, PlanItem]) -> Mapping[ObjectKey, PlanItem]:
        def list_awaited(key: ObjectKey) -> Iterator[ObjectKey]:
            # An update does not wait for an unchanged backend, because the old object may be what breaks that backend.
            is_update = key in pending and pending[key].live.uid
            for edge in self.order.get_edges_within(key, self.managed_items):
                if edge.requirement == "ready" and (edge.reason is EdgeReason.DEPENDS_ON or not is_update):
                    yield edge.key

        if not self.ready_timeout:
            return pending
        return {key: pending.get(key) or self.managed_items[key] for key in find_reachable(pending, list_awaited)}

    def _run_item(self, item: PlanItem, *, write: bool, track: bool) -> None:
        resource_version = self.write(item) if write else item.live.resource_version
        if track or (write and item.key.group_kind == JOB):
            self.watcher.track(item.key, item.version, resource_version)

    def _check_ready(self, key: ObjectKey, total: int, elapsed: float) -> bool:
        readiness = self._states[key] = self.watcher.get_readiness(key)
        if readiness.state == "failed" or (readiness.state != "ready" and elapsed >= self.ready_timeout):
            raise _NotReadyError(readiness)
        self._reporter.report(self._states, total)
        return readiness.state == "ready"


class _NotReadyError(Exception):
    """A dependency failed or did not become ready in time."""

    def __init__(self, readiness: Readiness) -> None:
        super().__init__(readiness.message)
        self.readiness = readiness


def _collect_problems(results: Mapping[ObjectKey, NodeResult[None]], pending: Collection[ObjectKey]) -> ApplyProblems:
    problems = ApplyProblems()
    for key, result in sorted(results.items()):
        match result:
            case NodeResult(state="failed", error=_NotReadyError() as not_ready):
                problems.unready[key] = not_ready.readiness
            case NodeResult(state="failed", error=AddonError() as error):
                problems.failed[key] = error
            case NodeResult(state="failed", error=error):
                # The message of an unexpected exception could contain a secret.
                problems.failed[key] = AddonError(f"unexpected {type(error).__name__}")
            case NodeResult(state="skipped", root_causes=causes) if key in pending:
                objects = format_list([str(cause) for cause in causes], _MAX_CAUSES)
                problems.blocked.append(ObjectReason(key, Reason(Code.WAITING_FOR_OBJECT, objects=objects)))
    return problems
