"""Tests for dependencies between add-ons."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import ObjectResult, Outcome
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.dependencies import (
    bundles_of_dependencies,
    changed_dependency,
    dependencies,
    failed_dependency,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.fake_run import FakeRun


@pytest.fixture
def chain(run: FakeRun) -> FakeRun:
    """app -> (db, cache), db -> operator, cache -> operator; old and broken are not part of the run."""
    run.add("operator").add("db", dependsOn=["operator"]).add("cache", dependsOn=["operator"])
    run.add("app", dependsOn=["db", "cache"])
    run.add("old", here=False, dependsOn=["operator"]).add_invalid("broken")
    return run.add("mixed", dependsOn=["old", "broken"])


@pytest.mark.parametrize(
    ("name", "found"),
    [
        ("operator", []),
        ("db", ["operator"]),
        ("app", ["db", "cache", "operator"]),
        ("mixed", ["old", "broken", "operator"]),
        ("broken", []),
        ("nobody", []),
    ],
)
def test_lists_direct_dependencies_first_without_duplicates(chain: FakeRun, name: str, found: list[str]) -> None:
    assert dependencies(chain.session, name) == found


def test_returns_bundles_of_rendered_dependencies_only(chain: FakeRun) -> None:
    assert [bundle.name for bundle in bundles_of_dependencies(chain.session, "mixed")] == ["operator"]


def test_finds_changed_transitive_dependency(chain: FakeRun) -> None:
    assert changed_dependency(chain.session, "app") == ""
    chain.outcome(Outcome("operator", pruned=[ObjectResult(ObjectKey("", "ConfigMap", "web", "a"))]))
    assert changed_dependency(chain.session, "app") == "operator"
    assert changed_dependency(chain.session, "operator") == ""


@pytest.mark.parametrize(
    ("outcome", "reason"),
    [
        (Outcome("db", phase="Synced"), ""),
        (Outcome("db"), ""),
        (Outcome("db", phase="Blocked"), ""),
        (Outcome("db", phase="OutOfSync"), ""),
        (Outcome("db", phase="Suspended"), ""),
        (Outcome("db", phase="Error"), "depends on db, which failed"),
        (Outcome("db", skipped="depends on operator, which failed"),
         "depends on db, which was skipped: depends on operator, which failed"),
        (Outcome("operator", phase="Error"), ""),
    ],
)  # fmt: skip
def test_skips_addon_when_direct_dependency_failed_or_was_skipped(
    chain: FakeRun, outcome: Outcome, reason: str
) -> None:
    assert failed_dependency(chain.outcome(outcome).session, "app") == reason


def test_skips_addon_with_invalid_dependency(chain: FakeRun) -> None:
    assert failed_dependency(chain.session, "mixed") == "depends on broken, whose definition is invalid"
