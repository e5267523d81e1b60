"""Fixtures for the hook tests."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count

import pytest

from tests.integration.hooks.addon import Addon
from tests.support.engine import Engine
from tests.support.kube import Kube

_NUMBERS = count()


@pytest.fixture
def addon(engine: Engine, kube: Kube, request: pytest.FixtureRequest) -> Iterator[Addon]:
    yield Addon(f"hooks-{request.path.stem.rpartition('_')[2]}-{next(_NUMBERS)}", engine, kube)
    # Every run reads all Addon resources, so leaving this one would slow down later tests.
    kube.request("DELETE", "/apis/rendimiento.ai/v1alpha1/addons")
