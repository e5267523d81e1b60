"""Replace the `managedFields` of an object with an idempotent, conditional patch."""

from __future__ import annotations

import json
from typing import Any

from ...common.names import FIELD_MANAGER
from ..api.client import JSON_PATCH, Client
from ..api.errors import ApiError
from ..manifest.objects import Manifest


def patch_managed_fields(client: Client, path: str, live: Manifest, entries: list[dict[str, Any]]) -> Manifest:
    """Set `managedFields` to these entries and return the updated object.

    Raises:
        ApiError: The object changed after `live` was read, or the API server rejected the patch.
    """
    patch = [
        {"op": "add", "path": "/metadata/managedFields", "value": entries},
        {"op": "replace", "path": "/metadata/resourceVersion", "value": live["metadata"]["resourceVersion"]},
    ]
    try:
        result: Manifest = client.patch(
            path, patch, content_type=JSON_PATCH, query={"fieldManager": FIELD_MANAGER}
        ).body
    except ApiError as error:
        expected = {**live, "metadata": {**live["metadata"], "managedFields": entries}}
        current = client.get_or_none(path) if error.is_precondition_failed else None
        if current is None or _get_stable_content(current) != _get_stable_content(expected):
            raise
        # The first attempt succeeded but its response was lost, so the retry failed the precondition.
        return current
    return result


def _get_stable_content(manifest: Manifest) -> list[Any]:
    """Return the content for comparison, without status and the fields that change on every write."""
    metadata = {name: value for name, value in manifest["metadata"].items() if name != "resourceVersion"}
    entries = [
        json.dumps({name: value for name, value in entry.items() if name != "time"}, sort_keys=True)
        for entry in metadata.pop("managedFields", None) or []
        if not entry.get("subresource")
    ]
    content = {name: value for name, value in manifest.items() if name not in ("metadata", "status")}
    return [metadata, content, sorted(entries)]
