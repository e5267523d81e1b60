"""Tests for builds with the real kustomize binary: error messages and isolation from the host."""

from __future__ import annotations

import stat
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Executable
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import Capabilities
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.cli import Kustomize
from tests.support.ending import assert_terminates
from tests.support.loopback import Exchange, LoopbackServer

CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {k: v}\n"
BASE = {"base/kustomization.yaml": "resources: [cm.yaml]", "base/cm.yaml": CONFIG_MAP}


@pytest.fixture
def kustomize(binary_paths: dict[str, Path], tmp_path: Path) -> Kustomize:
    calls: list[str] = []
    binary = Executable.find("kustomize", str(binary_paths["kustomize"]), 60, calls.append)
    return Kustomize(binary, CacheDirectory.open(str(tmp_path / "cache")))


def build(
    kustomize: Kustomize,
    tmp_path: Path,
    files: Mapping[str, str],
    features: frozenset[str] = frozenset(),
    helm: Path | None = None,
) -> str:
    """Write the files and build the kustomization `over`."""
    root, work = tmp_path / "root", tmp_path / "work"
    work.mkdir()
    for name, content in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(content)
    return kustomize.build(
        root, "over", work_dir=work, features=features, helm_path=helm, capabilities=Capabilities("v1.37.0")
    ).stdout


def test_caches_kustomize_version(kustomize: Kustomize, versions: dict[str, str]) -> None:
    calls: list[str] = []
    second = Kustomize(Executable("kustomize", kustomize.binary.path, 60, calls.append), kustomize.cache)
    assert kustomize.get_version() == versions["kustomize"]
    assert second.get_version() == versions["kustomize"]
    assert calls == []


def test_rejects_binary_that_is_not_kustomize(tmp_path: Path) -> None:
    path = tmp_path / "kustomize"
    path.write_text("#!/bin/sh\necho hello\n")
    path.chmod(path.stat().st_mode | stat.S_IXUSR)
    other = Kustomize(Executable("kustomize", path, 5, lambda call: None), CacheDirectory.open(str(tmp_path / "cache")))
    with pytest.raises(RenderError, match=r"addon_kustomize"):
        other.get_version()


def test_builds_overlay(kustomize: Kustomize, tmp_path: Path) -> None:
    text = build(kustomize, tmp_path, {**BASE, "over/kustomization.yaml": "resources: [../base]\nnamePrefix: x-"})
    assert "name: x-a\n" in text


@pytest.mark.parametrize(
    ("over", "files", "subject", "message"),
    [
        ("resources: [../base, ../base]", {},
         "over", "already registered id: ConfigMap.v1.[noGrp]/a.[noNs]. Remove or rename"),
        ("resources: [../gone]", {}, "over", "lstat gone: no such file or directory. Correct the path"),
        ("resources: [gone.yaml]", {}, "over", "lstat over/gone.yaml: no such file"),
        ("resources: [../mid]", {"mid/kustomization.yaml": "resources: [../base, gone.yaml]"},
         "mid", "lstat mid/gone.yaml: no such file"),
        ("resources: [../top]",
         {"top/kustomization.yaml": "resources: [../mid]", "mid/kustomization.yaml": "resources: [bad.yaml]",
          "mid/bad.yaml": "a: b: c"},
         "mid", "mapping values are not allowed in this context in File: bad.yaml"),
        ("resources: [a.yaml]", {"over/a.yaml": "a: 1"},
         "over", "'a.yaml': missing Resource metadata"),
        ("resources: [a.yaml]", {"over/a.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {labels: {a: s3cret}}"},
         "over", "'a.yaml': missing metadata.name in object {{v1 Secret} …"),
        ("resources: [a.yaml]", {"over/a.yaml": CONFIG_MAP + "  \nmetadata: {name: s3cret}"},
         "over", 'line 5: mapping key "metadata" already defined'),
        ("resources: [../none]", {"none/x.yaml": CONFIG_MAP},
         "none", "unable to find one of 'kustomization.yaml'"),
        ("resources: [../two]", {"two/kustomization.yaml": "{}", "two/Kustomization": "{}"},
         "two", "Found multiple kustomization files"),
        ("kind: Kustomization", {}, "over", "kustomization.yaml is empty"),
        ("resourcess: [../base]", {}, "over", 'unknown field "resourcess"'),
        ("resources: [../base]\nnamespace: 5", {},
         "over", "Kustomization.namespace of type string"),
        ("resources: [../base]\ncomponents: [../base]", {},
         "over", "expected kind 'Component' for path 'base'"),
        ("resources: [../c]", {"c/kustomization.yaml": "kind: Component\nnamePrefix: a"},
         "over", "expected kind != 'Component' for path 'c'"),
        ("resources: [../base/cm.yaml]", {},
         "over", "'base/cm.yaml' is not in or below 'over'. Move the file"),
        ("resources: [..]", {}, "over", "cycle detected"),
        ("resources: [../base]\npatches:\n"
         "- patch: '{apiVersion: v1, kind: Secret, metadata: {name: b.c}, data: {p: s3cret}}'", {},
         "over", "Secret.v1.[noGrp]/b.c.[noNs]. Check the kind"),
        ("resources: [../base]\npatches: [{patch: 's3cret: : x'}]", {},
         "over", "unable to parse SM or JSON patch from [patch: …]. Write a"),
        ("resources: [../base]\npatches: [{path: p.yaml}]", {"over/p.yaml": "s3cret"},
         "over", 'unable to parse SM or JSON patch from [path: "p.yaml"]'),
        ("""resources: [../base]\npatches: [{patch: '[{"op": "add", "path": "/data/p", "value": "s3cret"}]'}]""", {},
         "over", "must specify a target for JSON patch"),
        ("resources: [../base]\npatches: [{path: p.yaml, patch: s3cret}]", {"over/p.yaml": ""},
         "over", "patch and path can't be set at the same time"),
        ("secretGenerator: [{name: x, literals: [s3cret]}]", {},
         "over", "literal sources …, expected key=value"),
        ("secretGenerator: [{name: x, literals: [a=s3cret, a=s3cret]}]", {},
         "over", "illegally repeats the key `a`"),
        ("generatorOptions: {disableNameSuffixHash: true}\nresources: [../base]\nconfigMapGenerator: [{name: a}]", {},
         "over", 'Name:"a", Namespace:""} exists'),
        ("configMapGenerator: [{name: a, behavior: merge}]", {},
         "over", "does not exist; cannot merge or replace"),
        ("secretGenerator: [{name: a, files: [../base]}]", {},
         "over", "'base' must resolve to a file"),
        ("resources: [../base]\nreplacements: [{source: {kind: Secret, name: x}, targets: [{select: {kind: X}}]}]", {},
         "over", "nothing selected by Secret"),
        ("resources: [../base]\nreplacements:\n"
         "- {source: {kind: ConfigMap}, targets: [{select: {kind: ConfigMap}, fieldPaths: [a.b]}]}",
         {}, "over", 'unable to find field "a.b"'),
        ("resources: [../base]\nreplicas: [{name: x, count: 1}]", {},
         "over", "resource with name x does not match"),
        ("resources: [a.yaml]\nlabels: [{pairs: {a: b}}]",
         {"over/a.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: x, labels: s3cret}"},
         "over", "expected MappingNode but got ScalarNode"),
        ("helmCharts: [{name: x, valuesInline: {password: s3cret}}]", {},
         "over", 'must specify --enable-helm. Add "helm" to addon_kustomize_allow'),
        ("generators: ['{apiVersion: x/v1, kind: Mine, metadata: {name: a}, spec: s3cret}']", {},
         "over", "plugin 'Mine'. Add \"plugins\" to addon_kustomize_allow"),
        ("resources: [../base]\ncomponents: [../c]",
         {"c/kustomization.yaml": "kind: Component\ncomponents: [../d]",
          "d/kustomization.yaml": "kind: Component\npatches: [{patch: 's3cret: : `s3cret`'}]"},
         "d", "unable to parse SM or JSON patch from [patch: …]"),
        ("crds: [c]", {"over/c": ""},
         "over", "panic: runtime error"),
        ("resources: [../base]\nsortOptions: {order: x}", {},
         "over", "must be one of [fifo, legacy]. Run kustomize build"),
    ],
)  # fmt: skip
def test_reports_redacted_upstream_build_error(
    kustomize: Kustomize, tmp_path: Path, over: str, files: dict[str, str], subject: str, message: str
) -> None:
    with pytest.raises(RenderError) as caught:
        build(kustomize, tmp_path, {**BASE, **files, "over/kustomization.yaml": over})
    text = str(caught.value)
    assert caught.value.subject == subject
    assert message in text
    assert not [part for part in ("s3cret", str(tmp_path), "0x") if part in text]


# Isolation, which must also hold if the kustomization was not validated first


@pytest.fixture
def loopback() -> Iterator[tuple[str, list[str]]]:
    """Return the URL of a server and the list of requested paths."""
    requested: list[str] = []

    def respond(request: Exchange) -> None:
        requested.append(request.path)
        request.reply(200, CONFIG_MAP.encode())

    with LoopbackServer(respond) as server:
        yield f"{server.url}/x", requested


REMOTE_FILES = [
    "resources: [URL]",
    "rEsources: [URL]",
    "crds: [URL]",
    "configurations: [URL]",
    "openapi: {path: URL}",
    "generators: [URL]",
    "transformers: [URL]",
    "patches: [{path: URL}]",
    "patches: [{Path: URL}]",
    "patchesStrategicMerge: [URL]",
    "replacements: [{path: URL}]",
    "configMapGenerator: [{name: x, files: [URL]}]",
    "configMapGenerator: [{name: x, files: [k=URL]}]",
    "secretGenerator: [{name: x, envs: [URL]}]",
    "secretGenerator: [{name: x, env: URL}]",
    "resources: [URL]\n---\nresources: []",
    "transformers: ['{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: URL}']",
]


@pytest.mark.parametrize("over", REMOTE_FILES)
def test_rejects_loopback_url_without_sending_request(
    kustomize: Kustomize, tmp_path: Path, loopback: tuple[str, list[str]], over: str
) -> None:
    url, requested = loopback
    with pytest.raises(RenderError, match=r"^over/kustomization.yaml: the file references a URL"):
        build(kustomize, tmp_path, {"over/kustomization.yaml": over.replace("URL", url)})
    assert requested == []


def test_fetches_url_when_remote_is_allowed(
    kustomize: Kustomize, tmp_path: Path, loopback: tuple[str, list[str]]
) -> None:
    url, requested = loopback
    assert "name: a\n" in build(
        kustomize, tmp_path, {"over/kustomization.yaml": f"resources: [{url}]"}, frozenset({"remote"})
    )
    assert requested == ["/x"]


def test_rejects_url_in_plugin_configuration(
    kustomize: Kustomize, tmp_path: Path, loopback: tuple[str, list[str]]
) -> None:
    url, requested = loopback
    configuration = f"apiVersion: builtin\nkind: PatchTransformer\nmetadata: {{name: a}}\npath: {url}\n"
    files = {**BASE, "over/t": configuration, "over/kustomization.yaml": "resources: [../base]\ntransformers: [t]"}
    with pytest.raises(RenderError, match=r"^over/t: the file references a URL"):
        build(kustomize, tmp_path, files)
    assert requested == []


@pytest.mark.parametrize(
    "over",
    [
        "resources: [../base]\ncommonAnnotations: {a: http://127.0.0.1/x}",
        "resources: [../base]\ncommonAnnotations: {path: http://127.0.0.1/x}",
        "resources: [../base]\nconfigMapGenerator: [{name: x, literals: [a=http://127.0.0.1/x, b=../../outside]}]",
        "resources: [../base]\npatches:\n- patch: |\n    apiVersion: v1\n    kind: ConfigMap\n    metadata: {name: a}\n"
        "    data:\n      u: http://x\n",
        "resources: [../base, builtin.yaml]",
    ],
)
def test_allows_urls_in_data_fields(kustomize: Kustomize, tmp_path: Path, over: str) -> None:
    (tmp_path / "outside").mkdir()
    builtin = "apiVersion: v1\nkind: Pod\nmetadata: {name: builtin}\nspec: {containers: [{args: ['http://x/builtin']}]}"
    assert build(kustomize, tmp_path, {**BASE, "over/builtin.yaml": builtin, "over/kustomization.yaml": over})


@pytest.mark.parametrize(
    "over",
    [
        "resources: [../../outside]",
        "Resources: [../../outside]",
        "components: [../../outside]",
        "generators: [../../outside]",
        'resources: ["..\\x2f../outside"]',
        "resources: [./x/../../../outside]",
    ],
)
def test_rejects_directory_outside_repository(kustomize: Kustomize, tmp_path: Path, over: str) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "kustomization.yaml").write_text("resources: [cm.yaml]")
    (outside / "cm.yaml").write_text(CONFIG_MAP)
    with pytest.raises(RenderError, match=r"^over/kustomization.yaml: the file references a URL"):
        build(kustomize, tmp_path, {"over/kustomization.yaml": over})


@pytest.mark.parametrize(
    "base",
    [
        "github.com/o/r",
        "git::https://127.0.0.1:1/o/r",
        "git@127.0.0.1:o/r",
        "ssh://git@127.0.0.1/o/r",
        "file:///ROOT/base",
    ],
)
def test_runs_git_for_remote_base_only_when_allowed(
    kustomize: Kustomize, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, base: str
) -> None:
    log = tmp_path / "called"
    git = tmp_path / "bin/git"
    git.parent.mkdir()
    git.write_text(f"#!/bin/sh\necho git >> {log}\nexit 1\n")
    git.chmod(0o755)
    monkeypatch.setenv("PATH", str(git.parent))
    over = f"resources: ['{base.replace('/ROOT', str(tmp_path / 'root'))}']"
    with pytest.raises(RenderError, match=r'^over: .* Add "remote" to addon_kustomize_allow'):
        build(kustomize, tmp_path, {**BASE, "over/kustomization.yaml": over})
    assert not log.exists()
    (tmp_path / "work").rmdir()
    with pytest.raises(RenderError):
        build(kustomize, tmp_path, {}, frozenset({"remote"}))
    assert log.exists()


def test_helm_under_kustomize_inherits_only_proxy_settings(
    kustomize: Kustomize, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in {
        "HTTPS_PROXY": "http://proxy:1",
        "KUBECONFIG": "/k",
        "HELM_PLUGINS": "/p",
        "HOME": "/h",
    }.items():
        monkeypatch.setenv(name, value)
    monkeypatch.delenv("HTTP_PROXY", raising=False)
    helm = tmp_path / "helm"
    helm.write_text(f"#!/bin/sh\nexport -p > {tmp_path}/environment\nexit 1\n")
    helm.chmod(0o755)
    files = {"over/kustomization.yaml": "helmCharts: [{name: c}]", "over/charts/c/values.yaml": ""}
    with pytest.raises(RenderError):
        build(kustomize, tmp_path, files, frozenset({"helm"}), helm)
    environment = (tmp_path / "environment").read_text()
    assert "proxy:1" in environment
    assert not [name for name in ("HTTP_PROXY=", "KUBECONFIG", "HELM_PLUGINS", "HOME='/h'") if name in environment]


def test_rejects_symlink_to_file_outside_repository(kustomize: Kustomize, tmp_path: Path) -> None:
    (tmp_path / "root/over").mkdir(parents=True)
    (tmp_path / "root/over/pw").symlink_to("/etc/passwd")
    (tmp_path / "root/over/etc").symlink_to("/etc")
    for path in ("pw", "etc/passwd"):
        with pytest.raises(RenderError, match=r"is not in or below 'over'"):
            build(
                kustomize,
                tmp_path,
                {"over/kustomization.yaml": f"configMapGenerator: [{{name: x, files: [{path}]}}]"},
            )
        (tmp_path / "work").rmdir()


def bomb(last: str) -> str:
    """Return a few hundred characters of YAML aliases that expand to 10^12 strings."""
    levels = [f"a0: &a0 [{last}]"]
    levels += [f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]" for n in range(1, 13)]
    return "\n".join(levels)


@pytest.mark.parametrize("suffix", ["", "\n? *a12\n: x", "\n? [*a12]\n: x"])
def test_yaml_alias_bomb_does_not_hang_build(kustomize: Kustomize, tmp_path: Path, suffix: str) -> None:
    with assert_terminates(), pytest.raises(RenderError, match=r"^over: "):
        build(kustomize, tmp_path, {"over/kustomization.yaml": bomb("x") + suffix})


def test_rejects_url_reached_through_yaml_alias(kustomize: Kustomize, tmp_path: Path) -> None:
    over = "namePrefix: &x http://127.0.0.1/x\nresources: [*x]"
    with pytest.raises(RenderError, match=r"^over/kustomization.yaml: the file references a URL"):
        build(kustomize, tmp_path, {"over/kustomization.yaml": over})


def test_overlong_path_is_render_error(kustomize: Kustomize, tmp_path: Path) -> None:
    with pytest.raises(RenderError, match=r"^over: "):
        build(kustomize, tmp_path, {"over/kustomization.yaml": f"resources: [../../{'x' * 5000}]"})
