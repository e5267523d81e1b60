"""Send requests to a loopback server: retries, credential renewal and impersonation."""

from __future__ import annotations

import json
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import (
    ClusterError,
    CredentialError,
    LockError,
    UnreachableError,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api import client as client_module
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client, retry_on_conflict
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.connections import WriteGuard
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import fetch_discovery
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.errors import ApiError
from tests.support.loopback import Exchange, LoopbackServer


@dataclass
class Reply:
    """A scripted response. The status `RESET` resets the connection instead."""

    status: int = 200
    body: Any = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)


RESET = 0


@dataclass
class Request:
    method: str
    path: str
    headers: dict[str, str]
    body: bytes


class Server(LoopbackServer):
    """Record requests and send the scripted responses, repeating the last one."""

    def __init__(self) -> None:
        self.replies: list[Reply | Callable[[Request], Reply]] = [Reply()]
        self.requests: list[Request] = []
        self._lock = threading.Lock()
        super().__init__(self._respond)

    def _respond(self, exchange: Exchange) -> None:
        request = Request(exchange.command, exchange.path, dict(exchange.headers), exchange.read_body())
        with self._lock:
            self.requests.append(request)
            reply = self.replies[0] if len(self.replies) == 1 else self.replies.pop(0)
        if callable(reply):
            reply = reply(request)
        if reply.status == RESET:
            exchange.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            exchange.connection.close()
            exchange.close_connection = True
        elif isinstance(reply.body, str):
            exchange.reply(reply.status, reply.body.encode(), headers=reply.headers)
        else:
            exchange.reply(reply.status, json.dumps(reply.body).encode(), "application/json", reply.headers)

    @property
    def methods(self) -> list[str]:
        return [request.method for request in self.requests]


@pytest.fixture
def server() -> Iterator[Server]:
    with Server() as server:
        yield server


@pytest.fixture(autouse=True)
def delays(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """Record the delays between retries instead of sleeping."""
    delays: list[float] = []
    monkeypatch.setattr(Client, "_sleep", lambda _self, seconds, *, is_write: delays.append(seconds))
    return delays


@pytest.fixture
def client(server: Server) -> Client:
    return Client(Credential(server.url, token="Bearer t", source="the test"))


def error_reply(status: int, message: str = "no", **headers: str) -> Reply:
    body = {"kind": "Status", "message": message, "code": status}
    return Reply(status, body, {name.replace("_", "-"): value for name, value in headers.items()})


OK = Reply(body={"fine": True})
DOWN = error_reply(503)
BUSY = error_reply(429, Retry_After="1")
NO_WEBHOOK = error_reply(500, 'failed calling webhook "w"')


def test_apply_request_has_expected_query_headers_and_body(server: Server, client: Client) -> None:
    client.apply("/api/v1/namespaces/d/configmaps/a", {"data": {"a": "é\u0085\ufeff😀"}}, dry_run=True, force=True)

    request = server.requests[0]
    assert request.method == "PATCH"
    assert request.path == (
        "/api/v1/namespaces/d/configmaps/a?fieldManager=rendimiento-addons&fieldValidation=Strict&force=true&dryRun=All"
    )
    assert request.headers["Authorization"] == "Bearer t"
    assert request.headers["Content-Type"] == "application/apply-patch+yaml"
    assert request.headers["User-Agent"] == "rendimiento-addons"
    assert "Impersonate-User" not in request.headers
    # The server parses an apply body as YAML, where these characters would be a line break and an error.
    assert request.body.decode() == '{"data":{"a":"é\\u0085\\ufeff😀"}}'


def test_impersonation_sends_only_user_header(server: Server) -> None:
    Client(Credential(server.url), impersonate="system:serviceaccount:a:b").get("/api")

    assert server.requests[0].headers["Impersonate-User"] == "system:serviceaccount:a:b"
    assert "Impersonate-Group" not in server.requests[0].headers


def test_reports_denied_impersonation(server: Server) -> None:
    server.replies = [
        error_reply(
            403, 'pods is forbidden: User "runner" cannot impersonate resource "serviceaccounts" in API group ""'
        )
    ]

    with pytest.raises(ClusterError, match='user "runner" cannot impersonate system:serviceaccount:a:b') as caught:
        Client(Credential(server.url), impersonate="system:serviceaccount:a:b").get("/api")
    assert not isinstance(caught.value, ApiError)


def test_collects_warning_headers(server: Server, client: Client) -> None:
    server.replies = [Reply(headers={"Warning": '299 - "unknown field \\"a\\""'})]

    assert client.get("/api").warnings == ['unknown field "a"']


def test_plain_text_response_is_not_parsed(server: Server, client: Client) -> None:
    server.replies = [Reply(body='{"a": 1}')]

    assert client.get("/log").body == '{"a": 1}'


TRUNCATED = Reply(body='{"fine": tr', headers={"Content-Type": "application/json"})
INTERNAL_ERROR = error_reply(500, "Internal error occurred: an error on the server")


@pytest.mark.parametrize(
    "failure",
    [DOWN, BUSY, NO_WEBHOOK, INTERNAL_ERROR, error_reply(500, "etcdserver: leader changed"), Reply(RESET), TRUNCATED],
)
@pytest.mark.parametrize("method", ["GET", "PATCH", "PUT", "DELETE"])
def test_retries_transient_failures(server: Server, client: Client, failure: Reply, method: str) -> None:
    server.replies = [failure, failure, OK]

    assert client.request(method, "/x").body == {"fine": True}
    assert len(server.requests) == 3


@pytest.mark.parametrize(
    ("failure", "attempts"),
    [
        (DOWN, 1),
        (Reply(RESET), 1),
        (TRUNCATED, 1),
        (INTERNAL_ERROR, 1),
        (BUSY, 2),
        (NO_WEBHOOK, 2),
        (error_reply(503, Retry_After="1"), 2),
    ],
)
def test_create_is_retried_only_if_it_had_no_effect(
    server: Server, client: Client, failure: Reply, attempts: int
) -> None:
    server.replies = [failure, OK]

    if attempts == 1:
        with pytest.raises(ClusterError):
            client.post("/x", {})
    else:
        client.post("/x", {})
    assert len(server.requests) == attempts


def test_reports_create_with_unknown_outcome(server: Server, client: Client) -> None:
    server.replies = [Reply(RESET)]

    with pytest.raises(UnreachableError, match="the outcome of the POST request is unknown"):
        client.post("/x", {})


def test_access_review_post_is_retried(server: Server, client: Client) -> None:
    server.replies = [Reply(RESET), DOWN, OK]

    assert client.post("/apis/authorization.k8s.io/v1/selfsubjectrulesreviews", {}).status == 200


THING = {"metadata": {"name": "a"}, "by": "us"}
OTHERS = Reply(body={"metadata": {"name": "a"}, "by": "others"})
OURS = Reply(body=THING)
MISSING = Reply(404, {"kind": "Status", "code": 404, "details": {"name": "a"}})
EXISTS = Reply(409, {"kind": "Status", "code": 409, "reason": "AlreadyExists", "details": {"name": "a"}})


@pytest.mark.parametrize("failure", [DOWN, Reply(RESET), TRUNCATED, INTERNAL_ERROR])
@pytest.mark.parametrize(
    ("replies", "methods"),
    [
        ([OURS], "POST GET"),
        ([MISSING, OURS], "POST GET POST"),
        # The first request was still in flight.
        ([MISSING, EXISTS, OURS], "POST GET POST GET"),
        ([BUSY, OURS], "POST GET GET"),
    ],
)
def test_create_with_unknown_outcome_checks_for_object(
    server: Server, client: Client, failure: Reply, replies: list[Reply], methods: str
) -> None:
    server.replies = [failure, *replies, OK]

    assert client.create("/x", THING, lambda live: live["by"] == "us") == THING
    assert " ".join(server.methods) == methods


@pytest.mark.parametrize("replies", [[EXISTS], [Reply(RESET), OTHERS, EXISTS, OTHERS]])
def test_create_fails_if_other_client_created_object(server: Server, client: Client, replies: list[Reply]) -> None:
    server.replies = [*replies, OK]

    with pytest.raises(ApiError) as caught:
        client.create("/x", THING, lambda live: live["by"] == "us")
    assert caught.value.is_already_exists
    assert len(server.requests) == len(replies)


@pytest.mark.parametrize(("failure", "attempts"), [(Reply(RESET), 2), (DOWN, 2), (BUSY, 2), (OK, 1)])
def test_not_found_after_lost_delete_response_counts_as_success(
    server: Server, client: Client, failure: Reply, attempts: int
) -> None:
    server.replies = [failure, MISSING]

    if failure is BUSY:
        # The first request had no effect, so another client deleted the object.
        with pytest.raises(ApiError):
            client.delete("/x/a")
    else:
        client.delete("/x/a")
    assert len(server.requests) == attempts


def test_dry_run_create_is_retried(server: Server, client: Client) -> None:
    server.replies = [Reply(RESET), OK]

    assert client.post("/x", {}, query={"dryRun": "All"}).status == 200


@pytest.mark.parametrize(
    "failure",
    [error_reply(500, "failed to create typed patch object (a)"), error_reply(422), error_reply(404), error_reply(409)],
)
def test_rejected_request_is_not_retried(server: Server, client: Client, failure: Reply) -> None:
    server.replies = [failure, OK]

    with pytest.raises(ApiError):
        client.request("PATCH", "/x")
    assert len(server.requests) == 1


@pytest.mark.parametrize("status", [200, 403, 404, 409, 422, 500])
def test_truncated_response_counts_as_no_response(server: Server, client: Client, status: int) -> None:
    """A truncated 404 could be misread as "kind not served", which would make the object count as deleted."""
    truncated = Reply(status, '{"kind": "Status", "details": {"na', {"Content-Type": "application/json"})
    server.replies = [truncated, truncated, OK]

    assert client.get("/x").body == {"fine": True}

    server.replies = [truncated]
    with pytest.raises(UnreachableError, match="the response is truncated"):
        Client(Credential(server.url), retry_window=0).get("/x")


def test_honors_retry_after_header(server: Server, client: Client, delays: list[float]) -> None:
    server.replies = [error_reply(429, Retry_After="7"), OK]

    client.get("/x")

    assert 6.3 <= delays[0] <= 9.1


@pytest.mark.parametrize(
    "failure", [NO_WEBHOOK, Reply(503, "service unavailable\n"), error_reply(429, "storage is (re)initializing")]
)
def test_persistent_server_failures_get_few_retries(server: Server, client: Client, failure: Reply) -> None:
    server.replies = [failure]

    with pytest.raises(ApiError):
        client.get("/x")
    assert len(server.requests) == client_module.MAX_UNAVAILABLE_ATTEMPTS


@pytest.mark.parametrize("failure", [BUSY, DOWN, Reply(RESET)])
def test_retries_stop_at_end_of_retry_window(
    server: Server, client: Client, failure: Reply, delays: list[float], monkeypatch: pytest.MonkeyPatch
) -> None:
    start = time.monotonic()
    monkeypatch.setattr(time, "monotonic", lambda: start + sum(delays))
    server.replies = [OK, failure]
    client.get("/x")

    with pytest.raises(ClusterError):
        client.get("/x")

    assert 20 < sum(delays) <= Timeouts().retry_window


def test_unreachable_server_fails_fast_until_it_responds_again(
    server: Server, delays: list[float], monkeypatch: pytest.MonkeyPatch
) -> None:
    start = time.monotonic()
    monkeypatch.setattr(time, "monotonic", lambda: start + sum(delays))
    unreachable_at: list[float] = []
    client = Client(
        Credential(server.url), has_responded=True, on_unreachable=lambda: unreachable_at.append(sum(delays))
    )
    waited = []
    for reply in (Reply(RESET), Reply(RESET), OK, Reply(RESET)):
        server.replies = [reply]
        before = sum(delays)
        if reply is OK:
            client.get("/x")
            continue
        with pytest.raises(UnreachableError):
            client.get("/x")
        waited.append(sum(delays) - before)

    long, short, long_again = waited
    assert min(long, long_again) > 20 > 5 > short
    assert len(unreachable_at) == 2


def test_unknown_server_error_gets_three_attempts(server: Server, client: Client) -> None:
    server.replies = [INTERNAL_ERROR]

    with pytest.raises(ApiError):
        client.get("/x")
    assert len(server.requests) == client_module.MAX_INTERNAL_ERROR_ATTEMPTS


@pytest.mark.parametrize("failure", [INTERNAL_ERROR, NO_WEBHOOK, error_reply(429, "storage is (re)initializing")])
def test_connection_failures_do_not_use_up_limited_retries(server: Server, client: Client, failure: Reply) -> None:
    """A server is likely to return these errors right after a restart."""
    server.replies = [OK, *[Reply(RESET)] * client_module.MAX_UNAVAILABLE_ATTEMPTS, failure, OK]
    client.get("/x")

    assert client.get("/x").body == OK.body


def test_retry_after_beyond_retry_window_fails_immediately(server: Server, delays: list[float]) -> None:
    server.replies = [error_reply(429, Retry_After="100")]

    with pytest.raises(ApiError):
        Client(Credential(server.url)).get("/x")
    assert (len(server.requests), delays) == (1, [])


def test_redirect_is_an_error(server: Server, client: Client) -> None:
    server.replies = [Reply(302, "", {"Location": "/login"})]

    with pytest.raises(ClusterError, match="unexpected redirect"):
        client.get("/version")
    assert len(server.requests) == 1


def test_discovery_rejects_html_response(server: Server, client: Client) -> None:
    server.replies = [Reply(200, "<html>")]

    with pytest.raises(ClusterError, match="is not a Kubernetes API server"):
        fetch_discovery(client)


def test_discovery_rejects_server_without_aggregated_discovery(server: Server, client: Client) -> None:
    server.replies = [Reply(body={"gitVersion": "v1.25.0"}), error_reply(406)]

    with pytest.raises(ClusterError, match=r"\(v1.25.0\) does not support aggregated discovery. Use Kubernetes 1.29"):
        fetch_discovery(client)


def test_retries_can_be_disabled_per_request(server: Server, client: Client) -> None:
    server.replies = [DOWN]

    with pytest.raises(ApiError):
        client.request("GET", "/x", retry=False)
    assert len(server.requests) == 1


def test_server_that_never_responded_fails_quickly(delays: list[float]) -> None:
    with pytest.raises(UnreachableError) as caught:
        Client(Credential("https://127.0.0.1:1")).get("/version")

    assert str(caught.value) == (
        "cannot reach https://127.0.0.1:1: connection refused."
        " Check that the API server is running, and check addon_kubeconfig or K8S_AUTH_KUBECONFIG."
    )
    assert len(delays) == 2
    assert sum(delays) < 5


@pytest.mark.parametrize(
    ("credential", "message"),
    [
        (Credential("https://no-such-host.invalid"), ": cannot resolve the host name"),
        (Credential("https://a b"), ": invalid URL"),
        (
            Credential("https://10.0.0.1", proxy="http://user:pw@127.0.0.1:1"),
            " through proxy http://127.0.0.1:1: connection refused",
        ),
    ],
)
def test_connection_error_explains_cause(credential: Credential, message: str) -> None:
    with pytest.raises(UnreachableError) as caught:
        Client(credential).get("/version")
    assert caught.value.message == f"cannot reach {credential.host}{message}"


def test_reports_read_timeout(server: Server) -> None:
    wait = threading.Event()

    def slow(_request: Request) -> Reply:
        wait.wait(5)
        return OK

    server.replies = [slow]
    with pytest.raises(UnreachableError, match="read timed out"):
        Client(Credential(server.url), retry_window=0).request("GET", "/x", timeout=0.1)
    wait.set()


def test_reports_server_without_tls(server: Server) -> None:
    with pytest.raises(UnreachableError, match="does not use TLS"):
        Client(Credential(server.url.replace("http:", "https:"))).get("/x")


def by_token(request: Request) -> Reply:
    return OK if request.headers["Authorization"] == "Bearer new" else error_reply(401, "Unauthorized")


@pytest.mark.parametrize("broken", [{"ca_data": "CA"}, {"client_certificate": "CERT", "client_key": "KEY"}])
def test_reports_certificates_that_are_not_pem(server: Server, tmp_path: Path, broken: dict[str, str]) -> None:
    credential = Credential(server.url.replace("http:", "https:"), **broken)  # type: ignore[arg-type]
    with pytest.raises(UnreachableError, match="not in PEM format"):
        Client(credential, cert_dir=tmp_path).get("/x")


def test_rejected_credentials_are_renewed_once_for_all_threads(server: Server) -> None:
    server.replies = [by_token]
    renewals: list[Credential] = []

    def renew_credentials(_rejected: Credential) -> Credential:
        renewals.append(Credential(server.url, token="Bearer new"))
        return renewals[-1]

    client = Client(Credential(server.url, token="Bearer old"), on_unauthorized=renew_credentials)
    with ThreadPoolExecutor(8) as pool:
        statuses = list(pool.map(lambda _number: client.get("/x").status, range(24)))

    assert statuses == [200] * 24
    assert len(renewals) == 1


@pytest.mark.parametrize("renew", [True, False])
def test_reports_credentials_that_stay_rejected(server: Server, renew: bool) -> None:
    server.replies = [error_reply(401, "Unauthorized")]
    credential = Credential(server.url, token="Bearer s3cret", source='user "me" of /k')

    with pytest.raises(CredentialError) as caught:
        Client(credential, on_unauthorized=(lambda _rejected: credential) if renew else None).get("/x")

    assert str(caught.value) == (
        f'the API server {server.url} does not accept the credentials of user "me" of /k.'
        " Log in again or renew the token."
    )
    assert len(server.requests) == (2 if renew else 1)


def test_client_certificate_file_is_private(tmp_path: Path) -> None:
    credential = Credential("https://127.0.0.1:1", client_certificate="CERT", client_key="KEY")
    for _ in range(2):
        Client(credential, cert_dir=tmp_path)

    (path,) = tmp_path.iterdir()
    assert path.read_text() == "CERT\nKEY\n"
    assert path.stat().st_mode & 0o777 == 0o600


def test_client_certificate_requires_managed_directory() -> None:
    with pytest.raises(ValueError, match="requires cert_dir"):
        Client(Credential("https://127.0.0.1:1", client_certificate="CERT", client_key="KEY"))


def page(names: str, token: str = "", version: str = "7") -> Reply:
    metadata = {"resourceVersion": version, **({"continue": token} if token else {})}
    return Reply(body={"metadata": metadata, "items": [{"metadata": {"name": name}} for name in names]})


def names(result: tuple[list[dict[str, Any]], str]) -> tuple[str, str]:
    return "".join(item["metadata"]["name"] for item in result[0]), result[1]


def test_list_reads_all_pages(server: Server, client: Client) -> None:
    server.replies = [page("ab", "t1"), page("cd", "t2"), page("e", version="9")]

    assert names(client.list_all("/x", "a=b", limit=2)) == ("abcde", "9")
    assert [request.path for request in server.requests] == [
        "/x?labelSelector=a%3Db&limit=2",
        "/x?labelSelector=a%3Db&limit=2&continue=t1",
        "/x?labelSelector=a%3Db&limit=2&continue=t2",
    ]


def test_list_restarts_after_continue_token_expires(server: Server, client: Client) -> None:
    expired = error_reply(410, "The provided continue parameter is too old")
    server.replies = [page("ab", "t1"), expired, page("ab", "t1"), expired, page("abc")]

    assert names(client.list_all("/x", limit=2)) == ("abc", "7")
    assert server.requests[-1].path == "/x"


def test_lost_lock_stops_writes_but_not_reads(server: Server) -> None:
    """The lock is lost during the first attempt of the first write."""
    lost, guard = threading.Event(), WriteGuard()
    client = Client(Credential(server.url), write_guard=guard)

    def raise_lock_error() -> None:
        raise LockError("the lock was lost")

    def lose_lock(_request: Request) -> Reply:
        lost.set()
        return error_reply(503)

    writes: list[tuple[Callable[[], object], Reply | Callable[[Request], Reply]]] = [
        (lambda: client.apply("/x", {}), lose_lock),
        (lambda: client.delete("/x"), OK),
        (lambda: client.create("/x", {"metadata": {"name": "a"}}, lambda _live: True), OK),
    ]
    with guard.bind_to_lock(lost, raise_lock_error):
        for write, reply in writes:
            server.replies = [reply]
            with pytest.raises(LockError):
                write()
        server.replies = [error_reply(503), OK]
        client.get("/x")
        client.apply("/x", {}, dry_run=True)
        client.post("/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", {})
    client.put("/x", {})
    assert server.methods == ["PATCH", "GET", "GET", "PATCH", "POST", "PUT"]


@pytest.mark.parametrize(
    ("replies", "expected", "succeeds"),
    [
        ([OK], "PUT", True),
        ([error_reply(409), error_reply(409), OK], "PUT refresh PUT refresh PUT", True),
        ([error_reply(409)], "PUT refresh PUT refresh PUT", False),
        ([EXISTS, OK], "PUT", False),
        ([error_reply(422), OK], "PUT", False),
    ],
)
def test_retry_on_conflict_retries_only_failed_preconditions(
    server: Server, client: Client, replies: list[Reply], expected: str, succeeds: bool
) -> None:
    server.replies = [*replies]
    calls: list[str] = []

    def update() -> Any:
        calls.append("PUT")
        return client.put("/x", {}).body

    with nullcontext() if succeeds else pytest.raises(ApiError):
        assert retry_on_conflict(update, refresh=lambda: calls.append("refresh"), attempts=3) == OK.body
    assert " ".join(calls) == expected
