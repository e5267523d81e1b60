"""Convert results and errors to task results, and redact them."""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import HookError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import AddonContext
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.base import (
    Invocation,
    Result,
    call_entry_point,
    redact_no_log_values,
    run_step,
)
from tests.support.fake_run import FakeRun
from tests.support.objects import secret

SECRET = "correct-horse-0123456789"


def call_step(directory: Path, step: Callable[[AddonContext], Result], value: str = SECRET) -> dict[str, Any]:
    """Run a step for an add-on that has a Secret with this value, and return the task result."""
    run = FakeRun(directory).add("web", objects=[secret("credentials", "web", {"password": value})]).run
    entry_point: Any = SimpleNamespace(RETURNS=("counts", "diff"), call=partial(run_step, step=step))
    parameters = {"run": str(run.directory.path), "name": "web"}
    return call_entry_point(entry_point, parameters, Invocation(False, False, lambda _: None))


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        (Result(), {"changed": False}),
        (Result(changed=True, values={"run": "/x"}), {"changed": True, "run": "/x"}),
        (Result(diff=[{"prepared": "x"}], report=["r"], warnings=["w"]),
         {"changed": False, "diff": [{"prepared": "x"}], "report": ["r"], "warnings": ["w"]}),
        (Result(diff=[]), {"changed": False, "diff": []}),
        (Result(stats={"a": 1}),
         {"changed": False, "ansible_stats": {"data": {"a": 1}, "per_host": False, "aggregate": True}}),
        (Result(changed=True, error="failed", code=Code.HOOK_FAILED),
         {"changed": True, "failed": True, "msg": "failed", "reason": "HookFailed"}),
    ],
)  # fmt: skip
def test_result_converts_to_ansible_format(result: Result, expected: dict[str, Any]) -> None:
    assert result.to_ansible() == expected


def test_step_result_is_redacted_by_default(tmp_path: Path) -> None:
    text = f"got {SECRET}"
    step_result = Result(
        values={"new": [{"value": text}]}, report=[text], warnings=[text], stats={"a": text}, error=text
    )

    result = json.dumps(call_step(tmp_path, lambda _: step_result))

    assert SECRET not in result
    assert result.count("got <secret ") == 5


@pytest.mark.parametrize(
    "name",
    ["commit", "digest", "gate", "gate_reason", "path", "phase", "post_event", "pre_event", "reason", "replanned",
     "source"],
)  # fmt: skip
def test_compared_value_is_kept_even_if_it_equals_a_secret(tmp_path: Path, name: str) -> None:
    assert call_step(tmp_path, lambda _: Result(values={name: SECRET}))[name] == SECRET


@pytest.mark.parametrize(
    ("error", "code"),
    [(HookError(f"got {SECRET}"), Code.HOOK_FAILED), (ValueError(SECRET), Code.UNEXPECTED_ERROR)],
)
def test_exception_becomes_redacted_failure_with_reason(tmp_path: Path, error: Exception, code: Code) -> None:
    def step(_addon: AddonContext) -> Result:
        raise error

    result = call_step(tmp_path, step)

    assert SECRET not in result.pop("msg")
    assert result == {"changed": False, "failed": True, "reason": code, "counts": None, "diff": []}


def test_saved_error_is_redacted_before_it_is_truncated(tmp_path: Path) -> None:
    def step(addon: AddonContext) -> Result:
        with pytest.raises(HookError), addon.capture_failure():
            raise HookError(f"{'x' * 1970} {SECRET}")
        return Result(values={"message": addon.load_result().message})

    assert "correct-horse" not in call_step(tmp_path, step)["message"]


def test_redacts_no_log_values_at_any_depth() -> None:
    result = {"msg": "token abc-123 expired", "items": [{"token": "abc-123"}, ("abc-123!",)], "rc": 1, "diff": None}

    assert redact_no_log_values(result, {"abc-123"}) == {
        "msg": "token ******** expired",
        "items": [{"token": "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"}, ["********!"]],
        "rc": 1,
        "diff": None,
    }


def test_redacts_whole_no_log_value_that_contains_another() -> None:
    assert redact_no_log_values("got abc-123", ["abc", "abc-123"]) == "got ********"


def test_empty_no_log_value_redacts_nothing() -> None:
    assert redact_no_log_values(["", "text"], {""}) == ["", "text"]
