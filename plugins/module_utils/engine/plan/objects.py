"""Plan the objects of the bundle with a server-side dry run each.

An object that cannot be dry-run yet, because the same run creates its namespace or CRD, is simulated offline.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace

from ...addon.bundle import BundleObject
from ...addon.inventory import AppliedState
from ...addon.plan import (
    CHANGE_ACTIONS,
    Action,
    ApplyRequest,
    Blockers,
    LiveState,
    Origin,
    OwnershipChanges,
    Plan,
    PlanItem,
)
from ...common.errors import AddonError, ClusterError
from ...common.names import ADDON_GROUP
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...k8s.api.delete import find_deleted_object
from ...k8s.api.discovery import ApiResource, build_api_path, is_builtin_group
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import get_owner_label, has_adopt_annotation, has_replace_annotation
from ...k8s.manifest.crds import format_gvk, is_crd, list_provided_kinds
from ...k8s.manifest.graph import ObjectGraph
from ...k8s.manifest.kinds import WEBHOOK_CONFIGURATION_KINDS
from ...k8s.manifest.objects import (
    GroupKind,
    Manifest,
    ObjectKey,
    as_dict_list,
    get_resource_version,
    split_api_version,
)
from ...k8s.manifest.status import format_deletion_blockers_suffix, get_job_ttl, is_job_complete
from ...k8s.ssa.diff import has_diff
from ...k8s.ssa.dry_run import DryRunResult, dry_run_apply, dry_run_recreate
from ...k8s.ssa.managed_fields import ManagedFieldsEntry, get_managed_fields, replace_removed_api_versions
from ...k8s.ssa.ownership import compute_fingerprint, find_own_apply_entry
from ...k8s.ssa.predict import merge_into_live
from ...k8s.ssa.previous_managers import preserve_tracking_annotations, strip_previous_manager_metadata
from ...k8s.validation.limits import find_object_errors, find_service_conflicts
from ..drift.fingerprints import build_applied_state, hash_desired_object
from .conflicts import find_external_owner
from .desired import DesiredObject, DesiredObjectBuilder
from .hooks import list_pre_apply_hooks
from .inputs import PlanRequest
from .prerequisites import BlockingWebhookFinder, find_missing_prerequisite
from .recreate import plan_immutable_change
from .schemas import SchemaValidator
from .takeover import (
    estimate_removed_fields,
    find_conflicting_fields,
    find_entries_to_migrate,
    find_kubectl_edits,
    find_ownership_repairs,
    find_removed_api_versions,
    find_shared_fields,
    is_partially_adopted,
    list_unmigrated_warnings,
)

_NAMESPACE = ("", "Namespace")
_DRY_RUN_ATTEMPTS = 4


def plan_objects(plan: Plan, request: PlanRequest) -> Plan:
    """Add one item for each object of the bundle, in the bundle's order."""
    return replace(plan, items=_ObjectPlanner(request).plan_all())


class _ObjectPlanner:
    def __init__(self, request: PlanRequest) -> None:
        self._request = request
        self._cluster = request.cluster
        self._sources = request.bundle.objects
        self._pre_hooks = list_pre_apply_hooks(request)
        # The objects that exist by the time the sync applies this bundle.
        self._upcoming = [
            *(source for bundle in (request.bundle, *request.dependency_bundles) for source in bundle.objects),
            *self._pre_hooks,
        ]
        manifests = [source.manifest for source in self._upcoming]
        self._upcoming_kinds = list(list_provided_kinds(manifests))
        self._upcoming_namespaces = {s.key.name for s in self._upcoming if s.key.group_kind == _NAMESPACE}
        self._schemas = SchemaValidator(request.cluster, manifests)
        self._desired = DesiredObjectBuilder(request.cluster, request.definition, self._schemas, manifests)
        self._webhooks = BlockingWebhookFinder(request, self._desired)
        self._service_conflicts = find_service_conflicts(source.manifest for source in self._sources)
        self._rejections: dict[ObjectKey, ApiError] = {}
        self._changing_kinds: set[GroupKind] = set()
        self._terminating_namespaces: set[str] = set()
        self._terminating_kinds: set[GroupKind] = set()

    def plan_all(self) -> list[PlanItem]:
        # Namespaces and CRDs come first, because their plans decide how the other objects can be checked.
        items = self._plan_in_parallel(source for source in self._sources if _is_container(source))
        changing = self._list_changing(item for item in items.values() if self._changes_spec(item))
        self._changing_kinds = _list_kinds(source for source in self._upcoming if source.key in changing)
        terminating = {key for key, item in items.items() if item.action == "create" and item.live.uid}
        self._terminating_namespaces = {key.name for key in terminating if key.group_kind == _NAMESPACE}
        self._terminating_kinds = _list_kinds(source for source in self._sources if source.key in terminating)

        items |= self._plan_in_parallel(source for source in self._sources if not _is_container(source))
        items |= self._simulate_rejected(items)
        items |= _warn_about_regeneration([items[s.key] for s in self._sources if s.second_render is not None])
        return [items[source.key] for source in self._sources]

    def _plan_in_parallel(self, sources: Iterable[BundleObject]) -> dict[ObjectKey, PlanItem]:
        def report(done: int, total: int) -> None:
            self._request.on_progress(f"compared {done} of {total} objects with the cluster")

        return {item.key: item for item in self._cluster.map_parallel(self._plan_object, sources, report)}

    def _list_changing(self, items: Iterable[PlanItem]) -> set[ObjectKey]:
        return {*(item.key for item in items if item.action in CHANGE_ACTIONS), *self._request.dependency_changes}

    def _changes_spec(self, item: PlanItem) -> bool:
        before, after = self._request.diffs.get_states(item.key)
        return before is None or after is None or before.get("spec") != after.get("spec")

    # One object

    def _plan_object(self, source: BundleObject) -> PlanItem:
        origin = Origin(source.source, source.auto_created, has_adopt_annotation(source.manifest))
        key, item = source.key, PlanItem(source.key, source.version, "blocked", "unknown", origin=origin)
        resource = self._cluster.discovery.find(key.group, source.version, key.kind)
        if errors := [*find_object_errors(source.manifest), *self._service_conflicts.get(key, [])]:
            return item.decide("blocked", "verified", Reason(Code.INVALID_OBJECT, error=format_list(errors, 3)))
        if resource is None:
            try:
                return self._plan_unserved(item, source)
            except AddonError as error:
                return self._plan_failure(item, source, error)
        if key.group == ADDON_GROUP:
            return item.decide("blocked", "verified", Reason(Code.RESERVED_KIND))
        if resource.namespaced and not key.namespace:
            return item.decide("blocked", "unknown", Reason(Code.SCOPE_UNKNOWN))
        item = self._plan_served(item, source, resource)
        if item.verdict == "verified" and item.action != "blocked" and (detail := self._request.provisional_reason):
            return item.decide(item.action, "simulated", Reason(Code.PROVISIONAL_RENDER, detail=detail))
        return item

    def _plan_unserved(self, item: PlanItem, source: BundleObject) -> PlanItem:
        key, discovery = source.key, self._cluster.discovery
        gvk = format_gvk(key.group, source.version, key.kind)
        if discovery.is_group_stale(key.group):
            return item.decide("blocked", "unknown", Reason(Code.API_GROUP_UNAVAILABLE, group=key.group))
        if self._schemas.has_bundled_crd(source.manifest):
            return self._simulate(item, source, Reason(Code.CRD_PENDING, gvk=gvk))
        if versions := discovery.list_versions(key.group, key.kind):
            reason = Reason(Code.API_VERSION_NOT_SERVED, gvk=gvk, versions=", ".join(versions))
        elif is_builtin_group(key.group):
            reason = Reason(Code.KIND_NOT_SUPPORTED, gvk=gvk, version=discovery.server_version)
        else:
            reason = Reason(Code.CRD_NOT_INSTALLED, gvk=gvk)
        return item.decide("blocked", "verified", reason)

    def _plan_served(self, item: PlanItem, source: BundleObject, resource: ApiResource) -> PlanItem:
        """Read and dry-run the object until both responses refer to the same resourceVersion."""
        key, api_version = source.key, source.manifest["apiVersion"]
        path = build_api_path(resource, key.namespace, key.name)
        removed_versions: set[str] = set()
        edits: list[ManagedFieldsEntry] = []
        attempted: Action | None = None
        try:
            for _attempt in range(_DRY_RUN_ATTEMPTS):
                live = self._cluster.client.get_or_none(path)
                item = replace(item, live=LiveState(uid=live["metadata"]["uid"] if live else ""))
                if self._cluster.client.read_only:
                    return self._plan_read_only(item, source, live)
                if live and (reason := self._find_termination(key, live)):
                    attempted = "create"
                    return self._plan_after_termination(item, source, path, reason)
                repaired = live
                if live and removed_versions:
                    repaired = replace_removed_api_versions(live, removed_versions, api_version)
                migrated = edits or (
                    find_entries_to_migrate(self._cluster, key, repaired, api_version) if repaired else []
                )
                desired = self._desired.build(source, repaired, migrated)
                try:
                    desired, result = self._dry_run(path, desired, repaired, migrated, bool(removed_versions))
                except ApiError as error:
                    if live and error.immutable_fields and key.group_kind not in self._changing_kinds:
                        attempted = "replace" if has_replace_annotation(source.manifest) else None
                        return self._plan_immutable(item, source, path, live, error)
                    if live and error.removed_api_version and not removed_versions:
                        removed_versions = find_removed_api_versions(
                            self._cluster, key, live, error.removed_api_version
                        )
                    elif (
                        live and not edits and error.status == 422 and (found := find_kubectl_edits(live, api_version))
                    ):
                        edits = found
                    elif not error.is_precondition_failed:
                        raise
                    continue
                planned = _with_desired(_with_dry_run(item, result, migrated), source, desired)
                if live is None and result.created:
                    return self._plan_create(planned, resource, desired.manifest, result)
                if live is not None and get_resource_version(live) == get_resource_version(result.predicted):
                    planned = planned.warn(*list_unmigrated_warnings(repaired or live, migrated, api_version))
                    return self._plan_update(planned, desired.manifest, live, result, migrated, removed_versions)
        except AddonError as error:
            return self._plan_failure(item, source, error, attempted)
        return item.decide("blocked", "unknown", Reason(Code.OBJECT_UNSTABLE))

    def _dry_run(
        self,
        path: str,
        desired: DesiredObject,
        live: Manifest | None,
        migrated: list[ManagedFieldsEntry],
        needs_repair: bool,
    ) -> tuple[DesiredObject, DryRunResult]:
        """Dry-run the object. Keep a previous manager's annotations if removing them would be the only change."""
        client = self._cluster.client
        if live and (kept := preserve_tracking_annotations(desired.manifest, live, migrated)) is not desired.manifest:
            result = dry_run_apply(client, path, kept, live, migrated, needs_repair=needs_repair)
            if not _differs(live, result.predicted, migrating=True):
                return replace(desired, manifest=kept), result
        return desired, dry_run_apply(client, path, desired.manifest, live, migrated, needs_repair=needs_repair)

    def _plan_create(self, item: PlanItem, resource: ApiResource, desired: Manifest, result: DryRunResult) -> PlanItem:
        if state := self._find_expired_job(item.key, resource, desired):
            return replace(item.decide("unchanged", "verified", Reason(Code.JOB_COMPLETED)), applied_state=state)
        self._request.diffs.add(item.key, None, result.predicted)
        return item.decide("create", "verified")

    def _plan_update(
        self,
        item: PlanItem,
        desired: Manifest,
        live: Manifest,
        result: DryRunResult,
        migrated: list[ManagedFieldsEntry],
        removed_versions: set[str],
    ) -> PlanItem:
        repairs = find_ownership_repairs(live, desired, removed_versions | self._list_dropped_versions(item.key, live))
        item = replace(item, verdict="verified", ownership=replace(item.ownership, repairs=repairs))
        if result.unverified_reason:
            item = replace(
                item, verdict="simulated", reason=Reason(Code.PARTIAL_DRY_RUN, detail=result.unverified_reason)
            )
        item = self._compare(item, desired, live, result.predicted, migrating=bool(migrated))
        if item.live.owner != self._request.name:
            ownership = replace(
                item.ownership,
                shared_fields=find_shared_fields(result.predicted, desired, migrated),
                contested_fields=find_conflicting_fields(live, result.predicted, item.ownership.takeovers, migrated),
            )
            item = replace(item, ownership=ownership)
        if item.action != "blocked" and item.key.group_kind in self._changing_kinds:
            reason = Reason(Code.CRD_CHANGING, kind=item.key.kind)
            return self._validate_offline(item.decide(item.action, "simulated", reason), desired)
        return item

    def _compare(
        self, item: PlanItem, desired: Manifest, live: Manifest, predicted: Manifest, *, migrating: bool = False
    ) -> PlanItem:
        """Choose between update, adopt and unchanged, unless the object has another owner."""
        request, item = self._request, self._with_live(item, live)
        is_ours = item.live.owner == request.name
        if item.origin.auto_created and not is_ours:
            ownership = OwnershipChanges(ignored_fields=item.ownership.ignored_fields)
            return replace(item, action="unchanged", reason=Reason(Code.ALREADY_EXISTS), ownership=ownership)
        if _differs(live, predicted, migrating=migrating or is_partially_adopted(live, item.live.owner or "")):
            item = replace(item, action="update")
        elif not is_ours or migrating or item.ownership.repairs or _get_own_fields(live) != _get_own_fields(predicted):
            item = replace(item, action="adopt")
        else:
            crd_revision = self._cluster.get_crd_revision(item.key.group_kind)
            state = build_applied_state(request.hash_key, predicted, desired, crd_revision)
            item = replace(item, action="unchanged", applied_state=state)
        if item.action != "unchanged":
            request.diffs.add(item.key, live, predicted)
        if reason := find_external_owner(item, live, request.definition, request.resources):
            return replace(item.decide("blocked", "verified", reason), applied_state=None)
        return item

    def _with_live(self, item: PlanItem, live: Manifest) -> PlanItem:
        metadata, fingerprint = live["metadata"], compute_fingerprint(self._request.hash_key, live)
        return replace(
            item, live=LiveState(metadata["uid"], get_owner_label(live), metadata["resourceVersion"], fingerprint)
        )

    # Special cases

    def _plan_read_only(self, item: PlanItem, source: BundleObject, live: Manifest | None) -> PlanItem:
        desired, reason = self._desired.build(source, live, []).manifest, Reason(Code.READ_ONLY_PREVIEW)
        if live is None:
            self._request.diffs.add(item.key, None, desired)
            return self._validate_offline(item.decide("create", "unknown", reason), desired)
        item = replace(item, live=LiveState(live["metadata"]["uid"], get_owner_label(live)))
        return self._validate_offline(item.decide("blocked", "unknown", reason), desired)

    def _plan_immutable(
        self, item: PlanItem, source: BundleObject, path: str, live: Manifest, error: ApiError
    ) -> PlanItem:
        request, item = self._request, self._with_live(item, live)
        if reason := find_external_owner(item, live, request.definition, request.resources):
            return item.decide("blocked", "verified", reason)
        # A recreated object has no field managers, so ignored fields must be sent with their live values.
        metadata = {name: value for name, value in live["metadata"].items() if name != "managedFields"}
        desired = self._desired.build(source, {**live, "metadata": metadata}, [])
        item, predicted = plan_immutable_change(self._cluster, path, item, desired.manifest, live, error)
        if predicted is None:
            return item
        request.diffs.add(item.key, live, predicted)
        return _with_desired(item, source, desired)

    def _find_termination(self, key: ObjectKey, live: Manifest) -> Reason | None:
        if live["metadata"].get("deletionTimestamp"):
            return Reason(Code.OBJECT_TERMINATING, object="the object", blockers=format_deletion_blockers_suffix(live))
        if key.namespace in self._terminating_namespaces:
            return Reason(Code.OBJECT_TERMINATING, object=f"namespace {key.namespace}", blockers="")
        if key.group_kind in self._terminating_kinds:
            return Reason(Code.OBJECT_TERMINATING, object=f"the CRD of {key.kind}", blockers="")
        return None

    def _plan_after_termination(self, item: PlanItem, source: BundleObject, path: str, reason: Reason) -> PlanItem:
        """Create the object after its deletion has finished. Anything applied earlier would be deleted with it."""
        key, desired = item.key, self._desired.build(source, None, [])
        item = _with_desired(item.decide("create", "simulated", reason), source, desired)
        if key.namespace in self._terminating_namespaces or key.group_kind in self._terminating_kinds:
            self._request.diffs.add(key, None, desired.manifest)
            return self._validate_offline(item, desired.manifest)
        result = dry_run_recreate(self._cluster.client, path, desired.manifest, key.group_kind)
        self._request.diffs.add(key, None, result.predicted)
        return item.warn(*result.warnings)

    def _find_expired_job(self, key: ObjectKey, resource: ApiResource, desired: Manifest) -> AppliedState | None:
        """Return the inventory data of a Job with the same spec that completed and was deleted after its TTL."""
        request = self._request
        entry = request.resource.inventory.entries.get(key)
        state = entry.applied_state if entry and get_job_ttl(desired) is not None else None
        if state is None or state.desired_hash != hash_desired_object(request.hash_key, desired):
            return None
        if state.completed:
            return state
        # No run recorded that the Job finished, but the API server's watch cache may still have the Job's last state.
        with suppress(ApiError):
            path = build_api_path(resource, key.namespace)
            last = find_deleted_object(self._cluster.client, path, key.name, state.resource_version, request.name)
            if last and is_job_complete(last):
                return replace(state, completed=True)
        return None

    def _list_dropped_versions(self, key: ObjectKey, live: Manifest) -> set[str]:
        """List the API versions in the object's managedFields that this run removes from the CRD."""
        if key.group_kind not in self._changing_kinds:
            return set()
        served = {version for group, version, kind, _ in self._upcoming_kinds if (group, kind) == key.group_kind}
        used = {entry.api_version for entry in get_managed_fields(live)}
        return {api_version for api_version in used if split_api_version(api_version)[1] not in served}

    # Failed dry runs and simulation

    def _plan_failure(
        self, item: PlanItem, source: BundleObject, error: AddonError, attempted: Action | None = None
    ) -> PlanItem:
        """Turn a failed request into the object's verdict."""
        if isinstance(error, ApiError):
            self._rejections[item.key] = error
            try:
                return self._plan_rejection(item, source, error, attempted)
            except AddonError as second_error:
                error = second_error
        return item.decide("blocked", "unknown", Reason(Code.CHECK_FAILED, error=error.message))

    def _plan_rejection(
        self, item: PlanItem, source: BundleObject, error: ApiError, attempted: Action | None
    ) -> PlanItem:
        namespace = item.key.namespace
        if (error.missing_namespace or error.is_namespace_terminating) and namespace in self._upcoming_namespaces:
            return self._simulate(item, source, Reason(Code.NAMESPACE_PENDING, namespace=namespace))
        if error.missing_namespace:
            return item.decide("blocked", "verified", Reason(Code.NAMESPACE_NOT_FOUND, namespace=namespace))
        if error.is_forbidden:
            verb = "read" if error.method == "GET" else "dry-run"
            account = self._cluster.client.impersonate or "your user, or set addon_impersonate"
            blockers = Blockers(forbidden_action=attempted or ("update" if item.live.uid else "create"))
            reason = Reason(Code.FORBIDDEN, verb=verb, error=error.message, account=account)
            return replace(item.decide("blocked", "unknown", reason), blockers=blockers)
        if error.is_namespace_terminating:
            reason = Reason(
                Code.NAMESPACE_TERMINATING, namespace=namespace, blockers=self._describe_blockers(namespace)
            )
            return item.decide("blocked", "unknown", reason)
        if webhook := self._webhooks.find(error):
            item = self._simulate(item, source, Reason(Code.WEBHOOK_PENDING, object=webhook))
            return replace(item, blockers=Blockers(webhook=webhook))
        if not error.is_retryable and item.key.group_kind in self._changing_kinds:
            # The old schema rejected the object, but the sync applies the object under the new schema.
            return self._simulate(item, source, Reason(Code.CRD_CHANGING, kind=item.key.kind))
        if error.is_permanent:
            return item.decide("blocked", "verified", Reason(Code.REJECTED, error=error.message))
        return item.decide("blocked", "unknown", Reason(Code.CHECK_FAILED, error=error.message))

    def _describe_blockers(self, namespace: str) -> str:
        with suppress(ClusterError):
            return format_deletion_blockers_suffix(live) if (live := self._cluster.get_namespace(namespace)) else ""
        return ""

    def _simulate_rejected(self, items: dict[ObjectKey, PlanItem]) -> dict[ObjectKey, PlanItem]:
        """Simulate the objects that were rejected only because of a prerequisite that this run applies first."""
        rejected = [s for s in self._sources if s.key in self._rejections and items[s.key].action == "blocked"]
        if not rejected:
            return {}
        pending = self._list_changing(items.values()) | {hook.key for hook in self._pre_hooks}
        graph = ObjectGraph.from_manifests(source.manifest for source in self._upcoming)
        simulated = {}
        for source in rejected:
            item, error = items[source.key], self._rejections[source.key]
            webhook = self._find_webhook_configuration(error.webhook_name)
            missing = find_missing_prerequisite(error, graph.get_edges_within(webhook or item.key, pending))
            if missing is None:
                continue
            if webhook and not item.live.uid and (_is_container(source) or graph.has_dependency(missing, item.key)):
                # The webhook's backend needs this object, so neither can be created first.
                continue
            with suppress(ClusterError):
                item = self._simulate(item, source, Reason(Code.PREREQUISITE_PENDING, object=missing))
                simulated[item.key] = replace(
                    item, blockers=replace(item.blockers, webhook=missing if webhook else None)
                )
        return simulated

    def _find_webhook_configuration(self, name: str) -> ObjectKey | None:
        for source in self._upcoming if name else ():
            is_configuration = source.key.group_kind in WEBHOOK_CONFIGURATION_KINDS
            if is_configuration and any(w.get("name") == name for w in as_dict_list(source.manifest.get("webhooks"))):
                return source.key
        return None

    def _simulate(self, item: PlanItem, source: BundleObject, reason: Reason) -> PlanItem:
        """Plan without a dry run. The object may already exist in an older version of its kind."""
        key, api_version = item.key, source.manifest["apiVersion"]
        live = self._cluster.get(key)
        same_version = live is not None and live["apiVersion"] == api_version
        migrated = find_entries_to_migrate(self._cluster, key, live, api_version) if live and same_version else []
        desired = self._desired.build(source, live, migrated)
        item = _with_desired(item, source, desired)
        if live is None:
            self._request.diffs.add(key, None, desired.manifest)
            return self._validate_offline(item.decide("create", "simulated", reason), desired.manifest)
        ownership = replace(
            item.ownership,
            migrated_managers=sorted({entry.manager for entry in migrated}),
            removed_fields=estimate_removed_fields(live, desired.manifest, migrated),
        )
        item = replace(item, ownership=ownership).warn(*list_unmigrated_warnings(live, migrated, api_version))
        item = self._compare(item, desired.manifest, live, merge_into_live(live, desired.manifest))
        if item.action == "blocked":
            return item
        # Only a dry run can prove that an object is unchanged, or that adopting it changes nothing.
        action: Action = "update" if item.action == "adopt" and item.is_unowned else item.action
        item = replace(
            item.decide("adopt" if action == "unchanged" else action, "simulated", reason), applied_state=None
        )
        return self._validate_offline(item, desired.manifest)

    def _validate_offline(self, item: PlanItem, desired: Manifest) -> PlanItem:
        if errors := self._schemas.validate(desired):
            reason = Reason(Code.SCHEMA_VIOLATION, error=format_list(errors, 3))
            return replace(item, action="blocked", reason=reason, notes=list(filter(None, [item.reason])))
        return item if self._schemas.has_schema(desired) else replace(item, notes=[Reason(Code.NO_SCHEMA)])


def _with_dry_run(item: PlanItem, result: DryRunResult, migrated: list[ManagedFieldsEntry]) -> PlanItem:
    ownership = OwnershipChanges(
        takeovers=result.takeovers,
        removed_fields=result.removed_fields,
        migrated_managers=sorted({entry.manager for entry in migrated}),
    )
    request = ApplyRequest(intermediate=result.intermediate, cleared_fields=result.cleared_fields)
    return replace(item, ownership=ownership, request=request, warnings=result.warnings)


def _with_desired(item: PlanItem, source: BundleObject, desired: DesiredObject) -> PlanItem:
    request = replace(item.request, desired=desired.manifest if desired.manifest != source.manifest else None)
    ownership = replace(item.ownership, ignored_fields=desired.ignored_fields)
    return replace(item, request=request, ownership=ownership).warn(*filter(None, [desired.warning]))


def _warn_about_regeneration(items: list[PlanItem]) -> dict[ObjectKey, PlanItem]:
    """Warn if only some objects get new generated values, because related values may no longer match."""
    existing = next((item.key for item in items if item.live.uid and item.action != "create"), None)
    warning = f"gets newly generated values while {existing} keeps its old ones; check that the values still match"
    return {item.key: item.warn(warning) for item in items if existing and item.action == "create"}


def _is_container(source: BundleObject) -> bool:
    return is_crd(source.manifest) or source.key.group_kind == _NAMESPACE


def _list_kinds(sources: Iterable[BundleObject]) -> set[GroupKind]:
    return {(group, kind) for group, _version, kind, _ in list_provided_kinds(source.manifest for source in sources)}


def _differs(live: Manifest, predicted: Manifest, *, migrating: bool) -> bool:
    return has_diff(
        strip_previous_manager_metadata(live, migrating), strip_previous_manager_metadata(predicted, migrating)
    )


def _get_own_fields(manifest: Manifest) -> object:
    entry = find_own_apply_entry(manifest["metadata"])
    return entry and (entry.get("apiVersion"), entry.get("fieldsV1"))
