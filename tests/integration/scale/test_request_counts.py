"""The number of requests does not grow with the number of CRDs, and only linearly with the number of objects."""

from __future__ import annotations

import re
from dataclasses import dataclass

import pytest

from tests.support import sampling
from tests.support.audit import Audit, Requests
from tests.support.clusters import bootstrap, connect, create_engine, running_cluster
from tests.support.kube import wait_until
from tests.support.objects import config_map, custom_resource_definition

pytestmark = [pytest.mark.long, pytest.mark.case("B62")]

KINDS, GROUPS = sampling.count(sample=60, full=300), sampling.count(sample=30, full=120)
FEW, MANY = sampling.count(sample=40, full=100), sampling.count(sample=200, full=500)
DISCOVERY = re.compile(r"/(version|openapi/.*|api|apis|api/[^/]+|apis/[^/]+(/[^/]+)?)/?(\?.*)?")


@dataclass(frozen=True)
class Syncs:
    """The requests of four syncs of an add-on: with one object, a few, many, and many again."""

    single: Requests
    few: Requests
    many: Requests
    unchanged: Requests


@pytest.fixture(scope="module")
def syncs(tmp_path_factory: pytest.TempPathFactory) -> Syncs:
    """Use a separate cluster, because so many CRDs would slow down other tests."""
    directory = tmp_path_factory.mktemp("scale")
    with running_cluster(directory) as cluster:
        bootstrap(cluster)
        kube = connect(cluster)
        kube.create(
            *(custom_resource_definition(f"g{number % GROUPS}.example.com", f"Kind{number}") for number in range(KINDS))
        )
        wait_until(lambda: kube.serves(f"Kind{KINDS - 1}"), "the CRDs are served")
        engine = create_engine(cluster, directory, Audit(cluster.audit_log, kube))

        def sync(objects: int) -> Requests:
            engine.repository.addon("many", *(config_map(f"number-{number}") for number in range(objects)))
            return engine.sync().assert_synced().requests

        return Syncs(sync(1), sync(FEW), sync(MANY), sync(MANY))


def config_map_requests(requests: Requests) -> int:
    return sum(request.resource == "configmaps" and request.namespace == "many" for request in requests)


def test_discovery_takes_three_requests_per_run(syncs: Syncs) -> None:
    for requests in (syncs.single, syncs.few, syncs.many, syncs.unchanged):
        paths = [
            request.entry["requestURI"] for request in requests if DISCOVERY.fullmatch(request.entry["requestURI"])
        ]
        schemas = [path for path in paths if path.startswith("/openapi/")]
        assert sorted(path for path in paths if path not in schemas) == ["/api", "/apis", "/version"]
        assert len(schemas) <= 2, "schemas are only needed for objects that cannot be dry-run yet"


def test_requests_grow_linearly_with_the_objects(syncs: Syncs) -> None:
    assert config_map_requests(syncs.many) / (MANY - FEW) <= 1.5 * config_map_requests(syncs.few) / (FEW - 1)
    assert len(syncs.many) - config_map_requests(syncs.many) <= 60


def test_unchanged_addon_with_many_objects_causes_no_write(syncs: Syncs) -> None:
    assert not syncs.unchanged.writes.on_objects
