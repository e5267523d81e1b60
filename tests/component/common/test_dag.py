"""Run the dependency graph on worker threads: order, failures, cancellation and readiness waits."""

from __future__ import annotations

import itertools
import random
import re
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.dag import (
    Edge,
    Graph,
    Node,
    NodeResult,
    NodeState,
    Requirement,
    WorkerSlots,
    find_reachable,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import GraphError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support import sampling
from tests.support.counted_calls import count_calls

IntGraph = Graph[int, int]
StringGraph = Graph[str, str]


def build_graph(edges: dict[str, list[str]], ranks: dict[str, int] | None = None) -> StringGraph:
    graph = StringGraph()
    for key, dependencies in edges.items():
        graph.add(
            Node(key, key.upper, [Edge(dependency) for dependency in dependencies], rank=(ranks or {}).get(key, 0))
        )
    return graph


def failing(key: str) -> Callable[[], str]:
    def fail() -> str:
        raise ValueError(f"{key} failed")

    return fail


def run_actions(*actions: Callable[[], object], result: str = "") -> Callable[[], str]:
    def run() -> str:
        for action in actions:
            action()
        return result

    return run


@pytest.mark.parametrize(
    ("edges", "ranks", "layers"),
    [
        ({}, {}, []),
        ({"b": [], "a": []}, {}, [["a", "b"]]),
        ({"b": [], "a": []}, {"a": 1}, [["b", "a"]]),
        ({"a": ["c"], "b": ["c"], "c": []}, {}, [["c"], ["a", "b"]]),
        ({"a": ["b", "c"], "b": ["c"], "c": []}, {}, [["c"], ["b"], ["a"]]),
    ],
)
def test_graph_orders_nodes_in_layers_by_rank_and_key(
    edges: dict[str, list[str]], ranks: dict[str, int], layers: list[list[str]]
) -> None:
    assert build_graph(edges, ranks).sort_into_layers() == layers


def test_duplicate_unknown_and_cyclic_nodes_fail_before_anything_runs() -> None:
    started: list[str] = []
    graph = StringGraph()
    graph.add(Node("a", run_actions(lambda: started.append("a")), [Edge("b", "CR needs CRD")]))
    with pytest.raises(GraphError, match=r"^a: duplicate node in the dependency graph$"):
        graph.add(Node("a", str))
    for operation in (graph.sort_into_layers, lambda: graph.run(2)):
        with pytest.raises(GraphError) as caught:
            operation()
        assert str(caught.value) == "a: depends on b (CR needs CRD), which is not in the graph"
    graph.add(Node("free", run_actions(lambda: started.append("free"))))
    graph.add(Node("c", str, [Edge("a", "user")]))
    graph.add(Node("b", str, [Edge("c")]))
    with pytest.raises(GraphError) as caught:
        graph.run(2)
    assert str(caught.value) == "dependency cycle: a -> b (CR needs CRD) -> c -> a (user)"
    assert started == []


def test_self_dependency_is_a_cycle() -> None:
    with pytest.raises(GraphError, match=r"a -> a$"):
        build_graph({"a": ["a"]}).sort_into_layers()


def test_graph_errors_name_object_keys() -> None:
    crd = ObjectKey("apiextensions.k8s.io", "CustomResourceDefinition", "", "things.x.io")
    graph = Graph[ObjectKey, None]()
    graph.add(Node(ObjectKey("x.io", "Thing", "web", "a"), lambda: None, [Edge(crd, "CRD")]))
    with pytest.raises(GraphError, match=r"^Thing web/a: .*CustomResourceDefinition things.x.io \(CRD\)"):
        graph.sort_into_layers()


def test_failure_skips_descendants_and_keeps_every_error() -> None:
    graph = StringGraph()
    for key, dependencies in {"a": [], "b": [], "c": ["a"], "d": ["c", "b"], "e": ["free"], "free": []}.items():
        graph.add(
            Node(key, failing(key) if key in "ab" else key.upper, [Edge(dependency) for dependency in dependencies])
        )
    seen: list[str] = []
    results = graph.run(1, on_done=lambda key, result: seen.append(f"{key} {result.state}"))
    assert {key: str(result.error) for key, result in results.items() if result.error} == {
        "a": "a failed",
        "b": "b failed",
    }
    assert results["c"] == NodeResult("skipped", root_causes=("a",))
    assert results["d"] == NodeResult("skipped", root_causes=("a", "b"))
    assert results["e"] == NodeResult("done", "E")
    assert seen == ["a failed", "c skipped", "b failed", "d skipped", "free done", "e done"]


def test_stop_cancels_nodes_that_have_not_started() -> None:
    stop = threading.Event()
    graph = StringGraph()
    graph.add(Node("a", run_actions(stop.set, result="A")))
    graph.add(Node("b", str))
    graph.add(Node("c", str, [Edge("a")]))
    states = {key: result.state for key, result in graph.run(1, stop).items()}
    assert states == {"a": "done", "b": "cancelled", "c": "cancelled"}


@pytest.mark.parametrize("error", [KeyboardInterrupt, SystemExit, RuntimeError])
def test_interrupted_scheduler_stops_running_nodes(error: type[BaseException]) -> None:
    stop, started = threading.Event(), threading.Event()
    stopped: list[bool] = []

    def work() -> str:
        started.set()
        stopped.append(stop.wait(20))
        return "A"

    def interrupt(_key: str, _result: NodeResult[str]) -> None:
        assert started.wait(20)
        raise error

    graph = StringGraph()
    graph.add(Node("a", work))
    graph.add(Node("b", str))
    with pytest.raises(error):
        graph.run(2, stop, interrupt)
    assert stopped == [True]


def test_only_ready_edges_wait_and_they_use_no_worker() -> None:
    events: list[str] = []
    ready = threading.Event()

    def log_event(text: str) -> Callable[[], str]:
        return run_actions(lambda: events.append(text))

    def wait(seconds: float) -> bool:
        assert seconds >= 0
        return ready.is_set()

    graph = StringGraph()
    graph.add(Node("crd", log_event("crd"), check_ready=wait))
    graph.add(Node("needs-ready", log_event("needs-ready"), [Edge("crd", requirement="ready")]))
    graph.add(Node("needs-applied", run_actions(ready.set, log_event("needs-applied")), [Edge("crd")]))
    results = graph.run(1, poll_interval=0.01)
    assert events == ["crd", "needs-applied", "needs-ready"]
    assert {result.state for result in results.values()} == {"done"}


def test_nodes_of_different_rank_run_concurrently() -> None:
    both = threading.Barrier(2)
    graph = IntGraph()
    for key, rank in ((1, 0), (2, 9)):
        graph.add(Node(key, lambda: both.wait(timeout=30), rank=rank))
    assert {result.state for result in graph.run(2).values()} == {"done"}


def test_node_is_not_awaited_unless_needed_ready() -> None:
    graph = StringGraph()
    graph.add(Node("a", lambda: "A", check_ready=lambda seconds: False))
    graph.add(Node("b", lambda: "B", [Edge("a")]))
    assert graph.run(1)["a"] == NodeResult("done", "A")


def test_failed_wait_skips_only_nodes_that_need_readiness() -> None:
    wait_failed = threading.Event()

    def never(seconds: float) -> bool:
        wait_failed.set()
        raise TimeoutError("not ready in time")

    graph = StringGraph()
    graph.add(Node("a", lambda: "A", check_ready=never))
    graph.add(Node("ready", str, [Edge("a", requirement="ready")]))
    graph.add(Node("slow", run_actions(lambda: wait_failed.wait(20))))
    graph.add(Node("applied", lambda: "X", [Edge("a"), Edge("slow")]))
    results = graph.run(2, poll_interval=0.01)
    assert (results["a"].state, results["a"].value, str(results["a"].error)) == ("failed", "A", "not ready in time")
    assert results["ready"] == NodeResult("skipped", root_causes=("a",))
    assert results["applied"] == NodeResult("done", "X")


@pytest.mark.parametrize("outcome", ["fails", "is skipped"])
def test_failed_or_skipped_node_is_not_awaited(outcome: str) -> None:
    graph = StringGraph()
    graph.add(Node("root", failing("root")))
    dependencies = [Edge("root")] if outcome == "is skipped" else []
    graph.add(Node("a", failing("a"), dependencies, check_ready=lambda seconds: False))
    graph.add(Node("b", str, [Edge("a", requirement="ready")]))
    results = graph.run(3)
    assert results["b"] == NodeResult("skipped", root_causes=("root",) if outcome == "is skipped" else ("a",))


def test_stop_during_wait_cancels_dependents() -> None:
    stop = threading.Event()
    graph = StringGraph()

    def wait(seconds: float) -> bool:
        stop.set()
        return False

    graph.add(Node("a", lambda: "A", check_ready=wait))
    graph.add(Node("b", str, [Edge("a", requirement="ready")]))
    assert {key: result.state for key, result in graph.run(1, stop, poll_interval=0.01).items()} == {
        "a": "done",
        "b": "cancelled",
    }


@dataclass
class RandomGraph:
    """A random graph that records how it was run."""

    seed: int
    delay: float = 0.0

    def __post_init__(self) -> None:
        rng = random.Random(self.seed)
        self.size, self.workers = rng.randint(1, 40), rng.randint(1, 6)
        names = list(range(self.size))
        rng.shuffle(names)
        requirements: list[Requirement] = ["ended", "applied", "ready"]
        self.edges: dict[int, dict[int, Requirement]] = {
            names[position]: {
                names[dependency]: rng.choice(requirements)
                for dependency in rng.sample(range(position), rng.randint(0, min(3, position)))
            }
            for position in range(self.size)
        }
        self.in_order = names
        self.broken = {key for key in names if rng.random() < 0.1}
        self.awaited = {key for key in names if rng.random() < 0.3}
        self.late = {key for key in self.awaited if rng.random() < 0.3}
        self.checks_left = {key: rng.randint(0, 4) for key in self.awaited}
        self.added = rng.sample(names, self.size)
        self.lock = threading.Lock()
        self.running = self.peak = 0
        self.order: list[int] = []
        self.applied: set[int] = set()
        self.ended: set[int] = set()
        self.too_early: list[tuple[int, int]] = []

    def run(self, workers: int, stop: threading.Event | None = None) -> dict[int, NodeResult[int]]:
        graph = IntGraph()
        for key in self.added:
            dependencies = [
                Edge(dependency, requirement=requirement) for dependency, requirement in self.edges[key].items()
            ]
            wait = (lambda _seconds, key=key: self._wait(key)) if key in self.awaited else None
            run = lambda key=key: self._work(key)  # noqa: E731
            graph.add(Node(key, run, dependencies, rank=key % 3, check_ready=wait))
        return graph.run(workers, stop, lambda key, _result: self.ended.add(key), poll_interval=0.001)

    def _work(self, key: int) -> int:
        with self.lock:
            self.running += 1
            self.peak = max(self.peak, self.running)
            self.order.append(key)
            for dependency, requirement in self.edges[key].items():
                # An applied node has not ended while it is still awaited.
                if dependency not in self.ended and (requirement != "applied" or dependency not in self.applied):
                    self.too_early.append((key, dependency))
        time.sleep(self.delay)
        with self.lock:
            self.running -= 1
            if key not in self.broken:
                self.applied.add(key)
        if key in self.broken:
            raise ValueError(f"{key} failed")
        return key * 2

    def _wait(self, key: int) -> bool:
        self.checks_left[key] -= 1
        if self.checks_left[key] >= 0:
            return False
        if key in self.late:
            raise TimeoutError(f"{key} is late")
        return True

    def expected(self) -> dict[int, tuple[NodeState, str, tuple[int, ...]]]:
        """Compute the state, error and causes of each node sequentially."""
        needed_ready = {
            dependency
            for dependencies in self.edges.values()
            for dependency, requirement in dependencies.items()
            if requirement == "ready"
        }
        expected: dict[int, tuple[NodeState, str, tuple[int, ...]]] = {}
        for key in self.in_order:
            causes: set[int] = set()
            for dependency, requirement in self.edges[key].items():
                state, error, roots = expected[dependency]
                if requirement == "ended" or (requirement == "applied" and "late" in error):
                    continue
                causes |= {dependency} if state == "failed" else set(roots)
            if causes:
                expected[key] = ("skipped", "", tuple(sorted(causes)))
            elif key in self.broken:
                expected[key] = ("failed", f"{key} failed", ())
            elif key in self.late and key in needed_ready:
                expected[key] = ("failed", f"{key} is late", ())
            else:
                expected[key] = ("done", "", ())
        return expected


def summarize(results: dict[int, NodeResult[int]]) -> dict[int, tuple[NodeState, str, tuple[Any, ...]]]:
    return {key: (result.state, str(result.error or ""), result.root_causes) for key, result in results.items()}


@pytest.mark.parametrize("seed", sampling.choose(range(300), sample=40))
def test_random_graphs_match_sequential_model(seed: int) -> None:
    """Check order, skipped nodes and their causes, errors and the worker limit."""
    model = RandomGraph(seed, delay=0.0002)
    results = model.run(model.workers)
    assert summarize(results) == model.expected()
    assert not model.too_early
    assert model.peak <= model.workers
    ran = {key for key, (state, _error, _causes) in model.expected().items() if state != "skipped"}
    assert sorted(model.order) == sorted(ran), "every runnable node runs once"
    assert all(results[key].value == key * 2 for key in ran - model.broken)


@pytest.mark.parametrize("seed", sampling.choose(range(300, 400), sample=10))
def test_single_worker_order_does_not_depend_on_insertion_order(seed: int) -> None:
    """Readiness waits are disabled because their order depends on timing."""
    first, second = RandomGraph(seed), RandomGraph(seed)
    first.awaited = second.awaited = set()
    second.added = first.added[::-1]
    assert list(first.run(1)) == list(second.run(1))
    assert first.order == second.order


@pytest.mark.parametrize("seed", sampling.choose(range(400, 500), sample=20))
def test_stopped_random_graphs_finish_running_nodes_and_start_no_more(seed: int) -> None:
    """Every node still gets a result."""
    model = RandomGraph(seed)
    stop = threading.Event()
    last = random.Random(seed).randint(1, model.size)
    work = model._work

    def work_or_stop(key: int) -> int:
        if len(model.order) + 1 >= last:
            stop.set()
        return work(key)

    model._work = work_or_stop  # type: ignore[method-assign]
    results = model.run(1, stop)
    assert set(results) == set(model.in_order)
    assert len(model.order) <= last
    expected = model.expected()
    for key, result in results.items():
        if key in model.order:
            assert result.state in ("done", "failed")
        elif result.state == "skipped":
            assert set(result.root_causes) <= set(expected[key][2])
        else:
            assert result.state == "cancelled" or expected[key][0] == "skipped"
    if len(model.order) < last:
        assert summarize(results) == expected, "the graph was never stopped"


@pytest.mark.parametrize("seed", sampling.choose(range(500, 600), sample=20))
def test_errors_in_random_graphs_name_both_nodes_and_nothing_runs(seed: int) -> None:
    """Inject a duplicate node, and an unknown dependency or a cycle."""
    rng = random.Random(seed)
    model = RandomGraph(seed)
    started: list[int] = []
    graph = IntGraph()
    defect = rng.choice(["unknown", "cycle"])
    low, high = sorted(rng.sample(range(model.size), 2)) if model.size > 1 else (0, 0)
    # Make an early node depend on a later one.
    first, last = model.in_order[low], model.in_order[high] if defect == "cycle" else 1000
    for key in model.added:
        dependencies = [Edge(dependency) for dependency in model.edges[key]]
        dependencies += [Edge(last, "injected")] if key == first else []
        dependencies += [Edge(first)] if defect == "cycle" and key == last != first else []
        graph.add(Node(key, record_start(started, key), dependencies))
    with pytest.raises(GraphError, match="duplicate") as caught:
        graph.add(Node(first, lambda: 0))
    assert caught.value.subject == str(first)
    with pytest.raises(GraphError) as caught:
        graph.run(model.workers)
    text = str(caught.value)
    if defect == "unknown":
        assert caught.value.subject == str(first)
        assert "1000 (injected)" in text
    else:
        assert text.startswith("dependency cycle: ")
        path = re.sub(r" \(.*?\)", "", text.removeprefix("dependency cycle: ")).split(" -> ")
        assert path[0] == path[-1]
        for key, dependency in itertools.pairwise(map(int, path)):
            assert dependency in model.edges[key] or {key, dependency} == {first, last}
    assert not started


def record_start(started: list[int], key: int) -> Callable[[], int]:
    def run() -> int:
        started.append(key)
        return key

    return run


def test_hundreds_of_readiness_waits_block_no_worker() -> None:
    """With two workers, each of 200 nodes becomes ready only after all of them are applied."""
    applied: list[int] = []
    graph = IntGraph()
    for key in range(200):
        graph.add(Node(key, record_start(applied, key), check_ready=lambda _seconds: len(applied) >= 200))
        graph.add(Node(1000 + key, lambda: 0, [Edge(key, requirement="ready")]))
    results = graph.run(2, poll_interval=0.001)
    assert {result.state for result in results.values()} == {"done"}


def test_waiting_node_releases_its_worker_slot() -> None:
    """With one slot, the first node continues only after the second has run."""
    slots, second_ran = WorkerSlots(1), threading.Event()
    working, peak = [0], [0]

    def first() -> bool:
        with slots.release_temporarily():
            return second_ran.wait(20)

    def work(name: int) -> bool:
        working[0] += 1
        peak[0] = max(peak[0], working[0])
        time.sleep(0.01)
        working[0] -= 1
        if name == 1:
            second_ran.set()
        return True

    graph: Graph[int, bool] = Graph()
    graph.add(Node(0, first))
    for number in range(1, 5):
        graph.add(Node(number, lambda number=number: work(number)))  # type: ignore[misc]
    results = graph.run(slots)
    assert {key: result.value for key, result in results.items()} == dict.fromkeys(range(5), True)
    assert peak == [1]


def test_ended_edge_accepts_failed_and_skipped_nodes() -> None:
    def late(_seconds: float) -> bool:
        raise TimeoutError("late")

    graph = StringGraph()
    graph.add(Node("broken", failing("broken")))
    graph.add(Node("skipped", str, [Edge("broken")]))
    graph.add(Node("late", lambda: "", check_ready=late))
    graph.add(Node("needs-late", str, [Edge("late", requirement="ready")]))
    dependencies: list[Edge[str]] = [
        Edge(key, requirement="ended") for key in ("broken", "skipped", "late", "needs-late")
    ]
    graph.add(Node("last", lambda: "done", dependencies))
    results = graph.run(3, poll_interval=0.001)
    assert list(results)[-1] == "last"
    assert results["last"] == NodeResult("done", "done")


def test_scheduling_work_grows_linearly_with_graph_size() -> None:
    def run(size: int) -> None:
        graph = IntGraph()
        for key in range(size):
            graph.add(Node(key, lambda: 0, [Edge(key // 2)] if key else []))
        assert {result.state for result in graph.run(8).values()} == {"done"}

    # Four times the nodes would be sixteen times the work if it were quadratic.
    assert count_calls(lambda: run(1000)) < 8 * count_calls(lambda: run(250))


def test_finds_reachable_nodes_breadth_first_with_their_nearest_root() -> None:
    neighbors = {"a": "cb", "b": "e", "c": "de", "d": "a", "x": "a"}
    reached = find_reachable("ab", lambda node: neighbors.get(node, ""))
    assert list(reached.items()) == [("a", "a"), ("b", "b"), ("c", "a"), ("e", "b"), ("d", "a")]
