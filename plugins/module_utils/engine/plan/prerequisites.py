"""What the API server refuses only for want of something that the same run brings, or mends, before it.

A role that a binding gives, unless the account may bind any; the service account, priority or runtime class of a bare
pod; who converts a custom resource, or answers a webhook. A dry run can't wait for them, the apply does.
"""

from __future__ import annotations

import threading
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from functools import cached_property
from typing import Literal

from ...addon.bundle import Bundle
from ...addon.plan import PlanItem
from ...common.dag import Edge
from ...common.errors import ClusterError
from ...common.names import OWNER_LABEL, RBAC_GROUP
from ...k8s.api.discovery import path_of
from ...k8s.api.errors import ApiError
from ...k8s.manifest.graph import ANSWERS, CONVERTS, PREREQUISITES, ObjectOrder
from ...k8s.manifest.kinds import WEBHOOK_CONFIGURATIONS
from ...k8s.manifest.objects import Manifest, ObjectKey, mappings_of
from ..run.context import Session
from .desired import Bodies


def lacking(error: ApiError, after: Iterable[Edge[ObjectKey]]) -> ObjectKey | None:
    """What the refused object needs and the server lacks; ``None`` when it is refused for another reason.

    :param after: what comes before the object, or before the webhook that refuses it, and is not in the cluster yet, or
        not as it will be.
    """
    return next((edge.key for edge in after if _lacks(error, edge)), None)


def comes_first(item: PlanItem) -> bool:
    """Whether all the rest waits for it; not if it is there already, and something has to be mended before it."""
    return item.key.group_kind in PREREQUISITES and not (item.uid and item.in_the_way)


def comes_after(order: ObjectOrder, item: PlanItem, present: Collection[ObjectKey]) -> list[Edge[ObjectKey]]:
    """What an item comes after, of these: also who answers the webhook that refuses it for now."""
    edges = order.among(item.key, present)
    if item.in_the_way and item.in_the_way in present:
        edges = [*edges, Edge(item.in_the_way, ANSWERS, "ready")]
    return edges


def _lacks(error: ApiError, edge: Edge[ObjectKey]) -> bool:
    if error.webhook_unavailable:
        return edge.reason == (ANSWERS if error.webhook else CONVERTS)
    if error.not_found:
        # An apply finds no fault with a missing object, but a binding without its role is called missing (observed).
        return edge.key.group == RBAC_GROUP
    return f'"{edge.key.name}" not found' in error.text or f"with name {edge.key.name} was found" in error.text


# Webhook configurations of an add-on that refuse its own objects since nobody answers, and that a sync puts right.
#
# Without this the objects could not be checked, so nothing would be applied, and the configuration would stay for ever.


@dataclass(frozen=True, slots=True)
class InTheWay:
    """A configuration, and what the sync does with it."""

    key: ObjectKey
    what: Literal["leaves", "changes"]


class WebhooksInTheWay:
    """Those of one add-on, looked for when the first webhook does not answer; may be asked by many threads.

    :param bodies: of the same add-on: what a sync sends is compared, not what the source says.
    """

    def __init__(self, session: Session, bundle: Bundle, bodies: Bodies) -> None:
        self._session = session
        self._name = bundle.name
        self._bodies = bodies
        # Looked for once: each look asks the server about every configuration.
        self._lock = threading.Lock()
        self._bundled = {item.key: item for item in bundle.objects if item.key.group_kind in WEBHOOK_CONFIGURATIONS}

    def of(self, error: ApiError) -> InTheWay | None:
        """The configuration of the webhook that failed; ``None`` when the sync leaves it as it is."""
        if not error.webhook:
            return None
        with self._lock:
            return self._by_webhook.get(error.webhook)

    @cached_property
    def _by_webhook(self) -> dict[str, InTheWay]:
        entries = self._session.record(self._name).inventory.entries
        prunes = self._session.directory.definition(self._name).definition.prune
        versions = {
            key: entry.version for key, entry in entries.items() if prunes and key.group_kind in WEBHOOK_CONFIGURATIONS
        }
        versions |= {key: item.version for key, item in self._bundled.items()}
        found: dict[str, InTheWay] = {}
        for key, version in versions.items():
            try:
                live, what = self._look_at(key, version)
            except ClusterError:
                continue
            if what:
                names = [str(webhook.get("name")) for webhook in mappings_of(live.get("webhooks"))]
                found |= dict.fromkeys(names, InTheWay(key, what))
        return found

    def _look_at(self, key: ObjectKey, version: str) -> tuple[Manifest, Literal["", "leaves", "changes"]]:
        """The live configuration, and what the sync does with it."""
        client, resource = self._session.acting, self._session.discovery.find(key.group, version, key.kind)
        path = path_of(resource, "", key.name) if resource else ""
        live = client.find(path) if path else None
        if live is None or (live["metadata"].get("labels") or {}).get(OWNER_LABEL) != self._name:
            return {}, ""
        if key not in self._bundled:
            return live, "leaves"
        body = self._bodies.of(self._bundled[key], live, []).manifest
        predicted = client.apply(path, body, dry_run=True, force=True).body
        return live, "changes" if predicted.get("webhooks") != live.get("webhooks") else ""
