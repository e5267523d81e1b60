"""The return values and reason codes of `addon_status`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import Invocation, call_entry_point
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import addon_status
from tests.support.fake_run import FakeRun

SPEC: dict[str, Any] = addon_status.ARGUMENT_SPEC


@pytest.fixture
def fake(tmp_path: Path) -> FakeRun:
    return FakeRun(tmp_path / "run").add("web", items=[])


def call(fake: FakeRun, *, check: bool = False, **options: Any) -> dict[str, Any]:
    defaults = {name: option.get("default") for name, option in SPEC.items()}
    parameters = defaults | {"run": str(fake.run.directory.path), "name": "web", **options}
    return call_entry_point(addon_status, parameters, Invocation(check, False, lambda _: None))


@pytest.mark.case("B70")
@pytest.mark.parametrize("state", SPEC["state"]["choices"])
def test_successful_and_failed_steps_return_the_same_values(fake: FakeRun, state: str) -> None:
    success = call(fake, check=True, state=state, phase="Synced")
    failure = call(FakeRun(fake.directory.path.with_name("other")), state=state, phase="Synced", run="/nowhere")

    assert success.keys() - {"changed", "report", "ansible_stats"} == set(addon_status.RETURNS[state])
    assert failure.keys() == {"changed", "failed", "msg", "reason", *addon_status.RETURNS[state]}
    assert failure["reason"] == Code.RUN_DIRECTORY_ERROR


@pytest.mark.parametrize(
    ("phase", "reason", "code"),
    [
        ("Error", "HookFailed", Code.HOOK_FAILED),
        ("Suspended", "Paused", Code.PAUSED),
        ("Synced", "", Code.SYNCED),
        ("Suspended", "", Code.SUSPENDED),
        ("Blocked", "", Code.UNEXPECTED_ERROR),
        ("Error", "Could not find or access uninstall.yml", Code.UNEXPECTED_ERROR),
    ],
)
def test_end_saves_reason_or_default_of_phase(fake: FakeRun, phase: str, reason: str, code: Code) -> None:
    result = call(fake, state="end", phase=phase, reason=reason, message="text")

    assert result == {"changed": False, "phase": phase, "reason": code, "message": "text"}
    assert fake.directory.load_result("web").code is code


@pytest.mark.parametrize(("state", "function"), [("end", "finish_reconcile"), ("release", "release_lock")])
def test_unexpected_error_in_end_or_release_fails_only_the_summary(
    fake: FakeRun, monkeypatch: pytest.MonkeyPatch, state: str, function: str
) -> None:
    monkeypatch.setattr(addon_status, function, lambda *_: 1 / 0)

    assert "failed" not in call(fake, state=state, phase="Synced")
    assert "ZeroDivisionError" in fake.directory.load_result("web").finalize_error
    assert call(fake, state="summary")["reason"] == Code.RUN_FAILED
