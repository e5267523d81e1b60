"""Pair the objects of two renders to find generated values and names."""

from __future__ import annotations

from typing import Any

from ansible_collections.rendimiento.addons.plugins.module_utils.addon.bundle import BundleObject
from ansible_collections.rendimiento.addons.plugins.module_utils.engine.render.generated import (
    build_stable_manifests,
    find_generated_name_objects,
    pair_objects,
)


def made(*objects: tuple[str, Any], kind: str = "ConfigMap") -> list[BundleObject]:
    return [
        BundleObject({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "data": {"it": value}}, "a.yaml")
        for name, value in objects
    ]


def test_differing_objects_keep_both_renders() -> None:
    first, second = made(("a", "1"), ("b", "1")), made(("b", "2"), ("a", "1"))
    same, differing = pair_objects(first, second)
    assert (same, differing.manifest, differing.second_render) == (first[0], first[1].manifest, second[0].manifest)
    assert find_generated_name_objects(first, second) == []


def test_objects_with_generated_names_are_not_paired() -> None:
    first, second = made(("a-x", "1"), ("b", "1")), made(("a-y", "2"), ("b", "1"))
    assert pair_objects(first, second) == first
    assert find_generated_name_objects(first, second) == first[:1]


def test_any_two_renders_of_chart_have_same_stable_form() -> None:
    renders = [made(("a", word), (f"b-{word}", word), ("c", "1")) for word in ("x", "y", "z")]
    forms = [build_stable_manifests(renders[first], renders[second]) for first, second in ((0, 1), (1, 2), (2, 0))]
    assert forms[0] == forms[1] == forms[2]
    assert build_stable_manifests(renders[0], made(("a", "y"), ("b-y", "y"), ("c", "2"))) != forms[0]


def test_deterministic_render_is_its_own_stable_form() -> None:
    render = made(("a", "1"))
    assert build_stable_manifests(render, render) == [render[0].manifest]
