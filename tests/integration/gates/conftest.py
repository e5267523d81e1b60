"""Fixtures for the approval tests."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count

import pytest

from tests.integration.gates.reviewed import OLD, STEADY, Reviewed, assert_synced
from tests.support.engine import Engine
from tests.support.kube import Kube

_NUMBERS = count()


@pytest.fixture
def app(engine: Engine, kube: Kube, request: pytest.FixtureRequest) -> Iterator[Reviewed]:
    """Provide an add-on that is not defined yet."""
    yield Reviewed(f"gates-{request.path.stem.rpartition('_')[2]}-{next(_NUMBERS)}", engine, kube)
    # Every run reads all Addon resources, so leaving this one would slow down later tests.
    kube.request("DELETE", "/apis/rendimiento.ai/v1alpha1/addons")


@pytest.fixture
def upgrade(app: Reviewed) -> Reviewed:
    """Install version 1. Version 2 in git updates `settings`, prunes `old` and does not change `steady`."""
    app.write("1", OLD, STEADY)
    assert_synced(app.sync())
    app.write("2", STEADY)
    return app
