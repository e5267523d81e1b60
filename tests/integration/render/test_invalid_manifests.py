"""An invalid manifest fails its add-on in the preview and in the sync, before any object is written."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.support.chart_repository import write_chart
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource, namespace

DIFFERENT_VALUES = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\ndata:\n  k: a\n  k: b\n"
EQUAL_VALUES = DIFFERENT_VALUES.replace("k: b", "k: a")
VALID = json.dumps(config_map("valid"))
OLD_PDB = json.dumps({"apiVersion": "policy/v1beta1", "kind": "PodDisruptionBudget", "metadata": {"name": "old"}})
KUSTOMIZED = {"kustomization.yaml": "resources: [a.yaml]\n"}
NAMESPACED = {"kustomization.yaml": "namespace: render-unknown-kind\nresources: [a.yaml]\n"}

SOURCES = {
    "render-duplicate": {"a.yaml": DIFFERENT_VALUES},
    "render-equal": {"a.yaml": EQUAL_VALUES},
    "render-built-duplicate": {"a.yaml": DIFFERENT_VALUES, **KUSTOMIZED},
    "render-built-equal": {"a.yaml": EQUAL_VALUES, **KUSTOMIZED},
    "render-empty-map": {"a.yaml": f"{VALID}\n---\n{{}}\n"},
    "render-string": {"a.yaml": f"{VALID}\n---\nonly words\n"},
    "render-unserved": {"a.yaml": f"{VALID}\n---\n{OLD_PDB}\n"},
    "render-unknown-kind": {
        "a.yaml": json.dumps(custom_resource("unknown.example.com", "Unknown", "lost")),
        **NAMESPACED,
    },
}
SYNCED = ["render-duplicate", "render-string", "render-unserved", "render-unknown-kind"]
"""The other add-ons fail at the same stage as one of these, so they are only previewed."""


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine]) -> tuple[Run, Run]:
    """Run a preview and a sync."""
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


def case(number: str, addon: str, code: Code, *fragments: str) -> object:
    return pytest.param(addon, code, fragments, id=addon, marks=pytest.mark.case(number))


@pytest.mark.parametrize(
    ("addon", "code", "fragments"),
    [
        case("B05", "render-duplicate", Code.INVALID_YAML, 'render-duplicate/a.yaml:7: duplicate key "k"'),
        case("B05", "render-equal", Code.INVALID_YAML, 'render-equal/a.yaml:7: duplicate key "k"'),
        case(
            "B05", "render-built-duplicate", Code.RENDER_FAILED, "render-built-duplicate: ", 'line 7: mapping key "k"'
        ),
        case("B05", "render-built-equal", Code.RENDER_FAILED, "render-built-equal: ", 'key "k" already defined'),
        case("B05", "render-values", Code.INVALID_YAML, 'values.yaml:3: duplicate key "a"'),
        case("B17", "render-empty-map", Code.INVALID_OBJECT, "render-empty-map/a.yaml, document 2"),
        case("B17", "render-string", Code.INVALID_OBJECT, "render-string/a.yaml, document 2"),
        case("B06", "render-unserved", Code.PREFLIGHT_FAILED, "policy/v1beta1", "served versions: v1"),
        case("B08", "render-unknown-kind", Code.PREFLIGHT_FAILED, "Unknown", "unknown.example.com/v1", "CRD"),
    ],
)
def test_invalid_manifest_is_reported_with_its_location(
    runs: tuple[Run, Run], addon: str, code: Code, fragments: tuple[str, ...]
) -> None:
    for run in runs if addon in SYNCED else runs[:1]:
        assert (run.phases[addon], run.reason(addon)) == ("Error", code)
        assert [fragment for fragment in fragments if fragment not in run.message(addon)] == [], run.message(addon)


def test_addon_with_invalid_manifest_writes_no_object(runs: tuple[Run, Run]) -> None:
    preview, sync = runs

    assert not preview.requests.writes
    assert not sync.requests.writes.on_objects


@pytest.mark.case("B06")
def test_preview_shows_valid_objects_next_to_one_with_an_unserved_version(runs: tuple[Run, Run]) -> None:
    preview, _ = runs

    assert "PodDisruptionBudget render-unserved/old" in preview.message("render-unserved")
    assert preview["render-unserved"].codes["PodDisruptionBudget render-unserved/old"] == Code.API_VERSION_NOT_SERVED
    assert preview["render-unserved"].actions["ConfigMap render-unserved/valid"] == "create"


def config_map_depending_on(name: str, *dependencies: str) -> Object:
    references = ", ".join(f"/ConfigMap/render-order/{dependency}" for dependency in dependencies)
    return config_map(name, annotations={"rendimiento.ai/depends-on": references})


GRAPH_ERRORS = {
    "render-order-unknown": (
        [config_map_depending_on("a", "b", "missing"), config_map_depending_on("b", "foreign"), config_map("c")],
        [
            "depends-on must refer to other objects of this add-on",
            "ConfigMap render-order/a -> ConfigMap render-order/missing",
            "ConfigMap render-order/b -> ConfigMap render-order/foreign",
        ],
    ),
    "render-order-self": (
        [config_map_depending_on("d", "d")],
        ["other objects", "ConfigMap render-order/d -> ConfigMap render-order/d"],
    ),
    "render-order-cycle": (
        [config_map_depending_on("e", "f"), config_map_depending_on("f", "e")],
        [
            "dependency cycle: ConfigMap render-order/e -> ConfigMap render-order/f (depends-on) "
            "-> ConfigMap render-order/e (depends-on)"
        ],
    ),
    "render-order-twice": (
        [config_map("g"), config_map("h"), config_map("g", data={"key": "other"})],
        [
            "ConfigMap render-order/g: duplicate object in ",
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
    engine.sync().assert_synced()
    for addon, (objects, _) in GRAPH_ERRORS.items():
        engine.repository.addon(addon, *objects, namespace="render-order")

    for run in (engine.preview(), engine.sync()):
        for addon, (_, fragments) in GRAPH_ERRORS.items():
            assert (run.phases[addon], run.reason(addon)) == ("Error", Code.INVALID_OBJECT)
            assert [fragment for fragment in fragments if fragment not in run[addon].result.error] == [], run.output
        assert not run.requests.writes.on_objects
