"""Secrets of the state namespace in which something of one add-on is remembered, as compressed JSON."""

from __future__ import annotations

import base64
import gzip
import json
import zlib
from dataclasses import dataclass
from typing import Any

from ...addon.resource import Record
from ...common.errors import DocumentError
from ...common.names import STATE_LABEL, STATE_SECRET_TYPE
from ...k8s.api.client import Client
from ...k8s.api.errors import ApiError


@dataclass(frozen=True, slots=True)
class StateSecret:
    """The Secret ``addon-<addon>-<purpose>``, with its content in ``field``. All methods may raise ``ApiError``."""

    client: Client
    namespace: str
    addon: str
    purpose: str
    field: str

    def __str__(self) -> str:
        return f"Secret {self.namespace}/{self._name}"

    def write(self, content: dict[str, Any]) -> None:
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
        """``None`` when there is no such Secret. :raises ValueError: it is not what ``write`` wrote."""
        try:
            data = self.client.get(self._path).body.get("data") or {}
        except ApiError as error:
            if error.status == 404:
                return None
            raise
        try:
            return dict(json.loads(gzip.decompress(base64.b64decode(data[self.field]))))
        except (KeyError, TypeError, OSError, EOFError, zlib.error) as error:
            raise ValueError("no compressed JSON") from error

    def delete(self) -> None:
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


# Tombstones: what is kept of a record that is dropped, so that a definition that returns resumes where it stopped.


# What a returning add-on needs: its inventory and what was applied. Phase and message belong to the past.
# So do sync requests: the counter of a new record begins at 0.
_KEPT = (
    "cluster",
    "objects",
    "appliedHash",
    "renderKey",
    "adopted",
    "installKey",
    "history",
    "hookRuns",
    "operation",
    "sourceKey",
    "world",
    "revision",
    "deleteHooks",
    "uninstall",
)


def bury(client: Client, namespace: str, record: Record) -> None:
    """Write the tombstone of a record, over an older one."""
    kept = {field: record.status[field] for field in _KEPT if field in record.status}
    _tombstone(client, namespace, record.name).write(kept)


def read_tombstone(client: Client, namespace: str, name: str) -> dict[str, Any] | None:
    """The kept part of the status, ``None`` when there is no tombstone.

    :raises DocumentError: when it is not what ``bury`` wrote.
    """
    tombstone = _tombstone(client, namespace, name)
    try:
        return tombstone.read()
    except ValueError as error:
        raise DocumentError(
            "this tombstone can't be read",
            addon=name,
            subject=str(tombstone),
            hint="delete it to start without it: what it remembered is then an adoption",
        ) from error


def clear_tombstone(client: Client, namespace: str, name: str) -> None:
    _tombstone(client, namespace, name).delete()


def _tombstone(client: Client, namespace: str, name: str) -> StateSecret:
    return StateSecret(client, namespace, name, "tombstone", "status")
