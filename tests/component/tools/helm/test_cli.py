"""Tests for downloading, checking and rendering charts with the real helm binary."""

from __future__ import annotations

import gzip
import json
import re
import shutil
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Executable
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import Capabilities
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.cli import Helm
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.errors import parse_helm_warnings
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.output import parse_helm_output
from tests.component.time_limits import expire_when
from tests.support.chart_repository import ChartRepository, InjectedResponse, write_chart

CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: a\n"
CLUSTER = Capabilities("v1.37.2")
CREDENTIALS = {"username": "reader", "password": "sesame"}
BASIC = "Basic cmVhZGVyOnNlc2FtZQ=="


def quiet(line: str) -> None:
    """Discard a progress message."""


@pytest.fixture
def started() -> list[str]:
    return []


@pytest.fixture
def helm(tmp_path: Path, binary_paths: Mapping[str, Path], started: list[str], monkeypatch: pytest.MonkeyPatch) -> Helm:
    for name in ("HELM_REPOSITORY_CONFIG", "HELM_CONFIG_HOME", "http_proxy", "HTTP_PROXY"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    (tmp_path / "work").mkdir()
    binary = Executable.find("helm", str(binary_paths["helm"]), 60, started.append)
    return Helm(binary, CacheDirectory.open(str(tmp_path / "cache")), tmp_path / "work")


@pytest.fixture(scope="module")
def packaged(tmp_path_factory: pytest.TempPathFactory, binary_paths: Mapping[str, Path]) -> Path:
    """Return a directory with packaged charts and their index."""
    directory = tmp_path_factory.mktemp("packaged") / "charts"
    with ChartRepository(directory, binary_paths["helm"]) as repository:
        for name, version in (("web", "1.2.3"), ("web", "1.3.0"), ("db", "0.1.0")):
            repository.add(name, version, {"templates/a.yaml": CONFIG_MAP})
    return directory


@pytest.fixture
def charts(tmp_path: Path, binary_paths: Mapping[str, Path], packaged: Path) -> Iterator[ChartRepository]:
    shutil.copytree(packaged, tmp_path / "charts")
    with ChartRepository(tmp_path / "charts", binary_paths["helm"]) as repository:
        yield repository


def add_repository(tmp_path: Path, url: str, **fields: Any) -> None:
    """Write the repository configuration that `helm repo add` would write."""
    file = tmp_path / "config/helm/repositories.yaml"
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(
        json.dumps(
            {"repositories": [{"name": "other", "url": "http://127.0.0.1:1"}, {"name": "own", "url": url, **fields}]}
        )
    )


def error_message(call: Callable[[], object]) -> str:
    with pytest.raises(AddonError) as caught:
        call()
    text = str(caught.value)
    assert "\n" not in text
    return text


# Downloads


def test_caches_helm_version(helm: Helm, versions: dict[str, str], started: list[str]) -> None:
    assert helm.get_version() == versions["helm"]
    assert helm.get_version() == Helm(helm.binary, helm.cache, helm.work_dir).get_version()
    assert started == ["helm version"]
    assert not list(helm.work_dir.iterdir())


@pytest.mark.parametrize("binary", ["/bin/true", "/bin/false"])
def test_rejects_binary_that_is_not_helm(helm: Helm, binary: str) -> None:
    other = Helm(Executable("helm", Path(binary), 5, quiet), helm.cache, helm.work_dir)
    message = error_message(other.get_version)
    assert binary in message
    assert "addon_helm" in message


@pytest.mark.parametrize("where", ["relative", "absolute", "elsewhere"])
def test_downloads_chart_once_and_caches_it(
    helm: Helm, charts: ChartRepository, started: list[str], tmp_path: Path, where: str
) -> None:
    charts.index({"relative": "", "absolute": charts.url, "elsewhere": charts.other_url}[where])
    progress: list[str] = []
    archive = helm.pull_chart(f"{charts.url}/", "web", "1.2.3", progress.append)
    assert archive == (charts.directory / "web-1.2.3.tgz").read_bytes()
    assert charts.requested_paths() == ["/index.yaml", "/web-1.2.3.tgz"]
    assert (started, len(progress)) == (["helm repo", "helm pull"], 1)
    assert helm.pull_chart(charts.url, "web", "1.2.3", progress.append) == archive
    assert (len(charts.requests), len(started), len(progress)) == (2, 2, 1)
    assert not list((tmp_path / "work").iterdir())


@pytest.mark.parametrize(
    ("chart", "version", "line"),
    [
        ("wbe", "1.2.3", "chart wbe not found"),
        ("web", "1.2", "version 1.2 of chart web not found"),
        ("web", ">0", "version >0 of chart web not found"),
    ],
)
def test_download_requires_exact_chart_name_and_version(
    helm: Helm, charts: ChartRepository, chart: str, version: str, line: str
) -> None:
    assert error_message(lambda: helm.pull_chart(charts.url, chart, version, quiet)).startswith(f"{charts.url}: {line}")
    assert charts.requested_paths() == ["/index.yaml"]


def test_helm_cannot_substitute_another_index_entry(helm: Helm, charts: ChartRepository) -> None:
    """Helm skips an index entry that it considers invalid and uses the next matching one."""
    entries = [
        {"version": "1.2.3", "type": "nonsense", "urls": ["web-1.2.3.tgz"]},
        {"version": "1.2.3+other", "urls": ["web-1.3.0.tgz"]},
    ]
    index = {"apiVersion": "v1", "entries": {"web": [{"name": "web", **entry} for entry in entries]}}
    (charts.directory / "index.yaml").write_text(json.dumps(index))
    assert helm.pull_chart(charts.url, "web", "1.2.3", quiet) == (charts.directory / "web-1.2.3.tgz").read_bytes()


INDEX, ARCHIVE = "/index.yaml", "/web-1.2.3.tgz"
DOWNLOAD_FAILURES = {
    "missing index": (INDEX, InjectedResponse(404), "404 Not Found. Check the repository URL"),
    "HTML index": (INDEX, InjectedResponse(content=b"<p>a: b: c</p>"), "Check the repository URL"),
    "empty index": (INDEX, InjectedResponse(content=b""), "Check the repository URL"),
    "truncated index": (INDEX, InjectedResponse(truncate=True), "unexpected EOF"),
    "unauthorized index": (INDEX, InjectedResponse(401), "401 Unauthorized. Add credentials"),
    "server error": (INDEX, InjectedResponse(503), "503 Service Unavailable"),
    "missing archive": (ARCHIVE, InjectedResponse(404), "404 Not Found. Use another version"),
    "truncated archive": (ARCHIVE, InjectedResponse(truncate=True), "unexpected EOF"),
    "forbidden archive": (ARCHIVE, InjectedResponse(403), "403 Forbidden. Add credentials"),
    "replaced archive": (ARCHIVE, InjectedResponse(content=gzip.compress(b"x")), "does not match the index"),
}


@pytest.mark.parametrize(("path", "response", "line"), DOWNLOAD_FAILURES.values(), ids=DOWNLOAD_FAILURES)
def test_failed_download_reports_cause_and_caches_nothing(
    helm: Helm, charts: ChartRepository, path: str, response: InjectedResponse, line: str
) -> None:
    charts.responses[path] = response
    message = error_message(lambda: helm.pull_chart(charts.url, "web", "1.2.3", quiet))
    assert message.startswith(f"{charts.url}: ")
    assert line in message
    assert str(helm.work_dir) not in message
    assert not [
        file for directory in (helm.cache.path, helm.work_dir) for file in directory.rglob("*") if file.is_file()
    ]


@pytest.mark.parametrize("path", ["/index.yaml", "/web-1.2.3.tgz"])
def test_download_from_slow_repository_times_out(
    helm: Helm, charts: ChartRepository, monkeypatch: pytest.MonkeyPatch, path: str
) -> None:
    charts.responses[path] = InjectedResponse(delay=30)
    expire_when(monkeypatch, lambda: path in charts.requested_paths())
    impatient = Helm(Executable("helm", helm.binary.path, 1, quiet), helm.cache, helm.work_dir)
    text = error_message(lambda: impatient.pull_chart(charts.url, "web", "1.2.3", quiet))
    assert text.startswith(f"{charts.url}: helm ")
    assert "addon_command_timeout" in text


def test_reports_unreachable_chart_repository(helm: Helm) -> None:
    text = error_message(lambda: helm.pull_chart("http://127.0.0.1:1", "web", "1.2.3", quiet))
    assert text.startswith("http://127.0.0.1:1: ")
    assert "connection refused" in text


@pytest.mark.parametrize("url", ["http://charts.example.com", "oci://charts.example.com/charts"])
def test_rejects_http_and_oci_repositories_without_running_helm(helm: Helm, started: list[str], url: str) -> None:
    assert error_message(lambda: helm.pull_chart(url, "web", "1.2.3", quiet)) == (
        f"{url}: only https:// chart repositories are supported. Use an https:// URL."
    )
    assert not started


def test_accepts_archive_without_index_digest_only_if_intact(helm: Helm, charts: ChartRepository) -> None:
    index = charts.directory / "index.yaml"
    index.write_text("".join(line for line in index.read_text().splitlines(keepends=True) if "digest:" not in line))
    charts.responses["/web-1.2.3.tgz"] = InjectedResponse(content=b"<html>")
    assert "is corrupt" in error_message(lambda: helm.pull_chart(charts.url, "web", "1.2.3", quiet))
    charts.responses.clear()
    assert helm.pull_chart(charts.url, "web", "1.2.3", quiet)


# Credentials


def test_download_uses_credentials_from_user_repository_config(
    helm: Helm, charts: ChartRepository, tmp_path: Path
) -> None:
    charts.credentials = ("reader", "sesame")
    add_repository(tmp_path, f"{charts.url}/", username="reader", password="wrong-word")
    text = error_message(lambda: helm.pull_chart(charts.url, "web", "1.2.3", quiet))
    assert "401 Unauthorized" in text
    assert "wrong-word" not in text
    add_repository(tmp_path, f"{charts.url}/", **CREDENTIALS)
    assert helm.pull_chart(charts.url, "web", "1.2.3", quiet)


@pytest.mark.parametrize(
    ("pass_all", "redirect", "sent"),
    [
        (False, False, [("127.0.0.1", BASIC), ("localhost", None)]),
        (True, False, [("127.0.0.1", BASIC), ("localhost", BASIC)]),
        (False, True, [("127.0.0.1", BASIC), ("127.0.0.1", BASIC), ("localhost", None)]),
        (True, True, [("127.0.0.1", BASIC), ("127.0.0.1", BASIC), ("localhost", None)]),
    ],
)
def test_sends_credentials_to_other_hosts_only_with_pass_credentials_all(
    helm: Helm,
    charts: ChartRepository,
    tmp_path: Path,
    pass_all: bool,
    redirect: bool,
    sent: list[tuple[str, str | None]],
) -> None:
    add_repository(tmp_path, charts.url, **CREDENTIALS, pass_credentials_all=pass_all)
    if redirect:
        charts.responses["/web-1.2.3.tgz"] = InjectedResponse(redirect=f"{charts.other_url}/moved.tgz")
        (charts.directory / "moved.tgz").write_bytes((charts.directory / "web-1.2.3.tgz").read_bytes())
    else:
        charts.index(charts.other_url)
    assert helm.pull_chart(charts.url, "web", "1.2.3", quiet)
    assert [(request.host, request.headers["Authorization"]) for request in charts.requests] == sent


def test_does_not_send_credentials_of_another_repository(helm: Helm, charts: ChartRepository, tmp_path: Path) -> None:
    add_repository(tmp_path, f"{charts.url}/private", **CREDENTIALS)
    helm.pull_chart(charts.url, "web", "1.2.3", quiet)
    assert {request.headers["Authorization"] for request in charts.requests} == {None}


@pytest.mark.parametrize(
    ("text", "line"),
    [("- a\n", ": the file is not a valid Helm repository"), ("a: b: c\n", ":1: ")],
)
def test_reports_invalid_user_repository_config(helm: Helm, tmp_path: Path, text: str, line: str) -> None:
    file = tmp_path / "config/helm/repositories.yaml"
    file.parent.mkdir(parents=True)
    file.write_text(text)
    assert error_message(lambda: helm.pull_chart("http://127.0.0.1:1", "web", "1.2.3", quiet)).startswith(
        f"{file}{line}"
    )


@pytest.mark.parametrize("text", ["", "apiVersion: ''\n", "repositories: null\n"])
def test_accepts_user_config_without_repositories(
    helm: Helm, charts: ChartRepository, tmp_path: Path, text: str
) -> None:
    file = tmp_path / "config/helm/repositories.yaml"
    file.parent.mkdir(parents=True)
    file.write_text(text)
    assert helm.pull_chart(charts.url, "web", "1.2.3", quiet)


@pytest.mark.parametrize("variable", ["HELM_REPOSITORY_CONFIG", "HELM_CONFIG_HOME"])
def test_finds_user_repository_config_through_helm_variables(
    helm: Helm, charts: ChartRepository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, variable: str
) -> None:
    add_repository(tmp_path, charts.url, **CREDENTIALS)
    directory = (tmp_path / "config/helm").rename(tmp_path / "moved")
    monkeypatch.setenv(variable, str(directory / "repositories.yaml" if variable.endswith("CONFIG") else directory))
    helm.pull_chart(charts.url, "web", "1.2.3", quiet)
    assert {request.headers["Authorization"] for request in charts.requests} == {BASIC}


def test_passes_credentials_in_private_temporary_file(helm: Helm, charts: ChartRepository, tmp_path: Path) -> None:
    add_repository(tmp_path, charts.url, **CREDENTIALS)
    script, log = tmp_path / "helm.sh", tmp_path / "log"
    script.write_text(
        f'#!/bin/sh\nstat -c %a "$HELM_REPOSITORY_CONFIG" "$(dirname "$HELM_REPOSITORY_CONFIG")" >> {log}\n'
        f'echo "$@" >> {log}\nexec {helm.binary.path} "$@"\n'
    )
    script.chmod(0o755)
    Helm(Executable("helm", script, 60, quiet), helm.cache, helm.work_dir).pull_chart(charts.url, "web", "1.2.3", quiet)
    lines = log.read_text().splitlines()
    assert lines[:3] == ["600", "700", "repo update"]
    assert "sesame" not in log.read_text()
    assert not list((tmp_path / "work").iterdir())


# Templates

SETTINGS = """
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  namespace: {{ .Release.Namespace }}
data:
  version: {{ .Capabilities.KubeVersion.Version }}
  install: {{ .Release.IsInstall | quote }}
  upgrade: {{ .Release.IsUpgrade | quote }}
  first: {{ .Capabilities.APIVersions.Has "g0.example.com/v1/Kind" | quote }}
  last: {{ .Capabilities.APIVersions.Has "g699.example.com/v1/Kind" | quote }}
  other: {{ .Capabilities.APIVersions.Has "other.example.com/v1" | quote }}
  a: {{ .Values.a | quote }}
  b: {{ .Values.b | quote }}
  on: {{ .Values.on | quote }}
"""
HOOK = "---\napiVersion: v1\nkind: Pod\nmetadata:\n  name: h\n  annotations: {helm.sh/hook: 'HOOK'}\n"
CRD = "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: x}\n"


def render_chart(helm: Helm, chart: Path, cluster: Capabilities = CLUSTER, *values: Path) -> Any:
    return helm.template(chart, release_name="rel", namespace="ns", values_files=values, capabilities=cluster)


@pytest.mark.parametrize("upgrade", [False, True])
def test_template_gets_release_capabilities_and_values(helm: Helm, tmp_path: Path, upgrade: bool) -> None:
    chart = write_chart(tmp_path, "web", "1.2.3", {"templates/a.yaml": SETTINGS, "values.yaml": "a: 1\nb: 1\n"})
    files = [tmp_path / "one.yaml", tmp_path / "two.json"]
    files[0].write_text("a: 2\nb: 2\n")
    files[1].write_text('{"b": "y", "on": "no"}')
    served = frozenset(f"g{number}.example.com/v1/Kind" for number in range(700))
    output = render_chart(helm, chart, Capabilities("v1.33.7", served, upgrade), *files)
    ((item,), _) = parse_helm_output(output.stdout, "web")
    assert item.manifest["metadata"] == {"name": "rel", "namespace": "ns"}
    assert item.manifest["data"] == {
        "version": "v1.33.7",
        "install": str(not upgrade).lower(),
        "upgrade": str(upgrade).lower(),
        "first": "true",
        "last": "true",
        "other": "false",
        "a": "2",
        "b": "y",
        # Helm parses keys as YAML 1.1, so "on" becomes "true".
        "true": "no",
    }


def test_template_skips_invalid_api_version_names(helm: Helm, tmp_path: Path) -> None:
    chart = write_chart(tmp_path, "web", "1.2.3", {"templates/a.yaml": SETTINGS})
    served = frozenset({"g0.example.com/v1/Kind", "a\0b/v1", "a\nb/v1", "x,other.example.com/v1", ""})
    ((item,), _) = parse_helm_output(render_chart(helm, chart, Capabilities("v1.37.2", served)).stdout, "web")
    assert (item.manifest["data"]["first"], item.manifest["data"]["other"]) == ("true", "false")


def test_template_includes_crds_and_hooks_and_reports_warnings(helm: Helm, tmp_path: Path) -> None:
    hooks = "".join(HOOK.replace("HOOK", events) for events in ("post-install,test", "test", "crd-install"))
    files = {"crds/x.yaml": CRD, "templates/a.yaml": CONFIG_MAP + hooks, "Chart.yaml": "deprecated: true\n"}
    output = render_chart(helm, write_chart(tmp_path, "web", "1.2.3", files))
    assert [(item.manifest["kind"], item.source) for item in parse_helm_output(output.stdout, "web")[0]] == [
        ("CustomResourceDefinition", "web/crds/x.yaml"),
        ("ConfigMap", "web/templates/a.yaml, document 1"),
        ("Pod", "web/templates/a.yaml, document 2"),
        ("Pod", "web/templates/a.yaml, document 3"),
    ]
    deprecated, unknown_hook = parse_helm_warnings(output.stderr)
    assert "chart is deprecated" in deprecated
    assert "crd-install" in unknown_hook


def test_helm_ignores_user_environment(
    helm: Helm, charts: ChartRepository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "nothing").write_text("broken: [")
    for name in ("KUBECONFIG", "HELM_REPOSITORY_CACHE", "HELM_PLUGINS", "HELM_CACHE_HOME", "HELM_DATA_HOME"):
        monkeypatch.setenv(name, str(tmp_path / "nothing"))
    monkeypatch.setenv("HELM_DEBUG", "true")
    monkeypatch.setenv("HELM_KUBEAPISERVER", "https://127.0.0.1:1")
    helm.pull_chart(charts.url, "web", "1.2.3", quiet)
    output = render_chart(helm, charts.directory / "web-1.2.3.tgz")
    assert output.stdout == f"---\n# Source: web/templates/a.yaml\n{CONFIG_MAP}"
    assert output.stderr == ""


TEMPLATES = {
    "fail": ('{{ fail (printf "%s is weak" .Values.word) }}', r"web/templates/a\.yaml:1: … is weak"),
    "range": ("{{ range .Values.word }}{{ end }}", r"web/templates/a\.yaml:1: .* range can't iterate over …"),
    "yaml": ("a: b: c", r"web: YAML parse error on web/templates/a\.yaml: .* mapping values are not allowed"),
}


@pytest.mark.parametrize(("template", "line"), TEMPLATES.values(), ids=TEMPLATES)
def test_render_error_names_template_and_redacts_secrets(helm: Helm, tmp_path: Path, template: str, line: str) -> None:
    values = tmp_path / "values.json"
    values.write_text('{"word": "sesame"}')
    chart = write_chart(tmp_path, "web", "1.2.3", {"templates/a.yaml": template})

    def render() -> None:
        helm.template(
            chart, release_name="rel", namespace="ns", values_files=[values], capabilities=CLUSTER, secrets={"sesame"}
        )

    message = error_message(render)
    assert re.match(line, message)
    assert "sesame" not in message


def test_render_error_names_chart_without_local_paths(helm: Helm, tmp_path: Path) -> None:
    chart = write_chart(tmp_path, "web", "1.2.3", {"values.schema.json": '{"required": ["a"]}'})
    archive, values = tmp_path / "web-1.2.3.tgz", tmp_path / "list.yaml"
    archive.write_bytes(b"<html>")
    values.write_text("- a\n")
    messages = {
        r"web: values don't meet .* missing property 'a'": error_message(lambda: render_chart(helm, chart)),
        r"web-1\.2\.3: .* gzipped archive": error_message(lambda: render_chart(helm, archive)),
        r"web: failed to parse list\.yaml: ": error_message(lambda: render_chart(helm, chart, CLUSTER, values)),
        r'nix: path "nix"': error_message(lambda: render_chart(helm, tmp_path / "nix")),
    }
    for pattern, message in messages.items():
        assert re.match(pattern, message)
        assert str(tmp_path) not in message


# Dependencies


def write_chart_with_dependencies(tmp_path: Path, *dependencies: str, **charts: str) -> Path:
    """Write a chart with these `dependencies` entries, and with these charts and versions in `charts/`."""
    lines = "".join(f"- {{{entry}}}\n" for entry in dependencies)
    chart = write_chart(tmp_path, "web", "1.2.3", {"Chart.yaml": f"dependencies:\n{lines}" if lines else ""})
    for name, version in charts.items():
        write_chart(chart / "charts", name, version, {})
    return chart


LONG = "long-" * 20 + "name"


@pytest.mark.parametrize(
    ("dependency", "vendored", "status"),
    [
        ("name: db, version: 0.1.x, repository: 'https://x.io'", {"db": "0.1.2"}, None),
        ("name: db, version: '>=0.1, <2', repository: ''", {"db": "0.1.2"}, None),
        (f"name: {LONG}, version: 0.1.x", {LONG: "0.1.2"}, None),
        ("name: db, version: 0.1.x, repository: 'https://x.io'", {"db": "0.2.0"}, "wrong version"),
        (f"name: {LONG}, version: 0.1.x", {LONG: "0.2.0"}, "wrong version"),
        ("name: db, version: 0.1.x, repository: 'file://../db'", {}, "missing"),
        ("name: db, version: not valid", {"db": "0.1.0"}, "invalid version"),
    ],
)
def test_dependency_check_reports_missing_or_mismatched_dependency(
    helm: Helm, tmp_path: Path, started: list[str], dependency: str, vendored: dict[str, str], status: str | None
) -> None:
    chart, name = write_chart_with_dependencies(tmp_path, dependency, **vendored), LONG if LONG in dependency else "db"
    if status is None:
        helm.check_dependencies(chart, [name])
    else:
        assert error_message(lambda: helm.check_dependencies(chart, [name])) == (
            f"web/Chart.yaml: dependency {name} in charts/ does not match Chart.yaml: {status}. "
            "Run helm dependency update, and commit Chart.lock or charts/."
        )
    assert started == ["helm dependency"]


def test_dependency_check_reports_dependency_unknown_to_helm(helm: Helm, tmp_path: Path) -> None:
    chart = write_chart_with_dependencies(tmp_path)
    assert "not listed by helm" in (error_message(lambda: helm.check_dependencies(chart, ["db"])))


def test_dependency_check_allows_two_aliased_versions_of_one_chart(
    helm: Helm, tmp_path: Path, charts: ChartRepository
) -> None:
    entries = [f"name: web, alias: w{index}, version: {version}" for index, version in enumerate(("1.2.3", "1.3.0"))]
    chart = write_chart_with_dependencies(tmp_path, *entries)
    (chart / "charts").mkdir()
    for file in charts.directory.glob("web-*.tgz"):
        shutil.copy(file, chart / "charts")
    helm.check_dependencies(chart, ["web"])
    assert len(parse_helm_output(render_chart(helm, chart).stdout, "web")[0]) == 2
    single = write_chart_with_dependencies(tmp_path / "single", entries[0])
    shutil.copytree(chart / "charts", single / "charts")
    assert "too many matches" in error_message(lambda: helm.check_dependencies(single, ["web"]))


def test_dependency_check_reports_invalid_chart_yaml(helm: Helm, tmp_path: Path) -> None:
    chart = write_chart_with_dependencies(tmp_path, "name: [db]")
    assert error_message(lambda: helm.check_dependencies(chart, ["db"])).startswith(
        ("web: cannot load Chart.yaml", "web/Chart.yaml: ")
    )
