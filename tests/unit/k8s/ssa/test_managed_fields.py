"""Interpret ``managedFields`` as the API server writes them."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.managed_fields import (
    ManagedFieldsEntry,
    drop_empty_fields,
    filter_present_fields,
    find_field_owners,
    find_unrestored_fields,
    get_item_keys,
    get_subtree,
    list_owned_paths,
    list_owned_values,
    merge_field_trees,
    remove_owned_fields,
    replace_removed_api_versions,
)

CONTAINERS = [{"name": "main", "image": "a", "env": [{"name": "A", "value": "1"}]}, {"name": "other", "image": "b"}]


def entry(manager: str, fields: dict[str, Any], subresource: str = "") -> dict[str, Any]:
    value = {"manager": manager, "operation": "Apply", "apiVersion": "apps/v1", "fieldsV1": fields}
    return {**value, "subresource": subresource} if subresource else value


def deployment(*entries: dict[str, Any]) -> dict[str, Any]:
    template = {"spec": {"containers": CONTAINERS}}
    spec = {"replicas": 3, "args": ["x"], "template": template}
    return {"metadata": {"name": "a", "finalizers": ["f"], "managedFields": list(entries)}, "spec": spec}


MAIN = 'k:{"name":"main"}'
OTHER = 'k:{"name":"other"}'


def in_containers(**items: Any) -> dict[str, Any]:
    return {"f:spec": {"f:template": {"f:spec": {"f:containers": items}}}}


@pytest.mark.parametrize(
    ("fields", "path", "owned"),
    [
        ({"f:spec": {"f:replicas": {}}}, ("spec", "replicas"), True),
        ({"f:spec": {"f:replicas": {}}}, ("spec",), True),
        ({"f:spec": {"f:replicas": {}}}, ("spec", "args"), False),
        ({"f:spec": {}}, ("spec", "replicas"), True),
        ({"f:spec": {"f:args": {}}}, ("spec", "args", "0"), True),
        (
            in_containers(**{MAIN: {".": {}, "f:image": {}}}),
            ("spec", "template", "spec", "containers", "0", "image"),
            True,
        ),
        (
            in_containers(**{MAIN: {".": {}, "f:image": {}}}),
            ("spec", "template", "spec", "containers", "1", "image"),
            False,
        ),
        (
            in_containers(**{OTHER: {".": {}, "f:env": {}}}),
            ("spec", "template", "spec", "containers", "1", "image"),
            False,
        ),
        (in_containers(**{MAIN: {}}), ("spec", "template", "spec", "containers", "9", "image"), False),
        ({"f:metadata": {"f:finalizers": {'v:"f"': {}}}}, ("metadata", "finalizers", "0"), True),
        ({"f:metadata": {"f:finalizers": {'v:"g"': {}}}}, ("metadata", "finalizers", "0"), False),
        ({}, ("spec",), False),
    ],
)
def test_finds_managers_that_own_field(fields: dict[str, Any], path: tuple[str, ...], owned: bool) -> None:
    manifest = deployment(entry("one", fields), entry("two", {}))
    assert [owner.manager for owner in find_field_owners(manifest, path)] == (["one"] if owned else [])


def test_managed_fields_entry_includes_subresource() -> None:
    [owner] = find_field_owners(deployment(entry("hpa", {"f:spec": {"f:replicas": {}}}, "scale")), ("spec", "replicas"))
    assert owner == ManagedFieldsEntry("hpa", "Apply", "scale", "apps/v1", {"f:spec": {"f:replicas": {}}})


def test_union_contains_fields_of_every_tree() -> None:
    first: dict[str, Any] = {"f:data": {".": {}, "f:a": {}}, "f:spec": {}}
    second: dict[str, Any] = {"f:data": {"f:b": {}}, "f:spec": {"f:x": {}}}
    merged = merge_field_trees([first, second])
    assert list_owned_paths(merged) >= list_owned_paths(first) - {("f:spec",)} | list_owned_paths(second)
    assert ("f:spec",) in list_owned_paths(merged)
    assert first == {"f:data": {".": {}, "f:a": {}}, "f:spec": {}}, "the input must not be modified"


@pytest.mark.parametrize(
    ("migrated", "kept", "remaining", "removed"),
    [
        ({"f:data": {".": {}, "f:a": {}, "f:b": {}}}, {"f:data": {"f:a": {}}}, {"data": {"a": "1"}}, [".data.b"]),
        ({"f:data": {".": {}, "f:a": {}, "f:b": {}}}, {}, {}, [".data"]),
        ({"f:data": {"f:c": {}}}, {}, {"data": {"a": "1", "b": "2"}}, []),
        ({"f:data": {"f:a": {}}}, {"f:data": {"f:a": {}}}, {"data": {"a": "1", "b": "2"}}, []),
    ],
)
def test_removes_fields_owned_only_by_migrated_managers(
    migrated: dict[str, Any], kept: dict[str, Any], remaining: dict[str, Any], removed: list[str]
) -> None:
    manifest = {"data": {"a": "1", "b": "2"}}
    assert remove_owned_fields(manifest, [migrated], [kept]) == (remaining, removed)
    assert manifest == {"data": {"a": "1", "b": "2"}}


@pytest.mark.parametrize(
    ("kept", "remaining"),
    [
        ({}, {"data": {"b": "2"}}),
        ({"f:spec": {"f:one": {}}}, {"spec": {"one": {}}, "data": {"b": "2"}}),
        ({"f:spec": {"f:one": {"f:two": {}}}}, {"spec": {"one": {"two": {}}}, "data": {"b": "2"}}),
        ({"f:spec": {".": {}}}, {"spec": {}, "data": {"b": "2"}}),
    ],
)
def test_emptied_map_is_removed_unless_owned(kept: dict[str, Any], remaining: dict[str, Any]) -> None:
    manifest = {"spec": {"one": {"two": {"three": 3}}}, "data": {"a": "1", "b": "2"}}
    migrated: dict[str, Any] = {"f:spec": {"f:one": {"f:two": {"f:three": {}}}}, "f:data": {"f:a": {}}}
    assert remove_owned_fields(manifest, [migrated], [kept]) == (remaining, [".data.a", ".spec.one.two.three"])


def test_list_item_is_removed_unless_partly_owned() -> None:
    migrated = in_containers(
        **{MAIN: {".": {}, "f:name": {}, "f:image": {}}, OTHER: {".": {}, "f:name": {}, "f:image": {}}}
    )
    own = in_containers(**{MAIN: {".": {}, "f:name": {}, "f:image": {}}})
    manifest, removed = remove_owned_fields(deployment(), [migrated], [own])
    assert [item["name"] for item in manifest["spec"]["template"]["spec"]["containers"]] == ["main"]
    assert removed == [".spec.template.spec.containers[name=other]"]
    injector = in_containers(**{OTHER: {"f:image": {}}})
    manifest, removed = remove_owned_fields(deployment(), [migrated], [own, injector])
    assert manifest["spec"]["template"]["spec"]["containers"][1] == {"name": "other", "image": "b"}
    assert removed == []


def test_set_items_are_removed_by_value() -> None:
    migrated: dict[str, Any] = {"f:metadata": {"f:finalizers": {".": {}, 'v:"f"': {}}}}
    manifest, removed = remove_owned_fields(deployment(), [migrated], [{"f:metadata": {"f:finalizers": {".": {}}}}])
    assert "finalizers" not in manifest["metadata"], "a list is removed with its last item"
    assert removed == ['.metadata.finalizers["f"]']


def test_fields_restored_by_server_defaults_are_not_reported_as_removed() -> None:
    tree: dict[str, Any] = {"f:spec": {".": {}, "f:type": {}, "f:limit": {}, "f:color": {}, "f:ports": {}}}
    before = {"spec": {"type": "ClusterIP", "limit": 3, "color": "red", "ports": [1]}}
    after = {"spec": {"type": "ClusterIP", "limit": 10}}
    _, removed = remove_owned_fields(before, [tree], [{"f:spec": {".": {}}}])
    assert removed == [".spec.color", ".spec.limit", ".spec.ports", ".spec.type"]
    assert find_unrestored_fields(removed, [tree], before, after) == [".spec.color", ".spec.limit", ".spec.ports"]


def test_empty_fields_are_neither_migrated_nor_removed() -> None:
    manifest = {"spec": {"parts": [], "limits": {}, "other": 1, "items": [{"name": "a", "env": []}]}}
    item: dict[str, Any] = {'k:{"name":"a"}': {".": {}, "f:name": {}, "f:env": {}}}
    migrated: dict[str, Any] = {"f:spec": {"f:parts": {}, "f:limits": {}, "f:other": {}, "f:items": item}}
    assert drop_empty_fields(migrated, manifest) == {
        "f:spec": {"f:other": {}, "f:items": {'k:{"name":"a"}': {".": {}, "f:name": {}}}}
    }
    kept, removed = remove_owned_fields(manifest, [migrated], [{"f:spec": {".": {}, "f:items": item}}])
    assert kept == {"spec": {"parts": [], "limits": {}, "items": [{"name": "a", "env": []}]}}
    assert removed == [".spec.other"]


@pytest.mark.parametrize(
    ("fields", "path", "tree"),
    [
        ({"f:spec": {"f:replicas": {}}}, ("spec", "replicas"), {}),
        ({"f:spec": {".": {}, "f:replicas": {}}}, ("spec",), {".": {}, "f:replicas": {}}),
        ({"f:spec": {"f:replicas": {}}}, ("spec", "args"), None),
        ({"f:spec": {"f:args": {}}}, ("spec", "args", "0"), None),
        ({"f:spec": {"f:args": {'v:"x"': {}}}}, ("spec", "args", "0"), {}),
        (
            in_containers(**{MAIN: {".": {}}, OTHER: {"f:image": {}}}),
            ("spec", "template", "spec", "containers", "1"),
            {"f:image": {}},
        ),
    ],
)
def test_returns_ownership_subtree_at_path(fields: Any, path: tuple[str, ...], tree: Any) -> None:
    assert get_subtree(fields, deployment(), path) == tree


def test_finds_key_fields_of_list_item() -> None:
    fields: dict[str, Any] = {'k:{"containerPort":53,"protocol":"UDP"}': {}, 'v:"x"': {}}
    assert get_item_keys(fields, {"containerPort": 53, "protocol": "UDP"}) == {"containerPort", "protocol"}
    assert get_item_keys(fields, {"containerPort": 53, "protocol": "TCP"}) == set()
    assert get_item_keys(fields, "x") == set()


TREE = {
    "f:metadata": {"f:finalizers": {'v:"f"': {}, 'v:"g"': {}}},
    "f:spec": {
        ".": {},
        "f:replicas": {},
        "f:gone": {},
        "f:template": {"f:spec": {"f:containers": {MAIN: {".": {}, "f:name": {}, "f:image": {}}, OTHER: {}}}},
    },
}


def test_lists_values_of_owned_leaf_fields() -> None:
    containers = ".spec.template.spec.containers"
    assert list_owned_values(TREE, deployment()) == [
        ('.metadata.finalizers["f"]', "f"),
        (".spec.replicas", 3),
        (f"{containers}[name=main].image", "a"),
        (f"{containers}[name=other]", CONTAINERS[1]),
    ]


@pytest.mark.parametrize("value", [{}, {"spec": None}, {"spec": {"replicas": None}}, {"spec": "text"}])
def test_missing_owned_fields_have_no_values(value: dict[str, Any]) -> None:
    assert list_owned_values({"f:spec": {"f:replicas": {}}}, value) == []


def test_restricts_ownership_tree_to_existing_fields() -> None:
    present = filter_present_fields(TREE, deployment())
    assert list_owned_paths(TREE) - list_owned_paths(present) == {
        ("f:spec", "f:gone"),
        ("f:metadata", "f:finalizers", 'v:"g"'),
    }
    assert filter_present_fields({"f:spec": {"f:gone": {"f:a": {}}}}, deployment()) == {}


def test_rewrites_managed_fields_of_removed_api_versions() -> None:
    def versions(manifest: dict[str, Any]) -> list[str]:
        return [item["apiVersion"] for item in manifest["metadata"]["managedFields"]]

    old = entry("helm", {}) | {"apiVersion": "apps/v1beta1"}
    live = deployment(old, entry("kubectl", {}), old | {"subresource": "status"})
    assert versions(replace_removed_api_versions(live, {"apps/v1beta1"}, "apps/v2")) == [
        "apps/v2",
        "apps/v1",
        "apps/v2",
    ]
    assert versions(live) == ["apps/v1beta1", "apps/v1", "apps/v1beta1"]
    assert versions(replace_removed_api_versions({"metadata": {"name": "a"}}, set(), "apps/v1")) == []
