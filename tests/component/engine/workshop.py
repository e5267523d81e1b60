"""Build source requests that use a real git repository and the real binaries."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import Definition
from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Program
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import SourceRequest, Tools
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import ClusterFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.cli import Connection
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.gitops import Repository

CLUSTER = ClusterFacts("v1.37.2", frozenset({"v1", "v1/ConfigMap", "apps/v1", "apps/v1/Deployment"}))


@dataclass
class Workshop:
    """Build source requests for one repository.

    Attributes:
        started: The commands that were run.
        said: The progress messages.
        fake_cluster: The cluster for ``lookup``. By default it is unreachable.
    """

    repository: Repository
    programs: Mapping[str, Path]
    cache: CacheFolder
    work: Path
    started: list[str] = field(default_factory=list)
    said: list[str] = field(default_factory=list)
    too_slow: set[str] = field(default_factory=set)
    seconds: int = 60
    fake_cluster: FakeCluster | None = None

    def request(
        self, *, cluster: ClusterFacts = CLUSTER, allow: frozenset[str] = frozenset(), **fields: Any
    ) -> SourceRequest:
        """Return a request for a definition with these fields. Name and namespace have defaults."""
        definition = Definition.from_json({"name": "web", "namespace": "w", **fields})
        # Equal to Checkout.open(), which would start several git processes for each request.
        checkout = Checkout(self.repository.path, "", self.repository.head())
        tools = Tools(
            cache=self.cache,
            helm=self._program("helm"),
            kustomize=self._program("kustomize"),
            allow=allow,
            work=self.work,
            too_slow=self.too_slow,
            progress=self.said.append,
            connect=self._connect,
        )
        return SourceRequest(definition, checkout, checkout, cluster, tools, CLUSTER.api_versions)

    @contextmanager
    def _connect(self) -> Iterator[Connection]:
        with (self.fake_cluster or FakeCluster(self.work, url="https://127.0.0.1:9")).connect() as connection:
            yield connection

    def _program(self, name: str) -> Callable[[], Program]:
        return partial(Program.find, name, str(self.programs[name]), self.seconds, self.started.append)
