"""A storm over the example repository, with a killed shutdown and a power outage."""

from __future__ import annotations

import os
import shutil
import signal
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from local_cluster import Cluster
from tests.integration.storm.storms import autoscaler, snapshot
from tests.support.ansible_driver import ROOT, Ansible
from tests.support.audit import Audit
from tests.support.chart_repository import ChartRepository
from tests.support.clusters import bootstrap, connect, create_engine, running_cluster
from tests.support.engine import Engine
from tests.support.identities import IMPERSONATED_USER
from tests.support.kube import Kube, Object, wait_until

pytestmark = pytest.mark.long


def install_examples(cluster: Cluster, directory: Path, helm: Path) -> Engine:
    """Sync the examples as the platform user, and let an autoscaler scale the dashboard."""
    engine = create_engine(cluster, directory).using(
        path="addons", kubeconfig=cluster.get_kubeconfig("platform"), impersonate=IMPERSONATED_USER
    )
    engine.repository.remove("addons")
    shutil.copytree(ROOT / "examples/gitops", engine.repository.path, dirs_exist_ok=True)
    engine.repository.write("dashboard/autoscaler.yaml", [autoscaler("dashboard")])
    kube = connect(cluster)
    with ChartRepository(directory / "charts", helm) as charts:
        charts.helm("package", str(ROOT / "examples/charts/certificates"), "--destination", str(charts.directory))
        charts.index()
        definition = (engine.repository.path / "addons/certificates.yaml").read_text()
        engine.repository.write("addons/certificates.yaml", definition.replace("http://127.0.0.1:8879", charts.url))
        engine.sync().assert_succeeded()
    kube.patch("radd", "certificates", {"spec": {"syncRequest": 1}})
    engine.sync().assert_synced()
    scale = {"spec": {"replicas": 5}}
    kube.patch("deployment", "dashboard", scale, "dashboard", subresource="scale", manager="kube-controller-manager")
    return engine


def read_all_objects(kube: Kube) -> dict[str, Object]:
    addons = kube.list("radd")
    kinds = {f"{entry['kind']}.{entry.get('group', '')}" for addon in addons for entry in addon["status"]["objects"]}
    return snapshot([*addons, *(item for kind in kinds for item in kube.list(kind, "rendimiento.ai/addon"))])


def list_running_pods(kube: Kube) -> list[Object]:
    return [pod for pod in kube.list("pod") if pod["status"]["phase"] != "Succeeded"]


@pytest.mark.usefixtures("_no_secret_leaks")
def test_storm_restores_the_examples_exactly(tmp_path: Path, binary_paths: Mapping[str, Path]) -> None:
    with running_cluster(tmp_path) as cluster:
        bootstrap(cluster)
        engine, kube = install_examples(cluster, tmp_path / "engine", binary_paths["helm"]), connect(cluster)
        ansible, audit = Ansible(engine), Audit(cluster.audit_log, kube)
        before, start = read_all_objects(kube), audit.mark()
        # A storm must work without the repository and without any binary.
        environment = {"PATH": "/nonexistent", "PYTHONUNBUFFERED": "1"}
        offline: dict[str, Any] = {"environment": environment, "repo": None, "helm": None, "kustomize": None}

        process, _output = ansible.start("storm_shutdown", all=True, **offline)
        wait_until(lambda: audit.peek(start).writes.for_object("postgresclusters", "orders"), "the storm has begun")
        os.killpg(process.pid, signal.SIGKILL)
        assert process.wait() == -signal.SIGKILL
        assert list_running_pods(kube)
        ansible.run("storm_shutdown", all=True, **offline).assert_succeeded()
        assert list_running_pods(kube) == []

        stopped = audit.mark()
        assert set(engine.sync().assert_succeeded().phases.values()) == {"Suspended"}
        assert audit.since(stopped).writes.on_objects == []

        cluster.down()
        process, output = ansible.start("storm_startup", **offline)
        try:
            log = output / "output.txt"
            wait_until(lambda: "waiting for the API server" in log.read_text(), "the startup waits")
            cluster.up()
            assert process.wait(300) == 0, log.read_text()
        finally:
            process.kill()

        assert read_all_objects(kube) == before
        assert audit.since(start).writes.on_objects_outside("rendimiento-system").users() == {IMPERSONATED_USER}
        preview = ansible.run("sync", "--check").assert_synced()
        assert preview.changed == 0, preview.output
