"""Objects near and above the size limits of the API server."""

from __future__ import annotations

import json

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code
from tests.integration.apply.manifests import spec_schema
from tests.support.engine import Engine, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, custom_resource_definition, namespace

pytestmark = pytest.mark.case("B32")

KIB = 1024
MAX_RESULT_BYTES = 200_000
MAX_PREVIEW_BYTES = 60_000
MAX_ANNOTATION_BYTES = 1000


def assert_small_results(run: Run) -> None:
    assert not [step for step, result in run.results if len(json.dumps(result)) > MAX_RESULT_BYTES]


@pytest.mark.long
def test_large_objects_are_applied_once_without_copies_or_large_results(engine: Engine, kube: Kube) -> None:
    name, group, preview_file = "apply-large", "large.apply.test", engine.directory / "preview.md"

    def write(letter: str) -> list[Object]:
        """Write two ConfigMaps of 300 KiB, and a CRD of 600 KiB in which 75 KB depend on the letter."""
        lines = config_map("lines", data={"dashboard": f"{letter * 4}\n" * (300 * KIB // 5)})
        keys = config_map("keys", data={f"key{number}": letter * 1000 for number in range(300)})
        crd = custom_resource_definition(group, "Tome")
        for number in range(600 * KIB // 500):
            description = (letter if number < 150 else "-") * 500
            spec_schema(crd)["properties"][f"field{number:04}"] = {"type": "string", "description": description}
        engine.repository.addon(name, lines, keys, crd)
        return [lines, keys]

    def sync(*, check: bool) -> Run:
        run = engine.sync(check=check, diff=True, preview_file=preview_file).assert_succeeded()
        assert_small_results(run)
        assert preview_file.stat().st_size <= MAX_PREVIEW_BYTES
        return run

    config_maps = write("x")
    sync(check=True)
    sync(check=False).assert_synced()

    live = [
        kube.get("configmap", "lines", name),
        kube.get("configmap", "keys", name),
        kube.get("crd", f"tomes.{group}"),
    ]
    assert [item["data"] for item in live[:2]] == [item["data"] for item in config_maps]
    assert max(len(json.dumps(item["metadata"].get("annotations", {}))) for item in live) < MAX_ANNOTATION_BYTES
    assert len(json.dumps(kube.addon(name))) < MAX_RESULT_BYTES
    next_sync = sync(check=False)
    assert next_sync.counts(name) == {"unchanged": 4}
    assert not next_sync.requests.writes.on_objects

    write("y")
    assert sync(check=True).counts(name) == {"updated": 3, "unchanged": 1}
    # The large schema would slow down every later request for the OpenAPI documents.
    kube.delete("crd", f"tomes.{group}")


def test_oversized_config_map_is_reported_by_preview_and_blocks_the_sync(engine: Engine, kube: Kube) -> None:
    name = "apply-oversized"
    kube.create(namespace(name))
    oversized = config_map("oversized", data={"text": "x" * (1200 * KIB)})
    engine.repository.addon(name, oversized, config_map("other"), namespace=name)

    for run in (engine.preview(), engine.sync(diff=True)):
        item = run[name].item(f"ConfigMap {name}/oversized")
        assert (item.action, item.verdict, item.code) == ("blocked", "verified", Code.INVALID_OBJECT)
        assert "1200 KiB (limit 1024 KiB)" in item.message
        assert_small_results(run)
    assert kube.find("configmap", "other", name) is None
