"""Tests for deciding which capabilities affect a render."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import (
    Capabilities,
    CapabilityUsage,
)

BEFORE = Capabilities("v1", frozenset({"apps/v1", "policy/v1"}))
AFTER = Capabilities("v1", frozenset({"apps/v1", "policy/v1", "own.io/v1", "own.io/v1/Thing"}), is_upgrade=True)
OTHER = Capabilities("v1", frozenset({"apps/v1", "other.io/v1"}))
OWN = ("own.io/v1", "own.io/v1/Thing")


@pytest.mark.parametrize(
    ("usage", "first", "second", "same"),
    [
        (CapabilityUsage(), BEFORE, AFTER, True),
        (CapabilityUsage(), BEFORE, OTHER, True),
        (CapabilityUsage(uses_is_upgrade=True), BEFORE, AFTER, False),
        (CapabilityUsage(("policy/v1",)), BEFORE, AFTER, True),
        (CapabilityUsage(("policy/v1",)), BEFORE, OTHER, False),
        (CapabilityUsage(("own.io/v1",)), BEFORE, AFTER, False),
        (CapabilityUsage(None), BEFORE, OTHER, False),
        # The chart's own CRDs exist after the first sync, and count as installed before it.
        (CapabilityUsage(None, provided_api_versions=OWN), BEFORE, AFTER, True),
        (CapabilityUsage(("own.io/v1",), provided_api_versions=OWN), BEFORE, AFTER, True),
    ],
)
def test_only_capabilities_used_by_chart_distinguish_clusters(
    usage: CapabilityUsage, first: Capabilities, second: Capabilities, same: bool
) -> None:
    assert (usage.evaluate(first) == usage.evaluate(second)) is same


def test_used_capabilities_are_sorted_json() -> None:
    cluster = BEFORE.with_api_versions(OWN)
    assert CapabilityUsage(None, uses_is_upgrade=True).evaluate(cluster) == {
        "apiVersions": ["apps/v1", "own.io/v1", "own.io/v1/Thing", "policy/v1"],
        "upgrade": False,
    }
    assert CapabilityUsage().evaluate(cluster) == {"apiVersions": [], "upgrade": None}
