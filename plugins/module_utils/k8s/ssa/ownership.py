"""Who owns what in an object, read from its ``managedFields``; and the hashes that prove an object unchanged.

The obvious rule (our entry's fields alone) calls changed objects unchanged, as a real API server shows. So our entry's
time counts, and the values of the labels and annotations that it owns.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from ...common.codec import canonical_json, keyed_hash
from ...common.names import FIELD_MANAGER
from ..manifest.objects import Manifest

_AGGREGATOR = "clusterrole-aggregation-controller"


def own_entry(metadata: dict[str, Any]) -> dict[str, Any] | None:
    """Our server-side apply entry; entries of subresources and of plain updates in our name are others."""
    for entry in metadata.get("managedFields") or []:
        if entry.get("manager") == FIELD_MANAGER and entry.get("operation") == "Apply" and not entry.get("subresource"):
            return dict(entry)
    return None


def new_own_entry(api_version: str, fields: dict[str, Any]) -> dict[str, Any]:
    """Our server-side apply entry as the server would write it, but for its time.

    :param fields: ``fieldsV1``.
    """
    common = {"manager": FIELD_MANAGER, "operation": "Apply", "apiVersion": api_version}
    return {**common, "fieldsType": "FieldsV1", "fieldsV1": fields}


def fingerprint(key: bytes, manifest: Manifest) -> str:
    """Keyed hash of a live object without what moves by itself: status, resourceVersion, generation, entry times.

    The rules of an aggregated ClusterRole do, too: a controller writes them whenever a role that it gathers changes,
    and those come with the same add-on.
    """
    gathered = manifest.get("kind") == "ClusterRole" and bool(manifest.get("aggregationRule"))
    metadata = {
        name: value for name, value in manifest["metadata"].items() if name not in ("resourceVersion", "generation")
    }
    entries = [entry for entry in metadata.get("managedFields") or [] if not entry.get("subresource")]
    if gathered:
        entries = [entry for entry in entries if entry.get("manager") != _AGGREGATOR]
    # The server sorts the entries by their times.
    metadata["managedFields"] = sorted(filter(None, map(_lasting, entries)), key=canonical_json)
    moving = ("status", "metadata", "rules") if gathered else ("status", "metadata")
    rest = {name: value for name, value in manifest.items() if name not in moving}
    return keyed_hash(key, [metadata, rest])


def _lasting(entry: dict[str, Any]) -> dict[str, Any] | None:
    """An entry without its time and the status, which is a field like others where a kind has no such subresource."""
    fields = entry.get("fieldsV1") or {}
    return None if fields.keys() == {"f:status"} else {**entry, "fieldsV1": {**fields, "f:status": None}, "time": None}


@dataclass(frozen=True, slots=True)
class Takeover:
    """A field that another manager owns and that applying takes from it."""

    manager: str
    field: str


@dataclass(frozen=True, slots=True)
class SharedField:
    """A field that another manager owns as well, with the same value: who changes it has to take it from the other."""

    manager: str
    field: str


@dataclass(frozen=True, slots=True)
class Repair:
    """An entry of an object's managed fields that is put right just before the apply.

    ``api_version`` is one that the object's kind does not have any more, empty for fields whose owner was lost.
    """

    manager: str
    api_version: str = ""

    @property
    def title(self) -> str:
        if self.api_version:
            return f"the ownership of {self.manager}: its kind has no version {self.api_version} any more"
        return "lost ownership: what the source states becomes the add-on's, what it does not have stays nobody's"


MADE_UP = "made up by the chart"
"""Why a field stays that is another one in every render."""


@dataclass(frozen=True, slots=True)
class YieldedField:
    """A field of the source that stays as it is in the cluster; ``manager`` is who keeps it, empty if nobody does."""

    field: str
    manager: str
    reason: str

    @property
    def notable(self) -> bool:
        """Whether an object is worth telling of for this alone: what is made up always differs."""
        return self.reason != MADE_UP
