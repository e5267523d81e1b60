"""What ``addon_diff`` left for the steps that carry a plan out: none goes on without it, or past a gate."""

from __future__ import annotations

from typing import TypeVar

from ..model.bundle import Bundle
from ..model.errors import PlanError
from ..model.plan import Plan
from .session import Session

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
