"""Rank workloads in startup order. The shutdown uses the reverse order."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from enum import IntEnum
from functools import cache

from ...common.dag import find_reachable
from ...k8s.api.discovery import is_builtin_group
from ...k8s.manifest.objects import ObjectKey
from .state import Rank, Workload
from .switch import CRON_JOB, SCALED_OBJECT


class Tier(IntEnum):
    """The startup order of workloads whose add-ons have the same depth in the dependency graph."""

    OPERATOR = 0
    STATEFUL = 1
    STATELESS = 2
    TRIGGER = 3


def rank_workloads(
    workloads: Sequence[Workload],
    depends_on: Mapping[str, Collection[str]],
    managed: Mapping[ObjectKey, Collection[ObjectKey]],
) -> list[Workload]:
    """Return the workloads with their `rank` and `stops_after`.

    Args:
        workloads: The workloads to stop.
        depends_on: The `dependsOn` field of every add-on in the cluster.
        managed: The workloads that each operator manages.
    """
    addons = {workload.key: workload.addon for workload in workloads}
    infrastructure = {workload.key for workload in workloads if workload.is_infrastructure}
    operator_edges = [(addons[key], addons[operator]) for operator, keys in managed.items() for key in keys]
    depths = _compute_depths(depends_on, operator_edges)
    ranks: dict[ObjectKey, Rank] = {
        # A workload without an add-on is an application, which may depend on any add-on.
        workload.key: (workload.key not in infrastructure, depths.get(workload.addon, len(depths)), _get_tier(workload))
        for workload in workloads
    }
    for operator, keys in managed.items():
        ranks[operator] = (*min(ranks[key] for key in (operator, *keys))[:-1], Tier.OPERATOR)

    def list_prerequisites(key: ObjectKey) -> tuple[ObjectKey, ...]:
        later = [other.key for other in workloads if other.key not in infrastructure and ranks[other.key] > ranks[key]]
        return tuple(sorted({*managed.get(key, ()), *(later if key in infrastructure else ())}))

    return [
        replace(workload, rank=tuple(map(int, ranks[workload.key])), stops_after=list_prerequisites(workload.key))
        for workload in workloads
    ]


def group_into_stages(workloads: Collection[Workload]) -> list[list[Workload]]:
    """Group workloads by rank, in startup order."""
    ranks = sorted({workload.rank for workload in workloads})
    return [[workload for workload in workloads if workload.rank == rank] for rank in ranks]


def _get_tier(workload: Workload) -> Tier:
    key = workload.key
    if key.group_kind in (CRON_JOB, SCALED_OBJECT):
        return Tier.TRIGGER
    is_stateful = workload.claims or key.kind == "StatefulSet" or not is_builtin_group(key.group)
    return Tier.STATEFUL if is_stateful else Tier.STATELESS


def _compute_depths(depends_on: Mapping[str, Collection[str]], inferred: list[tuple[str, str]]) -> dict[str, int]:
    """Return the length of each add-on's longest dependency chain. An edge that would close a cycle is ignored."""
    graph: dict[str, list[str]] = {name: [] for name in depends_on}
    declared = [(name, dependency) for name in sorted(depends_on) for dependency in depends_on[name]]
    for name, dependency in (*declared, *inferred):
        if name in graph and dependency in graph and name not in find_reachable([dependency], graph.__getitem__):
            graph[name].append(dependency)

    @cache
    def depth(name: str) -> int:
        return max((depth(dependency) + 1 for dependency in graph[name]), default=0)

    return {name: depth(name) for name in graph}
