"""Build render requests that use a real git repository and the real binaries."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import AddonDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Executable
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import RenderRequest, RenderTools
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import Capabilities
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.cli import ClusterConnection
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.gitops import Repository

CLUSTER = Capabilities("v1.37.2", frozenset({"v1", "v1/ConfigMap", "apps/v1", "apps/v1/Deployment"}))


@dataclass
class RenderHarness:
    """A builder of render requests for one repository.

    Attributes:
        commands: The commands that were run.
        progress: The progress messages.
        fake_cluster: The cluster for `lookup`. By default it is unreachable.
    """

    repository: Repository
    binaries: Mapping[str, Path]
    cache: CacheDirectory
    work_dir: Path
    commands: list[str] = field(default_factory=list)
    progress: list[str] = field(default_factory=list)
    timed_out_repositories: set[str] = field(default_factory=set)
    timeout: int = 60
    fake_cluster: FakeCluster | None = None

    def request(
        self, *, cluster: Capabilities = CLUSTER, allow: frozenset[str] = frozenset(), **fields: Any
    ) -> RenderRequest:
        """Return a request for a definition with these fields. Name and namespace have defaults."""
        definition = AddonDefinition.from_json({"name": "web", "namespace": "w", **fields})
        # Equal to Checkout.open(), which would start several git processes for each request.
        checkout = Checkout(self.repository.path, "", self.repository.head())
        tools = RenderTools(
            cache=self.cache,
            find_helm=self._find_binary("helm"),
            find_kustomize=self._find_binary("kustomize"),
            allowed_kustomize_features=allow,
            work_dir=self.work_dir,
            timed_out_repositories=self.timed_out_repositories,
            on_progress=self.progress.append,
            connect=self._connect,
        )
        return RenderRequest(definition, checkout, checkout, cluster, tools, CLUSTER.api_versions)

    @contextmanager
    def _connect(self) -> Iterator[ClusterConnection]:
        with (self.fake_cluster or FakeCluster(self.work_dir, url="https://127.0.0.1:9")).connect() as connection:
            yield connection

    def _find_binary(self, name: str) -> Callable[[], Executable]:
        return partial(Executable.find, name, str(self.binaries[name]), self.timeout, self.commands.append)
