"""Between add-ons: what an add-on depends on, directly or not, and what that brings or did in this run."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import TypeVar

from ...addon.bundle import Bundle
from ...addon.plan import Plan
from ...common.errors import PlanError
from .context import Session


def dependencies(session: Session, name: str) -> list[str]:
    """All add-ons that this one needs, its own dependencies first; those without a valid definition included."""
    info = session.info
    valid = {*info.order, *info.others}
    found: list[str] = []
    queue = [name]
    while queue:
        current = queue.pop(0)
        if current not in valid:
            continue
        for other in session.directory.definition(current).definition.depends_on:
            if other not in found:
                found.append(other)
                queue.append(other)
    return found


def dependents(session: Session, name: str) -> list[str]:
    """The add-ons with a record that name this one in ``dependsOn``: by their file if this run syncs it."""

    def needs(other: str) -> Collection[str]:
        if other in session.info.order:
            return session.directory.definition(other).definition.depends_on
        return session.record(other).spec.get("dependsOn") or ()

    needing = (other for other in sorted(session.records) if name in needs(other))
    return [other for other in needing if not session.directory.outcome(other).dropped]


def bundles_of_dependencies(session: Session, name: str) -> Iterator[Bundle]:
    for other in dependencies(session, name):
        bundle = session.directory.bundle(other)
        if bundle:
            yield bundle


def changed_dependency(session: Session, name: str) -> str:
    """The first dependency that this run changed, empty when there is none."""
    return next((other for other in dependencies(session, name) if session.directory.outcome(other).changed), "")


def failed_dependency(session: Session, name: str) -> str:
    """Why this add-on must be skipped: a dependency that ended as Error in this run, or was skipped itself."""
    broken = session.info.protected
    for other in session.directory.definition(name).definition.depends_on:
        if other in broken:
            return f"depends on {other}, whose definition is invalid"
        outcome = session.directory.outcome(other)
        if outcome.phase == "Error":
            return f"depends on {other}, which failed"
        if outcome.skipped:
            return f"depends on {other}, which was skipped: {outcome.skipped}"
    return ""


# What ``addon_diff`` left for the steps that carry a plan out: none goes on without it, or past a gate.


T = TypeVar("T")


def stored_plan(session: Session, name: str) -> Plan:
    """:raises PlanError: when ``addon_diff`` was not called before."""
    return _required(session.directory.plan(name), name)


def plan_past_gates(session: Session, name: str) -> Plan:
    """:raises PlanError: when ``addon_diff`` was not called before, or a gate holds the plan back."""
    plan = stored_plan(session, name)
    if plan.gate:
        raise PlanError(plan.gate_reason, addon=name)
    return plan


def planned_bundle(session: Session, name: str) -> Bundle:
    """:raises PlanError: when nothing was rendered for a plan."""
    return _required(session.directory.bundle(name), name)


def _required(stored: T | None, name: str) -> T:
    if stored is None:
        raise PlanError("was not planned", addon=name, hint="call addon_diff first")
    return stored
