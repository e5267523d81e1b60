"""Read the kinds and versions that a CRD defines."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .objects import Manifest, as_dict, as_dict_list, is_word, join_api_version, split_api_version


def list_provided_kinds(manifests: Iterable[Manifest]) -> Iterator[tuple[str, str, str, bool]]:
    """Yield the `list_crd_kinds` entries of every CRD in `manifests`."""
    for manifest in filter(is_crd, manifests):
        yield from list_crd_kinds(manifest)


def list_crd_kinds(crd: Manifest) -> list[tuple[str, str, str, bool]]:
    """Return `(group, version, kind, namespaced)` for each served version of a CRD.

    Malformed entries are skipped. The API server reports them when the CRD is applied.
    """
    spec = as_dict(crd.get("spec"))
    group, kind = spec.get("group"), as_dict(spec.get("names")).get("kind")
    served = [version.get("name") for version in as_dict_list(spec.get("versions")) if version.get("served") is True]
    if not is_word(group) or not is_word(kind):
        return []
    return [(group, name, kind, spec.get("scope") == "Namespaced") for name in served if is_word(name)]


def list_provided_api_versions(manifests: Iterable[Manifest]) -> Iterator[str]:
    """Yield `group/version` and `group/version/kind` for each CRD, as in Helm's `.Capabilities.APIVersions`."""
    for manifest in filter(is_crd, manifests):
        for group, version, kind, _namespaced in list_crd_kinds(manifest):
            yield join_api_version(group, version)
            yield f"{join_api_version(group, version)}/{kind}"


def is_crd(manifest: Manifest) -> bool:
    """Return whether an object is a CRD."""
    group, _version = split_api_version(manifest["apiVersion"])
    return (group, manifest["kind"]) == ("apiextensions.k8s.io", "CustomResourceDefinition")


def format_gvk(group: str, version: str, kind: str) -> str:
    """Format a group, version and kind for messages: `Deployment (apps/v1)`."""
    return f"{kind} ({join_api_version(group, version)})"
