"""Tests for the session: credentials, retries, snapshots and concurrent work."""

from __future__ import annotations

import json
import stat
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.codec import encode
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.context import Session
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import AccessOptions, Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.snapshot import Snapshot
from tests.support.fake_run import FakeRun
from tests.support.loopback import Exchange, Loopback


def session(run: FakeRun, credential: Credential, access: AccessOptions) -> Session:
    made = run.session
    stored: dict[str, Any] = {"key": "00", "credential": credential.to_json(), "access": encode(access)}
    run.directory.write_json("credential.json", stored)
    return made


def test_connection_writes_credentials_to_private_temporary_file(run: FakeRun) -> None:
    run.info.options.impersonate = "acts"
    credential = Credential("https://10.0.0.1", token="Bearer the-token")
    with session(run, credential, AccessOptions()).connection() as connection:
        file = connection.kubeconfig
        assert stat.S_IMODE(file.stat().st_mode) == 0o600
        assert stat.S_IMODE(file.parent.stat().st_mode) == 0o700
        assert json.loads(file.read_text())["users"][0]["user"] == {"token": "the-token"}
        assert (connection.user, connection.secrets) == ("acts", frozenset({"the-token"}))
        assert "the-token" not in repr(connection)
    assert not file.exists()


def test_connection_removes_credentials_after_failure(run: FakeRun) -> None:
    made = session(run, Credential("https://10.0.0.1"), AccessOptions())
    with pytest.raises(ValueError, match="it failed"), made.connection() as connection:
        raise ValueError("it failed")
    assert not connection.kubeconfig.exists()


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
    credential = Credential("https://10.0.0.1", token="Bearer old", expires=expires)
    with session(run, credential, AccessOptions(kubeconfig=str(file))).connection() as connection:
        assert json.loads(connection.kubeconfig.read_text())["users"][0]["user"] == {"token": token}


def test_rejected_credentials_are_renewed_once_per_run(run: FakeRun, tmp_path: Path) -> None:
    """One renewal serves both identities, all threads and later steps."""
    log = tmp_path / "logins"
    program = tmp_path / "login"
    credential = {"apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": {"token": "new"}}
    program.write_text(f"#!/bin/sh\necho once more >> {log}\necho '{json.dumps(credential)}'\n")
    program.chmod(0o700)
    login = {"apiVersion": "client.authentication.k8s.io/v1", "command": str(program), "interactiveMode": "Never"}

    def answer(exchange: Exchange) -> None:
        accepted = exchange.headers["Authorization"] == "Bearer new"
        exchange.reply(200 if accepted else 401, b"{}", "application/json")

    with Loopback(answer) as server:
        config = {
            "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": server.url}}],
            "users": [{"name": "u", "user": {"exec": login}}],
        }
        file = tmp_path / "kubeconfig"
        file.write_text(json.dumps(config))
        run.info.options.impersonate = "acts"
        made = session(run, Credential(server.url, token="Bearer old"), AccessOptions(kubeconfig=str(file)))
        clients = [made.caller, made.acting] * 8
        with ThreadPoolExecutor(8) as pool:
            assert {answer.status for answer in pool.map(lambda client: client.get("/x"), clients)} == {200}
        assert Session(str(run.directory.path)).caller.get("/x").status == 200
    assert log.read_text() == "once more\n"


def test_later_steps_retry_unreachable_server_for_less_time(run: FakeRun, monkeypatch: pytest.MonkeyPatch) -> None:
    naps: list[float] = []
    start = time.monotonic()
    monkeypatch.setattr(Client, "_rest", lambda _self, seconds, *, stores: naps.append(seconds))
    monkeypatch.setattr(time, "monotonic", lambda: start + sum(naps))
    session(run, Credential("http://127.0.0.1:1"), AccessOptions())
    waited = []
    for _step in range(3):
        before = sum(naps)
        with pytest.raises(UnreachableError):
            Session(str(run.directory.path)).caller.get("/x")
        waited.append(sum(naps) - before)

    assert waited[0] > 20 > 5 > max(waited[1:])


@pytest.mark.case("B62")
def test_reports_progress_only_for_slow_work(run: FakeRun) -> None:
    told: list[tuple[int, int]] = []
    assert run.session.each(str, range(3), lambda done, total: told.append((done, total))) == ["0", "1", "2"]
    assert told == []
    run.info.options.timeouts = Timeouts(progress=0.01)
    heard = threading.Event()

    def slow(number: int) -> int:
        # The last item waits until progress was reported for the others.
        assert number < 4 or heard.wait(30)
        return number

    def far(done: int, total: int) -> None:
        told.append((done, total))
        if done == 4:
            heard.set()

    assert run.session.each(slow, range(5), far) == [0, 1, 2, 3, 4]
    assert told[-1] == (4, 5)


@pytest.mark.parametrize("told", [True, False])
def test_first_failure_cancels_remaining_work(run: FakeRun, told: bool) -> None:
    run.info.options.workers = 1
    seen: list[int] = []

    def broken(number: int) -> None:
        seen.append(number)
        time.sleep(0.05)
        raise ValueError(number)

    with pytest.raises(ValueError, match="0"):
        run.session.each(broken, range(50), (lambda _done, _total: None) if told else None)
    assert len(seen) < 50


def test_failed_list_is_not_repeated_in_same_run(run: FakeRun) -> None:
    """There is no server, so a second request would fail."""
    reasons = {"apps/Deployment": "no right to list it", "/Secret": "no right to list it"}
    run.directory.write_json("snapshot.json", Snapshot(complete={("", "ConfigMap")}, incomplete=reasons).to_json())
    found = run.session.snapshot({("apps", "Deployment"), ("", "Secret"), ("", "ConfigMap")})
    assert found.incomplete == reasons
    assert found.unlisted() == dict.fromkeys([("apps", "Deployment"), ("", "Secret")], "no right to list it")
