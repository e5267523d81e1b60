"""For random pairs of a live state and a source, the sync makes exactly the changes that the preview showed.

The sample is one round with one pair per trait. TEST_FULL=1 runs nine rounds. To repeat a single pair:

    GENERATED_PAIR=<seed>:<number> pytest tests/integration/plan_equals_apply
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    resolve_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from local_cluster import Cluster
from tests.integration.plan_equals_apply.checks import get_items, list_problems
from tests.integration.plan_equals_apply.generated_objects import GROUP, gadget_crd
from tests.integration.plan_equals_apply.generated_pairs import TRAITS, generate
from tests.integration.plan_equals_apply.rounds import Observation, run_round
from tests.support import sampling
from tests.support.engine import Engine
from tests.support.kube import Kube, wait_until

pytestmark = pytest.mark.long

MAX_UNVERIFIED_SHARE = 0.05
MIN_SYNCED_SHARE = 0.85
"""Not 1, because the API server rejects some random objects."""

ONLY_PAIR = [int(part) for part in os.environ.get("GENERATED_PAIR", "").split(":") if part]
SEEDS = ONLY_PAIR[:1] or [sampling.SEED + offset for offset in range(sampling.count(sample=1, full=9))]
NUMBERS = ONLY_PAIR[1:] or list(range(len(TRAITS)))

needs_whole_round = pytest.mark.skipif(len(NUMBERS) == 1, reason="GENERATED_PAIR selects a single pair")


@pytest.fixture(scope="module")
def client(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Client:
    directory = tmp_path_factory.mktemp("credentials")
    return Client(resolve_credentials(ConnectionOptions(kubeconfig=str(cluster.kubeconfig))), cert_dir=directory)


@pytest.fixture(scope="module", params=SEEDS, ids="seed-{}".format)
def observations(
    request: pytest.FixtureRequest, new_engine: Callable[[], Engine], kube: Kube, client: Client
) -> dict[int, Observation]:
    """Run one round and return its observations by pair number."""
    kube.apply(gadget_crd())
    wait_until(lambda: all(kube.serves(f"gadgets.{name}.{GROUP}") for name in ("v1", "v1beta1")), "Gadget is served")
    pairs = [generate(request.param, number) for number in NUMBERS]
    return {observed.pair.number: observed for observed in run_round(new_engine(), kube, client, pairs)}


@pytest.mark.parametrize("number", NUMBERS, ids=lambda number: f"{number}-{TRAITS[number].replace(' ', '-')}")
def test_sync_matches_preview(observations: dict[int, Observation], number: int) -> None:
    pair, problems = observations[number].pair, list_problems(observations[number])

    assert not problems, "\n".join(
        [f"GENERATED_PAIR={pair.seed}:{number}", *(f"* {problem}" for problem in problems), str(pair)]
    )


@needs_whole_round
def test_round_covers_every_action_and_phase(observations: dict[int, Observation]) -> None:
    """A round in which nothing changes would pass trivially."""
    pairs = list(observations.values())
    items = [item for observed in pairs for item in get_items(observed.sync.final_plan)]
    synced = [observed.synced for observed in pairs if not observed.pair.blocked]

    assert {item.action for item in items} >= {"create", "update", "adopt", "prune", "keep", "unchanged", "blocked"}
    assert {item.verdict for item in items} >= {"verified", "simulated"}
    assert {observed.sync.result.phase for observed in pairs} == {"Synced", "Blocked", "Error"}
    assert sum(synced) / len(synced) >= MIN_SYNCED_SHARE
    assert any(item.ownership.takeovers for item in items)
    assert sum(len(observed.pair.edits) - len(observed.rejected_edits) for observed in pairs) > len(pairs)


@needs_whole_round
def test_preview_verifies_almost_every_object(observations: dict[int, Observation]) -> None:
    plans = [observed.preview.first_plan for observed in observations.values() if not observed.pair.unverifiable]
    verdicts = Counter(item.verdict for plan in plans for item in get_items(plan))

    assert verdicts["simulated"] + verdicts["unknown"] <= MAX_UNVERIFIED_SHARE * verdicts.total(), verdicts
