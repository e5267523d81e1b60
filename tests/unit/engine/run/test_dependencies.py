"""Tests for dependencies between add-ons."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.dependencies import (
    find_failed_dependency,
    has_changed_dependency,
    list_dependencies,
    load_dependency_bundles,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey
from tests.support.fake_run import FakeRun

OPERATOR_FAILED = Reason(Code.DEPENDENCY_FAILED, addon="operator")


@pytest.fixture
def chain(run: FakeRun) -> FakeRun:
    """Return a run with a diamond of dependencies, an excluded add-on and an invalid one."""
    run.add("operator").add("db", dependsOn=["operator"]).add("cache", dependsOn=["operator"])
    run.add("app", dependsOn=["db", "cache"])
    run.add("old", selected=False, dependsOn=["operator"]).add_invalid("broken")
    return run.add("mixed", dependsOn=["old", "broken"])


@pytest.mark.parametrize(
    ("name", "dependencies"),
    [
        ("operator", []),
        ("db", ["operator"]),
        ("app", ["db", "cache", "operator"]),
        ("mixed", ["old", "broken", "operator"]),
        ("broken", []),
        ("unknown", []),
    ],
)
def test_lists_direct_dependencies_first_without_duplicates(chain: FakeRun, name: str, dependencies: list[str]) -> None:
    assert list_dependencies(chain.addon(name)) == dependencies


def test_returns_bundles_of_rendered_dependencies_only(chain: FakeRun) -> None:
    assert [bundle.name for bundle in load_dependency_bundles(chain.addon("mixed"))] == ["operator"]


def test_finds_changed_transitive_dependency(chain: FakeRun) -> None:
    assert not has_changed_dependency(chain.addon("app"))
    chain.set_outcome(AddonResult("operator", pruned=[ObjectKey("", "ConfigMap", "web", "a")]))
    assert has_changed_dependency(chain.addon("app"))
    assert not has_changed_dependency(chain.addon("operator"))


@pytest.mark.parametrize(
    ("result", "reason"),
    [
        (AddonResult("db", phase="Synced"), None),
        (AddonResult("db"), None),
        (AddonResult("db", phase="Blocked"), None),
        (AddonResult("db", phase="OutOfSync"), None),
        (AddonResult("db", phase="Suspended"), None),
        (AddonResult("db", phase="Error"), Reason(Code.DEPENDENCY_FAILED, addon="db")),
        (AddonResult("db", skip_reason=OPERATOR_FAILED),
         Reason(Code.DEPENDENCY_SKIPPED, addon="db", detail=OPERATOR_FAILED)),
        (AddonResult("operator", phase="Error"), None),
    ],
)  # fmt: skip
def test_skips_addon_when_direct_dependency_failed_or_was_skipped(
    chain: FakeRun, result: AddonResult, reason: Reason | None
) -> None:
    assert find_failed_dependency(chain.set_outcome(result).addon("app")) == reason


def test_skips_addon_with_invalid_dependency(chain: FakeRun) -> None:
    assert find_failed_dependency(chain.addon("mixed")) == Reason(Code.DEPENDENCY_INVALID, addon="broken")
