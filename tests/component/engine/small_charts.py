"""Helpers to write and render small charts."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.helm import HelmRenderer
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import RenderResult
from tests.component.engine.render_harness import RenderHarness

CRD = json.dumps(
    {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.x.io"},
        "spec": {"group": "x.io", "names": {"kind": "Thing"}, "versions": [{"name": "v1", "served": True}]},
    }
)


def chart_files(files: Mapping[str, str], directory: str = "c", **metadata: str) -> dict[str, str]:
    """Return the files of a chart named `c`. `metadata` is added to `Chart.yaml`."""
    head = "".join(f"{key}: {value}\n" for key, value in {"apiVersion": "v2", "name": "c", "version": "1.0.0"}.items())
    extra = "".join(f"{key}: {value}\n" for key, value in metadata.items())
    return {f"{directory}/Chart.yaml": head + extra, **{f"{directory}/{path}": text for path, text in files.items()}}


def print_template(expression: str, name: str = "shown") -> str:
    """Return the template of a ConfigMap that contains the value of an expression."""
    return f'{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}, data: {{it: "{{{{ {expression} }}}}"}}}}\n'


def render_chart(harness: RenderHarness, files: Mapping[str, str] | None = None, **fields: Any) -> RenderResult:
    """Commit the files, if any, and render the chart in the directory `c`."""
    if files is not None:
        harness.repository.commit(files)
    return HelmRenderer().prepare(harness.request(**{"git": {"path": "c"}, **fields})).render()


def get_printed(result: RenderResult) -> dict[str, str]:
    """Return the value of each rendered ConfigMap by name."""
    manifests = [document.manifest for document in result.documents if document.manifest["kind"] == "ConfigMap"]
    return {manifest["metadata"]["name"]: manifest["data"]["it"] for manifest in manifests}
