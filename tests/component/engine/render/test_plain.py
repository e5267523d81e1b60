"""Tests for reading directories of plain YAML from git."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError, RenderError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.pipeline import select_renderer
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.plain import PlainRenderer
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import RenderResult
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.git.repository import Checkout
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.analysis import CapabilityUsage
from tests.component.engine.render_harness import RenderHarness
from tests.component.gitops import Repository


def render(harness: RenderHarness, path: str = "web", **source: Any) -> RenderResult:
    return PlainRenderer().prepare(harness.request(git={"path": path, **source})).render()


def inputs(harness: RenderHarness) -> dict[str, Any]:
    return PlainRenderer().prepare(harness.request(git={"path": "web"})).inputs


@pytest.mark.parametrize("path", ["web", "web/", "./web", "web/."])
def test_reads_manifests_recursively_in_path_order(harness: RenderHarness, path: str) -> None:
    harness.repository.commit(
        {
            "web/b.yaml": "b: 1\n---\nb: 2\n",
            "web/a/z.yml": "z: 1\n",
            "web/D.YAML": "d: 1\n",
            "web/c.json": '{"c": 1}',
            "web/empty.yaml": "# nothing\n---\n",
            "web/README.md": "a: b: c",
            "web/a/script.sh": "}{",
            "other/x.yaml": "x: 1",
        }
    )
    result = render(harness, path)
    assert [(document.manifest, document.source) for document in result.documents] == [
        ({"d": 1}, "web/D.YAML"),
        ({"z": 1}, "web/a/z.yml"),
        ({"b": 1}, "web/b.yaml, document 1"),
        ({"b": 2}, "web/b.yaml, document 2"),
        ({"c": 1}, "web/c.json"),
    ]
    assert (result.warnings, result.capability_usage) == ([], CapabilityUsage())


@pytest.mark.parametrize("path", [".", "./"])
def test_reads_manifests_at_repository_root(harness: RenderHarness, path: str) -> None:
    harness.repository.commit({"a.yaml": "a: 1", "sub/b.yaml": "b: 1"})
    assert [document.source for document in render(harness, path).documents] == ["a.yaml", "sub/b.yaml"]


def test_plain_inputs_change_only_with_source_directory(harness: RenderHarness) -> None:
    harness.repository.commit({"web/a.yaml": "a: 1"})
    first = inputs(harness)
    harness.repository.commit({"other/a.yaml": "a: 1"})
    assert inputs(harness) == first
    harness.repository.commit({"web/a.yaml": "a: 2"})
    assert inputs(harness) != first


def test_manifests_are_not_templated(harness: RenderHarness) -> None:
    harness.repository.commit({"web/a.yaml": "a: \"{{ lookup('file', '/etc/passwd') }} ${HOME} $(id)\"\n"})
    (document,) = render(harness).documents
    assert document.manifest == {"a": "{{ lookup('file', '/etc/passwd') }} ${HOME} $(id)"}


@pytest.mark.parametrize(
    ("files", "message"),
    [
        ({"web/README.md": ""}, "git.path: web: no .yaml, .yml or .json files"),
        ({"other/a.yaml": ""}, "git.path: web: directory not found in commit *"),
        ({"web": "a: 1"}, "git.path: web: not a directory"),
        ({"web/a.yaml": "a: 1\na: 2"}, "web/a.yaml:2: duplicate key"),
        ({"web/a.yaml": b"a: \xff"}, "web/a.yaml:1: "),
        ({"web/a.yaml": "version https://git-lfs.github.com/spec/v1\noid sha256:x\n"},
         "web/a.yaml: the file is a Git LFS pointer"),
    ],
)  # fmt: skip
def test_rejects_invalid_directory_or_manifest_file(
    harness: RenderHarness, files: dict[str, str | bytes], message: str
) -> None:
    commit = harness.repository.commit(files)
    with pytest.raises(AddonError) as caught:
        render(harness)
    assert str(caught.value).startswith(message.replace("*", commit[:12]))


def test_nested_chart_is_read_as_plain_yaml(harness: RenderHarness) -> None:
    harness.repository.commit({"web/sub/Chart.yaml": "a: 1"})
    assert [document.source for document in render(harness).documents] == ["web/sub/Chart.yaml"]


def test_rejects_symlinked_manifests_and_warns_about_other_symlinks(harness: RenderHarness) -> None:
    harness.repository.write({"web/a.yaml": "a: 1", "base/b.yaml": "b: 1"})
    (harness.repository.path / "web/base").symlink_to("../base")
    harness.repository.commit({})
    assert render(harness).warnings == ["web/base: skipped because it is a symlink"]
    (harness.repository.path / "web/c.yaml").symlink_to("/etc/passwd")
    harness.repository.commit({})
    with pytest.raises(RenderError, match=r"^web/c.yaml: symlinks are not supported"):
        render(harness)


def test_plain_source_rejects_submodules(harness: RenderHarness) -> None:
    commit = harness.repository.commit({"web/a.yaml": "a: 1"})
    harness.repository.git("update-index", "--add", "--cacheinfo", f"160000,{commit},web/module")
    harness.repository.git("commit", "--quiet", "--message", "module")
    with pytest.raises(RenderError, match=r"^web/module: git submodules"):
        render(harness)


@pytest.mark.parametrize(
    ("fields", "named"),
    [
        ({"values": {"a": 1}}, "values"),
        ({"values": {"a": 1}, "valuesFrom": [{"secret": "s"}]}, "values, valuesFrom"),
        ({"git": {"path": "web", "valuesFiles": ["v.yaml"]}}, "git.valuesFiles"),
    ],
)
def test_plain_source_rejects_values(harness: RenderHarness, fields: dict[str, Any], named: str) -> None:
    harness.repository.commit({"web/a.yaml": "a: 1"})
    with pytest.raises(RenderError, match=rf"^{named}: plain manifests do not support values"):
        PlainRenderer().prepare(harness.request(**{"git": {"path": "web"}, **fields}))


def test_reads_manifests_from_another_repository(harness: RenderHarness, tmp_path: Path) -> None:
    harness.repository.commit({"web/a.yaml": "a: 1"})
    other = Repository(tmp_path / "other")
    other.commit({"web/a.yaml": "a: 2"})
    request = replace(harness.request(git={"path": "web"}), source_checkout=Checkout.open(str(other.path)))
    (document,) = PlainRenderer().prepare(request).render().documents
    assert document.manifest == {"a": 2}


@pytest.mark.parametrize(
    ("file", "kind"),
    [
        ("web/a.yaml", "plain"),
        ("web/Chart.yaml", "helm"),
        ("web/kustomization.yaml", "kustomize"),
        ("web/kustomization.yml", "kustomize"),
        ("web/Kustomization", "kustomize"),
        ("web/sub/Chart.yaml", "plain"),
        ("web/sub/kustomization.yaml", "plain"),
    ],
)
def test_detects_source_type_from_directory_contents(harness: RenderHarness, file: str, kind: str) -> None:
    harness.repository.commit({"web/a.yaml": "a: 1", file: "a: 1"})
    assert select_renderer(harness.request(git={"path": "web"})).kind == kind


def test_chart_yaml_takes_precedence_over_kustomization(harness: RenderHarness) -> None:
    harness.repository.commit({"web/Chart.yaml": "a: 1", "web/kustomization.yaml": "a: 1"})
    assert select_renderer(harness.request(git={"path": "web"})).kind == "helm"
