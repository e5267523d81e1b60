"""Reason codes and their messages.

Callers compare `Reason.code` and never parse a message. The codes appear in the plan JSON, in the summary JSON and in
the conditions of the Addon resource. Each code has an entry in docs/troubleshooting.md.
"""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from typing import Any, Self

from .names import ADOPT_ANNOTATION, REPLACE_ANNOTATION

_ADOPT = f'annotate the object in the source with {ADOPT_ANNOTATION}: "true"'
_IMMUTABLE = "cannot change immutable field {fields} ({error})"
_MANUALLY = "Revert the change in the source, or back up the data and recreate the object manually"
_APPROVE = "ansible-playbook rendimiento.addons.request_sync -e addon_expect_digest={addon}:{digest}"
_REVIEW_AGAIN = "Nothing was changed. Review the plan again"
_ALLOW_CHANGES = "Fix the source until the preview shows no changes, or set allowAdoptChanges: true"


class Code(StrEnum):
    """A machine-readable reason, with the template of its message."""

    template: str

    def __new__(cls, value: str, template: str = "{error}") -> Self:
        """Create a member. The default template is for errors, which supply the whole message."""
        member = str.__new__(cls, value)
        member._value_ = value
        member.template = template
        return member

    # An object cannot be applied, or could not be checked.
    API_GROUP_UNAVAILABLE = "APIGroupUnavailable", "API group {group} is unavailable"
    API_VERSION_NOT_SERVED = (
        "APIVersionNotServed",
        "the cluster does not serve {gvk}. Change apiVersion to one of the served versions: {versions}",
    )
    BLOCKED_BY_OBJECT = "BlockedByObject", "depends on {object}, which has a change to an immutable field"
    CHECK_FAILED = "CheckFailed"
    CRD_NOT_INSTALLED = (
        "CRDNotInstalled",
        "the cluster does not serve {gvk}. Install its CRD first, or add the add-on that provides it to dependsOn",
    )
    FORBIDDEN = "Forbidden", "no permission to {verb} the object: {error}. Grant the permission to {account}"
    IMMUTABLE_FIELD = (
        "ImmutableField",
        f"{_IMMUTABLE}. Revert the change, or annotate the object in the source with {REPLACE_ANNOTATION}: "
        '"true" to delete and recreate it',
    )
    INVALID_OBJECT = "InvalidObject"
    KIND_NOT_SUPPORTED = (
        "KindNotSupported",
        "Kubernetes {version} does not serve the built-in kind {gvk}. Remove the object from the source, or use a "
        "supported kind",
    )
    NAMESPACE_NOT_FOUND = (
        "NamespaceNotFound",
        "namespace {namespace} does not exist. Set createNamespace: true, or add the Namespace to the source",
    )
    NAMESPACE_TERMINATING = (
        "NamespaceTerminating",
        "namespace {namespace} is being deleted{blockers}. Wait until the deletion finishes, then create it again",
    )
    OBJECT_UNSTABLE = "ObjectUnstable", "the live object changed during every dry run. Run the sync again"
    READ_ONLY_PREVIEW = "ReadOnlyPreview", "dry run skipped because the preview is read-only"
    REJECTED = "Rejected", "rejected by the API server: {error}"
    REPLACE_BLOCKED = "ReplaceBlocked", f"{_IMMUTABLE}, and cannot recreate the object: {{blocker}}. {_MANUALLY}"
    RESERVED_KIND = "ReservedKind", "an add-on cannot contain Addon resources. Remove the object from the source"
    SCHEMA_VIOLATION = "SchemaViolation", "schema validation failed: {error}"
    SCOPE_UNKNOWN = "ScopeUnknown", "the CRD was installed after the object was rendered. Run the sync again"
    STORED_VERSION_IN_USE = (
        "StoredVersionInUse",
        f"{_IMMUTABLE}. Keep version {{versions}} in the source until you have migrated the stored objects and removed "
        "the version from status.storedVersions",
    )

    # An object is simulated, because a conclusive dry run is not possible yet.
    CRD_CHANGING = "CRDChanging", "this run updates the CRD of {kind}"
    CRD_PENDING = "CRDPending", "this run installs the CRD of {gvk}"
    NAMESPACE_PENDING = "NamespacePending", "this run creates namespace {namespace}"
    NO_SCHEMA = "NoSchema", "no schema is available for offline validation"
    OBJECT_TERMINATING = "ObjectTerminating", "{object} is being deleted{blockers}; the sync recreates it afterward"
    PARTIAL_DRY_RUN = "PartialDryRun", "{detail}"
    PREREQUISITE_PENDING = "PrerequisitePending", "requires {object}, which this run applies first"
    PROVISIONAL_RENDER = "ProvisionalRender", "{detail}"
    WEBHOOK_PENDING = "WebhookPending", "a webhook of {object} is unavailable; this run updates or deletes it first"

    # Details about an object that is applied or left unchanged.
    ALREADY_EXISTS = "AlreadyExists", "already exists and is left unchanged"
    JOB_COMPLETED = "JobCompleted", "the Job completed and was deleted after its TTL"
    PODS_DELETED = "PodsDeleted", "its pods are deleted too"
    PODS_KEPT = "PodsKept", "its pods and PVCs are kept"
    PVCS_KEPT = "PVCsKept", "its pods are deleted because the new selector does not match them, but its PVCs are kept"
    REPLACE_REQUESTED = "ReplaceRequested", "{fields} is immutable, so the object is deleted and recreated"
    WAITING_FOR_OBJECT = "WaitingForObject", "blocked by {objects}"

    # An object has, or had, another owner.
    DUPLICATE_OBJECT = (
        "DuplicateObject",
        "defined in two add-ons: here ({source}) and in {other}. Remove it from one of them",
    )
    HANDED_OVER = "HandedOver", "handed over by add-on {addon}"
    OWNED_BY_ADDON = "OwnedByAddon", f"belongs to add-on {{addon}}, which {{state}}. To take it over, {_ADOPT}"
    OWNED_BY_CONTROLLER = "OwnedByController", "is managed by {controller}. Remove it from the source"
    OWNED_BY_HELM_RELEASE = (
        "OwnedByHelmRelease",
        f"belongs to Helm release {{release}} in namespace {{namespace}}. To take it over, {_ADOPT}",
    )
    STALE_OWNER_LABEL = "StaleOwnerLabel", "labeled for add-on {addon}, but not in its inventory"
    TAKEN_OVER = "TakenOver", f"taken over from add-on {{addon}} because of the {ADOPT_ANNOTATION} annotation"

    # A field keeps its live value.
    AUTOSCALED = "Autoscaled", "scaled by {autoscaler}"
    AUTOSCALER_UNKNOWN = "AutoscalerUnknown", "cannot check whether the object is autoscaled: {error}"
    CA_BUNDLE_INJECTED = "CABundleInjected", "injected by a controller"
    GENERATED_VALUE = "GeneratedValue", "generated by the chart"
    IGNORE_RULE = "IgnoreRule", "matches an ignore rule"

    # An object was removed from the source but is kept.
    CASCADES_TO_PROTECTED = "CascadesToProtected", "deleting it would also delete {object} through ownerReferences"
    CASCADE_UNKNOWN = "CascadeUnknown", "cannot check whether deleting it would also delete data: {error}"
    EMPTY_RENDER = "EmptyRender", "the source renders no objects. To prune them all, set maxDelete to at least {count}"
    HAS_CONTROLLER = "HasController", "controlled by {controller}"
    INVENTORY_LOST = "InventoryLost", "not in the source, but the inventory was lost, so this run does not prune it"
    KEEP_POLICY = "KeepPolicy", "has {policy}"
    MASS_DELETION = "MassDeletion", "{count} of {total} objects would be pruned. Set maxDelete to allow this"
    MAX_DELETE_EXCEEDED = "MaxDeleteExceeded", "{count} objects would be pruned, but maxDelete is {limit}"
    MAY_HAVE_MOVED = "MayHaveMoved", "may have moved to add-on {addon}, which {state}"
    MOVED_TO_ADDON = "MovedToAddon", "moved to add-on {addon}"
    NEEDED_BY_OLD_PODS = "NeededByOldPods", "the old pods may need it until the new version is ready"
    NEVER_APPLIED = "NeverApplied", "this add-on never applied it"
    PROTECTED_KIND = "ProtectedKind", "protected kind, never deleted automatically"
    PRUNE_DEFERRED = "PruneDeferred", "pruning is deferred until {object} can be applied"
    PRUNE_DISABLED = "PruneDisabled", "removed from the source, but pruning is disabled"
    PVC_RETENTION_POLICY = (
        "PVCRetentionPolicy",
        "deleting it would also delete its PVCs (persistentVolumeClaimRetentionPolicy.whenDeleted)",
    )
    RENDER_INCOMPLETE = "RenderIncomplete", "may still be in the source: {detail}"
    SHARED_WITH_ADDON = "SharedWithAddon", "also in the inventory of add-on {addon}, which {state}"
    STATE_IN_USE = (
        "StateInUse",
        "needed for {state}. Set purge (addon_bootstrap_purge) to delete this state too, including all inventories",
    )
    UID_CHANGED = "UIDChanged", "another client deleted and recreated it"

    # An object leaves the inventory without a delete request.
    ALREADY_DELETING = "AlreadyDeleting", "is already being deleted{blockers}"
    KIND_NOT_SERVED = "KindNotServed", "the cluster no longer serves its kind"
    OWNER_CHANGED = "OwnerChanged", "now belongs to add-on {addon}"
    OWNER_LABEL_REMOVED = "OwnerLabelRemoved", "the add-on's label was removed"

    # A hook is pending.
    HOOK_INVALID = "HookInvalid", "cannot run as a {event} hook: {error}"
    HOOK_NOT_CHECKED = "HookNotChecked", "cannot be checked until it runs: {error}"
    HOOK_RESUMED = "HookResumed", "started by an earlier run"
    HOOK_RETRIED = "HookRetried", "failed in an earlier run"

    # A gate stops the add-on.
    ADDON_RESOURCE_LOST = (
        "AddonResourceLost",
        "the Addon resource was lost, but these objects have the add-on's label: {objects}{details}. "
        "Set adopt: true to adopt them. The sync that adopts them does not prune any objects",
    )
    ADOPTION_CONFLICT = (
        "AdoptionConflict",
        f"adoption would overwrite fields of other managers: {{fields}}. Remove the fields from the source, "
        f"or {_ADOPT}",
    )
    ADOPTION_REQUIRED = (
        "AdoptionRequired",
        "these objects already exist and do not belong to this add-on: {objects}. Set adopt: true to adopt them",
    )
    ADOPTION_WOULD_CHANGE = "AdoptionWouldChange", f"adoption would change {{objects}}. {_ALLOW_CHANGES}"
    APPROVAL_EXCEEDED = (
        "ApprovalExceeded",
        f"the approval does not cover these changes: {{changes}}. Review them, then approve with: {_APPROVE}",
    )
    APPROVAL_OUTDATED = (
        "ApprovalOutdated",
        f"the plan changed after plan {{approved}} was approved. Review it again, then approve with: {_APPROVE}",
    )
    APPROVAL_REQUIRED = "ApprovalRequired", f"waiting for approval (manualSync). Approve with: {_APPROVE}"
    DELETE_HOOKS_UNKNOWN = (
        "DeleteHooksUnknown",
        "cannot uninstall because the delete hooks are unknown: {detail}. To save them again, restore the definition "
        "file, sync, and repeat the uninstall request. To skip them, run: "
        """kubectl patch radd {addon} --type merge -p '{{"spec":{{"skipHooks":true}}}}'""",
    )
    HAS_DEPENDENTS = (
        "HasDependents",
        "cannot uninstall while other add-ons depend on it: {addons}. Uninstall them too, or change their dependsOn",
    )
    INVENTORY_INCOMPLETE = (
        "InventoryIncomplete",
        "the Addon resource was lost, and these kinds cannot be listed to rebuild the inventory: {kinds}. Grant the "
        "permission to list them, or set allowAdoptChanges: true to continue and never prune objects of these kinds",
    )
    MISSING_PERMISSIONS = "MissingPermissions", "{detail}"
    NOT_REVIEWED = (
        "NotReviewed",
        "the review does not include this add-on, which would {changes}. Review it, or exclude it with addon_only",
    )
    OBJECTS_SKIPPED = "ObjectsSkipped", "{object}: {detail}"
    PLAN_CHANGED = "PlanChanged", f"the plan changed after the review: {{changes}}. {_REVIEW_AGAIN}"
    PREFLIGHT_FAILED = "PreflightFailed", "{object}: {detail}"
    REVIEW_EXCEEDED = "ReviewExceeded", "the review does not cover these changes: {changes}. Review the plan again"
    UNINSTALL_BLOCKED = "UninstallBlocked", "cannot uninstall because of {object}: {detail}"
    UNINSTALL_CANCELED = (
        "UninstallCanceled",
        "not uninstalled, because the add-on was paused or the uninstall request was withdrawn during the run",
    )

    # The state of an add-on.
    CHANGES_PENDING = "ChangesPending", "changes pending"
    DEFINITION_REMOVED = "DefinitionRemoved", "the definition file was removed"
    DEPENDENCY_FAILED = "DependencyFailed", "dependency {addon} failed"
    DEPENDENCY_INVALID = "DependencyInvalid", "dependency {addon} has an invalid definition"
    DEPENDENCY_SKIPPED = "DependencySkipped", "dependency {addon} was skipped: {detail}"
    NOT_TESTED = "NotTested", "not tested: {detail}"
    ORPHANED = "Orphaned", "the definition file was removed: deleted the Addon resource and kept {objects}"
    PAUSED = "Paused", "paused by {user}{until}{note}"
    PAUSE_EXPIRED = "PauseExpired", "the pause {problem}. Resume the add-on or extend the pause. Paused by {user}{note}"
    SUSPENDED = "Suspended", "suspended by the definition (suspend: true)"
    SYNCED = "Synced", ""
    TESTS_FOUND = "TestsFound", "has {hooks}"
    TESTS_PASSED = "TestsPassed", "tests passed"
    UNINSTALLED = "Uninstalled", "uninstalled: deleted {deleted}, kept {kept}"
    UNINSTALLING = "Uninstalling", "uninstall in progress"
    UNINSTALL_PENDING = "UninstallPending", "uninstall pending"
    WAITING_FOR_STORM = "WaitingForStorm", "not installed until the storm ends"

    # A storm skips a workload or an add-on.
    EXCLUDED = "Excluded", "keeps running because it is in addon_storm_keep"
    INFRASTRUCTURE = "Infrastructure", "keeps running because its category is {category}"
    NEEDED_FOR_STARTUP = "NeededForStartup", "keeps running because it serves {api}"
    RUNS_PLAYBOOK = "RunsPlaybook", "keeps running because this playbook needs its pods"
    STILL_NEEDED = "StillNeeded", "keeps running until these workloads are down: {workloads}"
    WORKLOAD_DELETED = "WorkloadDeleted", "not restored because it was deleted during the storm"
    WORKLOAD_RECREATED = "WorkloadRecreated", "left unchanged because it was recreated during the storm"

    # A storm cannot stop a workload.
    CONTROLLED_WORKLOAD = (
        "ControlledWorkload",
        "not scaled because {controller} controls it and would undo the change. Stop the owner instead",
    )
    NOT_SELECTED = (
        "NotSelected",
        "uses PVC {claims} in the namespace of the add-on, but is not selected. List it in addon_storm_workloads",
    )
    NOT_STOPPABLE = "NotStoppable", "has no scale subresource, and its pods use PVC {claims}. Stop it manually"
    PODS_RUNNING = "PodsRunning", "still running: {pods}"
    SCALING_DELETES_PVCS = (
        "ScalingDeletesPVCs",
        "not scaled because that would delete the PVCs of {object}. Set "
        "persistentVolumeClaimRetentionPolicy.whenScaled to Retain",
    )
    VOLUMES_ATTACHED = "VolumesAttached", "the pods are gone, but the volume of PVC {claims} is still attached"
    WORKLOAD_RESTARTED = "WorkloadRestarted", "started again during the shutdown. Stop the client that scales it"

    # A step failed. See the classes in errors.py.
    ADDON_EXISTS = "AddonExists"
    ADOPTION_FAILED = "AdoptionFailed"
    APPLY_FAILED = "ApplyFailed"
    BOOTSTRAP_FAILED = "BootstrapFailed"
    CACHE_ERROR = "CacheError"
    CLUSTER_ERROR = "ClusterError"
    CLUSTER_MISMATCH = "ClusterMismatch"
    CLUSTER_UNREACHABLE = "ClusterUnreachable"
    HELD_BY_STORM = "HeldByStorm"
    EDIT_BLOCKED = "EditBlocked"
    HOOK_FAILED = "HookFailed"
    INTERRUPTED = "Interrupted"
    INVALID_CATALOG = "InvalidCatalog"
    INVALID_CREDENTIALS = "InvalidCredentials"
    INVALID_DEFINITION = "InvalidDefinition"
    INVALID_OPTION = "InvalidOption"
    INVALID_YAML = "InvalidYAML"
    LOCKED = "Locked"
    MISSING_LIBRARY = "MissingLibrary"
    NO_GIT_IDENTITY = "NoGitIdentity"
    NOT_BOOTSTRAPPED = "NotBootstrapped"
    NOT_READY = "NotReady"
    PLAN_FAILED = "PlanFailed"
    PRUNE_FAILED = "PruneFailed"
    PUSH_CONFLICT = "PushConflict"
    PUSH_REJECTED = "PushRejected"
    PUSH_UNCONFIRMED = "PushUnconfirmed"
    RENDER_FAILED = "RenderFailed"
    REPOSITORY_ERROR = "RepositoryError"
    RUN_DIRECTORY_ERROR = "RunDirectoryError"
    RUN_FAILED = "RunFailed"
    STARTUP_INCOMPLETE = "StartupIncomplete"
    SECRET_IN_DEFINITION = "SecretInDefinition"
    UNEXPECTED_ERROR = "UnexpectedError"
    UNKNOWN_ADDON = "UnknownAddon"
    UNKNOWN_WORKLOAD = "UnknownWorkload"
    UNSAFE_TO_POWER_OFF = "UnsafeToPowerOff"


@dataclass(frozen=True, slots=True, init=False)
class Reason:
    """A code with the parameters of its message, such as `Reason(Code.MOVED_TO_ADDON, addon="web")`."""

    code: Code
    parameters: dict[str, str]

    def __init__(self, code: Code, **parameters: object) -> None:
        object.__setattr__(self, "code", code)
        object.__setattr__(self, "parameters", {name: str(value) for name, value in parameters.items()})

    def __str__(self) -> str:
        return self.code.template.format_map(self.parameters)

    def to_json(self) -> dict[str, Any]:
        """Serialize the reason for the run directory."""
        return {"code": self.code.value, "parameters": self.parameters}

    @classmethod
    def from_json(cls, value: dict[str, Any]) -> Reason:
        """Restore a reason from the result of `to_json`."""
        return cls(Code(value["code"]), **value["parameters"])
