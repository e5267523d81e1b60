"""Work through the stages of a shutdown or a startup within one deadline."""

from __future__ import annotations

import time
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from ...common.progress import ProgressThrottle
from ...common.text import format_list, sanitize_line
from ...common.timeouts import poll_until
from ...k8s.manifest.objects import ObjectKey
from ..session import Session
from .report import Outcome, State
from .state import Workload

Outcomes = dict[ObjectKey, Outcome]
Advance = Callable[[Sequence[Workload], Mapping[ObjectKey, Outcome]], Outcomes]
"""Takes the next step for some workloads without waiting. It also receives the outcomes of all started workloads."""

_MAX_POLL_FACTOR = 10


@dataclass
class Deadline:
    """The time limit of a command. `timeout` is in seconds and starts at creation."""

    session: Session
    timeout: float
    on_progress: Callable[[str], None]
    _start: float = field(default_factory=time.monotonic)

    @property
    def remaining(self) -> float:
        """The seconds until the deadline."""
        return max(0.0, self._start + self.timeout - time.monotonic())

    def wait(self, list_pending: Callable[[], list[str]], share: float = 1.0) -> list[str]:
        """Poll at least once, until nothing is pending or a share of the remaining time is over. Return the rest."""
        timeouts = self.session.options.timeouts
        throttle = ProgressThrottle(timeouts.progress)

        def report(pending: list[str], _elapsed: float) -> None:
            self.session.write_guard.check()
            if throttle.try_acquire():
                self.on_progress(sanitize_line(f"waiting for {format_list(pending, 2)}, {self.remaining:.0f}s left"))

        return poll_until(
            list_pending,
            lambda pending: not pending,
            timeout=self.remaining * share,
            interval=timeouts.poll,
            max_interval=timeouts.poll * _MAX_POLL_FACTOR,
            on_retry=report,
        )


def run_stages(stages: Sequence[Sequence[Workload]], advance: Advance, deadline: Deadline, verb: str) -> Outcomes:
    """Start the stages one by one, and return the last outcome of each workload.

    Each stage gets an equal share of the remaining time, so that a stuck workload cannot use up the time of the later
    stages. The workloads of earlier stages keep advancing. A failed request may be slow, so it is not repeated until
    the last stage, which waits for all workloads.
    """
    outcomes: Outcomes = {}
    started: list[Workload] = []

    def poll(awaited: Collection[ObjectKey]) -> list[str]:
        def is_active(key: ObjectKey) -> bool:
            last = outcomes.get(key)
            return last is None or (last.state is State.WAITING and (key in awaited or not last.is_error))

        outcomes.update(advance([workload for workload in started if is_active(workload.key)], outcomes))
        return [f"{key} ({outcomes[key].reason})" for key in awaited if outcomes[key].state is State.WAITING]

    for number, stage in enumerate(stages, 1):
        names = format_list([str(workload.key) for workload in stage], 2)
        deadline.on_progress(f"[{number}/{len(stages)}] {verb} {names}")
        started += stage
        awaited = [workload.key for workload in (started if number == len(stages) else stage)]
        deadline.wait(partial(poll, awaited), share=1 / (len(stages) - number + 1))
    return outcomes
