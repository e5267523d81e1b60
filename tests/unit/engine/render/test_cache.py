"""Tests for the render cache."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.cache import find_or_render
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import Preparation, Rendered
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import SourceObject
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import Asked, ClusterFacts

EMPTY = ClusterFacts("v1")
WITH_X = EMPTY.with_kinds(["x/v1"])
WITH_Y = EMPTY.with_kinds(["y/v1"])


@dataclass
class Chart:
    """A fake source that checks for x/v1 and y/v1. With ``brings``, it provides y/v1 if x/v1 is served."""

    cache: CacheFolder
    keep: bool = True
    brings: bool = False
    asks: tuple[str, ...] | None = ("x/v1", "y/v1")
    connected: bool = False
    second: list[SourceObject] = field(default_factory=list)
    made: list[ClusterFacts] = field(default_factory=list)

    def on(self, cluster: ClusterFacts, values: Any = None) -> dict[str, Any]:
        """Return the cached or new render for a cluster."""

        def render() -> Rendered:
            self.made.append(cluster)
            brings = ("y/v1",) if self.brings and "x/v1" in cluster.api_versions else ()
            served = cluster.with_kinds(brings).api_versions
            document = SourceObject({"served": sorted(served)}, "a.yaml")
            asked = Asked(self.asks, brings=brings)
            return Rendered([document], ["warned"], asked, self.second, connected=self.connected)

        found, from_cache = find_or_render(
            "chart", Preparation({"values": values}, "r", render, self.keep), cluster, self.cache
        )
        assert from_cache is (not self.made or self.made[-1] is not cluster or len(self.made) == self._before)
        self._before = len(self.made)
        assert (found.warnings, found.documents[0].source) == (["warned"], "a.yaml")
        return found.documents[0].manifest

    _before: int = 0


@pytest.fixture
def cache(tmp_path: Path) -> CacheFolder:
    return CacheFolder.open(str(tmp_path / "cache"))


def test_renders_once_for_equal_inputs_and_capabilities(cache: CacheFolder) -> None:
    chart = Chart(cache)
    for cluster, values, made in (
        (EMPTY, 1, 1), (EMPTY, 1, 1), (EMPTY.with_kinds(["z/v1"]), 1, 1), (EMPTY, 2, 2), (WITH_X, 1, 3), (EMPTY, 1, 3)
    ):  # fmt: skip
        chart.on(cluster, values)
        assert len(chart.made) == made


def test_installing_own_crds_does_not_invalidate_cached_render(cache: CacheFolder) -> None:
    chart = Chart(cache, brings=True)
    first = chart.on(WITH_X)
    assert chart.on(WITH_X.with_kinds(["y/v1"])) == first
    assert len(chart.made) == 1


def test_cached_render_is_not_reused_for_different_capabilities(cache: CacheFolder) -> None:
    """The CRDs that a chart provides depend on the cluster, and clusters share a cache."""
    chart = Chart(cache, brings=True)
    assert chart.on(WITH_Y) == {"served": ["y/v1"]}
    assert chart.on(WITH_X) == {"served": ["x/v1", "y/v1"]}
    assert chart.on(EMPTY) == {"served": []}


OTHER = [SourceObject({"served": "made up"}, "a.yaml")]


@pytest.mark.parametrize("what", [{"keep": False}, {"connected": True}, {"second": OTHER}])
def test_does_not_cache_connected_generated_or_uncacheable_render(cache: CacheFolder, what: dict[str, Any]) -> None:
    chart = Chart(cache, **what)
    chart.on(EMPTY)
    chart.on(EMPTY)
    assert len(chart.made) == 2
    assert not list(cache.path.rglob("*"))


@pytest.mark.parametrize("damage", [b"", b"[1]", b"null", b"{"])
def test_renders_again_when_cache_entry_is_corrupt(cache: CacheFolder, damage: bytes) -> None:
    chart = Chart(cache)
    first = chart.on(EMPTY)
    for area in ("asked", "renders"):
        for file in (cache.path / area).iterdir():
            cache.write(area, file.name, damage)
    assert chart.on(ClusterFacts("v1")) == first
    assert len(chart.made) == 2
