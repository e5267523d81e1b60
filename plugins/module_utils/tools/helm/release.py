"""What Helm keeps of a release in the cluster: one record per revision, JSON, compressed, in base64.

A record has the chart's name and version, the values that were given and what was rendered. It does not tell which
repository the chart came from.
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
from ...k8s.manifest.objects import Manifest, flatten, mapping_of
from .output import read_helm_output

_LARGEST = 64 * 2**20


@dataclass(frozen=True, slots=True)
class HelmRelease:
    """One revision. ``values`` are the user's alone; ``manifests`` are without hooks and the chart's ``crds/``."""

    name: str
    namespace: str
    chart: str
    version: str
    values: dict[str, Any] = field(repr=False)
    manifests: list[Manifest] = field(repr=False)
    hooks: list[Manifest] = field(repr=False)

    @classmethod
    def from_record(cls, record: Manifest) -> HelmRelease:
        """:param record: a Secret or a ConfigMap. :raises AdoptionError: it is not what Helm 3 or 4 writes."""
        try:
            content = base64.b64decode(record["data"]["release"])
            packed = base64.b64decode(content) if record["kind"] == "Secret" else content
            with gzip.open(io.BytesIO(packed)) as stream:
                release = json.loads(stream.read(_LARGEST))
            chart = release["chart"]["metadata"]
            return cls(
                name=release["name"],
                namespace=release["namespace"],
                chart=chart["name"],
                version=chart["version"],
                values=dict(release.get("config") or {}),
                manifests=_objects(release.get("manifest") or ""),
                hooks=[one for hook in release.get("hooks") or [] for one in _objects(hook["manifest"])],
            )
        except (AddonError, KeyError, TypeError, ValueError, OSError, EOFError, RecursionError, zlib.error):
            # Without the cause, which may quote values.
            raise AdoptionError(
                "can't be read as the record of a Helm release",
                subject=f"{record['kind']} {record['metadata']['name']}",
                hint="choose the objects by their labels instead, with addon_adopt_selector",
            ) from None


def running_revision(statuses: dict[int, str]) -> tuple[int, str]:
    """The revision to take, and a warning when what runs may be something else.

    :param statuses: of all revisions, such as ``superseded``, ``deployed`` or ``pending-upgrade``.
    :raises AdoptionError: the release was uninstalled, and only its history is left.
    """
    last = max(statuses)
    if statuses[last] in ("uninstalled", "uninstalling"):
        raise AdoptionError(f"the Helm release is {statuses[last]}", hint="write a definition as for a new add-on")
    if statuses[last] == "deployed":
        return last, ""
    taken = max((number for number, status in statuses.items() if status == "deployed"), default=last)
    return taken, (
        f"revision {last} of the Helm release is {statuses[last]}: helm is still at work, or ended half-way. "
        f"Chart and values are those of revision {taken}"
    )


def _objects(text: str) -> list[Manifest]:
    """:raises TypeError: name or namespace of one is no text."""
    manifests = [item.manifest for item in flatten(read_helm_output(text, "release")[0])]
    for manifest in manifests:
        metadata = manifest["metadata"] = mapping_of(manifest.get("metadata"))
        if not all(isinstance(metadata.get(part) or "", str) for part in ("name", "namespace")):
            raise TypeError
    return manifests
