"""Tests for separate proxies for the API server, chart repositories and git servers."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest
from cryptography import x509

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import render
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    AccessOptions,
    kubeconfig_of,
    resolve,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import Resource
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.gitops import Repository, git_settings
from tests.component.tools.git.git_server import GitServer
from tests.support.certificates import self_signed, server_tls
from tests.support.chart_repository import ChartRepository
from tests.support.fake_run import FakeRun, config
from tests.support.logging_proxy import LoggingProxy

DOMAIN = "only-a-proxy-knows.test"
"""Go bypasses proxies for loopback addresses, so the servers need host names."""
CHARTS, GIT = f"charts.{DOMAIN}", f"git.{DOMAIN}"
ASKS_THE_CLUSTER = """
apiVersion: v1
kind: ConfigMap
metadata: {name: found}
data: {nodes: '{{ lookup "v1" "Node" "" "" | len }}'}
"""


class Surroundings:
    """A cluster, a chart repository and a git server, each behind its own proxy."""

    def __init__(
        self, cluster: FakeCluster, charts: ChartRepository, git: GitServer, helm: Path, gitops: Repository
    ) -> None:
        self.api, self.charts, self.git = (LoggingProxy(port) for port in (cluster.port, charts.port, git.port))
        self._credential = cluster.credential
        self._helm = helm
        self._folder = gitops.path.parent
        self._gitops = str(gitops.path)
        self._commit = gitops.commit({"app/a.json": json.dumps(config("a"))})

    def kubeconfig(self, proxy: str | None = None) -> str:
        file = self._folder / f"kubeconfig-{bool(proxy)}"
        file.write_text(json.dumps(kubeconfig_of(replace(self._credential, proxy=proxy))))
        return str(file)

    def rendered(self, access: AccessOptions) -> list[str]:
        """Render a chart and a remote directory with an empty cache, and return the object names or errors."""
        folder = Path(tempfile.mkdtemp(dir=self._folder))
        run = FakeRun(folder / "run")
        run.info.options.helm, run.credential = str(self._helm), resolve(access)
        run.info.commit, run.info.repository = self._commit, self._gitops
        run.serves(Resource("", "v1", "ConfigMap", "configmaps", True, ("get",), ()))
        run.add(
            "chart", objects=None, git=None, helm={"repo": f"https://{CHARTS}", "chart": "asks", "version": "1.0.0"}
        )
        run.add("folder", objects=None, git={"path": "app", "repo": f"https://{GIT}/gitops"})
        told = []
        for name in ("chart", "folder"):
            try:
                told += [item.key.name for item in render(run.session, name, print).objects]
            except AddonError as error:
                told.append(f"{error.field}: {error.message}")
        return told

    def asked(self) -> list[set[str]]:
        """Return the hosts requested through the API, chart and git proxies since the last call."""
        found = []
        for proxy in (self.api, self.charts, self.git):
            found.append({place.partition(":")[0] for place in proxy.asked})
            proxy.asked.clear()
        return found


@pytest.fixture
def surroundings(
    cluster: FakeCluster,
    repository: Repository,
    programs: dict[str, Path],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> Iterator[Surroundings]:
    for name in ("HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.lower(), raising=False)
    trusted = tmp_path / "trusted.pem"
    tls = server_tls(self_signed(x509.DNSName(f"*.{DOMAIN}")), trusted)
    monkeypatch.setenv("SSL_CERT_FILE", str(trusted))
    monkeypatch.setenv("GIT_SSL_CAINFO", str(trusted))
    with (
        ChartRepository(tmp_path / "charts", programs["helm"], tls) as charts,
        GitServer(repository.path.parent, tls=tls) as git,
    ):
        charts.add("asks", "1.0.0", {"templates/a.yaml": ASKS_THE_CLUSTER})
        made = Surroundings(cluster, charts, git, programs["helm"], repository)
        with made.api, made.charts, made.git:
            yield made


@pytest.mark.case("B60")
def test_api_server_charts_and_git_each_use_their_own_proxy(
    surroundings: Surroundings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", surroundings.charts.url)
    git_settings(monkeypatch, {"http.proxy": surroundings.git.url})
    api = surroundings.api.url
    for access in (
        AccessOptions(kubeconfig=surroundings.kubeconfig(api)),
        AccessOptions(kubeconfig=surroundings.kubeconfig(), proxy=api),
    ):
        assert surroundings.rendered(access) == ["found", "a"]
        assert surroundings.asked() == [{"127.0.0.1"}, {CHARTS}, {GIT}]


@pytest.mark.case("B60")
def test_api_server_proxy_is_not_used_for_charts_or_git(
    surroundings: Surroundings, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("K8S_AUTH_PROXY", surroundings.api.url)
    monkeypatch.setenv("KUBECONFIG", surroundings.kubeconfig(surroundings.api.url))
    unreachable = surroundings.rendered(AccessOptions())
    assert [text.partition(":")[0] for text in unreachable] == ["helm.repo", "git.repo"]
    # NO_PROXY also disables the proxy from the environment.
    monkeypatch.setenv("HTTPS_PROXY", surroundings.charts.url)
    monkeypatch.setenv("NO_PROXY", f".{DOMAIN}")
    assert surroundings.rendered(AccessOptions()) == unreachable
    assert surroundings.asked() == [set(), set(), set()]
