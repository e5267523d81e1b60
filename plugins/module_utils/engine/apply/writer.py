"""Write one object as planned, with preconditions that fail the write if the object changed after planning."""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from functools import partial

from ...addon.plan import PlanItem
from ...addon.result import AppliedObject
from ...common.errors import ClusterError, PlanError
from ...k8s.api.cluster import Cluster
from ...k8s.api.delete import delete_if, wait_for_deletion
from ...k8s.api.discovery import build_api_path
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import get_owner_label
from ...k8s.manifest.objects import Manifest, get_resource_version
from ...k8s.manifest.status import format_deletion_blockers_suffix
from ...k8s.ssa.defaults import take_field_ownership
from ...k8s.ssa.ownership import compute_fingerprint
from ..drift.fingerprints import build_applied_state
from ..plan.takeover import migrate_field_ownership
from ..prune.filters import DeletionCandidate, find_deletion_blocker, get_propagation_policy
from ..run.context import ProgressCallback

_MAX_ATTEMPTS = 5
_UNCHANGED_HINT = "run the sync again. This run did not change the object"

_CREATE_ONLY_VERSION = "1"
"""The API server accepts any resourceVersion in an apply that creates an object, but not for an existing object."""

_Step = tuple[Callable[[str], Manifest], Manifest | None]
"""A write that takes the expected resourceVersion, with its manifest if the write is an apply."""


@dataclass(frozen=True)
class ObjectWriter:
    """A thread-safe writer for the objects of one add-on.

    Attributes:
        deletion_timeout: Seconds to wait for the old object to disappear before it is recreated.
        stop: Ends the wait for the deletion when set.
        release_slot: Lets another worker run during the wait for the deletion.
    """

    cluster: Cluster
    addon: str
    hash_key: bytes
    deletion_timeout: float
    on_progress: ProgressCallback
    stop: threading.Event
    release_slot: Callable[[], AbstractContextManager[None]] = nullcontext

    def write(self, item: PlanItem, desired: Manifest) -> AppliedObject | None:
        """Apply a plan item. Return None if another client has already created the `createNamespace` Namespace.

        Raises:
            PlanError: The live object changed after planning, or the old object cannot be deleted.
            ClusterError: A request failed.
        """
        path = self._get_path(item)
        match item.action:
            case "replace":
                live = self._replace(item, path, desired)
            case "create":
                self._wait_for_old_object(item, path)
                live = self._create(item, path, desired)
            case _:
                live = self._update(item, path, desired)
        if live is None:
            return None
        state = build_applied_state(self.hash_key, live, desired, self.cluster.get_crd_revision(item.key.group_kind))
        return AppliedObject(item.key, item.version, item.action, state)

    def dry_run(self, item: PlanItem, desired: Manifest) -> None:
        """Dry-run a simulated item, unless the old object or its managedFields must change first.

        Raises:
            ApiError: The API server rejects the object.
        """
        path, client, request = self._get_path(item), self.cluster.client, item.request
        repairs_api_version = any(repair.api_version for repair in item.ownership.repairs)
        if item.action == "replace" or request.cleared_fields or repairs_api_version:
            return
        live = client.get_or_none(path) if item.action == "create" and item.live.uid else None
        if live is None or live["metadata"]["uid"] != item.live.uid:
            client.apply(path, request.intermediate or desired, dry_run=True, force=True)

    def _get_path(self, item: PlanItem) -> str:
        # `Cluster.find_path` could return an API version that differs from the one in the manifest.
        resource = self.cluster.discovery.find(item.key.group, item.version, item.key.kind)
        if resource is None:
            raise ClusterError("the cluster does not serve this kind", subject=str(item.key))
        return build_api_path(resource, item.key.namespace, item.key.name)

    def _apply(self, path: str, manifest: Manifest, resource_version: str, **preconditions: str) -> Manifest:
        metadata = {**manifest["metadata"], **preconditions, "resourceVersion": resource_version}
        live: Manifest = self.cluster.client.apply(path, {**manifest, "metadata": metadata}, force=True).body
        return live

    def _is_modified(self, item: PlanItem, live: Manifest) -> bool:
        return compute_fingerprint(self.hash_key, live) != item.live.fingerprint

    def _create(self, item: PlanItem, path: str, desired: Manifest) -> Manifest | None:
        try:
            return self._apply(path, desired, _CREATE_ONLY_VERSION)
        except ApiError as error:
            if not error.is_precondition_failed:
                raise
        if live := self.cluster.client.get_or_none(path):
            if get_owner_label(live) == self.addon:
                return self._require_applied(path, desired, live, "created")
            if item.origin.auto_created:
                return None
        raise _build_conflict_error("created")

    def _replace(self, item: PlanItem, path: str, desired: Manifest) -> Manifest | None:
        """Delete the object and create it again. If the run is killed after the deletion, the next run creates it."""
        self._delete(item, path)
        self._wait_for_old_object(item, path)
        try:
            return self._create(item, path, desired)
        except ApiError as error:
            error.hint = f"{error.hint or 'run the sync again'}. The old object was deleted and is now missing"
            raise
        except PlanError as error:
            error.hint = "run the sync again. This run deleted the old object and did not change the new one"
            raise

    def _delete(self, item: PlanItem, path: str) -> None:
        policy = item.propagation_policy or get_propagation_policy(item.key)

        def should_delete(live: Manifest) -> bool:
            if live["metadata"].get("deletionTimestamp"):
                return False
            if live["metadata"]["uid"] != item.live.uid:
                raise _build_conflict_error("recreated")
            if self._is_modified(item, live):
                raise _build_conflict_error("modified")
            # The fingerprint does not show whether the object has become the owner of a protected object.
            if blocker := find_deletion_blocker(self.cluster, DeletionCandidate.from_live(item.key, live, policy)):
                raise PlanError(f"cannot recreate the object: {blocker}", hint=_UNCHANGED_HINT)
            return True

        try:
            delete_if(self.cluster.client, path, should_delete, policy)
        except ApiError as error:
            if error.is_precondition_failed:
                raise _build_conflict_error("repeatedly modified") from None
            raise

    def _wait_for_old_object(self, item: PlanItem, path: str) -> None:
        if not item.live.uid:
            return
        with self.release_slot():
            remaining = wait_for_deletion(
                self.cluster.client,
                path,
                item.live.uid,
                self.deletion_timeout,
                lambda message: self.on_progress(f"{item.key}: {message}"),
                self.stop,
                self.cluster.timeouts,
            )
        if remaining and self.stop.is_set():
            raise PlanError("the run stopped while the old object was being deleted", hint="sync again to recreate it")
        if remaining:
            blockers = format_deletion_blockers_suffix(remaining)
            raise PlanError(
                f"the old object is still being deleted after {self.deletion_timeout:.0f}s{blockers}",
                hint="check the controller that should remove the finalizers, then sync again to recreate the object",
            )

    def _update(self, item: PlanItem, path: str, desired: Manifest) -> Manifest:
        steps = self._build_steps(item, path, desired)
        total = len(steps)
        try:
            return self._run_steps(item, path, steps)
        except PlanError as error:
            if len(steps) < total:
                error.hint = "run the sync again. This run applied only part of the change"
            raise

    def _run_steps(self, item: PlanItem, path: str, steps: list[_Step]) -> Manifest:
        """Run the steps and remove each one that completes. Retry a step if only the object's status changed."""
        resource_version, check_fingerprint = item.live.resource_version, bool(item.live.fingerprint)
        for _attempt in range(_MAX_ATTEMPTS * len(steps)):
            write, manifest = steps[0]
            try:
                written = write(resource_version)
            except ApiError as error:
                if not error.is_precondition_failed:
                    raise
                live = self._get_planned_object(item, path)
                if not (check_fingerprint and self._is_modified(item, live)):
                    resource_version = get_resource_version(live)
                    continue
                written = self._require_applied(path, manifest, live, "modified")
            del steps[0]
            if not steps:
                return written
            # Controllers react to our first write immediately, so later steps check only the UID.
            resource_version, check_fingerprint = get_resource_version(written), False
        raise _build_conflict_error("repeatedly modified")

    def _build_steps(self, item: PlanItem, path: str, desired: Manifest) -> list[_Step]:
        request, migrates = item.request, bool(item.ownership.migrated_managers or item.ownership.repairs)

        def get_unmodified(resource_version: str) -> Manifest:
            live = self._get_planned_object(item, path)
            if get_resource_version(live) != resource_version and self._is_modified(item, live):
                raise _build_conflict_error("modified")
            return live

        def migrate(resource_version: str) -> Manifest:
            return migrate_field_ownership(self.cluster, path, get_unmodified(resource_version), desired, item)

        def take_defaults(resource_version: str) -> Manifest:
            # A migration has already changed the fingerprint.
            live = self._get_planned_object(item, path) if migrates else get_unmodified(resource_version)
            fields = list(request.cleared_fields)
            return take_field_ownership(self.cluster.client, path, live, desired["apiVersion"], fields)

        steps: list[_Step] = [(migrate, None)] if migrates else []
        if request.cleared_fields:
            steps.append((take_defaults, None))
        manifests = filter(None, (request.intermediate, desired))
        return steps + [(partial(self._apply, path, manifest, uid=item.live.uid), manifest) for manifest in manifests]

    def _get_planned_object(self, item: PlanItem, path: str) -> Manifest:
        live = self.cluster.client.get_or_none(path)
        if live is None or live["metadata"]["uid"] != item.live.uid:
            raise _build_conflict_error("recreated" if live else "deleted")
        return live

    def _require_applied(self, path: str, manifest: Manifest | None, live: Manifest | None, change: str) -> Manifest:
        """Return the live object if applying the manifest would change nothing, or else raise a conflict error.

        A request that is retried after a lost response conflicts with its own first attempt.
        """
        for _attempt in range(_MAX_ATTEMPTS):
            if live is None or manifest is None:
                break
            predicted: Manifest = self.cluster.client.apply(path, manifest, dry_run=True, force=True).body
            # The versions differ if a controller wrote the status between the two requests.
            if get_resource_version(predicted) == get_resource_version(live):
                if predicted == live:
                    return live
                break
            live = self.cluster.client.get_or_none(path)
        raise _build_conflict_error(change)


def _build_conflict_error(change: str) -> PlanError:
    return PlanError(f"another client {change} the object after planning", hint=_UNCHANGED_HINT)
