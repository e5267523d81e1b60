"""Set and evaluate uninstall requests.

A request is an annotation with the blob ID of the definition file. The request applies only when that version of
the file is removed.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ...addon.definition import AddonDefinition, sort_by_dependencies
from ...addon.resource import AddonResource
from ...common.errors import DefinitionError
from ...common.files import private_temp_directory
from ...common.names import UNINSTALL_ANNOTATION
from ...common.reasons import Code
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ...k8s.api.auth import ConnectionOptions, resolve_credentials
from ...k8s.api.client import Client
from ...tools.git.repository import Checkout
from ..run.store import annotate_addon_resource, list_addon_resources
from ..run.workspace import DefinitionFile, Intent, InvalidDefinition, RunInfo

_ANY_VERSION = "true"


def set_uninstall_requests(
    access: ConnectionOptions,
    names: list[str],
    *,
    present: bool,
    check_mode: bool,
    timeouts: Timeouts = DEFAULT_TIMEOUTS,
) -> tuple[dict[str, str], bool]:
    """Add or remove uninstall requests.

    Returns:
        The definition file to remove for each add-on, and a flag that is True if any request changed.

    Raises:
        DefinitionError: An add-on has no Addon resource, or no recorded definition file version. Nothing was written.
    """
    if not names:
        raise DefinitionError("no add-on is specified", hint="set addon_name", code=Code.INVALID_OPTION)
    with private_temp_directory() as directory:
        client = Client(resolve_credentials(access), cert_dir=directory, timeouts=timeouts)
        resources = list_addon_resources(client) or {}
        for name in names:
            if name not in resources:
                hint = "correct the name. If the definition file was already removed, restore it and sync first"
                raise DefinitionError("the Addon resource does not exist", addon=name, hint=hint)
            if present and not resources[name].source_blob:
                message = "the Addon resource does not record which version of the definition file was synced"
                raise DefinitionError(message, addon=name, hint="sync the add-on first")
        requests = {name: resources[name].source_blob if present else "" for name in names}
        changed = [name for name, request in requests.items() if resources[name].uninstall_request != request]
        for name in [] if check_mode else changed:
            annotate_addon_resource(client, name, {UNINSTALL_ANNOTATION: requests[name] or None})
    return {name: resources[name].source_file for name in names if present}, bool(changed)


def resolve_uninstall_requests(
    checkout: Checkout,
    info: RunInfo,
    addon_resources: Mapping[str, AddonResource],
    definitions: Mapping[str, DefinitionFile],
    previewed: Collection[str],
) -> list[DefinitionFile]:
    """Set the intent of the add-ons to uninstall, dependents first, and return their definitions.

    The `previewed` add-ons are treated as if they had an uninstall request and their definitions were removed.

    Raises:
        DefinitionError: A previewed add-on is not part of the run.
    """
    if unknown := sorted({*previewed} - {*info.select(Intent.SYNC, Intent.ORPHAN, Intent.REJECT)}):
        hint = "correct addon_preview_uninstall"
        raise DefinitionError("not part of this run", addon=unknown[0], hint=hint, code=Code.INVALID_OPTION)
    files: dict[str, DefinitionFile] = {}
    for name in info.select(Intent.SYNC):
        if name in previewed:
            files[name] = definitions[name]
        elif name in addon_resources and addon_resources[name].uninstall_request:
            info.warnings.append(_describe_unused_request(addon_resources[name], definitions[name]))
    for name in info.select(Intent.ORPHAN):
        resource = addon_resources[name]
        try:
            if name in previewed or _has_valid_request(checkout, resource, info):
                definition = AddonDefinition.from_spec(name, resource.spec)
                files[name] = DefinitionFile(resource.source_file, resource.source_blob, definition)
        except DefinitionError as error:
            info.reject(InvalidDefinition("", name, str(error)))
    order, cycles = sort_by_dependencies({name: file.definition for name, file in files.items()})
    for name in (*reversed(order), *cycles):
        info.set_intent(name, Intent.UNINSTALL)
    return list(files.values())


def _has_valid_request(checkout: Checkout, resource: AddonResource, info: RunInfo) -> bool:
    """Return True if the request is for the file that was removed. Raise `DefinitionError` if that is unknown."""
    name, request = resource.name, resource.uninstall_request
    if not request:
        return False
    blob = _find_last_blob(checkout, resource, is_selected=name in info.options.only)
    if request == _ANY_VERSION:
        info.warnings.append(
            f'add-on {name}: {UNINSTALL_ANNOTATION}: "true" applies to every version of the definition file, so any '
            "removal uninstalls the add-on. Use the rendimiento.addons.mark_uninstall playbook instead"
        )
        return True
    if not blob:
        raise DefinitionError(
            f"cannot verify the uninstall request, because this clone has no version of {resource.source_file}",
            addon=name,
            hint="use a clone with the full history",
        )
    if request != blob:
        info.warnings.append(
            f"add-on {name}: not uninstalled, because the request is for another version of {resource.source_file} "
            f"({request[:12]}, not {blob[:12]}). Restore the file, sync, and request the uninstall again"
        )
    return request == blob


def _find_last_blob(checkout: Checkout, resource: AddonResource, *, is_selected: bool) -> str:
    """Return the last blob ID of the definition file, from the git history or else from the last sync."""
    file, since = resource.source_file, resource.source_commit
    if blob := checkout.find_object_id(file) or checkout.find_deleted_blob(file, since):
        return blob
    if not (is_selected or checkout.is_shallow):
        raise DefinitionError(
            f"an uninstall is requested, but no commit between {since[:12]} and {checkout.commit[:12]} removes {file}",
            addon=resource.name,
            hint="check addon_revision. To uninstall the add-on anyway, list it in addon_only",
        )
    return resource.source_blob or checkout.find_object_id_at(since, file) or ""


def _describe_unused_request(resource: AddonResource, file: DefinitionFile) -> str:
    name = resource.name
    if resource.status.uninstall:
        return f"add-on {name}: the definition is back in git, so a sync cancels the uninstall and removes the request"
    withdraw = f"kubectl annotate radd {name} {UNINSTALL_ANNOTATION}-"
    if resource.uninstall_request in (_ANY_VERSION, file.blob):
        return f"add-on {name}: removing {file.file} will uninstall the add-on. To prevent this, run: {withdraw}"
    return (
        f"add-on {name}: the uninstall request is ignored, because it is for another version of {file.file}. "
        f"Request the uninstall again, or run: {withdraw}"
    )
