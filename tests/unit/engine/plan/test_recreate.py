"""Tests for skipping the dependents of an object with an immutable change."""

from __future__ import annotations

from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Blockers, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.recreate import skip_dependents
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import build_plan_request
from tests.support.fake_run import FakeRun, make_config_map, make_item, make_key

IMMUTABLE = Blockers(immutable_fields=["data"])
ROOT = make_item("root", "blocked", blockers=IMMUTABLE)
REJECTED = Reason(Code.REJECTED, error="unknown field")


def depends_on(name: str, dependency: str) -> dict[str, Any]:
    manifest = make_config_map(name)
    manifest["metadata"]["annotations"] = {"rendimiento.ai/depends-on": f"/ConfigMap/web/{dependency}"}
    return manifest


def list_skipped_dependents(run: FakeRun, *items: PlanItem) -> list[str]:
    """Run the pass, check that it changes only the items that it skips, and return their names."""
    objects = [
        make_config_map("root"),
        depends_on("child", "root"),
        depends_on("grandchild", "child"),
        make_config_map("other"),
        depends_on("other-child", "other"),
    ]
    addon = run.add("app", objects=objects, items=items).addon("app")
    assert addon.bundle
    plan = skip_dependents(run.get_plan("app"), build_plan_request(addon, addon.bundle))
    changed = [after for before, after in zip(items, plan.items, strict=True) if before != after]
    for item in changed:
        assert (item.action, item.verdict, item.is_skipped) == ("blocked", "verified", True)
        assert item.blockers.blocked_by == make_key("root")
        assert item.reason == Reason(Code.BLOCKED_BY_OBJECT, object="ConfigMap web/root")
    return [item.key.name for item in changed]


def test_skips_direct_dependent(run: FakeRun) -> None:
    assert list_skipped_dependents(run, ROOT, make_item("child", "update")) == ["child"]


def test_skips_dependent_of_unchanged_dependent(run: FakeRun) -> None:
    items = [make_item("child"), make_item("grandchild", "update"), make_item("other", "update")]
    assert list_skipped_dependents(run, ROOT, *items) == ["grandchild"]


def test_skips_rejected_and_unverified_dependents(run: FakeRun) -> None:
    items = [make_item("child", "blocked", reason=REJECTED), make_item("grandchild", "update", "unknown")]
    assert list_skipped_dependents(run, ROOT, *items) == ["child", "grandchild"]


def test_replaced_or_rejected_object_does_not_block_dependents(run: FakeRun) -> None:
    for root in (make_item("root", "replace", blockers=IMMUTABLE), make_item("root", "blocked", reason=REJECTED)):
        assert list_skipped_dependents(run, root, make_item("child", "update")) == []


def test_immutable_object_does_not_block_unrelated_objects(run: FakeRun) -> None:
    assert list_skipped_dependents(run, ROOT, make_item("other", "create"), make_item("other-child", "create")) == []
