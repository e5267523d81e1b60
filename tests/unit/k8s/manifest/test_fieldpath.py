"""Match the field rules of a definition against objects."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.fieldpath import (
    FieldRule,
    get_ignore_path_error,
    get_rule_paths,
    parse_json_pointer,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.objects import ObjectKey

DEPLOYMENT = ObjectKey("apps", "Deployment", "web", "api")
SECRET = ObjectKey("", "Secret", "web", "api")


@pytest.mark.parametrize(
    ("match", "deployment", "secret"),
    [
        ({}, True, True),
        ({"kind": "Deployment"}, True, False),
        ({"group": ""}, False, True),
        ({"group": "apps", "kind": "Deployment", "namespace": "web", "name": "api"}, True, False),
        ({"namespace": "other"}, False, False),
        ({"name": "api"}, True, True),
    ],
)
def test_omitted_rule_selector_matches_every_object(match: dict[str, str], deployment: bool, secret: bool) -> None:
    rule = FieldRule.from_entry({"pointers": ["/spec/replicas", "/data"], **match})
    assert (rule.matches(DEPLOYMENT), rule.matches(SECRET)) == (deployment, secret)
    assert get_rule_paths([rule], DEPLOYMENT) == ([("spec", "replicas"), ("data",)] if deployment else [])


@pytest.mark.parametrize(
    ("pointer", "path"),
    [
        ("/spec/replicas", ("spec", "replicas")),
        ("/metadata/annotations/a.io~1b~0c", ("metadata", "annotations", "a.io/b~c")),
        ("/spec/containers/0/image", ("spec", "containers", "0", "image")),
        ("/", ("",)),
    ],
)
def test_pointers_are_parsed_as_rfc_6901(pointer: str, path: tuple[str, ...]) -> None:
    assert parse_json_pointer(pointer) == path


@pytest.mark.parametrize(
    "pointer",
    [
        "/apiVersion",
        "/kind",
        "/metadata",
        "/metadata/name",
        "/metadata/name/x",
        "/metadata/namespace",
        "/status",
        "/status/conditions/0",
        "/metadata/labels/rendimiento.ai~1addon",
        "/metadata/annotations/rendimiento.ai~1keep",
    ],
)
def test_identity_status_and_ownership_fields_cannot_be_ignored(pointer: str) -> None:
    assert get_ignore_path_error(parse_json_pointer(pointer))


@pytest.mark.parametrize(
    "pointer",
    [
        "/",
        "/spec",
        "/data/name",
        "/metadata/labels",
        "/metadata/annotations",
        "/metadata/finalizers",
        "/metadata/labels/app",
        "/metadata/labels/rendimiento.ai",
        "/spec/template/metadata/name",
        "/spec/template/metadata/labels/rendimiento.ai~1addon",
    ],
)
def test_ordinary_fields_can_be_ignored(pointer: str) -> None:
    assert get_ignore_path_error(parse_json_pointer(pointer)) == ""
