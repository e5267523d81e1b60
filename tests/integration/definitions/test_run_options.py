"""A run prints its repository and cluster. If either is unusable, it fails with one error before any write."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support.engine import Engine, Run
from tests.support.objects import config_map


@pytest.fixture
def valid_engine(engine: Engine) -> Engine:
    """Return an engine with one valid add-on."""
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


def assert_early_failure(run: Run, code: Code, *fragments: str) -> None:
    assert [fragment for fragment in fragments if fragment not in run.assert_failed().error] == [], run.error
    assert run.result("definitions")["reason"] == code
    assert run.output.count("[ERROR]") == 1, run.output
    assert run.changed == 0
    assert not run.requests.writes


@pytest.mark.case("B59")
def test_preview_names_repository_commit_server_and_context(
    valid_engine: Engine, cluster: Cluster, tmp_path: Path
) -> None:
    kubeconfig = yaml.safe_load(cluster.kubeconfig.read_text())
    server, context = kubeconfig["clusters"][0]["cluster"]["server"], kubeconfig["current-context"]
    commit = valid_engine.repository.commit()

    run = valid_engine.preview(preview_file=tmp_path / "preview.md").assert_succeeded()

    first = run.output.splitlines()[0]
    assert first.startswith(f"{valid_engine.repository.path} at {commit[:12]}, cluster {server} (v1.")
    assert first.endswith(f"), context {context}")
    lines = (tmp_path / "preview.md").read_text().splitlines()
    [line] = [line for line in lines if f"cluster `{server}` (`v1." in line]
    assert line.endswith(f"`), context `{context}`.")


@pytest.mark.case("B66")
def test_options_given_as_strings_are_converted(valid_engine: Engine) -> None:
    """`--extra-vars name=value` passes every value as a string."""
    run = valid_engine.preview(workers="4", command_timeout="60", keep_run="false", fail_on="Error").assert_succeeded()

    assert not Path(run.result("definitions")["run"]).exists()


@pytest.mark.case("B64")
@pytest.mark.parametrize("check", [True, False], ids=["preview", "sync"])
def test_unreachable_api_server_fails_the_run(
    valid_engine: Engine, cluster: Cluster, tmp_path: Path, check: bool
) -> None:
    kubeconfig = write_kubeconfig(cluster, tmp_path, server="https://127.0.0.1:9")
    fast_engine = replace(valid_engine, timeouts=replace(valid_engine.timeouts, retry_window=0.1))

    run = fast_engine.sync(kubeconfig=kubeconfig, check=check)

    assert_early_failure(run, Code.CLUSTER_UNREACHABLE, "https://127.0.0.1:9", "refused", "addon_kubeconfig")


def test_expired_credentials_fail_the_run_without_being_printed(
    valid_engine: Engine, cluster: Cluster, tmp_path: Path
) -> None:
    kubeconfig = write_kubeconfig(cluster, tmp_path, token="expired-token")

    run = valid_engine.sync(kubeconfig=kubeconfig)

    assert_early_failure(run, Code.INVALID_CREDENTIALS, str(kubeconfig), "Log in again")
    assert "expired-token" not in run.output


def test_read_only_user_cannot_sync(valid_engine: Engine, cluster: Cluster) -> None:
    run = valid_engine.sync(kubeconfig=cluster.get_kubeconfig("viewer"))

    denial = 'user "viewer" cannot get secrets in namespace rendimiento-system'
    assert_early_failure(run, Code.CLUSTER_ERROR, denial, "Grant the permission")


@pytest.mark.case("B64")
@pytest.mark.parametrize(
    ("options", "code", "fragments"),
    [
        (
            {"kubeconfig": "/no/such/file"},
            Code.INVALID_CREDENTIALS,
            ["/no/such/file: kubeconfig not found", "addon_kubeconfig"],
        ),
        ({"repo": "/no/such/path"}, Code.REPOSITORY_ERROR, ["/no/such/path: directory not found", "addon_repo"]),
        ({"revision": "no-such-branch"}, Code.REPOSITORY_ERROR, ['"no-such-branch" not found', "Check the revision"]),
        (
            {"path": "no/such/path"},
            Code.REPOSITORY_ERROR,
            ["no/such/path: directory not found", "addon_path", "No add-on was removed"],
        ),
        ({"path": "../outside"}, Code.REPOSITORY_ERROR, ["../outside", "addon_path"]),
        ({"only": ["undefined"]}, Code.INVALID_OPTION, ["addon_only", "undefined"]),
    ],
    ids=["kubeconfig", "repo", "revision", "missing-path", "outside-path", "only"],
)
def test_option_with_an_invalid_reference_fails_the_run(
    valid_engine: Engine, options: dict[str, Any], code: Code, fragments: list[str]
) -> None:
    assert_early_failure(valid_engine.sync(**options), code, *fragments)


def test_directory_that_is_not_a_git_checkout_fails_the_run(engine: Engine, tmp_path: Path) -> None:
    assert_early_failure(
        engine.sync(repo=tmp_path), Code.REPOSITORY_ERROR, f"{tmp_path}: not a git repository", "git init"
    )


def test_repository_without_a_commit_fails_the_run(engine: Engine) -> None:
    assert_early_failure(engine.sync(), Code.REPOSITORY_ERROR, "has no commits")


@pytest.mark.parametrize("credentials", ["user:{}", "{}"], ids=["password", "token"])
def test_credentials_in_the_repository_url_are_rejected_without_being_printed(engine: Engine, credentials: str) -> None:
    run = engine.sync(repo=f"https://{credentials.format('swordfish')}@git.example.com/gitops.git")

    assert_early_failure(run, Code.REPOSITORY_ERROR, "must not contain credentials")
    assert "swordfish" not in run.output
