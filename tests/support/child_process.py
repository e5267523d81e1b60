"""Run the in-process driver in a child process, so that it can be killed and holds its own locks."""

from __future__ import annotations

import multiprocessing
import os
import resource
import signal
import sys
import threading
from dataclasses import dataclass, replace
from functools import cache
from itertools import count
from multiprocessing import forkserver
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.client import Client
from tests.support.engine import Engine
from tests.support.summary import Summary

RUN_TIMEOUT_SECONDS = 300

# The test process runs threads, so forking it is not safe.
_processes = multiprocessing.get_context("forkserver")
_processes.set_forkserver_preload([__name__])
# Starting a process reads the exit codes of all children. If two threads read the same one, the second gets 255.
_exit_codes = threading.Lock()


@dataclass(frozen=True)
class KillPoint:
    """The write request, counted from 1, before or after which the process kills itself."""

    number: int
    after: bool = True


@dataclass(kw_only=True)
class ChildRun(Summary):
    """The result of a run in a child process.

    Attributes:
        errors: The errors of the add-ons, or the error of the run if it did not reach them.
        writes: The number of write requests.
        peak_megabytes: The maximum resident memory.
    """

    errors: list[str]
    writes: int
    peak_megabytes: float


def runtime_directory(engine: Engine) -> Path:
    """Return the parent of the run directories of an engine's child processes."""
    return engine.directory / "runtime"


def sync_in_child(engine: Engine, **options: Any) -> ChildRun:
    """Run `engine.sync(**options)` in a child process."""
    run = sync_until_killed(engine, None, **options)
    assert run is not None
    return run


def sync_until_killed(engine: Engine, point: KillPoint | None, **options: Any) -> ChildRun | None:
    """Run a sync in a child process. Return None if the run reached the kill point."""
    engine.repository.commit_changes()
    receiver, sender = _processes.Pipe(duplex=False)
    child = _processes.Process(target=_sync, args=(sender, replace(engine, audit=None), point, options))
    with _exit_codes:
        _start_forkserver()
        child.start()
    sender.close()
    with receiver:
        assert receiver.poll(RUN_TIMEOUT_SECONDS), "the run did not finish"
        try:
            run: ChildRun | None = receiver.recv()
        except EOFError:
            run = None
    with _exit_codes:
        child.join()
    assert child.exitcode == (0 if run else -signal.SIGKILL)
    return run


@cache
def _start_forkserver() -> None:
    """Start the server with this process's import path, so that it can preload the engine for all children."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTHONPATH", os.pathsep.join(sys.path))
        forkserver.ensure_running()


def _sync(sender: Connection, engine: Engine, point: KillPoint | None, options: dict[str, Any]) -> None:
    runtime_directory(engine).mkdir(exist_ok=True)
    os.environ["XDG_RUNTIME_DIR"] = str(runtime_directory(engine))
    numbers, send = count(1), Client._exchange

    def send_or_die(client: Client, method: str, url: str, *arguments: Any, **keywords: Any) -> Any:
        number = next(numbers) if method != "GET" and "dryRun" not in url else None
        if number and point == KillPoint(number, after=False):
            os.kill(os.getpid(), signal.SIGKILL)
        response = send(client, method, url, *arguments, **keywords)
        if number and point == KillPoint(number, after=True):
            os.kill(os.getpid(), signal.SIGKILL)
        return response

    pytest.MonkeyPatch().setattr(Client, "_exchange", send_or_die)
    run = engine.sync(**options)
    sender.send(
        ChildRun(
            output=run.output,
            summary=run.summary,
            error=run.error,
            changed=run.changed,
            steps=run.steps,
            errors=run.errors,
            writes=next(numbers) - 1,
            peak_megabytes=resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024,
        )
    )
