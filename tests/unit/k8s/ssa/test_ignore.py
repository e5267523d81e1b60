"""Keep the live value of ignored fields and report the difference."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.common.reasons import Code, Reason
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.fieldpath import without_fields
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ignore import (
    find_ca_bundle_placeholders,
    ignore_fields,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.managed_fields import ManagedFieldsEntry
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.ownership import IgnoredField

OURS = {"manager": "rendimiento-addons", "operation": "Apply", "fieldsV1": {"f:spec": {"f:replicas": {}}}}
SCALER = {"manager": "hpa", "operation": "Update", "subresource": "scale", "fieldsV1": {"f:spec": {"f:replicas": {}}}}
KUBECTL = {"manager": "kubectl", "operation": "Update", "fieldsV1": {"f:spec": {"f:replicas": {}}}}
REPLICAS = ("spec", "replicas")
REASON = Reason(Code.IGNORE_RULE)


def make_live(replicas: int | None, *entries: dict[str, Any]) -> dict[str, Any]:
    spec = {} if replicas is None else {"replicas": replicas}
    return {"metadata": {"managedFields": list(entries)}, "spec": {**spec, "other": 1}}


@pytest.mark.parametrize(
    ("live", "sent", "reported"),
    [
        pytest.param(make_live(7, OURS), 7, [IgnoredField(".spec.replicas", "", REASON)], id="owned: live value"),
        pytest.param(make_live(7), 7, [IgnoredField(".spec.replicas", "", REASON)], id="unowned: live value"),
        pytest.param(
            make_live(7, SCALER), None, [IgnoredField(".spec.replicas", "hpa", REASON)], id="other manager: omitted"
        ),
        pytest.param(make_live(3, SCALER), None, [], id="other manager and equal: omitted, not reported"),
        pytest.param(make_live(3, OURS), 3, [], id="equal"),
        pytest.param(make_live(None), None, [IgnoredField(".spec.replicas", "", REASON)], id="removed: stays removed"),
        pytest.param(make_live(7, KUBECTL), 7, [IgnoredField(".spec.replicas", "", REASON)], id="migrated: live value"),
    ],
)
def test_ignored_field_keeps_live_value_or_is_omitted(
    live: dict[str, Any], sent: int | None, reported: list[IgnoredField]
) -> None:
    desired = {"spec": {"replicas": 3, "other": 2}}
    request, ignored = ignore_fields(desired, live, [(REPLICAS, REASON)], [ManagedFieldsEntry.from_dict(KUBECTL)])
    assert request == {"spec": {"other": 2} if sent is None else {"replicas": sent, "other": 2}}
    assert ignored == reported
    assert desired == {"spec": {"replicas": 3, "other": 2}}


def test_ignoring_missing_path_has_no_effect() -> None:
    desired = {"spec": {"replicas": 3}}
    for path in (("spec", "none"), ("spec", "replicas", "0"), ("x", "y"), ()):
        assert ignore_fields(desired, make_live(7), [(path, REASON)]) == (desired, [])


def test_ignored_list_items_are_matched_by_name() -> None:
    desired = {"spec": {"containers": [{"name": "b", "image": "new"}, {"name": "c", "image": "new"}]}}
    live = {
        "metadata": {},
        "spec": {"containers": [{"name": "a", "image": "old a"}, {"name": "b", "image": "old b"}]},
    }
    paths = [(("spec", "containers", str(number), "image"), REASON) for number in range(2)]
    request, reported = ignore_fields(desired, live, paths)
    assert request["spec"]["containers"] == [{"name": "b", "image": "old b"}, {"name": "c", "image": "new"}]
    assert [item.field for item in reported] == [".spec.containers[0].image"]


def test_ignored_field_distinguishes_false_from_zero() -> None:
    live = {"metadata": {}, "spec": {"on": 0}}
    request, reported = ignore_fields({"spec": {"on": False}}, live, [(("spec", "on"), REASON)])
    assert request == {"spec": {"on": 0}}
    assert len(reported) == 1


# Maps and lists with shared ownership


def entry(manager: str, fields: dict[str, Any]) -> dict[str, Any]:
    return {"manager": manager, "operation": "Apply" if manager == "rendimiento-addons" else "Update",
            "fieldsV1": fields}  # fmt: skip


def ours(fields: dict[str, Any]) -> dict[str, Any]:
    return entry("rendimiento-addons", fields)


def theirs(fields: dict[str, Any]) -> dict[str, Any]:
    return entry("other", fields)


def make_object(field: str, value: Any, *entries: dict[str, Any]) -> dict[str, Any]:
    return {"metadata": {"managedFields": list(entries)}, field: value}


@pytest.mark.parametrize(
    ("source", "live", "own", "others", "sent", "reported"),
    [
        pytest.param({"a": "1", "b": "1"}, {"a": "2", "b": "1", "c": "3"}, {"f:a": {}, "f:b": {}}, {"f:c": {}},
                     {"a": "2", "b": "1"}, True, id="another manager owns a different key"),
        pytest.param({"a": "1"}, {"a": "1", "c": "3"}, {".": {}, "f:a": {}}, {"f:c": {}},
                     {"a": "1"}, False, id="keys of other managers are not a difference"),
        pytest.param({"a": "1"}, {"a": "1", "b": "2"}, {"f:a": {}, "f:b": {}}, {"f:c": {}},
                     {"a": "1", "b": "2"}, True, id="key removed from the source is kept"),
        pytest.param({"a": "1", "b": "1"}, {"a": "2", "b": "2"}, {"f:a": {}, "f:b": {}}, {"f:a": {}, "f:b": {}},
                     None, True, id="others share all our keys"),
        pytest.param({"a": "1", "b": "1"}, {"a": "2", "b": "2"}, {"f:a": {}, "f:b": {}}, {"f:a": {}},
                     {"b": "2"}, True, id="others share one of our keys"),
        pytest.param({"a": "1"}, {"a": "1", "x": "default"}, {"f:a": {}}, None,
                     {"a": "1"}, False, id="unowned key stays unowned"),
        pytest.param({"a": "1"}, {"a": "2"}, None, {"f:a": {}}, None, True, id="we own no keys"),
        pytest.param({"a": "1"}, {"a": "2", "x": "3"}, None, None, {"a": "2", "x": "3"}, True, id="unowned"),
        pytest.param({"m": {}}, {"m": {"x": "1"}}, {"f:m": {".": {}}}, None,
                     {"m": {}}, False, id="an empty map that is ours"),
        pytest.param({"m": {"a": 1}}, {"m": {"a": 1, "c": 2}}, {"f:m": {}}, {"f:m": {"f:c": {}}},
                     {"m": {"a": 1}}, False, id="we own a map except for one key"),
        pytest.param({"l": [1, 2]}, {"l": [3]}, {"f:l": {}}, None, {"l": [3]}, True, id="a list with item owner"),
        pytest.param({"l": [1, 2]}, {"l": [3]}, {"f:l": {}}, {"f:l": {}}, None, True, id="a list with two owners"),
        pytest.param(
            {"l": [{"name": "a", "v": 1}]},
            {"l": [{"name": "b", "v": 1}, {"name": "a", "v": 2, "w": 3}]},
            {"f:l": {'k:{"name":"a"}': {".": {}, "f:name": {}, "f:v": {}}}},
            {"f:l": {'k:{"name":"a"}': {".": {}, "f:name": {}, "f:w": {}}, 'k:{"name":"b"}': {".": {}, "f:name": {}}}},
            {"l": [{"name": "a", "v": 2}]}, True,
            id="an item keeps its key but not the fields of others",
        ),
        pytest.param(
            {"l": [{"name": "a"}]}, {"l": [{"name": "a", "w": 3}]},
            {"f:l": {'k:{"name":"a"}': {".": {}, "f:name": {}}}},
            {"f:l": {'k:{"name":"a"}': {".": {}, "f:name": {}, "f:w": {}}}},
            None, False, id="an item that others also own",
        ),
        pytest.param({"l": ["a", "b"]}, {"l": ["a", "c"]}, {"f:l": {'v:"a"': {}}}, {"f:l": {'v:"c"': {}}},
                     {"l": ["a"]}, True, id="a set"),
    ],
)  # fmt: skip
def test_only_owned_part_of_ignored_field_is_sent(
    source: Any, live: Any, own: Any, others: Any, sent: Any, reported: bool
) -> None:
    entries = [ours({"f:data": own})] if own is not None else []
    entries += [theirs({"f:data": others})] if others is not None else []
    request, ignored = ignore_fields({"data": source}, make_object("data", live, *entries), [(("data",), REASON)])
    assert request == ({} if sent is None else {"data": sent})
    assert bool(ignored) == reported


def test_migrated_parts_of_ignored_field_count_as_owned() -> None:
    old = entry("kubectl", {"f:data": {"f:a": {}, "f:b": {}}})
    live = make_object("data", {"a": "1", "b": "2", "c": "3"}, ours({"f:data": {"f:a": {}}}), old,
                        theirs({"f:data": {"f:c": {}}}))  # fmt: skip
    request, _ignored = ignore_fields(
        {"data": {"a": "0"}}, live, [(("data",), REASON)], [ManagedFieldsEntry.from_dict(old)]
    )
    assert request == {"data": {"a": "1", "b": "2"}}


RULES = [{"host": "live", "path": "/live"}]


@pytest.mark.parametrize(
    ("entries", "manager"),
    [
        pytest.param([theirs({"f:rules": {}})], "other", id="other manager"),
        pytest.param([ours({"f:rules": {}})], "", id="ours"),
        pytest.param([], "", id="unowned"),
    ],
)
def test_ignored_field_in_atomic_list_sends_live_value(entries: list[Any], manager: str) -> None:
    desired = {"rules": [{"host": "source", "path": "/source"}]}
    request, reported = ignore_fields(
        desired, make_object("rules", RULES, *entries), [(("rules", "0", "host"), REASON)]
    )
    assert request == {"rules": [{"host": "live", "path": "/source"}]}
    assert reported == [IgnoredField(".rules[0].host", manager, REASON)]


@pytest.mark.parametrize(
    ("live", "path", "sent"),
    [
        pytest.param({"l": [{"name": "b"}]}, ("l", "0", "v"), {"l": [{"name": "a", "v": 1}]}, id="a new item"),
        pytest.param({}, ("l", "0", "v"), {"l": [{"name": "a", "v": 1}]}, id="a new list"),
        pytest.param({"l": [{"name": "a"}]}, ("l", "0", "v"), {"l": [{"name": "a"}]}, id="a field that was removed"),
        pytest.param({"l": [{"name": "b"}]}, ("l", "0"), {"l": []}, id="an item that was removed"),
        pytest.param({"l": [{}, {}]}, ("l", "0"), {"l": [{"name": "a", "v": 1}]}, id="ambiguous item"),
        pytest.param({"l": []}, ("l", "0", "v"), {"l": [{"name": "a", "v": 1}]}, id="all items were removed"),
    ],
)
def test_ignored_field_of_new_list_item_uses_source_value(live: Any, path: tuple[str, ...], sent: Any) -> None:
    desired = {"l": [{"name": "a", "v": 1}]}
    request, reported = ignore_fields(desired, {"metadata": {}, **live}, [(path, REASON)])
    assert request == sent
    assert bool(reported) == (request != desired)


def test_ignored_indexes_refer_to_source_list() -> None:
    items = [{"name": name} for name in ("a", "b", "c", "d", *map(str, range(9)))]
    live = make_object("l", [{"name": "b", "v": 1}], theirs({"f:l": {'k:{"name":"b"}': {"f:name": {}, "f:v": {}}}}))
    paths = [(("l", str(number)), REASON) for number in (0, 1, 12, 3, 1)]
    request, reported = ignore_fields({"l": items}, live, paths)
    assert [item["name"] for item in request["l"]] == ["c", *map(str, range(8))]
    assert [item.field for item in reported] == [".l[0]", ".l[12]", ".l[3]"]


def test_ignored_arguments_are_matched_by_index() -> None:
    live = make_object("args", ["x", "y", "z"], ours({"f:args": {}}))
    request, _ignored = ignore_fields(
        {"args": ["a", "b", "c"]}, live, [(("args", "0"), REASON), (("args", "1"), REASON)]
    )
    assert request == {"args": ["x", "y", "c"]}


def test_ignored_path_inside_ignored_parent_is_redundant() -> None:
    live = make_object("data", {"a": "2"}, theirs({"f:data": {"f:a": {}}}))
    for paths in ([("data",), ("data", "a")], [("data", "a"), ("data",)]):
        request, reported = ignore_fields({"data": {"a": "1"}, "x": 1}, live, [(path, REASON) for path in paths])
        assert request == {"x": 1}
        assert reported == [IgnoredField(".data", "other", REASON)]


# CA bundles


def webhooks(*bundles: Any) -> dict[str, Any]:
    configs = [{"name": str(number), "clientConfig": {"caBundle": bundle}} for number, bundle in enumerate(bundles)]
    kind = "ValidatingWebhookConfiguration"
    return {"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "webhooks": configs}


@pytest.mark.case("B20")
def test_blank_webhook_ca_bundle_is_a_placeholder() -> None:
    real = base64.b64encode(b"-----BEGIN").decode()
    manifest = webhooks("", "Cg==", "\n", None, real)
    manifest["webhooks"].append({"name": "none", "clientConfig": {}})
    ignored = find_ca_bundle_placeholders(manifest)
    assert ignored == [("webhooks", str(number), "clientConfig", "caBundle") for number in range(4)]
    remaining = without_fields(manifest, ignored)["webhooks"]
    assert [item["clientConfig"] for item in remaining] == [{}, {}, {}, {}, {"caBundle": real}, {}]


@pytest.mark.parametrize(
    ("api_version", "kind", "spec"),
    [
        ("apiregistration.k8s.io/v1", "APIService", {"caBundle": ""}),
        (
            "apiextensions.k8s.io/v1",
            "CustomResourceDefinition",
            {"conversion": {"webhook": {"clientConfig": {"caBundle": "Cg=="}}}},
        ),
    ],
)
def test_blank_ca_bundle_of_api_service_and_crd_is_a_placeholder(
    api_version: str, kind: str, spec: dict[str, Any]
) -> None:
    assert len(find_ca_bundle_placeholders({"apiVersion": api_version, "kind": kind, "spec": spec})) == 1
    assert find_ca_bundle_placeholders({"apiVersion": "v1", "kind": kind, "spec": spec}) == []
