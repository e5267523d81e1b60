"""Create, find and delete the objects of hooks."""

from __future__ import annotations

import time
from collections.abc import Collection
from dataclasses import dataclass

from ...addon.bundle import BundleObject
from ...addon.definition import AddonDefinition
from ...addon.helm_hooks import HookEvent
from ...addon.operation import HOOK_EVENTS_BY_OPERATION, HookAttempt
from ...common.errors import HookError
from ...common.names import FIELD_MANAGER, HOOK_ATTEMPT_ANNOTATION, HOOK_LABEL
from ...k8s.api.client import MERGE_PATCH
from ...k8s.api.cluster import Cluster
from ...k8s.api.delete import delete_if, wait_for_deletion
from ...k8s.api.discovery import ApiResource, build_api_path
from ...k8s.api.errors import ApiError
from ...k8s.api.lease import LeaseRenewer
from ...k8s.manifest.crds import format_gvk, list_provided_kinds
from ...k8s.manifest.objects import Manifest, ObjectKey, get_object_key, join_api_version
from ...k8s.manifest.status import JOB_TTL_FIELD, format_deletion_blockers_suffix, get_job_ttl, get_terminal_phase
from ..prune.cascade import CascadeChecker, may_own_protected_objects
from ..prune.filters import DeletionCandidate, get_propagation_policy, keep_stateful_set_with_pvcs
from ..render.generated import preserve_generated_values
from ..run.context import ProgressCallback
from .existing import ExistingHookAction, get_existing_hook_action, has_keep_annotation

CREATE_QUERY = {"fieldManager": FIELD_MANAGER, "fieldValidation": "Strict"}

_MIN_INITIAL_TTL = 7 * 24 * 3600
"""A Job's minimum TTL until its outcome is saved. Unlike a finalizer, a TTL cannot block namespace deletion."""


@dataclass
class HookClient:
    """A client for the hooks of one add-on. All methods can raise `ClusterError`, `HookError` and `LockError`.

    Attributes:
        known_addons: The add-ons that have an Addon resource.
    """

    cluster: Cluster
    definition: AddonDefinition
    known_addons: Collection[str]
    renewer: LeaseRenewer
    on_progress: ProgressCallback

    def get_resource(self, hook: BundleObject) -> ApiResource:
        """Return the hook's API resource. Wait until it is served, because an earlier hook may install its CRD."""
        return self._require_served(hook.key.group, hook.version, hook.key.kind)

    def resolve_existing(self, hook: BundleObject, event: HookEvent) -> ExistingHookAction:
        """Choose the action for a live object with the hook's name. For `replace`, also delete the live object."""
        path = self._get_path(hook, hook.key)
        live = self.cluster.client.get_or_none(path)
        if live is None:
            return "replace"
        action = get_existing_hook_action(live, hook.manifest, self.definition.name, self.known_addons)
        if action != "replace":
            return action
        is_terminating = live["metadata"].get("deletionTimestamp")
        if not is_terminating and (self._may_be_in_use(hook, event, live) or self._owns_data(hook.key, live)):
            return "update"
        self._delete(path, hook.key, live)
        return "replace"

    def create_or_apply(self, hook: BundleObject, attempt: HookAttempt, action: ExistingHookAction) -> Manifest:
        """Create the hook, or update the existing object and keep its generated values. Return the live object."""
        client, path, manifest = self.cluster.client, self._get_path(hook, hook.key), hook.manifest
        if action == "update" and hook.second_render and (existing := client.get_or_none(path)):
            manifest, _preserved = preserve_generated_values(manifest, hook.second_render, existing)
        annotations = {**manifest["metadata"]["annotations"], HOOK_ATTEMPT_ANNOTATION: attempt.token}
        desired = {**manifest, "metadata": {**manifest["metadata"], "annotations": annotations}}
        if (ttl := get_job_ttl(desired)) is not None:
            desired["spec"] = {**desired["spec"], JOB_TTL_FIELD: max(ttl, _MIN_INITIAL_TTL)}
        live: Manifest
        if action == "update":
            live = client.apply(path, desired, force=True).body
        else:
            live = self._create(path.rpartition("/")[0], desired, attempt)
        for group, version, kind, _namespaced in list_provided_kinds([desired]):
            self._require_served(group, version, kind)
        return live

    def find(self, hook: BundleObject, attempt: HookAttempt) -> Manifest | None:
        """Return the live object if this attempt created it."""
        live = self.cluster.client.get_or_none(self._get_path(hook, attempt.key))
        return live if live and _belongs_to(live, attempt) else None

    def delete(self, hook: BundleObject, attempt: HookAttempt) -> None:
        """Delete the attempt's object, unless it has the keep annotation or owns a protected object."""
        live = self.find(hook, attempt)
        if live and not has_keep_annotation(live) and not self._owns_data(attempt.key, live):
            self._delete(self._get_path(hook, attempt.key), attempt.key, live)

    def restore_ttl(self, hook: BundleObject, attempt: HookAttempt) -> None:
        """Set the TTL of a finished Job to the value in the source."""
        ttl = get_job_ttl(hook.manifest)
        live = self.find(hook, attempt) if ttl is not None else None
        if live is None or not get_terminal_phase(live) or get_job_ttl(live) == ttl:
            return
        patch = {"metadata": {"uid": live["metadata"]["uid"]}, "spec": {JOB_TTL_FIELD: ttl}}
        try:
            self.cluster.client.patch(self._get_path(hook, attempt.key), patch, content_type=MERGE_PATCH)
        except ApiError as error:
            if not error.is_not_found:
                raise

    @property
    def _prerequisite_timeout(self) -> float:
        return min(self.definition.hook_timeout, self.cluster.timeouts.prerequisite)

    def _may_be_in_use(self, hook: BundleObject, event: HookEvent, live: Manifest) -> bool:
        """Return True for a Secret that an earlier install attempt generated. A database may use its password."""
        is_generated = hook.key.group_kind == ("", "Secret") and hook.second_render is not None
        is_ours = (live["metadata"].get("labels") or {}).get(HOOK_LABEL) == self.definition.name
        return is_generated and is_ours and event in HOOK_EVENTS_BY_OPERATION["install"]

    def _owns_data(self, key: ObjectKey, live: Manifest) -> bool:
        """Return True if a deletion would cascade to a protected object. Some charts create a database as a hook."""
        if not may_own_protected_objects(key):
            return False
        uid = live["metadata"]["uid"]
        reason = keep_stateful_set_with_pvcs(DeletionCandidate.from_live(key, live, "Background"))
        if reason := reason or CascadeChecker(self.cluster).find_blockers([(get_object_key(live), uid)]).get(uid):
            self.on_progress(f"keeping {key}: {reason}")
        return bool(reason)

    def _get_path(self, hook: BundleObject, key: ObjectKey) -> str:
        # The render cannot set the namespace if another hook's Job installs the CRD.
        return build_api_path(self.get_resource(hook), key.namespace or self.definition.namespace, key.name)

    def _create(self, collection_path: str, desired: Manifest, attempt: HookAttempt) -> Manifest:
        deadline = time.monotonic() + self._prerequisite_timeout
        while True:
            try:
                return self.cluster.client.create(
                    collection_path, desired, lambda live: _belongs_to(live, attempt), query=CREATE_QUERY
                )
            except ApiError as error:
                # A new namespace rejects Pods until a controller has created its default ServiceAccount.
                too_early = 'serviceaccount "default" not found' in error.server_message
                if not too_early or time.monotonic() > deadline or self.renewer.lost.wait(self.cluster.timeouts.poll):
                    raise

    def _delete(self, path: str, key: ObjectKey, live: Manifest) -> None:
        client, uid, timeout = self.cluster.client, live["metadata"]["uid"], self.definition.hook_timeout

        def should_delete(current: Manifest) -> bool:
            return current["metadata"]["uid"] == uid and not current["metadata"].get("deletionTimestamp")

        def report(message: str) -> None:
            self.on_progress(f"{key}: {message}")

        # Running pods must exit before the new pods start.
        delete_if(
            client, path, should_delete, "Background" if get_terminal_phase(live) else get_propagation_policy(key)
        )
        remaining = wait_for_deletion(client, path, uid, timeout, report, self.renewer.lost, self.cluster.timeouts)
        self.renewer.raise_if_lost()
        if remaining:
            raise HookError(
                f"the object is still being deleted after {timeout}s{format_deletion_blockers_suffix(remaining)}",
                hint="check the controller that should remove the finalizers, then sync again",
            )

    def _require_served(self, group: str, version: str, kind: str) -> ApiResource:
        if self.cluster.discovery.find(group, version, kind) is None:
            api = f"{join_api_version(group, version)}/{kind}"
            self.cluster.wait_until_served([api], self._prerequisite_timeout, self.on_progress, self.renewer.lost)
        if resource := self.cluster.discovery.find(group, version, kind):
            return resource
        raise HookError(f"the cluster does not serve {format_gvk(group, version, kind)}", hint="install its CRD first")


def _belongs_to(live: Manifest, attempt: HookAttempt) -> bool:
    metadata = live["metadata"]
    token = (metadata.get("annotations") or {}).get(HOOK_ATTEMPT_ANNOTATION)
    return bool(metadata["uid"] == attempt.uid if attempt.uid else token == attempt.token)
