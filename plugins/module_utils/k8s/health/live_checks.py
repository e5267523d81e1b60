"""When a live object is ready: by the rules of a definition, else by the built-in ones and what only the server tells.

That is whether a claim waits for its first pod, whether a new kind is served already, and how a workload's pods are.
"""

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
from ..manifest.crds import kinds_of_definition
from ..manifest.objects import GroupKind, Manifest, key_of
from .custom_checks import ReadyRule, rules_about
from .kstatus import Readiness, assess, assess_by, is_ready_once_stored
from .pods import is_workload, trouble_of_workload

_SELECTED_NODE = "volume.kubernetes.io/selected-node"
"""The scheduler puts it on a claim when a pod that uses it gets a node."""


class LiveRules:
    """Says of an object whether it is ready; may be called by several threads.

    :param rules: those of the definition, each instead of what is built in for its kind.
    """

    def __init__(
        self, client: Client, rules: Iterable[ReadyRule] = (), *, timeouts: Timeouts = DEFAULT_TIMEOUTS
    ) -> None:
        self._timeouts = timeouts
        self._client = client
        self._rules = list(rules)
        self._mutex = threading.Lock()
        self._first_consumer_classes: frozenset[str] | None = None
        self._pods_due: dict[str, float] = {}
        self._pods: dict[str, Readiness] = {}

    def are_unasked(self, group_kind: GroupKind) -> bool:
        """Whether such objects are ready without a look at them."""
        rules = rules_about(self._rules, group_kind)
        return all(rule.at_once for rule in rules) if rules else is_ready_once_stored(group_kind)

    def __call__(self, manifest: Manifest) -> Readiness:
        """:raises ClusterError: the login counts no more."""
        group_kind = key_of(manifest).group_kind
        if rules := rules_about(self._rules, group_kind):
            return assess_by(rules, manifest)
        readiness = assess(manifest, self._timeouts)
        match group_kind:
            case ("", "PersistentVolumeClaim") if readiness.state == "waiting":
                return self._with_consumer(manifest, readiness)
            case ("apiextensions.k8s.io", "CustomResourceDefinition") if readiness.state == "ready":
                return self._served(manifest)
            case _ if readiness.state == "waiting" and is_workload(group_kind):
                return self._with_pods(manifest, readiness)
        return readiness

    def _with_consumer(self, claim: Manifest, readiness: Readiness) -> Readiness:
        """The same, but ready if its class binds only when a pod uses the claim, and none does: that may last."""
        metadata = claim["metadata"]
        if metadata.get("deletionTimestamp") or _SELECTED_NODE in (metadata.get("annotations") or {}):
            return readiness
        classes = self._classes_for_consumers()
        if classes is not None:
            waits = claim["spec"].get("storageClassName") in classes
        else:
            waits = self._is_told_to_wait(metadata)
            # An event comes after the claim, and changes nothing in it.
            readiness = replace(readiness, again=self._timeouts.event_check)
        return Readiness("ready", "it waits for its first consumer") if waits else readiness

    def _classes_for_consumers(self) -> frozenset[str] | None:
        """Storage classes that wait for the first pod; ``None`` where they can't be read."""
        with self._mutex:
            if self._first_consumer_classes is None:
                with suppress(ApiError, UnreachableError):
                    classes, _version = self._client.list_all("/apis/storage.k8s.io/v1/storageclasses", retry=False)
                    self._first_consumer_classes = frozenset(
                        one["metadata"]["name"]
                        for one in classes
                        if one.get("volumeBindingMode") == "WaitForFirstConsumer"
                    )
            return self._first_consumer_classes

    def _is_told_to_wait(self, claim: dict[str, Any]) -> bool:
        """Whether an event says so, which who may only read the namespace may read, too."""
        selector = f"involvedObject.uid={claim.get('uid')},reason=WaitForFirstConsumer"
        path = f"/api/v1/namespaces/{claim['namespace']}/events"
        with suppress(ApiError, UnreachableError):
            return bool(self._client.list_all(path, field_selector=selector, retry=False)[0])
        return False

    def _served(self, definition: Manifest) -> Readiness:
        """Established is not served yet: that takes the server another moment (observed: some milliseconds)."""
        for group, version, kind, *_ in kinds_of_definition(definition):
            try:
                listed = self._client.get(f"/apis/{group}/{version}", retry=False).body
                served = any(one.get("kind") == kind for one in listed.get("resources") or [])
            except (ApiError, UnreachableError):
                served = False
            if not served:
                return Readiness("waiting", f"{version} is not served yet", self._timeouts.poll)
        return Readiness("ready")

    def _with_pods(self, workload: Manifest, readiness: Readiness) -> Readiness:
        """The same with what is wrong with its pods, looked at now and then; failed when no pod can ever start."""
        uid, now = workload["metadata"]["uid"], time.monotonic()
        with self._mutex:
            due = self._pods_due.setdefault(uid, now + self._timeouts.pod_check)
            looks = now >= due
            if looks:
                self._pods_due[uid] = now + self._timeouts.pod_check
        if looks:
            trouble = trouble_of_workload(self._client, workload)
            if trouble is None:
                self._pods.pop(uid, None)
            else:
                self._pods[uid] = Readiness(
                    "failed" if trouble.final else "waiting", f"pod {trouble.pod}: {trouble.text}"
                )
        found = self._pods.get(uid)
        again = max(self._pods_due[uid] - now, 0.0)
        if found is None or workload["kind"] == "Pod":
            return replace(readiness, again=again)
        return Readiness(found.state, f"{readiness.reason}; {found.reason}", again, readiness.patience)
