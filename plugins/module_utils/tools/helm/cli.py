"""Run helm to download charts, check dependencies and render templates.

Each call gets a temporary Helm home, so the user's plugins, repositories, cache and kubeconfig have no effect. Only the
credentials of a chart repository are copied from the user's configuration.

`helm dependency build` is never run, because a chart can make it access any directory on the host.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import tempfile
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ...common.cache import CacheDirectory
from ...common.errors import AddonError, RenderError
from ...common.executable import CommandError, CommandOutput, CommandTimeoutError, Executable
from .analysis import Capabilities
from .errors import parse_cluster_failure, parse_download_error, parse_template_error, strip_cluster_notices
from .repository import ChartDownloadError, ChartIndex, IndexEntry, is_allowed_chart_url, load_repository_credentials

_MINIMUM_VERSION = (3, 17)  # The first version with `helm template --take-ownership`.
_INHERITED_VARIABLES = frozenset({"PATH", "HOME", "TMPDIR", "SSL_CERT_FILE", "SSL_CERT_DIR"})
_PROXY_VARIABLES = frozenset({"http_proxy", "https_proxy", "no_proxy", "all_proxy"})
_REPOSITORY_NAME = "r"
_API_VERSIONS_PER_ARGUMENT = 200  # Linux limits one argument to 128 KiB.
_API_VERSION = re.compile(r"[A-Za-z0-9./_-]+")


class ClusterLookupError(RenderError):
    """A render with cluster access failed for a permanent reason, such as a missing kind or permission."""


def build_cluster_unavailable_error(reason: str, chart: str = "") -> RenderError:
    """Return the error for a temporary cluster failure. The caller must not fall back to an offline render."""
    message = f'the chart uses the "lookup" function, but the cluster is unavailable: {reason}'
    return RenderError(message, subject=chart, hint="try again later")


@dataclass(frozen=True, slots=True)
class ClusterConnection:
    """Cluster access for a chart that calls `lookup`.

    Attributes:
        kubeconfig: A self-contained kubeconfig file.
        impersonated_user: The user to impersonate, or an empty string.
        secrets: The credentials to redact from messages.
    """

    kubeconfig: Path
    impersonated_user: str
    secrets: frozenset[str] = field(repr=False)


@dataclass(frozen=True, slots=True)
class Helm:
    """A helm binary and its cache.

    Attributes:
        work_dir: A private directory for temporary files, which can contain credentials.
    """

    binary: Executable
    cache: CacheDirectory
    work_dir: Path

    def get_version(self) -> str:
        """Return the version, such as `v4.3.1`. Call this before any other method.

        Raises:
            RenderError: The binary is not helm, or is too old.
        """
        environment = _build_environment(self.work_dir)
        version = self.binary.get_version(
            self.cache, "version", "--template", "{{.Version}}", environment=environment, cwd=self.work_dir
        )
        self.binary.require_version(version, _MINIMUM_VERSION)
        return version

    def pull_chart(self, repo: str, chart: str, version: str, on_progress: Callable[[str], None]) -> bytes:
        """Return the archive of exactly this chart version, from the cache or the repository.

        Raises:
            ChartDownloadError: The download failed, or the archive does not match the index.
            AddonError: The index or the user's repository configuration is invalid, or helm timed out.
        """
        repo = repo.rstrip("/")
        if not is_allowed_chart_url(repo):
            message = "only https:// chart repositories are supported"
            raise ChartDownloadError(message, invalid_field="repo", subject=repo, hint="use an https:// URL")
        key = hashlib.sha256(json.dumps([repo, chart, version]).encode()).hexdigest()
        archive = self.cache.read("charts", key)
        if archive is None:
            on_progress(f"downloading chart {chart} {version} from {repo}")
            with _default_subject(repo):
                archive = self._download(repo, chart, version)
            self.cache.write("charts", key, archive)
        return archive

    def check_dependencies(self, chart_dir: Path, dependency_names: Collection[str]) -> None:
        """Check that `charts/` contains a matching version of every dependency.

        `helm template` silently skips a dependency whose version does not match.

        Raises:
            RenderError: A dependency is missing or does not match `Chart.yaml`.
        """
        with _default_subject(chart_dir.name), self._home() as home:
            try:
                output = home.run("dependency", "list", "--max-col-width", "0", "--", str(chart_dir)).stdout
            except CommandError as error:
                raise parse_template_error(error.stderr.replace(f"{chart_dir.parent}/", "")) from error
            table = output.partition("\n\n")[0].splitlines()[1:]
            statuses = [(cells[0].strip(), cells[-1].strip()) for cells in (line.split("\t") for line in table)]
            counts = Counter(name for name, _ in statuses)
            statuses += [(name, "not listed by helm") for name in sorted(set(dependency_names) - counts.keys())]
            for name, status in statuses:
                # Helm reports "too many matches" for two aliased versions of a chart, but renders both.
                if status not in ("ok", "unpacked") and not (status == "too many matches" and counts[name] > 1):
                    raise RenderError(
                        f"dependency {name} in charts/ does not match Chart.yaml: {status}",
                        subject=f"{chart_dir.name}/Chart.yaml",
                        hint="run helm dependency update, and commit Chart.lock or charts/",
                    )

    def template(
        self,
        chart_path: Path,
        *,
        release_name: str,
        namespace: str,
        values_files: Sequence[Path],
        capabilities: Capabilities,
        validate_values: bool = True,
        secrets: Collection[str] = (),
        connection: ClusterConnection | None = None,
        is_helm3: bool = False,
    ) -> CommandOutput:
        """Render a chart directory or archive. Later values files override earlier ones.

        With a `connection`, `lookup` reads live objects and helm discovers the capabilities from the cluster. The
        `secrets` are redacted from errors. Disable `validate_values` if a schema has external references.

        Raises:
            ClusterLookupError: The cluster denied a request or does not serve a kind that the chart needs.
            RenderError: The chart or its values are invalid, or the cluster is unavailable.
        """
        arguments = ["--namespace", namespace, "--include-crds"]
        if connection:
            # Helm does not apply the output, so skip its schema validation and its ownership check of live objects.
            arguments += ["--dry-run=server", "--disable-openapi-validation", "--take-ownership"]
            if is_helm3:
                # Without this flag, Helm 3 runs lookup but takes .Capabilities from its built-in defaults.
                arguments.append("--validate")
            arguments += ["--kubeconfig", str(connection.kubeconfig)]
            if connection.impersonated_user:
                arguments += ["--kube-as-user", connection.impersonated_user]
        else:
            arguments += ["--kube-version", capabilities.kube_version]
            # CRD names are untrusted, and a comma would add another entry.
            served = sorted(filter(_API_VERSION.fullmatch, capabilities.api_versions))
            for start in range(0, len(served), _API_VERSIONS_PER_ARGUMENT):
                arguments += ["--api-versions", ",".join(served[start : start + _API_VERSIONS_PER_ARGUMENT])]
        if capabilities.is_upgrade:
            arguments.append("--is-upgrade")
        if not validate_values:
            arguments.append("--skip-schema-validation")
        for file in values_files:
            arguments += ["--values", str(file)]
        with _default_subject(chart_path.name.removesuffix(".tgz")), self._home() as home:
            try:
                output = home.run(
                    "template", *arguments, "--", release_name, str(chart_path), connected=bool(connection)
                )
            except CommandTimeoutError as error:
                if connection:
                    error.message += '; the chart uses the "lookup" function, so a slow API server can be the cause'
                raise
            except CommandError as error:
                text = error.stderr
                for directory in {str(path.parent) for path in (chart_path, *values_files)}:
                    text = text.replace(f"{directory}/", "")
                all_secrets = [*secrets, *(connection.secrets if connection else ())]
                if connection and (failure := parse_cluster_failure(text, all_secrets)):
                    raise (
                        ClusterLookupError(failure.message)
                        if failure.permanent
                        else build_cluster_unavailable_error(failure.message)
                    ) from error
                raise parse_template_error(text, all_secrets) from error
        return CommandOutput(output.stdout, strip_cluster_notices(output.stderr)) if connection else output

    def _download(self, repo: str, chart: str, version: str) -> bytes:
        with self._home() as home:
            credentials = home.add_repository(repo)
            entry = home.download_index(repo).get_entry(chart, version)
            home.restrict_index(entry)
            target = home.path / "archive"
            target.mkdir()
            arguments = ["--version", version, "--destination", str(target)]
            if credentials.get("insecure_skip_tls_verify"):
                # Helm applies this setting from repositories.yaml only to the index download.
                arguments.append("--insecure-skip-tls-verify")
            try:
                home.run("pull", *arguments, "--", f"{_REPOSITORY_NAME}/{chart}")
            except CommandError as error:
                raise parse_download_error(error.stderr.replace(f"{home.path}/", ""), is_index=False) from error
            archive = next(target.iterdir()).read_bytes()
        entry.verify_archive(archive)
        return archive

    @contextmanager
    def _home(self) -> Iterator[_Home]:
        with tempfile.TemporaryDirectory(prefix="helm-", dir=self.work_dir) as directory:
            yield _Home(self.binary, Path(directory))


@dataclass(frozen=True, slots=True)
class _Home:
    """A temporary Helm home with at most one chart repository."""

    binary: Executable
    path: Path

    def add_repository(self, url: str) -> dict[str, Any]:
        """Configure the repository and return its credentials."""
        credentials = load_repository_credentials(url)
        file = self.path / "repositories.yaml"
        file.touch(mode=0o600)
        file.write_text(
            json.dumps({"apiVersion": "", "repositories": [{"name": _REPOSITORY_NAME, "url": url, **credentials}]})
        )
        return credentials

    def run(self, *arguments: str, connected: bool = False) -> CommandOutput:
        environment = _build_environment(self.path, proxies=not connected)
        return self.binary.run(*arguments, environment=environment, cwd=self.path)

    def download_index(self, url: str) -> ChartIndex:
        try:
            self.run("repo", "update")
        except CommandError as error:
            # Helm prints the cause on stdout.
            text = f"{error.stderr}\n{error.stdout}".replace(f"{self.path}/", "")
            match = re.search(r'from the "\w+" chart repository \(.*?\):\n\t(.*)', text)
            raise parse_download_error(match[1] if match else text, is_index=True) from error
        return ChartIndex.parse(self._index_file.read_bytes(), url)

    def restrict_index(self, entry: IndexEntry) -> None:
        """Reduce the index to one entry, so that helm cannot pick another version or parse a large index again."""
        self._index_file.write_text(json.dumps({"apiVersion": "v1", "entries": {entry.chart: [entry.to_json()]}}))

    @property
    def _index_file(self) -> Path:
        return self.path / "cache" / "repository" / f"{_REPOSITORY_NAME}-index.yaml"


def _build_environment(home: Path, *, proxies: bool = True) -> dict[str, str]:
    """Return the environment for helm. Disable `proxies` when helm uses a kubeconfig, which sets its own proxy."""
    proxy_variables = _PROXY_VARIABLES if proxies else frozenset()
    inherited = {
        name: value
        for name, value in os.environ.items()
        if name in _INHERITED_VARIABLES or name.lower() in proxy_variables
    }
    return {
        **inherited,
        "HELM_CONFIG_HOME": str(home / "config"),
        "HELM_CACHE_HOME": str(home / "cache"),
        "HELM_DATA_HOME": str(home / "data"),
        "HELM_REPOSITORY_CONFIG": str(home / "repositories.yaml"),
        "HELM_NO_PLUGINS": "1",
        "KUBECONFIG": os.devnull,
        "KUBECACHEDIR": str(home / "discovery"),
        "DOCKER_CONFIG": str(home / "docker"),
    }


@contextmanager
def _default_subject(subject: str) -> Iterator[None]:
    try:
        yield
    except AddonError as error:
        error.with_context(subject=subject)
        raise
