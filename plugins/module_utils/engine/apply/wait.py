"""Watch the readiness of an add-on's objects, and describe the objects that are not ready."""

from __future__ import annotations

import threading
from collections.abc import Mapping
from contextlib import suppress

from ...addon.definition import AddonDefinition
from ...common.errors import ClusterError, ReadinessError
from ...common.text import format_list
from ...k8s.api.cluster import Cluster
from ...k8s.health.custom_checks import ReadyRule
from ...k8s.health.kstatus import Readiness
from ...k8s.health.live_checks import ReadinessChecker
from ...k8s.health.logs import PodLogReader
from ...k8s.health.pods import PodProblem, diagnose_workload, is_workload
from ...k8s.health.watcher import ReadinessWatcher
from ...k8s.manifest.objects import ObjectKey
from ...k8s.redact.output import OutputRedactor

_MAX_DESCRIBED = 3
_MAX_LOG_LINES = 5


def create_readiness_watcher(cluster: Cluster, definition: AddonDefinition, stop: threading.Event) -> ReadinessWatcher:
    """Create a watcher that uses the `ready` rules of the definition."""
    checker = ReadinessChecker(cluster.client, map(ReadyRule.from_dict, definition.ready), timeouts=cluster.timeouts)
    return ReadinessWatcher(
        cluster.client,
        lambda: cluster.discovery,
        addon=definition.name,
        check_readiness=checker,
        skip_check=checker.is_always_ready,
        stop=stop,
        timeouts=cluster.timeouts,
    )


def diagnose_unready(
    cluster: Cluster, redactor: OutputRedactor, unready: Mapping[ObjectKey, Readiness], timeout: float
) -> tuple[list[ReadinessError], list[str]]:
    """Describe the objects that are not ready.

    Returns:
        The errors (one for all failed objects and one for all timed-out objects), and the pod log lines.
    """
    pod_logs: list[str] = []

    def describe(key: ObjectKey) -> str:
        message = unready[key].message
        if problem := _find_pod_problem(cluster, redactor, key):
            pod_logs.extend(PodLogReader(cluster.client, redactor, _MAX_LOG_LINES).read_problem(problem))
            if problem.message not in message:
                message += f"; pod {problem.pod}: {problem.message}"
        return f"{key} ({message})"

    errors = []
    for state, summary, hint in (
        ("failed", "failed", "fix the manifest, or delete the failed object and sync again"),
        (
            "waiting",
            f"not ready after {timeout:.0f}s",
            'sync again to keep waiting, or increase the "wait" field in the definition',
        ),
    ):
        if keys := sorted(key for key in unready if unready[key].state == state):
            details = [*map(describe, keys[:_MAX_DESCRIBED]), *map(str, keys[_MAX_DESCRIBED:])]
            errors.append(ReadinessError(f"{summary}: {format_list(details, _MAX_DESCRIBED)}", hint=hint))
    return errors, pod_logs


def _find_pod_problem(cluster: Cluster, redactor: OutputRedactor, key: ObjectKey) -> PodProblem | None:
    if is_workload(key.group_kind) and (path := cluster.find_path(key, "")):
        with suppress(ClusterError):
            return diagnose_workload(cluster.client, cluster.client.get(path, retry=False).body, redactor.redact_text)
    return None
