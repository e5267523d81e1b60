"""Read the kinds and versions that a CRD defines."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .objects import Manifest, is_word, join_api_version, mapping_of, mappings_of, split_api_version


def kinds_brought(manifests: Iterable[Manifest]) -> Iterator[tuple[str, str, str, bool]]:
    """The kinds of all CustomResourceDefinitions among these, see ``kinds_of_definition``."""
    for manifest in filter(is_definition, manifests):
        yield from kinds_of_definition(manifest)


def kinds_of_definition(manifest: Manifest) -> list[tuple[str, str, str, bool]]:
    """Group, version, kind and whether it is namespaced, for every served version of a CustomResourceDefinition.

    What is not as it should be is left out: the API server says so when it is asked to install it.
    """
    spec = mapping_of(manifest.get("spec"))
    group, kind = spec.get("group"), mapping_of(spec.get("names")).get("kind")
    served = [version.get("name") for version in mappings_of(spec.get("versions")) if version.get("served") is True]
    if not is_word(group) or not is_word(kind):
        return []
    return [(group, name, kind, spec.get("scope") == "Namespaced") for name in served if is_word(name)]


def api_versions_of(manifests: Iterable[Manifest]) -> Iterator[str]:
    """What the CustomResourceDefinitions among these add to a cluster's API list, in Helm's two forms."""
    for manifest in filter(is_definition, manifests):
        for group, version, kind, _inside in kinds_of_definition(manifest):
            yield join_api_version(group, version)
            yield f"{join_api_version(group, version)}/{kind}"


def is_definition(manifest: Manifest) -> bool:
    """Whether an object is a CustomResourceDefinition."""
    group, _version = split_api_version(manifest["apiVersion"])
    return (group, manifest["kind"]) == ("apiextensions.k8s.io", "CustomResourceDefinition")


def describe_kind(group: str, version: str, kind: str) -> str:
    return f"{kind} of {join_api_version(group, version)}"
