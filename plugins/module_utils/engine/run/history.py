"""What a run tells of itself in the history of a record: what it applied, from which commit, for whom, how it ended."""

from __future__ import annotations

from collections import Counter

from ...addon.operation import STARTED, Entry, concluded, with_entry
from ...addon.result import Outcome
from ...common.codec import timestamp
from ...common.text import printable, shortened
from ...k8s.api.discovery import user_of
from .context import Session

_CALLER = "caller.json"
_CHARACTERS = 300


def learn_caller(session: Session) -> None:
    """Ask the API server who the caller is, once in a run that converges something."""
    if session.directory.read_json(_CALLER) is None:
        session.directory.write_json(_CALLER, user_of(session.caller))


def history_ahead(session: Session, name: str) -> list[Entry]:
    """The history before the first change."""
    return with_entry(session.record(name).history, _entry(session, name) | {"outcome": STARTED})


def history_after(session: Session, outcome: Outcome, *, news: bool) -> list[Entry]:
    """The history at the end; without an entry when the run only waited, or found all as the record says.

    :param news: whether the record gets another phase, message or applied digest.
    """
    history = session.record(outcome.name).history
    last = history[0] if history else {}
    entry = _entry(session, outcome.name) | {"outcome": outcome.phase}
    if outcome.phase == "Synced":
        # What an earlier run applied is ready at last, or the source moved and no object with it.
        tells = (last.get("outcome"), last.get("digest")) != ("Synced", entry["digest"]) and (news or bool(last))
    else:
        tells = outcome.phase == "Error" and news
    if not (tells or outcome.changed or last.get("run") == entry["run"]):
        return concluded(history)
    message = shortened(outcome.message.removeprefix(f"add-on {outcome.name}: "), _CHARACTERS)
    return with_entry(history, entry | _changes(outcome) | ({"message": message} if message else {}))


def history_after_uninstall(session: Session, name: str) -> list[Entry]:
    """The history for the tombstone, and so for the record of a later installation."""
    record = session.record(name)
    if record.history and record.history[0].get("outcome") == "Uninstalled":
        return record.history
    entry = _entry(session, name) | {"outcome": "Uninstalled"} | _changes(session.directory.outcome(name))
    return with_entry(record.history, entry)


def _changes(outcome: Outcome) -> Entry:
    changes = Counter([*(one.action for one in outcome.applied), *("prune" for _ in outcome.pruned)])
    changes.update("hook" for run in outcome.hooks if run.outcome == "Succeeded")
    return {"changes": dict(changes)} if changes else {}


def _entry(session: Session, name: str) -> Entry:
    info, bundle, plan = session.info, session.directory.bundle(name), session.directory.plan(name)
    entry = {
        "time": timestamp(),
        "revision": bundle.revision if bundle else "",
        "commit": info.commit,
        "digest": bundle.digest if bundle else "",
        "run": info.run_id,
        "user": session.directory.read_json(_CALLER) or "",
        "startedBy": shortened(printable(info.options.started_by or f"{info.user}@{info.host}"), _CHARACTERS),
    }
    return entry | {"approved": plan.approval.digest} if plan and plan.approval and not plan.gate else entry
