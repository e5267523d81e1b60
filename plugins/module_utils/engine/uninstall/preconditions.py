"""What holds an uninstall back as a whole: afterwards there is no record by which a later run could make up for it."""

from __future__ import annotations

from ...addon.bundle import Bundle
from ...addon.plan import Plan
from ...common.text import listed
from ..plan.conflicts import MOVES
from ..run.context import Session
from ..run.dependencies import dependents


def uninstall_obstacle(session: Session, made: Plan, bundle: Bundle) -> str:
    """Why nothing of the add-on may be deleted now, empty when it may."""
    name = made.name
    its_turn = session.directory.outcome(name).locked
    if its_turn and (session.rests(name) or not session.record(name).uninstall_mark):
        return "is not uninstalled, since it was paused, or its mark was taken back, during the run"
    if needing := [other for other in dependents(session, name) if not _leaves(session, other, its_turn)]:
        return (
            f"is not uninstalled while add-ons depend on it: {listed(needing, 5)}. "
            "Uninstall them, too, or take it out of their dependsOn"
        )
    if bundle.incomplete:
        return (
            f"is not uninstalled, since its delete hooks are not known: {bundle.incomplete}. A sync with its file in "
            "git and the mark set saves them again; then mark it anew. To do without them, run: "
            f"""kubectl patch radd {name} --type merge -p '{{"spec":{{"skipHooks":true}}}}'"""
        )
    for item in made.with_action("keep"):
        # Only what was going to be pruned has a cascade. Who takes an object over has its turn before.
        claimed = item.cascade and (its_turn or not item.reason.startswith(MOVES))
        if claimed or item.verdict == "unknown":
            return f"is not uninstalled until it is clear what becomes of {item.key}: {item.reason}"
    return ""


def _leaves(session: Session, other: str, its_turn: bool) -> bool:
    """Whether this run is going to be done with a dependent before it comes to what that depends on."""
    if its_turn or other not in session.info.removed:
        return False
    if other not in session.info.uninstalls:
        return True
    plan = session.directory.plan(other)
    return plan is not None and not plan.gate and not session.rests(other)
