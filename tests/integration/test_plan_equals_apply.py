"""The property that matters: what a plan says is what the apply then does, object for object.

Add-ons are drawn at random in pairs of a live state and a source (``generated_pairs``), and go through the engine many
at a time: a first sync, what others do to it, a preview of the second source, its sync, and one more preview. The real
run plans on its own, so its plan and the preview's are two answers to one question.

A pair that fails can be had alone: ``GENERATED_PAIR=seed:number pytest tests/integration/test_plan_equals_apply.py``.
"""

from __future__ import annotations

import difflib
import json
import os
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path as FilePath
from typing import Any

import jsonpatch
import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.cluster.access import AccessOptions, resolve
from ansible_collections.rendimiento.addons.plugins.module_utils.cluster.client import MERGE_PATCH, ApiError, Client
from ansible_collections.rendimiento.addons.plugins.module_utils.cluster.discovery import Discovery, discover, path_of
from ansible_collections.rendimiento.addons.plugins.module_utils.model.difference import comparable, difference
from ansible_collections.rendimiento.addons.plugins.module_utils.model.masking import Mask
from ansible_collections.rendimiento.addons.plugins.module_utils.model.names import FIELD_MANAGER, OWNER_LABEL
from ansible_collections.rendimiento.addons.plugins.module_utils.model.objects import (
    Manifest,
    ObjectKey,
    split_api_version,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.model.ownership import own_entry
from ansible_collections.rendimiento.addons.plugins.module_utils.model.plan import APPLIES, Plan, PlanItem
from ansible_collections.rendimiento.addons.plugins.module_utils.steps.records import COLLECTION as RECORDS
from local_cluster import Cluster
from tests.integration.engine import AddonRun, Engine
from tests.integration.generated_objects import GROUP, KINDS, Object, gadget_kind
from tests.integration.generated_pairs import TRAITS, Pair, generate
from tests.integration.gitops import Repository
from tests.integration.kubectl import Kubectl
from tests.integration.live_edits import Others

SAMPLE_SEED = 1
LONG_SEEDS = range(2, 10)
PAIRS_PER_RUN = len(TRAITS)
LARGEST_SHARE_IN_DOUBT = 0.05

SMALLEST_SHARE_SYNCED = 0.85
"""Of the pairs that nothing is meant to hold back; what is drawn by chance is refused by the server now and then."""

Path = tuple[str, ...]

CONTROLLERS_WRITE: dict[str, tuple[Path, ...]] = {
    "Deployment": (("metadata", "annotations", "deployment.kubernetes.io/revision"),),
}
"""What controllers put into objects besides their status, by kind; no plan foretells it."""

LEFT_OPEN: dict[str, tuple[Path, ...]] = {
    "Service": (
        ("spec", "clusterIP"),
        ("spec", "clusterIPs"),
        ("spec", "ports", "*", "nodePort"),
        ("spec", "healthCheckNodePort"),
    ),
    "Job": (
        ("spec", "selector"),
        ("spec", "selector", "matchLabels"),
        ("spec", "selector", "matchLabels", "batch.kubernetes.io/controller-uid"),
        ("spec", "template", "metadata", "labels", "batch.kubernetes.io/controller-uid"),
        ("spec", "template", "metadata", "labels", "controller-uid"),
    ),
}
"""What the server makes up as it writes, by kind: a plan may leave it out, but what it says has to be so."""

MADE_BY_THE_APPLY = "before-first-apply"
"""Who owns, as soon as somebody applies, what nobody owned before."""

_SETTLED_WITHIN_SECONDS = 20.0
_ORPHANS = ("kube-root-ca.crt", "default")
"""What controllers make in every namespace."""

World = dict[ObjectKey, Manifest]
Live = dict[ObjectKey, Manifest | None]


@dataclass(frozen=True)
class Seen:
    """One pair as it went: the runs, and what of the pair was in the cluster before, after the preview, and after the
    sync. ``planned_on`` and ``applied`` are live objects before and after the sync, in the plan's version of each.
    ``unmet`` tells where the objects afterwards are not what the source says, ``wrongly_refused`` what the plan refuses
    and the server would take."""

    pair: Pair
    refused_edits: Sequence[str]
    preview: AddonRun
    sync: AddonRun
    again: AddonRun
    before: World
    previewed: World
    after: World
    planned_on: Live
    applied: Live
    unmet: Sequence[str]
    wrongly_refused: Sequence[str]

    @property
    def synced(self) -> bool:
        return self.sync.outcome.phase == "Synced"

    @property
    def written(self) -> set[ObjectKey]:
        """What the run says that it wrote or deleted."""
        outcome = self.sync.outcome
        return {one.key for one in outcome.applied} | {one.key for one in outcome.pruned}


@dataclass
class Verdicts:
    """How many objects had each verdict, in pairs built for doubt and in the others."""

    built: Counter[str] = field(default_factory=Counter)
    others: Counter[str] = field(default_factory=Counter)

    def count(self, seen: Seen) -> None:
        counter = self.built if seen.pair.built_for_doubt else self.others
        counter.update(item.verdict for item in (seen.preview.planned.items if seen.preview.planned else []))

    @property
    def share_in_doubt(self) -> float:
        return (self.others["simulated"] + self.others["unknown"]) / max(1, self.others.total())


# Playing pairs


class Stage:
    """One cluster, to play pairs on; kinds and namespaces are made as they are needed."""

    def __init__(self, kubeconfig: FilePath, kubectl: Kubectl, folder: FilePath) -> None:
        self._kubeconfig = kubeconfig
        self._folder = folder
        (folder / "login").mkdir(mode=0o700)
        self._client = Client(resolve(AccessOptions(kubeconfig=str(kubeconfig))), files=folder / "login")
        self._client.apply(
            f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/gadgets.{GROUP}", gadget_kind(), manager="tests"
        )
        self._wait_served(GROUP)
        self._others = Others(self._client, kubectl)
        self._runs = 0

    def play(self, pairs: Sequence[Pair]) -> Iterator[Seen]:
        """Take these pairs through the engine together."""
        self._runs += 1
        repository = Repository(self._folder / str(self._runs) / "gitops", f"pairs-{pairs[0].name}-{self._runs}")
        engine = Engine(repository.path, repository.folder, self._kubeconfig, self._folder / "cache")
        self._prepare(pairs)
        self._sync_first(pairs, repository, engine)
        self._others.rediscover()
        refused = {pair.name: self._others.edit(pair.edits) for pair in pairs}
        for pair in pairs:
            _write(repository, pair, pair.after, pair.fields)
        repository.commit()
        before = self._settled(pairs)
        preview = engine.run(check=True)
        previewed = self._world(pairs)
        planned_on = {name: self._live(run) for name, run in preview.items()}
        sync = engine.run(check=False)
        after = self._settled(pairs)
        applied = {name: self._live(run) for name, run in sync.items()}
        unmet = {name: list(self._unmet(run)) for name, run in sync.items()}
        wrongly_refused = {pair.name: list(self._wrongly_refused(pair, sync[pair.name])) for pair in pairs}
        again = engine.run(check=True)
        self._clear(pairs, after)
        for pair in pairs:
            name = pair.name
            yield Seen(
                pair,
                refused[name],
                preview[name],
                sync[name],
                again[name],
                _of(pair, before),
                _of(pair, previewed),
                _of(pair, after),
                planned_on[name],
                applied[name],
                unmet[name],
                wrongly_refused[name],
            )

    def _prepare(self, pairs: Sequence[Pair]) -> None:
        for pair in pairs:
            if pair.namespace_exists:
                self._client.post(
                    "/api/v1/namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": pair.name}}
                )
        for pair in pairs:
            if pair.made_by not in ("nobody", "addon"):
                self._others.make(pair.made_by, pair.before)

    def _sync_first(self, pairs: Sequence[Pair], repository: Repository, engine: Engine) -> None:
        firsts = [pair for pair in pairs if pair.made_by == "addon"]
        for pair in firsts:
            _write(repository, pair, pair.before, pair.first_fields)
        if not firsts:
            return
        repository.commit()
        runs = engine.run(check=False)
        failed = {name: run.outcome.message for name, run in runs.items() if run.outcome.phase != "Synced"}
        assert not failed, f"the first sync, which is no pair's subject: {failed}\n{_told(pairs, failed)}"

    def _clear(self, pairs: Sequence[Pair], world: World) -> None:
        """Take the pairs off the cluster, without waiting for it: every run reads the records of all add-ons."""
        client, discovery = self._client, self._discovery
        for key, one in world.items():
            resource = discovery.preferred(*key.group_kind)
            if resource is None:
                continue
            path = path_of(resource, key.namespace, key.name)
            if "test.io/hold" in one["metadata"].get("finalizers", []):
                client.patch(path, {"metadata": {"finalizers": None}}, content_type=MERGE_PATCH)
            if not key.namespace:
                client.delete(path, query={"propagationPolicy": "Background"})
        for pair in pairs:
            client.delete(f"{RECORDS}/{pair.name}", query={"propagationPolicy": "Background"})

    def _live(self, run: AddonRun) -> Live:
        discovery = self._discovery
        found: Live = {}
        for item in run.carried.items if run.carried else []:
            resource = discovery.find(item.key.group, item.version, item.key.kind)
            path = resource and path_of(resource, item.key.namespace, item.key.name)
            found[item.key] = self._client.find(path) if path else None
        return found

    def _unmet(self, run: AddonRun) -> Iterator[str]:
        """What somebody else who applied the source would still change in what the engine says that it did.

        Were a plan wrong and the apply with it, they would still agree.
        """
        if run.bundle is None or run.carried is None:
            return
        discovery = self._discovery
        items = {item.key: item for item in run.carried.items}
        applied = {one.key for one in run.outcome.applied}
        for one in run.bundle.objects:
            resource = discovery.find(one.key.group, one.version, one.key.kind)
            item = items[one.key]
            if run.outcome.phase != "Synced" and one.key not in applied:
                continue
            if resource is None or item.yields or (one.generated and not item.managed):
                continue
            path = path_of(resource, one.key.namespace, one.key.name)
            live = self._client.find(path)
            wanted = self._client.apply(
                path, item.body or one.manifest, dry_run=True, force=True, manager="reader"
            ).body
            change = difference(_without(live or {}, CONTROLLERS_WRITE), _without(wanted, CONTROLLERS_WRITE), run.mask)
            if change.changed:
                yield f"{one.key} is not what the source says:\n{change.unified('')}"

    def _wrongly_refused(self, pair: Pair, run: AddonRun) -> Iterator[str]:
        """What the plan refuses for good although the server, asked by somebody with all rights, takes it.

        A plan that holds an add-on back is carried out to the letter whether it is right or not. No pair has a fault
        that only the storage or the node ports of a whole cluster would show, so there is no other reason to refuse.
        """
        if run.bundle is None or run.carried is None:
            return
        discovery = self._discovery
        manifests = {one.key: one.manifest for one in run.bundle.objects}
        for item in run.carried.with_action("blocked"):
            if item.verdict != "verified":
                continue
            resource = discovery.find(item.key.group, item.version, item.key.kind)
            told = f"{item.header}: {item.reason}"
            if comes := _what_comes(pair, item.key):
                yield f"{told}\n    and yet {comes} comes with the source"
            elif resource is None:
                yield f"{told}\n    and no pair has a kind that nobody brings"
            else:
                collection, path = (path_of(resource, item.key.namespace, name) for name in ("", item.key.name))
                if ways := list(self._ways_in(collection, path, manifests[item.key])):
                    yield f"{told}\n    and yet the server takes it {' and '.join(ways)}"

    def _ways_in(self, collection: str, path: str, manifest: Manifest) -> Iterator[str]:
        """How the server would take an object that is refused: applied, or written as people without apply do."""
        live = self._client.find(path)
        everything = {"dryRun": "All", "fieldValidation": "Strict"}
        with _unless_refused():
            self._client.apply(path, manifest, dry_run=True, force=True)
            yield "by apply"
        with _unless_refused():
            if live is None:
                self._client.post(collection, manifest, query=everything)
            else:
                self._client.put(path, _laid_over(live, manifest), query=everything)
            yield "as a whole"

    @property
    def _discovery(self) -> Discovery:
        return discover(self._client)

    def _wait_served(self, group: str) -> None:
        deadline = time.monotonic() + _SETTLED_WITHIN_SECONDS
        while self._discovery.find(group, "v1beta1", "Gadget") is None:
            assert time.monotonic() < deadline, f"the kinds of {group} are not served"
            time.sleep(0.1)

    def _settled(self, pairs: Sequence[Pair]) -> World:
        """What there is once controllers have done what they do."""
        deadline = time.monotonic() + _SETTLED_WITHIN_SECONDS
        world = self._world(pairs)
        while True:
            time.sleep(0.4)
            earlier, world = world, self._world(pairs)
            if _versions(earlier) == _versions(world):
                return world
            assert time.monotonic() < deadline, "controllers do not come to an end"

    def _world(self, pairs: Sequence[Pair]) -> World:
        """Every object of the pairs' kinds that is theirs."""
        wanted = {(split_api_version(kind.api_versions[0])[0], kind.kind) for kind in KINDS.values()}
        wanted |= {("", "Namespace"), ("apiextensions.k8s.io", "CustomResourceDefinition")}
        discovery = self._discovery
        wanted |= {(one.group, one.kind) for one in discovery.resources if one.group.endswith(f".{GROUP}")}
        world: World = {}
        for group, kind in sorted(wanted):
            resource = discovery.preferred(group, kind)
            items = self._client.list_all(path_of(resource))[0] if resource else []
            for item in items:
                metadata = item["metadata"]
                key = ObjectKey(group, kind, metadata.get("namespace", ""), metadata["name"])
                world[key] = item
        return {key: one for key, one in world.items() if any(_belongs(pair, key) for pair in pairs)}


def _write(repository: Repository, pair: Pair, objects: Sequence[Object], fields: dict[str, Any]) -> None:
    """As JSON, which is YAML: texts such as ``y`` stay texts for every reader."""
    repository.define(pair.name, **fields)
    repository.write(f"{pair.name}/objects.yaml", "\n---\n".join(map(json.dumps, objects)))


@contextmanager
def _unless_refused() -> Iterator[None]:
    """That the server did not answer is no refusal."""
    try:
        yield
    except ApiError as error:
        if error.retryable or error.precondition_failed:
            raise


def _what_comes(pair: Pair, key: ObjectKey) -> str:
    """What a refusal can't rest on today's state of, since the source itself brings or changes it."""
    if key.namespace == pair.name and not pair.namespace_exists and pair.fields.get("createNamespace"):
        return f"namespace {key.namespace}"
    definitions = [one["spec"] for one in pair.after if one["kind"] == "CustomResourceDefinition"]
    kinds = {(one["group"], one["names"]["kind"]) for one in definitions}
    return f"the definition of {key.kind}" if key.group_kind in kinds else ""


def _laid_over(live: Any, manifest: Any) -> Any:
    """The live object with what the source says of it; what others put into it stays, in items with a name as well."""
    if isinstance(live, dict) and isinstance(manifest, dict):
        return {**live, **{name: _laid_over(live.get(name), value) for name, value in manifest.items()}}
    if not (isinstance(live, list) and isinstance(manifest, list) and _all_have_names([*live, *manifest])):
        return manifest
    items = {item["name"]: item for item in live}
    return list((items | {item["name"]: _laid_over(items.get(item["name"]), item) for item in manifest}).values())


def _all_have_names(items: list[Any]) -> bool:
    return all(isinstance(item, dict) and "name" in item for item in items)


def _belongs(pair: Pair, key: ObjectKey) -> bool:
    if key.namespace:
        return key.namespace == pair.name and key.name not in _ORPHANS
    return pair.name in key.name


def _of(pair: Pair, world: World) -> World:
    return {key: one for key, one in world.items() if _belongs(pair, key)}


def _versions(world: World) -> dict[ObjectKey, str]:
    return {key: one["metadata"]["resourceVersion"] for key, one in world.items()}


def _told(pairs: Sequence[Pair], names: Any) -> str:
    return "\n".join(str(pair) for pair in pairs if pair.name in names)


# Judging what was seen


def problems_of(seen: Seen) -> list[str]:
    """Where plan and apply disagree; a pair without any is as it should be."""
    return [
        *_edits_were_made(seen),
        *_all_is_planned(seen),
        *_both_plans_agree(seen),
        *_what_was_certain_stays_so(seen),
        *_preview_wrote_nothing(seen),
        *_gate_is_due(seen),
        *seen.wrongly_refused,
        *_phase_is_as_told(seen),
        *_all_was_carried_out(seen),
        *(problem for item in _items(seen.sync.carried) for problem in _item_is_as_planned(seen, item)),
        *_nothing_else_moved(seen),
        *seen.unmet,
        *_nothing_is_left_to_do(seen),
    ]


def _items(made: Plan | None) -> list[PlanItem]:
    return made.items if made else []


def _edits_were_made(seen: Seen) -> list[str]:
    """A pair whose edits all failed would be another pair; single ones may fail, as those of immutable fields do."""
    if len(seen.refused_edits) > max(2, len(seen.pair.edits) // 2):
        return [f"edits were refused: {seen.refused_edits}"]
    return []


def _all_is_planned(seen: Seen) -> Iterator[str]:
    """Every plan could be made, and names each object of the source: what is left out can't turn out wrong."""
    for name, run in {"preview": seen.preview, "run": seen.sync, "next preview": seen.again}.items():
        if run.planned is None:
            yield f"the {name} could not be planned: {run.outcome.message}"
            continue
        planned = {(item.key.kind, item.key.name) for item in run.planned.items}
        if missing := {(one["kind"], one["metadata"]["name"]) for one in seen.pair.after} - planned:
            yield f"the {name} leaves out {sorted(missing)}"


def _shown(item: PlanItem) -> tuple[Any, ...]:
    takes_over, verdict = sorted(map(str, item.takes_over)), (item.verdict, item.reason)
    return item.action, *verdict, item.before, item.after, takes_over, item.absorbs, item.removes


def _both_plans_agree(seen: Seen) -> Iterator[str]:
    """The preview's plan and the one that the real run made on its own."""
    yield from _disagreements("preview", seen.preview.planned, "the run's plan", seen.sync.planned)


def _disagreements(first_name: str, first: Plan | None, second_name: str, second: Plan | None) -> Iterator[str]:
    if first is None or second is None:
        if first is not second:
            yield f"only one of {first_name} and {second_name} could be made"
        return
    if (first.gate, first.gate_reason) != (second.gate, second.gate_reason):
        yield f"{first_name} {first.gate!r} {first.gate_reason} / {second_name} {second.gate!r} {second.gate_reason}"
    one, other = ({item.key: item for item in made.items} for made in (first, second))
    if one.keys() != other.keys():
        yield f"{first_name} and {second_name} name different objects: {one.keys() ^ other.keys()}"
    for key in one.keys() & other.keys():
        if _shown(one[key]) != _shown(other[key]):
            yield f"{key}: {first_name} {_shown(one[key])} / {second_name} {_shown(other[key])}"


def _what_was_certain_stays_so(seen: Seen) -> Iterator[str]:
    """A plan with doubts is made anew as it is carried out, and may tell more then of what was in doubt alone."""
    carried = {item.key: item for item in _items(seen.sync.carried)}
    for item in _items(seen.sync.planned):
        now = carried.get(item.key)
        if not _in_doubt(item) and (now is None or _shown(now) != _shown(item)):
            yield f"{item.key}: shown {_shown(item)} / carried out {now and _shown(now)}"


def _in_doubt(item: PlanItem) -> bool:
    return item.verdict in ("simulated", "unknown")


def _preview_wrote_nothing(seen: Seen) -> Iterator[str]:
    yield from _movements("the preview", seen.before, seen.previewed, set())


def _nothing_else_moved(seen: Seen) -> Iterator[str]:
    touched = {item.key for item in _items(seen.sync.carried) if item.action in (*APPLIES, "prune")}
    if not seen.synced:
        touched &= seen.written
    if seen.sync.carried and seen.sync.carried.gate:
        touched = set()
    yield from _movements("the sync", seen.before, seen.after, touched)


def _movements(what: str, before: World, after: World, touched: set[ObjectKey]) -> Iterator[str]:
    """Objects that changed, came or went although nobody meant to touch them."""
    for key in sorted((before.keys() | after.keys()) - touched):
        if key not in after:
            yield f"{what} removed {key}"
        elif key not in before:
            if not _made_by_a_controller(after[key]):
                yield f"{what} made {key}"
        elif _content(before[key]) != _content(after[key]):
            yield f"{what} changed {key}: {_content(before[key])} / {_content(after[key])}"


def _made_by_a_controller(manifest: Manifest) -> bool:
    return bool(manifest["metadata"].get("ownerReferences"))


def _content(manifest: Manifest) -> Manifest:
    """The object without what moves by itself: status, times, and what controllers write."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "resourceVersion"}
    metadata["managedFields"] = [
        {name: value for name, value in entry.items() if name != "time"}
        for entry in metadata.get("managedFields", [])
        if not entry.get("subresource") and entry.get("manager") != "kube-controller-manager"
    ]
    rest = {name: value for name, value in manifest.items() if name not in ("status", "metadata")}
    return _without({**rest, "metadata": metadata}, CONTROLLERS_WRITE)


def _gate_is_due(seen: Seen) -> Iterator[str]:
    """What holds the plan back, against what the definition file says and whose the live objects are."""
    made, fields = seen.sync.carried, seen.pair.fields
    items = [item for item in _items(made) if item.action not in ("prune", "keep")]
    unsettled = any(not item.settled and not item.left_out for item in items)
    live = {item.key: seen.planned_on.get(item.key) for item in items if not item.generated}
    labels = {key: one["metadata"].get("labels") or {} for key, one in live.items() if one}
    asked = {item.key for item in items if item.adoption_asked}
    foreign = {key for key, one in labels.items() if one.get(OWNER_LABEL) != seen.pair.name} - asked
    contested = {item.key for item in items if item.contested} & foreign
    # Labelled as the add-on's own, which never was synced, they are in no record.
    forgotten = labels.keys() - asked if seen.pair.made_by != "addon" else set()
    changing = {item.key for item in items if item.action in ("update", "replace")} & (foreign | forgotten)
    changing |= {item.key for item in items if item.left_out} & foreign
    # What is taken over at a first sync has to be whole: then an object to create is a change, too.
    lacking = bool(foreign) and seen.pair.made_by != "addon" and any(item.action == "create" for item in items)
    unasked = (foreign and not fields["adopt"]) or ((changing or lacking) and not fields["allowAdoptChanges"])
    due = "refused" if unsettled else "adoption" if contested or unasked else ""
    if made and made.gate != due:
        others, changes = (", ".join(sorted(map(str, keys))) for keys in (foreign, changing))
        yield f"gate {made.gate!r} instead of {due!r}: {made.gate_reason}; foreign: {others}; changing: {changes}"


def _phase_is_as_told(seen: Seen) -> Iterator[str]:
    """A plan that nothing holds back is carried out to its end; any other ends as its gate says."""
    made, phase = seen.sync.carried, seen.sync.outcome.phase
    gate = made.gate if made else "refused"
    left_out = any(item.left_out for item in _items(made))
    wanted = {"": "Error" if left_out else "Synced", "refused": "Error", "adoption": "Blocked"}[gate]
    told = seen.sync.failure or seen.sync.outcome.message
    # Only what was in doubt may fail after all, and the run has to say that it was this.
    failed_in_doubt = phase == "Error" and any(_in_doubt(item) and str(item.key) in told for item in _items(made))
    if phase != wanted and not (gate == "" and failed_in_doubt):
        yield f"ended as {phase}, not {wanted}: {told}"


def _all_was_carried_out(seen: Seen) -> Iterator[str]:
    """What the run says that it did is what the plan said that it would do: all of it, if nothing stopped the run."""
    items, outcome = _items(seen.sync.carried), seen.sync.outcome
    told = {(item.key, item.action) for item in items if item.action in (*APPLIES, "prune")}
    done = {(one.key, one.action) for one in outcome.applied} | {(one.key, "prune") for one in outcome.pruned}
    if beyond := done - told:
        yield f"did what nobody planned: {sorted(map(str, beyond))}"
    if seen.synced and (left := told - done):
        yield f"was synced without {sorted(map(str, left))}"


def _item_is_as_planned(seen: Seen, item: PlanItem) -> Iterator[str]:
    """That the run ended early excuses nothing that it had done by then."""
    if _in_doubt(item) or not (seen.synced or item.key in seen.written):
        return
    for problem in _departures(seen, item):
        yield f"{item.header}: {problem}"


def _departures(seen: Seen, item: PlanItem) -> Iterator[str]:
    """How the object came out differently; what did not move at all is looked at for all objects together."""
    before, live = seen.planned_on.get(item.key), seen.applied.get(item.key)
    match item.action:
        case "prune":
            if live and not live["metadata"].get("deletionTimestamp"):
                yield "is still there"
        case "keep" | "unchanged":
            if live is None:
                yield "is gone"
        case "blocked":
            yield "is blocked, and yet the add-on was synced"
        case _ if live is None:
            yield "is not there"
        case _:
            if (live["metadata"].get("labels") or {}).get(OWNER_LABEL) != seen.pair.name:
                yield "is not labelled"
            if not own_entry(live["metadata"]):
                yield "is not owned"
            if (item.action == "create") != (before is None):
                yield f"was {'not ' if before is None else ''}there before"
            else:
                yield from _content_differences(item, before, live, seen.sync.mask)
                yield from _takeover_differences(item, before, live)


def _content_differences(item: PlanItem, before: Manifest | None, live: Manifest, mask: Mask) -> Iterator[str]:
    """The live object against what the plan said that it would be."""
    planned: Manifest
    if before and item.patch and (shown := difference(before, None, mask).before) != item.before:
        yield f"was not as told\n    told {item.before!r}\n    live {shown!r}"
        return
    if before is None:
        planned = item.patch[0]["value"]
    else:
        planned = jsonpatch.apply_patch(mask.object(comparable(before)), item.patch)
    actual = mask.object(comparable(live))
    planned, actual = (_without(one, CONTROLLERS_WRITE) for one in (planned, actual))
    for path in LEFT_OPEN.get(item.key.kind, ()):
        actual = _where_told(actual, planned, path)
    if planned != actual:
        yield f"is not as predicted\n{_compared(planned, actual)}"


def _takeover_differences(item: PlanItem, before: Manifest | None, live: Manifest) -> Iterator[str]:
    """The fields that the plan takes from others against those that they had before, and that are ours alone now."""
    if before is None:
        return
    had, has = _owners(before), _owners(live)
    ours = has.get(FIELD_MANAGER, set())
    gone = {(who, field) for who, fields in had.items() for field in fields - has.get(who, set())}
    lost = {(who, field) for who, field in gone if who != FIELD_MANAGER and _within(field, ours)}
    told = {(one.manager, one.field) for one in item.takes_over if one.manager != MADE_BY_THE_APPLY}
    # An absorbed manager loses everything; told of it is what would have been a conflict.
    absorbed = {(who, field) for who, field in lost if who in item.absorbs}
    if lost - absorbed != {(who, field) for who, field in told if who not in item.absorbs} or told - lost:
        yield f"takes over {sorted(told)}, and what others lost was {sorted(lost)}"
    for entry in live["metadata"]["managedFields"]:
        of_the_object = not entry.get("subresource") and entry["apiVersion"] == live["apiVersion"]
        if entry["manager"] in item.absorbs and of_the_object:
            yield f"absorbs {entry['manager']}, which still owns {sorted(_leaves(entry['fieldsV1'], ''))}"


def _within(field: str, fields: set[str]) -> bool:
    """Whether a field, or something in it, is one of these."""
    return any(one == field or one.startswith((f"{field}.", f"{field}[")) for one in fields)


def _owners(manifest: Manifest) -> dict[str, set[str]]:
    """The fields of each manager, as the server writes them in a conflict."""
    owners: dict[str, set[str]] = {}
    for entry in manifest["metadata"].get("managedFields", []):
        owners.setdefault(entry.get("manager", ""), set()).update(_leaves(entry.get("fieldsV1") or {}, ""))
    return owners


def _leaves(fields: Manifest, path: str) -> Iterator[str]:
    if not fields or "." in fields:
        yield path
    for step, below in fields.items():
        kind, _, name = step.partition(":")
        if kind == "f":
            yield from _leaves(below, f"{path}.{name}")
        elif kind == "k":
            keys = ",".join(f"{key}={json.dumps(value)}" for key, value in sorted(json.loads(name).items()))
            yield from _leaves(below, f"{path}[{keys}]")
        elif kind == "v":
            yield from _leaves(below, f"{path}[={name}]")


def _compared(planned: Manifest, actual: Manifest) -> str:
    told, live = (yaml.safe_dump(one).splitlines() for one in (planned, actual))
    return "\n".join(f"    {line}" for line in difflib.unified_diff(told, live, "planned", "live", n=2, lineterm=""))


def _where_told(actual: Any, planned: Any, path: Path) -> Any:
    """Without the field at that path where the plan has none; ``*`` stands for all items of a list."""
    step, rest = path[0], path[1:]
    if isinstance(actual, list) and isinstance(planned, list):
        if len(actual) != len(planned):
            return actual
        return [_where_told(one, other, rest) for one, other in zip(actual, planned, strict=True)]
    if not isinstance(actual, dict) or not isinstance(planned, dict) or step not in actual:
        return actual
    if step in planned and rest:
        return {**actual, step: _where_told(actual[step], planned[step], rest)}
    return actual if step in planned else {name: value for name, value in actual.items() if name != step}


def _without(manifest: Manifest, fields: dict[str, tuple[Path, ...]]) -> Manifest:
    """A copy without these fields of its kind, and without mappings that this leaves empty."""
    for path in fields.get(str(manifest.get("kind")), ()):
        manifest = _removed(manifest, path)
    return manifest


def _removed(value: Manifest, path: Path) -> Manifest:
    step, rest = path[0], path[1:]
    if step not in value:
        return value
    below = _removed(value[step], rest) if rest and isinstance(value[step], dict) else None
    return {name: below if name == step else each for name, each in value.items() if name != step or below}


def _nothing_is_left_to_do(seen: Seen) -> Iterator[str]:
    """After a sync the next plan is empty; what was held back is planned again as it was."""
    if not seen.synced and not seen.sync.outcome.changed:
        yield from _disagreements("the plan", seen.sync.carried, "the next one", seen.again.planned)
        return
    for item in _items(seen.again.planned):
        if not seen.synced and item.key not in seen.written:
            continue
        if item.action in APPLIES or item.action == "prune" or not item.settled:
            yield f"{item.header} is planned again: {item.reason}\n{item.unified()}"


# The tests


def _report(seen: Seen, problems: Sequence[str]) -> str:
    lines = "\n".join(f"  * {problem}" for problem in problems)
    alone = f"GENERATED_PAIR={seen.pair.seed}:{seen.pair.number}"
    return f"{alone}\n{lines}\n{seen.pair}"


@pytest.fixture(scope="module")
def stage(bootstrapped: Cluster, kubectl: Kubectl, tmp_path_factory: pytest.TempPathFactory) -> Stage:
    return Stage(bootstrapped.kubeconfig, kubectl, tmp_path_factory.mktemp("pairs"))


@pytest.fixture(scope="module")
def sample(stage: Stage) -> dict[int, Seen]:
    """The pairs of the sample by number, or the one that the environment asks for."""
    seed, _, number = os.environ.get("GENERATED_PAIR", f"{SAMPLE_SEED}:").partition(":")
    numbers = [int(number)] if number else range(PAIRS_PER_RUN)
    return {seen.pair.number: seen for seen in stage.play([generate(int(seed), number) for number in numbers])}


@pytest.mark.parametrize(
    "number", range(PAIRS_PER_RUN), ids=[f"{number}-{trait.replace(' ', '-')}" for number, trait in enumerate(TRAITS)]
)
def test_an_apply_does_what_the_plan_said(sample: dict[int, Seen], number: int) -> None:
    if number not in sample:
        pytest.skip("another pair was asked for")
    problems = problems_of(sample[number])
    assert not problems, _report(sample[number], problems)


def test_the_sample_shows_what_can_happen(sample: dict[int, Seen]) -> None:
    """Were nothing changed or taken from anybody, every plan would be right."""
    if len(sample) < PAIRS_PER_RUN:
        pytest.skip("another pair was asked for")
    items = [item for seen in sample.values() for item in _items(seen.sync.carried)]
    assert {item.action for item in items} >= {"create", "update", "adopt", "prune", "keep", "unchanged", "blocked"}
    assert {item.verdict for item in items} >= {"verified", "simulated"}
    assert {seen.sync.outcome.phase for seen in sample.values()} == {"Synced", "Blocked", "Error"}
    assert _share_synced(sample.values()) >= SMALLEST_SHARE_SYNCED
    assert any(item.takes_over for item in items)
    assert sum(len(seen.pair.edits) - len(seen.refused_edits) for seen in sample.values()) > len(sample)


def test_the_sample_leaves_little_in_doubt(sample: dict[int, Seen]) -> None:
    assert _verdicts(sample.values()).share_in_doubt <= LARGEST_SHARE_IN_DOUBT


@pytest.mark.long
@pytest.mark.parametrize("seed", LONG_SEEDS)
def test_an_apply_does_what_the_plan_said_of_many_pairs(stage: Stage, seed: int) -> None:
    played = list(stage.play([generate(seed, number) for number in range(PAIRS_PER_RUN)]))
    reports = [_report(seen, problems) for seen in played if (problems := problems_of(seen))]
    assert not reports, "\n\n".join(reports)
    verdicts = _verdicts(played)
    assert verdicts.share_in_doubt <= LARGEST_SHARE_IN_DOUBT, verdicts
    assert _share_synced(played) >= SMALLEST_SHARE_SYNCED


def _share_synced(played: Iterable[Seen]) -> float:
    free = [seen for seen in played if not seen.pair.built_to_be_held_back]
    return sum(1 for seen in free if seen.synced) / len(free)


def _verdicts(played: Iterable[Seen]) -> Verdicts:
    verdicts = Verdicts()
    for seen in played:
        verdicts.count(seen)
    return verdicts
