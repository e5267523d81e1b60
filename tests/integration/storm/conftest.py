"""Fixtures for storm tests."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.integration.storm.storms import STATE_NAMESPACE, has_saved_state
from tests.support.kube import Kube


@pytest.fixture
def _end_storm(kube: Kube) -> Iterator[None]:
    """Remove the add-ons and the storm after a test, because a storm belongs to the whole cluster."""
    yield
    kube.request("DELETE", "/apis/rendimiento.ai/v1alpha1/addons")
    if has_saved_state(kube):
        kube.delete("secret", "addon-storm-state", STATE_NAMESPACE)
