"""Previews, syncs and test runs report their hooks, which run as the impersonated service account."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support.engine import Engine, Run
from tests.support.hook_objects import bare_pod, hook, list_creates_and_deletes
from tests.support.identities import IMPERSONATED_USER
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
    engine = new_engine().using(kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER)
    smoke = hook(bare_pod("smoke"), "test")
    smoke["metadata"]["annotations"]["helm.sh/hook-output-log-policy"] = "hook-succeeded"
    credentials = hook(secret("login", data={"password": "swordfish-of-a-reported-hook"}), "pre-install")
    engine.repository.addon(GOOD, config_map("app"), credentials, hook(bare_pod("after"), "post-install"), smoke)
    engine.repository.addon(BAD, config_map("app"), hook(bare_pod("smoke", "fail"), "test"))
    engine.repository.addon(STUCK, config_map("app"), hook(bare_pod("before", "fail"), "pre-install"), smoke)
    files = engine.directory
    preview = engine.preview(preview_file=files / "preview.md", plan_file=files / "plan.json")
    sync = engine.sync(diff=True)
    engine.repository.define(INVALID, wait="long")
    engine.repository.commit_changes()
    return Runs(files, preview, sync, engine.test())


def test_preview_shows_pending_hooks_without_running_them(runs: Runs) -> None:
    preview = runs.preview.assert_succeeded()

    assert not preview.requests.writes
    assert "runs 1 pre-install hook; runs 1 post-install hook" in preview.message(GOOD)
    assert f"Secret {GOOD}/login (pre-install hook, simulated)" in preview.output
    assert "smoke" not in preview.output
    assert f"Hooks (post-install): `Pod {GOOD}/after`" in (runs.files / "preview.md").read_text()
    planned = json.loads((runs.files / "plan.json").read_text())["addons"][GOOD]
    assert [item["event"] for item in planned["hooks"]] == ["pre-install", "post-install"]


def test_sync_runs_install_hooks_as_impersonated_account_and_skips_test_hooks(runs: Runs) -> None:
    assert list_creates_and_deletes(runs.sync.requests, GOOD) == ["+secrets/login", "+configmaps/app", "+pods/after"]
    assert runs.sync.counts(GOOD) == {"created": 2}
    assert runs.sync.requests.writes.on_objects.users() == {IMPERSONATED_USER}


def test_failed_hook_prints_its_log_and_fails_only_its_addon(runs: Runs, kube: Kube) -> None:
    assert runs.sync.assert_failed().phases == {GOOD: "Synced", BAD: "Synced", STUCK: "Error"}
    assert runs.sync.reason(STUCK) == Code.HOOK_FAILED
    assert f"\n{STUCK}: log of before/main: " in runs.sync.output
    assert f"pre-install hook Pod {STUCK}/before: failed" in kube.addon(STUCK)["status"]["message"]


def test_test_hooks_run_on_demand_and_print_their_log(runs: Runs) -> None:
    assert list_creates_and_deletes(runs.tests.requests, GOOD) == ["+pods/smoke"]
    assert (runs.tests.reason(GOOD), runs.tests.message(GOOD)) == (Code.TESTS_PASSED, "tests passed; ran 1 hook")
    assert f"\n{GOOD}: log of smoke/main: " in runs.tests.output


def test_failed_test_hook_fails_the_play_but_addon_stays_synced(runs: Runs, kube: Kube) -> None:
    assert BAD in runs.tests.assert_failed().error
    assert (runs.tests.phases[BAD], runs.tests.reason(BAD)) == ("Error", Code.HOOK_FAILED)
    status = kube.addon(BAD)["status"]
    assert (status["phase"], status["hookRuns"][0]["outcome"]) == ("Synced", "Failed")


def test_unsynced_or_invalid_addon_does_not_pass_its_tests(runs: Runs) -> None:
    assert list_creates_and_deletes(runs.tests.requests, STUCK) == []
    assert runs.tests.reason(STUCK) == Code.PLAN_FAILED
    assert "this commit is not the one that is applied" in runs.tests.message(STUCK)
    assert (runs.tests.phases[INVALID], runs.tests.reason(INVALID)) == ("Error", Code.INVALID_DEFINITION)
