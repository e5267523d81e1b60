"""Tests for reading, redacting and withholding pod logs."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.jobs import format_job_failure
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.logs import PodLogReader
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.health.pods import PodProblem
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.output import OutputRedactor
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.redact.redactor import (
    PlaceholderGenerator,
    Redactor,
)
from tests.support.loopback import Exchange, LoopbackServer
from tests.support.objects import Object, secret

PASSWORD = "swordfish-in-a-log"
PLACEHOLDERS = PlaceholderGenerator(b"key")
PLACEHOLDER = PLACEHOLDERS.generate(PASSWORD)


class Server(LoopbackServer):
    """An API server with logs by pod name and the Secret `existing`. The key `<pod> previous` is the previous log."""

    def __init__(self) -> None:
        self.logs: dict[str, str] = {}
        self.log_requests = 0
        super().__init__(self._handle)

    def _handle(self, request: Exchange) -> None:
        url = urlsplit(request.path)
        if url.path.endswith("/log"):
            self.log_requests += 1
            log = self.logs.get(url.path.split("/")[-2] + (" previous" if "previous" in parse_qs(url.query) else ""))
            request.reply(200, log.encode()) if log is not None else request.reply(400, b"no such log")
        elif url.path == "/api/v1/namespaces/web/secrets/existing":
            request.reply(200, json.dumps(secret("existing", "web", {"key": PASSWORD})).encode(), "application/json")
        else:
            request.reply(403, b'{"kind":"Status"}', "application/json")


@pytest.fixture
def server() -> Iterator[Server]:
    with Server() as server:
        yield server


def create_reader(server: Server, withheld_reason: str = "") -> PodLogReader:
    return PodLogReader(Client(Credential(server.url)), OutputRedactor(Redactor(PLACEHOLDERS)), 5, withheld_reason)


def pod(name: str = "a", secret_name: str = "existing", **container: Any) -> Object:
    return {
        "metadata": {"name": name, "namespace": "web", "creationTimestamp": name},
        "spec": {"volumes": [{"secret": {"secretName": secret_name}}]},
        "status": {"containerStatuses": [{"name": "c", **container}]},
    }


def terminated(message: str = "") -> Object:
    return {"terminated": {"exitCode": 1, "message": message}}


def read(server: Server, manifest: Object, *, restarted: bool = False) -> list[str]:
    lines = create_reader(server).read_problem(PodProblem("a", "", "c", restarted, manifest=manifest))
    return [line.removeprefix("a/c: ") for line in lines]


def test_log_is_truncated_and_sanitized(server: Server) -> None:
    lines = [f"line {number}" for number in range(20)]
    server.logs["a"] = "\n".join([*lines, "", "\x1b[31mred\x1b[0m\tand\x07 loud", "x" * 5000])
    assert read(server, pod()) == ["line 17", "line 18", "line 19", "red and  loud", "x" * 199 + "…"]


def test_prefers_previous_log_of_restarted_container(server: Server) -> None:
    server.logs |= {"a": "starting", "a previous": "no database"}
    assert read(server, pod(restartCount=1), restarted=True) == ["no database"]
    assert read(server, pod(restartCount=1)) == ["starting"]
    del server.logs["a previous"]
    assert read(server, pod(restartCount=1), restarted=True) == ["starting"]


def test_unreadable_log_reports_nothing(server: Server) -> None:
    assert read(server, pod(restartCount=1), restarted=True) == []
    assert create_reader(server).read_problem(PodProblem("a", "not scheduled")) == []
    assert server.log_requests == 2


def test_redacts_referenced_secret_before_truncation(server: Server) -> None:
    server.logs["a"] = f"{'.' * 190} {PASSWORD}"
    log, message = read(server, pod(state=terminated(f"{'-' * 190} {PASSWORD}")))
    assert log.endswith(". <secret …")
    assert message.endswith("- <secret …")


def test_termination_message_is_not_repeated_if_it_is_the_log_tail(server: Server) -> None:
    server.logs["a previous"] = f"starting\nwrong password {PASSWORD}\n"
    crashed = pod(restartCount=1, lastState=terminated(server.logs["a previous"]))
    expected = ["starting", f"wrong password {PLACEHOLDER}"]
    assert read(server, crashed, restarted=True) == expected
    server.logs.clear()
    assert read(server, crashed, restarted=True) == expected


def test_drops_partial_first_line_of_truncated_termination_message(server: Server) -> None:
    assert read(server, pod(state=terminated(f"{PASSWORD[3:]} {'.' * 2048}\nlast line"))) == ["last line"]


@pytest.mark.parametrize(
    ("secret_name", "known_reason", "reason"),
    [("forbidden", "", "cannot read Secret forbidden to redact its values"), ("existing", "too large", "too large")],
)
def test_withholds_logs_and_container_messages_if_secret_values_are_unknown(
    server: Server, secret_name: str, known_reason: str, reason: str
) -> None:
    server.logs["a"] = PASSWORD
    state = {"waiting": {"reason": "RunContainerError", "message": PASSWORD}}
    crashed = pod("a", secret_name, state=state, lastState=terminated(PASSWORD), restartCount=1)
    expected = [f"a: log withheld: {reason}"]
    reader = create_reader(server, known_reason)
    reader.observe_pods([crashed])

    assert reader.read_observed() == expected
    assert format_job_failure(crashed, [crashed], reader.redact).endswith("1 restart, message withheld")
    assert create_reader(server, known_reason).read_problem(PodProblem("a", "", "c", manifest=crashed)) == expected
    assert server.log_requests == 0


def test_keeps_logs_of_two_newest_crashed_pods_after_their_deletion(server: Server) -> None:
    reader = create_reader(server)
    for name in "abc":
        server.logs = {name: f"attempt {name}"}
        reader.observe_pods([pod(name, state=terminated())])
    reader.observe_pods([])

    assert reader.read_observed() == ["b/c: attempt b", "c/c: attempt c"]
