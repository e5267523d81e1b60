"""Compute the deletion order: the reverse of the apply order, plus rules that apply only to deletions.

An operator and its permissions must be deleted after the custom resources, because the operator removes the finalizers.
"""

from __future__ import annotations

import graphlib
from collections.abc import Collection, Iterable, Iterator, Mapping

from ...addon.bundle import Footprint
from ...common.dag import Edge
from ...common.errors import GraphError
from ...common.names import DEPENDS_ON_ANNOTATION
from ...k8s.manifest.graph import ObjectGraph
from ...k8s.manifest.kinds import API_SERVICE, RBAC_KINDS, WEBHOOK_CONFIGURATION_KINDS, WORKLOAD_KINDS
from ...k8s.manifest.objects import GroupKind, Manifest, ObjectKey, as_dict

_PERMISSION_KINDS = RBAC_KINDS | {("", "ServiceAccount")}
_SERVER_KINDS = WORKLOAD_KINDS | {("", "Service")}

_Rule = tuple[list[ObjectKey], list[ObjectKey], str]
"""The objects to delete earlier, the objects to delete later, and the reason."""

_Predecessors = dict[ObjectKey, dict[ObjectKey, str]]
"""For each object, the objects to delete before it, with the reason."""


def build_deletion_edges(
    manifests: Mapping[ObjectKey, Manifest],
    custom_kinds: Collection[GroupKind],
    uninstall_footprint: Footprint | None = None,
) -> dict[ObjectKey, list[Edge[ObjectKey]]]:
    """Return the edges from each object to the objects that must be deleted before it. The result has no cycles.

    Args:
        manifests: The live objects to delete.
        custom_kinds: The kinds that have a CRD.
        uninstall_footprint: For an uninstall, the objects and dependencies that the applied revision recorded.
    """
    predecessors = _reverse_apply_order(manifests)
    closure = _TransitiveClosure(predecessors)
    rules = list(_infer_rules(manifests, custom_kinds))
    if uninstall_footprint:
        rules = [*_list_footprint_rules(manifests, uninstall_footprint), *rules, _build_extension_rule(manifests)]
    for earlier, later, reason in rules:
        for key in later:
            # Existing edges, including depends-on annotations, take precedence over a rule.
            allowed = [other for other in earlier if other != key and not closure.comes_after(other, key)]
            for other in allowed:
                predecessors[key].setdefault(other, reason)
            closure.add(key, allowed)
    return {
        key: [Edge(other, reason, requirement="ready") for other, reason in reasons.items()]
        for key, reasons in predecessors.items()
    }


def _reverse_apply_order(manifests: Mapping[ObjectKey, Manifest]) -> _Predecessors:
    predecessors: _Predecessors = {key: {} for key in manifests}
    # The annotations of live objects may have been edited. An invalid annotation must not block the deletion.
    for objects in (manifests.values(), map(_without_depends_on, manifests.values())):
        try:
            graph = ObjectGraph.from_manifests(objects)
        except GraphError:
            continue
        for key, edges in graph.edges.items():
            for edge in edges:
                predecessors[edge.key][key] = f"dependent ({edge.reason})"
        break
    return predecessors


def _without_depends_on(manifest: Manifest) -> Manifest:
    metadata = manifest["metadata"]
    annotations = dict(metadata.get("annotations") or {})
    annotations.pop(DEPENDS_ON_ANNOTATION, None)
    return {**manifest, "metadata": {**metadata, "annotations": annotations}}


def _infer_rules(manifests: Mapping[ObjectKey, Manifest], custom_kinds: Collection[GroupKind]) -> Iterator[_Rule]:
    def select(kinds: Collection[GroupKind]) -> list[ObjectKey]:
        return [key for key in manifests if key.group_kind in kinds]

    servers, permissions = select(_SERVER_KINDS), select(_PERMISSION_KINDS)
    yield select(custom_kinds), [*servers, *permissions], "custom resource"
    yield select(WORKLOAD_KINDS), permissions, "workload permissions"
    for api_service in select([API_SERVICE]):
        group = as_dict(manifests[api_service].get("spec")).get("group")
        yield [key for key in manifests if key.group == group], [api_service], "aggregated API"
        yield [api_service], servers, "APIService backend"


def _list_footprint_rules(keys: Collection[ObjectKey], footprint: Footprint) -> Iterator[_Rule]:
    """Yield the edges of the applied revision. Some edges cannot be inferred from the live objects."""
    for installed in footprint.objects:
        if installed.key in keys:
            yield [installed.key], [blocker for blocker in installed.dependencies if blocker in keys], "dependent"


def _build_extension_rule(keys: Collection[ObjectKey]) -> _Rule:
    """Delete webhooks and APIServices first. Without a backend, they reject requests and block namespace deletion."""
    extensions = [key for key in keys if key.group_kind in {API_SERVICE, *WEBHOOK_CONFIGURATION_KINDS}]
    return extensions, [key for key in keys if key not in extensions], "webhook or APIService"


class _TransitiveClosure:
    """The direct and indirect predecessors of each object, as bit sets.

    A search per query would be too slow, because an operator with a thousand objects needs a million queries.
    """

    def __init__(self, predecessors: _Predecessors) -> None:
        self._bits = {key: 1 << index for index, key in enumerate(predecessors)}
        self._ancestors = dict.fromkeys(predecessors, 0)
        for key in graphlib.TopologicalSorter(predecessors).static_order():
            self._ancestors[key] = self._with_ancestors(predecessors[key])

    def comes_after(self, key: ObjectKey, other: ObjectKey) -> bool:
        return bool(self._ancestors[key] & self._bits[other])

    def add(self, key: ObjectKey, predecessors: Iterable[ObjectKey]) -> None:
        """Add predecessors to an object. No new predecessor may come after the object."""
        added, bit = self._with_ancestors(predecessors), self._bits[key]
        for other, ancestors in self._ancestors.items():
            if ancestors & bit:
                self._ancestors[other] = ancestors | added
        self._ancestors[key] |= added

    def _with_ancestors(self, keys: Iterable[ObjectKey]) -> int:
        bits = 0
        for key in keys:
            bits |= self._bits[key] | self._ancestors[key]
        return bits
