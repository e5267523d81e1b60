"""What people see of hooks: in a preview, in a sync, and when they ask for tests; all as the acting account."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.integration.audit import Audit, Requests
from tests.integration.hook_objects import bare_pod, deeds, hook
from tests.integration.kubectl import Kubectl
from tests.integration.objects import config_map, secret
from tests.integration.playbooks import PlaybookResult
from tests.integration.scene import Observed, Scene

ACCOUNT = "system:serviceaccount:rendimiento-system:rendimiento-addons"
GOOD, BAD, STUCK, INVALID = (f"played-hooks-{name}" for name in ("good", "bad", "stuck", "invalid"))


@dataclass(frozen=True)
class Played:
    files: Path
    preview: Observed
    sync: Observed
    tests: PlaybookResult
    of_tests: Requests


@pytest.fixture(scope="module")
def played(new_scene: Callable[[str], Scene], audit: Audit) -> Played:
    scene = new_scene("played-hooks")
    smoke = hook(bare_pod("smoke"), "test")
    smoke["metadata"]["annotations"]["helm.sh/hook-output-log-policy"] = "hook-succeeded"
    login = hook(secret("login", data={"password": "swordfish-of-a-played-hook"}), "pre-install")
    for name, hooks in {
        GOOD: [login, hook(bare_pod("after"), "post-install"), smoke],
        BAD: [hook(bare_pod("smoke", "fail"), "test")],
        STUCK: [hook(bare_pod("before", "fail"), "pre-install"), smoke],
    }.items():
        scene.repository.addon(name, config_map("app"), *hooks, createNamespace=True)
    scene.repository.commit()
    files = scene.playbooks.scratch
    wanted = {"preview_file": str(files / "preview.md"), "plan_file": str(files / "plan.json")}
    preview = scene.observe(check=True, diff=True, **wanted)
    sync = scene.observe(user="platform", impersonate=ACCOUNT, diff=True)
    scene.repository.define(INVALID, wait="long")
    scene.repository.commit()
    mark = audit.mark()
    tests = scene.playbooks.run("tests", scene.variables("platform", impersonate=ACCOUNT))
    assert not scene.playbooks.left_behind()
    return Played(files, preview, sync, tests, audit.since(mark))


def test_a_preview_shows_the_hooks_that_would_run_and_runs_none(played: Played) -> None:
    result = played.preview.result.succeeded()
    assert not played.preview.requests.writes
    assert "runs 1 pre-install hook; runs 1 post-install hook" in result.why(GOOD)
    assert f"Secret {GOOD}/login (pre-install hook, simulated)" in result.output
    assert "smoke" not in result.output
    assert f"Runs at post-install: `Pod {GOOD}/after`" in (played.files / "preview.md").read_text()
    planned = json.loads((played.files / "plan.json").read_text())["addons"][GOOD]
    assert [one["event"] for one in planned["hooks"]] == ["pre-install", "post-install"]


def test_a_sync_runs_them_and_no_test(played: Played) -> None:
    assert deeds(played.sync.requests, GOOD) == ["+secrets/login", "+configmaps/app", "+pods/after"]
    assert played.sync.result.counts(GOOD) == {"created": 2}
    assert played.sync.requests.writes.on_objects.users() == {ACCOUNT}


def test_a_failure_shows_its_log_and_is_that_of_one_addon(played: Played) -> None:
    result = played.sync.result.failed()
    assert result.phases == {GOOD: "Synced", BAD: "Synced", STUCK: "Error"}
    assert f"\n{STUCK}: log of before/main: " in result.output
    assert f"pre-install hook Pod {STUCK}/before: failed" in played.sync.status(STUCK)["message"]


def test_tests_run_on_demand(played: Played) -> None:
    assert deeds(played.of_tests, GOOD) == ["+pods/smoke"]
    assert played.tests.why(GOOD) == "its tests passed; ran 1 hook"
    assert f"\n{GOOD}: log of smoke/main: " in played.tests.output


def test_a_failed_test_fails_the_play_and_not_the_record(played: Played, kubectl: Kubectl) -> None:
    assert f"{BAD} is Error" in played.tests.failed().error
    status = kubectl.record(BAD)["status"]
    assert (status["phase"], status["hookRuns"][0]["outcome"]) == ("Synced", "Failed")


def test_what_is_not_synced_or_invalid_does_not_pass_for_tested(played: Played) -> None:
    assert deeds(played.of_tests, STUCK) == []
    assert "the cluster does not run what this commit renders" in played.tests.why(STUCK)
    assert played.tests.phases[INVALID] == "Error"
