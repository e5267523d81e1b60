"""Choose between `.Release.IsInstall` and `.Release.IsUpgrade` for a chart that reads these values.

A chart is rendered as an install until the add-on has been applied, unless its objects already exist. Adopted objects
can also come from an install render: Helm may never have upgraded the release, and Argo CD always renders an install.
Neither the adoption nor the next sync may change these objects, so the install render is used until its inputs change.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ...addon.bundle import Bundle
from ...addon.resource import AddonResource
from ...common.names import OWNER_LABEL, PROTECTED_KINDS
from ...k8s.api.cluster import Cluster
from ...k8s.api.errors import ApiError
from ...k8s.manifest.annotations import has_adopt_annotation, without_reserved_metadata
from ...k8s.manifest.objects import Manifest, ObjectKey
from .generated import replace_generated_values
from .generated_text import GENERATED_PLACEHOLDER


def render_as_install_or_upgrade(
    cluster: Cluster, resource: AddonResource, render: Callable[[bool], Bundle], *, adopt: bool
) -> Bundle:
    """Return the render that fits the state of the add-on. The argument of `render` is `.Release.IsUpgrade`."""
    if resource.was_applied:
        install_key = resource.status.install_key
        if install_key and (install := render(False)).install_key == install_key:
            return replace(install, render_as_install=True)
        return render(True)
    install = render(False)
    if not install.install_key:
        return install
    if _is_adoption(cluster, resource, install, adopt):
        upgrade = render(True)
        return replace(install, render_as_install=True) if _matches_install(cluster, install, upgrade) else upgrade
    # Labeled objects without an inventory mean that the Addon resource was lost.
    return render(True) if resource.is_new and _has_labeled_objects(cluster, install) else install


def matches_render(live: Any, expected: Any, alternative: Any) -> bool:
    """Return True if `live` matches `expected` wherever `expected` and `alternative` differ. None means absent."""
    if expected == alternative:
        return True
    if isinstance(expected, dict) and isinstance(live, dict):
        alternative = alternative if isinstance(alternative, dict) else {}
        return all(
            matches_render(live.get(name), expected.get(name), alternative.get(name)) for name in expected | alternative
        )
    if not expected:
        # The API server may have set a default.
        return not live or (bool(alternative) and not matches_render(live, alternative, None))
    if isinstance(expected, list) and isinstance(live, list):
        if not isinstance(alternative, list) or len(alternative) != len(expected):
            alternative = [None] * len(expected)
        return len(live) == len(expected) and all(map(matches_render, live, expected, alternative))
    return live is not None and (str(live) == str(expected) or GENERATED_PLACEHOLDER in str(expected))


def _has_labeled_objects(cluster: Cluster, bundle: Bundle) -> bool:
    snapshot = cluster.take_snapshot({item.key.group_kind for item in bundle.objects})
    return any(metadata.labels.get(OWNER_LABEL) == bundle.name for metadata in snapshot.objects.values())


def _is_adoption(cluster: Cluster, resource: AddonResource, bundle: Bundle, adopt: bool) -> bool:
    if not resource.is_new:
        return resource.operation is not None and resource.operation.kind in ("adopt", "upgrade")
    # Protected kinds, such as Namespaces, and objects with the adopt annotation can also exist before an install.
    return adopt and any(
        _get_if_permitted(cluster, item.key, item.version)
        for item in bundle.objects
        if item.key.group_kind not in PROTECTED_KINDS and not has_adopt_annotation(item.manifest)
    )


def _matches_install(cluster: Cluster, install: Bundle, upgrade: Bundle) -> bool:
    """Return True if the two renders differ, and the live objects match the install render in every difference."""
    installed, upgraded = _index_stable_manifests(install), _index_stable_manifests(upgrade)
    versions = {item.key: item.version for item in (*upgrade.objects, *install.objects)}
    differing = [key for key in versions if installed.get(key) != upgraded.get(key)]
    return bool(differing) and all(
        matches_render(_get_if_permitted(cluster, key, versions[key]), installed.get(key), upgraded.get(key))
        for key in differing
    )


def _get_if_permitted(cluster: Cluster, key: ObjectKey, version: str) -> Manifest | None:
    try:
        return cluster.get(key, version)
    except ApiError as error:
        if not error.is_forbidden:
            raise
        # The plan reports the missing permission for this object.
        return None


def _index_stable_manifests(bundle: Bundle) -> dict[ObjectKey, Manifest]:
    return {
        item.key: without_reserved_metadata(replace_generated_values(item.manifest, item.second_render))
        for item in bundle.objects
    }
