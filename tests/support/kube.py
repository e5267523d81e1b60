"""Read and change cluster state over HTTP, independently of the client under test.

Writes use the field manager of the matching kubectl command, so the engine sees them as manual changes.
"""

from __future__ import annotations

import json
import ssl
import subprocess
import time
from base64 import b64decode
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any
from urllib.parse import urlencode

import urllib3
import yaml

Object = dict[str, Any]

PATCH_TYPES = {
    "merge": "application/merge-patch+json",
    "strategic": "application/strategic-merge-patch+json",
    "json": "application/json-patch+json",
    "apply": "application/apply-patch+yaml",
}
# Kubernetes 1.29 serves only v2beta1.
_DISCOVERY = ",".join(
    f"application/json;g=apidiscovery.k8s.io;v={version};as=APIGroupDiscoveryList" for version in ("v2", "v2beta1")
)


class KubeError(Exception):
    """The API server rejected a request."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(f"{status} {message}")
        self.status = status


@dataclass(frozen=True)
class _Resource:
    api_version: str
    kind: str
    plural: str
    namespaced: bool

    def path(self, namespace: str | None, name: str = "") -> str:
        prefix = "apis" if "/" in self.api_version else "api"
        scope = f"/namespaces/{namespace}" if self.namespaced and namespace else ""
        return f"/{prefix}/{self.api_version}{scope}/{self.plural}/{name}".rstrip("/")


class Kube:
    """A client with the identity of one kubeconfig.

    `kind` arguments accept the same forms as kubectl: `configmap`, `ConfigMap`, `pvc`, `widgets.example.com` or
    `widgets.v2.example.com`. The namespace of a single object defaults to `default`.
    """

    def __init__(self, kubeconfig: Path, kubectl: Path) -> None:
        self._kubectl = [str(kubectl), "--kubeconfig", str(kubeconfig)]
        config = yaml.safe_load(kubeconfig.read_text())
        cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
        tls = ssl.create_default_context(cadata=b64decode(cluster["certificate-authority-data"]).decode())
        if "token" not in user:
            with NamedTemporaryFile() as file:
                file.write(b64decode(user["client-certificate-data"]) + b64decode(user["client-key-data"]))
                file.flush()
                tls.load_cert_chain(file.name)
        self._headers = {"Authorization": f"Bearer {user['token']}"} if "token" in user else {}
        self._pool = urllib3.connection_from_url(cluster["server"], ssl_context=tls, maxsize=8, timeout=60)
        self._resources: dict[str, _Resource] = {}

    def request(self, method: str, path: str, body: object = None, headers: Mapping[str, str] | None = None) -> Object:
        """Send a request and return the JSON response, or raise KubeError."""
        response = self._pool.request(
            method,
            path,
            body=None if body is None else json.dumps(body),
            headers={"Content-Type": "application/json", **self._headers, **(headers or {})},
        )
        if response.status >= HTTPStatus.BAD_REQUEST:
            raise KubeError(response.status, f"{method} {path}: {response.data.decode(errors='replace')}")
        content: Object = response.json()
        return content

    def kubectl(self, *arguments: str, text: str | None = None) -> str:
        """Run the real kubectl. Use it only when its own behavior matters, such as client-side apply."""
        command = [*self._kubectl, *arguments]
        result = subprocess.run(command, input=text, capture_output=True, text=True, check=False, timeout=60)
        assert result.returncode == 0, f"kubectl {' '.join(arguments)}: {result.stderr}"
        return result.stdout

    # Reading

    def find(self, kind: str, name: str, namespace: str | None = None) -> Object | None:
        """Return the object, or None if it or its kind does not exist."""
        try:
            return self._send("GET", kind, namespace or "default", name)
        except KubeError as error:
            if error.status != HTTPStatus.NOT_FOUND:
                raise
            return None

    def get(self, kind: str, name: str, namespace: str | None = None) -> Object:
        return self._send("GET", kind, namespace or "default", name)

    def list(self, kind: str, selector: str = "", namespace: str | None = None) -> Sequence[Object]:
        """List the objects that match a label selector, by default in all namespaces."""
        response = self._send("GET", kind, namespace, labelSelector=selector)
        head = {"apiVersion": response["apiVersion"], "kind": self._resource(kind).kind}
        return [head | item for item in response["items"]]

    def serves(self, kind: str) -> bool:
        """Return True if discovery lists the kind now."""
        self._discover()
        return kind.lower() in self._resources

    def can_i(self, verb: str, resource: str, namespace: str) -> bool:
        """Check a permission of this user, such as `get` on `secrets` or on `secrets/name`."""
        kind, _, name = resource.partition("/")
        api_resource = self._resource(kind)
        group = api_resource.api_version.rpartition("/")[0]
        attributes = {
            "verb": verb,
            "group": group,
            "resource": api_resource.plural,
            "name": name,
            "namespace": namespace,
        }
        path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
        return bool(self.request("POST", path, {"spec": {"resourceAttributes": attributes}})["status"]["allowed"])

    # Writing

    def create(self, *objects: Object, namespace: str | None = None, manager: str = "kubectl-create") -> None:
        """Create objects. `namespace` applies to those without one."""
        for manifest in objects:
            self._send(
                "POST", _get_kind(manifest), _get_namespace(manifest, namespace), body=manifest, fieldManager=manager
            )

    def apply(
        self, *objects: Object, namespace: str | None = None, manager: str = "kubectl", force: bool = False
    ) -> None:
        """Apply objects with server-side apply."""
        for manifest in objects:
            target = _get_kind(manifest), _get_namespace(manifest, namespace), manifest["metadata"]["name"]
            self._send("PATCH", *target, body=manifest, patch="apply", fieldManager=manager, force=str(force).lower())

    def replace(self, manifest: Object, *, manager: str = "kubectl-replace") -> None:
        target = _get_kind(manifest), _get_namespace(manifest, None), manifest["metadata"]["name"]
        self._send("PUT", *target, body=manifest, fieldManager=manager)

    def patch(
        self,
        kind: str,
        name: str,
        patch: object,
        namespace: str | None = None,
        *,
        type: str = "merge",
        subresource: str = "",
        manager: str = "kubectl-patch",
    ) -> Object:
        """Patch an object or its subresource. `type` is `merge`, `strategic` or `json`."""
        target = f"{name}/{subresource}"
        return self._send("PATCH", kind, namespace or "default", target, body=patch, patch=type, fieldManager=manager)

    def label(self, kind: str, name: str, labels: Mapping[str, str | None], namespace: str | None = None) -> None:
        """Set labels, or remove those given as None."""
        self.patch(kind, name, {"metadata": {"labels": labels}}, namespace, manager="kubectl-label")

    def annotate(self, kind: str, name: str, values: Mapping[str, str | None], namespace: str | None = None) -> None:
        """Set annotations, or remove those given as None."""
        self.patch(kind, name, {"metadata": {"annotations": values}}, namespace, manager="kubectl-annotate")

    def delete(
        self, kind: str, name: str, namespace: str | None = None, *, wait: bool = True, cascade: str = "Background"
    ) -> None:
        """Delete an object and, unless `wait` is false, wait until it is gone."""
        self._send("DELETE", kind, namespace or "default", name, body={"propagationPolicy": cascade})
        if wait:
            wait_until(lambda: self.find(kind, name, namespace) is None, f"{kind} {name} is gone")

    # Addon resources

    def addon(self, name: str) -> Object:
        return self.get("radd", name)

    def phase(self, addon: str) -> str:
        return str((self.addon(addon).get("status") or {}).get("phase"))

    def inventory(self, addon: str) -> dict[str, str]:
        return inventory(self.addon(addon))

    def annotate_addon(self, name: str, **values: str | None) -> None:
        """Set `rendimiento.ai/…` annotations of an Addon resource, or remove those given as None."""
        self.annotate("radd", name, {f"rendimiento.ai/{key}": value for key, value in values.items()})

    def _send(
        self,
        method: str,
        kind: str,
        namespace: str | None,
        name: str = "",
        *,
        body: object = None,
        patch: str = "",
        **query: str,
    ) -> Object:
        def send(resource: _Resource) -> Object:
            url = f"{resource.path(namespace, name)}?{urlencode(query)}".rstrip("?")
            return self.request(method, url, body, {"Content-Type": PATCH_TYPES[patch]} if patch else None)

        # An object may be written right after its CRD, before discovery lists the kind.
        if method != "GET" and kind.lower() not in self._resources:
            wait_until(lambda: self.serves(kind), f"{kind} is served")
        resource = self._resource(kind)
        try:
            return send(resource)
        except KubeError as error:
            # A 404 that names no object may mean that the CRD now serves other versions.
            if error.status != HTTPStatus.NOT_FOUND or '"name"' in str(error) or not self.serves(kind):
                raise
            return send(self._resource(kind))

    def _resource(self, kind: str) -> _Resource:
        if kind.lower() not in self._resources and not self.serves(kind):
            raise KubeError(HTTPStatus.NOT_FOUND, f"the server does not serve {kind}")
        return self._resources[kind.lower()]

    def _discover(self) -> None:
        """Index all resources by their aliases. As in kubectl, core groups and preferred versions win."""
        index: dict[str, _Resource] = {}
        for root in ("/api", "/apis"):
            for group in self.request("GET", root, headers={"Accept": _DISCOVERY})["items"]:
                name = group["metadata"].get("name", "")
                for version in group["versions"]:
                    for entry in version.get("resources") or []:
                        kind, plural = entry["responseKind"]["kind"], entry["resource"]
                        api_version = f"{name}/{version['version']}".lstrip("/")
                        resource = _Resource(api_version, kind, plural, entry["scope"] == "Namespaced")
                        for alias in (kind.lower(), plural, *entry.get("shortNames", [])):
                            for suffix in ("", f".{name}", f".{version['version']}.{name}"):
                                index.setdefault(alias + suffix, resource)
        self._resources = index


def _get_kind(manifest: Object) -> str:
    group, _, version = manifest["apiVersion"].rpartition("/")
    return f"{manifest['kind']}.{version}.{group}"


def _get_namespace(manifest: Object, default: str | None) -> str:
    return str(manifest["metadata"].get("namespace") or default or "default")


def title(manifest: Object) -> str:
    """Return `Kind namespace/name`, the form in which the engine names an object."""
    metadata = manifest["metadata"]
    prefix = f"{metadata['namespace']}/" if metadata.get("namespace") else ""
    return f"{manifest['kind']} {prefix}{metadata['name']}"


def inventory(addon: Object) -> dict[str, str]:
    """Return the state of each inventory entry of an Addon resource, by title."""
    entries = (addon.get("status") or {}).get("objects") or []
    return {title({"kind": entry["kind"], "metadata": entry}): entry["state"] for entry in entries}


def conditions(manifest: Object) -> dict[str, str]:
    """Return the status of each condition, by type."""
    return {entry["type"]: entry["status"] for entry in (manifest.get("status") or {}).get("conditions") or []}


def wait_until(condition: Callable[[], object], description: str, timeout: float = 60) -> None:
    """Poll until the condition is true. The deadline is generous because it only matters when a test fails."""
    deadline, pause = time.monotonic() + timeout, 0.005
    while not condition():
        assert time.monotonic() < deadline, f"timed out after {timeout:.0f} s waiting until {description}"
        time.sleep(pause)
        pause = min(2 * pause, 0.1)
