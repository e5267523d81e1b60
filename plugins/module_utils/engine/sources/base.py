"""The interfaces between sources, which fetch files, and renderers, which turn files into objects.

Each file in this package fetches from one kind of location: `git.py`, `git_chart.py` and `helm_repository.py`. Each
format has a `Renderer` in `engine/render`: `helm.py`, `kustomize.py` and `plain.py`.

To add a source type:

1. Add its fields to the schema, and a dataclass next to `GitSource` in `addon/definition.py`.
2. Add a file to this package that fetches it.
3. For a new location of charts, such as an OCI registry, return a `Chart` from `resolve_chart` in `render/helm.py`.
   For a new format, implement `Renderer` in `engine/render` and add it to `RENDERERS` in `render/pipeline.py`.

The pipeline then takes care of patches, caching and normalization.
"""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Protocol

from ...addon.definition import AddonDefinition
from ...common.cache import CacheDirectory
from ...common.codec import canonical_json
from ...common.executable import Executable
from ...k8s.manifest.objects import SourceObject
from ...tools.git.repository import Checkout
from ...tools.helm.analysis import Capabilities, CapabilityUsage
from ...tools.helm.cli import ClusterConnection


@dataclass(frozen=True, slots=True)
class RenderTools:
    """The binaries, directories and callbacks that a run provides to sources and renderers.

    Attributes:
        allowed_kustomize_features: A subset of `remote`, `helm` and `plugins`.
        work_dir: A private directory for temporary files.
        timed_out_repositories: The chart repositories that timed out in this run. Other add-ons do not retry them.
        on_progress: Displays a message. Call it before a slow operation.
        connect: Opens a cluster connection for a chart that calls `lookup`.
    """

    cache: CacheDirectory
    find_helm: Callable[[], Executable]
    find_kustomize: Callable[[], Executable]
    allowed_kustomize_features: frozenset[str]
    work_dir: Path
    timed_out_repositories: set[str]
    on_progress: Callable[[str], None]
    connect: Callable[[], AbstractContextManager[ClusterConnection]]


@dataclass(frozen=True, slots=True)
class RenderRequest:
    """The input of a renderer.

    Attributes:
        gitops_checkout: The commit that contains the definition, its values files and its patch files.
        source_checkout: The commit that contains `git.path`. `git.repo` or `git.revision` can select another commit.
        capabilities: The cluster as it will be after the add-on's dependencies are installed.
        served_api_versions: The API versions that the cluster serves now.
    """

    definition: AddonDefinition
    gitops_checkout: Checkout
    source_checkout: Checkout
    capabilities: Capabilities
    tools: RenderTools
    served_api_versions: frozenset[str] = frozenset()


@dataclass(slots=True)
class RenderResult:
    """The rendered documents, before normalization.

    Attributes:
        second_render: All documents of a second render with the same inputs, or empty if both renders are equal.
        uses_lookup: True if the result depends on live objects, so that it cannot be cached.
        incomplete_reason: The reason why a chart that calls `lookup` was rendered offline, if it was.
    """

    documents: list[SourceObject] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    capability_usage: CapabilityUsage = field(default_factory=CapabilityUsage)
    second_render: list[SourceObject] = field(default_factory=list)
    uses_lookup: bool = False
    incomplete_reason: str = ""


@dataclass(frozen=True, slots=True)
class PreparedRender:
    """A render whose inputs are known, so that it can be looked up in the cache before it runs.

    Attributes:
        inputs: JSON data that, together with the cluster capabilities, determines the result.
        revision: The chart name and version, or the short commit ID.
        render: Runs the render. It raises `AddonError` on failure.
        cacheable: False if the result also depends on data outside `inputs`, such as a remote base.
    """

    inputs: dict[str, Any]
    revision: str
    render: Callable[[], RenderResult]
    cacheable: bool = True


@dataclass(frozen=True, slots=True)
class Chart:
    """A Helm chart from any location.

    Attributes:
        cache_key: JSON data that changes whenever the chart changes.
        revision: The chart name and version, or the short commit ID.
        write_to: Writes the chart and its dependencies to an empty directory, and returns the path of the chart.
    """

    cache_key: Any
    revision: str
    write_to: Callable[[Path], Path]


class Renderer(Protocol):
    """A renderer for one source format."""

    kind: str

    def can_render(self, request: RenderRequest) -> bool:
        """Return True if the source has this renderer's format."""

    def prepare(self, request: RenderRequest) -> PreparedRender:
        """Validate the source and collect its inputs. With a warm cache, this must not run helm or kustomize."""


def sleep_until_next_second() -> None:
    """Sleep until the next second starts, so that timestamps differ between two renders."""
    now = time.time()
    time.sleep(math.floor(now) + 1.01 - now)


def get_second_render_if_different(
    documents: list[SourceObject], second_render: list[SourceObject]
) -> list[SourceObject]:
    """Return `second_render`, or an empty list if it equals `documents`."""
    first, second = ([canonical_json(item.manifest) for item in render] for render in (documents, second_render))
    return second_render if first != second else []
