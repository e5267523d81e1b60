"""Append each call of one of the collection's modules to the file named by RECORD_STEPS, as a JSON line."""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

_ARGUMENTS = ("name", "state", "phase", "stage", "event")


class CallbackModule(CallbackBase):  # type: ignore[misc]
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "record_steps"

    def v2_runner_on_ok(self, result: Any, **_options: Any) -> None:
        if not result.task.loop:
            self.v2_runner_item_on_ok(result)

    def v2_runner_item_on_ok(self, result: Any) -> None:
        task = result.task
        if task.action.startswith("rendimiento.addons.") and "RECORD_STEPS" in os.environ:
            arguments = {name: str(task.args[name]) for name in _ARGUMENTS if name in task.args}
            with Path(os.environ["RECORD_STEPS"]).open("a") as file:
                file.write(json.dumps({"action": task.action, "args": arguments, "result": result.result}) + "\n")

    v2_runner_on_failed = v2_runner_on_ok
    v2_runner_item_on_failed = v2_runner_item_on_ok
