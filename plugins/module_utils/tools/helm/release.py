"""Helm release data stored in the cluster.

Helm stores each revision as gzipped, base64-encoded JSON. It includes the chart name and version, the values and the
rendered manifests, but not the chart repository.
"""

from __future__ import annotations

import base64
import gzip
import io
import json
import zlib
from dataclasses import dataclass, field
from typing import Any

from ...common.errors import AddonError, AdoptionError
from ...k8s.manifest.objects import Manifest, as_dict, flatten_lists
from .output import parse_helm_output

_MAX_RELEASE_BYTES = 64 * 2**20


@dataclass(frozen=True, slots=True)
class HelmRelease:
    """One revision of a Helm release.

    Attributes:
        values: The user-supplied values, without the chart's defaults.
        manifests: The rendered objects, without hooks and `crds/`.
    """

    name: str
    namespace: str
    chart_name: str
    chart_version: str
    values: dict[str, Any] = field(repr=False)
    manifests: list[Manifest] = field(repr=False)
    hooks: list[Manifest] = field(repr=False)

    @classmethod
    def from_storage_object(cls, storage_object: Manifest) -> HelmRelease:
        """Decode a release from its Secret or ConfigMap.

        Raises:
            AdoptionError: The data is not in the format of Helm 3 or 4.
        """
        try:
            content = base64.b64decode(storage_object["data"]["release"])
            compressed = base64.b64decode(content) if storage_object["kind"] == "Secret" else content
            with gzip.open(io.BytesIO(compressed)) as stream:
                release = json.loads(stream.read(_MAX_RELEASE_BYTES))
            chart = release["chart"]["metadata"]
            return cls(
                name=release["name"],
                namespace=release["namespace"],
                chart_name=chart["name"],
                chart_version=chart["version"],
                values=dict(release.get("config") or {}),
                manifests=_parse_manifests(release.get("manifest") or ""),
                hooks=[item for hook in release.get("hooks") or [] for item in _parse_manifests(hook["manifest"])],
            )
        except (AddonError, KeyError, TypeError, ValueError, OSError, EOFError, RecursionError, zlib.error):
            # Drop the cause, because its message can contain chart values.
            raise AdoptionError(
                "cannot decode the Helm release",
                subject=f"{storage_object['kind']} {storage_object['metadata']['name']}",
                hint="set addon_adopt_selector to select the objects by label instead",
            ) from None


def select_deployed_revision(statuses: dict[int, str]) -> tuple[int, str]:
    """Select the revision to adopt: the latest deployed revision, or else the latest revision.

    Args:
        statuses: The status of each revision, such as `superseded`, `deployed` or `pending-upgrade`.

    Returns:
        The revision number, and a warning that is empty if the latest revision is deployed.

    Raises:
        AdoptionError: The release was uninstalled.
    """
    latest = max(statuses)
    if statuses[latest] in ("uninstalled", "uninstalling"):
        raise AdoptionError(f"the Helm release is {statuses[latest]}", hint="write the add-on definition by hand")
    if statuses[latest] == "deployed":
        return latest, ""
    selected = max((number for number, status in statuses.items() if status == "deployed"), default=latest)
    return selected, (
        f"revision {latest} of the Helm release is {statuses[latest]}, so a helm operation did not complete. "
        f"Using the chart and values of revision {selected}"
    )


def _parse_manifests(text: str) -> list[Manifest]:
    manifests = [item.manifest for item in flatten_lists(parse_helm_output(text, "release")[0])]
    for manifest in manifests:
        metadata = manifest["metadata"] = as_dict(manifest.get("metadata"))
        if not all(isinstance(metadata.get(key) or "", str) for key in ("name", "namespace")):
            raise TypeError("name and namespace must be strings")
    return manifests
