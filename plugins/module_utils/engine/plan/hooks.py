"""Plan the hooks: choose the operation, list its pending hooks, and check that they can start."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...addon.bundle import Bundle, BundleObject
from ...addon.helm_hooks import HookEvent, get_hook_identity, list_hooks_for_event
from ...addon.operation import HOOK_EVENTS_BY_OPERATION, OperationKind
from ...addon.plan import CHANGE_ACTIONS, HookPlan, Origin, Plan, PlanItem
from ...addon.resource import AddonResource
from ...common.codec import keyed_hash
from ...common.errors import HookError
from ...common.names import PROTECTED_KINDS
from ...common.reasons import Code, Reason
from ...common.text import format_list
from ...k8s.api.discovery import build_api_path, is_builtin_group
from ...k8s.api.errors import ApiError
from ...k8s.manifest.crds import format_gvk
from ...k8s.manifest.objects import as_dict
from ...k8s.manifest.status import POD
from ...k8s.ssa.diff import compute_diff
from ..hooks.existing import get_existing_hook_action
from ..hooks.objects import CREATE_QUERY
from ..hooks.runner import resume_operation
from ..render.generated import replace_generated_values
from .inputs import PlanRequest
from .schemas import SchemaValidator


def plan_hooks(plan: Plan, request: PlanRequest) -> Plan:
    """Add the hooks of the install, upgrade or uninstall that the plan performs."""
    kind = "delete" if request.is_uninstall else get_operation_kind(request.resource, request.bundle, plan.items)
    return replace(plan, hooks=build_hook_plan(request, kind))


def get_operation_kind(resource: AddonResource, bundle: Bundle, items: Sequence[PlanItem]) -> OperationKind:
    """Classify a sync as an install, adoption or upgrade. Return an empty string if it only corrects drift."""
    started = resource.operation
    started_kind = started.kind if started and started.kind != "delete" else ""
    same_bundle = started is not None and started.matches_bundle(bundle)
    if not resource.was_applied:
        # The adoption never finished, and a new version now changes the objects that it adopted.
        updates = any(item.live.owner == bundle.name and item.action in ("update", "replace") for item in items)
        if started_kind == "adopt" and updates and not same_bundle:
            return "upgrade"
        return started_kind or ("adopt" if _is_already_running(resource, items) else "install")
    if not resource.has_applied(bundle):
        return "upgrade"
    # The source was reverted to the applied version after an upgrade had started.
    return "upgrade" if started_kind and (same_bundle or any(item.action in CHANGE_ACTIONS for item in items)) else ""


def list_pre_apply_hooks(request: PlanRequest) -> list[BundleObject]:
    """List the hooks that may run before the apply. These hooks can create a required namespace or CRD."""
    if request.resource.has_applied(request.bundle) or request.definition.skip_hooks:
        return []
    return list_hooks_for_event(request.bundle.hooks, "pre-upgrade" if request.resource.was_applied else "pre-install")


def build_hook_plan(request: PlanRequest, kind: OperationKind) -> HookPlan:
    """List and dry-run the hooks of an operation that have not succeeded yet."""
    bundle = request.bundle
    operation = resume_operation(request.cluster, request.resource, bundle, kind)
    events: list[HookEvent] = []
    pending: list[tuple[HookEvent, BundleObject]] = []
    for event in HOOK_EVENTS_BY_OPERATION[kind]:
        if event not in operation.done and (hooks := list_hooks_for_event([*bundle.hooks, *bundle.test_hooks], event)):
            events.append(event)
            pending += [(event, hook) for hook in hooks if not operation.has_succeeded(event, get_hook_identity(hook))]
    if kind != "test" and request.definition.skip_hooks:
        return HookPlan(kind, skipped=list(dict.fromkeys(hook.key for _event, hook in pending)))
    if not pending:
        return HookPlan(kind, events)
    schemas, redactor = SchemaValidator(request.cluster, []), request.redactor.current

    def plan_hook(entry: tuple[HookEvent, BundleObject]) -> PlanItem:
        event, hook = entry
        identity = get_hook_identity(hook)
        digest = keyed_hash(
            request.hash_key, [event, identity, replace_generated_values(hook.manifest, hook.second_render)]
        )
        origin = Origin(hook.source, event=event)
        item = PlanItem(hook.key, hook.version, "create", "verified", origin=origin, input_digests={"source": digest})
        if not bundle.footprint.unredactable_reason:
            item = replace(item, diff=compute_diff(None, hook.manifest, redactor))
        if attempt := operation.find_attempt(event, identity):
            return replace(item, reason=Reason(Code.HOOK_RETRIED if attempt.outcome == "Failed" else Code.HOOK_RESUMED))
        try:
            return _check_hook(request, schemas, hook, item)
        except HookError as error:
            return item.decide(
                "blocked", "verified", Reason(Code.HOOK_INVALID, event=event, error=str(error).rstrip("."))
            )

    return HookPlan(kind, events, request.cluster.map_parallel(plan_hook, pending))


def _is_already_running(resource: AddonResource, items: Sequence[PlanItem]) -> bool:
    """Detect an adoption. Namespaces, CRDs, PVCs and objects with the adopt annotation can also predate an install."""
    existing = [i for i in items if i.is_managed and i.live.owner is not None and i.key not in resource.inventory]
    if existing and not any(item.action == "create" for item in items):
        return True
    return any(item.key.group_kind not in PROTECTED_KINDS and not item.origin.adoption_requested for item in existing)


def _check_hook(request: PlanRequest, schemas: SchemaValidator, hook: BundleObject, item: PlanItem) -> PlanItem:
    """Dry-run a hook. Raise `HookError` only for problems that no earlier object or hook can fix."""
    key, client, is_builtin = hook.key, request.cluster.client, is_builtin_group(hook.key.group)
    if key.group_kind == POD and (as_dict(hook.manifest.get("spec")).get("restartPolicy") or "Always") == "Always":
        raise HookError("a Pod with restartPolicy Always never completes", hint="set restartPolicy to Never")
    resource = request.cluster.discovery.find(key.group, hook.version, key.kind)
    if resource is None or (resource.namespaced and not key.namespace):
        unserved = f"the cluster does not serve {format_gvk(key.group, hook.version, key.kind)}"
        if is_builtin:
            raise HookError(unserved, hint="change its apiVersion, or remove the hook")
        return item.decide("create", "simulated", Reason(Code.HOOK_NOT_CHECKED, error=f"{unserved} yet"))
    try:
        live = client.get_or_none(build_api_path(resource, key.namespace, key.name))
        if live and get_existing_hook_action(live, hook.manifest, request.name, request.resources) == "leave":
            return replace(item, reason=Reason(Code.ALREADY_EXISTS))
        if not client.read_only:
            client.post(build_api_path(resource, key.namespace), hook.manifest, query={**CREATE_QUERY, "dryRun": "All"})
            return item
        reason = Reason(Code.READ_ONLY_PREVIEW)
    except ApiError as error:
        # The API server reports AlreadyExists only after the object has passed validation.
        if error.is_already_exists:
            return item
        if is_builtin and error.is_invalid_manifest and not error.is_admission_denied:
            raise HookError(Reason(Code.REJECTED, error=error.message)) from error
        reason = Reason(Code.HOOK_NOT_CHECKED, error=error.message)
    if is_builtin and (errors := schemas.validate(hook.manifest)):
        raise HookError(Reason(Code.SCHEMA_VIOLATION, error=format_list(errors, 3)))
    return item.decide("create", "simulated", reason)
