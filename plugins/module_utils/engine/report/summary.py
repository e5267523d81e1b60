"""The end of a run: one line per add-on, and the only place where a run is called failed."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...addon.helm_hooks import runs_to_an_end
from ...addon.plan import Action, Plan, count_simulated
from ...addon.result import Outcome
from ...addon.reviewed_plan import outline
from ...common.files import write_private
from ...common.text import counted, listed, printable, shortened
from ..run.context import Session
from .markdown import DEFAULT_SIZE, SMALLEST, markdown_preview
from .model import Review, ReviewedAddon, bounded
from .plan_json import plan_document

# Writes what reviewers and programs read of a run's plans: the preview as Markdown, and the plan as JSON.


@dataclass(frozen=True, slots=True)
class ReviewFiles:
    """Paths, empty for none; ``preview_size`` is in bytes, 0 for no limit."""

    preview: str = ""
    preview_size: int = DEFAULT_SIZE
    plan: str = ""

    @property
    def wanted(self) -> bool:
        return bool(self.preview or self.plan)


def write_review(review: Review, files: ReviewFiles) -> list[str]:
    """Write the files that are wanted; why one could not be written, else nothing."""
    failures = []
    if files.plan:
        content = json.dumps(plan_document(review), separators=(",", ":"))
        failures.append(failure_to_write(files.plan, content))
    if files.preview and 0 < files.preview_size < SMALLEST:
        failures.append(f"{files.preview} is not written: a preview takes {SMALLEST} bytes or more, or 0 for no limit")
    elif files.preview:
        failures.append(failure_to_write(files.preview, markdown_preview(review, files.preview_size)))
    return [failure for failure in failures if failure]


def failure_to_write(path: str, content: str) -> str:
    """Write a file, readable by its owner only; why it could not be written, else empty."""
    try:
        write_private(Path(path), content.removesuffix("\n").encode() + b"\n")
    except OSError as error:
        return f"{path} can't be written ({error.strerror})"
    return ""


def review_of(
    session: Session, outcomes: list[Outcome], facts: Mapping[str, dict[str, Any]], plans: Mapping[str, Plan]
) -> Review:
    """:param facts: phase and why by name, as in the summary."""
    info = session.info
    rendered = {bundle.name: (bundle.revision, bundle.warnings) for bundle in session.directory.bundles()}
    addons = []
    for outcome in outcomes:
        name = outcome.name
        revision, warnings = rendered.get(name, ("", []))
        shown = facts[name]
        addons.append(ReviewedAddon(name, shown["phase"], shown["why"], outcome, plans.get(name), revision, warnings))
    return Review(
        commit=info.commit,
        server=info.server,
        server_version=info.server_version,
        check=info.check,
        comparable=info.comparable,
        addons=addons,
        invalid=info.nameless,
        warnings=info.warnings,
        context=info.context,
    )


COLUMNS = ("created", "updated", "adopted", "unchanged", "pruned", "kept")
_PLANNED = {
    "created": ("create",),
    "updated": ("update", "replace"),
    "adopted": ("adopt",),
    "unchanged": ("unchanged",),
    "pruned": ("prune",),
}
_COLUMN_CHARACTERS = 80
_UNINSTALL_LINES = 50

FAIL_ON = ("Error", "Blocked", "OutOfSync", "unknown", "changes")


@dataclass(frozen=True, slots=True)
class Summary:
    """``addons`` by name: phase, counts, pending, why. ``failure`` is the message of a failed run, empty otherwise.

    ``plan`` is the outline of the JSON plan, when a preview wrote one.
    """

    addons: dict[str, dict[str, Any]]
    table: list[str]
    failure: str
    plan: dict[str, Any] | None = None


def summarise(session: Session, fail_on: list[str], summary_file: str, keep_run: bool, files: ReviewFiles) -> Summary:
    """Read all outcomes, write the files that are wanted, and remove the run directory."""
    info = session.info
    names = [*info.order, *(item.name for item in info.invalid if item.name), *info.removed]
    outcomes = [_outcome(session, name) for name in dict.fromkeys(names)]
    plans = _plans(session, outcomes, files.wanted)
    addons = {
        outcome.name: _facts(outcome, info.check, session.record(outcome.name).phase, plans.get(outcome.name))
        for outcome in outcomes
    }
    failed = [*(_failed(outcome, fail_on) for outcome in outcomes), *(info.nameless if "Error" in fail_on else [])]
    if summary_file:
        content = {"run": info.run_id, "commit": info.commit, "check": info.check, "addons": addons}
        failed.append(failure_to_write(summary_file, json.dumps(content, indent=2)))
    review = review_of(session, outcomes, addons, plans) if files.wanted else None
    if review:
        failed += write_review(review, files)
    if not keep_run:
        session.directory.remove()
    reasons = [printable(reason) for reason in failed if reason]
    warnings = [f"warning: {text}" for text in info.warnings]
    lines = [*_table(addons), *_rights(outcomes), *_uninstalls(plans, info.check), *info.nameless, *warnings]
    return Summary(
        addons=addons,
        table=[*map(printable, lines), *(_digests(outcomes) if info.check and info.comparable else [])],
        failure=f"{'; '.join(reasons)}. The summary above says why" if reasons else "",
        plan=outline(plan_document(review)) if review and files.plan and info.check else None,
    )


def _outcome(session: Session, name: str) -> Outcome:
    """An invalid definition is an Error also in a run without a queue, as one of tests is."""
    outcome = session.directory.outcome(name)
    if not outcome.phase and name in session.info.protected:
        outcome.phase, outcome.error = "Error", session.info.protected[name]
    return outcome


def _plans(session: Session, outcomes: list[Outcome], all_of_them: bool) -> dict[str, Plan]:
    """The plans that are told of, each read once: all for files, else uninstalls and a preview's changes."""
    told = [outcome.name for outcome in outcomes if all_of_them or (session.info.check and outcome.pending)]
    plans = {name: session.directory.plan(name) for name in dict.fromkeys([*told, *session.info.uninstalls])}
    return {name: plan for name, plan in plans.items() if plan}


def _facts(outcome: Outcome, check: bool, recorded: str, plan: Plan | None) -> dict[str, Any]:
    """``recorded`` is the phase of the record, which stands for an add-on that this run decided nothing about."""
    if check:
        counts = {column: sum(outcome.planned.get(one, 0) for one in actions) for column, actions in _PLANNED.items()}
    else:
        counts = {
            "created": outcome.count("create"),
            "updated": outcome.count("update") + outcome.count("replace"),
            "adopted": outcome.count("adopt"),
            "unchanged": outcome.planned.get("unchanged", 0),
            "pruned": len(outcome.pruned),
        }
    counts["kept"] = len(outcome.kept)
    return {
        "phase": outcome.phase or ("-" if outcome.dropped else recorded),
        **counts,
        "unknown": outcome.unknown,
        "pending": outcome.pending,
        "kept_objects": [f"{item.key}: {item.reason}" for item in outcome.kept],
        "held_back_objects": [f"{item.key}: {item.reason}" for item in outcome.held_back],
        "hook_runs": [{**run.facts(), "log": run.log} for run in outcome.hooks],
        "why": _why(outcome, check, plan),
    }


def _why(outcome: Outcome, check: bool, plan: Plan | None) -> str:
    reasons = [outcome.unrecorded, outcome.error or outcome.message]
    if outcome.skipped:
        reasons = [f"skipped: {outcome.skipped}", outcome.unrecorded]
    elif check and outcome.pending and not any(reasons):
        reasons = ["to be uninstalled" if plan and plan.uninstall else "changes pending"]
    if check and outcome.pending:
        reasons += _warnings_of_preview(outcome, plan)
    if outcome.hooks and not outcome.error:
        reasons.append(f"ran {counted(len(outcome.hooks), 'hook')}")
    if outcome.kept and not outcome.error and not (plan and plan.uninstall):
        kept = [f"{item.key} ({item.reason})" for item in outcome.kept]
        reasons.append(f"kept: {listed(kept, 2)}")
    if outcome.notes:
        reasons.append(f"let go of: {listed(outcome.notes, 2)}")
    return printable("; ".join(reason.removeprefix(f"add-on {outcome.name}: ") for reason in reasons if reason))


def _warnings_of_preview(outcome: Outcome, plan: Plan | None) -> list[str]:
    """What a reviewer must not miss: what would be deleted, and what the server did not vouch for."""
    texts = []
    if plan:
        deleting: tuple[tuple[Action, str], ...] = (("prune", "deletes"), ("replace", "deletes and makes anew"))
        for action, words in deleting:
            names = [str(item.key) for item in plan.with_action(action)]
            texts += [f"{words} {listed(names, 2)}"] if names else []
        for event, count in Counter(hook.event for hook in plan.hooks.due).items():
            texts.append(f"runs {counted(count, f'{event} hook')}")
        simulated = count_simulated(plan.items)
        texts += [f"{simulated} simulated"] if simulated else []
    return [*texts, f"{outcome.unknown} unknown"] if outcome.unknown else texts


def _table(addons: dict[str, dict[str, Any]]) -> list[str]:
    """One line per add-on; a reason too long for its column stands whole below the table."""
    if not addons:
        return ["no add-ons"]
    header = ("add-on", "phase", *COLUMNS, "why")
    rows = [
        (name, facts["phase"], *(str(facts[column]) for column in COLUMNS), shortened(facts["why"], _COLUMN_CHARACTERS))
        for name, facts in addons.items()
    ]
    widths = [max(len(row[column]) for row in (header, *rows)) for column in range(len(header))]
    long = [f"{name}: {facts['why']}" for name, facts in addons.items() if len(facts["why"]) > _COLUMN_CHARACTERS]
    return [*(_line(row, widths) for row in (header, *rows)), *long]


def _digests(outcomes: list[Outcome]) -> list[str]:
    """How to bind a sync to this preview, in one line of whatever length: it is there to be copied."""
    digests = [f"{outcome.name}:{outcome.digest}" for outcome in outcomes if outcome.pending and outcome.digest]
    return [f"to sync this and nothing else: -e addon_expect_digest={','.join(digests)}"] if digests else []


def _rights(outcomes: list[Outcome]) -> list[str]:
    """The rights that add-ons lack, as tables; of who only reads, the line of the add-on says enough."""
    lines = []
    for outcome in outcomes:
        if outcome.rights.is_error:
            lines.append(f"{outcome.name}: rights that {outcome.rights.user} lacks")
            # Blanks in front would go.
            lines += [f"| {line}" for line in outcome.rights.table()]
    return lines


def _uninstalls(plans: dict[str, Plan], check: bool) -> list[str]:
    """Of each uninstall what stays and what hangs, since no record will tell; of a rehearsal also what goes."""
    lines = []
    for name, plan in plans.items():
        if plan.uninstall is None:
            continue
        goes = [f"goes: {item.key}" for item in plan.with_action("prune") if check]
        stays = [f"stays: {item.key} ({item.reason})" for item in plan.with_action("keep")]
        told = [line for part in (goes, stays, plan.uninstall.lines()) for line in bounded(part, _UNINSTALL_LINES)]
        if check:
            working = [hook for hook in plan.hooks.due if runs_to_an_end(hook.key)]
            told += [f"runs: {hook.event} hook {hook.key}, which may itself delete what stays" for hook in working]
        if told:
            lines += [f"{name}: {'rehearsal of its ' if check else ''}uninstall", *(f"| {line}" for line in told)]
    return lines


def _line(row: tuple[str, ...], widths: list[int]) -> str:
    texts = [
        cell.rjust(width) if 2 <= column < 2 + len(COLUMNS) else cell.ljust(width)
        for column, (cell, width) in enumerate(zip(row, widths, strict=True))
    ]
    return "  ".join(texts).rstrip()


def _failed(outcome: Outcome, fail_on: list[str]) -> str:
    """Why this add-on fails the play, in a few words; empty when it does not."""
    if outcome.unrecorded:
        return f"{outcome.name} could not be recorded"
    if outcome.skipped:
        # What it depends on failed, and is named for it.
        return ""
    if outcome.phase and outcome.phase in fail_on:
        return f"{outcome.name} is {outcome.phase}"
    if "unknown" in fail_on and outcome.unknown:
        return f"{outcome.name} has {outcome.unknown} objects that could not be checked"
    if "changes" in fail_on and outcome.pending:
        return f"{outcome.name} has changes pending"
    return ""
