"""Store add-on state as compressed JSON in Secrets of the state namespace.

A tombstone is such a Secret. It preserves the status of a deleted Addon resource in case the definition is restored.
"""

from __future__ import annotations

import base64
import gzip
import json
import zlib
from dataclasses import dataclass
from typing import Any

from ...addon.resource import AddonResource
from ...addon.status import AddonStatus
from ...common.errors import DocumentError
from ...common.names import STATE_LABEL, STATE_SECRET_TYPE
from ...k8s.api.client import Client
from ...k8s.api.errors import ApiError

# Sync requests are not saved, because the counter of a new Addon resource starts at 0.
_TOMBSTONE_FIELDS = frozenset({
    "adopted", "appliedHash", "cluster", "deleteHooks", "history", "hookRuns", "installKey", "mutatorsHash", "objects",
    "operation", "renderKey", "revision", "sourceKey", "uninstall",
})  # fmt: skip


@dataclass(frozen=True, slots=True)
class StateSecret:
    """The Secret `addon-ADDON-PURPOSE`, with its content in the key `field`. All methods may raise `ApiError`."""

    client: Client
    namespace: str
    addon: str
    purpose: str
    field: str

    def __str__(self) -> str:
        return f"Secret {self.namespace}/{self._name}"

    def write(self, content: dict[str, Any]) -> None:
        """Create or replace the Secret."""
        packed = base64.b64encode(gzip.compress(json.dumps(content).encode(), mtime=0)).decode()
        manifest = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": self._name, "namespace": self.namespace, "labels": {STATE_LABEL: self.addon}},
            "type": STATE_SECRET_TYPE,
            "data": {self.field: packed},
        }
        self.client.apply(self._path, manifest, force=True)

    def read(self) -> dict[str, Any] | None:
        """Return the content, or None if the Secret does not exist. Raise `ValueError` if it is corrupt."""
        try:
            data = self.client.get(self._path).body.get("data") or {}
        except ApiError as error:
            if error.status == 404:
                return None
            raise
        try:
            return dict(json.loads(gzip.decompress(base64.b64decode(data[self.field]))))
        except (KeyError, TypeError, OSError, EOFError, zlib.error) as error:
            raise ValueError("expected compressed JSON") from error

    def delete(self) -> None:
        """Delete the Secret if it exists."""
        try:
            self.client.delete(self._path)
        except ApiError as error:
            if error.status != 404:
                raise

    @property
    def _name(self) -> str:
        return f"addon-{self.addon}-{self.purpose}"

    @property
    def _path(self) -> str:
        return f"/api/v1/namespaces/{self.namespace}/secrets/{self._name}"


def write_tombstone(client: Client, namespace: str, resource: AddonResource) -> None:
    """Create or replace the add-on's tombstone."""
    saved = {name: value for name, value in resource.status.to_json().items() if name in _TOMBSTONE_FIELDS}
    _tombstone(client, namespace, resource.name).write(saved)


def read_tombstone(client: Client, namespace: str, resource: AddonResource) -> AddonStatus | None:
    """Return the resource's status with the saved fields restored, or None if there is no tombstone.

    Raises:
        DocumentError: The tombstone is corrupt.
    """
    tombstone = _tombstone(client, namespace, resource.name)
    try:
        saved = tombstone.read()
    except ValueError as error:
        raise DocumentError(
            "cannot parse the tombstone",
            addon=resource.name,
            subject=str(tombstone),
            hint='delete the Secret, then adopt the existing objects with "adopt: true"',
        ) from error
    return None if saved is None else AddonStatus.from_json(resource.status.to_json() | saved)


def delete_tombstone(client: Client, namespace: str, name: str) -> None:
    """Delete the add-on's tombstone if it exists."""
    _tombstone(client, namespace, name).delete()


def _tombstone(client: Client, namespace: str, name: str) -> StateSecret:
    return StateSecret(client, namespace, name, "tombstone", "status")
