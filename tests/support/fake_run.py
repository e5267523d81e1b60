"""Build a run directory with the files that earlier steps would have written, without a cluster."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import AddonDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import (
    AppliedState,
    EntryState,
    Inventory,
    InventoryEntry,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Action, Plan, PlanItem, Verdict
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import AddonResource
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import AddonResult
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.status import AddonStatus
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import AddonContext, Run
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import (
    DefinitionFile,
    Intent,
    InvalidDefinition,
    RunDirectory,
    RunInfo,
    RunOptions,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource, Discovery
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

COMMIT = "c0ffee" * 6 + "c0ff"
FACTS = AppliedState("uid", "7", None, "ownership hash", "desired hash")


def make_key(name: str, kind: str = "ConfigMap", group: str = "", namespace: str = "web") -> ObjectKey:
    return ObjectKey(group, kind, namespace, name)


def make_item(name: str, action: Action = "unchanged", verdict: Verdict = "verified", **fields: Any) -> PlanItem:
    """Return a plan item for a ConfigMap, or for `kind` or `key`. All other arguments are fields of `PlanItem`."""
    key = fields.pop("key", None) or make_key(name, fields.pop("kind", "ConfigMap"))
    return PlanItem(key, fields.pop("version", "v1"), action, verdict, **fields)


def make_config_map(name: str, namespace: str = "web", **fields: Any) -> dict[str, Any]:
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, **fields}


def make_inventory(applied_state: AppliedState | None = FACTS, /, **states: EntryState) -> list[dict[str, Any]]:
    """Return an inventory of ConfigMaps in the format of `status.objects`."""
    entries = [InventoryEntry(make_key(name), "v1", state, applied_state) for name, state in states.items()]
    return Inventory({entry.key: entry for entry in entries}).to_status()


def make_synced_status(**status: Any) -> dict[str, Any]:
    """Return the status of a fully synced add-on, as JSON."""
    conditions = [
        {"type": kind, "status": "True", "reason": "Synced", "lastTransitionTime": "before"}
        for kind in ("Synced", "Healthy", "Ready")
    ]
    common = {"phase": "Synced", "observedGeneration": 1, "conditions": conditions}
    return {**common, "appliedHash": "digest", "renderKey": "render key", "deleteHooks": False, **status}


class FakeRun:
    """A run directory. Add add-ons, then use `run` or `addon(name)`.

    Attributes:
        credentials: The cluster credentials. The default points to a closed port.
    """

    def __init__(self, path: Path) -> None:
        path.mkdir(exist_ok=True)
        self.directory = RunDirectory(path)
        self.info = RunInfo(
            run_id="run1",
            host="host",
            user="user",
            pid=os.getpid(),
            started=0.0,
            repository="/nowhere",
            remote="",
            commit=COMMIT,
            path="addons",
            server="https://server",
            server_version="v1.37.2",
            check_mode=False,
            comparable=True,
            addon_crd_installed=True,
            options=RunOptions("rendimiento-system", cache_directory=str(path.parent / "cache")),
        )
        self.resources: dict[str, AddonResource] = {}
        self.credentials = Credential("https://127.0.0.1:9")
        self.set_discovery()

    def add(
        self,
        name: str,
        *,
        items: Iterable[PlanItem] | None = None,
        objects: Iterable[dict[str, Any]] | None = (),
        hooks: Iterable[dict[str, Any]] = (),
        status: AddonStatus | dict[str, Any] | None = None,
        spec: dict[str, Any] | None = None,
        annotations: dict[str, str] | None = None,
        selected: bool = True,
        plan: dict[str, Any] | None = None,
        **definition: Any,
    ) -> FakeRun:
        """Add a definition, a bundle unless `objects` is None, and a plan if `items` is given.

        `plan` contains further fields of `Plan`. The add-on has an Addon resource only if `status` is given.
        `selected=False` excludes the add-on as `addon_only` does.
        """
        fields = {"name": name, "namespace": "web", "git": {"path": name}, **definition}
        self.directory.save_definition(DefinitionFile(f"addons/{name}.yaml", "blob", AddonDefinition.from_json(fields)))
        self.info.set_intent(name, Intent.SYNC if selected else Intent.EXCLUDE)
        if objects is not None and selected:
            bundle = Bundle(name, "plain", COMMIT, COMMIT[:12], "digest", "render key")
            bundle.objects = [BundleObject(manifest, f"{name}.yaml") for manifest in objects]
            bundle.hooks = [BundleObject(manifest, f"{name}.yaml") for manifest in hooks]
            self.directory.save_bundle(bundle)
        if items is not None:
            self.directory.save_plan(Plan(name, "digest", "1", list(items), **(plan or {})))
        return self.add_addon_resource(name, status, spec, annotations)

    def add_addon_resource(
        self,
        name: str,
        status: AddonStatus | dict[str, Any] | None,
        spec: dict[str, Any] | None = None,
        annotations: dict[str, str] | None = None,
    ) -> FakeRun:
        """Add an Addon resource without a definition or an intent."""
        if status is not None:
            labels = {"rendimiento.ai/gitops": "true"}
            parsed = status if isinstance(status, AddonStatus) else AddonStatus.from_json(status)
            self.resources[name] = AddonResource(name, "uid", "1", 1, labels, annotations or {}, spec or {}, parsed)
        return self

    def add_invalid(self, name: str, message: str = "is broken", file: str = "") -> FakeRun:
        self.info.reject(InvalidDefinition(file or f"addons/{name}.yaml", name, message))
        return self

    def set_discovery(self, *resources: ApiResource, stale: Iterable[str] = ()) -> FakeRun:
        """Set the discovery result. `stale` lists the group versions whose discovery failed."""
        discovery = Discovery(self.info.server_version, list(resources), stale_group_versions=list(stale))
        self.directory.write_json("discovery.json", discovery.to_json())
        return self

    def set_outcome(self, result: AddonResult) -> FakeRun:
        self.directory.save_result(result)
        return self

    @property
    def run(self) -> Run:
        """A new `Run` for the current `info`, `resources` and `credentials`."""
        self.directory.save_info(self.info)
        self.directory.save_addon_resources(self.resources)
        self.directory.write_json("credential.json", {"key": b"key".hex(), "credential": self.credentials.to_json()})
        return Run(str(self.directory.path))

    def addon(self, name: str) -> AddonContext:
        """Return an add-on's context in a new `Run`."""
        return self.run.get_addon(name)

    def get_plan(self, name: str) -> Plan:
        plan = self.directory.load_plan(name)
        assert plan is not None
        return plan
