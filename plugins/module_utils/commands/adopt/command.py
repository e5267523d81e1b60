"""Writes the files of an add-on from what runs, and proves that they render just that.

The proof is a preview like any other, of a commit that exists only meanwhile. Nothing is written to the cluster: the
take-over itself is the next sync's, through the gate.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path
from urllib.parse import quote

from ...addon.bundle import Bundle
from ...addon.plan import Plan, PlanItem
from ...common.errors import AdoptionError, RepositoryError
from ...common.files import private_folder
from ...common.text import listed
from ...engine.run.context import Progress, Session
from ...engine.sync.prepare import plan, render
from ...engine.sync.queue import queue
from ...engine.sync.start import DefinitionsRequest, read_definitions
from ...k8s.api.auth import resolve
from ...k8s.api.client import Client
from ...k8s.manifest.objects import key_of
from ...k8s.redact.detect import stands_in
from ...k8s.redact.matcher import KnownSecrets, Secret
from ...tools.git.remote import is_url
from ...tools.git.repository import Checkout
from ...tools.git.worktree import missing_files, trial_commit, write_new_files
from .discover import read_labelled, read_release
from .handover import LettingGo, ReleaseStorage, letting_go
from .scaffold import Draft, DraftOptions, draft_of_objects, draft_of_release

_POD_ANNOTATIONS = "/spec/template/metadata/annotations/"


@dataclass(frozen=True, slots=True)
class Target:
    """What runs: a Helm release whose records are in ``namespace``, or else the objects that ``selector`` finds."""

    namespace: str
    release: str = ""
    selector: str = ""


@dataclass(frozen=True, slots=True)
class Proof:
    """``faults`` say why the draft is not known to render what runs, ``differing`` are the items that show it."""

    counts: dict[str, int]
    faults: list[str]
    differing: list[PlanItem]
    letting_go: list[LettingGo]
    warnings: list[str]


@dataclass(frozen=True, slots=True)
class Adoption:
    """``written`` names the files of the draft that were not there (in check mode: are not)."""

    draft: Draft
    written: list[str]
    proof: Proof


def adopt(run: DefinitionsRequest, target: Target, options: DraftOptions) -> Adoption:
    """Draft, prove, write. A draft that renders something else is written, too: it is what people go on from.

    :raises AddonError: no draft can be made, it can't be rendered, or files are in its way; nothing is written then.
    """
    checkout = _working_checkout(run.repo)
    root = checkout.root / checkout.prefix
    if options.chart_path and not checkout.tree_id(f"{options.chart_path}/Chart.yaml"):
        hint = "commit the chart, and give its folder, relative to addon_repo, as addon_adopt_chart_path"
        raise AdoptionError("has no committed Chart.yaml", subject=options.chart_path, hint=hint)
    with private_folder() as folder:
        run.progress(f"{options.name}: reading what runs")
        try:
            draft, storage = _draft(run, target, options, folder)
        except (RecursionError, UnicodeEncodeError):
            raise AdoptionError(
                "has a value that is nested too deeply, or is no text",
                subject=target.release or target.selector,
                hint="write its definition by hand",
            ) from None
        missing = missing_files(root, draft.files)
        if target.selector:
            _refuse_used_folder(root, draft, options)
        run.progress(f"{options.name}: rendering the definition, and comparing it with what runs")
        commit = trial_commit(checkout, draft.files, folder / "trial")
        only = replace(run.options, only=[options.name])
        opened = read_definitions(replace(run, repo=str(folder / "trial"), revision=commit, options=only, check=True))
        try:
            proof = _prove(Session(str(opened.directory.path)), options.name, draft, storage, run.progress)
        finally:
            opened.directory.remove()
    if not run.check:
        write_new_files(root, missing, draft.private)
    return Adoption(draft, list(missing), proof)


def _working_checkout(repo: str) -> Checkout:
    checkout = None if is_url(repo) else Checkout.open(repo)
    if checkout is None or checkout.bare:
        raise RepositoryError("has no working tree to write to", subject="addon_repo", hint="give a clone of it")
    return checkout


def _draft(
    run: DefinitionsRequest, target: Target, options: DraftOptions, folder: Path
) -> tuple[Draft, ReleaseStorage | None]:
    workers, namespace = run.options.workers, quote(target.namespace, safe="")
    client = Client(
        resolve(run.access),
        impersonate=run.options.impersonate,
        workers=workers,
        files=folder,
        timeouts=run.options.timeouts,
    )
    storage = None
    if target.release:
        release, storage, warnings = read_release(client, namespace, target.release)
        draft = draft_of_release(release, options)
    else:
        objects, warnings = read_labelled(client, namespace, target.selector, workers)
        draft = draft_of_objects(objects, namespace, target.selector, options)
    draft.warnings += warnings
    return draft, storage


def _refuse_used_folder(root: Path, draft: Draft, options: DraftOptions) -> None:
    """All that is below the folder of plain YAML is the add-on's source."""
    folder = root / options.folder
    there = {str(path.relative_to(root)) for path in folder.rglob("*") if not path.is_dir()}
    others = sorted(there - draft.files.keys())
    if (root / options.definition_file).is_relative_to(folder):
        others = [options.definition_file]
    if others:
        raise AdoptionError(
            f"holds other files than the manifests: {listed(others, 3)}",
            subject=options.folder,
            hint="give another folder as addon_adopt_folder",
        )


def _prove(session: Session, name: str, draft: Draft, storage: ReleaseStorage | None, progress: Progress) -> Proof:
    if name in session.info.protected:
        raise AdoptionError(session.info.protected[name], hint="give another name as addon_name")
    bundle = render(session, name, progress)
    plan(session, name, progress)
    queue(session)
    made = session.directory.plan(name)
    assert made is not None
    differing = [item for item in made.items if item.doubtful or item.action not in ("adopt", "unchanged")]
    _hide(session, made, draft.secrets)
    faults = [": ".join(filter(None, [item.header, item.reason])) for item in differing]
    faults += [*_not_rendered(session, made, draft), *_lost_by_hooks(bundle, draft)]
    if made.gate and not faults:
        faults.append(made.gate_reason)
    there = [item for item in made.items if item.uid and not item.generated]
    live = filter(None, session.each(lambda item: session.live(item.key, item.version), there))
    warnings = [*bundle.warnings, *_about_checksums(bundle, differing)]
    return Proof(made.counts(), faults, differing, letting_go(live, storage), warnings)


def _not_rendered(session: Session, made: Plan, draft: Draft) -> list[str]:
    """What the old tool has and the add-on would not: it would go on running, and be nobody's."""
    namespace = session.directory.definition(made.name).definition.namespace
    rendered = {item.key for item in made.items}
    keys = (key_of(one) for one in draft.expected if one["metadata"].get("name"))
    # Charts leave out the namespace, and write one for kinds that have none.
    return [
        f"{key} (installed, and not rendered)"
        for key in keys
        if not rendered & {replace(key, namespace=key.namespace or namespace), replace(key, namespace="")}
    ]


def _lost_by_hooks(bundle: Bundle, draft: Draft) -> list[str]:
    """No hook runs at a take-over, so no plan shows that the first upgrade would run one with another password."""
    hooks = [hook.manifest for hook in bundle.hooks]
    return [
        f"value {place} (left out, and hooks would run without it)"
        for place, text in draft.omitted_from_hooks.items()
        if not stands_in(text, hooks)
    ]


def _about_checksums(bundle: Bundle, differing: list[PlanItem]) -> list[str]:
    """The most usual difference of a release that was never upgraded, and one that no values correct."""
    pointers = {
        step["path"]
        for item in differing
        for step in item.patch
        if step["op"] == "replace" and step["path"].startswith(_POD_ANNOTATIONS) and "checksum" in step["path"]
    }
    if not (bundle.connected and pointers):
        return []
    return [
        "a checksum over a password that the chart made up and now looks up differs once, also at the next helm "
        "upgrade. If that is all, allowAdoptChanges: true restarts the pods once; to put that off, list under ignore: "
        f"{listed(sorted(pointers), 5)}"
    ]


def _hide(session: Session, made: Plan, secrets: list[str]) -> None:
    """A plan hides what Secrets hold; a password that was left out of the values may stand in a Deployment alone."""
    # These texts are YAML already, which doubles apostrophes and indents lines.
    forms = {form for text in secrets for form in (text, text.replace("'", "''"), *text.splitlines())}
    known = KnownSecrets((Secret(form.encode()) for form in forms), (), session.placeholders.of)
    made.gate_reason = known.replaced(made.gate_reason)
    for item in made.items:
        item.warnings = [known.replaced(text) for text in item.warnings]
        item.before, item.after, item.reason = map(known.replaced, (item.before, item.after, item.reason))
