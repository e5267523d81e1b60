"""A fake API server with the endpoints that helm uses for a connected render.

It uses TLS because client-go sends no credentials over plain HTTP.
"""

from __future__ import annotations

import ipaddress
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

from cryptography import x509

from ansible_collections.rendimiento.addons.plugins.module_utils.k8s.api.auth import (
    Credential,
    build_kubeconfig,
    get_secret_values,
)
from ansible_collections.rendimiento.addons.plugins.module_utils.tools.helm.cli import ClusterConnection
from tests.support.certificates import create_server_tls_context, generate_self_signed
from tests.support.loopback import Exchange, LoopbackServer

TOKEN = "token-of-the-run-0123456789"
KINDS = (
    ("", "v1", "Secret", "secrets"),
    ("", "v1", "ConfigMap", "configmaps"),
    ("apps", "v1", "Deployment", "deployments"),
    ("apiextensions.k8s.io", "v1", "CustomResourceDefinition", "customresourcedefinitions"),
)
GROUPS = ("apps", "apiextensions.k8s.io")

BROKEN = 0
"""Send a response that is not HTTP. client-go would retry a connection that is just closed for ten seconds."""
SILENT = -1
"""Never respond."""


@dataclass
class FakeCluster:
    """A fake API server. Use it as a context manager.

    Attributes:
        objects: The objects by path.
        forbidden: The resources that no user may read.
        failing: Path suffixes and the HTTP status that they return, or `BROKEN` or `SILENT`.
        requests: The impersonated user, token and path of each request.
    """

    directory: Path
    user: str = ""
    objects: dict[str, dict[str, Any]] = field(default_factory=dict)
    forbidden: set[str] = field(default_factory=set)
    failing: dict[str, int] = field(default_factory=dict)
    requests: list[tuple[str, str, str]] = field(default_factory=list)
    url: str = ""
    port: int = 0
    closed: threading.Event = field(default_factory=threading.Event)

    def __enter__(self) -> FakeCluster:
        self._http = LoopbackServer(
            self._reply, create_server_tls_context(certificate(), self.directory.parent / "server.pem")
        )
        self.url, self.port = self._http.url, self._http.port
        return self

    def __exit__(self, *_: object) -> None:
        self.closed.set()
        self._http.close()

    def _reply(self, request: Exchange) -> None:
        path = request.path.partition("?")[0]
        headers = request.headers
        self.requests.append((headers.get("Impersonate-User", ""), headers.get("Authorization", ""), path))
        status, body = self.get_response(path)
        if status == SILENT:
            self.closed.wait(60)
            request.close_connection = True
        elif status == BROKEN:
            request.wfile.write(b"broken\r\n\r\n")
            request.close_connection = True
        elif isinstance(body, str):
            request.reply(status, body.encode())
        else:
            request.reply(status, json.dumps(body).encode(), "application/json")

    def add(self, kind: str, name: str, namespace: str = "w", **fields: Any) -> None:
        group, version, _, plural = next(row for row in KINDS if row[2] == kind)
        root = f"/apis/{group}/{version}" if group else f"/api/{version}"
        api_version = f"{group}/{version}" if group else version
        metadata = {"name": name, "namespace": namespace, "resourceVersion": "1", "uid": "u"}
        self.objects[f"{root}/namespaces/{namespace}/{plural}/{name}"] = {
            "apiVersion": api_version, "kind": kind, "metadata": metadata, **fields
        }  # fmt: skip

    def get_response(self, path: str) -> tuple[int, dict[str, Any] | str]:
        for suffix, status in self.failing.items():
            if path.endswith(suffix):
                return status, "injected failure"
        match path.strip("/").split("/"):
            case ["version"]:
                return 200, {"major": "1", "minor": "37", "gitVersion": "v1.37.9"}
            case ["api"]:
                return 200, {"kind": "APIVersions", "versions": ["v1"]}
            case ["apis"]:
                versions = {name: {"groupVersion": f"{name}/v1", "version": "v1"} for name in GROUPS}
                groups = [{"name": name, "versions": [v], "preferredVersion": v} for name, v in versions.items()]
                return 200, {"kind": "APIGroupList", "apiVersion": "v1", "groups": groups}
            case ["api", "v1"]:
                return 200, self._resources("", "v1")
            case ["apis", group, "v1"] if group in GROUPS:
                return 200, self._resources(group, f"{group}/v1")
            case ["apis", _, _]:
                return 404, "404 page not found"
        plural = next((row[3] for row in KINDS if f"/{row[3]}" in path), "")
        if plural in self.forbidden:
            message = f'{plural} is forbidden: User "{self.user}" cannot get resource "{plural}" in the namespace "w"'
            return 403, _status(403, "Forbidden", message)
        if path in self.objects:
            return 200, self.objects[path]
        return 404, _status(404, "NotFound", "not found")

    def _resources(self, group: str, group_version: str) -> dict[str, Any]:
        resources = [
            {
                "name": plural,
                "singularName": kind.lower(),
                "namespaced": "." not in group,
                "kind": kind,
                "verbs": ["get", "list"],
            }
            for kind_group, _, kind, plural in KINDS
            if kind_group == group
        ]
        return {"kind": "APIResourceList", "groupVersion": group_version, "resources": resources}

    @property
    def credential(self) -> Credential:
        return Credential(self.url, ca_data=certificate()[0], token=f"Bearer {TOKEN}")

    @contextmanager
    def connect(self) -> Iterator[ClusterConnection]:
        """Write a temporary kubeconfig, as `Connection.open_helm_connection` does."""
        file = self.directory / "kubeconfig.json"
        file.write_text(json.dumps(build_kubeconfig(self.credential)))
        try:
            yield ClusterConnection(file, self.user, get_secret_values(self.credential))
        finally:
            file.unlink()


@cache
def certificate() -> tuple[str, str]:
    """Return a self-signed loopback certificate and its key."""
    return generate_self_signed(x509.IPAddress(ipaddress.ip_address("127.0.0.1")))


def _status(code: int, reason: str, message: str) -> dict[str, Any]:
    return {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": reason, "message": message,
            "code": code}  # fmt: skip
