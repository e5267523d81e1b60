"""Find the Helm release or controller that owns an object."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.owners import (
    describe_controller,
    get_owning_helm_release,
)

NAME, NAMESPACE = "meta.helm.sh/release-name", "meta.helm.sh/release-namespace"
MANAGED = {"app.kubernetes.io/managed-by": "Helm"}
OWNER = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "1"}


@pytest.mark.parametrize(
    ("metadata", "release"),
    [
        ({}, None),
        ({"annotations": None}, None),
        # Charts render the label themselves.
        ({"labels": MANAGED}, None),
        ({"annotations": {NAMESPACE: "apps"}, "labels": MANAGED}, None),
        ({"annotations": {NAME: "", NAMESPACE: "apps"}}, None),
        ({"annotations": {NAME: "web", NAMESPACE: "apps"}}, ("apps", "web")),
        ({"annotations": {NAME: "web"}, "namespace": "here"}, ("here", "web")),
        ({"annotations": {NAME: "web"}}, ("", "web")),
    ],
)
def test_finds_helm_release_from_annotations(metadata: dict[str, Any], release: tuple[str, str] | None) -> None:
    assert get_owning_helm_release(metadata) == release


@pytest.mark.parametrize(
    ("owners", "controller"),
    [
        (None, ""),
        ([], ""),
        ([OWNER], ""),
        ([{**OWNER, "controller": False}], ""),
        ([OWNER, {**OWNER, "kind": "Widget", "controller": True}], "Widget web"),
    ],
)
def test_finds_controller_from_owner_references(owners: list[dict[str, Any]] | None, controller: str) -> None:
    assert describe_controller({"metadata": {"ownerReferences": owners}}) == controller
