"""Recognize previous field managers and their labels and annotations."""

from __future__ import annotations

from typing import Any

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.ssa.previous_managers import (
    find_migratable_entries,
    strip_previous_manager_metadata,
)


def owned_by(manager: str, **fields: Any) -> dict[str, Any]:
    entry: dict[str, Any] = {"manager": manager, "operation": "Update", "apiVersion": "v1"}
    entry |= {"fieldsV1": {"f:data": {"f:a": {}}}, **fields}
    return {"metadata": {"managedFields": [entry]}, "data": {"a": "1"}}


@pytest.mark.parametrize(
    ("manager", "is_migrated"),
    [
        ("kubectl-client-side-apply", True),
        ("kubectl", True),
        ("kubectl-create", True),
        ("helm", True),
        ("argocd-controller", True),
        ("kustomize-controller", True),
        ("OpenAPI-Generator", False),
        ("kubectl-edit", False),
        ("kubectl-rollout", False),
        ("pulumi-kubernetes-1a2b", True),
        ("before-first-apply", False),
        ("kube-controller-manager", False),
        ("horizontal-pod-autoscaler", False),
        ("cert-manager-cainjector", False),
        ("rendimiento-addons", False),
        ("helm-something", False),
        ("", False),
    ],
)
def test_migrates_ownership_only_from_known_deployment_tools(manager: str, is_migrated: bool) -> None:
    assert bool(find_migratable_entries(owned_by(manager))) is is_migrated


def test_subresource_ownership_is_not_migrated() -> None:
    assert find_migratable_entries(owned_by("kubectl", subresource="scale")) == []


@pytest.mark.parametrize("data", [{}, {"a": {}}, {"a": []}])
def test_manager_of_only_empty_fields_is_not_migrated(data: dict[str, Any]) -> None:
    manifest = owned_by("kubectl", fieldsV1={"f:data": {"f:a": {}}})
    assert find_migratable_entries({**manifest, "data": data}) == []


@pytest.mark.parametrize("manager", ["OpenAPI-Generator", "Go-http-client"])
def test_generic_client_with_last_applied_annotation_is_migrated(manager: str) -> None:
    manifest = owned_by(manager)
    manifest["metadata"]["annotations"] = {"kubectl.kubernetes.io/last-applied-configuration": "{}"}
    assert [entry.manager for entry in find_migratable_entries(manifest)] == [manager]


def test_metadata_of_migrated_tool_is_ignored_in_comparison() -> None:
    manifest = {
        "metadata": {
            "name": "a",
            "annotations": {"meta.helm.sh/release-name": "old", "mine": "x"},
            "labels": {"app.kubernetes.io/managed-by": "Helm"},
        }
    }
    assert strip_previous_manager_metadata(manifest, False) is manifest
    assert strip_previous_manager_metadata(manifest, True) == {"metadata": {"name": "a", "annotations": {"mine": "x"}}}
