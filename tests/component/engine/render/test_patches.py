"""Tests for applying the patches of an add-on definition with the real kustomize binary."""

from __future__ import annotations

import copy
import hashlib
import json
import re
from collections.abc import Mapping, Sequence
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.cache import CacheDirectory
from ansible_collections.rendimiento.addons.plugins.module_utils.common.errors import AddonError
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.cache import render_with_cache
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.patches import with_patches
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.pipeline import select_renderer
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.sources.base import PreparedRender, RenderResult
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import SourceObject
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.yaml import dump_yaml
from tests.component.engine.render_harness import CLUSTER, RenderHarness

Object = dict[str, Any]
Patch = dict[str, Any]
SECRET = "s3cret-and-long-enough-to-be-one"
SOPS = "a: ENC[AES256_GCM,data:x]\nsops:\n  mac: ENC[AES256_GCM,data:y]\n"
LFS = "version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 1\n"


def config_map(name: str, namespace: str | None = None, **fields: Any) -> Object:
    scope = {} if namespace is None else {"namespace": namespace}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **scope}, **fields}


def thing(name: str, kind: str = "Thing", group: str = "x.io", **fields: Any) -> Object:
    return {"apiVersion": f"{group}/v1", "kind": kind, "metadata": {"name": name}, **fields}


def add(path: str, value: Any, **target: str) -> Patch:
    return {"patch": json.dumps([{"op": "add", "path": path, "value": value}]), "target": target}


def merge(patch: Object, **fields: Any) -> Patch:
    return {"patch": json.dumps(patch), **fields}


DEPLOYMENT: Object = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "web", "labels": {"app": "web"}},
    "spec": {
        "replicas": 1,
        "template": {
            "spec": {
                "containers": [{"name": "main", "image": "a"}, {"name": "side", "image": "b"}],
                "volumes": [{"name": "v", "configMap": {"name": "settings"}}],
            }
        },
    },
}
IMAGE = merge(
    {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": "web"},
        "spec": {"template": {"spec": {"containers": [{"name": "main", "image": "new"}]}}},
    }
)


def render_patched(
    harness: RenderHarness, objects: Sequence[Any], patches: Sequence[Patch], second_render: Sequence[Any] = ()
) -> RenderResult:
    """Patch the objects directly. The source file of each is named after its index."""
    if not (harness.repository.path / "README").exists():
        harness.repository.commit({"README": ""})

    def documents(values: Sequence[Any]) -> list[SourceObject]:
        return [SourceObject(copy.deepcopy(value), f"{number}.yaml") for number, value in enumerate(values)]

    request = harness.request(git={"path": "web"}, patches=list(patches))
    rendered = RenderResult(documents(objects), ["source warning"], second_render=documents(second_render))
    return with_patches(request, PreparedRender({}, "r", lambda: rendered)).render()


def get_manifests(rendered: RenderResult) -> list[Object]:
    return [document.manifest for document in rendered.documents]


def apply_patches(harness: RenderHarness, objects: Sequence[Any], *patches: Patch) -> list[Object]:
    return get_manifests(render_patched(harness, objects, patches))


def get_error(harness: RenderHarness, objects: Sequence[Any], *patches: Patch) -> str:
    with pytest.raises(AddonError) as caught:
        render_patched(harness, objects, patches)
    message = str(caught.value)
    assert str(harness.work_dir) not in message
    assert "\n" not in message
    return message


def test_no_patches_leave_preparation_unchanged(harness: RenderHarness) -> None:
    harness.repository.commit({"README": ""})
    prepared = PreparedRender({"a": 1}, "r", RenderResult)
    assert with_patches(harness.request(git={"path": "web"}), prepared) is prepared
    assert harness.commands == []


# Source types

SOURCES: dict[str, Mapping[str, str]] = {
    "plain": {"web/a.yaml": dump_yaml(DEPLOYMENT)},
    "kustomize": {"web/a.yaml": dump_yaml(DEPLOYMENT), "web/kustomization.yaml": "resources: [a.yaml]"},
    "helm": {
        "web/Chart.yaml": "apiVersion: v2\nname: c\nversion: 1.0.0\n",
        "web/templates/a.yaml": dump_yaml(DEPLOYMENT),
        "web/templates/hook.yaml": dump_yaml(
            {**config_map("hook"), "metadata": {"name": "hook", "annotations": {"helm.sh/hook": "pre-install"}}}
        ),
    },
}


@pytest.mark.parametrize("kind", SOURCES)
def test_patches_apply_to_every_source_type(harness: RenderHarness, kind: str) -> None:
    patch = dump_yaml([{"op": "replace", "path": "/spec/replicas", "value": 3}])
    harness.repository.commit({**SOURCES[kind], "patches/replicas.yaml": patch})
    patches = [IMAGE, {"path": "./patches/replicas.yaml", "target": {"kind": "Deployment"}}]
    if kind == "helm":
        patches.append(add("/data", {"a": "b"}, annotationSelector="helm.sh/hook=pre-install"))
    request = harness.request(git={"path": "web"}, patches=patches)
    source = select_renderer(request)
    assert source.kind == kind
    rendered = with_patches(request, source.prepare(request)).render()
    by_name = {document.manifest["metadata"]["name"]: document for document in rendered.documents}
    spec = by_name["web"].manifest["spec"]
    assert spec["replicas"] == 3
    assert [item["image"] for item in spec["template"]["spec"]["containers"]] == ["new", "b"]
    assert (
        by_name["web"].source
        == {
            "plain": "web/a.yaml",
            "kustomize": "web, document 1",
            "helm": "c/templates/a.yaml",
        }[kind]
    )
    if kind == "helm":
        assert by_name["hook"].manifest["data"] == {"a": "b"}


def test_patched_render_is_cached_until_patch_changes(harness: RenderHarness) -> None:
    first = dump_yaml([{"op": "add", "path": "/data", "value": {"a": "1"}}])
    harness.repository.commit({"web/a.yaml": dump_yaml(config_map("a")), "p.yaml": first})

    def render(cache: CacheDirectory, **target: str) -> tuple[list[Object], bool]:
        request = harness.request(git={"path": "web"}, patches=[{"path": "p.yaml", "target": target}])
        prepared = with_patches(request, select_renderer(request).prepare(request))
        rendered, from_cache = render_with_cache("plain", prepared, CLUSTER, cache)
        return get_manifests(rendered), from_cache

    assert render(harness.cache, name="a") == ([config_map("a", data={"a": "1"})], False)
    harness.commands.clear()
    assert render(harness.cache, name="a") == ([config_map("a", data={"a": "1"})], True)
    assert harness.commands == []
    assert render(harness.cache, name="a.*")[1] is False
    harness.repository.commit({"p.yaml": first.replace("'1'", "'2'")})
    assert render(harness.cache, name="a") == ([config_map("a", data={"a": "2"})], False)


def test_inputs_include_patch_digests_and_kustomize_version(harness: RenderHarness, versions: dict[str, str]) -> None:
    harness.repository.commit({"p.yaml": SECRET})
    patches = [{"patch": SECRET, "options": {"allowNameChange": True}}, {"path": "p.yaml", "target": {"kind": "A"}}]
    prepared = PreparedRender({"of": "source"}, "r", RenderResult, cacheable=False)
    result = with_patches(harness.request(git={"path": "web"}, patches=patches), prepared)
    digest = hashlib.sha256(SECRET.encode()).hexdigest()
    assert result.inputs == {
        "of": "source",
        "patches": [
            {"patch": digest, "options": {"allowNameChange": True}},
            {"patch": digest, "target": {"kind": "A"}},
        ],
        "kustomize": versions["kustomize"],
    }
    assert (result.revision, result.cacheable) == ("r", False)


def test_patching_keeps_warnings_and_covers_second_render(harness: RenderHarness) -> None:
    patch = add("/data/b", "2", name="a")
    rendered = render_patched(harness, [config_map("a", data={"a": "1"})], [patch], [config_map("a", data={"a": "x"})])
    assert rendered.warnings == ["source warning"]
    assert get_manifests(rendered) == [config_map("a", data={"a": "1", "b": "2"})]
    assert [document.manifest["data"] for document in rendered.second_render] == [{"a": "x", "b": "2"}]


# Effects of patches


def test_patching_flattens_lists_and_keeps_order_and_sources(harness: RenderHarness) -> None:
    items = {"apiVersion": "v1", "kind": "List", "items": [config_map("z"), config_map("b")]}
    rendered = render_patched(harness, [items, DEPLOYMENT, config_map("a")], [add("/data", {"x": "y"}, name="b")])
    assert [(item.manifest["metadata"]["name"], item.source) for item in rendered.documents] == [
        ("z", "0.yaml, item 1"), ("b", "0.yaml, item 2"), ("web", "1.yaml"), ("a", "2.yaml"),
    ]  # fmt: skip
    assert rendered.documents[1].manifest["data"] == {"x": "y"}


def test_patches_delete_and_rename_objects_and_update_references(harness: RenderHarness) -> None:
    objects = [config_map("a"), config_map("b"), config_map("settings"), DEPLOYMENT]
    patches = [
        merge({**config_map("a"), "$patch": "delete"}),
        merge(
            config_map("configuration"),
            target={"kind": "ConfigMap", "name": "settings"},
            options={"allowNameChange": True},
        ),
    ]
    rendered = render_patched(harness, objects, patches)
    names = [(document.manifest["metadata"]["name"], document.source) for document in rendered.documents]
    assert names == [("b", "1.yaml"), ("configuration", "2.yaml"), ("web", "3.yaml")]
    volumes = rendered.documents[2].manifest["spec"]["template"]["spec"]["volumes"]
    assert volumes == [{"name": "v", "configMap": {"name": "configuration"}}]


def test_patch_may_delete_every_object(harness: RenderHarness) -> None:
    assert (
        apply_patches(harness, [config_map("a")], merge({**config_map("a"), "$patch": "delete"}, target={"name": "a"}))
        == []
    )


def test_target_may_select_result_of_earlier_patch(harness: RenderHarness) -> None:
    patches = [add("/metadata/labels", {"tier": "one"}, name="a"), add("/data", {"x": "y"}, labelSelector="tier=one")]
    assert apply_patches(harness, [config_map("a")], *patches)[0]["data"] == {"x": "y"}


@pytest.mark.parametrize(
    ("target", "names"),
    [
        ({}, ["a", "a", "a", "b"]),
        ({"name": "a"}, ["a", "a", "a"]),
        ({"namespace": "n1"}, ["a"]),
        # kustomize treats an object without a namespace as being in the default namespace.
        ({"namespace": "default"}, ["a", "b"]),
        ({"name": "a|b", "kind": "Config.*", "version": "v1"}, ["a", "a", "a", "b"]),
        ({"name": "(?i)B"}, ["b"]),
    ],
)
def test_target_selects_objects_like_kustomize(
    harness: RenderHarness, target: dict[str, str], names: list[str]
) -> None:
    objects = [config_map("a"), config_map("a", "n1"), config_map("a", "n2"), config_map("b")]
    result = apply_patches(harness, objects, add("/data", {"x": "y"}, **target))
    assert [item["metadata"]["name"] for item in result if "data" in item] == names


# Content that patches must preserve

STRINGS = [
    "0644", "yes", "1e3", "706798e8", "0123", "on", "n", "null", "~", "", "0x1f", "0o17", "1_000", ".5", "1.", "- a",
    "# c", "a # b", "a: b", "{a}", "[a]", "&a", "*a", "!a", "|", "> x", "%a", "@a", "`a`", "'", '"', "\\", "\t", " a",
    "a ", "a\n", "\na", "a\n\n", "a \nb\n", " a\nb", "a\r\nb\r\n", "a\rb", "\x85x", "\u2028x", "\ufeffx", "é 漢", "😀",
    "\U0010ffff", "\x07", "\x00", "\x7f", "\xa0", "\uffff", "<<", "=", "---", "--- a", "...", "a\n---\nb\n", "22:22",
    "2024-01-01", "1e400", ".inf", "FALSE", "x " * 500, "  lead\nx", "trail  \nx  \n", "{{ x }}", "$(A)", "1__0", "08",
]  # fmt: skip
NUMBERS = [
    9223372036854775000, 2**63 - 1, -(2**63), 2**64 - 1, 2**53 + 1, 0, -1, 1.5, 0.1, 1e21, 1e300, 1e-7, 5e-324,
    1.7976931348623157e308, 123456789.123456789, 21000000, 2.5e7,
]  # fmt: skip
EDGE_CASES: list[Object] = [
    thing("texts", spec={f"key{number}": text for number, text in enumerate(STRINGS)}),
    thing("items", spec=STRINGS),
    thing(
        "keys", spec={text[:100]: 1 for text in STRINGS if text and not set(text) & set("<\x85\x7f\uffff\u2028\ufeff")}
    ),
    thing("carried", spec=["rendimiento.ai/carried:5"]),
    thing("numbers", spec={f"key{number}": value for number, value in enumerate(NUMBERS)}),
    thing("empty", spec={"a": {}, "b": [], "c": None, "d": {"e": None}, "f": [[]], "g": [{}], "h": False, "i": ""}),
    thing("deep", spec=json.loads("[" * 100 + "]" * 100)),
    thing("named", "AllowList", spec={"items": [1]}),
    thing("web", "Ingress", "networking.k8s.io"),
    thing("web", "Ingress", "extensions"),
    config_map("a", "n1"),
    config_map("a", "n2"),
    config_map("a"),
    config_map("binary", binaryData={"a": "AAAA" * 500}),
    {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "s"}, "data": {"a": "YQ==", "b": None}},
    {**config_map("hook"), "metadata": {"name": "hook", "annotations": {"helm.sh/hook": "pre-install"}}},
    thing("status", status={"a": 1}),
    {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": "large.x.io", "creationTimestamp": None},
        "spec": {"properties": {f"field{number}": {"description": "a: b\n" * 20} for number in range(400)}},
    },
]


def test_unpatched_objects_are_returned_unchanged(harness: RenderHarness) -> None:
    other = thing("other")
    patch = add("/spec", {"a": "b"}, name="other")
    assert apply_patches(harness, [*EDGE_CASES, other], patch) == [*EDGE_CASES, {**other, "spec": {"a": "b"}}]


def test_json_patch_leaves_other_fields_unchanged(harness: RenderHarness) -> None:
    result = apply_patches(harness, EDGE_CASES, add("/patched", value=True))
    assert result == [{**item, "patched": True} for item in EDGE_CASES]


def test_merge_patch_leaves_other_fields_unchanged(harness: RenderHarness) -> None:
    result = apply_patches(harness, EDGE_CASES, merge(thing("x", patched=True), target={}))
    assert result == [{**item, "patched": True} for item in EDGE_CASES]


KUSTOMIZE_ANNOTATIONS = {
    "alpha.config.kubernetes.io/transformations": "x",
    "config.k8s.io/id": "1",
    "config.kubernetes.io/index": "0",
    "config.kubernetes.io/origin": "path: a",
    "config.kubernetes.io/path": "a.yaml",
    "internal.config.kubernetes.io/allowNameChange": "enabled",
    "internal.config.kubernetes.io/index": "0",
    "internal.config.kubernetes.io/needsHashSuffix": "enabled",
    "internal.config.kubernetes.io/path": "a.yaml",
    "internal.config.kubernetes.io/previousNames": "x,y",
    "internal.config.kubernetes.io/refBy": "x",
    "kustomize.config.k8s.io/needs-hash": "true",
}


@pytest.mark.parametrize("name", ["other", "annotated"])
def test_patching_preserves_kustomize_internal_annotations(harness: RenderHarness, name: str) -> None:
    annotated = config_map("annotated")
    annotated["metadata"]["annotations"] = KUSTOMIZE_ANNOTATIONS
    objects = [annotated, config_map("other")]
    result = apply_patches(harness, objects, add("/data", {"x": "y"}, name=name))
    assert result == [{**item, "data": {"x": "y"}} if item["metadata"]["name"] == name else item for item in objects]


UNSUPPORTED: list[tuple[Object, str]] = [
    (thing("odd", "AllowList", items=[{"a": 1}]), "as a list of objects"),
    (thing("odd", spec=[None]), "contains null"),
    (thing("odd", spec={"<<": {"a": 1}}), "special meaning"),
    (thing("odd", spec={"k" * 2000: 1}), "500 characters"),
    ({**config_map("odd"), "metadata": {"name": "odd", "labels": {"a": 1}}}, "metadata.labels"),
    (config_map("twice", "n", data={}), "0.yaml and 2.yaml"),
    (config_map("both"), "1.yaml and 2.yaml"),
]  # fmt: skip


@pytest.mark.parametrize(("unsupported", "reason"), UNSUPPORTED)
def test_object_unsupported_by_kustomize_passes_through_but_cannot_be_patched(
    harness: RenderHarness, unsupported: Object, reason: str
) -> None:
    objects = [config_map("twice", "n"), config_map("both", "default"), unsupported, config_map("a")]
    result = apply_patches(harness, objects, add("/data", {"x": "y"}, name="a"))
    assert result == [*objects[:3], config_map("a", data={"x": "y"})]
    kind, name = unsupported["kind"], unsupported["metadata"]["name"]
    named = merge({**unsupported, "metadata": {**unsupported["metadata"], "labels": {}}, "spec": {}})
    for patch in (add("/data", {}, name=name), named):
        message = get_error(harness, objects, patch)
        assert message.startswith(f"patches[0]: cannot patch {kind} {name}: ")
        assert reason in message


@pytest.mark.parametrize("metadata", [{"generateName": "a-"}, {"name": 5}, {"name": "a", "namespace": 5}, None])
def test_object_without_valid_name_passes_through_patching(harness: RenderHarness, metadata: Any) -> None:
    unnamed = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata}
    result = apply_patches(harness, [unnamed, config_map("a")], add("/data", {"x": "y"}, name="a"))
    assert result == [unnamed, config_map("a", data={"x": "y"})]


# Errors

VALID_PATCH = add("/data", {"x": "1"}, name="a")
NO_MATCH = "the target matches no object"
TO_A = {"target": {"name": "a"}}


@pytest.mark.parametrize(
    ("patch", "field", "fragment"),
    [
        (add("/data", {}, name="aa"), "patches[1]", NO_MATCH),
        (add("/data", {}, name="A"), "patches[1]", NO_MATCH),
        (add("/data", {}, kind="ConfigMap", group="core"), "patches[1]", NO_MATCH),
        (add("/data", {}, labelSelector="app=web"), "patches[1]", NO_MATCH),
        (add("/data", {}, annotationSelector="a"), "patches[1]", NO_MATCH),
        (merge({**config_map("a"), "$patch": "delete"}, target={"name": "b"}), "patches[1]", NO_MATCH),
        ({"patch": SECRET, **TO_A}, "patches[1]", "not a valid patch"),
        ({"patch": "[{op: add}]\n---\n[{op: add}]", **TO_A}, "patches[1]", "not a valid patch"),
        ({"patch": f"a: b\nc: d: {SECRET}"}, "patches[1]", "mapping values are not allowed"),
        ({"patch": f"kind: a\ndata: {{a: {SECRET}}}", **TO_A}, "patches[1]", "metadata.name"),
        ({"patch": "# nothing\n", **TO_A}, "patches[1]", "empty"),
        ({"patch": "[]", **TO_A}, "patches[1]", "empty"),
        # kustomize reports the remaining errors, and usually does not name the patch.
        (merge(config_map("b")), "patches", "no matches for Id ConfigMap"),
        ({"patch": add("/data", SECRET)["patch"]}, "patches", "must specify a target"),
        (add("/spec/a", SECRET, name="a"), "patches", "/spec/a"),
        ({"patch": '[{"op": "remove", "path": "/data/y"}]', **TO_A}, "patches", "/data/y"),
        ({"patch": json.dumps([{"op": "test", "path": "/data/x", "value": SECRET}]), **TO_A}, "patches", "/data/x"),
        ({"patch": '[{"op": "ad", "path": "/data"}]', **TO_A}, "patches", "Unexpected kind"),
        ({"patch": f'["{SECRET}"]', **TO_A}, "patches", "patches[1]"),
        (merge(config_map("a", data=[SECRET])), "patches", "MappingNode"),
        (merge(config_map("a", **{"$patch": SECRET})), "patches", "patch strategy"),
        ({"patch": "kind: A\nmetadata: {name: a}\n---\nkind: A\nmetadata: {name: a}", **TO_A}, "patches", "Multiple"),
        (add("/data", {}, name="("), "patches", "missing closing )"),
        (add("/data", {}, labelSelector="a in (b"), "patches", "unable to parse requirement"),
        ({"patch": '[{"op": "replace", "path": "/metadata/name", "value": "c"}]', **TO_A}, "patches", "ConfigMap"),
        ({"patch": '[{"op": "remove", "path": "/metadata/name"}]', **TO_A}, "patches", "metadata.name"),
        (add("/metadata", SECRET, name="a"), "patches", "metadata"),
        (merge({**config_map("a"), "metadata": {"name": "a", "labels": [SECRET]}}, **TO_A), "patches", "panic"),
    ],
)
def test_patch_error_names_field_and_omits_secrets(
    harness: RenderHarness, patch: Patch, field: str, fragment: str
) -> None:
    objects = [config_map("a", annotations=SECRET), config_map("c")]
    message = get_error(harness, objects, VALID_PATCH, patch)
    assert message.startswith(f"{field}: ")
    assert fragment in message.removeprefix(field)
    assert SECRET not in message


def test_failing_patch_runs_kustomize_once(harness: RenderHarness) -> None:
    get_error(harness, [config_map("a")], *[VALID_PATCH] * 20, add("/spec/a", "x", name="a"))
    assert harness.commands.count("kustomize build") == 1


def test_patch_file_error_names_file_and_line(harness: RenderHarness) -> None:
    harness.repository.commit({"p/a.yaml": "kind: a\nb: 1\nb: 2\n"})
    assert get_error(harness, [config_map("a")], {"path": "p//a.yaml"}).startswith(
        "patches[0]: p/a.yaml:3: duplicate key"
    )


def test_error_names_object_that_kustomize_cannot_process(harness: RenderHarness) -> None:
    role = {
        "apiVersion": "rbac.authorization.k8s.io/v1",
        "kind": "ClusterRole",
        "metadata": {"name": "r"},
        "rules": "x",
    }
    assert re.match(r"patches: .*ClusterRole", get_error(harness, [config_map("a"), role], VALID_PATCH))


def test_target_without_any_objects_is_error(harness: RenderHarness) -> None:
    assert get_error(harness, [], VALID_PATCH).startswith(f"patches[0]: {NO_MATCH}")


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("p/none.yaml", "patches[1].path: p/none.yaml: file not found in commit *"),
        ("none/a.yaml", "patches[1].path: none/a.yaml: file not found in commit *"),
        ("p", "patches[1].path: p: file not found in commit *"),
        ("p/link.yaml", "patches[1].path: p/link.yaml: symlinks are not supported"),
        ("p/lfs.yaml", "patches[1].path: p/lfs.yaml: the file is a Git LFS pointer"),
        ("p/sops.yaml", "patches[1].path: p/sops.yaml: files encrypted with SOPS"),
    ],
)
def test_rejects_missing_linked_or_encrypted_patch_file(harness: RenderHarness, path: str, message: str) -> None:
    harness.repository.write({"p/a.yaml": "", "p/lfs.yaml": LFS, "p/sops.yaml": SOPS})
    (harness.repository.path / "p/link.yaml").symlink_to("/etc/passwd")
    commit = harness.repository.commit({})
    request = harness.request(git={"path": "web"}, patches=[VALID_PATCH, {"path": path}])
    with pytest.raises(AddonError) as caught:
        with_patches(request, PreparedRender({}, "r", RenderResult))
    assert str(caught.value).startswith(message.replace("*", commit[:12]))


def test_patching_does_not_read_external_files_or_urls(harness: RenderHarness) -> None:
    """Neither the patch text nor objects that look like plugin configurations may load anything."""
    plugin = {
        "apiVersion": "builtin",
        "kind": "ConfigMapGenerator",
        "metadata": {"name": "g"},
        "files": ["/etc/passwd", "../../secret", "http://127.0.0.1:1/x"],
    }
    result = apply_patches(harness, [plugin, config_map("a")], add("/x", "https://127.0.0.1:1/../../x", kind=".*"))
    assert result == [{**item, "x": "https://127.0.0.1:1/../../x"} for item in (plugin, config_map("a"))]


def test_patching_leaves_no_temporary_files(harness: RenderHarness) -> None:
    apply_patches(harness, [config_map("a")], VALID_PATCH)
    get_error(harness, [config_map("a")], add("/data", {}, name="b"))
    assert list(harness.work_dir.iterdir()) == []
