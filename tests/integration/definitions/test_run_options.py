"""A run names its repository and cluster. An unusable one ends the run with a single error before any write."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from local_cluster import Cluster
from tests.support.engine import Engine, Run
from tests.support.objects import config_map


@pytest.fixture
def ready(engine: Engine) -> Engine:
    """An engine with one valid add-on."""
    engine.repository.addon("options-unused", config_map("settings"))
    return engine


def write_kubeconfig(cluster: Cluster, directory: Path, *, server: str = "", token: str = "") -> Path:
    """Write the administrator's kubeconfig with another server, or with a token instead of the certificate."""
    content = yaml.safe_load(cluster.kubeconfig.read_text())
    if server:
        content["clusters"][0]["cluster"]["server"] = server
    if token:
        content["users"][0]["user"] = {"token": token}
    file = directory / "kubeconfig"
    file.write_text(yaml.safe_dump(content))
    return file


def assert_early_failure(run: Run, *parts: str) -> None:
    assert [part for part in parts if part not in run.failed().error] == [], run.error
    assert run.output.count("[ERROR]") == 1, run.output
    assert run.changed == 0
    assert not run.requests.writes


@pytest.mark.case("B59")
def test_preview_names_repository_commit_server_and_context(ready: Engine, cluster: Cluster, tmp_path: Path) -> None:
    kubeconfig = yaml.safe_load(cluster.kubeconfig.read_text())
    server, context = kubeconfig["clusters"][0]["cluster"]["server"], kubeconfig["current-context"]
    commit = ready.repository.commit()

    run = ready.preview(preview_file=tmp_path / "preview.md").succeeded()

    first = run.output.splitlines()[0]
    assert first.startswith(f"{ready.repository.path} at {commit[:12]}, cluster {server} (v1.")
    assert first.endswith(f"), context {context}")
    lines = (tmp_path / "preview.md").read_text().splitlines()
    [line] = [line for line in lines if f"cluster `{server}` (`v1." in line]
    assert line.endswith(f"`), context `{context}`.")


@pytest.mark.case("B66")
def test_options_given_as_strings_are_converted(ready: Engine) -> None:
    """`--extra-vars name=value` passes every value as a string."""
    run = ready.preview(workers="4", program_seconds="60", keep_run="false", fail_on="Error").succeeded()

    assert not Path(run.result("definitions")["run"]).exists()


@pytest.mark.case("B64")
@pytest.mark.parametrize("check", [True, False], ids=["preview", "sync"])
def test_unreachable_api_server_fails_the_run(ready: Engine, cluster: Cluster, tmp_path: Path, check: bool) -> None:
    kubeconfig = write_kubeconfig(cluster, tmp_path, server="https://127.0.0.1:9")
    impatient = replace(ready, timeouts=replace(ready.timeouts, retry_window=0.1))

    run = impatient.sync(kubeconfig=kubeconfig, check=check)

    assert_early_failure(run, "https://127.0.0.1:9", "refused", "addon_kubeconfig")


def test_expired_credentials_fail_the_run_without_being_printed(
    ready: Engine, cluster: Cluster, tmp_path: Path
) -> None:
    kubeconfig = write_kubeconfig(cluster, tmp_path, token="expired-token")

    run = ready.sync(kubeconfig=kubeconfig)

    assert_early_failure(run, "does not accept the credentials of", str(kubeconfig), "Log in again")
    assert "expired-token" not in run.output


def test_read_only_user_cannot_sync(ready: Engine, cluster: Cluster) -> None:
    run = ready.sync(kubeconfig=cluster.kubeconfig_of("viewer"))

    assert_early_failure(run, 'user "viewer" may not get secrets in namespace rendimiento-system', "Grant that right")


@pytest.mark.case("B64")
@pytest.mark.parametrize(
    ("options", "parts"),
    [
        ({"kubeconfig": "/no/such/file"}, ["/no/such/file: there is no such kubeconfig", "addon_kubeconfig"]),
        ({"repo": "/no/such/folder"}, ["/no/such/folder: there is no such folder", "addon_repo"]),
        ({"revision": "no-such-branch"}, ["has no revision no-such-branch", "correct the revision"]),
        ({"path": "no/such/folder"}, ["no/such/folder", "has no such folder", "addon_path", "nothing was removed"]),
        ({"path": "../outside"}, ["../outside", "addon_path"]),
        ({"only": ["undefined"]}, ["addon_only", "undefined"]),
    ],
    ids=["kubeconfig", "repo", "revision", "missing-path", "outside-path", "only"],
)
def test_option_that_refers_to_nothing_fails_the_run(ready: Engine, options: dict[str, Any], parts: list[str]) -> None:
    assert_early_failure(ready.sync(**options), *parts)


def test_directory_that_is_not_a_git_checkout_fails_the_run(engine: Engine, tmp_path: Path) -> None:
    assert_early_failure(engine.sync(repo=tmp_path), f"{tmp_path}: is not a git checkout", "git init")


def test_repository_without_a_commit_fails_the_run(engine: Engine) -> None:
    assert_early_failure(engine.sync(), "has no commit yet")


@pytest.mark.parametrize("credentials", ["user:{}", "{}"], ids=["password", "token"])
def test_credentials_in_the_repository_url_are_rejected_without_being_printed(engine: Engine, credentials: str) -> None:
    run = engine.sync(repo=f"https://{credentials.format('swordfish')}@git.example.com/gitops.git")

    assert_early_failure(run, "no credentials in a URL")
    assert "swordfish" not in run.output
