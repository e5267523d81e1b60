"""Install an add-on with a CRD and a workload, and update its objects in place."""

from __future__ import annotations

import pytest

from tests.integration.apply.manifests import (
    applied_at,
    container_of,
    depending_on,
    in_version,
    ready_at,
    slow_to_start,
    spec_schema,
    uid,
    with_container,
    with_versions,
)
from tests.support.engine import Engine
from tests.support.kube import Kube, Object, conditions
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment


@pytest.mark.smoke
def test_installs_objects_in_dependency_order_and_waits_for_readiness(engine: Engine, kube: Kube) -> None:
    name, group = "apply-install", "install.apply.test"
    operator = with_container(slow_to_start(deployment("operator")), envFrom=[{"configMapRef": {"name": "settings"}}])
    resource = depending_on(custom_resource(group, "Gadget", "first", size=1), f"apps/Deployment/{name}/operator")
    engine.repository.addon(
        name, resource, operator, config_map("settings"), custom_resource_definition(group, "Gadget")
    )

    run = engine.sync().assert_synced()

    written = applied_at(run[name])
    assert (
        written[f"CustomResourceDefinition gadgets.{group}"]
        < written[f"ConfigMap {name}/settings"]
        < written[f"Deployment {name}/operator"]
        < ready_at(kube, name, "operator")
        < written[f"Gadget {name}/first"]
    )
    assert conditions(kube.addon(name)) == {"Synced": "True", "Healthy": "True", "Ready": "True"}
    assert engine.sync().assert_synced().counts(name) == {"unchanged": 5}


@pytest.mark.smoke
def test_update_waits_for_rollout_despite_previous_ready_status(engine: Engine, kube: Kube) -> None:
    name = "apply-update"
    engine.repository.addon(name, deployment("app"))
    engine.sync().assert_synced()

    engine.repository.addon(name, slow_to_start(deployment("app", image="new")))
    run = engine.sync().assert_synced()

    live = kube.get("deployment", "app", name)
    assert run.counts(name) == {"updated": 1, "unchanged": 1}
    assert run[name].result.healthy is True
    assert live["status"]["observedGeneration"] == live["metadata"]["generation"] == 2
    assert [live["status"][field] for field in ("updatedReplicas", "availableReplicas", "replicas")] == [1, 1, 1]


@pytest.mark.long
def test_new_crd_field_or_version_can_be_used_in_the_same_commit(engine: Engine, kube: Kube) -> None:
    operator, user, group = "apply-operator", "apply-operator-user", "operator.apply.test"

    def write(crd: Object, version: str = "v1", **spec: str) -> None:
        resource = in_version(custom_resource(group, "Thing", "one", None, size=1, **spec), version)
        engine.repository.addon(operator, crd, resource)
        engine.repository.addon(user, resource, dependsOn=[operator])

    def live(version: str) -> list[tuple[str, Object]]:
        objects = (kube.get(f"things.{version}.{group}", "one", namespace) for namespace in (operator, user))
        return [(uid(thing), thing["spec"]) for thing in objects]

    crd = custom_resource_definition(group, "Thing")
    write(crd)
    engine.sync().assert_synced()
    uids = [thing_uid for thing_uid, _ in live("v1")]

    spec_schema(crd)["properties"]["shape"] = {"type": "string"}
    write(crd, shape="round")
    preview = engine.preview().assert_succeeded()
    # The API server knows only the old schema, so the preview simulates the change instead of reporting an error.
    for namespace in (operator, user):
        assert f"+++ after: Thing {namespace}/one (update, simulated)" in preview.output
    assert "+  shape: round" in preview.output
    engine.sync().assert_succeeded().assert_synced()
    assert live("v1") == [(thing_uid, {"size": 1, "shape": "round"}) for thing_uid in uids]

    write(with_versions(crd, "v2", "v1"), "v2", shape="square")
    run = engine.sync().assert_succeeded().assert_synced()
    assert live("v2") == [(thing_uid, {"size": 1, "shape": "square"}) for thing_uid in uids]
    assert run.counts(operator) == {"updated": 2, "unchanged": 1}
    assert run.counts(user) == {"updated": 1, "unchanged": 1}


def test_emptied_fields_stay_present_and_empty(engine: Engine, kube: Kube) -> None:
    """A single apply request removes such fields, and the API server rejects it for custom resources."""
    name, group = "apply-emptied", "emptied.apply.test"
    crd = custom_resource_definition(group, "Rack")
    spec_schema(crd)["properties"] |= {
        "limits": {"type": "object", "additionalProperties": {"type": "integer"}},
        "parts": {"type": "array", "items": {"type": "string"}},
    }
    full, empty = {"size": 1, "limits": {"low": 1}, "parts": ["x"]}, {"size": 1, "limits": {}, "parts": []}

    def write(spec: Object, context: Object) -> None:
        workload = with_container(deployment("app", replicas=0), securityContext=context)
        engine.repository.addon(name, crd, custom_resource(group, "Rack", "a", **spec), workload)

    write(full, {"capabilities": {"drop": ["ALL"]}})
    engine.sync().assert_synced()
    assert kube.get(f"racks.{group}", "a", name)["spec"] == full

    write(empty, {})
    preview = engine.preview()
    run = engine.sync().assert_succeeded()

    assert preview.counts(name) == run.counts(name) == {"updated": 2, "unchanged": 2}
    assert {"-    low: 1", "+  limits: {}", "-  - x", "+  parts: []"} <= set(preview.output.splitlines())
    assert not preview.requests.writes
    assert kube.get(f"racks.{group}", "a", name)["spec"] == empty
    assert container_of(kube.get("deployment", "app", name))["securityContext"] == {}
    assert engine.preview().assert_succeeded().counts(name) == {"unchanged": 4}
