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
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.lease import LeaseLock, Renewal
from tests.support.loopback import Exchange, Loopback


class Leases(Loopback):
    """Serve one Lease and check its resourceVersion.

    Attributes:
        answers_lost: Number of upcoming writes that succeed but get no response.
        every_other_lost: Drop the response to every second write, starting with the next.
        away: Close every connection without handling the request.
    """

    def __init__(self) -> None:
        self.lease: dict[str, Any] | None = None
        self.version = 0
        self.writes: list[str] = []
        self.answers_lost = 0
        self.every_other_lost = False
        self.away = False
        super().__init__(self._answer)

    def _answer(self, exchange: Exchange) -> None:
        content = json.loads(exchange.content() or "null")
        if self.away:
            exchange.close_connection = True
            return
        status, body = self._done(exchange.command, content)
        if exchange.command != "GET" and self._is_lost():
            exchange.close_connection = True
            return
        exchange.reply(status, json.dumps(body).encode(), "application/json")

    def _is_lost(self) -> bool:
        if self.every_other_lost:
            return len(self.writes) % 2 == 1
        self.answers_lost -= 1
        return self.answers_lost >= 0

    def _done(self, method: str, content: Any) -> tuple[int, dict[str, Any]]:
        if method != "GET":
            self.writes.append(method)
        if method == "POST":
            return self._rejection(409, "AlreadyExists") if self.lease else (201, self.store(content))
        if self.lease is None:
            return self._rejection(404, "NotFound")
        if method == "PUT" and content["metadata"]["resourceVersion"] != str(self.version):
            return self._rejection(409, "Conflict")
        if method == "PUT":
            return 200, self.store(content)
        if method == "DELETE":
            if content["preconditions"] != {"uid": "u", "resourceVersion": str(self.version)}:
                return self._rejection(409, "Conflict")
            self.lease = None
            return 200, {}
        return 200, self.lease

    def store(self, lease: dict[str, Any]) -> dict[str, Any]:
        self.version += 1
        metadata = {**lease["metadata"], "uid": "u", "resourceVersion": str(self.version)}
        self.lease = {**lease, "metadata": metadata}
        return self.lease

    @staticmethod
    def _rejection(code: int, reason: str) -> tuple[int, dict[str, Any]]:
        return code, {"kind": "Status", "reason": reason, "code": code, "details": {"name": "addon-a"}}


class World:
    """A simulated clock that advances only in ``sleep``, and the actions that run when it does."""

    def __init__(self, leases: Leases) -> None:
        self.leases = leases
        self.time = 1000.0
        self.every_second: list[Any] = []

    def sleep(self, seconds: float) -> None:
        self.time += seconds
        for action in self.every_second:
            action()

    def lock(self, holder: str, duration: int = 60, **options: Any) -> LeaseLock:
        client = Client(Credential(self.leases.url), answered=True, timeouts=Timeouts(retry_backoff=0.001))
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
def world() -> Iterator[World]:
    with Leases() as leases:
        yield World(leases)


def test_lock_has_one_holder_at_a_time(world: World) -> None:
    first = world.lock("first")
    first.acquire()

    with pytest.raises(LockError) as caught:
        world.lock("second").acquire()

    since = world.spec["acquireTime"][:19]
    assert str(caught.value) == (
        f"Lease rendimiento-system/addon-a: first holds the lock since {since}Z."
        " Wait for that run to end; if it was killed, its lock can be taken over after 60 s."
    )
    first.release()
    world.lock("second").acquire()


def test_same_run_reacquires_lock_immediately(world: World) -> None:
    world.lock("run").acquire()
    acquired = world.spec["acquireTime"]

    world.lock("run").acquire()

    assert (world.spec["acquireTime"], world.spec["leaseTransitions"]) == (acquired, 0)


def test_dead_holder_is_replaced_after_its_lease_duration(world: World) -> None:
    world.lock("dead", duration=20).acquire()
    start = world.time

    world.lock("next").acquire(wait=75)

    assert 20 <= world.time - start <= 21
    assert (world.spec["holderIdentity"], world.spec["leaseTransitions"]) == ("next", 1)


def test_renewing_holder_is_never_replaced(world: World) -> None:
    alive = world.lock("alive", duration=20)
    alive.acquire()
    world.every_second = [alive.renew]
    start = world.time

    with pytest.raises(LockError, match="alive holds the lock"):
        world.lock("next").acquire(wait=75)
    assert 75 <= world.time - start <= 76


def test_waiter_acquires_lock_once_released(world: World) -> None:
    other = world.lock("other")
    other.acquire()
    world.every_second = [lambda: other.release() if world.time >= 1005 else None]

    world.lock("next").acquire(wait=75)

    assert world.time <= 1006


def test_lost_lock_cannot_be_renewed_or_released(world: World) -> None:
    lock = world.lock("slow", duration=5)
    lock.acquire()
    world.lock("next").acquire(wait=10)

    for action in (lock.check, lock.renew):
        with pytest.raises(LockError, match="the lock was lost: next has it now"):
            action()
    lock.release()
    assert world.spec["holderIdentity"] == "next"


def test_deleted_lease_counts_as_lost_lock(world: World) -> None:
    lock = world.lock("run")
    lock.acquire()
    world.leases.lease = None

    with pytest.raises(LockError, match="the lock was lost: it is gone"):
        lock.renew()
    lock.release()


def test_later_step_renews_lock_without_acquiring_it(world: World) -> None:
    world.lock("run").acquire()
    before = world.leases.version

    world.lock("run").renew()

    assert world.leases.version == before + 1


def test_two_processes_of_one_run_can_renew_lock(world: World) -> None:
    one, other = world.lock("run"), world.lock("run")
    one.acquire()
    other.renew()

    one.renew()


def test_lease_times_have_microsecond_precision(world: World) -> None:
    world.lock("run").acquire()

    assert len(world.spec["renewTime"]) == len("2026-11-30T10:14:02.123456Z")


def test_takeover_ignores_timestamps_of_other_holder(world: World) -> None:
    """The other holder's clock may be ahead or behind."""
    for number, year in enumerate((2000, 2999)):
        world.lock(f"dead-{number}", duration=20).acquire()
        world.spec["renewTime"] = world.spec["acquireTime"] = f"{year}-01-01T00:00:00.000000Z"
        start = world.time
        with pytest.raises(LockError, match="holds the lock"):
            world.lock("next").acquire(wait=19)
        world.lock("next").acquire(wait=75)
        assert 39 <= world.time - start <= 41
        world.lock("next").release()


def test_changing_lease_is_alive_regardless_of_timestamps(world: World) -> None:
    alive = world.lock("alive", duration=20)
    alive.acquire()

    def renewed_by_a_machine_with_another_clock() -> None:
        world.spec["renewTime"] = "2000-01-01T00:00:00.000000Z"
        world.leases.store(world.leases.lease or {})

    world.every_second = [renewed_by_a_machine_with_another_clock]
    with pytest.raises(LockError, match="alive holds the lock"):
        world.lock("next").acquire(wait=75)


@pytest.mark.parametrize("known", [True, False])
def test_lock_of_exited_local_process_is_taken_immediately(world: World, known: bool) -> None:
    world.lock("killed", process="the killed one").acquire()
    start = world.time

    world.lock("next", is_gone=lambda process: known and process == "the killed one").acquire(wait=75)

    assert (world.time - start < 1) is known
    assert world.spec["holderIdentity"] == "next"
    assert world.leases.lease and world.leases.lease["metadata"]["annotations"] == {}


Act = Callable[[LeaseLock], None]


@pytest.mark.parametrize("lost", [1, 2, 3])
@pytest.mark.parametrize("act", [LeaseLock.acquire, LeaseLock.renew, LeaseLock.release])
def test_lock_operation_survives_lost_responses(world: World, act: Act, lost: int) -> None:
    lock = world.lock("run")
    if act is not LeaseLock.acquire:
        lock.acquire()
    world.leases.answers_lost = lost

    act(lock)

    if act is LeaseLock.release:
        assert world.leases.lease is None
    else:
        assert world.spec["holderIdentity"] == "run"
        lock.renew()


@pytest.mark.parametrize("taken_over", [False, True])
def test_lock_survives_losing_first_response_to_every_write(world: World, taken_over: bool) -> None:
    """Each write is retried, and the server rejects the retry because the first attempt succeeded."""
    if taken_over:
        world.lock("dead").acquire()
        world.leases.writes.clear()
    world.leases.every_other_lost = True
    lock = world.lock("run", is_gone=lambda _process: True)

    lock.acquire()
    for _time in range(3):
        lock.renew()
    assert world.spec["holderIdentity"] == "run"
    lock.release()
    assert world.leases.lease is None


def test_lost_response_to_create_does_not_steal_held_lock(world: World) -> None:
    world.leases.answers_lost = 1
    winner = world.lock("winner")
    winner.acquire()
    world.leases.answers_lost = 1

    with pytest.raises(LockError, match="winner holds the lock"):
        world.lock("loser").acquire()


def test_late_renewal_does_not_prevent_release(world: World) -> None:
    lock, late = world.lock("run"), world.lock("run")
    lock.acquire()
    late.check()
    read = lock._read

    def read_and_renewed(timeout: float | None = None) -> dict[str, Any] | None:
        found = read(timeout)
        if world.leases.version < 2:
            late.renew()
        return dict(found) if found else None

    lock._read = read_and_renewed  # type: ignore[method-assign]
    lock.release()

    assert world.leases.lease is None


# Background renewal


def renew_for(seconds: float, world: World, lock: LeaseLock) -> Renewal:
    """Run the renewal thread until the simulated time has passed or the lock is lost."""
    end = world.time + seconds

    class Timer(threading.Event):
        def wait(self, timeout: float | None = None) -> bool:
            world.sleep(timeout or 0.0)
            return world.time >= end

    renewal = Renewal(lock)
    renewal._over = Timer()
    # Leaving the block joins the thread.
    with renewal:
        return renewal


def test_renewal_survives_slow_responses(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    lock = world.lock("run")
    lock.acquire()
    before = world.leases.version
    request, delay = Client.request, 8.0

    def slow_request(client: Client, method: str, path: str, *, timeout: float, **options: Any) -> Any:
        world.time += min(timeout, delay)
        if timeout < delay:
            raise UnreachableError("no answer in time")
        return request(client, method, path, **options)

    monkeypatch.setattr(Client, "request", slow_request)
    renew_for(80, world, lock).check()
    assert world.leases.version >= before + 2


def test_unrenewable_lock_is_lost_before_others_can_take_it(world: World) -> None:
    lock = world.lock("run")
    lock.acquire()
    world.leases.away = True

    renewal = renew_for(200, world, lock)

    assert renewal.lost.is_set()
    assert world.time - lock.renewed_at < lock.duration_seconds
    with pytest.raises(UnreachableError):
        renewal.check()


def test_renewal_survives_short_server_outage(world: World) -> None:
    lock = world.lock("run")
    lock.acquire()
    back = world.time + 40
    world.every_second = [lambda: setattr(world.leases, "away", world.time < back)]

    renewal = renew_for(120, world, lock)

    assert not renewal.lost.is_set()
    renewal.check()
    assert lock.renewed_at > back


@pytest.mark.skipif(not hasattr(time, "CLOCK_BOOTTIME"), reason="requires CLOCK_BOOTTIME")
def test_lock_clock_includes_system_suspend(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    """Another run may have taken the lock during the suspend."""
    lock = LeaseLock(Client(Credential(world.leases.url)), "rendimiento-system", "addon-a", "run")
    clocks = {time.CLOCK_BOOTTIME: 4000.0, time.CLOCK_MONOTONIC: 400.0}
    monkeypatch.setattr(time, "clock_gettime", clocks.__getitem__)
    assert lock.now() == 4000.0
