"""Tests for withholding hook output that cannot be redacted."""

from __future__ import annotations

from unittest.mock import Mock

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import ClusterError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.hooks.logs import HookLogs
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.jobs import failure_of


def test_withholds_log_and_termination_message_when_secret_is_unreadable() -> None:
    ended = {"terminated": {"exitCode": 1, "message": "no login with swordfish"}}
    pod = {
        "metadata": {"name": "h", "namespace": "app", "creationTimestamp": "now"},
        "spec": {"volumes": [{"secret": {"secretName": "given"}}]},
        "status": {"phase": "Failed", "containerStatuses": [{"name": "main", "state": ended}]},
    }
    logs = HookLogs(Mock(find=Mock(side_effect=ClusterError("forbidden"))), Mock(text=str))
    logs.see([pod])

    assert failure_of(pod, [pod], logs.hide) == "pod h: container main: Error, exit code 1, its message is not shown"
    assert logs.tail()[0].startswith("h: its log is not shown: Secret given ")
