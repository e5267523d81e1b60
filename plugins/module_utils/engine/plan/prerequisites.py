"""Detect dry-run failures caused by a prerequisite that this run creates, updates or deletes first.

Examples are the role of a binding, the service account or priority class of a Pod, and the backend of a webhook.
"""

from __future__ import annotations

import threading
from collections.abc import Collection, Iterable
from contextlib import suppress
from functools import cached_property

from ...addon.plan import PlanItem
from ...common.dag import Edge
from ...common.errors import ClusterError
from ...common.names import RBAC_GROUP
from ...k8s.api.discovery import build_api_path
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import get_owner_label
from ...k8s.manifest.graph import PREREQUISITE_KINDS, EdgeReason, ObjectGraph
from ...k8s.manifest.kinds import WEBHOOK_CONFIGURATION_KINDS
from ...k8s.manifest.objects import ObjectKey, as_dict_list
from .desired import DesiredObjectBuilder
from .inputs import PlanRequest


def find_missing_prerequisite(error: ApiError, pending_edges: Iterable[Edge[ObjectKey]]) -> ObjectKey | None:
    """Return the prerequisite whose absence explains the error.

    `pending_edges` lead from the rejected object, or from the webhook that failed, to objects that are not applied yet.
    """
    return next((edge.key for edge in pending_edges if _explains_error(edge, error)), None)


def is_prerequisite(item: PlanItem) -> bool:
    """Return True if the object is applied first. An existing object that waits for a webhook is applied later."""
    return item.key.group_kind in PREREQUISITE_KINDS and not (item.live.uid and item.blockers.webhook)


def get_dependency_edges(
    order: ObjectGraph, item: PlanItem, candidates: Collection[ObjectKey]
) -> list[Edge[ObjectKey]]:
    """Return the item's edges to the candidates, including an edge to an unavailable webhook that blocks the item."""
    edges, webhook = order.get_edges_within(item.key, candidates), item.blockers.webhook
    return [*edges, Edge(webhook, EdgeReason.SERVICE_BACKEND, "ready")] if webhook and webhook in candidates else edges


class BlockingWebhookFinder:
    """A thread-safe search for the add-on's own webhook configurations that the sync updates or prunes.

    If such a webhook is unavailable, dry runs fail. This search lets the sync that fixes the webhook start anyway.
    """

    def __init__(self, request: PlanRequest, desired_builder: DesiredObjectBuilder) -> None:
        self._request = request
        self._desired_builder = desired_builder
        self._sources = {s.key: s for s in request.bundle.objects if s.key.group_kind in WEBHOOK_CONFIGURATION_KINDS}
        self._lock = threading.Lock()

    def find(self, error: ApiError) -> ObjectKey | None:
        """Return the configuration of the webhook that failed, if the sync updates or prunes it."""
        if not error.webhook_name:
            return None
        with self._lock:
            return self._configurations.get(error.webhook_name)

    @cached_property
    def _configurations(self) -> dict[str, ObjectKey]:
        entries = self._request.resource.inventory.entries if self._request.definition.prune else {}
        versions = {key: e.version for key, e in entries.items() if key.group_kind in WEBHOOK_CONFIGURATION_KINDS}
        versions |= {key: source.version for key, source in self._sources.items()}
        configurations: dict[str, ObjectKey] = {}
        for key, version in versions.items():
            with suppress(ClusterError):
                configurations |= dict.fromkeys(self._list_changing_webhooks(key, version), key)
        return configurations

    def _list_changing_webhooks(self, key: ObjectKey, version: str) -> list[str]:
        cluster = self._request.cluster
        resource = cluster.discovery.find(key.group, version, key.kind)
        path = build_api_path(resource, "", key.name) if resource else ""
        live = cluster.client.get_or_none(path) if path else None
        if live is None or get_owner_label(live) != self._request.name:
            return []
        if source := self._sources.get(key):
            desired = self._desired_builder.build(source, live, []).manifest
            predicted = cluster.client.apply(path, desired, dry_run=True, force=True).body
            if predicted.get("webhooks") == live.get("webhooks"):
                return []
        return [str(webhook.get("name")) for webhook in as_dict_list(live.get("webhooks"))]


def _explains_error(edge: Edge[ObjectKey], error: ApiError) -> bool:
    if error.is_webhook_unavailable:
        return edge.reason == (EdgeReason.SERVICE_BACKEND if error.webhook_name else EdgeReason.CONVERSION_WEBHOOK)
    if error.is_not_found:
        # An apply creates a missing object, but it returns NotFound for a binding whose role is missing.
        return edge.key.group == RBAC_GROUP
    name = edge.key.name
    return f'"{name}" not found' in error.server_message or f"with name {name} was found" in error.server_message
