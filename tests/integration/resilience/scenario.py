"""An add-on in two versions that create, update, recreate, adopt and prune objects.

However its syncs are disturbed, the final state must equal that of undisturbed syncs, object by object.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.common.liveness import is_gone
from tests.support.audit import Requests
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, conditions, inventory, title
from tests.support.objects import config_map, custom, custom_kind, secret, service

OWNER = "rendimiento.ai/addon"
_KINDS = ("configmaps", "secrets", "services", "deployments", "serviceaccounts", "roles", "rolebindings")
_CHANGING = ("uid", "resourceVersion", "creationTimestamp", "generation", "managedFields", "selfLink")


@dataclass(frozen=True)
class Expected:
    """The final state and the number of write requests of an undisturbed sync of one version."""

    state: dict[str, Any]
    writes: int


@dataclass(frozen=True)
class Scenario:
    """`name` is the name of the add-on, its namespace and its API group."""

    name: str
    engine: Engine
    kube: Kube

    @property
    def versions(self) -> tuple[Callable[[], None], ...]:
        """The functions that commit each version."""
        return self.first, self.second

    def first(self) -> None:
        """Commit the first version."""
        self._commit(
            config_map("changed", data={"key": "old", "leaves": "with the second version"}),
            config_map("stays"),
            config_map("pruned"),
            self._replaced("old"),
            secret("pruned", data={"key": "swordfish-old"}),
            service("stays"),
            *self._workload("old"),
            custom_kind(self.group, "Thing"),
            custom(self.group, "Thing", "changed", size=1, color="red"),
            custom(self.group, "Thing", "pruned", size=1),
        )

    def second(self) -> None:
        """Create an object with kubectl, and commit the second version, which adopts it."""
        found = config_map("adopted", self.name, {"key": "kubectl's", "goes": "with the adoption"})
        self.kube.kubectl("apply", "-f", "-", text=json.dumps(found))
        self._commit(
            config_map("changed", data={"key": "new"}),
            config_map("stays"),
            config_map("created"),
            self._replaced("new"),
            config_map("adopted", data={"key": "ours"}),
            secret("created", data={"key": "swordfish-new"}),
            service("stays"),
            *self._workload("new"),
            custom_kind(self.group, "Thing"),
            custom_kind(self.group, "Other"),
            custom(self.group, "Thing", "changed", size=2),
            custom(self.group, "Other", "created", size=1),
        )

    @property
    def group(self) -> str:
        return f"{self.name}.example.com"

    def snapshot(self) -> Snapshot:
        """Read the add-on's objects, Addon resource and lock."""
        selector = f"{OWNER}={self.name}"
        found = [each for kind in ("namespaces", "crd") for each in self.kube.list(kind, selector)]
        defined = [each["metadata"]["name"] for each in found if each["kind"] == "CustomResourceDefinition"]
        for kind in (*_KINDS, *filter(self.kube.serves, defined)):
            found += self.kube.list(kind, selector, self.name)
        return Snapshot(
            self.name,
            {title(each): each for each in found},
            self.kube.find("radd", self.name) or {},
            self.kube.find("lease", f"addon-{self.name}", "rendimiento-system"),
        )

    def repeated(self, requests: Requests) -> list[str]:
        """Return the objects that were created or deleted more often than the two versions require."""
        done = Counter(
            ("create" if each.code == 201 else "delete", each.resource, each.name)
            for each in requests.writes
            if (self.name == each.namespace or each.name == self.name or each.name.endswith(f".{self.group}"))
            and not each.on_record
            and (each.code == 201 or (each.verb == "delete" and each.code < 300))
        )
        allowed = {("create", "configmaps", "replaced"): 2}
        return [" ".join(write) for write, times in done.items() if times > allowed.get(write, 1)]

    def _commit(self, *objects: Object) -> None:
        self.engine.repository.addon(self.name, *objects, adopt=True, allowAdoptChanges=True)
        self.engine.repository.commit_changes()

    def _replaced(self, version: str) -> Object:
        made = config_map("replaced", data={"key": version}, annotations={"rendimiento.ai/replace": "true"})
        return {**made, "immutable": True}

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
        kept: dict[str, Any] = {
            "objects": {name: _normalized(each) for name, each in self.live.items()},
            "inventory": inventory(self.addon),
            "phase": status.get("phase"),
            "message": status.get("message"),
            "conditions": conditions(self.addon),
            "locked": self._is_locked,
        }
        alike: dict[str, Any] = json.loads(json.dumps(kept).replace(self.name, "NAME"))
        return alike

    @property
    def _is_locked(self) -> bool:
        """True if a live process holds the lock. The lock of a killed run stays until the next change."""
        return self.lease is not None and not is_gone(self.lease["metadata"]["annotations"]["rendimiento.ai/process"])

    @property
    def without_inventory(self) -> set[str]:
        """The labeled objects that are missing from the inventory."""
        return self.live.keys() - inventory(self.addon).keys()

    @property
    def uids(self) -> dict[str, str]:
        return {name: each["metadata"]["uid"] for name, each in self.live.items()}


def _normalized(live: Object) -> Object:
    metadata = {name: value for name, value in live["metadata"].items() if name not in _CHANGING}
    managers = {
        (each["manager"], each["operation"], each.get("subresource", ""), json.dumps(each["fieldsV1"], sort_keys=True))
        for each in live["metadata"].get("managedFields") or []
        # Controllers write at unpredictable times.
        if each["manager"] in ("rendimiento-addons", "kubectl-client-side-apply")
    }
    rest = {name: value for name, value in live.items() if name not in ("status", "metadata")}
    if live["kind"] == "Service":
        rest["spec"] = {name: value for name, value in rest["spec"].items() if name not in ("clusterIP", "clusterIPs")}
    return {**rest, "metadata": metadata, "managers": sorted(map(list, managers))}
