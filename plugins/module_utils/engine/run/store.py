"""Read and write Addon resources, always with the caller's own permissions."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any

from ...addon.resource import AddonResource
from ...addon.status import AddonStatus
from ...common.errors import BootstrapError, ClusterError
from ...common.names import ADDON_CRD_NAME, ADDON_GROUP, ADDON_PLURAL, ADDON_VERSION, FIELD_MANAGER
from ...k8s.api.client import MERGE_PATCH, Client, Response, build_delete_options, retry_on_conflict
from ...k8s.api.errors import ApiError
from ...k8s.manifest.objects import Manifest
from .connection import Connection
from .workspace import RunDirectory, RunInfo

ADDONS_API_PATH = f"/apis/{ADDON_GROUP}/{ADDON_VERSION}/{ADDON_PLURAL}"
BOOTSTRAP_HINT = "run the rendimiento.addons.bootstrap playbook with an administrator's kubeconfig"

MAX_STATUS_BYTES = 900_000
"""The status must stay well below etcd's limit of 1.5 MiB, which a dry run does not check."""


class AddonStore:
    """The Addon resources of a run. The last seen version of each one is cached in the run directory."""

    def __init__(self, connection: Connection, directory: RunDirectory, info: RunInfo) -> None:
        self._connection = connection
        self._directory = directory
        self._info = info

    @cached_property
    def resources(self) -> dict[str, AddonResource]:
        """All cached Addon resources by name."""
        return self._directory.load_addon_resources()

    def get(self, name: str) -> AddonResource:
        """Return a cached Addon resource, or an empty one."""
        return self.resources.get(name) or AddonResource(name)

    def refresh(self, name: str) -> AddonResource | None:
        """Read an Addon resource from the API server. Return None if it does not exist."""
        if not self._info.addon_crd_installed:
            return None
        try:
            return self._cache(AddonResource.from_manifest(self._client.get(f"{ADDONS_API_PATH}/{name}").body))
        except ApiError as error:
            if error.is_not_found:
                return None
            if error.is_kind_not_served:
                raise build_bootstrap_error(f"CRD {ADDON_CRD_NAME}") from error
            raise

    def annotate(self, name: str, annotations: Mapping[str, str | None]) -> None:
        """Set annotations as `annotate_addon_resource` does."""
        self._cache(annotate_addon_resource(self._client, name, annotations))

    def update_status(self, name: str, status: AddonStatus) -> None:
        """Write the fields that differ from the cached status. Steps call `AddonContext.update_status` instead.

        The caller holds the add-on's lock, so a conflict means that only the spec or the metadata changed.

        Raises:
            ClusterError: The resource no longer exists, or the status is too large.
        """
        old = self.get(name).status
        if status == old:
            return
        patch = _build_merge_patch(
            old.to_json(), replace(status, cluster=status.cluster or self._info.cluster_id).to_json()
        )
        check_status_size(name, len(json.dumps(patch)))

        def send() -> Response:
            body = {"metadata": {"resourceVersion": self.get(name).resource_version}, "status": patch}
            path, query = f"{ADDONS_API_PATH}/{name}/status", {"fieldManager": FIELD_MANAGER}
            return self._client.patch(path, body, query=query, content_type=MERGE_PATCH)

        try:
            self._cache(AddonResource.from_manifest(retry_on_conflict(send, refresh=lambda: self.refresh(name)).body))
        except ApiError as error:
            raise error.with_context(addon=name) from None

    def delete(self, name: str) -> None:
        """Delete an Addon resource, unless it changed since it was cached."""
        resource = self.get(name)
        try:
            self._client.delete(
                f"{ADDONS_API_PATH}/{name}", build_delete_options(resource.uid, resource.resource_version)
            )
        except ApiError as error:
            if not error.is_not_found:
                raise

    @property
    def _client(self) -> Client:
        return self._connection.caller_client

    def _cache(self, resource: AddonResource) -> AddonResource:
        self.resources[resource.name] = resource
        self._directory.save_addon_resource(resource)
        return resource


def list_addon_resources(client: Client) -> dict[str, AddonResource] | None:
    """Return all Addon resources by name, or None if the CRD is not installed."""
    try:
        items, _version = client.list_all(ADDONS_API_PATH)
    except ApiError as error:
        if error.is_kind_not_served:
            return None
        raise
    return {resource.name: resource for resource in map(AddonResource.from_manifest, items)}


def apply_addon_resource(client: Client, manifest: Manifest) -> AddonResource:
    """Apply the part of an Addon resource that comes from git. `syncRequest` and user annotations are preserved."""
    path = f"{ADDONS_API_PATH}/{manifest['metadata']['name']}"
    live = client.apply(path, manifest, force=True).body
    if "skipHooks" in live.get("spec", {}) and "skipHooks" not in manifest["spec"]:
        # A user set `skipHooks` for one uninstall. If the field stayed, the next uninstall would skip its hooks too.
        live = client.patch(path, {"spec": {"skipHooks": None}}, content_type=MERGE_PATCH).body
    return AddonResource.from_manifest(live)


def annotate_addon_resource(
    client: Client, name: str, annotations: Mapping[str, str | None], resource_version: str = ""
) -> AddonResource:
    """Set annotations as `kubectl annotate` does, so that a sync does not remove them. None removes an annotation.

    With `resource_version`, the request fails with a conflict if the resource has changed.
    """
    precondition = {"resourceVersion": resource_version} if resource_version else {}
    patch = {"metadata": {"annotations": dict(annotations), **precondition}}
    return AddonResource.from_manifest(client.patch(f"{ADDONS_API_PATH}/{name}", patch, content_type=MERGE_PATCH).body)


def build_bootstrap_error(missing: str) -> BootstrapError:
    """Build the error for a missing object, such as `CRD addons.rendimiento.ai`."""
    return BootstrapError(f"{missing} is not installed", hint=BOOTSTRAP_HINT)


def check_status_size(name: str, size: int) -> None:
    """Raise `ClusterError` if a status of `size` bytes is too large to store."""
    if size > MAX_STATUS_BYTES:
        raise ClusterError(
            f"the status would be {size // 1000} kB, which is too large for an Addon resource",
            addon=name,
            hint="split the add-on into smaller add-ons",
        )


def _build_merge_patch(old: Any, new: Any) -> Any:
    """Return the JSON merge patch (RFC 7386) that turns `old` into `new`."""
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    changed = {key: _build_merge_patch(old.get(key), value) for key, value in new.items() if old.get(key) != value}
    return dict.fromkeys(old.keys() - new.keys()) | changed
