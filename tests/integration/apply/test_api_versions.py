"""Upgrades in which an API version is added or removed, or a kind disappears."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.apply.manifests import in_version, uid, with_versions
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition

GROUP = "versions.apply.test"


def autoscaler(version: str) -> Object:
    spec: Object = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "app"}, "maxReplicas": 3}
    if version == "v1":
        spec["targetCPUUtilizationPercentage"] = 50
    else:
        target = {"type": "Utilization", "averageUtilization": 50}
        spec["metrics"] = [{"type": "Resource", "resource": {"name": "cpu", "target": target}}]
    kind = "HorizontalPodAutoscaler"
    return {"apiVersion": f"autoscaling/{version}", "kind": kind, "metadata": {"name": "scaler"}, "spec": spec}


def install_crd(kube: Kube, kind: str, *versions: str) -> str:
    """Create a CRD outside of any add-on and return its name."""
    plural = f"{kind.lower()}s"
    kube.create(with_versions(custom_resource_definition(GROUP, kind), *versions))
    wait_until(lambda: all(kube.serves(f"{plural}.{version}.{GROUP}") for version in versions), "the CRD is served")
    return f"{plural}.{GROUP}"


@pytest.mark.long
@pytest.mark.case("trap-23")
def test_crd_that_drops_a_stored_version_is_skipped_with_its_resources(engine: Engine, kube: Kube) -> None:
    name, crd_name = "apply-dropped-version", f"droppeds.{GROUP}"
    crd = custom_resource_definition(GROUP, "Dropped")

    def write(*versions: str, size: int) -> None:
        resource = in_version(custom_resource(GROUP, "Dropped", "a", size=size), versions[-1])
        engine.repository.addon(
            name, with_versions(crd, *versions), resource, config_map("x", data={"size": str(size)})
        )

    write("v1alpha1", size=1)
    engine.sync().assert_synced()
    write("v1alpha1", "v1", size=1)
    engine.sync().assert_synced()
    before = kube.get("crd", crd_name)
    write("v1", size=2)
    run = engine.sync()[name]

    item = run.item(f"CustomResourceDefinition {crd_name}")
    assert (item.action, item.verdict, item.blockers.immutable_fields) == ("blocked", "verified", ["spec.versions"])
    assert item.code == Code.STORED_VERSION_IN_USE
    assert "Keep version v1alpha1 in the source" in item.message
    assert (run.result.phase, run.result.code) == ("Error", Code.OBJECTS_SKIPPED)
    assert crd_name in run.error
    after = kube.get("crd", crd_name)
    assert (uid(after), after["spec"]) == (uid(before), before["spec"])
    resource = run.item(f"Dropped {name}/a")
    assert (resource.action, resource.blockers.blocked_by) == ("blocked", item.key)
    assert kube.get(crd_name, "a", name)["spec"]["size"] == 1
    assert kube.get("configmap", "x", name)["data"] == {"size": "2"}


@pytest.mark.long
@pytest.mark.case("trap-26")
def test_object_keeps_its_identity_in_a_new_api_version(engine: Engine, kube: Kube) -> None:
    name, crd = "apply-new-version", install_crd(kube, "Moved", "v1beta1", "v1")
    resource = custom_resource(GROUP, "Moved", "a", size=1)

    def uids() -> list[str]:
        return [uid(kube.get(crd, "a", name)), uid(kube.get("hpa", "scaler", name))]

    engine.repository.addon(name, in_version(resource, "v1beta1"), autoscaler("v1"))
    engine.sync().assert_synced()
    before = uids()
    engine.repository.addon(name, resource, autoscaler("v2"))

    for run in (engine.preview(), engine.sync().assert_synced()):
        actions = run[name].actions
        assert actions.pop(f"Namespace {name}") == "unchanged"
        assert set(actions) == {f"Moved {name}/a", f"HorizontalPodAutoscaler {name}/scaler"}
        assert set(actions.values()) <= {"adopt", "update"}
        assert run[name].plan.missing_objects == []
    assert uids() == before
    entries = {entry["kind"]: (entry["version"], entry["uid"]) for entry in kube.addon(name)["status"]["objects"]}
    assert [entries["Moved"], entries["HorizontalPodAutoscaler"]] == [("v1", before[0]), ("v2", before[1])]
    assert set(engine.preview()[name].actions.values()) == {"unchanged"}


@pytest.mark.long
@pytest.mark.case("trap-26")
def test_object_in_unserved_version_is_reported_and_not_treated_as_deleted(engine: Engine, kube: Kube) -> None:
    name, crd = "apply-unserved-version", install_crd(kube, "Retired", "v1beta1", "v1")
    title = f"Retired {name}/a"
    engine.repository.addon(
        name, in_version(custom_resource(GROUP, "Retired", "a", size=1), "v1beta1"), config_map("x")
    )
    engine.sync().assert_synced()
    unserved = with_versions(custom_resource_definition(GROUP, "Retired"), "v1beta1", "v1", unserved="v1beta1")
    kube.patch("crd", crd, {"spec": unserved["spec"]})
    wait_until(lambda: not kube.serves(f"retireds.v1beta1.{GROUP}"), "the old version is no longer served")

    item = engine.sync()[name].item(title)

    assert (item.action, item.code) == ("blocked", Code.API_VERSION_NOT_SERVED)
    assert item.message.endswith(": v1")

    engine.repository.addon(name, config_map("x"), prune=False)
    run = engine.sync()[name]

    assert run.kept == {title: Code.PRUNE_DISABLED}
    assert run.plan.missing_objects == []
    assert kube.inventory(name)[title] == "stale"
    assert kube.find(crd, "a", name)


@pytest.mark.long
@pytest.mark.case("trap-27")
def test_inventory_drops_stale_object_whose_crd_was_deleted(engine: Engine, kube: Kube) -> None:
    name, crd = "apply-deleted-crd", install_crd(kube, "Deleted", "v1")
    title = f"Deleted {name}/a"
    engine.repository.addon(name, custom_resource(GROUP, "Deleted", "a", size=1), config_map("x"))
    engine.sync().assert_synced()
    kube.delete("crd", crd)
    wait_until(lambda: not kube.serves(crd), "the kind is no longer served")
    engine.repository.addon(name, config_map("x"))

    assert [str(key) for key in engine.preview()[name].plan.missing_objects] == [title]
    engine.sync().assert_synced()
    assert title not in kube.inventory(name)


@pytest.mark.case("trap-27")
def test_preview_explains_kind_or_version_removed_from_kubernetes(engine: Engine, kube: Kube) -> None:
    name, server = "apply-removed-api", kube.request("GET", "/version")
    policy = {"apiVersion": "policy/v1beta1", "kind": "PodSecurityPolicy", "metadata": {"name": "restricted"}}
    engine.repository.addon(name, policy, in_version(autoscaler("v2"), "v2beta2"))

    items = {item.key.kind: item for item in engine.preview()[name].plan.items}

    item, version = items["PodSecurityPolicy"], f"v{server['major']}.{server['minor']}"
    assert (item.action, item.verdict, item.code) == ("blocked", "verified", Code.KIND_NOT_SUPPORTED)
    assert all(text in item.message for text in ("PodSecurityPolicy", "policy/v1beta1", version)), item.message
    assert items["HorizontalPodAutoscaler"].code == Code.API_VERSION_NOT_SERVED
    assert items["HorizontalPodAutoscaler"].message.endswith(": v2, v1")
