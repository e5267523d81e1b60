"""Fixtures for the adoption tests."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count

import pytest

from local_cluster import Cluster
from tests.integration.adopt.sites import Site
from tests.support.engine import Engine
from tests.support.kube import Kube

_NUMBERS = count()


@pytest.fixture
def site(engine: Engine, kube: Kube, cluster: Cluster, request: pytest.FixtureRequest) -> Iterator[Site]:
    yield Site.create(f"adopt-{request.path.stem.rpartition('_')[2]}-{next(_NUMBERS)}", engine, kube, cluster)
    # Every run reads all Addon resources, so leaving this one would slow down later tests.
    kube.request("DELETE", "/apis/rendimiento.ai/v1alpha1/addons")
