"""Secrets of the state namespace in which something of one add-on is remembered, as compressed JSON."""

from __future__ import annotations

import base64
import gzip
import json
import zlib
from dataclasses import dataclass
from typing import Any

from ..cluster.client import ApiError, Client
from ..model.names import STATE_LABEL, STATE_SECRET_TYPE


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
