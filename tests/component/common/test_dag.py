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
    Need,
    Node,
    NodeResult,
    Slots,
    State,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import GraphError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support import sampling
from tests.support.counted_calls import calls_of

IntGraph = Graph[int, int]
TextGraph = Graph[str, str]


def graph_of(edges: dict[str, list[str]], ranks: dict[str, int] | None = None) -> TextGraph:
    graph = TextGraph()
    for key, after in edges.items():
        graph.add(Node(key, key.upper, [Edge(blocker) for blocker in after], rank=(ranks or {}).get(key, 0)))
    return graph


def failing(key: str) -> Callable[[], str]:
    def fail() -> str:
        raise ValueError(f"{key} broke")

    return fail


def doing(*actions: Callable[[], object], result: str = "") -> Callable[[], str]:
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
    assert graph_of(edges, ranks).order() == layers


def test_duplicate_unknown_and_cyclic_nodes_fail_before_anything_runs() -> None:
    started: list[str] = []
    graph = TextGraph()
    graph.add(Node("a", doing(lambda: started.append("a")), [Edge("b", "CR needs CRD")]))
    with pytest.raises(GraphError, match=r"^a: added twice to the graph$"):
        graph.add(Node("a", str))
    for look in (graph.order, lambda: graph.run(2)):
        with pytest.raises(GraphError) as caught:
            look()
        assert str(caught.value) == "a: comes after b (CR needs CRD), which is not in the graph"
    graph.add(Node("free", doing(lambda: started.append("free"))))
    graph.add(Node("c", str, [Edge("a", "user")]))
    graph.add(Node("b", str, [Edge("c")]))
    with pytest.raises(GraphError) as caught:
        graph.run(2)
    assert str(caught.value) == "a cycle, each comes after the next: a -> b (CR needs CRD) -> c -> a (user)"
    assert started == []


def test_self_dependency_is_a_cycle() -> None:
    with pytest.raises(GraphError, match=r"a -> a$"):
        graph_of({"a": ["a"]}).order()


def test_graph_errors_name_object_keys() -> None:
    crd = ObjectKey("apiextensions.k8s.io", "CustomResourceDefinition", "", "things.x.io")
    graph = Graph[ObjectKey, None]()
    graph.add(Node(ObjectKey("x.io", "Thing", "web", "a"), lambda: None, [Edge(crd, "needs its kind")]))
    with pytest.raises(GraphError, match=r"^Thing web/a: comes after CustomResourceDefinition things.x.io \(needs its"):
        graph.order()


def test_failure_skips_descendants_and_keeps_every_error() -> None:
    graph = TextGraph()
    for key, after in {"a": [], "b": [], "c": ["a"], "d": ["c", "b"], "e": ["free"], "free": []}.items():
        graph.add(Node(key, failing(key) if key in "ab" else key.upper, [Edge(blocker) for blocker in after]))
    seen: list[str] = []
    results = graph.run(1, on_done=lambda key, result: seen.append(f"{key} {result.state}"))
    assert {key: str(result.error) for key, result in results.items() if result.error} == {
        "a": "a broke",
        "b": "b broke",
    }
    assert results["c"] == NodeResult("skipped", causes=("a",))
    assert results["d"] == NodeResult("skipped", causes=("a", "b"))
    assert results["e"] == NodeResult("done", "E")
    assert seen == ["a failed", "c skipped", "b failed", "d skipped", "free done", "e done"]


def test_stop_cancels_nodes_that_have_not_started() -> None:
    stop = threading.Event()
    graph = TextGraph()
    graph.add(Node("a", doing(stop.set, result="A")))
    graph.add(Node("b", str))
    graph.add(Node("c", str, [Edge("a")]))
    states = {key: result.state for key, result in graph.run(1, stop).items()}
    assert states == {"a": "done", "b": "cancelled", "c": "cancelled"}


@pytest.mark.parametrize("error", [KeyboardInterrupt, SystemExit, RuntimeError])
def test_interrupted_scheduler_stops_running_nodes(error: type[BaseException]) -> None:
    stop, began = threading.Event(), threading.Event()
    stopped: list[bool] = []

    def work() -> str:
        began.set()
        stopped.append(stop.wait(20))
        return "A"

    def interrupt(_key: str, _result: NodeResult[str]) -> None:
        assert began.wait(20)
        raise error

    graph = TextGraph()
    graph.add(Node("a", work))
    graph.add(Node("b", str))
    with pytest.raises(error):
        graph.run(2, stop, interrupt)
    assert stopped == [True]


def test_only_ready_edges_wait_and_they_use_no_worker() -> None:
    events: list[str] = []
    ready = threading.Event()

    def note(text: str) -> Callable[[], str]:
        return doing(lambda: events.append(text))

    def wait(seconds: float) -> bool:
        assert seconds >= 0
        return ready.is_set()

    graph = TextGraph()
    graph.add(Node("crd", note("crd"), wait=wait))
    graph.add(Node("needs-ready", note("needs-ready"), [Edge("crd", need="ready")]))
    graph.add(Node("needs-applied", doing(ready.set, note("needs-applied")), [Edge("crd")]))
    results = graph.run(1, poll=0.01)
    assert events == ["crd", "needs-applied", "needs-ready"]
    assert {result.state for result in results.values()} == {"done"}


def test_nodes_of_different_rank_run_concurrently() -> None:
    both = threading.Barrier(2)
    graph = IntGraph()
    for key, rank in ((1, 0), (2, 9)):
        graph.add(Node(key, lambda: both.wait(timeout=30), rank=rank))
    assert {result.state for result in graph.run(2).values()} == {"done"}


def test_node_is_not_awaited_unless_needed_ready() -> None:
    graph = TextGraph()
    graph.add(Node("a", lambda: "A", wait=lambda seconds: False))
    graph.add(Node("b", lambda: "B", [Edge("a")]))
    assert graph.run(1)["a"] == NodeResult("done", "A")


def test_failed_wait_skips_only_nodes_that_need_readiness() -> None:
    wait_failed = threading.Event()

    def never(seconds: float) -> bool:
        wait_failed.set()
        raise TimeoutError("not ready in time")

    graph = TextGraph()
    graph.add(Node("a", lambda: "A", wait=never))
    graph.add(Node("ready", str, [Edge("a", need="ready")]))
    graph.add(Node("slow", doing(lambda: wait_failed.wait(20))))
    graph.add(Node("applied", lambda: "X", [Edge("a"), Edge("slow")]))
    results = graph.run(2, poll=0.01)
    assert (results["a"].state, results["a"].value, str(results["a"].error)) == ("failed", "A", "not ready in time")
    assert results["ready"] == NodeResult("skipped", causes=("a",))
    assert results["applied"] == NodeResult("done", "X")


@pytest.mark.parametrize("outcome", ["fails", "is skipped"])
def test_failed_or_skipped_node_is_not_awaited(outcome: str) -> None:
    graph = TextGraph()
    graph.add(Node("root", failing("root")))
    after = [Edge("root")] if outcome == "is skipped" else []
    graph.add(Node("a", failing("a"), after, wait=lambda seconds: False))
    graph.add(Node("b", str, [Edge("a", need="ready")]))
    results = graph.run(3)
    assert results["b"] == NodeResult("skipped", causes=("root",) if outcome == "is skipped" else ("a",))


def test_stop_during_wait_cancels_dependents() -> None:
    stop = threading.Event()
    graph = TextGraph()

    def wait(seconds: float) -> bool:
        stop.set()
        return False

    graph.add(Node("a", lambda: "A", wait=wait))
    graph.add(Node("b", str, [Edge("a", need="ready")]))
    assert {key: result.state for key, result in graph.run(1, stop, poll=0.01).items()} == {
        "a": "done",
        "b": "cancelled",
    }


@dataclass
class RandomGraph:
    """A random graph that records how it was run."""

    seed: int
    slow: float = 0.0

    def __post_init__(self) -> None:
        rng = random.Random(self.seed)
        self.size, self.workers = rng.randint(1, 40), rng.randint(1, 6)
        names = list(range(self.size))
        rng.shuffle(names)
        needs: list[Need] = ["ended", "applied", "ready"]
        self.edges: dict[int, dict[int, Need]] = {
            names[place]: {
                names[blocker]: rng.choice(needs) for blocker in rng.sample(range(place), rng.randint(0, min(3, place)))
            }
            for place in range(self.size)
        }
        self.in_order = names
        self.broken = {key for key in names if rng.random() < 0.1}
        self.waited = {key for key in names if rng.random() < 0.3}
        self.late = {key for key in self.waited if rng.random() < 0.3}
        self.looks_left = {key: rng.randint(0, 4) for key in self.waited}
        self.added = rng.sample(names, self.size)
        self.mutex = threading.Lock()
        self.running = self.most = 0
        self.order: list[int] = []
        self.applied: set[int] = set()
        self.over: set[int] = set()
        self.too_early: list[tuple[int, int]] = []

    def run(self, workers: int, stop: threading.Event | None = None) -> dict[int, NodeResult[int]]:
        graph = IntGraph()
        for key in self.added:
            after = [Edge(blocker, need=need) for blocker, need in self.edges[key].items()]
            wait = (lambda _seconds, key=key: self._wait(key)) if key in self.waited else None
            run = lambda key=key: self._work(key)  # noqa: E731
            graph.add(Node(key, run, after, rank=key % 3, wait=wait))
        return graph.run(workers, stop, lambda key, _result: self.over.add(key), poll=0.001)

    def _work(self, key: int) -> int:
        with self.mutex:
            self.running += 1
            self.most = max(self.most, self.running)
            self.order.append(key)
            for blocker, need in self.edges[key].items():
                # An applied node has not ended while it is still awaited.
                if blocker not in self.over and (need != "applied" or blocker not in self.applied):
                    self.too_early.append((key, blocker))
        time.sleep(self.slow)
        with self.mutex:
            self.running -= 1
            if key not in self.broken:
                self.applied.add(key)
        if key in self.broken:
            raise ValueError(f"{key} broke")
        return key * 2

    def _wait(self, key: int) -> bool:
        self.looks_left[key] -= 1
        if self.looks_left[key] >= 0:
            return False
        if key in self.late:
            raise TimeoutError(f"{key} is late")
        return True

    def expected(self) -> dict[int, tuple[State, str, tuple[int, ...]]]:
        """Compute the state, error and causes of each node sequentially."""
        needed_ready = {blocker for after in self.edges.values() for blocker, need in after.items() if need == "ready"}
        found: dict[int, tuple[State, str, tuple[int, ...]]] = {}
        for key in self.in_order:
            causes: set[int] = set()
            for blocker, need in self.edges[key].items():
                state, error, roots = found[blocker]
                if need == "ended" or (need == "applied" and "late" in error):
                    continue
                causes |= {blocker} if state == "failed" else set(roots)
            if causes:
                found[key] = ("skipped", "", tuple(sorted(causes)))
            elif key in self.broken:
                found[key] = ("failed", f"{key} broke", ())
            elif key in self.late and key in needed_ready:
                found[key] = ("failed", f"{key} is late", ())
            else:
                found[key] = ("done", "", ())
        return found


def reported(results: dict[int, NodeResult[int]]) -> dict[int, tuple[State, str, tuple[Any, ...]]]:
    return {key: (one.state, str(one.error or ""), one.causes) for key, one in results.items()}


@pytest.mark.parametrize("seed", sampling.choose(range(300), sample=40))
def test_random_graphs_match_sequential_model(seed: int) -> None:
    """Checks order, skipped nodes and their causes, errors and the worker limit."""
    rng = RandomGraph(seed, slow=0.0002)
    results = rng.run(rng.workers)
    assert reported(results) == rng.expected()
    assert not rng.too_early
    assert rng.most <= rng.workers
    ran = {key for key, (state, _error, _causes) in rng.expected().items() if state != "skipped"}
    assert sorted(rng.order) == sorted(ran), "every runnable node runs once"
    assert all(results[key].value == key * 2 for key in ran - rng.broken)


@pytest.mark.parametrize("seed", sampling.choose(range(300, 400), sample=10))
def test_single_worker_order_does_not_depend_on_insertion_order(seed: int) -> None:
    """Readiness waits are disabled because their order depends on timing."""
    first, second = RandomGraph(seed), RandomGraph(seed)
    first.waited = second.waited = set()
    second.added = first.added[::-1]
    assert list(first.run(1)) == list(second.run(1))
    assert first.order == second.order


@pytest.mark.parametrize("seed", sampling.choose(range(400, 500), sample=20))
def test_stopped_random_graphs_finish_running_nodes_and_start_no_more(seed: int) -> None:
    """Every node still gets a result."""
    rng = RandomGraph(seed)
    stop = threading.Event()
    last = random.Random(seed).randint(1, rng.size)
    work = rng._work

    def work_or_stop(key: int) -> int:
        if len(rng.order) + 1 >= last:
            stop.set()
        return work(key)

    rng._work = work_or_stop  # type: ignore[method-assign]
    results = rng.run(1, stop)
    assert set(results) == set(rng.in_order)
    assert len(rng.order) <= last
    expected = rng.expected()
    for key, result in results.items():
        if key in rng.order:
            assert result.state in ("done", "failed")
        elif result.state == "skipped":
            assert set(result.causes) <= set(expected[key][2])
        else:
            assert result.state == "cancelled" or expected[key][0] == "skipped"
    if len(rng.order) < last:
        assert reported(results) == expected, "the graph was never stopped"


@pytest.mark.parametrize("seed", sampling.choose(range(500, 600), sample=20))
def test_errors_in_random_graphs_name_both_nodes_and_nothing_runs(seed: int) -> None:
    """Injects a duplicate node, and an unknown dependency or a cycle."""
    rng = random.Random(seed)
    made = RandomGraph(seed)
    started: list[int] = []
    graph = IntGraph()
    fault = rng.choice(["unknown", "cycle"])
    low, high = sorted(rng.sample(range(made.size), 2)) if made.size > 1 else (0, 0)
    # Make an early node depend on a later one.
    first, last = made.in_order[low], made.in_order[high] if fault == "cycle" else 1000
    for key in made.added:
        after = [Edge(blocker) for blocker in made.edges[key]]
        after += [Edge(last, "put in")] if key == first else []
        after += [Edge(first)] if fault == "cycle" and key == last != first else []
        graph.add(Node(key, doing_number(started, key), after))
    with pytest.raises(GraphError, match="added twice") as caught:
        graph.add(Node(first, lambda: 0))
    assert caught.value.subject == str(first)
    with pytest.raises(GraphError) as caught:
        graph.run(made.workers)
    text = str(caught.value)
    if fault == "unknown":
        assert text == f"{first}: comes after 1000 (put in), which is not in the graph"
    else:
        assert text.startswith("a cycle, each comes after the next: ")
        path = re.sub(r" \(.*?\)", "", text.removeprefix("a cycle, each comes after the next: ")).split(" -> ")
        assert path[0] == path[-1]
        for key, blocker in itertools.pairwise(map(int, path)):
            assert blocker in made.edges[key] or {key, blocker} == {first, last}
    assert not started


def doing_number(started: list[int], key: int) -> Callable[[], int]:
    def run() -> int:
        started.append(key)
        return key

    return run


def test_hundreds_of_readiness_waits_block_no_worker() -> None:
    """With two workers, each of 200 nodes becomes ready only after all of them are applied."""
    applied: list[int] = []
    graph = IntGraph()
    for key in range(200):
        graph.add(Node(key, doing_number(applied, key), wait=lambda _seconds: len(applied) >= 200))
        graph.add(Node(1000 + key, lambda: 0, [Edge(key, need="ready")]))
    results = graph.run(2, poll=0.001)
    assert {result.state for result in results.values()} == {"done"}


def test_waiting_node_releases_its_worker_slot() -> None:
    """With one slot, the first node continues only after the second has run."""
    slots, second_ran = Slots(1), threading.Event()
    working, most = [0], [0]

    def first() -> bool:
        with slots.gives_up():
            return second_ran.wait(20)

    def work(name: int) -> bool:
        working[0] += 1
        most[0] = max(most[0], working[0])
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
    assert most == [1]


def test_ended_edge_accepts_failed_and_skipped_nodes() -> None:
    def late(_seconds: float) -> bool:
        raise TimeoutError("late")

    graph = TextGraph()
    graph.add(Node("broken", failing("broken")))
    graph.add(Node("skipped", str, [Edge("broken")]))
    graph.add(Node("late", lambda: "", wait=late))
    graph.add(Node("needs-late", str, [Edge("late", need="ready")]))
    after: list[Edge[str]] = [Edge(key, need="ended") for key in ("broken", "skipped", "late", "needs-late")]
    graph.add(Node("last", lambda: "done", after))
    results = graph.run(3, poll=0.001)
    assert list(results)[-1] == "last"
    assert results["last"] == NodeResult("done", "done")


def test_scheduling_work_grows_linearly_with_graph_size() -> None:
    def run(size: int) -> None:
        graph = IntGraph()
        for key in range(size):
            graph.add(Node(key, lambda: 0, [Edge(key // 2)] if key else []))
        assert {result.state for result in graph.run(8).values()} == {"done"}

    # Four times the nodes would be sixteen times the work if it were quadratic.
    assert calls_of(lambda: run(1000)) < 8 * calls_of(lambda: run(250))
