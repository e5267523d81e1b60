"""The first and last steps of reconciling one add-on: take its lock, write its status, delete its Addon resource."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Literal

from ...addon.resource import AddonResource
from ...addon.status import Phase
from ...common.errors import AddonError, ClusterError, PlanError
from ...common.reasons import Code, Reason
from ...common.text import format_count
from ..gates.approval import check_orphan_review
from ..gates.sync_request import clear_approved_digest
from ..run.context import AddonContext, Run
from ..run.dependencies import find_failed_dependency
from ..run.history import cache_caller_identity
from ..run.lock import acquire_lock, hold_lock, release_lock
from ..run.state_secrets import delete_tombstone, read_tombstone, write_tombstone
from ..run.workspace import REMOVED, Intent
from ..uninstall.lifecycle import begin_uninstall, cancel_uninstall, finish_uninstall
from .queue import get_suspend_reason
from .status import build_final_status


@dataclass(frozen=True, slots=True)
class ReconcileDecision:
    """The branch that the role takes for an add-on."""

    path: Literal["active", "removed", "uninstall", "suspended", "skip"] = "active"
    reason: Reason | None = None


def begin_reconcile(addon: AddonContext) -> ReconcileDecision:
    """Acquire the lock, read the Addon resource again, and decide how to continue.

    Raises:
        LockError: Another run holds the lock.
        DefinitionError: The add-on's definition is invalid.
    """
    if addon.intent is Intent.SYNC and (reason := find_failed_dependency(addon)):
        with addon.edit_result() as result:
            result.skip_reason = reason
        return ReconcileDecision("skip", reason)
    acquire_lock(addon)
    try:
        return _decide(addon, _refresh_resource(addon))
    except ClusterError as error:
        raise error.with_context(addon=addon.name) from None


def finish_reconcile(addon: AddonContext, phase: Phase, code: Code, message: str) -> None:
    """Write the final status.

    This function runs in the role's `rescue`, where a failure would stop all later add-ons. It therefore saves errors
    in `AddonResult.finalize_error` instead of raising them.
    """
    with addon.edit_result() as result:
        if phase == "Synced" and result.not_ready_message:
            phase, code, message = "Error", Code.NOT_READY, result.not_ready_message
        result.set_phase(phase, code, message)
        result.pending = result.pending and phase != "Synced"
    if not result.locked:
        return
    try:
        with hold_lock(addon):
            completed_request = addon.resource.status.applied_sync_request
            addon.update_status(build_final_status(addon, addon.load_result()))
            if addon.resource.status.applied_sync_request not in (0, completed_request):
                clear_approved_digest(addon)
    except AddonError as error:
        with addon.edit_result() as result:
            result.set_finalize_error(error)


def remove_addon_resource(addon: AddonContext) -> None:
    """Save the inventory of the remaining objects in a tombstone, and delete the Addon resource."""
    with hold_lock(addon):
        reason = finish_uninstall(addon) if addon.intent is Intent.UNINSTALL else _orphan(addon)
        addon.store.delete(addon.name)
    with addon.edit_result() as result:
        result.resource_deleted, result.pending = True, False
        result.set_reason("", reason)


def clean_up_interrupted_run(path: str, message: str) -> None:
    """Write the status, release the locks and remove the run directory. Ansible skips `always` after a signal."""
    try:
        run = Run(path)
        timeout = run.connection.timeouts.interrupted_request
        run.connection.timeouts = replace(run.connection.timeouts, read=timeout, retry_window=timeout)
        for addon in [run.get_addon(result.name) for result in run.directory.load_results() if result.locked]:
            finish_reconcile(addon, "Error", Code.INTERRUPTED, f"{message}. Run the sync again")
            release_lock(addon)
        run.directory.remove()
    except AddonError:
        # The next run takes over the locks.
        return


def _refresh_resource(addon: AddonContext) -> AddonResource:
    """Read the Addon resource, and check that the decisions made at the start of the run still hold."""
    before, resource = addon.resource, addon.store.refresh(addon.name)
    if resource is None:
        raise ClusterError("the Addon resource was deleted during the run", hint="run the sync again")
    if resource.resource_version != before.resource_version:
        # Another run may have installed CRDs.
        addon.cluster.refresh_discovery()
    cache_caller_identity(addon)
    if addon.intent is Intent.REJECT:
        raise addon.info.get_rejection(addon.name)
    if addon.intent in REMOVED and resource.uninstall_request != before.uninstall_request:
        raise ClusterError("the uninstall request changed during the run", hint="run the sync again")
    if addon.intent in REMOVED and resource.source_commit != before.source_commit:
        raise ClusterError("another run found the definition file in git again", hint="run the sync again")
    return resource


def _decide(addon: AddonContext, resource: AddonResource) -> ReconcileDecision:
    if addon.intent is Intent.ORPHAN:
        if resource.paused:
            return ReconcileDecision("suspended", get_suspend_reason(addon))
        if reason := check_orphan_review(addon.connection.hash_key, resource, addon.directory.expected_plan):
            raise PlanError(reason, addon=addon.name)
        return ReconcileDecision("removed", Reason(Code.DEFINITION_REMOVED))
    _restore_from_tombstone(addon)
    if addon.intent is Intent.UNINSTALL:
        begin_uninstall(addon)
    else:
        cancel_uninstall(addon)
    if addon.is_suspended:
        return ReconcileDecision("suspended", get_suspend_reason(addon))
    if addon.intent is Intent.UNINSTALL:
        return ReconcileDecision("uninstall", Reason(Code.UNINSTALLING))
    return ReconcileDecision()


def _restore_from_tombstone(addon: AddonContext) -> None:
    client, namespace = addon.connection.caller_client, addon.info.options.state_namespace
    if addon.resource.is_new and (status := read_tombstone(client, namespace, addon.resource)):
        addon.update_status(status)
        delete_tombstone(client, namespace, addon.name)


def _orphan(addon: AddonContext) -> Reason:
    resource = addon.resource
    # A new resource has not been restored from its tombstone yet, and must not overwrite the tombstone.
    if not resource.is_new:
        write_tombstone(addon.connection.caller_client, addon.info.options.state_namespace, resource)
    return Reason(Code.ORPHANED, objects=format_count(len(resource.inventory.entries), "object"))
