"""In check mode, no entry point writes anything, and each one predicts the result of the real run."""

from __future__ import annotations

import base64
import json
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import AREA_SIZE_LIMITS
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_bootstrap
from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.steps import (
    addon_apply,
    addon_definitions,
    addon_diff,
    addon_prune,
    addon_render,
    addon_status,
)
from local_cluster import Cluster
from tests.support.audit import Audit, Requests
from tests.support.chart_repository import ChartRepository
from tests.support.engine import Engine, Result
from tests.support.gitops import Repository, fingerprint
from tests.support.identities import create_service_account_kubeconfig, grant, rule, service_account_user
from tests.support.kube import Kube, Object, title
from tests.support.objects import config_map, namespace, secret
from tests.support.summary import Step

pytestmark = pytest.mark.case("B67")

NAMESPACE = "check-mode"
SERVICE_ACCOUNT = service_account_user(NAMESPACE, "actor")
UPDATED, ADOPTED, NEW, UNCHANGED, REMOVED, CHART = (
    f"{NAMESPACE}-{name}" for name in ("updated", "adopted", "new", "unchanged", "removed", "chart")
)

Results = dict[Step, Result]


def call_every_step(engine: Engine) -> Results:
    """Call all steps of a sync in check mode, including those that the role skips in check mode."""
    results: Results = {}

    def call(module: ModuleType, **arguments: str) -> Result:
        result = engine.call(module, check=True, diff=True, **arguments)
        assert not result.get("failed"), result
        results[Step.from_call(module.__name__, arguments)] = result
        return result

    started = call(addon_definitions)
    run = started["run"]
    for module in (addon_render, addon_diff):
        for name in started["names"]:
            call(module, run=run, name=name)
    for name in call(addon_status, run=run, state="queue")["reconcile"]:
        call(addon_status, run=run, name=name, state="begin")
        if name in started["removed"]:
            call(addon_status, run=run, name=name, state="remove")
        else:
            call(addon_apply, run=run, name=name, stage="prerequisites")
            call(addon_apply, run=run, name=name, stage="all")
            call(addon_prune, run=run, name=name)
            call(addon_status, run=run, name=name, state="end", phase="Synced")
        call(addon_status, run=run, name=name, state="release")
    call(addon_status, run=run, state="summary")
    assert not Path(run).exists()
    return results


def apply_steps(addon: str) -> list[Step]:
    return [Step("apply", addon, "prerequisites"), Step("apply", addon, "all")]


def changed(results: Results, *steps: Step) -> bool:
    return any(results[step]["changed"] for step in steps if step in results)


def diffs(results: Results, *steps: Step) -> set[str]:
    return {json.dumps(diff, sort_keys=True) for step in steps for diff in results[step].get("diff", [])}


def snapshot(kube: Kube) -> dict[str, Object]:
    """Return this file's objects, except those that the controllers create in each namespace."""
    kinds = ("radd", "namespaces", "configmaps", "secrets", "jobs", "leases", "serviceaccounts")
    objects = {title(live): live for kind in kinds for live in kube.list(kind)}
    automatic_suffixes = ("/kube-root-ca.crt", "/default")
    return {name: live for name, live in objects.items() if NAMESPACE in name and not name.endswith(automatic_suffixes)}


@contextmanager
def assert_nothing_written(kube: Kube, audit: Audit, *directories: Path) -> Iterator[None]:
    files = [fingerprint(directory) for directory in directories]
    before, mark = snapshot(kube), audit.mark()
    yield
    # Filter by caller, so that impersonated requests count too.
    writes = Requests(
        write
        for write in audit.since(mark).writes
        if write.caller == SERVICE_ACCOUNT or not write.caller.startswith("system:")
    )
    assert not writes, str(writes)
    assert snapshot(kube) == before
    assert [fingerprint(directory) for directory in directories] == files


@pytest.fixture(scope="module")
def temporary(tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Path]]:
    """XDG_RUNTIME_DIR and TMPDIR, each with an unrelated file."""
    parent = tmp_path_factory.mktemp("check-mode")
    directories = [parent / "runtime", parent / "temporary"]
    for directory in directories:
        directory.mkdir(mode=0o700)
        (directory / "unrelated").write_text("stays")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_RUNTIME_DIR", str(directories[0]))
        patch.setenv("TMPDIR", str(directories[1]))
        patch.setattr(tempfile, "tempdir", None)
        yield directories


@dataclass(frozen=True)
class Runs:
    """Three runs in check mode with different identities, the real run, and a last run in check mode."""

    check: Results
    impersonated: Results
    with_token: Results
    real: Results
    after_sync: Results
    cache: Path
    token: str


def commit_changes_of_every_type(repository: Repository, kube: Kube, charts: ChartRepository) -> None:
    repository.addon(
        UPDATED,
        config_map("changes", data={"key": "other"}),
        config_map("stays"),
        config_map("added"),
        config_map("hook", annotations={"helm.sh/hook": "pre-install"}),
        secret("login", data={"password": "swordfish-2"}),
        namespace=NAMESPACE,
        skipHooks=True,
    )
    kube.create(config_map("existing", NAMESPACE))
    existing = config_map("existing", data={"key": "value", "more": "1"})
    repository.addon(ADOPTED, existing, namespace=NAMESPACE, adopt=True, allowAdoptChanges=True)
    repository.addon(NEW, config_map("new"), secret("built", data={"password": "swordfish-built"}))
    repository.write(f"{NEW}/kustomization.yaml", "resources: [objects.yaml]\n")
    charts.add("checked", "1.0.0", {"templates/map.yaml": json.dumps(config_map("from-chart"))})
    chart = {"repo": charts.url, "chart": "checked", "version": "1.0.0"}
    repository.define(CHART, namespace=NAMESPACE, git=None, helm=chart)
    repository.undefine(REMOVED)
    repository.commit()


@pytest.fixture(scope="module")
def runs(
    new_engine: Callable[[], Engine],
    cluster: Cluster,
    kube: Kube,
    audit: Audit,
    charts: ChartRepository,
    temporary: list[Path],
) -> Runs:
    # The cache stores the version of a binary, but not that of a wrapper script.
    engine = new_engine().using(helm=cluster.binaries["helm"], kustomize=cluster.binaries["kustomize"])
    repository = engine.repository

    def check(**variables: object) -> Results:
        with assert_nothing_written(kube, audit, repository.path, *temporary):
            return call_every_step(engine.using(**variables))

    kube.create(namespace(NAMESPACE))
    kubeconfig = create_service_account_kubeconfig(cluster, kube, NAMESPACE, "actor", engine.directory)
    grant(kube, "check-mode-actor", SERVICE_ACCOUNT, [rule("*", "*", "*")])
    objects = [config_map(name) for name in ("changes", "stays", "pruned")]
    objects.append(secret("login", data={"password": "swordfish-1"}))
    repository.addon(UPDATED, *objects, namespace=NAMESPACE, skipHooks=True)
    repository.addon(REMOVED, config_map("orphaned"), namespace=NAMESPACE)
    repository.addon(UNCHANGED, config_map("unchanged"), namespace=NAMESPACE)
    engine.sync().assert_synced()

    commit_changes_of_every_type(repository, kube, charts)
    direct = check()
    # A URL makes the run clone the repository.
    impersonated = check(impersonate=SERVICE_ACCOUNT, repo=f"file://{repository.path}")
    with pytest.MonkeyPatch.context() as patch:
        patch.delenv("XDG_RUNTIME_DIR")
        with_token = check(kubeconfig=kubeconfig)
    real = dict(engine.sync(diff=True).assert_succeeded().results)
    token = yaml.safe_load(kubeconfig.read_text())["users"][0]["user"]["token"]
    return Runs(direct, impersonated, with_token, real, check(), engine.directory / "cache", token)


def test_no_entry_point_writes_in_check_mode(runs: Runs) -> None:
    """The fixture asserts that nothing is written. This test proves that it called every step."""
    assert runs.impersonated.keys() == runs.with_token.keys() == runs.check.keys()
    assert {(step.module, step.detail) for step in runs.check} == {
        *((module, "") for module in ("definitions", "render", "diff", "prune")),
        *(("apply", stage) for stage in ("prerequisites", "all")),
        *(("status", state) for state in ("queue", "begin", "remove", "end Synced", "release", "summary")),
    }


def test_check_mode_leaves_no_temporary_files(runs: Runs, temporary: list[Path]) -> None:
    """The fixture asserts that the directories are unchanged. This test proves that the runs used them."""
    runtime, fallback = temporary
    checks = (runs.check, runs.impersonated, runs.with_token, runs.after_sync)
    used = [Path(results[Step("definitions")]["run"]).parent for results in checks]
    assert used == [runtime, runtime, fallback, runtime]


def test_cache_is_private_and_holds_no_credentials(runs: Runs) -> None:
    assert {path.name for path in runs.cache.iterdir()} == {*AREA_SIZE_LIMITS, "locks"}
    assert runs.cache.stat().st_mode & 0o777 == 0o700
    contents = {path.relative_to(runs.cache): path.read_bytes() for path in runs.cache.rglob("*") if path.is_file()}
    assert not [path for path, content in contents.items() if runs.token.encode() in content]
    forms = (b"swordfish", base64.b64encode(b"swordfish"))
    with_secrets = {path.parts[0] for path, content in contents.items() if any(form in content for form in forms)}
    assert with_secrets == {"render_results"}


@pytest.mark.parametrize("addon", [UPDATED, ADOPTED, NEW])
def test_changed_in_check_mode_predicts_real_run(runs: Runs, addon: str) -> None:
    for steps in (
        [Step("definitions")],
        apply_steps(addon),
        [Step("prune", addon)],
        [Step("status", REMOVED, "remove")],
    ):
        assert changed(runs.check, *steps) == changed(runs.real, *steps), steps
    # In check mode the role stops after these steps, so they must report every change.
    assert changed(runs.check, Step("diff", addon))
    assert changed(runs.check, Step("status", "", "queue"))


def test_synced_addon_reports_no_change(runs: Runs) -> None:
    for results in (runs.check, runs.real):
        assert not changed(results, Step("diff", UNCHANGED), *apply_steps(UNCHANGED), Step("prune", UNCHANGED))
    assert not changed(runs.after_sync, *runs.after_sync)


@pytest.mark.parametrize("addon", [UPDATED, ADOPTED])
def test_diff_in_check_mode_equals_diff_of_real_run(runs: Runs, addon: str) -> None:
    applied, pruned = diffs(runs.check, *apply_steps(addon)), diffs(runs.check, Step("prune", addon))

    assert applied == diffs(runs.real, *apply_steps(addon)) != set()
    assert pruned == diffs(runs.real, Step("prune", addon))
    assert applied | pruned <= diffs(runs.check, Step("diff", addon))
    assert "swordfish" not in str(applied)


def test_diff_shows_objects_whose_namespace_does_not_exist_yet(runs: Runs) -> None:
    applied = diffs(runs.check, *apply_steps(NEW))

    assert applied == diffs(runs.real, *apply_steps(NEW))
    assert f"ConfigMap {NEW}/new (create, simulated)" in str(applied)


@pytest.mark.parametrize("state", ["present", "absent"])
def test_bootstrap_writes_nothing_in_check_mode(
    engine: Engine, kube: Kube, audit: Audit, temporary: list[Path], state: str
) -> None:
    with assert_nothing_written(kube, audit, engine.repository.path, *temporary):
        result = engine.call(addon_bootstrap, check=True, diff=True, state=state, state_namespace="check-mode-state")

    assert not result.get("failed"), result
    assert result["changed"]
    assert result["diff"]
