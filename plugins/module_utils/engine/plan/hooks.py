"""Plans hooks: whether a sync is an install, an upgrade or neither, which hooks are due, and whether they can start."""

from __future__ import annotations

from ...addon.bundle import Bundle, BundleObject
from ...addon.helm_hooks import Event, hook_identity, hooks_of_event
from ...addon.operation import EVENTS, OperationKind
from ...addon.plan import CHANGES, HookPlan, PlanItem
from ...addon.resource import Record
from ...common.codec import keyed_hash
from ...common.errors import HookError
from ...common.names import PROTECTED_KINDS
from ...common.text import listed
from ...k8s.api.discovery import is_built_in, path_of
from ...k8s.api.errors import ApiError
from ...k8s.manifest.crds import describe_kind
from ...k8s.manifest.objects import mapping_of
from ...k8s.manifest.status import POD
from ..hooks.existing import treatment_of
from ..hooks.objects import CREATE
from ..hooks.runner import resumed_operation
from ..render.generated import stable
from ..run.context import Session
from .schemas import Schemas


def operation_of(record: Record, bundle: Bundle, items: list[PlanItem]) -> OperationKind:
    """What a sync of these items is, by what the record says was applied and was begun."""
    begun = record.operation
    kind = begun.kind if begun and begun.kind != "delete" else ""
    if not record.applied_before:
        # A take-over that did not end, say of what never got ready, and now a new version of what was taken over.
        altered = any(item.owner == bundle.name and item.action in ("update", "replace") for item in items)
        if begun and kind == "adopt" and altered and not begun.is_about(bundle):
            return "upgrade"
        return kind or ("adopt" if _runs_already(record, items) else "install")
    if not record.has_applied(bundle):
        return "upgrade"
    # Back to what was applied last, from an upgrade that got as far as changing objects.
    return "upgrade" if begun and kind and (begun.is_about(bundle) or _changes(items)) else ""


def _changes(items: list[PlanItem]) -> bool:
    return any(item.action in CHANGES for item in items)


def _runs_already(record: Record, items: list[PlanItem]) -> bool:
    """A namespace, a kind or a volume may be there before an installation, and so may what it asks for by name."""
    inventory = record.inventory
    found = [item for item in items if item.managed and item.owner is not None and item.key not in inventory]
    if found and not any(item.action == "create" for item in items):
        return True
    return any(item.key.group_kind not in PROTECTED_KINDS and not item.adoption_asked for item in found)


def hooks_ahead(session: Session, bundle: Bundle) -> list[BundleObject]:
    """Hooks that may run before the objects are applied, and bring a namespace or a kind that those need."""
    record = session.record(bundle.name)
    if record.has_applied(bundle) or session.directory.definition(bundle.name).definition.skip_hooks:
        return []
    return hooks_of_event(bundle.hooks, "pre-upgrade" if record.applied_before else "pre-install")


def plan_hooks(session: Session, bundle: Bundle, kind: OperationKind) -> HookPlan:
    """The hooks of an operation that have not succeeded yet, each checked without writing anything.

    :raises ClusterError: the server does not answer.
    """
    made = HookPlan(kind)
    operation = resumed_operation(session, bundle, kind)
    due: list[tuple[Event, BundleObject]] = []
    for event in EVENTS[kind]:
        if event not in operation.done and (hooks := hooks_of_event([*bundle.hooks, *bundle.tests], event)):
            made.events.append(event)
            due += [(event, hook) for hook in hooks if not operation.succeeded(event, hook_identity(hook))]
    if kind != "test" and session.directory.definition(bundle.name).definition.skip_hooks:
        return HookPlan(kind, skipped=list(dict.fromkeys(hook.key for _event, hook in due)))
    if not due:
        return made
    mask, schemas = session.mask(bundle.name).with_secrets_of(bundle.manifests()), Schemas(session, [])

    def planned(entry: tuple[Event, BundleObject]) -> PlanItem:
        event, hook = entry
        identity = hook_identity(hook)
        item = PlanItem(hook.key, hook.version, "create", "verified", source=hook.source, event=event)
        item.digest = keyed_hash(session.key, [event, identity, stable(hook.manifest, hook.second)])
        if not bundle.footprint.unmaskable:
            item.show(None, hook.manifest, mask)
        if attempt := operation.attempt(event, identity):
            item.reason = "failed in an earlier run" if attempt.outcome == "Failed" else "was started by an earlier run"
            return item
        try:
            _check(session, bundle.name, hook, item, schemas)
        except HookError as error:
            item.action, item.reason = "blocked", f"can't run as {event} hook: {str(error).rstrip('.')}"
        item.reason = mask.text(item.reason)
        return item

    made.due = session.each(planned, due)
    return made


def _check(session: Session, addon: str, hook: BundleObject, item: PlanItem, schemas: Schemas) -> None:
    """Only what nothing before it can mend refuses a hook: objects and other hooks may bring what it lacks now.

    :raises HookError: it can't run.
    """
    key, built_in = hook.key, is_built_in(hook.key.group)
    if key.group_kind == POD and (mapping_of(hook.manifest.get("spec")).get("restartPolicy") or "Always") == "Always":
        raise HookError("a Pod that is always restarted never ends", hint="set its restartPolicy to Never")
    resource = session.discovery.find(key.group, hook.version, key.kind)
    if resource is None or (resource.namespaced and not key.namespace):
        unserved = f"{describe_kind(key.group, hook.version, key.kind)} is not served"
        if built_in:
            raise HookError(f"{unserved} by this cluster", hint="change its apiVersion, or leave it out")
        item.verdict, item.reason = "simulated", f"{unserved} yet"
        return
    try:
        live = session.acting.find(path_of(resource, key.namespace, key.name))
        if live and treatment_of(live, hook.manifest, addon, session.records) == "leave":
            item.reason = "exists already and stays as it is"
        elif session.info.reads_only:
            item.verdict, item.reason = "simulated", "this preview only reads"
        else:
            session.acting.post(path_of(resource, key.namespace), hook.manifest, query={**CREATE, "dryRun": "All"})
    except ApiError as error:
        # The server says this after it found no fault with the object.
        if error.already_exists:
            return
        if built_in and error.is_bad_manifest and not error.denied_by_policy:
            raise HookError(f"the API server refuses it: {error.message}") from error
        item.verdict, item.reason = "simulated", f"it can't be checked before its turn: {error.message}"
    if built_in and item.verdict == "simulated" and (faults := schemas.faults(hook.manifest)):
        raise HookError(f"its schema refuses it: {listed(faults, 3)}")
