"""The credentials and API clients of a run."""

from __future__ import annotations

import json
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cached_property
from pathlib import Path
from typing import Any

from ...common.codec import decode, encode
from ...common.errors import RunDirectoryError
from ...k8s.api.auth import ConnectionOptions, Credential, build_kubeconfig, get_secret_values, resolve_credentials
from ...k8s.api.client import Client, Response
from ...k8s.api.connections import WriteGuard
from ...k8s.manifest.objects import Manifest
from ...tools.helm.cli import ClusterConnection
from .workspace import RunDirectory, RunInfo

_CREDENTIALS_FILE = "credential.json"
_UNREACHABLE_FILE = "unreachable.json"
_MIN_CREDENTIAL_LIFETIME = 60.0
"""Credentials that expire within this many seconds are renewed before helm gets them."""


class Connection:
    """The two identities of a run.

    The caller reads and writes Addon resources, locks and state Secrets. The target identity, which is the impersonated
    service account if there is one, reads and writes the objects of the add-ons.

    Attributes:
        timeouts: May be replaced until a client is first used.
        write_guard: Stops all writes when the run loses its lock.
        on_body: Receives the body of every request and response.
    """

    def __init__(self, directory: RunDirectory, info: RunInfo) -> None:
        self.timeouts = info.options.timeouts
        self.write_guard = WriteGuard()
        self.on_body: Callable[[object], None] = lambda _: None
        self._directory = directory
        self._info = info
        self._lock = threading.Lock()

    @cached_property
    def hash_key(self) -> bytes:
        """The key for all digests and placeholders."""
        return bytes.fromhex(self._stored["key"])

    @cached_property
    def caller_client(self) -> Client:
        """The client with the caller's own permissions."""
        return self._create_client("")

    @cached_property
    def target_client(self) -> Client:
        """The client for the objects of the add-ons."""
        account = self._info.options.impersonate
        return self._create_client(account) if account else self.caller_client

    @contextmanager
    def open_helm_connection(self) -> Iterator[ClusterConnection]:
        """Provide a temporary kubeconfig (mode 0600) with which helm acts as the target identity."""
        credential = self._credential
        if credential.expires_at is not None and credential.expires_at < time.time() + _MIN_CREDENTIAL_LIFETIME:
            credential = self._renew(credential)
        with tempfile.NamedTemporaryFile("w", dir=self._directory.ensure_subdirectory("credential")) as file:
            json.dump(build_kubeconfig(credential), file)
            file.flush()
            yield ClusterConnection(Path(file.name), self._info.options.impersonate, get_secret_values(credential))

    @cached_property
    def _stored(self) -> dict[str, Any]:
        stored = self._directory.read_json(_CREDENTIALS_FILE)
        if not isinstance(stored, dict):
            raise RunDirectoryError(
                "credentials are missing", subject=str(self._directory.path), hint="start a new run"
            )
        return stored

    @property
    def _credential(self) -> Credential:
        return Credential.from_json(self._stored["credential"])

    def _create_client(self, account: str) -> Client:
        client = _ObservedClient(
            self._credential,
            impersonate=account,
            workers=self._info.options.workers,
            cert_dir=self._directory.ensure_subdirectory("credential"),
            on_unauthorized=self._renew,
            timeouts=self.timeouts,
            # The API server responded when the run started, so the first step to fail waits for a restart.
            # Later steps fail immediately.
            has_responded=self._directory.read_json(_UNREACHABLE_FILE) is None,
            on_unreachable=lambda: self._directory.write_json(_UNREACHABLE_FILE, True),
            read_only=self._info.read_only,
            write_guard=self.write_guard,
        )
        client.connection = self
        return client

    def _renew(self, expired: Credential) -> Credential:
        """Renew the credentials once for both clients and all later steps."""
        with self._lock:
            if self._credential == expired:
                renewed = resolve_credentials(decode(ConnectionOptions, self._stored["access"]))
                self._stored["credential"] = renewed.to_json()
                self._directory.write_json(_CREDENTIALS_FILE, self._stored)
            return self._credential


def save_credentials(
    directory: RunDirectory, credential: Credential, access: ConnectionOptions, hash_key: bytes
) -> None:
    """Store the credentials for later steps, with only the options that are needed to renew the credentials."""
    stored = {"credential": credential.to_json(), "access": encode(access.minified()), "key": hash_key.hex()}
    directory.write_json(_CREDENTIALS_FILE, stored)


class _ObservedClient(Client):
    connection: Connection

    def apply(self, path: str, manifest: Manifest, **options: Any) -> Response:
        # `request` receives this manifest already serialized.
        self.connection.on_body(manifest)
        return super().apply(path, manifest, **options)

    def request(self, method: str, path: str, **options: Any) -> Response:
        self.connection.on_body(options.get("body"))
        response = super().request(method, path, **options)
        self.connection.on_body(response.body)
        return response
