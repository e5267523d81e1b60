"""What sets an uninstall apart from a sync: where its bundle comes from, and what the record says on the way.

Everything between is a sync's: a plan that prunes the whole inventory, hooks, deletion. ``status.uninstall`` is
``begun`` before the first hook and ``done`` after the last, so that a run may be killed anywhere.
"""

from __future__ import annotations

from typing import Any

from ...addon.bundle import Bundle
from ...addon.plan import Plan
from ...addon.resource import Record
from ...addon.result import Outcome
from ...common.errors import PlanError
from ...common.names import UNINSTALL_ANNOTATION
from ...common.text import counted
from ...k8s.api.errors import ApiError
from ..plan.inventory import inventory_after
from ..run.applied_revision import AppliedVersion, applied_secret, read_applied_version
from ..run.context import Session
from ..run.history import history_after_uninstall
from ..run.state_secrets import bury, clear_tombstone
from ..run.store import annotate_record, write_status
from .report import hook_leftovers

_LASTING = frozenset({"cluster", "phase", "message", "hookRuns", "approval"})
"""Fields of the status that an uninstall leaves as they are. Without the others, the next sync is an install."""


def uninstall_bundle(session: Session, name: str) -> Bundle:
    """No objects, and the delete hooks of the applied version; ``incomplete`` says why these are not known.

    :raises ApiError: the server refuses to tell them.
    """
    record = session.record(name)
    version, lost = _applied(session, name)
    skipped = session.directory.definition(name).definition.skip_hooks
    unguarded = skipped or record.has_delete_hooks is False or (record.fresh and not record.has_delete_hooks)
    warnings = [f"{lost}: the uninstall goes by its record alone"] if lost and unguarded and not record.fresh else []
    if unmaskable := version.footprint.unmaskable:
        warnings.append(f"neither content nor log of its delete hooks is shown: {unmaskable}")
    return Bundle(
        name=name,
        source_kind=version.source_kind,
        commit=version.commit,
        revision=version.revision,
        digest=version.digest,
        render_key="",
        hooks=version.due_hooks(record),
        warnings=warnings,
        record_version=record.resource_version,
        incomplete="" if unguarded else lost,
        footprint=version.footprint,
    )


def _applied(session: Session, name: str) -> tuple[AppliedVersion, str]:
    """The applied version; an empty one and why, when there is none to go by."""
    nothing, secret = AppliedVersion(digest=""), applied_secret(session, name)
    if session.record(name).uninstall_stage == "done":
        return nothing, ""
    try:
        version = read_applied_version(session, name)
    except ApiError as error:
        if not (error.forbidden and session.info.check):
            raise
        return nothing, f"{secret} may not be read by this preview"
    return (version, "") if version else (nothing, f"{secret} is missing or damaged")


def begin_uninstall(session: Session, name: str) -> None:
    """Write down that the mark is being used. The lock is held. :raises PlanError: there may be no mark."""
    if session.info.check:
        raise PlanError("a run that was opened in check mode only rehearses an uninstall", addon=name)
    if not session.record(name).uninstall_stage:
        write_status(session, name, {"uninstall": "begun", "phase": "Pending", "message": "is being uninstalled"})


def call_off_uninstall(session: Session, name: str) -> None:
    """For a definition that is back: its mark is used up, and the next uninstall runs every hook again."""
    record = session.record(name)
    if not record.uninstall_stage:
        return
    if record.uninstall_mark:
        session.keep_record(annotate_record(session.caller, name, {UNINSTALL_ANNOTATION: None}))
    changes: dict[str, Any] = {"uninstall": None}
    if record.operation and record.operation.kind == "delete":
        changes["operation"] = None
    write_status(session, name, changes)


def finish_uninstall(session: Session, name: str) -> str:
    """Forget all of the add-on but what it leaves behind, up to its record; returns what is to be said of it.

    :raises PlanError: the plan was not carried out. :raises ApiError: the server refuses.
    """
    directory, record = session.directory, session.record(name)
    plan, bundle, outcome = directory.plan(name), directory.bundle(name), directory.outcome(name)
    if not (plan and plan.uninstall and bundle) or not _is_carried_out(plan, record, outcome):
        raise PlanError("is not uninstalled yet", addon=name, hint="call addon_hooks and addon_prune first")
    plan.uninstall.leftovers = hook_leftovers(session, bundle)
    directory.save_plan(plan)
    kept = inventory_after(record.inventory, plan, outcome).to_status()
    forgotten = dict.fromkeys(record.status.keys() - _LASTING)
    history = history_after_uninstall(session, name)
    left = {"uninstall": "done", "deleteHooks": False, "objects": kept, "history": history}
    record = write_status(session, name, forgotten | left)
    namespace = session.info.options.state_namespace
    if kept:
        bury(session.caller, namespace, record)
    else:
        clear_tombstone(session.caller, namespace, name)
    applied_secret(session, name).delete()
    return f"uninstalled: {counted(len(outcome.pruned), 'object')} deleted, {len(kept)} kept, the record is gone"


def _is_carried_out(plan: Plan, record: Record, outcome: Outcome) -> bool:
    over = record.operation.done if record.operation else []
    return not plan.gate and {item.key for item in plan.changes} <= {*outcome.gone} and {*plan.hooks.events} <= {*over}
