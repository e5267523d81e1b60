"""A minimal Kubernetes API client."""

from __future__ import annotations

import http.client
import json
import ssl
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

from .errors import RequestError

REQUEST_TIMEOUT_SECONDS = 10
STRATEGIC_MERGE_PATCH = "application/strategic-merge-patch+json"
SERVER_SIDE_APPLY = "application/apply-patch+yaml"


class ApiClient:
    """A client that authenticates with a certificate, or anonymously if `certificate` is None."""

    def __init__(self, port: int, ca_cert: Path, certificate: Path | None, key: Path | None) -> None:
        self._port = port
        self._tls = ssl.create_default_context(cafile=str(ca_cert))
        if certificate is not None:
            self._tls.load_cert_chain(certificate, key)

    def is_ready(self) -> bool:
        """Return True if the API server reports that it is ready."""
        try:
            return self._send("GET", "/readyz", None, None)[0] == http.HTTPStatus.OK
        except (OSError, http.client.HTTPException):
            return False

    def get(self, path: str) -> Any:
        """Return the object or list at `path`."""
        return self._request("GET", path, None, None)

    def find(self, path: str) -> Any | None:
        """Return the object at `path`, or None if it does not exist."""
        return self._request("GET", path, None, None, missing_ok=True)

    def patch(self, path: str, body: dict[str, Any]) -> None:
        """Send a strategic merge patch."""
        self._request("PATCH", path, body, STRATEGIC_MERGE_PATCH)

    def apply(self, path: str, manifest: dict[str, Any]) -> None:
        """Create or update an object with server-side apply."""
        self._request("PATCH", f"{path}?fieldManager=local-cluster&force=true", manifest, SERVER_SIDE_APPLY)

    def delete(self, path: str, options: dict[str, Any] | None = None) -> None:
        """Delete an object or a collection."""
        self._request("DELETE", path, options, "application/json")

    def watch(self, path: str) -> Iterator[dict[str, Any]]:
        """Yield the events of a watch request until the API server ends it."""
        try:
            with closing(self._connect(timeout=None)) as connection:
                connection.request("GET", path)
                response = connection.getresponse()
                if response.status != http.HTTPStatus.OK:
                    raise RequestError(f"GET {path}: {response.status}")
                yield from map(json.loads, response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise RequestError(f"GET {path}: {error}") from error

    def _connect(self, timeout: float | None) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self._port, context=self._tls, timeout=timeout)

    def _request(
        self,
        method: str,
        path: str,
        body: dict[str, Any] | None,
        content_type: str | None,
        *,
        missing_ok: bool = False,
    ) -> Any:
        try:
            status, content = self._send(method, path, body, content_type)
        except (OSError, http.client.HTTPException) as error:
            raise RequestError(f"{method} {path}: {error}") from error
        if status == http.HTTPStatus.NOT_FOUND and missing_ok:
            return None
        if status >= http.HTTPStatus.BAD_REQUEST:
            raise RequestError(f"{method} {path}: {status} {content.decode(errors='replace')}", status)
        return json.loads(content)

    def _send(self, method: str, path: str, body: dict[str, Any] | None, content_type: str | None) -> tuple[int, bytes]:
        connection = self._connect(REQUEST_TIMEOUT_SECONDS)
        try:
            headers = {"Accept": "application/json", "User-Agent": "local-cluster"}
            if content_type is not None:
                headers["Content-Type"] = content_type
            connection.request(method, path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, response.read()
        finally:
            connection.close()
