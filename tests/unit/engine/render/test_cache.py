"""Tests for the render cache."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.cache import render_with_cache
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import PreparedRender, RenderResult
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import SourceObject
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import (
    Capabilities,
    CapabilityUsage,
)

EMPTY = Capabilities("v1")
WITH_X = EMPTY.with_api_versions(["x/v1"])
WITH_Y = EMPTY.with_api_versions(["y/v1"])


@dataclass
class Chart:
    """A fake source that checks for x/v1 and y/v1. With `provides`, it provides y/v1 if x/v1 is served."""

    cache: CacheDirectory
    cacheable: bool = True
    provides: bool = False
    checks: tuple[str, ...] | None = ("x/v1", "y/v1")
    uses_lookup: bool = False
    second: list[SourceObject] = field(default_factory=list)
    renders: list[Capabilities] = field(default_factory=list)

    def render_for(self, cluster: Capabilities, values: Any = None) -> dict[str, Any]:
        """Return the cached or new render for a cluster."""

        def render() -> RenderResult:
            self.renders.append(cluster)
            provides = ("y/v1",) if self.provides and "x/v1" in cluster.api_versions else ()
            served = cluster.with_api_versions(provides).api_versions
            document = SourceObject({"served": sorted(served)}, "a.yaml")
            usage = CapabilityUsage(self.checks, provided_api_versions=provides)
            return RenderResult([document], ["warned"], usage, self.second, uses_lookup=self.uses_lookup)

        result, from_cache = render_with_cache(
            "chart", PreparedRender({"values": values}, "r", render, self.cacheable), cluster, self.cache
        )
        assert from_cache is (not self.renders or self.renders[-1] is not cluster or len(self.renders) == self._before)
        self._before = len(self.renders)
        assert (result.warnings, result.documents[0].source) == (["warned"], "a.yaml")
        return result.documents[0].manifest

    _before: int = 0


@pytest.fixture
def cache(tmp_path: Path) -> CacheDirectory:
    return CacheDirectory.open(str(tmp_path / "cache"))


def test_renders_once_for_equal_inputs_and_capabilities(cache: CacheDirectory) -> None:
    chart = Chart(cache)
    for cluster, values, renders in (
        (EMPTY, 1, 1), (EMPTY, 1, 1), (EMPTY.with_api_versions(["z/v1"]), 1, 1),
        (EMPTY, 2, 2), (WITH_X, 1, 3), (EMPTY, 1, 3),
    ):  # fmt: skip
        chart.render_for(cluster, values)
        assert len(chart.renders) == renders


def test_installing_own_crds_does_not_invalidate_cached_render(cache: CacheDirectory) -> None:
    chart = Chart(cache, provides=True)
    first = chart.render_for(WITH_X)
    assert chart.render_for(WITH_X.with_api_versions(["y/v1"])) == first
    assert len(chart.renders) == 1


def test_cached_render_is_not_reused_for_different_capabilities(cache: CacheDirectory) -> None:
    """The CRDs that a chart provides depend on the cluster, and clusters share a cache."""
    chart = Chart(cache, provides=True)
    assert chart.render_for(WITH_Y) == {"served": ["y/v1"]}
    assert chart.render_for(WITH_X) == {"served": ["x/v1", "y/v1"]}
    assert chart.render_for(EMPTY) == {"served": []}


SECOND_RENDER = [SourceObject({"served": "generated"}, "a.yaml")]


@pytest.mark.parametrize("fields", [{"cacheable": False}, {"uses_lookup": True}, {"second": SECOND_RENDER}])
def test_does_not_cache_connected_generated_or_uncacheable_render(
    cache: CacheDirectory, fields: dict[str, Any]
) -> None:
    chart = Chart(cache, **fields)
    chart.render_for(EMPTY)
    chart.render_for(EMPTY)
    assert len(chart.renders) == 2
    assert not list(cache.path.rglob("*"))


@pytest.mark.parametrize("content", [b"", b"[1]", b"null", b"{"])
def test_renders_again_when_cache_entry_is_corrupt(cache: CacheDirectory, content: bytes) -> None:
    chart = Chart(cache)
    first = chart.render_for(EMPTY)
    for area in ("capability_usage", "render_results"):
        for file in (cache.path / area).iterdir():
            cache.write(area, file.name, content)
    assert chart.render_for(Capabilities("v1")) == first
    assert len(chart.renders) == 2
