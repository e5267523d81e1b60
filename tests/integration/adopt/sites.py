"""Software that helm or kubectl installed, and the repository that adopts it."""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass
from typing import Any

import yaml

from ansible_collections.rendimiento.addons.plugins.module_utils.entry_points.commands import addon_adopt
from local_cluster import Cluster
from tests.support.chart_repository import write_chart
from tests.support.engine import Engine, Result, Run
from tests.support.kube import Kube, Object
from tests.support.objects import config_map, deployment, namespace

OWNER = "rendimiento.ai/addon"
NO_VALIDATION = "--disable-openapi-validation"
SETTINGS = {"templates/settings.yaml": json.dumps(config_map("settings", data={"level": "{{ .Values.level }}"}))}


@dataclass(frozen=True)
class Site:
    """A namespace and a gitops repository. The namespace, the release and the add-on have the same name."""

    name: str
    engine: Engine
    kube: Kube
    cluster: Cluster

    @classmethod
    def create(cls, name: str, engine: Engine, kube: Kube, cluster: Cluster) -> Site:
        engine.repository.commit("first")
        kube.create(namespace(name))
        return cls(name, engine, kube, cluster)

    def helm(self, *arguments: str, values: Object | None = None, **environment: str) -> None:
        command = [str(self.cluster.binaries["helm"]), *arguments, "--namespace", self.name, "--values", "-"]
        environment |= {"HOME": str(self.engine.directory / "helm"), "KUBECONFIG": str(self.cluster.kubeconfig)}
        text = json.dumps(values or {})
        result = subprocess.run(command, env=environment, input=text, capture_output=True, text=True, check=False)
        assert result.returncode == 0, result.stderr

    def install(self, files: dict[str, str], values: Object | None = None, **environment: str) -> None:
        """Commit a chart as the directory `chart`, and install or upgrade the release from it."""
        chart = write_chart(self.engine.repository.path, "chart", "1.0.0", files)
        self.engine.repository.commit()
        # Validation downloads the OpenAPI schema, which is most of the cost of an install.
        self.helm("upgrade", "--install", self.name, str(chart), NO_VALIDATION, values=values, **environment)

    def adopt(self, **options: Any) -> Result:
        return self.engine.call(addon_adopt, diff=True, namespace=self.name, **options)

    def adopt_release(self, **options: Any) -> Result:
        return self.adopt(**{"release": self.name, "chart_path": "chart", **options})

    def sync(self, **options: Any) -> Run:
        """Commit the working tree, including the files that `adopt` wrote, and sync."""
        if self.engine.repository.git("status", "--porcelain"):
            self.engine.repository.commit()
        return self.engine.sync(**options)

    def get(self, kind: str, name: str) -> Object:
        return self.kube.get(kind, name, self.name)

    def read(self, file: str = "") -> Any:
        """Parse a file of the working tree, by default the add-on definition."""
        repository = self.engine.repository
        return yaml.safe_load((repository.path / (file or repository.definition_path(self.name))).read_text())

    def redefine(self, **fields: Any) -> None:
        self.engine.repository.write(self.engine.repository.definition_path(self.name), [self.read() | fields])

    def labeled(self, *objects: Object) -> list[Object]:
        """Return copies of the objects that match `selector`."""
        return [{**item, "metadata": {**item["metadata"], "labels": {"part-of": self.name}}} for item in objects]

    @property
    def selector(self) -> str:
        return f"part-of={self.name}"


def web(variables: Any) -> Object:
    """Return a Deployment with these environment variables."""
    manifest = deployment("web")
    manifest["spec"]["template"]["spec"]["containers"][0] |= {"env": variables, "ports": [{"containerPort": 80}]}
    return manifest
