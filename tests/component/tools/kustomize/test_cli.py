"""Tests for builds with the real kustomize binary: error messages and isolation from the host."""

from __future__ import annotations

import stat
from collections.abc import Iterator, Mapping
from pathlib import Path

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheFolder
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.common.executable import Program
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import ClusterFacts
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.cli import Kustomize
from tests.support.ending import that_ends
from tests.support.loopback import Exchange, Loopback

CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {k: v}\n"
BASE = {"base/kustomization.yaml": "resources: [cm.yaml]", "base/cm.yaml": CONFIG_MAP}


@pytest.fixture
def kustomize(programs: dict[str, Path], tmp_path: Path) -> Kustomize:
    calls: list[str] = []
    program = Program.find("kustomize", str(programs["kustomize"]), 60, calls.append)
    return Kustomize(program, CacheFolder.open(str(tmp_path / "cache")))


def built(
    kustomize: Kustomize,
    tmp_path: Path,
    files: Mapping[str, str],
    may: frozenset[str] = frozenset(),
    helm: Path | None = None,
) -> str:
    """Write the files and build the kustomization ``over``."""
    root, work = tmp_path / "root", tmp_path / "work"
    work.mkdir()
    for name, content in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(content)
    return kustomize.build(root, "over", work=work, may=may, helm=helm, cluster=ClusterFacts("v1.37.0")).text


def test_caches_kustomize_version(kustomize: Kustomize, versions: dict[str, str]) -> None:
    calls: list[str] = []
    again = Kustomize(Program("kustomize", kustomize.program.path, 60, calls.append), kustomize.cache)
    assert kustomize.version() == versions["kustomize"]
    assert again.version() == versions["kustomize"]
    assert calls == []


def test_rejects_binary_that_is_not_kustomize(tmp_path: Path) -> None:
    path = tmp_path / "kustomize"
    path.write_text("#!/bin/sh\necho hello\n")
    path.chmod(path.stat().st_mode | stat.S_IXUSR)
    other = Kustomize(Program("kustomize", path, 5, lambda call: None), CacheFolder.open(str(tmp_path / "cache")))
    with pytest.raises(RenderError, match=r"kustomize does not tell its version. Give the path of kustomize itself as"):
        other.version()


def test_builds_overlay(kustomize: Kustomize, tmp_path: Path) -> None:
    text = built(kustomize, tmp_path, {**BASE, "over/kustomization.yaml": "resources: [../base]\nnamePrefix: x-"})
    assert "name: x-a\n" in text


@pytest.mark.parametrize(
    ("over", "files", "message"),
    [
        ("resources: [../base, ../base]", {},
         "over: ConfigMap a is there twice. Remove one, or set a namePrefix for one of its bases."),
        ("resources: [../gone]", {}, "over: gone does not exist. Correct the path, or commit the file."),
        ("resources: [gone.yaml]", {}, "over: over/gone.yaml does not exist. Correct the path, or commit the file."),
        ("resources: [../mid]", {"mid/kustomization.yaml": "resources: [../base, gone.yaml]"},
         "mid: mid/gone.yaml does not exist. Correct the path, or commit the file."),
        ("resources: [../top]",
         {"top/kustomization.yaml": "resources: [../mid]", "mid/kustomization.yaml": "resources: [bad.yaml]",
          "mid/bad.yaml": "a: b: c"},
         "mid: bad.yaml is not valid YAML: mapping values are not allowed in this context. Correct the file."),
        ("resources: [a.yaml]", {"over/a.yaml": "a: 1"},
         "over: a.yaml is no Kubernetes object. Remove it from resources."),
        ("resources: [a.yaml]", {"over/a.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {labels: {a: s3cret}}"},
         "over: a.yaml: Secret has no metadata.name. Give it one."),
        ("resources: [a.yaml]", {"over/a.yaml": CONFIG_MAP + "  \nmetadata: {name: s3cret}"},
         "over: a file has the key metadata twice in one mapping, in line 5. Remove one."),
        ("resources: [../none]", {"none/x.yaml": CONFIG_MAP},
         "none: holds no kustomization. Add a kustomization.yaml that lists its files under resources."),
        ("resources: [../two]", {"two/kustomization.yaml": "{}", "two/Kustomization": "{}"},
         "two: holds more than one kustomization. Keep one."),
        ("kind: Kustomization", {}, "over: the kustomization says nothing. List files under resources."),
        ("resourcess: [../base]", {}, "over: resourcess: unknown field of a kustomization. Correct its name."),
        ("resources: [../base]\nnamespace: 5", {},
         "over: namespace: got number, string is needed. Quote it if it is text."),
        ("resources: [../base]\ncomponents: [../base]", {},
         "over: base is no component. List it under resources, or make it kind: Component."),
        ("resources: [../c]", {"c/kustomization.yaml": "kind: Component\nnamePrefix: a"},
         "over: c is a component. List it under components."),
        ("resources: [../base/cm.yaml]", {},
         "over: base/cm.yaml is not in or below over. "
         "Move the file there, or make its folder a base with a kustomization."),
        ("resources: [..]", {}, "over: . is a base of itself, or of a folder in it. Remove it from resources."),
        ("resources: [../base]\npatches:\n"
         "- patch: '{apiVersion: v1, kind: Secret, metadata: {name: b.c}, data: {p: s3cret}}'", {},
         "over: patches: there is no Secret b.c to patch. "
         "Correct kind, name and namespace of the patch, or list the object under resources."),
        ("resources: [../base]\npatches: [{patch: 's3cret: : x'}]", {},
         "over: patches: a patch is neither a merge patch nor a JSON patch. Correct its YAML."),
        ("resources: [../base]\npatches: [{path: p.yaml}]", {"over/p.yaml": "s3cret"},
         "over: patches: p.yaml is neither a merge patch nor a JSON patch. Correct the file."),
        ("""resources: [../base]\npatches: [{patch: '[{"op": "add", "path": "/data/p", "value": "s3cret"}]'}]""", {},
         "over: patches: a JSON patch has no target. Add target."),
        ("resources: [../base]\npatches: [{path: p.yaml, patch: s3cret}]", {"over/p.yaml": ""},
         "over: patches: an entry needs either patch or path. Give one of them."),
        ("secretGenerator: [{name: x, literals: [s3cret]}]", {},
         "over: literals: an entry is not of the form key=value. Correct it."),
        ("secretGenerator: [{name: x, literals: [a=s3cret, a=s3cret]}]", {},
         "over: x gets the key a twice. Remove one."),
        ("generatorOptions: {disableNameSuffixHash: true}\nresources: [../base]\nconfigMapGenerator: [{name: a}]", {},
         "over: ConfigMap a is generated, and is there already. Set behavior: merge or replace."),
        ("configMapGenerator: [{name: a, behavior: merge}]", {},
         "over: ConfigMap a is not there to merge with. Leave behavior out, or correct the name."),
        ("secretGenerator: [{name: a, files: [../base]}]", {},
         "over: base is a folder, a file is needed. Name a file."),
        ("resources: [../base]\nreplacements: [{source: {kind: Secret, name: x}, targets: [{select: {kind: X}}]}]", {},
         "over: replacements: there is no Secret x to copy from. Correct source."),
        ("resources: [../base]\nreplacements:\n"
         "- {source: {kind: ConfigMap}, targets: [{select: {kind: ConfigMap}, fieldPaths: [a.b]}]}",
         {}, "over: replacements: a target has no field a.b. Correct fieldPaths, or set options.create."),
        ("resources: [../base]\nreplicas: [{name: x, count: 1}]", {},
         "over: replicas: there is no workload x. Correct its name."),
        ("resources: [a.yaml]\nlabels: [{pairs: {a: b}}]",
         {"over/a.yaml": "apiVersion: v1\nkind: Secret\nmetadata: {name: x, labels: s3cret}"},
         "over: a field has another shape than kustomize expects: expected MappingNode but got ScalarNode. "
         "Correct the object."),
        ("helmCharts: [{name: x, valuesInline: {password: s3cret}}]", {},
         "over: helmCharts: helm may not be run. Remove it, or add helm to addon_kustomize_allow."),
        ("generators: ['{apiVersion: x/v1, kind: Mine, metadata: {name: a}, spec: s3cret}']", {},
         "over: Mine is a plugin, which may not be run. Remove it, or add plugins to addon_kustomize_allow."),
        ("crds: [c]", {"over/c": ""},
         "over: kustomize crashed. Look for an empty file, of crds for example."),
        ("resources: [../base]\nsortOptions: {order: x}", {},
         "over: the field 'sortOptions.order' must be one of [fifo, legacy]. "
         "Run kustomize build in a checkout to see all of it."),
    ],
)  # fmt: skip
def test_converts_build_error_to_one_line_with_hint(
    kustomize: Kustomize, tmp_path: Path, over: str, files: dict[str, str], message: str
) -> None:
    with pytest.raises(RenderError) as caught:
        built(kustomize, tmp_path, {**BASE, **files, "over/kustomization.yaml": over})
    assert str(caught.value) == message


# Isolation, which must also hold if the kustomization was not validated first


@pytest.fixture
def loopback() -> Iterator[tuple[str, list[str]]]:
    """Return the URL of a server and the list of requested paths."""
    asked: list[str] = []

    def answer(request: Exchange) -> None:
        asked.append(request.path)
        request.reply(200, CONFIG_MAP.encode())

    with Loopback(answer) as server:
        yield f"{server.url}/x", asked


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
    url, asked = loopback
    with pytest.raises(RenderError, match=r"^over/kustomization.yaml: names something outside of the repository"):
        built(kustomize, tmp_path, {"over/kustomization.yaml": over.replace("URL", url)})
    assert asked == []


def test_fetches_url_when_remote_is_allowed(
    kustomize: Kustomize, tmp_path: Path, loopback: tuple[str, list[str]]
) -> None:
    url, asked = loopback
    assert "name: a\n" in built(
        kustomize, tmp_path, {"over/kustomization.yaml": f"resources: [{url}]"}, frozenset({"remote"})
    )
    assert asked == ["/x"]


def test_rejects_url_in_plugin_configuration(
    kustomize: Kustomize, tmp_path: Path, loopback: tuple[str, list[str]]
) -> None:
    url, asked = loopback
    configuration = f"apiVersion: builtin\nkind: PatchTransformer\nmetadata: {{name: a}}\npath: {url}\n"
    files = {**BASE, "over/t": configuration, "over/kustomization.yaml": "resources: [../base]\ntransformers: [t]"}
    with pytest.raises(RenderError, match=r"^over/t: names something outside of the repository"):
        built(kustomize, tmp_path, files)
    assert asked == []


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
    assert built(kustomize, tmp_path, {**BASE, "over/builtin.yaml": builtin, "over/kustomization.yaml": over})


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
    with pytest.raises(RenderError, match=r"^over/kustomization.yaml: names something outside of the repository"):
        built(kustomize, tmp_path, {"over/kustomization.yaml": over})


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
    with pytest.raises(RenderError, match=r"^over: names a remote base or file"):
        built(kustomize, tmp_path, {**BASE, "over/kustomization.yaml": over})
    assert not log.exists()
    (tmp_path / "work").rmdir()
    with pytest.raises(RenderError):
        built(kustomize, tmp_path, {}, frozenset({"remote"}))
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
        built(kustomize, tmp_path, files, frozenset({"helm"}), helm)
    environment = (tmp_path / "environment").read_text()
    assert "proxy:1" in environment
    assert not [name for name in ("HTTP_PROXY=", "KUBECONFIG", "HELM_PLUGINS", "HOME='/h'") if name in environment]


def test_rejects_symlink_to_file_outside_repository(kustomize: Kustomize, tmp_path: Path) -> None:
    (tmp_path / "root/over").mkdir(parents=True)
    (tmp_path / "root/over/pw").symlink_to("/etc/passwd")
    (tmp_path / "root/over/etc").symlink_to("/etc")
    for path in ("pw", "etc/passwd"):
        with pytest.raises(RenderError, match=r"is not in or below over"):
            built(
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


@pytest.mark.parametrize("more", ["", "\n? *a12\n: x", "\n? [*a12]\n: x"])
def test_yaml_alias_bomb_does_not_hang_build(kustomize: Kustomize, tmp_path: Path, more: str) -> None:
    with that_ends(), pytest.raises(RenderError, match=r"^over: "):
        built(kustomize, tmp_path, {"over/kustomization.yaml": bomb("x") + more})


def test_rejects_url_reached_through_yaml_alias(kustomize: Kustomize, tmp_path: Path) -> None:
    over = "namePrefix: &x http://127.0.0.1/x\nresources: [*x]"
    with pytest.raises(RenderError, match=r"^over/kustomization.yaml: names something outside of the repository"):
        built(kustomize, tmp_path, {"over/kustomization.yaml": over})


def test_overlong_path_is_render_error(kustomize: Kustomize, tmp_path: Path) -> None:
    with pytest.raises(RenderError, match=r"^over: "):
        built(kustomize, tmp_path, {"over/kustomization.yaml": f"resources: [../../{'x' * 5000}]"})
