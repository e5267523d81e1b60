"""Deletes what left the source, with proof: the very object of the inventory, still labelled as this add-on's.

What is protected, kept by a policy or claimed by another add-on is no prune item at all: the plan reports it as kept.
An object goes when what was applied after it is gone; what does not go is told with what holds it, and the next run
goes on from there.
"""

from __future__ import annotations

import threading
from dataclasses import dataclass, field
from functools import cached_property

from ...addon.plan import Plan, PlanItem
from ...addon.result import ObjectResult, Outcome
from ...common.dag import Edge, Graph, Node, NodeResult
from ...common.errors import AddonError, PlanError
from ...common.progress import Pace
from ...common.text import listed
from ...k8s.api.delete import Departures, delete_as_seen
from ...k8s.api.discovery import path_of
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import Renewal
from ...k8s.api.snapshot import ObjectMetadata
from ...k8s.manifest.graph import rank_of
from ...k8s.manifest.kinds import NEEDED_BY_PODS
from ...k8s.manifest.objects import Manifest, ObjectKey, mapping_of
from ..drift.fingerprints import definition_name
from ..run.context import Progress, Session, failure_kept
from ..run.dependencies import plan_past_gates
from ..run.lock import held
from ..run.store import write_ahead
from .cascade import TakenAlong
from .filters import cascade_of, no_longer_ours, obstacle_in_itself
from .order import deletion_edges

_KEPT_NEXT = "it was not deleted; the next run looks again, and keeps it while that holds"
_NEEDED = "pods of the version before may need it, and the new one is not ready"
_END = ObjectKey("", "", "", "")
"""Comes after everything in the graph: a node is waited for until it is gone only when another one needs that."""


def prune(session: Session, name: str, progress: Progress) -> list[PlanItem]:
    """Delete what the plan says; returns the items that were deleted, or are being deleted.

    :raises PlanError: when a gate holds the plan back, or an object can't be deleted or does not go; all others are.
    """
    plan = plan_past_gates(session, name)
    outcome = session.directory.outcome(name)
    outcome.kept = kept_objects(plan, outcome)
    session.directory.save_outcome(outcome)
    items = due_deletions(plan, outcome)
    if not items:
        return []
    with failure_kept(session, name), held(session, name) as renewal:
        write_ahead(session, name)
        with Departures(session.acting, session.timeouts.deletion_poll) as departures:
            return _Deletion(session, name, items, renewal, departures, progress).run()


def prune_first(session: Session, name: str, items: list[PlanItem], renewal: Renewal, progress: Progress) -> None:
    """Delete what stands in the way of applying; the inventory is written ahead and the lock held.

    :raises PlanError: as ``prune``.
    """
    with Departures(session.acting, session.timeouts.deletion_poll) as departures:
        _Deletion(session, name, items, renewal, departures, progress).run()


def prunable(plan: Plan, outcome: Outcome) -> list[PlanItem]:
    """Prune items without those whose uid was just applied: one object can be served in two API groups (observed)."""
    done = {item.key for item in outcome.pruned}
    applied = {item.facts.uid for item in outcome.applied} | {
        uid
        for item in plan.items
        if item.action not in ("prune", "keep")
        for uid in (item.uid, item.facts.uid if item.facts else "")
    }
    return [item for item in plan.with_action("prune") if item.key not in done and item.uid not in applied]


def due_deletions(plan: Plan, outcome: Outcome) -> list[PlanItem]:
    """What ``prune`` deletes now, in the order of the plan."""
    return [item for item in prunable(plan, outcome) if not _is_spared(item, outcome)]


def kept_objects(plan: Plan, outcome: Outcome) -> list[ObjectResult]:
    """What left the source and stays, with the reason: by the plan, or until the add-on is ready."""
    planned = [ObjectResult(item.key, item.reason) for item in plan.with_action("keep")]
    return planned + [ObjectResult(item.key, _NEEDED) for item in prunable(plan, outcome) if _is_spared(item, outcome)]


def _is_spared(item: PlanItem, outcome: Outcome) -> bool:
    """Whether the pods of the version before may need it: they do the work while the new one is not ready."""
    return bool(outcome.unready) and item.key.group_kind in NEEDED_BY_PODS


@dataclass
class _Deletion:
    session: Session
    name: str
    items: list[PlanItem]
    renewal: Renewal
    departures: Departures
    progress: Progress
    _deleted: set[ObjectKey] = field(default_factory=set)
    _gone: list[ObjectKey] = field(default_factory=list)
    _notes: list[str] = field(default_factory=list)
    _namespaces: dict[str, bool] = field(default_factory=dict)
    _mutex: threading.Lock = field(default_factory=threading.Lock)
    _done: int = 0

    def __post_init__(self) -> None:
        self._pace = Pace(self.session.timeouts.progress)

    def run(self) -> list[PlanItem]:
        """Delete along the graph of the live objects, each when what has to go before is gone."""
        self.renewal.check()
        try:
            live = self._live()
            keeping = TakenAlong(self.session).by_uid([(item.key, item.uid) for item in self.items])
            custom = {key.group_kind for key in live if definition_name(self.session, key.group, key.kind)}
            bundle = self.session.directory.bundle(self.name) if self._uninstalls else None
            edges = deletion_edges(live, custom, bundle.footprint if bundle else None)
            graph: Graph[ObjectKey, None] = Graph()
            for item in self.items:
                if item.key in live:
                    graph.add(self._node(item, edges[item.key], keeping.get(item.uid, "")))
            graph.add(Node(_END, run=lambda: None, after=[Edge(key, need="ready") for key in live]))
            results = graph.run(
                self.session.info.options.workers, self.renewal.lost, self._one_more, self.session.timeouts.poll
            )
            results.pop(_END)
        finally:
            self._save()
        self.renewal.check()
        if any(result.state == "failed" for result in results.values()):
            raise _failure(self.name, results)
        return self._pruned

    @property
    def _uninstalls(self) -> bool:
        return self.name in self.session.info.uninstalls

    @property
    def _pruned(self) -> list[PlanItem]:
        """In the order of the plan, as check mode tells them, whichever answer came first."""
        return [item for item in self.items if item.key in self._deleted]

    def _live(self) -> dict[ObjectKey, Manifest]:
        """The objects as they are now; of what can't be read only the identity, since its deletion will fail."""

        def read(item: PlanItem) -> Manifest | None:
            try:
                return self.session.acting.find(self._path(item))
            except AddonError:
                return _nameless(item)

        found = zip(self.items, self.session.each(read, self.items), strict=True)
        live = {item.key: manifest for item, manifest in found if manifest is not None}
        self._gone += [item.key for item in self.items if item.key not in live]
        return live

    def _node(self, item: PlanItem, after: list[Edge[ObjectKey]], keeping: str) -> Node[ObjectKey, None]:
        entry = self.session.record(self.name).inventory.entries.get(item.key)
        again = entry is not None and entry.state == "pruning"

        def run() -> None:
            if keeping:
                raise PlanError(keeping, hint=_KEPT_NEXT)
            self._delete(item)

        def wait(seconds: float) -> bool:
            self._tell()
            if self.departures.gone(item.key):
                return True
            if seconds > (self.session.timeouts.repeated_deletion if again else self._seconds):
                raise self._stuck(item, seconds)
            return False

        return Node(item.key, run, after, rank=-rank_of(item.key), wait=wait)

    @cached_property
    def _seconds(self) -> float:
        """How long an object may take to go: as long as others may take to become ready; in a sync at most a minute."""
        limit = self.session.timeouts.deletion
        wait = float(self.session.directory.definition(self.name).definition.wait or limit)
        return wait if self._uninstalls else min(limit, wait)

    def _stuck(self, item: PlanItem, seconds: float) -> PlanError:
        finalizers = self.departures.finalizers(item.key)
        others = [name for name in finalizers if name != "foregroundDeletion"]
        why, hint = "", "the next run goes on"
        if others:
            why = f"; waits for finalizers {', '.join(others)}"
            hint = f"the controller that set them has to remove them, see if it runs; {hint}"
        elif finalizers:
            why = "; waits for its dependents (finalizer foregroundDeletion)"
            hint = f"look at its pods; {hint}"
        place = f" with namespace {item.key.namespace}" if self._terminating(item.key.namespace) else ""
        return PlanError(f"is still there {seconds:.0f} s after it was deleted{place}{why}", hint=hint)

    def _delete(self, item: PlanItem) -> None:
        """Look at the object once more, then delete exactly that one.

        :raises PlanError: it is not the one that was planned any more. :raises ApiError: the server refuses.
        """
        path, cascade = self._path(item), item.cascade or cascade_of(item.key)
        seen: Manifest | None = None
        note = ""

        def is_to_go(live: Manifest) -> bool:
            nonlocal seen, note
            seen, metadata = live, ObjectMetadata.of(item.key.group, item.key.kind, live)
            if note := no_longer_ours(self.name, metadata, item.uid):
                return False
            if metadata.uid != item.uid:
                raise PlanError("was deleted and made again since the plan was made", hint=_KEPT_NEXT)
            if reason := obstacle_in_itself(item.key, metadata, cascade, lambda: live):
                raise PlanError(reason, hint=_KEPT_NEXT)
            return not (metadata.deletion_timestamp or self._terminating(item.key.namespace))

        try:
            left = delete_as_seen(self.session.acting, path, is_to_go, cascade)
        except ApiError as error:
            mask = self.session.mask(self.name).with_secrets_of([seen] if seen else [])
            error.message = mask.text(error.message)
            raise
        with self._mutex:
            if left is None or note:
                self._gone.append(item.key)
                self._notes += [f"{item.key}: {note}"] if note else []
                return
            self._deleted.add(item.key)
            if (metadata := mapping_of(mapping_of(left).get("metadata"))).get("uid") == item.uid:
                self.departures.follow(item.key, path, metadata)

    def _terminating(self, namespace: str) -> bool:
        """Whether a namespace is being deleted: then all in it is, too."""
        if not namespace:
            return False
        with self._mutex:
            if namespace not in self._namespaces:
                try:
                    live = self.session.acting.find(f"/api/v1/namespaces/{namespace}")
                except ApiError:
                    # Who may not read it gets on without.
                    live = None
                self._namespaces[namespace] = bool(live and live["metadata"].get("deletionTimestamp"))
            return self._namespaces[namespace]

    def _path(self, item: PlanItem) -> str:
        """:raises PlanError: its kind is not served any more."""
        key = item.key
        resource = self.session.discovery.nearest(key.group, item.version, key.kind)
        if resource is None:
            raise PlanError("its kind is not served any more", hint="run again")
        return path_of(resource, key.namespace, key.name)

    def _one_more(self, _key: ObjectKey, _result: NodeResult[None]) -> None:
        self._done += 1
        self._tell()

    def _tell(self) -> None:
        """Tells how far the deletion is, every ``Timeouts.progress`` seconds."""
        if self._pace.is_due():
            waiting = listed([str(key) for key in self.departures.remaining()], 3)
            held_up = f", waiting until these are gone: {waiting}" if waiting else ""
            self.progress(f"{self.name}: deleted {self._done} of {len(self.items)} objects{held_up}")

    def _save(self) -> None:
        outcome = self.session.directory.outcome(self.name)
        outcome.pruned += [ObjectResult(item.key) for item in self._pruned]
        outcome.gone += sorted(self._gone)
        outcome.gone += [item.key for item in self._pruned if self.departures.left(item.key)]
        outcome.notes += sorted(self._notes)
        self.session.directory.save_outcome(outcome)


def _failure(name: str, results: dict[ObjectKey, NodeResult[None]]) -> AddonError:
    """One error for all objects that failed; the first is told whole, the others by name."""
    failed = {key: result.error for key, result in results.items() if result.state == "failed"}
    first, *others = sorted(failed)
    error = failed[first]
    message = error.message if isinstance(error, AddonError) else f"failed unexpectedly ({type(error).__name__})"
    more = f". Not deleted or not gone either: {listed([str(key) for key in others], 3)}" if others else ""
    left = sorted(key for key, result in results.items() if result.state == "skipped")
    waiting = f". Not tried yet, because they come after those: {listed([str(key) for key in left], 3)}" if left else ""
    hint = error.hint if isinstance(error, AddonError) else ""
    return PlanError(f"{message}{more}{waiting}", addon=name, subject=str(first), hint=hint)


def _nameless(item: PlanItem) -> Manifest:
    """What is known of an object that can't be read."""
    metadata = {"namespace": item.key.namespace, "name": item.key.name}
    return {"apiVersion": item.key.group + "/" if item.key.group else "v1", "kind": item.key.kind, "metadata": metadata}
