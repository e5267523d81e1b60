"""Find our `managedFields` entry, fingerprint live objects, and describe changes of field ownership."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ...common.codec import canonical_json, keyed_hash
from ...common.names import FIELD_MANAGER
from ...common.reasons import Code, Reason
from ..manifest.objects import Manifest
from .managed_fields import ManagedFieldsEntry

_AGGREGATOR = "clusterrole-aggregation-controller"


@dataclass(frozen=True, slots=True)
class FieldTakeover:
    """A field that an apply takes from another field manager."""

    manager: str
    field: str


@dataclass(frozen=True, slots=True)
class SharedField:
    """A field that another manager also owns. Changing it later causes an ownership conflict."""

    manager: str
    field: str


@dataclass(frozen=True, slots=True)
class ManagedFieldsRepair:
    """A `managedFields` entry that must be fixed before the apply.

    `api_version` is the entry's version, which is no longer served. It is empty if the fields' manager is unknown.
    """

    manager: str
    api_version: str = ""

    @property
    def description(self) -> str:
        """A description of the repaired entry, for previews."""
        if self.api_version:
            return f"the managedFields entry of {self.manager}, because {self.api_version} is no longer served"
        return "lost field ownership: the add-on takes the fields in the source, and other fields stay unowned"


@dataclass(frozen=True, slots=True)
class IgnoredField:
    """A field of the source that keeps its live value. `manager` is its field manager, or empty if it has none."""

    field: str
    manager: str
    reason: Reason

    @property
    def is_reportable(self) -> bool:
        """False for generated values, which differ in every render."""
        return self.reason.code is not Code.GENERATED_VALUE


def find_own_apply_entry(metadata: dict[str, Any]) -> dict[str, Any] | None:
    """Return a shallow copy of our server-side apply entry, or None."""
    entries = metadata.get("managedFields") or []
    return next((dict(entry) for entry in entries if ManagedFieldsEntry.from_dict(entry).is_ours), None)


def build_own_apply_entry(api_version: str, fields: dict[str, Any]) -> dict[str, Any]:
    """Build our server-side apply entry, without a time. `fields` is its `fieldsV1`."""
    common = {"manager": FIELD_MANAGER, "operation": "Apply", "apiVersion": api_version}
    return {**common, "fieldsType": "FieldsV1", "fieldsV1": fields}


def compute_fingerprint(key: bytes, manifest: Manifest) -> str:
    """Return a keyed hash of a live object without its status, resourceVersion, generation and entry times.

    The rules of an aggregated ClusterRole are also excluded. A controller rewrites those rules whenever the add-on
    applies one of the aggregated roles.
    """
    is_aggregated = manifest.get("kind") == "ClusterRole" and bool(manifest.get("aggregationRule"))
    metadata = {
        name: value for name, value in manifest["metadata"].items() if name not in ("resourceVersion", "generation")
    }
    entries = [entry for entry in metadata.get("managedFields") or [] if not entry.get("subresource")]
    if is_aggregated:
        entries = [entry for entry in entries if entry.get("manager") != _AGGREGATOR]
    # The API server sorts the entries by time.
    metadata["managedFields"] = sorted(filter(None, map(_without_volatile_fields, entries)), key=canonical_json)
    excluded = ("status", "metadata", "rules") if is_aggregated else ("status", "metadata")
    rest = {name: value for name, value in manifest.items() if name not in excluded}
    return keyed_hash(key, [metadata, rest])


def _without_volatile_fields(entry: dict[str, Any]) -> dict[str, Any] | None:
    """Drop the time and `status`, which is an ordinary field for kinds without a status subresource."""
    fields = entry.get("fieldsV1") or {}
    return None if fields.keys() == {"f:status"} else {**entry, "fieldsV1": {**fields, "f:status": None}, "time": None}
