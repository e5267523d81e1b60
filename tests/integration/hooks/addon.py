"""The add-on of a hook test."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.chart_repository import write_chart
from tests.support.engine import AddonRun, Engine
from tests.support.hook_objects import ALL_EVENTS, HOOK_SUCCEEDED, hook, list_creates_and_deletes
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, namespace

EVENTS = [*ALL_EVENTS.split(","), "pre-rollback", "test"]
ONE_HOOK_PER_EVENT = [hook(config_map(event), event, HOOK_SUCCEEDED) for event in EVENTS]


@dataclass
class Addon:
    """An add-on in a namespace with the same name. `writes` holds the creations and deletions of the last sync."""

    name: str
    engine: Engine
    kube: Kube
    writes: list[str] = field(default_factory=list)

    @property
    def status(self) -> dict[str, Any]:
        return dict(self.kube.addon(self.name)["status"])

    def write(self, *objects: Object, version: int = 1, **fields: Any) -> None:
        """Set the source to the ConfigMap `app` and these objects."""
        self.engine.repository.addon(self.name, config_map("app", data={"version": str(version)}), *objects, **fields)

    def write_chart(self, *objects: Object, **fields: Any) -> None:
        """Set the source to a chart with these objects as its templates."""
        files = {"templates/all.yaml": yaml.safe_dump_all(objects, width=1000)}
        write_chart(self.engine.repository.path, self.name, "1.0.0", files)
        self.engine.repository.define(self.name, **fields)

    def create_live(self, *objects: Object) -> None:
        """Create the namespace and these objects without a sync."""
        self.kube.create(namespace(self.name), *objects, namespace=self.name)

    def sync(self) -> AddonRun:
        run = self.engine.sync()
        self.writes = list_creates_and_deletes(run.requests, self.name)
        return run[self.name]

    def synced_hooks(self) -> list[str]:
        """Sync, assert success, and return the names of the hooks that ran."""
        run = self.engine.sync().assert_synced()
        self.writes = list_creates_and_deletes(run.requests, self.name)
        return [hook_run.key.name for hook_run in run[self.name].result.hooks]

    def sync_with_hook_error(self) -> str:
        """Sync, assert that a hook fails, and return the error message."""
        result = self.sync().result
        assert (result.phase, result.code) == ("Error", Code.HOOK_FAILED), result.message
        return result.message

    def wait_for_running_pod(self) -> str:
        """Wait until a pod runs and return its name."""
        names: list[str] = []

        def has_running_pod() -> bool:
            pods = self.kube.list("pods", "test.io/outcome=hang", self.name)
            names.extend(pod["metadata"]["name"] for pod in pods if pod["status"]["phase"] == "Running")
            return bool(names)

        wait_until(has_running_pod, "a pod is running")
        return names[0]

    def finish_pod(self, outcome: str | None = None) -> None:
        """Let the hanging pod finish, by default successfully."""
        self.kube.label("pod", self.wait_for_running_pod(), {"test.io/outcome": outcome}, self.name)
