"""Prepare the Addon resources at the start of a run: check their cluster, update their specs, and load tombstones."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from ...addon.resource import AddonResource, build_addon_resource_manifest
from ...common.errors import DocumentError
from ...common.names import SOURCE_ANNOTATION
from ...common.reasons import Code
from ...common.text import format_list
from ...k8s.api.client import Client
from ...k8s.api.errors import ApiError
from ...tools.git.repository import Checkout
from ..run.state_secrets import read_tombstone
from ..run.store import apply_addon_resource
from ..run.workspace import REMOVED, DefinitionFile, Intent, InvalidDefinition, RunInfo


def get_cluster_uid(target_client: Client, caller_client: Client) -> tuple[str, str]:
    """Read the UID of the kube-system namespace, which identifies the cluster.

    Returns:
        The UID and a warning. If the read is forbidden, the UID is empty. If it succeeds, the warning is empty.

    Raises:
        ApiError: The request failed for another reason.
    """
    warning = ""
    for client in dict.fromkeys((target_client, caller_client)):
        try:
            return str(client.get("/api/v1/namespaces/kube-system").body["metadata"]["uid"]), ""
        except ApiError as error:
            if not error.is_forbidden:
                raise
            warning = (
                f"cannot detect Addon resources that were restored from another cluster: {error.message}. "
                'Syncing them could overwrite or delete unrelated objects. Grant "get" on namespace kube-system'
            )
    return "", warning


def reject_cluster_mismatches(info: RunInfo, resources: Mapping[str, AddonResource]) -> None:
    """Reject the add-ons whose status comes from another cluster, where the same names may mean other objects."""
    for name in info.select(Intent.SYNC, *REMOVED):
        recorded = resources[name].status.cluster if name in resources else ""
        if info.cluster_id and recorded and recorded != info.cluster_id:
            message = (
                f"the Addon resource belongs to another cluster (kube-system UID {recorded}, not {info.cluster_id}), "
                "so a sync could overwrite or delete unrelated objects. To use the resource in this cluster, run: "
                f"kubectl patch radd {name} --subresource status --type merge "
                """-p '{"status":{"cluster":null}}'. """
                "To adopt the live objects instead, delete the Addon resource and its tombstone"
            )
            info.reject(InvalidDefinition("", name, message, Code.CLUSTER_MISMATCH))


def update_addon_resources(
    client: Client,
    checkout: Checkout,
    info: RunInfo,
    definitions: Mapping[str, DefinitionFile],
    resources: dict[str, AddonResource],
) -> list[str]:
    """Apply the outdated Addon resources, update `resources`, and return their names. Check mode writes nothing."""
    outdated = []
    for name in info.select(Intent.SYNC):
        source, resource = definitions[name], resources.get(name) or AddonResource(name)
        annotation = build_source_annotation(checkout, source, resource)
        is_same_source = (resource.annotations.get(SOURCE_ANNOTATION), resource.source_blob) == (
            annotation,
            source.blob,
        )
        if resource.is_from_git and is_same_source and _has_same_spec(resource, source):
            continue
        outdated.append(name)
        if info.check_mode:
            continue
        manifest = build_addon_resource_manifest(name, source.definition.to_spec(), annotation, source.blob)
        try:
            resources[name] = apply_addon_resource(client, manifest)
        except ApiError as error:
            if error.status == 403:
                raise
            # An unavailable webhook does not stop the run, because another add-on may fix it.
            if not (error.is_permanent or error.is_webhook_unavailable):
                raise error.with_context(addon=name) from None
            info.reject(InvalidDefinition(source.file, name, f"{source.file}: {error.message}"))
    return outdated


def build_source_annotation(checkout: Checkout, source: DefinitionFile, resource: AddonResource) -> str:
    """Return `FILE@COMMIT`. The commit changes only when the content of the file changes."""
    if resource.source_file == source.file and resource.source_commit:
        blob = checkout.find_object_id_at(resource.source_commit, source.file)
        # A shallow clone may not have the old commit. Without that commit, only the specs can be compared.
        if blob == source.blob or (blob is None and _has_same_spec(resource, source)):
            return resource.annotations[SOURCE_ANNOTATION]
    return f"{source.file}@{checkout.commit}"


def load_tombstones(client: Client, info: RunInfo, resources: dict[str, AddonResource]) -> None:
    """Add the saved status to each new entry in `resources` for planning. The reconcile step writes the status."""
    forbidden = []
    to_uninstall = [name for name in info.select(Intent.ORPHAN) if resources[name].uninstall_request]
    for name in [*info.select(Intent.SYNC), *to_uninstall]:
        resource = resources.setdefault(name, AddonResource(name))
        try:
            if resource.is_new and (status := read_tombstone(client, info.options.state_namespace, resource)):
                resources[name] = replace(resource, status=status)
        except ApiError as error:
            if not (error.is_forbidden and info.check_mode):
                raise
            forbidden.append(name)
        except DocumentError as error:
            info.reject(InvalidDefinition("", name, str(error), error.code))
    if forbidden:
        info.warnings.append(
            f"no permission to read the tombstones of {format_list(forbidden, 3)}. "
            "If these add-ons were installed before, the sync may differ from this preview"
        )


def _has_same_spec(resource: AddonResource, source: DefinitionFile) -> bool:
    return {
        name: value for name, value in resource.spec.items() if name != "syncRequest"
    } == source.definition.to_spec()
