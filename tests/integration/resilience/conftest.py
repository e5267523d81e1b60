"""Fixtures for injecting faults into the syncs of a scenario."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from local_cluster import Cluster
from tests.integration.resilience.scenario import Expected, Scenario
from tests.support.child_process import sync_in_child
from tests.support.engine import Engine
from tests.support.fault_proxy import FaultProxy
from tests.support.kube import Kube


@pytest.fixture(scope="module")
def new_scenario(new_engine: Callable[[], Engine], kube: Kube) -> Callable[[str], Scenario]:
    return lambda name: Scenario(name, new_engine(), kube)


@pytest.fixture(scope="module")
def expected(new_scenario: Callable[[str], Scenario], request: pytest.FixtureRequest) -> list[Expected]:
    """Return the result of each version of a scenario without faults."""
    scenario = new_scenario(request.path.stem.replace("_", "-"))
    results = []
    for commit in scenario.versions:
        commit()
        run = sync_in_child(scenario.engine).assert_synced()
        results.append(Expected(scenario.snapshot().state, run.writes))
    return results


@pytest.fixture
def proxy(cluster: Cluster, tmp_path: Path) -> Iterator[FaultProxy]:
    """Start a proxy in front of the cluster. It injects no faults until its `policy` is set."""
    with FaultProxy(cluster.kubeconfig, tmp_path) as proxy:
        yield proxy
