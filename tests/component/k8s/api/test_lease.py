"""Acquire, renew and release the Lease lock against a loopback server, with a simulated clock."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import LockError, UnreachableError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.lease import LeaseLock, LeaseRenewer
from tests.support.loopback import Exchange, LoopbackServer


class LeaseServer(LoopbackServer):
    """Serve one Lease and check its resourceVersion.

    Attributes:
        responses_to_drop: Number of upcoming writes that succeed but get no response.
        drop_alternate_responses: Drop the response to every second write, starting with the next.
        offline: Close every connection without handling the request.
    """

    def __init__(self) -> None:
        self.lease: dict[str, Any] | None = None
        self.version = 0
        self.writes: list[str] = []
        self.responses_to_drop = 0
        self.drop_alternate_responses = False
        self.offline = False
        super().__init__(self._respond)

    def _respond(self, exchange: Exchange) -> None:
        content = json.loads(exchange.read_body() or "null")
        if self.offline:
            exchange.close_connection = True
            return
        status, body = self._handle(exchange.command, content)
        if exchange.command != "GET" and self._should_drop_response():
            exchange.close_connection = True
            return
        exchange.reply(status, json.dumps(body).encode(), "application/json")

    def _should_drop_response(self) -> bool:
        if self.drop_alternate_responses:
            return len(self.writes) % 2 == 1
        self.responses_to_drop -= 1
        return self.responses_to_drop >= 0

    def _handle(self, method: str, content: Any) -> tuple[int, dict[str, Any]]:
        if method != "GET":
            self.writes.append(method)
        if method == "POST":
            return self._error(409, "AlreadyExists") if self.lease else (201, self.store(content))
        if self.lease is None:
            return self._error(404, "NotFound")
        if method == "PUT" and content["metadata"]["resourceVersion"] != str(self.version):
            return self._error(409, "Conflict")
        if method == "PUT":
            return 200, self.store(content)
        if method == "DELETE":
            if content["preconditions"] != {"uid": "u", "resourceVersion": str(self.version)}:
                return self._error(409, "Conflict")
            self.lease = None
            return 200, {}
        return 200, self.lease

    def store(self, lease: dict[str, Any]) -> dict[str, Any]:
        self.version += 1
        metadata = {**lease["metadata"], "uid": "u", "resourceVersion": str(self.version)}
        self.lease = {**lease, "metadata": metadata}
        return self.lease

    @staticmethod
    def _error(code: int, reason: str) -> tuple[int, dict[str, Any]]:
        return code, {"kind": "Status", "reason": reason, "code": code, "details": {"name": "addon-a"}}


class Simulation:
    """A simulated clock that advances only in `sleep`, and the actions that run when it does."""

    def __init__(self, leases: LeaseServer) -> None:
        self.leases = leases
        self.time = 1000.0
        self.every_second: list[Any] = []

    def sleep(self, seconds: float) -> None:
        self.time += seconds
        for action in self.every_second:
            action()

    def lock(self, holder: str, duration: int = 60, **options: Any) -> LeaseLock:
        client = Client(Credential(self.leases.url), has_responded=True, timeouts=Timeouts(retry_backoff=0.001))
        return LeaseLock(
            client,
            "rendimiento-system",
            "addon-a",
            holder,
            duration,
            **{"now": lambda: self.time, "sleep": self.sleep, **options},
        )

    @property
    def spec(self) -> dict[str, Any]:
        assert self.leases.lease is not None
        return self.leases.lease["spec"]  # type: ignore[no-any-return]


@pytest.fixture
def simulation() -> Iterator[Simulation]:
    with LeaseServer() as leases:
        yield Simulation(leases)


def test_lock_has_one_holder_at_a_time(simulation: Simulation) -> None:
    first = simulation.lock("first")
    first.acquire()

    with pytest.raises(LockError) as caught:
        simulation.lock("second").acquire()

    since = simulation.spec["acquireTime"][:19]
    assert str(caught.value) == (
        f"Lease rendimiento-system/addon-a: the lock is held by first since {since}Z."
        " Wait for that run to finish. If it was killed, the lock expires after 60s."
    )
    first.release()
    simulation.lock("second").acquire()


def test_same_run_reacquires_lock_immediately(simulation: Simulation) -> None:
    simulation.lock("run").acquire()
    acquired = simulation.spec["acquireTime"]

    simulation.lock("run").acquire()

    assert (simulation.spec["acquireTime"], simulation.spec["leaseTransitions"]) == (acquired, 0)


def test_dead_holder_is_replaced_after_its_lease_duration(simulation: Simulation) -> None:
    simulation.lock("dead", duration=20).acquire()
    start = simulation.time

    simulation.lock("next").acquire(timeout=75)

    assert 20 <= simulation.time - start <= 21
    assert (simulation.spec["holderIdentity"], simulation.spec["leaseTransitions"]) == ("next", 1)


def test_renewing_holder_is_never_replaced(simulation: Simulation) -> None:
    alive = simulation.lock("alive", duration=20)
    alive.acquire()
    simulation.every_second = [alive.renew]
    start = simulation.time

    with pytest.raises(LockError, match="held by alive"):
        simulation.lock("next").acquire(timeout=75)
    assert 75 <= simulation.time - start <= 76


def test_waiter_acquires_lock_once_released(simulation: Simulation) -> None:
    other = simulation.lock("other")
    other.acquire()
    simulation.every_second = [lambda: other.release() if simulation.time >= 1005 else None]

    simulation.lock("next").acquire(timeout=75)

    assert simulation.time <= 1006


def test_lost_lock_cannot_be_renewed_or_released(simulation: Simulation) -> None:
    lock = simulation.lock("slow", duration=5)
    lock.acquire()
    simulation.lock("next").acquire(timeout=10)

    for action in (lock.verify_held, lock.renew):
        with pytest.raises(LockError, match="the lock was lost: it is now held by next"):
            action()
    lock.release()
    assert simulation.spec["holderIdentity"] == "next"


def test_deleted_lease_counts_as_lost_lock(simulation: Simulation) -> None:
    lock = simulation.lock("run")
    lock.acquire()
    simulation.leases.lease = None

    with pytest.raises(LockError, match="the lock was lost: the Lease was released or deleted"):
        lock.renew()
    lock.release()


def test_later_step_renews_lock_without_acquiring_it(simulation: Simulation) -> None:
    simulation.lock("run").acquire()
    before = simulation.leases.version

    simulation.lock("run").renew()

    assert simulation.leases.version == before + 1


def test_two_processes_of_one_run_can_renew_lock(simulation: Simulation) -> None:
    first, second = simulation.lock("run"), simulation.lock("run")
    first.acquire()
    second.renew()

    first.renew()


def test_lease_times_have_microsecond_precision(simulation: Simulation) -> None:
    simulation.lock("run").acquire()

    assert len(simulation.spec["renewTime"]) == len("2026-11-30T10:14:02.123456Z")


def test_takeover_ignores_timestamps_of_other_holder(simulation: Simulation) -> None:
    """The other holder's clock may be ahead or behind."""
    for number, year in enumerate((2000, 2999)):
        simulation.lock(f"dead-{number}", duration=20).acquire()
        simulation.spec["renewTime"] = simulation.spec["acquireTime"] = f"{year}-01-01T00:00:00.000000Z"
        start = simulation.time
        with pytest.raises(LockError, match="held by dead"):
            simulation.lock("next").acquire(timeout=19)
        simulation.lock("next").acquire(timeout=75)
        assert 39 <= simulation.time - start <= 41
        simulation.lock("next").release()


def test_changing_lease_is_alive_regardless_of_timestamps(simulation: Simulation) -> None:
    alive = simulation.lock("alive", duration=20)
    alive.acquire()

    def renew_with_skewed_clock() -> None:
        simulation.spec["renewTime"] = "2000-01-01T00:00:00.000000Z"
        simulation.leases.store(simulation.leases.lease or {})

    simulation.every_second = [renew_with_skewed_clock]
    with pytest.raises(LockError, match="held by alive"):
        simulation.lock("next").acquire(timeout=75)


@pytest.mark.parametrize("known", [True, False])
def test_lock_of_exited_local_process_is_taken_immediately(simulation: Simulation, known: bool) -> None:
    simulation.lock("killed", process_identity="killed-process").acquire()
    start = simulation.time

    simulation.lock("next", is_process_dead=lambda process: known and process == "killed-process").acquire(timeout=75)

    assert (simulation.time - start < 1) is known
    assert simulation.spec["holderIdentity"] == "next"
    assert simulation.leases.lease and simulation.leases.lease["metadata"]["annotations"] == {}


Operation = Callable[[LeaseLock], None]


@pytest.mark.parametrize("lost", [1, 2, 3])
@pytest.mark.parametrize("operation", [LeaseLock.acquire, LeaseLock.renew, LeaseLock.release])
def test_lock_operation_survives_lost_responses(simulation: Simulation, operation: Operation, lost: int) -> None:
    lock = simulation.lock("run")
    if operation is not LeaseLock.acquire:
        lock.acquire()
    simulation.leases.responses_to_drop = lost

    operation(lock)

    if operation is LeaseLock.release:
        assert simulation.leases.lease is None
    else:
        assert simulation.spec["holderIdentity"] == "run"
        lock.renew()


@pytest.mark.parametrize("taken_over", [False, True])
def test_lock_survives_losing_first_response_to_every_write(simulation: Simulation, taken_over: bool) -> None:
    """Each write is retried, and the server rejects the retry because the first attempt succeeded."""
    if taken_over:
        simulation.lock("dead").acquire()
        simulation.leases.writes.clear()
    simulation.leases.drop_alternate_responses = True
    lock = simulation.lock("run", is_process_dead=lambda _process: True)

    lock.acquire()
    for _ in range(3):
        lock.renew()
    assert simulation.spec["holderIdentity"] == "run"
    lock.release()
    assert simulation.leases.lease is None


def test_lost_response_to_create_does_not_steal_held_lock(simulation: Simulation) -> None:
    simulation.leases.responses_to_drop = 1
    winner = simulation.lock("winner")
    winner.acquire()
    simulation.leases.responses_to_drop = 1

    with pytest.raises(LockError, match="held by winner"):
        simulation.lock("loser").acquire()


def test_late_renewal_does_not_prevent_release(simulation: Simulation, monkeypatch: pytest.MonkeyPatch) -> None:
    lock, late = simulation.lock("run"), simulation.lock("run")
    lock.acquire()
    late.verify_held()
    read = Client.get_or_none

    def read_then_renew(client: Client, path: str) -> dict[str, Any] | None:
        lease = read(client, path)
        if simulation.leases.version < 2:
            late.renew()
        return lease

    monkeypatch.setattr(Client, "get_or_none", read_then_renew)
    lock.release()

    assert simulation.leases.writes == ["POST", "PUT", "DELETE", "DELETE"]
    assert simulation.leases.lease is None


# Background renewal


def renew_for(seconds: float, simulation: Simulation, lock: LeaseLock) -> LeaseRenewer:
    """Run the renewal thread until the simulated time has passed or the lock is lost."""
    end = simulation.time + seconds

    class Timer(threading.Event):
        def wait(self, timeout: float | None = None) -> bool:
            simulation.sleep(timeout or 0.0)
            return simulation.time >= end

    renewal = LeaseRenewer(lock)
    renewal._stop = Timer()
    # Leaving the block joins the thread.
    with renewal:
        return renewal


def test_renewal_survives_slow_responses(simulation: Simulation, monkeypatch: pytest.MonkeyPatch) -> None:
    lock = simulation.lock("run")
    lock.acquire()
    before = simulation.leases.version
    request, delay = Client.request, 8.0

    def slow_request(client: Client, method: str, path: str, *, timeout: float, **options: Any) -> Any:
        simulation.time += min(timeout, delay)
        if timeout < delay:
            raise UnreachableError("read timed out")
        return request(client, method, path, **options)

    monkeypatch.setattr(Client, "request", slow_request)
    renew_for(80, simulation, lock).raise_if_lost()
    assert simulation.leases.version >= before + 2


def test_unrenewable_lock_is_lost_before_others_can_take_it(simulation: Simulation) -> None:
    lock = simulation.lock("run")
    lock.acquire()
    simulation.leases.offline = True

    renewal = renew_for(200, simulation, lock)

    assert renewal.lost.is_set()
    assert simulation.time - lock.renewed_at < lock.duration_seconds
    with pytest.raises(UnreachableError):
        renewal.raise_if_lost()


def test_renewal_survives_short_server_outage(simulation: Simulation) -> None:
    lock = simulation.lock("run")
    lock.acquire()
    recovery_time = simulation.time + 40
    simulation.every_second = [lambda: setattr(simulation.leases, "offline", simulation.time < recovery_time)]

    renewal = renew_for(120, simulation, lock)

    assert not renewal.lost.is_set()
    renewal.raise_if_lost()
    assert lock.renewed_at > recovery_time


@pytest.mark.skipif(not hasattr(time, "CLOCK_BOOTTIME"), reason="requires CLOCK_BOOTTIME")
def test_lock_clock_includes_system_suspend(simulation: Simulation, monkeypatch: pytest.MonkeyPatch) -> None:
    """Another run may have taken the lock during the suspend."""
    lock = LeaseLock(Client(Credential(simulation.leases.url)), "rendimiento-system", "addon-a", "run")
    clocks = {time.CLOCK_BOOTTIME: 4000.0, time.CLOCK_MONOTONIC: 400.0}
    monkeypatch.setattr(time, "clock_gettime", clocks.__getitem__)
    assert lock.now() == 4000.0
