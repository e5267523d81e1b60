"""Helpers to write and render small charts."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.helm import HelmSource
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import Rendered
from tests.component.engine.workshop import Workshop

CRD = json.dumps(
    {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "things.x.io"},
        "spec": {"group": "x.io", "names": {"kind": "Thing"}, "versions": [{"name": "v1", "served": True}]},
    }
)


def chart(files: Mapping[str, str], at: str = "c", **metadata: str) -> dict[str, str]:
    head = "".join(f"{key}: {value}\n" for key, value in {"apiVersion": "v2", "name": "c", "version": "1.0.0"}.items())
    extra = "".join(f"{key}: {value}\n" for key, value in metadata.items())
    return {f"{at}/Chart.yaml": head + extra, **{f"{at}/{path}": text for path, text in files.items()}}


def show(expression: str, name: str = "shown") -> str:
    return f'{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}, data: {{it: "{{{{ {expression} }}}}"}}}}\n'


def rendered(workshop: Workshop, files: Mapping[str, str] | None = None, **fields: Any) -> Rendered:
    if files is not None:
        workshop.repository.commit(files)
    return HelmSource().prepare(workshop.request(**{"git": {"path": "c"}, **fields})).render()


def shown(made: Rendered) -> dict[str, str]:
    """Return the value of each rendered ConfigMap by name."""
    manifests = [document.manifest for document in made.documents if document.manifest["kind"] == "ConfigMap"]
    return {manifest["metadata"]["name"]: manifest["data"]["it"] for manifest in manifests}
