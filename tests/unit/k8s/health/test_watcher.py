"""Rate-limit progress messages during a readiness wait."""

from __future__ import annotations

import re

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health import watcher
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.kstatus import Readiness
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.watcher import WaitProgressReporter
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey


class Clock:
    now = 1000.0

    def monotonic(self) -> float:
        return self.now


def test_progress_messages_become_less_frequent_during_long_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = Clock()
    monkeypatch.setattr(watcher, "time", clock)
    reported: list[str] = []
    reporter = WaitProgressReporter(reported.append)
    for second in range(301):
        clock.now = 1000.0 + second
        reason = "0 of 2 replicas" if second < 150 else "1 of 2 replicas"
        reporter.report({ObjectKey("apps", "Deployment", "web", "app"): Readiness("waiting", reason)})
    seconds = [int(match[1]) for line in reported if (match := re.search(r", (\d+)s: ", line))]
    assert seconds == [2, 7, 12, 17, 22, 28, 35, 44, 55, 69, 87, 109, 137, 150, 188, 235, 294]
    assert reported[13] == "waiting for 1 of 1 objects, 150s: Deployment web/app (1 of 2 replicas)"
