"""The Addon resource, which stores the state of one add-on in the cluster (`kubectl get radd`)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ..common.codec import decode
from ..common.errors import DocumentError
from ..common.names import (
    ADDON_GROUP,
    ADDON_KIND,
    ADDON_VERSION,
    APPROVED_DIGEST_ANNOTATION,
    GITOPS_LABEL,
    SOURCE_ANNOTATION,
    SOURCE_BLOB_ANNOTATION,
    UNINSTALL_ANNOTATION,
)
from ..k8s.manifest.objects import Manifest
from .bundle import Bundle
from .inventory import Inventory
from .operation import Operation, OperationKind
from .pause import Pause, StormRole, get_storm_role
from .status import AddonStatus, Phase


@dataclass(frozen=True, slots=True)
class AddonResource:
    """An Addon resource as last read. `resource_version` is empty if it does not exist."""

    name: str
    uid: str = ""
    resource_version: str = ""
    generation: int = 0
    labels: Mapping[str, str] = field(default_factory=dict)
    annotations: Mapping[str, str] = field(default_factory=dict)
    spec: dict[str, Any] = field(default_factory=dict)
    status: AddonStatus = field(default_factory=AddonStatus)

    @classmethod
    def from_manifest(cls, manifest: Manifest) -> AddonResource:
        """Parse a live Addon resource."""
        metadata = manifest["metadata"]
        return cls(
            name=metadata["name"],
            uid=metadata.get("uid", ""),
            resource_version=metadata.get("resourceVersion", ""),
            generation=metadata.get("generation", 0),
            labels=metadata.get("labels") or {},
            annotations=metadata.get("annotations") or {},
            spec=manifest.get("spec") or {},
            status=AddonStatus.from_json(manifest.get("status") or {}),
        )

    @property
    def exists(self) -> bool:
        """True if the resource exists in the cluster."""
        return bool(self.resource_version)

    @property
    def is_from_git(self) -> bool:
        """True if a sync created the resource from a definition file."""
        return self.labels.get(GITOPS_LABEL) == "true"

    @property
    def source_file(self) -> str:
        """The path of the definition file in the repository."""
        return self.annotations.get(SOURCE_ANNOTATION, "").rpartition("@")[0]

    @property
    def source_commit(self) -> str:
        """The commit at which a sync first saw the current content of the definition file."""
        return self.annotations.get(SOURCE_ANNOTATION, "").rpartition("@")[2]

    @property
    def source_blob(self) -> str:
        """The blob ID of the definition file. It is stored because a shallow clone cannot look up a removed file."""
        return self.annotations.get(SOURCE_BLOB_ANNOTATION, "")

    @property
    def paused(self) -> bool:
        """True if the pause annotation is set."""
        return self.pause is not None

    @property
    def pause(self) -> Pause | None:
        """The details of the pause, or None if the add-on is not paused."""
        return Pause.from_annotations(self.annotations)

    @property
    def storm_role(self) -> StormRole | None:
        """The add-on's part in the storm in progress, or None if no storm includes the add-on."""
        return get_storm_role(self.annotations)

    @property
    def uninstall_request(self) -> str:
        """The value of the uninstall annotation."""
        return self.annotations.get(UNINSTALL_ANNOTATION, "")

    @property
    def approved_digest(self) -> str:
        """The digest of the plan that the sync request approves, or empty if the request approves any plan."""
        return self.annotations.get(APPROVED_DIGEST_ANNOTATION, "")

    @property
    def sync_request(self) -> int:
        """The counter that users increment to approve the changes of a `manualSync` add-on."""
        return int(self.spec.get("syncRequest") or 0)

    @property
    def sync_requested(self) -> bool:
        """True if no sync has completed the latest sync request."""
        return self.sync_request > self.status.applied_sync_request

    @property
    def phase(self) -> Phase:
        """The phase, which is Pending until a sync sets it."""
        return self.status.phase or "Pending"

    @property
    def inventory(self) -> Inventory:
        """The objects that the add-on manages."""
        return self.status.inventory

    @property
    def was_applied(self) -> bool:
        """True if a sync has completely applied or adopted the add-on."""
        return bool(self.status.applied_hash)

    @property
    def is_new(self) -> bool:
        """True if no sync has written an object for this resource."""
        return not self.was_applied and not self.status.objects

    @property
    def operation(self) -> Operation | None:
        """A copy of the operation in progress.

        Raises:
            DocumentError: `status.operation` is malformed.
        """
        try:
            operation: Operation | None = decode(Operation, self.status.operation)
        except (TypeError, ValueError, KeyError) as error:
            raise DocumentError(
                "cannot parse status.operation of the Addon resource",
                addon=self.name,
                hint="remove the field if it is safe to run the hooks again",
            ) from error
        return operation

    def has_applied(self, bundle: Bundle) -> bool:
        """Return True if the bundle is the last version that was applied completely."""
        return bundle.is_same_version(self.status.applied_hash, self.status.source_key)

    def resume_or_start_operation(self, kind: OperationKind, bundle: Bundle) -> Operation:
        """Return the operation in progress if it has this kind and bundle, or else a new one."""
        current = self.operation
        if current and current.kind == kind and current.matches_bundle(bundle):
            return current
        return Operation(kind, bundle.digest, bundle.source_key)


def build_addon_resource_manifest(name: str, spec: dict[str, Any], source: str, blob: str) -> Manifest:
    """Build the part of an Addon resource that comes from git. `source` has the form `addons/web.yaml@COMMIT`."""
    return {
        "apiVersion": f"{ADDON_GROUP}/{ADDON_VERSION}",
        "kind": ADDON_KIND,
        "metadata": {
            "name": name,
            "labels": {GITOPS_LABEL: "true"},
            "annotations": {SOURCE_ANNOTATION: source, SOURCE_BLOB_ANNOTATION: blob},
        },
        "spec": spec,
    }
