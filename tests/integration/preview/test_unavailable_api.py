"""Objects of an aggregated API that does not respond are unknown. They are never treated as deleted."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine
from tests.support.kube import Kube, conditions, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition

MISSING_SERVICE = {"name": "missing", "namespace": "default"}


def is_available(kube: Kube, group: str) -> bool:
    return conditions(kube.find("apiservice", f"v1.{group}") or {}).get("Available") == "True"


def is_stale(kube: Kube, group: str) -> bool:
    """Return True if discovery marks the group as not responding."""
    accept = {"Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"}
    groups = [
        entry for entry in kube.request("GET", "/apis", headers=accept)["items"] if entry["metadata"]["name"] == group
    ]
    return any(version.get("freshness") == "Stale" for entry in groups for version in entry["versions"])


@contextmanager
def unavailable(kube: Kube, group: str) -> Iterator[None]:
    """Point the APIService of a CRD at a missing Service. The objects stay in storage."""
    name = f"v1.{group}"
    kube.label("apiservice", name, {"kube-aggregator.kubernetes.io/automanaged": None})
    try:
        kube.patch("apiservice", name, {"spec": {"service": MISSING_SERVICE, "insecureSkipTLSVerify": True}})
        wait_until(lambda: not is_available(kube, group) and is_stale(kube, group), f"{group} is unavailable")
        yield
    finally:
        # The API server recreates the APIService, because the CRD still exists.
        kube.delete("apiservice", name, wait=False)
        wait_until(
            lambda: is_available(kube, group) and not is_stale(kube, group) and kube.serves(f"metrics.{group}"),
            f"{group} is available",
        )


@pytest.mark.case("trap-16")
def test_objects_of_unavailable_api_are_unknown_and_pruned_only_after_it_recovers(engine: Engine, kube: Kube) -> None:
    group, keeping, removing = "unavailable.previews.example.com", "outage-keeping", "outage-removing"
    kube.create(custom_resource_definition(group, "Metric"))
    wait_until(lambda: is_available(kube, group) and kube.serves(f"metrics.{group}"), f"{group} is available")
    for addon in (keeping, removing):
        engine.repository.addon(addon, custom_resource(group, "Metric", "one", size=1), config_map("other"))
    engine.sync().assert_synced()
    engine.repository.addon(removing, config_map("other"))

    with unavailable(kube, group):
        preview, run = engine.preview(), engine.sync()

    assert preview.counts(keeping)["unknown"] > 0
    assert preview.counts(keeping).keys() <= {"unknown", "unchanged", "kept"}
    assert preview[keeping].codes[f"Metric {keeping}/one"] == Code.API_GROUP_UNAVAILABLE
    assert group in preview.message(keeping)
    [kept] = preview.addons[removing]["kept_objects"]
    assert (kept["object"], kept["reason"]) == (f"Metric {removing}/one", Code.API_GROUP_UNAVAILABLE)
    assert group in kept["message"]
    assert not [
        write for write in run.requests.writes.on_objects if write.resource == "metrics" or write.verb == "delete"
    ]
    for addon in (keeping, removing):
        assert f"Metric {addon}/one" in kube.inventory(addon)
        assert kube.find(f"metrics.{group}", "one", addon)

    engine.sync().assert_synced()
    assert kube.find(f"metrics.{group}", "one", removing) is None
    assert kube.find(f"metrics.{group}", "one", keeping)
