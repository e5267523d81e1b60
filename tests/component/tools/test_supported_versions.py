"""Tests that a helm or kustomize binary that is too old is reported before it is used."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import AddonDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Executable
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.patches import with_patches
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.pipeline import select_renderer
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import RenderRequest, RenderTools
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import Capabilities
from tests.component.gitops import Repository

CHART = "apiVersion: v2\nname: web\nversion: 1.0.0\n"
FILES = {
    "chart/Chart.yaml": CHART,
    "plain/config.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: web}}",
    "kustomization/kustomization.yaml": "resources: []",
    "helm-charts/kustomization.yaml": "helmCharts: [{name: web, releaseName: web}]",
    "helm-charts/charts/web/Chart.yaml": CHART,
}
SOURCES: dict[str, dict[str, Any]] = {
    "remote-chart": {"helm": {"repo": "https://charts.example.com", "chart": "web", "version": "1.0.0"}},
    "patches": {"git": {"path": "plain"}, "patches": [{"path": "plain/config.yaml"}]},
    **{path: {"git": {"path": path}} for path in ("chart", "kustomization", "helm-charts")},
}


@pytest.fixture(scope="module")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Checkout:
    repository = Repository(tmp_path_factory.mktemp("gitops"))
    repository.commit(FILES)
    return Checkout.open(str(repository.path))


def prepare(checkout: Checkout, work_dir: Path, source: str, helm: str, kustomize: str) -> dict[str, Any]:
    """Return the inputs of a render with binaries that print these versions and support no other command."""

    def binary(name: str, version: str) -> Callable[[], Executable]:
        path = work_dir / name
        path.write_text(f"#!/bin/sh\n[ \"$1\" = version ] && echo '{version}'\n")
        path.chmod(0o755)
        return partial(Executable.find, name, str(path), 60, lambda call: None)

    tools = RenderTools(
        cache=CacheDirectory.open(str(work_dir / "cache")),
        find_helm=binary("helm", helm),
        find_kustomize=binary("kustomize", kustomize),
        allowed_kustomize_features=frozenset({"helm"}),
        work_dir=work_dir,
        timed_out_repositories=set(),
        on_progress=lambda message: None,
        connect=Mock(),
    )
    definition = AddonDefinition.from_json({"name": "web", "namespace": "web", **SOURCES[source]})
    request = RenderRequest(definition, checkout, checkout, Capabilities("v1.34.3"), tools)
    return dict(with_patches(request, select_renderer(request).prepare(request)).inputs)


@pytest.mark.parametrize(
    ("source", "version"),
    [("remote-chart", "v3.14+unreleased"), ("chart", "v3.16.4"), ("chart", "v3.9.0"), ("helm-charts", "v3.16.4")],
)
def test_reports_old_helm_before_using_it(checkout: Checkout, tmp_path: Path, source: str, version: str) -> None:
    with pytest.raises(RenderError) as raised:
        prepare(checkout, tmp_path, source, helm=version, kustomize="v5.8.1")

    assert str(raised.value) == (
        f"{tmp_path}/helm: helm {version} is too old: helm 3.17 or newer is required. "
        "Upgrade helm, or set addon_helm to the path of a newer binary."
    )


@pytest.mark.parametrize(
    ("source", "helm", "kustomize", "message"),
    [
        ("kustomization", "", "{Version:kustomize/v4.5.7 GoOs:linux}", "v4.5.7 is too old: kustomize 5.0 or newer"),
        ("patches", "", "v4.5.7", "v4.5.7 is too old: kustomize 5.0 or newer"),
        ("helm-charts", "v3.19.0", "v5.2.1", "kustomize 5.3 or newer is required for helmCharts."),
        ("helm-charts", "v4.0.0", "v5.8.0", "kustomize 5.8.1 or newer is required for helmCharts with Helm 4."),
    ],
)
def test_reports_old_kustomize_before_using_it(
    checkout: Checkout, tmp_path: Path, source: str, helm: str, kustomize: str, message: str
) -> None:
    with pytest.raises(RenderError, match="set addon_kustomize to the path of a newer binary") as raised:
        prepare(checkout, tmp_path, source, helm, kustomize)

    assert message in str(raised.value)


@pytest.mark.parametrize(
    ("source", "helm", "kustomize"),
    [
        ("kustomization", "", "v5.0.0"),
        ("helm-charts", "v3.17+unreleased", "v5.3.0"),
        ("helm-charts", "v4.0.0-rc.1", "v5.8.1"),
        ("helm-charts", "v4.2.0", "v5.10.0"),
    ],
)
def test_accepts_supported_versions(checkout: Checkout, tmp_path: Path, source: str, helm: str, kustomize: str) -> None:
    inputs = prepare(checkout, tmp_path, source, helm, kustomize)

    assert (inputs.get("helm", ""), inputs["kustomize"]) == (helm, kustomize)
