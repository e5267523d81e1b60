"""What all tests share: the official programs that the collection calls, and the search for secrets in the end."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from local_cluster.binaries import collect
from tests.secrecy import traces


@pytest.fixture(scope="session")
def programs() -> dict[str, Path]:
    """helm, kustomize and the local cluster's own programs by name; built first when they are missing."""
    return {name: Path(path) for name, path in collect(lambda line: None).items()}


@pytest.fixture(scope="session")
def folder_of_all_workers(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> Path:
    """Holds the temporary folders of all tests of this run."""
    base = tmp_path_factory.getbasetemp()
    return base if worker_id == "master" else base.parent


@pytest.fixture(scope="session", autouse=True)
def no_secret_is_told(folder_of_all_workers: Path, worker_id: str) -> Iterator[None]:
    """After all tests: no secret value of theirs stands in what was written, printed, recorded or logged.

    The worker that ends last searches for all: else it would depend on which files met on one, whether the value of
    one test is found in the ordinary text of another.
    """
    working = folder_of_all_workers / "working" / worker_id
    working.mkdir(parents=True)
    yield
    working.rmdir()
    if not any(working.parent.iterdir()):
        found = list(traces(folder_of_all_workers))
        assert not found, "secret values were told:\n" + "\n".join(found[:20])
