"""Looks beyond the inventory for an uninstall: finalizers that will hang, what hooks left, who depends on it."""

from __future__ import annotations

from collections.abc import Iterator

from ...addon.bundle import Bundle, UninstallReport
from ...addon.plan import Plan
from ...common.errors import ClusterError
from ...common.names import HOOK_LABEL
from ...common.text import listed
from ...k8s.api.discovery import Resource, path_of
from ...k8s.health.kstatus import assess
from ...k8s.manifest.kinds import ANSWERS_SERVICES
from ...k8s.manifest.objects import Manifest, ObjectKey
from ..plan.diffs import States
from ..run.context import Session
from ..run.dependencies import dependents

_OF_THE_GARBAGE_COLLECTOR = frozenset({"foregroundDeletion", "orphan"})
_DEFINITION = ("apiextensions.k8s.io", "CustomResourceDefinition")


def uninstall_report(session: Session, made: Plan, bundle: Bundle, states: States) -> UninstallReport:
    """:param states: has the live objects that are to be deleted."""
    going = {item.key: live for item in made.with_action("prune") if (live := states.of(item.key)[0])}
    kinds = _own_kinds(session, made)
    return UninstallReport(
        dependents=[name for name in dependents(session, made.name) if name not in session.info.uninstalls],
        finalizers=[*_left_hanging(session, made, kinds), *_waited_for(going, kinds)],
        leftovers=hook_leftovers(session, bundle),
    )


def hook_leftovers(session: Session, bundle: Bundle) -> list[str]:
    """What hooks of any version left, of the kinds and in the namespaces in which the applied version has hooks."""
    found = []
    for group, kind, namespace in sorted({(key.group, key.kind, key.namespace) for key in bundle.footprint.hooks}):
        resource = session.discovery.preferred(group, kind)
        try:
            if resource:
                found += [str(key) for key in _listed(session, resource, namespace, f"{HOOK_LABEL}={bundle.name}")]
        except ClusterError:
            found.append(f"maybe objects of kind {kind}, which can't be listed")
    return found


def _own_kinds(session: Session, made: Plan) -> list[Resource]:
    """The kinds that the add-on's CustomResourceDefinitions define: it is taken to be their operator."""
    names = {item.key.name for item in made.items if item.key.group_kind == _DEFINITION}
    kinds = {(one.group, one.kind) for one in session.discovery.resources if f"{one.plural}.{one.group}" in names}
    return [resource for kind in sorted(kinds) if (resource := session.discovery.preferred(*kind))]


def _left_hanging(session: Session, made: Plan, kinds: list[Resource]) -> Iterator[str]:
    """Custom resources that outlive their operator with a finalizer."""
    others = [session.directory.plan(name) for name in session.info.planned if name != made.name]
    plans = [made, *(plan for plan in others if plan and not plan.gate and not session.rests(plan.name))]
    going = {item.uid for plan in plans for item in plan.with_action("prune")}
    for resource in kinds:
        try:
            found = _listed(session, resource)
        except ClusterError as error:
            yield f"may hang: objects of kind {resource.kind}, which can't be listed: {error.message}"
            continue
        for key, live in found.items():
            if (finalizers := _finalizers(live)) and live["metadata"]["uid"] not in going:
                yield (
                    f"will hang: {key} is not deleted with the add-on, and without its operator nobody removes its "
                    f"finalizers ({finalizers}); delete it first"
                )


def _waited_for(going: dict[ObjectKey, Manifest], kinds: list[Resource]) -> Iterator[str]:
    """Objects to be deleted that have a finalizer, and whether somebody is there to remove it."""
    own = {(resource.group, resource.kind) for resource in kinds}
    down = [str(key) for key, live in going.items() if key.group_kind in ANSWERS_SERVICES and not _runs(live)]
    for key, live in going.items():
        if not (finalizers := _finalizers(live)):
            continue
        if since := live["metadata"].get("deletionTimestamp"):
            yield f"hangs: {key} has been waiting for its finalizers ({finalizers}) since {since}"
        elif down and key.group_kind in own:
            yield f"may hang: {key} has finalizers ({finalizers}), and this does not run: {listed(down, 3)}"
        else:
            first = "; it is deleted before its operator" if key.group_kind in own else ""
            yield f"waits: {key} has finalizers ({finalizers}){first}"


def _runs(workload: Manifest) -> bool:
    return workload["spec"].get("replicas") != 0 and assess(workload).state == "ready"


def _finalizers(live: Manifest) -> str:
    return ", ".join(name for name in live["metadata"].get("finalizers") or [] if name not in _OF_THE_GARBAGE_COLLECTOR)


def _listed(session: Session, resource: Resource, namespace: str = "", selector: str = "") -> dict[ObjectKey, Manifest]:
    """The metadata of objects of a kind. :raises ClusterError: they can't be listed."""
    items, _version = session.acting.list_all(path_of(resource, namespace), selector, metadata_only=True)
    return {
        ObjectKey(resource.group, resource.kind, item["metadata"].get("namespace", ""), item["metadata"]["name"]): item
        for item in items
    }
