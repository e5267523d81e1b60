"""The add-on of an approval test."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_request_sync
from tests.support.engine import AddonRun, Engine, Result
from tests.support.hook_objects import hook
from tests.support.kube import Kube, Object
from tests.support.objects import config_map

APPROVED_DIGEST = "rendimiento.ai/approved-digest"
OLD, STEADY = config_map("old"), config_map("steady")


@dataclass(frozen=True)
class Reviewed:
    """An add-on in a namespace with the same name. Its ConfigMap `settings` holds its version."""

    name: str
    engine: Engine
    kube: Kube

    @property
    def version(self) -> str:
        """The live version."""
        return str(self.kube.get("configmap", "settings", self.name)["data"]["version"])

    @property
    def status(self) -> dict[str, Any]:
        return dict(self.kube.addon(self.name)["status"])

    def write(self, version: str, *objects: Object, **fields: Any) -> None:
        self.engine.repository.addon(self.name, config_map("settings", data={"version": version}), *objects, **fields)

    def review(self) -> dict[str, Any]:
        """Run a preview and return its plan file."""
        file = self.engine.directory / "plan.json"
        self.engine.sync(check=True, plan_file=file)
        return dict(json.loads(file.read_text()))

    def digest(self, plan: dict[str, Any]) -> str:
        return str(plan["addons"][self.name]["digest"])

    def sync(self, plan: dict[str, Any] | None = None, **options: Any) -> AddonRun:
        return self.engine.sync(expect_plan=plan, **options)[self.name]

    def request(self, digest: str | None = None, *, check: bool = False) -> Result:
        """Approve a digest, by default that of the preview in the Addon resource."""
        result = self.engine.call(addon_request_sync, name=self.name, expect_digest=digest, check=check)
        assert not result.get("failed"), result
        return result

    def set_sync_request(self, number: int) -> None:
        self.kube.patch("radd", self.name, {"spec": {"syncRequest": number}})

    def edit(self, name: str, **data: str) -> None:
        """Change a live ConfigMap."""
        self.kube.patch("configmap", name, {"data": data}, self.name)

    def exists(self, name: str) -> bool:
        return self.kube.find("configmap", name, self.name) is not None


def assert_synced(run: AddonRun) -> None:
    assert run.result.phase == "Synced", run.result.message


def assert_unchanged(run: AddonRun, phase: str, code: Code | None) -> str:
    """Assert that the run changed nothing and ended with this phase and reason code. Return its message."""
    assert (run.result.phase, run.result.code, run.result.changed) == (phase, code, False), run.result.message
    return run.result.message


def assert_idle(run: AddonRun) -> None:
    """Assert that the add-on was up to date, so the run did not reconcile it."""
    assert_unchanged(run, "", None)


def assert_rejected(run: AddonRun, code: Code = Code.PLAN_CHANGED) -> str:
    """Assert that the review gate stopped the add-on. Return the message."""
    return assert_unchanged(run, "Error", code)


def assert_waiting(run: AddonRun, code: Code = Code.APPROVAL_REQUIRED) -> str:
    """Assert that the add-on is waiting for a sync request. Return the message."""
    return assert_unchanged(run, "OutOfSync", code)


def versioned_hook(event: str, version: str) -> Object:
    return hook(config_map(event, data={"version": version}), event)


def hook_outcomes(run: AddonRun) -> list[str]:
    return [f"{hook_run.key.name} {hook_run.outcome}" for hook_run in run.result.hooks]
