"""Turn a workload off and on by writing one field, and return that field to its previous field managers."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from ...common.names import STORM_FIELD_MANAGER
from ...common.text import format_field_path
from ...k8s.api.client import MERGE_PATCH, Client
from ...k8s.api.discovery import ApiResource
from ...k8s.api.errors import ApiError
from ...k8s.manifest.fieldpath import MISSING, get_field
from ...k8s.manifest.objects import GroupKind, Manifest, as_dict_list
from ...k8s.ssa.managed_fields import ManagedFieldsEntry, find_field_owners, merge_field_trees

FieldManager = dict[str, Any]
"""An entry of `managedFields` without its `fieldsV1`."""

CRON_JOB: GroupKind = ("batch", "CronJob")
SCALED_OBJECT: GroupKind = ("keda.sh", "ScaledObject")

_REPLICAS = ("spec", "replicas")
_WRITE_TIMEOUT = 15.0
"""Seconds. This is longer than the default timeout of an admission webhook, so that the error names the webhook."""


@dataclass(frozen=True, slots=True)
class Switch:
    """The field that stops a workload when it has the value `off`. `scale` is True if `/scale` writes the field."""

    path: tuple[str, ...]
    off: Any
    scale: bool = False

    def __str__(self) -> str:
        return format_field_path(self.path)

    def read(self, manifest: Manifest) -> Any:
        """Return the value of the field, or None if the field is not set."""
        value = get_field(manifest, self.path)
        return None if value is MISSING else value

    def write(self, client: Client, api_path: str, value: Any, *, dry_run: bool = False) -> None:
        """Set the field, or remove it if `value` is None."""
        # The scale subresource bypasses the webhooks for the main resource, which could reject or mutate the workload.
        api_path, path = (f"{api_path}/scale", _REPLICAS) if self.scale and value is not None else (api_path, self.path)
        try:
            _patch(client, api_path, _nest(path, value), dry_run)
        except ApiError as error:
            error.message = f"cannot set {self} to {json.dumps(value)}: {error.message}"
            raise

    def list_managers(self, manifest: Manifest) -> list[FieldManager]:
        """Return the managers that own the field, except the storm."""
        owners = [owner for owner in find_field_owners(manifest, self.path) if owner.manager != STORM_FIELD_MANAGER]
        return [
            {name: value for name, value in entry.items() if name != "fieldsV1"}
            for entry in manifest["metadata"].get("managedFields") or []
            if ManagedFieldsEntry.from_dict(entry) in owners
        ]

    def restore_managers(self, client: Client, api_path: str, live: Manifest, managers: Sequence[FieldManager]) -> None:
        """Return the field to the managers that lost it, unless another manager has set the field since.

        A write takes the field from its managers, and scaling to zero leaves it with no manager at all. A sync needs
        the managers in order to recognize an autoscaler and to remove a field that is no longer in the source.

        Raises:
            ApiError: The object changed after `live` was read.
        """
        current = live["metadata"].get("managedFields") or []
        entries = [dict(entry) for entry in current if entry.get("manager") != STORM_FIELD_MANAGER]
        fields = _nest([f"f:{step}" for step in self.path], {})
        for manager in () if self.list_managers(live) else managers:
            is_same = ManagedFieldsEntry.from_dict(manager).has_same_owner
            if entry := next((entry for entry in entries if is_same(ManagedFieldsEntry.from_dict(entry))), None):
                entry["fieldsV1"] = merge_field_trees([entry["fieldsV1"], fields])
            else:
                # The API server drops an entry when it loses its last field, as the entry of an autoscaler does.
                entries.append({**manager, "fieldsV1": fields})
        if entries != current:
            metadata = {"resourceVersion": live["metadata"]["resourceVersion"], "managedFields": entries}
            _patch(client, api_path, {"metadata": metadata}, dry_run=False)


_SWITCHES: dict[GroupKind, Switch] = {
    CRON_JOB: Switch(("spec", "suspend"), True),
    # KEDA would scale the target up from zero again.
    SCALED_OBJECT: Switch(("metadata", "annotations", "autoscaling.keda.sh/paused"), "true"),
    # Scaling a CloudNativePG cluster down deletes PVCs. Hibernation keeps them.
    ("postgresql.cnpg.io", "Cluster"): Switch(("metadata", "annotations", "cnpg.io/hibernation"), "on"),
    # The scale subresource of these kinds changes the number of shards.
    ("monitoring.coreos.com", "Prometheus"): Switch(_REPLICAS, 0),
    ("monitoring.coreos.com", "PrometheusAgent"): Switch(_REPLICAS, 0),
}


def has_switch(resource: ApiResource) -> bool:
    """Return True if a storm can stop the objects of this kind."""
    return (resource.group, resource.kind) in _SWITCHES or "scale" in resource.subresources


def build_switch(resource: ApiResource, crd: Manifest | None) -> Switch:
    """Return the switch of a kind for which `has_switch` is true. `crd` is None unless a CRD defines the kind."""
    if switch := _SWITCHES.get((resource.group, resource.kind)):
        return switch
    for version in as_dict_list(crd["spec"]["versions"]) if crd else []:
        if version["name"] == resource.version:
            return Switch(tuple(version["subresources"]["scale"]["specReplicasPath"].split(".")[1:]), 0, scale=True)
    return Switch(_REPLICAS, 0, scale=True)


def _patch(client: Client, path: str, patch: Manifest, dry_run: bool) -> None:
    """Send a patch only once. The caller retries within its deadline, so that one write cannot delay all others."""
    query = {"fieldManager": STORM_FIELD_MANAGER} | ({"dryRun": "All"} if dry_run else {})
    client.request(
        "PATCH", path, query=query, body=patch, content_type=MERGE_PATCH, timeout=_WRITE_TIMEOUT, retry=False
    )


def _nest(path: Sequence[str], value: Any) -> Any:
    for step in reversed(path):
        value = {step: value}
    return value
