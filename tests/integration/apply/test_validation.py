"""Unknown fields, API server warnings, and objects that two add-ons define."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.report.model import format_warnings
from tests.integration.apply.manifests import spec_schema, with_container, with_versions
from tests.support.engine import Engine
from tests.support.kube import Kube, wait_until
from tests.support.objects import config_map, custom_resource, custom_resource_definition, deployment, namespace


@pytest.mark.case("B38")
@pytest.mark.parametrize("crds", ["installed", pytest.param("bundled", marks=pytest.mark.long)])
def test_unknown_fields_are_rejected_with_their_path(engine: Engine, kube: Kube, crds: str) -> None:
    name, group = f"apply-unknown-fields-{crds}", f"{crds}.apply.test"
    strict, free = custom_resource_definition(group, "Issuer"), custom_resource_definition(group, "Freeform")
    spec_schema(free)["x-kubernetes-preserve-unknown-fields"] = True
    valid = [custom_resource(group, "Freeform", "valid", size=1, invalid="key")]
    kube.create(namespace(name))
    if crds == "installed":
        kube.create(strict, free)
        wait_until(lambda: kube.serves(f"issuers.{group}") and kube.serves(f"freeforms.{group}"), "the CRDs are served")
    else:
        valid += [strict, free]
    misspelled = with_container(deployment("app", replicas=0), imagePullpolicy="Always")
    invalid = [custom_resource(group, "Issuer", "invalid", size=1, invalid="key"), misspelled]
    engine.repository.addon(name, *invalid, *valid, namespace=name)

    for run in (engine.preview(), engine.sync()):
        issuer, app = run[name].item(f"Issuer {name}/invalid"), run[name].item(f"Deployment {name}/app")
        assert (issuer.action, app.action) == ("blocked", "blocked")
        assert "spec.invalid" in issuer.message
        assert "spec.template.spec.containers[" in app.message
        assert "imagePullpolicy" in app.message
        assert run[name].actions[f"Freeform {name}/valid"] == "create"
        assert not run.requests.writes.on_objects

    engine.repository.addon(name, *valid, namespace=name)
    engine.sync().assert_synced()
    assert kube.get(f"freeforms.{group}", "valid", name)["spec"] == {"size": 1, "invalid": "key"}


@pytest.mark.case("B38")
def test_api_server_warnings_name_the_object(engine: Engine, kube: Kube) -> None:
    name, group = "apply-warnings", "warnings.apply.test"
    warning = f"{group}/v1 Relic is old: use v2"
    crd = with_versions(custom_resource_definition(group, "Relic"), "v2", "v1")
    crd["spec"]["versions"][1] |= {"deprecated": True, "deprecationWarning": warning}
    restricted = namespace(name)
    restricted["metadata"]["labels"] = {"pod-security.kubernetes.io/warn": "restricted"}
    kube.create(restricted, crd)
    wait_until(lambda: kube.serves(f"relics.v1.{group}"), "the CRD is served")
    engine.repository.addon(
        name, custom_resource(group, "Relic", "a", size=1), deployment("app", replicas=0), namespace=name
    )

    lines = format_warnings(engine.preview()[name].plan.items, 20)

    assert f"Relic {name}/a: {warning}" in lines
    assert any(line.startswith(f"Deployment {name}/app: would violate PodSecurity") for line in lines), lines


@pytest.mark.case("trap-19")
@pytest.mark.parametrize(
    ("fields", "phase"),
    [
        pytest.param({}, "Error", id="active"),
        pytest.param({"suspend": True}, "Suspended", id="suspended", marks=pytest.mark.long),
        pytest.param({"manualSync": True}, "Error", id="manual", marks=pytest.mark.long),
    ],
)
def test_object_in_two_addons_stops_both_before_the_first_write(
    engine: Engine, kube: Kube, fields: dict[str, Any], phase: str
) -> None:
    shared = "-".join(["apply-duplicate", *fields]).lower()
    a, b = f"{shared}-a", f"{shared}-b"
    kube.create(namespace(shared))
    engine.repository.addon(a, config_map("disputed"), config_map("of-a"), namespace=shared)
    engine.repository.addon(b, config_map("disputed"), config_map("of-b"), namespace=shared, **fields)

    for run in (engine.preview(), engine.sync()):
        for addon, rival in ((a, b), (b, a)):
            item = run[addon].item(f"ConfigMap {shared}/disputed")
            source, other = f"{addon}/objects.yaml, document 1", f"{rival} ({rival}/objects.yaml, document 1)"
            assert (item.action, item.reason) == ("blocked", Reason(Code.DUPLICATE_OBJECT, source=source, other=other))
        assert run.phases == {a: "Error", b: phase}
        assert not run.requests.writes.on_objects


@pytest.mark.case("trap-19")
def test_missing_object_of_addon_outside_the_run_is_not_created(engine: Engine, kube: Kube) -> None:
    owner, other = "apply-owner", "apply-second-owner"
    engine.repository.addon(owner, config_map("disputed"))
    engine.sync().assert_synced()
    kube.delete("configmap", "disputed", owner)
    engine.repository.addon(other, config_map("disputed"), config_map("own"), namespace=owner)

    for run in (engine.preview(only=[other]), engine.sync(only=[other])):
        item = run[other].item(f"ConfigMap {owner}/disputed")
        assert item.action == "blocked"
        assert item.reason == Reason(Code.OWNED_BY_ADDON, addon=owner, state="is not part of this run")
        assert not run.requests.writes.on_objects
