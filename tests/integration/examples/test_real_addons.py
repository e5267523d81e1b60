"""The rendered manifests of well-known add-ons sync and stay unchanged.

The manifests are not part of this repository. These tests are skipped unless they are next to the checkout.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from local_cluster import Cluster
from tests.support.ansible_driver import ROOT
from tests.support.clusters import bootstrap, running_cluster
from tests.support.engine import Engine
from tests.support.kube import Kube, conditions, wait_until
from tests.support.objects import config_map

MANIFESTS = ROOT.parent / "shared" / "real"
NAMESPACES = {
    "cert-manager": "cert-manager",
    "cloudnative-pg": "cnpg-system",
    "ingress-nginx": "ingress-nginx",
    "longhorn": "longhorn-system",
}

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not MANIFESTS.is_dir(), reason="the optional manifests of real add-ons are not available"),
]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory, _no_secret_leaks: None) -> Iterator[Cluster]:
    """Start a separate cluster, because the webhooks and the unavailable APIService would break other test files."""
    with running_cluster(tmp_path_factory.mktemp("real-addons")) as separate:
        bootstrap(separate)
        yield separate


def add_manifests(engine: Engine, name: str, **fields: object) -> None:
    engine.repository.define(name, **fields)
    engine.repository.write(f"{name}/manifests.yaml", (MANIFESTS / name / "manifests.yaml").read_text())


def test_real_addons_become_ready_and_stay_unchanged(engine: Engine, kube: Kube) -> None:
    for name, namespace in NAMESPACES.items():
        add_manifests(engine, name, namespace=namespace, createNamespace=True)

    first = engine.sync().assert_synced(*NAMESPACES)

    for name in NAMESPACES:
        assert first.counts(name).keys() == {"created"}
        assert conditions(kube.addon(name)) == {"Synced": "True", "Healthy": "True", "Ready": "True"}

    second = engine.sync().assert_synced(*NAMESPACES)

    for name in NAMESPACES:
        assert second.counts(name) == {"unchanged": first.counts(name)["created"]}
    assert second.changed == 0
    assert not second.requests.writes


def test_unavailable_api_service_fails_every_sync_and_blocks_only_dependents(engine: Engine, kube: Kube) -> None:
    addon = "metrics-server"
    add_manifests(engine, addon, namespace="kube-system", wait=2)
    engine.repository.addon("independent", config_map("settings"), namespace="default")
    engine.repository.addon("dependent", config_map("more"), namespace="default", dependsOn=[addon])

    first = engine.sync()
    wait_until(
        lambda: conditions(kube.get("deployment", addon, "kube-system")).get("Available") == "True",
        "the Deployment is available",
    )
    second = engine.sync()

    for run in (first, second):
        assert run.assert_failed().phases[addon] == "Error"
        assert run.reason(addon) == Code.NOT_READY
        assert "APIService v1beta1.metrics.k8s.io" in run.message(addon)
        assert run.phases["independent"] == "Synced"
        assert run.reason("dependent") == Code.DEPENDENCY_FAILED
        assert addon in run.message("dependent")
    assert "not ready after 2s: APIService v1beta1.metrics.k8s.io" in second.message(addon)
    assert second.changed == 0
    assert not second.requests.writes.on_objects
    assert kube.phase(addon) == "Error"
    assert conditions(kube.addon(addon)) == {"Synced": "True", "Healthy": "False", "Ready": "False"}
