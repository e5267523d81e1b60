"""An add-on in two versions that create, update, recreate, adopt and prune objects.

After any fault, every object must end up in the same state as after syncs without faults.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.common.process_liveness import has_process_exited
from tests.support.audit import Requests
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, conditions, inventory, title
from tests.support.objects import config_map, custom_resource, custom_resource_definition, secret, service

OWNER_LABEL = "rendimiento.ai/addon"
_KINDS = ("configmaps", "secrets", "services", "deployments", "serviceaccounts", "roles", "rolebindings")
_VOLATILE_METADATA = ("uid", "resourceVersion", "creationTimestamp", "generation", "managedFields", "selfLink")


@dataclass(frozen=True)
class Expected:
    """The final state and the number of write requests after syncing one version without faults."""

    state: dict[str, Any]
    writes: int


@dataclass(frozen=True)
class Scenario:
    """An add-on with two versions. Its namespace and API group are named after it."""

    name: str
    engine: Engine
    kube: Kube

    @property
    def versions(self) -> tuple[Callable[[], None], ...]:
        """The functions that commit each version."""
        return self.commit_first_version, self.commit_second_version

    def commit_first_version(self) -> None:
        self._commit(
            config_map("changed", data={"key": "old", "leaves": "with the second version"}),
            config_map("stays"),
            config_map("pruned"),
            self._replaced("old"),
            secret("pruned", data={"key": "swordfish-old"}),
            service("stays"),
            *self._workload("old"),
            custom_resource_definition(self.group, "Thing"),
            custom_resource(self.group, "Thing", "changed", size=1, color="red"),
            custom_resource(self.group, "Thing", "pruned", size=1),
        )

    def commit_second_version(self) -> None:
        """Create an object with kubectl, and commit the second version, which adopts it."""
        existing = config_map("adopted", self.name, {"key": "kubectl's", "goes": "with the adoption"})
        self.kube.kubectl("apply", "-f", "-", text=json.dumps(existing))
        self._commit(
            config_map("changed", data={"key": "new"}),
            config_map("stays"),
            config_map("created"),
            self._replaced("new"),
            config_map("adopted", data={"key": "ours"}),
            secret("created", data={"key": "swordfish-new"}),
            service("stays"),
            *self._workload("new"),
            custom_resource_definition(self.group, "Thing"),
            custom_resource_definition(self.group, "Other"),
            custom_resource(self.group, "Thing", "changed", size=2),
            custom_resource(self.group, "Other", "created", size=1),
        )

    @property
    def group(self) -> str:
        return f"{self.name}.example.com"

    def snapshot(self) -> Snapshot:
        """Read the add-on's objects, Addon resource and lock."""
        selector = f"{OWNER_LABEL}={self.name}"
        objects = [manifest for kind in ("namespaces", "crd") for manifest in self.kube.list(kind, selector)]
        crd_names = [
            manifest["metadata"]["name"] for manifest in objects if manifest["kind"] == "CustomResourceDefinition"
        ]
        for kind in (*_KINDS, *filter(self.kube.serves, crd_names)):
            objects += self.kube.list(kind, selector, self.name)
        return Snapshot(
            self.name,
            {title(manifest): manifest for manifest in objects},
            self.kube.find("radd", self.name) or {},
            self.kube.find("lease", f"addon-{self.name}", "rendimiento-system"),
        )

    def list_repeated_writes(self, requests: Requests) -> list[str]:
        """Return the objects that were created or deleted more often than the two versions require."""
        counts = Counter(
            ("create" if request.code == 201 else "delete", request.resource, request.name)
            for request in requests.writes
            if (self.name == request.namespace or request.name == self.name or request.name.endswith(f".{self.group}"))
            and not request.is_for_addon_resource
            and (request.code == 201 or (request.verb == "delete" and request.code < 300))
        )
        allowed = {("create", "configmaps", "replaced"): 2}
        return [" ".join(write) for write, times in counts.items() if times > allowed.get(write, 1)]

    def _commit(self, *objects: Object) -> None:
        self.engine.repository.addon(self.name, *objects, adopt=True, allowAdoptChanges=True)
        self.engine.repository.commit_changes()

    def _replaced(self, version: str) -> Object:
        manifest = config_map("replaced", data={"key": version}, annotations={"rendimiento.ai/replace": "true"})
        return {**manifest, "immutable": True}

    def _workload(self, version: str) -> list[Object]:
        rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"] if version == "old" else ["get", "list"]}]
        rbac = "rbac.authorization.k8s.io"
        metadata = {"name": "worker", "namespace": self.name}
        account = {"kind": "ServiceAccount", **metadata}
        role = {"apiGroup": rbac, "kind": "Role", "name": "worker"}
        container = {"name": "main", "image": version, "args": ["goes"] if version == "old" else []}
        template = {
            "metadata": {"labels": {"app": "worker"}},
            "spec": {"serviceAccountName": "worker", "containers": [container]},
        }
        spec: Object = {"replicas": 0, "selector": {"matchLabels": {"app": "worker"}}, "template": template}
        if version == "new":
            spec["strategy"] = {"type": "Recreate"}
        return [
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
            {"apiVersion": f"{rbac}/v1", "kind": "Role", "metadata": metadata, "rules": rules},
            {
                "apiVersion": f"{rbac}/v1",
                "kind": "RoleBinding",
                "metadata": metadata,
                "roleRef": role,
                "subjects": [account],
            },
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec},
        ]


@dataclass(frozen=True)
class Snapshot:
    """An add-on's labeled objects by title, its Addon resource and its lock at one moment."""

    name: str
    live: dict[str, Object]
    addon: Object
    lease: Object | None

    @property
    def state(self) -> dict[str, Any]:
        """The snapshot without names, UIDs and times, for comparison with that of another scenario."""
        status = self.addon.get("status") or {}
        state: dict[str, Any] = {
            "objects": {name: _normalized(manifest) for name, manifest in self.live.items()},
            "inventory": inventory(self.addon),
            "phase": status.get("phase"),
            "message": status.get("message"),
            "conditions": conditions(self.addon),
            "locked": self._is_locked,
        }
        normalized: dict[str, Any] = json.loads(json.dumps(state).replace(self.name, "NAME"))
        return normalized

    @property
    def _is_locked(self) -> bool:
        """True if a live process holds the lock. The lock of a killed run stays until the next change."""
        return self.lease is not None and not has_process_exited(
            self.lease["metadata"]["annotations"]["rendimiento.ai/process"]
        )

    @property
    def untracked_objects(self) -> set[str]:
        """The labeled objects that are missing from the inventory."""
        return self.live.keys() - inventory(self.addon).keys()

    @property
    def uids(self) -> dict[str, str]:
        return {name: manifest["metadata"]["uid"] for name, manifest in self.live.items()}


def _normalized(live: Object) -> Object:
    metadata = {name: value for name, value in live["metadata"].items() if name not in _VOLATILE_METADATA}
    managers = {
        (
            entry["manager"],
            entry["operation"],
            entry.get("subresource", ""),
            json.dumps(entry["fieldsV1"], sort_keys=True),
        )
        for entry in live["metadata"].get("managedFields") or []
        # Controllers write at unpredictable times.
        if entry["manager"] in ("rendimiento-addons", "kubectl-client-side-apply")
    }
    rest = {name: value for name, value in live.items() if name not in ("status", "metadata")}
    if live["kind"] == "Service":
        rest["spec"] = {name: value for name, value in rest["spec"].items() if name not in ("clusterIP", "clusterIPs")}
    return {**rest, "metadata": metadata, "managers": sorted(map(list, managers))}
