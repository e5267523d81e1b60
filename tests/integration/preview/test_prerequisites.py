"""Objects whose CRD or namespace does not exist yet: simulated if the same run provides it, and an error otherwise."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource, custom_resource_definition, namespace

GROUP = "simulated.example.com"
PROVIDER, CONSUMER, PROVIDED_NAMESPACE = "simulated-provider", "simulated-consumer", "simulated-provided"
ANNOTATION_LIMIT = 262_144
"""The total size of an object's annotations in bytes, which limits the object size for client-side apply."""


def spec_fields(crd: Object) -> Object:
    fields: Object = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]
    return fields


def database(name: str) -> Object:
    return custom_resource(GROUP, "Database", name, postgresql=None, names=None, size=1, nullable=None)


@dataclass(frozen=True)
class Runs:
    """The preview before the first sync with its Markdown report, and the preview after that sync."""

    preview: Run
    report: str
    after_sync: Run


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine]) -> Runs:
    engine = new_engine()
    crd = custom_resource_definition(GROUP, "Database")
    spec_fields(crd).update(
        postgresql={"type": "object", "properties": {"name": {"type": "string"}}},
        names={"type": "array", "items": {"type": "string"}},
        nullable={"type": "string", "nullable": True},
    )
    engine.repository.define(PROVIDER)
    engine.repository.write(f"{PROVIDER}/1-resource.yaml", [database("main")])
    engine.repository.write(f"{PROVIDER}/2-prerequisites.yaml", [crd, namespace(PROVIDED_NAMESPACE)])
    engine.repository.addon(CONSUMER, database("main"), config_map("guest", PROVIDED_NAMESPACE), dependsOn=[PROVIDER])
    report = engine.directory / "preview.md"
    preview = engine.preview(preview_file=report).assert_succeeded()
    engine.sync().assert_synced()
    return Runs(preview, report.read_text(), engine.preview().assert_succeeded())


@pytest.mark.case("B23", "trap-13")
def test_simulates_objects_whose_crd_or_namespace_the_run_provides(runs: Runs) -> None:
    for title in (f"Database {PROVIDER}/main", f"Database {CONSUMER}/main", f"ConfigMap {PROVIDED_NAMESPACE}/guest"):
        assert f"+++ after: {title} (create, simulated)" in runs.preview.output
    assert runs.preview.counts(PROVIDER) == {"created": 4}
    assert "simulated" in runs.preview.message(CONSUMER).replace(PROVIDER, "")
    item = runs.preview[PROVIDER].item(f"Database {PROVIDER}/main")
    assert item.code == Code.CRD_PENDING
    assert f"{GROUP}/v1" in item.message
    assert item.message in runs.report


@pytest.mark.case("B23", "trap-13")
def test_applies_simulated_objects_after_their_prerequisites(runs: Runs, kube: Kube) -> None:
    assert kube.find("configmap", "guest", PROVIDED_NAMESPACE)
    assert runs.after_sync.counts(PROVIDER) == {"unchanged": 4}
    assert runs.after_sync.counts(CONSUMER) == {"unchanged": 3}


@pytest.mark.case("trap-12")
@pytest.mark.usefixtures("runs")
@pytest.mark.parametrize("addon", [PROVIDER, CONSUMER])
def test_omits_null_in_custom_resource_unless_field_is_nullable(kube: Kube, addon: str) -> None:
    assert kube.get(f"databases.{GROUP}", "main", addon)["spec"] == {"size": 1, "nullable": None}


@pytest.mark.parametrize(
    ("addon", "objects", "code", "fragments"),
    [
        pytest.param(
            "simulated-invalid",
            [custom_resource(GROUP, "Invalid", "one", size="large"), custom_resource_definition(GROUP, "Invalid")],
            Code.SCHEMA_VIOLATION,
            ["Invalid simulated-invalid/one", "spec.size"],
            marks=pytest.mark.case("B23"),
            id="violates-new-schema",
        ),
        pytest.param(
            "simulated-no-crd",
            [custom_resource(GROUP, "Missing", "one")],
            Code.CRD_NOT_INSTALLED,
            ["Missing", f"{GROUP}/v1"],
            marks=pytest.mark.case("B23"),
            id="missing-crd",
        ),
        pytest.param(
            "simulated-no-namespace",
            [config_map("lost", "simulated-missing"), config_map("valid")],
            Code.NAMESPACE_NOT_FOUND,
            ["namespace simulated-missing"],
            marks=pytest.mark.case("trap-18"),
            id="missing-namespace",
        ),
    ],
)
def test_object_that_cannot_be_created_fails_before_any_write(
    engine: Engine, addon: str, objects: list[Object], code: Code, fragments: list[str]
) -> None:
    engine.repository.addon(addon, *objects)

    for run in (engine.preview(), engine.sync()):
        assert run.phases == {addon: "Error"}
        assert [item.code for item in run[addon].plan.blocking_items] == [code]
        for fragment in fragments:
            assert fragment in run.message(addon)
        assert not run.requests.writes.on_objects


@pytest.mark.case("trap-19")
def test_object_in_two_addons_fails_both_before_any_write(engine: Engine) -> None:
    first, second, shared = "duplicate-object-a", "duplicate-object-b", "duplicate-object"
    for addon in (first, second):
        engine.repository.addon(addon, config_map("both"), config_map(addon), namespace=shared, createNamespace=True)

    for run in (engine.preview(), engine.sync()):
        assert run.phases == {first: "Error", second: "Error"}
        for addon, other in ((first, second), (second, first)):
            assert run[addon].codes[f"ConfigMap {shared}/both"] == Code.DUPLICATE_OBJECT
            assert f"ConfigMap {shared}/both" in run.message(addon)
            assert f"here ({addon}/objects.yaml" in run.message(addon)
            assert f"in {other} ({other}/objects.yaml" in run.message(addon)
        assert not run.requests.writes.on_objects


@pytest.mark.case("trap-18")
def test_defaults_only_missing_namespace_and_keeps_namespace_removed_from_source(engine: Engine, kube: Kube) -> None:
    addon, other = "default-placement", "default-placement-other"
    kube.create(namespace(other))
    objects = namespace(addon), config_map("defaulted"), config_map("explicit", other)
    engine.repository.addon(addon, *objects, createNamespace=None)
    engine.sync().assert_synced()
    titles = {f"Namespace {addon}", f"ConfigMap {addon}/defaulted", f"ConfigMap {other}/explicit"}
    assert kube.inventory(addon).keys() == titles
    assert kube.find("configmap", "defaulted", addon)
    assert kube.find("configmap", "explicit", other)

    engine.repository.addon(addon, config_map("defaulted"), createNamespace=None)
    run = engine.sync().assert_synced()

    assert run.counts(addon) == {"unchanged": 1, "pruned": 1, "kept": 1}
    assert "deletionTimestamp" not in kube.get("namespace", addon)["metadata"]
    assert kube.find("configmap", "explicit", other) is None
    assert engine.preview().counts(addon) == {"unchanged": 1, "kept": 1}


@pytest.mark.long
@pytest.mark.case("trap-17")
def test_applies_crd_too_large_for_client_side_apply(engine: Engine, kube: Kube) -> None:
    addon, crd = "oversized-crd", custom_resource_definition(GROUP, "Oversize")
    for number in range(300):
        spec_fields(crd)[f"field{number}"] = {"type": "string", "description": f"Field {number}. " + "x" * 900}
    engine.repository.addon(addon, crd)

    engine.sync().assert_synced()

    live = kube.get("crd", crd["metadata"]["name"])
    assert len(json.dumps(live["spec"])) > ANNOTATION_LIMIT
    assert "annotations" not in live["metadata"]
    assert len(json.dumps(kube.addon(addon))) < 20_000
    assert engine.preview().counts(addon).keys() == {"unchanged"}
    kube.delete("crd", crd["metadata"]["name"], wait=False)
