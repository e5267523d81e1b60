"""Build a run directory with the files that earlier steps would have written, without a cluster."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import Bundle, BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import Definition
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.inventory import (
    AppliedFacts,
    EntryState,
    Inventory,
    InventoryEntry,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.plan import Action, Plan, PlanItem, Verdict
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.resource import Record
from ansible_collections.rendimiento.addons.plugins.module_utils.addon.result import Outcome
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import Session
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import (
    InvalidDefinition,
    RunDirectory,
    RunInfo,
    RunOptions,
    SourcedDefinition,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Discovery, Resource
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

COMMIT = "c0ffee" * 6 + "c0ff"
WAITS = (
    "changes wait until spec.syncRequest is raised: "
    "ansible-playbook rendimiento.addons.request_sync -e addon_expect_digest=app:plan digest"
)
FACTS = AppliedFacts("uid", "7", None, "own", "body")


def key(name: str, kind: str = "ConfigMap", group: str = "", namespace: str = "web") -> ObjectKey:
    return ObjectKey(group, kind, namespace, name)


def item(name: str, action: Action = "unchanged", verdict: Verdict = "verified", **fields: Any) -> PlanItem:
    """Return a plan item, by default for a ConfigMap."""
    made = fields.pop("key", None) or key(name, fields.pop("kind", "ConfigMap"))
    return PlanItem(made, "v1", action, verdict, **fields)


def config(name: str, namespace: str = "web", **fields: Any) -> dict[str, Any]:
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, **fields}


def inventory(facts: AppliedFacts | None = FACTS, **states: EntryState) -> list[dict[str, Any]]:
    """Return an inventory in the format of ``status.objects``."""
    entries = [InventoryEntry(key(name), "v1", state, facts) for name, state in states.items()]
    return Inventory({entry.key: entry for entry in entries}).to_status()


def synced(**status: Any) -> dict[str, Any]:
    """Return the status of a fully synced add-on."""
    conditions = [
        {"type": kind, "status": "True", "lastTransitionTime": "before"} for kind in ("Synced", "Healthy", "Ready")
    ]
    common = {"phase": "Synced", "message": "", "observedGeneration": 1, "conditions": conditions}
    return {**common, "appliedHash": "digest", "renderKey": "render key", "objects": [], "deleteHooks": False, **status}


class FakeRun:
    """A run directory. Add add-ons, then use ``session``.

    Attributes:
        credential: The cluster credentials. The default points to a closed port.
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
            check=False,
            comparable=True,
            record_kind_served=True,
            options=RunOptions("rendimiento-system", cache=str(path.parent / "cache")),
        )
        self.records: dict[str, Record] = {}
        self.credential = Credential("https://127.0.0.1:9")

    def add(
        self,
        name: str,
        *,
        items: Iterable[PlanItem] | None = None,
        objects: Iterable[dict[str, Any]] | None = (),
        hooks: Iterable[dict[str, Any]] = (),
        status: dict[str, Any] | None = None,
        spec: dict[str, Any] | None = None,
        annotations: dict[str, str] | None = None,
        gone: Iterable[ObjectKey] = (),
        here: bool = True,
        plan: dict[str, Any] | None = None,
        **definition: Any,
    ) -> FakeRun:
        """Add a definition, a bundle unless ``objects`` is None, and a plan if ``items`` is given.

        The add-on has an Addon resource only if ``status`` is given. ``here=False`` excludes it as ``addon_only`` does.
        """
        fields = {"name": name, "namespace": "web", "git": {"path": name}, **definition}
        sourced = SourcedDefinition(f"addons/{name}.yaml", "blob", Definition.from_json(fields))
        self.directory.save_definition(sourced)
        (self.info.order if here else self.info.others).append(name)
        if objects is not None and here:
            made = [BundleObject(manifest, f"{name}.yaml") for manifest in objects]
            hooked = [BundleObject(manifest, f"{name}.yaml") for manifest in hooks]
            self.directory.save_bundle(Bundle(name, "plain", COMMIT, COMMIT[:12], "digest", "render key", made, hooked))
        if items is not None:
            values = {"digest": "plan digest", **(plan or {})}
            self.directory.save_plan(Plan(name, "digest", "1", True, list(items), list(gone), **values))
        return self.add_record(name, status, spec, annotations)

    def add_record(
        self,
        name: str,
        status: dict[str, Any] | None,
        spec: dict[str, Any] | None = None,
        annotations: dict[str, str] | None = None,
    ) -> FakeRun:
        """Add an Addon resource without a definition."""
        if status is not None:
            labels = {"rendimiento.ai/gitops": "true"}
            self.records[name] = Record(name, "uid", "1", 1, labels, annotations or {}, spec or {}, status)
        return self

    def add_invalid(self, name: str, reason: str = "is broken", file: str = "") -> FakeRun:
        self.info.invalid.append(InvalidDefinition(file or f"addons/{name}.yaml", name, reason))
        return self

    def serves(self, *resources: Resource, stale: Iterable[str] = ()) -> FakeRun:
        """Set the discovery result. ``stale`` lists the group versions whose discovery failed."""
        found = Discovery(self.info.server_version, list(resources), stale=list(stale))
        self.directory.write_json("discovery.json", found.to_json())
        return self

    def outcome(self, outcome: Outcome) -> FakeRun:
        self.directory.save_outcome(outcome)
        return self

    @property
    def session(self) -> Session:
        self.directory.save_info(self.info)
        self.directory.save_records(self.records)
        secrets = {"key": b"key".hex(), "credential": self.credential.to_json()}
        self.directory.write_json("credential.json", secrets)
        return Session(str(self.directory.path))

    def plan(self, name: str) -> Plan:
        plan = self.directory.plan(name)
        assert plan is not None
        return plan
