"""Compute readiness that depends on other cluster state: storage classes, API discovery and workload pods."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ...common.errors import UnreachableError
from ...common.timeouts import DEFAULT_TIMEOUTS, Timeouts
from ..api.client import Client
from ..api.errors import ApiError
from ..manifest.crds import list_crd_kinds
from ..manifest.objects import GroupKind, Manifest, get_object_key
from .custom_checks import ReadyRule, filter_rules_by_kind
from .kstatus import Readiness, compute_custom_readiness, compute_readiness, is_always_ready
from .pods import diagnose_workload, is_workload

_SELECTED_NODE_ANNOTATION = "volume.kubernetes.io/selected-node"
"""The annotation that the scheduler sets on a PVC when it schedules a pod that uses the PVC."""


class ReadinessChecker:
    """A thread-safe readiness check. The `rules` of an add-on replace the built-in check for their kinds.

    `check_discovery` costs one request per CRD, and matters only right after the CRD was applied.
    """

    def __init__(
        self,
        client: Client,
        rules: Iterable[ReadyRule] = (),
        *,
        timeouts: Timeouts = DEFAULT_TIMEOUTS,
        check_discovery: bool = True,
    ) -> None:
        self._check_discovery = check_discovery
        self._timeouts = timeouts
        self._client = client
        self._rules = list(rules)
        self._lock = threading.Lock()
        self._first_consumer_classes: frozenset[str] | None = None
        self._next_pod_check: dict[str, float] = {}
        self._pod_readiness: dict[str, Readiness] = {}

    def is_always_ready(self, group_kind: GroupKind) -> bool:
        """Return True if objects of this kind count as ready without being read."""
        rules = filter_rules_by_kind(self._rules, group_kind)
        return all(rule.is_always_ready for rule in rules) if rules else is_always_ready(group_kind)

    def __call__(self, manifest: Manifest) -> Readiness:
        """Return the readiness of a live object. Raise `ClusterError` if the credentials are rejected."""
        group_kind = get_object_key(manifest).group_kind
        if rules := filter_rules_by_kind(self._rules, group_kind):
            return compute_custom_readiness(rules, manifest)
        readiness = compute_readiness(manifest, self._timeouts)
        match group_kind:
            case ("", "PersistentVolumeClaim") if readiness.state == "waiting":
                return self._check_unbound_pvc(manifest, readiness)
            case ("apiextensions.k8s.io", "CustomResourceDefinition") if readiness.state == "ready":
                return self._check_crd_served(manifest) if self._check_discovery else readiness
            case _ if readiness.state == "waiting" and is_workload(group_kind):
                return self._check_pods(manifest, readiness)
        return readiness

    def _check_unbound_pvc(self, pvc: Manifest, readiness: Readiness) -> Readiness:
        """Treat an unused `WaitForFirstConsumer` PVC as ready, because it may stay unbound indefinitely."""
        metadata = pvc["metadata"]
        if metadata.get("deletionTimestamp") or _SELECTED_NODE_ANNOTATION in (metadata.get("annotations") or {}):
            return readiness
        classes = self._get_first_consumer_classes()
        if classes is not None:
            is_unused = pvc["spec"].get("storageClassName") in classes
        else:
            is_unused = self._has_first_consumer_event(metadata)
            # The event arrives later and does not modify the PVC, so no watch reports it.
            readiness = replace(readiness, recheck_after=self._timeouts.event_check)
        return Readiness("ready", "the PVC is waiting for its first consumer") if is_unused else readiness

    def _get_first_consumer_classes(self) -> frozenset[str] | None:
        """Return the names of the `WaitForFirstConsumer` storage classes, or `None` if they cannot be listed."""
        with self._lock:
            if self._first_consumer_classes is None:
                with suppress(ApiError, UnreachableError):
                    classes, _version = self._client.list_all("/apis/storage.k8s.io/v1/storageclasses", retry=False)
                    self._first_consumer_classes = frozenset(
                        storage_class["metadata"]["name"]
                        for storage_class in classes
                        if storage_class.get("volumeBindingMode") == "WaitForFirstConsumer"
                    )
            return self._first_consumer_classes

    def _has_first_consumer_event(self, metadata: dict[str, Any]) -> bool:
        """Check the events of the PVC, which requires only namespace-scoped permissions."""
        selector = f"involvedObject.uid={metadata.get('uid')},reason=WaitForFirstConsumer"
        path = f"/api/v1/namespaces/{metadata['namespace']}/events"
        with suppress(ApiError, UnreachableError):
            return bool(self._client.list_all(path, field_selector=selector, retry=False)[0])
        return False

    def _check_crd_served(self, crd: Manifest) -> Readiness:
        """Check discovery, because there is a short delay between a CRD being established and being served."""
        for group, version, kind, *_ in list_crd_kinds(crd):
            try:
                resource_list = self._client.get(f"/apis/{group}/{version}", retry=False).body
                served = any(resource.get("kind") == kind for resource in resource_list.get("resources") or [])
            except (ApiError, UnreachableError):
                served = False
            if not served:
                return Readiness("waiting", f"{version} is not served yet", self._timeouts.poll)
        return Readiness("ready")

    def _check_pods(self, workload: Manifest, readiness: Readiness) -> Readiness:
        """Add the result of a periodic pod check. The workload fails if a pod can never start."""
        uid, now = workload["metadata"]["uid"], time.monotonic()
        with self._lock:
            next_check = self._next_pod_check.setdefault(uid, now + self._timeouts.pod_check)
            should_check = now >= next_check
            if should_check:
                self._next_pod_check[uid] = now + self._timeouts.pod_check
        if should_check:
            problem = diagnose_workload(self._client, workload)
            if problem is None:
                self._pod_readiness.pop(uid, None)
            else:
                self._pod_readiness[uid] = Readiness(
                    "failed" if problem.permanent else "waiting", f"pod {problem.pod}: {problem.message}"
                )
        pod = self._pod_readiness.get(uid)
        recheck_after = max(self._next_pod_check[uid] - now, 0.0)
        if pod is None or workload["kind"] == "Pod":
            return replace(readiness, recheck_after=recheck_after)
        return Readiness(pod.state, f"{readiness.message}; {pod.message}", recheck_after, readiness.grace_period)
