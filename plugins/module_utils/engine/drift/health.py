"""Observe the current health of add-ons from their inventories, with one LIST per kind and only GET requests."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from enum import StrEnum

from ...addon.definition import AddonDefinition
from ...addon.inventory import InventoryEntry
from ...addon.resource import AddonResource
from ...common.errors import AddonError, ClusterError, DefinitionError
from ...common.names import OWNER_LABEL
from ...k8s.api.cluster import Cluster
from ...k8s.api.discovery import build_api_path, is_builtin_group
from ...k8s.api.errors import ApiError
from ...k8s.health.custom_checks import ReadyRule, filter_rules_by_kind
from ...k8s.health.live_checks import ReadinessChecker
from ...k8s.manifest.objects import Manifest, ObjectKey, get_object_key
from ...k8s.manifest.status import POD

_LiveObjects = Mapping[ObjectKey, Manifest | ClusterError]
"""Each object that exists, or the error that prevented reading it."""


class Health(StrEnum):
    """The health of an add-on. Objects that are missing, failed or not ready yet make it unhealthy."""

    HEALTHY = "Healthy"
    UNHEALTHY = "Unhealthy"
    UNKNOWN = "Unknown"


@dataclass(frozen=True, slots=True)
class HealthObservation:
    """The health of one add-on.

    Attributes:
        unhealthy: The problem of each unhealthy object.
        errors: The errors that left objects unchecked.
    """

    health: Health
    unhealthy: Mapping[ObjectKey, str]
    errors: tuple[AddonError, ...] = ()


def observe_health(cluster: Cluster, resources: Iterable[AddonResource]) -> dict[str, HealthObservation]:
    """Return the health of each add-on by name. Kinds that are always ready, such as Secrets, are not read.

    Raises:
        ClusterError: The API server is unreachable or rejects the credentials.
    """
    checks, observations = {}, {}
    for resource in resources:
        try:
            checks[resource.name] = _AddonCheck(cluster, resource)
        except DefinitionError as error:
            observations[resource.name] = HealthObservation(Health.UNKNOWN, {}, (error,))
    by_kind: dict[tuple[str, str], list[InventoryEntry]] = defaultdict(list)
    for check in checks.values():
        for entry in check.entries:
            by_kind[entry.api_version, entry.key.kind].append(entry)
    lists = cluster.map_parallel(lambda entries: _read_kind(cluster, entries), by_kind.values())
    live = {key: found for objects in lists for key, found in objects.items()}
    return observations | {name: check.evaluate(live) for name, check in checks.items()}


class _AddonCheck:
    """The health check of one add-on. `entries` are the objects that the check must read."""

    def __init__(self, cluster: Cluster, resource: AddonResource) -> None:
        # The spec is validated because a rule that was added by hand could otherwise read a Secret.
        definition = AddonDefinition.from_spec(resource.name, resource.spec)
        self._rules = [ReadyRule.from_dict(rule) for rule in definition.ready]
        self._checker = ReadinessChecker(cluster.client, self._rules, timeouts=cluster.timeouts, check_discovery=False)
        current = [entry for entry in resource.inventory.entries.values() if entry.state in ("applied", "pending")]
        self.entries = [entry for entry in current if not self._checker.is_always_ready(entry.key.group_kind)]
        # A failed sync may not have created the objects that this check does not read.
        self._is_fully_applied = not resource.is_new and all(entry.state == "applied" for entry in current)

    def evaluate(self, live: _LiveObjects) -> HealthObservation:
        unhealthy, errors = {}, []
        for entry in self.entries:
            found = live.get(entry.key)
            if isinstance(found, ClusterError):
                errors.append(found)
            elif problem := self._find_problem(entry, found):
                unhealthy[entry.key] = problem
        health = Health.HEALTHY if self._is_fully_applied and not errors else Health.UNKNOWN
        return HealthObservation(Health.UNHEALTHY if unhealthy else health, unhealthy, tuple(dict.fromkeys(errors)))

    def _find_problem(self, entry: InventoryEntry, live: Manifest | None) -> str:
        if live is None:
            # Kubernetes deletes a completed Job after its TTL.
            return "" if entry.applied_state and entry.applied_state.completed else "not found"
        readiness, kind = self._checker(live), entry.key.group_kind
        if readiness.state == "ready":
            return ""
        # Operators, containers and `ready` rules can quote a secret value, which cannot be redacted without the Secret.
        if kind == POD or not is_builtin_group(entry.key.group) or filter_rules_by_kind(self._rules, kind):
            return "failed" if readiness.state == "failed" else "not ready"
        return readiness.message


def _read_kind(cluster: Cluster, entries: list[InventoryEntry]) -> _LiveObjects:
    """Read objects that have the same kind and API version."""
    keys, (group, kind) = {entry.key for entry in entries}, entries[0].key.group_kind
    api = cluster.discovery.find_or_preferred(group, entries[0].version, kind)
    if api is None:
        is_stale = cluster.discovery.is_group_stale(group)
        return dict.fromkeys(keys, ClusterError(f"API group {group} is unavailable")) if is_stale else {}
    # Listing one namespace, where possible, requires no cluster-wide permissions.
    namespaces = {key.namespace for key in keys}
    path = build_api_path(api, namespaces.pop() if len(namespaces) == 1 else "")
    try:
        items, _version = cluster.client.list_all(path, label_selector=OWNER_LABEL)
        manifests = ({**item, "apiVersion": api.api_version, "kind": kind} for item in items)
        listed = {get_object_key(manifest): manifest for manifest in manifests}
        # An object that is not listed may only have lost its label.
        return {key: live for key in keys if (live := listed.get(key) or cluster.get(key, api.version))}
    except ApiError as error:
        return dict.fromkeys(keys, error)
