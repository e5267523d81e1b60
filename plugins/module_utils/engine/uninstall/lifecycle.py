"""The steps in which an uninstall differs from a sync: its bundle, and the status at its start and end.

`status.uninstall` is `started` before the first hook and `done` after the last, so that a later run can resume.
"""

from __future__ import annotations

from dataclasses import replace

from ...addon.bundle import Bundle
from ...addon.plan import Plan
from ...addon.resource import AddonResource
from ...addon.result import AddonResult
from ...addon.status import AddonStatus
from ...common.errors import PlanError
from ...common.names import UNINSTALL_ANNOTATION
from ...common.reasons import Code, Reason
from ...common.text import format_count
from ...k8s.api.errors import ApiError
from ..plan.inventory import build_next_inventory
from ..run.applied_revision import AppliedRevision, get_applied_revision_secret, read_applied_revision
from ..run.context import AddonContext
from ..run.history import build_history_after_uninstall
from ..run.state_secrets import delete_tombstone, write_tombstone
from .report import list_leftover_hook_objects


def build_uninstall_bundle(addon: AddonContext) -> Bundle:
    """Return a bundle with no objects and with the delete hooks of the applied revision.

    If the add-on may have delete hooks that cannot be read, `incomplete_reason` is set.
    """
    resource, has_hooks = addon.resource, addon.resource.status.delete_hooks
    revision, problem = _read_revision(addon)
    needs_no_hooks = addon.definition.skip_hooks or has_hooks is False or (resource.is_new and not has_hooks)
    warnings = []
    if problem and needs_no_hooks and not resource.is_new:
        warnings.append(f"{problem}, so the uninstall uses only the inventory in the Addon resource")
    if reason := revision.footprint.unredactable_reason:
        warnings.append(f"the manifests and logs of the delete hooks are hidden: {reason}")
    return Bundle(
        name=addon.name,
        source_kind=revision.source_kind,
        commit=revision.commit,
        revision=revision.revision,
        digest=revision.digest,
        render_key="",
        hooks=revision.get_pending_delete_hooks(resource),
        warnings=warnings,
        addon_resource_version=resource.resource_version,
        incomplete_reason="" if needs_no_hooks else problem,
        footprint=revision.footprint,
    )


def begin_uninstall(addon: AddonContext) -> None:
    """Record that the uninstall has started. The caller holds the lock."""
    if addon.info.check_mode:
        # With `addon_preview_uninstall`, the add-on may have no uninstall request.
        raise PlanError("a run that started in check mode can only preview an uninstall", addon=addon.name)
    status = addon.resource.status
    if not status.uninstall:
        addon.update_status(
            replace(status, uninstall="started", phase="Pending", message=str(Reason(Code.UNINSTALLING)))
        )


def cancel_uninstall(addon: AddonContext) -> None:
    """Discard a started uninstall and its request, because the definition is back in git."""
    resource = addon.resource
    if not resource.status.uninstall:
        return
    if resource.uninstall_request:
        addon.store.annotate(addon.name, {UNINSTALL_ANNOTATION: None})
    status = replace(addon.resource.status, uninstall="")
    # The next uninstall must run all delete hooks again.
    is_deleting = resource.operation and resource.operation.kind == "delete"
    addon.update_status(replace(status, operation=None) if is_deleting else status)


def finish_uninstall(addon: AddonContext) -> Reason:
    """Remove the add-on's state, except for a tombstone with the kept objects. The caller deletes the Addon resource.

    Raises:
        PlanError: The delete hooks or the deletions have not finished.
    """
    resource, bundle, result = addon.resource, addon.bundle, addon.load_result()
    plan = addon.directory.load_plan(addon.name)
    if not (plan and plan.uninstall and bundle and _is_finished(plan, resource, result)):
        hint = "call addon_hooks and addon_prune first"
        raise PlanError("the uninstall has not finished", addon=addon.name, hint=hint)
    report = replace(plan.uninstall, leftovers=list_leftover_hook_objects(addon.cluster, bundle))
    addon.directory.save_plan(replace(plan, uninstall=report))
    old, kept = resource.status, build_next_inventory(resource.inventory, plan, result).to_status()
    # All other fields are reset, so that the next sync is an install.
    status = AddonStatus(
        phase=old.phase,
        message=old.message,
        cluster=old.cluster,
        hook_runs=old.hook_runs,
        approval=old.approval,
        uninstall="done",
        delete_hooks=False,
        objects=kept,
        history=build_history_after_uninstall(addon, plan, result),
    )
    addon.update_status(status)
    client, namespace = addon.connection.caller_client, addon.info.options.state_namespace
    if kept:
        write_tombstone(client, namespace, addon.resource)
    else:
        delete_tombstone(client, namespace, addon.name)
    get_applied_revision_secret(addon).delete()
    return Reason(Code.UNINSTALLED, deleted=format_count(len(result.pruned), "object"), kept=len(kept))


def _read_revision(addon: AddonContext) -> tuple[AppliedRevision, str]:
    """Read the applied revision.

    Returns:
        The revision (empty if it is unavailable), and a description of the problem, if there is one.
    """
    empty, secret = AppliedRevision(digest=""), get_applied_revision_secret(addon)
    if addon.resource.status.uninstall == "done":
        return empty, ""
    try:
        revision = read_applied_revision(addon)
    except ApiError as error:
        if not (error.is_forbidden and addon.info.check_mode):
            raise
        return empty, f"this preview has no permission to read {secret}"
    return (revision, "") if revision else (empty, f"{secret} is missing or corrupt")


def _is_finished(plan: Plan, resource: AddonResource, result: AddonResult) -> bool:
    finished_events = resource.operation.done if resource.operation else []
    all_deleted = {item.key for item in plan.changes} <= set(result.missing_objects)
    return not plan.gate.name and all_deleted and set(plan.hooks.events) <= set(finished_events)
