"""Delete the objects that were removed from the source, in reverse dependency order.

The plan has already excluded the objects to keep. Each object is checked again immediately before its deletion: it must
have the planned UID, still have the add-on's label, and pass the retention filters.
"""

from __future__ import annotations

import threading
from collections.abc import Mapping
from functools import partial

from ...addon.plan import ObjectReason, Plan, PlanItem
from ...addon.result import AddonResult
from ...common.dag import Edge, Graph, Node, NodeResult
from ...common.errors import AddonError, PlanError
from ...common.progress import ProgressThrottle
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...k8s.api.delete import DeletionTracker, delete_if
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import LeaseRenewer
from ...k8s.manifest.graph import get_apply_rank
from ...k8s.manifest.kinds import POD_DEPENDENCY_KINDS
from ...k8s.manifest.objects import Manifest, ObjectKey, as_dict, join_api_version
from ..run.context import AddonContext
from ..run.lock import hold_lock
from ..run.workspace import Intent
from ..run.write_ahead import write_status_ahead
from .cascade import CascadeChecker
from .filters import DeletionCandidate, find_ownership_loss, find_retention_reason, get_propagation_policy
from .order import build_deletion_edges

_MAX_LISTED = 3

_FINAL_NODE = ObjectKey("", "", "", "")
"""A node that depends on all objects, because the graph waits for a deletion only if another node requires it."""


def prune(addon: AddonContext) -> list[PlanItem]:
    """Delete the plan's stale objects, and return the items that were deleted.

    Raises:
        PlanError: A gate stops the plan, or a deletion fails or times out. Unrelated objects are still deleted.
    """
    plan, bundle = addon.require_unblocked_plan()
    with addon.edit_result() as result:
        result.kept = list_kept_objects(plan, result)
    items = list_pending_deletions(plan, result)
    if not items:
        return []
    with addon.capture_failure(), hold_lock(addon) as renewer:
        write_status_ahead(addon, plan, bundle)
        return delete_objects(addon, items, renewer)


def delete_objects(addon: AddonContext, items: list[PlanItem], renewer: LeaseRenewer) -> list[PlanItem]:
    """Delete these items as `prune` does. The caller holds the lock and has called `write_status_ahead`."""
    with DeletionTracker(addon.cluster.client, addon.cluster.timeouts.deletion_poll) as tracker:
        return _Pruner(addon, items, renewer, tracker).run()


def list_prune_candidates(plan: Plan, result: AddonResult) -> list[PlanItem]:
    """List the prune items that remain. Applied UIDs are excluded, because two API groups can serve one object."""
    pruned = set(result.pruned)
    applied_uids = {item.applied_state.uid for item in result.applied} | {
        uid
        for item in plan.items
        if item.action not in ("prune", "keep")
        for uid in (item.live.uid, item.applied_state.uid if item.applied_state else "")
    }
    items = plan.filter_by_action("prune")
    return [item for item in items if item.key not in pruned and item.live.uid not in applied_uids]


def list_pending_deletions(plan: Plan, result: AddonResult) -> list[PlanItem]:
    """List the items that `prune` would delete now, in plan order."""
    return [item for item in list_prune_candidates(plan, result) if not _is_needed_by_old_pods(item, result)]


def list_kept_objects(plan: Plan, result: AddonResult) -> list[ObjectReason]:
    """List the stale objects that the plan keeps, and the stale objects that stay until the add-on is ready."""
    needed = [item for item in list_prune_candidates(plan, result) if _is_needed_by_old_pods(item, result)]
    return [*plan.kept, *(ObjectReason(item.key, Reason(Code.NEEDED_BY_OLD_PODS)) for item in needed)]


class _Pruner:
    """The state of one pass over the objects to delete."""

    def __init__(
        self, addon: AddonContext, items: list[PlanItem], renewer: LeaseRenewer, tracker: DeletionTracker
    ) -> None:
        self._addon = addon
        self._cluster = addon.cluster
        self._items = items
        self._renewer = renewer
        self._tracker = tracker
        self._inventory = addon.resource.inventory
        self._is_uninstall = addon.intent is Intent.UNINSTALL
        limit = addon.cluster.timeouts.deletion
        wait = addon.definition.wait or limit
        self._timeout = wait if self._is_uninstall else min(limit, wait)
        self._throttle = ProgressThrottle(addon.cluster.timeouts.progress)
        self._finished_count = 0
        # This lock guards the attributes below.
        self._lock = threading.Lock()
        self._deleted: set[ObjectKey] = set()
        self._missing: list[ObjectKey] = []
        self._released: list[ObjectReason] = []
        self._terminating: dict[str, bool] = {}

    def run(self) -> list[PlanItem]:
        self._renewer.raise_if_lost()
        try:
            graph = self._build_graph(self._read_live_objects())
            workers, poll_interval = self._addon.info.options.workers, self._cluster.timeouts.poll
            results = graph.run(workers, self._renewer.lost, self._on_done, poll_interval)
            del results[_FINAL_NODE]
        finally:
            # Use plan order, so that the result matches check mode.
            pruned = [item for item in self._items if item.key in self._deleted]
            self._save_result([item.key for item in pruned])
        self._renewer.raise_if_lost()
        if any(result.state == "failed" for result in results.values()):
            raise _build_error(results)
        return pruned

    def _read_live_objects(self) -> dict[ObjectKey, Manifest]:
        def read(item: PlanItem) -> Manifest | None:
            try:
                return self._cluster.client.get_or_none(self._get_path(item))
            except AddonError:
                # Keep the object in the graph, so that its deletion reports the error.
                key = item.key
                metadata = {"namespace": key.namespace, "name": key.name}
                return {"apiVersion": join_api_version(key.group, item.version), "kind": key.kind, "metadata": metadata}

        manifests = self._cluster.map_parallel(read, self._items)
        # An admission webhook may include the object's content in its error message.
        self._addon.redactor.learn(manifests)
        live = {item.key: manifest for item, manifest in zip(self._items, manifests, strict=True) if manifest}
        self._missing += [item.key for item in self._items if item.key not in live]
        return live

    def _build_graph(self, live: Mapping[ObjectKey, Manifest]) -> Graph[ObjectKey, None]:
        blockers = CascadeChecker(self._cluster).find_blockers([(item.key, item.live.uid) for item in self._items])
        custom_kinds = {key.group_kind for key in live if self._cluster.get_crd_revision(key.group_kind)}
        bundle = self._addon.bundle if self._is_uninstall else None
        edges = build_deletion_edges(live, custom_kinds, bundle.footprint if bundle else None)
        graph: Graph[ObjectKey, None] = Graph()
        for item in self._items:
            if (key := item.key) in live:
                delete = partial(self._delete, item, blockers.get(item.live.uid))
                graph.add(Node(key, delete, edges[key], -get_apply_rank(key), partial(self._check_deleted, key)))
        graph.add(Node(_FINAL_NODE, lambda: None, [Edge(key, requirement="ready") for key in live]))
        return graph

    def _delete(self, item: PlanItem, cascade_blocker: Reason | None) -> None:
        if cascade_blocker:
            raise _build_kept_error(cascade_blocker)
        path, policy = self._get_path(item), item.propagation_policy or get_propagation_policy(item.key)
        ownership_loss: Reason | None = None

        def should_delete(live: Manifest) -> bool:
            nonlocal ownership_loss
            candidate = DeletionCandidate.from_live(item.key, live, policy)
            if ownership_loss := find_ownership_loss(self._addon.name, candidate.metadata, item.live.uid):
                return False
            if candidate.metadata.uid != item.live.uid:
                raise _build_kept_error(Reason(Code.UID_CHANGED))
            if reason := find_retention_reason(candidate):
                raise _build_kept_error(reason)
            return not (candidate.metadata.deletion_timestamp or self._is_terminating(item.key.namespace))

        response = delete_if(self._cluster.client, path, should_delete, policy)
        with self._lock:
            if ownership_loss:
                self._released.append(ObjectReason(item.key, ownership_loss))
            if ownership_loss or response is None:
                self._missing.append(item.key)
                return
            self._deleted.add(item.key)
            if (metadata := as_dict(as_dict(response).get("metadata"))).get("uid") == item.live.uid:
                self._tracker.track(item.key, path, metadata)

    def _check_deleted(self, key: ObjectKey, elapsed: float) -> bool:
        self._report_progress()
        if self._tracker.is_deleted(key):
            return True
        entry = self._inventory.entries.get(key)
        is_repeated = entry is not None and entry.state == "pruning"
        if elapsed > (self._cluster.timeouts.repeated_deletion if is_repeated else self._timeout):
            raise self._build_timeout_error(key, elapsed)
        return False

    def _build_timeout_error(self, key: ObjectKey, elapsed: float) -> PlanError:
        namespace = f" with namespace {key.namespace}" if self._is_terminating(key.namespace) else ""
        message = f"the object is still being deleted{namespace} after {elapsed:.0f}s"
        finalizers = self._tracker.get_finalizers(key)
        if names := ", ".join(name for name in finalizers if name != "foregroundDeletion"):
            hint = "check that the controller that removes the finalizers is running, then sync again"
            return PlanError(f"{message} (finalizers: {names})", hint=hint)
        if finalizers:
            hint = "check why the object's pods do not terminate, then sync again"
            return PlanError(f"{message} (waiting for dependent objects; finalizer: foregroundDeletion)", hint=hint)
        return PlanError(message, hint="sync again to keep waiting")

    def _is_terminating(self, namespace: str) -> bool:
        if not namespace:
            return False
        with self._lock:
            if namespace not in self._terminating:
                try:
                    live = self._cluster.get_namespace(namespace)
                except ApiError:
                    # Pruning does not require permission to read the namespace.
                    live = None
                self._terminating[namespace] = bool(live and live["metadata"].get("deletionTimestamp"))
            return self._terminating[namespace]

    def _get_path(self, item: PlanItem) -> str:
        path = self._cluster.find_path(item.key, item.version)
        if path is None:
            raise PlanError(Reason(Code.KIND_NOT_SERVED), hint="run the sync again")
        return path

    def _on_done(self, _key: ObjectKey, _result: NodeResult[None]) -> None:
        self._finished_count += 1
        self._report_progress()

    def _report_progress(self) -> None:
        if self._throttle.try_acquire():
            remaining = _format_keys(self._tracker.list_remaining())
            waiting = f", waiting for {remaining}" if remaining else ""
            self._addon.report_progress(f"deleted {self._finished_count} of {len(self._items)} objects{waiting}")

    def _save_result(self, pruned: list[ObjectKey]) -> None:
        with self._addon.edit_result() as result:
            result.pruned += pruned
            result.missing_objects += [*sorted(self._missing), *filter(self._tracker.was_seen_deleted, pruned)]
            result.released += sorted(self._released, key=lambda released: released.key)


def _is_needed_by_old_pods(item: PlanItem, result: AddonResult) -> bool:
    return bool(result.not_ready_message) and item.key.group_kind in POD_DEPENDENCY_KINDS


def _build_kept_error(reason: Reason) -> PlanError:
    return PlanError(f"not deleted: {reason}", hint="run the sync again to recheck the object")


def _build_error(results: Mapping[ObjectKey, NodeResult[None]]) -> PlanError:
    """Combine all failures into one error. Only the first one is described in full."""
    first, *others = sorted(key for key, result in results.items() if result.state == "failed")
    error = results[first].error
    if not isinstance(error, AddonError):
        # The message of an unexpected exception could contain a secret.
        error = AddonError(f"unexpected {type(error).__name__}")
    message = error.message
    if others:
        message += f". Also failed: {_format_keys(others)}"
    if skipped := sorted(key for key, result in results.items() if result.state == "skipped"):
        message += f". Deletion not attempted: {_format_keys(skipped)}"
    return PlanError(message, subject=str(first), hint=error.hint, code=Code.PRUNE_FAILED)


def _format_keys(keys: list[ObjectKey]) -> str:
    return format_list([str(key) for key in keys], _MAX_LISTED)
