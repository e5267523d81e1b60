"""State or definitions that belong to another cluster stop the sync until the user confirms them."""

from __future__ import annotations

import base64
import gzip
import json

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.prune.deletion import uid
from tests.support.engine import Engine
from tests.support.kube import Kube
from tests.support.objects import config_map

OTHER_CLUSTER = "0a1b2c3d-elsewhere"


def set_cluster(kube: Kube, addon: str, cluster: str | None) -> None:
    kube.patch("radd", addon, {"status": {"cluster": cluster}}, subresource="status")


def assert_stopped(engine: Engine, name: str) -> None:
    for run in (engine.preview(), engine.sync()):
        assert run.phases == {name: "Error"}
        assert run.reason(name) == Code.CLUSTER_MISMATCH
        assert OTHER_CLUSTER in run.message(name)
        assert f"kubectl patch radd {name} --subresource status" in run.message(name)
        assert run[name].first_plan is None
        assert not run.requests.writes.on_objects


def test_addon_resource_from_another_cluster_stops_addon_until_confirmed(engine: Engine, kube: Kube) -> None:
    name, this_cluster = "inventory-restored", uid(kube, "namespace", "kube-system")
    engine.repository.addon(name, config_map("stays"), config_map("old"))
    engine.sync().assert_synced()
    assert kube.addon(name)["status"]["cluster"] == this_cluster
    set_cluster(kube, name, OTHER_CLUSTER)

    engine.repository.undefine(name)
    assert_stopped(engine, name)
    assert (kube.addon(name)["status"]["cluster"], kube.phase(name)) == (OTHER_CLUSTER, "Error")

    engine.repository.addon(name, config_map("stays", data={"key": "other"}))
    assert_stopped(engine, name)

    set_cluster(kube, name, None)
    assert engine.sync().assert_synced()[name].pruned == [f"ConfigMap {name}/old"]
    assert kube.addon(name)["status"]["cluster"] == this_cluster


def test_tombstone_from_another_cluster_stops_addon(engine: Engine, kube: Kube) -> None:
    name = "inventory-restored-tombstone"
    entry = {"version": "v1", "kind": "ConfigMap", "namespace": name, "name": "old", "uid": "1", "state": "applied"}
    status = {"cluster": OTHER_CLUSTER, "phase": "Synced", "objects": [entry]}
    data = {"status": base64.b64encode(gzip.compress(json.dumps(status).encode())).decode()}
    metadata = {"name": f"addon-{name}-tombstone", "namespace": "rendimiento-system"}
    kube.create({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data})
    engine.repository.addon(name, config_map("stays"))

    assert_stopped(engine, name)


def test_directory_of_another_cluster_is_rejected_until_confirmed(engine: Engine, kube: Kube) -> None:
    """One repository serves several clusters, and the user combines the path of one with the kubeconfig of another."""
    name, repository = "inventory-directories", engine.repository
    repository.addon(name, config_map("here"))
    engine.sync().assert_synced()
    definition = {"name": name, "namespace": name, "createNamespace": True, "git": {"path": "there"}, "prune": True}
    repository.write(f"addons/inventory-other-cluster/{name}.yaml", [definition])
    repository.write("there/objects.yaml", [config_map("there")])
    other = engine.using(path="addons/inventory-other-cluster")

    for run in (other.preview(), other.sync()):
        assert f"from files in another directory: {repository.definition_path(name)}" in run.error
        assert not run.requests.writes

    kube.annotate_addon(name, source=None)

    assert other.sync().assert_synced()[name].pruned == [f"ConfigMap {name}/here"]
