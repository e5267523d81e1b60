"""One add-on in a repository of its own, with somebody who reviews and approves its changes."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.cluster.access import AccessOptions
from ansible_collections.rendimiento.addons.plugins.module_utils.model.expectation import read_expectation
from ansible_collections.rendimiento.addons.plugins.module_utils.steps.sync_requests import SyncRequest, request_sync
from local_cluster import Cluster
from tests.integration.engine import AddonRun, Engine
from tests.integration.kubectl import Kubectl, Object
from tests.integration.objects import config_map
from tests.integration.stage import Stage


class Reviewed:
    """The add-on has a ConfigMap ``settings`` that tells its version, in a namespace of its name."""

    def __init__(self, folder: Path, name: str, cluster: Cluster, kubectl: Kubectl) -> None:
        self.name = name
        self.stage = Stage.of(folder, name, cluster, kubectl)
        self.kubectl = kubectl
        self._plan_file = folder / "plan.json"
        self.stage.repository.write(f"{self.stage.repository.folder}/.keep", "")

    def commit(self, version: str, *more: Object, **fields: Any) -> str:
        self.stage.addon(self.name, config_map("settings", data={"version": version}), *more, **fields)
        return self.stage.repository.commit()

    def review(self) -> dict[str, Any]:
        """The JSON plan of a preview."""
        replace(self.stage.engine, plan_file=str(self._plan_file)).run(check=True)
        document: dict[str, Any] = json.loads(self._plan_file.read_text())
        return document

    def engine(self, plan: Any = None, digest: Any = None) -> Engine:
        return replace(self.stage.engine, expectation=read_expectation(plan, digest))

    def sync(self, plan: Any = None, digest: Any = None, meanwhile: Callable[[], object] = lambda: None) -> AddonRun:
        return self.engine(plan, digest).run(check=False, meanwhile=meanwhile)[self.name]

    def request(self, digest: str | None = None, *, check: bool = False) -> SyncRequest:
        access = AccessOptions(kubeconfig=str(self.stage.engine.kubeconfig))
        [made] = request_sync(access, self.name, read_expectation(None, digest), check=check)
        return made

    def raise_counter(self, number: int) -> None:
        self.kubectl.merge("radd", self.name, {"spec": {"syncRequest": number}})

    def edit(self, name: str, **data: str) -> None:
        """Change a ConfigMap by hand."""
        self.kubectl.merge("configmap", name, {"data": data}, self.name)

    def has(self, name: str) -> bool:
        return self.kubectl.find("configmap", name, self.name) is not None

    @property
    def version(self) -> str:
        return str(self.kubectl.get("configmap", "settings", self.name)["data"]["version"])

    @property
    def status(self) -> dict[str, Any]:
        return dict(self.kubectl.record(self.name)["status"])
