"""A plan is redacted when it is built, because reports display its diffs and messages as they are."""

from __future__ import annotations

from dataclasses import replace

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import HookPlan
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan import builder
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.plan.diffs import DiffCollector
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync import helm_test
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import build_plan_request
from tests.support.fake_run import FakeRun, make_item, make_key
from tests.support.objects import config_map, secret

PASSWORD = "correct-horse-battery"
TEXT = f"marker {PASSWORD}"
SECRET = secret("login", "web", {"password": PASSWORD})


def test_messages_are_redacted(run: FakeRun, monkeypatch: pytest.MonkeyPatch) -> None:
    item = make_item("a", "blocked", reason=Reason(Code.REJECTED, error=TEXT), warnings=[TEXT])
    monkeypatch.setattr(builder, "_OBJECT_PASSES", [lambda plan, _: replace(plan, items=[item])])
    monkeypatch.setattr(builder, "plan_hooks", lambda plan, _: replace(plan, hooks=HookPlan(pending=[item])))
    addon = run.add("web", objects=[SECRET]).addon("web")
    assert addon.bundle

    plan = builder.build_plan(build_plan_request(addon, addon.bundle))

    messages = [text for item in (*plan.items, *plan.hooks.pending) for text in (item.message, *item.warnings)]
    assert ["marker <secret " in text for text in messages] == [True] * 4


def test_diff_hides_value_of_secret_in_other_object(run: FakeRun) -> None:
    """The Secret is being pruned, so the bundle does not have it."""
    run.add("web", items=[make_item("copy", "create")])
    diffs = DiffCollector()
    diffs.add(make_key("copy"), None, config_map("copy", "web", {"key": TEXT}))
    diffs.add(make_key("login", "Secret"), SECRET, None)

    (item,) = diffs.attach_diffs(run.get_plan("web"), run.addon("web").redactor).items

    assert "marker <secret " in str(item.diff)
    assert PASSWORD not in str(item.diff)


def test_plan_of_test_hooks_is_redacted(run: FakeRun, monkeypatch: pytest.MonkeyPatch) -> None:
    hook = make_item("a", "create", "simulated", reason=Reason(Code.HOOK_NOT_CHECKED, error=TEXT))
    monkeypatch.setattr(helm_test, "build_hook_plan", lambda *_: HookPlan("test", pending=[hook]))

    helm_test.plan_tests(run.add("web", objects=[SECRET], status={"appliedHash": "digest"}).addon("web"))

    assert "marker <secret " in run.get_plan("web").hooks.pending[0].message
