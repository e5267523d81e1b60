"""The render cache.

Each render has two entries. The first is keyed by the inputs and lists the capabilities that the source uses. The
second is keyed by the inputs and the values of these capabilities, and contains the documents. An unrelated change in
the cluster, or the installation of the add-on's own CRDs, therefore does not cause a cache miss.

Renders that use `lookup` or generated values are not cached. If such renders were cached, clusters that share a cache
would share passwords, and a recreated Secret would get its old values.
"""

from __future__ import annotations

import hashlib
import json
from typing import Any

from ...common.cache import CacheDirectory
from ...common.codec import canonical_json, decode, encode
from ...tools.helm.analysis import Capabilities, CapabilityUsage
from ..sources.base import PreparedRender, RenderResult

RENDER_SCHEMA_VERSION = 2
"""Part of the cache keys and of `status.renderKey`. Increment it when the same inputs produce different objects."""

_USAGE_AREA = "capability_usage"
_RESULT_AREA = "render_results"


def render_with_cache(
    source_kind: str, prepared_render: PreparedRender, capabilities: Capabilities, cache: CacheDirectory
) -> tuple[RenderResult, bool]:
    """Render the source, or reuse a cached render.

    Returns:
        The render result, and a flag that is True if the result came from the cache.
    """
    if not prepared_render.cacheable:
        return prepared_render.render(), False
    key = _digest([RENDER_SCHEMA_VERSION, source_kind, prepared_render.inputs])
    if usage := _read(cache, _USAGE_AREA, key, CapabilityUsage):
        used = usage.evaluate(capabilities)
        cached = _read(cache, _RESULT_AREA, _digest([key, used]), RenderResult)
        # The usage entry may be from another cluster, for which the chart rendered different CRDs.
        if cached and cached.capability_usage.evaluate(capabilities) == used:
            return cached, True
    result = prepared_render.render()
    if not result.uses_lookup and not result.second_render:
        _write(cache, _RESULT_AREA, _digest([key, result.capability_usage.evaluate(capabilities)]), result)
        _write(cache, _USAGE_AREA, key, result.capability_usage)
    return result, False


def _digest(value: Any) -> str:
    return hashlib.sha256(canonical_json(value)).hexdigest()


def _read(cache: CacheDirectory, area: str, key: str, value_type: Any) -> Any:
    content = cache.read(area, key)
    try:
        return decode(value_type, json.loads(content)) if content is not None else None
    except (ValueError, TypeError, KeyError):
        return None


def _write(cache: CacheDirectory, area: str, key: str, value: Any) -> None:
    cache.write(area, key, json.dumps(encode(value), separators=(",", ":"), ensure_ascii=False).encode())
