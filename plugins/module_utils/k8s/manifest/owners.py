"""Find the Helm release or controller that owns a live object."""

from __future__ import annotations

from typing import Any

from .objects import Manifest, as_dict, as_dict_list

_RELEASE_NAME = "meta.helm.sh/release-name"
_RELEASE_NAMESPACE = "meta.helm.sh/release-namespace"


def get_owning_helm_release(metadata: dict[str, Any]) -> tuple[str, str] | None:
    """Return the namespace and name of the Helm release that owns an object, or `None`.

    Helm tracks ownership in annotations. The label `app.kubernetes.io/managed-by: Helm` is not proof, because charts
    render that label regardless of the tool that applies the objects.
    """
    annotations = as_dict(metadata.get("annotations"))
    name = annotations.get(_RELEASE_NAME)
    return (annotations.get(_RELEASE_NAMESPACE) or metadata.get("namespace") or "", name) if name else None


def describe_controller(manifest: Manifest) -> str:
    """Return the kind and name of an object's controller, such as `Deployment web`, or an empty string."""
    for owner in as_dict_list(manifest["metadata"].get("ownerReferences")):
        if owner.get("controller"):
            return f"{owner.get('kind')} {owner.get('name')}"
    return ""
