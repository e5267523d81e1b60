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
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sync.prepare import render_addon
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    ConnectionOptions,
    build_kubeconfig,
    resolve_credentials,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.discovery import ApiResource
from tests.component.engine.fake_cluster import FakeCluster
from tests.component.gitops import Repository, git_settings
from tests.support.certificates import create_server_tls_context, generate_self_signed
from tests.support.chart_repository import ChartRepository
from tests.support.fake_run import FakeRun, make_config_map
from tests.support.git_server import GitServer
from tests.support.logging_proxy import LoggingProxy

DOMAIN = "proxy-only.test"
"""Go bypasses proxies for loopback addresses, so the servers need host names."""
CHARTS, GIT = f"charts.{DOMAIN}", f"git.{DOMAIN}"
LOOKUP_TEMPLATE = """
apiVersion: v1
kind: ConfigMap
metadata: {name: found}
data: {nodes: '{{ lookup "v1" "Node" "" "" | len }}'}
"""


class Environment:
    """A cluster, a chart repository and a git server, each behind its own proxy."""

    def __init__(
        self, cluster: FakeCluster, charts: ChartRepository, git: GitServer, helm: Path, gitops: Repository
    ) -> None:
        self.api, self.charts, self.git = (LoggingProxy(port) for port in (cluster.port, charts.port, git.port))
        self._credential = cluster.credential
        self._helm = helm
        self._directory = gitops.path.parent
        self._gitops = str(gitops.path)
        self._commit = gitops.commit({"app/a.json": json.dumps(make_config_map("a"))})

    def write_kubeconfig(self, proxy: str | None = None) -> str:
        file = self._directory / f"kubeconfig-{bool(proxy)}"
        file.write_text(json.dumps(build_kubeconfig(replace(self._credential, proxy=proxy))))
        return str(file)

    def render(self, access: ConnectionOptions) -> list[str]:
        """Render a chart and a remote directory with an empty cache, and return the object names or errors."""
        directory = Path(tempfile.mkdtemp(dir=self._directory))
        run = FakeRun(directory / "run")
        run.info.options.helm, run.credentials = str(self._helm), resolve_credentials(access)
        run.info.commit, run.info.repository = self._commit, self._gitops
        run.set_discovery(ApiResource("", "v1", "ConfigMap", "configmaps", True, ("get",), ()))
        run.add(
            "chart", objects=None, git=None, helm={"repo": f"https://{CHARTS}", "chart": "lookup", "version": "1.0.0"}
        )
        run.add("directory", objects=None, git={"path": "app", "repo": f"https://{GIT}/gitops"})
        results = []
        for name in ("chart", "directory"):
            try:
                results += [item.key.name for item in render_addon(run.addon(name)).objects]
            except AddonError as error:
                results.append(f"{error.field}: {error.message}")
        return results

    def pop_requested_hosts(self) -> list[set[str]]:
        """Return the hosts requested through the API, chart and git proxies since the last call."""
        hosts = []
        for proxy in (self.api, self.charts, self.git):
            hosts.append({address.partition(":")[0] for address in proxy.requested_hosts})
            proxy.requested_hosts.clear()
        return hosts


@pytest.fixture
def environment(
    cluster: FakeCluster,
    repository: Repository,
    binary_paths: dict[str, Path],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> Iterator[Environment]:
    for name in ("HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"):
        monkeypatch.delenv(name, raising=False)
        monkeypatch.delenv(name.lower(), raising=False)
    trusted = tmp_path / "trusted.pem"
    tls = create_server_tls_context(generate_self_signed(x509.DNSName(f"*.{DOMAIN}")), trusted)
    monkeypatch.setenv("SSL_CERT_FILE", str(trusted))
    monkeypatch.setenv("GIT_SSL_CAINFO", str(trusted))
    with (
        ChartRepository(tmp_path / "charts", binary_paths["helm"], tls) as charts,
        GitServer(repository.path.parent, tls=tls) as git,
    ):
        charts.add("lookup", "1.0.0", {"templates/a.yaml": LOOKUP_TEMPLATE})
        servers = Environment(cluster, charts, git, binary_paths["helm"], repository)
        with servers.api, servers.charts, servers.git:
            yield servers


@pytest.mark.case("B60")
def test_api_server_charts_and_git_each_use_their_own_proxy(
    environment: Environment, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HTTPS_PROXY", environment.charts.url)
    git_settings(monkeypatch, {"http.proxy": environment.git.url})
    api = environment.api.url
    for access in (
        ConnectionOptions(kubeconfig=environment.write_kubeconfig(api)),
        ConnectionOptions(kubeconfig=environment.write_kubeconfig(), proxy=api),
    ):
        assert environment.render(access) == ["found", "a"]
        assert environment.pop_requested_hosts() == [{"127.0.0.1"}, {CHARTS}, {GIT}]


@pytest.mark.case("B60")
def test_api_server_proxy_is_not_used_for_charts_or_git(
    environment: Environment, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("K8S_AUTH_PROXY", environment.api.url)
    monkeypatch.setenv("KUBECONFIG", environment.write_kubeconfig(environment.api.url))
    unreachable = environment.render(ConnectionOptions())
    assert [text.partition(":")[0] for text in unreachable] == ["helm.repo", "git.repo"]
    # NO_PROXY also disables the proxy from the environment.
    monkeypatch.setenv("HTTPS_PROXY", environment.charts.url)
    monkeypatch.setenv("NO_PROXY", f".{DOMAIN}")
    assert environment.render(ConnectionOptions()) == unreachable
    assert environment.pop_requested_hosts() == [set(), set(), set()]
