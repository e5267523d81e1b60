"""An invalid manifest fails its add-on in the preview and in the sync, before any object is written."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from tests.support.chart_repository import write_chart
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom, namespace

DIFFERENT_VALUES = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: a\n  k: b\n"
EQUAL_VALUES = DIFFERENT_VALUES.replace("k: b", "k: a")
VALID = json.dumps(config_map("valid"))
OLD_BUDGET = json.dumps({"apiVersion": "policy/v1beta1", "kind": "PodDisruptionBudget", "metadata": {"name": "old"}})
KUSTOMIZED = {"kustomization.yaml": "resources: [a.yaml]\n"}
NAMESPACED = {"kustomization.yaml": "namespace: render-unknown-kind\nresources: [a.yaml]\n"}

SOURCES = {
    "render-duplicate": {"a.yaml": DIFFERENT_VALUES},
    "render-equal": {"a.yaml": EQUAL_VALUES},
    "render-built-duplicate": {"a.yaml": DIFFERENT_VALUES, **KUSTOMIZED},
    "render-built-equal": {"a.yaml": EQUAL_VALUES, **KUSTOMIZED},
    "render-empty-map": {"a.yaml": f"{VALID}\n---\n{{}}\n"},
    "render-string": {"a.yaml": f"{VALID}\n---\nonly words\n"},
    "render-unserved": {"a.yaml": f"{VALID}\n---\n{OLD_BUDGET}\n"},
    "render-unknown-kind": {"a.yaml": json.dumps(custom("unknown.example.com", "Unknown", "lost")), **NAMESPACED},
}
SYNCED = ["render-duplicate", "render-string", "render-unserved", "render-unknown-kind"]
"""The other add-ons fail at the same stage as one of these, so they are only previewed."""


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine]) -> tuple[Run, Run]:
    """A preview and a sync."""
    engine = new_engine()
    repository = engine.repository
    for addon, files in SOURCES.items():
        repository.define(addon)
        for name, text in files.items():
            repository.write(f"{addon}/{name}", text)
    write_chart(repository.path, "chart", "1.0.0", {"templates/a.yaml": VALID})
    repository.write("values.yaml", "a: 1\nb: 2\na: 3\n")
    repository.define("render-values", git={"path": "chart", "valuesFiles": ["values.yaml"]})
    return engine.preview(), engine.sync(only=SYNCED)


def case(number: str, addon: str, message: str) -> object:
    return pytest.param(addon, message, id=addon, marks=pytest.mark.case(number))


@pytest.mark.parametrize(
    ("addon", "message"),
    [
        case("B05", "render-duplicate", "render-duplicate/a.yaml:7: the key k stands twice"),
        case("B05", "render-equal", "render-equal/a.yaml:7: the key k stands twice"),
        case("B05", "render-built-duplicate", "duplicate: a file has the key k twice in one mapping, in line 7"),
        case("B05", "render-built-equal", "render-built-equal: a file has the key k twice"),
        case("B05", "render-values", "values.yaml:3: the key a stands twice"),
        case("B17", "render-empty-map", "render-empty-map/a.yaml, document 2"),
        case("B17", "render-string", "render-string/a.yaml, document 2"),
        case("B06", "render-unserved", "of policy/v1beta1 is not served by this cluster. It serves v1"),
        case("B08", "render-unknown-kind", "Unknown of unknown.example.com/v1 is not served by this cluster"),
    ],
)
def test_invalid_manifest_is_reported_with_its_location(runs: tuple[Run, Run], addon: str, message: str) -> None:
    for run in runs if addon in SYNCED else runs[:1]:
        assert run.phases[addon] == "Error"
        assert message in run.why(addon)


def test_addon_with_invalid_manifest_writes_no_object(runs: tuple[Run, Run]) -> None:
    preview, sync = runs

    assert not preview.requests.writes
    assert not sync.requests.writes.on_objects


@pytest.mark.case("B06")
def test_preview_shows_valid_objects_next_to_one_with_an_unserved_version(runs: tuple[Run, Run]) -> None:
    preview, _ = runs

    assert "PodDisruptionBudget render-unserved/old" in preview.why("render-unserved")
    assert preview["render-unserved"].actions["ConfigMap render-unserved/valid"] == "create"


def depending(name: str, *dependencies: str) -> Object:
    references = ", ".join(f"/ConfigMap/render-order/{dependency}" for dependency in dependencies)
    return config_map(name, annotations={"rendimiento.ai/depends-on": references})


UNORDERABLE = {
    "render-order-unknown": (
        [depending("a", "b", "missing"), depending("b", "foreign"), config_map("c")],
        [
            "depends-on names what is no other object of this add-on",
            "ConfigMap render-order/a -> ConfigMap render-order/missing",
            "ConfigMap render-order/b -> ConfigMap render-order/foreign",
        ],
    ),
    "render-order-self": (
        [depending("d", "d")],
        ["no other object", "ConfigMap render-order/d -> ConfigMap render-order/d"],
    ),
    "render-order-cycle": (
        [depending("e", "f"), depending("f", "e")],
        [
            "a cycle, each comes after the next: ConfigMap render-order/e -> ConfigMap render-order/f (depends-on) "
            "-> ConfigMap render-order/e (depends-on)"
        ],
    ),
    "render-order-twice": (
        [config_map("g"), config_map("h"), config_map("g", data={"key": "other"})],
        [
            "ConfigMap render-order/g: is in the source twice: ",
            "render-order-twice/objects.yaml, document 1 and ",
            "render-order-twice/objects.yaml, document 3",
        ],
    ),
}


def test_dependency_errors_and_duplicate_objects_fail_before_any_write(engine: Engine, kube: Kube) -> None:
    """Two of the add-ons are already installed, and their old objects must not be pruned."""
    kube.create(namespace("render-order"))
    for addon in ("render-order-cycle", "render-order-twice"):
        engine.repository.addon(addon, config_map(addon), namespace="render-order")
    engine.sync().synced()
    for addon, (objects, _) in UNORDERABLE.items():
        engine.repository.addon(addon, *objects, namespace="render-order")

    for run in (engine.preview(), engine.sync()):
        for addon, (_, parts) in UNORDERABLE.items():
            assert run.phases[addon] == "Error"
            assert [part for part in parts if part not in run[addon].outcome.error] == [], run.output
        assert not run.requests.writes.on_objects
