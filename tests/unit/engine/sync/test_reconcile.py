"""Decide how to continue with an add-on when its turn comes."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync import reconcile
from tests.support.fake_run import FakeRun


def test_skips_addon_whose_dependency_failed_after_planning(run: FakeRun, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reconcile, "acquire_lock", lambda _: pytest.fail("a skipped add-on must not take the lock"))
    run.add("db").add("app", dependsOn=["db"]).set_outcome(AddonResult("db", phase="Error"))
    reason = Reason(Code.DEPENDENCY_FAILED, addon="db")

    assert reconcile.begin_reconcile(run.addon("app")) == reconcile.ReconcileDecision("skip", reason)
    assert run.directory.load_result("app").skip_reason == reason
