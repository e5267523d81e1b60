"""Tests for passing objects through kustomize and setting aside those it cannot process."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import SourceObject
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.kustomize.roundtrip import (
    ResourceId,
    build_metadata_stub,
    decode_kustomize_output,
    encode_kustomize_input,
    partition_objects,
)


def thing(kind: str = "Thing", metadata: Any = None, **fields: Any) -> dict[str, Any]:
    return {
        "apiVersion": "x.io/v1",
        "kind": kind,
        "metadata": {"name": "a"} if metadata is None else metadata,
        **fields,
    }


def sources(*manifests: dict[str, Any]) -> list[SourceObject]:
    return [SourceObject(manifest, f"{number}.yaml") for number, manifest in enumerate(manifests)]


def nested(levels: int) -> Any:
    value: Any = "x"
    for _ in range(levels):
        value = [value]
    return value


@pytest.mark.parametrize(
    ("manifest", "reason"),
    [
        (thing("AllowList", spec={"items": [1]}), None),
        (thing("AllowList", items=[1]), "kustomize treats its kind as a list of objects"),
        (thing(spec={"a": [{"b": [1, None]}]}), "a list contains null"),
        (thing(spec={"a": None, "b": [], "c": {}}), None),
        (thing(spec={"k" * 500: 1}), None),
        (thing(spec={"k" * 501: 1}), "a key is longer than 500 characters"),
        (thing(spec={"<<": 1}), "a key has a special meaning in YAML"),
        (thing(spec=[{"a\x85": 1}]), "a key has a special meaning in YAML"),
        (thing(spec=nested(119)), None),
        (thing(spec=nested(5000)), "the object is nested too deeply"),
        (thing(metadata={"name": "a", "labels": {"a": 1}}), "metadata.labels is not a map of strings"),
        (thing(metadata={"name": "a", "annotations": {"a": None}}), "metadata.annotations is not a map of strings"),
        (thing(metadata={"name": "a", "annotations": ["a"]}), "metadata.annotations is not a map of strings"),
        (thing(metadata={"name": "a", "annotations": None, "labels": {}}), None),
        (thing(metadata={"name": "a", "annotations": {"config.kubernetes.io/local-config": "yes"}}),
         "annotation config.kubernetes.io/local-config must be true or false"),
        (thing(metadata={"name": "a", "annotations": {"config.kubernetes.io/local-config": "true"}}), None),
    ],
)  # fmt: skip
def test_sets_aside_objects_that_kustomize_cannot_process(manifest: dict[str, Any], reason: str | None) -> None:
    partition = partition_objects(sources(manifest))
    assert partition.unsupported_reasons == ({} if reason is None else {ResourceId.from_manifest(manifest): reason})
    assert (partition.supported_indexes, partition.unsupported_indexes) == (([0], []) if reason is None else ([], [0]))


@pytest.mark.parametrize(
    "metadata", [{}, "a", [], {"generateName": "a-"}, {"name": 5}, {"name": ""}, {"name": "a", "namespace": 5}]
)
def test_sets_aside_objects_without_valid_name_silently(metadata: Any) -> None:
    partition = partition_objects(sources(thing(metadata=metadata)))
    assert (partition.supported_indexes, partition.unsupported_indexes, partition.unsupported_reasons) == ([], [0], {})


def test_sets_aside_objects_that_kustomize_sees_as_duplicates() -> None:
    duplicate, in_default = thing(), thing(metadata={"name": "a", "namespace": "default"})
    other_namespace, other_group = thing(metadata={"name": "a", "namespace": "b"}), {**thing(), "apiVersion": "y.io/v1"}
    partition = partition_objects(sources(duplicate, other_namespace, duplicate, other_group))
    assert (partition.supported_indexes, partition.unsupported_indexes) == ([0, 1, 3], [2])
    assert list(partition.unsupported_reasons.values()) == ["the object is defined twice, in 0.yaml and 2.yaml"]
    partition = partition_objects(sources(in_default, thing()))
    assert (partition.supported_indexes, partition.unsupported_indexes) == ([0], [1])
    assert list(partition.unsupported_reasons.values()) == [
        "kustomize treats a missing namespace as default, so 0.yaml and 1.yaml conflict"
    ]


def test_metadata_stub_keeps_only_fields_used_by_patch_targets() -> None:
    metadata = {"name": "a", "namespace": None, "labels": {"a": "b", "c": 1}, "annotations": ["x"], "uid": "u"}
    assert build_metadata_stub(thing(metadata=metadata, spec={})) == thing(metadata={"name": "a", "labels": {"a": "b"}})


def test_objects_round_trip_through_kustomize_input() -> None:
    spec = {
        "integers": [2**53, 2**53 - 1, -(2**63), 2**64 - 1],
        "strings": [
            "0644",
            "706798e8",
            "\x85a",
            "\u2028b",
            "\ufeffc",
            "\x7f",
            "\uffff",
            "\x00",
            "a\r\nb ",
            "😀",
            "yes",
        ],
        "flags": [True, False],
        "": None,
        "looks escaped": ["rendimiento.ai/carried:5", "x rendimiento.ai/carried:5"],
    }
    manifests = [thing(spec=spec), thing("Other")]
    text = encode_kustomize_input(manifests)
    assert f" {2**53 - 1}" in text
    assert f" {2**53}" not in text
    assert not set("\x85\u2028\ufeff\x7f\uffff") & set(text)
    assert decode_kustomize_output(text) == manifests


def test_internal_kustomize_annotations_are_escaped_and_restored() -> None:
    keys = ["internal.config.kubernetes.io/index", "config.kubernetes.io/path", "rendimiento.ai/carried:x", "app"]
    manifest = thing(metadata={"name": "a", "annotations": dict.fromkeys(keys, "x")})
    text = encode_kustomize_input([manifest])
    assert not [key for key in keys[:3] if f'"{key}"' in text]
    assert '"app"' in text
    assert decode_kustomize_output(text) == [manifest]


def test_malformed_escape_written_by_patch_is_left_unchanged() -> None:
    assert decode_kustomize_output("a: 'rendimiento.ai/carried:{'") == [{"a": "rendimiento.ai/carried:{"}]
