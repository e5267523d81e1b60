"""Tests for rendering kustomizations from git with the real kustomize binary."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.definition import AddonDefinition
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.kustomize import KustomizeRenderer
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import (
    PreparedRender,
    RenderRequest,
    RenderResult,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import parse_documents
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import (
    Capabilities,
    CapabilityUsage,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize import inputs as kustomize_inputs
from tests.component.engine.render_harness import RenderHarness
from tests.component.gitops import Repository
from tests.support.ending import assert_terminates

Files = Mapping[str, str | bytes | None]

DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - name: web
        image: web
        envFrom: [{configMapRef: {name: settings}}, {secretRef: {name: login}}]
"""
CONFIG_MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {k: v}\n"
BASE: Files = {"web/base/kustomization.yaml": "resources: [cm.yaml]", "web/base/cm.yaml": CONFIG_MAP}
LFS = "version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 1\n"


class Kustomizations:
    """The add-on `web`, whose source is the directory `web/prod`."""

    def __init__(self, harness: RenderHarness) -> None:
        self._harness, self.repository = harness, harness.repository
        self.commands, self.work_dir = harness.commands, harness.work_dir

    def request(self, path: str = "web/prod", allow: tuple[str, ...] = (), **fields: Any) -> RenderRequest:
        cluster = Capabilities("v1.31.4", frozenset({"v1", "apps/v1", "example.com/v1/Widget"}))
        return self._harness.request(cluster=cluster, allow=frozenset(allow), git={"path": path}, **fields)

    def prepare(self, path: str = "web/prod", allow: tuple[str, ...] = ()) -> PreparedRender:
        request = self.request(path, allow)
        assert KustomizeRenderer().can_render(request)
        return KustomizeRenderer().prepare(request)

    def render(self, path: str = "web/prod", allow: tuple[str, ...] = ()) -> RenderResult:
        result = self.prepare(path, allow).render()
        assert not list(self.work_dir.iterdir())
        return result

    def objects(self, path: str = "web/prod", allow: tuple[str, ...] = ()) -> list[dict[str, Any]]:
        return [document.manifest for document in self.render(path, allow).documents]

    def build_in_checkout(self, path: str = "web/prod") -> list[dict[str, Any]]:
        command = [str(self._harness.binaries["kustomize"]), "build", str(self.repository.path / path)]
        output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        return [document.value for document in parse_documents(output, path)]

    def error(self, files: Files, allow: tuple[str, ...] = (), path: str = "web/prod") -> str:
        """Commit the files and return the error of `prepare`, with the commit ID replaced by `*`."""
        commit = self.repository.commit(files)
        with pytest.raises(AddonError) as caught:
            self.prepare(path, allow)
        return str(caught.value).replace(commit[:12], "*")


@pytest.fixture
def web(harness: RenderHarness) -> Kustomizations:
    return Kustomizations(harness)


def prod(text: str) -> dict[str, str | bytes | None]:
    return {**BASE, "web/prod/kustomization.yaml": text}


# Builds

VALID_KUSTOMIZATIONS: dict[str, Files] = {
    "alone": {"web/prod/kustomization.yml": "resources: [d.yaml]", "web/prod/d.yaml": DEPLOYMENT},
    "overlay": {
        "web/base/kustomization.yaml": "resources: [d.yaml]\nconfigMapGenerator: [{name: settings, literals: [a=b]}]\n"
        "secretGenerator: [{name: login, envs: [login.env]}]",
        "web/base/d.yaml": DEPLOYMENT,
        "web/base/login.env": "user=a\npassword=b\n",
        "web/prod/Kustomization": "resources: [../base]\nnamePrefix: p-\nnamespace: shop\n"
        "images: [{name: web, newTag: '1'}]\n"
        "labels: [{pairs: {stage: prod}, includeSelectors: true}]\nreplicas: [{name: web, count: 3}]\n"
        "patches:\n- path: limits.yaml\n"
        "- {target: {kind: Deployment}, patch: '- {op: add, path: /spec/paused, value: true}'}\n"
        "configMapGenerator: [{name: settings, behavior: merge, files: [x.txt, key=files/y.bin]}]\n",
        "web/prod/limits.yaml": "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"
        "spec: {minReadySeconds: 9}\n",
        "web/prod/x.txt": "x\r\ny",
        "web/prod/files/y.bin": b"\xff\x00",
    },
    "component": {
        **BASE,
        "web/parts/log/kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n"
        "patchesStrategicMerge: [p.yaml]",
        "web/parts/log/p.yaml": CONFIG_MAP.replace("k: v", "k: other"),
        "web/prod/kustomization.yaml": "bases: [../base]\ncomponents: [../parts/log]",
    },
    "replacements": {
        **BASE,
        "web/prod/r.yaml": "- source: {kind: ConfigMap, name: a, fieldPath: data.k}\n"
        "  targets: [{select: {kind: Deployment}, fieldPaths: [metadata.annotations.k], options: {create: true}}]\n",
        "web/prod/d.yaml": DEPLOYMENT,
        "web/prod/kustomization.yaml": "resources: [../base, d.yaml]\nreplacements: [{path: r.yaml}]",
    },
    "transformers": {
        **BASE,
        "web/marks/kustomization.yaml": "resources: [annotations.yaml]",
        "web/marks/annotations.yaml": "apiVersion: builtin\nkind: AnnotationsTransformer\nmetadata: {name: x}\n"
        "annotations: {a: b}\nfieldSpecs: [{path: metadata/annotations, create: true}]\n",
        "web/prod/patch.yaml": "apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: y}\npath: p.json\n"
        "target: {kind: ConfigMap}\n",
        "web/prod/p.json": '[{"op": "add", "path": "/data/x", "value": "y"}]',
        "web/prod/kustomization.yaml": "resources: [../base]\ntransformers:\n- ../marks\n- patch.yaml\n- |\n"
        "  apiVersion: builtin\n  kind: PrefixTransformer\n  metadata: {name: z}\n  prefix: z-\n"
        "  fieldSpecs: [{path: metadata/name}]\n",
    },
    "crds": {
        **BASE,
        "web/prod/crd.json": "{}",
        "web/prod/names.yaml": "namePrefix: [{path: data/k}]",
        "web/prod/kustomization.yaml": "resources: [../base]\ncrds: [crd.json]\n"
        "configurations: [names.yaml]\nnamePrefix: x-",
    },
    "directory named like a host": {
        "web/prod/github.com/o/r/kustomization.yaml": "resources: [cm.yaml]",
        "web/prod/github.com/o/r/cm.yaml": CONFIG_MAP,
        "web/prod/kustomization.yaml": "resources: [./github.com/o/r]",
    },
    "nothing": {"web/prod/kustomization.yaml": "resources: []\nnamespace: x"},
}  # fmt: skip


@pytest.mark.parametrize("files", VALID_KUSTOMIZATIONS.values(), ids=VALID_KUSTOMIZATIONS)
def test_render_equals_kustomize_build(web: Kustomizations, files: Files) -> None:
    web.repository.commit(files)
    assert web.objects() == web.build_in_checkout()


def test_builds_kustomization_at_repository_root(web: Kustomizations) -> None:
    files = {"kustomization.yaml": "resources: [web]", "web/kustomization.yaml": "resources: [cm.yaml]"}
    web.repository.commit({**files, "web/cm.yaml": CONFIG_MAP})
    assert [item["metadata"]["name"] for item in web.objects(".")] == ["a"]


def test_build_reports_object_sources_and_warnings(web: Kustomizations) -> None:
    web.repository.commit({**prod("bases: [../base]\nresources: [d.yaml]"), "web/prod/d.yaml": DEPLOYMENT})
    result = web.render("web/prod/")
    assert [document.source for document in result.documents] == ["web/prod, document 1", "web/prod, document 2"]
    assert result.warnings == ["web/prod: 'bases' is deprecated. Please use 'resources' instead"]
    assert result.capability_usage == CapabilityUsage()


def test_kustomization_is_not_templated(web: Kustomizations) -> None:
    data = "{{ lookup('file', '/etc/passwd') }} ${HOME} $(id) $(X)"
    web.repository.commit(prod(f'configMapGenerator: [{{name: x, literals: ["a={data}"]}}]'))
    assert web.objects()[0]["data"] == {"a": data}


def test_build_ignores_git_line_ending_conversion(web: Kustomizations) -> None:
    web.repository.commit(
        {
            ".gitattributes": "*.txt text eol=crlf\n",
            **prod("configMapGenerator: [{name: x, files: [a.txt]}]"),
            "web/prod/a.txt": "a\nb\n",
        }
    )
    assert web.objects()[0]["data"] == {"a.txt": "a\nb\n"}


def test_build_ignores_working_tree(web: Kustomizations) -> None:
    web.repository.commit(prod("resources: [../base]"))
    before = web.prepare().inputs
    web.repository.write({"web/base/cm.yaml": "}{"})
    assert web.objects()[0]["data"] == {"k": "v"}
    assert web.prepare().inputs == before


def test_prepare_does_not_run_kustomize_build(web: Kustomizations) -> None:
    commit = web.repository.commit(prod("resources: [../base]"))
    prepared = web.prepare()
    assert web.commands == []
    assert prepared.revision == commit[:12]
    web.prepare().render()
    assert web.commands == ["kustomize build"]


# Inputs


@pytest.mark.parametrize(
    ("kustomization", "changed", "changes"),
    [
        ("resources: [a.yaml]", "web/prod/a.yaml", True),
        ("resources: [a.yaml]", "web/dev/a.yaml", False),
        ("resources: [a.yaml]", "web/base/cm.yaml", False),
        ("resources: [../base]", "web/base/cm.yaml", True),
        ("resources: [../base]", "other/a.yaml", False),
        ("resources: [../../shared]", "shared/a.yaml", True),
        ("resources: [a.yaml]", "shared/a.yaml", False),
        ("resources: [a.yaml]\ntransformers: [../../shared/t]", "shared/t/t.yaml", True),
        ("resources: [link]", "shared/a.yaml", True),
    ],
)
def test_kustomize_inputs_change_only_with_referenced_directories(
    web: Kustomizations, kustomization: str, changed: str, changes: bool
) -> None:
    web.repository.write(
        {
            **prod(kustomization),
            "web/prod/a.yaml": CONFIG_MAP,
            "web/dev/a.yaml": CONFIG_MAP,
            "shared/kustomization.yaml": "resources: [a.yaml]",
            "shared/a.yaml": CONFIG_MAP,
            "shared/t/kustomization.yaml": "resources: [t.yaml]",
            "shared/t/t.yaml": "apiVersion: builtin\nkind: PrefixTransformer\nmetadata: {name: x}\nprefix: y\n",
            "other/a.yaml": CONFIG_MAP,
        }
    )
    (web.repository.path / "web/prod/link").symlink_to("../../shared")
    web.repository.commit({})
    before = web.prepare().inputs
    web.repository.commit({changed: (web.repository.path / changed).read_text() + "# changed\n"})
    assert (web.prepare().inputs != before) is changes


def test_kustomize_inputs_include_tree_path_and_version(web: Kustomizations, versions: dict[str, str]) -> None:
    web.repository.commit(prod("resources: [../base]"))
    inputs = web.prepare().inputs
    tree = web.repository.git("rev-parse", "HEAD:web")
    assert inputs == {"directory": ["web", tree], "path": "web/prod", "kustomize": versions["kustomize"], "needs": []}


def test_build_ignores_unreferenced_siblings(web: Kustomizations) -> None:
    others = {
        "web/dev/kustomization.yaml": "resources: ['http://127.0.0.1/x', 'github.com/o/r', ../../..]",
        "web/broken/kustomization.yaml": "}{",
        "web/base/unread.yaml": LFS,
    }
    web.repository.commit({**prod("resources: [../base]"), **others})
    assert len(web.objects()) == 1


# Source detection


@pytest.mark.parametrize(
    ("files", "accepted"),
    [
        ({"web/prod/kustomization.yaml": ""}, True),
        ({"web/prod/kustomization.yml": ""}, True),
        ({"web/prod/Kustomization": ""}, True),
        ({"web/prod/Kustomization/a.yaml": ""}, False),
        ({"web/prod/a/kustomization.yaml": ""}, False),
        ({"web/other/kustomization.yaml": ""}, False),
        ({"web/prod": "a: 1"}, False),
    ],
)
def test_accepts_directory_with_kustomization_file(web: Kustomizations, files: Files, accepted: bool) -> None:
    web.repository.commit(files)
    assert KustomizeRenderer().can_render(web.request()) is accepted


def test_does_not_accept_helm_repository_source(web: Kustomizations) -> None:
    web.repository.commit(prod(""))
    helm = {"repo": "https://x.io", "chart": "c", "version": "1.0.0"}
    request = web.request()
    definition = AddonDefinition.from_json({"name": "web", "namespace": "w", "helm": helm})
    other = RenderRequest(
        definition, request.gitops_checkout, request.source_checkout, request.capabilities, request.tools
    )
    assert not KustomizeRenderer().can_render(other)


def test_kustomization_rejects_values(web: Kustomizations) -> None:
    web.repository.commit(prod("resources: [../base]"))
    with pytest.raises(RenderError, match=r"^values: kustomizations do not support values"):
        KustomizeRenderer().prepare(web.request(values={"password": "x"}))


# Errors


@pytest.mark.parametrize(
    ("files", "message"),
    [
        (prod("resources: [../gone]"),
         "web/prod/kustomization.yaml: resources[0]: ../gone not found in commit *"),
        (prod("resources: [gone.yaml]"),
         "web/prod/kustomization.yaml: resources[0]: gone.yaml not found in commit *"),
        (prod("components: [../base, ../gone]"),
         "web/prod/kustomization.yaml: components[1]: ../gone not found in commit *"),
        (prod("components: [../base/cm.yaml]"),
         "web/prod/kustomization.yaml: components[0]: ../base/cm.yaml is not a directory"),
        (prod("secretGenerator: [{name: x, files: [../base]}]"),
         "web/prod/kustomization.yaml: secretGenerator[0].files[0]: ../base is not a file"),
        ({**prod("resources: [../base]"), "web/base/kustomization.yaml": "patches: [{path: x.yaml}]"},
         "web/base/kustomization.yaml: patches[0].path: x.yaml not found in commit *"),
        ({**prod("transformers: [t.yaml]"),
          "web/prod/t.yaml": "apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: a}\npath: x.yaml"},
         "web/prod/t.yaml: PatchTransformer.path: x.yaml not found in commit *"),
        ({**prod("resources: [../none]"), "web/none/a.yaml": CONFIG_MAP},
         "web/prod/kustomization.yaml: resources[0]: directory ../none has no kustomization"),
        ({**prod("resources: [../base]"), "web/base/Kustomization": ""},
         "web/base: found multiple kustomization files: kustomization.yaml, Kustomization"),
        ({**prod(""), "web/prod/kustomization.yml": ""},
         "web/prod: found multiple kustomization files: kustomization.yaml, kustomization.yml"),
        (prod("resources: [../prod]"),
         "web/prod/kustomization.yaml: resources[0]: ../prod creates a cycle"),
        (prod("resources: [..]") | {"web/kustomization.yaml": ""},
         "web/prod/kustomization.yaml: resources[0]: .. creates a cycle"),
        ({**prod("resources: [../base]"), "web/base/kustomization.yaml": "resources: [../prod]"},
         "web/base/kustomization.yaml: resources[0]: ../prod creates a cycle"),
        (prod("resources: [../base"), "web/prod/kustomization.yaml:2: invalid YAML"),
        (prod("resource: [../base]"),
         'web/prod/kustomization.yaml: unknown field "resource". Did you mean resources?'),
    ],
)  # fmt: skip
def test_reports_invalid_references_before_building(web: Kustomizations, files: Files, message: str) -> None:
    assert web.error(files).startswith(message)
    assert web.commands == []


def test_limits_kustomization_nesting_depth(web: Kustomizations) -> None:
    chain = {f"web/{n}/kustomization.yaml": f"resources: [../{n + 1}]" for n in range(60)}
    assert "more than 50 levels" in web.error({**chain, **prod("resources: [../0]")})


def link(web: Kustomizations, path: str, target: str) -> None:
    """Commit a symlink through the index, because git allows longer targets than the file system."""
    web.repository.write({"target": target})
    blob = web.repository.git("hash-object", "-w", "target")
    web.repository.git("update-index", "--add", "--cacheinfo", f"120000,{blob},{path}")
    web.repository.git("commit", "--quiet", "--message", "link")


def test_rejects_overlong_paths_and_symlink_targets(web: Kustomizations) -> None:
    with assert_terminates():
        assert web.error(prod(f"resources: [{'x/' * 400_000}a.yaml]")).startswith(
            "web/prod/kustomization.yaml: resources[0]: the path is longer than 4096"
        )
        web.repository.commit(prod("resources: [a.yaml]"))
        link(web, "web/prod/a.yaml", "x/" * 400_000)
        with pytest.raises(RenderError, match=r"resources\[0\]: a.yaml is outside"):
            web.prepare()


def test_limits_total_symlink_traversal(web: Kustomizations, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each reference is within the limit, but all of them together exceed it."""
    monkeypatch.setattr(kustomize_inputs, "_MAX_STEPS", 10_000)
    web.repository.commit({**prod("crds: [" + "l0, " * 10 + "]"), "web/prod/l3": "{}"})
    for number in range(3):
        link(web, f"web/prod/l{number}", "x/../" * 800 + f"l{number + 1}")
    with pytest.raises(RenderError, match="too many paths"):
        web.prepare()


def test_reads_repeatedly_referenced_file_once(web: Kustomizations) -> None:
    configuration = "apiVersion: builtin\nkind: PrefixTransformer\nmetadata: {name: z}\nprefix: z-\n"
    kustomization = "resources: [../base]\ntransformers: [" + "t.yaml, " * 100 + "]"
    web.repository.commit({**prod(kustomization), "web/prod/t.yaml": configuration})
    with patch.object(Checkout, "read_files", autospec=True, side_effect=Checkout.read_files) as read:
        web.prepare()
    assert [entry.path for call in read.call_args_list for entry in call.args[1]].count("web/prod/t.yaml") == 1


def test_kustomization_rejects_path_in_submodule(web: Kustomizations) -> None:
    commit = web.repository.commit(prod("resources: [module/base]"))
    web.repository.git("update-index", "--add", "--cacheinfo", f"160000,{commit},web/prod/module")
    web.repository.git("commit", "--quiet", "--message", "module")
    with pytest.raises(RenderError, match=r"resources\[0\]: module/base .*submodule"):
        web.prepare()


@pytest.mark.parametrize(
    "kustomization",
    ["resources: [a.yaml]", "configMapGenerator: [{name: x, files: [a.yaml]}]", "patches: [{path: a.yaml}]"],
)
def test_kustomization_rejects_lfs_pointers(web: Kustomizations, kustomization: str) -> None:
    web.repository.commit({**prod(kustomization), "web/prod/a.yaml": LFS})
    with pytest.raises(RenderError, match=r"^web/prod/a.yaml: the file is a Git LFS pointer"):
        web.render()


@pytest.mark.parametrize(
    "content",
    [
        "a: ENC[AES256_GCM,data:x]\nsops:\n    mac: ENC[AES256_GCM,data:y]\n    version: 3.9.0\n",
        "A=ENC[AES256_GCM,data:x]\nsops_mac=ENC[AES256_GCM,data:y]\nsops_version=3.9.0\n",
        '{\n\t"data": "ENC[AES256_GCM,data:x]",\n\t"sops": {\n\t\t"mac": "ENC[AES256_GCM,data:y]"\n\t}\n}\n',
        "[a]\nb = ENC[AES256_GCM,data:x]\n\n[sops]\nmac = ENC[AES256_GCM,data:y]\n",
    ],
    ids=["yaml", "env", "binary", "ini"],
)
def test_rejects_sops_encrypted_generator_input(web: Kustomizations, content: str) -> None:
    web.repository.commit({**prod("secretGenerator: [{name: x, files: [a]}]"), "web/prod/a": content})
    with pytest.raises(RenderError, match=r"^web/prod/a: files encrypted with SOPS"):
        web.render()


def test_builds_sops_secret_resource(web: Kustomizations) -> None:
    kind = "apiVersion: isindir.github.com/v1alpha3\nkind: SopsSecret\nmetadata: {name: a}\n"
    web.repository.commit(
        {**prod("resources: [a.yaml]"), "web/prod/a.yaml": f"{kind}sops: {{mac: 'ENC[AES256_GCM,x]'}}\n"}
    )
    assert [item.manifest["kind"] for item in web.render().documents] == ["SopsSecret"]


def test_build_errors_use_repository_paths(web: Kustomizations) -> None:
    web.repository.commit({**prod("resources: [../base]"), "web/base/cm.yaml": "a: b: c"})
    with pytest.raises(RenderError) as caught:
        web.render()
    assert re.match(r"web/base: .*cm\.yaml.*mapping values are not allowed", str(caught.value))
    assert str(web.work_dir) not in str(caught.value)
    web.repository.commit(prod("resources: [../base/cm.yaml]"))
    with pytest.raises(RenderError, match=r"^web/prod: .*'web/base/cm.yaml' is not in or below 'web/prod'"):
        web.render()


# Isolation

REMOTE = [
    "https://example.com/o/r",
    "https://github.com/o/r//deploy?ref=v1",
    "HTTPS://example.com/a.yaml",
    "http://127.0.0.1/a.yaml",
    "git::https://example.com/o/r",
    "git@github.com:o/r.git",
    "user@example.com:o/r",
    "github.com/o/r",
    "GitHub.com/o/r?ref=main",
    "ssh://git@example.com/o/r",
    "file:///srv/r",
]


@pytest.mark.parametrize(
    ("name", "url"),
    [
        *(("resources", url) for url in REMOTE),
        *(
            (name, url)
            for name in ("bases", "components", "generators", "transformers", "validators")
            for url in ("https://example.com/o/r", "git@github.com:o/r.git", "github.com/o/r")
        ),
    ],
)
def test_rejects_remote_bases(web: Kustomizations, name: str, url: str) -> None:
    message = web.error({**prod(f"{name}: ['{url}']"), "web/prod/github.com/o/r/kustomization.yaml": "resources: []"})
    assert message.startswith(f"web/prod/kustomization.yaml: {name}[0]: remote references")
    assert "example.com" not in message
    assert web.commands == []


@pytest.mark.parametrize(
    ("kustomization", "field"),
    [
        ("crds: [URL]", "crds[0]"),
        ("configurations: [URL]", "configurations[0]"),
        ("openapi: {path: URL}", "openapi.path"),
        ("patches: [{path: URL}]", "patches[0].path"),
        ("patchesJson6902: [{path: URL}]", "patchesJson6902[0].path"),
        ("patchesStrategicMerge: [URL]", "patchesStrategicMerge[0]"),
        ("replacements: [{path: URL}]", "replacements[0].path"),
        ("configMapGenerator: [{files: [k=URL]}]", "configMapGenerator[0].files[0]"),
        ("secretGenerator: [{envs: [URL]}]", "secretGenerator[0].envs[0]"),
        ("transformers: ['{apiVersion: builtin, kind: PatchTransformer, path: URL}']", "transformers[0].path"),
    ],
)
def test_rejects_remote_files(web: Kustomizations, kustomization: str, field: str) -> None:
    message = web.error(prod(kustomization.replace("URL", "http://127.0.0.1:1/x")))
    assert message.startswith(f"web/prod/kustomization.yaml: {field}: remote references")
    assert web.commands == []


def test_rejects_remote_file_in_plugin_configuration(web: Kustomizations) -> None:
    plugin = "apiVersion: builtin\nkind: ConfigMapGenerator\nmetadata: {name: a}\nfiles: [k=https://example.com/x]\n"
    files = {"web/g/kustomization.yaml": "resources: [g.yaml]", "web/g/g.yaml": plugin}
    message = web.error({**prod("generators: [../g]"), **files})
    assert message.startswith("web/g/g.yaml: ConfigMapGenerator.files[0]: remote references")


@pytest.mark.parametrize(
    ("kustomization", "message"),
    [
        ("resources: [../../..]", "resources[0]: ../../.. is outside"),
        ("resources: [../../../gitops/web/base]",
         "resources[0]: ../../../gitops/web/base is outside"),
        ("resources: [/etc]", "resources[0]: /etc is outside"),
        ("secretGenerator: [{files: [a=/etc/passwd]}]",
         "secretGenerator[0].files[0]: /etc/passwd is outside"),
        ("components: [../../../outside]",
         "components[0]: ../../../outside is outside"),
        ("configMapGenerator: [{files: [passwd]}]",
         "configMapGenerator[0].files[0]: passwd is outside"),
        ("configMapGenerator: [{files: [etc/passwd]}]",
         "configMapGenerator[0].files[0]: etc/passwd is outside"),
        ("resources: [passwd]", "resources[0]: passwd is outside"),
        ("resources: [etc]", "resources[0]: etc is outside"),
        ("resources: [above]", "resources[0]: above is outside"),
        ("resources: [around]", "resources[0]: around is outside"),
        ("patches: [{path: hop/passwd}]",
         "patches[0].path: hop/passwd is outside"),
        ("generators: ['{apiVersion: x/v1, kind: Mine}']",
         "generators[0]: plugin Mine is not allowed"),
        ("helmCharts: [{name: x}]", "helmCharts[0]: Helm charts are not allowed"),
        ("generators: ['{apiVersion: builtin, kind: HelmChartInflationGenerator, name: x}']",
         "generators[0]: Helm charts are not allowed"),
        ("validators: [../patched]",
         "web/patched/kustomization.yaml: patches: modifying plugins is not allowed"),
    ],
)  # fmt: skip
def test_rejects_external_paths_plugins_and_helm_by_default(
    web: Kustomizations, tmp_path: Path, kustomization: str, message: str
) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    (outside / "kustomization.yaml").write_text("namePrefix: x")
    web.repository.write({**prod(kustomization), "web/patched/kustomization.yaml": "patches: [{patch: 'a: 1'}]"})
    for name, target in [
        ("passwd", "/etc/passwd"),
        ("etc", "/etc"),
        ("above", "../../../outside"),
        ("around", "around"),
        ("hop", "../hop"),
    ]:
        (web.repository.path / "web/prod" / name).symlink_to(target)
    (web.repository.path / "web/hop").symlink_to("../../../etc")
    prefix = "" if message.startswith("web/") else "web/prod/kustomization.yaml: "
    error = web.error({})
    assert error.startswith(prefix + message)
    assert ("addon_kustomize_allow" in error) is ("not allowed" in message)
    assert web.commands == []


FUNCTION = """\
apiVersion: example.com/v1
kind: Mine
metadata:
  name: a
  annotations:
    config.kubernetes.io/function: |
      exec: {path: ./run.sh}
"""


@pytest.mark.parametrize("name", ["generators", "transformers", "validators"])
@pytest.mark.parametrize("function", [FUNCTION, FUNCTION.replace("exec: {path: ./run.sh}", "container: {image: x}")])
def test_does_not_run_krm_functions_by_default(web: Kustomizations, tmp_path: Path, name: str, function: str) -> None:
    files = {
        **prod(f"{name}: [f.yaml]"),
        "web/prod/f.yaml": function,
        "web/prod/run.sh": f"#!/bin/sh\n: > {tmp_path}/ran",
    }
    assert web.error(files).startswith("web/prod/f.yaml: plugin Mine is not allowed")
    assert not (tmp_path / "ran").exists()


def test_follows_kustomization_symlinks_inside_repository(web: Kustomizations) -> None:
    web.repository.write(
        {
            **prod("resources: [base, own.yaml]"),
            "shared/x/kustomization.yaml": "resources: [cm.yaml]",
            "shared/x/cm.yaml": CONFIG_MAP.replace("a}", "x}"),
            "web/prod/b.yaml": CONFIG_MAP.replace("a}", "b}"),
        }
    )
    (web.repository.path / "web/prod/base").symlink_to("../second")
    (web.repository.path / "web/second").symlink_to("../web/dev/../../shared/x")
    web.repository.write({"web/dev/unread": ""})
    (web.repository.path / "web/prod/own.yaml").symlink_to("b.yaml")
    (web.repository.path / "web/prod/unused").symlink_to("/etc/passwd")
    web.repository.commit({})
    assert web.objects() == web.build_in_checkout()
    assert len(web.objects()) == 2


# Opt-in features


def test_allowed_remote_base_must_be_pinned_to_commit(
    web: Kustomizations, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    remote = Repository(tmp_path / "remote")
    commit = remote.commit({"kustomization.yaml": "resources: [cm.yaml]", "cm.yaml": CONFIG_MAP})
    url = f"file://{remote.path}?ref={commit}"
    web.repository.commit(prod(f"resources: ['{url}']"))
    assert [item["metadata"]["name"] for item in web.objects(allow=("remote",))] == ["a"]
    message = web.error(prod(f"resources: ['file://{remote.path}?ref=main']"), ("remote",))
    assert message.startswith("web/prod/kustomization.yaml: resources[0]: the remote base is not pinned")


def test_helm_charts_field_renders_with_cluster_capabilities(web: Kustomizations, versions: dict[str, str]) -> None:
    chart = {
        "web/prod/charts/c/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n",
        "web/prod/charts/c/templates/cm.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata:\n"
        "  version: {{ .Capabilities.KubeVersion }}\n"
        '  widget: "{{ .Capabilities.APIVersions.Has "example.com/v1/Widget" }}"\n'
        '  gadget: "{{ .Capabilities.APIVersions.Has "example.com/v1/Gadget" }}"\n'
        "  value: {{ .Values.value }}\n",
        "web/prod/charts/c/values.yaml": "value: default\n",
        "web/prod/v.yaml": "value: given\n",
    }
    web.repository.commit({**chart, **prod("helmCharts: [{name: c, releaseName: r, valuesFile: v.yaml}]")})
    result = web.render(allow=("helm",))
    assert result.documents[0].manifest["data"] == {
        "version": "v1.31.4", "widget": "true", "gadget": "false", "value": "given",
    }  # fmt: skip
    assert result.capability_usage == CapabilityUsage(None)
    before = web.prepare(allow=("helm",)).inputs
    assert (before["helm"], before["cluster"]) == (versions["helm"], "v1.31.4")
    web.repository.commit({"web/prod/charts/c/values.yaml": "value: other\n"})
    assert web.prepare(allow=("helm",)).inputs != before


@pytest.mark.case("trap-01")
def test_detects_generated_values_of_chart_in_kustomization(web: Kustomizations) -> None:
    template = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\ndata: {it: VALUE}\n"
    chart = {
        "web/prod/charts/c/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n",
        "web/prod/charts/c/templates/cm.yaml": template.replace("VALUE", "{{ randAlphaNum 16 }}"),
        "web/prod/charts/c/values.yaml": "",
    }
    web.repository.commit({**chart, **prod("helmCharts: [{name: c, releaseName: r}]")})
    result = web.render(allow=("helm",))
    assert [document.manifest["data"] != other.manifest["data"] for document, other in
            zip(result.documents, result.second_render, strict=True)] == [True]  # fmt: skip
    web.repository.commit({"web/prod/charts/c/templates/cm.yaml": template.replace("VALUE", "fixed")})
    assert web.render(allow=("helm",)).second_render == []


def test_reports_helm_errors_of_kustomization(web: Kustomizations) -> None:
    chart = {
        "web/prod/charts/c/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n",
        "web/prod/charts/c/templates/cm.yaml": '{{ fail "no" }}',
        "web/prod/charts/c/values.yaml": "",
    }
    web.repository.commit({**chart, **prod("helmCharts: [{name: c}]")})
    with pytest.raises(RenderError) as caught:
        web.render(allow=("helm",))
    assert re.match(r"web/prod: .*execution error at \(c/templates/cm\.yaml:1:3\): no", str(caught.value))
    web.repository.commit(prod("helmCharts: [{name: d}]"))
    with pytest.raises(RenderError, match=r"^web/prod: .*no repo specified"):
        web.render(allow=("helm",))


def test_runs_exec_plugin_when_allowed(web: Kustomizations) -> None:
    item = "{apiVersion: v1, kind: ConfigMap, metadata: {name: generated}}"
    result = f"apiVersion: config.kubernetes.io/v1\nkind: ResourceList\nitems: [{item}]"
    script = f"#!/bin/sh\ncat <<EOF\n{result}\nEOF\n"
    web.repository.write({**prod("generators: [f.yaml]"), "web/prod/f.yaml": FUNCTION, "web/prod/run.sh": script})
    os.chmod(web.repository.path / "web/prod/run.sh", 0o755)  # noqa: PTH101
    web.repository.commit({})
    assert [item["metadata"]["name"] for item in web.objects(allow=("plugins",))] == ["generated"]
    assert web.prepare(allow=("plugins",)).inputs["directory"][1] == web.repository.git("rev-parse", "HEAD^{tree}")


def test_unused_allowances_do_not_change_inputs(web: Kustomizations) -> None:
    web.repository.commit(prod("resources: [../base]"))
    assert web.prepare(allow=("remote", "helm", "plugins")).inputs == web.prepare().inputs
