"""The third step: what applying a bundle would do to the live cluster, object by object, without writing anything.

Every object is dry-run by the API server. What can't be, because its namespace or its kind comes with the same run, is
*simulated*; what could not be checked is *unknown* and says why. One object's failure is that object's result.
"""

from __future__ import annotations

from functools import partial

from ...addon.bundle import Bundle
from ...addon.plan import Plan, PlanItem
from ...common.errors import PlanError
from ...k8s.manifest.graph import ObjectOrder
from ..gates.effects import approval_of
from ..gates.gates import judge
from ..plan.conflicts import Claims, settle_claims
from ..plan.diffs import States
from ..plan.digest import note_inputs, seal
from ..plan.hooks import operation_of, plan_hooks
from ..plan.objects import SourcePlanner
from ..plan.prune import LeftPlanner
from ..plan.recreate import leave_out_dependents
from ..rbac.preflight import missing_rights
from ..render.pipeline import render_bundle, why_open
from ..render.release_mode import install_or_upgrade
from ..run.context import Progress, Session, failure_kept
from ..run.dependencies import changed_dependency
from ..run.lock import held_if_taken
from ..uninstall.lifecycle import uninstall_bundle
from ..uninstall.report import uninstall_report


def plan(session: Session, name: str, progress: Progress) -> Plan:
    """The add-on's plan: PLAN's stored one, unless a new one is due.

    :raises AddonError: when there is no bundle to plan, or the cluster can't be used.
    """
    bundle = session.directory.bundle(name)
    if bundle is None:
        known_error = session.directory.outcome(name).error
        raise PlanError(known_error.removeprefix(f"add-on {name}: ") or "was not rendered", addon=name)
    known = session.directory.plan(name)
    if known:
        known.replan_reason = _replan_reason(session, known)
        if not known.replan_reason:
            return known
    with failure_kept(session, name), held_if_taken(session, name):
        made = _plan(session, bundle, progress, known)
    if known:
        made.replan_reason = known.replan_reason
        made.first = known.first or approval_of(session.key, known)
        settle_claims(session, made, Claims.of(session, session.directory.bundles()))
        judge(session, made, bundle)
        outcome = session.directory.outcome(name)
        outcome.note_plan(made)
        session.directory.save_outcome(outcome)
    session.directory.save_plan(made)
    return made


def _replan_reason(session: Session, known: Plan) -> str:
    """Why a stored plan may not be carried out as it stands; empty when it may."""
    if session.record(known.name).resource_version != known.record_version:
        return "its hooks ran" if session.directory.outcome(known.name).hooks else "its record moved"
    if known.uninstall and session.directory.outcome(known.name).locked:
        return "an uninstall goes by what the add-ons before it left"
    if any(item.verdict in ("simulated", "unknown") for item in known.items):
        return "some objects could not be checked before"
    changed = changed_dependency(session, known.name)
    return f"{changed}, which it depends on, changed in this run" if changed else ""


def _plan(session: Session, bundle: Bundle, progress: Progress, known: Plan | None) -> Plan:
    record, fresh = session.record(bundle.name), known is not None
    states = States()
    open_render = why_open(session, bundle)
    items = SourcePlanner(session, bundle, states, open_render, progress).items()
    order = ObjectOrder.of(item.manifest for item in bundle.objects)
    leave_out_dependents(items, order)
    left_out = next((item.key for item in items if item.left_out), None)
    left_planner = LeftPlanner(session, bundle, states, open_render, fresh, left_out)
    left = left_planner.left({item.uid for item in items if item.uid})
    _put_in_order(items, order)
    states.show([*items, *left.items], session.mask(bundle.name), bundle.manifests())
    made = Plan(
        name=bundle.name,
        bundle_digest=bundle.digest,
        record_version=record.resource_version,
        comparable=session.info.comparable,
        items=[*items, *left.items],
        gone=left.gone,
        notes=left.notes,
        unknown=left.unknown,
    )
    if bundle.name in session.info.uninstalls:
        made.uninstall = uninstall_report(session, made, bundle, states)
    if known and session.directory.outcome(bundle.name).hooks:
        _go_on_with(session, known, made)
    else:
        operation = "delete" if made.uninstall else operation_of(record, bundle, made.items)
        made.hooks = plan_hooks(session, bundle, operation)
    note_inputs(session.key, made, bundle, record.inventory)
    seal(session.key, made)
    made.rights = missing_rights(session, made, bundle, fresh=fresh)
    judge(session, made, bundle)
    return made


def _go_on_with(session: Session, known: Plan, made: Plan) -> None:
    """Keep in a plan that is made after hooks ran what this run has carried out: it still tells of the whole run."""
    applied = {item.key for item in session.directory.outcome(made.name).applied}
    done = {item.key: item for item in known.items if item.key in applied}
    made.items = [done.get(item.key, item) for item in made.items]
    made.hooks = known.hooks


def _put_in_order(items: list[PlanItem], order: ObjectOrder) -> None:
    """Note the layer of everything that the add-on has, and where an annotation overrules what the objects say."""
    layers = order.layers(item.key for item in items if item.managed)
    for item in items:
        item.layer = layers.get(item.key, 0)
        item.warnings += order.warnings.get(item.key, [])


def render(session: Session, name: str, progress: Progress) -> Bundle:
    """The add-on's bundle: rendered once per run, then read from the run directory.

    One of a chart that reads the cluster is made again once the run changed something that the add-on depends on, or
    the add-on's record moved: another run may have installed it.

    :raises AddonError: names the add-on and what in its source is wrong; kept as the add-on's outcome.
    """
    known = session.directory.bundle(name)
    if known and not _outdated(session, known):
        return known
    with failure_kept(session, name), held_if_taken(session, name):
        if name in session.info.uninstalls:
            bundle = uninstall_bundle(session, name)
        else:
            started: list[str] = []
            bundle = install_or_upgrade(session, name, partial(render_bundle, session, name, progress, started))
    session.directory.save_bundle(bundle)
    return bundle


def _outdated(session: Session, known: Bundle) -> bool:
    if known.record_version is not None and known.record_version != session.record(known.name).resource_version:
        return True
    return known.connected and bool(changed_dependency(session, known.name))
