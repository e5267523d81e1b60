"""Fixtures for all tiers. tests/README.md explains the tiers and the drivers."""

from __future__ import annotations

import gc
import os
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from local_cluster import Cluster
from local_cluster.binaries import ensure_binaries
from tests.support import sampling
from tests.support.ansible_driver import Ansible
from tests.support.audit import Audit
from tests.support.chart_repository import ChartRepository
from tests.support.clusters import bootstrap, connect, create_engine, running_cluster
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.secrecy import find_leaks

# Slow tiers first, so that no worker is left with a long file at the end.
_TIERS = ("playbooks", "integration", "component", "unit")
_SHARED_NAMES = re.compile("rendimiento")


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    items.sort(key=lambda item: _TIERS.index(item.nodeid.split("/")[1]))


def pytest_collection_finish() -> None:
    # The imported modules and collected tests live until the end, so scanning them in each collection wastes time.
    gc.freeze()


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    terminalreporter.write_line(f"randomized tests: TEST_SEED={sampling.SEED} TEST_FULL={int(sampling.FULL)}")


@pytest.fixture(scope="session", autouse=True)
def _isolated_environment(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Hide the user's git and Kubernetes settings from the tests."""
    runtime = tmp_path_factory.mktemp("runtime", numbered=False)
    with pytest.MonkeyPatch.context() as patch:
        for name in [name for name in os.environ if name.startswith(("GIT_", "K8S_AUTH_", "KUBECONFIG"))]:
            patch.delenv(name)
        patch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
        patch.setenv("GIT_CONFIG_NOSYSTEM", "1")
        patch.setenv("XDG_RUNTIME_DIR", str(runtime))
        yield


@pytest.fixture(scope="session")
def binary_paths() -> dict[str, Path]:
    """Return the pinned binaries by name, such as helm, kustomize and kubectl."""
    return ensure_binaries()


@pytest.fixture(scope="session")
def _all_workers(tmp_path_factory: pytest.TempPathFactory, worker_id: str) -> Path:
    """Return the parent of the temporary directories of all workers."""
    base = tmp_path_factory.getbasetemp()
    return base if worker_id == "master" else base.parent


@pytest.fixture(scope="session")
def _no_secret_leaks(_all_workers: Path, worker_id: str) -> Iterator[None]:
    """After all tests, search every output, file, Addon resource and log for the secret values of the tests.

    The last worker searches for all, so that the result does not depend on how the files were distributed.
    """
    working = _all_workers / "working" / worker_id
    working.mkdir(parents=True)
    yield
    working.rmdir()
    if not any(working.parent.iterdir()):
        leaks = list(find_leaks(_all_workers))
        assert not leaks, "secret values leaked:\n" + "\n".join(leaks[:20])


@pytest.fixture(scope="session")
def _worker_cluster(tmp_path_factory: pytest.TempPathFactory, _no_secret_leaks: None) -> Iterator[Cluster]:
    with running_cluster(tmp_path_factory.mktemp("shared")) as cluster:
        bootstrap(cluster)
        yield cluster


@pytest.fixture(scope="module")
def cluster(_worker_cluster: Cluster, _all_workers: Path, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """Provide the worker's bootstrapped cluster.

    Test files share it, so each needs its own add-on, namespace and CRD names. This fixture detects a duplicate name
    even if the two files run on different workers.
    """
    kube = connect(_worker_cluster)
    audit = Audit(_worker_cluster.audit_log, kube)
    mark = audit.mark()
    yield _worker_cluster
    writes = audit.since(mark).writes
    # Every run reads all Addon resources, so leaving them would slow down later files.
    kube.request("DELETE", "/apis/rendimiento.ai/v1alpha1/addons")
    clashes = {}
    for write in writes:
        named = write.is_for_addon_resource or write.resource in ("namespaces", "customresourcedefinitions")
        if named and write.name and write.code < 300 and not _SHARED_NAMES.search(write.name):
            users = _all_workers / "names" / write.resource / write.name
            (users / f"{request.path.parent.name}.{request.path.stem}").mkdir(parents=True, exist_ok=True)
            if len(files := sorted(path.name for path in users.iterdir())) > 1:
                clashes[f"{write.resource}/{write.name}"] = files
    assert not clashes, f"test files share names: {clashes}"


@pytest.fixture(scope="module")
def kube(cluster: Cluster) -> Kube:
    """Return an HTTP client with the permissions of the cluster's administrator."""
    return connect(cluster)


@pytest.fixture(scope="module")
def audit(cluster: Cluster, kube: Kube) -> Audit:
    return Audit(cluster.audit_log, kube)


@pytest.fixture(scope="module")
def new_engine(cluster: Cluster, audit: Audit, tmp_path_factory: pytest.TempPathFactory) -> Callable[[], Engine]:
    """Create an in-process driver with an empty repository."""
    return lambda: create_engine(cluster, tmp_path_factory.mktemp("engine"), audit)


@pytest.fixture
def engine(new_engine: Callable[[], Engine]) -> Engine:
    return new_engine()


@pytest.fixture
def ansible(engine: Engine) -> Ansible:
    """Return the playbook driver. It shares its repository with the `engine` fixture."""
    return Ansible(engine)


@pytest.fixture(scope="module")
def charts(tmp_path_factory: pytest.TempPathFactory, binary_paths: dict[str, Path]) -> Iterator[ChartRepository]:
    """Provide an empty chart repository for the test file."""
    with ChartRepository(tmp_path_factory.mktemp("charts") / "served", binary_paths["helm"]) as repository:
        yield repository
