"""Report the side effects of an uninstall: finalizers that may block deletions, and objects left by hooks."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...addon.bundle import Bundle, UninstallReport
from ...addon.plan import Plan
from ...common.errors import ClusterError
from ...common.names import HOOK_LABEL
from ...common.text import format_list
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import ApiResource, Discovery, build_api_path
from ...k8s.health.kstatus import compute_readiness
from ...k8s.manifest.kinds import SERVICE_BACKEND_KINDS
from ...k8s.manifest.objects import Manifest, ObjectKey
from ..plan.diffs import DiffCollector

_GARBAGE_COLLECTOR_FINALIZERS = frozenset({"foregroundDeletion", "orphan"})
_CRD = ("apiextensions.k8s.io", "CustomResourceDefinition")


def build_uninstall_report(
    cluster: Cluster, plan: Plan, bundle: Bundle, diffs: DiffCollector, other_plans: Sequence[Plan] = ()
) -> UninstallReport:
    """Build the report, except for its dependents. `other_plans` are the other plans that this run applies."""
    pruned = {item.key: live for item in plan.filter_by_action("prune") if (live := diffs.get_states(item.key)[0])}
    pruned_uids = {item.live.uid for each in (plan, *other_plans) for item in each.filter_by_action("prune")}
    resources = _list_operated_resources(cluster.discovery, plan)
    return UninstallReport(
        finalizers=[*_describe_abandoned(cluster, resources, pruned_uids), *_describe_delayed(pruned, resources)],
        leftovers=list_leftover_hook_objects(cluster, bundle),
    )


def list_leftover_hook_objects(cluster: Cluster, bundle: Bundle) -> list[str]:
    """List the objects that hooks of any revision left, in the kinds and namespaces of the applied revision's hooks."""
    leftovers: list[str] = []
    for group, kind, namespace in sorted({(key.group, key.kind, key.namespace) for key in bundle.footprint.hooks}):
        if resource := cluster.discovery.find_preferred(group, kind):
            try:
                leftovers += map(str, _list_metadata(cluster, resource, namespace, f"{HOOK_LABEL}={bundle.name}"))
            except ClusterError:
                leftovers.append(f"possibly {kind} objects, which cannot be listed")
    return leftovers


def _list_operated_resources(discovery: Discovery, plan: Plan) -> list[ApiResource]:
    """List the resources whose CRDs belong to the add-on. The add-on is assumed to operate these resources."""
    crds = {item.key.name for item in plan.items if item.key.group_kind == _CRD}
    kinds = {(api.group, api.kind) for api in discovery.resources if f"{api.plural}.{api.group}" in crds}
    return [resource for kind in sorted(kinds) if (resource := discovery.find_preferred(*kind))]


def _describe_abandoned(cluster: Cluster, resources: list[ApiResource], pruned_uids: set[str]) -> Iterator[str]:
    """Describe the custom resources that have finalizers and outlive their operator."""
    for resource in resources:
        try:
            objects = _list_metadata(cluster, resource)
        except ClusterError as error:
            yield f"may hang: cannot list {resource.kind} objects: {error.message}"
            continue
        for key, live in objects.items():
            if (finalizers := _format_finalizers(live)) and live["metadata"]["uid"] not in pruned_uids:
                yield (
                    f"will hang: {key} is not deleted with the add-on, and only its operator removes its finalizers "
                    f"({finalizers}); delete it first"
                )


def _describe_delayed(pruned: dict[ObjectKey, Manifest], resources: list[ApiResource]) -> Iterator[str]:
    """Describe the pruned objects that have finalizers."""
    operated = {(resource.group, resource.kind) for resource in resources}
    down = [str(key) for key, live in pruned.items() if key.group_kind in SERVICE_BACKEND_KINDS and _is_down(live)]
    for key, live in pruned.items():
        if not (finalizers := _format_finalizers(live)):
            continue
        if since := live["metadata"].get("deletionTimestamp"):
            yield f"stuck: {key} has been waiting for its finalizers ({finalizers}) since {since}"
        elif down and key.group_kind in operated:
            yield f"may hang: {key} has finalizers ({finalizers}), but its operator is down: {format_list(down, 3)}"
        else:
            order = "; it is deleted before its operator" if key.group_kind in operated else ""
            yield f"will wait: {key} has finalizers ({finalizers}){order}"


def _is_down(workload: Manifest) -> bool:
    return workload["spec"].get("replicas") == 0 or compute_readiness(workload).state != "ready"


def _format_finalizers(live: Manifest) -> str:
    finalizers = live["metadata"].get("finalizers") or []
    return ", ".join(name for name in finalizers if name not in _GARBAGE_COLLECTOR_FINALIZERS)


def _list_metadata(
    cluster: Cluster, resource: ApiResource, namespace: str = "", selector: str = ""
) -> dict[ObjectKey, Manifest]:
    items, _version = cluster.client.list_all(build_api_path(resource, namespace), selector, metadata_only=True)
    return {
        ObjectKey(resource.group, resource.kind, item["metadata"].get("namespace", ""), item["metadata"]["name"]): item
        for item in items
    }
