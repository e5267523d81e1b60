"""The polling loop and the serialization of timeouts."""

from __future__ import annotations

from dataclasses import dataclass, field

from ansible_collections.rendimiento.addons.plugins.module_utils.common.codec import decode, encode
from ansible_collections.rendimiento.addons.plugins.module_utils.common.timeouts import Timeouts, poll_until
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.run.workspace import RunOptions


@dataclass
class Poller:
    """A poller with a fake clock. Each read returns the number of sleeps so far."""

    stopped: bool = False
    sleeps: list[float] = field(default_factory=list)
    retries: list[tuple[int, float]] = field(default_factory=list)

    def sleep(self, seconds: float) -> bool:
        self.sleeps.append(seconds)
        return self.stopped

    def until(self, target: int, timeout: float, max_interval: float = 0.0) -> int:
        return poll_until(
            lambda: len(self.sleeps),
            lambda value: value == target,
            timeout=timeout,
            interval=2,
            max_interval=max_interval,
            on_retry=lambda value, elapsed: self.retries.append((value, elapsed)),
            sleep=self.sleep,
            now=lambda: 100 + sum(self.sleeps),
        )


def test_poll_until_does_not_sleep_when_first_result_is_accepted() -> None:
    poller = Poller()
    assert poller.until(0, timeout=60) == 0
    assert poller.sleeps == []


def test_poll_until_reports_each_retry_with_elapsed_time() -> None:
    poller = Poller()
    assert poller.until(3, timeout=60) == 3
    assert poller.retries == [(0, 0), (1, 2), (2, 4)]


def test_poll_until_returns_last_result_at_timeout() -> None:
    assert Poller().until(9, timeout=4) == 2


def test_poll_until_reads_once_with_zero_timeout() -> None:
    assert Poller().until(9, timeout=0) == 0


def test_poll_until_ends_when_sleep_reports_a_stop() -> None:
    poller = Poller(stopped=True)
    assert poller.until(9, timeout=60) == 0
    assert poller.retries == []


def test_poll_until_grows_interval_up_to_maximum() -> None:
    poller = Poller()
    poller.until(5, timeout=60, max_interval=5)
    assert poller.sleeps == [2, 3, 4.5, 5, 5]


def test_run_options_keep_timeouts_when_serialized() -> None:
    options = RunOptions("state", timeouts=Timeouts(poll=0.01))
    assert decode(RunOptions, encode(options)) == options


def test_default_lock_wait_outlasts_lock_of_killed_run() -> None:
    assert Timeouts().lock_wait > Timeouts().lock_duration
