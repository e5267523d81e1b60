"""The lock of an add-on, stored in a real Lease."""

from __future__ import annotations

import multiprocessing
from collections.abc import Callable
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import LockError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import Credential
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.lease import LeaseLock, LeaseRenewer
from tests.support.kube import Kube, wait_until

LEASE = "addon-a"
DURATION = 60


def lock(client: Client, namespace: str, holder: str) -> LeaseLock:
    return LeaseLock(client, namespace, LEASE, holder, DURATION)


def acquire_with_fake_clock(client: Client, namespace: str, on_sleep: Callable[[], None] = lambda: None) -> None:
    """Wait three lease durations for the lock, on a clock that advances only between attempts."""
    slept: list[float] = []

    def sleep(seconds: float) -> None:
        slept.append(seconds)
        on_sleep()

    waiter = LeaseLock(client, namespace, LEASE, "waiter", DURATION, now=lambda: sum(slept), sleep=sleep)
    waiter.acquire(timeout=3 * DURATION, poll_interval=DURATION)


def wait_for_renewal(kube: Kube, namespace: str) -> None:
    before = kube.get("lease", LEASE, namespace)
    wait_until(lambda: kube.get("lease", LEASE, namespace) != before, "the Lease is renewed")


def test_lock_has_one_holder_until_it_is_released(client: Client, namespace: str) -> None:
    first, second = lock(client, namespace, "one"), lock(client, namespace, "two")
    first.acquire()
    lock(client, namespace, "one").renew()

    with pytest.raises(LockError, match="held by one since 20"):
        second.acquire()
    second.release()
    first.verify_held()

    first.release()
    first.release()
    second.acquire()


def test_expired_lock_is_taken_over(client: Client, namespace: str) -> None:
    expired = lock(client, namespace, "expired")
    expired.acquire()

    acquire_with_fake_clock(client, namespace)

    with pytest.raises(LockError, match="the lock was lost: it is now held by waiter"):
        expired.renew()


def test_renewed_lock_is_not_taken_over(client: Client, kube: Kube, namespace: str) -> None:
    held = lock(client, namespace, "holder")
    held.acquire()

    with LeaseRenewer(held, interval=0.05) as renewer, pytest.raises(LockError, match="held by holder"):
        acquire_with_fake_clock(client, namespace, lambda: wait_for_renewal(kube, namespace))

    assert not renewer.lost.is_set()
    renewer.raise_if_lost()


def test_renewal_reports_lost_lock(client: Client, kube: Kube, namespace: str) -> None:
    held = lock(client, namespace, "one")
    held.acquire()

    with LeaseRenewer(held, interval=0.05) as renewer:
        kube.patch("lease", LEASE, {"spec": {"holderIdentity": "two"}}, namespace)
        wait_until(renewer.lost.is_set, "the loss is noticed")

    with pytest.raises(LockError, match="now held by two"):
        renewer.raise_if_lost()


def run_worker(credential: Credential, namespace: str, directory: Path) -> None:
    """Fork a worker that holds the lock and outlives this process, as ansible-playbook does."""

    def hold() -> None:
        held = lock(Client(credential, cert_dir=directory), namespace, "worker")
        held.acquire()
        with LeaseRenewer(held, interval=0.05) as renewer:
            (directory / "held").touch()
            if renewer.lost.wait(120):
                (directory / "stopped").touch()

    worker = multiprocessing.get_context("fork").Process(target=hold)
    worker.start()
    worker.join()


def test_worker_stops_renewing_when_its_parent_is_killed(
    client: Client, credential: Credential, kube: Kube, namespace: str, tmp_path: Path
) -> None:
    parent = multiprocessing.get_context("spawn").Process(target=run_worker, args=(credential, namespace, tmp_path))
    parent.start()
    try:
        wait_until((tmp_path / "held").exists, "the worker holds the lock")
        wait_for_renewal(kube, namespace)
    finally:
        parent.kill()
        parent.join()

    wait_until((tmp_path / "stopped").exists, "the worker has stopped renewing")
    acquire_with_fake_clock(client, namespace)
