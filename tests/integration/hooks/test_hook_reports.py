"""Previews, syncs and test runs report their hooks, which run as the impersonated service account."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from local_cluster import Cluster
from tests.support.engine import Engine, Run
from tests.support.hook_objects import bare_pod, deeds, hook
from tests.support.identities import IMPERSONATED
from tests.support.kube import Kube
from tests.support.objects import config_map, secret

GOOD, BAD, STUCK, INVALID = (f"hook-reports-{name}" for name in ("good", "bad", "stuck", "invalid"))


@dataclass(frozen=True)
class Runs:
    """A preview, a sync and a test run of the same add-ons. `files` holds the files of the preview."""

    files: Path
    preview: Run
    sync: Run
    tests: Run


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine], cluster: Cluster) -> Runs:
    engine = new_engine().using(kubeconfig=cluster.kubeconfig_of("platform"), impersonate=IMPERSONATED)
    smoke = hook(bare_pod("smoke"), "test")
    smoke["metadata"]["annotations"]["helm.sh/hook-output-log-policy"] = "hook-succeeded"
    login = hook(secret("login", data={"password": "swordfish-of-a-reported-hook"}), "pre-install")
    engine.repository.addon(GOOD, config_map("app"), login, hook(bare_pod("after"), "post-install"), smoke)
    engine.repository.addon(BAD, config_map("app"), hook(bare_pod("smoke", "fail"), "test"))
    engine.repository.addon(STUCK, config_map("app"), hook(bare_pod("before", "fail"), "pre-install"), smoke)
    files = engine.directory
    preview = engine.preview(preview_file=files / "preview.md", plan_file=files / "plan.json")
    sync = engine.sync(diff=True)
    engine.repository.define(INVALID, wait="long")
    engine.repository.commit_changes()
    return Runs(files, preview, sync, engine.test())


def test_preview_shows_pending_hooks_without_running_them(runs: Runs) -> None:
    preview = runs.preview.succeeded()

    assert not preview.requests.writes
    assert "runs 1 pre-install hook; runs 1 post-install hook" in preview.why(GOOD)
    assert f"Secret {GOOD}/login (pre-install hook, simulated)" in preview.output
    assert "smoke" not in preview.output
    assert f"Runs at post-install: `Pod {GOOD}/after`" in (runs.files / "preview.md").read_text()
    planned = json.loads((runs.files / "plan.json").read_text())["addons"][GOOD]
    assert [each["event"] for each in planned["hooks"]] == ["pre-install", "post-install"]


def test_sync_runs_install_hooks_as_impersonated_account_and_skips_test_hooks(runs: Runs) -> None:
    assert deeds(runs.sync.requests, GOOD) == ["+secrets/login", "+configmaps/app", "+pods/after"]
    assert runs.sync.counts(GOOD) == {"created": 2}
    assert runs.sync.requests.writes.on_objects.users() == {IMPERSONATED}


def test_failed_hook_prints_its_log_and_fails_only_its_addon(runs: Runs, kube: Kube) -> None:
    assert runs.sync.failed().phases == {GOOD: "Synced", BAD: "Synced", STUCK: "Error"}
    assert f"\n{STUCK}: log of before/main: " in runs.sync.output
    assert f"pre-install hook Pod {STUCK}/before: failed" in kube.addon(STUCK)["status"]["message"]


def test_test_hooks_run_on_demand_and_print_their_log(runs: Runs) -> None:
    assert deeds(runs.tests.requests, GOOD) == ["+pods/smoke"]
    assert runs.tests.why(GOOD) == "its tests passed; ran 1 hook"
    assert f"\n{GOOD}: log of smoke/main: " in runs.tests.output


def test_failed_test_hook_fails_the_play_but_addon_stays_synced(runs: Runs, kube: Kube) -> None:
    assert f"{BAD} is Error" in runs.tests.failed().error
    status = kube.addon(BAD)["status"]
    assert (status["phase"], status["hookRuns"][0]["outcome"]) == ("Synced", "Failed")


def test_unsynced_or_invalid_addon_does_not_pass_its_tests(runs: Runs) -> None:
    assert deeds(runs.tests.requests, STUCK) == []
    assert "the cluster does not run what this commit renders" in runs.tests.why(STUCK)
    assert runs.tests.phases[INVALID] == "Error"
