"""What is sent for an object: the bundle's, but for the fields that the cluster has to say something about."""

from __future__ import annotations

import threading
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

from ...addon.bundle import BundleObject
from ...common.errors import ClusterError
from ...k8s.api.discovery import path_of
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import with_own_marks_of, without_own_marks
from ...k8s.manifest.fieldpath import NOTHING, FieldRule, Path, paths_for, value_at, value_in, without_fields
from ...k8s.manifest.objects import Manifest, ObjectKey, split_api_version
from ...k8s.ssa.ignore import REPLICAS, placeholders_of, yielded
from ...k8s.ssa.managed_fields import Entry, owners_of
from ...k8s.ssa.ownership import MADE_UP, YieldedField
from ..render.generated import settled
from ..run.context import Session
from .schemas import Schemas

# What scales workloads by itself: their ``replicas`` are left to it, also while nobody owns that field.


_AUTOSCALER = ("autoscaling", "HorizontalPodAutoscaler")
_KINDS = frozenset({_AUTOSCALER, ("keda.sh", "ScaledObject")})

_Targets = dict[ObjectKey, str]
"""Workloads that are scaled, and by what."""


class Autoscalers:
    """Those of the cluster and those that come with a run; may be used by many threads.

    Nothing is asked of the server before an object needs it, and nothing twice. KEDA makes an autoscaler of the
    cluster for each of its own, so only its coming ones are looked at.

    :param brought: the objects of the add-on and of those that it depends on.
    """

    def __init__(self, session: Session, brought: Iterable[Manifest]) -> None:
        self._session = session
        self._brought = _targets_of(brought)
        self._listed: dict[str, _Targets | ClusterError] = {}
        self._lock = threading.Lock()

    def scaler_of(self, key: ObjectKey) -> str:
        """What scales an object, such as ``HorizontalPodAutoscaler web``; empty if nothing does.

        :raises ClusterError: when the autoscalers can be listed neither in all of the cluster nor in its namespace.
        """
        if key in self._brought:
            return self._brought[key]
        with self._lock:
            # Under the lock: of many threads that need the same list, one asks.
            found = self._in("")
            if isinstance(found, ApiError) and found.forbidden and key.namespace:
                found = self._in(key.namespace)
        if isinstance(found, ClusterError):
            raise found
        return found.get(key, "")

    def _in(self, namespace: str) -> _Targets | ClusterError:
        """Of one namespace, or for ``""`` of all."""
        if namespace not in self._listed:
            try:
                self._listed[namespace] = _targets_of(self._list(namespace))
            except ClusterError as error:
                self._listed[namespace] = error
        return self._listed[namespace]

    def _list(self, namespace: str) -> list[Manifest]:
        resource = self._session.discovery.find(_AUTOSCALER[0], "v2", _AUTOSCALER[1])
        if resource is None:
            return []
        items, _version = self._session.acting.list_all(path_of(resource, namespace))
        return [{**item, "apiVersion": "autoscaling/v2", "kind": _AUTOSCALER[1]} for item in items]


def _targets_of(manifests: Iterable[Manifest]) -> _Targets:
    targets: _Targets = {}
    for manifest in manifests:
        group, _version = split_api_version(manifest.get("apiVersion", ""))
        if (group, manifest.get("kind")) in _KINDS and (target := _target(manifest)):
            targets[target] = f"{manifest['kind']} {manifest['metadata']['name']}"
    return targets


def _target(manifest: Manifest) -> ObjectKey | None:
    spec: Any = manifest.get("spec")
    reference = spec.get("scaleTargetRef") if isinstance(spec, dict) else None
    if not isinstance(reference, dict) or not isinstance(reference.get("name"), str):
        return None
    group, _version = split_api_version(str(reference.get("apiVersion") or "apps/v1"))
    kind = str(reference.get("kind") or "Deployment")
    return ObjectKey(group, kind, manifest["metadata"].get("namespace") or "", reference["name"])


@dataclass(frozen=True, slots=True)
class Body:
    """``manifest`` is what is sent; ``yields`` are fields that stay as they are live, ``doubt`` what is not known."""

    manifest: Manifest
    yields: list[YieldedField] = field(default_factory=list)
    doubt: str = ""


class Bodies:
    """Makes the bodies of one add-on; may be used by many threads.

    :param brought: the objects of the add-on and of those that it depends on.
    """

    def __init__(self, session: Session, name: str, schemas: Schemas, brought: Iterable[Manifest]) -> None:
        self._session = session
        self._schemas = schemas
        self._ignored = [FieldRule.of(entry) for entry in session.directory.definition(name).definition.ignore]
        self._autoscalers = Autoscalers(session, brought)

    def of(self, item: BundleObject, live: Manifest | None, absorbed: list[Entry]) -> Body:
        """What to send for an object that is there as ``live``, or is not there.

        :param absorbed: entries of former tools that become ours with this apply.
        """
        manifest = self._schemas.without_nulls(item.manifest)
        placeholders = placeholders_of(manifest)
        if live is None:
            return Body(without_fields(manifest, reversed(placeholders)))
        unfilled = [path for path in placeholders if not _stands(live, manifest, path)]
        manifest = without_fields(manifest, reversed(unfilled))
        kept: list[str] = []
        if item.second is not None:
            manifest, kept = settled(manifest, self._schemas.without_nulls(item.second), live)
        left: list[tuple[Path, str]] = [(path, "ignored") for path in paths_for(self._ignored, item.key)]
        left += [(path, "filled in by a controller") for path in placeholders if path not in unfilled]
        scaler, doubt = self._scaler(item.key, manifest, live)
        if reason := doubt or scaler:
            left.append((REPLICAS, reason))
        body, yields = yielded(without_own_marks(manifest), without_own_marks(live), left, absorbed)
        body = with_own_marks_of(body, manifest)
        yields += [YieldedField(name, "", MADE_UP) for name in kept]
        return Body(body, yields, doubt)

    def _scaler(self, key: ObjectKey, manifest: Manifest, live: Manifest) -> tuple[str, str]:
        """Why the replicas of an object are left alone, empty if they aren't: for what is known, and for a doubt.

        That nobody else owns the field proves nothing: an autoscaler owns what it changes only if somebody owned it
        before (observed). ``kubectl scale`` is no autoscaler: what a person did by hand is drift. Equal values matter
        as well: sent while an autoscaler owns them, they would be ours until it scales again.
        """
        wanted, there = value_at(manifest, REPLICAS), value_at(live, REPLICAS)
        if wanted is NOTHING or there is NOTHING:
            return "", ""
        scalers = [entry.manager for entry in owners_of(live, REPLICAS) if entry.subresource == "scale"]
        for manager in scalers:
            if not manager.startswith("kubectl"):
                return f"scaled by {manager}", ""
        if (wanted == there and not scalers) or not self._can_be_scaled(manifest):
            return "", ""
        try:
            found = self._autoscalers.scaler_of(key)
        except ClusterError as error:
            # To scale down what carries the load does more harm than to leave a number that somebody set by hand.
            unseen = f"it may be autoscaled, and that can't be seen: {error.message}"
            return "", "" if wanted == there else unseen
        return f"scaled by {found}" if found else "", ""

    def _can_be_scaled(self, manifest: Manifest) -> bool:
        group, version = split_api_version(manifest["apiVersion"])
        resource = self._session.discovery.find(group, version, manifest["kind"])
        return resource is None or "scale" in resource.subresources


def _stands(live: Manifest, manifest: Manifest, path: Path) -> bool:
    """Whether the live object has something at the place of this field of the manifest."""
    return value_in(live, manifest, path) not in (NOTHING, None, "")
