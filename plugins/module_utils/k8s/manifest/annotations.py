"""Read and write the labels and annotations that control pruning and adoption."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...common.names import ADOPT_ANNOTATION, KEEP_ANNOTATION, OWNER_LABEL, REPLACE_ANNOTATION, RESERVED_PREFIX
from .objects import Manifest

# The values are lowercase because Helm and Flux compare them case-insensitively.
_KEEP_ANNOTATIONS = {
    KEEP_ANNOTATION: {"true"},
    "helm.sh/resource-policy": {"keep"},
    "argocd.argoproj.io/sync-options": {"prune=false", "prune=confirm", "delete=false", "delete=confirm"},
    "kustomize.toolkit.fluxcd.io/prune": {"disabled"},
    "kustomize.toolkit.fluxcd.io/reconcile": {"disabled"},
    "kustomize.toolkit.fluxcd.io/ssa": {"ignore"},
    "cli-utils.sigs.k8s.io/on-remove": {"keep"},
    "client.lifecycle.config.k8s.io/deletion": {"detach"},
    "kapp.k14s.io/delete-strategy": {"orphan"},
    "kluctl.io/skip-delete": {"true"},
    "werf.io/ownership": {"anyone"},
}
# Rancher Fleet and k3s use a label (rancher/wrangler, pkg/apply).
_KEEP_LABELS = {"objectset.rio.cattle.io/prune": "false"}
_SECTIONS = ("labels", "annotations")


def find_keep_policy(labels: Mapping[str, str], annotations: Mapping[str, str]) -> str | None:
    """Describe the annotation or label that prevents deletion of an object. Policies of other tools also count."""
    for annotation, values in _KEEP_ANNOTATIONS.items():
        for value in annotations.get(annotation, "").split(","):
            if value.strip().lower() in values:
                return f"annotation {annotation}: {value.strip()}"
    return next((f"label {name}: {value}" for name, value in _KEEP_LABELS.items() if labels.get(name) == value), None)


def get_owner_label(manifest: Manifest) -> str:
    """Return the add-on that an object is labeled with, or an empty string."""
    return str((manifest["metadata"].get("labels") or {}).get(OWNER_LABEL, ""))


def has_adopt_annotation(manifest: Manifest) -> bool:
    """Return True if the object is to be adopted even if it has another owner or adoption would change it."""
    return _is_true(manifest, ADOPT_ANNOTATION)


def has_replace_annotation(manifest: Manifest) -> bool:
    """Return True if the object may be deleted and recreated when an immutable field changes."""
    return _is_true(manifest, REPLACE_ANNOTATION)


def without_reserved_metadata(manifest: Manifest) -> Manifest:
    """Return a copy without the collection's own labels and annotations."""
    metadata = dict(manifest["metadata"])
    for section in _SECTIONS:
        if reserved := _get_reserved(metadata.get(section)):
            metadata[section] = {name: value for name, value in metadata[section].items() if name not in reserved}
    return {**manifest, "metadata": metadata}


def with_reserved_metadata(manifest: Manifest, source: Manifest) -> Manifest:
    """Return a copy with the collection's own labels and annotations from `source`."""
    metadata = dict(manifest["metadata"])
    for section in _SECTIONS:
        if reserved := _get_reserved(source["metadata"].get(section)):
            metadata[section] = {**(metadata.get(section) or {}), **reserved}
    return {**manifest, "metadata": metadata}


def _is_true(manifest: Manifest, annotation: str) -> bool:
    return bool((manifest["metadata"].get("annotations") or {}).get(annotation) == "true")


def _get_reserved(values: Mapping[str, Any] | None) -> dict[str, Any]:
    return {name: value for name, value in (values or {}).items() if name.startswith(RESERVED_PREFIX)}
