"""The inputs of planning."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property

from ...addon.bundle import Bundle
from ...addon.definition import AddonDefinition
from ...addon.resource import AddonResource
from ...k8s.api.cluster import Cluster
from ...k8s.api.snapshot import Snapshot
from ...k8s.manifest.graph import ObjectGraph
from ...k8s.manifest.objects import GroupKind, ObjectKey
from ...k8s.redact.output import OutputRedactor
from .diffs import DiffCollector


@dataclass(frozen=True, kw_only=True)
class PlanRequest:
    """Everything that the planning passes read. The passes send only reads and dry runs to the cluster.

    Attributes:
        resources: All Addon resources by name.
        dependency_bundles: The bundles of the direct and indirect dependencies.
        dependency_changes: The objects that the plans of those dependencies change.
        get_shared_snapshot: Returns the run's cached snapshot of labeled objects, with at least the given kinds.
        provisional_reason: The reason why a sync may render different objects, or empty if the render is final.
        is_replan: True if the cached snapshot may be out of date.
        diffs: Collects the live and predicted objects.
    """

    definition: AddonDefinition
    bundle: Bundle
    resources: Mapping[str, AddonResource]
    cluster: Cluster
    hash_key: bytes
    redactor: OutputRedactor
    get_shared_snapshot: Callable[[set[GroupKind]], Snapshot]
    dependency_bundles: Sequence[Bundle] = ()
    dependency_changes: Collection[ObjectKey] = ()
    provisional_reason: str = ""
    is_uninstall: bool = False
    is_replan: bool = False
    on_progress: Callable[[str], None] = lambda _: None
    diffs: DiffCollector = field(default_factory=DiffCollector)

    @property
    def name(self) -> str:
        """The name of the add-on."""
        return self.bundle.name

    @property
    def resource(self) -> AddonResource:
        """The add-on's own Addon resource."""
        return self.resources.get(self.name) or AddonResource(self.name)

    @cached_property
    def graph(self) -> ObjectGraph:
        """The dependencies between the objects of the bundle."""
        return ObjectGraph.from_manifests(source.manifest for source in self.bundle.objects)
