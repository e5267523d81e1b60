"""Find keep policies in labels and annotations."""

from __future__ import annotations

import pytest

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.manifest.annotations import (
    find_keep_policy,
)


@pytest.mark.parametrize(
    ("annotations", "policy"),
    [
        ({}, None),
        ({"rendimiento.ai/keep": "true"}, "annotation rendimiento.ai/keep: true"),
        ({"rendimiento.ai/keep": "false"}, None),
        ({"helm.sh/resource-policy": "keep"}, "annotation helm.sh/resource-policy: keep"),
        ({"helm.sh/resource-policy": " Keep "}, "annotation helm.sh/resource-policy: Keep"),
        ({"helm.sh/resource-policy": "delete"}, None),
        ({"argocd.argoproj.io/sync-options": "Validate=false, Prune=false"},
         "annotation argocd.argoproj.io/sync-options: Prune=false"),
        ({"argocd.argoproj.io/sync-options": "Delete=confirm"},
         "annotation argocd.argoproj.io/sync-options: Delete=confirm"),
        ({"argocd.argoproj.io/sync-options": "Prune=true"}, None),
        ({"kustomize.toolkit.fluxcd.io/prune": "Disabled"}, "annotation kustomize.toolkit.fluxcd.io/prune: Disabled"),
        ({"kustomize.toolkit.fluxcd.io/reconcile": "disabled"},
         "annotation kustomize.toolkit.fluxcd.io/reconcile: disabled"),
        ({"kustomize.toolkit.fluxcd.io/ssa": "Ignore"}, "annotation kustomize.toolkit.fluxcd.io/ssa: Ignore"),
        ({"kustomize.toolkit.fluxcd.io/ssa": "Merge"}, None),
        ({"cli-utils.sigs.k8s.io/on-remove": "keep"}, "annotation cli-utils.sigs.k8s.io/on-remove: keep"),
        ({"client.lifecycle.config.k8s.io/deletion": "detach"},
         "annotation client.lifecycle.config.k8s.io/deletion: detach"),
        ({"kapp.k14s.io/delete-strategy": "orphan"}, "annotation kapp.k14s.io/delete-strategy: orphan"),
        ({"kluctl.io/skip-delete": "true"}, "annotation kluctl.io/skip-delete: true"),
        ({"werf.io/ownership": "anyone"}, "annotation werf.io/ownership: anyone"),
        ({"werf.io/ownership": "release"}, None),
        ({"example.com/keep": "true"}, None),
    ],
)  # fmt: skip
def test_keep_annotations_prevent_pruning(annotations: dict[str, str], policy: str | None) -> None:
    assert find_keep_policy({}, annotations) == policy


@pytest.mark.parametrize(
    ("labels", "policy"),
    [
        ({}, None),
        ({"objectset.rio.cattle.io/prune": "false"}, "label objectset.rio.cattle.io/prune: false"),
        ({"objectset.rio.cattle.io/prune": "true"}, None),
    ],
)
def test_keep_label_prevents_pruning(labels: dict[str, str], policy: str | None) -> None:
    assert find_keep_policy(labels, {}) == policy
