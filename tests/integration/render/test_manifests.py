"""Plain YAML sources: document streams, lists and scalars reach the API server as kubectl would send them."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import dataclass

import pytest

from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource, custom_resource_definition, namespace

ADDON = "render-manifests"
GROUP = "manifests.render.example.com"

STREAM = """\
apiVersion: v1
kind: ConfigMap
metadata:
  name: first
data:
  text: |
    ---
    -----BEGIN X-----
    # ---
    end
--- # second
apiVersion: v1
kind: ConfigMap
metadata:
  name: second
data:
  text: "a --- b"
...
---  \t
apiVersion: v1
kind: ConfigMap
metadata:
  name: third
data:
  text: 'c'
"""
SPARSE_FILES = {
    "empty-documents.yaml": "---\n# Source: x\n---\n\n--- null\n---\n" + json.dumps(config_map("sparse")) + "\n---\n",
    "comments.yaml": "# only\n# comments\n",
    "byte-order-mark.yaml": "\ufeff" + json.dumps(config_map("after-bom")),
}
EXPECTED = {
    *(f"Namespace {name}" for name in (ADDON, "render-listed")),
    *(f"ConfigMap {ADDON}/{name}" for name in ("first", "second", "third", "sparse", "after-bom")),
    *(f"ConfigMap {ADDON}/{name}" for name in ("typed-item", "outer-item", "inner-item")),
    *(f"Pod {ADDON}/{name}" for name in ("old-octal", "new-octal")),
    "ConfigMap render-listed/item",
    f"CustomResourceDefinition allowlists.{GROUP}",
    f"AllowList {ADDON}/one",
}


def pod_with_mode(name: str, mode: str) -> str:
    """Return a Pod as YAML text, because the notation of the mode matters."""
    return f"""\
---
apiVersion: v1
kind: Pod
metadata:
  name: {name}
  annotations: {{example.com/mode: "0644"}}
spec:
  containers: [{{name: main, image: none}}]
  volumes:
  - name: one
    projected:
      defaultMode: {mode}
      sources: [{{downwardAPI: {{items: [{{path: name, fieldRef: {{fieldPath: metadata.name}}}}]}}}}]
"""


def allow_list_crd() -> Object:
    """Return a CRD whose kind ends in `List` and has an `items` field."""
    crd = custom_resource_definition(GROUP, "AllowList")
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    schema["properties"]["items"] = {"type": "array", "items": {"type": "string"}}
    return crd


def list_of(*items: Object, kind: str = "List") -> Object:
    return {"apiVersion": "v1", "kind": kind, "items": list(items)}


@dataclass(frozen=True)
class Runs:
    preview: Run
    first: Run
    second: Run


@pytest.fixture(scope="module")
def runs(new_engine: Callable[[], Engine]) -> Runs:
    engine = new_engine()
    engine.repository.addon(
        ADDON,
        allow_list_crd(),
        custom_resource(GROUP, "AllowList", "one", size=1),
        list_of(namespace("render-listed"), config_map("item", "render-listed")),
        list_of({"metadata": {"name": "typed-item"}, "data": {"key": "value"}}, kind="ConfigMapList"),
        list_of(config_map("outer-item"), list_of(config_map("inner-item"))),
        config_map("unknown-hook", annotations={"helm.sh/hook": "after-lunch"}),
    )
    pods = pod_with_mode("old-octal", "0644") + pod_with_mode("new-octal", "0o644")
    for name, text in {"stream.yaml": STREAM, "pods.yaml": pods, **SPARSE_FILES}.items():
        engine.repository.write(f"{ADDON}/{name}", text)
    return Runs(engine.preview(), engine.sync().assert_synced(), engine.sync().assert_synced())


@pytest.mark.case("B11", "B17")
def test_lists_are_expanded_and_empty_documents_are_skipped(runs: Runs, kube: Kube) -> None:
    assert runs.preview[ADDON].actions == dict.fromkeys(EXPECTED, "create")
    assert not runs.preview.requests.writes
    assert kube.inventory(ADDON) == dict.fromkeys(EXPECTED, "applied")
    assert runs.second.counts(ADDON) == {"unchanged": len(EXPECTED)}
    assert not runs.second.requests.writes.on_objects


@pytest.mark.case("B16")
@pytest.mark.usefixtures("runs")
def test_stream_is_split_only_at_document_markers(kube: Kube) -> None:
    values = [kube.get("configmap", name, ADDON)["data"]["text"] for name in ("first", "second", "third")]

    assert values == ["---\n-----BEGIN X-----\n# ---\nend\n", "a --- b", "c"]


@pytest.mark.case("B14")
def test_octal_modes_are_read_as_kubectl_reads_them(runs: Runs, kube: Kube) -> None:
    for name in ("old-octal", "new-octal"):
        pod = kube.get("pod", name, ADDON)
        assert pod["spec"]["volumes"][0]["projected"]["defaultMode"] == 0o644
        assert pod["metadata"]["annotations"]["example.com/mode"] == "0644"
    assert "defaultMode: 420" in runs.preview.output


@pytest.mark.case("B04")
def test_object_with_unknown_hook_is_skipped_with_a_warning(runs: Runs, kube: Kube) -> None:
    assert "skipped because of unknown hook event after-lunch" in runs.preview.output
    assert kube.find("configmap", "unknown-hook", ADDON) is None


@pytest.mark.case("B11")
@pytest.mark.usefixtures("runs")
@pytest.mark.long
def test_custom_resource_with_items_field_is_reported_instead_of_dropped(engine: Engine) -> None:
    """The API server reads any object with `items` as a list and rejects it."""
    engine.repository.addon("render-items", {**custom_resource(GROUP, "AllowList", "two", size=2), "items": []})

    run = engine.sync()

    assert run["render-items"].actions.keys() == {"Namespace render-items", "AllowList render-items/two"}
    assert run.phases["render-items"] == "Error"
    assert "AllowList render-items/two" in run.message("render-items")


@pytest.mark.case("B14")
@pytest.mark.long
def test_invalid_octal_mode_is_an_error_that_names_the_field(engine: Engine, kube: Kube) -> None:
    engine.repository.define("render-octal")
    engine.repository.write("render-octal/pod.yaml", pod_with_mode("not-octal", "0800"))

    run = engine.sync()

    assert run.phases["render-octal"] == "Error"
    assert "Pod render-octal/not-octal" in run.message("render-octal")
    assert "defaultMode" in run.message("render-octal")
    assert kube.find("pod", "not-octal", "render-octal") is None
