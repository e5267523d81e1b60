"""Run the nodes of a dependency graph concurrently, each as soon as its dependencies are met.

If a node fails, its dependents are skipped and all other nodes continue. The calling thread owns all scheduler
state. Worker threads only call `Node.run`.
"""

from __future__ import annotations

import graphlib
import heapq
import threading
import time
from collections.abc import Callable, Hashable, Iterable, Iterator
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor
from concurrent.futures import wait as wait_for
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any, Generic, Literal, Protocol, TypeVar

from .errors import GraphError

Requirement = Literal["ended", "applied", "ready"]
"""The state a dependency must reach: any result, a successful `Node.run`, or a successful `Node.check_ready`."""

NodeState = Literal["done", "failed", "skipped", "cancelled"]


class NodeKey(Hashable, Protocol):
    """A node identifier that is hashable, sortable and has a readable `str()`."""

    def __lt__(self, other: Any, /) -> bool: ...


K = TypeVar("K", bound=NodeKey)
T = TypeVar("T")


def find_reachable(roots: Iterable[K], get_neighbors: Callable[[K], Iterable[K]]) -> dict[K, K]:
    """Map each root and each reachable node to its nearest root. The keys are in breadth-first order."""
    reached = {root: root for root in roots}
    queue = list(reached)
    for node in queue:
        for neighbor in get_neighbors(node):
            if neighbor not in reached:
                reached[neighbor] = reached[node]
                queue.append(neighbor)
    return reached


@dataclass(frozen=True, slots=True)
class Edge(Generic[K]):
    """A dependency on the node `key`. The `reason` appears in messages."""

    key: K
    reason: str = ""
    requirement: Requirement = "applied"


@dataclass(frozen=True, slots=True)
class Node(Generic[K, T]):
    """A unit of work.

    Attributes:
        run: Does the work in a worker thread. An exception fails the node.
        rank: Orders nodes that can start at the same time, lowest first. The key breaks ties.
        check_ready: Polled with the seconds since `run` returned, if another node requires this one to be ready.
            The function raises if the node cannot become ready. It must not block the scheduler thread.
    """

    key: K
    run: Callable[[], T]
    dependencies: list[Edge[K]] = field(default_factory=list)
    rank: int = 0
    check_ready: Callable[[float], bool] | None = None


@dataclass(frozen=True, slots=True)
class NodeResult(Generic[T]):
    """The outcome of a node.

    Attributes:
        value: The return value of `Node.run`, even if the readiness check failed afterwards.
        root_causes: The sorted keys of the failed nodes that caused this node to be skipped.
    """

    state: NodeState
    value: T | None = None
    error: Exception | None = None
    root_causes: tuple[NodeKey, ...] = ()


class WorkerSlots:
    """A limit on the number of nodes that work at the same time. The minimum is 1."""

    def __init__(self, capacity: int) -> None:
        self.capacity = max(capacity, 1)
        self.released_count = 0
        self._lock = threading.Lock()
        self._semaphore = threading.Semaphore(self.capacity)

    @contextmanager
    def acquire(self) -> Iterator[None]:
        """Hold a slot, blocking until one is free."""
        with self._semaphore:
            yield

    @contextmanager
    def release_temporarily(self) -> Iterator[None]:
        """Release the calling node's slot while it waits, and reacquire it afterwards."""
        self._add_released(1)
        self._semaphore.release()
        try:
            yield
        finally:
            self._add_released(-1)
            self._semaphore.acquire()

    def _add_released(self, change: int) -> None:
        with self._lock:
            self.released_count += change


class Graph(Generic[K, T]):
    """A dependency graph. Nodes can be added in any order, and the graph can be run more than once."""

    def __init__(self) -> None:
        self._nodes: dict[K, Node[K, T]] = {}

    def add(self, node: Node[K, T]) -> None:
        """Add a node. Raise `GraphError` if its key is a duplicate."""
        if node.key in self._nodes:
            raise GraphError("duplicate node in the dependency graph", subject=str(node.key))
        self._nodes[node.key] = node

    def sort_into_layers(self) -> list[list[K]]:
        """Group the nodes into topological layers, each sorted by rank and key.

        Raises:
            GraphError: A dependency does not exist, or the graph has a cycle.
        """
        sorter = graphlib.TopologicalSorter(
            {key: sorted({edge.key for edge in self._edges(key)}) for key in sorted(self._nodes)}
        )
        try:
            sorter.prepare()
        except graphlib.CycleError as error:
            raise self._cycle_error(error.args[1]) from None
        layers: list[list[K]] = []
        while sorter.is_active():
            layer = sorted(sorter.get_ready(), key=self._priority)
            layers.append(layer)
            sorter.done(*layer)
        return layers

    def run(
        self,
        workers: int | WorkerSlots,
        stop: threading.Event | None = None,
        on_done: Callable[[K, NodeResult[T]], None] | None = None,
        poll_interval: float = 0.2,
    ) -> dict[K, NodeResult[T]]:
        """Run the graph and return the result of every node. Node failures are returned, not raised.

        Args:
            workers: The concurrency limit. With one worker and no readiness checks, the order is deterministic.
            stop: Cancels the nodes that have not started, and lets running nodes finish. The scheduler also sets this
                event if the calling thread is interrupted. A node that blocks must check the event.
            on_done: Called in the calling thread when a node has its final result.
            poll_interval: Seconds between calls of `Node.check_ready`.

        Raises:
            GraphError: The graph is invalid. No node has run.
        """
        self.sort_into_layers()
        slots = workers if isinstance(workers, WorkerSlots) else WorkerSlots(workers)
        return _Scheduler(self, slots, stop or threading.Event(), on_done, poll_interval).run()

    def _priority(self, key: K) -> tuple[int, K]:
        return self._nodes[key].rank, key

    def _edges(self, key: K) -> Iterator[Edge[K]]:
        for edge in self._nodes[key].dependencies:
            if edge.key not in self._nodes:
                reason = f" ({edge.reason})" if edge.reason else ""
                raise GraphError(f"depends on {edge.key}{reason}, which is not in the graph", subject=str(key))
            yield edge

    def _cycle_error(self, path: list[K]) -> GraphError:
        # graphlib lists dependencies first, but "a -> b" in the message means that a depends on b.
        members = list(reversed(path))[:-1]
        first = members.index(min(members))
        members = members[first:] + members[:first]
        text = str(members[0])
        for node, dependency in zip(members, [*members[1:], members[0]], strict=True):
            reason = next((edge.reason for edge in self._edges(node) if edge.key == dependency and edge.reason), "")
            text += f" -> {dependency}" + (f" ({reason})" if reason else "")
        return GraphError(f"dependency cycle: {text}")


_Step = tuple[K, Requirement]
"""Every node has an `applied` step. A `ready` step follows it if another node requires readiness."""


class _Scheduler(Generic[K, T]):
    """The state of one run of a graph."""

    def __init__(
        self,
        graph: Graph[K, T],
        slots: WorkerSlots,
        stop: threading.Event,
        on_done: Callable[[K, NodeResult[T]], None] | None,
        poll_interval: float,
    ) -> None:
        self._nodes = graph._nodes
        self._slots = slots
        self._stop = stop
        self._on_done = on_done
        self._poll_interval = poll_interval
        self._results: dict[K, NodeResult[T]] = {}
        self._applied: dict[K, tuple[T, float]] = {}
        self._waiting: list[K] = []
        self._next_check = 0.0
        self._queue: list[tuple[int, K]] = []
        self._edges = {key: list(graph._edges(key)) for key in self._nodes}
        needed_ready = {edge.key for edges in self._edges.values() for edge in edges if edge.requirement == "ready"}
        self._awaited = {key for key in needed_ready if self._nodes[key].check_ready is not None}
        self._sorter: graphlib.TopologicalSorter[_Step[K]] = graphlib.TopologicalSorter()
        for key, edges in self._edges.items():
            self._sorter.add((key, "applied"), *(self._step(edge.key, edge.requirement) for edge in edges))
            if key in self._awaited:
                self._sorter.add((key, "ready"), (key, "applied"))
        self._sorter.prepare()

    def _step(self, key: K, requirement: Requirement) -> _Step[K]:
        return key, "ready" if requirement != "applied" and key in self._awaited else "applied"

    def run(self) -> dict[K, NodeResult[T]]:
        running: dict[Future[T], K] = {}
        # A node that releases its slot keeps its thread, so allow one thread per node. Threads start on demand.
        with ThreadPoolExecutor(max(len(self._nodes), 1), thread_name_prefix="graph") as pool:
            try:
                self._schedule(pool, running)
            except BaseException:
                # Pool shutdown joins the running nodes, so signal them to stop waiting.
                self._stop.set()
                raise
        return self._results

    def _schedule(self, pool: ThreadPoolExecutor, running: dict[Future[T], K]) -> None:
        self._enqueue()
        while self._sorter.is_active():
            self._check_waiting()
            self._start_runnable(pool, running)
            timeout = max(self._next_check - time.monotonic(), 0.0) if self._waiting else None
            if self._queue:
                # A running node can release its slot without finishing.
                timeout = min(self._poll_interval, self._poll_interval if timeout is None else timeout)
            if running:
                for future in wait_for(running, timeout, FIRST_COMPLETED).done:
                    self._collect(running.pop(future), future)
            else:
                self._stop.wait(timeout or 0.0)

    def _enqueue(self) -> None:
        for key, requirement in self._sorter.get_ready():
            if requirement == "applied":
                heapq.heappush(self._queue, (self._nodes[key].rank, key))
            elif key in self._results:
                self._complete_step(key, "ready")
            else:
                self._waiting.append(key)

    def _start_runnable(self, pool: ThreadPoolExecutor, running: dict[Future[T], K]) -> None:
        while self._queue:
            key = self._queue[0][1]
            result = self._skip_or_cancel(key)
            if result is None and len(running) - self._slots.released_count >= self._slots.capacity:
                return
            heapq.heappop(self._queue)
            if result is None:
                running[pool.submit(self._run_node, key)] = key
            else:
                self._set_result(key, result)
                self._complete_step(key, "applied")

    def _run_node(self, key: K) -> T:
        with self._slots.acquire():
            return self._nodes[key].run()

    def _skip_or_cancel(self, key: K) -> NodeResult[T] | None:
        causes: set[NodeKey] = set()
        for edge in self._edges[key]:
            if edge.requirement == "ended" or (edge.requirement == "applied" and edge.key in self._applied):
                continue  # A failed readiness check does not affect this edge.
            match self._results.get(edge.key):
                case NodeResult(state="failed"):
                    causes.add(edge.key)
                case NodeResult(state="skipped", root_causes=roots):
                    causes.update(roots)
        if causes:
            return NodeResult("skipped", root_causes=tuple(sorted(causes)))
        return NodeResult("cancelled") if self._stop.is_set() else None

    def _collect(self, key: K, future: Future[T]) -> None:
        match future.exception():
            case None:
                self._applied[key] = future.result(), time.monotonic()
                if key not in self._awaited:
                    self._set_result(key, NodeResult("done", future.result()))
            case Exception() as error:
                self._set_result(key, NodeResult("failed", error=error))
            case error:
                raise error
        self._complete_step(key, "applied")

    def _check_waiting(self) -> None:
        if time.monotonic() < self._next_check and not self._stop.is_set():
            return
        for key in self._waiting.copy():
            if (result := self._check_readiness(key)) is not None:
                self._waiting.remove(key)
                self._set_result(key, result)
                self._complete_step(key, "ready")
        self._next_check = time.monotonic() + self._poll_interval

    def _check_readiness(self, key: K) -> NodeResult[T] | None:
        """Return the node's result, or `None` if it is not ready yet."""
        value, applied_at = self._applied[key]
        check_ready = self._nodes[key].check_ready
        try:
            # The node's work is complete, so a stop during the wait counts as success.
            ready = check_ready is None or self._stop.is_set() or check_ready(time.monotonic() - applied_at)
        except Exception as error:
            return NodeResult("failed", value, error)
        return NodeResult("done", value) if ready else None

    def _set_result(self, key: K, result: NodeResult[T]) -> None:
        self._results[key] = result
        if self._on_done is not None:
            self._on_done(key, result)

    def _complete_step(self, key: K, requirement: Requirement) -> None:
        self._sorter.done((key, requirement))
        self._enqueue()
