"""Choose the seed and the size of randomized tests.

TEST_SEED=<number> selects other samples, and TEST_FULL=1 runs the full counts. Every run prints both.
"""

from __future__ import annotations

import os
import random
from collections.abc import Sequence
from typing import TypeVar

T = TypeVar("T")

# Fixed by default, so that the result of a run depends only on the commit.
SEED = int(os.environ.get("TEST_SEED") or 1)
FULL = os.environ.get("TEST_FULL", "") not in ("", "0")


def count(*, sample: int, full: int) -> int:
    """Return the number of cases to run."""
    return full if FULL else sample


def create_rng(purpose: str) -> random.Random:
    """Return a random generator that depends only on the seed and the purpose."""
    return random.Random(f"{SEED}/{purpose}")


def choose(cases: Sequence[T], *, sample: int) -> list[T]:
    """Return a sample of the cases in their original order, or all of them in a full run."""
    if FULL or sample >= len(cases):
        return list(cases)
    return [cases[index] for index in sorted(create_rng(str(len(cases))).sample(range(len(cases)), sample))]
