"""The next run completes a killed sync, and no object is ever missing from the inventory."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import pytest

from tests.integration.resilience.scenario import Expected, Scenario
from tests.support import sampling
from tests.support.child_process import KillPoint, runtime_directory, sync_in_child, sync_until_killed
from tests.support.timeouts import FAST_TIMEOUTS

pytestmark = pytest.mark.long

POINTS = 25
_FRACTIONS = [number / (POINTS - 1) for number in range(POINTS)]
# Where the sync of each version is killed: 0 is before its first write, and 1 is after its last.
POSITIONS = list(zip(_FRACTIONS, sampling.create_rng("kill points").sample(_FRACTIONS, POINTS), strict=True))


@pytest.mark.parametrize(
    "positions",
    sampling.choose(POSITIONS, sample=5),
    ids=lambda positions: "-".join(f"{1000 * position:.0f}" for position in positions),
)
def test_next_run_completes_a_killed_sync(
    new_scenario: Callable[[str], Scenario],
    expected: list[Expected],
    positions: tuple[float, float],
    request: pytest.FixtureRequest,
) -> None:
    scenario = new_scenario(f"killed-at-{request.node.callspec.id}")
    # The lock of a process that has exited must be taken over without waiting.
    short_lock_wait = replace(scenario.engine, timeouts=replace(FAST_TIMEOUTS, lock_wait=1))
    for commit, baseline, position in zip(scenario.versions, expected, positions, strict=True):
        commit()
        write, after = divmod(round(position * (2 * baseline.writes - 1)), 2)
        point = KillPoint(write + 1, after=bool(after))

        assert sync_until_killed(scenario.engine, point) is None, f"the run did not reach {point}"
        assert not scenario.snapshot().untracked_objects

        sync_in_child(short_lock_wait).assert_synced().assert_succeeded()
        assert scenario.snapshot().state == baseline.state, point
        assert not list(runtime_directory(scenario.engine).iterdir()), "the killed run's credentials are still on disk"
