"""Tests for finding the local and remote paths that a kustomization references."""

from __future__ import annotations

import json

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import MAX_ALIAS_EXPANSION
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.kustomization import (
    Reference,
    ReferenceType,
    parse_kustomization_references,
    parse_plugin_references,
)
from tests.support.counted_calls import count_calls

FILE, DIRECTORY, EITHER, CHART, PLUGIN = (
    ReferenceType.FILE,
    ReferenceType.DIRECTORY,
    ReferenceType.FILE_OR_DIRECTORY,
    ReferenceType.CHART,
    ReferenceType.PLUGIN,
)
COMMIT = "0123456789abcdef0123456789abcdef01234567"


def summarize(references: list[Reference]) -> list[tuple[str, str, ReferenceType]]:
    return [(reference.field, reference.path, reference.target_type) for reference in references]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("namespace: x\nimages: [{name: a, newTag: b}]\nlabels: [{pairs: {path: x.yaml}}]", []),
        ("resources:\nnamePrefix: a-", []),
        ("resources: [a.yaml, ../b]\nbases: [c]",
         [("resources[0]", "a.yaml", EITHER), ("resources[1]", "../b", EITHER), ("bases[0]", "c", EITHER)]),
        ("ReSources: [a.yaml]", [("resources[0]", "a.yaml", EITHER)]),
        ("re\u017fources: [a.yaml]", [("resources[0]", "a.yaml", EITHER)]),
        ("buildMetadata: &x [a.yaml]\nresources: *x", [("resources[0]", "a.yaml", EITHER)]),
        ("resources: [!!binary Li4vYg==]", [("resources[0]", "../b", EITHER)]),
        ("components: [../c]", [("components[0]", "../c", DIRECTORY)]),
        ("crds: [c.json]\nconfigurations: [d.yaml]",
         [("configurations[0]", "d.yaml", FILE), ("crds[0]", "c.json", FILE)]),
        ("openapi: {path: s.json}", [("openapi.path", "s.json", FILE)]),
        ("openapi: {version: v1.20.4}", []),
        ("patches: [{path: p.yaml, target: {kind: X}}, {patch: 'a: 1'}, {Path: q.yaml}]",
         [("patches[0].path", "p.yaml", FILE), ("patches[2].path", "q.yaml", FILE)]),
        ("patchesJson6902: [{path: p.yaml}]", [("patchesJson6902[0].path", "p.yaml", FILE)]),
        ("patchesStrategicMerge: [p.yaml, '{kind: X}', \"kind: X\\na: 1\"]",
         [("patchesStrategicMerge[0]", "p.yaml", FILE)]),
        ("replacements: [{path: r.yaml}, {source: {kind: X}}]", [("replacements[0].path", "r.yaml", FILE)]),
        ("configMapGenerator: [{files: [a.txt, k=b/c.txt], envs: [d.env], env: e.env, literals: [f=g.txt]}]",
         [("configMapGenerator[0].files[0]", "a.txt", FILE), ("configMapGenerator[0].files[1]", "b/c.txt", FILE),
          ("configMapGenerator[0].envs[0]", "d.env", FILE), ("configMapGenerator[0].env", "e.env", FILE)]),
        ("secretGenerator: [{FILES: [a.txt]}]", [("secretGenerator[0].files[0]", "a.txt", FILE)]),
        ("transformers: [t.yaml]\ngenerators: [g]\nvalidators: [v]",
         [("generators[0]", "g", EITHER), ("transformers[0]", "t.yaml", EITHER), ("validators[0]", "v", EITHER)]),
        ("transformers: ['{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: p.yaml}']",
         [("transformers[0].path", "p.yaml", FILE)]),
        ("transformers: ['{apiVersion: builtin, kind: LabelTransformer, metadata: {name: a}}']", []),
        ("generators: ['{apiVersion: x/v1, kind: Mine, metadata: {name: a}}']", [("generators[0]", "Mine", PLUGIN)]),
        ("helmCharts: [{name: c}]", [("helmCharts[0]", "charts/c", CHART)]),
        ("helmGlobals: {chartHome: h}\nhelmCharts: [{name: c, version: '1', repo: x, valuesFile: v.yaml,"
         " additionalValuesFiles: [w.yaml]}]",
         [("helmCharts[0]", "h/c-1/c", CHART), ("helmCharts[0].valuesFile", "v.yaml", FILE),
          ("helmCharts[0].additionalValuesFiles[0]", "w.yaml", FILE)]),
    ],
)  # fmt: skip
def test_finds_paths_referenced_by_kustomization(text: str, expected: list[tuple[str, str, ReferenceType]]) -> None:
    assert summarize(parse_kustomization_references(text.encode(), "k.yaml")) == expected


def test_plugin_kustomization_may_only_list_resources() -> None:
    content = b"kind: Kustomization\nresources: [a.yaml]\npatches: [{path: p.yaml}]\nnamePrefix: x"
    references = parse_kustomization_references(content, "k.yaml", is_plugin_config=True)
    assert summarize(references) == [
        ("patches", "", PLUGIN),
        ("namePrefix", "", PLUGIN),
        ("resources[0]", "a.yaml", EITHER),
        ("patches[0].path", "p.yaml", FILE),
    ]
    assert [reference.is_plugin_config for reference in references] == [False, False, True, False]


@pytest.mark.parametrize(
    ("kind", "fields", "expected"),
    [
        ("SecretGenerator", "files: [a=b]", [("SecretGenerator.files[0]", "b", FILE)]),
        ("ConfigMapGenerator", "Envs: [b]", [("ConfigMapGenerator.envs[0]", "b", FILE)]),
        ("PatchJson6902Transformer", "path: b", [("PatchJson6902Transformer.path", "b", FILE)]),
        ("PatchStrategicMergeTransformer", "paths: [b, 'kind: X']",
         [("PatchStrategicMergeTransformer.paths[0]", "b", FILE)]),
        ("ReplacementTransformer", "replacements: [{path: b}]",
         [("ReplacementTransformer.replacements[0].path", "b", FILE)]),
        ("ValueAddTransformer", "targetFilePath: b", [("ValueAddTransformer.targetFilePath", "b", FILE)]),
        ("HelmChartInflationGenerator", "name: b\nchartHome: ../h", [("HelmChartInflationGenerator", "../h/b", CHART)]),
        ("PrefixTransformer", "prefix: a", []),
        ("Unheard", "path: b", [("Unheard", "Unheard", PLUGIN)]),
    ],
)  # fmt: skip
def test_finds_paths_referenced_by_builtin_plugins(
    kind: str, fields: str, expected: list[tuple[str, str, ReferenceType]]
) -> None:
    content = f"apiVersion: builtin\nkind: {kind}\nmetadata: {{name: a}}\n{fields}\n"
    assert summarize(parse_plugin_references(content.encode(), "t.yaml")) == expected


@pytest.mark.parametrize("version", ["v1", "example.com/builtin", "Builtin", "/builtin", "builtin/", "''"])
def test_non_builtin_configuration_is_an_external_plugin(version: str) -> None:
    content = f"kind: LabelTransformer\napiVersion: {version}\n---\nkind: List\nitems: []".encode()
    assert [reference.target_type for reference in parse_plugin_references(content, "t.yaml")] == [PLUGIN, PLUGIN]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("resourcess: []", 'k.yaml: unknown field "resourcess". Did you mean resources?'),
        ("zzz: []", 'k.yaml: unknown field "zzz"'),
        ("resources: []\nResources: []", 'k.yaml: duplicate field "resources"'),
        ("resources: a", "k.yaml: resources: expected a list"),
        ("resources: [1]", "k.yaml: resources[0]: expected a string"),
        ("resources: ['']", "k.yaml: resources[0]: expected a string"),
        ("patches: [a]", "k.yaml: patches[0]: expected a map"),
        ("patches: [{path: [a]}]", "k.yaml: patches[0].path: expected a string"),
        ("secretGenerator: [{files: [a], Files: [b]}]", "k.yaml: secretGenerator[0]: duplicate field"),
        ("[a]", "k.yaml: invalid kustomization: expected a map"),
        ("", "k.yaml: "),
        ("a: b: c", "k.yaml:1: "),
        ("resources: [a]\n---\nresources: [b]", "k.yaml:3: "),
        ("resources: [a]\nresources: [b]", "k.yaml:2: "),
        ("helmGlobals: {configHome: h}\nhelmCharts: [{name: a}]", "k.yaml: helmCharts[0]: configHome is not supported"),
        ("helmCharts: [{name: ../../a}]", "k.yaml: helmCharts[0].name: must not contain"),
        ("helmCharts: [{name: a, releaseName: --post-renderer=x}]", "k.yaml: helmCharts[0].releaseName: must not"),
        ("helmChartInflationGenerator: [{chartName: a}]", "k.yaml: helmChartInflationGenerator is not supported"),
    ],
)  # fmt: skip
def test_invalid_kustomization_error_names_field_and_problem(text: str, message: str) -> None:
    with pytest.raises(AddonError) as caught:
        parse_kustomization_references(text.encode(), "k.yaml")
    assert str(caught.value).startswith(message)


def test_rejects_plugin_configuration_that_is_not_an_object() -> None:
    with pytest.raises(AddonError, match=r"^t.yaml: invalid generator or transformer"):
        parse_plugin_references(b"- a", "t.yaml")


@pytest.mark.parametrize(
    ("path", "as_file", "as_directory"),
    [
        ("https://example.com/a.yaml", True, True),
        ("HTTPS://example.com/a.yaml", True, True),
        ("http:/a", True, False),
        ("https://github.com/o/r//p?ref=v1", True, True),
        ("git::https://example.com/o/r", False, True),
        ("GIT::ssh://git@example.com/o/r", False, True),
        ("ssh://git@example.com/o/r.git", False, True),
        ("file:///srv/r", False, True),
        ("git@github.com:o/r.git", False, True),
        ("git@example.com:o/r", False, True),
        ("org-1234@github.com:o/r", False, True),
        ("github.com/o/r", False, True),
        ("GitHub.com:o/r", False, True),
        ("git::github.com/o/r", False, True),
        ("user@host/o/r", False, True),
        ("./github.com/o/r", False, False),
        ("../github.com/o/r", False, False),
        ("example.com/o/r", False, False),
        ("app@v1.yaml", False, False),
        ("a/b@c/d", False, False),
        ("git::a", False, False),
        ("httpd/base", False, False),
    ],
)
def test_detects_remote_references(path: str, as_file: bool, as_directory: bool) -> None:
    remote = {target_type: Reference("f", path, target_type).is_remote for target_type in (FILE, DIRECTORY, EITHER)}
    assert remote == {FILE: as_file, DIRECTORY: as_directory, EITHER: as_file or as_directory}


@pytest.mark.parametrize(
    ("path", "unpinned"),
    [
        ("https://github.com/o/r//p", True),
        ("https://github.com/o/r//p?ref=main", True),
        (f"https://github.com/o/r//p?ref={COMMIT}", False),
        (f"https://github.com/o/r//p?version={COMMIT}", False),
        (f"https://github.com/o/r//p?ref=main&version={COMMIT}", True),
        (f"github.com/o/r?timeout=3&ref={COMMIT}", False),
        ("https://example.com/v1/install.yaml", False),
        ("https://example.com/install", True),
        ("../base", False),
    ],
)
def test_detects_unpinned_remote_references(path: str, unpinned: bool) -> None:
    assert Reference("f", path, EITHER).is_unpinned is unpinned


def test_alias_expansion_is_limited_for_each_inline_plugin() -> None:
    levels = ["a0: &a0 [x, x, x, x, x, x, x, x, x, x]"]
    levels += [f"a{n}: &a{n} [{', '.join([f'*a{n - 1}'] * 10)}]" for n in range(1, 12)]
    text = "{" + ", ".join(levels) + "}"
    content = json.dumps({"transformers": [f"{text} # {number}" for number in range(3)]}).encode()
    assert count_calls(lambda: parse_kustomization_references(content, "f")) < MAX_ALIAS_EXPANSION / 2
    # No entry is an object, so each one is treated as a path.
    assert len(parse_kustomization_references(content, "f")) == 3
