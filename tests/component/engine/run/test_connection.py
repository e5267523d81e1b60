"""Store, renew and share the credentials of a run."""

from __future__ import annotations

import json
import stat
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.connection import (
    Connection,
    save_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import Run
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import build_plan_request
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import ConnectionOptions, Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import Snapshot
from tests.support.fake_run import FakeRun
from tests.support.loopback import Exchange, LoopbackServer


def connect(run: FakeRun, credential: Credential, access: ConnectionOptions) -> Connection:
    connection = run.run.connection
    save_credentials(run.directory, credential, access, b"key")
    return connection


def test_connection_writes_credentials_to_private_temporary_file(run: FakeRun) -> None:
    run.info.options.impersonate = "deployer"
    credential = Credential("https://10.0.0.1", token="Bearer the-token")
    with connect(run, credential, ConnectionOptions()).open_helm_connection() as helm:
        file = helm.kubeconfig
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        assert stat.S_IMODE(file.parent.stat().st_mode) == 0o700
        assert json.loads(file.read_text())["users"][0]["user"] == {"token": "the-token"}
        assert (helm.impersonated_user, helm.secrets) == ("deployer", frozenset({"the-token"}))
        assert "the-token" not in repr(helm)
    assert not file.exists()


def test_connection_removes_credentials_after_failure(run: FakeRun) -> None:
    connection = connect(run, Credential("https://10.0.0.1"), ConnectionOptions())
    with pytest.raises(ValueError, match="it failed"), connection.open_helm_connection() as helm:
        raise ValueError("it failed")
    assert not helm.kubeconfig.exists()


@pytest.mark.parametrize(("seconds", "token"), [(-5, "new"), (30, "new"), (3600, "old"), (None, "old")])
def test_connection_renews_expiring_credentials(
    run: FakeRun, tmp_path: Path, seconds: float | None, token: str
) -> None:
    config = {
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": "https://10.0.0.1"}}],
        "users": [{"name": "u", "user": {"token": "new"}}],
    }
    file = tmp_path / "kubeconfig"
    file.write_text(json.dumps(config))
    expires = None if seconds is None else time.time() + seconds
    credential = Credential("https://10.0.0.1", token="Bearer old", expires_at=expires)
    with connect(run, credential, ConnectionOptions(kubeconfig=str(file))).open_helm_connection() as helm:
        assert json.loads(helm.kubeconfig.read_text())["users"][0]["user"] == {"token": token}


def test_rejected_credentials_are_renewed_once_per_run(run: FakeRun, tmp_path: Path) -> None:
    """One renewal serves both identities, all threads and later steps."""
    log = tmp_path / "calls"
    plugin = tmp_path / "plugin"
    credential = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "new"}}
    plugin.write_text(f"#!/bin/sh\necho called >> {log}\necho '{json.dumps(credential)}'\n")
    plugin.chmod(0o700)
    exec_config = {"apiVersion": "client.authentication.k8s.io/v1", "command": str(plugin), "interactiveMode": "Never"}

    def handle(exchange: Exchange) -> None:
        accepted = exchange.headers["Authorization"] == "Bearer new"
        exchange.reply(200 if accepted else 401, b"{}", "application/json")

    with LoopbackServer(handle) as server:
        config = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": server.url}}],
            "users": [{"name": "u", "user": {"exec": exec_config}}],
        }
        file = tmp_path / "kubeconfig"
        file.write_text(json.dumps(config))
        run.info.options.impersonate = "deployer"
        connection = connect(run, Credential(server.url, token="Bearer old"), ConnectionOptions(kubeconfig=str(file)))
        clients = [connection.caller_client, connection.target_client] * 8
        with ThreadPoolExecutor(8) as pool:
            assert {response.status for response in pool.map(lambda client: client.get("/x"), clients)} == {200}
        assert Run(str(run.directory.path)).connection.caller_client.get("/x").status == 200
    assert log.read_text() == "called\n"


def test_later_steps_retry_unreachable_server_for_less_time(run: FakeRun, monkeypatch: pytest.MonkeyPatch) -> None:
    delays: list[float] = []
    start = time.monotonic()
    monkeypatch.setattr(Client, "_sleep", lambda _self, seconds, *, is_write: delays.append(seconds))
    monkeypatch.setattr(time, "monotonic", lambda: start + sum(delays))
    connect(run, Credential("http://127.0.0.1:1"), ConnectionOptions())
    waited = []
    for _step in range(3):
        before = sum(delays)
        with pytest.raises(UnreachableError):
            Run(str(run.directory.path)).connection.caller_client.get("/x")
        waited.append(sum(delays) - before)

    assert waited[0] > 20 > 5 > max(waited[1:])


def test_failed_list_is_not_repeated_in_same_run(run: FakeRun) -> None:
    """There is no server, so a second request would fail."""
    errors = {"apps/Deployment": "forbidden", "/Secret": "forbidden"}
    run.directory.write_json("snapshot.json", Snapshot(listed_kinds={("", "ConfigMap")}, list_errors=errors).to_json())
    addon = run.add("web").addon("web")
    assert addon.bundle
    kinds = [("apps", "Deployment"), ("", "Secret")]
    snapshot = build_plan_request(addon, addon.bundle).get_shared_snapshot({*kinds, ("", "ConfigMap")})
    assert snapshot.list_errors == errors
    assert snapshot.get_unlisted_kinds() == dict.fromkeys(kinds, "forbidden")
