"""CRLF line endings cause a diff only where they change a value."""

from __future__ import annotations

import pytest

from tests.support.engine import Engine
from tests.support.kube import Kube

ADDON = "line-endings"
MANIFEST = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: manifest\ndata:\n  text: |\n    one\n    two\n"
KUSTOMIZATION = {
    "resources": ["manifest.yaml"],
    "configMapGenerator": [{"name": "generated", "files": ["file.txt"]}],
    "generatorOptions": {"disableNameSuffixHash": True},
}


@pytest.mark.case("B25")
def test_committed_crlf_changes_generator_files_but_not_yaml(engine: Engine, kube: Kube) -> None:
    repository = engine.repository
    repository.define(ADDON)
    repository.write(f"{ADDON}/kustomization.yaml", [KUSTOMIZATION])
    repository.write(f"{ADDON}/manifest.yaml", MANIFEST)
    repository.write(f"{ADDON}/file.txt", "one\ntwo\n")
    repository.commit()
    # With this setting, a checkout would convert the line endings.
    repository.git("config", "core.autocrlf", "true")
    engine.sync().assert_synced()
    assert kube.get("configmap", "generated", ADDON)["data"] == {"file.txt": "one\ntwo\n"}

    repository.git("config", "core.autocrlf", "false")
    repository.write(f"{ADDON}/manifest.yaml", MANIFEST.replace("\n", "\r\n"))
    repository.write(f"{ADDON}/file.txt", "one\r\ntwo\r\n")
    preview, run = engine.preview(), engine.sync().assert_synced()

    assert preview.counts(ADDON) == {"updated": 1, "unchanged": 2}
    assert f"ConfigMap {ADDON}/manifest" not in preview.output
    assert "-    one\n-    two\n+    one␍\n+    two␍" in preview.output
    assert [write.name for write in run.requests.writes.on_objects] == ["generated"]
    assert kube.get("configmap", "generated", ADDON)["data"] == {"file.txt": "one\r\ntwo\r\n"}
